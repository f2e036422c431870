/**
 * Manages all partition replicas on this broker, and assigns their roles from the metadata.
 *
 * Metadata changes are *desired states*. Opening a log takes time, so a partition remembers the latest one and moves to it as
 * soon as its log is open. After that, role changes are synchronous: a handler always finds a partition leading in exactly one
 * epoch, following exactly one leader, or doing neither.
 */
import { assert, sometimes } from '@jackdaw/base';
import { ErrorCode, type MinIsrSetting } from '@jackdaw/protocol';
import type { Clock, Offset, Timers } from '@jackdaw/base';
import { appendReplicated, isTransientError, StorageError } from '@jackdaw/log';
import type { LogDirectory, PartitionLog } from '@jackdaw/log';
import { LagMonitor, PartitionFollower, PartitionLeader, type PartitionState } from '@jackdaw/replication';
import { BusyPartitions } from './busy-partitions.ts';
import { IncomingReplicaLimiter } from './incoming-replicas.ts';
import { DeliveryDelay, type DeliveryDelayOptions } from './delivery-delay.ts';
import { DueOffsets } from './due-offsets.ts';
import { FormerLogs } from './former-logs.ts';
import { logPositionOf, type LogPosition } from './log-position.ts';
import { LogStartCheck } from './log-start-check.ts';
import { guardGap, repairOnlyCopy } from './only-copy.ts';
import { RecreatedReplicas } from './recreated-replicas.ts';
import { unknownRemoteLog } from './remote-log.ts';
import { truncateCorruptLog } from './replica-directories.ts';
import { ReplicaLogs, type PartitionKey, type ReplicaLogsOptions } from './replica-logs.ts';
import { Partition, type DesiredPartition, type PartitionHost } from './partition.ts';
import type { Visibility } from './visibility.ts';

export interface ReplicaManagerOptions extends ReplicaLogsOptions {
  readonly timers: Timers;
  /** Returns the topic's delivery delay, or 0 if it has none. */
  readonly deliveryDelayMs: (topicName: string) => number;
  readonly isMirrored: (topicName: string) => boolean;
  readonly minInsyncReplicas: (topicName: string) => MinIsrSetting;
  readonly replicaLagTimeMaxMs: () => number;
  readonly haveReassignmentsPriority?: () => boolean;
  /** False while this broker has lost, or may have lost, its cluster membership. */
  readonly mayAppend: () => boolean;
  /** Whether every broker can copy a compacted log afresh when its leader asks for that (B21). */
  readonly canRecopy: () => boolean;
  /** Returns the end of the partition's records in the object store, or 0 if the metadata knows of none. */
  readonly tieredEndOffset: (partition: Partition) => Offset;
  readonly follow: (partition: Partition, follower: PartitionFollower) => void;
  readonly unfollow: (partition: Partition) => void;
  readonly followerDurable: (partition: Partition) => void;
  /** Schedules an ISR check for a leader partition. */
  readonly isrMayChange: (partition: Partition) => void;
  /** Called when a settled leader's ISR may again need to change just because time passes. */
  readonly isrUnsettled: (partition: Partition) => void;
  /** Called when a partition's role changes or ends. */
  readonly onRole: (partition: Partition) => void;
  /** Called when a replica's log was opened, found corrupt or truncated, which may have to be reported to the controller. */
  readonly directoryMayDiffer: (partition: Partition) => void;
}

/** The backoff before retrying to create a log on a full disk. */
const reopenMs = 1_000;

export class ReplicaManager implements PartitionHost {
  readonly lagMonitor = new LagMonitor();
  readonly busy: BusyPartitions;
  readonly #options: ReplicaManagerOptions;
  readonly #logs: ReplicaLogs;
  /** By topic id, then partition. */
  readonly #byId = new Map<string, Map<number, Partition>>();
  /** By topic name, then partition, for older requests without topic ids. */
  readonly #byName = new Map<string, Map<number, Partition>>();
  readonly #byLog = new Map<PartitionLog, Partition>();
  /** The replicas whose log could not be created on a full disk, with the time of the next attempt. */
  readonly #unopened = new Map<Partition, number>();
  readonly #formerLeaders = new WeakSet<Partition>();
  readonly #incoming: IncomingReplicaLimiter;
  readonly #recreated: RecreatedReplicas;
  readonly #formerLogs: FormerLogs;
  readonly #dueOffsets: DueOffsets;
  readonly #delayOptions: DeliveryDelayOptions;
  #isClosed = false;
  /** The number of corrupt batches that reads have found since startup. */
  corruptBatches = 0;

  constructor(options: ReplicaManagerOptions) {
    this.#options = options;
    this.busy = new BusyPartitions(options.clock);
    this.#logs = new ReplicaLogs(options, (topicName, partition) => this.get(topicName, partition));
    this.#incoming = new IncomingReplicaLimiter(options);
    this.#recreated = new RecreatedReplicas(options.nodeId, options.events);
    this.#formerLogs = new FormerLogs({
      nodeId: options.nodeId,
      events: options.events,
      isMetadataCurrent: () => this.#logs.isMetadataCurrent,
      onRestored: (localReplica) => this.#reconcile(localReplica),
      onFailure: (localReplica, error) => {
        if (!localReplica.isRemoved && !this.#isClosed) this.onStorageFailure(localReplica, error);
      },
    });
    this.#dueOffsets = new DueOffsets(options);
    const { clock, timers, deliveryDelayMs: delayMsOf, isMirrored, followerDurable: onStored } = options;
    this.#delayOptions = { clock, timers, dueOffsets: this.#dueOffsets, delayMsOf, isMirrored, onStored };
  }

  get clock(): Clock {
    return this.#options.clock;
  }

  arrivalTimeMs(): number {
    return this.#options.logManager.stampWallMs();
  }

  /** Whether a replica that may be in an ELR started without its log. */
  get hasRecreatedLogs(): boolean {
    return !this.#recreated.isEmpty;
  }

  get canRecopy(): boolean {
    return this.#options.canRecopy();
  }

  get(topicName: string, partition: number): Partition | undefined {
    return this.#byName.get(topicName)?.get(partition);
  }

  getById(topicId: string, partition: number): Partition | undefined {
    return this.#byId.get(topicId)?.get(partition);
  }

  ofTopic(topicName: string): Iterable<Partition> {
    return this.#byName.get(topicName)?.values() ?? [];
  }

  ofLog(log: PartitionLog): Partition | undefined {
    return this.#byLog.get(log);
  }

  *partitions(): Iterable<Partition> {
    for (const ofTopic of this.#byId.values()) yield* ofTopic.values();
  }

  /** Applies the latest metadata for a partition that has a replica on this broker. */
  update(key: PartitionKey, desired: DesiredPartition): void {
    let localReplica = this.getById(key.topicId, key.partition);
    if (localReplica === undefined) {
      localReplica = new Partition(key, desired, this);
      this.#updateTier(localReplica);
      addToIndex(this.#byId, key.topicId, localReplica);
      addToIndex(this.#byName, key.topicName, localReplica);
      if (!this.#logs.isMetadataCurrent) this.#recreated.add(localReplica);
      const opening = localReplica;
      const isLight = this.#options.logManager.get(key.topicName, key.partition) !== undefined;
      this.#logs.enqueue(localReplica.name, () => this.#open(opening), { isLight });
      return;
    }
    const { state: before, directoryId } = localReplica.desired;
    const { leaderEpoch, partitionEpoch } = desired.state;
    assert(leaderEpoch >= before.leaderEpoch, `the leader epoch of ${localReplica.name} would fall to ${leaderEpoch}`);
    assert(
      partitionEpoch >= before.partitionEpoch,
      `the partition epoch of ${localReplica.name} would fall to ${partitionEpoch}`,
    );
    if (!desired.isLost && localReplica.isRefetching) sometimes('broker: replica that was damaged counts again');
    localReplica.setDesired(desired);
    if (this.#logs.isMetadataCurrent) this.#recreated.check(localReplica);
    this.#logs.onUpdate(localReplica);
    this.#incoming.onUpdate(localReplica);
    // The controller may not know yet that the disk has failed, or may have recorded the wrong directory, such as that of
    // another process that briefly had this broker's id.
    if (localReplica.storageFailure !== null || directoryId !== desired.directoryId)
      this.#options.directoryMayDiffer(localReplica);
    this.#reconcile(localReplica);
  }

  /**
   * Removes a replica that the metadata no longer assigns here. Clients of a reassigned partition look up its new leader.
   *
   * After startup the metadata may be older than the disk. The partition may have been reassigned back since, so its log is
   * kept until the metadata is current. A deleted topic never returns under the same id.
   */
  remove(topicId: string, partition: number, reason: 'deleted' | 'moved'): void {
    const localReplica = this.getById(topicId, partition);
    if (localReplica === undefined) return;
    if (localReplica.log === null) sometimes('broker: partition removed while its log was opened');
    localReplica.remove();
    this.#recreated.delete(localReplica);
    this.#incoming.onUpdate(localReplica);
    if (reason === 'moved') sometimes('broker: partition moved away');
    if (reason === 'moved' && localReplica.role.kind === 'leader') sometimes('broker: partition moved away from its leader');
    this.#leaveRole(localReplica, reason === 'moved' ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    removeFromIndex(this.#byId, topicId, localReplica);
    removeFromIndex(this.#byName, localReplica.topicName, localReplica);
    this.#logs.wakeWaiting();
    const isFinal = reason === 'deleted' || this.#logs.isMetadataCurrent;
    if (isFinal) this.#dueOffsets.delete(localReplica);
    if (isFinal) this.#options.events.onRemoved(localReplica);
    else sometimes('broker: log kept although old metadata moves its partition away');
    this.#logs.enqueue(localReplica.name, async () => {
      const { log } = localReplica;
      if (log === null) return;
      this.#byLog.delete(log);
      if (isFinal) await this.#logs.remove(localReplica, log);
    });
  }

  /** Leaves the replica without a role until the metadata names the leader that is known to have replaced it. */
  resign(localReplica: Partition): void {
    this.#leaveRole(localReplica, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  /** Applies a change to the topic's config or to the broker defaults. */
  updateConfig(localReplica: Partition): void {
    const { topicName, log, leader } = localReplica;
    this.#updateTier(localReplica);
    if (log !== null) localReplica.visibility.onConfig();
    log?.updateConfig(this.#options.logConfig(topicName));
    leader?.onLocalProgress(this.#options.clock.monotonicMs());
  }

  #updateTier(localReplica: Partition): void {
    const { isTiered } = this.#options.logConfig(localReplica.topicName);
    localReplica.remote = isTiered === true ? (localReplica.remote ?? unknownRemoteLog) : null;
  }

  newVisibility(partition: Partition): Visibility {
    return new DeliveryDelay(partition, this.#delayOptions);
  }

  onWrite(localReplica: Partition): void {
    this.busy.onWrite(localReplica);
  }

  /** Called by the log flusher when the log's records are durable up to `log.durableOffset`. */
  onDurable(log: PartitionLog): void {
    const localReplica = this.#byLog.get(log);
    if (localReplica === undefined) return;
    if (localReplica.role.kind === 'leader') localReplica.role.leader.onLocalProgress(this.#options.clock.monotonicMs());
    else if (localReplica.role.kind === 'follower') this.#options.followerDurable(localReplica);
  }

  /** Takes a failed log offline. Its requests get KAFKA_STORAGE_ERROR, and another replica must lead. */
  onStorageFailure(localReplica: Partition, error: Error): void {
    if (this.#takeOffline(localReplica, error)) this.#options.events.onFailure(localReplica, error);
  }

  /** Takes all logs of a failed directory offline. */
  onDirectoryFailed({ logs }: LogDirectory, error: Error): void {
    for (const localReplica of this.#replicasOf(logs.values())) this.#takeOffline(localReplica, error);
  }

  /** Reports the directory's replicas to the controller if it has them recorded elsewhere. */
  checkDirectoryOf({ logs }: LogDirectory): void {
    for (const localReplica of this.#replicasOf(logs.values())) this.#options.directoryMayDiffer(localReplica);
  }

  #replicasOf(logs: Iterable<PartitionLog>): Partition[] {
    return [...logs].flatMap((log) => this.#byLog.get(log) ?? []);
  }

  /** Returns false if the replica was already offline. */
  #takeOffline(localReplica: Partition, error: Error): boolean {
    if (localReplica.storageFailure !== null) return false;
    localReplica.failStorage(error);
    this.#incoming.onUpdate(localReplica);
    this.#leaveRole(localReplica, ErrorCode.KAFKA_STORAGE_ERROR);
    return true;
  }

  /**
   * Handles a CRC failure at or after `offset`. Intact records are still served until another replica, which has the corrupt
   * ones, takes over (B3).
   */
  onCorrupt(localReplica: Partition, offset: Offset): void {
    if (localReplica.markCorrupt(offset)) {
      this.corruptBatches++;
      this.#options.events.onCorrupt(localReplica, offset);
    }
    this.#options.directoryMayDiffer(localReplica);
  }

  /** Reports any corrupt batch that the log has met while it rebuilt an index or its producer state. */
  reportDamageOf(log: PartitionLog): void {
    const localReplica = this.#byLog.get(log);
    const { damagedFrom } = log;
    if (localReplica === undefined || localReplica.isRemoved || this.#isClosed || damagedFrom === null) return;
    this.onCorrupt(localReplica, damagedFrom);
  }

  /**
   * Marks a follower's log as corrupt because its log start offset is wrongly above the leader's. If that follower became the
   * leader, it would impose the wrong offset on every replica.
   */
  onWrongStart(localReplica: Partition, leaderStartOffset: Offset): void {
    if (!localReplica.markCorrupt(leaderStartOffset)) return;
    this.#options.events.onWrongStart(localReplica, leaderStartOffset);
    this.#options.directoryMayDiffer(localReplica);
  }

  /**
   * Handles a corrupt replica that the controller cannot replace as leader. If it is the only possible leader and only leader
   * epochs are corrupt, they are repaired. Corrupt batches that no other replica has are dropped. Any other corruption
   * stays in place, and is logged once.
   */
  onLastCopy(localReplica: Partition, isNew: boolean): void {
    const { log, desired } = localReplica;
    if (localReplica.isRemoved || this.#isClosed || log === null || localReplica.storageFailure !== null) return;
    const { state, isOnlyCandidate } = desired;
    const mayRepair = state.leader === this.#options.nodeId && isOnlyCandidate && this.#hasCorruptEpoch(localReplica, log);
    if (!mayRepair) {
      if (isNew) this.#options.events.onLastCopy(localReplica);
      void repairOnlyCopy(localReplica, this.#options.events);
      return;
    }
    try {
      this.#repairEpochsAndLead(localReplica, log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (log.isOffline) this.onStorageFailure(localReplica, error);
      // The disk is full. The next report to the controller retries the repair.
    }
  }

  #repairEpochsAndLead(localReplica: Partition, log: PartitionLog): void {
    const { state } = localReplica.desired;
    const endOffset = startOfDamagedEpoch(log, state.leaderEpoch);
    log.repairEpochs(state.leaderEpoch, endOffset);
    localReplica.clearCorrupt(endOffset);
    this.#options.events.onEpochsRepaired(localReplica, endOffset);
    this.#becomeLeader(localReplica, log, state);
  }

  /** Appends replicated batches, and propagates the log's errors. */
  appendAsFollower(localReplica: Partition, batches: Uint8Array): void {
    const log = localReplica.log;
    if (log === null) return;
    this.busy.onWrite(localReplica);
    const durableBefore = log.durableOffset;
    try {
      appendReplicated(log, batches);
    } catch (error) {
      if (error instanceof StorageError && log.isOffline) this.onStorageFailure(localReplica, error);
      else if (error instanceof StorageError && error.kind === 'noSpace') this.#formerLogs.giveUp(localReplica, log, error);
      throw error;
    }
    if (log.durableOffset !== durableBefore) this.#options.followerDurable(localReplica);
  }

  /** Keeps a follower's records until it has copied its log afresh. */
  beforeRecopy(localReplica: Partition): void {
    if (localReplica.log !== null) this.#formerLogs.keep(localReplica, localReplica.log);
  }

  /** Starts queued incoming replicas, and retries logs that did not fit on a full disk (B10). Call it periodically. */
  retryPendingOpens(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#incoming.releaseStalled();
    for (const [localReplica, dueMs] of [...this.#unopened]) {
      if (nowMs < dueMs) continue;
      sometimes('broker: partition that a full disk had no room for is opened again');
      this.#unopened.delete(localReplica);
      if (localReplica.isRemoved) continue;
      localReplica.failStorage(null);
      this.#logs.enqueue(localReplica.name, () => this.#open(localReplica));
    }
  }

  /** Ends all roles. The log manager closes the logs. */
  close(): void {
    this.#isClosed = true;
    this.#dueOffsets.close();
    this.#logs.close();
    this.#incoming.close();
    for (const localReplica of this.partitions()) this.#leaveRole(localReplica, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  async #open(localReplica: Partition): Promise<void> {
    const { topicName, topicId, partition } = localReplica;
    const key = { topicName, topicId, partition, mayHaveExisted: this.#recreated.has(localReplica) };
    try {
      const turn = this.#incoming.turnOf(localReplica);
      if (turn !== null) await turn;
      if (localReplica.isRemoved || this.#isClosed) return;
      const log = await this.#logs.getOrCreate(localReplica, key);
      if (log === null) return;
      const strays = this.#options.logManager.straysOf(key);
      if (strays.length > 0) this.#options.events.onStraysUnused(localReplica, strays, log);
      if (log.upkeep.hasSalvage) await this.#logs.settleSalvage(localReplica, log);
      guardGap(localReplica, log, this.#options);
      this.#formerLogs.onOpened(localReplica, log);
      localReplica.open(log, this.#options.logManager.highWatermarkCheckpoint(log));
      localReplica.visibility.onConfig();
    } catch (error) {
      localReplica.failStorage(error instanceof Error ? error : new Error(String(error)));
      this.#incoming.onUpdate(localReplica);
      if (isTransientError(error)) this.#unopened.set(localReplica, this.#options.clock.monotonicMs() + reopenMs);
      this.#options.events.onFailure(localReplica, error);
      return;
    }
    // If the partition was removed while it was being opened, its removal is next in the directory's queue.
    if (localReplica.isRemoved || this.#isClosed) return;
    if (localReplica.log !== null) {
      this.#byLog.set(localReplica.log, localReplica);
      this.reportDamageOf(localReplica.log);
    }
    if (this.#logs.isMetadataCurrent) this.#recreated.check(localReplica);
    this.#options.directoryMayDiffer(localReplica);
    this.#reconcile(localReplica);
  }

  /** Returns null while the partition has a leader, because the log can then change, and while it is being opened or synced. */
  logPosition(topicId: string, partition: number): LogPosition | null {
    const replica = this.getById(topicId, partition);
    if (replica === undefined || replica.leaderId >= 0 || this.#formerLogs.isRestoring(replica)) return null;
    const awaiting = this.#logs.awaitingElection(replica);
    const log = replica.storageFailure === null ? (replica.log ?? awaiting?.log) : null;
    if (log === undefined) return null;
    const salvageEndOffset = awaiting?.salvageEndOffset ?? 0;
    const isRecreated = log?.upkeep.isRecreated === true;
    return logPositionOf(replica, log, { salvageEndOffset, dueOffset: this.#dueOffsets.get(replica) ?? 0, isRecreated });
  }

  /** Called once the metadata includes this broker's registration. Runs the checks and the cleanup that had to wait for that. */
  async onMetadataCurrent(): Promise<void> {
    this.#logs.onMetadataCurrent();
    this.#dueOffsets.keepOnly(this.partitions());
    for (const localReplica of this.partitions()) {
      this.#recreated.check(localReplica);
      const { log } = localReplica;
      if (log !== null && (this.#hasCorruptEpoch(localReplica, log) || this.#formerLogs.has(localReplica)))
        this.#reconcile(localReplica);
    }
    await this.#logs.removeUnassigned();
  }

  /** Moves an open partition into the role that the metadata prescribes. */
  #reconcile(localReplica: Partition): void {
    if (localReplica.log === null || localReplica.storageFailure !== null || localReplica.isRemoved || this.#isClosed) return;
    const { state } = localReplica.desired;
    if (!this.#formerLogs.settle(localReplica, localReplica.log)) return this.resign(localReplica);
    if (state.leader >= 0 && this.#checkCorruptEpoch(localReplica, localReplica.log, state)) return;
    if (state.leader === this.#options.nodeId) this.#lead(localReplica, localReplica.log, state);
    else if (state.leader >= 0) this.#followLeader(localReplica, localReplica.log, state);
    else this.#leaveRole(localReplica, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  /**
   * Detects an epoch in the log that was never assigned, which means a corrupt batch header, as the CRC does not cover the
   * epoch (B3). The replica can then neither lead nor follow, unless no other can lead (`onLastCopy`). The check needs current
   * metadata, because after startup the metadata may be older than the log.
   */
  #checkCorruptEpoch(localReplica: Partition, log: PartitionLog, { leaderEpoch }: PartitionState): boolean {
    if (!this.#hasCorruptEpoch(localReplica, log)) return false;
    this.#leaveRole(localReplica, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const offset = startOfDamagedEpoch(log, leaderEpoch);
    if (localReplica.markCorrupt(offset)) {
      this.corruptBatches++;
      this.#options.events.onEpochAhead(localReplica, offset, log.latestEpoch() ?? -1);
    }
    this.#options.directoryMayDiffer(localReplica);
    return true;
  }

  #hasCorruptEpoch(localReplica: Partition, log: PartitionLog): boolean {
    if (!this.#logs.isMetadataCurrent || localReplica.desired.isLost) return false;
    // If this process has just been elected for the first time, even the current epoch must not be in the log yet, because only
    // this process can have written in an epoch that it was given after it registered.
    return (log.latestEpoch() ?? -1) > localReplica.leaderEpoch - (this.#isFirstTerm(localReplica) ? 1 : 0);
  }

  #isFirstTerm(localReplica: Partition): boolean {
    return (
      localReplica.leaderId === this.#options.nodeId && localReplica.leaderEpoch > 0 && !this.#formerLeaders.has(localReplica)
    );
  }

  #lead(localReplica: Partition, log: PartitionLog, state: PartitionState): void {
    if (localReplica.role.kind === 'leader' && localReplica.role.leader.leaderEpoch === state.leaderEpoch) {
      localReplica.role.leader.onMetadata(state, this.#options.clock.monotonicMs());
      this.#options.isrMayChange(localReplica);
      return;
    }
    if (localReplica.leader === null && state.leaderEpoch < localReplica.minLeaderEpoch) {
      sometimes('broker: leadership not taken up because a successor is known');
      return this.resign(localReplica);
    }
    if ((log.latestEpoch() ?? -1) >= state.leaderEpoch) {
      sometimes('broker: elected in an epoch that its log has reached');
      // The log already has records from this epoch or a later one, so leading in it again could write different ones (A9).
      this.#leaveRole(localReplica, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      // If this process has not led the partition before, report nothing yet: `#checkCorruptEpoch` handles that case once the
      // metadata is current.
      if (!this.#logs.isMetadataCurrent && this.#isFirstTerm(localReplica)) return;
      const text = `elected leader in epoch ${state.leaderEpoch}, but its log has already reached epoch ${log.latestEpoch()}`;
      this.#options.events.onFailure(localReplica, new Error(text));
      return;
    }
    if (this.#skipTieredRecords(localReplica, log)) this.#becomeLeader(localReplica, log, state);
  }

  /**
   * Makes a log that has never had a record, as on a replaced disk, start after the partition's tiered records. New records would
   * otherwise take their offsets (H3). Returns false if the log has failed.
   */
  #skipTieredRecords(localReplica: Partition, log: PartitionLog): boolean {
    const offset = log.logEndOffset === 0 ? this.#options.tieredEndOffset(localReplica) : 0;
    if (offset === 0) return true;
    try {
      log.truncateFullyAndStartAt(offset);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.onStorageFailure(localReplica, error);
      return false;
    }
    this.#options.events.onContinuedAfterTier(localReplica, offset);
    return true;
  }

  #becomeLeader(localReplica: Partition, log: PartitionLog, state: PartitionState): void {
    if (localReplica.damagedFrom === null) log.confirmStart();
    this.#options.unfollow(localReplica);
    this.#formerLeaders.add(localReplica);
    if (localReplica.leader?.leaderEpoch !== state.leaderEpoch - 1) log.current.segments.copies.clear();
    if (!localReplica.hasReplicated && log.logEndOffset > 0 && state.replicas.length > 2) {
      const onAdopted = (formerStartOffset: Offset): void => this.#options.events.onStartAdopted(localReplica, formerStartOffset);
      localReplica.startCheck ??= new LogStartCheck(localReplica, log.logEndOffset, onAdopted);
    }
    const leader = new PartitionLeader({
      nodeId: this.#options.nodeId,
      state,
      log,
      highWatermark: localReplica.highWatermark,
      config: {
        minInsyncReplicas: () => this.#options.minInsyncReplicas(localReplica.topicName),
        replicaLagTimeMaxMs: this.#options.replicaLagTimeMaxMs,
        broker: (id) => this.#options.broker(id, localReplica),
        mayAppend: () => state.leaderEpoch >= localReplica.minLeaderEpoch && this.#options.mayAppend(),
      },
      nowMs: this.#options.clock.monotonicMs(),
      predecessor: localReplica.leader,
      lagMonitor: this.lagMonitor,
      onHighWatermark: () => localReplica.notifyHighWatermark(),
      onUnsettled: () => this.#options.isrUnsettled(localReplica),
    });
    localReplica.changeRole({ kind: 'leader', leader });
    this.#options.onRole(localReplica);
    this.#options.events.onBecameLeader(localReplica, state);
    leader.takeOver(this.#options.clock.monotonicMs());
    this.#options.isrMayChange(localReplica);
  }

  #followLeader(localReplica: Partition, log: PartitionLog, state: PartitionState): void {
    if (localReplica.role.kind === 'follower') {
      const { leaderEpoch, leader } = localReplica.role.follower;
      const isSame = leaderEpoch === state.leaderEpoch && leader === state.leader;
      // A follower rejoins the ISR only after a new report, which an idle partition would never cause.
      if (isSame && !state.isr.includes(this.#options.nodeId)) this.#options.followerDurable(localReplica);
      if (isSame && (!localReplica.desired.isLost || localReplica.isRefetching)) return;
    }
    this.#options.unfollow(localReplica);
    if (localReplica.role.kind === 'leader') sometimes('broker: leader becomes a follower');
    if (localReplica.role.kind === 'leader') localReplica.role.leader.resign();
    if (localReplica.desired.isLost && !localReplica.isRefetching && !this.#truncateCorruption(localReplica, log)) return;
    const follower = new PartitionFollower({ state, log, highWatermark: localReplica.highWatermark });
    localReplica.changeRole({ kind: 'follower', follower });
    this.#options.onRole(localReplica);
    this.#options.events.onBecameFollower(localReplica, state);
    this.#options.follow(localReplica, follower);
  }

  #truncateCorruption(localReplica: Partition, log: PartitionLog): boolean {
    try {
      truncateCorruptLog(localReplica, log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.onStorageFailure(localReplica, error);
      return false;
    }
    sometimes('broker: corrupt log truncated and refetched');
    this.#options.events.onRefetching(localReplica, log.logEndOffset);
    this.#options.directoryMayDiffer(localReplica);
    return true;
  }

  #leaveRole(localReplica: Partition, error: ErrorCode): void {
    this.#options.unfollow(localReplica);
    if (localReplica.role.kind === 'leader') localReplica.role.leader.resign(error);
    if (localReplica.role.kind === 'none') return;
    localReplica.changeRole({ kind: 'none' });
    this.#options.onRole(localReplica);
  }
}

function startOfDamagedEpoch(log: PartitionLog, leaderEpoch: number): Offset {
  return log.endOffsetForEpoch(log.latestEpoch() === leaderEpoch ? leaderEpoch - 1 : leaderEpoch).endOffset;
}

function addToIndex(index: Map<string, Map<number, Partition>>, topic: string, localReplica: Partition): void {
  let ofTopic = index.get(topic);
  if (ofTopic === undefined) index.set(topic, (ofTopic = new Map<number, Partition>()));
  ofTopic.set(localReplica.partition, localReplica);
}

function removeFromIndex(index: Map<string, Map<number, Partition>>, topic: string, localReplica: Partition): void {
  const ofTopic = index.get(topic);
  if (ofTopic?.get(localReplica.partition) !== localReplica) return;
  ofTopic.delete(localReplica.partition);
  if (ofTopic.size === 0) index.delete(topic);
}
