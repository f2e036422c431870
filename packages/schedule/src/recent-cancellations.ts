/** Remembers the offsets of the latest cancellations that had an effect, so that their clients can ask. */
import type { Offset } from '@jackdaw/base';

const offsetsPerBlock = 30;
/** Enough for 60,000 consecutive cancellations, in about 60 KB. */
const maxBlocks = 2_000;

export class RecentCancellations {
  /** One bit for each offset, in blocks that are forgotten in the order of their creation. */
  readonly #blocks = new Map<number, number>();
  #firstKnownOffset = 0;

  add(offset: Offset): void {
    const block = Math.floor(offset / offsetsPerBlock);
    this.#blocks.set(block, (this.#blocks.get(block) ?? 0) | (1 << (offset % offsetsPerBlock)));
    if (this.#blocks.size <= maxBlocks) return;
    const [oldest = 0] = this.#blocks.keys();
    this.#blocks.delete(oldest);
    this.#firstKnownOffset = Math.max(this.#firstKnownOffset, (oldest + 1) * offsetsPerBlock);
  }

  /** Makes the results of all cancellations so far unknown. `endOffset` is higher than their offsets. */
  forgetAll(endOffset: Offset): void {
    this.#blocks.clear();
    this.#firstKnownOffset = endOffset;
  }

  /** Returns null if the offset has been forgotten. */
  has(offset: Offset): boolean | null {
    const bits = this.#blocks.get(Math.floor(offset / offsetsPerBlock)) ?? 0;
    if ((bits & (1 << (offset % offsetsPerBlock))) !== 0) return true;
    return offset < this.#firstKnownOffset ? null : false;
  }
}
