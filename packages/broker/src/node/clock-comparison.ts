/**
 * Compares this broker's wall clock with the other nodes', and gives the result to the clock that all deletion by age uses (B19).
 *
 * The first comparison waits until the metadata includes this process, because only then does it list the current nodes. Later
 * ones can be rare, because the retention clock detects jumps by itself.
 */
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import type { LogManager } from '@jackdaw/log';

export interface ClockComparisonOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly retentionClock: Pick<LogManager['retentionClock'], 'expectComparison' | 'onComparison'>;
  /** Returns the other voters and brokers. */
  readonly peerIds: () => readonly NodeId[];
  /** Resolves to null if the node does not respond. */
  readonly wallClockOf: (id: NodeId) => Promise<number | null>;
}

export const comparisonIntervalMs = 300_000;
/** The interval while some nodes do not respond. */
const incompleteIntervalMs = 60_000;
const firstRetryMs = 1_000;
/** A broker that reaches no other node for this long after its start counts as alone, or else its disks would fill up. */
export const aloneAfterMs = 300_000;

export class ClockComparison {
  readonly #options: ClockComparisonOptions;
  /** Null until {@link start}. */
  #startedMs: number | null = null;
  #hasResult = false;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: ClockComparisonOptions) {
    this.#options = options;
    options.retentionClock.expectComparison();
  }

  /** Later calls have no effect. */
  start(): void {
    if (this.#startedMs !== null || this.#isClosed) return;
    this.#startedMs = this.#options.clock.monotonicMs();
    void this.#compare(this.#startedMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #compare(startedMs: number): Promise<void> {
    const { clock, timers, peerIds } = this.#options;
    const ids = peerIds();
    const offsetsMs = (await Promise.all(ids.map((id) => this.#offsetOf(id)))).filter((offsetMs) => offsetMs !== null);
    if (this.#isClosed) return;
    const nowMs = clock.monotonicMs();
    if (offsetsMs.length > 0) this.#publish(lowerMedian([clock.wallMs() - nowMs, ...offsetsMs]));
    else if (ids.length === 0 || (!this.#hasResult && nowMs - startedMs >= aloneAfterMs)) this.#publish(null);
    const intervalMs = offsetsMs.length === ids.length ? comparisonIntervalMs : incompleteIntervalMs;
    this.#timer = timers.setTimer(this.#hasResult ? intervalMs : firstRetryMs, () => void this.#compare(startedMs));
  }

  /** Returns the node's wall-clock time minus the local monotonic time. A slow response makes it too low, which is safe. */
  async #offsetOf(id: NodeId): Promise<number | null> {
    const wallMs = await this.#options.wallClockOf(id);
    return wallMs === null ? null : wallMs - this.#options.clock.monotonicMs();
  }

  #publish(medianOffsetMs: number | null): void {
    this.#hasResult = true;
    this.#options.retentionClock.onComparison(medianOffsetMs);
  }
}

/** Of two nodes that disagree, either may be right, and the earlier time deletes less. */
function lowerMedian(values: readonly number[]): number | null {
  return values.toSorted((a, b) => a - b)[(values.length - 1) >> 1] ?? null;
}
