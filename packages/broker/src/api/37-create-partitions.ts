/**
 * CreatePartitions v0–3: increases the partition count of topics. Forwarded to the controller.
 *
 * The response waits, up to the client's timeout, until this broker's metadata image contains the partitions.
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { MetadataImage } from '@jackdaw/metadata';
import { controllerApis } from '../quorum/controller-apis.ts';
import { naming } from './access-rules.ts';
import { to } from '../security/access-guard.ts';
import { defineHandler } from './handler.ts';
import { boundedTimeoutMs, waitForImageWhileConnected } from './image-waits.ts';
import { refundMutationQuota, quotaExceeded, chargeMutationQuota } from './mutation-quota.ts';

export const createPartitionsHandler = defineHandler({
  api: apis.createPartitions,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'results',
      naming(to('ALTER', 'TOPIC'), ({ name }) => name),
    ),
  handle: async (broker, request, context) => {
    const timeoutMs = boundedTimeoutMs(request.timeoutMs);
    const deadlineMs = broker.clock.monotonicMs() + timeoutMs;
    if (request.validateOnly) return await broker.controller.call(controllerApis.createPartitions, request, timeoutMs);
    const addedTo = ({ name, count }: { name: string; count: number }): number =>
      Math.max(0, count - (broker.image().topicByName(name)?.partitions.size ?? count));
    const split = chargeMutationQuota(context, { changes: request.topics, partitionsOf: addedTo, strictSince: 3 });
    const { allowed, rejected, throttleTimeMs } = split;
    const rejections = rejected.map(({ name }) => ({ name, ...quotaExceeded }));
    if (allowed.length === 0 && rejected.length > 0) return { throttleTimeMs: throttleTimeMs(), results: rejections };
    const left = { ...request, topics: [...allowed] };
    const response = await broker.controller.call(controllerApis.createPartitions, left, timeoutMs);
    refundMutationQuota(context, { allowed, partitionsOf: addedTo }, response.results);
    const requestedCounts = new Map(request.topics.map(({ name, count }) => [name, count]));
    const isMissing = (image: MetadataImage, { name, errorCode }: { name: string; errorCode: number }): boolean => {
      // Do not wait for a topic that has been deleted in the meantime.
      const count = image.topicByName(name)?.partitions.size ?? Number.POSITIVE_INFINITY;
      return errorCode === ErrorCode.NONE && count < (requestedCounts.get(name) ?? 0);
    };
    const isThere = (image: MetadataImage): boolean => !response.results.some((result) => isMissing(image, result));
    await waitForImageWhileConnected(broker, isThere, { deadlineMs, connection: context.connection });
    const results = response.results.map((result) =>
      isMissing(broker.image(), result) ? { ...result, errorCode: ErrorCode.REQUEST_TIMED_OUT } : result,
    );
    return { throttleTimeMs: throttleTimeMs(), results: [...results, ...rejections] };
  },
  errorResponse: (request, error) => ({
    throttleTimeMs: 0,
    results: request.topics.map(({ name }) => ({ name, ...error })),
  }),
});
