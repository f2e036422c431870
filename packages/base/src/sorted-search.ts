/**
 * Binary search over sorted arrays: segments by base offset, epochs by start offset, index entries by position.
 */

/**
 * Returns the index of the last element whose key is at most `target`, or -1 if there is none. `items` must be sorted by `key`.
 */
export function floorIndex<T>(items: readonly T[], target: number, key: (item: T) => number): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (key(items[middle] as T) <= target) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
