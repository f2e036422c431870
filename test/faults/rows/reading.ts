/**
 * Verifies a just-repaired broker by reading a whole partition from it, both by offset and by timestamp.
 */
import assert from 'node:assert/strict';
import { Consumer, electLeaders, listOffsets, partitionKey, type ConsumedRecord } from '@jackdaw/client';
import { HopelessError, retryUntil } from '@jackdaw/harness';
import { waitForIsrFull, type FaultRun } from '../fault-run.ts';
import type { Metrics } from '../row.ts';

const readWithinMs = 30_000;
const leadsWithinMs = 20_000;
const lookups = 8;

/**
 * Reads the damaged partition, or else one for which this broker is the preferred leader. If the broker is that partition's
 * preferred leader, it is elected first. The records go into the history for the final check.
 */
export async function expectReadable(run: FaultRun, nodeId: number, damaged: number | undefined): Promise<Metrics> {
  const { cluster, topic } = run;
  const client = await cluster.client();
  const preferred = (await cluster.partitions(topic)).filter(({ replicas }) => replicas[0] === nodeId);
  const partition = damaged ?? preferred[0]?.partition;
  if (partition === undefined) return {};
  const canLead = preferred.some((one) => one.partition === partition);
  if (canLead) {
    const leads = async (): Promise<true | undefined> => {
      await electLeaders(client, 'preferred', [{ topic, partition }]);
      return (await cluster.leaderOf(topic, partition)) === nodeId ? true : undefined;
    };
    await retryUntil(`broker ${nodeId} leads ${topic}-${partition} again`, leads, { timeoutMs: leadsWithinMs });
  }
  const records = await readWhole(run, partition);
  await expectFoundByTime(run, partition, records);
  // A leader that detects corruption during a read resigns and refetches the missing data.
  await waitForIsrFull(run);
  return { read: records.length };
}

/** Reads the partition up to its current end offset. */
async function readWhole({ cluster, topic, recorder }: FaultRun, partition: number): Promise<ConsumedRecord[]> {
  const client = await cluster.client();
  const [end] = await listOffsets(client, [{ topic, partition, at: 'latest' }]);
  const process = `reader-of-repaired-${++readers}`;
  const key = partitionKey(topic, partition);
  const consumer = new Consumer(client, { autoOffsetReset: 'none', maxWaitMs: 200 });
  const all: ConsumedRecord[] = [];
  recorder.add({ op: 'assign', process, key });
  consumer.assign([{ topic, partition, start: 'earliest' }]);
  const read = async (): Promise<true | undefined> => {
    const records = await consumer.poll(500).catch((error: unknown) => {
      recorder.add({ op: 'read-error', process, error: error instanceof Error ? error.message : String(error) });
      throw new HopelessError(`a repaired partition cannot be read: ${String(error)}`);
    });
    all.push(...records);
    const entries = records.map(({ offset, value, leaderEpoch }) => historyEntryOf(offset, value, leaderEpoch));
    if (entries.length > 0) recorder.add({ op: 'poll', process, key, records: entries, isFinal: false });
    return (consumer.position(topic, partition) ?? -1) >= (end?.offset ?? 0) ? true : undefined;
  };
  try {
    await retryUntil(`${topic}-${partition} is read to its end`, read, { timeoutMs: readWithinMs });
  } finally {
    await consumer.close();
  }
  return all;
}

let readers = 0;

function historyEntryOf(offset: number, value: Uint8Array | null, leaderEpoch: number): [number, string, number] {
  return [offset, Buffer.from(value ?? []).toString(), leaderEpoch];
}

/** Checks that a timestamp lookup returns the first record whose timestamp is not earlier. */
async function expectFoundByTime({ cluster, topic }: FaultRun, partition: number, records: readonly ConsumedRecord[]) {
  const client = await cluster.client();
  for (let i = 0; i < Math.min(lookups, records.length); i++) {
    const timestamp = records[Math.floor((i * records.length) / lookups)]?.timestamp ?? 0;
    const expected = records.find((record) => record.timestamp >= timestamp);
    const [found] = await listOffsets(client, [{ topic, partition, at: { timestamp } }]);
    assert.equal(found?.offset, expected?.offset, `the offset for time ${timestamp} in ${topic}-${partition}`);
  }
}
