/**
 * Fetch v4–18: reads record batches, waiting for `minBytes` up to `maxWaitMs`.
 *
 * Sessions of v7+ (KIP-227), epoch checks of v9+ (KIP-320), divergence of v12+, topic ids of v13+, leader hints of v16+
 * (KIP-951). Consumers only: replication is gRPC, and a request that poses as a broker is refused (security table).
 * Isolation: read_committed reads up to the last stable offset, and is told which transactions in it were aborted (KIP-98).
 * v11+ may be sent to a replica in the consumer's rack, and read from followers (KIP-392, fetch/nearest-replica.ts).
 */
import { buggify, Slices, sometimes } from '@jackdaw/base';
import { apis, bodySize, ErrorCode, type FetchRequest, type FetchResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './broker-services.ts';
import { seeDelayed } from '../fetch/delayed-records.ts';
import { partitionKey, type FetchPartition, type FetchPlan } from '../fetch/fetch-sessions.ts';
import { failed, readPartition, type PartitionRead } from '../fetch/read-partition.ts';
import { withinMemory } from '../fetch/within-memory.ts';
import type { Connection } from '../net/connection.ts';
import { mayMissRecords } from '../replica/cut-off.ts';
import type { Partition, PartitionListener } from '../replica/partition.ts';
import { to } from '../security/access-guard.ts';
import { closeConnection, defineHandler, type Answer, type RequestContext } from './handler.ts';
import { endpointsOf, leaderHint, topicNameOf } from '../replica/topic-lookup.ts';

/** Older clients do not know KAFKA_STORAGE_ERROR, and look for another leader when they hear that this one is none. */
const firstVersionWithStorageError = 6;
const firstVersionWithRacks = 11;
const firstVersionWithTopicIds = 13;
const firstVersionWithLeaderHints = 16;
export const readCommitted = 1;

const readTopic = to('READ', 'TOPIC');

type PartitionResponse = FetchResponseDraft['responses'][number]['partitions'][number];

interface Read {
  readonly wanted: FetchPartition;
  readonly read: PartitionRead;
}

interface Fetch {
  readonly request: FetchRequest;
  readonly context: RequestContext;
  readonly plan: FetchPlan;
}

export const fetchHandler = defineHandler({
  api: apis.fetch,
  access: ({ askedByHandler }) => askedByHandler(readTopic, seeDelayed),
  handle: (broker, request, context) => handleFetch(broker, request, context),
  refuse: (request, { errorCode }, context) => ({
    throttleTimeMs: 0,
    errorCode,
    responses: context.version >= 7 ? [] : errorsFor(request, errorCode, context.version),
  }),
});

function handleFetch(
  broker: BrokerServices,
  request: FetchRequest,
  context: RequestContext,
): Answer<FetchResponseDraft> | Promise<Answer<FetchResponseDraft>> {
  if (request.replicaId >= 0 || request.replicaState.replicaId >= 0) return closeConnection;
  const plan = broker.fetchSessions.plan(request, context.version >= firstVersionWithTopicIds, context.connection.owner);
  if ('error' in plan) return { throttleTimeMs: 0, errorCode: plan.error, responses: [] };
  return fetchUntilEnough(broker, { request, context, plan });
}

async function fetchUntilEnough(broker: BrokerServices, fetch: Fetch): Promise<FetchResponseDraft> {
  const maxWaitMs = broker.admission.limitFetchWait(fetch.request.maxWaitMs);
  const deadline = broker.clock.monotonicMs() + Math.max(0, maxWaitMs);
  // Nobody may wait for more than an answer can hold (Kafka's KafkaApis).
  const minBytes = Math.min(fetch.request.minBytes, maxAnswerBytes(broker, fetch));
  for (;;) {
    const reads = await readWithinMemory(broker, fetch);
    const leftMs = deadline - broker.clock.monotonicMs();
    if (fetch.context.connection.isClosed) sometimes('broker: fetch ended with its connection');
    if (isEnough(reads, minBytes) || fetch.context.connection.isClosed) return toResponse(broker, fetch, reads);
    if (leftMs <= 0) return toResponse(broker, fetch, reads.map(sendAwayFromCutOff.bind(undefined, broker)));
    if (buggify('broker: fetch answered early')) return toResponse(broker, fetch, reads);
    const { withDelayed } = fetch.request;
    await somethingChanged(broker, { reads, leftMs, withDelayed, connection: fetch.context.connection });
  }
}

function maxAnswerBytes(broker: BrokerServices, { request, context: { budget } }: Fetch): number {
  const mostBytes = budget?.mostFetchBytes ?? Number.POSITIVE_INFINITY;
  return Math.min(request.maxBytes, broker.config.view.number('fetch.max.bytes'), mostBytes);
}

/** A consumer that has waited in vain at the end of what a leader without a controller knows: others may know more. */
function sendAwayFromCutOff(broker: BrokerServices, one: Read): Read {
  const leader = one.read.hosted?.leader;
  if (one.read.sizeBytes > 0 || leader === null || leader === undefined || !mayMissRecords(broker, leader)) return one;
  return { wanted: one.wanted, read: failed(ErrorCode.NOT_LEADER_OR_FOLLOWER) };
}

function readWithinMemory(broker: BrokerServices, fetch: Fetch): Promise<Read[]> {
  const { partitions } = fetch.plan;
  let askedBytes = 0;
  for (const { maxBytes } of partitions) askedBytes += Math.max(0, maxBytes);
  const wantedBytes = Math.min(maxAnswerBytes(broker, fetch), askedBytes);
  const { connection } = fetch.context;
  return withinMemory(broker, { connection, wantedBytes, partitions }, (maxBytes) => readAll(broker, fetch, maxBytes));
}

async function readAll(broker: BrokerServices, { plan, request, context }: Fetch, maxBytes: number): Promise<Read[]> {
  const isCommittedOnly = request.isolationLevel === readCommitted;
  const mayRead = readableTopics(broker, context);
  const place = { rack: request.rackId, listenerName: context.connection.listenerName };
  const consumer = context.version >= firstVersionWithRacks ? place : undefined;
  const delayedReader = request.withDelayed ? context.access : null;
  let leftBytes = maxBytes;
  let hasData = false;
  const reads: Read[] = [];
  const slices = slicesFor(broker, context, plan.partitions);
  for (const wanted of plan.partitions) {
    if (slices?.isOver === true) await new Promise<void>(slices.next);
    const result = mayRead(wanted)
      ? readPartition(broker, wanted, { maxBytes: leftBytes, minOneBatch: !hasData, isCommittedOnly, consumer, delayedReader })
      : failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    const read = result instanceof Promise ? await result : result;
    leftBytes -= read.sizeBytes;
    if (read.sizeBytes > 0) hasData = true;
    reads.push({ wanted, read });
  }
  return reads;
}

/** Few partitions, as in almost every fetch, are done sooner than a clock is read. */
function slicesFor(broker: BrokerServices, { connection }: RequestContext, { length }: readonly unknown[]): Slices | null {
  return length < 100 ? null : new Slices('Fetch', broker, { owner: connection.owner });
}

/** Asked again for each read: a consumer that waits for records may lose its right to them meanwhile. */
function readableTopics(broker: BrokerServices, { access }: RequestContext): (wanted: FetchPartition) => boolean {
  if (access.isOpen) return () => true;
  const known = new Map<string, boolean>();
  return ({ topic, topicId }) => {
    const name = topicNameOf({ name: topic, topicId }, broker);
    if (name === null) return true;
    let isAllowed = known.get(name);
    if (isAllowed === undefined) known.set(name, (isAllowed = access.allows(readTopic, name)));
    return isAllowed;
  };
}

/**
 * Errors and divergence are answered at once, as in Kafka's DelayedFetch; and what was cut short, since the next read of the
 * same would be no longer (of Kafka's, where it ends at a segment's end).
 */
function isEnough(reads: readonly Read[], minBytes: number): boolean {
  let bytes = 0;
  for (const { read } of reads) {
    if (read.errorCode !== ErrorCode.NONE || read.diverging !== null || read.hasMore) return true;
    if (read.preferredReadReplica >= 0) return true;
    bytes += read.sizeBytes;
  }
  return bytes >= minBytes || reads.length === 0;
}

interface FetchWait {
  readonly reads: readonly Read[];
  readonly leftMs: number;
  readonly withDelayed: boolean;
  readonly connection: Connection;
}

/** Resolves when a partition has more to read, has changed its role, the time is over, or nobody is there any more. */
function somethingChanged(broker: BrokerServices, { reads, leftMs, withDelayed, connection }: FetchWait): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel();
      connection.removeCloseListener(finish);
      for (const { read } of reads) read.hosted?.unlisten(listener);
      resolve();
    };
    const listener: PartitionListener = { onHighWatermark: finish, onRoleChanged: finish };
    const timer = broker.timers.setTimer(leftMs, finish);
    for (const { read } of reads) read.hosted?.listen(listener);
    connection.addCloseListener(finish);
    // What moved between the read and now would not be told.
    const endOf = (hosted: Partition): number | null => (withDelayed ? hosted.highWatermark : hosted.readableEnd);
    if (reads.some(({ read }) => read.hosted !== null && endOf(read.hosted) !== read.highWatermark)) finish();
  });
}

async function toResponse(broker: BrokerServices, fetch: Fetch, reads: readonly Read[]): Promise<FetchResponseDraft> {
  const { context, plan } = fetch;
  const slices = slicesFor(broker, context, reads);
  const image = broker.image();
  const newLeaders = new Set<number>();
  const topics = new Map<string, { topic: string; topicId: string; partitions: PartitionResponse[] }>();
  const told: Read[] = [];
  for (const one of reads) {
    if (slices?.isOver === true) await new Promise<void>(slices.next);
    const { wanted, read } = one;
    if (!isNew(plan, wanted, read)) continue;
    told.push(one);
    const key = `${wanted.topicId}/${wanted.topic}`;
    let topic = topics.get(key);
    if (topic === undefined) topics.set(key, (topic = { topic: wanted.topic, topicId: wanted.topicId, partitions: [] }));
    let partition = partitionResponse(wanted.partition, read, context.version);
    const isElsewhere = read.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || read.errorCode === ErrorCode.FENCED_LEADER_EPOCH;
    if (isElsewhere && context.version >= firstVersionWithLeaderHints) {
      const topicId = image.topicIdsByName.get(wanted.topic) ?? wanted.topicId;
      const currentLeader = leaderHint(image, topicId, wanted.partition);
      newLeaders.add(currentLeader.leaderId);
      partition = { ...partition, currentLeader };
    }
    topic.partitions.push(partition);
  }
  const response = {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    sessionId: plan.sessionId,
    responses: [...topics.values()],
    nodeEndpoints: endpointsOf(image, newLeaders, context.connection.listenerName),
  };
  // As in Kafka, all of an answer counts, with the length that stands before it.
  const pauseMs = context.budget?.fetched(() => 4 + bodySize(apis.fetch.response, context.version, response)) ?? 0;
  if (pauseMs > 0) return nothingYet(plan, pauseMs);
  remember(plan, told);
  for (const { wanted, read } of reads) {
    if (slices?.isOver === true) await new Promise<void>(slices.next);
    count(broker, wanted, read);
  }
  return response;
}

/** What the client knows from now on. */
function remember(plan: FetchPlan, told: readonly Read[]): void {
  const withData: string[] = [];
  for (const { wanted, read } of told) {
    wanted.sentHighWatermark = read.highWatermark;
    wanted.sentLogStartOffset = read.logStartOffset;
    if (read.sizeBytes > 0) withData.push(partitionKey(wanted, wanted.partition));
  }
  plan.moveToEnd(withData);
}

/** For a consumer that has used up its quota: it asks for the same again after the pause. */
function nothingYet({ isIncremental, sessionId }: FetchPlan, throttleTimeMs: number): FetchResponseDraft {
  return { throttleTimeMs, errorCode: ErrorCode.NONE, sessionId: isIncremental ? sessionId : 0, responses: [] };
}

/** An incremental answer leaves out partitions about which there is nothing new. */
function isNew(plan: FetchPlan, wanted: FetchPartition, read: PartitionRead): boolean {
  if (!plan.isIncremental || read.errorCode !== ErrorCode.NONE || read.diverging !== null || read.sizeBytes > 0) return true;
  if (read.preferredReadReplica >= 0) return true;
  return wanted.sentHighWatermark !== read.highWatermark || wanted.sentLogStartOffset !== read.logStartOffset;
}

function partitionResponse(partitionIndex: number, read: PartitionRead, version: number): PartitionResponse {
  const isUnknownError = read.errorCode === ErrorCode.KAFKA_STORAGE_ERROR && version < firstVersionWithStorageError;
  return {
    partitionIndex,
    errorCode: isUnknownError ? ErrorCode.NOT_LEADER_OR_FOLLOWER : read.errorCode,
    highWatermark: read.highWatermark,
    lastStableOffset: read.lastStableOffset,
    logStartOffset: read.logStartOffset,
    ...(read.diverging === null ? {} : { divergingEpoch: read.diverging }),
    abortedTransactions: read.abortedTransactions,
    preferredReadReplica: read.preferredReadReplica,
    records: read.records,
  };
}

function count(broker: BrokerServices, wanted: FetchPartition, read: PartitionRead): void {
  const topicName = read.hosted?.topicName ?? broker.image().topicsById.get(wanted.topicId)?.name ?? wanted.topic;
  if (broker.image().topicByName(topicName) === null) return;
  const traffic = broker.traffic.of(topicName);
  traffic.fetchRequests++;
  traffic.bytesOut += read.sizeBytes;
  if (read.errorCode !== ErrorCode.NONE) traffic.failedFetchRequests++;
}

function errorsFor(request: FetchRequest, errorCode: number, version: number): FetchResponseDraft['responses'] {
  return request.topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) => partitionResponse(partition, failed(errorCode), version)),
  }));
}
