/**
 * Building blocks for a YAML format. A shape both reads a value and describes it as JSON Schema, so the two cannot diverge.
 *
 * Documents are parsed with YAML's failsafe schema, in which every scalar is a string. So `007`, `1e3` and `no` reach a parser as
 * they were written, and a long keeps all its digits.
 */
import { isAlias, isMap, isNode, isScalar, isSeq } from 'yaml';
import { lettersOf } from '@jackdaw/base';
import { UsageError } from '../failure.ts';
import { parseInteger, type IntegerRange } from '../input/quantities.ts';
import { nearestName } from '../input/suggest.ts';
import { problemOf, type Location, type Problem } from './problems.ts';

export type JsonSchema = Readonly<Record<string, unknown>>;

export interface Source {
  readonly locate: (offset: number) => Location;
  readonly problems: Problem[];
}

/** Where a value is in its document. */
export interface Position {
  readonly source: Source;
  /** The key of the value, or of the list that contains it. */
  readonly key: string;
  readonly at: Location;
}

export interface Shape<T> {
  readonly schema: JsonSchema;
  /** Returns undefined after it has added a problem to the source. */
  readonly read: (node: unknown, position: Position) => T | undefined;
}

export interface Located {
  readonly at: Location;
  /** The location of each key that is present. */
  readonly keys: ReadonlyMap<string, Location>;
}

export type ValueOf<S> = S extends Shape<infer T> ? T : never;

type Fields = Readonly<Record<string, Shape<unknown>>>;

type MapOf<F extends Fields, Required extends keyof F> = Located & { readonly [K in Required]: ValueOf<F[K]> } & {
  readonly [K in Exclude<keyof F, Required>]?: ValueOf<F[K]>;
};

/** A single value. `parse` throws a UsageError if the text is invalid. */
export function scalar<T>(schema: JsonSchema, parse: (text: string, key: string) => T): Shape<T> {
  return shape(schema, (node, { key }) => {
    if (!isScalar(node)) throw new UsageError(`${key} must be a single value, not a ${isSeq(node) ? 'list' : 'map'}`);
    return parse(String(node.value), key);
  });
}

export function name(description: string): Shape<string> {
  return scalar({ description, type: ['string', 'integer'], minLength: 1 }, (text, key) => {
    if (text.trim() === '') throw new UsageError(`${key} is empty`);
    return text;
  });
}

export function integer(description: string, range: Required<IntegerRange>): Shape<number> {
  const schema = { description, type: 'integer', minimum: range.min, maximum: range.max };
  return scalar(schema, (text, key) => parseInteger(text, key, range));
}

export function boolean(description: string): Shape<boolean> {
  return scalar({ description, type: 'boolean' }, (text, key) => {
    if (!/^(true|false)$/i.test(text)) throw new UsageError(`${key}: "${text}" is neither true nor false`);
    return text.toLowerCase() === 'true';
  });
}

export function oneOf(description: string, values: readonly string[]): Shape<string> {
  return scalar({ description, enum: values }, (text, key) => {
    if (values.includes(text.toLowerCase())) return text.toLowerCase();
    throw new UsageError(`${key}: unknown value "${text}"`, suggestionFor(text, values));
  });
}

export function list<T>(description: string, item: Shape<T>): Shape<T[]> {
  return shape({ description, type: 'array', items: item.schema }, (node, position) => {
    if (!isSeq(node)) throw new UsageError(`${position.key} must be a list`, 'begin each item with "- "');
    const items = node.items.map((one) => item.read(one, { ...position, at: locationOf(one, position) }));
    return items.includes(undefined) ? undefined : (items as T[]);
  });
}

/** A single value, or a list of at least one. */
export function oneOrMore<T>(item: Shape<T>): Shape<T[]> {
  const { description, ...itemSchema } = item.schema;
  const many = list('', item);
  return shape({ description, anyOf: [itemSchema, { type: 'array', items: itemSchema, minItems: 1 }] }, (node, position) => {
    if (isSeq(node) && node.items.length === 0) throw new UsageError(`${position.key} is an empty list`);
    if (isSeq(node)) return many.read(node, position);
    const value = item.read(node, position);
    return value === undefined ? undefined : [value];
  });
}

export interface MapOptions<Required> {
  readonly description: string;
  readonly required?: readonly Required[];
  /** Also accepts the keys that match this pattern. */
  readonly others?: { readonly pattern: RegExp; readonly shape: Shape<unknown> };
}

export function map<F extends Fields, Required extends keyof F & string = never>(
  { description, required = [], others }: MapOptions<Required>,
  fields: F,
): Shape<MapOf<F, Required>> {
  const shapes = new Map(Object.entries(fields));
  const schema = {
    description,
    type: 'object',
    properties: Object.fromEntries(Array.from(shapes, ([key, field]) => [key, field.schema])),
    ...(others !== undefined && { patternProperties: { [others.pattern.source]: others.shape.schema } }),
    ...(required.length > 0 && { required }),
    additionalProperties: false,
  };
  return shape(schema, (node, position) => {
    const { source, at } = position;
    if (!isMap(node)) throw new UsageError(`${position.key}: expected keys with values, as in "${[...shapes.keys()][0]}: …"`);
    const problemCount = source.problems.length;
    const values = new Map<string, unknown>();
    const keys = new Map<string, Location>();
    for (const pair of node.items) {
      const key = isScalar(pair.key) ? String(pair.key.value) : String(pair.key);
      const keyAt = locationOf(pair.key, position);
      const field = shapes.get(key) ?? (others?.pattern.test(key) === true ? others.shape : undefined);
      const reject = (message: string, hint: string) => source.problems.push(problemOf(keyAt, new UsageError(message, hint)));
      if (field === undefined) reject(`unknown key "${key}" in ${position.key}`, suggestionFor(key, [...shapes.keys()]));
      else if (keys.has(key)) reject(`${key} is also set in line ${keys.get(key)?.line}`, 'remove one of them');
      else values.set(key, field.read(pair.value, { source, key, at: keyAt }));
      keys.set(key, keyAt);
    }
    if (source.problems.length > problemCount) return undefined;
    const missing = required.find((key) => !keys.has(key));
    if (missing !== undefined) throw new UsageError(`an item of ${position.key} has no ${missing}`);
    const located: Located = { ...Object.fromEntries(values), at, keys };
    return located as MapOf<F, Required>;
  });
}

/** Converts a value after it has been read. `convert` throws a UsageError to reject it. */
export function converted<T, U>(inner: Shape<T>, convert: (value: T, position: Position) => U): Shape<U> {
  return shape(inner.schema, (node, position) => {
    const value = inner.read(node, position);
    return value === undefined ? undefined : convert(value, position);
  });
}

/** Thrown by a conversion, to blame one key of a map instead of the map's first line. */
export class KeyError extends UsageError {
  readonly at: Location;

  constructor({ at, keys }: Located, key: string, { message, hint }: { message: string; hint?: string | undefined }) {
    super(message, hint);
    this.at = keys.get(key) ?? at;
  }
}

/** Calls `parse`, and blames its UsageError on one key of a map. */
export function atKey<T>(located: Located, key: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof UsageError ? new KeyError(located, key, error) : error;
  }
}

/** Returns a text as a number or a boolean if YAML writes that value as the same text, so that it needs no quotes. */
export function typedValue(text: string): string | number | bigint | boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  if (Number.isFinite(Number(text)) && String(Number(text)) === text) return Number(text);
  return /^-?[1-9]\d*$/.test(text) ? BigInt(text) : text;
}

function shape<T>(schema: JsonSchema, read: Shape<T>['read']): Shape<T> {
  return {
    schema,
    read: (node, position) => {
      try {
        expectValue(node, position.key, schema);
        return read(node, position);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        position.source.problems.push(problemOf(error instanceof KeyError ? error.at : position.at, error));
        return undefined;
      }
    },
  };
}

/** A key without a value could mean the default, an empty value or an unfinished edit, so it is rejected. */
function expectValue(node: unknown, key: string, schema: JsonSchema): void {
  if (isAlias(node)) throw new UsageError(`${key} is a YAML alias, which is not supported`, 'write the value itself');
  const isNull = node === null || (isScalar(node) && node.type === 'PLAIN' && /^(|~|null|Null|NULL)$/.test(String(node.value)));
  if (!isNull) return;
  const empty = schema['type'] === 'array' ? 'write [] for an empty list' : 'give it a value';
  throw new UsageError(`${key} has no value`, `${empty}, or remove it`);
}

function locationOf(node: unknown, { source, at }: Position): Location {
  const offset = isNode(node) ? node.range?.[0] : undefined;
  return offset === undefined ? at : source.locate(offset);
}

function suggestionFor(typed: string, names: readonly string[]): string {
  const letters = lettersOf(typed);
  const nearest =
    names.find((one) => lettersOf(one) === letters) ??
    nearestName(typed, names) ??
    names.find((one) => letters.length >= 4 && lettersOf(one).startsWith(letters.slice(0, 6)));
  if (nearest !== undefined) return `did you mean ${nearest}?`;
  return names.length > 20 ? 'see docs/reference/configuration.md for the topic configs' : `use one of ${names.join(', ')}`;
}
