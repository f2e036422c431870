/** What the soak test needs from a workload, and the reading and waiting that the workloads share. */
import assert from 'node:assert/strict';
import { Consumer, type Cluster, type ConsumedRecord, type ConsumerOptions, type TopicPartition } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import type { FaultCluster } from '../../faults/cluster.ts';
import type { Progress } from '../checkers.ts';

export interface Workload {
  readonly progress: readonly Progress[];
  /** Creates the workload's topics. */
  create(cluster: FaultCluster): Promise<void>;
  /** Writes until the signal, and then waits for the pending acknowledgements. */
  write(signal: AbortSignal): Promise<void>;
  /** Checks the records as they arrive, until the signal. */
  read(signal: AbortSignal): Promise<void>;
  /** Counts what has happened. A count of 0 means that the run has not exercised that part. */
  counts(): Record<string, number>;
}

/** How long a client, a checker or a broker may make no progress. */
export const stallTimeoutMs = 120_000;
/** The delay between the writes of the small workloads. */
export const stepMs = 250;
/** If retention overtakes a reader, `poll` throws, and the reader does not skip ahead. */
const readerOptions = { isolationLevel: 'read_committed', autoOffsetReset: 'none', maxWaitMs: stepMs } as const;

/** Reads a topic's partitions from offset 0 until the signal. */
export async function follow(
  client: Cluster,
  { topic, partitions, signal }: { topic: string; partitions: number; signal: AbortSignal },
  onRecord: (record: ConsumedRecord) => void,
  options: ConsumerOptions = {},
): Promise<void> {
  const consumer = new Consumer(client, { ...readerOptions, ...options });
  consumer.assign(Array.from({ length: partitions }, (_, partition) => ({ topic, partition, start: 0 })));
  while (!signal.aborted) for (const record of await consumer.poll(stepMs)) onRecord(record);
  await consumer.close();
}

/** Reads the offsets from `start` to `end` with a new consumer. */
export async function readRange(
  client: Cluster,
  { topic, partition, start, end }: TopicPartition & { start: number; end: number },
  onRecord: (record: ConsumedRecord) => void,
): Promise<void> {
  const consumer = new Consumer(client, readerOptions);
  consumer.assign([{ topic, partition, start }]);
  const deadlineMs = performance.now() + stallTimeoutMs;
  for (let position = start; position < end; position = consumer.position(topic, partition) ?? start) {
    assert.ok(performance.now() < deadlineMs, `${topic}-${partition}: a read up to offset ${end} is stuck at ${position}`);
    for (const record of await consumer.poll(stepMs)) if (record.offset < end) onRecord(record);
  }
  await consumer.close();
}

/** Waits until everything that is acknowledged now has been checked, and a later record too unless writing has stopped. */
export async function waitForCheckers(workloads: readonly Workload[], writing: AbortSignal): Promise<void> {
  const targets = workloads.flatMap(({ progress }) => progress).map((one) => ({ one, target: one.acknowledged }));
  const behind = (): string[] =>
    targets
      .filter(({ one, target }) => one.checked < (writing.aborted ? target : target + 1))
      .map(({ one }) => `${one.name} has ${one.acknowledged} acknowledged and ${one.checked} checked`);
  const options = { timeoutMs: stallTimeoutMs, intervalMs: 100, lastSeen: () => behind().join(', ') };
  await until('every acknowledged record is checked', () => behind().length === 0, options);
}
