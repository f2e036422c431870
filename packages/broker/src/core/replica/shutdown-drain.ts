/**
 * Sends a stopping leader's backlog to its successors before it asks the controller for elections, and counts the acknowledged
 * records that the stop leaves behind (A32). `BacklogDrain` makes the decisions for each partition.
 */
import { Slices, sometimes, type Clock, type NodeId, type Offset, type Scheduler } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { BacklogDrain, type Backlog, type PartitionLeader } from '@jackdaw/replication';
import { sleep } from '../../runtime/time/sleep.ts';
import type { Partition } from './partition.ts';
import { healthOf, likelySuccessors } from './successors.ts';

export interface ShutdownDrainOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly nodeId: NodeId;
  readonly image: () => MetadataImage;
  readonly partitions: () => Iterable<Partition>;
}

interface Drain {
  readonly machine: BacklogDrain;
  /** Ends the hold on the partition's writes. Null if they are not held. */
  release: (() => void) | null;
}

const pollMs = 10;
/** A longer interval between two polls means that this process was paused, which must not count against a follower. */
const maxCountedMs = 100;

export class ShutdownDrain {
  readonly #options: ShutdownDrainOptions;
  /** At most one per replica. */
  readonly #drains = new Map<Partition, Drain>();
  /** The number of records that incomplete handovers have left behind in each partition. Null until the stop begins. */
  #abandoned: Map<Partition, number> | null = null;
  #isClosed = false;

  constructor(options: ShutdownDrainOptions) {
    this.#options = options;
  }

  /**
   * Resolves when every partition is ready for its election, or at the monotonic time `deadlineMs`. The partitions stay under
   * watch afterwards, so that no new backlog builds up while the controller decides.
   */
  drain(deadlineMs: number): Promise<void> {
    this.#abandoned = new Map();
    return new Promise((resolve) => void this.#poll(deadlineMs, resolve));
  }

  /** Called when a handover ends although the successor may lack the records from `receivedOffset` on. */
  onIncompleteHandover(replica: Partition, receivedOffset: Offset): void {
    if (replica.leader !== null) this.#abandoned?.set(replica, acknowledgedEndOf(replica, replica.leader) - receivedOffset);
  }

  /** Returns the partitions in which the successor lacks acknowledged records, each with their number. */
  recordsAtRisk(): [Partition, number][] {
    const counts = new Map(this.#abandoned);
    for (const replica of this.#options.partitions()) {
      if (replica.leader === null) continue;
      const { endOffset, receivedOffset } = this.#backlogOf(replica, replica.leader);
      counts.set(replica, endOffset - receivedOffset);
    }
    return [...counts].filter(([, records]) => records > 0);
  }

  close(): void {
    this.#isClosed = true;
    for (const { release } of this.#drains.values()) release?.();
    this.#drains.clear();
  }

  async #poll(deadlineMs: number, onReady: () => void): Promise<void> {
    const { clock, scheduler, nodeId, image, partitions } = this.#options;
    for (let lastMs = clock.monotonicMs(), isFirst = true; !this.#isClosed; isFirst = false) {
      const elapsedMs = Math.min(clock.monotonicMs() - lastMs, maxCountedMs);
      lastMs = clock.monotonicMs();
      const slices = new Slices('backlog of a stopping leader', this.#options, { isUrgent: true });
      let isReady = true;
      for (const replica of partitions()) {
        if (slices.isOver) await new Promise<void>(slices.next);
        if (!this.#isClosed && !this.#pollPartition(replica, elapsedMs, isFirst)) isReady = false;
      }
      // A sick leader is better replaced at once.
      if (isReady || lastMs >= deadlineMs || healthOf(image(), nodeId) !== 'well') onReady();
      await sleep(scheduler, pollMs);
    }
    onReady();
  }

  /** Returns whether the partition is ready for its election. */
  #pollPartition(replica: Partition, elapsedMs: number, isFirst: boolean): boolean {
    const { leader } = replica;
    let drain = this.#drains.get(replica);
    if (leader === null || leader.leaderEpoch < replica.minLeaderEpoch) {
      drain?.release?.();
      this.#drains.delete(replica);
      return true;
    }
    if (drain === undefined && acknowledgedEndOf(replica, leader) <= leader.highWatermark) return true;
    const backlog = this.#backlogOf(replica, leader);
    if (drain === undefined) {
      drain = { machine: new BacklogDrain(backlog.endOffset, !isFirst), release: null };
      this.#drains.set(replica, drain);
    }
    drain.machine.poll(backlog, elapsedMs);
    if (drain.machine.isHolding && drain.release === null) {
      sometimes('broker: stopping leader holds writes for its backlog');
      drain.release = replica.holdWrites();
    }
    return drain.machine.isReady || !backlog.hasSuccessor;
  }

  #backlogOf(replica: Partition, leader: PartitionLeader): Backlog & { readonly hasSuccessor: boolean } {
    const successors = likelySuccessors(this.#options.image(), this.#options.nodeId, leader);
    const endOffset = acknowledgedEndOf(replica, leader);
    // If no other replica has to confirm a record, none of them is eligible to lead.
    const isAlone = leader.maximalIsr.size === 1 && !leader.isUnderMinIsr;
    const fetchOffsets = successors.map((id) => leader.follower(id)?.fetchOffset ?? -1);
    const receivedOffset = isAlone ? endOffset : fetchOffsets.reduce((a, b) => Math.max(a, b), leader.highWatermark);
    return { endOffset, receivedOffset, hasSuccessor: successors.length > 0 };
  }
}

/** The end of the records that this leader, or an earlier one, may have acknowledged before they were committed. */
function acknowledgedEndOf({ bounds, acksOneEndOffset }: Partition, leader: PartitionLeader): Offset {
  return Math.min(bounds.logEndOffset, Math.max(acksOneEndOffset, leader.leaderEpochStartOffset));
}
