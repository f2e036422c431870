/**
 * DeleteTopics v1–6: forwarded to the controller. v6 can identify a topic by id.
 *
 * The response waits, up to the client's timeout, until this broker's metadata image reflects the deletion. Brokers always
 * forward v6, so errors are mapped back here for older clients.
 */
import { deletionInParts, type MetadataImage } from '@jackdaw/metadata';
import {
  apis,
  clusterResourceName,
  isError,
  toErrorCode,
  type DeleteTopicsRequest,
  ErrorCode,
  authorizationErrorFor,
  zeroUuid,
} from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to, type AccessGuard } from '../core/security/access-guard.ts';
import { forwardInParts } from './shared/forward-in-parts.ts';
import { defineHandler } from './dispatch/handler.ts';
import { boundedTimeoutMs, waitForImageWhileConnected } from './shared/image-waits.ts';
import { quotaExceeded, chargeMutationQuota } from './shared/mutation-quota.ts';
import { findProtected } from './shared/protected-topics.ts';
import { findTopic, topicNameOf } from '../core/replica/topic-lookup.ts';

const deleteTopic = to('DELETE', 'TOPIC');
const deleteInCluster = to('DELETE', 'CLUSTER');
const describeTopic = to('DESCRIBE', 'TOPIC');

type Targets = DeleteTopicsRequest['topics'];
type RejectedTarget = Targets[number] & { readonly errorCode: ErrorCode; readonly errorMessage?: string | null };

/** Clients understand TOPIC_DELETION_DISABLED from this version on. */
const deletionDisabledVersion = 3;

export const deleteTopicsHandler = defineHandler({
  api: apis.deleteTopics,
  access: ({ checkedByHandler }) => checkedByHandler(deleteTopic, describeTopic, deleteInCluster),
  handle: async (broker, request, context) => {
    const { version, access } = context;
    const deadlineMs = broker.clock.monotonicMs() + boundedTimeoutMs(request.timeoutMs);
    const { allowed, rejected } = permitted(broker, targetsOf(request), access);
    const protectionErrors = await findProtected(broker, allowed, (protection, { name, topicId }) =>
      protection.checkDeletion(topicNameOf({ name: name ?? '', topicId }, broker) ?? ''),
    );
    for (const [target, error] of protectionErrors) rejected.push({ ...target, ...error });
    const changes = allowed.filter((target) => !protectionErrors.has(target));
    const quotaResult = chargeMutationQuota(context, { changes, partitionsOf: partitionsOf(broker), strictSince: 5 });
    for (const target of quotaResult.rejected) rejected.push({ ...target, ...quotaExceeded });
    if (quotaResult.allowed.length === 0 && rejected.length > 0)
      return { throttleTimeMs: quotaResult.throttleTimeMs(), responses: rejected };
    const parts = await forwardInParts(broker, context, {
      api: controllerApis.deleteTopics,
      splitter: deletionInParts,
      request: { ...request, topics: [...quotaResult.allowed], topicNames: [] },
      deadlineMs,
    });
    const results = parts.flatMap(({ responses }) => responses);
    const deleted = results.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
    const isGone = (image: MetadataImage): boolean => !deleted.some(({ topicId }) => image.topicsById.has(topicId));
    await waitForImageWhileConnected(broker, isGone, { deadlineMs, connection: context.connection });
    const responses = results.map((topic) =>
      topic.errorCode === ErrorCode.NONE && broker.image().topicsById.has(topic.topicId)
        ? { ...topic, errorCode: ErrorCode.REQUEST_TIMED_OUT }
        : { ...topic, errorCode: knownError(toErrorCode(topic.errorCode), version) },
    );
    return { throttleTimeMs: quotaResult.throttleTimeMs(), responses: [...responses, ...rejected] };
  },
  errorResponse: (request, { errorCode }) => ({
    throttleTimeMs: 0,
    responses: targetsOf(request).map((target) => ({ ...target, errorCode })),
  }),
});

function targetsOf(request: DeleteTopicsRequest): DeleteTopicsRequest['topics'] {
  return [...request.topics, ...request.topicNames.map((name) => ({ name, topicId: zeroUuid }))];
}

function partitionsOf(broker: BrokerServices): (target: Targets[number]) => number {
  return ({ name, topicId }) => {
    const topic = findTopic(broker.image(), { name: name ?? '', id: topicId });
    return isError(topic) ? 0 : topic.partitions.size;
  };
}

/**
 * Splits the targets by authorization, like Kafka's `ControllerApis.deleteTopics`. A client needs DESCRIBE to learn that a
 * topic does not exist, or to learn the name of a topic that it gave by id.
 */
function permitted(
  broker: BrokerServices,
  targets: Targets,
  access: AccessGuard,
): { allowed: Targets; rejected: RejectedTarget[] } {
  if (access.isOpen || access.wouldAllow(deleteInCluster, clusterResourceName)) return { allowed: targets, rejected: [] };
  const allowed: Targets = [];
  const rejected: RejectedTarget[] = [];
  const error = authorizationErrorFor(deleteTopic.resourceType);
  for (const target of targets) {
    const name = topicNameOf({ name: target.name ?? '', topicId: target.topicId }, broker);
    if (name === null || access.allows(deleteTopic, name)) allowed.push(target);
    else if (!access.wouldAllow(describeTopic, name)) rejected.push({ ...target, ...error });
    else if (broker.image().topicByName(name) === null) allowed.push(target);
    else rejected.push({ name, topicId: target.topicId, ...error });
  }
  return { allowed, rejected };
}

function knownError(errorCode: ErrorCode, version: number): ErrorCode {
  const isUnknown = errorCode === ErrorCode.TOPIC_DELETION_DISABLED && version < deletionDisabledVersion;
  return isUnknown ? ErrorCode.INVALID_REQUEST : errorCode;
}
