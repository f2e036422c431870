/**
 * Tests share groups on real brokers. Twenty workers process a queue; one dies while holding records, and the others must
 * finish them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, Cluster, ShareConsumer, type SharedRecord } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

const groupId = 'workers';
const workerCount = 20;

test('twenty workers finish every job although one dies, and no acknowledged job is redelivered', async (t) => {
  const cluster = await startCluster({ brokers: 3, topics: { jobs: { partitions: 3 } } });
  t.after(() => cluster.stop());
  await startAtTheFirstRecord(await cluster.client());
  const jobs = Array.from({ length: 4_000 }, (_, i) => `job ${i}`);
  await cluster.produce('jobs', jobs);

  /** The jobs whose acknowledgement a broker has confirmed. */
  const finished = new Set<string>();
  const repeated: string[] = [];
  const atWork = new Set<string>();
  const stopped = new AbortController();
  const work = async (consumer: ShareConsumer, isMortal: boolean): Promise<readonly SharedRecord[]> => {
    while (!stopped.signal.aborted) {
      const records = await consumer.poll(500);
      repeated.push(...records.map(textOf).filter((job) => finished.has(job)));
      if (records.length > 0) atWork.add(consumer.memberId);
      if (isMortal && records.length > 0) return records;
      const failures = await consumer.acknowledge(records);
      const failed = new Set(failures.map(({ record }) => record));
      for (const record of records) if (!failed.has(record)) finished.add(textOf(record));
    }
    await consumer.close();
    return [];
  };
  const machines = await Promise.all(
    Array.from({ length: workerCount }, () => Cluster.connect({ bootstrapServers: cluster.bootstrapServers })),
  );
  t.after(() => Promise.all(machines.map((machine) => machine.close())));
  const consumers = machines.map((machine) => {
    return new ShareConsumer(machine, { groupId, topics: ['jobs'], maxPollRecords: 10, acquireMode: 'record_limit' });
  });
  const [victim, ...survivors] = consumers as [ShareConsumer, ...ShareConsumer[]];
  const lost = await work(victim, true);
  const others = survivors.map((consumer) => work(consumer, false));
  await cluster.waitFor('the others are at work', () => Promise.resolve(atWork.size > 1));
  await machines[0]?.close();

  await cluster.waitFor('all jobs are done', () => Promise.resolve(finished.size === jobs.length));
  stopped.abort();
  await Promise.all(others);
  assert.deepEqual(repeated, [], 'jobs that came again after they were done');
  assert.ok(lost.every((record) => finished.has(textOf(record))));
  assert.ok(atWork.size > 3, `${atWork.size} workers for 3 partitions`);
});

test('a released record is redelivered, a rejected one is not, and a lock can be renewed', async (t) => {
  const cluster = await startCluster({ brokers: 1, topics: { jobs: { partitions: 1 } } });
  t.after(() => cluster.stop());
  const client = await cluster.client();
  await startAtTheFirstRecord(client);
  const noBackoff = { key: 'share.release.backoff.mode', operation: 'set', value: 'off' } as const;
  await alterConfigs(client, { type: 'group', name: groupId }, [noBackoff]);
  await cluster.produce('jobs', ['good', 'bad', 'late']);
  const options = { groupId, topics: ['jobs'], maxPollRecords: 1, acquireMode: 'record_limit' } as const;
  const consumer = new ShareConsumer(client, options);
  const next = async (): Promise<SharedRecord> => {
    const records: SharedRecord[] = [];
    await cluster.waitFor('a job', async () => {
      records.push(...(await consumer.poll(500)));
      return records.length > 0;
    });
    assert.equal(records.length, 1, 'no more than the limit');
    return records[0] as SharedRecord;
  };
  const good = await next();
  assert.deepEqual([textOf(good), good.deliveryCount], ['good', 1]);
  assert.deepEqual(await consumer.acknowledge([good], 'release'), []);
  const again = await next();
  assert.deepEqual([textOf(again), again.deliveryCount], ['good', 2]);
  assert.deepEqual(await consumer.acknowledge([again], 'renew'), []);
  assert.ok(consumer.lockTimeoutMs > 0);
  assert.deepEqual(await consumer.acknowledge([again]), []);
  assert.deepEqual(await consumer.acknowledge([await next()], 'reject'), []);
  const late = await next();
  assert.equal(textOf(late), 'late');
  await consumer.close();

  const other = new ShareConsumer(client, options);
  t.after(() => other.close());
  let left: SharedRecord[] = [];
  await cluster.waitFor('what was left behind', async () => (left = await other.poll(500)).length > 0);
  assert.deepEqual(left.map(textOf), ['late']);
});

async function startAtTheFirstRecord(client: Cluster): Promise<void> {
  const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
  await alterConfigs(client, { type: 'group', name: groupId }, [fromTheStart]);
}

function textOf({ value }: SharedRecord): string {
  return Buffer.from(value ?? []).toString();
}
