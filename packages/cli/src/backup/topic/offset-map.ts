/**
 * Translates offsets of a topic into those of its restored version, which has no gaps where records were compacted, aborted or
 * left out. It remembers only the offsets that were asked for in advance, so its size does not depend on the topic's.
 */
import { expectDefined } from '@jackdaw/base';

export class OffsetMap {
  /** For each partition, the new offset of each tracked offset. It is null until the restore has passed that offset. */
  readonly #partitions = new Map<number, Map<number, number | null>>();

  /** Must be called before the partition is restored. */
  track(partition: number, offset: number): void {
    this.#partitions.getOrInsertComputed(partition, () => new Map()).set(offset, null);
  }

  /** Returns the new offset of the first restored record at or after a tracked offset, or else the new end offset. */
  translate(partition: number, offset: number): number {
    return expectDefined(this.#partitions.get(partition)?.get(offset), 'a tracked offset is known after the restore');
  }

  /**
   * Returns a function to call with each restored record's old and new offset, in order. The last call must pass Infinity and the
   * new end offset.
   */
  recorderFor(partition: number): (oldOffset: number, newOffset: number) => void {
    const offsets = this.#partitions.get(partition) ?? new Map<number, number | null>();
    const descending = [...offsets.keys()].sort((a, b) => b - a);
    return (oldOffset, newOffset) => {
      for (let next = descending.at(-1); next !== undefined && next <= oldOffset; next = descending.at(-1)) {
        offsets.set(next, newOffset);
        descending.pop();
      }
    };
  }
}
