/**
 * Background and startup maintenance of a log: retention, compaction, repair, and deferred file writes and deletions.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import { compactionBacklog, type CompactionBacklog, type CompactionProgress } from '../compaction/compaction-backlog.ts';
import { compactionRange, dirtySection, type CompactionRange } from '../compaction/compaction-range.ts';
import { compactLog, type CompactionOptions, type CompactionResult } from '../compaction/compaction.ts';
import { StorageError } from '../disk/fs.ts';
import { writeEpochsOfRecords } from '../epochs/leader-epoch-file.ts';
import { findGap, removeGapMarkers, type Gap } from '../files/gap-markers.ts';
import { unmarkRecreated } from '../files/recreated-marker.ts';
import { removeSalvage } from '../files/salvage-files.ts';
import { readCreationTimes } from '../recovery/creation-times.ts';
import { retainLog } from './log-retention.ts';
import { salvageableEndOffset, salvageLog } from './log-salvage.ts';
import type { MaintainedLog } from './maintained-log.ts';
import { isOverdueForCompaction } from './rolling.ts';
import { repairSegment, type RepairResult } from './segment-repair.ts';

export class LogUpkeep {
  readonly #log: MaintainedLog;
  #compacting: Promise<unknown> | null = null;
  #progress: CompactionProgress | null = null;
  #repairing: Promise<unknown> | null = null;

  constructor(log: MaintainedLog) {
    this.#log = log;
  }

  /**
   * Applies retention and expires producers. Segments are renamed to `.deleted` for `removeDueFiles` to remove. May first have
   * to sync the producer snapshot and leader epochs. Rejects with StorageError.
   */
  async retain(nowMs: number, cleanupLimit: Offset, expiryLimit: Offset = Infinity): Promise<{ deletedSegments: number }> {
    const { current } = this.#log;
    const { status } = current;
    let deletedSegments = 0;
    try {
      status.expectOpen();
      deletedSegments = await retainLog(current, { nowMs, cleanupLimit, expiryLimit }, () => status.isOver);
    } catch (error) {
      // Ignore the error if the log has been closed meanwhile, for example because it is being deleted.
      if (status.isClosed) return { deletedSegments };
      throw status.expectStorageError(error);
    }
    if (deletedSegments > 0 && !status.isOver) current.flusher.markDirty(this.#log);
    return { deletedSegments };
  }

  /** The number of `.deleted` files that wait for `removeDueFiles`. */
  get pendingRemovals(): number {
    return this.#log.current.segments.context.directory.pendingRemovals;
  }

  /** Removes files that have been `.deleted` for `file.delete.delay.ms`, off the event loop. Rejects with StorageError. */
  removeDueFiles(nowMs: number): Promise<void> {
    return this.#log.current.segments.context.directory.removeDue(nowMs);
  }

  /** Whether `readCreationTimes` has anything to do. */
  get lacksCreationTimes(): boolean {
    return this.#log.current.segments.all.some(({ isFirstTimestampUnread }) => isFirstTimestampUnread);
  }

  /** Reads the creation times of the segments that were found at startup, from which `max.compaction.lag.ms` counts. */
  async readCreationTimes(): Promise<void> {
    const { segments, status } = this.#log.current;
    try {
      await readCreationTimes(segments, () => status.isOver || status.isClosing);
    } catch (error) {
      // The cleaner's next round retries. The segment may have been deleted during the read.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** Rolls the active segment if its records are due for compaction, which an idle log would otherwise never do. */
  rollIfOverdue(nowMs: number): void {
    const { current } = this.#log;
    const { status, isMoving, isCopying, hasSalvage } = current;
    if (status.isOver || status.isClosing || isMoving || isCopying || hasSalvage || this.#repairing !== null) return;
    try {
      if (isOverdueForCompaction(current, nowMs)) this.#log.roll(current.clock.wallMs());
    } catch (error) {
      // The cleaner's next round retries after a full disk. A failed disk has already gone offline.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** Returns the range that can be compacted now, or null if there is none or the log is not eligible. */
  compactionRange(nowMs: number, cleanupLimit: Offset): CompactionRange | null {
    const { status, isMoving, durable } = this.#log.current;
    if (status.isOver || status.isClosing || isMoving || this.#repairing !== null) return null;
    const stableOffset = this.#log.lastStableOffset(cleanupLimit);
    // Exclude records that a leader change, an abort or a crash could still remove.
    return compactionRange(this.#log.current, nowMs, Math.min(stableOffset, durable.syncedOffset));
  }

  /** Returns null if the log has nothing to compact, or is closed or being moved. */
  compactionBacklog(nowMs: number, cleanupLimit: Offset): CompactionBacklog | null {
    const { current } = this.#log;
    if (current.status.isOver || current.status.isClosing || current.isMoving) return null;
    return compactionBacklog(current, nowMs, this.#log.lastStableOffset(cleanupLimit), this.#progress);
  }

  /** Compacts `range`, unless a compaction or repair is in progress. Rejects with StorageError. */
  async compact(range: CompactionRange, options: CompactionOptions): Promise<CompactionResult> {
    if (this.#repairing !== null || this.#compacting !== null) return { kind: 'interrupted' };
    const { current } = this.#log;
    const { status } = current;
    const shouldContinue = (): boolean => !status.isOver && !status.isClosing && !current.isMoving && options.shouldContinue();
    const section = range.dropBelow === undefined ? dirtySection(current, options.nowMs, range.end) : null;
    this.#progress = section && { section, readBytes: 0 };
    const throttle: CompactionOptions['throttle'] = (bytes, isWanted, busyMs) => {
      if (this.#progress !== null) this.#progress.readBytes += bytes;
      return options.throttle(bytes, isWanted, busyMs);
    };
    const compaction = compactLog(current, range, { ...options, shouldContinue, throttle });
    this.#compacting = compaction.catch(() => undefined);
    try {
      return await compaction;
    } catch (error) {
      throw status.expectStorageError(error);
    } finally {
      this.#compacting = null;
      this.#progress = null;
      // Schedule a sync to save the new indexes. Until they are saved, the next compaction cannot include these segments.
      if (!status.isClosed) current.flusher.markDirty(this.#log);
    }
  }

  /** Whether recovery has set batches aside. Call `salvage` or `discardSalvage` before anything is appended. */
  get hasSalvage(): boolean {
    return this.#log.current.hasSalvage;
  }

  /** Where the log's records would end after `salvage`. Rejects with StorageError. */
  salvageableEndOffset(): Promise<Offset> {
    return salvageableEndOffset(this.#log);
  }

  /**
   * Appends the intact batches that recovery has set aside. `report` gets the result while the salvage files still exist, so that
   * a crash cannot leave a loss unreported. Rejects with StorageError.
   */
  async salvage(
    leaderEpoch: LeaderEpoch,
    { isReplicated = false, report }: { isReplicated?: boolean; report?: (result: RepairResult) => void } = {},
  ): Promise<RepairResult> {
    const { current } = this.#log;
    const { fs } = current.segments.context;
    const salvaging = salvageLog(this.#log, leaderEpoch, isReplicated).then(async (result) => {
      current.gap = findGap(fs.list(this.#log.directory));
      report?.(result);
      await removeSalvage(fs, this.#log.directory);
      return result;
    });
    this.#repairing = salvaging.catch(() => undefined);
    try {
      const result = await salvaging;
      current.hasSalvage = false;
      return result;
    } catch (error) {
      throw current.status.expectStorageError(error);
    } finally {
      this.#repairing = null;
    }
  }

  /**
   * The offset range that covers everything that a salvage had to skip and that another replica may still have. Null if there is
   * none.
   */
  get gap(): Gap | null {
    return this.#log.current.gap;
  }

  /**
   * Clears `gap` and removes its marker files. Call this once the log has been truncated to refetch the gap, or if no other
   * replica is left. Throws StorageError.
   */
  forgetGap(): void {
    const { current } = this.#log;
    if (current.gap === null) return;
    try {
      removeGapMarkers(current.segments.context.directory);
      current.gap = null;
    } catch (error) {
      throw current.status.expectStorageError(error);
    }
  }

  /** Whether the log was started in place of a missing one, and may lack records that this broker acknowledged. */
  get isRecreated(): boolean {
    return this.#log.current.isRecreated;
  }

  /**
   * Clears `isRecreated` and removes its marker file. Call this once no leader election can depend on the records that the
   * missing log had. Throws StorageError.
   */
  forgetRecreation(): void {
    const { current } = this.#log;
    try {
      unmarkRecreated(current.segments.context.directory);
      current.isRecreated = false;
    } catch (error) {
      throw current.status.expectStorageError(error);
    }
  }

  /** Deletes the salvage files because another replica has the records. Rejects with StorageError. */
  async discardSalvage(): Promise<void> {
    const { current } = this.#log;
    try {
      await removeSalvage(current.segments.context.fs, this.#log.directory);
      current.hasSalvage = false;
    } catch (error) {
      throw current.status.expectStorageError(error);
    }
  }

  /**
   * Rewrites the segment that is damaged at `offset`. `announce` gets the result just before the old segment is replaced. Returns
   * null if the repair has to be retried later. Rejects with StorageError.
   */
  async repair(offset: Offset, announce?: (result: RepairResult) => void): Promise<RepairResult | null> {
    const { current } = this.#log;
    const { status, segments } = current;
    if (this.#repairing !== null || this.#compacting !== null || status.isOver || status.isClosing || current.isCopying)
      return null;
    if (offset >= segments.active.baseOffset) this.#log.roll(current.clock.wallMs());
    const repairing = this.#log.flush().then(() => repairSegment(current, offset, announce));
    this.#repairing = repairing.catch(() => undefined);
    try {
      return await repairing;
    } catch (error) {
      if (status.isClosed) return null;
      throw status.expectStorageError(error);
    } finally {
      this.#repairing = null;
      if (!status.isClosed) current.flusher.markDirty(this.#log);
    }
  }

  /** Schedules a sync if `flush.ms` has elapsed. Called periodically in page-cache mode. */
  flushIfDue(monotonicMs: number): void {
    const { commits, flusher } = this.#log.current;
    if (commits.isDue(monotonicMs)) flusher.markDirty(this.#log);
  }

  /** Writes `leader-epoch-checkpoint` if it is out of date. Must precede a recovery point checkpoint that passes new epochs. */
  async writeLeaderEpochs(): Promise<void> {
    const { status, epochs, segments } = this.#log.current;
    if (status.isOver) return;
    try {
      await writeEpochsOfRecords(epochs, segments.context.directory, segments.endOffset);
    } catch (error) {
      // Ignore the error if the log was closed during the write, because its directory may have been renamed.
      if (!status.isClosed) throw error;
    }
  }

  /** Whether `prepareClose` has anything to do. */
  get needsClosePreparation(): boolean {
    const { status, epochs, segments } = this.#log.current;
    if (status.isOver) return false;
    return epochs.needsWrite(segments.endOffset) || segments.active.isInherited || !segments.context.directory.hasDurableListing;
  }

  /**
   * Writes the leader epochs, and syncs a log that is new, recovered or rolled. If the log then stays quiet, closing it
   * needs neither. Rejects with StorageError.
   */
  async prepareClose(): Promise<void> {
    await this.writeLeaderEpochs();
    const { status, segments, flusher } = this.#log.current;
    const { directory } = segments.context;
    const { path } = directory;
    if (!status.isOver && segments.active.isInherited) flusher.markDirty(this.#log);
    if (status.isOver || directory.hasDurableListing) return;
    try {
      await directory.makeListingDurable();
    } catch (error) {
      // Ignore the error if the directory was renamed during the sync, because the log was deleted or moved.
      if (!status.isClosed && directory.path === path) throw error;
    }
  }

  /** Resolves once no compaction or repair is in progress. */
  async settled(): Promise<void> {
    await this.#compacting;
    if (this.#repairing !== null) await this.#repairing;
  }
}
