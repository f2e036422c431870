/**
 * Removes a log's last batches once the broker has found their leader epochs to be corrupt, which recovery alone cannot tell.
 */
import { saveSegmentEnd } from '../files/salvage-files.ts';
import type { EpochRaise } from '../recovery/batch-chain.ts';
import type { PartitionLog } from './partition-log.ts';

/**
 * Moves all batches from the start of a corrupt leader epoch onward to salvage files, as recovery does after any corrupt batch.
 * The epoch must be one of the log's `unconfirmedRaises`. Call this before the log is used. Rejects with StorageError.
 */
export async function setAsideFromEpoch(log: PartitionLog, { location, baseOffset }: EpochRaise): Promise<void> {
  const { current, directory } = log;
  const { fs } = current.segments.context;
  for (const segment of current.segments.all.filter((one) => one.baseOffset >= location.segment.baseOffset)) {
    const origin =
      segment === location.segment
        ? { baseOffset, originalPosition: location.position }
        : { baseOffset: segment.baseOffset, originalPosition: 0 };
    await segment.whilePinned(() => saveSegmentEnd(fs, directory, { file: segment.file(), ...origin }));
  }
  current.hasSalvage = true;
  log.recovery.wasCutInTheMiddle = true;
  log.truncateTo(baseOffset);
  await log.flush();
}
