/** FenceSchedules from both sides, and what else the checks of a change to a topic's scheduling have in common. */
import type { NodeId } from '@jackdaw/base';
import { configResourceTypes, describedOverrides, scheduledTopicOf, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, fenceActions, type FenceSchedulesRequest, type FenceSchedulesResponseDraft } from '@jackdaw/protocol';
import { peerApis } from '../../../core/peers/peer-apis.ts';
import { PeerError } from '../../../core/peers/peer-client.ts';
import { controllerApis } from '../../../core/quorum/controller-apis.ts';
import { sleep } from '../../../runtime/time/sleep.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import { controllerTimeoutMs } from '../../../api/shared/image-waits.ts';

export type Overrides = ReadonlyMap<string, string | null>;
export type PartitionCount = FenceSchedulesResponseDraft['partitions'][number];

/** The time for leaders to load their partitions and count. */
export const countTimeoutMs = 5_000;
const retryBackoffMs = 100;

export interface Leaders {
  readonly topicId: string;
  readonly partitions: readonly { readonly partitionIndex: number; readonly leader: NodeId; readonly leaderEpoch: number }[];
}

export function leadersOf(broker: BrokerServices, topicName: string): Leaders {
  const topic = broker.image().topicByName(topicName);
  const partitions = Array.from(topic?.partitions ?? [], ([partitionIndex, { leader, leaderEpoch }]) => {
    return { partitionIndex, leader, leaderEpoch };
  });
  return { topicId: topic?.id ?? '', partitions };
}

export async function callLeaders(
  broker: BrokerServices,
  action: number,
  { topicId, partitions }: Leaders,
  fence = { fenceId: '', fenceMs: 0 },
): Promise<PartitionCount[]> {
  const common = { action, ...fence, timeoutMs: countTimeoutMs, topicId };
  const responses = Array.from(new Set(partitions.map(({ leader }) => leader)), (nodeId) =>
    callLeader(broker, nodeId, { ...common, partitions: partitions.filter(({ leader }) => leader === nodeId) }),
  );
  return (await Promise.all(responses)).flat();
}

/** Repeats failed counts until `isDone`, because a leader may not have received the latest metadata yet. */
export async function countWithRetries(
  { clock, timers }: BrokerServices,
  count: () => Promise<PartitionCount[]>,
  isDone = (counts: readonly PartitionCount[]): boolean => total(counts) > 0,
): Promise<PartitionCount[]> {
  const deadlineMs = clock.monotonicMs() + countTimeoutMs;
  for (;;) {
    const counts = await count();
    if (!counts.some(hasFailed) || isDone(counts) || clock.monotonicMs() >= deadlineMs) return counts;
    await sleep(timers, retryBackoffMs);
  }
}

/** Replaces all of a topic's overrides. Returns whether that has succeeded. */
export async function restoreOverrides(broker: BrokerServices, topicName: string, overrides: Overrides): Promise<boolean> {
  const configs = Array.from(overrides, ([name, value]) => ({ name, value }));
  const request = {
    resources: [{ resourceType: configResourceTypes.topic, resourceName: topicName, configs }],
    validateOnly: false,
  };
  const { responses } = await broker.controller.call(controllerApis.alterConfigs, request, controllerTimeoutMs(broker));
  return responses[0]?.errorCode === ErrorCode.NONE;
}

async function callLeader(
  broker: BrokerServices,
  leader: NodeId,
  request: FenceSchedulesRequest,
): Promise<readonly PartitionCount[]> {
  const failAll = (errorCode: ErrorCode): PartitionCount[] =>
    request.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, pendingRecords: 0 }));
  if (leader < 0) return failAll(ErrorCode.LEADER_NOT_AVAILABLE);
  try {
    return (await broker.peers.call(leader, peerApis.fenceSchedules, { request, timeoutMs: request.timeoutMs + 1_000 }))
      .partitions;
  } catch (error) {
    if (error instanceof PeerError) return failAll(error.errorCode);
    throw error;
  }
}

/** Handles FenceSchedules on the leader of the partitions. */
export async function fenceSchedules(
  broker: BrokerServices,
  request: FenceSchedulesRequest,
): Promise<FenceSchedulesResponseDraft> {
  const topicName = broker.image().topicsById.get(request.topicId)?.name ?? '';
  const deadlineMs = broker.clock.monotonicMs() + request.timeoutMs;
  const partitions = request.partitions.map(async ({ partitionIndex, leaderEpoch }): Promise<PartitionCount> => {
    const replica = broker.replicas.get(topicName, partitionIndex);
    const leader = replica?.leader ?? null;
    const notLeader = { partitionIndex, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, pendingRecords: 0 };
    if (!replica || leader?.leaderEpoch !== leaderEpoch) return notLeader;
    const { schedules } = broker.features;
    if (request.action === fenceActions.findUnscheduled)
      return { partitionIndex, ...(await schedules.findUnscheduled({ replica, leader }, deadlineMs)) };
    const task = schedules.leaderTasks.get(replica);
    if (task === null) return notLeader;
    if (request.action === fenceActions.release) {
      task.fence.release(request.fenceId);
      return { partitionIndex, errorCode: ErrorCode.NONE, pendingRecords: 0 };
    }
    if (request.action === fenceActions.fenceAndCount) task.fence.fence(request.fenceId, request.fenceMs);
    return { partitionIndex, ...(await task.countUndelivered(deadlineMs)) };
  });
  return { partitions: await Promise.all(partitions) };
}

export function hasFailed({ errorCode }: PartitionCount): boolean {
  return errorCode !== ErrorCode.NONE;
}

export function total(counts: readonly PartitionCount[]): number {
  return counts.reduce((sum, { pendingRecords }) => sum + pendingRecords, 0);
}

export function overridesOf(image: MetadataImage, topicName: string): Overrides {
  return describedOverrides(image, configResourceTypes.topic, topicName);
}

/** Whether these configs make a topic deliver scheduled records. A mirrored topic never does, whatever its other configs. */
export function isScheduling(overrides: Overrides): boolean {
  return scheduledTopicOf(overrides) !== null && (overrides.get('mirror.name') ?? '') === '';
}
