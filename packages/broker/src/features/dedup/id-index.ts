/** The ids that a partition has accepted, each with the time at which it was stored. */

/** V8 rehashes a map in one step, which must stay short. */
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
  /** Each has its ids in the order in which they were added. Times are in seconds, because V8 stores those without boxing. */
  readonly #shards: (Map<string, number> | undefined)[] = [];

  constructor(windowMs: number) {
    this.#windowMs = windowMs;
  }

  has(id: string, nowMs: number): boolean {
    const storedSeconds = this.#shards[shardOf(id)]?.get(id);
    return storedSeconds !== undefined && !this.#isExpired(storedSeconds, nowMs);
  }

  add(id: string, storedMs: number): void {
    this.delete(id);
    (this.#shards[shardOf(id)] ??= new Map()).set(id, Math.ceil(storedMs / 1_000));
    this.bytes += bytesOfId(id);
  }

  delete(id: string): void {
    if (this.#shards[shardOf(id)]?.delete(id) === true) this.bytes -= bytesOfId(id);
  }

  /** Frees up to `maxCount` expired ids. Returns true if more may be left. */
  expire(nowMs: number, maxCount: number): boolean {
    let count = 0;
    for (const shard of this.#shards) {
      for (const [id, storedSeconds] of shard ?? []) {
        if (!this.#isExpired(storedSeconds, nowMs)) break;
        if (count++ === maxCount) return true;
        this.delete(id);
      }
    }
    return false;
  }

  #isExpired(storedSeconds: number, nowMs: number): boolean {
    return storedSeconds * 1_000 + this.#windowMs < nowMs;
  }
}

function shardOf(id: string): number {
  let hash = 0;
  for (let index = 0; index < id.length; index++) hash = (hash * 31 + id.charCodeAt(index)) | 0;
  return (hash >>> 0) % shardCount;
}
