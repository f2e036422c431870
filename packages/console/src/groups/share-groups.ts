/**
 * Describes share groups for the console. The coordinator provides start offsets, and the partition leaders provide the lag and
 * the acquired records.
 */
import { describeShareGroup, describeShareProgress, type Cluster, type GroupMember } from '@jackdaw/client';
import type { GroupDetail, ListedLag, ShareDetail } from '../contract.ts';
import type { SharePartitionStats } from '../stats/stats.ts';
import type { TopicTable } from '../stats/topic-table.ts';
import type { BasicDetail } from './group-progress.ts';

/** Returns null if the group no longer exists. */
export async function shareGroupOf(
  cluster: Cluster,
  id: string,
  topics: TopicTable,
): Promise<Omit<BasicDetail, keyof ListedLag | 'rights' | 'share'> | null> {
  const group = await describeShareGroup(cluster, id);
  if (group === null) return null;
  const found = await describeShareProgress(cluster, id);
  const offsets = found.map(({ topic, partition, startOffset, lag }) => {
    // The leader's last report of the end offset may be older than the group's start offset and lag, so `end` is raised to match
    // them.
    const { start = 0, end = 0 } = topics.partitionsOf(topic).get(partition) ?? {};
    const minEnd = (startOffset ?? start) + (lag ?? 0);
    return { topic, partition, committed: startOffset, lag, memberId: null, start, end: Math.max(end, minEnd) };
  });
  return {
    id,
    state: group.state,
    members: group.members.length,
    topics: new Set(found.map(({ topic }) => topic)).size,
    coordinator: group.coordinatorId,
    isShare: true,
    type: 'share',
    protocol: group.protocol,
    epochs: null,
    memberList: membersOf(group),
    streams: null,
    offsets,
  };
}

/** Summarizes the partitions' in-flight records and acquisition locks. `nowMs` is wall-clock time. */
export function locksOf(found: readonly SharePartitionStats[], nowMs: number): Pick<ShareDetail, 'partitions' | 'locks'> {
  const partitions = found.map(({ topic, partition, endOffset, acquired, released, archiving, archived, ranges }) => ({
    topic,
    partition,
    handedOut: endOffset,
    acquired,
    released,
    archiving,
    archived: archived + archiving,
    mostDeliveries: ranges.reduce((most, { deliveryCount }) => Math.max(most, deliveryCount), 0),
  }));
  const locks = found.flatMap(({ topic, partition, ranges }) =>
    ranges
      .filter(({ state }) => state === 'acquired')
      .map(({ firstOffset: first, lastOffset: last, memberId, deliveryCount: deliveries, leftMs }) => ({
        topic,
        partition,
        first,
        last,
        memberId,
        deliveries,
        until: Math.round(nowMs + leftMs),
      })),
  );
  return { partitions, locks };
}

export function membersOf({ members }: { readonly members: readonly GroupMember[] }): GroupDetail['memberList'] {
  return members.map(({ memberId, clientId, host, partitions, assigned }) => ({
    id: memberId,
    clientId,
    host: host.replace(/^\//, ''),
    partitions: partitions.map(({ topic, partition }) => ({ topic, partition })),
    target: assigned === null ? null : { epoch: assigned.memberEpoch, partitions: assigned.targetPartitions },
  }));
}

/** Returns null if any lag is unknown. */
export function sumOf(offsets: readonly { readonly lag: number | null }[]): number | null {
  if (offsets.some(({ lag }) => lag === null)) return null;
  return offsets.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
}
