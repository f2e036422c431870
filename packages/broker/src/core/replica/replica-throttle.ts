/**
 * The replication throttle (KIP-73): tracks which partitions it applies to, and how much of the rate is left.
 *
 * Topic configs list the replicas (`leader.` and `follower.replication.throttled.replicas`), and broker configs set the rate
 * (`….replication.throttled.rate`). There is one throttle per direction, shared by all streams.
 */
import { floorIndex, type Clock, type NodeId } from '@jackdaw/base';
import type { TopicConfig } from '@jackdaw/metadata';
import { ReplicationThrottle } from '@jackdaw/replication';
import type { Partition } from './partition.ts';
import type { Received } from './leader-link.ts';

export interface ReplicaThrottleOptions {
  readonly clock: Clock;
  readonly nodeId: NodeId;
  readonly key: 'leaderThrottledReplicas' | 'followerThrottledReplicas';
  /** Returns the same object until the topic's config changes. */
  readonly configOf: (topicName: string) => TopicConfig;
  /** Returns the rate, or null for no limit. */
  readonly bytesPerSecond: () => number | null;
}

type Named = Pick<Partition, 'topicName' | 'partition'>;

export class ReplicaThrottle {
  readonly #options: ReplicaThrottleOptions;
  readonly #throttle: ReplicationThrottle;
  /** Caches this broker's throttled partitions for each config, in ascending order, so that a list is parsed only once. */
  readonly #named = new WeakMap<TopicConfig, readonly number[]>();

  constructor(options: ReplicaThrottleOptions) {
    this.#options = options;
    const { clock, bytesPerSecond } = options;
    this.#throttle = new ReplicationThrottle(() => bytesPerSecond() ?? Number.POSITIVE_INFINITY, clock.monotonicMs());
  }

  /**
   * Returns how many bytes a lagging replica of this partition may be sent now. At 0 or less, replication to it must wait for the
   * throttle time.
   */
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
   * Records the bytes that this broker received as a follower, and returns its throttle time. It is never throttled while it is
   * in the ISR or about to join it, because the leader's high watermark then waits for it.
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
    const config = this.#options.configOf(topicName);
    const replicas = config[this.#options.key];
    if (replicas === '' || replicas === '*') return replicas === '*';
    const partitions = this.#partitionsIn(config);
    return partitions[floorIndex(partitions, partition, Number)] === partition;
  }

  #partitionsIn(config: TopicConfig): readonly number[] {
    const known = this.#named.get(config);
    if (known !== undefined) return known;
    const pairs = config[this.#options.key].split(',').map((replica) => replica.split(':').map(Number));
    const named = pairs.flatMap(([partition = -1, broker]) => (broker === this.#options.nodeId ? [partition] : []));
    named.sort((a, b) => a - b);
    this.#named.set(config, named);
    return named;
  }
}
