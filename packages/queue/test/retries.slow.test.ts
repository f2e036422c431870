/** Tests backoffs, a job's own retry settings, and ordered and paused queues, on real brokers. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, describeShareBacklog } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { RetryJobError } from '../src/index.ts';
import { gate, numbers, startQueue } from './start-queue.ts';

let cluster: TestCluster;
before(async () => (cluster = await startCluster()));
after(() => cluster.stop());

const longBackoff = { 'share.release.backoff.mode': 'fixed', 'share.release.backoff.ms': '3600000' };

test('100,000 jobs in backoff delay no new job, and stay in backoff across a restart', { timeout: 300_000 }, async (t) => {
  const { name, queue, work } = await startQueue<number>(t, cluster, { group: longBackoff });
  const until = (what: string, condition: () => boolean) => cluster.waitFor(what, () => Promise.resolve(condition()), 200_000);
  const failure = new Error('down');
  const runs = { first: 0, retries: 0 };
  const handler = ({ data, attempt }: { data: number; attempt: number }) => {
    runs[attempt === 1 ? 'first' : 'retries']++;
    if (attempt === 1 && data % 2 === 0) throw failure;
  };
  work(handler, { concurrency: 1_000, onError: () => {} });
  for (let round = 0; round < 40; round++) await cluster.produce(name, numbers(5_000).map(String));
  await until('all jobs have run once', () => runs.first === 200_000);
  await queue.add(1);
  await until('the new job runs', () => runs.first === 200_001);
  const backlog = async () => (await describeShareBacklog(await cluster.client(), name, [{ topic: name, partition: 0 }]))[0];
  await cluster.waitFor('all outcomes are stored', async () => (await backlog())?.acquired === 0);
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  await queue.add(1);
  await until('a job runs after the restart', () => runs.first === 200_002);
  assert.equal(runs.retries, 0);
  cluster.advanceTime('1h');
  await until('all retries have run', () => runs.retries === 100_000);
  await cluster.waitFor('the queue is empty', async () => (await backlog())?.lag === 0);
});

test('a handler chooses its retry time, a job has its own attempts, and the dead letter has the last error', async (t) => {
  const { name, work } = await startQueue<string>(t, cluster, { group: longBackoff });
  work(({ attempt }) => Promise.reject(new RetryJobError(`failure ${attempt}`, { delay: 5 })));
  await cluster.produce(name, [{ value: '"job"', headers: [{ key: 'job-attempts', value: '12' }] }]);
  const [letter] = await cluster.messages(`dlq.${name}`, { count: 1 });
  const error = letter?.headers.find(({ key }) => key === '__dlq.jackdaw.error')?.value;
  assert.equal(Buffer.from(error ?? []).toString(), 'RetryJobError: failure 12');
});

test('an ordered queue runs the jobs of a key one at a time, and other keys beside them', async (t) => {
  const { name, work, until } = await startQueue<number>(t, cluster, { group: { 'share.delivery.order': 'key' } });
  const hot = numbers(10_000).map((i) => ({ key: 'hot', value: String(i) }));
  await cluster.produce(name, [
    ...hot,
    ...numbers(100).map((i) => ({ key: `key-${i % 10}`, value: String(Math.floor(i / 10)) })),
  ]);
  const done = new Map<string | null, number[]>();
  const first = gate();
  work(
    async ({ key, data, attempt }) => {
      if (key === 'hot') await first.opened;
      if (data % 4 === 1 && attempt === 1) throw new Error('retry');
      done.set(key, [...(done.get(key) ?? []), data]);
    },
    { concurrency: 20 },
  );
  await until('the other keys are done', () => [...done.values()].flat().length === 100);
  first.open();
  await until('the hot key advances', () => (done.get('hot')?.length ?? 0) >= 50);
  for (const order of done.values()) assert.deepEqual(order, numbers(order.length));
});

test('a paused queue starts no job until it is resumed', async (t) => {
  const { name, queue, work, until } = await startQueue<string>(t, cluster, { group: { 'share.delivery.paused': 'true' } });
  const other = await startQueue<string>(t, cluster);
  const runs: string[] = [];
  await queue.add('paused');
  work(({ data }) => runs.push(data));
  other.work(({ data }) => runs.push(data));
  await other.queue.add('other');
  await until('the other queue runs', () => runs.length > 0);
  assert.deepEqual(runs, ['other']);
  await alterConfigs(await cluster.client(), { type: 'group', name }, [
    { key: 'share.delivery.paused', operation: 'set', value: 'false' },
  ]);
  await until('the paused job runs', () => runs.length === 2);
});
