/**
 * ConsumerGroupHeartbeat v0–1: a member joins, stays in or leaves a KIP-848 consumer group, and receives its assignment.
 *
 * The client needs DESCRIBE on every topic that it subscribes to by name, or the whole request is rejected. A regular
 * expression matches only topics that the member may describe.
 */
import { Slices, type EventLoop } from '@jackdaw/base';
import type { GroupShard } from '@jackdaw/coordinator';
import { apis, ErrorCode, authorizationErrorFor, isError, type ConsumerGroupHeartbeatResponseDraft } from '@jackdaw/protocol';
import { hasConsumerGroups } from '../groups/consumer-groups.ts';
import { to } from '../security/access-guard.ts';
import { coordinatorContext } from './group-requests.ts';
import { defineHandler } from './handler.ts';
import { checkGroupGrowth } from './state-growth.ts';

const readGroup = to('READ', 'GROUP');
const describeTopic = to('DESCRIBE', 'TOPIC');
/** The maximum time that one heartbeat spends on regex matching. Later heartbeats continue the work. */
const maxMatchingMs = 500;

export const consumerGroupHeartbeatHandler = defineHandler({
  api: apis.consumerGroupHeartbeat,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(readGroup, ({ groupId }) => groupId),
      checkedByHandler(describeTopic),
    ),
  handle: async (broker, request, context) => {
    const { access } = context;
    if (!hasConsumerGroups(broker.image(), broker.config.view))
      return heartbeatError({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
    const hidden = request.subscribedTopicNames?.filter((topic) => !access.allows(describeTopic, topic)) ?? [];
    if (hidden.length > 0) return heartbeatError(authorizationErrorFor(describeTopic.resourceType));
    const shard = broker.groups.shardOf(request.groupId);
    if (isError(shard)) return heartbeatError({ errorCode: shard });
    const error = checkGroupGrowth(broker, context, { kind: 'heartbeat', request, clientId: context.clientId });
    if (error !== null) return heartbeatError(error);
    const mayRead = (topic: string): boolean => access.wouldAllow(describeTopic, topic);
    const call = { ...coordinatorContext(broker, context), ...(access.isOpen ? {} : { mayRead }) };
    const response = await new Promise<ConsumerGroupHeartbeatResponseDraft>((resolve) => {
      shard.consumerGroupHeartbeat(request, call, resolve);
    });
    if (response.errorCode === ErrorCode.NONE) await continueMatching(broker, shard, request.groupId);
    return response;
  },
  errorResponse: (_request, error) => heartbeatError(error),
});

/** Matches topics against the group's regular expressions between other requests. The next heartbeat applies the result. */
async function continueMatching(loop: EventLoop, shard: GroupShard, groupId: string): Promise<void> {
  if (!shard.continueMatching(groupId)) return;
  const slices = new Slices('ConsumerGroupHeartbeat', loop);
  const deadlineMs = loop.clock.monotonicMs() + maxMatchingMs;
  do {
    if (slices.isOver) await new Promise<void>(slices.next);
  } while (loop.clock.monotonicMs() < deadlineMs && shard.continueMatching(groupId));
}

function heartbeatError({
  errorCode,
  errorMessage = null,
}: {
  readonly errorCode: ErrorCode;
  readonly errorMessage?: string | null;
}): ConsumerGroupHeartbeatResponseDraft {
  return { throttleTimeMs: 0, errorCode, errorMessage, memberEpoch: 0, heartbeatIntervalMs: 0 };
}
