/**
 * The leader of one partition during one leader epoch. It owns the high watermark, the ISR and the waiting produce requests.
 *
 * Each leader epoch gets a new object, so no follower state carries over from an older epoch (A9, A14). The driver appends and
 * fsyncs, and reports local and follower progress. This class advances the high watermark, completes waiting requests and
 * proposes ISR changes.
 *
 * It follows Kafka's `Partition`, KIP-101, KIP-497 (maximal ISR), KIP-903 (broker epochs) and KIP-966 (strict min ISR).
 */
import { assert, buggify, sometimes } from '@jackdaw/base';
import type { LeaderEpoch, NodeId, Offset } from '@jackdaw/base';
import { ErrorCode, minIsrFor } from '@jackdaw/protocol';
import { AppendWaiters, type AppendWaiter } from './append-waiters.ts';
import { FollowerProgress, type FollowerPosition } from './follower-progress.ts';
import { IsrState } from './isr-state.ts';
import type { LagMonitor, WriteSample } from './lag-monitor.ts';
import type { PartitionState, ReplicationConfig } from './partition-state.ts';
import type { EpochEndOffset, ReplicaLog } from './replica-log.ts';
import { WriteSampler } from './write-sampler.ts';

export interface PartitionLeaderOptions {
  readonly nodeId: NodeId;
  readonly state: PartitionState;
  readonly log: ReplicaLog;
  /** The high watermark that this replica had when it became the leader (A5). */
  readonly highWatermark: Offset;
  readonly config: ReplicationConfig;
  readonly nowMs: number;
  /**
   * The previous epoch's leader object, if this broker stays the leader. `takeOver` moves its waiting requests here, so that
   * producers see no error when the end of a reassignment bumps the leader epoch.
   */
  readonly predecessor?: PartitionLeader | null;
  /** Called when the high watermark advances, to complete delayed fetches. */
  readonly onHighWatermark?: (highWatermark: Offset) => void;
  /** Called when an idle partition needs periodic ISR checks again; see `maybeSettle`. */
  readonly onUnsettled?: () => void;
  /** Receives the times that the replicas take to store appends. */
  readonly lagMonitor?: LagMonitor;
}

/** The leader's state for a partition with a delivery delay (A28). */
export interface DelayedDelivery {
  /** The delay has elapsed for all records below this offset. */
  readonly dueOffset: Offset;
  /** The due offset that this replica has written to disk. */
  readonly storedDueOffset: Offset;
  /** An upper bound on the visible end offset that this or any earlier leader has exposed to consumers. */
  readonly shownOffset: Offset;
  /** Makes the records below `offset` visible. Every possible next leader already knows that they are due. */
  show(offset: Offset): void;
}

/** The position from which a follower asks to start or resume fetching. */
export interface FetchStart {
  readonly brokerId: NodeId;
  readonly currentLeaderEpoch: LeaderEpoch;
  readonly fetchOffset: Offset;
  /** The epoch of the follower's last record, or -1 if its log is empty. */
  readonly lastFetchedEpoch: LeaderEpoch;
}

export type FetchStartResult =
  | { readonly kind: 'accepted' }
  /** The logs diverge before `fetchOffset`. The follower truncates according to `epochEnd` and tries again (A2). */
  | { readonly kind: 'diverging'; readonly epochEnd: EpochEndOffset }
  | { readonly kind: 'error'; readonly error: ErrorCode };

/** A proposed ISR, which is sent to the controller in AlterPartition with both epochs (A15). */
export interface IsrProposal {
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: number;
  readonly isr: readonly { readonly brokerId: NodeId; readonly brokerEpoch: number }[];
}

export class PartitionLeader {
  readonly leaderEpoch: LeaderEpoch;
  /** The log end offset at the time of the election. */
  readonly leaderEpochStartOffset: Offset;
  readonly #nodeId: NodeId;
  readonly #log: ReplicaLog;
  readonly #config: ReplicationConfig;
  readonly #onHighWatermark: (highWatermark: Offset) => void;
  readonly #onUnsettled: () => void;
  readonly #isr: IsrState;
  readonly #waiters = new AppendWaiters();
  /**
   * The coordinators' writes that are waiting for the high watermark. Unlike produce requests, they do not fail when the ISR
   * shrinks below the minimum.
   */
  readonly #commits = new AppendWaiters();
  /** The acks=1 requests that are waiting for the local durable offset. */
  readonly #localWaiters = new AppendWaiters();
  readonly #followers = new Map<NodeId, FollowerProgress>();
  readonly #lagMonitor: LagMonitor | null;
  /** Null until the first append that has a follower, so that idle partitions need no memory for it. */
  #sampler: WriteSampler | null = null;
  #replicas: readonly NodeId[];
  /** The replicas that an ongoing reassignment is adding. */
  #adding: readonly NodeId[];
  /** Null once `takeOver` has been called. */
  #predecessor: PartitionLeader | null;
  #highWatermark: Offset;
  /** The log end offset at which the partition became idle with a full ISR. Null while periodic ISR checks are needed. */
  #settledEndOffset: Offset | null = null;
  /** The error with which leadership ended, or null while it lasts. Once it is set, no state advances. */
  #resignedWith: ErrorCode | null = null;
  /** Null if the topic has no delivery delay. */
  #delivery: DelayedDelivery | null = null;

  constructor(options: PartitionLeaderOptions) {
    const { state, log } = options;
    assert(state.leader === options.nodeId, 'only the elected replica becomes leader');
    assert(state.isr.includes(state.leader), 'a leader is in its ISR');
    assert(log.durableOffset <= log.logEndOffset, 'durable is not beyond the end');
    this.#nodeId = options.nodeId;
    this.#log = log;
    this.#config = options.config;
    this.#onHighWatermark = options.onHighWatermark ?? (() => undefined);
    this.#onUnsettled = options.onUnsettled ?? (() => undefined);
    this.#lagMonitor = options.lagMonitor ?? null;
    this.leaderEpoch = state.leaderEpoch;
    this.leaderEpochStartOffset = log.logEndOffset;
    log.assignEpochStartOffset(state.leaderEpoch, log.logEndOffset);
    this.#isr = new IsrState(state);
    this.#replicas = state.replicas;
    this.#adding = state.adding ?? [];
    this.#predecessor = options.predecessor ?? null;
    this.#highWatermark = Math.max(Math.min(options.highWatermark, log.logEndOffset), log.logStartOffset);
    for (const id of state.replicas) {
      if (id === options.nodeId) continue;
      const inSync = state.isr.includes(id);
      this.#followers.set(id, new FollowerProgress(id, inSync ? options.nowMs : Number.NEGATIVE_INFINITY));
    }
    this.maybeAdvanceHighWatermark(options.nowMs);
    if (!this.isHighWatermarkReady) sometimes('replication: new leader has a high watermark below its epoch');
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /**
   * False until the high watermark reaches this epoch's start offset. Until then it may be lower than the previous leader's,
   * and must not be reported to clients (A10).
   */
  get isHighWatermarkReady(): boolean {
    return this.#highWatermark >= this.leaderEpochStartOffset;
  }

  get partitionEpoch(): number {
    return this.#isr.partitionEpoch;
  }

  get replicas(): readonly NodeId[] {
    return this.#replicas;
  }

  get committedIsr(): ReadonlySet<NodeId> {
    return this.#isr.committed;
  }

  get maximalIsr(): ReadonlySet<NodeId> {
    return this.#isr.maximal;
  }

  get waitingProducers(): number {
    return this.#waiters.size;
  }

  follower(id: NodeId): FollowerProgress | undefined {
    return this.#followers.get(id);
  }

  /**
   * The minimum ISR size, which depends on the replication factor. Replicas being added by a reassignment do not count,
   * because a partition growing from one replica to three would otherwise reject writes until they caught up (A24).
   */
  get effectiveMinIsr(): number {
    return minIsrFor(this.#config.minInsyncReplicas(), this.settledReplicas);
  }

  /** The number of replicas, excluding those that a reassignment is adding. */
  get settledReplicas(): number {
    return this.#replicas.length - this.#adding.length;
  }

  get isUnderMinIsr(): boolean {
    return this.#isr.committed.size < this.effectiveMinIsr;
  }

  /** Whether `leader` is this object's direct predecessor on the same broker and log. */
  continues(leader: PartitionLeader): boolean {
    return this.#predecessor === leader;
  }

  /** Takes over the predecessor's waiting requests. Call it after the new role has been published. */
  takeOver(nowMs: number): void {
    const predecessor = this.#predecessor;
    this.#predecessor = null;
    if (predecessor === null) return;
    if (predecessor.#waiters.size > 0) sometimes('replication: producers wait on in the next epoch of their leader');
    this.#waiters.takeOver(predecessor.#waiters);
    this.#commits.takeOver(predecessor.#commits);
    this.#localWaiters.takeOver(predecessor.#localWaiters);
    predecessor.resign();
    this.#release();
    this.#onIsrChanged(nowMs);
  }

  /** Returns 0 if a produce request with these acks may append now, and a Kafka error code otherwise (A13). */
  checkAppend(acks: number): ErrorCode {
    if (this.#resignedWith !== null) return this.#resignedWith;
    if (this.#config.mayAppend?.() === false) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (acks === -1 && this.isUnderMinIsr) sometimes('replication: acks=all rejected under min ISR');
    return acks === -1 && this.isUnderMinIsr ? ErrorCode.NOT_ENOUGH_REPLICAS : ErrorCode.NONE;
  }

  /**
   * Calls `complete` exactly once: with 0 when every in-sync replica has the records below `requiredOffset`, or with an error
   * code. Returns null if `complete` was called synchronously.
   */
  whenReplicated(requiredOffset: Offset, complete: (error: ErrorCode) => void): AppendWaiter | null {
    // A large request begins to wait only after its last batch, by when a handover may have committed its first one (A32).
    if (requiredOffset <= this.#highWatermark) {
      complete(this.#releaseError());
      return null;
    }
    if (this.#resignedWith !== null) {
      sometimes('replication: wait asked of a leader that has resigned');
      complete(this.#resignedWith);
      return null;
    }
    this.#sampler?.onWaiter();
    return this.#waiters.add(requiredOffset, complete);
  }

  /**
   * Like `whenReplicated`, for coordinators. An ISR below the minimum does not fail the wait, because the record stays in the
   * log and may still be committed. Only the loss of leadership does.
   */
  whenCommitted(requiredOffset: Offset, complete: (error: ErrorCode) => void): AppendWaiter | null {
    const known = this.#resignedWith ?? (requiredOffset <= this.#highWatermark ? ErrorCode.NONE : null);
    this.#sampler?.onWaiter();
    if (known === null) return this.#commits.add(requiredOffset, complete);
    complete(known);
    return null;
  }

  /** Like `whenCommitted`, but waits only for this replica's disk, and never for a follower. */
  whenDurable(requiredOffset: Offset, complete: (error: ErrorCode) => void): AppendWaiter | null {
    const known = this.#resignedWith ?? (requiredOffset <= this.#log.durableOffset ? ErrorCode.NONE : null);
    if (known === null) return this.#localWaiters.add(requiredOffset, complete);
    complete(known);
    return null;
  }

  /** Enables the delivery delay, or disables it if `delivery` is null. */
  delayDelivery(delivery: DelayedDelivery | null, nowMs: number): void {
    this.#delivery = delivery;
    if (delivery !== null) this.#maybeAdvanceVisibleEnd(delivery, nowMs);
    else for (const progress of this.#followers.values()) progress.forgetDueOffset(this.#log.logEndOffset);
  }

  /**
   * Advances the visible end offset by the same rules as the high watermark, using due offsets instead of durable offsets
   * (A28).
   */
  #maybeAdvanceVisibleEnd(delivery: DelayedDelivery, nowMs: number): void {
    if (this.#resignedWith !== null) return;
    let known = delivery.storedDueOffset;
    for (const progress of this.#followers.values()) {
      progress.expectDueOffset(delivery.dueOffset, nowMs);
      if (progress.isBehindDueOffset) this.#unsettle(nowMs);
      if (progress.dueOffset < known && this.isAwaited(progress.brokerId, nowMs)) known = progress.dueOffset;
    }
    if (!this.isUnderMinIsr) delivery.show(known);
  }

  /** Called when the local log end offset, durable offset or due offset has advanced. */
  onLocalProgress(nowMs: number): void {
    if (this.#settledEndOffset !== null && this.#log.logEndOffset !== this.#settledEndOffset) this.#unsettle(nowMs);
    this.#sampler ??= this.#maybeCreateSampler();
    this.#sampler?.onLogEnd(this.#log.logEndOffset, nowMs);
    this.#sampler?.onDurable(this.#nodeId, this.#log.durableOffset, nowMs);
    this.maybeAdvanceHighWatermark(nowMs);
    if (this.#localWaiters.size > 0) this.#localWaiters.releaseUpTo(this.#log.durableOffset, ErrorCode.NONE);
  }

  #maybeCreateSampler(): WriteSampler | null {
    if (this.#lagMonitor === null || this.#followers.size === 0 || this.#log.logEndOffset === this.leaderEpochStartOffset)
      return null;
    const replicas = (): { brokerId: NodeId; durableOffset: Offset; disk: string }[] =>
      [this.#nodeId, ...this.#followers.keys()].map((brokerId) => {
        const broker = this.#config.broker(brokerId);
        const { durableOffset } = this.#followers.get(brokerId) ?? this.#log;
        return { brokerId, durableOffset, disk: `${brokerId} ${broker?.brokerEpoch} ${broker?.directoryId}` };
      });
    const roleOf: WriteSample['roleOf'] = (brokerId, nowMs) => {
      if (this.#resignedWith !== null) return 'none';
      if (this.isAwaited(brokerId, nowMs)) return 'awaited';
      return this.#isOnProbation(brokerId) ? 'sidelined' : 'none';
    };
    return new WriteSampler(this.#lagMonitor, { replicas, roleOf }, this.leaderEpochStartOffset);
  }

  /**
   * Marks the partition as idle if the passage of time cannot change its ISR: every replica is in the ISR and fully caught up,
   * and no change is in flight. The driver then skips the periodic ISR check until `onUnsettled` is called. With a thousand
   * idle partitions, those checks would be most of a broker's work.
   */
  maybeSettle(): boolean {
    const { committed } = this.#isr;
    if (this.#isr.hasPendingChange || this.#resignedWith !== null) return false;
    if (!this.#replicas.every((id) => committed.has(id))) return false;
    const { logEndOffset } = this.#log;
    for (const progress of this.#followers.values()) if (progress.durableOffset < logEndOffset) return false;
    for (const progress of this.#followers.values()) if (progress.isBehindDueOffset) return false;
    this.#settledEndOffset = logEndOffset;
    return true;
  }

  /** Ends the idle state, and marks every follower as caught up until now, as the skipped periodic checks would have. */
  #unsettle(nowMs: number): void {
    const leaderEndOffset = this.#settledEndOffset;
    if (leaderEndOffset === null) return;
    this.#settledEndOffset = null;
    for (const progress of this.#followers.values()) progress.observe(leaderEndOffset, nowMs);
    this.#onUnsettled();
  }

  /** Checks that a follower's log is a prefix of the leader's before it starts fetching (KIP-320, KIP-595; A2, A4, A7). */
  checkFetchStart(start: FetchStart): FetchStartResult {
    const epochError = this.checkEpoch(start.currentLeaderEpoch);
    if (epochError === ErrorCode.FENCED_LEADER_EPOCH) sometimes('replication: follower of an older epoch fenced');
    if (epochError === ErrorCode.UNKNOWN_LEADER_EPOCH) sometimes('replication: follower of a newer epoch has to wait');
    if (epochError !== ErrorCode.NONE) return { kind: 'error', error: epochError };
    if (!this.#followers.has(start.brokerId)) return { kind: 'error', error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
    const { logStartOffset, logEndOffset } = this.#log;
    if (start.lastFetchedEpoch >= 0) {
      const epochEnd = this.#log.endOffsetForEpoch(start.lastFetchedEpoch);
      // If the leader has already deleted the point where the logs may diverge, it cannot verify the follower's records below the
      // leader's log start offset. Those records would reappear if a crash reverted the follower's log start offset, so the
      // follower must truncate fully. A follower that is in the leader's latest epoch is exempt, because the leader knows that
      // epoch from its start.
      const isOlder = start.lastFetchedEpoch !== this.#log.latestEpoch();
      const isDivergenceDeleted = logStartOffset > 0 && epochEnd.endOffset <= logStartOffset && isOlder;
      if (epochEnd.leaderEpoch < 0 || start.fetchOffset < logStartOffset || isDivergenceDeleted) {
        return { kind: 'error', error: ErrorCode.OFFSET_OUT_OF_RANGE };
      }
      if (epochEnd.leaderEpoch < start.lastFetchedEpoch || epochEnd.endOffset < start.fetchOffset) {
        if (epochEnd.leaderEpoch < start.lastFetchedEpoch)
          sometimes('replication: logs differ in an epoch that the leader lacks');
        else sometimes('replication: logs differ at the end of an epoch');
        return { kind: 'diverging', epochEnd };
      }
    }
    if (start.fetchOffset < logStartOffset || start.fetchOffset > logEndOffset) {
      sometimes('replication: fetch start outside the log');
      return { kind: 'error', error: ErrorCode.OFFSET_OUT_OF_RANGE };
    }
    return { kind: 'accepted' };
  }

  /** Validates a request's `currentLeaderEpoch`, where -1 means not specified. Returns 0 or a Kafka error code (A7). */
  checkEpoch(currentLeaderEpoch: LeaderEpoch): ErrorCode {
    if (currentLeaderEpoch < 0 || currentLeaderEpoch === this.leaderEpoch) return ErrorCode.NONE;
    return currentLeaderEpoch < this.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }

  /** Records a position report from a follower that passed `checkFetchStart`. */
  onFollowerPosition(brokerId: NodeId, position: FollowerPosition, nowMs: number): void {
    const progress = this.#followers.get(brokerId);
    if (progress === undefined) return;
    assert(position.durableOffset <= position.fetchOffset, 'durable is not beyond the end');
    if (position.fetchOffset > this.#log.logEndOffset || this.#isFromReplacedProcess(progress, position)) return;
    if (position.durableOffset < progress.durableOffset) this.#unsettle(nowMs);
    if (!progress.hasReported) this.#lagMonitor?.onFetchOpened(brokerId, nowMs);
    this.#sampler?.onDurable(brokerId, position.durableOffset, nowMs);
    progress.onReport(position, this.#log.logEndOffset, nowMs);
    this.maybeAdvanceHighWatermark(nowMs);
  }

  /**
   * Detects a report from a paused process that has since been replaced. Its position says nothing about the replacement's disk
   * (A14). As in Kafka's `Replica.updateFetchStateOrThrow`, -1 means an unknown broker epoch.
   */
  #isFromReplacedProcess(progress: FollowerProgress, { brokerEpoch }: FollowerPosition): boolean {
    if (brokerEpoch === progress.brokerEpoch || brokerEpoch < 0) return false;
    const isOld = brokerEpoch < Math.max(progress.brokerEpoch, this.#config.broker(progress.brokerId)?.brokerEpoch ?? -1);
    if (isOld) sometimes('replication: position of a replaced process ignored');
    return isOld;
  }

  /** Returns the ISR change to send to the controller, or null. At most one change is in flight. */
  maybeProposeIsr(nowMs: number, options: { isRecovering?: boolean } = {}): IsrProposal | null {
    this.#sampler?.checkLastAppend(this.#highWatermark, nowMs);
    for (const progress of this.#followers.values()) progress.observe(this.#log.logEndOffset, nowMs);
    if (this.#log.logEndOffset === 0) this.#excuseQueuedFollowers();
    if (this.#isr.hasPendingChange || this.#resignedWith !== null) return null;
    if (buggify('replication: ISR change put off')) return null;
    const proposed = this.#replicas.filter((id) => this.#belongsToIsr(id, nowMs));
    const committed = this.#isr.committed;
    const isSame = proposed.length === committed.size && proposed.every((id) => committed.has(id));
    // After an unclean election the leader must report its recovery, even if the ISR is unchanged (KIP-704).
    if (isSame && options.isRecovering !== true) return null;
    if (proposed.length < committed.size) sometimes('replication: ISR shall shrink');
    if (proposed.some((id) => !committed.has(id))) sometimes('replication: ISR shall grow');
    if (isSame) sometimes('replication: leader elected uncleanly says that it has recovered');
    for (const id of committed) if (!proposed.includes(id)) this.#onRemovedFromIsr(id);
    this.#isr.propose(proposed);
    return this.pendingProposal();
  }

  /**
   * A follower may have thousands of new logs to create before it gets to this one. While the partition is empty, such a follower
   * lacks nothing, and counts as caught up for as long as it keeps starting to fetch other partitions (A16).
   */
  #excuseQueuedFollowers(): void {
    for (const progress of this.#followers.values()) {
      if (progress.hasReported || this.#lagMonitor === null) continue;
      progress.lastCaughtUpMs = Math.max(progress.lastCaughtUpMs, this.#lagMonitor.lastOpenedMs(progress.brokerId));
    }
  }

  #onRemovedFromIsr(id: NodeId): void {
    const progress = this.#followers.get(id);
    if (progress !== undefined) progress.hasReportedSinceLeft = false;
  }

  /** Returns the in-flight ISR change, to resend it if no response arrived. */
  pendingProposal(): IsrProposal | null {
    const proposed = this.#isr.proposed;
    if (proposed === undefined || this.#resignedWith !== null) return null;
    return {
      leaderEpoch: this.leaderEpoch,
      partitionEpoch: this.#isr.partitionEpoch,
      isr: proposed.map((brokerId) => ({ brokerId, brokerEpoch: this.#brokerEpochOf(brokerId) })),
    };
  }

  /** Handles the AlterPartition response: the committed state, or an error code. */
  onAlterPartitionResponse(
    response: { isr: readonly NodeId[]; partitionEpoch: number; leaderEpoch: LeaderEpoch } | { error: ErrorCode },
    nowMs: number,
  ): void {
    if ('error' in response) this.#onIsrError(response.error);
    else if (response.leaderEpoch === this.leaderEpoch) {
      // The ISR change that adds the last new replica completes a reassignment. Treat the adding replicas as regular ones
      // immediately, without waiting for the metadata update.
      const isNew = response.partitionEpoch > this.#isr.partitionEpoch;
      if (isNew && this.#adding.every((id) => response.isr.includes(id))) this.#adding = [];
      this.#isr.onAccepted(response.isr, response.partitionEpoch);
    }
    this.#onIsrChanged(nowMs);
  }

  /** Applies a metadata update for this partition within the same leader epoch. */
  onMetadata(state: PartitionState, nowMs: number): void {
    assert(state.leaderEpoch === this.leaderEpoch, 'another epoch means another leader object');
    this.#unsettle(nowMs);
    this.#replicas = state.replicas;
    if (state.partitionEpoch >= this.#isr.partitionEpoch) this.#adding = state.adding ?? [];
    for (const id of state.replicas) {
      if (id !== this.#nodeId && !this.#followers.has(id)) {
        this.#followers.set(id, new FollowerProgress(id, Number.NEGATIVE_INFINITY));
      }
    }
    for (const id of this.#followers.keys()) if (!state.replicas.includes(id)) this.#followers.delete(id);
    this.#isr.onCommitted(state.isr, state.partitionEpoch);
    this.#onIsrChanged(nowMs);
  }

  /**
   * Whether an ISR member has been lagging for more than `limitMs`. A reachable controller would have removed it by then, so
   * this leader is probably isolated and cannot acknowledge writes (A26).
   */
  isHeldUp(nowMs: number, limitMs: number): boolean {
    for (const id of this.#isr.maximal) {
      const progress = this.#followers.get(id);
      if (progress !== undefined && !progress.isCaughtUp(this.#log.logEndOffset, nowMs, limitMs)) return true;
    }
    return false;
  }

  /** Whether the high watermark waits for this follower: it is in the maximal ISR, or about to join it. */
  isAwaited(brokerId: NodeId, nowMs: number): boolean {
    if (this.#isr.maximal.has(brokerId)) return true;
    const progress = this.#followers.get(brokerId);
    return progress !== undefined && this.#isAboutToJoin(progress, nowMs);
  }

  /**
   * Whether the follower gets new records at once and unthrottled. That includes a sidelined follower that is not far behind,
   * which could otherwise never show that it keeps pace.
   */
  isFollowingClosely(brokerId: NodeId, nowMs: number): boolean {
    if (this.isAwaited(brokerId, nowMs)) return true;
    const isCaughtUp = this.#followers
      .get(brokerId)
      ?.isCaughtUp(this.#log.logEndOffset, nowMs, this.#config.replicaLagTimeMaxMs());
    return isCaughtUp === true && this.#isOnProbation(brokerId);
  }

  #isOnProbation(brokerId: NodeId): boolean {
    const broker = this.#config.broker(brokerId);
    return broker?.isSpared === true && !broker.isFenced && broker.isOffline !== true && !this.#adding.includes(brokerId);
  }

  /** Fails all waiting produce requests without giving up leadership. Their records may still be committed. */
  failWaiting(error: ErrorCode): void {
    this.#waiters.failAll(error);
  }

  /** Ends leadership for this epoch. Current and future waits for uncommitted records fail with `error` (A22). */
  resign(error: ErrorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER): void {
    if (this.#waiters.size > 0) sometimes('replication: leader resigned while producers waited');
    this.#resignedWith ??= error;
    this.#waiters.failAll(error);
    this.#commits.failAll(error);
    this.#localWaiters.failAll(error);
  }

  /**
   * Advances the high watermark to the lowest durable offset in the maximal ISR (A11). It never decreases, and does not advance
   * while the ISR is below `min.insync.replicas` (A12). It also waits for caught-up followers outside the ISR, which could
   * otherwise never reach it and rejoin.
   */
  maybeAdvanceHighWatermark(nowMs: number): void {
    if (this.#delivery !== null) this.#maybeAdvanceVisibleEnd(this.#delivery, nowMs);
    if (this.isUnderMinIsr && this.#log.durableOffset > this.#highWatermark) {
      sometimes('replication: high watermark held because the ISR is too small');
    }
    if (this.isUnderMinIsr || this.#resignedWith !== null) return;
    let candidate = this.#log.durableOffset;
    for (const progress of this.#followers.values()) {
      if (progress.durableOffset >= candidate) continue;
      if (this.#isr.hasPendingChange && this.#isr.isOnlyProposed(progress.brokerId)) {
        sometimes('replication: high watermark waits for a proposed member');
      }
      if (this.#isr.maximal.has(progress.brokerId) || this.#isAboutToJoin(progress, nowMs)) candidate = progress.durableOffset;
    }
    if (candidate <= this.#highWatermark) return;
    assert(candidate <= this.#log.logEndOffset, 'the high watermark never passes the log end (A5)');
    this.#highWatermark = candidate;
    this.#release();
    this.#onHighWatermark(candidate);
  }

  #release(): void {
    this.#waiters.releaseUpTo(this.#highWatermark, this.#releaseError());
    this.#commits.releaseUpTo(this.#highWatermark, ErrorCode.NONE);
  }

  #onIsrError(error: ErrorCode): void {
    switch (error) {
      case ErrorCode.INELIGIBLE_REPLICA:
      case ErrorCode.OPERATION_NOT_ATTEMPTED:
      case ErrorCode.INVALID_REQUEST:
        this.#isr.onRejected();
        return;
      case ErrorCode.INVALID_UPDATE_VERSION:
      case ErrorCode.FENCED_LEADER_EPOCH:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      case ErrorCode.UNKNOWN_TOPIC_ID:
      case ErrorCode.NEW_LEADER_ELECTED:
        sometimes('replication: ISR change outdated, the maximal ISR stays');
        this.#isr.onOutdated();
        return;
      default:
        sometimes('replication: ISR change with an unknown outcome');
        // The outcome is unknown (a timeout or a controller change), so the change stays in flight and is resent.
        return;
    }
  }

  #onIsrChanged(nowMs: number): void {
    if (this.isUnderMinIsr && this.#waiters.size > 0) sometimes('replication: ISR too small after an append');
    if (this.isUnderMinIsr) this.#waiters.failAll(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    else this.maybeAdvanceHighWatermark(nowMs);
  }

  #releaseError(): ErrorCode {
    return this.isUnderMinIsr ? ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND : ErrorCode.NONE;
  }

  #belongsToIsr(id: NodeId, nowMs: number): boolean {
    if (id === this.#nodeId) return true;
    const progress = this.#followers.get(id);
    if (progress === undefined) return false;
    const end = this.#log.logEndOffset;
    if (this.#isr.committed.has(id)) return progress.isCaughtUp(end, nowMs, this.#config.replicaLagTimeMaxMs());
    return this.#mayJoin(progress, nowMs);
  }

  /**
   * Whether a follower may join the ISR (A14). It must have fetched in this epoch, be unfenced with a matching broker epoch,
   * and have reached both the high watermark and the epoch's start offset. It must also pass the lag check that removes
   * replicas (A16). Otherwise, while the high watermark is stalled, a stuck follower above it would be added and removed over
   * and over.
   */
  #mayJoin(progress: FollowerProgress, nowMs: number): boolean {
    if (progress.hasReported && !this.#isEligible(progress)) sometimes('replication: ineligible follower kept out of the ISR');
    else if (progress.hasReported && progress.durableOffset < this.leaderEpochStartOffset) {
      sometimes('replication: follower kept out until it reaches the start of the epoch');
    }
    if (!progress.hasReported || !progress.hasReportedSinceLeft || !this.#isEligible(progress)) return false;
    // Keep a follower out of the ISR while its due offset is below what consumers have seen. It could become the leader, and
    // would hide those records again (A28).
    if (this.#delivery !== null && progress.dueOffset < this.#delivery.shownOffset) return false;
    // Keep a follower out of the ISR while its log start offset is below the leader's. It could become the leader, and would
    // serve records that were deleted while it was offline (B14).
    if (progress.logStartOffset < this.#log.logStartOffset) return false;
    if (progress.durableOffset < this.#highWatermark || progress.durableOffset < this.leaderEpochStartOffset) return false;
    return progress.isCaughtUp(this.#log.logEndOffset, nowMs, this.#config.replicaLagTimeMaxMs());
  }

  #isAboutToJoin(progress: FollowerProgress, nowMs: number): boolean {
    // The controller removes a dead broker from its ISRs before it fences it. Writes must not wait for that broker meanwhile.
    if (!progress.hasReportedSinceLeft || !this.#isEligible(progress)) return false;
    return progress.isCaughtUp(this.#log.logEndOffset, nowMs, this.#config.replicaLagTimeMaxMs());
  }

  #isEligible(progress: FollowerProgress): boolean {
    const broker = this.#config.broker(progress.brokerId);
    if (broker === undefined || broker.isFenced || broker.isShuttingDown || broker.isOffline === true) return false;
    if (broker.isSpared === true) return false;
    return broker.brokerEpoch === progress.brokerEpoch;
  }

  #brokerEpochOf(id: NodeId): number {
    const progress = this.#followers.get(id);
    if (progress !== undefined && progress.brokerEpoch >= 0) return progress.brokerEpoch;
    return this.#config.broker(id)?.brokerEpoch ?? -1;
  }
}
