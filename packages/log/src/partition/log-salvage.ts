/**
 * Re-appends the intact batches that recovery truncated from a corrupt log (`files/salvage-files.ts`). This is done only when
 * there is no other replica to fetch them from.
 *
 * Every record keeps its offset, and an empty batch covers the lost offsets, as after compaction. Batches after a torn write
 * are not restored: they were never acknowledged, and an idempotent producer would take their presence as proof that the torn
 * batch was written (B2). Such batches, and any whose offsets the log has given to other records, are copied to a file for the
 * operator.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchLastOffset,
  batchLeaderEpoch,
  batchSizeInBytes,
  encodeBatch,
  isValidCrc,
  leaderEpochPosition,
} from '@jackdaw/protocol';
import { join } from 'node:path';
import { readSmallFile, type Fs } from '../disk/fs.ts';
import { discardedBatchesFile, journalSalvageFile } from '../files/file-names.ts';
import { markGap } from '../files/gap-markers.ts';
import { BatchKeeper } from '../files/kept-batches.ts';
import { listSalvagedSegments, readSyncedOffset, salvagePath } from '../files/salvage-files.ts';
import { readLosses, saveLoss } from '../files/salvage-losses.ts';
import { isPlausible } from '../segment/batch-scanner.ts';
import { offsetCountOf } from '../segment/damage-search.ts';
import { isWholeBatch, readIntactBatches, withNext, type FilePart } from '../segment/intact-batches.ts';
import { maxRelativeOffset } from '../segment/offset-index.ts';
import { readSavedOffsetIndex } from '../segment/saved-offset-indexes.ts';
import { readSavedTransactions } from '../segment/saved-transactions.ts';
import type { AbortedTransaction } from '../segment/transaction-index-file.ts';
import { abortedWithin, encodeLostMarker, openTransactions, reportUnknownOutcomes, type OffsetRange } from './lost-markers.ts';
import type { MaintainedLog } from './maintained-log.ts';
import { hasCopyInLog, withoutMisplacedBatches } from './misplaced-batches.ts';
import { appendReplicated } from './replicated-append.ts';
import { keepDamagedBytes, type RepairResult } from './segment-repair.ts';

const headerBytes = 61;

/**
 * Appends the salvaged batches. `leaderEpoch` is the partition's current epoch. If the log is replicated, the lost offsets are
 * marked for a refetch. Safe to repeat after a crash, and the result includes the losses of earlier attempts. The caller removes
 * the salvage files. Rejects with StorageError.
 */
export async function salvageLog(log: MaintainedLog, leaderEpoch: LeaderEpoch, isReplicated: boolean): Promise<RepairResult> {
  const { fs, directory } = log.current.segments.context;
  const lost = resumeLosses(log);
  const unusable: FilePart[] = [];
  const aborted = readSavedTransactions(fs, directory.path);
  const keeper = new BatchKeeper(fs, join(directory.path, discardedBatchesFile));
  for await (const [{ bytes: batch }, next] of withNext(recoverableBatches(log, unusable, keeper))) {
    if (log.current.status.isClosed) throw log.current.status.offlineError();
    if (batchLastOffset(batch, 0) < log.logStartOffset) continue;
    if (batchBaseOffset(batch, 0) < log.logEndOffset && log.logEndOffset > log.logStartOffset) {
      if ((await hasCopyInLog(batchBaseOffset(batch, 0), batch, log.current)) !== true) keeper.add(batch);
      continue;
    }
    await skipTo(log, batchBaseOffset(batch, 0), { lost, aborted, isReplicated });
    // The CRC does not cover the leader epoch, so it may be corrupt. If it does not lie between the epochs of the neighboring
    // batches, replace it with the previous batch's epoch.
    const previous = log.latestEpoch() ?? 0;
    const following = next === undefined ? -1 : batchLeaderEpoch(next.bytes, 0);
    const highest = following >= previous ? Math.min(following, leaderEpoch - 1) : leaderEpoch - 1;
    const epoch = batchLeaderEpoch(batch, 0);
    if (epoch < previous || epoch > highest) new DataView(batch.buffer, batch.byteOffset).setInt32(leaderEpochPosition, previous);
    appendReplicated(log, batch);
  }
  // Move the log end past the lost offsets. If they were reused, consumers that have already passed them would miss the new
  // records.
  const endOffset = Math.max(syncedOffsetOf(log), endOfDamagedTail(log.logEndOffset, unusable));
  await skipTo(log, endOffset, { lost, aborted, isReplicated });
  await log.flush();
  const unusableBytes = unusable.map(({ bytes }) => bytes);
  if (lost.length > 0 || unusable.some(({ kind }) => kind === 'damaged'))
    keepDamagedBytes(log.current.segments.active, unusableBytes);
  for (const bytes of unusableBytes) if (isWholeBatch(bytes)) keeper.add(bytes);
  const discarded = await keeper.finish();
  return discarded === null ? { lost } : { lost, discarded };
}

/**
 * Returns the offset after the last batch that `salvageLog` would recover. An election compares it with other replicas' logs, so
 * it must not be too high: a batch whose base offset no other batch confirms counts only up to the synced offset. Rejects with
 * StorageError.
 */
export async function salvageableEndOffset(log: MaintainedLog): Promise<Offset> {
  let endOffset = log.logEndOffset;
  for await (const { bytes, isUnconfirmed } of recoverableBatches(log, [], null)) {
    const limit = isUnconfirmed === true ? syncedOffsetOf(log) : Infinity;
    endOffset = Math.max(endOffset, Math.min(batchLastOffset(bytes, 0) + 1, limit));
  }
  return endOffset;
}

/** Returns the offset below which every record is known to have been synced before the damage. */
function syncedOffsetOf({ current }: MaintainedLog): Offset {
  const { fs, directory } = current.segments.context;
  return Math.max(current.recoveryPointAtOpen, readSyncedOffset(fs, directory.path));
}

/**
 * Returns the offset after the damaged batches that start at `logEndOffset`. It can be above the synced offset, because those
 * batches may be newer than the checkpoints.
 */
function endOfDamagedTail(logEndOffset: Offset, unusable: readonly FilePart[]): Offset {
  let endOffset = logEndOffset;
  for (const { kind, bytes, correction } of unusable) {
    if (kind === 'damaged' && (correction?.baseOffset ?? batchBaseOffset(bytes, 0)) === endOffset)
      endOffset += offsetCountOf(bytes);
  }
  return endOffset;
}

/**
 * Merges the batches of the salvaged segments with the journal's, in offset order. Duplicates are possible. The batches after a
 * torn write go to `keeper` instead.
 */
async function* recoverableBatches(
  log: MaintainedLog,
  unusable: FilePart[],
  keeper: BatchKeeper | null,
): AsyncGenerator<FilePart, void> {
  const { fs, directory } = log.current.segments.context;
  const journaled = readJournalBatches(fs, directory.path);
  const lastJournaled = journaled.at(-1);
  // Everything below this offset was synced, so a gap there is corruption even if it looks like a torn write.
  const syncedOffset = Math.max(syncedOffsetOf(log), lastJournaled === undefined ? 0 : batchBaseOffset(lastJournaled, 0));
  let nextOffset = log.logEndOffset;
  let nextJournaled = 0;
  let followsDamage = false;
  let followsTornWrite = false;
  const read = (): AsyncIterable<FilePart> => salvagedParts(fs, directory.path, syncedOffset);
  for await (const part of withoutMisplacedBatches(log.current, log.current.producers.activeProducers(), read)) {
    const { kind, bytes } = part;
    if (followsTornWrite) {
      if (keeper === null) break;
      if (isWholeBatch(bytes)) keeper.add(bytes);
      continue;
    }
    if (kind !== 'batch') {
      unusable.push(part);
      followsDamage = kind === 'damaged';
      continue;
    }
    const baseOffset = batchBaseOffset(bytes, 0);
    for (let batch = journaled[nextJournaled]; batch !== undefined; batch = journaled[++nextJournaled]) {
      if (batchBaseOffset(batch, 0) > baseOffset) break;
      nextOffset = Math.max(nextOffset, batchLastOffset(batch, 0) + 1);
      yield { kind: 'batch', bytes: batch };
    }
    followsTornWrite = baseOffset > Math.max(nextOffset, syncedOffset) && !followsDamage;
    if (followsTornWrite) {
      keeper?.add(bytes);
      continue;
    }
    nextOffset = Math.max(nextOffset, batchLastOffset(bytes, 0) + 1);
    followsDamage = false;
    yield part;
  }
  for (const bytes of journaled.slice(nextJournaled)) yield { kind: 'batch', bytes };
}

async function* salvagedParts(fs: Fs, directory: string, syncedOffset: Offset): AsyncGenerator<FilePart, void> {
  const origins = listSalvagedSegments(fs, directory);
  for (const [i, origin] of origins.entries()) {
    const next = origins[i + 1];
    const endOffset = next?.originalPosition === 0 && next.baseOffset > origin.baseOffset ? next.baseOffset : undefined;
    const offsetIndex = readSavedOffsetIndex(fs, directory, origin.baseOffset);
    const file = fs.open(salvagePath(directory, origin), 'read');
    try {
      yield* readIntactBatches({ fs, file, sizeBytes: fs.size(file), offsetIndex, syncedOffset, endOffset, ...origin });
    } finally {
      fs.close(file);
    }
  }
}

/** Reads the saved journal batches in offset order. If two have the same base offset, the later one wins. */
function readJournalBatches(fs: Fs, directory: string): Uint8Array[] {
  const bytes = readSmallFile(fs, join(directory, journalSalvageFile)) ?? new Uint8Array(0);
  const batches = new Map<Offset, Uint8Array>();
  for (let at = 0; bytes.length - at >= headerBytes && isPlausible(bytes, at); at += batchSizeInBytes(bytes, at)) {
    const end = at + batchSizeInBytes(bytes, at);
    if (end <= bytes.length && isValidCrc(bytes, at)) batches.set(batchBaseOffset(bytes, at), bytes.subarray(at, end));
  }
  return [...batches].sort(([a], [b]) => a - b).map(([, batch]) => batch);
}

/**
 * Picks up the losses that earlier, interrupted salvage attempts have saved. Reports their transactions of unknown outcome again,
 * and returns the offset ranges that those attempts skipped.
 */
function resumeLosses(log: MaintainedLog): OffsetRange[] {
  const { context } = log.current.segments;
  const lost: OffsetRange[] = [];
  for (const loss of readLosses(context.directory, log.logEndOffset)) {
    addRange(lost, { firstOffset: loss.firstOffset, lastOffset: Math.min(loss.lastOffset, log.logEndOffset - 1) });
    reportUnknownOutcomes(context, loss.undecided, loss);
  }
  return lost;
}

/** Adds a range that starts no lower than the others. A gap that was written in two attempts becomes one range. */
function addRange(lost: OffsetRange[], range: OffsetRange): void {
  const last = lost.at(-1);
  if (last === undefined || last.lastOffset + 1 < range.firstOffset) lost.push(range);
  else lost[lost.length - 1] = { firstOffset: last.firstOffset, lastOffset: Math.max(last.lastOffset, range.lastOffset) };
}

async function skipTo(
  log: MaintainedLog,
  offset: Offset,
  { lost, aborted, isReplicated }: { lost: OffsetRange[]; aborted: readonly AbortedTransaction[]; isReplicated: boolean },
): Promise<void> {
  if (offset <= log.logEndOffset) return;
  const { producers, segments, status } = log.current;
  if (isReplicated) markGap(segments.context.directory, { startOffset: log.logEndOffset, endOffset: offset });
  const range = { firstOffset: log.logEndOffset, lastOffset: offset - 1 };
  const restored = abortedWithin(aborted, range).filter(
    ({ producerId, firstOffset }) => producers.activeProducer(producerId)?.currentTxnStartOffset === firstOffset,
  );
  const undecided = openTransactions(producers).filter((open) => !restored.some((one) => one.producerId === open.producerId));
  await saveLoss(segments.context.directory, { ...range, undecided });
  if (status.isClosed) throw status.offlineError();
  addRange(lost, range);
  reportUnknownOutcomes(segments.context, undecided, range);
  for (const transaction of restored) {
    if (transaction.lastOffset < log.logEndOffset) continue;
    appendEmptyBatch(log, transaction.lastOffset);
    log.appendAsFollower(encodeLostMarker(transaction, producers, log.latestEpoch() ?? 0));
  }
  appendEmptyBatch(log, offset);
}

function appendEmptyBatch(log: MaintainedLog, offset: Offset): void {
  const baseOffset = log.logEndOffset;
  if (offset <= baseOffset) return;
  // A batch can span at most `maxRelativeOffset` offsets. Any remainder stays a gap, which readers accept between valid batches.
  const lastOffset = Math.min(offset - 1, baseOffset + maxRelativeOffset);
  log.appendAsFollower(encodeBatch({ records: [], baseOffset, lastOffset, leaderEpoch: log.latestEpoch() ?? 0 }));
}
