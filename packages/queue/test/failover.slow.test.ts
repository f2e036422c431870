/** Tests workers while brokers fail and SASL sessions expire. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '@jackdaw/testing';
import { Queue, type Job } from '../src/index.ts';
import { numbers, startQueue } from './start-queue.ts';

test("when a leader dies, its running job's signal is aborted, and every job still runs", async (t) => {
  const cluster = await startCluster({ brokers: 3 });
  const { name, queue, work, until, errors } = await startQueue<number>(t, cluster, { partitions: 3 });
  const done = new Set<number>();
  const stuck: Job[] = [];
  const handler = async (job: Job<number>) => {
    if (job.data < 3 && stuck.length < 3 && stuck.push(job) > 0) await sleep(5_000, undefined, { signal: job.signal });
    done.add(job.data);
  };
  const worker = work(handler, { concurrency: 10 });
  t.after(() => cluster.stop());
  await cluster.produce(
    name,
    numbers(3).map((partition) => ({ partition, value: String(partition) })),
  );
  await until('each partition has a running job', () => stuck.length === 3);
  await cluster.broker(await cluster.waitForLeader(name, 0)).kill();
  await Promise.all(numbers(200).map((i) => queue.add(3 + i)));
  await until('all jobs are done', () => done.size === 203);
  await worker.close();
  assert.equal(stuck.filter(({ signal }) => signal.aborted).length, 1);
  assert.match(errors.join('\n'), /1 job lost its lock and may run again/);
});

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
