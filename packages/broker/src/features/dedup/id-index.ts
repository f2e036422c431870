/** The ids that a partition has accepted, each with the time at which it was stored. */
import { javaStringHash, SplitMap } from '@jackdaw/base';
import { keyedIdBytes, KeyedIds } from '@jackdaw/protocol';

/** Few shards, because a broker has an index for each partition, and most are small. */
const shardCount = 16;
/** A map's entry with its spare capacity, and the header of the string. */
const entryOverheadBytes = 96;

export function bytesOfId(id: string): number {
  return entryOverheadBytes + id.length;
}

export class IdIndex {
  /** The estimated memory of the ids. */
  bytes = 0;
  readonly #windowMs: number;
  /** Times are in seconds, because V8 stores those without boxing. */
  readonly #storedSeconds = new SplitMap<string, number>(shardOf);
  readonly #keyedIds: KeyedIds | null;

  /** With `releasesAllKeys`, releasing a plain id also releases its keyed ids. */
  constructor(windowMs: number, releasesAllKeys = false) {
    this.#keyedIds = releasesAllKeys ? new KeyedIds() : null;
    this.#windowMs = windowMs;
  }

  has(id: string, nowMs: number): boolean {
    const storedSeconds = this.#storedSeconds.get(id);
    return storedSeconds !== undefined && !this.#isExpired(storedSeconds, nowMs);
  }

  add(id: string, storedMs: number): void {
    this.#delete(id);
    this.#storedSeconds.set(id, Math.ceil(storedMs / 1_000));
    this.#keyedIds?.add(id);
    this.bytes += this.#bytesOf(id);
  }

  release(id: string): void {
    this.#delete(id);
    for (const keyed of this.#keyedIds?.of(id) ?? []) this.#delete(keyed);
  }

  #delete(id: string): void {
    if (!this.#storedSeconds.delete(id)) return;
    this.#keyedIds?.delete(id);
    this.bytes -= this.#bytesOf(id);
  }

  #bytesOf(id: string): number {
    return bytesOfId(id) + (this.#keyedIds === null ? 0 : keyedIdBytes(id));
  }

  /** Frees up to `maxCount` expired ids. Returns true if more may be left. */
  expire(nowMs: number, maxCount: number): boolean {
    let count = 0;
    for (const shard of this.#storedSeconds.parts()) {
      for (const [id, storedSeconds] of shard) {
        if (!this.#isExpired(storedSeconds, nowMs)) break;
        if (count++ === maxCount) return true;
        this.#delete(id);
      }
    }
    return false;
  }

  #isExpired(storedSeconds: number, nowMs: number): boolean {
    return storedSeconds * 1_000 + this.#windowMs < nowMs;
  }
}

export function shardOf(id: string): number {
  return (javaStringHash(id) >>> 0) % shardCount;
}
