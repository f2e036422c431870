/**
 * ElectLeaders v0–2: triggers preferred or, from v1, unclean leader elections (KIP-460). Forwarded to the controller.
 *
 * v0 has no election type field, and its default means a preferred election.
 */
import { Slices } from '@jackdaw/base';
import { electionInParts, isElectionNeeded } from '@jackdaw/metadata';
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { ElectLeadersRequest, ElectLeadersResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler, type RequestError } from './dispatch/handler.ts';
import { boundedTimeoutMs } from './shared/image-waits.ts';
import { syncMetadata } from './shared/metadata-sync.ts';

/** The election types are 0 (preferred) and 1 (unclean). */
const lastElectionType = 1;

export const electLeadersHandler = defineHandler({
  api: apis.electLeaders,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request) => {
    const { electionType, timeoutMs } = request;
    if (electionType < 0 || electionType > lastElectionType) {
      return errorResponse(request, {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage: `Unknown election type ${electionType}`,
      });
    }
    const response = await electInParts(broker, request, broker.clock.monotonicMs() + boundedTimeoutMs(timeoutMs));
    await syncMetadata(broker);
    return response;
  },
  errorResponse,
});

type Partitions = NonNullable<ElectLeadersRequest['topicPartitions']>;

/** The number of partitions per controller request. A single large response would block the event loop on both nodes. */
const maxElectionsInCall = 1_000;

async function electInParts(
  broker: BrokerServices,
  request: ElectLeadersRequest,
  deadlineMs: number,
): Promise<ElectLeadersResponseDraft> {
  const parts = inParts(request.topicPartitions ?? (await partitionsToElect(broker, request.electionType)));
  const call = (requested: ElectLeadersRequest): Promise<ElectLeadersResponseDraft> => {
    const leftMs = Math.max(1, deadlineMs - broker.clock.monotonicMs());
    return broker.controller.call(controllerApis.electLeaders, requested, leftMs);
  };
  // Forward a small request unchanged, because the controller has the newest metadata.
  if (parts.length <= 1) return call(request);
  const results: ElectLeadersResponseDraft[] = [];
  for (const topicPartitions of parts) results.push(await call({ ...request, topicPartitions }));
  return electionInParts.join(results, request);
}

async function partitionsToElect(broker: BrokerServices, electionType: number): Promise<Partitions> {
  const slices = new Slices(apis.electLeaders.name, broker);
  const found: Partitions = [];
  for (const { name, partitions } of broker.image().topicsById.values()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const needed = [...partitions].filter(([, registration]) => isElectionNeeded(electionType, registration));
    if (needed.length > 0) found.push({ topic: name, partitions: needed.map(([partitionId]) => partitionId) });
  }
  return found;
}

function inParts(requested: Partitions): Partitions[] {
  const parts: Partitions[] = [];
  let left = 0;
  for (const one of requested) {
    if (left <= 0) parts.push([]);
    if (left <= 0) left = maxElectionsInCall;
    parts.at(-1)?.push(one);
    left -= one.partitions.length;
  }
  return parts;
}

function errorResponse(request: ElectLeadersRequest, error: RequestError): ElectLeadersResponseDraft {
  const replicaElectionResults = (request.topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partitionId) => ({ partitionId, ...error })),
  }));
  return { throttleTimeMs: 0, errorCode: error.errorCode, replicaElectionResults };
}
