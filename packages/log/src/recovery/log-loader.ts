/**
 * Opens a log: finds its segments, recovers any unsynced data, and builds the in-memory state.
 *
 * After a clean shutdown, only the end of the last segment is read. Otherwise `log-scan.ts` checks the segments from the recovery
 * point onward, and `verdict.ts` decides about anything that follows the last valid batch (B2, B3). Loading throws only if the
 * disk fails, never because of the state that a crash left.
 */

import { sometimes, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch } from '@jackdaw/protocol';
import { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { salvageSuffix, timeIndexSuffix } from '../files/file-names.ts';
import { findGap, type Gap } from '../files/gap-markers.ts';
import { isMarkedRecreated } from '../files/recreated-marker.ts';
import { saveSyncedOffset } from '../files/salvage-files.ts';
import { ProducerState } from '../producers/producer-state.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import { saveTransactionIndex } from '../segment/saved-transactions.ts';
import { SegmentList } from '../segment/segment-list.ts';
import { Segment } from '../segment/segment.ts';
import { AbortedTransactionLoader } from './aborted-transactions.ts';
import { estimateCreationTimes } from './creation-times.ts';
import { dropSegments } from './cut-log.ts';
import { rebuildEpochs } from './epochs-in-batches.ts';
import { findSegments, moveFirstMarker } from './find-segments.ts';
import { loadEpochs } from './load-epochs.ts';
import type { LoadOptions } from './load-options.ts';
import { assertConsistent, type LogState } from './log-invariants.ts';
import { scanLog, type ScannedLog, type ScanResult } from './log-scan.ts';
import { ProducerReplay } from './producer-replay.ts';
import { emptyReport, type RecoveryReport } from './recovery-report.ts';

export interface LoadedLog extends LogState, ScanResult {
  readonly report: RecoveryReport;
  readonly gap: Gap | null;
  readonly isRecreated: boolean;
}

type LoadingLog = ScannedLog & LogState;

const nothingScanned: ScanResult = { unconfirmedRaises: [], unconfirmedEpoch: null, hasSalvage: false };

/** Rejects with StorageError. */
export async function loadLog(options: LoadOptions): Promise<LoadedLog> {
  const { context, clock, producerExpirationMs: expirationMs, producerMemory: memory } = options;
  const producers = new ProducerState({ directory: context.directory, expirationMs, clock, memory });
  try {
    return await load(options, { segments: new SegmentList(context), epochs: new LeaderEpochCache(), producers });
  } catch (error) {
    producers.release();
    throw error;
  }
}

async function load(options: LoadOptions, { segments, epochs, producers }: LogState): Promise<LoadedLog> {
  const { context, hadCleanShutdown, hadOlderWriter, recoveryPoint } = options;
  const { fs, directory } = context;
  const found = await findSegments(options, segments);
  const { emptied, synced } = found;
  producers.snapshots.find(found.names);
  const isClean = hadCleanShutdown && emptied.length === 0;
  const untrustedOffset = Math.min(recoveryPoint, emptied[0]?.baseOffset ?? Infinity);
  const trustedCount = isClean ? segments.count : segments.indexFor(untrustedOffset);
  const aborted = new AbortedTransactionLoader();
  for (const segment of segments.all.slice(0, trustedCount)) aborted.load(segment, found.halfDeleted.has(segment.baseOffset));
  const { epochsInFile, doesFileFit, damaged } = await loadEpochs(options, epochs, segments, trustedCount);
  const report = emptyReport(!hadCleanShutdown);
  const replay = new ProducerReplay(segments, producers, aborted);
  const log: LoadingLog = { options, segments, epochs, producers, report, synced, emptied, epochsInFile, replay };

  let scanned = nothingScanned;
  if (segments.count > 0) {
    const scanOffset = isClean && damaged === null ? await loadCleanly(log) : (damaged?.baseOffset ?? untrustedOffset);
    if (scanOffset !== null) scanned = await recover(log, Math.min(scanOffset, untrustedOffset));
  }
  findStart(log);
  moveFirstMarker(segments, segments.count > 1 ? segments.first.baseOffset : null);
  const hasSalvage = checkEnd(log) || found.hasSalvage || scanned.hasSalvage;

  epochs.truncateFromEnd(segments.endOffset);
  // A killed process may not have synced the file's name. The first sync of a recovered log covers its directory, so the name is
  // durable before the recovery point can advance.
  if (doesFileFit && !hadOlderWriter) epochs.compareWithFile(epochsInFile);
  epochs.truncateFromStart(segments.startOffset);
  // Only a clean shutdown proves that the names are durable. After a kill they may be in the page cache alone.
  if (!report.wasUnclean && !hadOlderWriter && !directory.isNew) directory.setDurableListing(found.originalNames);
  aborted.reportDamage();
  estimateCreationTimes(segments);
  assertConsistent(log);
  const isRecreated = isMarkedRecreated(fs, directory.path);
  return { ...scanned, segments, epochs, producers, report, hasSalvage, gap: findGap(found.names), isRecreated };
}

/**
 * Loads a cleanly closed log: the last segment's indexes and end, and the other segments' max timestamps. Returns null on
 * success. Returns the offset from which the log must be recovered instead if it does not end at the recovery point, if the epoch
 * cache disagrees with the last batch, or if the replay meets damage (B3).
 */
async function loadCleanly({ options, segments, epochs, replay, report }: LoadingLog): Promise<Offset | null> {
  const { context, recoveryPoint, clock } = options;
  const { active } = segments;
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
  const hasRightEpoch = lastEpoch === null || lastEpoch === (epochs.epochForOffset(indexes.nextOffset - 1) ?? -1);
  if (!hasRightEpoch) return (await rebuildEpochs(epochs, segments.all))?.baseOffset ?? recoveryPoint;
  if (end < active.sizeBytes || indexes.nextOffset !== recoveryPoint) return recoveryPoint;
  sometimes('log: opened after a clean stop');
  if (active.hasUnsavedIndexes) report.rebuiltIndexes++;
  for (const segment of segments.all) if (segment !== active) await loadMaxTimestamp(segment, report);
  active.becomeActive(indexes);
  segments.endOffset = indexes.nextOffset;
  replay.forgetSnapshotsIfRebuilding();
  replay.loadSnapshot(segments.endOffset, clock.wallMs());
  return (await replay.replayUpTo(segments.count, segments.endOffset))?.baseOffset ?? null;
}

/** Recovers the log from the segment that contains `offset`. */
async function recover(log: LoadingLog, offset: Offset): Promise<ScanResult> {
  const { segments, producers, replay, report } = log;
  report.wasUnclean = true;
  for (const segment of segments.all.slice(0, segments.indexFor(offset))) await loadMaxTimestamp(segment, report);
  replay.forgetSnapshotsIfRebuilding();
  const scanned = await scanLog(log, offset);
  const { active } = segments;
  segments.endOffset = active.indexes.nextOffset;
  active.becomeActive(active.indexes);
  producers.endOffset = segments.endOffset;
  active.isInherited = !segments.context.directory.isNew;
  return scanned;
}

/** Loads a sealed segment's max timestamp from its last time index entry. Rebuilds the indexes if there is none (B4). */
async function loadMaxTimestamp(segment: Segment, report: RecoveryReport): Promise<void> {
  const { fs } = segment.context;
  if (segment.sizeBytes === 0) return;
  const stat = fs.stat(segment.path(timeIndexSuffix));
  if (stat === null || stat.sizeBytes < 12 || stat.sizeBytes % 12 !== 0) {
    await segment.acquire();
    segment.release();
    report.rebuiltIndexes++;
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

/** Sets the log start offset. A log that has no segment at or above it starts empty there. */
function findStart(log: LoadingLog): void {
  const { options, segments, epochs, producers } = log;
  const { context, clock, logStartOffset, isLogStartIdentified } = options;
  const firstOffset = segments.at(0)?.baseOffset ?? 0;
  const startOffset = Math.max(logStartOffset, firstOffset);
  segments.hasUnconfirmedStart = !isLogStartIdentified && startOffset > firstOffset;
  // Only segments below the log start offset remain, so the rest were removed externally (B13).
  if (segments.count > 0 && segments.endOffset < startOffset) {
    dropSegments(log, 0, false);
    epochs.clear();
    producers.resetAt(startOffset, null);
  }
  if (segments.count === 0) {
    segments.add(Segment.create(context, startOffset, clock.wallMs()));
    producers.loadNewestSnapshot(startOffset, startOffset, clock.wallMs());
    producers.endOffset = startOffset;
    segments.endOffset = startOffset;
  }
  segments.startOffset = startOffset;
}

/** Reports a log that ends below its recovery point, and prepares a salvage. Returns whether one is needed. */
function checkEnd({ options, segments, synced, report }: LoadingLog): boolean {
  const { fs, directory } = options.context;
  const { endOffset } = segments;
  if (endOffset >= synced.offset) return false;
  report.lostDurableRecords = endOffset < Math.max(options.recoveryPoint, synced.closedEndOffset);
  if (report.lostDurableRecords) {
    sometimes('log: records below the recovery point are gone');
    options.onDamage?.();
    if (endOffset < synced.closedEndOffset) saveSyncedOffset(fs, directory.path, synced.closedEndOffset);
  }
  // Save the active segment's transaction index for the salvage before it is rewritten. It may list abort markers among the lost
  // offsets.
  saveTransactionIndex(fs, directory.path, segments.active.baseOffset);
  // After a clean shutdown the exact log end offset is known. Run the salvage even if no bytes were saved for it, so that a
  // partition's only replica skips the lost offsets.
  if (report.lostDurableRecords && options.hadCleanShutdown) return true;
  return fs.list(directory.path).some((name) => name.endsWith(salvageSuffix));
}
