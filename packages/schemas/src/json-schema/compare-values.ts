/**
 * Finds the differences between two string, number or enum schemas, which have no subschemas.
 */
import { compareNumbers as compareExactly, isMultipleOf, type JsonNumber } from '../data/json-number.ts';
import type { Pair } from './comparison.ts';
import type { Difference } from './differences.ts';
import type { NumberSchema, StringSchema } from './model.ts';

type Limit = 'MAX_LENGTH' | 'MIN_LENGTH' | 'MAXIMUM' | 'MINIMUM' | 'EXCLUSIVE_MAXIMUM' | 'EXCLUSIVE_MINIMUM';
type Count = 'MAX_PROPERTIES' | 'MIN_PROPERTIES' | 'MAX_ITEMS' | 'MIN_ITEMS' | 'MAX_CONTAINS' | 'MIN_CONTAINS';

export function compareBound<K extends string>(
  kind: Limit | Count,
  keyword: K,
  { original, update }: Pair<Readonly<Record<K, JsonNumber | undefined>>>,
): readonly Difference[] {
  const [old, now] = [original[keyword], update[keyword]];
  if (isEqual(old, now)) return [];
  if (old === undefined) return [{ kind: `${kind}_ADDED`, path: keyword }];
  if (now === undefined) return [{ kind: `${kind}_REMOVED`, path: keyword }];
  return [{ kind: `${kind}_${compareExactly(old, now) < 0 ? 'INCREASED' : 'DECREASED'}`, path: keyword }];
}

export function compareStrings(pair: Pair<StringSchema>): readonly Difference[] {
  const [old, now] = [pair.original.pattern, pair.update.pattern];
  const change = old === undefined ? 'ADDED' : now === undefined ? 'REMOVED' : 'CHANGED';
  return [
    ...compareBound('MAX_LENGTH', 'maxLength', pair),
    ...compareBound('MIN_LENGTH', 'minLength', pair),
    ...(old === now ? [] : [{ kind: `PATTERN_${change}`, path: 'pattern' } as const]),
  ];
}

export function compareNumbers(pair: Pair<NumberSchema>): readonly Difference[] {
  const { original, update } = pair;
  return [
    ...compareBound('MAXIMUM', 'maximum', pair),
    ...compareBound('MINIMUM', 'minimum', pair),
    ...compareBound('EXCLUSIVE_MAXIMUM', 'exclusiveMaximum', pair),
    ...compareBound('EXCLUSIVE_MINIMUM', 'exclusiveMinimum', pair),
    ...compareMultipleOf(original.multipleOf, update.multipleOf),
    ...(original.isInteger === update.isInteger
      ? []
      : [{ kind: update.isInteger ? 'TYPE_NARROWED' : 'TYPE_EXTENDED', path: '' } as const]),
  ];
}

function compareMultipleOf(old: JsonNumber | undefined, now: JsonNumber | undefined): readonly Difference[] {
  const path = 'multipleOf';
  if (isEqual(old, now)) return [];
  if (old === undefined) return [{ kind: 'MULTIPLE_OF_ADDED', path }];
  if (now === undefined) return [{ kind: 'MULTIPLE_OF_REMOVED', path }];
  if (isMultiple(now, old)) return [{ kind: 'MULTIPLE_OF_EXPANDED', path }];
  return [{ kind: isMultiple(old, now) ? 'MULTIPLE_OF_REDUCED' : 'MULTIPLE_OF_CHANGED', path }];
}

/** A stored schema may be invalid, and have a divisor of zero. */
function isMultiple(number: JsonNumber, divisor: JsonNumber): boolean {
  return !isEqual(divisor, 0) && isMultipleOf(number, divisor);
}

function isEqual(a: JsonNumber | undefined, b: JsonNumber | undefined): boolean {
  return a === undefined || b === undefined ? a === b : compareExactly(a, b) === 0;
}

export function compareEnums(old: ReadonlySet<string>, now: ReadonlySet<string>): readonly Difference[] {
  const keepsAll = old.isSubsetOf(now);
  const addsNone = now.isSubsetOf(old);
  if (keepsAll && addsNone) return [];
  return [{ kind: `ENUM_ARRAY_${keepsAll ? 'EXTENDED' : addsNone ? 'NARROWED' : 'CHANGED'}`, path: 'enum' }];
}
