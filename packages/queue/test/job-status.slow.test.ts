/** Tests that what the job lookups report is true, and that the actions which a state implies are possible. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, test, type TestContext } from 'node:test';
import { alterConfigs, alterScheduledRecords, DeadLetterTopic, describeConfigs, JobAdmin, listQueues } from '@jackdaw/client';
import { listScheduledRecords, Producer, redrive, type JobPageQuery, type ProducerRecord, type TimedJob } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { Queue, Worker, type CreateOptions, type JobHandler } from '../src/index.ts';
import { gate, numbers, sorted } from './start-queue.ts';

const cluster = await startCluster({ config: { 'admin.port': 0 } });
const client = await cluster.client();
const brokers = cluster.bootstrapServers;
after(() => cluster.stop());

const until = (what: string, condition: () => boolean | Promise<boolean>) =>
  cluster.waitFor(what, async () => await condition(), 60_000);
const fail = () => Promise.reject(new Error('down'));

async function setConfig(type: 'topic' | 'group', name: string, key: string, value: string): Promise<void> {
  assert.ifError((await alterConfigs(client, { type, name }, [{ key, value, operation: 'set' }])).error);
  await until(
    'the config',
    async () => (await describeConfigs(client, [{ type, name }], { keys: [key] }))[0]?.entries[0]?.value === value,
  );
}

async function open(t: TestContext, name: string, options: CreateOptions = {}) {
  const connect = (): Queue => {
    const queue = new Queue(name, { brokers });
    t.after(() => queue.close());
    return queue;
  };
  const newSender = () => {
    const producer = new Producer(client, { isolatesRejections: true });
    t.after(() => producer.close());
    return (record: ProducerRecord) => producer.send(record);
  };
  const queue = connect();
  await queue.create({ partitions: 1, attempts: 1, ...options });
  /** Returns the job's outcome, or its state if it has none. */
  const statusOf = async (id: string) => queue.getJob(id).then((job) => job?.outcome ?? job?.state);
  return {
    queue,
    connect,
    newSender,
    statusOf,
    reaches: (id: string, status: string) => until(`${id} is ${status}`, async () => (await statusOf(id)) === status),
    work: (handler: JobHandler) => {
      const worker = new Worker(name, handler, { brokers, concurrency: 200, onError: () => {} });
      t.after(() => worker.close({ signal: AbortSignal.abort() }));
      return worker;
    },
  };
}

// This test comes before those that advance the brokers' clock, because a lookup orders the partitions by their timestamps.
test('finding a recent job reads little of a long history, also beside an old repeating job', async (t) => {
  const { queue, work, newSender } = await open(t, 'history', { partitions: 2 });
  await queue.repeat('sweep', null, { every: '1000d' });
  let runs = 0;
  work(() => {
    runs++;
  });
  await Promise.all(numbers(6_000).map(() => queue.add('x'.repeat(2_000), { delay: 1 })));
  await until('the history', () => runs === 6_000);
  const id = await queue.add(null);
  await cluster.waitForQueue('history');
  let fetches = 0;
  const admin = new JobAdmin(client, 'history', {
    send: newSender(),
    beforePage: () => {
      fetches++;
      return Promise.resolve();
    },
  });
  assert.equal((await admin.find(id))?.outcome, 'completed');
  // Each of the two topics has 12 MB. Reading one of them takes at least 12 fetches, and many more in small windows.
  assert.ok(fetches < 12, `${fetches} fetches`);
});

test('completed, removed and discarded jobs have different outcomes, also after a restart', async (t) => {
  const { queue, work, reaches, statusOf } = await open(t, 'outcomes');
  await queue.add(null, { jobId: 'purged' });
  await queue.purge();
  for (const jobId of ['removed', 'completed', 'discarded', 'dead']) await queue.add(null, { jobId });
  assert.equal(await queue.remove('removed'), true);
  const worker = work(({ id }) => id === 'completed' || fail());
  await Promise.all([reaches('completed', 'completed'), reaches('discarded', 'dead'), reaches('dead', 'dead')]);
  assert.equal(await queue.remove('discarded'), true);
  await reaches('discarded', 'discarded');
  await worker.close();
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  const ids = ['removed', 'completed', 'discarded', 'dead'];
  assert.deepEqual(await Promise.all(['purged', ...ids].map(statusOf)), ['removed', ...ids]);
});

test('a failed job is running until its dead letter is written, and can then be retried and added at once', async (t) => {
  const { queue, work, reaches, statusOf } = await open(t, 'dying', { idWindow: 0, uniqueUntilFinished: true });
  const acceptsDeadLetters = (value: boolean) =>
    setConfig('topic', 'dlq.dying', 'errors.deadletterqueue.group.enable', String(value));
  await acceptsDeadLetters(false);
  const failed = new Set<string>();
  work(({ id }) => failed.has(id) || (failed.add(id), fail()));
  for (const jobId of ['retried', 'added']) await queue.add(null, { jobId });
  await until('the failures', async () => (await queue.getJobs()).filter(({ error }) => error !== null).length === 2);
  assert.deepEqual(
    [await statusOf('retried'), await queue.retry('retried'), await queue.getJobs({ state: 'dead' })],
    ['running', false, []],
  );
  await acceptsDeadLetters(true);
  await reaches('retried', 'dead');
  assert.equal(await queue.retry('retried'), true);
  await reaches('added', 'dead');
  await queue.add(null, { jobId: 'added' });
  await Promise.all([reaches('retried', 'completed'), reaches('added', 'completed')]);
});

test('a lookup shows the newest job with the id in any partition, and a retry still finds the dead one', async (t) => {
  const { queue, work, reaches } = await open(t, 'reused', { partitions: 3, idWindow: 0, uniqueUntilFinished: true });
  let runs = 0;
  work(() => runs++ > 0 || fail());
  const shown = async () => queue.getJob('a').then((job) => [job?.data, job?.outcome ?? job?.state].join(' '));
  await queue.add('first', { jobId: 'a', key: 'k' });
  await reaches('a', 'dead');
  for (const key of ['k', 'l', 'm', 'n', 'o']) {
    await queue.add(key, { jobId: 'a', key });
    await Promise.all(numbers(150).map((i) => queue.add(i)));
    await until(`the job ${key}`, async () => (await shown()) === `${key} completed`);
  }
  assert.equal(await queue.retry('a'), true);
  await until('the retry', async () => (await shown()) === 'first completed');
});

test('a dead job can be retried while an older job with its id is running', async (t) => {
  const { queue, work, reaches, newSender } = await open(t, 'overlapping');
  const long = gate();
  let failures = 0;
  work(({ data }) => (data === 'long' ? long.opened : failures++ > 0 || fail()));
  await queue.add('long', { jobId: 'a' });
  await newSender()({ topic: 'overlapping', value: '"short"', headers: [{ key: 'job-id', value: 'a' }] });
  await reaches('a', 'dead');
  assert.equal(await queue.retry('a'), true);
  await reaches('a', 'completed');
  long.open();
});

test('an id stays taken and unfinished while its job runs, even if a redriven job with that id has completed', async (t) => {
  const { queue, work, reaches, statusOf, newSender } = await open(t, 'overtaken', { idWindow: 0, uniqueUntilFinished: true });
  const slow = gate();
  const ran: unknown[] = [];
  work(({ data }) => (ran.push(data) === 1 ? fail() : data === 'slow' && slow.opened));
  await queue.add('first', { jobId: 'a' });
  await reaches('a', 'dead');
  await queue.add('slow', { jobId: 'a' });
  await reaches('a', 'running');
  const letters = await DeadLetterTopic.open(client, 'dlq.overtaken', { maxBatchBytes: 1 << 20 });
  await redrive(letters, { selection: null, send: newSender() });
  await until('the redriven job', async () => ran.length === 3 && (await queue.getJobs()).length === 1);
  assert.equal(await statusOf('a'), 'running');
  await queue.add('duplicate', { jobId: 'a' });
  slow.open();
  await reaches('a', 'completed');
  await queue.add('last', { jobId: 'a' });
  await cluster.waitForQueue('overtaken');
  assert.deepEqual(ran, ['first', 'slow', 'first', 'last']);
});

test('a repeated retry does not move on to an older dead job, which can still be retried by its position', async (t) => {
  const { queue, work, reaches, newSender } = await open(t, 'stale', { idWindow: 0, uniqueUntilFinished: true });
  const ran: unknown[] = [];
  work(({ data }) => ran.push(data) > 3 || fail());
  for (const version of [1, 2, 3]) {
    await queue.add(version, { jobId: 'a' });
    await reaches('a', 'dead');
  }
  assert.deepEqual([await queue.remove('a'), await queue.retry('a')], [true, true]);
  await reaches('a', 'completed');
  assert.deepEqual([await queue.retry('a'), ran], [false, [1, 2, 3, 2]]);
  const admin = new JobAdmin(client, 'stale', { send: newSender() });
  const [oldest] = await admin.list({ state: 'dead', limit: 1 });
  assert.ok(oldest !== undefined && (await admin.alterAt('retry', oldest.record)));
  await until('the oldest job', () => ran[4] === 1);
});

test('the largest job that can be added is queued once when it is retried, also in the console', async (t) => {
  const { queue, connect, work, reaches } = await open(t, 'largest');
  let data = randomBytes(800_000).toString('base64').slice(0, 1_048_480);
  const isTooLarge = (error: unknown) => error instanceof RangeError || assert.fail(String(error));
  while ((await queue.add(data, { jobId: 'a' }).catch(isTooLarge)) === true) data = data.slice(8);
  const ran: boolean[] = [];
  work((job) => ran.push(job.data === data) > 2 || fail());
  await reaches('a', 'dead');
  const response = await fetch(`http://127.0.0.1:${cluster.broker(1).broker?.adminPort ?? 0}/api/v1/queues/largest/jobs`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'x-jackdaw-console': '1' },
    body: JSON.stringify({ action: 'retry', id: 'a' }),
  });
  assert.equal(response.status, 200, await response.text());
  await reaches('a', 'dead');
  assert.deepEqual(sorted((await Promise.all([queue.retry('a'), connect().retry('a')])).map(Number)), [0, 1]);
  await reaches('a', 'completed');
  assert.deepEqual(ran, [true, true, true]);
});

test('a replacement has only the key that it is given, and a jobId needs a window or uniqueUntilFinished', async (t) => {
  const { queue } = await open(t, 'rekeyed');
  await queue.add(1, { jobId: 'a', key: 'k', delay: '1000d' });
  await queue.replace('a', 2, { delay: '1000d' });
  assert.equal((await queue.getJob('a'))?.key, null);
  await queue.replace('a', 3, { key: 'k', delay: '1000d' });
  assert.equal((await queue.getJob('a'))?.key, 'k');
  const { queue: windowless } = await open(t, 'windowless', { idWindow: 0 });
  await assert.rejects(windowless.add(1, { jobId: 'a' }), /A jobId needs an id window/);
});

for (const [name, options] of Object.entries<CreateOptions>({
  windowed: {},
  unwindowed: { idWindow: 0 },
  held: { idWindow: 0, uniqueUntilFinished: true },
})) {
  test(`concurrent redrives and retries queue each job of the ${name} queue once`, async (t) => {
    const { queue, connect, work, newSender } = await open(t, name, { partitions: 2, ...options });
    const worker = work(fail);
    const ids = await Promise.all(numbers(700).map((i) => queue.add(i)));
    await until('the dead letters', async () => (await queue.counts()).dead === ids.length);
    await worker.close();
    const openLetters = () => DeadLetterTopic.open(client, `dlq.${name}`, { maxBatchBytes: 1 << 20 });
    const [late, ...early] = await Promise.all([openLetters(), openLetters(), openLetters()]);
    const redrives = early.map(async (letters) => (await redrive(letters, { selection: null, send: newSender() })).sent);
    const retries = numbers(4).map(async (i) => Number(await connect().retry(ids.at(-1 - (i >> 1)) ?? '')));
    const counts = await Promise.all([...redrives, ...retries]);
    assert.equal(
      counts.reduce((sum, count) => sum + count),
      ids.length,
    );
    // This redrive began before the others, but resumes after the brokers have forgotten their ids.
    cluster.advanceTime('11m');
    assert.equal((await redrive(late, { selection: null, send: newSender() })).sent, 0);
    assert.deepEqual(sorted((await cluster.values(name)).map(Number)), sorted([...numbers(700), ...numbers(700)]));
  });
}

test('of the retries and removals that race on a dead job, exactly one succeeds, and a removed job does not run', async (t) => {
  const { queue, newSender, work } = await open(t, 'contested');
  const worker = work(fail);
  const ids = await Promise.all(numbers(6).map((i) => queue.add(i)));
  await until('the dead letters', async () => (await queue.counts()).dead === ids.length);
  await worker.close();
  const admin = new JobAdmin(client, 'contested', { send: newSender() });
  const retried = new Set<string>();
  for (const [i, id] of ids.entries()) {
    const { record } = (await admin.find(id)) ?? assert.fail();
    const actions = ['retry', 'remove', 'remove'] as const;
    const racing = i % 2 === 0 ? actions : actions.toReversed();
    const results = await Promise.all(
      racing.map((action) => new JobAdmin(client, 'contested', { send: newSender() }).alterAt(action, record)),
    );
    assert.equal(results.filter(Boolean).length, 1, `${racing.join()}: ${results.join()}`);
    if (racing[results.indexOf(true)] === 'retry') retried.add(id);
  }
  assert.equal((await cluster.values('contested')).length, ids.length + retried.size);
  assert.equal((await queue.counts()).dead, 0);
});

test('a retry that fails does not hold up a removal, and the claim of a client that has stopped expires', async (t) => {
  const { queue, work, reaches, newSender } = await open(t, 'abandoned');
  const worker = work(fail);
  for (const jobId of ['failed', 'stopped']) await reaches(await queue.add(null, { jobId }), 'dead');
  await worker.close();
  const send = newSender();
  const denied = (record: ProducerRecord) => (record.topic === 'abandoned' ? fail() : send(record));
  await assert.rejects(new JobAdmin(client, 'abandoned', { send: denied }).alter('retry', 'failed'), /down/);
  assert.match((await cluster.values('dlq.abandoned.redrive')).at(-1) ?? '', /"isReleased":true/);
  assert.equal(await queue.remove('failed'), true);
  let writes = 0;
  const stopping = (record: ProducerRecord) => (writes++ === 0 ? send({ ...record, timestamp: Date.now() - 14_500 }) : fail());
  await assert.rejects(new JobAdmin(client, 'abandoned', { send: stopping }).alter('retry', 'stopped'), /down/);
  assert.equal(await queue.remove('stopped'), true);
});

test("the redrive log's last entry includes every concurrent change, so compaction loses none", async (t) => {
  const { queue, connect, work } = await open(t, 'compacted');
  work(fail);
  const ids = await Promise.all(numbers(6).map((i) => queue.add(i)));
  await until('the dead letters', async () => (await queue.counts()).dead === ids.length);
  await Promise.all(ids.map((id) => connect().remove(id)));
  assert.equal((await cluster.values('dlq.compacted.redrive')).at(-1), '[[0,6]]');
});

test('a job with two dead letters is dead no longer once it has been removed or retried', async (t) => {
  const { queue, work, reaches, newSender } = await open(t, 'doubled');
  const worker = work(fail);
  for (const jobId of ['removed', 'retried']) await reaches(await queue.add(null, { jobId }), 'dead');
  await worker.close();
  const letters = await DeadLetterTopic.open(client, 'dlq.doubled', { maxBatchBytes: 1 << 20 });
  const send = newSender();
  for await (const { records } of letters.pages(letters.remaining(null)))
    for (const { key, value, headers } of records) await send({ topic: 'dlq.doubled', key, value, headers });
  assert.deepEqual([await queue.remove('removed'), await queue.retry('retried')], [true, true]);
  assert.deepEqual(
    (await queue.getJobs()).map(({ id, state }) => [id, state]),
    [['retried', 'waiting']],
  );
});

test('running a repeating job now keeps its next occurrence', async (t) => {
  const { queue, work } = await open(t, 'reports');
  const ran: string[] = [];
  work(({ id }) => void ran.push(id));
  await queue.repeat('daily', null, { every: '1d' });
  const planned = await queue.repeating();
  for (const count of [1, 2]) {
    assert.equal(await queue.retry('daily'), true);
    await until('the run', async () => ran.length === count && (await queue.getJobs({ state: 'delayed' })).length === 0);
    await cluster.waitForQueue('reports');
  }
  assert.deepEqual(await queue.repeating(), planned);
  cluster.advanceTime('25h');
  await until('the planned run', () => ran.length === 3);
  assert.deepEqual([new Set(ran).size, ran[2]], [3, `daily:${planned[0]?.next.getTime()}`]);
});

test('pages list the jobs of every state newest first, with their times, while more are added', async (t) => {
  const { queue, work, newSender } = await open(t, 'paged', { partitions: 3 });
  const admin = new JobAdmin(client, 'paged', { send: newSender() });
  const listAll = async (query: JobPageQuery, onPage = () => Promise.resolve<unknown>(null)) => {
    const jobs: TimedJob[] = [];
    for (let cursor: string | undefined; ; await onPage()) {
      const page = await admin.page({ ...query, cursor });
      jobs.push(...page.jobs);
      if (page.nextCursor === null) return jobs;
      assert.equal(page.jobs.length, query.limit);
      cursor = page.nextCursor;
    }
  };
  const expectNewestFirst = (jobs: readonly TimedJob[], expected: readonly number[]) => {
    assert.deepEqual(sorted(jobs.map(({ value }) => Number(value))), expected);
    const times = jobs.map(({ timestamp }) => timestamp);
    assert.deepEqual(times, sorted(times).toReversed());
  };
  const all = numbers(3_600);
  await Promise.all(all.map((i) => queue.add(i, { key: `k${i % 2}` })));
  expectNewestFirst(await listAll({ state: 'waiting', limit: 700 }), all);
  const worker = work(({ data }) => Number(data) % 9 > 0 || fail());
  await cluster.waitForQueue('paged');
  await until('the dead letters', async () => (await queue.counts()).dead === 400);
  await worker.close();
  const dead = await listAll({ state: 'dead', limit: 100 });
  expectNewestFirst(
    dead,
    all.filter((i) => i % 9 === 0),
  );
  for (const { addedMs, failedMs } of dead) assert.ok(addedMs !== null && failedMs !== null && addedMs > 0);
  const finished = await listAll({ state: 'finished', key: 'k1', limit: 500 });
  expectNewestFirst(
    finished,
    all.filter((i) => i % 9 > 0 && i % 2 === 1),
  );
  assert.deepEqual(new Set(finished.map(({ outcome }) => outcome)), new Set(['completed']));
  for (const i of numbers(5)) await queue.add(i, { delay: '1000d' });
  await queue.repeat('sweep', 5, { every: '1000d' });
  expectNewestFirst(await listAll({ state: 'delayed', limit: 2 }, () => queue.add(-1, { delay: '1000d' })), numbers(5));
  expectNewestFirst(await listAll({ state: 'repeating', limit: 1 }), [5]);
  assert.equal((await listAll({ limit: 150 })).length, 400 + 7 + 1);
  await assert.rejects(admin.page({ limit: 1, cursor: 'next' }), /"next" is not a cursor/);
});

test('a queue with another dead-letter topic is still listed, searched, updated and deleted', async (t) => {
  const { queue, statusOf } = await open(t, 'renamed');
  const key = 'errors.deadletterqueue.topic.name';
  await setConfig('group', 'renamed', key, 'dlq.all');
  assert.ok((await listQueues(client)).includes('renamed'));
  assert.equal(await statusOf(await queue.add(null)), 'waiting');
  await queue.update({ attempts: 3 });
  const [group, topic] = await describeConfigs(
    client,
    (['group', 'topic'] as const).map((type) => ({ type, name: 'renamed' })),
  );
  assert.equal(group?.entries.find(({ name }) => name === key)?.value, 'dlq.all');
  const mark = topic?.entries.find(({ name }) => name === 'jackdaw.queue.role');
  // MirrorMaker copies no config that is read-only.
  assert.deepEqual([mark?.value, mark?.isReadOnly], ['jobs', true]);
  await queue.delete();
});

test('a protected schedule topic rejects dropping several jobs, but one can be removed, cancelled or replaced', async (t) => {
  const { queue } = await open(t, 'guarded');
  const topic = 'guarded.schedule';
  for (const name of ['guarded', topic]) await setConfig('topic', name, 'jackdaw.protected', 'true');
  const delay = '1000d';
  for (const jobId of ['removed', 'cancelled', 'replaced']) await queue.add('old', { jobId, delay });
  const records = await listScheduledRecords(client, { topic, limit: 2 });
  const outcomes = await alterScheduledRecords(client, { action: 'drop', topic, records });
  assert.deepEqual(
    outcomes.map(({ error }) => error?.codeName),
    ['POLICY_VIOLATION', 'POLICY_VIOLATION'],
  );
  await queue.add('old', { jobId: 'waiting' });
  assert.deepEqual(
    [await queue.remove('removed'), await queue.remove('waiting'), await queue.cancel('cancelled')],
    [true, true, true],
  );
  await queue.replace('replaced', 'new', { delay });
  assert.deepEqual(
    (await queue.getJobs()).map(({ id, data }) => [id, data]),
    [['replaced', 'new']],
  );
});
