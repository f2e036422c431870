/**
 * Describes a replica's log to the controller, which compares the logs of a partition before it elects a leader after a crash
 * (A30).
 */
import type { Offset } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';
import type { Partition } from './partition.ts';

export type LogPosition = BrokerHeartbeatRequest['logPositions'][number];

/**
 * The number of recent epochs to report. The controller looks up other replicas' last epochs among them, and in-sync replicas
 * differ by one or two.
 */
const maxEpochs = 8;

/**
 * Returns the position of a replica's log for a leader election. `log` is null if it has failed or could not be opened.
 *
 * Returns null while the log has unsynced records. They must not win an election, because another crash could lose them. Nor can
 * they be left out, because the controller would then take the log for shorter than it is.
 */
export function logPositionOf(
  replica: Pick<Partition, 'topicId' | 'partition' | 'leaderEpoch'>,
  log: PartitionLog | null,
  saved: { readonly salvageEndOffset: Offset; readonly dueOffset: Offset; readonly isRecreated: boolean },
): LogPosition | null {
  const { topicId, partition, leaderEpoch } = replica;
  const id = { topicId, partition, leaderEpoch };
  if (log === null || log.isOffline) return { ...id, ...saved, startOffset: 0, endOffset: -1, epochs: [] };
  const endOffset = log.logEndOffset;
  if (log.durableOffset < endOffset) return null;
  const entries = log.current.epochs.entries.filter(({ startOffset }) => startOffset < endOffset).slice(-maxEpochs);
  const epochs = entries.map(({ epoch }, i) => ({ epoch, endOffset: entries[i + 1]?.startOffset ?? endOffset }));
  return { ...id, ...saved, startOffset: log.logStartOffset, endOffset, epochs };
}
