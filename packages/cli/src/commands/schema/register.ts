/**
 * `jackdaw schema register`: registers a new version of a subject. A schema that is already registered keeps its id.
 */
import { defineCommand } from '../../command.ts';
import { registryOf } from '../../schema/registry-client.ts';
import { readSchema, withSchema } from '../../schema/schema-file.ts';
import { pathOf, versionListing, type DescribedSchema } from '../../schema/schema-version.ts';

export const command = defineCommand({
  build: (yargs) => withSchema(yargs),
  run: async (args, context) => {
    const sent = await readSchema(args, context);
    const registry = await registryOf(context, args['schema-registry']);
    const query = args.normalize === true ? '?normalize=true' : '';
    const { id } = await registry.request<{ id: number }>(`${pathOf(args.subject)}/versions${query}`, {
      method: 'POST',
      body: sent,
    });
    // Look up the version separately, because other registries return only the id.
    const described = await registry.request<DescribedSchema>(`${pathOf(args.subject)}${query}`, { method: 'POST', body: sent });
    await context.out.listing(versionListing([{ ...described, id }], ''));
  },
});
