/**
 * Admin functions to list pending scheduled records, and to deliver or drop them early.
 */
import { ErrorCode, scheduledRecordActions } from '@jackdaw/protocol';
import { apis, type ListScheduledRecordsResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';
import { outcomeOf, type Outcome } from './outcome.ts';

export type Repetition = { readonly cron: string; readonly timeZone: string } | { readonly everyMs: number };

export interface ScheduledRecord extends TopicPartition {
  readonly offset: number;
  readonly dueMs: number;
  /** The target topic. Empty if delivery failed and the record is waiting for a dead-letter topic. */
  readonly target: string;
  readonly deliverId: string | null;
  /** The bytes of an id that is not printable text, in hexadecimal. */
  readonly deliverIdHex: string | null;
  /** The number of the upcoming retry. 0 in topics that are not retry topics. */
  readonly attempt: number;
  /** The combined size of the key, value and headers. */
  readonly sizeInBytes: number;
  /** Why the record was not delivered when it was due. For a record that will be retried, `dueMs` is the next attempt. */
  readonly stuckReason: string | null;
  /** Set for a repeating record, whose `dueMs` is its next occurrence. An undelivered occurrence is listed too, with null. */
  readonly repeat: Repetition | null;
  /** Present for a cron schedule that is probably a mistake. It includes the next times. */
  readonly warning?: string;
}

/** A partition with due records that are not being delivered. */
export interface StuckSchedule extends TopicPartition {
  readonly reason: string;
}

export interface ScheduledRecordsQuery {
  /** Defaults to all topics. */
  readonly topic?: string;
  readonly limit: number;
  readonly onlyRepeating?: boolean;
  /** Applies only with `topic`. */
  readonly omitsRepeating?: boolean;
  /**
   * Called for each unreachable broker, whose records are then missing from the list. Without it, such a broker fails the call.
   */
  readonly onSilent?: OnUnreachable;
  /**
   * Called for each stuck partition. If its leader cannot load it, its records are missing from the list. Without this callback,
   * such a partition fails the call.
   */
  readonly onStuck?: (stuck: StuckSchedule & { readonly isListed: boolean }) => void;
}

type ListedPartition = ListScheduledRecordsResponse['topics'][number]['partitions'][number] & TopicPartition;

/** Lists up to `limit` pending records, sorted by due time. */
export async function listScheduledRecords(cluster: Cluster, query: ScheduledRecordsQuery): Promise<ScheduledRecord[]> {
  const listed = query.topic === undefined ? await listAll(cluster, query) : await listTopic(cluster, query.topic, query);
  for (const { topic, partition, stuckReason: reason, errorCode } of listed) {
    if (reason !== null) query.onStuck?.({ topic, partition, reason, isListed: errorCode === ErrorCode.NONE });
  }
  return listed
    .flatMap(recordsOf)
    .sort((one, other) => one.dueMs - other.dueMs || one.partition - other.partition || one.offset - other.offset)
    .slice(0, query.limit);
}

function recordsOf({ topic, partition, records }: ListedPartition): ScheduledRecord[] {
  return records.map(({ cron, timeZone, everyMs, warning, ...record }) => {
    const interval = everyMs > 0 ? { everyMs } : null;
    return {
      topic,
      partition,
      ...record,
      repeat: cron === '' ? interval : { cron, timeZone },
      ...(warning !== null && { warning }),
    };
  });
}

/** Returns the stuck schedule partitions of the topics that the user may describe. The brokers read no records for this. */
export async function listStuckSchedules(cluster: Cluster, onSilent: OnUnreachable): Promise<StuckSchedule[]> {
  await cluster.fetchMetadata([]);
  const ask = (nodeId: number): Promise<ListedPartition[]> => requestList(cluster, nodeId, { topics: null, limit: 0 });
  const byBroker = await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'stuck schedules', onSilent });
  return [...byBroker.values()]
    .flat()
    .flatMap(({ topic, partition, stuckReason: reason }) => (reason === null ? [] : [{ topic, partition, reason }]));
}

async function listAll(cluster: Cluster, query: ScheduledRecordsQuery): Promise<ListedPartition[]> {
  await cluster.fetchMetadata([]);
  const { limit, onSilent, onlyRepeating = false } = query;
  const ask = async (nodeId: number): Promise<ListedPartition[]> =>
    expectListed(await requestList(cluster, nodeId, { topics: null, limit, onlyRepeating }), query);
  const byBroker = await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'scheduled records', onSilent });
  return [...byBroker.values()].flat();
}

async function listTopic(cluster: Cluster, name: string, query: ScheduledRecordsQuery): Promise<ListedPartition[]> {
  const { partitions } = await cluster.topic(name);
  const { limit, onlyRepeating = false, omitsRepeating = false } = query;
  const lists = partitions.map(({ partition }) =>
    cluster.retrying(
      async () => {
        const leader = await cluster.leaderOf(name, partition);
        const params = { topics: [{ name, partitions: [partition] }], limit, onlyRepeating, omitsRepeating };
        return expectListed(await requestList(cluster, leader, params), query);
      },
      { what: `list the pending records in ${name}-${partition}` },
    ),
  );
  return (await Promise.all(lists)).flat();
}

export interface ScheduledOffsets {
  /** The undelivered records among the offsets, without their sizes and attempts. */
  readonly pending: ScheduledRecord[];
  /** Reported only for an empty list of offsets. −1 if no record is pending. */
  readonly firstPendingOffset: number;
  /** Reported likewise, in ascending order. Null if many records are pending. */
  readonly pendingOffsets: readonly number[] | null;
  /** For each offset, whether its record has cancelled a pending one. Null or missing if that is unknown. */
  readonly hasCancelled: readonly (boolean | null)[];
}

/**
 * Asks a schedule partition's leader which of the records at these offsets are still pending, and which have cancelled another.
 * It takes up to 10,000 offsets.
 */
export function describeScheduledOffsets(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
  offsets: number[],
  { onlyCancellations = false, deadlineMs = cluster.options.deadlineMs } = {},
): Promise<ScheduledOffsets> {
  const params = { topics: [{ name: topic, partitions: [partition] }], limit: onlyCancellations ? 0 : offsets.length, offsets };
  const attempt = async (): Promise<ScheduledOffsets> => {
    const [listed] = expectListed(await requestList(cluster, await cluster.leaderOf(topic, partition), params), params);
    if (listed === undefined) throw new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR, 'the response has no result');
    const hasCancelled = listed.hasCancelled?.map((code) => (code < 0 ? null : code > 0)) ?? [];
    const { firstPendingOffset, pendingOffsets } = listed;
    return { pending: recordsOf(listed), firstPendingOffset, pendingOffsets, hasCancelled };
  };
  return cluster.retrying(attempt, { what: `describe records of ${topic}-${partition}`, deadlineMs });
}

async function requestList(
  cluster: Cluster,
  nodeId: number,
  params: {
    readonly topics: { name: string; partitions: number[] }[] | null;
    readonly limit: number;
    readonly onlyRepeating?: boolean;
    readonly omitsRepeating?: boolean;
    readonly offsets?: number[];
  },
): Promise<ListedPartition[]> {
  const draft = { ...params, timeoutMs: cluster.options.requestTimeoutMs };
  const body = await cluster.callNode(nodeId, apis.listScheduledRecords, draft);
  expectSuccess(body.errorCode, body.errorMessage);
  return body.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((listed) => ({ ...listed, topic, partition: listed.partitionIndex })),
  );
}

/** Throws the first partition error that `onStuck` will not report. */
function expectListed(partitions: ListedPartition[], { onStuck }: ScheduledRecordsQuery): ListedPartition[] {
  for (const { errorCode, errorMessage, stuckReason } of partitions) {
    if (stuckReason === null || onStuck === undefined) expectSuccess(errorCode, stuckReason ?? errorMessage);
  }
  return partitions;
}

export interface ScheduledRecordsChange {
  readonly action: 'deliver' | 'drop';
  readonly topic: string;
  readonly records: readonly { readonly partition: number; readonly offset: number }[];
}

export const mayHaveSucceeded = '. An earlier attempt failed in transit, and may have succeeded';

/**
 * Returns one outcome per record, named PARTITION:OFFSET. A record that is not pending yields INVALID_RECORD_STATE, unless this
 * call has dropped it with a request whose response was lost.
 */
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
      const { errorCode = 0, errorMessage = null, wasDropped = -1 } = rejected.get(offset) ?? {};
      const isResent = attempts > 1 && errorCode !== 0;
      if (isResent && action === 'drop' && wasDropped === 1) return outcomeOf(nameOf(offset), ErrorCode.NONE, null);
      const hasFailed = wasDropped === (action === 'drop' ? 0 : 1);
      const more = isResent && !hasFailed ? mayHaveSucceeded : '';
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
