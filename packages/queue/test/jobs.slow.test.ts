/** Tests queues and workers against one real broker. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { alterConfigs, createPartitions, deleteTopics, listTopics, Producer } from '@jackdaw/client';
import { freePorts, startCluster } from '@jackdaw/testing';
import { Queue, RejectJobError, Worker, type Job } from '../src/index.ts';
import { gate, numbers, shortLocks, sorted, startQueue } from './start-queue.ts';

const cluster = await startCluster({ config: { ...shortLocks, 'auto.create.topics.enable': true } });
after(() => cluster.stop());
const brokers = cluster.bootstrapServers;

await describe('jobs', { concurrency: true }, async () => {
  const tests = [
    test('a job arrives with its id, data and headers, and is not delivered again', async (t) => {
      const { queue, work, until, errors } = await startQueue<unknown>(t, cluster);
      const data = { url: 'https://example.com/ü.png', sizes: [1, 2.5], none: null };
      const id = await queue.add(data, { headers: { traceparent: 'abc', ['__proto__']: 'text' } });
      const jobs: Job[] = [];
      const first = work((job) => jobs.push(job));
      await until('the job runs', () => jobs.length === 1);
      await first.close();
      work((job) => jobs.push(job));
      await queue.add(null);
      await until('the second job runs', () => jobs.length === 2);
      const [job, second] = jobs;
      assert.deepEqual([job?.id, job?.data, job?.attempt, second?.data], [id, data, 1, null]);
      assert.deepEqual(Object.entries(job?.headers ?? {}), [
        ['traceparent', 'abc'],
        ['__proto__', 'text'],
      ]);
      assert.deepEqual(errors, []);
    }),

    test('a job that keeps throwing is retried with backoff, and then dead-lettered', async (t) => {
      const group = {
        'share.delivery.count.limit': '3',
        'share.release.backoff.mode': 'fixed',
        'share.release.backoff.ms': '200',
      };
      const { queue, work, deadLetters, errors } = await startQueue<string>(t, cluster, { group });
      const attempts: { attempt: number; atMs: number }[] = [];
      work(({ attempt }) => {
        attempts.push({ attempt, atMs: performance.now() });
        return Promise.reject(new Error(`failure ${attempt}`));
      });
      await queue.add('bad');
      assert.deepEqual(await deadLetters(1), ['"bad"']);
      assert.deepEqual(errors, ['failure 1', 'failure 2', 'failure 3']);
      assert.ok((attempts[2]?.atMs ?? 0) - (attempts[0]?.atMs ?? 0) >= 390);
    }),

    test('RejectJobError and a value that is not JSON go to the dead-letter topic at once', async (t) => {
      const { name, queue, work, deadLetters, errors, until } = await startQueue<string>(t, cluster);
      await queue.add('refused');
      const producer = new Producer(await cluster.client(), { compression: 'zstd' });
      await Promise.all(['{', '"foreign"'].map((value) => producer.send({ topic: name, value })));
      await producer.close();
      const ids: string[] = [];
      work(({ id, data }) => {
        if (data === 'refused') throw new RejectJobError('no such user');
        ids.push(id);
      });
      assert.deepEqual(await deadLetters(2), ['"refused"', '{']);
      await until('the job of another producer runs', () => ids.length === 1);
      assert.deepEqual(ids, [`${(await (await cluster.client()).topic(name)).topicId}:0:2`]);
      assert.equal(errors[0], 'no such user');
      assert.match(errors[1] ?? '', new RegExp(`^Rejected the job at offset 1 of ${name}-0, because it is not JSON`));
    }),

    test('a delayed job does not run early, and keeps its id', async (t) => {
      const { queue, work, until } = await startQueue<string>(t, cluster);
      const runs: { job: Job; atMs: number }[] = [];
      work((job) => runs.push({ job, atMs: Date.now() }));
      const addedMs = Date.now();
      const id = await queue.add('later', { delay: '0.8s' });
      await until('the job runs', () => runs.length === 1);
      assert.deepEqual([runs[0]?.job.id, runs[0]?.job.headers], [id, {}]);
      assert.ok((runs[0]?.atMs ?? 0) >= addedMs + 800);
    }),

    test('a busy worker acquires no more jobs than it has slots, so another worker gets all the rest', async (t) => {
      const { name, work, until } = await startQueue<number>(t, cluster, { partitions: 4 });
      await cluster.produce(
        name,
        numbers(50).map((i) => ({ partition: i % 4, value: String(i) })),
      );
      const held: number[] = [];
      const { opened, open } = gate();
      t.after(open);
      work(({ data }) => (held.push(data), opened), { concurrency: 5 });
      await until('the first worker is full', () => held.length === 5);
      const others: Job<number>[] = [];
      work((job) => others.push(job), { concurrency: 7 });
      await until('the second worker has run the rest', () => others.length === 45);
      assert.deepEqual(sorted([...held, ...others.map(({ data }) => data)]), numbers(50));
      assert.ok(others.every(({ attempt }) => attempt === 1));
    }),

    test('a lock is renewed while its handler runs', async (t) => {
      const group = { 'share.record.lock.duration.ms': '3000' };
      const { queue, work, until, errors } = await startQueue<string>(t, cluster, { group });
      const events: string[] = [];
      const handler = async ({ data, signal }: Job<string>) => {
        events.push(`start ${data}`);
        if (data === 'long') await sleep(4_000, undefined, { signal });
        events.push(`end ${data}`);
      };
      work(handler, { concurrency: 2 });
      await queue.add('long');
      await until('the long job ends', () => events.includes('end long'));
      await queue.add('short');
      await until('the short job ends', () => events.includes('end short'));
      assert.deepEqual(events, ['start long', 'end long', 'start short', 'end short']);
      assert.deepEqual(errors, []);
    }),

    test('close finishes the running jobs and starts no others', async (t) => {
      const { queue, work, until } = await startQueue<number>(t, cluster, { partitions: 2 });
      await Promise.all(numbers(10).map((i) => queue.add(i)));
      const runs: Job<number>[] = [];
      const { opened, open } = gate();
      const stopping = new AbortController();
      const worker = work((job) => (runs.push(job), opened), { concurrency: 3, signal: stopping.signal });
      await until('the worker is full', () => runs.length === 3);
      stopping.abort();
      await sleep(0);
      open();
      await worker.close();
      assert.equal(runs.length, 3);
      work((job) => runs.push(job));
      await until('all jobs have run', () => new Set(runs.map(({ data }) => data)).size === 10);
      assert.deepEqual(
        runs.map(({ attempt }) => attempt),
        Array(10).fill(1),
      );
    }),

    test("an aborted close aborts the job's signal, and hands the job to another worker", async (t) => {
      const { queue, work, until } = await startQueue<string>(t, cluster);
      await queue.add('stuck');
      const runs: Job[] = [];
      const worker = work((job) => (runs.push(job), new Promise(() => {})));
      await until('the job runs', () => runs.length === 1);
      await worker.close({ signal: AbortSignal.timeout(10) });
      assert.match(String(runs[0]?.signal.reason), /1 job lost its lock and may run again: the worker was closed/);
      work((job) => runs.push(job));
      await until('the job runs again', () => runs.length === 2);
      assert.equal(runs[1]?.attempt, 2);
    }),

    test('a job that crashes its worker is dead-lettered without the jobs that ran beside it', async (t) => {
      const { name, work, deadLetters, until } = await startQueue<number>(t, cluster, { partitions: 3 });
      await cluster.produce(
        name,
        numbers(9).map((i) => ({ partition: i % 3, value: String(i) })),
      );
      const done = new Set<number>();
      const startWorker = () => {
        const worker: Worker<number> = work(
          async ({ data, signal }) => {
            if (data === 4) {
              await sleep(20);
              await worker.close({ signal: AbortSignal.abort() });
              startWorker();
              return;
            }
            await sleep(100, undefined, { signal });
            done.add(data);
          },
          { concurrency: 20 },
        );
      };
      startWorker();
      assert.deepEqual(await deadLetters(1), ['4']);
      await until('the other jobs are done', () => done.size === 8);
    }),

    test('a lock is still renewed after the lock duration is lowered', async (t) => {
      const group = { 'share.record.lock.duration.ms': '12000' };
      const { name, queue, work, until, errors } = await startQueue<string>(t, cluster, { group });
      const attempts: number[] = [];
      const worker = work(({ attempt, signal }) => (attempts.push(attempt), sleep(7_500, undefined, { signal })));
      await queue.add('long');
      await until('the job starts', () => attempts.length > 0);
      const change = { key: 'share.record.lock.duration.ms', value: '3000', operation: 'set' } as const;
      await alterConfigs(await cluster.client(), { type: 'group', name }, [change]);
      await worker.close();
      assert.deepEqual([attempts, errors], [[1], []]);
    }),

    test('a handler may throw any value', async (t) => {
      const { queue, work, until, errors } = await startQueue<string>(t, cluster);
      const { proxy, revoke } = Proxy.revocable({}, {});
      revoke();
      const values: unknown[] = ['text', undefined, proxy];
      work(({ attempt }) => {
        if (attempt <= values.length) throw values[attempt - 1];
      });
      await queue.add('job');
      await until('three attempts fail', () => errors.length === 3);
      assert.deepEqual(
        errors.map((text) => text.replace('The handler threw ', '')),
        ["'text'", 'undefined', 'a value that cannot be inspected'],
      );
    }),

    test('a worker picks up added partitions without reporting a problem', async (t) => {
      const { name, work, until, errors } = await startQueue<number>(t, cluster);
      const done: number[] = [];
      work(({ data }) => done.push(data));
      await cluster.produce(name, ['0']);
      await until('the first job runs', () => done.length === 1);
      const client = await cluster.client();
      await createPartitions(client, [{ name, partitions: 2 }]);
      await client.topic(name, { isFresh: true });
      await cluster.produce(name, [{ partition: 1, value: '1' }]);
      await until('the job in the new partition runs', () => done.length === 2);
      assert.deepEqual(errors, []);
    }),

    test('a failing onError does not stop the job from being retried', async (t) => {
      const { queue, work, until } = await startQueue<string>(t, cluster);
      const attempts: number[] = [];
      const handler = ({ attempt }: Job) => (attempts.push(attempt) === 1 ? Promise.reject(new Error('first')) : null);
      const warned = once(process, 'warning');
      work(handler, { onError: () => Promise.reject(new Error('logger is down')) });
      await queue.add('job');
      await until('the job runs again', () => attempts.length === 2);
      assert.match(String(await warned), /onError failed: logger is down/);
    }),

    test('a missing queue is reported with the remedy, and is not auto-created', async (t) => {
      const queue = new Queue('missing', { brokers });
      const message = 'The queue missing does not exist. Create it with: jackdaw queue create missing';
      const errors: string[] = [];
      const worker = new Worker('missing', () => null, { brokers, onError: (error) => errors.push(error.message) });
      t.after(() => Promise.all([queue.close(), worker.close()]));
      await Promise.all([
        assert.rejects(queue.add(1), { message }),
        assert.rejects(queue.add(1, { delay: 5 }), /Delayed jobs need the topic missing.schedule/),
        cluster.waitFor('the worker complains', () => Promise.resolve(errors.length > 0)),
      ]);
      assert.deepEqual(errors, [message]);
      assert.ok(!(await listTopics(await cluster.client())).some(({ name }) => name.startsWith('missing')));
    }),

    test('an ordinary topic is refused as the schedule topic, and a group that loses jobs is reported', async (t) => {
      await Promise.all(['plain', 'plain.schedule'].map((topic) => cluster.createTopic(topic)));
      const queue = new Queue('plain', { brokers });
      const errors: string[] = [];
      const worker = new Worker('plain', () => null, { brokers, onError: (error) => errors.push(error.message) });
      t.after(() => Promise.all([queue.close(), worker.close()]));
      await assert.rejects(queue.add(1, { delay: '1s' }), /plain.schedule is not a schedule topic/);
      await cluster.waitFor('the worker complains', () => Promise.resolve(errors.length > 0));
      assert.match(
        errors[0] ?? '',
        /skips jobs that were added before.* has no dead-letter topic. Run: jackdaw queue create plain/,
      );
      await deleteTopics(await cluster.client(), ['plain', 'plain.schedule']);
    }),

    test('a job that is too large fails alone, with the remedy', async (t) => {
      const { name, queue } = await startQueue<string>(t, cluster);
      const results = await Promise.allSettled([queue.add('a'), queue.add('x'.repeat(2_000_000)), queue.add('b')]);
      assert.deepEqual(
        results.map(({ status }) => status),
        ['fulfilled', 'rejected', 'fulfilled'],
      );
      assert.match(
        String(results.find((one) => one.status === 'rejected')?.reason),
        /A job of 2000002 bytes .* max.message.bytes/,
      );
      assert.deepEqual(await cluster.values(name), ['"a"', '"b"']);
    }),

    test('closing a queue waits for its jobs, and an aborted add sends nothing', async (t) => {
      const { name, queue } = await startQueue<number>(t, cluster);
      const aborting = new AbortController();
      const aborted = assert.rejects(queue.add(0, { signal: aborting.signal }), { name: 'AbortError' });
      aborting.abort();
      const adding = queue.add(1);
      await queue.close();
      await Promise.all([adding, aborted, assert.rejects(queue.add(2), /is closed/)]);
      assert.deepEqual(await cluster.values(name), ['1']);
    }),

    test('an aborted close rejects the adds that an unresponsive broker holds up', async (t) => {
      const server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
      t.after(() => server.close());
      await once(server, 'listening');
      const queue = new Queue('jobs', { brokers: `127.0.0.1:${(server.address() as AddressInfo).port}` });
      const rejected = assert.rejects(queue.add(1), /was closed before the job was confirmed/);
      await queue.close({ signal: AbortSignal.timeout(20) });
      await rejected;
    }),

    test('unreachable brokers fail an add and are reported by a worker, which can still be closed', async () => {
      const nowhere = `127.0.0.1:${(await freePorts(1))[0]}`;
      const queue = new Queue('jobs', { brokers: nowhere });
      await assert.rejects(queue.add(1), /connection refused/);
      const { opened, open } = gate();
      const worker = new Worker('jobs', () => null, { brokers: nowhere, onError: open });
      await opened;
      await Promise.all([queue.close(), worker.close()]);
    }),
  ];
  await Promise.all(tests);
});
