/**
 * CreatePartitions v0–3: increases the partition count of topics. Forwarded to the controller.
 *
 * A feature may forbid new partitions (POLICY_VIOLATION). That is checked here and not by the controller, which cannot
 * distinguish a client's request from the feature's own.
 *
 * The response waits, up to the client's timeout, until this broker's metadata image contains the partitions.
 */
import { apis, ErrorCode, type CreatePartitionsRequest, type CreatePartitionsResponse } from '@jackdaw/protocol';
import { extensionInParts, type MetadataImage } from '@jackdaw/metadata';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { forwardInParts } from './shared/forward-in-parts.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { boundedTimeoutMs, waitForImageWhileConnected } from './shared/image-waits.ts';
import { refundMutationQuota, quotaExceeded, chargeMutationQuota } from './shared/mutation-quota.ts';

type RequestedTopic = CreatePartitionsRequest['topics'][number];

export const createPartitionsHandler = defineHandler({
  api: apis.createPartitions,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'results',
      naming(to('ALTER', 'TOPIC'), ({ name }) => name),
    ),
  handle: async (broker, request, context) => {
    const deadlineMs = broker.clock.monotonicMs() + boundedTimeoutMs(request.timeoutMs);
    const forward = async (topics: typeof request.topics): Promise<CreatePartitionsResponse['results']> => {
      const forwarding = { api: controllerApis.createPartitions, splitter: extensionInParts, deadlineMs };
      const parts = await forwardInParts(broker, context, { ...forwarding, request: { ...request, topics } });
      return parts.flatMap(({ results }) => results);
    };
    const { permitted, forbidden } = splitForbidden(broker, request.topics);
    if (permitted.length === 0 && forbidden.length > 0) return { throttleTimeMs: 0, results: forbidden };
    if (request.validateOnly) return { throttleTimeMs: 0, results: [...(await forward(permitted)), ...forbidden] };
    const addedTo = ({ name, count }: { name: string; count: number }): number =>
      Math.max(0, count - (broker.image().topicByName(name)?.partitions.size ?? count));
    const split = chargeMutationQuota(context, { changes: permitted, partitionsOf: addedTo, strictSince: 3 });
    const { allowed, rejected, throttleTimeMs } = split;
    const rejections = [...rejected.map(({ name }) => ({ name, ...quotaExceeded })), ...forbidden];
    if (allowed.length === 0 && rejected.length > 0) return { throttleTimeMs: throttleTimeMs(), results: rejections };
    const outcomes = await forward([...allowed]);
    refundMutationQuota(context, { allowed, partitionsOf: addedTo }, outcomes);
    const requestedCounts = new Map(request.topics.map(({ name, count }) => [name, count]));
    const isMissing = (image: MetadataImage, { name, errorCode }: { name: string; errorCode: number }): boolean => {
      // Do not wait for a topic that has been deleted in the meantime.
      const count = image.topicByName(name)?.partitions.size ?? Number.POSITIVE_INFINITY;
      return errorCode === ErrorCode.NONE && count < (requestedCounts.get(name) ?? 0);
    };
    const isThere = (image: MetadataImage): boolean => !outcomes.some((result) => isMissing(image, result));
    await waitForImageWhileConnected(broker, isThere, { deadlineMs, connection: context.connection });
    const results = outcomes.map((result) =>
      isMissing(broker.image(), result) ? { ...result, errorCode: ErrorCode.REQUEST_TIMED_OUT } : result,
    );
    return { throttleTimeMs: throttleTimeMs(), results: [...results, ...rejections] };
  },
  errorResponse: (request, error) => ({
    throttleTimeMs: 0,
    results: request.topics.map(({ name }) => ({ name, ...error })),
  }),
});

function splitForbidden(broker: BrokerServices, topics: readonly RequestedTopic[]) {
  const permitted: RequestedTopic[] = [];
  const forbidden: ({ name: string } & RequestError)[] = [];
  for (const topic of topics) {
    const { name } = topic;
    const errorMessage = broker.image().topicByName(name) === null ? null : broker.restrictions.checkNewPartitions(name);
    if (errorMessage === null) permitted.push(topic);
    else forbidden.push({ name, errorCode: ErrorCode.POLICY_VIOLATION, errorMessage });
  }
  return { permitted, forbidden };
}
