/**
 * Admin functions to list pending scheduled records, and to deliver or drop them early.
 */
import { ErrorCode, scheduledRecordActions } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';
import { outcomeOf, type Outcome } from './outcome.ts';

export interface ScheduledRecord extends TopicPartition {
  readonly offset: number;
  readonly dueMs: number;
  /** The target topic. Empty if delivery failed and the record is waiting for a dead-letter topic. */
  readonly target: string;
  readonly deliverId: string | null;
  /** The number of the upcoming retry. 0 in topics that are not retry topics. */
  readonly attempt: number;
  /** The combined size of the key, value and headers. */
  readonly sizeInBytes: number;
}

export interface ScheduledRecordsQuery {
  /** Defaults to all topics. */
  readonly topic?: string;
  readonly limit: number;
  /**
   * Called for each unreachable broker, whose records are then missing from the list. Without it, such a broker fails the call.
   */
  readonly onSilent?: OnUnreachable;
}

/** Lists up to `limit` pending records, sorted by due time. */
export async function listScheduledRecords(
  cluster: Cluster,
  { topic, limit, onSilent }: ScheduledRecordsQuery,
): Promise<ScheduledRecord[]> {
  const lists = topic === undefined ? await listAll(cluster, limit, onSilent) : await listTopic(cluster, topic, limit);
  return lists
    .flat()
    .sort((one, other) => one.dueMs - other.dueMs || one.partition - other.partition || one.offset - other.offset)
    .slice(0, limit);
}

async function listAll(cluster: Cluster, limit: number, onSilent: OnUnreachable | undefined): Promise<ScheduledRecord[][]> {
  await cluster.fetchMetadata([]);
  const ask = (nodeId: number): Promise<ScheduledRecord[]> => list(cluster, nodeId, { topics: null, limit });
  return [...(await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'scheduled records', onSilent })).values()];
}

async function listTopic(cluster: Cluster, name: string, limit: number): Promise<ScheduledRecord[][]> {
  const { partitions } = await cluster.topic(name);
  return Promise.all(
    partitions.map(({ partition }) =>
      cluster.retrying(
        async () => {
          const leader = await cluster.leaderOf(name, partition);
          return list(cluster, leader, { topics: [{ name, partitions: [partition] }], limit });
        },
        { what: `list the pending records in ${name}-${partition}` },
      ),
    ),
  );
}

async function list(
  cluster: Cluster,
  nodeId: number,
  params: { readonly topics: { name: string; partitions: number[] }[] | null; readonly limit: number },
): Promise<ScheduledRecord[]> {
  const draft = { ...params, timeoutMs: cluster.options.requestTimeoutMs };
  const body = await cluster.callNode(nodeId, apis.listScheduledRecords, draft);
  expectSuccess(body.errorCode, body.errorMessage);
  return body.topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, errorCode, errorMessage, records }) => {
      expectSuccess(errorCode, errorMessage);
      return records.map((record) => ({ topic, partition, ...record }));
    }),
  );
}

export interface ScheduledRecordsChange {
  readonly action: 'deliver' | 'drop';
  readonly topic: string;
  readonly records: readonly { readonly partition: number; readonly offset: number }[];
}

/** Returns one outcome per record, named PARTITION:OFFSET. A record that is not pending yields INVALID_RECORD_STATE. */
export async function alterScheduledRecords(
  cluster: Cluster,
  { action, topic, records }: ScheduledRecordsChange,
): Promise<Outcome[]> {
  const partitions = [...new Set(records.map(({ partition }) => partition))];
  const outcomes = await Promise.all(
    partitions.map(async (partition) => {
      const offsets = records.filter((record) => record.partition === partition).map(({ offset }) => offset);
      return changePartition(cluster, { action, topic, partition, offsets });
    }),
  );
  return outcomes.flat();
}

interface PartitionChange extends TopicPartition {
  readonly action: 'deliver' | 'drop';
  readonly offsets: number[];
}

async function changePartition(cluster: Cluster, { action, topic, partition, offsets }: PartitionChange): Promise<Outcome[]> {
  let attempts = 0;
  const draft = {
    action: scheduledRecordActions[action],
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, offsets }] }],
    timeoutMs: cluster.options.requestTimeoutMs,
  };
  const nameOf = (offset: number): string => `${partition}:${offset}`;
  const attempt = async (): Promise<Outcome[]> => {
    const leader = await cluster.leaderOf(topic, partition);
    attempts++;
    const body = await cluster.callNode(leader, apis.alterScheduledRecords, draft);
    const result = body.topics[0]?.partitions[0];
    expectSuccess(result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR, result?.errorMessage);
    const rejected = new Map(result?.refused.map((one) => [one.offset, one]));
    return offsets.map((offset) => {
      const { errorCode = 0, errorMessage = null } = rejected.get(offset) ?? {};
      const more = attempts > 1 && errorCode !== 0 ? '. An earlier attempt failed in transit, and may have succeeded' : '';
      return outcomeOf(nameOf(offset), errorCode, `${errorMessage ?? ''}${more}`);
    });
  };
  try {
    return await cluster.retrying(attempt, { what: `${action} records of ${topic}-${partition}` });
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    return offsets.map((offset) => ({ name: nameOf(offset), error }));
  }
}
