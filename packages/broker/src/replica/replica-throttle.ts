/**
 * The replication throttle (KIP-73): tracks which partitions it applies to, and how much of the rate is left.
 *
 * Topic configs list the replicas (`leader.` and `follower.replication.throttled.replicas`), and broker configs set the rate
 * (`….replication.throttled.rate`). There is one throttle per direction, shared by all streams.
 */
import type { Clock, NodeId } from '@jackdaw/base';
import { ReplicationThrottle } from '@jackdaw/replication';
import type { Partition } from './partition.ts';
import type { Received } from './leader-link.ts';

export interface ReplicaThrottleOptions {
  readonly clock: Clock;
  readonly nodeId: NodeId;
  /**
   * Returns the topic's throttled replicas, as `partition:broker` or `*`. The same array is returned until the config changes.
   */
  readonly replicasOf: (topicName: string) => readonly string[];
  /** Returns the rate, or null for no limit. */
  readonly bytesPerSecond: () => number | null;
}

type Named = Pick<Partition, 'topicName' | 'partition'>;

export class ReplicaThrottle {
  readonly #options: ReplicaThrottleOptions;
  readonly #throttle: ReplicationThrottle;
  /** Caches this broker's throttled partitions for each config list, so that a list is parsed only once. */
  readonly #named = new WeakMap<readonly string[], ReadonlySet<number>>();

  constructor(options: ReplicaThrottleOptions) {
    this.#options = options;
    const { clock, bytesPerSecond } = options;
    this.#throttle = new ReplicationThrottle(() => bytesPerSecond() ?? Number.POSITIVE_INFINITY, clock.monotonicMs());
  }

  /** Returns the bytes that a lagging replica of this partition may get now. At 0 or less, it waits for the throttle time. */
  allowedBytes(partition: Named): number {
    if (!this.#isThrottled(partition)) return Number.POSITIVE_INFINITY;
    return this.#throttle.allowedBytes(this.#options.clock.monotonicMs());
  }

  pauseMs(): number {
    return this.#throttle.throttleTimeMs(this.#options.clock.monotonicMs());
  }

  record(partition: Named, bytes: number, isInSync: boolean): void {
    if (this.#isThrottled(partition)) this.#throttle.record(bytes, { nowMs: this.#options.clock.monotonicMs(), isInSync });
  }

  /**
   * Records the bytes that a follower received, and returns its throttle time. A follower that the leader waits for is never
   * throttled.
   */
  pauseAfter({ partition, follower, bytes }: Received, lagTimeMaxMs: number): number {
    if (!this.#isThrottled(partition)) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const isInSync =
      partition.desired.state.isr.includes(this.#options.nodeId) ||
      follower.isAwaited(partition.leaderEndOffset, { nowMs, lagTimeMaxMs });
    this.#throttle.record(bytes, { nowMs, isInSync });
    return isInSync ? 0 : this.#throttle.throttleTimeMs(nowMs);
  }

  /** The byte rate of the listed partitions, whether or not a limit is set. */
  get byteRate(): number {
    return this.#throttle.byteRate(this.#options.clock.monotonicMs());
  }

  #isThrottled({ topicName, partition }: Named): boolean {
    const replicas = this.#options.replicasOf(topicName);
    if (replicas.length === 0) return false;
    return replicas[0] === '*' || this.#partitionsIn(replicas).has(partition);
  }

  #partitionsIn(replicas: readonly string[]): ReadonlySet<number> {
    const known = this.#named.get(replicas);
    if (known !== undefined) return known;
    const pairs = replicas.map((replica) => replica.split(':').map(Number));
    const named = new Set(pairs.flatMap(([partition = -1, broker]) => (broker === this.#options.nodeId ? [partition] : [])));
    this.#named.set(replicas, named);
    return named;
  }
}
