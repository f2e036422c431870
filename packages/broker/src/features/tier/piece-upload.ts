/**
 * Uploads a range of the leader's log as one piece. The batches stream from the log to the store, one read at a time, and the log
 * verifies their CRCs.
 */
import { maxOf, pushAll, type Offset, type Randomness } from '@jackdaw/base';
import type { ReadBuffers, ReadOptions, ReadResult } from '@jackdaw/log';
import { batchBaseOffset, batchCrc, ErrorCode, errorName, isError } from '@jackdaw/protocol';
import {
  encodeFooter,
  epochsBetween,
  footerBytesOf,
  footerOf,
  footerRangeOf,
  PieceIndexer,
  pieceKeyOf,
  uploadIdBound,
  withArrival,
  type AbortedRange,
  type Piece,
  type PiecePlan,
} from '@jackdaw/tier';
import type { Leadership } from '../host/leader-tasks.ts';
import { asBuffer, type TierStore } from './tier-store.ts';

export interface PlannedUpload extends PiecePlan {
  readonly lastAppendMs: number;
  /** −1 if no batch has old timestamps. */
  readonly arrivalMs: number;
  readonly lastBatchCrc: number;
}

export interface UploadContext extends Leadership {
  readonly store: TierStore;
  readonly prefix: string;
  readonly signal: AbortSignal;
  readonly random: Randomness;
  readonly buffers: ReadBuffers;
}

/** A piece ends after the step that reaches either limit. The second bounds the size of its footer. */
const maxPieceBytes = 128 * 1024 * 1024;
const maxAbortedTransactions = 10_000;
const stepBytes = 8 * 1024 * 1024;
/** A piece expires as a whole, so it combines only segments whose last appends are at most this far apart. */
const maxSegmentSpreadMs = 3_600_000;
const readBytes = 1024 * 1024;

/** Plans the next piece of [baseOffset, maxOffset). Resolves to null if the range has no whole batch. */
export async function planUpload(
  { replica, leader }: Leadership,
  baseOffset: Offset,
  maxOffset: Offset,
): Promise<PlannedUpload | null> {
  const aborted: AbortedRange[] = [];
  const appendTimes: number[] = [];
  let endOffset = baseOffset;
  let dataBytes = 0;
  while (endOffset < maxOffset && dataBytes < maxPieceBytes && aborted.length < maxAbortedTransactions) {
    const step = await replica.reader.measure(leader, { fetchOffset: endOffset, maxOffset, maxBytes: stepBytes });
    if (isError(step)) throw readError(step);
    if (step.endOffset <= endOffset || step.lastAppendMs - (appendTimes[0] ?? Infinity) > maxSegmentSpreadMs) break;
    const overlapping = await replica.reader.abortedTransactions(leader, endOffset, step.endOffset);
    if (isError(overlapping)) throw readError(overlapping);
    // Avoid duplicates: an aborted transaction that began before this step's offsets was already listed by an earlier step.
    const listedBelow = endOffset === baseOffset ? 0 : endOffset;
    pushAll(
      aborted,
      overlapping.filter(({ firstOffset }) => firstOffset >= listedBelow),
    );
    if (step.sizeBytes > 0) appendTimes.push(step.lastAppendMs);
    endOffset = step.endOffset;
    dataBytes += step.sizeBytes;
  }
  if (dataBytes === 0) return null;
  aborted.sort((a, b) => a.lastOffset - b.lastOffset);
  const epochs = epochsBetween(replica.reader.localEpochs, baseOffset, endOffset);
  const lastBatchCrc = (await localCrcAt({ replica, leader }, endOffset - 1)) ?? 0;
  const arrivalMs = replica.reader.arrivalMsOf(baseOffset, endOffset);
  return { baseOffset, endOffset, dataBytes, epochs, aborted, lastAppendMs: maxOf(appendTimes), arrivalMs, lastBatchCrc };
}

/** Resolves to the CRC of the local batch that has this offset, or to null if the log has a gap there. */
export async function localCrcAt({ replica, leader }: Leadership, offset: Offset): Promise<number | null> {
  const limits = { maxOffset: replica.bounds.logEndOffset, maxBytes: 1, minOneBatch: true };
  const [batch] = (await readLocal({ replica, leader }, { ...limits, fetchOffset: offset })).chunks;
  return batch === undefined || batchBaseOffset(batch, 0) > offset ? null : batchCrc(batch, 0);
}

/** Resolves once the store has returned the piece's footer, which shows that the whole object is there. */
export async function uploadPiece(context: UploadContext, plan: PlannedUpload): Promise<Piece> {
  const { store, prefix, signal, random } = context;
  const { baseOffset, endOffset, dataBytes, lastAppendMs, lastBatchCrc } = plan;
  const uploadId = Math.floor(random.float() * uploadIdBound);
  const footerBytes = footerBytesOf(plan);
  const piece = {
    baseOffset,
    uploadId,
    endOffset,
    dataBytes,
    footerBytes,
    maxTimestamp: -1,
    lastAppendMs,
    lastBatchCrc,
    isTruncated: false,
  };
  const key = pieceKeyOf(prefix, piece);
  await store.objects.put(key, { sizeBytes: dataBytes + footerBytes, chunks: () => chunksOf(context, plan) }, { signal });
  const { body } = await store.objects.get(key, { range: footerRangeOf(piece), signal });
  const maxTimestamp = maxOf(footerOf(piece, body).blocks.map((block) => block.maxTimestamp));
  return withArrival({ ...piece, maxTimestamp }, plan.arrivalMs);
}

async function* chunksOf({ replica, leader, buffers }: UploadContext, plan: PlannedUpload): AsyncGenerator<Buffer> {
  const indexer = new PieceIndexer(plan);
  const limits = { maxOffset: plan.endOffset, maxBytes: readBytes, minOneBatch: true, buffers };
  for (let fetchOffset = plan.baseOffset; fetchOffset < plan.endOffset;) {
    const read = await readLocal({ replica, leader }, { ...limits, fetchOffset });
    if (read.sizeBytes === 0) break;
    for (const chunk of read.chunks) {
      indexer.add(chunk);
      yield asBuffer(chunk);
      buffers.giveBack(chunk);
    }
    fetchOffset = read.nextOffset;
  }
  yield asBuffer(encodeFooter(indexer.finish()));
}

async function readLocal({ replica, leader }: Leadership, options: ReadOptions): Promise<Extract<ReadResult, { kind: 'data' }>> {
  const read = await replica.reader.read(leader, options);
  if (isError(read)) throw readError(read);
  if (read.kind === 'corrupt') throw new Error(`the local log is corrupt at offset ${read.baseOffset}`);
  if (read.kind === 'outOfRange') throw readError(ErrorCode.OFFSET_OUT_OF_RANGE);
  return read;
}

function readError(errorCode: ErrorCode): Error {
  return new Error(`the local log could not be read (${errorName(errorCode)})`);
}
