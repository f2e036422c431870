/**
 * Handles the five share coordinator requests. Each names a group and partitions, and each partition is routed to its own
 * shard.
 *
 * The requests come from other brokers, or from clients with the ClusterAction permission.
 */
import { shareStateFailure, type ShareStateCall, type ShareStateFailure, type ShareStateShard } from '@jackdaw/coordinator';
import type { ShareStateRead, ShareStateResult, ShareStateSummary } from '@jackdaw/coordinator';
import type {
  DeleteShareGroupStateRequest,
  InitializeShareGroupStateRequest,
  ReadShareGroupStateRequest,
  ReadShareGroupStateSummaryRequest,
  WriteShareGroupStateRequest,
} from '@jackdaw/protocol';
import { startInSlices } from '../time/start-in-slices.ts';
import type { ShareStateService } from './share-state-service.ts';

interface OfPartition {
  readonly partition: number;
}

interface StateRequest<Asked> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly Asked[] }[];
}

interface StateResponse<Answer> {
  readonly results: { readonly topicId: string; readonly partitions: (Answer & OfPartition)[] }[];
}

type Answers<Result> = Promise<StateResponse<Result | ShareStateFailure>>;

export function initializeStates(
  states: ShareStateService,
  request: InitializeShareGroupStateRequest,
): Answers<ShareStateResult> {
  return answerEach(states, request, (shard, call) => shard.initialize(call));
}

export function readStates(states: ShareStateService, request: ReadShareGroupStateRequest): Answers<ShareStateRead> {
  return answerEach(states, request, (shard, call) => shard.read(call));
}

export function writeStates(states: ShareStateService, request: WriteShareGroupStateRequest): Answers<ShareStateResult> {
  return answerEach(states, request, (shard, call) => shard.write(call));
}

export function deleteStates(states: ShareStateService, request: DeleteShareGroupStateRequest): Answers<ShareStateResult> {
  return answerEach(states, request, (shard, call) => shard.delete(call));
}

export function summarizeStates(
  states: ShareStateService,
  request: ReadShareGroupStateSummaryRequest,
): Answers<ShareStateSummary> {
  return answerEach(states, request, (shard, call) => shard.summarize(call));
}

/** Builds the error response for a client that lacks the ClusterAction permission. */
export function refuseStates({ topics }: StateRequest<OfPartition>, errorCode: number): StateResponse<ShareStateFailure> {
  const failure = shareStateFailure(errorCode);
  return {
    results: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partition }) => ({ ...failure, partition })),
    })),
  };
}

/** As in Kafka, a request with an empty group id gets an empty response. */
async function answerEach<Asked extends OfPartition, Result extends object>(
  states: ShareStateService,
  { groupId, topics }: StateRequest<Asked>,
  ask: (shard: ShareStateShard, call: ShareStateCall<Asked, Result>) => void,
): Answers<Result> {
  if (groupId === '') return { results: [] };
  const answerOne = async (topicId: string, asked: Asked): Promise<(Result | ShareStateFailure) & OfPartition> => {
    const { partition } = asked;
    const key = { groupId, topicId, partition };
    const shard = states.shardOf(key);
    if (typeof shard === 'number') return { ...shareStateFailure(shard), partition };
    const result = await new Promise<Result>((reply) => ask(shard, { key, asked, now: states.now(), reply }));
    return { ...result, partition };
  };
  const all = topics.flatMap(({ topicId, partitions }) => partitions.map((asked) => ({ topicId, asked })));
  const answers = await startInSlices({ work: 'share state', loop: states.loop }, all, (one) =>
    answerOne(one.topicId, one.asked),
  );
  let end = 0;
  return {
    results: topics.map(({ topicId, partitions }) => ({ topicId, partitions: answers.slice(end, (end += partitions.length)) })),
  };
}
