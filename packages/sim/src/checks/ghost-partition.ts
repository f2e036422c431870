/**
 * Ghost state: the simulator's global view of each partition, including its elections, committed records and each replica's
 * progress. The checks compare the brokers against it.
 */
import type { PartitionRegistration } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { compactedTopic } from '../workload/plan.ts';
import type { BatchMark, LogMirror } from './log-mirror.ts';

/** The last observed state of one node's replica of a partition. This state is kept when the node restarts. */
export interface Holder {
  /** Records below this offset must survive a crash of the node. */
  durable: number;
  /**
   * The end offset of the records that were durable before the last restart and were still present after it. These records
   * count as durable even before the new process syncs the log.
   */
  survived: number;
  /** True if the partition was reassigned away from this node, which may then delete its log and start from scratch later. */
  isGone: boolean;
  /** The log end offset. Unlike `mirror`, it is also tracked for compacted topics. */
  endOffset: number;
  mirror: LogMirror;
}

export class GhostPartition {
  readonly topicName: string;
  readonly name: string;
  /** True for a compacted topic. Its replicas rewrite batches independently, so their records are not compared. */
  readonly isCompacted: boolean;
  /** The partition's state in the latest committed metadata. */
  registration: PartitionRegistration;
  /** Maps each leader epoch to the node elected for it. */
  readonly elected = new Map<number, number>();
  /** Maps each leader epoch to the committed end offset at the time its leader was elected. */
  readonly committedAtElection = new Map<number, number>();
  /** Maps each leader epoch to the broker's in-memory leader object for that epoch, and to the node that holds the object. */
  readonly leaders = new Map<number, { readonly leader: PartitionLeader; readonly label: string }>();
  /** The replicas that joined the ISR since the last check, each with its broker epoch at that time. */
  joined: { readonly id: number; readonly leaderEpoch: number; readonly brokerEpoch: number }[] = [];
  /** Maps each leader epoch to the highest high watermark that its leader exposed to clients. */
  readonly visible = new Map<number, number>();
  /** Every batch that has ever been below a high watermark, in offset order. */
  readonly committed: BatchMark[] = [];
  /** Maps a base offset and a leader epoch to the batch that the epoch's leader wrote there. */
  readonly written = new Map<number, Map<number, BatchMark>>();
  /** The highest high watermark of any replica, including replicas whose records are not checked. */
  highestWatermark = 0;
  readonly holders = new Map<number, Holder>();
  /** The replica that a reassignment last removed from each node, and the last leader epoch in which it was assigned. */
  readonly removedHolders = new Map<number, { readonly holder: Holder; readonly leaderEpoch: number }>();
  /** Maps each node to the partition epoch that last removed it from the replicas. */
  readonly removalEpochs = new Map<number, number>();
  /** Maps each node to the latest leader epoch in which it has led or followed, across restarts. */
  readonly newestRoles = new Map<number, number>();
  /**
   * The lowest `min.insync.replicas` that has ever been in effect. It determines how many lost disks the partition must
   * tolerate.
   */
  lowestMinIsr: number;
  /** The reason why data loss is permitted in this partition, or null if it is not. */
  lossReason: string | null = null;

  constructor(key: { topicName: string; partition: number }, registration: PartitionRegistration, minIsr: number) {
    this.topicName = key.topicName;
    this.name = `${key.topicName}-${key.partition}`;
    this.registration = registration;
    this.lowestMinIsr = minIsr;
    this.isCompacted = key.topicName === compactedTopic;
  }

  /** Offset after the last committed record. */
  get committedEnd(): number {
    return this.committed.at(-1)?.nextOffset ?? 0;
  }
}

/** The simulator's global view (ghost state) of all partitions. It also tracks the nodes that may have lost acknowledged data. */
export class GhostPartitions {
  readonly #byTopic = new Map<string, Map<number, GhostPartition>>();
  /**
   * The nodes that stopped while running in page-cache mode, in which writes are acknowledged before they are synced. These
   * nodes can still lose unsynced data if the power fails before they restart.
   */
  readonly lossy = new Set<number>();

  get(topicId: string, partition: number): GhostPartition | undefined {
    return this.#byTopic.get(topicId)?.get(partition);
  }

  *all(): Iterable<GhostPartition> {
    for (const partitions of this.#byTopic.values()) yield* partitions.values();
  }

  add(topicId: string, partition: number, ghost: GhostPartition): void {
    let partitions = this.#byTopic.get(topicId);
    if (partitions === undefined) this.#byTopic.set(topicId, (partitions = new Map<number, GhostPartition>()));
    partitions.set(partition, ghost);
  }

  removeTopic(topicId: string): void {
    this.#byTopic.delete(topicId);
  }

  /** Whether a node's disk may have lost or corrupted data that its broker acknowledged. */
  hasLost(cluster: SimCluster, nodeId: number): boolean {
    return cluster.damaged.has(nodeId) || this.lossy.has(nodeId);
  }

  /**
   * Whether the partition is allowed to have lost records. Loss is allowed after an unclean election. In page-cache mode, it is
   * also allowed once `min.insync.replicas` replicas may have lost their page cache.
   *
   * Injected disk corruption alone does not excuse a loss, because the simulator injects only corruption that the cluster must
   * tolerate (faults/atlas.ts).
   */
  mayHaveLost(cluster: SimCluster, ghost: GhostPartition): boolean {
    if (ghost.lossReason !== null || ghost.isCompacted) return true;
    if (this.lossy.size === 0) return false;
    const lost = ghost.registration.replicas.filter((id) => this.hasLost(cluster, id));
    if (lost.length < ghost.lowestMinIsr) return false;
    ghost.lossReason = `nodes ${lost.join()} may have lost their page cache, and min.insync.replicas was ${ghost.lowestMinIsr}`;
    return true;
  }
}

export function isPageCacheRun({ plan }: SimCluster): boolean {
  return plan.settings['jackdaw.durability'] === 'page-cache';
}
