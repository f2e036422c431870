/**
 * Detects that coordinator shards have moved to another broker. Until the new broker has loaded and reported them, consoles must
 * keep the groups that this broker last reported. Otherwise the groups would vanish from the console, and their progress would be
 * lost.
 */

const handoverMs = 10_000;

export class Handover {
  readonly #watched = new Set<object>();
  #untilMs = Number.NEGATIVE_INFINITY;

  /**
   * Remembers the coordinator shards that a statistics report is about to read, so that `isUnderWay` can detect when one is gone.
   */
  watch(shards: Iterable<object>): void {
    for (const shard of shards) this.#watched.add(shard);
  }

  /**
   * Whether a coordinator shard has recently left this broker: a watched shard is missing from `shards`, or was a short while
   * ago. `nowMs` is monotonic.
   */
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
