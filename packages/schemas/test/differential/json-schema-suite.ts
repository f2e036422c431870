/** Runs the public JSON Schema Test Suite, including its optional tests, for every draft that the registry supports. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { dataCodecOf, exactJsonText, parseExactJson } from '../../src/index.ts';
import { jsonschemaVersion, testSuiteDirectory } from './python.ts';
import { schemaId } from './records.ts';
import { isRejection, resultOf, Tally, type KnownDifference } from './tally.ts';

export const drafts: ReadonlyMap<string, string> = new Map([
  ['draft4', 'http://json-schema.org/draft-04/schema#'],
  ['draft6', 'http://json-schema.org/draft-06/schema#'],
  ['draft7', 'http://json-schema.org/draft-07/schema#'],
  ['draft2019-09', 'https://json-schema.org/draft/2019-09/schema'],
  ['draft2020-12', 'https://json-schema.org/draft/2020-12/schema'],
]);
/** The URL under which the tests refer to the suite's other files. They are passed as references, and never fetched. */
const remoteBase = 'http://localhost:1234/';

const known: readonly KnownDifference[] = [
  [
    '`format` is an annotation, as every draft allows; the optional tests assert it',
    ({ oddity = '', ours }) => /^optional\/format[/-]/.test(oddity) && !isRejection(ours),
  ],
  [
    '`contentEncoding` and `contentMediaType` are annotations too',
    ({ oddity = '', ours }) => oddity.startsWith('optional/content.json') && !isRejection(ours),
  ],
  [
    "a custom meta-schema cannot switch off validation: an unknown `$schema` means draft 7, as in Confluent's registry",
    ({ oddity = '', ours }) => oddity.includes('with no validation vocabulary') && isRejection(ours),
  ],
  [
    '`dependentRequired` is enforced in draft 7, because that is also the draft of schemas without `$schema`',
    ({ oddity = '', ours }) => oddity.includes('refs to historic drafts') && ours.includes('when property foo is present'),
  ],
];

interface Group {
  readonly description: string;
  readonly schema: unknown;
  readonly tests: readonly { readonly description: string; readonly data: unknown; readonly valid: boolean }[];
}

export function runJsonSchemaSuite(): Tally {
  const tally = new Tally(`JSON Schema Test Suite, from jsonschema ${jsonschemaVersion}`, known);
  const remotes = jsonFiles(join(testSuiteDirectory, 'remotes'));
  for (const [draft, uri] of drafts) {
    // The suite leaves the draft to the runner, and the registry takes it from `$schema`.
    const withDraft = (schema: unknown): string =>
      exactJsonText(typeof schema === 'object' ? { $schema: uri, ...schema } : schema);
    const references = remotes.map(([name, schema]) => ({ name: remoteBase + name, text: withDraft(schema) }));
    for (const [file, groups] of jsonFiles(join(testSuiteDirectory, 'tests', draft))) {
      const kind = file.startsWith('optional/') ? `${draft}, optional` : draft;
      for (const group of groups as Group[]) {
        const schema = withDraft(group.schema);
        const codec = dataCodecOf({ id: schemaId, type: 'JSON', text: schema, references });
        for (const { description, data, valid } of group.tests) {
          const input = exactJsonText(data);
          const ours = verdictOf(resultOf(() => exactJsonText(codec.decode(codec.encode(data)))));
          const oddity = `${file}: ${group.description}: ${description}`;
          tally.add({ kind, schema, input, oddity, ours, theirs: valid ? input : '! invalid' });
        }
      }
    }
  }
  return tally;
}

/** A value that could not be checked must not count as correctly found invalid. */
export function verdictOf(result: string): string {
  return /^! .*(cannot be checked|the schema (cannot|has)|steps$)/.test(result) ? `unchecked: ${result}` : result;
}

function jsonFiles(directory: string): (readonly [name: string, content: unknown])[] {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.json'));
  return names.sort().map((name) => [name, parseExactJson(readFileSync(join(directory, name), 'utf8'))]);
}
