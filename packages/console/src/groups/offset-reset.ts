/** Translates a request for an offset reset for the client's planner, and the planner's errors for the API. */
import {
  fetchGroupPositions,
  OffsetChangeError,
  planOffsetReset,
  type Cluster,
  type PartitionOffset,
  type PlannedReset,
  type ResetTarget,
  type TopicPartition,
} from '@jackdaw/client';
import { ApiError, badRequest, notFound } from '@jackdaw/http';
import { timeOf } from '../messages/query.ts';

export interface ResetRequest {
  /** If null, all topics in which the group has a committed offset are reset. */
  readonly topic: string | null;
  readonly partitions: readonly number[] | null;
  /** The reset target: `start`, `end`, an offset, `@` followed by a time, or a shift (`+N` or `-N`). */
  readonly to: string;
}

export async function planReset(cluster: Cluster, groupId: string, request: ResetRequest): Promise<PlannedReset[]> {
  const { topic, partitions, to } = request;
  const target = targetOf(to);
  const requested = await (topic === null
    ? partitionsOfGroup(cluster, groupId, target)
    : partitionsOf(cluster, topic, partitions));
  if (requested.length === 0) throw notFound(`group ${groupId} has no committed offsets; specify a topic`);
  return planOffsetReset(cluster, groupId, requested, target);
}

/** Plans a reset to the given offsets, by topic and partition. An offset whose record has been deleted moves to the log start. */
export async function planExactReset(
  cluster: Cluster,
  groupId: string,
  byTopic: ReadonlyMap<string, ReadonlyMap<number, number>>,
): Promise<PlannedReset[]> {
  const offsets: PartitionOffset[] = [];
  for (const [topic, byPartition] of byTopic) {
    for (const one of await partitionsOf(cluster, topic, [...byPartition.keys()])) {
      offsets.push({ ...one, offset: byPartition.get(one.partition) ?? 0 });
    }
  }
  return planOffsetReset(cluster, groupId, offsets, { kind: 'previewed', offsets });
}

const remedies: Readonly<Record<OffsetChangeError['code'], string>> = {
  MUST_STOP: 'Stop its members first, and whatever restarts them.',
  NON_EMPTY_GROUP:
    'For a consumer group, apply the change with "live": true. Otherwise stop them first, and whatever restarts them.',
  NO_OFFSET: 'Nothing was reset. Choose other partitions, or another target.',
  OFFSET_OUT_OF_RANGE: 'No offset was changed. Preview the change again.',
  OFFSET_MOVED: 'Nothing was skipped. Check the records again.',
  OPEN_TRANSACTION: 'No offset was changed. Wait for the transaction to end, or abort it.',
  SHARE_GROUP: 'See its dead letters instead.',
  STANDALONE_CONSUMER: 'No offset was changed. Stop that client first, and whatever restarts it.',
  TOO_MANY_RECORDS: 'Skip them in several steps, or reset the offset.',
  UNCOMMITTED_PARTITIONS: 'No offset was changed. Choose where they continue: set uncommitted to earliest or latest.',
};

export function withRemedy<T>(change: Promise<T>): Promise<T> {
  return change.catch((error: unknown) => {
    if (!(error instanceof OffsetChangeError)) throw error;
    throw new ApiError(409, error.code, `${error.message.replace(/\.$/, '')}. ${remedies[error.code]}`);
  });
}

function targetOf(to: string): ResetTarget {
  if (to === 'start') return { kind: 'earliest' };
  if (to === 'end') return { kind: 'latest' };
  if (/^\d{1,15}$/.test(to)) return { kind: 'offset', offset: Number(to) };
  if (/^[+-]\d{1,15}$/.test(to)) return { kind: 'shift', by: Number(to), defaultsToEnd: true };
  if (to.startsWith('@')) return { kind: 'timestamp', timestamp: timeOf(to) };
  throw badRequest(`invalid reset target "${to.slice(0, 60)}"; use start, end, an offset, +N, -N, or @ followed by a time`);
}

async function partitionsOfGroup(cluster: Cluster, groupId: string, target: ResetTarget): Promise<TopicPartition[]> {
  const committed = await fetchGroupPositions(cluster, groupId);
  // A partition without a committed offset would be shifted from its end, so the group would skip its records.
  if (target.kind === 'shift') return committed;
  const topics = [...new Set(committed.map(({ topic }) => topic))];
  return (await Promise.all(topics.map((topic) => partitionsOf(cluster, topic, null)))).flat();
}

async function partitionsOf(cluster: Cluster, name: string, chosen: readonly number[] | null): Promise<TopicPartition[]> {
  const { partitions } = await cluster.topic(name, { isFresh: true });
  const existing = new Set(partitions.map(({ partition }) => partition));
  const wrong = chosen?.find((one) => !existing.has(one));
  if (wrong !== undefined) throw notFound(`${name} has no partition ${wrong}; its partition count is ${partitions.length}`);
  const selected = chosen === null ? existing : new Set(chosen);
  const requested = partitions.filter(({ partition }) => selected.has(partition));
  return requested.map(({ partition }) => ({ topic: name, partition }));
}
