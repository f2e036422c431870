/**
 * OffsetCommit v0–10: commits a group's offsets. v10 identifies topics by id. v0 has no member id and is stored like the other
 * versions; Kafka 3 kept such offsets in ZooKeeper.
 *
 * The coordinator shard validates the topics and the member (`@jackdaw/coordinator`). The group id may be empty, for old
 * consumers that only store offsets. The response has no top-level error code, so errors are reported per partition.
 */
import { apis, isError, type ErrorCode } from '@jackdaw/protocol';
import type { OffsetCommitRequest, OffsetCommitResponseDraft } from '@jackdaw/protocol';
import type { RequestContext } from '@jackdaw/coordinator';
import { to } from '../core/security/access-guard.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { naming } from './dispatch/access-rules.ts';
import { coordinatorContext } from './shared/group-requests.ts';
import { defineHandler } from './dispatch/handler.ts';
import { topicNameOf } from '../core/replica/topic-lookup.ts';
import { isKafkajsSeek } from '../core/workarounds/kafkajs-seeks.ts';
import { checkGroupGrowth } from './shared/state-growth.ts';

/**
 * After a live reset, a new connection suggests a new process. That does not hold for older versions, because kafka-go uses v2
 * and opens a connection for each generation.
 */
const firstVersionWithLastingConnection = 3;

export const offsetCommitHandler = defineHandler({
  api: apis.offsetCommit,
  access: ({ requires, requiresOfEach, allOf }) =>
    allOf(
      requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
      requiresOfEach('topics', 'topics', naming(to('READ', 'TOPIC'), topicNameOf)),
    ),
  handle: (broker, request, context) => {
    const error = checkGroupGrowth(broker, context, { kind: 'commit', request });
    if (error !== null) return offsetCommitError(request, error.errorCode);
    return commit(broker, request, {
      ...coordinatorContext(broker, context),
      connection: context.connection,
      abandonedAtMs: context.connection.disconnectedAtMs,
      connectedAtMs: context.version >= firstVersionWithLastingConnection ? context.connection.connectedAtMs : undefined,
      isSeek: () => isKafkajsSeek(broker.workarounds.switches, context.connection, context.version),
    });
  },
  errorResponse: (request, { errorCode }) => offsetCommitError(request, errorCode),
});

/** Commits offsets for a group that is mirrored from another cluster and has no members here. */
export async function commitForBroker(
  broker: BrokerServices,
  request: OffsetCommitRequest,
  apiVersion: number,
): Promise<OffsetCommitResponseDraft> {
  return commit(broker, request, { ...broker.groups.now(), clientId: '', clientHost: '', apiVersion });
}

function commit(
  broker: BrokerServices,
  request: OffsetCommitRequest,
  context: RequestContext,
): OffsetCommitResponseDraft | Promise<OffsetCommitResponseDraft> {
  const shard = broker.groups.shardOf(request.groupId);
  if (isError(shard)) return offsetCommitError(request, shard);
  return new Promise<OffsetCommitResponseDraft>((resolve) => shard.offsetCommit(request, context, resolve));
}

function offsetCommitError(request: OffsetCommitRequest, errorCode: ErrorCode): OffsetCommitResponseDraft {
  const topics = request.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
  return { topics };
}
