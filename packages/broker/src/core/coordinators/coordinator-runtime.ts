/**
 * Runs the coordinator for one internal topic on this broker, with one shard per partition that the broker leads.
 *
 * A shard is created when the broker becomes the partition's leader. It replays the log and starts serving once the whole log
 * is committed. When leadership is lost, the shard fails its pending requests and is discarded. Its records are appended like a
 * producer's with acks=all. The log is not compacted: once it has grown, a snapshot of the shard's state is appended, and
 * everything before the snapshot is deleted when it commits.
 *
 * The shards' logic is in `@jackdaw/coordinator`. The group and transaction coordinators use this runtime.
 */
import {
  assert,
  buggify,
  during,
  rethrowIfAssertion,
  Slices,
  sometimes,
  type Clock,
  type Offset,
  type Scheduler,
  type Timer,
} from '@jackdaw/base';
import { maxTickIntervalMs, type CoordinatorRecord, type Now, type SnapshotPart } from '@jackdaw/coordinator';
import type { TransactionOfRecord, TransactionPart } from '@jackdaw/coordinator';
import { ErrorCode, type Codecs } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition, ProducerState } from '../replica/partition.ts';
import { appendLossMarker, batchesOf, batchFor, replayLog, whenCommitted } from './state-log.ts';

/** The synchronous state machine of one partition. The runtime supplies the time and the log. */
export interface CoordinatorShard {
  /** Applies one record from the log. Called in log order, before `onLoaded`. */
  replay(key: Uint8Array, value: Uint8Array | null, transaction: TransactionOfRecord | null): void;
  /** Applies a transaction marker from the log. */
  replayMarker?(producerId: number, isCommit: boolean): void;
  /**
   * Called during replay at each position where the log has lost records, or may have: after a salvage, a repair or an unclean
   * election.
   */
  replayLoss?(): void;
  onLoaded(now: Now): void;
  /** Called when leadership is lost. The shard must complete all pending requests. */
  onResigned(): void;
  nextDeadlineMs(): number;
  tick(now: Now): void;
  /** Updates the shard's time. Called before the result of an append is delivered. */
  passTime(now: Now): void;
  /** Returns the current state as records from which `replay` can rebuild it. */
  snapshotRecords(): readonly CoordinatorRecord[];
  /**
   * Like `snapshotRecords`, but yields the state in parts, between which the shard may serve requests. Preferred if the shard has
   * it.
   */
  snapshotParts?(maxBytes: number): Iterable<SnapshotPart>;
  /** Whether the shard has long work to do, such as expiry. */
  readonly hasTasks?: boolean;
  /** Does a small part of the shard's background work (see `hasTasks`). Returns false if the rest must wait for a later tick. */
  continueTasks?(now: Now): boolean;
  /** False while the state may include changes that the log rejected, so no snapshot may be taken. */
  readonly canSnapshot: boolean;
}

/** Appends a shard's records as one batch. `onResult` is called when they commit or fail. */
export type AppendRecords = (
  records: readonly CoordinatorRecord[],
  onResult: (errorCode: ErrorCode) => void,
  transaction?: TransactionPart,
) => void;

export interface CoordinatorRuntimeOptions<Shard extends CoordinatorShard> {
  /** The internal topic that stores the state. */
  readonly topicName: string;
  readonly createShard: (partition: number, append: AppendRecords, leaderEpoch: number) => Shard;
  readonly clock: Clock;
  /** The wall clock used for retention, which is protected against clock jumps (B19). */
  readonly trustedWallMs: () => number;
  readonly scheduler: Scheduler;
  readonly codecs: Codecs;
  /** The largest read while loading a partition. */
  readonly loadReadBytes: number;
  /** The log size at which a partition's state is snapshotted. */
  readonly maxLogBytes: () => number;
  /** Called when a partition has been loaded, with the number of records replayed and the time that it took. */
  readonly onLoaded: (partition: number, records: number, durationMs: number) => void;
  /** Called when a partition cannot be read or decoded. The load is retried. */
  readonly onFailure: (partition: number, error: unknown) => void;
}

/** A shard and the partition leadership that it is tied to. */
interface ActiveShard<Shard> {
  readonly shard: Shard;
  readonly replica: Partition;
  leader: PartitionLeader;
  isLoaded: boolean;
  /** True after an unclean election, until the log has been marked as possibly incomplete. */
  isLossUnmarked: boolean;
  /** When to retry a failed load, or null if no retry is pending. */
  retryLoadAtMs: number | null;
  isTrimming: boolean;
  /** The size of the most recent snapshot. */
  lastSnapshotBytes: number;
}

/** The contents of one append. */
interface LogEntry {
  readonly records: readonly CoordinatorRecord[];
  readonly transaction?: TransactionPart | undefined;
}

/** Yields a part of a snapshot, one batch at a time. */
function* entriesOf(part: SnapshotPart): Generator<LogEntry, void> {
  for (const records of batchesOf(part.records)) yield { records };
  for (const { records: all, transaction } of part.open) {
    for (const records of batchesOf(all)) yield { records, transaction };
  }
}

/** The minimum interval between ticks, and so the longest that a deadline can be late. */
const tickMs = 50;
/** The backoff before retrying a failed load. */
const loadRetryMs = 5_000;
const trimCheckMs = 5_000;
const trimFactor = 4;
/** The size of one part of a snapshot: about 2,000 records, which take one time slice to encode. */
const snapshotPartBytes = 192 * 1024;
/** Caps the size of one read during loading, because all shards may load at once and each holds one read in memory. */
const maxLoadReadBytes = 1024 * 1024;

export class CoordinatorRuntime<Shard extends CoordinatorShard> {
  readonly #options: CoordinatorRuntimeOptions<Shard>;
  readonly #shards = new Map<number, ActiveShard<Shard>>();
  #timer: Timer | null = null;
  /** When the timer fires, or infinity if none is set. */
  #tickAtMs = Number.POSITIVE_INFINITY;
  #allTickedMs = 0;
  #nextTrimCheckMs = 0;
  #isRunningTasks = false;

  constructor(options: CoordinatorRuntimeOptions<Shard>) {
    this.#options = options;
  }

  /** Returns the shard of a partition that this broker leads, even if it is still loading. */
  shardAt(partition: number): Shard | undefined {
    return this.#shards.get(partition)?.shard;
  }

  isLoaded(partition: number): boolean {
    return this.#shards.get(partition)?.isLoaded === true;
  }

  /** Returns the partition's producer state, or null unless this broker leads it. */
  producersAt(partition: number): ProducerState | null {
    return this.#shards.get(partition)?.replica.producers ?? null;
  }

  *shards(): Iterable<Shard> {
    for (const { shard } of this.#shards.values()) yield shard;
  }

  *loadedShards(): Iterable<Shard> {
    for (const { shard, isLoaded } of this.#shards.values()) if (isLoaded) yield shard;
  }

  /** Returns the leader state of the shard's partition, or null if the shard has resigned. */
  leaderOf(shard: Shard): PartitionLeader | null {
    for (const one of this.#shards.values()) if (one.shard === shard) return one.leader;
    return null;
  }

  /** Returns the time to pass to a shard. It also schedules a tick, because the call may set a deadline. */
  now(): Now {
    this.#tickWithin(tickMs);
    return this.#now();
  }

  #now(): Now {
    const { clock, trustedWallMs } = this.#options;
    return { nowMs: clock.monotonicMs(), wallMs: clock.wallMs(), trustedWallMs: trustedWallMs() };
  }

  /** Called when this broker's role changes for any partition. */
  onRole(replica: Partition): void {
    if (replica.topicName !== this.#options.topicName) return;
    const current = this.#shards.get(replica.partition);
    if (current?.isLoaded === true && replica.leader?.continues(current.leader) === true) {
      // Only the leader epoch changed. The state still matches the log, and pending appends keep waiting.
      sometimes('broker: coordinator goes on in the next epoch of its partition');
      current.leader = replica.leader;
      return;
    }
    if (current !== undefined && current.leader !== replica.leader) {
      this.#shards.delete(replica.partition);
      current.shard.onResigned();
    }
    if (replica.leader === null || this.#shards.has(replica.partition)) return;
    // After an unclean election, mark the log as possibly incomplete, unless this is the only replica. A sole replica is elected
    // uncleanly if any log on its broker is damaged, and the salvage has already marked the records that this log really lost.
    const { isRecovering, state } = replica.desired;
    this.#becomeLeader(replica, replica.leader, isRecovering && state.replicas.length > 1);
  }

  close(): void {
    this.#timer?.cancel();
    for (const { shard } of this.#shards.values()) shard.onResigned();
    this.#shards.clear();
  }

  #becomeLeader(replica: Partition, leader: PartitionLeader, isLossUnmarked: boolean): void {
    assert(!this.#shards.has(replica.partition), 'a partition has one shard at a time', replica.partition);
    const active: ActiveShard<Shard> = {
      shard: this.#options.createShard(
        replica.partition,
        (records, onResult, transaction) => this.#append(active, { records, transaction }, onResult),
        leader.leaderEpoch,
      ),
      replica,
      leader,
      isLoaded: false,
      isLossUnmarked,
      retryLoadAtMs: null,
      isTrimming: false,
      lastSnapshotBytes: 0,
    };
    this.#shards.set(replica.partition, active);
    this.#tickWithin(tickMs);
    this.#load(active).catch((error: unknown) => {
      rethrowIfAssertion(error);
      this.#options.onFailure(replica.partition, error);
      active.retryLoadAtMs = this.#options.clock.monotonicMs() + loadRetryMs;
    });
  }

  /** Discards a shard whose load failed, and starts a new one from the beginning of the log. */
  #retryLoad(failed: ActiveShard<Shard>): void {
    this.#shards.delete(failed.replica.partition);
    failed.shard.onResigned();
    this.#becomeLeader(failed.replica, failed.leader, failed.isLossUnmarked);
  }

  /** Replays the log, then waits until all of it is committed. Only then may responses depend on it (A10, D2). */
  async #load(loading: ActiveShard<Shard>): Promise<void> {
    const { clock, codecs, loadReadBytes, onLoaded } = this.#options;
    const startedMs = clock.monotonicMs();
    const { replica, leader, shard } = loading;
    if (loading.isLossUnmarked && shard.replayLoss !== undefined) {
      // Let the replica manager finish the role change first.
      await Promise.resolve();
      if (!this.#isCurrent(loading)) return;
      appendLossMarker(replica, leader);
      loading.isLossUnmarked = false;
    }
    const records = await replayLog(replica, leader, {
      endOffset: shard.replayLoss === undefined ? leader.leaderEpochStartOffset : replica.bounds.logEndOffset,
      maxBytes: Math.min(loadReadBytes, maxLoadReadBytes),
      codecs,
      replay: (key, value, transaction) => shard.replay(key, value, transaction),
      replayMarker: (producerId, isCommit) => shard.replayMarker?.(producerId, isCommit),
      replayLoss: () => shard.replayLoss?.(),
      shouldContinue: () => this.#isCurrent(loading),
      slices: new Slices('coordinator load', this.#options, { isUrgent: true, owner: this.#options.topicName }),
    });
    if (records === null) return;
    if (!leader.isHighWatermarkReady) sometimes('broker: loaded groups wait for the high watermark');
    await whenCommitted(replica, leader);
    if (!this.#isCurrent(loading)) sometimes('broker: groups given up while they were loaded');
    if (!this.#isCurrent(loading)) return;
    loading.isLoaded = true;
    shard.onLoaded(this.now());
    onLoaded(replica.partition, records, clock.monotonicMs() - startedMs);
  }

  #isCurrent(active: ActiveShard<Shard>): boolean {
    return this.#shards.get(active.replica.partition) === active && active.replica.leader === active.leader;
  }

  #append(to: ActiveShard<Shard>, entry: LogEntry, onResult: (errorCode: ErrorCode) => void): void {
    const { leader } = to;
    if (!this.#isCurrent(to)) return onResult(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const appendError = leader.checkAppend(-1);
    if (appendError !== ErrorCode.NONE) sometimes('broker: coordinator append rejected under min ISR');
    if (appendError !== ErrorCode.NONE) return onResult(appendError);
    const written = this.#write(to, entry);
    if (written.error !== ErrorCode.NONE) return onResult(written.error);
    leader.whenCommitted(written.endOffset, (errorCode) => {
      to.shard.passTime(this.now());
      onResult(errorCode);
    });
  }

  /** Appends one batch. Returns the new log end offset, or an error if nothing was appended. */
  #write({ replica, leader }: ActiveShard<Shard>, { records, transaction }: LogEntry): { error: ErrorCode; endOffset: Offset } {
    const batch = batchFor(records, this.#options.clock.wallMs(), transaction);
    const transactionVersion = transaction?.marker?.transactionVersion ?? 0;
    const result = replica.append(leader, batch, { origin: 'coordinator', transactionVersion });
    assert(result.kind !== 'duplicate', 'records of a coordinator have no sequence numbers');
    if (result.kind === 'appended') return { error: ErrorCode.NONE, endOffset: result.lastOffset + 1 };
    return { error: result.error, endOffset: -1 };
  }

  /** Schedules a tick within `delayMs`. No timer runs while the broker has no shards. */
  #tickWithin(delayMs: number): void {
    const atMs = this.#options.clock.monotonicMs() + delayMs;
    if (this.#tickAtMs <= atMs || this.#shards.size === 0) return;
    this.#tickAtMs = atMs;
    this.#timer?.cancel();
    this.#timer = this.#options.scheduler.setTimer(delayMs, () => during('coordinator tick', () => this.#tick()));
  }

  #tick(): void {
    this.#tickAtMs = Number.POSITIVE_INFINITY;
    const now = this.#now();
    // Shards without a due deadline get their periodic tick all at the same time, so that it costs a single wake-up.
    const isForAll = now.nowMs - this.#allTickedMs >= maxTickIntervalMs - tickMs;
    if (isForAll) this.#allTickedMs = now.nowMs;
    let nextMs = this.#allTickedMs + maxTickIntervalMs;
    for (const each of this.#shards.values()) {
      if (each.isLoaded && (isForAll || each.shard.nextDeadlineMs() <= now.nowMs)) each.shard.tick(now);
      if (each.retryLoadAtMs !== null && each.retryLoadAtMs <= now.nowMs && this.#isCurrent(each)) this.#retryLoad(each);
      if (each.isLoaded) nextMs = Math.min(nextMs, each.shard.nextDeadlineMs());
    }
    this.#tickWithin(Math.min(maxTickIntervalMs, Math.max(tickMs, nextMs - now.nowMs)));
    if (!this.#isRunningTasks) void this.#runTasks();
    if (now.nowMs < this.#nextTrimCheckMs && !buggify('broker: coordinator log size checked early')) return;
    this.#nextTrimCheckMs = now.nowMs + trimCheckMs;
    for (const active of this.#shards.values()) if (active.isLoaded && !active.isTrimming) this.#maybeTrim(active);
  }

  /** Runs the shards' background tasks round-robin, until all are done or waiting. */
  async #runTasks(): Promise<void> {
    this.#isRunningTasks = true;
    let slices: Slices | null = null;
    for (let canContinue = true; canContinue;) {
      canContinue = false;
      for (const shard of this.loadedShards()) {
        if (shard.hasTasks !== true) continue;
        slices ??= new Slices('coordinator tasks', this.#options);
        if (slices.isOver) await new Promise<void>(slices.next);
        if (shard.continueTasks?.(this.now()) === true) canContinue = true;
      }
    }
    this.#isRunningTasks = false;
  }

  /** Bounds the log. When it is several times the size of the state, appends a snapshot and deletes everything before it. */
  #maybeTrim(active: ActiveShard<Shard>): void {
    const { size } = active.replica;
    if (size === null) return;
    const isLarge = size.sizeBytes >= Math.max(this.#options.maxLogBytes(), trimFactor * active.lastSnapshotBytes);
    if (!isLarge && !buggify('broker: coordinator snapshot taken early')) return;
    if (active.leader.checkAppend(-1) !== ErrorCode.NONE || !active.shard.canSnapshot) return;
    active.isTrimming = true;
    void this.#trim(active).finally(() => (active.isTrimming = false));
  }

  /**
   * Appends a snapshot of the shard, each part once the previous one is committed, and then deletes the log before it. If the
   * snapshot is abandoned, nothing is deleted, and a later check starts a new one.
   */
  async #trim(active: ActiveShard<Shard>): Promise<void> {
    const { replica, shard } = active;
    const slices = new Slices('coordinator snapshot', this.#options);
    const startOffset = replica.bounds.logEndOffset;
    const partBytes = buggify('broker: coordinator snapshot in small parts') ? 1 : snapshotPartBytes;
    const parts = partsOf(shard, partBytes);
    let snapshotBytes = 0;
    for (;;) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (!this.#isCurrent(active) || active.leader.checkAppend(-1) !== ErrorCode.NONE || !shard.canSnapshot) return;
      const part = parts.next();
      if (part.done === true) break;
      const sizeBefore = replica.size?.sizeBytes ?? 0;
      for (const entry of entriesOf(part.value)) if (this.#write(active, entry).error !== ErrorCode.NONE) return;
      snapshotBytes += Math.max(0, (replica.size?.sizeBytes ?? 0) - sizeBefore);
      const error = await new Promise<ErrorCode>((resolve) => active.leader.whenCommitted(replica.bounds.logEndOffset, resolve));
      if (error !== ErrorCode.NONE) return;
    }
    active.lastSnapshotBytes = snapshotBytes;
    sometimes('broker: coordinator log trimmed after a snapshot');
    replica.deleteBefore(active.leader, startOffset);
  }
}

function* partsOf(shard: CoordinatorShard, maxBytes: number): Generator<SnapshotPart, void> {
  yield* shard.snapshotParts?.(maxBytes) ?? [{ records: shard.snapshotRecords(), open: [] }];
}
