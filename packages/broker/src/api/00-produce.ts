/**
 * Produce v3–13: appends one record batch to each partition in the request (`append/appender.ts`).
 *
 * acks=all waits for the high watermark, and by default so does acks=1. With `jackdaw.acks1.mode=leader`, acks=1 responds
 * immediately, or after the fsync if the leader is the only in-sync replica. acks=0 gets no response, and an error closes the
 * connection, as in Kafka. v10+ returns the new leader if leadership has moved (KIP-951). v13 uses topic ids.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import { apis, ErrorCode, type ProduceRequest, type ProduceResponseDraft } from '@jackdaw/protocol';
import { acksAll } from '../core/append/append-request.ts';
import { hasError, type PartitionResult, type TopicResult } from '../core/append/append-result.ts';
import { endpointsOf, leaderHint, topicNameOf } from '../core/replica/topic-lookup.ts';
import { to } from '../core/security/access-guard.ts';
import { isPlainKafkajsWrite } from '../core/workarounds/recognition.ts';
import { naming } from './dispatch/access-rules.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { closeConnection, defineHandler, noResponse, type HandlerResponse } from './dispatch/handler.ts';
import { whenLeaderReady } from './shared/pending-leadership.ts';
import { producesInTransaction } from './shared/transaction-access.ts';

type PartitionResponse = ProduceResponseDraft['responses'][number]['partitionResponses'][number];

export const produceHandler = defineHandler({
  api: apis.produce,
  access: ({ requiresOfEach, allOf }) =>
    allOf(producesInTransaction, requiresOfEach('topicData', 'responses', naming(to('WRITE', 'TOPIC'), topicNameOf))),
  begin: (broker, { body: request, context: { connection }, proceed }) =>
    whenLeaderReady(broker, { request, connection, proceed }),
  handle: (broker, request, { version, connection, access, clientId, receivedMs }) => {
    broker.features.usage.onProduce(connection, request, receivedMs);
    const rejection = request.acks === 0 ? null : broker.workarounds.recentlyFenced.maybeRejectProduce(connection);
    if (rejection !== null) return rejection.then(() => toErrorResponse(request, ErrorCode.NOT_LEADER_OR_FOLLOWER, null));
    const respond = (topics: readonly TopicResult[]): HandlerResponse<ProduceResponseDraft> => {
      if (request.acks === 0) return topics.some(hasError) ? closeConnection : noResponse;
      return toResponse(topics, broker.image(), connection.listenerName);
    };
    const origin = { kind: 'client', connection, clientId, access } as const;
    const appended = broker.appender.append(request, version, origin);
    if (isPlainKafkajsWrite(connection, version, request)) {
      const canForward = (topicName: string): boolean => !broker.appender.hasChecks(topicName, origin);
      return broker.workarounds.kafkajsSends.complete({ connection, request, receivedMs, canForward }, appended).then(respond);
    }
    return appended instanceof Promise ? appended.then(respond) : respond(appended);
  },
  errorResponse: (request, { errorCode, errorMessage }) =>
    request.acks === 0 ? closeConnection : toErrorResponse(request, errorCode, errorMessage),
});

function toErrorResponse({ topicData }: ProduceRequest, errorCode: ErrorCode, errorMessage: string | null): ProduceResponseDraft {
  const failure = { errorCode, errorMessage, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, recordErrors: [] };
  const responses = topicData.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({ index, ...failure })),
  }));
  return { responses };
}

/** Handles a Produce request from another broker. Its records are validated like a client's, and always use acks=all. */
export async function produceForBroker(
  broker: Pick<BrokerServices, 'appender' | 'image' | 'features' | 'clock'>,
  request: ProduceRequest,
  version: number,
): Promise<ProduceResponseDraft> {
  broker.features.usage.onProduce(null, request, broker.clock.monotonicMs());
  const topics = await broker.appender.append({ ...request, acks: acksAll }, version, { kind: 'broker' });
  return toResponse(topics, broker.image(), null);
}

/** `listenerName` selects the endpoints of new leaders. It is null for a broker, which finds them in its own metadata. */
function toResponse(topics: readonly TopicResult[], image: MetadataImage, listenerName: string | null): ProduceResponseDraft {
  const newLeaders = new Set<number>();
  const responses = topics.map(({ name, topicId, partitions }) => {
    const partitionResponses = partitions.map((result) => {
      const response = toPartitionResponse(result);
      if (result.errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER && result.errorCode !== ErrorCode.FENCED_LEADER_EPOCH) {
        return response;
      }
      const currentLeader = leaderHint(image, topicId, result.index);
      newLeaders.add(currentLeader.leaderId);
      return { ...response, currentLeader };
    });
    return { name, topicId, partitionResponses };
  });
  return { responses, nodeEndpoints: listenerName === null ? [] : endpointsOf(image, newLeaders, listenerName) };
}

function toPartitionResponse(result: PartitionResult): PartitionResponse {
  const { index, errorCode, errorMessage, baseOffset, logAppendTimeMs, logStartOffset } = result;
  const recordErrors = result.recordErrors.map(({ batchIndex, message }) => ({ batchIndex, batchIndexErrorMessage: message }));
  return { index, errorCode, baseOffset, logAppendTimeMs, logStartOffset, recordErrors, errorMessage };
}
