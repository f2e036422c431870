/**
 * Reads the keywords of a JSON Schema of any draft into the one form that `json-schema-validator.ts` applies. References are
 * resolved as in compatibility checks. A subschema is read when data first reaches it.
 */
import type { Imports } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { parseJson, type Json, type JsonObject } from '../json-schema/json-value.ts';
import { References } from '../json-schema/references.ts';
import { splitFragment } from '../json-schema/uris.ts';
import { parseExactJson } from './exact-json.ts';
import { excerptOf, InvalidDataError } from './invalid-data-error.ts';
import { canonicalNumber, compareNumbers, doubleOf, isJsonNumber, isJsonObject, type JsonNumber } from './json-number.ts';

export type Schema = boolean | JsonObject;

export interface Reference {
  readonly uri: string;
  /**
   * The subschema that the reference points to. Undefined if it does not exist, which is possible only in a schema that another
   * registry stored.
   */
  readonly target: Schema | undefined;
  /** The anchor to search for in the dynamic scope, if the target allows that. It is '' for `$recursiveRef`. */
  readonly dynamicAnchor: string | undefined;
}

export interface Bound {
  readonly operator: '<' | '<=' | '>' | '>=';
  readonly limit: JsonNumber;
}

/** Whether a subschema is read with only the keywords of its own draft, or also with those of later drafts. */
export type Keywords = 'ownDraft' | 'laterDrafts';

export type Rules = ReturnType<typeof readRules>;

const typeNames: ReadonlySet<unknown> = new Set(['null', 'boolean', 'integer', 'number', 'string', 'array', 'object']);
const unknownInDraft4: ReadonlySet<string> = new Set(['if', 'then', 'else', 'contains', 'propertyNames']);
/** These keywords of draft 2019-09 may apply in earlier drafts too, because a schema without `$schema` counts as draft 7. */
const laterKeywords: ReadonlySet<string> = new Set([
  'minContains',
  'maxContains',
  'unevaluatedItems',
  'unevaluatedProperties',
  'dependentRequired',
  'dependentSchemas',
]);
const conditionalKeywords: ReadonlySet<string> = new Set(['if', 'then', 'else']);
/** The constraints of drafts 0 to 3 that later drafts have dropped or renamed. */
const obsoleteKeywords = 'divisibleBy extends disallow optional requires maxDecimal minimumCanEqual maximumCanEqual'.split(' ');

export class SchemaRules {
  readonly root: Schema;
  readonly #references: References;
  readonly #rules = new Map<JsonObject, Rules>();
  readonly #rulesOfOwnDraft = new Map<JsonObject, Rules>();
  /** Whether a subschema that has been read so far uses a keyword of a later draft than its own. */
  usesLaterKeywords = false;

  /** Throws an {@link InvalidSchemaError} if the text is not a schema. */
  constructor(text: string, imports: Imports) {
    const root = parseExactSchema('the schema', text);
    if (!isSchema(root)) throw unusable('it is neither an object nor a boolean');
    this.root = root;
    this.#references = new References(root, imports, parseExactSchema);
  }

  /** Throws an {@link InvalidSchemaError} if a keyword has a value that its draft does not allow. */
  of(schema: JsonObject, keywords: Keywords): Rules {
    const cache = keywords === 'ownDraft' ? this.#rulesOfOwnDraft : this.#rules;
    let rules = cache.get(schema);
    if (rules !== undefined) return rules;
    cache.set(schema, (rules = readRules(schema, this.#references, keywords)));
    this.usesLaterKeywords ||= Object.keys(schema).some((keyword) => isLaterKeyword(keyword, rules.dialect));
    return rules;
  }

  /** Returns the subschema that declares a dynamic anchor, in the schema resource that `member` belongs to. */
  dynamicTarget(member: JsonObject, anchor: string): Schema | undefined {
    const target = this.#references.find(member, `#${anchor}`);
    return isSchema(target) && hasDynamicAnchor(target, anchor) ? target : undefined;
  }
}

/** Returns a text that is the same for equal values, regardless of the order of properties and the spelling of numbers. */
export function canonicalText(value: unknown): string {
  if (isJsonNumber(value)) return canonicalNumber(value);
  if (Array.isArray(value)) return `[${value.map(canonicalText).join(',')}]`;
  if (!isJsonObject(value)) return JSON.stringify(value);
  const names = Object.keys(value).sort();
  return `{${names.map((name) => `${JSON.stringify(name)}:${canonicalText(value[name])}`).join(',')}}`;
}

/**
 * Parses a schema's JSON without rounding its numbers. The result may contain bigints and number literals despite its `Json`
 * type. That is safe for `References`, which skips any value without an id.
 */
function parseExactSchema(name: string, text: string): Json {
  // `parseJson` is called only to enforce its limits on length and nesting.
  parseJson(name, text);
  try {
    return parseExactJson(text) as Json;
  } catch (error) {
    throw error instanceof InvalidDataError ? unusable(error.message) : error;
  }
}

function isLaterKeyword(keyword: string, { name, isModern }: { readonly name: string; readonly isModern: boolean }): boolean {
  if (name === '4' && keyword === 'const') return true;
  return (name === '6' && conditionalKeywords.has(keyword)) || (!isModern && laterKeywords.has(keyword));
}

function readRules(schema: JsonObject, references: References, keywords: Keywords) {
  const { dialect, resource, document } = references.scopeOf(schema);
  expectNoObsoleteKeyword(schema, document);
  const ignoresLater = keywords === 'ownDraft';
  const isDraft4 = dialect.name === '4';
  // Before draft 2019-09, keywords next to `$ref` are ignored.
  const isOnlyReference = !dialect.isModern && typeof schema['$ref'] === 'string';
  const read = <T>(keyword: string, isValid: (value: unknown) => value is T): T | undefined => {
    const isIgnored = (isOnlyReference && keyword !== '$ref') || (isDraft4 && unknownInDraft4.has(keyword));
    if (isIgnored || (ignoresLater && isLaterKeyword(keyword, dialect)) || !Object.hasOwn(schema, keyword)) return undefined;
    const value: unknown = schema[keyword];
    if (isValid(value)) return value;
    throw unusable(`"${keyword}" cannot be ${excerptOf(value)}`);
  };
  const count = (keyword: string): number | undefined => mapDefined(read(keyword, isJsonNumber), doubleOf);
  const entries = <T>(keyword: string, isValid: (value: unknown) => value is T): [string, T][] =>
    Object.entries(read(keyword, objectOf(isValid)) ?? {});
  const reference = (keyword: string): Reference[] => {
    const uri = read(keyword, isString);
    if (uri === undefined) return [];
    const found = references.find(schema, uri);
    const target = isSchema(found) ? found : undefined;
    const [, anchor] = splitFragment(uri);
    const isDynamic = keyword !== '$ref' && target !== undefined && hasDynamicAnchor(target, anchor);
    return [{ uri, target, dynamicAnchor: isDynamic ? anchor : undefined }];
  };
  const bounds = (inclusive: string, exclusive: string, operator: '<' | '>'): Bound[] => {
    // In draft 4, the exclusive keyword is a boolean that modifies the other one.
    const isExclusive = isDraft4 && read(exclusive, isBoolean) === true;
    const limit = read(inclusive, isJsonNumber);
    const strictLimit = isDraft4 ? undefined : read(exclusive, isJsonNumber);
    const found: Bound[] = limit === undefined ? [] : [{ operator: isExclusive ? operator : `${operator}=`, limit }];
    return strictLimit === undefined ? found : [...found, { operator, limit: strictLimit }];
  };
  const items = read('items', either(isSchema, listOf(isSchema)));
  const prefixItems = dialect.name === '2020-12' ? read('prefixItems', listOf(isSchema)) : undefined;
  const constant = read('const', (value): value is unknown => value !== undefined);
  const choices = [read('enum', Array.isArray), constant === undefined ? undefined : [constant]];
  return {
    /** The schema resource that contains the subschema. */
    resource,
    dialect,
    references: (dialect.isModern ? ['$ref', '$dynamicRef', '$recursiveRef'] : ['$ref']).flatMap(reference),
    types: mapDefined(read('type', either(isTypeName, listOf(isTypeName))), (type) => [type].flat()),
    /** The canonical texts that `enum` and `const` allow. */
    choices: choices.flatMap((values) => (values === undefined ? [] : [new Set(values.map(canonicalText))])),
    bounds: [...bounds('maximum', 'exclusiveMaximum', '<'), ...bounds('minimum', 'exclusiveMinimum', '>')],
    multipleOf: read('multipleOf', (value): value is JsonNumber => isJsonNumber(value) && compareNumbers(value, 0) > 0),
    minLength: count('minLength'),
    maxLength: count('maxLength'),
    pattern: read('pattern', isString),
    minItems: count('minItems'),
    maxItems: count('maxItems'),
    hasUniqueItems: read('uniqueItems', isBoolean) === true,
    firstItems: prefixItems ?? (Array.isArray(items) ? items : []),
    otherItems: Array.isArray(items) ? read('additionalItems', isSchema) : items,
    contains: read('contains', isSchema),
    minContains: count('minContains') ?? 1,
    maxContains: count('maxContains'),
    unevaluatedItems: read('unevaluatedItems', isSchema),
    minProperties: count('minProperties'),
    maxProperties: count('maxProperties'),
    required: read('required', listOf(isString)) ?? [],
    properties: new Map(entries('properties', isSchema)),
    patternProperties: entries('patternProperties', isSchema),
    additionalProperties: read('additionalProperties', isSchema),
    propertyNames: read('propertyNames', isSchema),
    dependencies: [
      ...entries('dependencies', either(isSchema, listOf(isString))),
      ...entries('dependentRequired', listOf(isString)),
      ...entries('dependentSchemas', isSchema),
    ],
    unevaluatedProperties: read('unevaluatedProperties', isSchema),
    allOf: read('allOf', listOf(isSchema)) ?? [],
    anyOf: read('anyOf', listOf(isSchema)),
    oneOf: read('oneOf', listOf(isSchema)),
    not: read('not', isSchema),
    condition: read('if', isSchema),
    whenTrue: read('then', isSchema) ?? true,
    whenFalse: read('else', isSchema) ?? true,
  };
}

/** Drafts before 4 are read as draft 7, which would silently skip these constraints. */
function expectNoObsoleteKeyword(schema: JsonObject, document: Json): void {
  const uri = isJsonObject(document) ? document['$schema'] : undefined;
  if (typeof uri !== 'string' || !/\/draft-0[0-3]\//.test(uri)) return;
  const keyword = obsoleteKeywords.find((one) => Object.hasOwn(schema, one));
  if (keyword !== undefined) throw unusable(`"${keyword}" is from a draft before 4, which is not supported; use a later draft`);
}

function hasDynamicAnchor(schema: Schema, anchor: string): boolean {
  if (typeof schema === 'boolean') return false;
  return anchor === '' ? schema['$recursiveAnchor'] === true : schema['$dynamicAnchor'] === anchor;
}

function unusable(reason: string): InvalidSchemaError {
  return new InvalidSchemaError(`the schema cannot be used to validate data: ${reason}`);
}

function mapDefined<T, U>(value: T | undefined, convert: (value: T) => U): U | undefined {
  return value === undefined ? undefined : convert(value);
}

type Guard<T> = (value: unknown) => value is T;

function isSchema(value: unknown): value is Schema {
  return isBoolean(value) || isJsonObject(value);
}

function isBoolean(value: unknown): value is boolean {
  return typeof value === 'boolean';
}

function isString(value: unknown): value is string {
  return typeof value === 'string';
}

function isTypeName(value: unknown): value is string {
  return typeNames.has(value);
}

function listOf<T>(isItem: Guard<T>): Guard<T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(isItem);
}

function objectOf<T>(isProperty: Guard<T>): Guard<Record<string, T>> {
  return (value): value is Record<string, T> => isJsonObject(value) && Object.values(value).every(isProperty);
}

function either<A, B>(isFirst: Guard<A>, isSecond: Guard<B>): Guard<A | B> {
  return (value): value is A | B => isFirst(value) || isSecond(value);
}
