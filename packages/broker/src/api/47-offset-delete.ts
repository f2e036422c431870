/**
 * OffsetDelete v0: deletes a group's committed offsets (KIP-496).
 *
 * As in Kafka, unknown partitions are filtered out here. The coordinator shard decides which offsets may be deleted
 * (`@jackdaw/coordinator`). A group-level error is returned without partition results.
 */
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { OffsetDeleteRequest, OffsetDeleteResponse, OffsetDeleteResponseDraft } from '@jackdaw/protocol';
import type { MetadataImage } from '@jackdaw/metadata';
import { coordinatorContext, managedShardOf } from './shared/group-requests.ts';
import { to, type AccessGuard } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

const readTopic = to('READ', 'TOPIC');

type RequestTopics = OffsetDeleteRequest['topics'];
type ResponseTopic = OffsetDeleteResponse['topics'][number];

export const offsetDeleteHandler = defineHandler({
  api: apis.offsetDelete,
  access: ({ checkedByHandler, requires, allOf }) =>
    allOf(
      requires(to('DELETE', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(readTopic),
    ),
  handle: (broker, request, context) => {
    const shard = managedShardOf(broker, request.groupId);
    if (isError(shard)) return offsetDeleteError(shard);
    const { known, missing } = splitByExistence(broker.image(), request.topics, context.access);
    return new Promise<OffsetDeleteResponseDraft>((resolve) => {
      shard.offsetDelete({ ...request, topics: known }, coordinatorContext(broker, context), (response) => {
        resolve(response.errorCode === ErrorCode.NONE ? { ...response, topics: merged(response.topics, missing) } : response);
      });
    });
  },
  errorResponse: (_request, { errorCode }) => offsetDeleteError(errorCode),
});

function offsetDeleteError(errorCode: ErrorCode): OffsetDeleteResponseDraft {
  return { errorCode, throttleTimeMs: 0, topics: [] };
}

function splitByExistence(
  image: MetadataImage,
  topics: RequestTopics,
  access: AccessGuard,
): { known: RequestTopics; missing: ResponseTopic[] } {
  const known: RequestTopics = [];
  const missing: ResponseTopic[] = [];
  for (const { name, partitions } of topics) {
    const isAllowed = access.allows(readTopic, name);
    const existing = isAllowed ? image.topicByName(name)?.partitions : undefined;
    const exists = ({ partitionIndex }: { partitionIndex: number }): boolean => existing?.has(partitionIndex) === true;
    const found = partitions.filter(exists);
    const lost = partitions.filter((partition) => !exists(partition));
    if (found.length > 0) known.push({ name, partitions: found });
    const errorCode = isAllowed ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    if (lost.length > 0) missing.push({ name, partitions: lost.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) });
  }
  return { known, missing };
}

/** Merges the results for existing and missing partitions into one entry per topic. */
function merged(responseTopics: readonly ResponseTopic[], missing: readonly ResponseTopic[]): ResponseTopic[] {
  const byName = new Map<string, ResponseTopic>();
  for (const { name, partitions } of [...missing, ...responseTopics]) {
    byName.set(name, { name, partitions: [...(byName.get(name)?.partitions ?? []), ...partitions] });
  }
  return [...byName.values()];
}
