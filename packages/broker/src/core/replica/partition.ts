/**
 * One partition replica on this broker: its log, its role and its listeners.
 *
 * The replica manager assigns roles from the metadata. Callers pass the role object that they looked up when they append or
 * read. A role object lives for one leader epoch and is never reused, so an operation under a stale role is rejected.
 */
import { assert, YoungSet, type Clock, type LeaderEpoch, type NodeId, type Offset } from '@jackdaw/base';
import { StorageError, type AppendResult, type LeaderAppendOptions, type PartitionLog } from '@jackdaw/log';
import { ErrorCode } from '@jackdaw/protocol';
import type { GapGuard } from './gap-guard.ts';
import { IdleReaders } from './idle-readers.ts';
import type { LogStartCheck } from './log-start-check.ts';
import type { PartitionFollower, PartitionLeader, PartitionState } from '@jackdaw/replication';
import { PartitionBounds } from './partition-bounds.ts';
import { PartitionReader } from './partition-reader.ts';
import type { RemoteLog } from './remote-log.ts';
import { fullVisibility, type Visibility } from './visibility.ts';
import { WriteGate } from './write-gate.ts';

export type Role =
  | { readonly kind: 'leader'; readonly leader: PartitionLeader }
  | { readonly kind: 'follower'; readonly follower: PartitionFollower }
  /** There is no leader, or the log is not open yet or is offline. */
  | { readonly kind: 'none' };

/** The state that the metadata prescribes for this replica. */
export interface DesiredPartition {
  readonly state: PartitionState;
  /** True after an unclean election, when truncation below the high watermark is expected (A6). */
  readonly isRecovering: boolean;
  /** True if the controller has marked this replica as lost. Its log is corrupt and must be refetched (B3). */
  readonly isLost: boolean;
  /** True if this replica is alone in the ISR and the ELR is empty, so electing any other would lose committed records. */
  readonly isOnlyCandidate: boolean;
  /** True if the controller counts on this replica to have every committed record, although it is not in the ISR. */
  readonly isInElr?: boolean;
  /** The partition's eligible leader replicas (ELR): those that have every committed record although they are not in the ISR. */
  readonly elr?: readonly NodeId[];
  /** The log directory that the controller has recorded for this replica. */
  readonly directoryId: string | null;
  /** That directory's path, if it is no longer in `log.dirs`. */
  readonly unconfiguredPath?: string | null;
  /** True while the metadata lacks this process's registration, and so cannot tell what has become of the directory. */
  readonly isBeforeRegistration?: boolean;
}

/** Notified of appends, of changes to the high watermark or log start offset, and of role changes. */
export interface PartitionListener {
  onAppended?(partition: Partition, sizeBytes: number): void;
  onHighWatermark?(partition: Partition): void;
  onLogStart?(partition: Partition): void;
  onRoleChanged?(partition: Partition): void;
}

/** The partition's owner, which is notified of corruption and storage failures. */
export interface PartitionHost {
  readonly clock: Clock;
  /** The time at which a batch counts as having arrived. By default, that is the wall-clock time. */
  arrivalTimeMs?(): number;
  /** By default, consumers see every committed record. */
  newVisibility?(partition: Partition): Visibility;
  /** Called after each append as the leader. */
  onWrite?(partition: Partition): void;
  /** Called when a batch at or after the offset fails its CRC check. */
  onCorrupt(partition: Partition, offset: Offset): void;
  onStorageFailure(partition: Partition, error: Error): void;
}

/** The state of idempotent and transactional producers in a partition. */
export type ProducerState = Pick<
  PartitionLog,
  'producerIds' | 'activeProducer' | 'transactionalProducers' | 'hasProducer' | 'hasOpenTransaction' | 'beginVerification'
>;

export type AppendOptions = Omit<LeaderAppendOptions, 'leaderEpoch' | 'nowMs'>;

export class Partition {
  readonly topicName: string;
  readonly topicId: string;
  readonly partition: number;
  /** Set while the log has a gap from a salvage that another replica may be able to fill. */
  gapGuard: GapGuard | null = null;
  /**
   * Set while this replica leads with a log start offset that comes from its own checkpoint, and that no follower has confirmed.
   */
  startCheck: LogStartCheck | null = null;
  /** Null unless the topic is tiered. The replica manager sets and clears it, and the leader's tier task replaces it. */
  remote: RemoteLog | null = null;
  /** No compaction that starts now may use records from this offset on. The backup lowers it while it uploads the log. */
  compactionLimit: Offset = Infinity;
  /** The epoch of the newest election of another replica. This one appends nothing in an earlier epoch. */
  minLeaderEpoch: LeaderEpoch = -1;
  /** The end of the last batch that this replica appended for a producer with `acks=0` or `acks=1`. */
  acksOneEndOffset: Offset = 0;
  readonly bounds = new PartitionBounds(this);
  readonly reader = new PartitionReader(this);
  /** They are activated when the high watermark, the log start offset or the role changes. */
  readonly idleReaders = new IdleReaders();
  readonly visibility: Visibility;
  readonly #host: PartitionHost;
  readonly #listeners = new YoungSet<PartitionListener>();
  #log: PartitionLog | null = null;
  #role: Role = { kind: 'none' };
  #desired: DesiredPartition;
  #isRemoved = false;
  #leaderEndOffset: Offset = 0;
  #storageFailure: Error | null = null;
  #damagedFrom: Offset | null = null;
  #isRefetching = false;
  #lastKnownHighWatermark: Offset = 0;
  #hasReplicated = false;
  /** Closed while `#holdCount` is positive. A hold comes from a follower's fetch, or from the broker's stop. */
  readonly #gate = new WriteGate();
  #holdCount = 0;

  constructor(key: { topicName: string; topicId: string; partition: number }, desired: DesiredPartition, host: PartitionHost) {
    this.topicName = key.topicName;
    this.topicId = key.topicId;
    this.partition = key.partition;
    this.#desired = desired;
    this.#host = host;
    this.visibility = host.newVisibility?.(this) ?? fullVisibility;
  }

  get name(): string {
    return `${this.topicName}-${this.partition}`;
  }

  /** Null until the log is open. Only `replica/` and `storage/` use it; other code uses `bounds`, `reader` and `producers`. */
  get log(): PartitionLog | null {
    return this.#log;
  }

  get isOpen(): boolean {
    return this.#log !== null;
  }

  get role(): Role {
    return this.#role;
  }

  get leader(): PartitionLeader | null {
    return this.#role.kind === 'leader' ? this.#role.leader : null;
  }

  get follower(): PartitionFollower | null {
    return this.#role.kind === 'follower' ? this.#role.follower : null;
  }

  get desired(): DesiredPartition {
    return this.#desired;
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#desired.state.leaderEpoch;
  }

  get leaderId(): NodeId {
    return this.#desired.state.leader;
  }

  get highWatermark(): Offset {
    if (this.#role.kind === 'leader') return this.#role.leader.highWatermark;
    if (this.#role.kind === 'follower') return this.#role.follower.highWatermark;
    return this.#lastKnownHighWatermark;
  }

  /** False until a leader has sent data or the high watermark has advanced. Until then, the offsets come from checkpoints. */
  get hasReplicated(): boolean {
    return this.#hasReplicated;
  }

  /** Null until the log is open. */
  get producers(): ProducerState | null {
    return this.#log;
  }

  /** The size of the local log, or null until it is open. */
  get size(): { readonly sizeBytes: number; readonly segmentCount: number } | null {
    return this.#log;
  }

  /**
   * On a follower, the leader's last reported log end offset. After a truncation for corruption, it is −1 until the next
   * report.
   */
  get leaderEndOffset(): Offset {
    return this.#leaderEndOffset;
  }

  /** True once the metadata no longer assigns this replica to this broker. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Set if the log failed or could not be opened. Requests then get KAFKA_STORAGE_ERROR. */
  get storageFailure(): Error | null {
    return this.#storageFailure;
  }

  /** The lowest offset at which the log is known to be corrupt, or null. */
  get damagedFrom(): Offset | null {
    return this.#damagedFrom;
  }

  /** True if recovery found that the log had lost durable records. */
  get wasDamagedAtStartup(): boolean {
    const recovery = this.#log?.recovery;
    return recovery !== undefined && (recovery.lostDurableRecords || recovery.wasCutInTheMiddle);
  }

  /** True after the corrupt part was truncated, while the controller still marks this replica as lost. */
  get isRefetching(): boolean {
    return this.#isRefetching;
  }

  // Records -----------------------------------------------------------------------------------------------------

  /** Appends validated batches as the leader. Use `leader.whenReplicated` or `whenCommitted` to wait for them to commit. */
  append(leader: PartitionLeader, batches: Uint8Array, options: AppendOptions = {}): AppendResult {
    const log = this.#log;
    if (log === null || this.leader !== leader) {
      return { kind: 'error', error: ErrorCode.NOT_LEADER_OR_FOLLOWER, message: `the leader epoch of ${this.name} has changed` };
    }
    const nowMs = this.#host.arrivalTimeMs?.() ?? this.#host.clock.wallMs();
    const result = log.appendAsLeader(batches, { leaderEpoch: leader.leaderEpoch, nowMs, ...options });
    if (result.kind === 'appended') this.#onAppended(leader, batches.length);
    return result;
  }

  /** Appends batches as the leader, keeping the offsets that they already have. Propagates the log's errors. */
  appendWithOffsets(leader: PartitionLeader, batches: Uint8Array): void {
    const log = this.#log;
    assert(log !== null && this.leader === leader, 'only the current leader appends');
    try {
      log.appendAsFollower(batches, { isForReaders: true });
    } catch (error) {
      if (error instanceof StorageError && log.isOffline) this.#host.onStorageFailure(this, error);
      throw error;
    }
    this.#onAppended(leader, batches.length);
  }

  #onAppended(leader: PartitionLeader, sizeBytes: number): void {
    this.#host.onWrite?.(this);
    leader.onLocalProgress(this.#host.clock.monotonicMs());
    for (const listener of this.#listeners) listener.onAppended?.(this, sizeBytes);
  }

  /** A promise for the end of all calls of `holdWrites`, or null if there are none. */
  get whenHoldEnds(): Promise<void> | null {
    return this.#gate.whenOpen;
  }

  /** Holds the writes that would not wait for a follower, until the returned function is called. It must be called only once. */
  holdWrites(): () => void {
    this.#holdCount++;
    this.#gate.close();
    return () => {
      if (--this.#holdCount === 0) this.#gate.open();
    };
  }

  /**
   * Deletes the records before `offset`. Returns OFFSET_OUT_OF_RANGE if it is above the cleanup limit. In a tiered topic, the log
   * start offset advances later, once the store has it.
   */
  deleteBefore(leader: PartitionLeader, offset: Offset): ErrorCode {
    if (this.remote === null) return this.deleteLocalBefore(leader, offset);
    if (this.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (offset > this.bounds.cleanupLimit) return ErrorCode.OFFSET_OUT_OF_RANGE;
    this.remote.deleteBefore(offset);
    return ErrorCode.NONE;
  }

  /** Removes the records before `offset` from the disks of all replicas. In a tiered topic, the tier must account for them. */
  deleteLocalBefore(leader: PartitionLeader, offset: Offset): ErrorCode {
    const log = this.#log;
    if (log === null || this.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = log.advanceLogStartOffset(offset, this.bounds.cleanupLimit);
    if (error === ErrorCode.NONE) this.notifyLogStart();
    return error;
  }

  /** Whether `role` is the partition's current role. */
  hasRole(role: PartitionLeader | PartitionFollower): boolean {
    return this.leader === role || this.follower === role;
  }

  /** Reports a corrupt batch at or after the offset, so that it is repaired (B3). */
  onCorrupt(offset: Offset): void {
    this.#host.onCorrupt(this, offset);
  }

  /** Reports a failed read. Anything but corruption takes the partition offline, as a failed append does (B9). */
  onReadFailure(error: StorageError): void {
    // Without an offset, the whole log is refetched (B3).
    if (error.kind === 'corrupt') this.#host.onCorrupt(this, this.bounds.localLogStartOffset);
    else this.#host.onStorageFailure(this, error);
  }

  // Updates from the replica manager and the leader -----------------------------------------------------------

  /** Attaches the opened log. `highWatermark` comes from the checkpoint. */
  open(log: PartitionLog, highWatermark: Offset): void {
    this.#log = log;
    this.#lastKnownHighWatermark = highWatermark;
  }

  /** Stores the latest desired state from the metadata. */
  setDesired(desired: DesiredPartition): void {
    this.#desired = desired;
    if (!desired.isLost) this.#isRefetching = false;
  }

  remove(): void {
    this.#isRemoved = true;
    this.visibility.close();
  }

  changeRole(role: Role): void {
    this.#lastKnownHighWatermark = this.highWatermark;
    this.visibility.beforeRoleChange();
    this.#role = role;
    this.visibility.afterRoleChange();
    for (const listener of [...this.#listeners]) listener.onRoleChanged?.(this);
    this.idleReaders.activateAll();
  }

  /** Records a storage failure. Null clears it, so that opening the log can be retried. */
  failStorage(error: Error | null): void {
    this.#storageFailure = error;
  }

  /** Records corruption at `offset`. Returns true if that is lower than any offset known before. */
  markCorrupt(offset: Offset): boolean {
    if (offset >= (this.#damagedFrom ?? Number.POSITIVE_INFINITY)) return false;
    this.#damagedFrom = offset;
    return true;
  }

  /** Clears the corruption mark after the batch at `offset` was repaired. */
  clearCorrupt(offset: Offset): void {
    if (this.#damagedFrom === offset) this.#damagedFrom = null;
  }

  /** Called after the corrupt part was truncated, so that it is refetched from the leader. */
  startRefetch(): void {
    this.#damagedFrom = null;
    this.#isRefetching = true;
    this.#leaderEndOffset = -1;
    this.visibility.onTruncated();
  }

  onLeaderEnd(logEndOffset: Offset): void {
    this.#leaderEndOffset = logEndOffset;
    this.#hasReplicated = true;
    this.startCheck = null;
  }

  listen(listener: PartitionListener): void {
    this.#listeners.add(listener);
  }

  unlisten(listener: PartitionListener): void {
    this.#listeners.delete(listener);
  }

  notifyLogStart(): void {
    for (const listener of this.#listeners) listener.onLogStart?.(this);
    this.idleReaders.activateAll();
  }

  notifyHighWatermark(): void {
    this.#hasReplicated = true;
    this.visibility.onHighWatermark();
    for (const listener of this.#listeners) listener.onHighWatermark?.(this);
    this.idleReaders.activateAll();
  }
}
