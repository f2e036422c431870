/**
 * Runs the coordinators of one internal topic on this broker: a shard for each partition that it leads.
 *
 * A shard is born when the broker becomes leader of the partition, loads the partition's log, serves once everything in
 * it is committed, and dies with the leadership: all that waits is then told so by the shard. Its records are appended
 * like any producer's with acks=all. The log is not compacted: when it has grown, the shard's live state is written at its end,
 * and everything before is dropped once that is committed.
 *
 * What a shard decides is its own affair (`@jackdaw/coordinator`): consumer groups and transactions use this.
 */
import { assert, buggify, during, sometimes, type Clock, type Offset, type Scheduler, type Timer } from '@jackdaw/base';
import { maxTickIntervalMs, type CoordinatorRecord, type Now, type OpenRecords } from '@jackdaw/coordinator';
import type { TransactionOfRecord, TransactionPart } from '@jackdaw/coordinator';
import type { PartitionLog } from '@jackdaw/log';
import { ErrorCode, type Codecs } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition } from '../replica/partition.ts';
import { batchesOf, batchFor, replayLog, whenCommitted } from './state-log.ts';

/** The state machine of one partition. Synchronous; time and its log are handed in. */
export interface CoordinatorShard {
  /** A record of the log, in order, before `onLoaded`. */
  replay(key: Uint8Array, value: Uint8Array | null, transaction: TransactionOfRecord | null): void;
  /** A marker among them. */
  replayMarker?(producerId: number, isCommit: boolean): void;
  onLoaded(now: Now): void;
  /** It leads no more: whatever waits has to be answered. */
  onResigned(): void;
  nextDeadlineMs(): number;
  tick(now: Now): void;
  /** Before the outcome of an append is told: time has passed since. */
  passTime(now: Now): void;
  /** The live state as records, from which `replay` makes it again. */
  snapshotRecords(): readonly CoordinatorRecord[];
  /** The part of it that belongs to open transactions, to be written behind the rest. */
  openRecords?(): readonly OpenRecords[];
  /** False while the state may hold what the log has refused. */
  readonly mayBeWrittenAnew: boolean;
}

/** Appends records of a shard as one batch, and tells when they are committed or why they are not. */
export type AppendRecords = (
  records: readonly CoordinatorRecord[],
  onResult: (errorCode: number) => void,
  transaction?: TransactionPart,
) => void;

export interface CoordinatorRuntimeOptions<Shard extends CoordinatorShard> {
  /** The internal topic that has the state. */
  readonly topicName: string;
  readonly createShard: (partition: number, append: AppendRecords, leaderEpoch: number) => Shard;
  readonly clock: Clock;
  /** The wall clock that retention goes by (B19). */
  readonly trustedWallMs: () => number;
  readonly scheduler: Scheduler;
  readonly codecs: Codecs;
  /** Bytes of one read while a partition is loaded. */
  readonly loadReadBytes: number;
  /** Log bytes of one partition past which its live state is written again. */
  readonly maxLogBytes: () => number;
  /** A batch of a partition fails its CRC. */
  readonly onCorrupt: (partition: Partition, offset: Offset) => void;
  readonly onLoaded: (partition: number, records: number, durationMs: number) => void;
  /** A state could not be loaded; it is tried again. */
  readonly onFailure: (partition: number, error: unknown) => void;
}

/** One shard and the leadership that it lives for. */
interface Led<Shard> {
  readonly shard: Shard;
  readonly hosted: Partition;
  leader: PartitionLeader;
  isLoaded: boolean;
  /** When a load that failed is tried again; null while there is nothing to try again. */
  loadAgainAtMs: number | null;
  isTrimming: boolean;
  /** Size of the live state when it was last written whole. */
  lastSnapshotBytes: number;
}

/** What one append brings into the log. */
interface LogEntry {
  readonly records: readonly CoordinatorRecord[];
  readonly transaction?: TransactionPart | undefined;
}

/** The whole live state, in pieces. */
function* entriesOf(shard: CoordinatorShard): Generator<LogEntry, void> {
  for (const records of batchesOf(shard.snapshotRecords())) yield { records };
  for (const { records: all, transaction } of shard.openRecords?.() ?? []) {
    for (const records of batchesOf(all)) yield { records, transaction };
  }
}

/** The shortest time between two ticks, and by how much a deadline may be late. */
const tickMs = 50;
/** How long after a load that failed the next one begins. */
const loadAgainMs = 5_000;
const trimCheckMs = 5_000;
const trimFactor = 4;

export class CoordinatorRuntime<Shard extends CoordinatorShard> {
  readonly #options: CoordinatorRuntimeOptions<Shard>;
  readonly #shards = new Map<number, Led<Shard>>();
  #timer: Timer | null = null;
  /** When the timer fires; infinite while none is set. */
  #tickAtMs = Number.POSITIVE_INFINITY;
  #allTickedMs = 0;
  #nextTrimCheckMs = 0;

  constructor(options: CoordinatorRuntimeOptions<Shard>) {
    this.#options = options;
  }

  /** The shard of a partition that this broker leads, loaded or not. */
  shardAt(partition: number): Shard | undefined {
    return this.#shards.get(partition)?.shard;
  }

  /** The log of a partition that this broker leads. */
  logAt(partition: number): PartitionLog | null {
    return this.#shards.get(partition)?.hosted.log ?? null;
  }

  *shards(): Iterable<Shard> {
    for (const { shard } of this.#shards.values()) yield shard;
  }

  *loadedShards(): Iterable<Shard> {
    for (const { shard, isLoaded } of this.#shards.values()) if (isLoaded) yield shard;
  }

  /** In which role the partition of a shard is led; null for a shard that is over. */
  leaderOf(shard: Shard): PartitionLeader | null {
    for (const one of this.#shards.values()) if (one.shard === shard) return one.leader;
    return null;
  }

  /** The time for a call to a shard. The call may set a deadline, so a tick follows. */
  now(): Now {
    this.#tickWithin(tickMs);
    return this.#now();
  }

  #now(): Now {
    const { clock, trustedWallMs } = this.#options;
    return { nowMs: clock.monotonicMs(), wallMs: clock.wallMs(), trustedWallMs: trustedWallMs() };
  }

  /** A partition of any topic has another role on this broker. */
  onRole(hosted: Partition): void {
    if (hosted.topicName !== this.#options.topicName) return;
    const current = this.#shards.get(hosted.partition);
    if (current?.isLoaded === true && hosted.leader?.continues(current.leader) === true) {
      // Only the epoch is another: the state is that of the log still, and what waits to be committed goes on waiting.
      sometimes('broker: coordinator goes on in the next epoch of its partition');
      current.leader = hosted.leader;
      return;
    }
    if (current !== undefined && current.leader !== hosted.leader) {
      this.#shards.delete(hosted.partition);
      current.shard.onResigned();
    }
    if (hosted.leader !== null && this.#shards.get(hosted.partition) === undefined) this.#lead(hosted, hosted.leader);
  }

  close(): void {
    this.#timer?.cancel();
    for (const { shard } of this.#shards.values()) shard.onResigned();
    this.#shards.clear();
  }

  #lead(hosted: Partition, leader: PartitionLeader): void {
    const led: Led<Shard> = {
      shard: this.#options.createShard(
        hosted.partition,
        (records, onResult, transaction) => this.#append(led, { records, transaction }, onResult),
        leader.leaderEpoch,
      ),
      hosted,
      leader,
      isLoaded: false,
      loadAgainAtMs: null,
      isTrimming: false,
      lastSnapshotBytes: 0,
    };
    this.#shards.set(hosted.partition, led);
    this.#tickWithin(tickMs);
    this.#load(led).catch((error: unknown) => {
      this.#options.onFailure(hosted.partition, error);
      led.loadAgainAtMs = this.#options.clock.monotonicMs() + loadAgainMs;
    });
  }

  /** What could not be read, or made sense of, has cost this shard its state: another begins from the start of the log. */
  #loadAgain(failed: Led<Shard>): void {
    this.#shards.delete(failed.hosted.partition);
    failed.shard.onResigned();
    this.#lead(failed.hosted, failed.leader);
  }

  /** Reads the whole log, then waits until all of it is committed: only then may answers depend on it (A10, D2). */
  async #load(loading: Led<Shard>): Promise<void> {
    const { clock, scheduler, codecs, loadReadBytes: maxBytes, onCorrupt, onLoaded } = this.#options;
    const startedMs = clock.monotonicMs();
    const { hosted, leader, shard } = loading;
    if (hosted.log === null) return;
    const records = await replayLog(hosted.log, {
      ...{ endOffset: leader.leaderEpochStartOffset, maxBytes, codecs },
      replay: (key, value, transaction) => shard.replay(key, value, transaction),
      replayMarker: (producerId, isCommit) => shard.replayMarker?.(producerId, isCommit),
      isWanted: () => this.#isCurrent(loading),
      onCorrupt: (offset) => onCorrupt(hosted, offset),
      pause: () => new Promise<void>((resolve) => scheduler.defer(resolve)),
    });
    if (records === null) return;
    if (!leader.isHighWatermarkReady) sometimes('broker: loaded groups wait for the high watermark');
    await whenCommitted(hosted, leader);
    if (!this.#isCurrent(loading)) sometimes('broker: groups given up while they were loaded');
    if (!this.#isCurrent(loading)) return;
    loading.isLoaded = true;
    shard.onLoaded(this.now());
    onLoaded(hosted.partition, records, clock.monotonicMs() - startedMs);
  }

  #isCurrent(led: Led<Shard>): boolean {
    return this.#shards.get(led.hosted.partition) === led && led.hosted.leader === led.leader;
  }

  #append(to: Led<Shard>, entry: LogEntry, onResult: (errorCode: number) => void): void {
    const { leader } = to;
    if (!this.#isCurrent(to)) return onResult(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const refusal = leader.checkAppend(-1);
    if (refusal !== ErrorCode.NONE) sometimes('broker: group record refused because the ISR is too small');
    if (refusal !== ErrorCode.NONE) return onResult(refusal);
    const written = this.#write(to, entry);
    if (written.error !== ErrorCode.NONE) return onResult(written.error);
    leader.whenCommitted(written.endOffset, (errorCode) => {
      to.shard.passTime(this.now());
      onResult(errorCode);
    });
  }

  /** Appends one batch. Returns the log's new end, or the error for which nothing was appended. */
  #write({ hosted, leader }: Led<Shard>, { records, transaction }: LogEntry): { error: number; endOffset: Offset } {
    const batch = batchFor(records, this.#options.clock.wallMs(), transaction);
    const transactionVersion = transaction?.marker?.transactionVersion ?? 0;
    const result = hosted.append(leader, batch, { origin: 'coordinator', transactionVersion });
    assert(result.kind !== 'duplicate', 'records of a coordinator have no sequence numbers');
    if (result.kind === 'appended') return { error: ErrorCode.NONE, endOffset: result.lastOffset + 1 };
    return { error: result.error, endOffset: -1 };
  }

  /** A broker that leads no shard has no timer. */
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
    // Shards that only have to hear that the broker is alive hear it together, which takes one wake-up.
    const isForAll = now.nowMs - this.#allTickedMs >= maxTickIntervalMs - tickMs;
    if (isForAll) this.#allTickedMs = now.nowMs;
    let nextMs = this.#allTickedMs + maxTickIntervalMs;
    for (const each of this.#shards.values()) {
      if (each.isLoaded && (isForAll || each.shard.nextDeadlineMs() <= now.nowMs)) each.shard.tick(now);
      if (each.loadAgainAtMs !== null && each.loadAgainAtMs <= now.nowMs && this.#isCurrent(each)) this.#loadAgain(each);
      if (each.isLoaded) nextMs = Math.min(nextMs, each.shard.nextDeadlineMs());
    }
    this.#tickWithin(Math.min(maxTickIntervalMs, Math.max(tickMs, nextMs - now.nowMs)));
    if (now.nowMs < this.#nextTrimCheckMs && !buggify('broker: size of a coordinator log looked at early')) return;
    this.#nextTrimCheckMs = now.nowMs + trimCheckMs;
    for (const led of this.#shards.values()) if (led.isLoaded && !led.isTrimming) this.#maybeTrim(led);
  }

  /** Bounds the log: when it is several times the live state, the state is written again and the rest dropped. */
  #maybeTrim(led: Led<Shard>): void {
    const log = led.hosted.log;
    if (log === null) return;
    const isLarge = log.sizeBytes >= Math.max(this.#options.maxLogBytes(), trimFactor * led.lastSnapshotBytes);
    if (!isLarge && !buggify('broker: log of groups written anew early')) return;
    if (led.leader.checkAppend(-1) !== ErrorCode.NONE || !led.shard.mayBeWrittenAnew) return;
    const startOffset = log.logEndOffset;
    const sizeBefore = log.sizeBytes;
    let endOffset = startOffset;
    for (const entry of entriesOf(led.shard)) {
      const written = this.#write(led, entry);
      if (written.error !== ErrorCode.NONE) return;
      ({ endOffset } = written);
    }
    led.lastSnapshotBytes = Math.max(0, log.sizeBytes - sizeBefore);
    led.isTrimming = true;
    led.leader.whenCommitted(endOffset, (error) => {
      led.isTrimming = false;
      if (error !== ErrorCode.NONE) return;
      sometimes('broker: log of groups written anew');
      led.hosted.deleteBefore(led.leader, startOffset);
    });
  }
}
