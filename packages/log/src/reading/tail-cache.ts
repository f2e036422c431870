/**
 * Caches each log's latest appends in memory, to serve followers and tailing consumers synchronously.
 *
 * A new entry references the appended buffer, so a reader that keeps up causes no copy. An older entry moves to a reusable block
 * (`tail-blocks.ts`), and the entries' objects are reused too. Steady traffic thus leaves nothing for a full garbage collection.
 *
 * There is a byte limit per log and one for all logs together. The shared limit counts whole buffers and blocks, because one
 * cached batch keeps all of its buffer alive. The oldest entry is evicted first, so a log's cached entries are always a
 * contiguous tail.
 */

import { assert, floorIndex, type Clock, type Offset } from '@jackdaw/base';
import { TailBlocks, type TailBlock } from './tail-blocks.ts';

/** An append that fills at least this fraction of its buffer is cached without copying, whatever the buffer's size. */
const minShareOfBuffer = 0.5;
/**
 * An append that fills less than `minShareOfBuffer` of its buffer is copied before it is cached, unless the buffer is at most
 * this fraction of the cache's total limit. It is also the size of a block. A larger entry stays in its buffer.
 */
const maxShareOfLimit = 1 / 16;

/** Roughly the memory of an entry's objects. It limits the number of entries, because a batch can be far smaller than that. */
const bytesPerEntry = 512;

/** The age at which an entry moves to a block. It is below the usual time between two minor collections. */
const youngMs = 50;
/** No block is allocated until this fraction of the limit has been appended, so a broker with little traffic has none. */
const shareBeforeBlocks = 1 / 4;
/** The cache may exceed its limit by this many spare blocks. Otherwise a full cache would free and allocate blocks in turn. */
const spareBlocksAboveLimit = 2;
const maxSpareNodes = 4096;

export interface TailCacheOptions {
  readonly maxTotalBytes: number;
  readonly maxBytesPerLog: number;
  /** Called with the memory that the cache holds, including its spare blocks, whenever that may have changed. */
  readonly onHeld?: ((heldBytes: number) => void) | undefined;
}

export interface TailEntry {
  baseOffset: Offset;
  /** Offset after the last record. */
  nextOffset: Offset;
  bytes: Uint8Array;
}

/** A reference count for a buffer. Sharing is detected only between consecutive entries, such as those of one request. */
interface Hold {
  readonly buffer: ArrayBufferLike;
  entries: number;
}

/** A node in the list of all logs' entries, in append order. It has either `bytes` and a `hold`, or a `block`. */
interface Node extends TailEntry {
  owner: TailCache;
  sizeBytes: number;
  addedMs: number;
  hold: Hold | null;
  block: TailBlock | null;
  blockPosition: number;
  older: Node | null;
  newer: Node | null;
}

/** The memory that the logs of one broker share. */
export class TailCacheBudget {
  readonly maxTotalBytes: number;
  readonly maxBytesPerLog: number;
  /** @internal Used by TailCache. */
  readonly blocks: TailBlocks;
  readonly #onHeld: TailCacheOptions['onHeld'];
  readonly #clock: Clock;
  readonly #spareNodes: Node[] = [];
  /** The size of the appended buffers that entries still refer to. */
  #bufferBytes = 0;
  #appendedBytes = 0;
  #entries = 0;
  #oldest: Node | null = null;
  #newest: Node | null = null;
  /** The next entry to move to a block. All newer entries are still in their buffers too. */
  #oldestYoung: Node | null = null;

  constructor({ maxTotalBytes, maxBytesPerLog, onHeld }: TailCacheOptions, clock: Clock) {
    this.maxTotalBytes = maxTotalBytes;
    this.maxBytesPerLog = maxBytesPerLog;
    this.blocks = new TailBlocks(Math.floor(maxTotalBytes * maxShareOfLimit));
    this.#onHeld = onHeld;
    this.#clock = clock;
  }

  /** The total size of the buffers and blocks that the cached entries keep alive. */
  get totalBytes(): number {
    return this.#bufferBytes + this.blocks.usedBytes;
  }

  /** @internal Called by TailCache, which must store the node and then call `rebalance`. */
  link(owner: TailCache, { baseOffset, nextOffset }: TailEntry, bytes: Uint8Array): Node {
    const node = this.#spareNodes.pop() ?? emptyNode(owner);
    node.owner = owner;
    node.baseOffset = baseOffset;
    node.nextOffset = nextOffset;
    node.bytes = bytes;
    node.sizeBytes = bytes.length;
    node.addedMs = this.#clock.monotonicMs();
    node.hold = this.#holdOf(bytes.buffer);
    node.hold.entries++;
    node.older = this.#newest;
    if (this.#newest === null) this.#oldest = node;
    else this.#newest.newer = node;
    this.#newest = node;
    this.#oldestYoung ??= node;
    this.#entries++;
    this.#appendedBytes += bytes.length;
    return node;
  }

  /** @internal Called by TailCache, which must not use the node again: another entry may get it. */
  unlink(node: Node): void {
    assert(node.hold !== null || node.block !== null, 'a cache entry is evicted once');
    this.#entries--;
    if (node === this.#oldestYoung) this.#oldestYoung = node.newer;
    if (node.older === null) this.#oldest = node.newer;
    else node.older.newer = node.newer;
    if (node.newer === null) this.#newest = node.older;
    else node.newer.older = node.older;
    if (node.block !== null) this.blocks.release(node.block);
    this.#releaseBuffer(node);
    node.block = null;
    node.older = null;
    node.newer = null;
    if (this.#spareNodes.length < maxSpareNodes) this.#spareNodes.push(node);
  }

  /** @internal Called by TailCache after each change. Moves old entries to blocks, enforces the limit and reports the usage. */
  rebalance(): void {
    const { blocks, maxTotalBytes } = this;
    if (this.#newest !== null && this.#appendedBytes >= maxTotalBytes * shareBeforeBlocks) {
      this.#moveToBlocks(this.#newest.addedMs - youngMs);
    }
    while (Math.max(this.totalBytes, this.#entries * bytesPerEntry) > maxTotalBytes && this.#oldest !== null) {
      this.#oldest.owner.dropOldest();
    }
    blocks.trimSpare(this.#entries === 0 ? 0 : maxTotalBytes + spareBlocksAboveLimit * blocks.blockBytes - this.totalBytes);
    this.#onHeld?.(this.totalBytes + blocks.spareBytes);
  }

  /** Moves about one block of entries at most, so that the first append after a pause does not wait for the whole cache. */
  #moveToBlocks(addedBeforeMs: number): void {
    const { blocks } = this;
    for (let movedBytes = 0; movedBytes < blocks.blockBytes;) {
      const node = this.#oldestYoung;
      if (node === null || node.addedMs >= addedBeforeMs) return;
      this.#oldestYoung = node.newer;
      if (node.sizeBytes > blocks.blockBytes) continue;
      node.block = blocks.store(node.bytes);
      node.blockPosition = node.block.filledBytes - node.sizeBytes;
      this.#releaseBuffer(node);
      movedBytes += node.sizeBytes;
    }
  }

  #holdOf(buffer: ArrayBufferLike): Hold {
    const newest = this.#newest?.hold ?? null;
    if (newest !== null && newest.buffer === buffer) return newest;
    this.#bufferBytes += buffer.byteLength;
    return { buffer, entries: 0 };
  }

  #releaseBuffer(node: Node): void {
    if (node.hold !== null && --node.hold.entries === 0) this.#bufferBytes -= node.hold.buffer.byteLength;
    node.hold = null;
    node.bytes = noBytes;
  }
}

export class TailCache {
  readonly #budget: TailCacheBudget;
  /** The entries from index `#dropped` on, in offset order and contiguous. */
  #nodes: Node[] = [];
  /** The number of evicted nodes at the front of the array, which are removed in bulk. Other entries may be using them. */
  #dropped = 0;
  #sizeBytes = 0;

  constructor(budget: TailCacheBudget) {
    this.#budget = budget;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  append(entry: TailEntry): void {
    const cachedEndOffset = this.#last?.nextOffset ?? 0;
    assert(entry.baseOffset >= cachedEndOffset, 'truncated records do not stay in the cache (A21)', entry.baseOffset);
    const { bytes } = entry;
    // A small view would keep the whole buffer that it lies in alive.
    const bufferBytes = bytes.buffer.byteLength;
    const mayStay = bytes.length >= bufferBytes * minShareOfBuffer || bufferBytes <= this.#budget.maxTotalBytes * maxShareOfLimit;
    this.#nodes.push(this.#budget.link(this, entry, mayStay ? bytes : Uint8Array.prototype.slice.call(bytes)));
    this.#sizeBytes += bytes.length;
    while (this.#sizeBytes > this.#budget.maxBytesPerLog && this.#dropped < this.#nodes.length - 1) this.dropOldest();
    this.#budget.rebalance();
  }

  /** Index of the entry that holds `offset`, for `at`; −1 when it is not cached. */
  indexOf(offset: Offset): number {
    const index = floorIndex(this.#nodes, offset, (node) => node.baseOffset, this.#dropped);
    const node = this.#nodes[index];
    return index >= this.#dropped && node !== undefined && offset < node.nextOffset ? index : -1;
  }

  /** The entry and its bytes are valid only until any log's cache changes. Pass the bytes through `detach` to keep them. */
  at(index: number): TailEntry | undefined {
    const node = this.#nodes[index];
    if (node === undefined || node.block === null) return node;
    const { baseOffset, nextOffset, blockPosition, sizeBytes } = node;
    return { baseOffset, nextOffset, bytes: node.block.bytes.subarray(blockPosition, blockPosition + sizeBytes) };
  }

  /**
   * Returns the same bytes in chunks that never change. `chunks` has one view of each entry from `firstIndex` on. Those in
   * reusable blocks are the oldest, and are copied into a single chunk.
   */
  detach(firstIndex: number, chunks: Uint8Array[]): Uint8Array[] {
    let copiedCount = 0;
    for (const [index, chunk] of chunks.entries()) {
      const block = this.#nodes[firstIndex + index]?.block ?? null;
      if (block !== null && !this.#budget.blocks.tryLend(block, chunk.length)) copiedCount = index + 1;
    }
    return copiedCount === 0 ? chunks : [Buffer.concat(chunks.slice(0, copiedCount)), ...chunks.slice(copiedCount)];
  }

  /** Evicts the entries that extend above `offset`. */
  truncateTo(offset: Offset): void {
    for (let last = this.#last; last !== undefined && last.nextOffset > offset; last = this.#last) {
      this.#nodes.pop();
      this.#release(last);
    }
    if (this.#dropped === this.#nodes.length) this.#compact();
    this.#budget.rebalance();
  }

  /** Evicts the entries that lie entirely below `offset`, after compaction has rewritten that range. */
  forgetBelow(offset: Offset): void {
    for (let oldest = this.#nodes[this.#dropped]; oldest !== undefined && oldest.nextOffset <= offset;) {
      this.dropOldest();
      oldest = this.#nodes[this.#dropped];
    }
    this.#budget.rebalance();
  }

  clear(): void {
    this.truncateTo(-1);
  }

  /** @internal Evicts the oldest entry. Also called by the budget when the shared limit is exceeded. */
  dropOldest(): void {
    const node = this.#nodes[this.#dropped];
    if (node === undefined) return;
    this.#dropped++;
    this.#release(node);
    if (this.#dropped > 8 && this.#dropped * 2 > this.#nodes.length) this.#compact();
  }

  get #last(): Node | undefined {
    return this.#dropped < this.#nodes.length ? this.#nodes.at(-1) : undefined;
  }

  #release(node: Node): void {
    this.#sizeBytes -= node.sizeBytes;
    this.#budget.unlink(node);
  }

  #compact(): void {
    this.#nodes = this.#nodes.slice(this.#dropped);
    this.#dropped = 0;
  }
}

const noBytes = new Uint8Array(0);

function emptyNode(owner: TailCache): Node {
  return {
    baseOffset: 0,
    nextOffset: 0,
    bytes: noBytes,
    owner,
    sizeBytes: 0,
    addedMs: 0,
    hold: null,
    block: null,
    blockPosition: 0,
    older: null,
    newer: null,
  };
}
