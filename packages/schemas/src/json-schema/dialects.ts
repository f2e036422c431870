/**
 * The JSON Schema drafts: detecting a document's draft, the differences between drafts, and meta-schema validation. Here a
 * document is only validated as data against its draft's meta-schema, so no user schema is compiled to code.
 */
import { Ajv, type ValidateFunction } from 'ajv';
import { Ajv2019 } from 'ajv/dist/2019.js';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { compareNumbers, doubleOf, isJsonNumber } from '../data/json-number.ts';
import { draft4MetaSchema, draft4Rules } from './draft-4.ts';
import { isArray, isObject, stringAt, type Json } from './json-value.ts';

export interface Dialect {
  readonly name: '4' | '6' | '7' | '2019-09' | '2020-12';
  readonly idKeyword: 'id' | '$id';
  /** True from draft 2019-09 on, where keywords next to `$ref` apply and `unevaluatedProperties` exists. */
  readonly isModern: boolean;
}

const dialects = {
  draft4: { name: '4', idKeyword: 'id', isModern: false },
  draft6: { name: '6', idKeyword: '$id', isModern: false },
  draft7: { name: '7', idKeyword: '$id', isModern: false },
  draft2019: { name: '2019-09', idKeyword: '$id', isModern: true },
  draft2020: { name: '2020-12', idKeyword: '$id', isModern: true },
} as const satisfies Record<string, Dialect>;

/** Returns the document's draft. Like Confluent's registry, defaults to draft 7 if `$schema` is missing or unknown. */
export function dialectOf(document: Json): Dialect {
  const uri = isObject(document) ? (stringAt(document, '$schema') ?? '') : '';
  const draft = /^https?:\/\/json-schema\.org\/draft(?:-|\/)(04|06|2019-09|2020-12)\/schema/.exec(uri)?.[1];
  if (draft === '04') return dialects.draft4;
  if (draft === '06') return dialects.draft6;
  if (draft === '2019-09') return dialects.draft2019;
  return draft === '2020-12' ? dialects.draft2020 : dialects.draft7;
}

/** Returns the meta-schema that `uri` identifies, if any. */
export function metaSchema(uri: string): Json | undefined {
  const name = /^https?:\/\/json-schema\.org\/(draft.*)$/.exec(uri)?.[1];
  if (name === undefined) return undefined;
  if (name === 'draft-04/schema') return draft4MetaSchema;
  // Draft 6 is a subset of draft 7.
  if (name === 'draft-06/schema' || name === 'draft-07/schema')
    return schemaIn(draft7(), 'http://json-schema.org/draft-07/schema');
  return schemaIn(name.startsWith('draft/2019-09') ? modern2019() : modern2020(), `https://json-schema.org/${name}`);
}

function schemaIn(ajv: Ajv, uri: string): Json | undefined {
  return ajv.schemas[uri]?.schema;
}

/** Validates a document against its draft's meta-schema. Returns the first error, or undefined if it is valid. */
export function invalidity(document: Json): string | undefined {
  const validate = validatorOf(dialectOf(document));
  if (validate(withDoubles(document))) return undefined;
  const error = validate.errors?.[0];
  return `#${error?.instancePath ?? ''} ${error?.message ?? 'is not a valid schema'}`;
}

/**
 * Converts exact numbers to doubles, which ajv needs. A nonzero number that would round to zero becomes the smallest double with
 * the same sign, so that a tiny `multipleOf` still counts as positive.
 */
function withDoubles(value: Json): Json {
  if (isArray(value)) return value.map(withDoubles);
  if (isObject(value)) return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, withDoubles(inner)]));
  return isJsonNumber(value) ? doubleOf(value) || Math.sign(compareNumbers(value, 0)) * Number.MIN_VALUE : value;
}

function validatorOf({ name }: Dialect): ValidateFunction {
  if (name === '4') return draft4();
  const uri =
    name === '6' || name === '7' ? 'http://json-schema.org/draft-07/schema' : `https://json-schema.org/draft/${name}/schema`;
  const ajv = name === '2019-09' ? modern2019() : name === '2020-12' ? modern2020() : draft7();
  const validate = ajv.getSchema(uri);
  if (validate === undefined) throw new Error(`ajv does not know ${uri}`);
  return validate;
}

const options = { strict: false, validateFormats: false, logger: false } as const;

// The validators are created on first use, because most brokers never see a JSON schema.
const draft4 = once(() => forLongLists(new Ajv(options)).compile(draft4Rules));
const draft7 = once(() => forLongLists(new Ajv(options)));
const modern2019 = once(() => forLongLists(new Ajv2019(options)));
const modern2020 = once(() => forLongLists(new Ajv2020(options)));

/** Disables `uniqueItems`, which ajv checks in quadratic time and Confluent's registry does not enforce. */
function forLongLists(ajv: Ajv): Ajv {
  return ajv.removeKeyword('uniqueItems');
}

function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => (made ??= make());
}
