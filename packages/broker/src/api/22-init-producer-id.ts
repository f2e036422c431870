/**
 * InitProducerId v0–5: assigns a producer id from a block that the controller has committed (C4). With a transactional id, the
 * coordinator also fences all earlier producers that used it.
 *
 * As in Kafka, a non-transactional producer that sends its current id and epoch gets a new pair, because no coordinator tracks
 * the old one.
 */
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { InitProducerIdRequest, InitProducerIdResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { initialisesProducer } from './shared/transaction-access.ts';
import { fencedFor } from './shared/transaction-requests.ts';

const firstVersionWithFenced = 4;

export const initProducerIdHandler = defineHandler({
  api: apis.initProducerId,
  access: () => initialisesProducer,
  handle: async (broker, request, context) => {
    const { transactionalId, producerId, producerEpoch } = request;
    if ((producerId === -1) !== (producerEpoch === -1) || transactionalId === '') return failed(ErrorCode.INVALID_REQUEST);
    if (transactionalId !== null) return await initTransactions(broker, { ...request, transactionalId }, context);
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, producerId: await broker.producerIds.next(), producerEpoch: 0 };
  },
  errorResponse: (_request, { errorCode }) => failed(errorCode),
});

function initTransactions(
  broker: BrokerServices,
  request: InitProducerIdRequest & { transactionalId: string },
  { version, connection }: RequestContext,
): Promise<InitProducerIdResponseDraft> | InitProducerIdResponseDraft {
  const { transactionalId, producerId, producerEpoch, transactionTimeoutMs: timeoutMs, abortsStartTimeMs } = request;
  const shard = broker.transactions.shardOf(transactionalId);
  if (isError(shard)) return failed(shard);
  const expected = producerId === -1 ? null : { producerId, producerEpoch };
  return new Promise((resolve) => {
    shard.initProducerId(
      { transactionalId, timeoutMs, expected, user: connection.owner, ...(abortsStartTimeMs >= 0 && { abortsStartTimeMs }) },
      broker.transactions.now(),
      (response) => {
        const errorCode = fencedFor(response.errorCode, { version, firstVersion: firstVersionWithFenced });
        resolve({ throttleTimeMs: 0, ...response, errorCode });
      },
    );
  });
}

function failed(errorCode: ErrorCode): InitProducerIdResponseDraft {
  return { throttleTimeMs: 0, errorCode, producerId: -1, producerEpoch: -1 };
}
