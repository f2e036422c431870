/**
 * Binary search over sorted arrays: segments by base offset, epochs by start offset, index entries by position.
 */

/**
 * Returns the index of the last element whose key is at most `target`, or `start - 1` if there is none. The elements from index
 * `start` on must be sorted by `key`, and the others are ignored.
 */
export function floorIndex<T>(items: readonly T[], target: number, key: (item: T) => number, start = 0): number {
  let low = start;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (key(items[middle] as T) <= target) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
