/**
 * One partition replica on this broker: its log, its role, and who waits for it.
 *
 * The replica manager gives it roles as the metadata says. Whoever appends or reads names the role in which it has found the
 * partition: a role object lives for one leader epoch and is never reused, so what comes under an earlier one is refused.
 */
import { assert, sometimes, type Clock, type LeaderEpoch, type NodeId, type Offset } from '@jackdaw/base';
import { StorageError, type AppendResult, type LeaderAppendOptions, type PartitionLog } from '@jackdaw/log';
import { ErrorCode } from '@jackdaw/protocol';
import type { DeliveryEnds } from '../rpc/push-codec.ts';
import { DelayedEnd, type DelayedEndOptions } from './delayed-end.ts';
import type { PartitionFollower, PartitionLeader, PartitionState } from '@jackdaw/replication';

export type Role =
  | { readonly kind: 'leader'; readonly leader: PartitionLeader }
  | { readonly kind: 'follower'; readonly follower: PartitionFollower }
  /** No leader is elected, or the log is not open yet or offline. */
  | { readonly kind: 'none' };

/** What the metadata wants of this replica. */
export interface DesiredPartition {
  readonly state: PartitionState;
  /** The leader was elected uncleanly: truncating below the high watermark is then expected (A6). */
  readonly isRecovering: boolean;
  /** The controller has noted this replica as lost: its log is damaged and must be fetched again (B3). */
  readonly isLost: boolean;
  /** Nobody else may be elected without losing committed records, whoever comes back: alone in the ISR, with an empty ELR. */
  readonly isOnlyCandidate: boolean;
  /** Where the controller believes this replica's log to be. */
  readonly directoryId: string | null;
}

/** Told when something appended, or one end of what may be read moved, or the role changed. */
export interface PartitionListener {
  onAppended?(partition: Partition): void;
  onHighWatermark?(partition: Partition): void;
  onLogStart?(partition: Partition): void;
  onRoleChanged?(partition: Partition): void;
}

/** Who holds the partition, and hears of what its log has lost. */
export interface PartitionHost {
  readonly clock: Clock;
  /** A batch at or after the offset fails its CRC. */
  onCorrupt(partition: Partition, offset: Offset): void;
  onStorageFailure(partition: Partition, error: Error): void;
}

export type AppendOptions = Omit<LeaderAppendOptions, 'leaderEpoch' | 'nowMs'>;

export class Partition {
  readonly topicName: string;
  readonly topicId: string;
  readonly partition: number;
  readonly #host: PartitionHost;
  readonly #listeners = new Set<PartitionListener>();
  #log: PartitionLog | null = null;
  #role: Role = { kind: 'none' };
  #desired: DesiredPartition;
  #isRemoved = false;
  #leaderEndOffset: Offset = 0;
  #storageFailure: Error | null = null;
  #damagedFrom: Offset | null = null;
  #isRefetching = false;
  #lastKnownHighWatermark: Offset = 0;
  /** Null where records are delivered at once. */
  #delayedEnd: DelayedEnd | null = null;
  /** The log's end when its leader last had no delay: consumers may have seen all before it. −1: not since the start. */
  #undelayedEnd: Offset = -1;
  /** What the leader has last said of its delay, which it may have before this broker knows. */
  #toldEnds: DeliveryEnds | null = null;

  constructor(key: { topicName: string; topicId: string; partition: number }, desired: DesiredPartition, host: PartitionHost) {
    this.topicName = key.topicName;
    this.topicId = key.topicId;
    this.partition = key.partition;
    this.#desired = desired;
    this.#host = host;
  }

  get name(): string {
    return `${this.topicName}-${this.partition}`;
  }

  /** Null until it is open. */
  get log(): PartitionLog | null {
    return this.#log;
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

  /** Where the records end that consumers may read; null while that is not known. */
  get readableEnd(): Offset | null {
    return this.readableUpTo(this.highWatermark);
  }

  /** The same for a high watermark that the caller has seen. */
  readableUpTo(highWatermark: Offset): Offset | null {
    if (this.#delayedEnd === null) return highWatermark;
    const { offset } = this.#delayedEnd;
    return offset === null ? null : Math.min(highWatermark, offset);
  }

  /** What a leader tells its followers; null where records are delivered at once. */
  get deliveryEnds(): DeliveryEnds | null {
    return this.#delayedEnd?.ends ?? null;
  }

  /** What a follower answers. */
  get storedDueOffset(): Offset {
    return this.#delayedEnd?.storedDueOffset ?? 0;
  }

  /** End of the leader's log as it last said, on a follower; for the lag. −1 until it has answered after a cut. */
  get leaderEndOffset(): Offset {
    return this.#leaderEndOffset;
  }

  /** True from the moment the metadata no longer wants this replica here. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Set when the log could not be opened or failed: the Kafka error for every request until the broker restarts. */
  get storageFailure(): Error | null {
    return this.#storageFailure;
  }

  /** The lowest offset from which the log on disk is known to be damaged; null while it is not. */
  get damagedFrom(): Offset | null {
    return this.#damagedFrom;
  }

  /** The damage was cut off and the controller still calls this replica lost. */
  get isRefetching(): boolean {
    return this.#isRefetching;
  }

  // Records -----------------------------------------------------------------------------------------------------

  /** Appends valid batches as the leader; they are committed when `leader.whenReplicated` or `whenCommitted` says so. */
  append(leader: PartitionLeader, batches: Uint8Array, options: AppendOptions = {}): AppendResult {
    const log = this.#log;
    if (log === null || this.leader !== leader) {
      return { kind: 'error', error: ErrorCode.NOT_LEADER_OR_FOLLOWER, message: `${this.name} is led in another epoch` };
    }
    const { clock } = this.#host;
    const result = log.appendAsLeader(batches, { ...options, leaderEpoch: leader.leaderEpoch, nowMs: clock.wallMs() });
    if (result.kind === 'appended') this.#onAppended(leader);
    return result;
  }

  /** Appends what another cluster's leader has given its offsets. Throws what the log throws. */
  appendCopied(leader: PartitionLeader, batches: Uint8Array): void {
    const log = this.#log;
    assert(log !== null && this.leader === leader, 'only who leads the copy appends to it');
    try {
      log.appendAsFollower(batches, { isForReaders: true });
    } catch (error) {
      if (error instanceof StorageError && log.isOffline) this.#host.onStorageFailure(this, error);
      throw error;
    }
    this.#onAppended(leader);
  }

  #onAppended(leader: PartitionLeader): void {
    leader.onLocalProgress(this.#host.clock.monotonicMs());
    for (const listener of this.#listeners) listener.onAppended?.(this);
  }

  /** Deletes the records before `offset`, which must not be above the high watermark; an error code. */
  deleteBefore(leader: PartitionLeader, offset: Offset): number {
    const log = this.#log;
    if (log === null || this.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = log.advanceLogStartOffset(offset, leader.highWatermark);
    if (error === ErrorCode.NONE) for (const listener of this.#listeners) listener.onLogStart?.(this);
    return error;
  }

  /**
   * Reads in the role in which the caller has found the partition, and gives the result of `read` or an error code. A read that
   * waits for the disk may outlive the role: what it brings is not ours to serve then (A20).
   */
  read<T extends object>(
    role: PartitionLeader | PartitionFollower,
    read: (log: PartitionLog) => T | Promise<T>,
  ): T | number | Promise<T | number> {
    const log = this.#log;
    if (log === null || !this.isIn(role)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const fail = (error: unknown): number => this.#readFailure(role, error);
    try {
      const result = read(log);
      if (!(result instanceof Promise)) return result;
      return result.then((late) => {
        if (this.isIn(role)) return late;
        sometimes('broker: read for a consumer came after the end of the role');
        return ErrorCode.NOT_LEADER_OR_FOLLOWER;
      }, fail);
    } catch (error) {
      return fail(error);
    }
  }

  /** Whether the role is the one that it has now. */
  isIn(role: PartitionLeader | PartitionFollower): boolean {
    return this.leader === role || this.follower === role;
  }

  /**
   * What a failed read means for a request: an error of this partition. Files that are gone because the topic was deleted
   * meanwhile are a lost role and no fault; everything else takes the partition out of service, as a failed append does (B9).
   */
  #readFailure(role: PartitionLeader | PartitionFollower, error: unknown): number {
    if (!(error instanceof StorageError)) throw error;
    if (!this.isIn(role)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    // Damage is for another replica to repair; where it is, a search does not say, so all is fetched again (B3).
    if (error.kind === 'corrupt') this.#host.onCorrupt(this, this.#log?.logStartOffset ?? 0);
    else this.#host.onStorageFailure(this, error);
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }

  // What its host and its leader say ------------------------------------------------------------------------------

  /** The log is open; `highWatermark` is that of the checkpoint. */
  open(log: PartitionLog, highWatermark: Offset): void {
    this.#log = log;
    this.#lastKnownHighWatermark = highWatermark;
  }

  /** The metadata's newest word. */
  want(desired: DesiredPartition): void {
    this.#desired = desired;
    if (!desired.isLost) this.#isRefetching = false;
  }

  /** From now on consumers get records when they are so old; 0: at once. What could be read stays readable. */
  delayDelivery(delayMs: number, options: DelayedEndOptions): void {
    const before = this.#delayedEnd;
    if (before !== null && delayMs > 0) return before.setDelay(delayMs);
    if (before === null && delayMs === 0) return;
    before?.close();
    this.#delayedEnd = null;
    if (delayMs > 0) this.#beginDelay(delayMs, options);
    else sometimes('broker: delay of a partition taken away');
    this.notifyHighWatermark();
  }

  #beginDelay(delayMs: number, options: DelayedEndOptions): void {
    const delayed = new DelayedEnd(this, options);
    const { highWatermark, leader } = this;
    this.#noteUndelayed();
    if (this.#undelayedEnd >= 0) {
      delayed.learn({ dueOffset: this.#undelayedEnd, visibleOffset: Math.min(highWatermark, this.#undelayedEnd) });
    }
    if (this.#toldEnds !== null) delayed.learn(this.#toldEnds);
    this.#delayedEnd = delayed;
    delayed.setDelay(delayMs);
    delayed.onRole(leader?.isHighWatermarkReady === true ? highWatermark : undefined);
  }

  #noteUndelayed(): void {
    if (this.leader !== null && this.#delayedEnd === null) this.#undelayedEnd = this.#log?.logEndOffset ?? -1;
  }

  /** With each push of the leader, after its batches; null: it has no delay. */
  onLeaderDelivery(ends: DeliveryEnds | null): void {
    this.#toldEnds = ends;
    if (ends === null) this.#undelayedEnd = this.#log?.logEndOffset ?? -1;
    this.#delayedEnd?.learn(ends ?? { dueOffset: this.#undelayedEnd, visibleOffset: this.highWatermark });
  }

  /** The log has lost its end. */
  onTruncated(): void {
    this.#toldEnds = null;
    this.#undelayedEnd = Math.min(this.#undelayedEnd, this.#log?.logEndOffset ?? -1);
    this.#delayedEnd?.onTruncated();
  }

  remove(): void {
    this.#isRemoved = true;
    this.#delayedEnd?.close();
  }

  changeRole(role: Role): void {
    this.#lastKnownHighWatermark = this.highWatermark;
    this.#noteUndelayed();
    this.#role = role;
    this.#delayedEnd?.onRole();
    for (const listener of [...this.#listeners]) listener.onRoleChanged?.(this);
  }

  /** Null: it may be tried again. */
  failStorage(error: Error | null): void {
    this.#storageFailure = error;
  }

  /** Whether that is lower than what was known before. */
  noteDamage(offset: Offset): boolean {
    if (offset >= (this.#damagedFrom ?? Number.POSITIVE_INFINITY)) return false;
    this.#damagedFrom = offset;
    return true;
  }

  /** The damage at that offset is repaired. */
  forgetDamage(offset: Offset): void {
    if (this.#damagedFrom === offset) this.#damagedFrom = null;
  }

  /** The damage was cut off: the rest comes from the leader again. */
  fetchAgain(): void {
    this.#damagedFrom = null;
    this.#isRefetching = true;
    this.#leaderEndOffset = -1;
    this.onTruncated();
  }

  onLeaderEnd(logEndOffset: Offset): void {
    this.#leaderEndOffset = logEndOffset;
  }

  listen(listener: PartitionListener): void {
    this.#listeners.add(listener);
  }

  unlisten(listener: PartitionListener): void {
    this.#listeners.delete(listener);
  }

  notifyHighWatermark(): void {
    this.#delayedEnd?.onHighWatermark();
    for (const listener of this.#listeners) listener.onHighWatermark?.(this);
  }
}
