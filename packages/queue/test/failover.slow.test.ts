/** Tests workers while brokers fail and SASL sessions expire. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '@jackdaw/testing';
import { Queue, type Job } from '../src/index.ts';
import { gate, numbers, sorted, startQueue } from './start-queue.ts';

for (const [brokers, fault] of [
  [3, 'kill'],
  [3, 'stop'],
  [1, 'stop'],
] as const) {
  test(`running jobs keep their locks through a ${fault} and restart of their leader, with ${brokers} brokers`, async (t) => {
    const cluster = await startCluster({ brokers });
    const { name, queue, work, until, errors } = await startQueue<number>(t, cluster, { partitions: 3 });
    const runs: Job<number>[] = [];
    const finish = gate();
    const handler = (job: Job<number>) => (runs.push(job), job.data < 3 ? finish.opened : undefined);
    const busy = work(handler, { concurrency: 3 });
    t.after(() => cluster.stop());
    await cluster.produce(
      name,
      numbers(3).map((partition) => ({ partition, value: String(partition) })),
    );
    await until('each partition has a running job', () => runs.length === 3);
    const idle = work(handler, { concurrency: 10 });
    const leader = cluster.broker(await cluster.waitForLeader(name, 0));
    await leader[fault]();
    await leader.start();
    await cluster.produce(
      name,
      numbers(3).map((partition) => ({ partition, value: String(3 + partition) })),
    );
    await Promise.all(numbers(200).map((i) => queue.add(6 + i)));
    await until('the idle worker has run the later jobs', () => runs.length >= 206);
    finish.open();
    await Promise.all([busy.close(), idle.close()]);
    assert.deepEqual(sorted(runs.map(({ data }) => data)), numbers(206));
    assert.deepEqual([runs.filter(({ signal }) => signal.aborted), errors.filter((error) => error.includes('lock'))], [[], []]);
  });
}

test('over TLS, a job outlives several SASL sessions without losing its lock', async (t) => {
  const cluster = await startCluster({ secure: true, config: { 'connections.max.reauth.ms': 4_000 } });
  assert.ok(cluster.login !== null);
  const { ca, mechanism, username, password } = cluster.login;
  const connection = { tls: { ca }, sasl: { mechanism, username, password } };
  const { name, queue, work, until, errors } = await startQueue<string>(t, cluster, { connection });
  const attempts: number[] = [];
  const worker = work(({ attempt, signal }) => (attempts.push(attempt), sleep(7_000, undefined, { signal })), { concurrency: 2 });
  t.after(() => cluster.stop());
  await queue.add('long');
  await until('the job starts', () => attempts.length > 0);
  await worker.close();
  assert.deepEqual([attempts, errors], [[1], []]);

  const unauthenticated = new Queue(name, {
    brokers: cluster.bootstrapServers,
    ...connection,
    sasl: { mechanism, username, password: 'wrong' },
  });
  await assert.rejects(unauthenticated.add('job'), /authentication/i);
  await unauthenticated.close();
});
