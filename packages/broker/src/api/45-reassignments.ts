/**
 * ListPartitionReassignments v0 and AlterPartitionReassignments v0–1.
 *
 * The controller makes the changes, but the list is served from this broker's metadata. The alter response therefore waits
 * until the reassignment is visible here. The wait is short, because another change may already have replaced it.
 */
import { isReassigning, type MetadataImage, type TopicImage } from '@jackdaw/metadata';
import {
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponseDraft,
  apis,
  ErrorCode,
} from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { boundedTimeoutMs, whenImageShows } from './shared/image-waits.ts';

/** The maximum time to wait for this broker's metadata to reflect the change. */
const maxImageWaitMs = 1_000;

export const listPartitionReassignmentsHandler = defineHandler({
  api: apis.listPartitionReassignments,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: (broker, { topics: requested, wantsBalancePace }) => {
    const image = broker.image();
    const partitionsOf = new Map(requested?.map(({ name, partitionIndexes }) => [name, new Set(partitionIndexes)]));
    const topics = [...image.topicsById.values()].flatMap((topic) => {
      const partitions = movingPartitions(topic, requested === null ? null : (partitionsOf.get(topic.name) ?? new Set()));
      return partitions.length === 0 ? [] : [{ name: topic.name, partitions }];
    });
    const pace = wantsBalancePace ? { balancePace: broker.reassignmentThrottle().share ?? -1 } : {};
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, topics, ...pace };
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error, topics: [] }),
});

function movingPartitions({ partitions }: TopicImage, requested: ReadonlySet<number> | null) {
  return [...partitions].flatMap(([partitionIndex, registration]) => {
    if (!isReassigning(registration) || requested?.has(partitionIndex) === false) return [];
    const { replicas, addingReplicas, removingReplicas } = registration;
    return [{ partitionIndex, replicas, addingReplicas, removingReplicas }];
  });
}

export const alterPartitionReassignmentsHandler = defineHandler({
  api: apis.alterPartitionReassignments,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    const timeoutMs = boundedTimeoutMs(request.timeoutMs);
    const response = await broker.controller.call(controllerApis.alterPartitionReassignments, request, timeoutMs);
    const done = new Set(
      response.responses.flatMap(({ name, partitions }) =>
        partitions.flatMap(({ partitionIndex, errorCode }) =>
          errorCode === ErrorCode.NONE ? [`${name}-${partitionIndex}`] : [],
        ),
      ),
    );
    const deadlineMs = broker.clock.monotonicMs() + Math.min(timeoutMs, maxImageWaitMs);
    await whenImageShows(broker, (image) => showsAll(image, request, done), deadlineMs);
    return response;
  },
  errorResponse: alterError,
});

/** Whether the image reflects the requested reassignment or cancellation for every partition in `done`. */
function showsAll(image: MetadataImage, { topics }: AlterPartitionReassignmentsRequest, done: ReadonlySet<string>): boolean {
  return topics.every(({ name, partitions }) =>
    partitions.every(({ partitionIndex, replicas }) => {
      const registration = image.topicByName(name)?.partitions.get(partitionIndex);
      if (registration === undefined || !done.has(`${name}-${partitionIndex}`)) return true;
      return replicas === null ? !isReassigning(registration) : replicas.every((id, i) => registration.replicas[i] === id);
    }),
  );
}

/** Builds an error response with an entry for every partition, because clients treat a missing entry as a broker bug. */
function alterError(
  { allowReplicationFactorChange, topics }: AlterPartitionReassignmentsRequest,
  error: RequestError,
): AlterPartitionReassignmentsResponseDraft {
  const responses = topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
  }));
  return { throttleTimeMs: 0, allowReplicationFactorChange, ...error, responses };
}
