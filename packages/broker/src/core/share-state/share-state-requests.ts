/**
 * Handles the five share coordinator requests. Each names a group and partitions, and each partition is routed to its own
 * shard.
 *
 * The requests come from other brokers, or from clients with the ClusterAction permission.
 */
import { shareStateFailure, type ShareStateCall, type ShareStateFailure, type ShareStateShard } from '@jackdaw/coordinator';
import type { ShareStateRead, ShareStateResult, ShareStateSummary } from '@jackdaw/coordinator';
import {
  isError,
  type DeleteShareGroupStateRequest,
  type ErrorCode,
  type InitializeShareGroupStateRequest,
  type ReadShareGroupStateRequest,
  type ReadShareGroupStateSummaryRequest,
  type WriteShareGroupStateRequest,
} from '@jackdaw/protocol';
import { startInSlices } from '../../runtime/time/start-in-slices.ts';
import type { ShareStateService } from './share-state-service.ts';

interface HasPartition {
  readonly partition: number;
}

interface StateRequest<PartitionRequest> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly PartitionRequest[] }[];
}

interface StateResponse<PartitionResponse> {
  readonly results: { readonly topicId: string; readonly partitions: (PartitionResponse & HasPartition)[] }[];
}

type ShareStateResponses<Result> = Promise<StateResponse<Result | ShareStateFailure>>;

export function initializeStates(
  states: ShareStateService,
  request: InitializeShareGroupStateRequest,
): ShareStateResponses<ShareStateResult> {
  return handleEachPartition(states, request, (shard, call) => shard.initialize(call));
}

export function readStates(states: ShareStateService, request: ReadShareGroupStateRequest): ShareStateResponses<ShareStateRead> {
  return handleEachPartition(states, request, (shard, call) => shard.read(call));
}

export function writeStates(
  states: ShareStateService,
  request: WriteShareGroupStateRequest,
): ShareStateResponses<ShareStateResult> {
  return handleEachPartition(states, request, (shard, call) => shard.write(call));
}

export function deleteStates(
  states: ShareStateService,
  request: DeleteShareGroupStateRequest,
): ShareStateResponses<ShareStateResult> {
  return handleEachPartition(states, request, (shard, call) => shard.delete(call));
}

export function summarizeStates(
  states: ShareStateService,
  request: ReadShareGroupStateSummaryRequest,
): ShareStateResponses<ShareStateSummary> {
  return handleEachPartition(states, request, (shard, call) => shard.summarize(call));
}

/** Builds the error response for a client that lacks the ClusterAction permission. */
export function shareStateErrorResponse(
  { topics }: StateRequest<HasPartition>,
  errorCode: ErrorCode,
): StateResponse<ShareStateFailure> {
  const failure = shareStateFailure(errorCode);
  return {
    results: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => ({ ...failure, partition })),
    })),
  };
}

/** As in Kafka, a request with an empty group id gets an empty response. */
async function handleEachPartition<PartitionRequest extends HasPartition, Result extends object>(
  states: ShareStateService,
  { groupId, topics }: StateRequest<PartitionRequest>,
  handle: (shard: ShareStateShard, call: ShareStateCall<PartitionRequest, Result>) => void,
): ShareStateResponses<Result> {
  if (groupId === '') return { results: [] };
  const handlePartition = async (
    topicId: string,
    params: PartitionRequest,
  ): Promise<(Result | ShareStateFailure) & HasPartition> => {
    const { partition } = params;
    const key = { groupId, topicId, partition };
    const shard = states.shardOf(key);
    if (isError(shard)) return { ...shareStateFailure(shard), partition };
    const result = await new Promise<Result>((reply) => handle(shard, { key, params, now: states.now(), reply }));
    return { ...result, partition };
  };
  const all = topics.flatMap(({ topicId, partitions }) => partitions.map((params) => ({ topicId, params })));
  const partitionResults = await startInSlices({ work: 'share state', loop: states.loop }, all, (one) =>
    handlePartition(one.topicId, one.params),
  );
  let end = 0;
  return {
    results: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitionResults.slice(end, (end += partitions.length)),
    })),
  };
}
