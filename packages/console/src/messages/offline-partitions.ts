/** Finds the partitions of a query that have no leader. Reading one of them would only time out. */
import { unavailable, type TopicState } from '@jackdaw/http';
import type { RecordQuery } from './query.ts';

const maxNamedPartitions = 10;

/**
 * Returns the partitions without a leader, which a page of messages leaves out. Throws if all the queried partitions are offline.
 */
export function skippedPartitionsOf(topic: TopicState, query: RecordQuery): number[] {
  const offline = offlinePartitionsOf(topic, query);
  if (offline.length === (query.partition === null ? topic.partitions.size : 1)) expectOnline(topic, query);
  return offline;
}

export function expectOnline(topic: TopicState, query: RecordQuery): void {
  const offline = offlinePartitionsOf(topic, query);
  if (offline.length === 0) return;
  const named = `${offline.slice(0, maxNamedPartitions).join(', ')}${offline.length > maxNamedPartitions ? ', …' : ''}`;
  const problem = `${topic.name} has partitions without a leader (${named})`;
  throw unavailable(`${problem}; start their brokers, or choose another partition`, 'LEADER_NOT_AVAILABLE');
}

function offlinePartitionsOf({ partitions }: TopicState, query: RecordQuery): number[] {
  return [...partitions]
    .filter(([partition, { leader }]) => leader < 0 && (query.partition === null || partition === query.partition))
    .map(([partition]) => partition);
}
