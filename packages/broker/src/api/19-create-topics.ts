/**
 * CreateTopics v2–7: forwarded to the controller.
 *
 * The response waits until this broker's metadata image contains the topics, so that the client's next request here finds them.
 * As in Kafka, a topic that does not appear within the client's timeout gets REQUEST_TIMED_OUT, although it is still created.
 * v5+ returns the partition count, replication factor and configs, and v7 the topic id.
 */
import { apiError, creationInParts, type MetadataImage } from '@jackdaw/metadata';
import {
  apis,
  type CreateTopicsRequest,
  type CreateTopicsResponse,
  defaultDeadLetterTopic,
  ErrorCode,
  errorName,
  zeroUuid,
} from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { naming } from './dispatch/access-rules.ts';
import { to, type AccessGuard } from '../core/security/access-guard.ts';
import { checkConfigCount } from './shared/config-alterations.ts';
import { forwardInParts } from './shared/forward-in-parts.ts';
import { defineHandler } from './dispatch/handler.ts';
import { boundedTimeoutMs, waitForImageWhileConnected } from './shared/image-waits.ts';
import { alterClusterConfigs, checkMirroredTopicKeys } from '../features/mirror/api/mirror-access.ts';
import { refundMutationQuota, quotaExceeded, chargeMutationQuota } from './shared/mutation-quota.ts';

type CreatedTopic = CreateTopicsResponse['topics'][number];

const reservedNameError = apiError(
  'INVALID_REQUEST',
  `The brokers create ${defaultDeadLetterTopic} when a share group first needs it.`,
);

const describeConfigs = to('DESCRIBE_CONFIGS', 'TOPIC');

export const createTopicsHandler = defineHandler({
  api: apis.createTopics,
  access: ({ checkedByHandler, requiresOfEach, allOf }) =>
    allOf(
      requiresOfEach('topics', 'topics', {
        ...naming(to('CREATE', 'TOPIC'), ({ name }) => name),
        unless: to('CREATE', 'CLUSTER'),
      }),
      checkedByHandler(describeConfigs, alterClusterConfigs),
    ),
  handle: async (broker, request, context) => {
    const timeoutMs = boundedTimeoutMs(request.timeoutMs);
    const deadlineMs = broker.clock.monotonicMs() + timeoutMs;
    const countOf = partitionsOf(broker);
    const { authorized, denied } = authorizeConfigs(request.topics, context.access);
    const { allowed, rejected, throttleTimeMs } = request.validateOnly
      ? { allowed: authorized, rejected: [], throttleTimeMs: () => 0 }
      : chargeMutationQuota(context, { changes: authorized, partitionsOf: countOf, strictSince: 6 });
    const rejections = [
      ...denied,
      ...rejected.map(({ name }) => failed(name, quotaExceeded.errorCode, quotaExceeded.errorMessage)),
    ];
    if (allowed.length === 0 && rejections.length > 0) return { throttleTimeMs: throttleTimeMs(), topics: rejections };
    const forwarding = { api: controllerApis.createTopics, splitter: creationInParts, deadlineMs };
    const parts = await forwardInParts(broker, context, { ...forwarding, request: { ...request, topics: [...allowed] } });
    const results = parts.flatMap(({ topics }) => topics);
    if (!request.validateOnly) refundMutationQuota(context, { allowed, partitionsOf: countOf }, results);
    const visibleResults = results.map((topic) => withoutHiddenConfigs(topic, context.access));
    const response = { throttleTimeMs: throttleTimeMs(), topics: [...visibleResults, ...rejections] };
    const created = response.topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
    if (request.validateOnly || created.length === 0) return response;
    const isThere = (image: MetadataImage): boolean => created.every(({ topicId }) => image.topicsById.has(topicId));
    await waitForImageWhileConnected(broker, isThere, { deadlineMs, connection: context.connection });
    const isLate = (topicId: string): boolean => !broker.image().topicsById.has(topicId);
    const topics = response.topics.map((topic) =>
      topic.errorCode === ErrorCode.NONE && isLate(topic.topicId)
        ? failed(topic.name, ErrorCode.REQUEST_TIMED_OUT, errorName(ErrorCode.REQUEST_TIMED_OUT))
        : topic,
    );
    return { ...response, topics };
  },
  errorResponse: (request, { errorCode, errorMessage }) => ({
    throttleTimeMs: 0,
    topics: request.topics.map(({ name }) => failed(name, errorCode, errorMessage)),
  }),
});

type Creatable = CreateTopicsRequest['topics'][number];

/** Rejects topics with too many configs, or with configs that need a permission beyond CREATE which the client lacks. */
function authorizeConfigs(
  topics: readonly Creatable[],
  access: AccessGuard,
): { authorized: Creatable[]; denied: CreatedTopic[] } {
  const authorized: Creatable[] = [];
  const denied: CreatedTopic[] = [];
  for (const topic of topics) {
    const error =
      (topic.name === defaultDeadLetterTopic ? reservedNameError : null) ??
      checkConfigCount(topic.configs) ??
      checkMirroredTopicKeys(
        topic.configs.map(({ name }) => name),
        access,
      );
    if (error === null) authorized.push(topic);
    else denied.push(failed(topic.name, error.errorCode, error.errorMessage ?? ''));
  }
  return { authorized, denied };
}

function partitionsOf(broker: BrokerServices): (topic: Creatable) => number {
  return ({ name, numPartitions, assignments }) => {
    if (broker.image().topicByName(name) !== null) return 0;
    if (assignments.length > 0) return assignments.length;
    return numPartitions > 0 ? numPartitions : broker.config.view.number('num.partitions');
  };
}

/** Removes the configs from a created topic's result if the client lacks DESCRIBE_CONFIGS on it. */
function withoutHiddenConfigs(topic: CreatedTopic, access: AccessGuard): CreatedTopic {
  if (topic.errorCode !== ErrorCode.NONE || access.wouldAllow(describeConfigs, topic.name)) return topic;
  const topicConfigErrorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return { ...topic, topicConfigErrorCode, numPartitions: -1, replicationFactor: -1, configs: [] };
}

function failed(name: string, errorCode: ErrorCode, errorMessage: string) {
  return {
    name,
    topicId: zeroUuid,
    errorCode,
    errorMessage,
    topicConfigErrorCode: 0,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  };
}
