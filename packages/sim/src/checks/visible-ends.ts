/**
 * Checks the end offset that consumers of the delayed topic can see, on every replica and after every event.
 *
 * - VisibleOnlyWhenDue: no replica exposes a record before it is due by a leader's clock (A29).
 * - VisibleEndNeverGoesBack: the latest leader never exposes a lower end offset than any replica did before (A28).
 */
import type { Partition } from '@jackdaw/broker';
import { batchLastOffset, batchMaxTimestamp } from '@jackdaw/protocol';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimNode } from '../node/sim-node.ts';
import { leadershipOf } from '../workload/leaders.ts';
import { delayedTopic } from '../workload/plan.ts';
import { fail, type Check } from './check.ts';
import { CommittedBatches, nodeOfEvent, wallMsOf } from './committed-batches.ts';

interface KnownPartition {
  readonly committed: CommittedBatches;
  /** The committed batches that no replica has made visible to consumers yet. */
  readonly waiting: { readonly endOffset: number; readonly dueMs: number }[];
  /**
   * Every record below this offset is allowed to be visible to consumers. Each such record has either become due according to a
   * leader's clock, or was already in the log at a time when the topic had no delivery delay.
   */
  dueEnd: number;
  shownEnd: number;
  /**
   * The log end offset when the delivery delay was last removed. The leader may expose the records below this offset and then
   * fail before the other replicas find out.
   */
  releasedEnd: number;
  newestEpoch: number;
}

export class VisibleEnds implements Check {
  readonly name = 'VisibleEnds';
  readonly #delayMs: number;
  readonly #partitions = new Map<number, KnownPartition>();

  constructor(delayMs: number) {
    this.#delayMs = delayMs;
  }

  /** Returns the offset below which consumers may have received records. */
  dueEndOf(partition: number): number {
    return this.#partitions.get(partition)?.dueEnd ?? 0;
  }

  /** Whether any record is still hidden from consumers even though it is due according to the partition leader's clock. */
  hasOverdue(cluster: SimCluster): boolean {
    return [...this.#partitions].some(([partition, { waiting }]) => {
      const leadership = leadershipOf(cluster, delayedTopic, partition);
      return leadership === null || (waiting[0]?.dueMs ?? Infinity) <= wallMsOf(cluster.node(leadership.nodeId));
    });
  }

  /** Records immediately that the delivery delay was removed, because the delay may be restored within the same event. */
  onMark(cluster: SimCluster, name: string): void {
    if (name !== 'broker: delivery delay removed') return;
    for (const { leader, log, partition } of nodeOfEvent(cluster)?.services?.replicas.ofTopic(delayedTopic) ?? []) {
      if (leader === null || log === null) continue;
      const known = this.#known(partition);
      known.releasedEnd = Math.max(known.releasedEnd, log.logEndOffset);
      known.dueEnd = Math.max(known.dueEnd, log.logEndOffset);
    }
  }

  afterEvent(cluster: SimCluster): void {
    const node = nodeOfEvent(cluster);
    if (node === null) return;
    for (const replica of node.services?.replicas.ofTopic(delayedTopic) ?? []) {
      const known = this.#known(replica.partition);
      if (replica.leader !== null) this.#followLeader(known, node, replica);
      // Each broker applies the config independently, so skip a follower that has no delay configured yet.
      if (replica.leader !== null || (replica.follower !== null && replica.visibility.ends !== null))
        expectEnd(known, node, replica);
    }
  }

  #followLeader(known: KnownPartition, node: SimNode, replica: Partition): void {
    known.newestEpoch = Math.max(known.newestEpoch, replica.leader?.leaderEpoch ?? -1);
    for (const batch of known.committed.takeNew(node, replica)) {
      known.waiting.push({ endOffset: batchLastOffset(batch, 0) + 1, dueMs: batchMaxTimestamp(batch, 0) + this.#delayMs });
    }
    if (replica.visibility.ends === null) known.dueEnd = Math.max(known.dueEnd, replica.log?.logEndOffset ?? 0);
    const nowMs = wallMsOf(node);
    for (const { endOffset, dueMs } of known.waiting) {
      if (endOffset <= known.dueEnd) continue;
      if (dueMs > nowMs) break;
      known.dueEnd = endOffset;
    }
  }

  #known(partition: number): KnownPartition {
    const known = this.#partitions.get(partition);
    if (known !== undefined) return known;
    const added = { committed: new CommittedBatches(), waiting: [], dueEnd: 0, shownEnd: 0, releasedEnd: 0, newestEpoch: -1 };
    this.#partitions.set(partition, added);
    return added;
  }
}

function expectEnd(known: KnownPartition, node: SimNode, replica: Partition): void {
  const { leader, name } = replica;
  const end = replica.bounds.visibleEndOffset;
  if (end === null) return;
  if (end > known.dueEnd) {
    fail('VisibleOnlyWhenDue', `node ${node.id} shows ${name} up to ${end}; it was due up to ${known.dueEnd} at most`);
  }
  // Without a delay, the visible end offset is the high watermark, which a new leader does not expose immediately (A10).
  const isExposed =
    leader?.leaderEpoch === known.newestEpoch && (replica.visibility.ends !== null || leader.isHighWatermarkReady);
  if (isExposed && end < known.shownEnd) {
    const detail = `leads ${name} in epoch ${known.newestEpoch} and shows it up to ${end}; it was up to ${known.shownEnd}`;
    fail('VisibleEndNeverGoesBack', `node ${node.id} ${detail}`);
  }
  if (end > known.releasedEnd) known.shownEnd = Math.max(known.shownEnd, end);
  while ((known.waiting[0]?.endOffset ?? Infinity) <= end) known.waiting.shift();
}
