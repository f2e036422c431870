/**
 * Throttles what this leader sends to replicas that are catching up. It combines the operator's limit with an adaptive rate
 * that keeps reassignments from affecting produce latency (`nextPace`).
 *
 * The adaptive rate applies only to replicas that are being added. A replica that is recovering from a crash is needed, so it
 * gets full speed.
 */
import { minOf, type Clock } from '@jackdaw/base';
import { nextPace, ReplicationThrottle, type MeasuredLatency, type MovePace } from '@jackdaw/replication';
import type { Partition } from './partition.ts';
import type { ReplicaThrottle } from './replica-throttle.ts';

export interface PacedThrottleOptions {
  readonly clock: Clock;
  /** The operator's replication throttle. */
  readonly limit: Pick<ReplicaThrottle, 'allowedBytes' | 'pauseMs' | 'record'>;
  /** The recent p99 latency of this broker's Produce requests, or null with too few samples. */
  readonly produceP99: () => MeasuredLatency | null;
}

type Moved = Pick<Partition, 'topicName' | 'partition'> & {
  readonly desired: { readonly state: Pick<Partition['desired']['state'], 'adding'> };
};

const adjustIntervalMs = 1_000;
/** Keep bursts small, because each one delays the producers' fsyncs. */
const burstMs = 100;
/** After this long without a reassignment, the baseline latency is measured again. */
const forgetMs = 15_000;

export class PacedThrottle {
  readonly #options: PacedThrottleOptions;
  readonly #throttle: ReplicationThrottle;
  #pace: MovePace | null = null;
  #adjustedMs = Number.NEGATIVE_INFINITY;
  #sentBytes = 0;

  constructor(options: PacedThrottleOptions) {
    this.#options = options;
    const bytesPerSecond = (): number => this.#pace?.bytesPerSecond ?? Number.POSITIVE_INFINITY;
    this.#throttle = new ReplicationThrottle(bytesPerSecond, options.clock.monotonicMs(), burstMs);
  }

  /** The current rate limit for reassignments, or null if producers have not been affected. */
  get heldBytesPerSecond(): number | null {
    const isCurrent = this.#options.clock.monotonicMs() <= this.#adjustedMs + forgetMs;
    if (!isCurrent || this.#pace === null || !Number.isFinite(this.#pace.noticedBytesPerSecond)) return null;
    return Math.round(this.#pace.bytesPerSecond);
  }

  /** Returns the bytes that a lagging replica of this partition may get now. At 0 or less, it waits for the throttle time. */
  allowedBytes(partition: Moved): number {
    const limit = this.#options.limit.allowedBytes(partition);
    if (!isMoving(partition)) return limit;
    const nowMs = this.#options.clock.monotonicMs();
    this.#maybeAdjust(nowMs);
    return Math.min(limit, this.#throttle.allowedBytes(nowMs));
  }

  /** Returns the time until the first throttled replica may continue. */
  pauseMs(): number {
    const pauses = [this.#options.limit.pauseMs(), this.#throttle.throttleTimeMs(this.#options.clock.monotonicMs())];
    return minOf(
      pauses.filter((throttleMs) => throttleMs > 0),
      adjustIntervalMs,
    );
  }

  record(partition: Moved, bytes: number, isInSync: boolean): void {
    this.#options.limit.record(partition, bytes, isInSync);
    if (isInSync || !isMoving(partition)) return;
    this.#sentBytes += bytes;
    this.#throttle.record(bytes, { nowMs: this.#options.clock.monotonicMs(), isInSync });
  }

  #maybeAdjust(nowMs: number): void {
    if (nowMs < this.#adjustedMs + adjustIntervalMs) return;
    const before = nowMs > this.#adjustedMs + forgetMs ? null : this.#pace;
    this.#pace = nextPace(before, { nowMs, p99: this.#options.produceP99(), sentBytes: this.#sentBytes });
    this.#adjustedMs = nowMs;
    this.#sentBytes = 0;
  }
}

function isMoving({ desired }: Moved): boolean {
  return (desired.state.adding?.length ?? 0) > 0;
}
