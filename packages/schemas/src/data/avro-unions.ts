/**
 * Finds the branch of a union that a JSON value belongs to. A *wrapped* value names its branch, as in `{"string": "x"}`. Avro's
 * JSON encoding wraps every value but null. Plain JSON has the *bare* value if its JSON type identifies the branch.
 *
 * The decoder prints a bare value only if {@link bareBranchOf} leads back to its branch, so a printed value is never misread.
 */
import type { AvroSchema, Union } from '../avro/schema.ts';
import { logicalFormOf } from './avro-logical.ts';
import { isJsonNumber, isJsonObject } from './json-number.ts';

type JsonKind = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object';

/** Branch indexes by label and by JSON type. */
interface Branches {
  readonly byLabel: ReadonlyMap<string, number>;
  /** -1 if several branches have that JSON type. */
  readonly byKind: ReadonlyMap<JsonKind, number>;
  /** The branch besides null if there is only one, and otherwise -1. */
  readonly only: number;
}

const cache = new WeakMap<Union, Branches>();

/** Returns the key that identifies a union branch in a wrapped value. */
export function labelOf(branch: AvroSchema): string {
  return 'name' in branch ? branch.name.full : branch.type;
}

/** Returns the index of the branch that the value's only key names, or -1. */
export function wrappedBranchOf(union: Union, value: unknown): number {
  if (!isJsonObject(value)) return -1;
  const keys = Object.keys(value);
  return keys.length === 1 ? (branchesOf(union).byLabel.get(keys[0] ?? '') ?? -1) : -1;
}

/** Returns the index of a bare value's branch, or -1 if it has none or is ambiguous. A value that looks wrapped is not bare. */
export function bareBranchOf(union: Union, value: unknown): number {
  if (wrappedBranchOf(union, value) >= 0) return -1;
  const { byKind, only } = branchesOf(union);
  // A branch can accept more than its own JSON type, such as "NaN" for a double, or an integer for a date.
  return byKind.get(kindOfValue(value)) ?? only;
}

function branchesOf(union: Union): Branches {
  const cached = cache.get(union);
  if (cached !== undefined) return cached;
  const byLabel = new Map<string, number>();
  const byKind = new Map<JsonKind, number>();
  for (const [index, branch] of union.branches.entries()) {
    if (branch.type !== 'null') byLabel.set(labelOf(branch), index);
    const kind = logicalFormOf(branch)?.kind ?? kindsOfTypes[branch.type];
    byKind.set(kind, byKind.has(kind) ? -1 : index);
  }
  const [first = -1] = byLabel.values();
  const branches = { byLabel, byKind, only: byLabel.size === 1 ? first : -1 };
  cache.set(union, branches);
  return branches;
}

const kindsOfTypes: Readonly<Record<AvroSchema['type'], JsonKind>> = {
  null: 'null',
  boolean: 'boolean',
  int: 'number',
  long: 'number',
  float: 'number',
  double: 'number',
  bytes: 'string',
  string: 'string',
  fixed: 'string',
  enum: 'string',
  array: 'array',
  map: 'object',
  record: 'object',
  union: 'object',
  reference: 'object',
};

function kindOfValue(value: unknown): JsonKind {
  if (value === null) return 'null';
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'boolean';
  if (isJsonNumber(value)) return 'number';
  return Array.isArray(value) ? 'array' : 'object';
}
