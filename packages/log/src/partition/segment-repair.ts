/**
 * Rewrites a segment in which a read has found damage, so that consumers can get past it. Only the last copy of a batch
 * needs this: any other replica truncates its log and fetches the records again.
 *
 * Intact batches keep their offsets, and an empty batch covers those that are lost. The new file replaces the old one by the same
 * steps as after compaction, so a crash leaves one or the other (B15).
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, leaderEpochPosition, noLeaderEpoch } from '@jackdaw/protocol';
import { join } from 'node:path';
import { CompactedFile } from '../compaction/compacted-file.ts';
import { SegmentSwap } from '../compaction/segment-swap.ts';
import { isTransientError, readSmallFile, StorageError, writeFully } from '../disk/fs.ts';
import { damagedSuffix, discardedBatchesFile, offsetIndexSuffix } from '../files/file-names.ts';
import { BatchKeeper, type KeptBatches } from '../files/kept-batches.ts';
import type { ActiveProducer } from '../producers/producer-state.ts';
import { isWholeBatch, readIntactBatches } from '../segment/intact-batches.ts';
import { OffsetIndex } from '../segment/offset-index.ts';
import type { Segment } from '../segment/segment.ts';
import {
  abortedWithin,
  encodeLostMarker,
  markersWithin,
  openTransactions,
  reportUnknownOutcomes,
  type OffsetRange,
} from './lost-markers.ts';
import { withoutMisplacedBatches } from './misplaced-batches.ts';
import type { OpenLog } from './open-log.ts';

export interface RepairResult {
  /** The offsets whose records could not be recovered. */
  readonly lost: readonly OffsetRange[];
  /** The intact batches for which the log has no place. Absent if there are none. */
  readonly discarded?: KeptBatches;
}

/**
 * Repairs the sealed segment that holds `offset`. Returns null, and changes nothing, if the log was truncated or closed in the
 * meantime. Rejects with StorageError.
 */
export async function repairSegment(
  log: OpenLog,
  offset: Offset,
  announce?: (result: RepairResult) => void,
): Promise<RepairResult | null> {
  const { segments, status } = log;
  const { truncations } = segments;
  const isInterrupted = (): boolean => status.isOver || status.isClosing || log.isCopying || segments.truncations !== truncations;
  const index = segments.indexFor(offset);
  const [segment, next] = [segments.at(index), segments.at(index + 1)];
  if (segment === undefined || next === undefined || isInterrupted()) return null;
  const file = new CompactedFile(log, segment.baseOffset);
  try {
    const { lost, unusable, undecided } = await copyIntactBatches(log, segment, file, next.baseOffset);
    await file.finish(next.baseOffset);
    const keeper = new BatchKeeper(segments.context.fs, join(segments.context.directory.path, discardedBatchesFile));
    for (const bytes of unusable) if (!isInterrupted() && isWholeBatch(bytes)) keeper.add(bytes);
    const discarded = await keeper.finish();
    const result = discarded === null ? { lost } : { lost, discarded };
    if (isInterrupted()) return null;
    const keptBefore = readSmallFile(segment.context.fs, segment.path(damagedSuffix));
    for (const aborted of segment.aborted.entries()) file.aborted.append(aborted);
    // Report the lost offsets before replacing the segment. The new file shows no trace of the loss, and the broker may crash
    // right after the replacement.
    announce?.(result);
    for (const { range, open } of undecided) reportUnknownOutcomes(segments.context, open, range);
    new SegmentSwap(log, [segment], file).finishNow();
    keepDamagedBytes(segment, keptBefore === null ? unusable : [keptBefore, ...unusable]);
    segments.corruptOffset = null;
    // Unless other damage remains, treat the producer state as complete again. No replica has the lost batches, so no later
    // replay can improve it.
    log.producers.isIncomplete &&= segments.all.some(({ damagedFrom }) => damagedFrom !== null);
    await segments.context.fs.syncDirectory(segments.context.directory.path);
    return result;
  } catch (error) {
    // Retention may have deleted the segment during the read.
    if (error instanceof StorageError && error.kind === 'notFound' && isInterrupted()) return null;
    throw error;
  } finally {
    file.discard();
  }
}

interface CopyResult extends Pick<RepairResult, 'lost'> {
  readonly unusable: Uint8Array[];
  /** For each range of lost offsets, the transactions that were open there and whose markers may have been lost with it. */
  readonly undecided: { readonly range: OffsetRange; readonly open: readonly ActiveProducer[] }[];
}

async function copyIntactBatches(log: OpenLog, segment: Segment, file: CompactedFile, endOffset: Offset): Promise<CopyResult> {
  const { clock, epochs, producers } = log;
  const lost: OffsetRange[] = [];
  const unusable: Uint8Array[] = [];
  const undecided: CopyResult['undecided'] = [];
  let nextOffset = segment.baseOffset;
  // The log's producer state describes the log end. Replay this segment separately to learn which transactions were open at the
  // damaged offsets.
  const replayed = producers.emptyCopy();
  replayed.readNewestSnapshot(producers.snapshots, { limit: nextOffset, firstOffset: nextOffset, nowMs: clock.wallMs() });
  const add = (batch: Uint8Array): void => {
    for (const completed of replayed.replayBatch(batch, 0)) replayed.completeTransaction(completed);
    file.add(batch);
  };
  const skipTo = (offset: Offset): void => {
    if (offset <= nextOffset) return;
    const range = { firstOffset: nextOffset, lastOffset: offset - 1 };
    lost.push(range);
    // Recreate the abort markers that were in the lost range. Without one, a consumer would keep dropping the producer's later
    // records.
    const aborted = abortedWithin(segment.aborted.entries(range.firstOffset), range);
    for (const marker of markersWithin(aborted, openTransactions(replayed), range)) {
      add(encodeLostMarker(marker, producers, epochs.epochForOffset(marker.lastOffset) ?? noLeaderEpoch));
    }
    undecided.push({ range, open: openTransactions(replayed) });
  };
  await segment.acquire();
  try {
    // Use the offset index on disk. The one in memory may have been rebuilt, in which case it ends at the damage.
    const saved = readSmallFile(segment.context.fs, segment.path(offsetIndexSuffix));
    const offsetIndex = saved === null ? null : new OffsetIndex(segment.baseOffset, saved);
    const parts = withoutMisplacedBatches(log, replayed.activeProducers(), () =>
      readIntactBatches({ ...segment.indexedLog(), offsetIndex, endOffset }),
    );
    for await (const { kind, bytes } of parts) {
      if (kind !== 'batch' || batchLastOffset(bytes, 0) >= endOffset) {
        unusable.push(bytes);
        continue;
      }
      skipTo(batchBaseOffset(bytes, 0));
      nextOffset = batchLastOffset(bytes, 0) + 1;
      const epoch = epochs.epochForOffset(nextOffset - 1);
      if (epoch !== null) new DataView(bytes.buffer, bytes.byteOffset).setInt32(leaderEpochPosition, epoch);
      add(bytes);
      await file.syncIfDue();
    }
  } finally {
    segment.release();
  }
  skipTo(endOffset);
  return { lost, unusable, undecided };
}

/** Saves unusable bytes beside a segment, for an operator. The broker never reads them, and deletes them with the segment. */
export function keepDamagedBytes(segment: Segment, parts: readonly Uint8Array[]): void {
  if (parts.length === 0) return;
  const { fs } = segment.context;
  try {
    const file = fs.open(segment.path(damagedSuffix), 'write');
    try {
      writeFully(fs, file, parts, fs.size(file));
    } finally {
      fs.close(file);
    }
  } catch (error) {
    if (!isTransientError(error)) throw error;
  }
}
