/**
 * StreamsGroupHeartbeat v0–1: a Kafka Streams thread joins, stays in or leaves a streams group, and receives its tasks.
 *
 * A joining member needs DESCRIBE on every topic of its topology, or the whole request is rejected. Missing internal topics are
 * created as if the member had sent CreateTopics.
 */
import { topicsOfSubtopologies } from '@jackdaw/coordinator';
import { invalidTopicName } from '@jackdaw/metadata';
import { apis, authorizationErrorFor, ErrorCode, isError, isInternalTopic } from '@jackdaw/protocol';
import type { StreamsGroupHeartbeatResponseDraft } from '@jackdaw/protocol';
import { reasonStreamsGroupsDisabled } from '../core/groups/streams-groups.ts';
import { type AccessGuard, to } from '../core/security/access-guard.ts';
import { describeTopic } from './shared/described-groups.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { checkGroupGrowth, growingContext } from './shared/state-growth.ts';
import { createInCluster, createTopic, internalTopicCreator } from './shared/streams-internal-topics.ts';

export const streamsGroupHeartbeatHandler = defineHandler({
  api: apis.streamsGroupHeartbeat,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(describeTopic, createTopic, createInCluster),
    ),
  handle: (broker, request, context) => {
    const disabled = reasonStreamsGroupsDisabled(broker.image(), broker.config.view);
    if (disabled !== null) return heartbeatError({ errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage: disabled });
    const topicError = request.topology && checkTopics(topicsOfSubtopologies(request.topology.subtopologies), context.access);
    if (topicError !== null) return heartbeatError(topicError);
    const shard = broker.groups.shardOf(request.groupId);
    if (isError(shard)) return heartbeatError({ errorCode: shard });
    const error = checkGroupGrowth(broker, context, { kind: 'streamsHeartbeat', request, clientId: context.clientId });
    if (error !== null) return heartbeatError(error);
    const call = { ...growingContext(broker, context, request.groupId), topicCreator: internalTopicCreator(broker, context) };
    return new Promise<StreamsGroupHeartbeatResponseDraft>((resolve) => {
      shard.streamsGroupHeartbeat(request, call, resolve);
    });
  },
  errorResponse: (_request, error) => heartbeatError(error),
});

function checkTopics(topics: readonly string[], access: AccessGuard): RequestError | null {
  for (const topic of topics) {
    const errorMessage = isInternalTopic(topic)
      ? `A topology must not use the internal topic ${topic}.`
      : invalidTopicName(topic);
    if (errorMessage !== null) return { errorCode: ErrorCode.STREAMS_INVALID_TOPOLOGY, errorMessage };
  }
  const hidden = topics.find((topic) => !access.allows(describeTopic, topic));
  if (hidden === undefined) return null;
  const { errorCode } = authorizationErrorFor(describeTopic.resourceType);
  return { errorCode, errorMessage: `The application needs DESCRIBE on topic ${hidden}, which its topology uses.` };
}

interface HeartbeatFailure {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string | null;
}

function heartbeatError({ errorCode, errorMessage = null }: HeartbeatFailure): StreamsGroupHeartbeatResponseDraft {
  return {
    throttleTimeMs: 0,
    errorCode,
    errorMessage,
    memberId: '',
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
    taskOffsetIntervalMs: 0,
    status: [],
    endpointInformationEpoch: 0,
  };
}
