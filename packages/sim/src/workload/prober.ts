/**
 * A client that sends requests whose correct response does not depend on faults. It requests producer ids and the end offsets
 * of past, unknown and future leader epochs. It also pipelines two requests where the second could finish before the first.
 *
 * The client records any violation that it can detect on its own as an unexpected event. The history checker finds the rest.
 */
import { apis, listOffsets, type Cluster } from '@jackdaw/client';
import { ErrorCode, offsetForLeaderEpochRequest, offsetForLeaderEpochResponse } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import type { WatchedPartition, WorkloadContext } from './context.ts';

export interface ProbeTarget {
  readonly cluster: Cluster;
  readonly about: WatchedPartition;
}

const offsetForLeaderEpoch = { request: offsetForLeaderEpochRequest, response: offsetForLeaderEpochResponse };
/** An amount to add to a leader epoch to get a future epoch that no run ever reaches. */
const farAhead = 1_000;
/** The maximum number of epochs in one request. */
const maxEpochs = 8;

type Probe = (context: WorkloadContext, client: SimClient, target: ProbeTarget) => Promise<void>;

export async function probe(context: WorkloadContext, client: SimClient, target: ProbeTarget): Promise<void> {
  const share = client.prng.float();
  const next: Probe =
    share < 0.2
      ? probeProducerId
      : share < 0.4
        ? pipeline
        : share < 0.55
          ? probeFutureEpoch
          : share < 0.75
            ? probeRecentEpochs
            : probeEpoch;
  await next(context, client, target);
}

async function probeProducerId(
  { recorder }: WorkloadContext,
  { name: process }: SimClient,
  { cluster }: ProbeTarget,
): Promise<void> {
  const { errorCode, producerId } = await cluster.callAny(apis.initProducerId, {
    transactionalId: null,
    transactionTimeoutMs: 60_000,
  });
  if (errorCode === 0) recorder.add({ op: 'producer-id', process, id: producerId });
}

interface EpochQuery {
  readonly currentLeaderEpoch: number;
  readonly leaderEpoch: number;
}

/** Sends OffsetForLeaderEpoch to the partition's leader. `known` is the leader epoch in the client's metadata. */
async function epochEnds({ cluster, about }: ProbeTarget, queriesOf: (known: number) => readonly EpochQuery[]) {
  const { key, topic, partition } = about;
  const leader = await cluster.leaderOf(topic, partition);
  const known = cluster.cachedTopic(topic)?.partitions.find((one) => one.partition === partition)?.leaderEpoch ?? 0;
  const partitions = queriesOf(known).map((target) => ({ partition, ...target }));
  const body = await cluster.callNode(leader, offsetForLeaderEpoch, { topics: [{ topic, partitions }] });
  const results = body.topics.flatMap((one) => one.partitions);
  if (results.length !== partitions.length) throw new RangeError(`the response about ${key} has ${results.length} partitions`);
  if (results.some(({ errorCode }) => errorCode !== 0)) cluster.forgetTopic(topic);
  return { known, answers: results };
}

/**
 * Requests the end offset of a random leader epoch. Half of the requests also set `currentLeaderEpoch`, so that the broker
 * validates it.
 */
async function probeEpoch(context: WorkloadContext, client: SimClient, target: ProbeTarget): Promise<void> {
  const { prng, name: process } = client;
  let epoch = 0;
  context.recorder.add({ op: 'epoch-end', type: 'invoke', process });
  const { answers: results } = await epochEnds(target, (known) => {
    epoch = prng.below(known + 1);
    return [{ currentLeaderEpoch: prng.chance(0.5) ? known : -1, leaderEpoch: epoch }];
  });
  const [result] = results;
  if (result === undefined || result.errorCode !== 0 || result.endOffset < 0) return;
  context.recorder.add({ op: 'epoch-end', type: 'ok', process, key: target.about.key, epoch, endOffset: result.endOffset });
}

/**
 * Checks that a leader does not report an end offset for a future epoch (A4), and does not accept a future epoch as the current
 * leader epoch (A7).
 */
async function probeFutureEpoch(context: WorkloadContext, client: SimClient, target: ProbeTarget): Promise<void> {
  const isFenced = client.prng.chance(0.5);
  const { known, answers: results } = await epochEnds(target, (epoch) => [
    isFenced
      ? { currentLeaderEpoch: epoch + farAhead, leaderEpoch: epoch }
      : { currentLeaderEpoch: -1, leaderEpoch: epoch + farAhead },
  ]);
  const [result] = results;
  if (result === undefined || result.errorCode !== ErrorCode.NONE) return;
  const { key } = target.about;
  if (isFenced) reportUnexpected(context, client, `${key}: the leader of epoch ${known} answers to one of ${known + farAhead}`);
  else if (result.endOffset >= 0)
    reportUnexpected(context, client, `${key}: epoch ${known + farAhead} is said to end at ${result.endOffset}`);
}

/**
 * Requests the end offsets of the recent leader epochs in one request. Checks that no two distinct epochs end at the same
 * offset, unless their records were deleted. If the leader does not know a requested epoch, it returns the next lower epoch
 * (A3).
 */
async function probeRecentEpochs(context: WorkloadContext, client: SimClient, target: ProbeTarget): Promise<void> {
  const { topic, partition, key } = target.about;
  const { known, answers: results } = await epochEnds(target, (epoch) =>
    Array.from({ length: Math.min(maxEpochs, epoch) }, (_, at) => ({ currentLeaderEpoch: epoch, leaderEpoch: epoch - 1 - at })),
  );
  const ends = new Map<number, number>();
  const doubted = new Map<number, readonly [number, number]>();
  for (const { errorCode, leaderEpoch, endOffset } of results) {
    if (errorCode !== 0 || endOffset < 0) return;
    const other = ends.get(endOffset);
    if (other !== undefined && other !== leaderEpoch) doubted.set(endOffset, [other, leaderEpoch]);
    ends.set(endOffset, leaderEpoch);
  }
  if (doubted.size === 0 || context.cluster.damaged.size > 0) return;
  const [first] = await listOffsets(target.cluster, [{ topic, partition, at: 'earliest' }]);
  if (first === undefined) return;
  // Verify that the leader has not changed, because another leader's log start offset may be lower.
  const now = await epochEnds(target, (epoch) => [{ currentLeaderEpoch: epoch, leaderEpoch: epoch }]);
  if (now.known !== known || now.answers[0]?.errorCode !== 0) return;
  for (const [endOffset, epochs] of doubted) {
    if (endOffset > first.offset)
      reportUnexpected(context, client, `${key}: epochs ${epochs.join(' and ')} both end at ${endOffset}`);
  }
}

const pipelineGroup = 'pipeline-group';

/** Checks that responses on a connection arrive in request order (F8), even if the first one has to wait for a commit. */
async function pipeline(context: WorkloadContext, client: SimClient, { cluster, about }: ProbeTarget): Promise<void> {
  const { topic, partition } = about;
  const { loop } = context.cluster.world;
  const respondedMs: number[] = [];
  const connection = await cluster.connectionTo(await cluster.coordinatorOf('group', pipelineGroup));
  const recordTime = (at: number) => (): void => void (respondedMs[at] = loop.nowMs);
  const partitions = [{ partitionIndex: partition, committedOffset: 1, committedLeaderEpoch: -1, committedMetadata: '' }];
  const member = { generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null };
  const commit = { groupId: pipelineGroup, ...member, topics: [{ name: topic, partitions }] };
  const outcomes = await Promise.allSettled([
    connection.call(apis.offsetCommit, commit, { maxVersion: 9 }).then(recordTime(0)),
    connection.call(apis.metadata, { topics: [] }).then(recordTime(1)),
  ]);
  const [first = Infinity, second = Infinity] = respondedMs;
  if (second < first)
    reportUnexpected(context, client, `${about.key}: the second of two requests of a connection is answered first`);
  const failed = outcomes.find((outcome) => outcome.status === 'rejected');
  if (failed === undefined) return;
  cluster.forgetCoordinator('group', pipelineGroup);
  throw failed.reason;
}

function reportUnexpected({ recorder }: WorkloadContext, { name: process }: SimClient, error: string): void {
  recorder.add({ op: 'unexpected', process, error });
}
