/**
 * `jackdaw schema list`: lists subjects with their latest versions.
 */
import { defineCommand } from '../../command.ts';
import { flag } from '../../input/options.ts';
import { registryOf, registryOption } from '../../schema/registry-client.ts';
import { listSchemas, versionListing } from '../../schema/schema-version.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('prefix', { type: 'string', describe: 'Only subjects with this prefix' })
      .option('deleted', flag('Include soft-deleted subjects'))
      .option('schema-registry', registryOption),
  run: async ({ prefix = '', deleted, 'schema-registry': url }, context) => {
    const registry = await registryOf(context, url);
    const schemas = await listSchemas(registry, `subjectPrefix=${encodeURIComponent(prefix)}&latestOnly=true&deleted=${deleted}`);
    await context.out.listing(versionListing(schemas, 'no schemas; add one with `jackdaw schema register SUBJECT FILE`'));
  },
});
