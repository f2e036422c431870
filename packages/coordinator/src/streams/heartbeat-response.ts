/**
 * Builds StreamsGroupHeartbeat responses: the member's tasks, the group's statuses and the table for interactive queries.
 */
import { StreamsStatus } from '@jackdaw/protocol';
import type { GroupError } from '../group-error.ts';
import type { StreamsGroupHeartbeatResponse } from '../messages.ts';
import { type EmptyHeartbeatResponse, heartbeatError, heartbeatSuccess, joinEpoch } from '../modern/heartbeat.ts';
import { nextHeartbeatMs } from '../modern/heartbeat.ts';
import type { ShardState } from '../shard-state.ts';
import { summarizeNames, type Status } from './configure-topology.ts';
import { claimDescriptionRequest } from './description.ts';
import { currentEndpoints } from './endpoints.ts';
import type { StreamsGroup, StreamsMember } from './group.ts';
import { topicStatusOf } from './internal-topics.ts';
import { isSameOwnedTasks, type OwnedTasks, type StreamsProgress, type TaskRoles } from './member.ts';
import type { Heartbeat } from './step.ts';
import { type AnyTasks, hasTask, listOfTasks, someTask } from './tasks.ts';

/** Fixed at Kafka 4.4's defaults, because Kafka has only internal configs for these two values. */
const taskOffsetIntervalMs = 60_000;
const acceptableRecoveryLag = 10_000;
/** The first version with MISSING_CLIENT_TAGS and topology descriptions. */
const descriptionVersion = 1;

interface ResponseParams {
  readonly heartbeat: Heartbeat;
  readonly member: StreamsMember;
  /** The member's assignment state before the heartbeat. */
  readonly before: StreamsProgress;
}

export function buildResponse(state: ShardState, group: StreamsGroup, params: ResponseParams): StreamsGroupHeartbeatResponse {
  const { heartbeat, member, before } = params;
  const { request, context, owned } = heartbeat;
  const { memberEpoch, assigned } = member.progress;
  const isJoining = request.memberEpoch === joinEpoch;
  // Send the tasks if the member is joining, if they have changed, or if the member reports different ones. A member reports its
  // tasks after a failed request, and may have missed the response that changed them.
  const needsTasks = isJoining || !isSameOwnedTasks(before.assigned, assigned) || (owned !== null && !isOwned(assigned, owned));
  const status = statusesOf(state, group, params);
  const hasStatus = (code: number): boolean => status.some(({ statusCode }) => statusCode === code);
  const isWaiting = member.progress.state === 'unreleased' || group.extension.nextTopicCreationMs === Number.POSITIVE_INFINITY;
  const endpoints = currentEndpoints(state, group);
  const canDescribe = context.apiVersion >= descriptionVersion && !hasStatus(StreamsStatus.STALE_TOPOLOGY);
  return {
    ...emptyStreamsResponse(heartbeatSuccess(member.memberId, memberEpoch)),
    // Do not shorten the interval while source topics are missing. Kafka Streams waits two heartbeat intervals for them, and
    // would give up sooner.
    heartbeatIntervalMs: hasStatus(StreamsStatus.MISSING_SOURCE_TOPICS)
      ? state.streamsConfigOf(group.groupId).heartbeatIntervalMs
      : nextHeartbeatMs(state, group, { isWaiting }),
    taskOffsetIntervalMs,
    acceptableRecoveryLag,
    status,
    ...(needsTasks && {
      activeTasks: listOfTasks(assigned.active),
      standbyTasks: listOfTasks(assigned.standby),
      warmupTasks: [],
    }),
    topologyDescriptionRequired: canDescribe && claimDescriptionRequest(state, group, { isJoining }),
    endpointInformationEpoch: endpoints.epoch,
    partitionsByUserEndpoint: request.endpointInformationEpoch === endpoints.epoch ? null : endpoints.table,
  };
}

export function streamsHeartbeatError(error: GroupError): StreamsGroupHeartbeatResponse {
  return emptyStreamsResponse(heartbeatError(error));
}

export function emptyStreamsResponse(response: EmptyHeartbeatResponse): StreamsGroupHeartbeatResponse {
  return {
    throttleTimeMs: 0,
    errorCode: response.errorCode,
    errorMessage: response.errorMessage,
    memberId: response.memberId ?? '',
    memberEpoch: response.memberEpoch,
    heartbeatIntervalMs: 0,
    acceptableRecoveryLagLegacy: 0,
    taskOffsetIntervalMs: 0,
    acceptableRecoveryLag: -1,
    status: [],
    activeTasks: null,
    standbyTasks: null,
    warmupTasks: null,
    topologyDescriptionRequired: false,
    endpointInformationEpoch: 0,
    partitionsByUserEndpoint: null,
  };
}

function isOwned(assigned: OwnedTasks, owned: TaskRoles): boolean {
  const isSubset = (a: AnyTasks, b: AnyTasks): boolean => !someTask(a, (...task) => !hasTask(b, ...task));
  return (['active', 'standby'] as const).every(
    (role) => isSubset(assigned[role], owned[role]) && isSubset(owned[role], assigned[role]),
  );
}

/** Returns the statuses in Kafka's order. */
function statusesOf(state: ShardState, group: StreamsGroup, { heartbeat: { context }, member }: ResponseParams): Status[] {
  const { topology, initialDelayEndMs, shutdownRequester } = group.extension;
  const { topologyEpoch, clientTags } = member.profile;
  const statuses: Status[] = [];
  const add = (statusCode: number, statusDetail: string): void => void statuses.push({ statusCode, statusDetail });
  if (topology !== null && topologyEpoch < topology.spec.epoch) {
    add(StreamsStatus.STALE_TOPOLOGY, `The member has topology epoch ${topologyEpoch}, and the group ${topology.spec.epoch}.`);
  }
  if (group.targetEpoch < group.epoch) {
    const config = state.deadlines.nowMs < initialDelayEndMs ? 'initial.rebalance.delay.ms' : 'assignment.interval.ms';
    add(StreamsStatus.ASSIGNMENT_DELAYED, `The assignment is delayed by the group config streams.${config}.`);
  }
  const topicStatus = topicStatusOf(state, group);
  if (topicStatus !== null) statuses.push(topicStatus);
  if (shutdownRequester !== null) {
    add(StreamsStatus.SHUTDOWN_APPLICATION, `Member ${shutdownRequester} failed, and requested a shutdown of the application.`);
  }
  const { requiredTags } = state.streamsConfigOf(group.groupId);
  const tags = new Set(clientTags.map(({ key }) => key));
  const missingTags = requiredTags.filter((tag) => !tags.has(tag));
  if (missingTags.length > 0 && context.apiVersion >= descriptionVersion) {
    const configs = summarizeNames(missingTags.map((tag) => `client.tag.${tag}`));
    add(StreamsStatus.MISSING_CLIENT_TAGS, `The group requires client tags that this member lacks. Set ${configs}.`);
  }
  return statuses;
}
