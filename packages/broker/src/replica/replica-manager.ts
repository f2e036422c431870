/**
 * Manages all partition replicas on this broker, and assigns their roles from the metadata.
 *
 * Metadata changes are *desired states*. Opening a log takes time, so a partition remembers the latest one and moves to it as
 * soon as its log is open. After that, role changes are synchronous: a handler always finds a partition leading in exactly one
 * epoch, following exactly one leader, or doing neither.
 */
import { assert, Slices, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Clock, EventLoop, NodeId, Offset, Timers } from '@jackdaw/base';
import { appendReplicated, canWait, StorageError, TopicIdMismatchError } from '@jackdaw/log';
import type { LogConfig, LogDirectory, LogManager, PartitionLog } from '@jackdaw/log';
import { PartitionFollower, PartitionLeader, type PartitionState, type BrokerFacts } from '@jackdaw/replication';
import { Arrivals } from './arrivals.ts';
import { DueOffsets } from './due-offsets.ts';
import { logPositionOf, type LogPosition } from './log-position.ts';
import { canSettleSalvage, repairOnlyCopy, settleSalvage } from './only-copy.ts';
import { cutDamagedLog, failureOfDisk } from './replica-directories.ts';
import type { PartitionName, ReplicaEvents } from './replica-events.ts';
import { Partition, type DesiredPartition, type PartitionHost } from './partition.ts';

export interface PartitionKey {
  readonly topicName: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface ReplicaManagerOptions {
  readonly nodeId: NodeId;
  readonly logManager: LogManager;
  readonly clock: Clock;
  readonly scheduler: EventLoop['scheduler'];
  readonly timers: Timers;
  readonly logConfig: (topicName: string) => LogConfig;
  /** Returns the topic's delivery delay, or 0 if it has none. */
  readonly deliveryDelayMs: (topicName: string) => number;
  readonly minInsyncReplicas: (topicName: string) => number;
  readonly replicaLagTimeMaxMs: () => number;
  readonly broker: (id: NodeId, partition: Partition) => BrokerFacts | undefined;
  /** False while this broker has lost, or may have lost, its cluster membership. */
  readonly mayAppend: () => boolean;
  readonly follow: (partition: Partition, follower: PartitionFollower) => void;
  readonly unfollow: (partition: Partition) => void;
  readonly followerDurable: (partition: Partition) => void;
  /** Schedules an ISR check for a leader partition. */
  readonly isrMayChange: (partition: Partition) => void;
  /** Called when a settled leader's ISR may again need to change just because time passes. */
  readonly isrUnsettled: (partition: Partition) => void;
  /** Called when a partition's role changes or ends. */
  readonly onRole: (partition: Partition) => void;
  /** Whether the partition exists and has a leader. */
  readonly isServedElsewhere: (topicId: string, partition: number) => boolean;
  /** Called when a replica's log was opened, found corrupt or truncated, which may have to be reported to the controller. */
  readonly directoryMayDiffer: (partition: Partition) => void;
  readonly events: ReplicaEvents;
}

/** The backoff before retrying to create a log on a full disk. */
const reopenMs = 1_000;

export class ReplicaManager implements PartitionHost {
  readonly #options: ReplicaManagerOptions;
  readonly #slices: Slices;
  /** By topic id, then partition. */
  readonly #byId = new Map<string, Map<number, Partition>>();
  /** By topic name, then partition, for older requests without topic ids. */
  readonly #byName = new Map<string, Map<number, Partition>>();
  readonly #byLog = new Map<PartitionLog, Partition>();
  /**
   * Serializes the opening and removal of each directory. If a topic is deleted and recreated while the first one is still
   * being opened, the new one must not end up in the directory that is about to be removed.
   */
  readonly #directoryWork = new Map<string, Promise<void>>();
  /** True once the metadata includes this broker's registration. Until then, it may be older than the data on disk. */
  #isMetadataCurrent = false;
  /** The log opens that are waiting for current metadata, at most one per partition. */
  #waitingForMetadata: (() => void)[] = [];
  /** Corrupt logs that stay closed until their partition has a leader. */
  readonly #awaitingElection = new Map<Partition, { log: PartitionLog; salvageEndOffset: Offset; wake: () => void }>();
  /** The replicas whose log could not be created on a full disk, with the time of the next attempt. */
  readonly #unopened = new Map<Partition, number>();
  readonly #haveLed = new WeakSet<Partition>();
  readonly #arrivals: Arrivals;
  readonly #dueOffsets: DueOffsets;
  #isClosed = false;
  /** The number of corrupt batches that reads have found since startup. */
  corruptBatches = 0;

  constructor(options: ReplicaManagerOptions) {
    this.#options = options;
    this.#slices = new Slices('directories of partitions', options);
    this.#arrivals = new Arrivals(options);
    this.#dueOffsets = new DueOffsets(options);
  }

  get clock(): Clock {
    return this.#options.clock;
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
    let hosted = this.getById(key.topicId, key.partition);
    if (hosted === undefined) {
      hosted = new Partition(key, desired, this);
      place(this.#byId, key.topicId, hosted);
      place(this.#byName, key.topicName, hosted);
      const opening = hosted;
      this.#enqueue(hosted.name, () => this.#open(opening));
      return;
    }
    const { state: before, directoryId } = hosted.desired;
    const { leaderEpoch, partitionEpoch } = desired.state;
    assert(leaderEpoch >= before.leaderEpoch, `the leader epoch of ${hosted.name} would fall to ${leaderEpoch}`);
    assert(partitionEpoch >= before.partitionEpoch, `the partition epoch of ${hosted.name} would fall to ${partitionEpoch}`);
    if (!desired.isLost && hosted.isRefetching) sometimes('broker: replica that was damaged counts again');
    hosted.want(desired);
    this.#awaitingElection.get(hosted)?.wake();
    this.#arrivals.onUpdate(hosted);
    // The controller may not know yet that the disk has failed, or may have recorded the wrong directory, such as that of
    // another process that briefly had this broker's id.
    if (hosted.storageFailure !== null || directoryId !== desired.directoryId) this.#options.directoryMayDiffer(hosted);
    this.#reconcile(hosted);
  }

  /**
   * Removes a replica that the metadata no longer assigns here. Clients of a reassigned partition look up its new leader.
   *
   * After startup the metadata may be older than the disk. The partition may have been reassigned back since, so its log is
   * kept until the metadata is current. A deleted topic never returns under the same id.
   */
  remove(topicId: string, partition: number, reason: 'deleted' | 'moved'): void {
    const hosted = this.getById(topicId, partition);
    if (hosted === undefined) return;
    if (hosted.log === null) sometimes('broker: partition removed while its log was opened');
    hosted.remove();
    this.#arrivals.onUpdate(hosted);
    if (reason === 'moved') sometimes('broker: partition moved away');
    if (reason === 'moved' && hosted.role.kind === 'leader') sometimes('broker: partition moved away from its leader');
    this.#leaveRole(hosted, reason === 'moved' ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    displace(this.#byId, topicId, hosted);
    displace(this.#byName, hosted.topicName, hosted);
    this.#wakeWaiting();
    const isFinal = reason === 'deleted' || this.#isMetadataCurrent;
    if (isFinal) this.#dueOffsets.delete(hosted);
    if (isFinal) this.#options.events.onRemoved(hosted);
    else sometimes('broker: log kept although old metadata moves its partition away');
    this.#enqueue(hosted.name, async () => {
      const { log } = hosted;
      if (log === null) return;
      this.#byLog.delete(log);
      if (isFinal) await this.#removeLog(hosted, log);
    });
  }

  /** Applies a change to the topic's config or to the broker defaults. */
  updateConfig(hosted: Partition): void {
    const { topicName, log, leader } = hosted;
    if (log !== null) this.#delayDelivery(hosted);
    log?.updateConfig(this.#options.logConfig(topicName));
    leader?.onLocalProgress(this.#options.clock.monotonicMs());
  }

  #delayDelivery(hosted: Partition): void {
    const { clock, timers, deliveryDelayMs, followerDurable } = this.#options;
    const onStored = (): void => followerDurable(hosted);
    hosted.delayDelivery(deliveryDelayMs(hosted.topicName), { clock, timers, dueOffsets: this.#dueOffsets, onStored });
  }

  /** Called by the log flusher when the log's records are durable up to `log.durableOffset`. */
  onDurable(log: PartitionLog): void {
    const hosted = this.#byLog.get(log);
    if (hosted === undefined) return;
    if (hosted.role.kind === 'leader') hosted.role.leader.onLocalProgress(this.#options.clock.monotonicMs());
    else if (hosted.role.kind === 'follower') this.#options.followerDurable(hosted);
  }

  /** Takes a failed log offline. Its requests get KAFKA_STORAGE_ERROR, and another replica must lead. */
  onStorageFailure(hosted: Partition, error: Error): void {
    if (this.#takeOffline(hosted, error)) this.#options.events.onFailure(hosted, error);
  }

  /** Takes all logs of a failed directory offline. */
  onDirectoryFailed({ logs }: LogDirectory, error: Error): void {
    for (const hosted of this.#hosting(logs.values())) this.#takeOffline(hosted, error);
  }

  /** Reports the directory's replicas to the controller if it has them recorded elsewhere. */
  checkDirectoryOf({ logs }: LogDirectory): void {
    for (const hosted of this.#hosting(logs.values())) this.#options.directoryMayDiffer(hosted);
  }

  #hosting(logs: Iterable<PartitionLog>): Partition[] {
    return [...logs].flatMap((log) => this.#byLog.get(log) ?? []);
  }

  /** Returns false if the replica was already offline. */
  #takeOffline(hosted: Partition, error: Error): boolean {
    if (hosted.storageFailure !== null) return false;
    hosted.failStorage(error);
    this.#arrivals.onUpdate(hosted);
    this.#leaveRole(hosted, ErrorCode.KAFKA_STORAGE_ERROR);
    return true;
  }

  /**
   * Handles a CRC failure at or after `offset`. Intact records are still served until another replica, which has the corrupt
   * ones, takes over (B3).
   */
  onCorrupt(hosted: Partition, offset: Offset): void {
    if (hosted.noteDamage(offset)) {
      this.corruptBatches++;
      this.#options.events.onCorrupt(hosted, offset);
    }
    this.#options.directoryMayDiffer(hosted);
  }

  /**
   * Handles a corrupt replica that the controller cannot replace as leader. If it is the only possible leader and only leader
   * epochs are corrupt, they are repaired. A partition with a single replica drops its corrupt batches. Any other corruption
   * stays in place, and is logged once.
   */
  onLastCopy(hosted: Partition, isNew: boolean): void {
    const { log, desired } = hosted;
    if (hosted.isRemoved || this.#isClosed || log === null || hosted.storageFailure !== null) return;
    const { state, isOnlyCandidate } = desired;
    const mayMend = state.leader === this.#options.nodeId && isOnlyCandidate && this.#isRotten(hosted, log);
    if (!mayMend) {
      if (isNew) this.#options.events.onLastCopy(hosted);
      void repairOnlyCopy(hosted, this.#options.events);
      return;
    }
    try {
      this.#leadMended(hosted, log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (log.isOffline) this.onStorageFailure(hosted, error);
      // The disk is full. The next report to the controller retries the repair.
    }
  }

  #leadMended(hosted: Partition, log: PartitionLog): void {
    const { state } = hosted.desired;
    const endOffset = startOfDamagedEpoch(log, state.leaderEpoch);
    log.repairEpochs(state.leaderEpoch, endOffset);
    hosted.forgetDamage(endOffset);
    this.#options.events.onEpochsMended(hosted, endOffset);
    this.#beginToLead(hosted, log, state);
  }

  /** Appends replicated batches, and propagates the log's errors. */
  appendAsFollower(hosted: Partition, batches: Uint8Array): void {
    const log = hosted.log;
    if (log === null) return;
    const durableBefore = log.durableOffset;
    try {
      appendReplicated(log, batches);
    } catch (error) {
      if (error instanceof StorageError && log.isOffline) this.onStorageFailure(hosted, error);
      throw error;
    }
    if (log.durableOffset !== durableBefore) this.#options.followerDurable(hosted);
  }

  /** Starts queued incoming replicas, and retries logs that did not fit on a full disk (B10). Call it periodically. */
  openAgain(): void {
    const nowMs = this.#options.clock.monotonicMs();
    this.#arrivals.look();
    for (const [hosted, dueMs] of [...this.#unopened]) {
      if (nowMs < dueMs) continue;
      sometimes('broker: partition that a full disk had no room for is opened again');
      this.#unopened.delete(hosted);
      if (hosted.isRemoved) continue;
      hosted.failStorage(null);
      this.#enqueue(hosted.name, () => this.#open(hosted));
    }
  }

  /** Ends all roles. The log manager closes the logs. */
  close(): void {
    this.#isClosed = true;
    this.#dueOffsets.close();
    this.#wakeWaiting();
    this.#arrivals.close();
    for (const hosted of this.partitions()) this.#leaveRole(hosted, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  async #open(hosted: Partition): Promise<void> {
    const key = { topicName: hosted.topicName, topicId: hosted.topicId, partition: hosted.partition };
    try {
      const turn = this.#arrivals.turnOf(hosted);
      if (turn !== null) await turn;
      if (hosted.isRemoved || this.#isClosed) return;
      const log = await this.#getOrCreate(hosted, key);
      if (log === null) return;
      if (log.upkeep.hasSalvage) await this.#settleSalvage(hosted, log);
      hosted.open(log, this.#options.logManager.highWatermarkCheckpoint(log));
      this.#delayDelivery(hosted);
    } catch (error) {
      hosted.failStorage(error instanceof Error ? error : new Error(String(error)));
      this.#arrivals.onUpdate(hosted);
      if (canWait(error)) this.#unopened.set(hosted, this.#options.clock.monotonicMs() + reopenMs);
      this.#options.events.onFailure(hosted, error);
      return;
    }
    // If the partition was removed while it was being opened, its removal is next in the directory's queue.
    if (hosted.isRemoved || this.#isClosed) return;
    if (hosted.log !== null) this.#byLog.set(hosted.log, hosted);
    this.#options.directoryMayDiffer(hosted);
    this.#reconcile(hosted);
  }

  async #settleSalvage(replica: Partition, log: PartitionLog): Promise<void> {
    const isGone = (): boolean => replica.isRemoved || this.#isClosed;
    const highWatermark = this.#options.logManager.highWatermarkCheckpoint(log);
    const salvageEndOffset = Math.min(highWatermark, await log.upkeep.salvageableEndOffset());
    await this.#untilCurrent(replica);
    if (!isGone() && !canSettleSalvage(replica)) this.#options.events.onAwaitingElection(replica);
    while (!isGone() && !canSettleSalvage(replica)) {
      await new Promise<void>((wake) => this.#awaitingElection.set(replica, { log, salvageEndOffset, wake }));
    }
    this.#awaitingElection.delete(replica);
    if (!isGone()) await settleSalvage(replica, log, this.#options.events);
  }

  /** Returns null while the partition has a leader, because the log can then change, and while the log is being opened. */
  logPosition(topicId: string, partition: number): LogPosition | null {
    const replica = this.getById(topicId, partition);
    if (replica === undefined || replica.leaderId >= 0) return null;
    const log = replica.storageFailure === null ? (replica.log ?? this.#awaitingElection.get(replica)?.log) : null;
    if (log === undefined) return null;
    const salvageEndOffset = this.#awaitingElection.get(replica)?.salvageEndOffset ?? 0;
    return logPositionOf(replica, log, { salvageEndOffset, dueOffset: this.#dueOffsets.get(replica) ?? 0 });
  }

  /**
   * Opens or creates the log, or returns null if the partition was removed meanwhile. The directory of an earlier topic with
   * the same name is quarantined, never written to (A25). After a crash the metadata may be older than the disk, so the
   * directory could belong to a later topic instead, and is left alone until the metadata is current.
   */
  async #getOrCreate(hosted: Partition, key: PartitionKey): Promise<PartitionLog | null> {
    const { logManager, logConfig, events } = this.#options;
    try {
      if (logManager.failed.length > 0 && logManager.get(key.topicName, key.partition) === undefined) {
        await this.#untilCurrent(hosted);
        if (hosted.isRemoved || this.#isClosed) return null;
        hosted.failStorage(failureOfDisk(hosted, logManager));
        if (hosted.storageFailure !== null) return null;
      }
      return await logManager.getOrCreate(key, logConfig(key.topicName));
    } catch (error) {
      if (!(error instanceof TopicIdMismatchError)) throw error;
      await this.#untilCurrent(hosted);
      if (hosted.isRemoved || this.#isClosed) return null;
      sometimes('broker: directory of a former topic put aside');
      const former = logManager.get(key.topicName, key.partition);
      const keptAs = former === undefined ? null : await logManager.quarantine(former);
      events.onQuarantined(`${key.topicName}-${key.partition}`, keptAs, error.message);
      return await logManager.getOrCreate(key, logConfig(key.topicName));
    }
  }

  async #untilCurrent(hosted: Partition): Promise<void> {
    while (!this.#isMetadataCurrent && !hosted.isRemoved && !this.#isClosed) {
      sometimes('broker: directory of another topic is left alone until the metadata is current');
      await new Promise<void>((resolve) => this.#waitingForMetadata.push(resolve));
    }
  }

  #wakeWaiting(): void {
    for (const wake of this.#waitingForMetadata.splice(0)) wake();
    for (const { wake } of this.#awaitingElection.values()) wake();
  }

  /**
   * Cleans up once the metadata is current. Logs of partitions that were reassigned while this broker was down are deleted, and
   * any other logs that the metadata does not assign here are quarantined.
   */
  async onMetadataCurrent(): Promise<void> {
    const { logManager, events, isServedElsewhere } = this.#options;
    this.#isMetadataCurrent = true;
    this.#dueOffsets.keepOnly(this.partitions());
    this.#wakeWaiting();
    for (const hosted of this.partitions())
      if (hosted.log !== null && this.#isRotten(hosted, hosted.log)) this.#reconcile(hosted);
    for (const log of [...logManager.logs()]) {
      const { topicName, partition } = partitionOfName(log.name);
      const hosted = this.get(topicName, partition);
      // A log of an earlier topic with this name may remain in a directory that was offline when that topic was deleted.
      if (hosted !== undefined && (hosted.log === null || hosted.log === log)) continue;
      if (hosted === undefined && isServedElsewhere(log.topicId, partition)) {
        this.#enqueue(log.name, () => this.#removeMoved({ topicName, partition }, log));
        continue;
      }
      const keptAs = await logManager.quarantine(log);
      events.onQuarantined(log.name, keptAs, 'the metadata does not assign this partition to this broker');
    }
  }

  /** Deletes the log of a partition that was reassigned away, unless it was assigned back while this was queued. */
  async #removeMoved(name: PartitionName, log: PartitionLog): Promise<void> {
    if (this.#isClosed || this.get(name.topicName, name.partition) !== undefined) return;
    sometimes('broker: replica that moved away while its broker was down is removed');
    this.#options.events.onRemoved(name);
    await this.#removeLog(name, log);
  }

  async #removeLog(name: PartitionName, log: PartitionLog): Promise<void> {
    try {
      await this.#options.logManager.remove(log);
    } catch (error) {
      this.#options.events.onFailure(name, error);
    }
  }

  #enqueue(directory: string, work: () => Promise<void>): void {
    const before = this.#directoryWork.get(directory) ?? Promise.resolve();
    // One request may create or delete a thousand topics, so directory work runs in time slices.
    const free = before.then(() => (this.#slices.isOver ? new Promise<void>(this.#slices.next) : undefined));
    const after = free.then(work).finally(() => {
      if (this.#directoryWork.get(directory) === after) this.#directoryWork.delete(directory);
    });
    this.#directoryWork.set(directory, after);
  }

  /** Moves an open partition into the role that the metadata prescribes. */
  #reconcile(hosted: Partition): void {
    if (hosted.log === null || hosted.storageFailure !== null || hosted.isRemoved || this.#isClosed) return;
    const { state } = hosted.desired;
    if (state.leader >= 0 && this.#hasRottenEpoch(hosted, hosted.log, state)) return;
    if (state.leader === this.#options.nodeId) this.#lead(hosted, hosted.log, state);
    else if (state.leader >= 0) this.#followLeader(hosted, hosted.log, state);
    else this.#leaveRole(hosted, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  /**
   * Detects an epoch in the log that was never assigned, which means a corrupt batch header, as the CRC does not cover the
   * epoch (B3). The replica can then neither lead nor follow, unless no other can lead (`onLastCopy`). The check needs current
   * metadata, because after startup the metadata may be older than the log.
   */
  #hasRottenEpoch(hosted: Partition, log: PartitionLog, { leaderEpoch }: PartitionState): boolean {
    if (!this.#isRotten(hosted, log)) return false;
    this.#leaveRole(hosted, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    this.onCorrupt(hosted, startOfDamagedEpoch(log, leaderEpoch));
    return true;
  }

  #isRotten(hosted: Partition, log: PartitionLog): boolean {
    if (!this.#isMetadataCurrent || hosted.desired.isLost) return false;
    // Only this process can have written in an epoch that it was given after it registered.
    const isFirstTerm =
      hosted.desired.state.leader === this.#options.nodeId && hosted.leaderEpoch > 0 && !this.#haveLed.has(hosted);
    return (log.latestEpoch() ?? -1) > hosted.leaderEpoch - (isFirstTerm ? 1 : 0);
  }

  #lead(hosted: Partition, log: PartitionLog, state: PartitionState): void {
    if (hosted.role.kind === 'leader' && hosted.role.leader.leaderEpoch === state.leaderEpoch) {
      hosted.role.leader.onMetadata(state, this.#options.clock.monotonicMs());
      this.#options.isrMayChange(hosted);
      return;
    }
    if ((log.latestEpoch() ?? -1) >= state.leaderEpoch) {
      sometimes('broker: told to lead in an epoch that its log has reached');
      // The log already has records from this epoch or a later one, so leading in it again could write different ones (A9).
      this.#leaveRole(hosted, ErrorCode.NOT_LEADER_OR_FOLLOWER);
      const text = `elected leader in epoch ${state.leaderEpoch}, but its log has already reached epoch ${log.latestEpoch()}`;
      this.#options.events.onFailure(hosted, new Error(text));
      return;
    }
    this.#beginToLead(hosted, log, state);
  }

  #beginToLead(hosted: Partition, log: PartitionLog, state: PartitionState): void {
    this.#options.unfollow(hosted);
    this.#haveLed.add(hosted);
    const leader = new PartitionLeader({
      nodeId: this.#options.nodeId,
      state,
      log,
      highWatermark: hosted.highWatermark,
      config: {
        minInsyncReplicas: () => this.#options.minInsyncReplicas(hosted.topicName),
        replicaLagTimeMaxMs: this.#options.replicaLagTimeMaxMs,
        broker: (id) => this.#options.broker(id, hosted),
        mayAppend: this.#options.mayAppend,
      },
      nowMs: this.#options.clock.monotonicMs(),
      predecessor: hosted.leader,
      onHighWatermark: () => hosted.notifyHighWatermark(),
      onUnsettled: () => this.#options.isrUnsettled(hosted),
    });
    hosted.changeRole({ kind: 'leader', leader });
    this.#options.onRole(hosted);
    this.#options.events.onBecameLeader(hosted, state);
    leader.takeOver(this.#options.clock.monotonicMs());
    this.#options.isrMayChange(hosted);
  }

  #followLeader(hosted: Partition, log: PartitionLog, state: PartitionState): void {
    if (hosted.role.kind === 'follower') {
      const { leaderEpoch, leader } = hosted.role.follower;
      const isSame = leaderEpoch === state.leaderEpoch && leader === state.leader;
      if (isSame && (!hosted.desired.isLost || hosted.isRefetching)) return;
    }
    this.#options.unfollow(hosted);
    if (hosted.role.kind === 'leader') sometimes('broker: leader becomes a follower');
    if (hosted.role.kind === 'leader') hosted.role.leader.resign();
    if (hosted.desired.isLost && !hosted.isRefetching && !this.#cutDamage(hosted, log)) return;
    const follower = new PartitionFollower({ state, log, highWatermark: hosted.highWatermark });
    hosted.changeRole({ kind: 'follower', follower });
    this.#options.onRole(hosted);
    this.#options.events.onBecameFollower(hosted, state);
    this.#options.follow(hosted, follower);
  }

  #cutDamage(hosted: Partition, log: PartitionLog): boolean {
    try {
      cutDamagedLog(hosted, log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.onStorageFailure(hosted, error);
      return false;
    }
    sometimes('broker: damaged log cut and fetched again');
    this.#options.events.onRefetching(hosted, log.logEndOffset);
    this.#options.directoryMayDiffer(hosted);
    return true;
  }

  #leaveRole(hosted: Partition, error: number): void {
    this.#options.unfollow(hosted);
    if (hosted.role.kind === 'leader') hosted.role.leader.resign(error);
    if (hosted.role.kind === 'none') return;
    hosted.changeRole({ kind: 'none' });
    this.#options.onRole(hosted);
  }
}

function startOfDamagedEpoch(log: PartitionLog, leaderEpoch: number): Offset {
  return log.endOffsetForEpoch(log.latestEpoch() === leaderEpoch ? leaderEpoch - 1 : leaderEpoch).endOffset;
}

function place(index: Map<string, Map<number, Partition>>, topic: string, hosted: Partition): void {
  let ofTopic = index.get(topic);
  if (ofTopic === undefined) index.set(topic, (ofTopic = new Map<number, Partition>()));
  ofTopic.set(hosted.partition, hosted);
}

function displace(index: Map<string, Map<number, Partition>>, topic: string, hosted: Partition): void {
  const ofTopic = index.get(topic);
  if (ofTopic?.get(hosted.partition) !== hosted) return;
  ofTopic.delete(hosted.partition);
  if (ofTopic.size === 0) index.delete(topic);
}

/** Parses `<topic>-<partition>`. The topic name may contain dashes too. */
function partitionOfName(name: string): { topicName: string; partition: number } {
  const dash = name.lastIndexOf('-');
  return { topicName: name.slice(0, dash), partition: Number(name.slice(dash + 1)) };
}
