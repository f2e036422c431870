/**
 * Reusable blocks of memory for the older entries of the tail cache.
 *
 * V8 frees a buffer that has survived two minor collections only in a full collection, and starts one after about 64 MB of such
 * buffers. The tail cache therefore copies an entry into a block before its request buffer gets that old.
 *
 * A block is filled from the front, and is reused once all its entries are evicted. A socket may hold the result of a read for
 * much longer, so a reader gets a copy. A block that is read very often is lent to its readers instead, and is never reused.
 */

/**
 * A block is lent once readers have copied this many times its size. A fetch that waits for `fetch.min.bytes` reads the same
 * batches again after every append, and must not copy them each time.
 */
const maxCopiesOfBlock = 8;

export interface TailBlock {
  readonly bytes: Uint8Array;
  /** The number of cache entries in the block. */
  entries: number;
  filledBytes: number;
  /** How much readers have asked for since the block was last empty. */
  readBytes: number;
}

export class TailBlocks {
  readonly blockBytes: number;
  readonly #spare: TailBlock[] = [];
  #filling: TailBlock | null = null;
  #usedCount = 0;

  /** Allocates nothing. Blocks are added as entries need them. */
  constructor(blockBytes: number) {
    this.blockBytes = blockBytes;
  }

  /** The size of the blocks that have entries. */
  get usedBytes(): number {
    return this.#usedCount * this.blockBytes;
  }

  /** The size of the empty blocks that are kept for reuse. */
  get spareBytes(): number {
    return this.#spare.length * this.blockBytes;
  }

  /** Copies an entry of at most `blockBytes` into a block. The entry then ends at the block's `filledBytes`. */
  store(bytes: Uint8Array): TailBlock {
    let block = this.#filling;
    if (block === null || block.filledBytes + bytes.length > this.blockBytes) {
      block = this.#spare.pop() ?? { bytes: Buffer.allocUnsafeSlow(this.blockBytes), entries: 0, filledBytes: 0, readBytes: 0 };
      this.#filling = block;
      this.#usedCount++;
    }
    block.bytes.set(bytes, block.filledBytes);
    block.filledBytes += bytes.length;
    block.entries++;
    return block;
  }

  /** Records a read. Returns true if the reader may keep its view of the block, and false if it must make a copy. */
  tryLend(block: TailBlock, sizeBytes: number): boolean {
    block.readBytes += sizeBytes;
    return this.#isLent(block);
  }

  /** Records that one of the block's entries was evicted. */
  release(block: TailBlock): void {
    if (--block.entries > 0) return;
    this.#usedCount--;
    if (block === this.#filling) this.#filling = null;
    if (this.#isLent(block)) return;
    block.filledBytes = 0;
    block.readBytes = 0;
    this.#spare.push(block);
  }

  /** Leaves the spare blocks beyond `maxBytes` to the garbage collector. */
  trimSpare(maxBytes: number): void {
    while (this.#spare.length > 0 && this.spareBytes > maxBytes) this.#spare.pop();
  }

  #isLent(block: TailBlock): boolean {
    return block.readBytes > maxCopiesOfBlock * this.blockBytes;
  }
}
