/**
 * Hands a partition over from a leader that is still running to its elected successor, so that nothing is lost (A32).
 *
 * The controller commits the election as usual, but the replicas defer their new roles. Each follower notifies the old leader on
 * its replication stream, which works even if that leader cannot reach the controller or store metadata. `Handover` decides when
 * a replica has waited long enough. This class polls it, holds the writes and applies the deferred roles.
 *
 * To the protocol, a replica that defers a change is one that gets its metadata late, so the commit rule needs no new argument.
 */
import { assert, buggify, Slices, sometimes, type Clock, type NodeId, type Offset, type Scheduler } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import {
  Handover,
  handoverStallMs,
  mustAwaitOldLeader,
  type Election,
  type HandoverCause,
  type PartitionLeader,
  type PartitionState,
} from '@jackdaw/replication';
import { sleep } from '../../runtime/time/sleep.ts';
import type { DesiredPartition, Partition } from './partition.ts';
import type { PartitionKey } from './replica-logs.ts';
import type { ReplicaManager } from './replica-manager.ts';
import type { ReplicationService } from './replication-service.ts';
import { healthOf } from './successors.ts';
import { WriteGate } from './write-gate.ts';

export interface HandoversOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly nodeId: NodeId;
  readonly image: () => MetadataImage;
  readonly replicas: ReplicaManager;
  readonly replication: Pick<ReplicationService, 'linkOf'>;
  /** Returns `jackdaw.handover.timeout.ms`. */
  readonly plannedLimitMs: () => number;
  /** Called when the old leader resigns although its successor may lack the records from `offset` on. */
  readonly onIncomplete: (replica: Partition, successorId: NodeId, offset: Offset) => void;
}

interface PendingHandover {
  readonly replica: Partition;
  readonly machine: Handover;
  /** The metadata changes that this replica has yet to apply, in order. */
  readonly deferred: DesiredPartition[];
  readonly gate: WriteGate;
}

const pollMs = 2;
/** A longer interval between two polls means that this process was paused, which must not count against the other broker. */
const maxCountedMs = 100;
/** The time that clients get to read a stopping leader's last responses, which the reset of their connections may discard. */
const lingerMs = 100;

export class Handovers {
  readonly #options: HandoversOptions;
  /** At most one per replica. */
  readonly #pending = new Map<Partition, PendingHandover>();
  #isPolling = false;
  #lastResignedMs = Number.NEGATIVE_INFINITY;

  constructor(options: HandoversOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#pending.size === 0;
  }

  /** Applies a metadata change to this broker's replica, or defers it. A replica that the state does not list is removed. */
  update(key: PartitionKey, desired: DesiredPartition): void {
    const { replicas, nodeId } = this.#options;
    const replica = replicas.getById(key.topicId, key.partition);
    if (replica !== undefined && this.#maybeDefer(replica, desired)) return;
    if (desired.state.replicas.includes(nodeId)) replicas.update(key, desired);
    else replicas.remove(key.topicId, key.partition, 'moved');
  }

  /** Called when a follower reports an election that this broker may not have seen yet. */
  onElection(replica: Partition, followerId: NodeId, election: Election): void {
    if (replica.leaderEpoch >= election.leaderEpoch) return;
    if (election.leaderEpoch > replica.minLeaderEpoch) sometimes('broker: leader learns of its successor from a follower');
    const handover = this.#stopLeading(replica, election);
    if (handover?.machine.onNotice(followerId) === true) handover.gate.open();
  }

  /** Returns a promise for the end of the time in which writes to the partition are held, or null. */
  whenWritesResume(replica: Partition): Promise<void> | null {
    const handover = this.#pending.get(replica);
    if (handover === undefined) return null;
    const isSuccessor = handover.deferred.at(-1)?.state.leader === this.#options.nodeId;
    if (!handover.machine.isHoldingWrites(isSuccessor)) return null;
    sometimes('broker: write held during a handover');
    handover.gate.close();
    return handover.gate.whenOpen;
  }

  /**
   * Resolves when a stopping broker has no part left in any handover, and ends the remaining ones at the monotonic time
   * `deadlineMs`. If the controller has let the broker go, it may not have seen the elections yet, so it briefly waits for those
   * too.
   */
  async whenFinished(deadlineMs: number, isLetGo: boolean): Promise<void> {
    const { clock, scheduler, replicas } = this.#options;
    const electionsDueMs = isLetGo ? clock.monotonicMs() + handoverStallMs : -Infinity;
    const isLeading = (): boolean => [...replicas.partitions()].some(({ leader }) => (leader?.committedIsr.size ?? 0) > 1);
    for (let nowMs = clock.monotonicMs(); nowMs < deadlineMs; nowMs = clock.monotonicMs()) {
      const hasLingered = nowMs - this.#lastResignedMs >= lingerMs;
      if (this.isIdle && hasLingered && (nowMs >= electionsDueMs || !isLeading())) return;
      await sleep(scheduler, 5 * pollMs);
    }
    await this.#pollAll(Infinity);
  }

  close(): void {
    for (const handover of this.#pending.values()) handover.gate.open();
    this.#pending.clear();
  }

  #maybeDefer(replica: Partition, desired: DesiredPartition): boolean {
    const { nodeId, image } = this.#options;
    const { state } = desired;
    let handover = this.#pending.get(replica) ?? null;
    const last = handover?.deferred.at(-1);
    const isElection = state.leader !== (last?.state.leader ?? replica.leaderId);
    const isSuperseded = last === undefined && !isElection && handover?.machine.isSupersededBy(state.leaderEpoch) === true;
    if (isSuperseded) sometimes('broker: leader is elected again before it has seen its successor');
    else if (last === undefined && !isElection) return false;
    if (last !== undefined && isElection) sometimes('broker: another election during a handover');
    if (isElection && replica.leader !== null) {
      const isPlanned = causeOf(image(), nodeId, state) === 'planned';
      handover = this.#stopLeading(replica, { leaderId: state.leader, leaderEpoch: state.leaderEpoch, isPlanned });
    } else if (isElection) {
      const cause = causeOf(image(), replica.leaderId, state);
      if (this.#notifyLeader(replica, state, cause)) handover ??= this.#begin(replica);
      handover?.machine.onNotified(cause);
    }
    if (handover === null) return false;
    handover.deferred.push(desired);
    // There is no successor if the partition has lost its leader, or has returned to the old one.
    if (state.leader < 0 || state.leader === replica.leaderId) this.#finish(handover);
    return true;
  }

  /** Ends appends in every epoch before the election. Returns the handover, or null if this replica does not lead. */
  #stopLeading(replica: Partition, election: Election): PendingHandover | null {
    replica.minLeaderEpoch = Math.max(replica.minLeaderEpoch, election.leaderEpoch);
    if (replica.leader === null) return null;
    const handover = this.#pending.get(replica) ?? this.#begin(replica);
    handover.machine.onElection(election);
    return handover;
  }

  /** Notifies the leader that this replica follows of its successor. Returns whether the replica must wait for it to resign. */
  #notifyLeader(replica: Partition, state: PartitionState, cause: HandoverCause): boolean {
    const { nodeId, replication } = this.#options;
    const link = replication.linkOf(replica);
    if (link === undefined || state.leader < 0) return false;
    link.notify(replica, { leaderId: state.leader, leaderEpoch: state.leaderEpoch, isPlanned: cause === 'planned' });
    return link.mayReceive(replica) && mustAwaitOldLeader(cause, state.leader === nodeId, link.quietMs);
  }

  #begin(replica: Partition): PendingHandover {
    const handover: PendingHandover = {
      replica,
      machine: new Handover(this.#options.plannedLimitMs()),
      deferred: [],
      gate: new WriteGate(),
    };
    this.#pending.set(replica, handover);
    if (!this.#isPolling) void this.#poll();
    return handover;
  }

  async #poll(): Promise<void> {
    const { clock, scheduler } = this.#options;
    this.#isPolling = true;
    for (let lastMs = clock.monotonicMs(); this.#pending.size > 0;) {
      await sleep(scheduler, buggify('broker: handover checked late') ? maxCountedMs : pollMs);
      const elapsedMs = Math.min(clock.monotonicMs() - lastMs, maxCountedMs);
      lastMs = clock.monotonicMs();
      await this.#pollAll(elapsedMs);
    }
    this.#isPolling = false;
  }

  async #pollAll(elapsedMs: number): Promise<void> {
    const slices = new Slices('handovers', this.#options, { isUrgent: true });
    for (const handover of [...this.#pending.values()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#pending.get(handover.replica) === handover && this.#isOver(handover, elapsedMs)) this.#finish(handover);
    }
  }

  #isOver({ replica, machine }: PendingHandover, elapsedMs: number): boolean {
    const { leader } = replica;
    const { election } = machine;
    const { logEndOffset } = replica.bounds;
    if (election === null) {
      const mayReceive = this.#options.replication.linkOf(replica)?.mayReceive(replica) === true;
      return machine.pollAsFollower({ logEndOffset, mayReceive }, elapsedMs).kind !== 'wait';
    }
    const successor = leader?.follower(election.leaderId);
    if (leader === null || successor === undefined) return true;
    const canCommit = this.#canCommit(replica, leader);
    const step = machine.pollAsOldLeader({ logEndOffset, highWatermark: leader.highWatermark, successor, canCommit }, elapsedMs);
    if (step.kind === 'abandon') this.#options.onIncomplete(replica, election.leaderId, step.receivedOffset);
    return step.kind !== 'wait';
  }

  #canCommit(replica: Partition, leader: PartitionLeader): boolean {
    if (leader.isUnderMinIsr || replica.log?.isDiskStalled) return false;
    return [...leader.maximalIsr].every((id) => healthOf(this.#options.image(), id) === 'well');
  }

  #finish(handover: PendingHandover): void {
    const { replicas } = this.#options;
    const { replica, deferred } = handover;
    this.#pending.delete(replica);
    if (handover.machine.election !== null) this.#lastResignedMs = this.#options.clock.monotonicMs();
    const [first, ...later] = replica.isRemoved ? [] : deferred;
    if (first?.state.replicas.includes(this.#options.nodeId) === true) replicas.update(replica, first);
    else if (first !== undefined) replicas.remove(replica.topicId, replica.partition, 'moved');
    else if (replica.leader !== null) {
      assert(!handover.machine.isSupersededBy(replica.leader.leaderEpoch), 'a handover ends only an earlier leader epoch (A32)');
      replicas.resign(replica);
    }
    for (const desired of later) this.update(replica, desired);
    handover.gate.open();
  }
}

function causeOf(image: MetadataImage, oldLeaderId: NodeId, { replicas, isr }: PartitionState): HandoverCause {
  const health = healthOf(image, oldLeaderId);
  if (health !== 'well') return health;
  // The record that fences a broker follows the changes of its partitions. Until then, only its removal from the ISR shows.
  const isEvicted = replicas.includes(oldLeaderId) && !isr.includes(oldLeaderId);
  return isEvicted && image.isAdmittedBroker(oldLeaderId) ? 'silent' : 'planned';
}
