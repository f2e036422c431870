/** Compares validation with Python's `jsonschema` on generated schemas, which combine keywords at random. */
import { Prng } from '@jackdaw/base';
import { dataCodecOf, exactJsonText, parseExactJson } from '../../src/index.ts';
import { drafts, verdictOf } from './json-schema-suite.ts';
import { jsonschemaVersion, runPython } from './python.ts';
import { pick, schemaId, times } from './records.ts';
import { resultOf, Tally } from './tally.ts';

const schemasPerDraft = 600;
const valuesPerSchema = 15;

const divisors = ['0.01', '0.1', '1.5', '2', '3', '1e-20', '25e-1'];
const numbers = [
  ...divisors,
  '0',
  '-1',
  '1',
  '1.0',
  '19.99',
  '0.3',
  '0.30000000000000001',
  '9007199254740992',
  '9007199254740993',
  '1e400',
];
const names = ['"a"', '"b"', '"ab"', '"__proto__"', '"😀"'];
const types = ['"null"', '"boolean"', '"integer"', '"number"', '"string"', '"array"', '"object"'];
const patterns = ['"^a"', '"b$"', '"^(?!a$)"', '"^.$"', '"(?<=a)b"'];

export function compareGeneratedJsonSchemas(seed: number): Tally {
  const random = new Prng(seed);
  const tally = new Tally(`Python's jsonschema ${jsonschemaVersion}`, []);
  for (const [draft, uri] of drafts) {
    const tasks = times(schemasPerDraft, () => {
      const shared = `"definitions":{"shared":${schemaOf(random, draft, { depth: 1, canRefer: false })}}`;
      const schema = `{"$schema":"${uri}",${shared},${schemaOf(random, draft, { depth: 0, canRefer: true }).slice(1)}`;
      return [schema, times(valuesPerSchema, () => valueOf(random, 0))] as const;
    });
    const verdicts = runPython('json_schema_reference.py', tasks) as boolean[][];
    for (const [index, [schema, values]] of tasks.entries()) {
      const codec = dataCodecOf({ id: schemaId, type: 'JSON', text: schema, references: [] });
      for (const [at, input] of values.entries()) {
        const ours = verdictOf(resultOf(() => exactJsonText(codec.decode(codec.encode(parseExactJson(input))))));
        tally.add({ kind: draft, schema, input, ours, theirs: verdicts[index]?.[at] === true ? input : '! invalid' });
      }
    }
  }
  return tally;
}

function valueOf(random: Prng, depth: number): string {
  const kind = random.below(depth > 1 ? 3 : 7);
  if (kind < 3) return pick(random, [numbers, [...numbers, 'null', 'true', 'false'], names][kind] ?? []);
  if (kind < 5) return `[${times(random.below(4), () => valueOf(random, depth + 1)).join(',')}]`;
  return objectOf(random, names, () => valueOf(random, depth + 1));
}

function objectOf(random: Prng, keys: readonly string[], value: () => string): string {
  const entries = keys.filter(() => random.chance(0.4)).map((key) => `${key}:${value()}`);
  return `{${entries.join(',')}}`;
}

function schemaOf(
  random: Prng,
  draft: string,
  { depth, canRefer }: { readonly depth: number; readonly canRefer: boolean },
): string {
  const isModern = draft.startsWith('draft20');
  if (depth > 0 && draft !== 'draft4' && random.chance(0.15)) return pick(random, ['true', 'false']);
  const schema = (): string => schemaOf(random, draft, { depth: depth + 1, canRefer });
  const schemas = (): string => `[${times(1 + random.below(3), schema).join(',')}]`;
  const makers = new Map<string, () => string>();
  const add = (keywords: string, make: () => string): void => {
    for (const keyword of keywords.split(' ')) makers.set(keyword, make);
  };
  add('type', () => pick(random, [pick(random, types), `["array",${pick(random, types.slice(0, 5))},"object"]`]));
  add('enum', () => `[${times(3, () => valueOf(random, 1)).join(',')}]`);
  add(draft === 'draft4' ? 'minimum maximum' : 'minimum maximum exclusiveMinimum exclusiveMaximum', () => pick(random, numbers));
  add('multipleOf', () => pick(random, divisors));
  add('minLength maxLength minItems maxItems minProperties maxProperties', () => String(random.below(3)));
  add('pattern', () => pick(random, patterns));
  add('uniqueItems', () => 'true');
  add('required', () => `[${pick(random, names)}]`);
  if (canRefer) add('$ref', () => '"#/definitions/shared"');
  if (draft !== 'draft4') add('const', () => valueOf(random, 1));
  if (isModern) add('dependentRequired', () => objectOf(random, names, () => `[${pick(random, names)}]`));
  if (depth < 3) {
    add('not items additionalProperties', schema);
    add('allOf anyOf oneOf', schemas);
    add(isModern ? 'properties dependentSchemas' : 'properties dependencies', () => objectOf(random, names, schema));
    add('patternProperties', () => objectOf(random, patterns, schema));
    if (draft !== 'draft4') add('contains propertyNames', schema);
    if (draft === 'draft7' || isModern) add('if', () => `${schema()},"then":${schema()},"else":${schema()}`);
    if (draft === 'draft2020-12') {
      add('prefixItems', schemas);
      add('contains', () => `${schema()},"minContains":${random.below(3)},"maxContains":${1 + random.below(2)}`);
      // In draft 2019-09, Python combines these keywords wrongly with `additionalProperties` and `contains`.
      add('unevaluatedItems unevaluatedProperties', schema);
    } else if (random.chance(0.5)) add('items', () => `${schemas()},"additionalItems":${schema()}`);
  }
  const chosen = new Map(times(1 + random.below(depth === 0 ? 5 : 2), () => pick(random, [...makers])));
  return `{${[...chosen].map(([keyword, make]) => `"${keyword}":${make()}`).join(',')}}`;
}
