/**
 * The first step of loading a log: finishes the file operations that a crash interrupted, lists the segments, and finds those
 * that other files show to have lost records. It reads no batches, except to repair a name.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import {
  logSuffix,
  offsetOfFileName,
  salvageSuffix,
  segmentFileName,
  segmentSuffixes,
  transactionIndexSuffix,
} from '../files/file-names.ts';
import { readSyncedOffset } from '../files/salvage-files.ts';
import { saveTransactionIndex } from '../segment/saved-transactions.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import { Segment } from '../segment/segment.ts';
import type { LoadOptions } from './load-options.ts';
import { restoreSegmentNames } from './misnamed-segments.ts';
import {
  findEmptiedSegments,
  findResizedSegments,
  finishDeletions,
  forgetSizes,
  recreateFirstSegment,
  recreateMissingSegments,
} from './missing-segments.ts';
import { isTransitional, recoverInterruptedSwaps } from './swap-recovery.ts';
import { baseOffsetsIn, findKnownSyncs, type KnownSyncs } from './synced-segments.ts';

export interface FoundFiles {
  /** The directory's entries before anything was repaired. */
  readonly originalNames: readonly string[];
  /** The directory's entries after the repairs. */
  readonly names: readonly string[];
  /** The base offsets of the segments that were being deleted. */
  readonly halfDeleted: ReadonlySet<Offset>;
  readonly synced: KnownSyncs;
  /** The sealed segments that have lost their records or contradict their size files. The log is truncated at the first. */
  readonly emptied: readonly Segment[];
  /** True if an earlier recovery left salvage files. */
  readonly hasSalvage: boolean;
}

/** Adds the directory's segments to the empty list. Rejects with StorageError. */
export async function findSegments(options: LoadOptions, segments: SegmentList): Promise<FoundFiles> {
  const { context, logStartOffset, isDurableOffsetUnknown } = options;
  const { fs, directory } = context;
  const originalNames = fs.list(directory.path);
  const halfDeleted = finishDeletions(context, originalNames);
  // Drop the marker of the first segment if that segment may have been deleted on purpose. This must happen while the `.deleted`
  // files that show the deletion still exist.
  const { firstMarker } = segments;
  firstMarker.load(originalNames);
  if (firstMarker.baseOffset !== null && (options.hadOlderWriter || halfDeleted.has(firstMarker.baseOffset)))
    moveFirstMarker(segments, null);
  const marked = firstMarker.baseOffset;
  const repairedNames = await repairNames(options, originalNames, marked);
  const synced = findKnownSyncs(options, repairedNames);
  const range = { startOffset: logStartOffset, endOffset: isDurableOffsetUnknown ? Infinity : synced.offset };
  const isFirstLost = marked !== null && recreateFirstSegment(context, repairedNames, marked, range);
  const names = isFirstLost ? fs.list(directory.path) : repairedNames;
  addSegments(segments, names, synced.offset);
  const hasSalvage = names.some((name) => name.endsWith(salvageSuffix));
  const emptied = findIncomplete(options, segments, { syncedOffset: synced.offset, hasSalvage, isFirstLost });
  return { originalNames, names, halfDeleted, synced, emptied, hasSalvage };
}

/** Throws StorageError. */
export function moveFirstMarker({ firstMarker, context }: SegmentList, baseOffset: Offset | null): void {
  const isStale = firstMarker.baseOffset !== null && firstMarker.baseOffset !== baseOffset;
  firstMarker.set(baseOffset);
  // Sync the change. If a crash brought the stale marker back, recovery would take its segment for a lost one.
  if (isStale) context.directory.syncNow();
}

/** Finishes interrupted swaps, and restores misnamed and missing segments. Lists the directory again only after a change. */
async function repairNames(
  options: LoadOptions,
  originalNames: readonly string[],
  firstBaseOffset: Offset | null,
): Promise<readonly string[]> {
  const { context, config, hadCleanShutdown, recoveryPoint, highWatermark, logStartOffset } = options;
  const { fs, directory } = context;
  let names = originalNames;
  if (names.some(isTransitional)) {
    await recoverInterruptedSwaps(fs, directory.path);
    names = fs.list(directory.path);
  }
  const { mayHaveGaps } = config;
  const evidence = { hadCleanShutdown, recoveryPoint, highWatermark, logStartOffset, firstBaseOffset, mayHaveGaps };
  if (await restoreSegmentNames(context, names, evidence)) names = fs.list(directory.path);
  if (await recreateMissingSegments(context, names, logStartOffset)) names = fs.list(directory.path);
  return names;
}

/** Adds a segment for each `.log` file, and removes the files that belong to none. */
function addSegments(segments: SegmentList, names: readonly string[], syncedOffset: Offset): void {
  const { context } = segments;
  const { fs } = context;
  const directory = context.directory.path;
  const bases = baseOffsetsIn(names);
  const known = new Set(bases);
  // If the active segment's `.log` file is missing, save its transaction index, so that the salvage knows the lost abort markers.
  for (const offset of names.flatMap((name) => offsetOfFileName(name, transactionIndexSuffix) ?? [])) {
    if (offset > (bases.at(-1) ?? Infinity) && offset < syncedOffset) saveTransactionIndex(fs, directory, offset);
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
    segments.add(new Segment(context, baseOffset, state));
  }
}

/** Reports and returns the sealed segments that have lost records, in offset order. */
function findIncomplete(
  { context, config, logStartOffset: startOffset, hadOlderWriter }: LoadOptions,
  segments: SegmentList,
  { syncedOffset, hasSalvage, isFirstLost }: { syncedOffset: Offset; hasSalvage: boolean; isFirstLost: boolean },
): Segment[] {
  const endOffset = Math.max(syncedOffset, hasSalvage ? readSyncedOffset(context.fs, context.directory.path) : 0);
  const emptied = new Set([
    ...(isFirstLost ? [segments.first] : []),
    ...findEmptiedSegments(segments.all, { startOffset, endOffset }, config.mayHaveGaps),
  ]);
  for (const segment of emptied) {
    context.onDamagedFile?.({
      path: segment.path(logSuffix),
      problem: 'it is missing or empty, but it had records',
      consequence: 'the log is fetched again from that offset; if there is no other replica, the remaining segments are kept',
      outcome: 'lost',
    });
  }
  // Kafka and older releases compact and truncate segments without updating their size files.
  if (hadOlderWriter) forgetSizes(segments.all);
  const resized = findResizedSegments(segments.all, { startOffset, endOffset: syncedOffset });
  return [...emptied, ...resized].sort((a, b) => a.baseOffset - b.baseOffset);
}
