/**
 * Finds the differences between two `allOf`, `anyOf` or `oneOf` schemas. Subschema order is irrelevant, so a maximum matching
 * pairs each old subschema with a new one that accepts its data.
 */
import type { Compare, Pair } from './comparison.ts';
import { below, isAllowed, type Difference } from './differences.ts';
import type { CombinedSchema } from './model.ts';

export function compareCombined(pair: Pair<CombinedSchema>, compare: Compare): readonly Difference[] {
  const { original, update } = pair;
  const criterion = compareCriteria(pair);
  if (criterion.some((found) => !isAllowed(found))) return criterion;
  const fits = original.schemas.map((old, i) =>
    update.schemas.map((now) => {
      const found = below(`${original.criterion}/${i}`, compare(old, now));
      return found.every(isAllowed) ? found : undefined;
    }),
  );
  const pairs = maximumMatching(fits);
  const isWhole = pairs.length === Math.min(original.schemas.length, update.schemas.length);
  return [
    ...criterion,
    ...compareCounts(pair),
    ...pairs.flat(),
    ...(isWhole ? [] : [{ kind: 'COMBINED_TYPE_SUBSCHEMAS_CHANGED', path: '' } as const]),
  ];
}

/** Compares the combining keywords. With a single subschema, all three are equivalent. */
function compareCriteria({ original, update }: Pair<CombinedSchema>): readonly Difference[] {
  if (original.criterion === update.criterion) return [];
  const [wasSingle, isSingle] = [original.schemas.length === 1, update.schemas.length === 1];
  const isWider =
    update.criterion === 'anyOf' ||
    (wasSingle && (isSingle || update.criterion === 'oneOf')) ||
    (isSingle && original.criterion === 'allOf');
  return [{ kind: isWider ? 'COMBINED_TYPE_EXTENDED' : 'COMBINED_TYPE_CHANGED', path: '' }];
}

function compareCounts({ original, update }: Pair<CombinedSchema>): readonly Difference[] {
  const more = update.schemas.length - original.schemas.length;
  if (more === 0) return [];
  const { criterion } = more > 0 ? update : original;
  return [{ kind: `${criterion === 'allOf' ? 'PRODUCT' : 'SUM'}_TYPE_${more > 0 ? 'EXTENDED' : 'NARROWED'}`, path: '' }];
}

/**
 * Returns the values of a maximum bipartite matching of rows to columns, found with augmenting paths. Undefined cells cannot be
 * matched.
 */
function maximumMatching<T>(rows: readonly (readonly (T | undefined)[])[]): readonly T[] {
  const rowOf = new Map<number, number>();
  const augment = (row: number, seen: Set<number>): boolean => {
    for (const [column, value] of (rows[row] ?? []).entries()) {
      if (value === undefined || seen.has(column)) continue;
      seen.add(column);
      const other = rowOf.get(column);
      if (other === undefined || augment(other, seen)) {
        rowOf.set(column, row);
        return true;
      }
    }
    return false;
  };
  for (const row of rows.keys()) augment(row, new Set());
  return [...rowOf].map(([column, row]) => rows[row]?.[column]).filter((value) => value !== undefined);
}
