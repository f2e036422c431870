/**
 * Tests share group dead-lettering on real brokers. Exactly the rejected jobs must be dead-lettered, even when leaders are
 * killed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, ShareConsumer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '../src/index.ts';

const groupId = 'workers';
const jobs = 200;
const timeoutMs = 60_000;

test('exactly the rejected jobs are dead-lettered while leaders are killed', async (t) => {
  const config = { 'errors.deadletterqueue.auto.create.topics.enable': true };
  const cluster = await startCluster({ brokers: 3, topics: { jobs: { partitions: 1 } }, config });
  t.after(() => cluster.stop());
  const settings = { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': 'dlq.jobs' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' }) as const);
  await alterConfigs(await cluster.client(), { type: 'group', name: groupId }, changes);
  for (let i = 0; i < jobs; i += 10) {
    await cluster.produce(
      'jobs',
      Array.from({ length: 10 }, (_, j) => `job ${i + j}`),
    );
  }

  /** The offsets delivered so far. A job may be redelivered if its acknowledgement was lost with a killed broker. */
  const seen = new Set<number>();
  const killLeader = async (topic: string, after: number): Promise<void> => {
    await cluster.waitFor(`${after} jobs were delivered`, () => Promise.resolve(seen.size >= after), timeoutMs);
    const leader = cluster.broker(await cluster.waitForLeader(topic, 0));
    await leader.kill();
    await leader.start();
  };
  const kills = killLeader('jobs', jobs / 4).then(() => killLeader('dlq.jobs', jobs / 2));
  const bad = Array.from({ length: jobs / 2 }, (_, i) => 2 * i);
  const worker = new ShareConsumer(await cluster.client(), { groupId, topics: ['jobs'], maxPollRecords: 10 });
  let deadLetterOffsets: number[] = [];
  const workOn = async (): Promise<boolean> => {
    await work(worker, seen);
    if (seen.size < jobs) return false;
    deadLetterOffsets = await readDeadLetterOffsets(cluster);
    return bad.every((offset) => deadLetterOffsets.includes(offset));
  };
  await cluster.waitFor('each bad job has its letter', workOn, timeoutMs);
  await kills;
  await worker.close();
  assert.deepEqual(
    [...new Set(deadLetterOffsets)].toSorted((a, b) => a - b),
    bad,
  );
});

/** Rejects the even offsets and accepts the odd ones, until a poll returns nothing. */
async function work(worker: ShareConsumer, seen: Set<number>): Promise<void> {
  for (let taken = await worker.poll(500); taken.length > 0; taken = await worker.poll(500)) {
    for (const { offset } of taken) seen.add(offset);
    const isBad = ({ offset }: { readonly offset: number }): boolean => offset % 2 === 0;
    await worker.acknowledge(taken.filter(isBad), 'reject');
    await worker.acknowledge(taken.filter((job) => !isBad(job)));
  }
}

async function readDeadLetterOffsets(cluster: TestCluster): Promise<number[]> {
  const records = await cluster.messages('dlq.jobs');
  return records.map(({ headers }) => {
    return Number(Buffer.from(headers.find(({ key }) => key === '__dlq.errors.offset')?.value ?? []).toString());
  });
}
