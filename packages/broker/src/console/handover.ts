/**
 * Detects that coordinator shards have moved to another broker. Until that broker has loaded and reported them, consoles must
 * keep what this broker last reported, or groups would vanish and their progress would be lost.
 */

const handoverMs = 10_000;

export class Handover {
  readonly #watched = new Set<object>();
  #untilMs = Number.NEGATIVE_INFINITY;

  /** Notes the shards that a report is about to read. */
  watch(shards: Iterable<object>): void {
    for (const shard of shards) this.#watched.add(shard);
  }

  /** Whether a watched shard was recently found missing. `nowMs` is monotonic. */
  isUnderWay(shards: Iterable<object>, nowMs: number): boolean {
    const current = new Set(shards);
    for (const shard of this.#watched) {
      if (current.has(shard)) continue;
      this.#watched.delete(shard);
      this.#untilMs = nowMs + handoverMs;
    }
    return nowMs < this.#untilMs;
  }
}
