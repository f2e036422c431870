/**
 * Describes share groups for the console. The coordinator provides start offsets and lag, and the partition leaders provide the
 * acquired records.
 */
import { describeShareGroup, fetchShareOffsets, listOffsets, type Cluster, type GroupMember } from '@jackdaw/client';
import type { GroupDetail, ShareDetail } from '../contract.ts';
import type { SharePartitionStats } from '../stats/stats.ts';

/** Returns null if the group no longer exists. */
export async function shareGroupOf(cluster: Cluster, id: string): Promise<Omit<GroupDetail, 'rights' | 'share'> | null> {
  const group = await describeShareGroup(cluster, id);
  if (group === null) return null;
  const found = await fetchShareOffsets(cluster, id);
  const topicPartitions = found.map(({ topic, partition }) => ({ topic, partition }));
  const ofLog = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      topicPartitions.map((topicPartition) => ({ ...topicPartition, at })),
    );
  const [starts, ends] = await Promise.all([ofLog('earliest'), ofLog('latest')]);
  const offsets = found.map(({ topic, partition, startOffset, lag }, i) => ({
    topic,
    partition,
    committed: startOffset,
    lag: lag ?? 0,
    memberId: null,
    start: starts[i]?.offset ?? 0,
    end: ends[i]?.offset ?? 0,
  }));
  return {
    id,
    state: group.state,
    members: group.members.length,
    topics: new Set(found.map(({ topic }) => topic)).size,
    lag: sumOf(found),
    uncommitted: 0,
    coordinator: group.coordinatorId,
    isShare: true,
    type: 'share',
    protocol: group.protocol,
    epochs: null,
    memberList: membersOf(group),
    offsets,
  };
}

/** Summarizes the partitions' in-flight records and acquisition locks. `nowMs` is wall-clock time. */
export function locksOf(found: readonly SharePartitionStats[], nowMs: number): Omit<ShareDetail, 'deadLetters'> {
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

function sumOf(offsets: readonly { readonly lag: number | null }[]): number {
  return offsets.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
}
