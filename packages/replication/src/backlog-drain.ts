/**
 * Decides when a stopping leader holds a partition's new writes, and when it may ask for an election (A32).
 *
 * The backlog is sent before the election, while consumers can still read, and while no follower is counting toward a time limit.
 * A partition whose successor keeps pace takes writes until its handover. Once writes are held, they stay held.
 */
import type { Offset } from '@jackdaw/base';

export interface Backlog {
  /** The end of the records that were acknowledged without waiting for a follower. */
  readonly endOffset: Offset;
  /** How much of the log the likely successor has confirmed. */
  readonly receivedOffset: Offset;
}

/** Writes are held once the successor has lacked a record for this long. */
const maxLagMs = 250;
/** A follower confirms records only after its fsync, which can take seconds on a disk that is working through a backlog. */
export const drainStallMs = 3_000;

export class BacklogDrain {
  /** A sample of the backlog's end, which is renewed when the successor reaches it. */
  #sampledOffset: Offset;
  #lagMs = 0;
  #receivedOffset: Offset = -1;
  #stalledMs = 0;
  #isHolding = false;
  #isReady: boolean;

  /** `isReady` is true if the partition had no backlog when the stop began. */
  constructor(endOffset: Offset, isReady: boolean) {
    this.#sampledOffset = endOffset;
    this.#isReady = isReady;
  }

  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** Whether the election need not wait, because the successor keeps pace, has caught up, or has stopped making progress. */
  get isReady(): boolean {
    return this.#isReady;
  }

  /** `elapsedMs` is the time since the previous poll. */
  poll({ endOffset, receivedOffset }: Backlog, elapsedMs: number): void {
    const isIdle = receivedOffset === this.#receivedOffset && receivedOffset < endOffset;
    this.#stalledMs = isIdle ? this.#stalledMs + elapsedMs : 0;
    this.#receivedOffset = receivedOffset;
    if (receivedOffset >= this.#sampledOffset) {
      this.#sampledOffset = endOffset;
      this.#lagMs = 0;
      this.#isReady = true;
    } else this.#lagMs += elapsedMs;
    this.#isHolding ||= this.#lagMs >= maxLagMs;
    if (this.#isHolding) this.#isReady = receivedOffset >= endOffset || this.#stalledMs >= drainStallMs;
  }
}
