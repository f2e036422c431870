/**
 * Opens a log: finds its segments, recovers any unsynced data, and builds the in-memory state.
 *
 * After a clean shutdown, only the end of the last segment is read. Otherwise the segments from the recovery point onward are
 * scanned with CRC checks, and the log is truncated at the first invalid batch (B2, B3). If that batch is corrupt rather than
 * torn, the truncated data is kept for salvage (`files/salvage-files.ts`). The scan also rebuilds indexes, epochs, producer
 * state and aborted transactions (B4–B6). Loading throws only if the disk fails, never because of the state that a crash left.
 *
 * Invalid bytes count as a torn write only if nothing shows that they were synced: no checkpoint, no clean shutdown marker and no
 * size file (`synced-segments.ts`). If the checkpoint that would show it is corrupt, the intact batches after them are kept.
 *
 * State is never rebuilt past damage. If the rebuild of epochs, producer state or aborted transactions meets a damaged batch in
 * an earlier segment, the scan starts at that segment instead.
 */

import { expectDefined, sometimes } from '@jackdaw/base';
import type { BytePosition, Clock, LeaderEpoch, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch } from '@jackdaw/protocol';
import { dirname, join } from 'node:path';
import { BatchChain, type BatchLocation, type EpochRaise } from './batch-chain.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import { isTornBatch } from '../segment/damage-search.ts';
import { firstDamagedOffset } from '../segment/first-damage.ts';
import { hasValidBatch } from '../segment/next-batch.ts';
import { saveOffsetIndex } from '../segment/saved-offset-indexes.ts';
import { AbortedTransactionLoader } from './aborted-transactions.ts';
import {
  findEmptiedSegments,
  findResizedSegments,
  finishDeletions,
  forgetSizes,
  recreateFirstSegment,
  recreateMissingSegments,
} from './missing-segments.ts';
import { restoreSegmentNames } from './misnamed-segments.ts';
import { saveTransactionIndex } from '../segment/saved-transactions.ts';
import { readSyncedOffset, salvagePath, saveSegmentEnd, saveSyncedOffset } from '../files/salvage-files.ts';
import {
  deletedSuffix,
  logStartOffsetFile,
  logSuffix,
  leaderEpochFile,
  offsetOfFileName,
  salvageSuffix,
  segmentFileName,
  segmentSuffixes,
  timeIndexSuffix,
  transactionIndexSuffix,
} from '../files/file-names.ts';
import type { DamagedFile } from '../files/damaged-file.ts';
import { findGap, type Gap } from '../files/gap-markers.ts';
import { isMarkedRecreated } from '../files/recreated-marker.ts';
import { isTransientError } from '../disk/fs.ts';
import type { JournaledRange } from '../journal/found-journal.ts';
import { LeaderEpochCache, type EpochEntry } from '../epochs/leader-epoch-cache.ts';
import type { LogConfig } from '../log-config.ts';
import type { RecoveryReport } from './recovery-report.ts';
import { epochsFit, rebuildEpochs } from './epochs-in-batches.ts';
import { readLeaderEpochs } from '../epochs/leader-epoch-file.ts';
import type { ProducerMemory } from '../producers/producer-memory.ts';
import { ProducerState } from '../producers/producer-state.ts';
import { readIntactBatches } from '../segment/intact-batches.ts';
import { Segment, type SegmentContext } from '../segment/segment.ts';
import { SegmentIndexes } from '../segment/segment-indexes.ts';
import { SegmentList } from '../segment/segment-list.ts';
import { estimateCreationTimes } from './creation-times.ts';
import { isTransitional, recoverInterruptedSwaps } from './swap-recovery.ts';
import { baseOffsetsIn, endOfIntactBatches, endOfSyncedSegments, newestSnapshotOffset } from './synced-segments.ts';
import { keepRemains } from './unsynced-remains.ts';

export interface LoadOptions {
  clock: Clock;
  context: SegmentContext;
  config: LogConfig;
  hadCleanShutdown: boolean;
  /** True if Kafka or an older release may have deleted segments without moving the first segment's marker. */
  hadOlderWriter: boolean;
  /** The checkpointed recovery point. */
  recoveryPoint: Offset;
  /** The checkpointed high watermark. Every record below it was durable, in the log's files or in the journal. */
  highWatermark: Offset;
  /** True if the checkpoint that shows which records were durable is corrupt, so that any of them may have been. */
  isDurableOffsetUnknown: boolean;
  /** The checkpointed log start offset. Records below it count as deleted even if they are still on disk. */
  logStartOffset: Offset;
  /** False if the checkpoint does not say which topic id `logStartOffset` was written for. */
  isLogStartIdentified: boolean;
  /** `producer.id.expiration.ms`. */
  producerExpirationMs: () => number;
  producerMemory: ProducerMemory | null;
  /** The offset range that the journal will replay into this log after it is opened. */
  journaled?: JournaledRange | undefined;
  /** Called if durable records are corrupt or missing, before the truncation that would remove the evidence. */
  onDamage?: (() => void) | undefined;
}

export interface LoadedLog {
  segments: SegmentList;
  epochs: LeaderEpochCache;
  producers: ProducerState;
  report: RecoveryReport;
  /** The first batches of the recovered epochs that the epoch file does not confirm. */
  unconfirmedRaises: readonly EpochRaise[];
  /** The epoch of the last batch, if neither an earlier batch nor the epoch file confirms it. */
  unconfirmedEpoch: LeaderEpoch | null;
  hasSalvage: boolean;
  gap: Gap | null;
  isRecreated: boolean;
}

export async function loadLog(options: LoadOptions): Promise<LoadedLog> {
  const loader = new Loader(options);
  try {
    return await loader.load();
  } catch (error) {
    loader.release();
    throw error;
  }
}

function hasValidBatchFrom(segment: Segment, position: BytePosition): Promise<boolean> {
  return segment.whilePinned(() => hasValidBatch(segment.indexedLog(), position));
}

/** Holds the state of one `loadLog` call. */
class Loader {
  readonly #options: LoadOptions;
  readonly #segments: SegmentList;
  readonly #epochs = new LeaderEpochCache();
  readonly #producers: ProducerState;
  readonly #report: RecoveryReport;
  readonly #aborted = new AbortedTransactionLoader();
  /** The positions at which recovery has decided to truncate segments. */
  readonly #ends = new Map<Segment, BytePosition>();
  /** The sealed segments that have lost their records or contradict their size files. The log is truncated at the first. */
  #emptied: readonly Segment[] = [];
  /** The base offset of the first segment in which a rebuild has met a damaged batch. */
  #firstDamaged: Offset = Infinity;
  /** The closed segments below this offset were synced, so none of their writes was torn. */
  #syncedSegmentsEnd: Offset = 0;
  /** The log reached this offset before a clean shutdown. Set only if there is no recovery point to show that. */
  #closedEndOffset: Offset = 0;
  #epochsInFile: readonly EpochEntry[] = [];
  #unconfirmedRaises: readonly EpochRaise[] = [];
  #unconfirmedEpoch: LeaderEpoch | null = null;
  #hasSalvage = false;
  #gap: Gap | null = null;

  constructor(options: LoadOptions) {
    this.#options = options;
    const { context, clock, producerExpirationMs: expirationMs, producerMemory: memory } = options;
    this.#segments = new SegmentList(context);
    this.#producers = new ProducerState({ directory: context.directory, expirationMs, clock, memory });
    this.#report = {
      wasUnclean: !options.hadCleanShutdown,
      scannedBytes: 0,
      rewrittenBytes: 0,
      truncatedBytes: 0,
      deletedSegments: 0,
      rebuiltIndexes: 0,
      lostDurableRecords: false,
      wasCutInTheMiddle: false,
      kept: null,
    };
  }

  release(): void {
    this.#producers.release();
  }

  async load(): Promise<LoadedLog> {
    const { context, hadCleanShutdown, hadOlderWriter, recoveryPoint, logStartOffset } = this.#options;
    const { fs, directory } = context;
    const foundNames = fs.list(directory.path);
    const halfDeleted = finishDeletions(context, foundNames);
    this.#loadFirstMarker(foundNames, halfDeleted);
    this.#findSegments(await this.#repairNames(foundNames));
    const isClean = hadCleanShutdown && this.#emptied.length === 0;
    const firstWalked = isClean ? this.#segments.count : this.#firstToRecover();
    for (const segment of this.#segments.all.slice(0, firstWalked))
      this.#aborted.load(segment, halfDeleted.has(segment.baseOffset));
    const epochsInFile = readLeaderEpochs(fs, directory.path);
    const isEpochFileValid = this.#epochs.load(epochsInFile ?? []);
    this.#epochsInFile = [...this.#epochs.entries];
    const hasEpochs = isEpochFileValid && this.#epochs.entries.length > 0;
    const doEpochsFit =
      hasEpochs && (await epochsFit(this.#epochs, this.#segments, { segmentCount: firstWalked, logStartOffset }));
    if (!doEpochsFit) {
      const path = join(directory.path, leaderEpochFile);
      // After a crash, a mismatch is not damage, because the epoch file may simply predate a truncation.
      const isDamaged = epochsInFile === null ? fs.stat(path) !== null : !isEpochFileValid || (hasEpochs && hadCleanShutdown);
      if (isDamaged) {
        context.onDamagedFile?.(await this.#describeEpochMismatch(path, isEpochFileValid, firstWalked));
        // Delete the damaged file now. Only a later sync rewrites it, so after another crash the same damage would be reported
        // again.
        fs.unlink(path);
      }
      this.#recoverFrom(await rebuildEpochs(this.#epochs, this.#segments.all.slice(0, firstWalked)));
    }
    if (this.#segments.count > 0) {
      // After a clean shutdown the log must end at its recovery point. If it does not, run a full recovery (B3).
      if (!isClean || this.#firstDamaged < Infinity || !(await this.#loadCleanly())) await this.#recover();
    }
    this.#findStart();
    this.#moveFirstMarker(this.#segments.count > 1 ? this.#segments.first.baseOffset : null);
    this.#report.lostDurableRecords = this.#segments.endOffset < Math.max(recoveryPoint, this.#closedEndOffset);
    if (this.#report.lostDurableRecords) {
      sometimes('log: records below the recovery point are gone');
      this.#options.onDamage?.();
      // After a clean shutdown the exact log end offset is known. Run the salvage even if no bytes were saved for it, so that a
      // partition's only replica skips the lost offsets.
      this.#hasSalvage ||= hadCleanShutdown;
      if (this.#segments.endOffset < this.#closedEndOffset) saveSyncedOffset(fs, directory.path, this.#closedEndOffset);
    }
    if (this.#wasSynced(this.#segments.endOffset)) {
      // Save the active segment's transaction index for the salvage before it is rewritten. It may list abort markers among the
      // lost offsets.
      saveTransactionIndex(fs, directory.path, this.#segments.active.baseOffset);
      this.#hasSalvage ||= fs.list(directory.path).some((name) => name.endsWith(salvageSuffix));
    }
    this.#epochs.truncateFromEnd(this.#segments.endOffset);
    // A killed process may not have synced the file's name. The first sync of a recovered log covers its directory, so the name
    // is durable before the recovery point can advance.
    if (doEpochsFit && !hadOlderWriter) this.#epochs.compareWithFile(this.#epochsInFile);
    this.#epochs.truncateFromStart(this.#segments.startOffset);
    // Only a clean shutdown proves that the names are durable. After a kill they may be in the page cache alone.
    if (!this.#report.wasUnclean && !hadOlderWriter && !directory.isNew) directory.setDurableListing(foundNames);
    this.#aborted.reportDamage();
    await estimateCreationTimes(this.#segments, this.#options.config);
    return {
      segments: this.#segments,
      epochs: this.#epochs,
      producers: this.#producers,
      report: this.#report,
      unconfirmedRaises: this.#unconfirmedRaises,
      unconfirmedEpoch: this.#unconfirmedEpoch,
      hasSalvage: this.#hasSalvage,
      gap: this.#gap,
      isRecreated: isMarkedRecreated(fs, directory.path),
    };
  }

  /** Finishes interrupted swaps, and restores misnamed and missing segments. Lists the directory again only after a change. */
  async #repairNames(foundNames: readonly string[]): Promise<readonly string[]> {
    const { context, config, hadCleanShutdown, recoveryPoint, highWatermark, logStartOffset } = this.#options;
    const { fs, directory } = context;
    let names = foundNames;
    if (names.some(isTransitional)) {
      await recoverInterruptedSwaps(fs, directory.path);
      names = fs.list(directory.path);
    }
    const firstBaseOffset = this.#segments.firstMarker.baseOffset;
    const { isCompact } = config;
    const evidence = { hadCleanShutdown, recoveryPoint, highWatermark, logStartOffset, firstBaseOffset, isCompact };
    if (await restoreSegmentNames(context, names, evidence)) names = fs.list(directory.path);
    if (await recreateMissingSegments(context, names, logStartOffset)) names = fs.list(directory.path);
    return names;
  }

  /**
   * Describes an epoch file that does not match the log. If the file would match with a later log start offset, the checkpointed
   * log start offset may be outdated instead, because deleting records advances the file's first entry.
   */
  async #describeEpochMismatch(path: string, isValid: boolean, segmentCount: number): Promise<DamagedFile> {
    const { context, logStartOffset } = this.#options;
    const firstOffset = this.#epochsInFile[0]?.startOffset ?? 0;
    const consequence = 'the leader epochs are read from the batches';
    const fitsLaterStart =
      isValid &&
      firstOffset > logStartOffset &&
      (await epochsFit(this.#epochs, this.#segments, { segmentCount, logStartOffset: firstOffset }));
    if (!fitsLaterStart) return { path, problem: "it does not match the log's batches", consequence, outcome: 'repaired' };
    return {
      path: join(dirname(context.directory.path), logStartOffsetFile),
      problem: `it gives log start offset ${logStartOffset}, but ${path} starts at ${firstOffset}, so one of the two is wrong`,
      consequence: `the records between stay readable unless other replicas have deleted them, and ${consequence}`,
    };
  }

  /**
   * Loads the marker file that names the log's first segment, and drops it if that segment may have been deleted on purpose. Call
   * this while the `.deleted` files that show the deletion still exist.
   */
  #loadFirstMarker(names: readonly string[], halfDeleted: ReadonlySet<Offset>): void {
    const { hadOlderWriter } = this.#options;
    const { firstMarker } = this.#segments;
    firstMarker.load(names);
    if (firstMarker.baseOffset === null) return;
    if (hadOlderWriter || halfDeleted.has(firstMarker.baseOffset)) this.#moveFirstMarker(null);
  }

  #moveFirstMarker(baseOffset: Offset | null): void {
    const { firstMarker, context } = this.#segments;
    const isStale = firstMarker.baseOffset !== null && firstMarker.baseOffset !== baseOffset;
    firstMarker.set(baseOffset);
    // Sync the change. If a crash brought the stale marker back, recovery would take its segment for a lost one.
    if (isStale) context.directory.syncNow();
  }

  #findStart(): void {
    const segments = this.#segments;
    const startOffset = Math.max(this.#options.logStartOffset, segments.at(0)?.baseOffset ?? 0);
    segments.hasUnconfirmedStart = !this.#options.isLogStartIdentified && startOffset > (segments.at(0)?.baseOffset ?? 0);
    // Only segments below the log start offset remain, so the rest were removed externally (B13).
    if (segments.count > 0 && segments.endOffset < startOffset) this.#dropAll(startOffset);
    if (segments.count === 0) this.#startEmpty(startOffset);
    segments.startOffset = Math.min(startOffset, segments.endOffset);
  }

  /** The index of the segment at which recovery starts. */
  #firstToRecover(): number {
    return this.#segments.indexFor(
      Math.min(this.#options.recoveryPoint, this.#emptied[0]?.baseOffset ?? Infinity, this.#firstDamaged),
    );
  }

  #recoverFrom(damaged: Segment | null): void {
    this.#firstDamaged = Math.min(this.#firstDamaged, damaged?.baseOffset ?? Infinity);
  }

  #findSegments(repairedNames: readonly string[]): void {
    const { context, config, logStartOffset } = this.#options;
    const { fs } = context;
    const directory = context.directory.path;
    this.#findSyncedOffsets(repairedNames);
    const marked = this.#segments.firstMarker.baseOffset;
    const synced = {
      startOffset: logStartOffset,
      endOffset: this.#options.isDurableOffsetUnknown ? Infinity : this.#syncedOffset,
    };
    const isFirstLost = marked !== null && recreateFirstSegment(context, repairedNames, marked, synced);
    const names = isFirstLost ? fs.list(directory) : repairedNames;
    const bases = baseOffsetsIn(names);
    const known = new Set(bases);
    // If the active segment's `.log` file is missing, save its transaction index, so that the salvage knows the lost abort
    // markers.
    for (const offset of names.flatMap((name) => offsetOfFileName(name, transactionIndexSuffix) ?? [])) {
      if (offset > (bases.at(-1) ?? Infinity) && this.#wasSynced(offset)) saveTransactionIndex(fs, directory, offset);
    }
    for (const suffix of segmentSuffixes) {
      for (const name of names) {
        const offset = offsetOfFileName(name, suffix);
        if (offset !== null && !known.has(offset)) fs.unlink(join(directory, name));
      }
    }
    for (const baseOffset of bases) {
      const stat = fs.stat(join(directory, segmentFileName(baseOffset, logSuffix)));
      const state = { sizeBytes: stat?.sizeBytes ?? 0, createdMs: stat?.modifiedMs ?? 0 };
      this.#segments.add(new Segment(context, baseOffset, state));
    }
    this.#producers.snapshots.find(names);
    this.#hasSalvage = names.some((name) => name.endsWith(salvageSuffix));
    this.#gap = findGap(names);
    const endOffset = Math.max(this.#syncedOffset, this.#hasSalvage ? readSyncedOffset(fs, directory) : 0);
    this.#emptied = findEmptiedSegments(this.#segments.all, { startOffset: logStartOffset, endOffset }, config.isCompact);
    if (isFirstLost) this.#emptied = [...new Set([this.#segments.first, ...this.#emptied])];
    for (const segment of this.#emptied) {
      context.onDamagedFile?.({
        path: segment.path(logSuffix),
        problem: 'it is missing or empty, but it had records',
        consequence: 'the log is fetched again from that offset; if there is no other replica, the remaining segments are kept',
        outcome: 'lost',
      });
    }
    // Kafka and older releases compact and truncate segments without updating their size files.
    if (this.#options.hadOlderWriter) forgetSizes(this.#segments.all);
    const resized = findResizedSegments(this.#segments.all, {
      startOffset: logStartOffset,
      endOffset: this.#syncedOffset,
    });
    this.#emptied = [...this.#emptied, ...resized].sort((a, b) => a.baseOffset - b.baseOffset);
  }

  /** Collects the evidence of syncs that does not depend on the checkpoints. */
  #findSyncedOffsets(names: readonly string[]): void {
    const { context, hadCleanShutdown, hadOlderWriter, recoveryPoint } = this.#options;
    const bases = baseOffsetsIn(names);
    if (hadCleanShutdown) this.#syncedSegmentsEnd = bases.at(-1) ?? 0;
    else if (!hadOlderWriter) this.#syncedSegmentsEnd = endOfSyncedSegments(context, bases);
    if (hadCleanShutdown && recoveryPoint === 0) this.#closedEndOffset = newestSnapshotOffset(names);
  }

  /**
   * Loads a cleanly closed log: the last segment's indexes and end, and the other segments' max timestamps. Returns false if
   * the log does not end at the recovery point, if the epoch cache disagrees with the last batch, or if the replay meets damage.
   */
  async #loadCleanly(): Promise<boolean> {
    const { context, recoveryPoint, clock } = this.#options;
    const { active } = this.#segments;
    const indexes = await active.acquire();
    const range = { start: indexes.offsets.lastEntry()?.position ?? 0, end: active.sizeBytes, verifyCrc: false };
    let lastEpoch: number | null = null;
    // Stop at an out-of-order batch, as indexing does. Data appended after such a batch would be unreachable.
    let nextOffset = active.baseOffset;
    const end = await scanBatches(context.fs, active.file(), range, (bytes, position) => {
      if (batchBaseOffset(bytes, position) < nextOffset) return false;
      nextOffset = batchLastOffset(bytes, position) + 1;
      lastEpoch = batchLeaderEpoch(bytes, position);
      return true;
    });
    active.release();
    const hasRightEpoch = lastEpoch === null || lastEpoch === (this.#epochs.epochForOffset(indexes.nextOffset - 1) ?? -1);
    if (!hasRightEpoch) this.#recoverFrom(await rebuildEpochs(this.#epochs, this.#segments.all));
    if (!hasRightEpoch || end < active.sizeBytes || indexes.nextOffset !== recoveryPoint) return false;
    sometimes('log: opened after a clean stop');
    if (active.hasUnsavedIndexes) this.#report.rebuiltIndexes++;
    for (const segment of this.#segments.all) if (segment !== active) await this.#loadMaxTimestamp(segment);
    active.becomeActive(indexes);
    this.#segments.endOffset = indexes.nextOffset;
    this.#forgetSnapshotsForReplay();
    this.#producers.recentAppends.onLoad(this.#segments.all, clock.wallMs());
    this.#producers.loadNewestSnapshot(this.#segments.endOffset, this.#segments.first.baseOffset, clock.wallMs());
    return await this.#replayProducers(this.#segments.count, this.#segments.endOffset);
  }

  /** Loads a sealed segment's max timestamp from its last time index entry. Rebuilds the indexes if there is none (B4). */
  async #loadMaxTimestamp(segment: Segment): Promise<void> {
    const { fs } = segment.context;
    if (segment.sizeBytes === 0) return;
    const stat = fs.stat(segment.path(timeIndexSuffix));
    if (stat === null || stat.sizeBytes < 12 || stat.sizeBytes % 12 !== 0) {
      await segment.acquire();
      segment.release();
      this.#report.rebuiltIndexes++;
      return;
    }
    const file = fs.open(segment.path(timeIndexSuffix), 'read');
    const entry = new Uint8Array(12);
    fs.readSmall(file, entry, stat.sizeBytes - 12);
    fs.close(file);
    const view = new DataView(entry.buffer);
    const timestamp = view.getInt32(0) * 0x1_0000_0000 + view.getUint32(4);
    segment.setKnownTimestamp({ timestamp, offset: segment.baseOffset + view.getInt32(8) });
  }

  /** Recovers after a crash by scanning from the segment that contains the recovery point to the last valid batch. */
  async #recover(): Promise<void> {
    this.#report.wasUnclean = true;
    for (const segment of this.#segments.all.slice(0, this.#firstToRecover())) await this.#loadMaxTimestamp(segment);
    this.#forgetSnapshotsForReplay();
    // If a later batch invalidates one that was already applied, repeat the scan and stop before that batch.
    for (let suspect = await this.#walkLog(); suspect !== null; suspect = await this.#walkLog()) {
      sometimes('log: batch proved wrong by a later one');
      this.#ends.set(suspect.segment, suspect.position);
    }
    // The crash may have changed these segments. Their sizes are saved again with their indexes.
    forgetSizes(this.#segments.all.slice(this.#firstToRecover()));
    this.#segments.endOffset = this.#segments.active.indexes.nextOffset;
    this.#segments.active.becomeActive(this.#segments.active.indexes);
    this.#producers.endOffset = this.#segments.endOffset;
    this.#segments.active.isInherited = !this.#options.context.directory.isNew;
  }

  /**
   * Scans the segments that need recovery. Returns null on success, or the location of an applied batch that proved invalid.
   */
  async #walkLog(): Promise<BatchLocation | null> {
    const firstWalked = this.#firstToRecover();
    const { clock, config } = this.#options;
    const start = this.#segments.at(firstWalked)?.baseOffset ?? 0;
    // Later epochs are rebuilt from the batches, so drop any stale checkpoint entries.
    this.#epochs.truncateFromEnd(start);
    this.#producers.recentAppends.onLoad(this.#segments.all, clock.wallMs());
    this.#producers.loadNewestSnapshot(start, this.#segments.first.baseOffset, clock.wallMs());
    if (!(await this.#replayProducers(firstWalked, start))) return await this.#walkLog();
    const chain = new BatchChain({ nextOffset: start, epoch: this.#epochs.latestEpoch() ?? -1, isCompact: config.isCompact });
    for (let index = firstWalked; index < this.#segments.count; index++) {
      const segment = this.#segments.at(index);
      if (segment === undefined) break;
      if (!chain.canContinueWith(segment)) {
        if (chain.suspect !== null) return chain.suspect;
        const isDamage = !this.#canBeTorn(chain.nextOffset) || this.#options.isDurableOffsetUnknown;
        this.#report.wasCutInTheMiddle =
          isDamage || (!this.#isCovered(chain.nextOffset) && (await hasValidBatchFrom(segment, 0)));
        if (this.#report.wasCutInTheMiddle) this.#options.onDamage?.();
        const isKept = isDamage || this.#wasSynced(chain.nextOffset);
        if (isKept) await this.#saveSyncedOffset();
        else await this.#keepRemains(index - 1, Infinity, chain.nextOffset);
        this.#dropFrom(index, isKept);
        break;
      }
      this.#takeSnapshotAt(index);
      const end = await segment.whilePinned(() => this.#walk(segment, chain));
      // A batch after an unconfirmed offset gap must be dropped first, because the salvage file is named after the final log end
      // offset.
      const suspect = chain.suspect ?? chain.gap;
      if (end < segment.sizeBytes && suspect !== null) return suspect;
      if (end === segment.sizeBytes && this.#emptied.includes(segment)) {
        await this.#cutAtEmptied(index);
        break;
      }
      if (end === segment.sizeBytes) continue;
      // A following segment means that this one was complete, and probably synced.
      const isFollowed = index + 1 < this.#segments.count || (await hasValidBatchFrom(segment, end));
      const isCovered = this.#isCovered(segment.indexes.nextOffset);
      // Report corruption even if it is in the last batch or the journal has a copy, because later records may have been
      // acknowledged.
      const isTorn = await this.#isTornWrite(segment, end, isFollowed);
      this.#report.wasCutInTheMiddle = !isTorn || (!isCovered && isFollowed);
      if (this.#report.wasCutInTheMiddle) {
        sometimes('log: damage in the middle found by recovery');
        this.#options.onDamage?.();
      } else sometimes('log: torn end cut');
      const isKept = !isTorn || this.#wasSynced(segment.indexes.nextOffset);
      if (isKept) await segment.whilePinned(() => this.#keepEnd(segment, end));
      else if (isFollowed) await this.#keepRemains(index, end, segment.indexes.nextOffset);
      this.#dropFrom(index + 1, isKept);
      this.#report.truncatedBytes += segment.sizeBytes - end;
      segment.truncateTo(end, segment.indexes);
      break;
    }
    return chain.gap ?? this.#checkLastEpoch(chain);
  }

  /** Whether the invalid bytes at `position` count as a torn write. `isFollowed`: a valid batch or a segment comes after them. */
  async #isTornWrite(segment: Segment, position: BytePosition, isFollowed: boolean): Promise<boolean> {
    if (!this.#canBeTorn(segment.baseOffset) || (isFollowed && this.#options.isDurableOffsetUnknown)) return false;
    return await segment.whilePinned(() => isTornBatch(segment.indexedLog(), position, segment.indexes.nextOffset));
  }

  #canBeTorn(offset: Offset): boolean {
    return !this.#options.hadCleanShutdown && offset >= this.#syncedSegmentsEnd;
  }

  async #cutAtEmptied(index: number): Promise<void> {
    this.#report.wasCutInTheMiddle = true;
    this.#options.onDamage?.();
    await this.#saveSyncedOffset();
    this.#dropFrom(index + 1, true);
  }

  /** Returns the last batch's location if its epoch is corrupt. Only the epoch checkpoint of a clean shutdown can prove that. */
  #checkLastEpoch({ raises, lastRaise, nextOffset }: BatchChain): BatchLocation | null {
    const { hadCleanShutdown, recoveryPoint } = this.#options;
    const inFile = this.#epochsInFile.findLast(({ startOffset }) => startOffset < nextOffset);
    this.#unconfirmedRaises = raises.filter(({ epoch }) => !this.#epochsInFile.some((entry) => entry.epoch === epoch));
    this.#unconfirmedEpoch = lastRaise === null || lastRaise.epoch === inFile?.epoch ? null : lastRaise.epoch;
    const isDamaged = this.#unconfirmedEpoch !== null && inFile !== undefined && hadCleanShutdown && nextOffset === recoveryPoint;
    return isDamaged ? (lastRaise?.location ?? null) : null;
  }

  /** Whether the record at `offset` is known to have been synced. */
  #wasSynced(offset: Offset): boolean {
    return offset < this.#syncedOffset;
  }

  get #syncedOffset(): Offset {
    const { recoveryPoint, journaled, highWatermark } = this.#options;
    // If the high watermark does not exceed the journal's range, its records may be only in the journal. Use the start of that
    // range instead.
    const committed = journaled === undefined || highWatermark > journaled.to ? highWatermark : journaled.from;
    return Math.max(recoveryPoint, committed, this.#syncedSegmentsEnd, this.#closedEndOffset);
  }

  /**
   * Saves the offset below which salvage must treat a gap as damage, even if it looks like a torn write. Call this before the
   * truncation removes the evidence. If no checkpoint shows where the durable records ended, every intact batch counts.
   */
  async #saveSyncedOffset(): Promise<void> {
    const { context, hadCleanShutdown, recoveryPoint, isDurableOffsetUnknown } = this.#options;
    const isEndUnknown = hadCleanShutdown ? recoveryPoint === 0 : isDurableOffsetUnknown;
    const intactEnd = isEndUnknown ? await endOfIntactBatches(this.#segments.active) : 0;
    saveSyncedOffset(context.fs, context.directory.path, Math.max(this.#syncedOffset, intactEnd));
  }

  /**
   * Copies the segment's tail to a salvage file. Rejects if the disk is full, so that the log is not truncated and no records
   * are lost.
   */
  async #keepEnd(segment: Segment, position: BytePosition): Promise<void> {
    const { fs, directory } = this.#options.context;
    await this.#saveSyncedOffset();
    await saveSegmentEnd(fs, directory.path, {
      file: segment.file(),
      baseOffset: segment.indexes.nextOffset,
      originalPosition: position,
    });
    this.#hasSalvage = true;
  }

  /** Copies the intact batches after a torn write, which ends the log at `position` in the segment at `index`. */
  async #keepRemains(index: number, position: BytePosition, endOffset: Offset): Promise<void> {
    const last = expectDefined(this.#segments.at(index), 'the first segment that is scanned continues the log');
    const dropped = this.#segments.all.slice(index + 1);
    const restoredEnd = this.#isCovered(endOffset) ? (this.#options.journaled?.to ?? 0) : 0;
    this.#report.kept = await keepRemains({ last, position, endOffset, dropped, restoredEnd });
  }

  /**
   * Whether the journal will restore the records from `nextOffset`, so that later batches in the segment are not evidence of
   * corruption.
   */
  #isCovered(nextOffset: Offset): boolean {
    const { journaled } = this.#options;
    return journaled !== undefined && nextOffset >= journaled.from && nextOffset <= journaled.to;
  }

  /** Verifies a segment's batches and rebuilds its indexes and state. Returns the position after the last valid batch. */
  async #walk(segment: Segment, chain: BatchChain): Promise<BytePosition> {
    const { context, config } = this.#options;
    const indexes = new SegmentIndexes(segment.baseOffset);
    segment.aborted.clear();
    this.#report.rebuiltIndexes++;
    const limit = this.#ends.get(segment) ?? segment.sizeBytes;
    const end = await scanBatches(
      context.fs,
      segment.file(),
      { start: 0, end: segment.sizeBytes, verifyCrc: true },
      (bytes, position, filePosition) => {
        // Pass a batch with overlapping offsets to `chain.add` rather than stopping here, because it may show that an earlier
        // batch is invalid.
        const overlaps = batchBaseOffset(bytes, position) < chain.nextOffset;
        if (filePosition >= limit || (!overlaps && !indexes.canAdd(bytes, position))) return false;
        if (!chain.add(bytes, position, { segment, position: filePosition })) return false;
        const leaderEpoch = batchLeaderEpoch(bytes, position);
        if (leaderEpoch > (this.#epochs.latestEpoch() ?? -1)) this.#epochs.assign(leaderEpoch, batchBaseOffset(bytes, position));
        indexes.add(bytes, position, { filePosition, interval: config.indexIntervalBytes });
        this.#replay(segment, bytes, position);
        return true;
      },
    );
    indexes.complete();
    this.#report.scannedBytes += end;
    segment.takeIndexes(indexes);
    return end;
  }

  /** If a transaction index must be rebuilt, deletes all but the first snapshot, to force a replay of the whole log. */
  #forgetSnapshotsForReplay(): void {
    const firstBase = this.#segments.first.baseOffset;
    if (this.#aborted.toRebuild.size > 0) this.#producers.snapshots.delete((offset) => offset > firstBase);
  }

  /**
   * Recreates the producer snapshot at a segment's base offset, which a crash or recovery itself may have removed. Without it,
   * the producer state would be lost once retention deletes the earlier segments (C1).
   */
  #takeSnapshotAt(index: number): void {
    const baseOffset = this.#segments.at(index)?.baseOffset;
    if (index === 0 || baseOffset === undefined) return;
    this.#producers.endOffset = Math.max(this.#producers.endOffset, baseOffset);
    if (this.#producers.endOffset > baseOffset) return;
    try {
      this.#producers.takeSnapshot();
    } catch (error) {
      // A transient error is safe to ignore: retention does not delete the earlier segments while this snapshot is missing.
      if (!isTransientError(error)) throw error;
    }
  }

  /**
   * Replays batches from the producers' end offset up to `limit`, in the segments before `endIndex`. Returns false if one of them
   * is damaged, in which case recovery must start at that segment.
   */
  async #replayProducers(endIndex: number, limit: Offset): Promise<boolean> {
    for (let index = this.#segments.indexFor(this.#producers.endOffset); index < endIndex; index++) {
      const segment = this.#segments.at(index);
      if (segment === undefined || this.#producers.endOffset >= limit) break;
      this.#takeSnapshotAt(index);
      const isCollecting = this.#aborted.toRebuild.has(segment);
      // An earlier replay may have added this segment's aborted transactions already. Remove them to avoid duplicates.
      if (isCollecting) segment.aborted.truncateTo(this.#producers.endOffset);
      const isIntact = await segment.whilePinned(() => this.#replaySegment(segment, isCollecting ? segment : null));
      if (isCollecting) segment.hasUnsavedIndexes = true;
      if (isIntact) continue;
      this.#recoverFrom(segment);
      return false;
    }
    this.#producers.endOffset = Math.max(this.#producers.endOffset, limit);
    return true;
  }

  /** Returns false if the segment has a damaged batch. */
  async #replaySegment(segment: Segment, collecting: Segment | null): Promise<boolean> {
    const log = segment.indexedLog();
    const start = segment.isActive ? segment.indexes.positionBefore(this.#producers.endOffset) : 0;
    let nextOffset = segment.baseOffset;
    const end = await scanBatches(log.fs, log.file, { start, end: log.sizeBytes, verifyCrc: true }, (bytes, position) => {
      const baseOffset = batchBaseOffset(bytes, position);
      if (baseOffset < nextOffset || baseOffset > this.#producers.endOffset) return false;
      nextOffset = batchLastOffset(bytes, position) + 1;
      this.#replay(collecting, bytes, position);
      return true;
    });
    if (end === log.sizeBytes) return true;
    if ((await firstDamagedOffset(log)) !== null) return false;
    // The offsets have a gap, left either by Kafka's log cleaner or by a damaged base offset. `readIntactBatches` corrects the
    // latter.
    for await (const { kind, bytes } of readIntactBatches(log)) {
      if (kind !== 'batch') return false;
      this.#replay(collecting, bytes, 0);
    }
    return true;
  }

  /** Replays one batch into the producer state. If `segment` is given, records aborted transactions in it. */
  #replay(segment: Segment | null, bytes: Uint8Array, position: number): void {
    if (batchLastOffset(bytes, position) < this.#producers.endOffset) return;
    for (const completed of this.#producers.replayBatch(bytes, position)) {
      const lastStableOffset = this.#producers.completeTransaction(completed);
      const { producerId, firstOffset, lastOffset } = completed;
      if (completed.isAborted) segment?.aborted.append({ producerId, firstOffset, lastOffset, lastStableOffset });
    }
  }

  /** Removes the segments from `index` onward, last first, so that a crash leaves a prefix of the log. */
  #dropFrom(index: number, isKept = false): void {
    const { fs, directory } = this.#options.context;
    // Save the indexes for the salvage, including those of the preceding segment, which is about to be truncated.
    for (const { baseOffset } of isKept ? this.#segments.all.slice(Math.max(0, index - 1)) : []) {
      saveTransactionIndex(fs, directory.path, baseOffset);
      saveOffsetIndex(fs, directory.path, baseOffset);
    }
    const dropped = this.#segments.removeFrom(index).toReversed();
    for (const segment of dropped) {
      this.#report.deletedSegments++;
      this.#report.truncatedBytes += segment.sizeBytes;
      segment.markDeleted();
      for (const suffix of segmentSuffixes) {
        const path = segment.path(suffix);
        const kept = salvagePath(directory.path, { baseOffset: segment.baseOffset, originalPosition: 0 });
        if (fs.stat(path) !== null) fs.rename(path, isKept && suffix === logSuffix ? kept : path + deletedSuffix);
      }
      this.#hasSalvage ||= isKept;
    }
    if (dropped.length > 0) sometimes('log: segments after a truncation deleted');
    if (dropped.length > 0) directory.syncNow();
  }

  #dropAll(logStartOffset: Offset): void {
    this.#dropFrom(0);
    this.#epochs.clear();
    this.#producers.resetAt(logStartOffset, null);
  }

  #startEmpty(logStartOffset: Offset): void {
    const { context, clock } = this.#options;
    this.#segments.add(Segment.create(context, logStartOffset, clock.wallMs()));
    this.#producers.loadNewestSnapshot(logStartOffset, logStartOffset, clock.wallMs());
    this.#producers.endOffset = logStartOffset;
    this.#segments.endOffset = logStartOffset;
  }
}
