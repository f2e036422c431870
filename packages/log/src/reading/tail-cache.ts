/**
 * Caches each log's latest appends in memory, to serve followers and tailing consumers synchronously.
 *
 * Entries reference the appended buffers, so neither caching nor reading copies data. There is a byte limit per log and one for
 * all logs together. The shared limit counts whole underlying buffers, because one cached batch keeps its request's entire
 * buffer alive. The oldest entry is evicted first, so a log's cached entries are always a contiguous tail.
 */

import { assert, floorIndex, type Offset } from '@jackdaw/base';

/** An append that fills at least this fraction of its buffer is cached without copying, whatever the buffer's size. */
const minShareOfBuffer = 0.5;
/**
 * An append that fills less than `minShareOfBuffer` of its buffer is copied before it is cached, unless the buffer is at most
 * this fraction of the cache's total limit.
 */
const maxShareOfLimit = 1 / 16;

/** Roughly the memory of an entry's objects. It limits the number of entries, because a batch can be far smaller than that. */
const bytesPerEntry = 512;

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

/** A node in the list of all logs' entries, in append order. */
interface Node extends TailEntry {
  owner: TailCache;
  hold: Hold | null;
  older: Node | null;
  newer: Node | null;
}

/** The limit that the logs of one broker share. */
export class TailCacheBudget {
  readonly maxTotalBytes: number;
  readonly maxBytesPerLog: number;
  #totalBytes = 0;
  #entries = 0;
  #oldest: Node | null = null;
  #newest: Node | null = null;

  constructor(limits: { maxTotalBytes: number; maxBytesPerLog: number }) {
    this.maxTotalBytes = limits.maxTotalBytes;
    this.maxBytesPerLog = limits.maxBytesPerLog;
  }

  /** The total size of the buffers that the cached entries keep alive. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** @internal Called by TailCache. */
  link(node: Node): void {
    node.hold = this.#holdOf(node.bytes.buffer);
    node.hold.entries++;
    node.older = this.#newest;
    if (this.#newest === null) this.#oldest = node;
    else this.#newest.newer = node;
    this.#newest = node;
    this.#entries++;
    while (Math.max(this.#totalBytes, this.#entries * bytesPerEntry) > this.maxTotalBytes && this.#oldest !== null) {
      this.#oldest.owner.dropOldest();
    }
  }

  /** @internal Called by TailCache. */
  unlink(node: Node): void {
    assert(node.hold !== null, 'a cache entry is evicted once');
    this.#entries--;
    if (node.older === null) this.#oldest = node.newer;
    else node.older.newer = node.newer;
    if (node.newer === null) this.#newest = node.older;
    else node.newer.older = node.older;
    if (--node.hold.entries === 0) this.#totalBytes -= node.hold.buffer.byteLength;
    // The owning cache may keep this node for a while, so clear its references to the buffer and to other nodes.
    node.hold = null;
    node.older = null;
    node.newer = null;
  }

  #holdOf(buffer: ArrayBufferLike): Hold {
    const newest = this.#newest?.hold ?? null;
    if (newest !== null && newest.buffer === buffer) return newest;
    this.#totalBytes += buffer.byteLength;
    return { buffer, entries: 0 };
  }
}

export class TailCache {
  readonly #budget: TailCacheBudget;
  /** The entries, in offset order and contiguous. */
  #nodes: Node[] = [];
  /** The number of evicted nodes at the front of the array, which are removed in bulk. */
  #dropped = 0;
  #sizeBytes = 0;

  constructor(budget: TailCacheBudget) {
    this.#budget = budget;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  append(entry: TailEntry): void {
    const cachedEndOffset = this.#nodes.at(-1)?.nextOffset ?? 0;
    assert(entry.baseOffset >= cachedEndOffset, 'truncated records do not stay in the cache (A21)', entry.baseOffset);
    const { bytes } = entry;
    // A small view would keep the whole buffer that it lies in alive.
    const bufferBytes = bytes.buffer.byteLength;
    const mayStay = bytes.length >= bufferBytes * minShareOfBuffer || bufferBytes <= this.#budget.maxTotalBytes * maxShareOfLimit;
    const node: Node = {
      baseOffset: entry.baseOffset,
      nextOffset: entry.nextOffset,
      bytes: mayStay ? bytes : Uint8Array.prototype.slice.call(bytes),
      owner: this,
      hold: null,
      older: null,
      newer: null,
    };
    this.#nodes.push(node);
    this.#sizeBytes += bytes.length;
    while (this.#sizeBytes > this.#budget.maxBytesPerLog && this.#dropped < this.#nodes.length - 1) this.dropOldest();
    this.#budget.link(node);
  }

  /** Index of the entry that holds `offset`, for `at`; −1 when it is not cached. */
  indexOf(offset: Offset): number {
    const index = floorIndex(this.#nodes, offset, (node) => node.baseOffset);
    const node = this.#nodes[index];
    return index >= this.#dropped && node !== undefined && offset < node.nextOffset ? index : -1;
  }

  at(index: number): TailEntry | undefined {
    return this.#nodes[index];
  }

  /** Evicts the entries that extend above `offset`. */
  truncateTo(offset: Offset): void {
    for (let last = this.#nodes.at(-1); last !== undefined && last.nextOffset > offset; last = this.#nodes.at(-1)) {
      if (this.#dropped === this.#nodes.length) break;
      this.#nodes.pop();
      this.#release(last);
    }
    if (this.#dropped >= this.#nodes.length) this.#compact();
  }

  /** Evicts the entries that lie entirely below `offset`, after compaction has rewritten that range. */
  forgetBelow(offset: Offset): void {
    for (let oldest = this.#nodes[this.#dropped]; oldest !== undefined && oldest.nextOffset <= offset;) {
      this.dropOldest();
      oldest = this.#nodes[this.#dropped];
    }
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
    // Release the bytes now. The array slot is removed later, in bulk.
    node.bytes = noBytes;
    if (this.#dropped > 8 && this.#dropped * 2 > this.#nodes.length) this.#compact();
  }

  #release(node: Node): void {
    this.#budget.unlink(node);
    this.#sizeBytes -= node.bytes.length;
  }

  #compact(): void {
    this.#nodes = this.#nodes.slice(this.#dropped);
    this.#dropped = 0;
  }
}

const noBytes = new Uint8Array(0);
