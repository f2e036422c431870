/**
 * UnregisterController v0: unregisters a decommissioned controller.
 *
 * Kafka's controllers register in the metadata log and stay there until this API removes them. Jackdaw's controllers do not
 * register: they are simply the quorum's voters, and RemoveRaftVoter removes them. So there is nothing to do for a non-voter,
 * and a voter is rejected because it would remain a controller.
 */
import { internalTopics } from '@jackdaw/metadata';
import { apis, toErrorCode, type DescribeQuorumResponse, ErrorCode, errorName } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';

const metadataQuorum = { topics: [{ topicName: internalTopics.clusterMetadata, partitions: [{ partitionIndex: 0 }] }] };

export const unregisterControllerHandler = defineHandler({
  api: apis.unregisterController,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, { controllerId }) => {
    // Only the quorum leader is sure to know the current voters.
    const quorum = await broker.controller.call(controllerApis.describeQuorum, metadataQuorum, controllerTimeoutMs(broker));
    return { throttleTimeMs: 0, ...checkUnregister(controllerId, quorum, broker.image().brokers) };
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error }),
});

interface UnregisterResult {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

function checkUnregister(
  id: number,
  { errorCode, topics }: DescribeQuorumResponse,
  brokers: ReadonlyMap<number, unknown>,
): UnregisterResult {
  const quorum = topics[0]?.partitions[0];
  if (quorum === undefined) return { errorCode: toErrorCode(errorCode), errorMessage: errorName(errorCode) };
  const { leaderId, currentVoters, observers } = quorum;
  if (id === leaderId) return failed(ErrorCode.INVALID_REQUEST, 'Controller cannot unregister itself while it is active.');
  const has = (nodes: typeof observers): boolean => nodes.some(({ replicaId }) => replicaId === id);
  if (has(currentVoters)) {
    return failed(ErrorCode.INVALID_REQUEST, `Controller ${id} is a quorum voter: remove it from the quorum to unregister it.`);
  }
  if (has(observers) || brokers.has(id)) return { errorCode: ErrorCode.NONE, errorMessage: null };
  return failed(ErrorCode.CONTROLLER_ID_NOT_REGISTERED, `Controller ID ${id} is not currently registered.`);
}

function failed(errorCode: ErrorCode, errorMessage: string): UnregisterResult {
  return { errorCode, errorMessage };
}
