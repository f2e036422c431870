/**
 * Resets a group's offsets. The target is resolved to an offset in each partition and clamped to the log's range.
 */
import {
  alterShareOffsets,
  commitOffsets,
  describeShareGroup,
  fetchGroupPositions,
  listOffsets,
  partitionKey,
  type Cluster,
  type TopicPartition,
} from '@jackdaw/client';
import { ApiError, badRequest, notFound } from '@jackdaw/http';
import type { OffsetChange } from '../contract.ts';
import { timeOf } from '../messages/query.ts';
import { expectAllApplied } from '../partial-failure.ts';

export interface ResetRequest {
  /** If null, all partitions with a committed offset are reset. */
  readonly topic: string | null;
  readonly partitions: readonly number[] | null;
  /** The reset target: `start`, `end`, an offset, `@` followed by a time, or a shift (`+N` or `-N`). */
  readonly to: string;
}

export async function planReset(cluster: Cluster, groupId: string, request: ResetRequest): Promise<OffsetChange[]> {
  const target = targetOf(request.to);
  const committed = await fetchGroupPositions(cluster, groupId);
  const requested = request.topic === null ? committed : await partitionsOf(cluster, request.topic, request.partitions);
  if (requested.length === 0) throw notFound(`group ${groupId} has no committed offsets; specify a topic`);
  const offsetsAt = async (at: 'earliest' | 'latest' | { readonly timestamp: number }): Promise<number[]> => {
    const found = await listOffsets(
      cluster,
      requested.map(({ topic, partition }) => ({ topic, partition, at })),
    );
    return found.map(({ offset }) => offset);
  };
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  const timed = target.kind === 'time' ? await offsetsAt({ timestamp: target.timestamp }) : [];
  const before = new Map(committed.map((one) => [partitionKey(one.topic, one.partition), one.offset]));
  return requested.map(({ topic, partition }, i) => {
    const [start = 0, end = 0, at = -1] = [starts[i], ends[i], timed[i]];
    const current = before.get(partitionKey(topic, partition)) ?? null;
    const offsets = { start, end, time: at < 0 ? end : at, offset: target.number, shift: (current ?? end) + target.number };
    return { topic, partition, before: current, after: Math.min(end, Math.max(start, offsets[target.kind])) };
  });
}

/** Plans a reset to the given offsets, by topic and partition. An offset whose record has been deleted moves to the log start. */
export async function planExactReset(
  cluster: Cluster,
  groupId: string,
  offsets: ReadonlyMap<string, ReadonlyMap<number, number>>,
): Promise<OffsetChange[]> {
  const requested: TopicPartition[][] = [];
  for (const [topic, byPartition] of offsets) requested.push(await partitionsOf(cluster, topic, [...byPartition.keys()]));
  const partitions = requested.flat();
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      partitions.map((one) => ({ ...one, at })),
    );
  const [starts, ends, committed] = await Promise.all([
    offsetsAt('earliest'),
    offsetsAt('latest'),
    fetchGroupPositions(cluster, groupId),
  ]);
  const before = new Map(committed.map((one) => [partitionKey(one.topic, one.partition), one.offset]));
  return partitions.map(({ topic, partition }, i) => {
    const [offset = 0, start = 0, end = 0] = [offsets.get(topic)?.get(partition), starts[i]?.offset, ends[i]?.offset];
    if (offset > end) {
      const problem = `${topic}-${partition} ends at offset ${end}, before ${offset}`;
      throw new ApiError(409, 'OFFSET_OUT_OF_RANGE', `${problem}; nothing was reset. Preview the reset again`);
    }
    return { topic, partition, before: before.get(partitionKey(topic, partition)) ?? null, after: Math.max(start, offset) };
  });
}

export async function applyReset(cluster: Cluster, groupId: string, changes: readonly OffsetChange[]): Promise<void> {
  const offsets = changes.map(({ topic, partition, after }) => ({ topic, partition, offset: after }));
  const isShare = (await describeShareGroup(cluster, groupId)) !== null;
  const outcomes = isShare ? alterShareOffsets(cluster, groupId, offsets) : commitOffsets(cluster, groupId, { offsets });
  expectAllApplied(await outcomes, 'partitions were reset');
}

interface Target {
  readonly kind: 'start' | 'end' | 'offset' | 'shift' | 'time';
  readonly number: number;
  readonly timestamp: number;
}

function targetOf(to: string): Target {
  const none = { number: 0, timestamp: 0 };
  if (to === 'start' || to === 'end') return { ...none, kind: to };
  if (/^[+-]?\d{1,15}$/.test(to)) return { ...none, kind: /^\d/.test(to) ? 'offset' : 'shift', number: Number(to) };
  if (to.startsWith('@')) return { ...none, kind: 'time', timestamp: timeOf(to) };
  throw badRequest(`invalid reset target "${to.slice(0, 60)}"; use start, end, an offset, +N, -N, or @ followed by a time`);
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
