/**
 * Handles UploadBackup: copies ranges of the logs that this broker leads into one buffer, and uploads that as bundles.
 *
 * Small extents share a bundle, so the number of PUTs follows the bytes and not the partitions. A large extent gets its own,
 * which can be deleted as soon as retention has passed it.
 */
import { scaledToMemory, Slices } from '@jackdaw/base';
import type { ReadBuffers } from '@jackdaw/log';
import {
  batchBaseOffset,
  batchCrc,
  batchLastOffset,
  batchLeaderEpoch,
  batchRecordsCount,
  crc32c,
  eachBatch,
  ErrorCode,
  isError,
  uploadOutcomes,
  type UploadBackupRequest,
  type UploadBackupResponse,
} from '@jackdaw/protocol';
import { readBothTiers, type LeaderReplica } from '../../core/fetch/both-tiers.ts';
import type { BackupFolder } from './points/backup-folder.ts';
import { bundleIdBound } from './points/catalog.ts';
import type { BackupBroker } from './backup-broker.ts';
import type { LocalRound } from './local-round.ts';

export type UploadRange = UploadBackupRequest['ranges'][number];
export type UploadResult = UploadBackupResponse['results'][number];

export interface UploadContext {
  readonly broker: BackupBroker;
  readonly folder: BackupFolder;
  /** The backup round that the upload belongs to. Null for a repack, which merges extents between rounds. */
  readonly round: LocalRound | null;
  readonly buffers: ReadBuffers;
}

export const maxBundleBytes = 16 * 1024 * 1024;
export const largeExtentBytes = 4 * 1024 * 1024;
const readBytes = 1024 * 1024;
/** The read buffers that one request fills. */
export const buffersPerUpload = maxBundleBytes / readBytes + 2;

interface CopiedRange {
  readonly result: UploadResult;
  readonly chunks: readonly Buffer[];
}

const nothing = {
  errorCode: ErrorCode.NONE,
  bundle: -1,
  position: 0,
  sizeBytes: 0,
  crc: 0,
  endOffset: -1,
  lastEpoch: -1,
  lastBatchCrc: 0,
};

/** Uploads the requested log ranges as bundles, and returns the outcome for each range. Rejects with StoreError. */
export async function uploadRanges(context: UploadContext, request: UploadBackupRequest): Promise<UploadBackupResponse> {
  const { broker, folder } = context;
  const slices = new Slices('backup', broker);
  const copies: CopiedRange[] = [];
  // A round requests what is left again, so a small broker may upload less at a time. A repack needs its whole range.
  const affordableBytes = Math.max(2 * largeExtentBytes, scaledToMemory(maxBundleBytes, broker.limits.memoryBytes));
  let leftBytes = context.round === null ? request.maxBytes : Math.min(request.maxBytes, affordableBytes);
  for (const range of request.ranges) {
    if (leftBytes <= 0) break;
    const copy = await copyRange(context, range, leftBytes, slices);
    copies.push(copy);
    leftBytes -= copy.result.sizeBytes;
  }
  const large = copies.filter(({ result }) => result.sizeBytes >= largeExtentBytes);
  const small = copies.filter(({ result }) => result.sizeBytes > 0 && result.sizeBytes < largeExtentBytes);
  const groups = [...large.map((copy) => [copy]), ...(small.length > 0 ? [small] : [])];
  const bundles: UploadBackupResponse['bundles'] = [];
  for (const group of groups) {
    let sizeBytes = 0;
    for (const { result } of group) {
      result.bundle = bundles.length;
      result.position = sizeBytes;
      sizeBytes += result.sizeBytes;
    }
    const id = Math.floor(broker.random.float() * bundleIdBound);
    const body = group === small ? Buffer.concat(group.flatMap(({ chunks }) => chunks)) : bodyOf(group, sizeBytes);
    await folder.retrying(() => folder.store.put(folder.bundleKey({ sequence: request.sequence, id }), body));
    for (const { chunks } of group) for (const chunk of chunks) context.buffers.giveBack(chunk);
    bundles.push({ id, sizeBytes });
  }
  return { errorMessage: null, bundles, results: copies.map(({ result }) => result) };
}

function bodyOf(group: readonly CopiedRange[], sizeBytes: number): { sizeBytes: number; chunks: () => AsyncIterable<Buffer> } {
  return {
    sizeBytes,
    chunks: async function* () {
      for (const { chunks } of group) yield* chunks;
    },
  };
}

async function copyRange(context: UploadContext, range: UploadRange, maxBytes: number, slices: Slices): Promise<CopiedRange> {
  const { broker, round } = context;
  if (slices.isOver) await new Promise<void>(slices.next);
  const replica = broker.replicas.getById(range.topicId, range.partition);
  const leader = replica?.leader;
  if (replica === undefined || leader?.leaderEpoch !== range.leaderEpoch) return unreadable(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  // The batch before the range is compared with the backup's last batch, to detect divergence. That is impossible if the batch is
  // in tiered storage whose manifest is lost.
  const isComparable = !(replica.bounds.isRemote(range.fromOffset - 1) && replica.remote?.manifestFailure?.isLost === true);
  if (isComparable && range.previousEpoch >= 0) {
    if (range.fromOffset <= replica.bounds.logStartOffset) return without(uploadOutcomes.deleted);
    if (replica.reader.epochForOffset(range.fromOffset - 1) !== range.previousEpoch) return without(uploadOutcomes.diverged);
  }
  round?.pauseCompaction(replica);
  const mismatch = isComparable && range.previousCrc >= 0 ? await checkPreviousBatch({ replica, leader }, range) : null;
  if (mismatch !== null) return mismatch;
  const copy = await copyBatches({ replica, leader }, range, { maxBytes, slices, buffers: context.buffers });
  if (copy.result.endOffset === range.toOffset) round?.resumeCompaction(replica);
  return copy;
}

/** Returns null if the log's batch before the range is the backup's last one. Compaction may have removed or rewritten it. */
async function checkPreviousBatch(source: LeaderReplica, { fromOffset, previousCrc }: UploadRange): Promise<CopiedRange | null> {
  const read = await readBothTiers(source, {
    fetchOffset: fromOffset - 1,
    maxOffset: fromOffset,
    maxBytes: 1,
    minOneBatch: true,
  });
  if (isError(read)) return unreadable(read);
  if (read.kind === 'corrupt') return unreadable(ErrorCode.CORRUPT_MESSAGE);
  if (read.kind === 'outOfRange') return without(uploadOutcomes.deleted);
  const [batch] = read.chunks;
  return batch !== undefined && batchCrc(batch, 0) === previousCrc ? null : without(uploadOutcomes.diverged);
}

async function copyBatches(
  source: LeaderReplica,
  { fromOffset, toOffset, allowsCompacted }: UploadRange,
  { maxBytes, slices, buffers }: { readonly maxBytes: number; readonly slices: Slices; readonly buffers: ReadBuffers },
): Promise<CopiedRange> {
  const result = { ...nothing, outcome: uploadOutcomes.uploaded, endOffset: fromOffset };
  const chunks: Buffer[] = [];
  while (result.endOffset < toOffset && result.sizeBytes < maxBytes) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const limits = { maxOffset: toOffset, maxBytes: Math.min(readBytes, maxBytes - result.sizeBytes), minOneBatch: true };
    const read = await readBothTiers(source, { ...limits, fetchOffset: result.endOffset, buffers });
    if (isError(read)) return unreadable(read);
    if (read.kind === 'corrupt') return unreadable(ErrorCode.CORRUPT_MESSAGE);
    if (read.kind === 'outOfRange') return without(uploadOutcomes.deleted);
    // An empty read means that no batch ends at `toOffset` any more, which only compaction can cause.
    if (read.sizeBytes === 0) return without(uploadOutcomes.compacted);
    const bytes = joinChunks(read, buffers);
    for (const position of eachBatch(bytes)) {
      const endOffset = batchLastOffset(bytes, position) + 1;
      const offsets = endOffset - Math.min(result.endOffset, batchBaseOffset(bytes, position));
      if (!allowsCompacted && batchRecordsCount(bytes, position) < offsets) return without(uploadOutcomes.compacted);
      result.endOffset = endOffset;
      result.lastEpoch = batchLeaderEpoch(bytes, position);
      result.lastBatchCrc = batchCrc(bytes, position);
    }
    result.crc = crc32c(bytes, 0, bytes.length, result.crc);
    result.sizeBytes += bytes.length;
    chunks.push(bytes);
  }
  return { result, chunks };
}

/** Copies a read, because its chunks may be views of the log's cache, which must not stay pinned while the store is slow. */
function joinChunks(read: { readonly chunks: readonly Uint8Array[]; readonly sizeBytes: number }, buffers: ReadBuffers): Buffer {
  const bytes = buffers.take(read.sizeBytes);
  let position = 0;
  for (const chunk of read.chunks) {
    bytes.set(chunk, position);
    position += chunk.length;
    buffers.giveBack(chunk);
  }
  return bytes;
}

function without(outcome: number): CopiedRange {
  return { result: { ...nothing, outcome }, chunks: [] };
}

function unreadable(errorCode: ErrorCode): CopiedRange {
  return { result: { ...nothing, outcome: uploadOutcomes.unreadable, errorCode }, chunks: [] };
}
