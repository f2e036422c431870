/**
 * Finds the open transactions in this broker's logs, for a transaction coordinator that has lost its record of them.
 */
import { NumberMap } from '@jackdaw/base';
import type { OpenPartitions, TopicPartition } from '@jackdaw/coordinator';
import { parsePartitionDirectory, type LogManager } from '@jackdaw/log';

/** Covers followers too, and logs whose replica has no role yet. */
export function findOpenPartitions(logManager: LogManager): OpenPartitions {
  const open = new NumberMap<TopicPartition[]>();
  for (const log of logManager.logs()) {
    const parsed = parsePartitionDirectory(log.name);
    if (parsed === null) continue;
    for (const { producerId } of log.transactionalProducers()) {
      const partitions = open.get(producerId) ?? [];
      partitions.push({ topic: parsed.topicName, partition: parsed.partition });
      open.set(producerId, partitions);
    }
  }
  return open;
}
