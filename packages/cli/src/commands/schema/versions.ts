/**
 * `jackdaw schema versions`: lists all versions of a subject.
 */
import { defineCommand } from '../../command.ts';
import { flag } from '../../input/options.ts';
import { registryOf, registryOption } from '../../schema/registry-client.ts';
import { pathOf, versionListing, type DescribedSchema } from '../../schema/schema-version.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('subject', { type: 'string', demandOption: true, describe: 'The subject, such as orders-value' })
      .option('deleted', flag('Include soft-deleted versions'))
      .option('schema-registry', registryOption),
  run: async ({ subject, deleted, 'schema-registry': url }, context) => {
    const registry = await registryOf(context, url);
    const path = `${pathOf(subject)}/versions`;
    const versions = await registry.request<number[]>(`${path}?deleted=${deleted}`);
    const described: DescribedSchema[] = [];
    for (const version of versions) described.push(await registry.request(`${path}/${version}?deleted=${deleted}`));
    await context.out.listing(versionListing(described, 'no versions'));
  },
});
