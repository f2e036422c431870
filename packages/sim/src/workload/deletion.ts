/**
 * Uses the simulator's global view to determine whether records removed by DeleteRecords may legitimately reappear.
 *
 * As in Kafka, a leader waits for all live replicas to reach the new log start offset, but does not wait for fenced replicas. A
 * fenced replica can become the leader before learning the new offset, either because it is in the ELR or because the leader
 * that responded had already been deposed. The records then reappear. Any other replica must rejoin the ISR before it can lead,
 * and learns the new offset while catching up.
 */
import type { Partition } from '@jackdaw/broker';
import type { SimCluster } from '../cluster/sim-cluster.ts';

/** A fenced replica. The leader responds to DeleteRecords without waiting for such a replica. */
interface SkippedReplica {
  readonly leaderId: number;
  readonly fencedId: number;
}

/** Tracks one DeleteRecords request. Construct it just before sending the request. */
export class Deletion {
  readonly #cluster: SimCluster;
  readonly #topic: string;
  readonly #partition: number;
  readonly #skippedBefore: readonly SkippedReplica[];

  constructor(cluster: SimCluster, topic: string, partition: number) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#partition = partition;
    this.#skippedBefore = this.#skippedNow();
  }

  /** Whether records below `offset` may reappear. Call this when the response has arrived. */
  mayComeBack(offset: number): boolean {
    const state = this.#cluster.image?.topicByName(this.#topic)?.partitions.get(this.#partition);
    const candidates = new Set([...(state?.isr ?? []), ...(state?.elr ?? [])]);
    const hasDeleted = (id: number): boolean => (this.#replicaOn(id)?.log?.durableStartOffset ?? 0) >= offset;
    return [...this.#skippedBefore, ...this.#skippedNow()].some(
      ({ leaderId, fencedId }) => candidates.has(fencedId) && hasDeleted(leaderId) && !hasDeleted(fencedId),
    );
  }

  /** Lists the fenced replicas of every node that believes it is the leader, since any of them may respond. */
  #skippedNow(): SkippedReplica[] {
    const leaders = this.#cluster.running.filter(({ id }) => this.#replicaOn(id)?.role.kind === 'leader');
    return leaders.flatMap(({ id: leaderId, services }) =>
      [...(services?.image().brokers.values() ?? [])]
        .filter(({ fenced }) => fenced)
        .map(({ brokerId }) => ({ leaderId, fencedId: brokerId })),
    );
  }

  #replicaOn(id: number): Partition | undefined {
    return this.#cluster.node(id).services?.replicas.get(this.#topic, this.#partition);
  }
}
