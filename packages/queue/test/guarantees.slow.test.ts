/** Tests what a queue guarantees about ids, delayed and repeating jobs, and retention, against real brokers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import {
  alterConfigs,
  apis,
  describeProducers,
  listOffsets,
  listOverdueQueues,
  partitionForKey,
  Producer,
  ShareConsumer,
} from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { Queue, Worker, type CreateOptions, type Job, type JobHandler } from '../src/index.ts';
import { gate, numbers, sorted } from './start-queue.ts';

const earliestLocal = { timestamp: -4 };
const single = await startCluster();
after(() => single.stop());

async function setUp(t: TestContext, name: string, options: CreateOptions = {}, cluster: TestCluster = single) {
  const connection = { brokers: cluster.bootstrapServers };
  const queue = new Queue(name, connection);
  t.after(() => queue.close({ signal: AbortSignal.abort() }));
  await queue.create(options);
  const client = await cluster.client();
  const topics = [name, `${name}.schedule`];
  return {
    queue,
    client,
    stored: async () => (await cluster.values(name)).map((value): unknown => JSON.parse(value ?? '')),
    work: (handler: JobHandler = () => null) => {
      const jobs: Job[] = [];
      const worker = new Worker(name, (job) => (jobs.push(job), handler(job)), {
        ...connection,
        concurrency: 5,
        onError: () => null,
      });
      t.after(() => worker.close({ signal: AbortSignal.abort() }));
      return { jobs, worker };
    },
    grow: async (count: number) => {
      const request = {
        topics: topics.map((topic) => ({ name: topic, count, assignments: null })),
        timeoutMs: 10_000,
        validateOnly: false,
      };
      assert.deepEqual(
        (await client.callAny(apis.createPartitions, request)).results.map(({ errorCode }) => errorCode),
        [0, 0],
      );
      for (const topic of topics) await cluster.waitForLeader(topic, count - 1);
    },
  };
}

/** Writes a record to the partition of its id, as release 0.5.0 does. */
async function scheduleById(queue: string, id: string, partitions: number, more: Record<string, string>) {
  const producer = new Producer(await single.client());
  const headers = Object.entries({ 'job-id': id, 'deliver-to': queue, 'deliver-id': id, ...more }).map(([key, value]) => ({
    key,
    value,
  }));
  await producer.send({
    topic: `${queue}.schedule`,
    partition: partitionForKey(Buffer.from(id), partitions),
    key: 'k',
    value: '"old"',
    headers,
  });
  await producer.close();
}

async function killLeader(cluster: TestCluster, topic: string) {
  const leader = await cluster.waitForLeader(topic, 0);
  await cluster.broker(leader).kill();
  await cluster.waitForLeader(topic, 0, { not: leader });
}

test('D21: a jobId is one job with and without a delay, and the jobs beside a duplicate arrive', async (t) => {
  const { queue, work } = await setUp(t, 'mixed', { partitions: 3 });
  const { jobs } = work();
  const addAll = (ids: number[], delay: number) =>
    Promise.all(ids.map((i) => queue.add(i, { jobId: `id-${i}`, delay, key: i % 3 === 0 ? `key-${i}` : undefined })));
  await addAll(
    numbers(30).filter((i) => i % 2 === 0),
    0,
  );
  await addAll(numbers(30), 60_000);
  single.advanceTime('61s');
  await single.waitForQueue('mixed');
  assert.equal(jobs.length, 30);
  await addAll(numbers(30), 0);
  await single.waitForQueue('mixed');
  assert.deepEqual(sorted(jobs.map(({ data }) => Number(data))), numbers(30));
});

test("once an update has made a queue ordered, a running producer keeps a key's jobs in one partition", async (t) => {
  const { queue, client } = await setUp(t, 'switched', { partitions: 4 });
  const running = new Queue('switched', { brokers: single.bootstrapServers });
  t.after(() => running.close());
  const endOffsets = async (topic: string): Promise<number[]> => {
    const ends = numbers(4).map((partition) => ({ topic, partition, at: 'latest' }) as const);
    return (await listOffsets(client, ends)).map(({ offset }) => offset);
  };
  const addAll = (ids: number[]) =>
    Promise.all(ids.flatMap((i) => [0, '1h'].map((delay) => running.add(i, { jobId: `id-${i}-${delay}`, key: 'ann', delay }))));
  await addAll([-1]);
  await queue.update({ ordered: true });
  const topics = ['switched', 'switched.schedule'];
  const before = await Promise.all(topics.map(endOffsets));
  await addAll(numbers(12));
  for (const [index, topic] of topics.entries()) {
    const ends = await endOffsets(topic);
    const written = numbers(4).filter((partition) => ends[partition] !== before[index]?.[partition]);
    assert.deepEqual(written, [partitionForKey(Buffer.from('ann'), 4)], topic);
  }
});

test('after a delayed job has run, replace adds a job and cancel frees the id', async (t) => {
  const { queue, work } = await setUp(t, 'again', { partitions: 2 });
  const { jobs } = work();
  const add = (data: string, delay: number) => queue.add(data, { jobId: 'a', key: 'k', delay });
  const steps = [
    () => add('first', 1),
    () => queue.replace('a', 'replaced', { key: 'k', delay: 1 }),
    () => Promise.all([queue.cancel('a'), add('after cancel', 1)]),
    () => Promise.all([add('duplicate', 0), add('duplicate', 1)]),
  ];
  for (const step of steps) {
    await step();
    single.advanceTime('1s');
    await single.waitForQueue('again');
  }
  assert.deepEqual(
    jobs.map(({ data, headers }) => [data, headers]),
    ['first', 'replaced', 'after cancel'].map((data) => [data, {}]),
  );
});

test("an ordered key's delayed jobs arrive in the order of their due times, and do not hold back its other jobs", async (t) => {
  const { queue, stored } = await setUp(t, 'due', { partitions: 4, ordered: true });
  await Promise.all(
    numbers(40).map((i) => queue.add(40 - i, { key: 'k', delay: `${40 - i}m`, jobId: i % 2 === 0 ? `id-${i}` : undefined })),
  );
  await queue.add(0, { key: 'k' });
  assert.deepEqual(await stored(), [0]);
  single.advanceTime('1h');
  await single.values('due', { count: 41 });
  assert.deepEqual(await stored(), numbers(41));
});

test('after partitions are added, repeat keeps one copy and its next time, and replace and cancel find their jobs', async (t) => {
  const { queue, grow } = await setUp(t, 'grown', { partitions: 2 });
  const ids = numbers(8).map((i) => `id-${i}`);
  const forAll = (call: (id: string) => Promise<unknown>) => Promise.all(ids.map(call));
  const repeatAll = () => forAll((id) => queue.repeat(id, null, { every: '100d' }));
  const pending = () => queue.counts().then(({ delayed, repeating }) => [delayed, repeating]);
  await repeatAll();
  await forAll((id) => scheduleById('grown', id, 2, { 'deliver-after': '100d' }));
  await forAll((jobId) => queue.add('new', { jobId, key: 'k', delay: '100d' }));
  assert.deepEqual(await pending(), [8, 8]);
  const before = await queue.repeating();
  await grow(5);
  await repeatAll();
  assert.deepEqual(new Set(await queue.repeating()), new Set(before));
  await forAll((id) => scheduleById('grown', id, 5, { 'deliver-id': `repeat:${id}`, 'deliver-every': '100d' }));
  assert.ok((await queue.repeating()).length > 8);
  await repeatAll();
  await forAll((id) => queue.replace(id, 'newer', { delay: '100d' }));
  assert.deepEqual(await pending(), [8, 8]);
  await grow(7);
  await forAll((id) => queue.cancel(id));
  assert.deepEqual(await pending(), [0, 0]);
});

test('an id stays taken until its job has finished, without workers, while it is delayed, and after a failover', async (t) => {
  const three = await startCluster({ brokers: 3 });
  t.after(() => three.stop());
  const { queue, stored, work } = await setUp(t, 'unique', { idWindow: 0, uniqueUntilFinished: true }, three);
  const addBoth = (round: number) => Promise.all(['slow', 'quick'].map((jobId) => queue.add(`${jobId} ${round}`, { jobId })));
  await addBoth(1);
  await addBoth(2);
  await queue.add('later 1', { jobId: 'later', delay: '1d' });
  await Promise.all([queue.cancel('later'), queue.add('later 2', { jobId: 'later', delay: '1h' })]);
  const slow = gate();
  const { worker } = work(({ id }) => id === 'slow' && slow.opened);
  await three.waitFor('the quick job', () => queue.counts().then(({ waiting, inFlight }) => waiting === 0 && inFlight === 1));
  await killLeader(three, 'unique');
  await addBoth(3);
  await queue.add('later 3', { jobId: 'later', delay: '1h' });
  slow.open();
  three.advanceTime('61m');
  await three.waitForQueue('unique');
  await worker.close();
  await addBoth(4);
  assert.deepEqual(await stored(), ['slow 1', 'quick 1', 'quick 3', 'later 2', 'slow 4', 'quick 4']);
});

test('a repeating job skips occurrences while its last one is unfinished, under one producer id', async (t) => {
  const { queue, client, stored, work } = await setUp(t, 'skipping');
  await queue.repeat('sync', 'sync', { every: '1h', skipIfUnfinished: true });
  // Each tick is due after an occurrence of the other job, and so shows that this has been delivered or skipped.
  await queue.repeat('tick', 'tick', { every: '1h' });
  for (const count of [2, 3, 4]) {
    single.advanceTime('1h');
    await single.values('skipping', { count });
  }
  assert.equal((await describeProducers(client, 'skipping', 0)).length, 1);
  await single.broker(1).stop();
  await single.broker(1).start();
  single.advanceTime('1h');
  await single.values('skipping', { count: 5 });
  const { jobs } = work();
  await single.waitForQueue('skipping');
  single.advanceTime('1h');
  await single.waitForQueue('skipping');
  assert.deepEqual(await stored(), ['sync', 'tick', 'tick', 'tick', 'tick', 'sync', 'tick']);
  assert.deepEqual(jobs[0]?.headers, {});
});

test('a repeating job keeps skipping after partitions are added and the id window is set to 0', async (t) => {
  const { queue, grow } = await setUp(t, 'changed', { partitions: 3 });
  for (const i of numbers(6)) await queue.repeat(`sync-${i}`, i, { every: '1h', skipIfUnfinished: true });
  const nextRuns = async () => (await queue.getJobs({ state: 'repeating' })).map(({ nextRun }) => Number(nextRun));
  for (const change of [() => Promise.resolve(), () => grow(5), () => queue.update({ idWindow: 0 })]) {
    await change();
    const lastMs = Math.max(...(await nextRuns()));
    single.advanceTime('1h');
    await single.waitFor('the occurrences', async () => Math.min(...(await nextRuns())) > lastMs);
    await single.waitFor('their delivery', async () => (await queue.getJobs({ state: 'delayed' })).length === 0);
    assert.equal((await queue.getJobs({ state: 'waiting' })).length, 6);
  }
});

for (const [name, options] of Object.entries({ window: {}, held: { idWindow: 0, uniqueUntilFinished: true } })) {
  test(`concurrent retries queue a dead job once, and its id is taken (${name})`, async (t) => {
    const { queue, stored, work } = await setUp(t, name, { ...options, attempts: 1 });
    const { queue: other } = await setUp(t, name);
    await queue.add('first', { jobId: 'a' });
    for (const count of [2, 3]) {
      const { jobs, worker } = work(() => Promise.reject(new Error('failed')));
      await single.waitFor('the dead letter', async () => (await queue.counts()).dead === 1);
      await single.waitForQueue(name);
      await worker.close();
      assert.deepEqual(jobs[0]?.headers, {});
      assert.deepEqual(new Set(await Promise.all([queue.retry('a'), other.retry('a')])), new Set([true, false]));
      await queue.add('duplicate', { jobId: 'a' });
      assert.deepEqual(
        await stored(),
        numbers(count).map(() => 'first'),
      );
    }
  });
}

test('concurrent retries in the console queue each dead job once', async (t) => {
  const cluster = await startCluster({ config: { 'admin.port': 0 } });
  t.after(() => cluster.stop());
  const { queue, stored, work } = await setUp(t, 'clicked', { attempts: 1 }, cluster);
  for (const jobId of 'ab') await queue.add(jobId, { jobId });
  const { worker } = work(() => Promise.reject(new Error('failed')));
  await cluster.waitFor('the dead letters', async () => (await queue.counts()).dead === 2);
  await cluster.waitForQueue('clicked');
  await worker.close();
  const url = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort ?? 0}/api/v1/queues/clicked/jobs`;
  const headers = { 'content-type': 'application/json', 'x-jackdaw-console': '1' };
  await Promise.all(
    ['a', 'a', 'b'].map((id) => fetch(url, { method: 'POST', headers, body: JSON.stringify({ action: 'retry', id }) })),
  );
  assert.deepEqual((await stored()).map(String).sort(), ['a', 'a', 'b', 'b']);
});

test('cancel frees an id that is held only once its job has finished, and remove finds both copies of a job', async (t) => {
  const { queue, stored } = await setUp(t, 'late', { uniqueUntilFinished: true });
  const cancelAndAdd = async (data: string) => {
    await queue.cancel('a');
    await queue.add(data, { jobId: 'a', delay: 1 });
    await single.waitFor('the delivery', async () => (await queue.getJobs({ state: 'delayed' })).length === 0);
  };
  await cancelAndAdd('first');
  await cancelAndAdd('duplicate');
  await queue.remove('a');
  await cancelAndAdd('second');
  await single.values('late', { count: 2 });
  assert.deepEqual(await stored(), ['first', 'second']);
  for (const delay of ['1d', 0]) await queue.add('both', { jobId: 'b', delay });
  assert.equal(await queue.remove('b'), true);
  assert.deepEqual(
    (await queue.getJobs()).map(({ id }) => id),
    ['a'],
  );
});

test('removing a job frees its id only if it has never run, also across a restart', async (t) => {
  const { queue, work } = await setUp(t, 'freed', { backoff: '1m', idWindow: '1d' });
  await queue.add('fails', { jobId: 'failed' });
  const { worker } = work(() => Promise.reject(new Error('failed')));
  await single.waitFor('the backoff', async () => (await queue.getJob('failed'))?.state === 'backoff');
  await worker.close();
  await queue.add('old', { jobId: 'due', delay: 1 });
  await single.waitFor('the delivery', async () => (await queue.getJobs({ state: 'delayed' })).length === 0);
  for (const jobId of ['removed', 'again']) await queue.add('old', { jobId });
  for (const jobId of ['failed', 'due', 'removed', 'again']) assert.equal(await queue.remove(jobId), true);
  assert.equal((await queue.getJob('removed'))?.outcome, 'removed');
  assert.equal(await queue.addIfNew('new', { jobId: 'again' }), true);
  await single.broker(1).stop();
  await single.broker(1).start();
  const added = await Promise.all(['failed', 'removed', 'again'].map((jobId) => queue.addIfNew('new', { jobId })));
  assert.deepEqual([...added, await queue.addIfNew('new', { jobId: 'due', delay: 1 })], [false, true, false, true]);
  const { jobs } = work();
  single.advanceTime('1s');
  await single.waitForQueue('freed');
  assert.deepEqual(jobs.map(({ id, data }) => `${id} ${String(data)}`).toSorted(), ['again new', 'due new', 'removed new']);
});

test("in an ordered queue, replace with a key leaves the other keys' jobs with that id alone", async (t) => {
  const { queue, stored } = await setUp(t, 'keyed', { ordered: true });
  for (const key of ['ann', 'bob']) await queue.add(key, { jobId: 'reminder', key, delay: '1m' });
  await queue.replace('reminder', 'ann again', { key: 'ann', delay: '2m' });
  single.advanceTime('3m');
  await single.waitFor('the delivery', async () => (await queue.getJobs({ state: 'delayed' })).length === 0);
  assert.deepEqual(await stored(), ['bob', 'ann again']);
});

test('in an ordered queue, replace without a key replaces a job that has one', async (t) => {
  const { queue, stored } = await setUp(t, 'unkeyed', { ordered: true, partitions: 1 });
  await queue.add('old', { jobId: 'reminder', key: 'ann', delay: '1m' });
  await queue.replace('reminder', 'new', { delay: '2m' });
  single.advanceTime('3m');
  await single.waitFor('the delivery', async () => (await queue.getJobs({ state: 'delayed' })).length === 0);
  assert.deepEqual(await stored(), ['new']);
});

test('a fetch in batch mode gets only the jobs that it asked for, but another group gets the whole batch', async (t) => {
  const { queue, client } = await setUp(t, 'batched');
  await Promise.all(numbers(40).map((i) => queue.add(i)));
  await alterConfigs(client, { type: 'group', name: 'other' }, [
    { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' },
  ]);
  for (const [groupId, expected] of Object.entries({ batched: 2, other: 40 })) {
    const consumer = new ShareConsumer(client, { groupId, topics: ['batched'], acquireMode: 'batch_optimized' });
    t.after(() => consumer.close());
    let count = 0;
    await single.waitFor('a fetch', async () => (count = (await consumer.poll(1_000, 2)).length) > 0);
    assert.equal(count, expected, groupId);
  }
});

test('a handler and getJob get the integers that were sent', async (t) => {
  const { queue, work } = await setUp(t, 'exact');
  const data = { orderId: 9007199254740993n, count: 2 };
  const id = await queue.add(data);
  await single.produce('exact', ['{"orderId":9007199254740993,"count":2}']);
  const { jobs } = work();
  await single.waitForQueue('exact');
  assert.deepEqual([...jobs.map((job) => job.data), (await queue.getJob(id))?.data], [data, data, data]);
});

test('a rate-limited queue spreads a burst of jobs evenly, with and without a delay', async (t) => {
  const { queue, client } = await setUp(t, 'paced', { partitions: 6, rateLimit: { max: 6, per: '1h' } });
  const queries = numbers(6).map((partition) => ({ topic: 'paced', partition, at: 'latest' as const }));
  const sizes = async () => (await listOffsets(client, queries)).map(({ offset }) => offset);
  await Promise.all(numbers(12).map((i) => queue.add(i)));
  assert.deepEqual(await sizes(), [2, 2, 2, 2, 2, 2]);
  await Promise.all(numbers(300).map((i) => queue.add(i, { delay: '1h' })));
  single.advanceTime('61m');
  await single.values('paced', { count: 312 });
  // Each of the six schedule partitions can be off by one.
  for (const size of await sizes()) assert.ok(Math.abs(size - 52) <= 6, `a partition has ${size} jobs`);
});

test('a time zone abbreviation and an EventBridge expression cause a warning with the next times', async (t) => {
  const { queue } = await setUp(t, 'misread');
  const warningOf = async (cron: string, timeZone: string) => {
    const warned = once(process, 'warning');
    await queue.repeat('fine', null, { cron: '0 0 12 * * ?', timeZone: 'UTC' });
    await queue.repeat('report', null, { cron, timeZone });
    return String((await warned)[0]);
  };
  assert.match(
    await warningOf('0 9 * * *', 'BST'),
    /report: The time zone BST means Asia\/Dhaka.*next times are (\S+T03:00\S+ ?){3}$/,
  );
  assert.match(await warningOf('0 12 * * ? *', 'UTC'), /report: .*EventBridge.*next times are (\S+:12:00\S+ ?){3}$/);
});

test('D26: retention.ms keeps unfinished jobs on every replica, but not the records of another share group', async (t) => {
  const three = await startCluster({ brokers: 3, config: { 'log.retention.check.interval.ms': 50 } });
  t.after(() => three.stop());
  const { queue, client, work } = await setUp(t, 'kept', { retention: 1 }, three);
  const isEmptied = async (topic: string) =>
    (await listOffsets(client, [{ topic, partition: 0, at: 'earliest' }]))[0]?.offset === 1;
  await queue.add('old');
  await three.createTopic('plain', { partitions: 1, configs: { 'retention.ms': '500' } });
  await three.createTopic('dlq.plain', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  await alterConfigs(client, { type: 'group', name: 'plain' }, [
    { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' },
    { key: 'errors.deadletterqueue.topic.name', operation: 'set', value: 'dlq.plain' },
  ]);
  await three.produce('plain', ['old']);
  await three.waitFor('retention', () => isEmptied('plain'));
  await three.waitFor('the warning', async () => (await listOverdueQueues(client)).join() === 'kept');
  await killLeader(three, 'kept');
  const { jobs } = work();
  await three.waitFor('the deletion of the finished job', () => isEmptied('kept'), 30_000);
  assert.equal(jobs[0]?.data, 'old');
  assert.deepEqual(await listOverdueQueues(client), []);
});

test('D26: a tiered queue keeps its unfinished jobs in the store', async (t) => {
  const store = await mkdtemp(join(tmpdir(), 'jackdaw-store-'));
  const tiered = await startCluster({
    config: {
      'remote.log.storage.system.enable': true,
      'jackdaw.store.url': pathToFileURL(store).href,
      'remote.log.manager.task.interval.ms': 50,
      'log.retention.check.interval.ms': 50,
    },
  });
  t.after(() => tiered.stop().then(() => rm(store, { recursive: true })));
  const { queue, client, work } = await setUp(t, 'tiered', { retention: 1 }, tiered);
  const offsetAt = async (at: 'earliest' | typeof earliestLocal) =>
    (await listOffsets(client, [{ topic: 'tiered', partition: 0, at }]))[0]?.offset;
  await alterConfigs(client, { type: 'topic', name: 'tiered' }, [
    { key: 'remote.storage.enable', operation: 'set', value: 'true' },
  ]);
  await queue.add('old');
  await tiered.waitFor('the upload', async () => (await offsetAt(earliestLocal)) === 1);
  await tiered.waitFor('the warning', async () => (await listOverdueQueues(client)).length === 1);
  const { jobs } = work();
  await tiered.waitFor('the deletion of the finished job', async () => (await offsetAt('earliest')) === 1, 30_000);
  assert.equal(jobs[0]?.data, 'old');
});
