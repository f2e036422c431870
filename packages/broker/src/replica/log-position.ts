/**
 * Describes a replica's log to the controller, which compares the logs of a partition before it elects a leader after a crash
 * (A30).
 */
import type { Offset } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';
import type { Partition } from './partition.ts';

export type LogPosition = BrokerHeartbeatRequest['logPositions'][number];

/** The controller looks up another replica's last epoch among these. Replicas that were in sync differ by one or two. */
const maxEpochs = 8;

/** `log` is null if it has failed or could not be opened. */
export function logPositionOf(
  replica: Partition,
  log: PartitionLog | null,
  saved: { readonly salvageEndOffset: Offset; readonly dueOffset: Offset },
): LogPosition {
  const { topicId, partition, leaderEpoch } = replica;
  const id = { topicId, partition, leaderEpoch };
  if (log === null) return { ...id, ...saved, startOffset: 0, endOffset: -1, epochs: [] };
  // Records that are not durable yet must not win an election: another crash could take them.
  const endOffset = log.durableOffset;
  const entries = log.current.epochs.entries.filter(({ startOffset }) => startOffset < endOffset).slice(-maxEpochs);
  const epochs = entries.map(({ epoch }, i) => ({ epoch, endOffset: entries[i + 1]?.startOffset ?? endOffset }));
  return { ...id, ...saved, startOffset: log.logStartOffset, endOffset, epochs };
}
