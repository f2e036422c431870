/**
 * Keeps a follower's records while it copies its log afresh (B21), in case every other replica is lost before it has finished.
 *
 * Each segment gets a hard link named `<base offset>.<end offset>.former` before the log is emptied, so the truncation and its
 * recovery are the same as any other. The empty file `.jackdaw-former-log` shows that a directory has such links, which saves
 * listing every directory at startup.
 */
import { sometimes, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { join } from 'node:path';
import { logSuffix, segmentFileName } from '../files/file-names.ts';
import { readIntactBatches } from '../segment/intact-batches.ts';
import type { PartitionLog } from './partition-log.ts';
import { appendReplicated } from './replicated-append.ts';

const markerFile = '.jackdaw-former-log';

interface FormerSegment {
  readonly path: string;
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
}

/** Throws StorageError. */
export function hasFormerLog(log: PartitionLog): boolean {
  return log.current.segments.context.fs.stat(join(log.directory, markerFile)) !== null;
}

/**
 * Durably keeps the log's records. Call this right before emptying it. If the log is itself an unfinished copy, the records that
 * were kept earlier stay instead, unless the copy has reached their end. Throws StorageError.
 */
export function keepFormerLog(log: PartitionLog): void {
  if ((listFormerSegments(log).at(-1)?.endOffset ?? 0) > log.logEndOffset) return;
  const { segments } = log.current;
  const { fs, directory } = segments.context;
  segments.swap?.finishNow();
  discardFormerLog(log);
  fs.close(fs.open(join(directory.path, markerFile), 'write'));
  for (const [index, segment] of segments.all.entries()) {
    const endOffset = segments.at(index + 1)?.baseOffset ?? segments.endOffset;
    fs.link(segment.path(logSuffix), join(directory.path, segmentFileName(segment.baseOffset, `.${endOffset}.former`)));
  }
  directory.syncNow();
}

/** Schedules the kept records for deletion. Throws StorageError. */
export function discardFormerLog(log: PartitionLog): void {
  const { segments, clock } = log.current;
  const { fs, directory } = segments.context;
  const removal = { dueMs: clock.wallMs(), removal: segments.truncations };
  // Start at the end, so that a crash leaves a prefix of the log.
  for (const { path } of listFormerSegments(log).toReversed()) directory.removeLater(path, removal);
  fs.unlink(join(directory.path, markerFile));
}

/**
 * Replaces the log's records with the kept ones if those reach further, and returns whether it did. The kept records stay, so
 * this is safe to repeat after a crash. Nothing else may append or truncate meanwhile. Rejects with StorageError.
 */
export async function restoreFormerLog(log: PartitionLog): Promise<boolean> {
  let firstOffset: Offset | null = null;
  let endOffset = 0;
  for await (const batch of readFormerBatches(log)) {
    firstOffset ??= batchBaseOffset(batch, 0);
    endOffset = batchLastOffset(batch, 0) + 1;
  }
  if (firstOffset === null || endOffset <= log.logEndOffset) return false;
  const { offset, snapshot } = await log.producersAtStart();
  expectOpen(log);
  sometimes('log: former log restored');
  // This replica's own retention may have deleted more than the leader's. The producer state is valid only at the leader's start.
  if (firstOffset > offset) log.truncateFullyAndStartAt(firstOffset);
  else log.truncateFullyAndStartAt(offset, snapshot);
  for await (const batch of readFormerBatches(log)) {
    if (batchLastOffset(batch, 0) >= offset) appendReplicated(log, batch);
  }
  await log.flush();
  return true;
}

/** Yields the kept batches, up to the first that is damaged or missing. */
async function* readFormerBatches(log: PartitionLog): AsyncGenerator<Uint8Array, void> {
  const { fs } = log.current.segments.context;
  let nextOffset: Offset | null = null;
  for (const { path, baseOffset, endOffset } of listFormerSegments(log)) {
    if (nextOffset !== null && baseOffset !== nextOffset) return;
    nextOffset = endOffset;
    const file = fs.open(path, 'read');
    try {
      for await (const { kind, bytes, correction } of readIntactBatches({ fs, file, baseOffset, sizeBytes: fs.size(file) })) {
        expectOpen(log);
        if (kind !== 'batch' || correction !== undefined || batchLastOffset(bytes, 0) >= endOffset) return;
        yield bytes;
      }
    } finally {
      fs.close(file);
    }
  }
}

function expectOpen({ current: { status } }: PartitionLog): void {
  if (status.isOver || status.isClosing) throw status.offlineError();
}

/** Lists the kept segments in offset order. */
function listFormerSegments({ current, directory }: PartitionLog): FormerSegment[] {
  return current.segments.context.fs
    .list(directory)
    .toSorted()
    .flatMap((name) => {
      const match = /^(\d{20})\.(\d+)\.former$/.exec(name);
      return match === null ? [] : [{ path: join(directory, name), baseOffset: Number(match[1]), endOffset: Number(match[2]) }];
    });
}
