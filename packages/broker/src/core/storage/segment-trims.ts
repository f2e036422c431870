/** Frees space inside the first segments of a full log directory (`log/src/manager/segment-trim.ts`). */
import type { Offset } from '@jackdaw/base';
import { StorageError, trimFirstSegment, type LogDirectory, type PartitionLog } from '@jackdaw/log';
import type { MaintainedBroker } from './maintained-broker.ts';

export interface SegmentTrims {
  readonly expiryLimitOf: (log: PartitionLog) => Offset;
  /** Returns false when the broker is stopping. */
  readonly shouldContinue: () => boolean;
}

/** No rewrite begins after this time, so that retention gets its turn. The next round continues if the disk is still full. */
const maxRoundMs = 5_000;

export async function trimSegments(broker: MaintainedBroker, directory: LogDirectory, trims: SegmentTrims): Promise<void> {
  const { logManager, replicas, clock, codecs } = broker;
  const { expiryLimitOf, shouldContinue } = trims;
  let deadlineMs = Infinity;
  for (const log of [...logManager.logs([directory])]) {
    if (!shouldContinue() || clock.monotonicMs() > deadlineMs) return;
    const replica = replicas.ofLog(log);
    if (replica === undefined) continue;
    const beganMs = clock.monotonicMs();
    try {
      const result = await trimFirstSegment(log, {
        nowMs: logManager.trustedWallMs(),
        cleanupLimit: replica.bounds.cleanupLimit,
        expiryLimit: expiryLimitOf(log),
        codecs,
        shouldContinue,
        checkpointStart: async () => {
          replica.notifyLogStart();
          await directory.checkpointLogStartOffsets();
        },
      });
      if (result === null) continue;
      if (result.kind === 'corrupt') replicas.onCorrupt(replica, result.baseOffset);
      deadlineMs = Math.min(deadlineMs, beganMs + maxRoundMs);
      await logManager.removeDueFiles(Infinity, [directory]);
    } catch (error) {
      // Another log's remaining records may fit, and a failed disk goes offline at its next write.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}
