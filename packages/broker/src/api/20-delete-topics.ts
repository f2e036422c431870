/**
 * DeleteTopics v1–6: forwarded to the controller. v6 can identify a topic by id.
 *
 * The response waits, up to the client's timeout, until this broker's metadata image reflects the deletion. Brokers always
 * forward v6, so errors are mapped back here for older clients.
 */
import { deletionInParts, type MetadataImage } from '@jackdaw/metadata';
import { apis, isError, toErrorCode, type DeleteTopicsRequest, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { forwardInParts } from './shared/forward-in-parts.ts';
import { defineHandler } from './dispatch/handler.ts';
import { boundedTimeoutMs, waitForImageWhileConnected } from './shared/image-waits.ts';
import { quotaExceeded, chargeMutationQuota } from './shared/mutation-quota.ts';
import { findNeededTopics } from './shared/needed-resources.ts';
import { checkTopicDeletion, topicDeletionActions } from './shared/topic-deletion.ts';
import { findTopic, topicNameOf } from '../core/replica/topic-lookup.ts';

/** Clients understand TOPIC_DELETION_DISABLED from this version on. */
const deletionDisabledVersion = 3;

export const deleteTopicsHandler = defineHandler({
  api: apis.deleteTopics,
  access: ({ checkedByHandler }) => checkedByHandler(...topicDeletionActions),
  handle: async (broker, request, context) => {
    const { version, access } = context;
    const deadlineMs = broker.clock.monotonicMs() + boundedTimeoutMs(request.timeoutMs);
    const { allowed, rejected } = await checkTopicDeletion(broker, targetsOf(request), access);
    const nameOf = ({ name, topicId }: (typeof allowed)[number]): string =>
      topicNameOf({ name: name ?? '', topicId }, broker) ?? '';
    const needed = await findNeededTopics(broker, allowed.map(nameOf));
    const changes: typeof allowed = [];
    for (const target of allowed) {
      const error = needed.get(nameOf(target));
      if (error === undefined) changes.push(target);
      else rejected.push({ ...target, ...error });
    }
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

function partitionsOf(broker: BrokerServices): (target: DeleteTopicsRequest['topics'][number]) => number {
  return ({ name, topicId }) => {
    const topic = findTopic(broker.image(), { name: name ?? '', id: topicId });
    return isError(topic) ? 0 : topic.partitions.size;
  };
}

function knownError(errorCode: ErrorCode, version: number): ErrorCode {
  const isUnknown = errorCode === ErrorCode.TOPIC_DELETION_DISABLED && version < deletionDisabledVersion;
  return isUnknown ? ErrorCode.INVALID_REQUEST : errorCode;
}
