/** Copies the runs of bytes that LZ4 and Snappy data consists of, most of which are short. */

/** Runs up to this length are copied in a loop, which is cheaper than a native call. */
const longRunBytes = 32;

/** Copies `source[start, start + count)` to `target` at `position`. The two ranges must not overlap. */
export function copyRun(source: Uint8Array, start: number, target: Uint8Array, position: number, count: number): void {
  if (count <= longRunBytes) for (let i = 0; i < count; i++) target[position + i] = source[start + i] as number;
  else if (source === target) target.copyWithin(position, start, start + count);
  else target.set(source.subarray(start, start + count), position);
}
