/** Tests finding, retrying and removing jobs, and purging, updating and deleting a queue. */
import assert from 'node:assert/strict';
import { after, before, test, type TestContext } from 'node:test';
import { alterConfigs, createPartitions, describeGroupLag, listGroups, listTopics } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import {
  Queue,
  RejectJobError,
  Worker,
  type CreateOptions,
  type GetJobsOptions,
  type JobHandler,
  type JobState,
} from '../src/index.ts';
import { gate, numbers } from './start-queue.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ brokers: 3 });
});
after(() => cluster.stop());

async function open(t: TestContext, name: string, options: CreateOptions = {}) {
  const brokers = cluster.bootstrapServers;
  const queue = new Queue(name, { brokers });
  t.after(() => queue.close());
  await queue.create({ partitions: 1, backoff: '1h', maxBackoff: '1h', ...options });
  const ran: string[] = [];
  return {
    queue,
    ran,
    add: (jobId: string, more = {}) => queue.add({ jobId }, { jobId, ...more }),
    ids: async (query?: GetJobsOptions) => (await queue.getJobs(query)).map(({ id }) => id),
    reaches: (id: string, state: JobState) =>
      cluster.waitFor(`${id} is ${state}`, async () => (await queue.getJob(id))?.state === state, 60_000),
    work: (handler: JobHandler = () => {}, concurrency = 5) => {
      const run: JobHandler = (job) => {
        ran.push(job.id);
        return handler(job);
      };
      const worker = new Worker(name, run, { brokers, concurrency, onError: () => {} });
      t.after(() => worker.close({ signal: AbortSignal.abort() }));
      return worker;
    },
  };
}

test('jobs of every state are listed, found, retried and removed beside a worker', async (t) => {
  const { queue, add, ids, work, reaches, ran } = await open(t, 'states', { ordered: true });
  const long = gate();
  for (const id of ['done', 'long', 'dead', 'discarded']) await add(id);
  for (const id of ['failing', 'second', 'third']) await add(id, { key: 'k' });
  const delayed = await queue.add(1, { delay: '1h' });
  await queue.repeat('sweep', 2, { every: '30m' });
  let isFixed = false;
  work(({ id, attempt }) => {
    if (id === 'failing') throw new Error(`attempt ${attempt}`);
    if (!isFixed && (id === 'dead' || id === 'discarded')) throw new RejectJobError('invalid');
    return id === 'long' && long.opened;
  });
  await Promise.all([reaches('failing', 'backoff'), reaches('done', 'finished')]);
  await cluster.waitFor('the dead letters', async () => (await queue.counts()).dead === 2 && (await ids()).length === 8);
  const expected = {
    waiting: ['second', 'third'],
    running: ['long'],
    backoff: ['failing'],
    delayed: [delayed],
    repeating: ['sweep'],
    dead: ['dead', 'discarded'],
  };
  for (const [state, jobs] of Object.entries(expected)) {
    assert.deepEqual((await ids({ state, limit: jobs.length } as GetJobsOptions)).toSorted(), jobs);
    for (const id of jobs) assert.equal((await queue.getJob(id))?.state, state);
  }
  assert.deepEqual(await ids({ key: 'k' }), ['failing', 'second', 'third']);
  const { nextRun, ...failing } = (await queue.getJob('failing')) ?? assert.fail();
  assert.deepEqual(failing, {
    id: 'failing',
    state: 'backoff',
    data: { jobId: 'failing' },
    key: 'k',
    attempts: 1,
    error: 'Error: attempt 1',
    errorDetails: null,
    waitsFor: null,
  });
  for (const time of [nextRun, (await queue.getJob(delayed))?.nextRun]) assert.ok(Number(time) > Date.now() + 20 * 60_000);
  assert.equal((await queue.getJob('third'))?.waitsFor, 'failing');
  assert.match((await queue.getJob('dead'))?.error ?? '', /invalid/);
  assert.equal(await queue.getJob('unknown'), null);
  for (const id of ['long', 'done', 'unknown']) assert.deepEqual([await queue.retry(id), await queue.remove(id)], [false, false]);
  assert.equal(await queue.retry('second'), false);

  isFixed = true;
  assert.equal(await queue.retry('failing'), true);
  await cluster.waitFor('the second attempt', async () => (await queue.getJob('failing'))?.error === 'Error: attempt 2');
  assert.deepEqual((await Promise.all([queue.retry('dead'), queue.retry('dead')])).filter(Boolean), [true]);
  for (const id of [delayed, 'sweep']) assert.equal(await queue.retry(id), true);
  await cluster.waitFor('an occurrence', () => Promise.resolve(ran.some((id) => id.startsWith('sweep:'))));
  for (const id of ['second', 'failing', 'sweep', 'discarded']) assert.equal(await queue.remove(id), true, id);
  long.open();
  for (const id of ['third', delayed, ...ran]) await reaches(id, 'finished');
  assert.deepEqual(await ids(), []);
  assert.deepEqual(
    ['second', 'dead', 'discarded'].map((id) => ran.filter((one) => one === id).length),
    [0, 2, 1],
  );
});

test('concurrent removals hold on a paused queue that no worker has joined, and through a restart', async (t) => {
  const { queue, add, work, ran, ids } = await open(t, 'new', { ordered: true, partitions: 2 });
  await queue.pause();
  const all = await Promise.all(numbers(30).map((i) => add(`j${i}`, { key: `k${i % 10}` })));
  assert.equal((await queue.getJob('j25'))?.waitsFor, 'j5');
  assert.deepEqual(new Set(await Promise.all(all.slice(0, 10).map((id) => queue.remove(id)))), new Set([true]));
  const leader = cluster.broker(await (await cluster.client()).leaderOf('new', 0));
  await leader.stop();
  await leader.start();
  assert.equal((await queue.getJob('j25'))?.waitsFor, 'j15');
  assert.equal((await queue.counts()).waiting, 20);
  work();
  await queue.resume();
  await cluster.waitFor('all jobs', async () => (await ids()).length === 0, 60_000);
  assert.deepEqual(ran.toSorted(), all.slice(10));
});

test('jobs are found across pages of records and of states, also without an id or in an added partition', async (t) => {
  const { queue, add, work, reaches, ids } = await open(t, 'many');
  const all = await Promise.all(numbers(2_500).map((i) => add(`j${i}`, { headers: { decoy: 'j2499' } })));
  const worker = work(() => Promise.reject(new Error('down')), 200);
  await reaches('j2499', 'backoff');
  await worker.close();
  assert.deepEqual(await ids({ state: 'backoff', limit: 10_000 }), all);
  await createPartitions(await cluster.client(), [{ name: 'many', partitions: 2 }]);
  await cluster.waitFor(
    'the partition',
    async () => (await (await cluster.client()).topic('many', { isFresh: true })).partitions.length === 2,
  );
  await cluster.produce('many', [{ value: 'not JSON', partition: 1 }]);
  const [foreign = assert.fail()] = await queue.getJobs({ state: 'waiting' });
  assert.equal(foreign.data, undefined);
  assert.deepEqual(await queue.getJob(foreign.id), foreign);
  assert.equal(await queue.remove(foreign.id), true);
  assert.equal((await queue.purge()).waiting, 2_500);
});

test('a purge spares running jobs, and repeating and dead ones unless it names them', async (t) => {
  const { queue, add, work, reaches, ids, ran } = await open(t, 'purged');
  await add('early');
  assert.deepEqual(await queue.purge(), { waiting: 1, delayed: 0, repeating: 0, dead: 0 });
  const long = gate();
  work(({ id }) => (id === 'dead' ? Promise.reject(new RejectJobError('invalid')) : long.opened), 1);
  await add('dead');
  await cluster.messages('dlq.purged', { count: 1 });
  await reaches(await add('long'), 'running');
  await Promise.all(numbers(6_000).map((i) => queue.add(i, { delay: i < 500 ? 0 : '1h' })));
  await queue.repeat('sweep', null, { every: '1h' });
  assert.deepEqual(await queue.purge(), { waiting: 500, delayed: 5_500, repeating: 0, dead: 0 });
  assert.deepEqual(await ids(), ['long', 'sweep', 'dead']);
  assert.deepEqual(await queue.purge({ repeating: true, dead: true }), { waiting: 0, delayed: 0, repeating: 1, dead: 1 });
  long.open();
  await reaches(await add('next'), 'finished');
  assert.deepEqual(ran, ['dead', 'long', 'next']);
});

test('cancel reports whether it has removed a job', async (t) => {
  const { queue, add, ids } = await open(t, 'cancelled', { partitions: 3 });
  await queue.repeat('sweep', null, { every: '1h' });
  assert.deepEqual([await queue.cancel('sweep'), await queue.cancel('sweep')], [true, false]);
  const all = await Promise.all(numbers(1_000).map((i) => add(`j${i}`, { delay: i % 2 === 0 ? '1h' : 0 })));
  assert.deepEqual(
    await Promise.all(all.map((id) => queue.cancel(id))),
    all.map((_, i) => i % 2 === 0),
  );
  assert.equal((await ids({ limit: 1_000 })).length, 500);
});

test('an update changes only the given settings, and nothing if one of them is invalid', async (t) => {
  const { queue } = await open(t, 'updated');
  const has = (options: CreateOptions) =>
    cluster.waitFor('the settings', () =>
      queue.create(options).then(
        () => true,
        () => false,
      ),
    );
  await queue.create({ rateLimit: null, uniqueUntilFinished: false });
  const settings = {
    attempts: 1,
    rateLimit: { max: 100, per: '1m' },
    uniqueUntilFinished: true,
    retention: '30d',
    partitions: 1,
  };
  await queue.update(settings);
  for (const [options, message] of [
    [{ attempts: 11 }, /share.delivery.count.limit/],
    [{ backoff: '2h' }, /exceeds the maximum backoff/],
    [{ idWindow: '31d' }, /exceeds the retention/],
    [{ partitions: 2 }, /cannot change the partitions/],
    [{ rateLimit: { max: 1, duration: 5 } }, /not \{ max, duration \}/],
  ] as const) {
    await assert.rejects(queue.update({ deadLetterRetention: '9d', ...options } as CreateOptions), message);
  }
  await has({ ...settings, backoff: '1h', deadLetterRetention: 'forever' });
  await queue.update({ rateLimit: null });
  await has({ ...settings, rateLimit: null });
});

test('a queue is deleted whole, but not while it has workers or a protected topic', async (t) => {
  const { queue, add, work, reaches, ids } = await open(t, 'doomed', { attempts: 1, partitions: 4 });
  const client = await cluster.client();
  const protect = (name: string, value: string) =>
    alterConfigs(client, { type: 'topic', name }, [{ key: 'jackdaw.protected', operation: 'set', value }]);
  const worker = work();
  await reaches(await add('a'), 'finished');
  await assert.rejects(queue.delete(), /has 1 worker/);
  await worker.close();
  await add('b', { delay: '1h' });
  for (const topic of ['doomed', 'dlq.doomed']) {
    await protect(topic, 'true');
    await assert.rejects(queue.purge({ dead: true }), /protected/);
    await assert.rejects(queue.delete(), /protected/);
    await protect(topic, 'false');
  }
  assert.deepEqual(await ids(), ['b']);
  await queue.delete();
  assert.doesNotMatch(JSON.stringify([await listTopics(client), await listGroups(client)]), /doomed/);
  await assert.rejects(queue.getJobs(), /does not exist/);
  await queue.create({ attempts: 3, partitions: 1 });
  for (const id of ['a', 'b', 'c']) await add(id);
  assert.deepEqual(await ids(), ['a', 'b', 'c']);
});

test('an ordinary topic is not purged, updated or deleted as a queue', async (t) => {
  await cluster.createTopic('orders');
  const queue = new Queue('orders', { brokers: cluster.bootstrapServers });
  t.after(() => queue.close());
  for (const call of [() => queue.purge(), () => queue.update({ retention: '1h' }), () => queue.delete()]) {
    await assert.rejects(call, /queue "orders" does not exist/);
  }
});

test('a queue whose worker runs a long job is not stuck in any partition', async (t) => {
  const { queue, add, work, ids } = await open(t, 'slow', { partitions: 3 });
  const client = await cluster.client();
  const warnings = async () => (await describeGroupLag(client, 'slow', { stuckAfterMs: 1 }))?.warnings;
  await Promise.all(numbers(12).map((i) => add(`j${i}`)));
  const long = gate();
  work(() => long.opened.then(() => Promise.reject(new Error('down'))), 1);
  await cluster.waitFor('a running job', async () => (await queue.counts()).inFlight === 1, 60_000);
  for (let i = 0; i < 20; i++) assert.deepEqual(await warnings(), []);
  long.open();
  await cluster.waitFor('the failures', async () => (await ids({ state: 'backoff' })).length === 12, 60_000);
  await cluster.waitFor('the warning', async () => (await warnings())?.includes('stuck') === true);
});
