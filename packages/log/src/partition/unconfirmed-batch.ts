/**
 * Removes a log's last batch once the broker has found its leader epoch to be corrupt, which recovery alone cannot always tell.
 */
import { saveSegmentEnd } from '../files/salvage-files.ts';
import type { PartitionLog } from './partition-log.ts';

/**
 * Moves the log's `unconfirmedBatch` to a salvage file, as recovery does with any corrupt batch. Call this before
 * the log is used. Rejects with StorageError.
 */
export async function setAsideUnconfirmedBatch(log: PartitionLog): Promise<void> {
  const { current, directory } = log;
  if (current.unconfirmedBatch === null) return;
  const { location, baseOffset } = current.unconfirmedBatch;
  const { segment, position: originalPosition } = location;
  const { fs } = current.segments.context;
  await segment.whilePinned(() => saveSegmentEnd(fs, directory, { file: segment.file(), baseOffset, originalPosition }));
  current.hasSalvage = true;
  log.recovery.wasCutInTheMiddle = true;
  log.truncateTo(baseOffset);
  await log.flush();
}
