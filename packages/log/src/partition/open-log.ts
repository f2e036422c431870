/**
 * The state of a log that is open in one directory, divided among objects that each have one concern.
 *
 * The other modules in this folder each declare an interface for the parts that they need. `PartitionLog` is the public API,
 * and switches to a new `OpenLog` when the log moves. Any of this state can change across an `await`, so asynchronous code must
 * recheck `segments.truncations` afterwards.
 */

import type { Clock, Offset } from '@jackdaw/base';
import type { Codecs } from '@jackdaw/protocol';
import { basename } from 'node:path';
import { loadArrivalTimes } from '../arrivals/arrival-times-file.ts';
import type { ArrivalTimes } from '../arrivals/arrival-times.ts';
import { StorageError } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { Gap } from '../files/gap-markers.ts';
import { PartitionDirectory } from '../files/partition-directory.ts';
import { DurableEnd } from '../flush/durable-end.ts';
import { GroupCommit } from '../flush/group-commit.ts';
import type { SharedFlusher } from '../flush/log-flusher.ts';
import { LogStatus } from '../flush/log-status.ts';
import { saveForClose } from '../flush/log-sync.ts';
import { RecoveryPoint } from '../flush/recovery-point.ts';
import { StartCheckpoint } from '../flush/start-checkpoint.ts';
import type { JournalTail } from '../journal/sync-journal.ts';
import type { LogConfig } from '../log-config.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import { SnapshotSchedule } from '../producers/snapshot-schedule.ts';
import { ReadEnds } from '../reading/read-ends.ts';
import { TailCache } from '../reading/tail-cache.ts';
import { loadLog, type LoadedLog } from '../recovery/log-loader.ts';
import type { RecoveryReport } from '../recovery/recovery-report.ts';
import { rewriteUnsynced } from '../recovery/rewrite-unsynced.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { LockstepCopy } from './lockstep-copy.ts';
import type { PartitionLogOptions } from './partition-log-options.ts';
import { SmallRolls } from './small-rolls.ts';

export class OpenLog {
  /** `<topic>-<partition>`. */
  readonly name: string;
  readonly topicId: string;
  readonly clock: Clock;
  readonly codecs: Codecs | null;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
  readonly arrivals: ArrivalTimes;
  readonly snapshotSchedule: SnapshotSchedule;
  readonly smallRolls: SmallRolls;
  readonly durable: DurableEnd;
  readonly recoveryPoint: RecoveryPoint;
  readonly startCheckpoint: StartCheckpoint;
  readonly status: LogStatus;
  readonly commits: GroupCommit;
  /** The flusher shared by all logs in the log directory. */
  readonly flusher: SharedFlusher;
  readonly expectRoom: (bytes: number, isUpkeep?: boolean) => void;
  readonly isDiskStalled: () => boolean;
  readonly lowerHighWatermark: (limit: Offset) => void;
  readonly lowerCompactedOffset: (limit: Offset) => void;
  readonly readEnds = new ReadEnds();
  /** The checkpointed recovery point at the time this log was opened. */
  readonly recoveryPointAtOpen: Offset;
  /**
   * The leader epoch of the last recovered batch, if neither an earlier batch nor the epoch file confirms it. See `LoadedLog`.
   */
  readonly unconfirmedEpoch: LoadedLog['unconfirmedEpoch'];
  readonly unconfirmedRaises: LoadedLog['unconfirmedRaises'];
  /** True while the log's directory has the marker file for a log that was recreated empty (see `files/recreated-marker.ts`). */
  isRecreated: boolean;
  /** True if recovery left salvage files in the log's directory. */
  hasSalvage: boolean;
  /**
   * The offset range that was skipped when records were salvaged from a damaged log, and has not been refetched yet. Null if
   * there is none.
   */
  gap: Gap | null;
  config: LogConfig;
  tail: TailCache;
  /**
   * While the log is in the final phase of moving to another log directory, the new copy that mirrors every change. Otherwise
   * null.
   */
  copy: LockstepCopy | null = null;
  /**
   * True while the log is moving to another log directory. Compaction is paused, because it could remove a tombstone that the new
   * copy has not received.
   */
  isMoving = false;
  /**
   * True while the log is being copied to another log directory. Segment repairs wait until the copying has finished, or has
   * stopped at the corrupt batch.
   */
  isCopying = false;
  readonly #maxUnindexedBytes: number;

  constructor(options: PartitionLogOptions, loaded: LoadedLog, arrivals: ArrivalTimes) {
    const { segments, epochs, producers, report } = loaded;
    const { endOffset, context } = segments;
    this.name = options.name;
    this.topicId = options.topicId;
    this.clock = options.clock;
    this.codecs = options.codecs ?? null;
    this.config = options.config;
    this.#maxUnindexedBytes = options.maxUnindexedBytes ?? 0;
    this.recoveryPointAtOpen = options.recoveryPoint;
    this.unconfirmedEpoch = loaded.unconfirmedEpoch;
    this.unconfirmedRaises = loaded.unconfirmedRaises;
    this.isRecreated = loaded.isRecreated;
    this.hasSalvage = loaded.hasSalvage;
    this.gap = loaded.gap;
    this.segments = segments;
    this.epochs = epochs;
    this.producers = producers;
    this.arrivals = arrivals;
    this.snapshotSchedule = new SnapshotSchedule(segments, producers);
    this.smallRolls = options.smallRolls ?? new SmallRolls(options.clock, () => segments.count);
    this.tail = new TailCache(options.tailCache);
    const durable = new DurableEnd(segments, report.wasUnclean ? Math.min(options.recoveryPoint, endOffset) : endOffset);
    this.durable = durable;
    this.recoveryPoint = new RecoveryPoint({
      segments,
      epochs,
      durable,
      checkpointed: options.recoveryPoint,
      persist: (recoveryPoint) => options.persistRecoveryPoint?.(recoveryPoint),
    });
    this.startCheckpoint = new StartCheckpoint({
      segments,
      durable,
      checkpointed: options.logStartOffset,
      persist: (startOffset) => options.persistLogStart?.(startOffset),
      request: () => options.requestStartCheckpoint?.(),
    });
    this.status = new LogStatus({
      name: options.name,
      directory: context.directory,
      onFailure: (error) => options.onFailure?.(error),
      onFull: () => options.onFull?.(),
    });
    this.flusher = options.flusher;
    this.lowerHighWatermark = (limit) => options.lowerHighWatermark?.(limit);
    this.lowerCompactedOffset = (limit) => {
      options.lowerCompactedOffset?.(limit);
      segments.compactedOffset = Math.min(segments.compactedOffset, limit);
    };
    this.commits = new GroupCommit(this, options.onSynced);
    this.isDiskStalled = () => options.isDiskStalled?.() === true;
    this.expectRoom = (bytes, isUpkeep = false) => options.expectRoom?.(bytes, isUpkeep);
  }

  /** The log start offset that is guaranteed after a crash. Deleted records below it cannot reappear. */
  get durableStartOffset(): Offset {
    const { offset } = this.startCheckpoint;
    return this.copy === null ? offset : this.copy.durableStart(offset);
  }

  /** Records below this offset survive a power loss. In page-cache mode, it is simply the log end offset. */
  get durableOffset(): Offset {
    const offset = this.config.flushMode === 'pageCache' ? this.segments.endOffset : this.durable.offset;
    return this.copy === null ? offset : this.copy.durableBelow(offset);
  }

  /** Returns the unsynced tail for the journal, or null if it is too large or the log cannot be journaled now. */
  journalTail(maxBytes: number): JournalTail | null {
    const { name, topicId } = this;
    if (this.commits.isPaused || this.status.isOffline || this.status.isClosing || this.config.flushMode !== 'durable')
      return null;
    // The journal has no arrival times.
    if (this.arrivals.isDirty) return null;
    // The temporary copy made while moving a log has a different directory name, so journal replay would not find it.
    if (basename(this.segments.context.directory.path) !== name) return null;
    const tail = this.durable.unsyncedTail(maxBytes);
    return tail === null ? null : { name, topicId, ...tail };
  }

  updateConfig(config: LogConfig): void {
    this.config = config;
    this.segments.context.indexIntervalBytes = config.indexIntervalBytes;
  }

  /** Flushes the log and saves its indexes, epochs and producer state. Rejects with StorageError. */
  async save(): Promise<void> {
    try {
      await this.commits.flush();
      // A sync of a recovered log may be in progress although all its records are durable. Closing relies on its result.
      await this.commits.settled();
      this.status.expectOnline();
      if (!this.status.isClosed) await saveForClose(this, this.#maxUnindexedBytes);
    } catch (error) {
      // The log may have been closed and its directory renamed during the write.
      if (!this.status.isClosed) throw error;
    }
  }

  /** Closes the files and frees the cache without saving anything. */
  release(): void {
    this.status.onClosed();
    this.tail.clear();
    this.producers.release();
    this.segments.truncations++;
    for (const segment of this.segments.all) segment.close();
  }

  // Moving ------------------------------------------------------------------------------------------------------

  /**
   * Renames the directory without syncing. Returns false if an epoch checkpoint is being written or, on Windows, if any file in
   * it is open. Rejects with StorageError.
   */
  async tryRename(path: string): Promise<boolean> {
    const { commits, epochs, segments } = this;
    await epochs.writing;
    await commits.pause();
    try {
      if (epochs.writing !== null) return false;
      for (const segment of segments.all) segment.closeIfUnpinned();
      segments.context.directory.rename(path);
      return true;
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'held') return false;
      throw error;
    } finally {
      commits.resume();
    }
  }

  /** Takes over the in-memory state of `former`, which has the same records and must not be used afterwards. */
  takeOver(former: OpenLog): void {
    former.copy = null;
    former.segments.truncations++;
    this.segments.truncations += former.segments.truncations;
    this.segments.compactedOffset = former.segments.compactedOffset;
    this.segments.hasUnconfirmedCompaction = former.segments.hasUnconfirmedCompaction;
    this.config = former.config;
    this.producers.adopt(former.producers);
    this.arrivals.adopt(former.arrivals.marks);
    [this.tail, former.tail] = [former.tail, this.tail];
  }
}

export interface OpenedLog {
  readonly log: OpenLog;
  readonly report: RecoveryReport;
  /** True if some sealed segments have rebuilt indexes that still need to be saved, or the arrival times were repaired. */
  readonly isUnsaved: boolean;
}

/** Opens or creates the log in its directory, recovering it first when the last stop was not clean. Rejects with StorageError. */
export async function openLog(options: PartitionLogOptions): Promise<OpenedLog> {
  const { fs, clock, config, openSegments, hadCleanShutdown, recoveryPoint, logStartOffset, onDamage, journaled } = options;
  fs.makeDirectory(options.directory);
  const directory = new PartitionDirectory(fs, options.directory, options.isNew);
  const arrivals = loadArrivalTimes(directory, options.onDamagedFile);
  const loaded = await loadLog({
    clock,
    config: { mayHaveGaps: options.mayHaveGaps ?? false },
    hadCleanShutdown,
    recoveryPoint,
    logStartOffset,
    onDamage,
    journaled,
    isLogStartIdentified: options.isLogStartIdentified ?? true,
    hadOlderWriter: options.hadOlderWriter ?? false,
    highWatermark: config.flushMode === 'durable' ? (options.highWatermark ?? 0) : 0,
    isDurableOffsetUnknown:
      !hadCleanShutdown &&
      ((config.flushMode === 'durable' ? options.isHighWatermarkCorrupt : options.isRecoveryPointCorrupt) ?? false),
    context: {
      fs,
      directory,
      openSegments,
      indexIntervalBytes: config.indexIntervalBytes,
      onDamagedFile: options.onDamagedFile,
      onCorrupt: options.onCorrupt,
    },
    producerExpirationMs: options.maxProducerIdExpirationMs,
    producerMemory: options.producerMemory ?? null,
  });
  const { segments, report } = loaded;
  segments.compactedOffset = options.compactedOffset ?? 0;
  segments.hasUnconfirmedCompaction = segments.compactedOffset > 0;
  const log = new OpenLog(options, loaded, arrivals);
  // If recovery lost records, they may be refetched from a replica that has not compacted them. Compaction must then start over.
  const hasShrunk = report.lostDurableRecords || report.wasCutInTheMiddle || segments.endOffset < segments.compactedOffset;
  try {
    if (hasShrunk) log.lowerCompactedOffset(0);
    const evidence = { recoveryPoint, rewriteOffset: options.rewriteOffset ?? 0 };
    if (report.wasUnclean) report.rewrittenBytes = await rewriteUnsynced(log, evidence);
  } catch (error) {
    log.release();
    throw error;
  }
  // A clean shutdown has synced the active segment and its name, so the first append can use the journal. Otherwise a restarted
  // broker would have to sync every log before it could acknowledge anything.
  const isUnchanged = !report.wasUnclean && !hasShrunk && report.truncatedBytes === 0 && report.deletedSegments === 0;
  if (isUnchanged && options.hadOlderWriter !== true && segments.active.sizeBytes > 0 && segments.endOffset === recoveryPoint)
    log.durable.onSynced(log.durable.beginSync());
  const isUnsaved = arrivals.isDirty || segments.all.some((segment) => !segment.isActive && segment.hasUnsavedIndexes);
  return { log, report, isUnsaved };
}
