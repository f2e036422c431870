/** Tests creating and managing queues, and the options of `add`, against real brokers. */
import assert from 'node:assert/strict';
import { after, test, type TestContext } from 'node:test';
import { alterConfigs, createAcls, DeadLetterTopic, listDeadLetters, Producer, redrive, setPassword } from '@jackdaw/client';
import { partitionForKey } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { Queue, RejectJobError, Worker, type Job, type JobHandler, type QueueOptions } from '../src/index.ts';
import { numbers, sorted } from './start-queue.ts';

const cluster = await startCluster();
after(() => cluster.stop());

function open(t: TestContext, name: string, on: TestCluster = cluster, options: Partial<QueueOptions> = {}): Queue {
  const queue = new Queue(name, { brokers: on.bootstrapServers, ...options });
  t.after(() => queue.close({ signal: AbortSignal.abort() }));
  return queue;
}

/** Starts a worker, and returns the jobs that it has received. */
function work(t: TestContext, name: string, handler: JobHandler = () => null): Job[] {
  const jobs: Job[] = [];
  const options = { brokers: cluster.bootstrapServers, onError: () => null };
  const worker = new Worker(name, (job) => (jobs.push(job), handler(job)), options);
  t.after(() => worker.close());
  return jobs;
}

const dataOf = (jobs: readonly Job[]) => jobs.map(({ data }) => data);

test('many queues may call create at once, and a conflicting option is rejected with the remedy', async (t) => {
  await Promise.all(numbers(8).map(() => open(t, 'raced').create({ partitions: 2, attempts: 3, ordered: true })));
  const queue = open(t, 'raced');
  await queue.create();
  await assert.rejects(
    queue.create({ attempts: 4, ordered: false, retention: '90m', deadLetterRetention: '1d' }),
    /deadLetterRetention is forever, not 1d.*attempts is 3, not 4.*ordered is true.* retention is 14d, not 90m.*queue.update/s,
  );
  await assert.rejects(open(t, 'short').create({ retention: '1h', idWindow: '3h' }), /id window of 3 h exceeds the retention/);
  await assert.rejects(open(t, 'missing').counts(), /does not exist.*jackdaw queue create missing/s);
  await assert.rejects(open(t, 'missing').pause(), /does not exist/);
  await Promise.all([queue.add(1), queue.add(2, { delay: '100d' })]);
  const counts = { waiting: 1, inFlight: 0, delayed: 1, repeating: 0, dead: 0, workers: 0, paused: false };
  assert.deepEqual(await queue.counts(), counts);
});

test('a paused queue runs no job until it is resumed', async (t) => {
  await cluster.createQueue('paused');
  const queue = open(t, 'paused');
  const jobs = work(t, 'paused');
  await queue.add('before');
  await cluster.waitForQueue('paused');
  await queue.pause();
  await cluster.waitFor('the pause', async () => (await queue.counts()).paused === true);
  await queue.add('during');
  await assert.rejects(cluster.waitForQueue('paused', { timeoutMs: 1_000 }), /waited 1000 ms for queue paused to be drained/);
  await queue.resume();
  await cluster.waitForGroup('paused', 'paused');
  assert.deepEqual(dataOf(jobs), ['before', 'during']);
});

test('an ordered queue stores concurrent adds with one key in call order, with and without ids and duplicates', async (t) => {
  await cluster.createQueue('keyed', { partitions: 3, ordered: true });
  const queue = open(t, 'keyed');
  await open(t, 'keyed').add(-1, { key: 'k', jobId: 'old' });
  const optionsOf = (i: number) => [{ jobId: `id-${i}` }, {}, { attempts: 2 }, {}, i % 100 === 4 ? { jobId: 'old' } : {}][i % 5];
  await Promise.all(numbers(2_000).map((i) => queue.add(i, { key: 'k', ...optionsOf(i) })));
  const stored = await cluster.messages('keyed');
  assert.deepEqual(new Set(stored.map(({ partition }) => partition)), new Set([partitionForKey(Buffer.from('k'), 3)]));
  assert.deepEqual((await cluster.values('keyed')).map(Number), [-1, ...numbers(2_000).filter((i) => i % 100 !== 4)]);
});

test('a jobId adds one job across queues and a failover', async (t) => {
  const three = await startCluster({ brokers: 3 });
  const queues = numbers(3).map(() => open(t, 'once', three));
  t.after(() => three.stop());
  await three.createQueue('once', { partitions: 3 });
  const addAll = (count: number) =>
    Promise.all(queues.flatMap((queue) => numbers(2 * count).map((i) => queue.add(i >> 1, { jobId: `id-${i >> 1}` }))));
  assert.deepEqual((await addAll(200)).slice(0, 3), ['id-0', 'id-0', 'id-1']);
  const leader = await three.waitForLeader('once', 0);
  await Promise.all([addAll(600), three.broker(leader).kill()]);
  await addAll(700);
  assert.deepEqual(sorted((await three.values('once')).map(Number)), numbers(700));
});

test('a jobId is rejected on a queue without an id window, until create adds one', async (t) => {
  await cluster.createQueue('older');
  const change = { key: 'jackdaw.dedup.window.ms', operation: 'delete', value: null } as const;
  for (const one of [{ key: 'jackdaw.protected', operation: 'set', value: 'false' } as const, change])
    assert.ifError((await alterConfigs(await cluster.client(), { type: 'topic', name: 'older' }, [one])).error);
  const queue = open(t, 'older');
  const results = await Promise.allSettled([queue.add(1), queue.add(2, { jobId: 'a' }), queue.add(3)]);
  assert.match(
    results.map((one) => (one.status === 'rejected' ? String(one.reason) : 'ok')).join(),
    /^ok,.*queue create older.*,ok$/s,
  );
  await queue.create();
  for (const data of [4, 5]) await queue.add(data, { jobId: 'a' });
  assert.deepEqual(await cluster.values('older'), ['1', '3', '4']);
});

test('a delayed job can be cancelled, added again and replaced, and an invalid one fails alone', async (t) => {
  await cluster.createQueue('later', { partitions: 4 });
  const [queue, other] = [open(t, 'later'), open(t, 'later')];
  const jobs = work(t, 'later');
  const delay = '1m';
  await other.cancel(await queue.add('cancelled', { jobId: 'cancelled', delay, key: 'k' }));
  const generated = await queue.add('generated', { delay });
  await assert.rejects(other.replace(generated, 'new', { delay }), /was generated.*with a jobId/);
  assert.equal(await other.cancel(generated), true);
  await queue.add('old', { jobId: 'replaced', delay, key: 'k' });
  await other.replace('replaced', 'new', { delay: '2m' });
  await queue.add('duplicate', { jobId: 'replaced', delay });
  const again = (data: string) => queue.add(data, { jobId: 'again', delay });
  await Promise.all([again('cancelled'), queue.cancel('again'), again('added again'), again('duplicate')]);
  const results = await Promise.allSettled(numbers(20).map((i) => queue.add(i, { delay: i === 7 ? '9999d' : '3000d' })));
  assert.deepEqual(
    results.flatMap(({ status }, i) => (status === 'rejected' ? [i] : [])),
    [7],
  );
  for (const expected of [['added again'], ['added again', 'new']]) {
    cluster.advanceTime('61s');
    await cluster.waitForQueue('later');
    assert.deepEqual(dataOf(jobs), expected);
  }
  assert.equal((await queue.counts()).delayed, 19);
});

test('a job keeps its id, key and headers through a redrive, and its dead letter has the error', async (t) => {
  await cluster.createQueue('redriven', { idWindow: '100d' });
  const jobs = work(t, 'redriven', () => {
    if (jobs.length === 1) throw new RejectJobError('no such user');
  });
  await open(t, 'redriven').add('own', { jobId: 'a', key: 'k', attempts: 3, backoff: '1s', headers: { trace: 'x' } });
  await cluster.waitForQueue('redriven');
  const client = await cluster.client();
  const letters = await DeadLetterTopic.open(client, 'dlq.redriven', { maxBatchBytes: 1 << 20 });
  assert.match((await listDeadLetters(letters, 1))[0]?.error ?? '', /no such user/);
  const producer = new Producer(client);
  await redrive(letters, { selection: null, send: (record) => producer.send(record) });
  await producer.close();
  const headers = { 'job-attempts': 'mine', 'deliver-cron': 'mine too' };
  const id = await open(t, 'redriven').add('of 0.4.0', { headers });
  await cluster.waitForQueue('redriven');
  const own = { id: 'a', key: 'k', headers: { trace: 'x' } };
  assert.deepEqual(
    jobs.map((job) => ({ id: job.id, key: job.key, headers: job.headers })),
    [own, own, { id, key: null, headers }],
  );
});

test('advanceTime ends a backoff', async (t) => {
  await cluster.createQueue('patient', { backoff: '10m', maxBackoff: '1h' });
  const jobs = work(t, 'patient', ({ attempt }) => assert.equal(attempt, 2));
  const queue = open(t, 'patient');
  const id = await queue.add(1);
  await cluster.waitFor('the backoff', async () => (await queue.getJob(id))?.state === 'backoff');
  cluster.advanceTime('11m');
  await cluster.waitForQueue('patient');
  assert.equal(jobs.length, 2);
});

test('a repeating job is listed, runs once for each occurrence with an id of its own, and can be cancelled', async (t) => {
  await cluster.createQueue('repeated', { partitions: 2 });
  const queue = open(t, 'repeated');
  const jobs = work(t, 'repeated');
  await queue.repeat('report', 'daily', { cron: '0 9 * * *', timeZone: 'Asia/Tokyo', key: 'k', headers: { trace: 'x' } });
  await queue.repeat('sweep', 'rare', { every: '1000d' });
  await assert.rejects(queue.repeat('bad', 1, { cron: '61 * * * *' }), /cron/);
  await assert.rejects(queue.repeat('bad', 1, { cron: '0 9 * * *', timeZone: 'Mars/Base' }), /Mars\/Base/);
  const [report = assert.fail(), sweep] = await queue.repeating();
  assert.deepEqual(
    { ...report, next: report.next.getUTCHours() },
    { id: 'report', next: 0, cron: '0 9 * * *', timeZone: 'Asia/Tokyo' },
  );
  assert.deepEqual({ ...sweep, next: null }, { id: 'sweep', next: null, every: 86_400_000_000 });
  await queue.add('once', { jobId: 'sweep', delay: '1000d' });
  const { delayed, repeating } = await queue.counts();
  assert.deepEqual([delayed, repeating], [1, 2]);
  for (let days = 0; days < 2; days++) {
    cluster.advanceTime('1d');
    await cluster.waitForQueue('repeated');
  }
  await queue.cancel('report');
  cluster.advanceTime('1d');
  await cluster.waitForQueue('repeated');
  assert.deepEqual(
    jobs.map(({ id, key, headers }) => [id, key, headers]),
    [0, 1].map((days) => [`report:${report.next.getTime() + days * 86_400_000}`, 'k', { trace: 'x' }]),
  );
  assert.equal((await queue.repeating()).length, 1);
});

test('a jobId needs only WRITE, hidden counts are null, and a client without TLS or SASL gets a hint', async (t) => {
  const secured = await startCluster({ secure: true, config: { 'authorizer.class.name': 'StandardAuthorizer' } });
  const { ca, mechanism } = secured.login ?? assert.fail();
  const tls = { ca };
  const queue = open(t, 'guarded', secured, { tls, sasl: { mechanism, username: 'writer', password: 'secret' } });
  t.after(() => secured.stop());
  await secured.createQueue('guarded');
  const client = await secured.client();
  await setPassword(client, 'writer', { password: 'secret', mechanisms: [mechanism], iterations: 4_096 });
  const acl = { patternType: 'LITERAL', principal: 'User:writer', host: '*', operation: 'WRITE', permission: 'ALLOW' } as const;
  await createAcls(client, [{ ...acl, operation: 'DESCRIBE', resourceType: 'TOPIC', resourceName: 'guarded' }]);
  await secured.waitFor('the missing ACL to be named', () =>
    queue.add(0).then(
      () => false,
      (error: unknown) => /write to topic "guarded"; the user needs WRITE/.test(String(error)),
    ),
  );
  await createAcls(client, [{ ...acl, resourceType: 'TOPIC', resourceName: 'guarded' }]);
  await secured.waitFor('the ACL', async () => (await queue.add(1, { jobId: 'a' })) === 'a');
  await queue.add(2, { jobId: 'a' });
  assert.deepEqual(await secured.values('guarded'), ['1']);
  assert.deepEqual(new Set(Object.values(await queue.counts())), new Set([null]));
  await assert.rejects(open(t, 'guarded', secured).add(1), /TLS/);
  await assert.rejects(open(t, 'guarded', secured, { tls }).add(1), /may require SASL/);
});
