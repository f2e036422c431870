/**
 * `jackdaw schema get`: prints a schema, selected by subject or by schema id.
 */
import { indentedJson } from '@jackdaw/base/json-text';
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { integer } from '../../input/options.ts';
import { escapeControlsInLines } from '../../output/table.ts';
import { registryOf, registryOption, type RegistryClient } from '../../schema/registry-client.ts';
import { pathOf, type DescribedSchema } from '../../schema/schema-version.ts';

type FoundSchema = Partial<DescribedSchema> & Pick<DescribedSchema, 'id' | 'schema'>;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('subject', { type: 'string', describe: 'The subject, such as orders-value' })
      .positional('version', { type: 'string', describe: 'A number; default: the latest' })
      .option('id', integer('id', 'Look up by schema id instead of by subject', { min: 1 }))
      .option('schema-registry', registryOption),
  run: async ({ subject, version = 'latest', id, 'schema-registry': url }, context) => {
    if ((subject === undefined) === (id === undefined)) {
      throw new UsageError('no schema specified: pass a subject or --id', 'for example `jackdaw schema get orders-value`');
    }
    const registry = await registryOf(context, url);
    const found = id === undefined ? await ofSubject(registry, subject ?? '', version) : await withId(registry, id);
    const { out } = context;
    if (!out.isHumanReadable && out.format !== 'kafka')
      return out.sheet({ data: found, name: String(found.id), lines: () => [] });
    // Escape control characters only on a terminal, so that a schema that is redirected to a file is not altered.
    const schema = out.format === 'kafka' ? found.schema : readable(found);
    return out.raw(`${out.isTerminal ? escapeControlsInLines(schema) : schema}\n`);
  },
});

function ofSubject(registry: RegistryClient, subject: string, version: string): Promise<FoundSchema> {
  return registry.request(`${pathOf(subject)}/versions/${encodeURIComponent(version)}`);
}

async function withId(registry: RegistryClient, id: number): Promise<FoundSchema> {
  return { id, ...(await registry.request<Omit<FoundSchema, 'id'>>(`/schemas/ids/${id}`)) };
}

/** Pretty-prints Avro and JSON schemas, which registries store on a single line. */
function readable({ schema, schemaType = 'AVRO' }: FoundSchema): string {
  return schemaType === 'PROTOBUF' ? schema.trimEnd() : indentedJson(schema);
}
