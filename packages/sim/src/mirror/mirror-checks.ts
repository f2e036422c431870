/**
 * Compares a promoted copy with its source, as clients see them.
 */
import { Buffer } from 'node:buffer';
import { Consumer, fetchGroupPositions, listOffsets, Producer, type Cluster, type TopicPartition } from '@jackdaw/client';
import { CheckFailure } from '../checks/check.ts';
import { abortedValue, eventPartitions, groups } from './source-applications.ts';
import type { Stage } from './two-clusters.ts';

interface Row {
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
}

const table = { topic: 'table', partition: 0 };
const events = eventPartitions.map((partition) => ({ topic: 'events', partition }));

export async function expectNoAbortedRecords(stage: Stage): Promise<void> {
  const aborted = (await read(stage, stage.target, table)).find(({ value }) => value === abortedValue);
  if (aborted !== undefined) throw new CheckFailure('AbortedStaysAborted', `table has an aborted record at ${aborted.offset}`);
}

/** Checks that after an orderly promotion, the target cluster has all records and group offsets that the source has. */
export async function expectCompleteCopy(stage: Stage): Promise<void> {
  const { source, target } = stage;
  for (const partition of events) {
    expectSame('CopyIsComplete', partition.topic, await read(stage, source, partition), await read(stage, target, partition));
  }
  expectSame(
    'CopyIsComplete',
    'table',
    latestRows(await read(stage, source, table)),
    latestRows(await read(stage, target, table)),
  );
  for (const group of groups) {
    expectSame('GroupsAreCopied', group, await positionsOf(stage, source, group), await positionsOf(stage, target, group));
  }
}

/**
 * Checks that after a forced promotion, the target has a part of the source's records without gaps. No group's offset may be
 * beyond the end of the log, where the group would skip new records.
 */
export async function expectPartialCopy(stage: Stage): Promise<void> {
  const { source, target } = stage;
  for (const partition of events) {
    const [original, copy] = [await read(stage, source, partition), await read(stage, target, partition)];
    const first = Math.max(original[0]?.offset ?? Infinity, copy[0]?.offset ?? Infinity);
    const shared = ({ offset }: Row): boolean => offset >= first && offset <= (copy.at(-1)?.offset ?? -1);
    expectSame('CopyIsAPrefix', partition.topic, original.filter(shared), copy.filter(shared));
  }
  for (const group of groups) {
    for (const position of await positionsOf(stage, target, group)) {
      const end = await lastStableOffsetOf(stage, target, position);
      if (position.offset > end) throw new CheckFailure('OffsetIsInsideLog', `${group} is at ${position.offset}, beyond ${end}`);
    }
  }
}

/**
 * Checks that new producers' records are stored after a promotion. The target cluster hands out the same producer ids as the
 * source did, so it must not mistake these records for duplicates of the mirrored ones.
 */
export async function expectNewWritesStored(stage: Stage): Promise<void> {
  const expected: string[] = [];
  for (let i = 0; i < 6; i++) {
    const producer = new Producer(stage.target);
    expected.push(`new ${i}`);
    await producer.send({ topic: 'events', partition: 0, value: `new ${i}` });
    await producer.close();
  }
  const values = (await read(stage, stage.target, { topic: 'events', partition: 0 })).map(({ value }) => value);
  expectSame('NewWritesAreStored', 'events', expected, values.slice(-expected.length));
}

function expectSame<T>(check: string, what: string, expected: readonly T[], actual: readonly T[]): void {
  const textAt = (items: readonly T[], i: number): string => JSON.stringify(items[i] ?? null);
  for (let i = 0; i < Math.max(expected.length, actual.length); i++) {
    if (textAt(expected, i) === textAt(actual, i)) continue;
    throw new CheckFailure(
      check,
      `${what}: expected ${textAt(expected, i).slice(0, 99)}, found ${textAt(actual, i).slice(0, 99)}`,
    );
  }
}

/** Returns the latest record of each key that is not deleted, in offset order. */
function latestRows(rows: readonly Row[]): Row[] {
  const latest = new Map(rows.map((row) => [row.key, row]));
  return [...latest.values()].filter(({ value }) => value !== null).sort((a, b) => a.offset - b.offset);
}

async function positionsOf(
  { clusters }: Stage,
  cluster: Cluster,
  group: string,
): Promise<(TopicPartition & { offset: number })[]> {
  const positions = await clusters.retrying('fetch offsets', () => fetchGroupPositions(cluster, group));
  return positions
    .map(({ topic, partition, offset }) => ({ topic, partition, offset }))
    .sort((a, b) => a.partition - b.partition);
}

async function lastStableOffsetOf(stage: Stage, cluster: Cluster, { topic, partition }: TopicPartition): Promise<number> {
  const options = { isolationLevel: 'read_committed' } as const;
  const [found] = await stage.clusters.retrying('list offsets', () =>
    listOffsets(cluster, [{ topic, partition, at: 'latest' }], options),
  );
  return found?.offset ?? 0;
}

/** Reads the partition's committed records. */
async function read(stage: Stage, cluster: Cluster, { topic, partition }: TopicPartition): Promise<Row[]> {
  const end = await lastStableOffsetOf(stage, cluster, { topic, partition });
  const consumer = new Consumer(cluster, { isolationLevel: 'read_committed', maxWaitMs: 100 });
  consumer.assign([{ topic, partition, start: 'earliest' }]);
  const textOf = (bytes: Uint8Array | null): string | null => (bytes === null ? null : Buffer.from(bytes).toString());
  const rows: Row[] = [];
  await stage.clusters.until('FinalRead', 60_000, async () => {
    for (const { offset, key, value } of await consumer.poll(500)) rows.push({ offset, key: textOf(key), value: textOf(value) });
    const position = consumer.position(topic, partition) ?? 0;
    return position >= end ? null : `${topic}-${partition} is read up to ${position} of ${end}`;
  });
  await consumer.close();
  return rows;
}
