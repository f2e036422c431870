/**
 * `jackdaw schema list`: lists subjects with their latest versions.
 */
import { pushAll } from '@jackdaw/base';
import { defineCommand } from '../../command.ts';
import { flag } from '../../input/options.ts';
import { registryOf, registryOption, type RegistryClient } from '../../schema/registry-client.ts';
import { versionListing, type DescribedSchema } from '../../schema/schema-version.ts';

/** The maximum number of schemas that a registry returns per request. */
const pageSize = 1_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('prefix', { type: 'string', describe: 'Only subjects with this prefix' })
      .option('deleted', flag('Include soft-deleted subjects'))
      .option('schema-registry', registryOption),
  run: async ({ prefix = '', deleted, 'schema-registry': url }, context) => {
    const registry = await registryOf(context, url);
    const schemas = await allOf(registry, `subjectPrefix=${encodeURIComponent(prefix)}&latestOnly=true&deleted=${deleted}`);
    await context.out.listing(versionListing(schemas, 'no schemas; add one with `jackdaw schema register SUBJECT FILE`'));
  },
});

async function allOf(registry: RegistryClient, query: string): Promise<DescribedSchema[]> {
  const all: DescribedSchema[] = [];
  for (;;) {
    const page = await registry.request<DescribedSchema[]>(`/schemas?${query}&offset=${all.length}&limit=${pageSize}`);
    pushAll(all, page);
    if (page.length < pageSize) return all;
  }
}
