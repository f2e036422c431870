/**
 * Keeps a producer from expiring early because its records have old timestamps.
 *
 * As in Kafka, a producer's last activity is the timestamp of its last batch, which is all that a snapshot stores. A producer
 * that writes old timestamps, such as a backfill or a mirror, would therefore expire while it is running, and a retried batch
 * would be stored twice. So a log remembers which of its offsets were appended recently, and a producer with a batch among them
 * does not expire.
 */
import type { Offset } from '@jackdaw/base';

/**
 * How long a batch keeps its producer from expiring if the batch was replicated or found at startup, so that its arrival time at
 * the leader is unknown. This covers the producer's retries, without making a new replica keep a week's worth of producers.
 */
const graceMs = 60 * 60_000;
/**
 * Appends whose protection from expiry ends within this fraction of the expiration time share one `Hold`. This bounds the number
 * of `Hold` entries.
 */
const resolution = 1 / 16;

interface Hold {
  fromOffset: Offset;
  untilMs: number;
  /** The initial value of `untilMs`, before later appends extended it. */
  readonly firstUntilMs: number;
}

export class RecentAppends {
  readonly #expirationMs: () => number;
  #holds: Hold[] = [];

  constructor(expirationMs: () => number) {
    this.#expirationMs = expirationMs;
  }

  /** Records a batch that was just appended. If its timestamp is old, its producer is protected from expiring early. */
  onAppend(offset: Offset, timestamp: number, nowMs: number, isFromClient: boolean): void {
    const expirationMs = this.#expirationMs();
    const holdMs = isFromClient ? expirationMs : Math.min(graceMs, expirationMs);
    if (timestamp + expirationMs < nowMs + holdMs * (1 - resolution)) this.#hold(offset, nowMs + holdMs);
  }

  /** Records the segments that were found at startup, whose files show when they were last written. */
  onLoad(segments: readonly { readonly baseOffset: Offset; readonly lastAppendMs: number }[], nowMs: number): void {
    const expirationMs = this.#expirationMs();
    const first = segments.find(({ lastAppendMs }) => nowMs - lastAppendMs < expirationMs);
    if (first !== undefined) this.#hold(first.baseOffset, nowMs + Math.min(graceMs, expirationMs));
  }

  /**
   * Returns the lowest offset that counts as recently appended, or Infinity. A producer with a batch at or above it must not
   * expire.
   */
  heldFrom(nowMs: number): Offset {
    if (this.#holds.length > 0) this.#holds = this.#holds.filter(({ untilMs }) => untilMs > nowMs);
    return this.#holds.reduce((offset, { fromOffset }) => Math.min(offset, fromOffset), Infinity);
  }

  #hold(fromOffset: Offset, untilMs: number): void {
    const stepMs = this.#expirationMs() * resolution;
    const near = this.#holds.find(({ firstUntilMs }) => Math.abs(untilMs - firstUntilMs) <= stepMs);
    if (near === undefined) return void this.#holds.push({ fromOffset, untilMs, firstUntilMs: untilMs });
    near.fromOffset = Math.min(near.fromOffset, fromOffset);
    near.untilMs = Math.max(near.untilMs, untilMs);
  }
}
