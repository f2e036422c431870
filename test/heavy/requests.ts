/**
 * Single Kafka requests, for creating in seconds the state that real clients create in days.
 *
 * Like a real client, each function retries a retriable error, and fails on any other.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, KafkaError, type Connection } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { encodeBatch, ErrorCode, errorName, isRetriable } from '@jackdaw/protocol';
import type { HeavyBroker } from './broker.ts';

export interface Topic {
  readonly name: string;
  readonly partitions: number;
}

export interface ProducerId {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly transactionalId: string | null;
}

/** The Java producer's default `delivery.timeout.ms`. */
const retryTimeoutMs = 120_000;
/** Produce and OffsetCommit name topics by id in later versions. */
const produceVersion = { maxVersion: 12 };
const offsetsVersion = { maxVersion: 9 };

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}

/** Repeats `send` until `errorsOf` finds no error in its response. */
export async function retrying<Response>(
  what: string,
  send: () => Promise<Response>,
  errorsOf: (response: Response) => readonly { readonly errorCode: number; readonly errorMessage?: string | null }[],
): Promise<Response> {
  const deadline = performance.now() + retryTimeoutMs;
  for (;;) {
    const response = await send();
    const errors = errorsOf(response).filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
    const fatal = errors.find(({ errorCode }) => !isRetriable(errorCode) && errorCode !== ErrorCode.CONCURRENT_TRANSACTIONS);
    const error = fatal ?? errors[0];
    if (error === undefined) return response;
    if (fatal !== undefined || performance.now() > deadline) {
      throw new KafkaError(error.errorCode, `${what}: ${errorName(error.errorCode)} ${error.errorMessage ?? ''}`.trim());
    }
    await sleep(100);
  }
}

/**
 * Calls `work` for each index below `count`, with `pipelined` calls in flight on each of `connections` connections. Both brokers
 * handle most requests of a connection one at a time, so it takes many connections to fill their batches.
 */
export async function inParallel(
  broker: HeavyBroker,
  { count, connections = 200, pipelined = 4 }: { count: number; connections?: number; pipelined?: number },
  work: (connection: Connection, index: number) => Promise<unknown>,
): Promise<void> {
  const opened: Connection[] = [];
  while (opened.length < Math.min(count, connections)) opened.push(await broker.connect());
  let next = 0;
  const run = async (connection: Connection): Promise<void> => {
    while (next < count) await work(connection, next++);
  };
  try {
    await Promise.all(range(pipelined).flatMap(() => opened.map(run)));
  } finally {
    next = count;
    for (const connection of opened) connection.close();
  }
}

/** Creates the topics, and waits until the broker leads all their partitions. */
export async function createTopics(connection: Connection, topics: readonly Topic[]): Promise<void> {
  // Kafka's controller accepts at most 10,000 metadata records for one request.
  for (let first = 0; first < topics.length; first += 500) {
    const part = topics.slice(first, first + 500);
    const request = {
      topics: part.map(({ name, partitions }) => ({
        name,
        numPartitions: partitions,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      })),
      timeoutMs: retryTimeoutMs,
    };
    await retrying(
      'CreateTopics',
      () => connection.call(apis.createTopics, request),
      (response) => response.topics,
    );
    await endOffsets(connection, part);
  }
}

/** Returns the end offset of each partition, in no particular order. With `read_committed`, that is the last stable offset. */
export async function endOffsets(
  connection: Connection,
  topics: readonly Topic[],
  isolation: 'read_uncommitted' | 'read_committed' = 'read_uncommitted',
): Promise<number[]> {
  const request = {
    replicaId: -1,
    isolationLevel: isolation === 'read_committed' ? 1 : 0,
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: range(partitions).map((partitionIndex) => ({ partitionIndex, timestamp: -1 })),
    })),
  };
  const send = async () => (await connection.call(apis.listOffsets, request)).topics.flatMap((topic) => topic.partitions);
  return (await retrying('ListOffsets', send, (partitions) => partitions)).map(({ offset }) => offset);
}

/** Waits until the broker is the coordinator for `key`. The first call makes it create the coordinator's topic. */
export async function findCoordinator(connection: Connection, kind: 'group' | 'transaction', key: string): Promise<void> {
  const send = () => connection.call(apis.findCoordinator, { keyType: kind === 'group' ? 0 : 1, coordinatorKeys: [key] });
  await retrying('FindCoordinator', send, (response) => response.coordinators);
}

export async function initProducerId(connection: Connection, transactionalId: string | null = null): Promise<ProducerId> {
  const send = () => connection.call(apis.initProducerId, { transactionalId, transactionTimeoutMs: 900_000 });
  const { producerId, producerEpoch } = await retrying(`InitProducerId ${transactionalId ?? ''}`, send, (response) => [response]);
  return { producerId, producerEpoch, transactionalId };
}

/**
 * Writes one record to every partition of the topics, in one request, and returns the offsets by topic and partition. It is the
 * producer's first batch there, so a second call for the same producer is a retry.
 */
export async function produce(connection: Connection, topics: readonly Topic[], producer?: ProducerId): Promise<number[]> {
  const transactionalId = producer?.transactionalId ?? null;
  const records = encodeBatch({
    records: [{ key: null, value: Buffer.from('value'), timestamp: Date.now() }],
    ...(producer && { producerId: producer.producerId, producerEpoch: producer.producerEpoch, baseSequence: 0 }),
    isTransactional: transactionalId !== null,
  });
  const topicData = topics.map(({ name, partitions }) => ({
    name,
    partitionData: range(partitions).map((index) => ({ index, records })),
  }));
  const send = async () => {
    const request = { transactionalId, acks: -1, timeoutMs: retryTimeoutMs, topicData };
    const { responses } = await connection.call(apis.produce, request, produceVersion);
    return responses
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .flatMap(({ partitionResponses }) => partitionResponses.toSorted((a, b) => a.index - b.index));
  };
  return (await retrying('Produce', send, (partitions) => partitions)).map(({ baseOffset }) => baseOffset);
}

export async function commitTransaction(connection: Connection, { transactionalId, ...producer }: ProducerId): Promise<void> {
  const send = () => connection.call(apis.endTxn, { ...producer, transactionalId: transactionalId ?? '', committed: true });
  await retrying(`EndTxn ${transactionalId}`, send, (response) => [response]);
}

/** Commits the same offset for every partition of the topics, as a consumer that is not a member of the group. */
export async function commitOffsets(
  connection: Connection,
  groupId: string,
  topics: readonly Topic[],
  { offset, metadata = '' }: { offset: number; metadata?: string },
): Promise<void> {
  const request = {
    groupId,
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: range(partitions).map((index) => ({
        partitionIndex: index,
        committedOffset: offset,
        committedMetadata: metadata,
      })),
    })),
  };
  const send = () => connection.call(apis.offsetCommit, request, offsetsVersion);
  await retrying(`OffsetCommit ${groupId}`, send, (response) => response.topics.flatMap((topic) => topic.partitions));
}

/** Returns all committed offsets of a group, in no particular order. */
export async function fetchOffsets(connection: Connection, groupId: string): Promise<{ offset: number; metadata: string }[]> {
  const send = () => connection.call(apis.offsetFetch, { groups: [{ groupId, topics: null }] }, offsetsVersion);
  const { groups } = await retrying(`OffsetFetch ${groupId}`, send, (response) => response.groups);
  const partitions = groups.flatMap((group) => group.topics).flatMap((topic) => topic.partitions);
  return partitions.map(({ committedOffset, metadata }) => ({ offset: committedOffset, metadata: metadata ?? '' }));
}

/** Polls until `findProblem` returns null. On timeout, it fails with the last problem. */
export async function eventually(findProblem: () => Promise<string | null>, timeoutMs = retryTimeoutMs): Promise<void> {
  let problem: string | null = null;
  const isSolved = async (): Promise<boolean> => (problem = await findProblem()) === null;
  await until('the expected state', isSolved, { timeoutMs, intervalMs: 500, lastSeen: () => String(problem) });
}
