/**
 * Measures the lag of groups, by sending their offsets to the partition leaders.
 *
 * The leaders first respond from memory, which suffices for groups that are nearly caught up or have not moved. A limited number
 * of the remaining timestamps is then read from disk, starting with those that were read longest ago.
 */
import type { NodeId, Slices } from '@jackdaw/base';
import type { MeasureOffsetsResponse } from '@jackdaw/protocol';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError } from '../../core/peers/peer-client.ts';
import type { CoordinatedGroup } from './coordinated-groups.ts';
import { peerTimeoutMs, type LagBroker } from './lag-broker.ts';
import { measureOffsets } from './measure-offsets.ts';
import { PartitionLag, type MeasurementContext, type Position } from './partition-lag.ts';
import { markWaitingPartitions } from './waiting-partitions.ts';

export interface MeasuredGroup extends MeasurementContext {
  readonly id: string;
  readonly hasMembers: boolean;
  readonly hasKnownTopics: boolean;
  /** The group's lag in each partition. The partitions of a topic are adjacent in the list. */
  readonly partitions: readonly PartitionLag[];
}

export interface MeasureOptions {
  readonly previousOf: (groupId: string) => MeasuredGroup | undefined;
  readonly maxDiskReads: number;
  readonly slices: Slices;
}

const positionsPerClockCheck = 64;
const positionsPerRequest = 500;
const diskReadsPerRequest = 50;

export async function measureGroups(
  broker: LagBroker,
  groups: readonly CoordinatedGroup[],
  { previousOf, maxDiskReads, slices }: MeasureOptions,
): Promise<MeasuredGroup[]> {
  const all: PartitionLag[] = [];
  const byGroup: PartitionLag[][] = [];
  for (const { id, positions, hasMembers } of groups) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const previousAt = finderIn(previousOf(id)?.partitions ?? []);
    const partitions = positions.map((position, index) => new PartitionLag(position, previousAt(position, index)));
    if (!hasMembers) for (const one of partitions) one.isCopied = broker.image().mirrors.copyOf(one.topic) !== null;
    byGroup.push(partitions);
    for (const partition of partitions) if (!Number.isNaN(partition.offset)) all.push(partition);
  }
  await queryLeaders(broker, all, false, slices);
  if (slices.isOver) await new Promise<void>(slices.next);
  const unread = all.filter(({ needsDiskRead }) => needsDiskRead);
  await queryLeaders(broker, leastRecentlyRead(unread, maxDiskReads), true, slices);
  const [wallMs, monotonicMs] = [broker.clock.wallMs(), broker.clock.monotonicMs()];
  const measured: MeasuredGroup[] = [];
  for (const [i, { id, isShare, hasMembers, hasKnownTopics, findOwners }] of groups.entries()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const partitions = byGroup[i] ?? [];
    // A queue is not stalled while a job runs, however long. Jobs in its other partitions may be waiting for the same worker.
    if (isShare && partitions.some((one) => one.hasRunningJob && one.topic === id)) for (const one of partitions) one.endStall();
    if (hasMembers && !isShare) for (const one of inUncommittedTopics(partitions)) one.endStall();
    const group = { id, isShare, hasMembers, hasKnownTopics, partitions, wallMs, monotonicMs };
    if (hasMembers && !isShare) markWaitingPartitions(group, findOwners);
    measured.push(group);
  }
  return measured;
}

/**
 * Returns the partitions of the topics in which a group has never committed, if it has committed in another. Stream processors
 * such as Quix Streams subscribe to their changelogs only to be assigned them, and are not stuck there.
 */
function inUncommittedTopics(partitions: readonly PartitionLag[]): PartitionLag[] {
  const committed = new Set<string>();
  for (const { topic, offset } of partitions) if (offset >= 0) committed.add(topic);
  return committed.size === 0 ? [] : partitions.filter(({ topic }) => !committed.has(topic));
}

/** Finds a partition in the previous measurement, where it usually has the same index. */
function finderIn(previous: readonly PartitionLag[]): (position: Position, index: number) => PartitionLag | undefined {
  let byName: ReadonlyMap<string, PartitionLag> | undefined;
  return ({ topic, partition }, index) => {
    const same = previous[index];
    if (same?.topic === topic && same.partition === partition) return same;
    byName ??= new Map(previous.map((one) => [`${one.topic}-${one.partition}`, one]));
    return byName.get(`${topic}-${partition}`);
  };
}

function leastRecentlyRead(partitions: readonly PartitionLag[], count: number): readonly PartitionLag[] {
  if (partitions.length <= count) return partitions;
  const limitMs = new Float64Array(partitions.map(({ readAtMs }) => readAtMs)).sort()[count - 1] ?? 0;
  const older = partitions.filter(({ readAtMs }) => readAtMs < limitMs);
  return [...older, ...partitions.filter(({ readAtMs }) => readAtMs === limitMs).slice(0, count - older.length)];
}

async function queryLeaders(
  broker: LagBroker,
  partitions: readonly PartitionLag[],
  readsDisk: boolean,
  slices: Slices,
): Promise<void> {
  const byLeader = new Map<NodeId, PartitionLag[]>();
  let count = 0;
  for (const one of partitions) {
    if (++count % positionsPerClockCheck === 0 && slices.isOver) await new Promise<void>(slices.next);
    const leader = broker.image().topicByName(one.topic)?.partitions.get(one.partition)?.leader ?? -1;
    const ofLeader = byLeader.get(leader);
    if (ofLeader !== undefined) ofLeader.push(one);
    else if (leader >= 0) byLeader.set(leader, [one]);
  }
  const perRequest = readsDisk ? diskReadsPerRequest : positionsPerRequest;
  const queries = Array.from(byLeader, async ([leader, ofLeader]) => {
    for (let first = 0; first < ofLeader.length; first += perRequest) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const positions = ofLeader.slice(first, first + perRequest);
      const response = await queryLeader(broker, leader, positions, readsDisk);
      if (response === null) return;
      const nowMs = broker.clock.monotonicMs();
      response.results.forEach((result, i) => positions[i]?.take(result, nowMs));
    }
  });
  await Promise.all(queries);
}

/** Returns null if the leader is unreachable. */
async function queryLeader(
  broker: LagBroker,
  leader: NodeId,
  positions: PartitionLag[],
  readsDisk: boolean,
): Promise<MeasureOffsetsResponse | null> {
  const request = { readsDisk, positions };
  if (leader === broker.nodeId) return await measureOffsets(broker, request);
  try {
    return await broker.peers.call(leader, peerApis.measureOffsets, { request, timeoutMs: peerTimeoutMs });
  } catch (error) {
    if (error instanceof PeerError) return null;
    throw error;
  }
}
