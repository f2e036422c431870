/** Tests the gateway's queue routes on three brokers. Receipts go to other brokers than the one that delivered the job. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, test } from 'node:test';
import { alterConfigs, describeShareGroup, fetchShareOffsets, Producer } from '@jackdaw/client';
import { Queue, type CreateOptions } from '@jackdaw/queue';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, jsonRecords, plainJson, type Reply } from './http-client.ts';

interface ReceivedJob {
  readonly id: string;
  readonly receipt: string;
  readonly attempt: number;
  readonly lock_ms: number;
  readonly timeout_ms?: number;
  readonly partition: number;
  readonly key: unknown;
  readonly value: unknown;
  readonly value_error?: string;
  readonly headers: Readonly<Record<string, unknown>>;
}

let cluster: TestCluster;
const queues: Queue[] = [];

before(async () => {
  const config = { 'schema.registry.port': 0, 'group.share.min.record.lock.duration.ms': 1_000, 'group.share.max.size': 3 };
  cluster = await startCluster({ brokers: 3, config });
});
after(async () => {
  await Promise.all(queues.map((queue) => queue.close()));
  await cluster.stop();
});

async function createQueue(name: string, options: CreateOptions = {}): Promise<Queue> {
  const queue = new Queue(name, { brokers: cluster.bootstrapServers });
  queues.push(queue);
  await queue.create({ partitions: 1, backoff: '1h', maxBackoff: '1h', ...options });
  await cluster.waitForIsr(name, 3);
  return queue;
}

function post(brokerId: number, path: string, body: object = {}): Promise<Reply> {
  return HttpClient.of(cluster, brokerId).request('POST', `/queues/${path}`, { body: JSON.stringify(body), type: plainJson });
}

async function receive(brokerId: number, queue: string, query = ''): Promise<ReceivedJob[]> {
  const { status, text, json } = await post(brokerId, `${queue}/receive${query}`);
  assert.equal(status, 200, text);
  return (json as { jobs: ReceivedJob[] }).jobs;
}

async function receiveOne(brokerId: number, queue: string, query = ''): Promise<ReceivedJob> {
  const [job, ...others] = await receive(brokerId, queue, query);
  assert.ok(job !== undefined && others.length === 0, 'one job arrives');
  return job;
}

async function statusOf(brokerId: number, path: string, { receipt }: ReceivedJob, more: object = {}): Promise<number> {
  return (await post(brokerId, path, { receipt, ...more })).status;
}

async function drained(queue: string): Promise<void> {
  await cluster.waitFor('a lag of 0', async () => {
    const offsets = await fetchShareOffsets(await cluster.client(), queue);
    return offsets.length > 0 && offsets.every(({ lag }) => lag === 0);
  });
}

async function joined(queue: string, members: number): Promise<void> {
  await cluster.waitFor(
    'the members',
    async () => (await describeShareGroup(await cluster.client(), queue))?.members.length === members,
  );
}

async function deadLetterErrors(queue: string, count: number): Promise<string[]> {
  await cluster.waitFor('the dead letters', async () => (await cluster.messages(`dlq.${queue}`)).length >= count);
  return (await cluster.messages(`dlq.${queue}`)).map(({ headers }) =>
    Buffer.from(headers.find(({ key }) => key === '__dlq.jackdaw.error')?.value ?? []).toString(),
  );
}

test('a job is received on one broker, and extended and acknowledged on the others, also repeatedly', async () => {
  const queue = await createQueue('mails');
  const id = await queue.add({ to: 'anna' }, { key: 'k', headers: { trace: 'é' } });
  const job = await receiveOne(1, 'mails');
  assert.deepEqual(
    [job.id, job.key, job.value, job.headers['trace'], job.attempt, job.lock_ms],
    [id, 'k', { to: 'anna' }, 'é', 1, 30_000],
  );
  assert.deepEqual(await receive(1, 'mails', '?timeout=0'), []);
  assert.deepEqual((await post(2, 'mails/extend', { receipt: job.receipt })).json, { lock_ms: 30_000 });
  for (const brokerId of [3, 2]) assert.equal(await statusOf(brokerId, 'mails/acknowledge', job), 204);
  await drained('mails');
  assert.equal(await statusOf(1, 'mails/extend', job), 409);
});

test("a release uses the given delay or the job's own backoff and attempts, and the dead letter has the last error", async () => {
  const queue = await createQueue('retries');
  await queue.add('own', { attempts: 2, backoff: 1 });
  assert.equal(await statusOf(2, 'retries/release', await receiveOne(1, 'retries'), { error: 'first' }), 204);
  const second = await receiveOne(1, 'retries');
  assert.equal(second.attempt, 2);
  assert.equal(await statusOf(3, 'retries/release', second, { error: 'second' }), 204);
  assert.deepEqual(await deadLetterErrors('retries', 1), ['second']);

  await queue.add('plain');
  assert.equal(await statusOf(2, 'retries/release', await receiveOne(1, 'retries'), { delay_ms: 0 }), 204);
  const again = await receiveOne(1, 'retries');
  for (const brokerId of [2, 3]) assert.equal(await statusOf(brokerId, 'retries/release', again), 204);
  assert.deepEqual(await receive(1, 'retries', '?timeout=0'), [], "the queue's backoff applies");
  assert.equal(await statusOf(2, 'retries/acknowledge', again), 409);
});

test('a job that is added over HTTP is stored as the library stores it, and shares its ids', async () => {
  const queue = await createQueue('added', { partitions: 6, ordered: true });
  const options = {
    key: 'é',
    attempts: 7,
    backoff: '1s',
    maxBackoff: 5_000,
    timeout: '1m',
    headers: { trace: 't'.repeat(60_000) },
  };
  const add = async (body: object) => (await post(2, 'added/add', { data: { n: 1 }, ...options, ...body })).json;
  await queue.add({ n: 1 }, { ...options, jobId: 'id-1' });
  for (const jobId of ['id-1', 'id-2', 'id-2']) assert.deepEqual(await add({ jobId, delay: null }), { id: jobId });
  await queue.add('duplicate', { key: 'é', jobId: 'id-2' });
  const stored = (await cluster.messages('added')).map(({ partition, key, value, headers }) =>
    [String(partition), key, value, ...headers.flatMap((header) => [header.key, header.value])].map((part) =>
      Buffer.from(part ?? '')
        .toString()
        .replace(/^id-\d/, 'id'),
    ),
  );
  assert.deepEqual(stored, [stored[0], stored[0]]);

  await add({ jobId: 'later', delay: '1h' });
  assert.equal((await queue.counts()).delayed, 1);
  await queue.cancel('later');
  assert.equal((await queue.counts()).delayed, 0);

  const values = ['null', '12345678901234567890', `"${'x'.repeat(1_000_000)}"`];
  for (const value of values) {
    await HttpClient.of(cluster).request('POST', '/queues/added/add', {
      body: `{"key": "é", "data": ${value}}`,
      type: plainJson,
    });
  }
  assert.deepEqual((await cluster.values('added')).slice(2), values);
});

test('postponing uses no attempt, also if the request is repeated', async () => {
  const queue = await createQueue('postponed');
  await queue.add(1, { attempts: 1 });
  for (const delayMs of [0, 1, 0, 3_600_000]) {
    const job = await receiveOne(1, 'postponed');
    assert.equal(job.attempt, 1);
    for (const brokerId of [2, 3]) assert.equal(await statusOf(brokerId, 'postponed/postpone', job, { delay_ms: delayMs }), 204);
  }
  assert.deepEqual(await receive(1, 'postponed', '?timeout=0'), []);
  assert.equal((await queue.counts()).waiting, 1);
});

test('lock_ms sets the duration of one lock', async () => {
  const queue = await createQueue('held', { lockDuration: '1s' });
  for (const data of ['long', 'short']) await queue.add(data);
  const [long, short] = [await receiveOne(1, 'held', '?lock_ms=600000'), await receiveOne(1, 'held')];
  assert.deepEqual([long.lock_ms, short.lock_ms], [600_000, 1_000]);
  assert.equal((await receiveOne(2, 'held', '?lock_ms=600000')).value, 'short');
  assert.deepEqual((await post(3, 'held/extend?lock_ms=1', { receipt: long.receipt })).json, { lock_ms: 1 });
  assert.equal((await receiveOne(2, 'held')).value, 'long');
});

test('a job cannot be extended beyond its timeout', async () => {
  const queue = await createQueue('timed');
  for (const timeout of ['1h', 1]) await queue.add(1, { timeout });
  const [long, short] = [await receiveOne(1, 'timed', '?lock_ms=30000'), await receiveOne(1, 'timed')];
  assert.deepEqual([long.timeout_ms, await statusOf(2, 'timed/extend', long)], [3_600_000, 200]);
  await cluster.waitFor('the timeout', async () => (await statusOf(2, 'timed/extend', short)) === 409);
  assert.equal(await statusOf(2, 'timed/release', short), 204);
});

test('a receipt whose job has been delivered again is answered with 409', async () => {
  const queue = await createQueue('slow', { lockDuration: '1s' });
  await queue.add(1);
  const first = await receiveOne(1, 'slow');
  const lock = { key: 'share.record.lock.duration.ms', operation: 'set', value: '60000' } as const;
  await alterConfigs(await cluster.client(), { type: 'group', name: 'slow' }, [lock]);
  const second = await receiveOne(2, 'slow');
  assert.equal(second.attempt, 2);
  for (const verb of ['acknowledge', 'release', 'reject', 'extend']) {
    const { status, text } = await post(3, `slow/${verb}`, { receipt: first.receipt });
    assert.equal(status, 409);
    assert.match(text, /40910.*no longer holds the job at offset 0 of slow-0/);
  }
  assert.equal(await statusOf(3, 'slow/acknowledge', second), 204);
});

test('values that are not JSON or too large arrive with an error, and can be rejected', async () => {
  await createQueue('mixed');
  const client = await cluster.client();
  const producer = new Producer(client, { compression: 'gzip', maxRequestSizeBytes: 8_000_000 });
  for (const value of ['{', Uint8Array.of(0xff), null]) await producer.send({ topic: 'mixed', value });
  await producer.send({ topic: 'mixed', value: '1', headers: Array.from({ length: 10_001 }, () => ({ key: 'h', value: null })) });
  // A batch of this size is decompressed in a worker thread.
  await producer.send({ topic: 'mixed', value: `${' '.repeat(1_500_000)}12345678901234567890` });
  await producer.close();
  const jobs: ReceivedJob[] = [];
  let text = '';
  while (jobs.length < 5) {
    const reply = await post(1, 'mixed/receive?max_jobs=10');
    jobs.push(...(reply.json as { jobs: ReceivedJob[] }).jobs);
    text = reply.text;
  }
  assert.deepEqual(
    jobs.slice(0, 4).map(({ value, value_error: error }) => [value, /not JSON|more than/.exec(error ?? '')?.[0]]),
    [
      ['{', 'not JSON'],
      [{ base64: '/w==' }, 'not JSON'],
      [null, undefined],
      ['', 'more than'],
    ],
  );
  assert.match(text, /"value":12345678901234567890}/);
  for (const job of jobs.slice(0, 2)) assert.equal(await statusOf(2, 'mixed/reject', job, { error: 'unreadable' }), 204);
  assert.deepEqual(await deadLetterErrors('mixed', 2), ['unreadable', 'unreadable']);
});

test('200 long polls get one job each through a group of three members, and so do the largest receives', async () => {
  const queue = await createQueue('busy', { partitions: 6 });
  const polls = Array.from({ length: 200 }, (_, i) => receiveOne(1 + (i % 3), 'busy', '?timeout=60000'));
  await joined('busy', 3);
  await Promise.all(polls.map((_, i) => queue.add(i, { key: String(i) })));
  const jobs = await Promise.all(polls);
  assert.equal(new Set(jobs.map(({ value }) => value)).size, 200);
  const statuses = await Promise.all(jobs.map((job, i) => statusOf(1 + ((i + 1) % 3), 'busy/acknowledge', job)));
  assert.deepEqual([...new Set(statuses)], [204]);
  await drained('busy');
  // These fit in the leader's smallest read.
  await cluster.produce(
    'busy',
    Array.from({ length: 600 }, () => ({ value: '1', partition: 0 })),
  );
  assert.equal((await receive(1, 'busy', '?max_jobs=500')).length, 500);
});

test('a single worker gets jobs from every partition while all have a backlog', async () => {
  await createQueue('spread', { partitions: 6 });
  await cluster.produce(
    'spread',
    Array.from({ length: 1_200 }, (_, i) => ({ value: '1', partition: i % 6 })),
  );
  const partitions = new Set<number>();
  for (let i = 0; i < 190 && partitions.size < 6; i++) partitions.add((await receiveOne(1, 'spread')).partition);
  assert.equal(partitions.size, 6);
});

test('a client that hangs up during its poll uses no attempt', async () => {
  const queue = await createQueue('abandoned');
  const port = cluster.broker(1).broker?.registryPort;
  const poll = request({
    host: '127.0.0.1',
    port,
    method: 'POST',
    path: '/queues/abandoned/receive?timeout=60000',
    agent: false,
  });
  poll.on('error', () => undefined).end();
  await joined('abandoned', 1);
  poll.destroy();
  assert.deepEqual(await receive(1, 'abandoned', '?timeout=0'), []);
  await queue.add(1);
  assert.equal((await receiveOne(2, 'abandoned')).attempt, 1);
});

test('a job whose id is a duplicate is refused without failing the jobs in the same batch', async () => {
  await createQueue('once');
  const path = `/v3/clusters/${cluster.broker(1).broker?.clusterId}/topics/once/records`;
  const add = async (...ids: readonly string[]): Promise<string[]> => {
    const records = ids.map((id) => ({
      value: { type: 'JSON', data: id },
      headers: [{ name: 'jackdaw-dedup-id', value: btoa(id) }],
    }));
    const body = records.map((record) => JSON.stringify(record)).join('');
    return (await HttpClient.of(cluster).request('POST', path, { body, type: plainJson })).text.trim().split('\n');
  };
  await add('a');
  const results = await add('b', 'a', 'c');
  assert.match(results[1] ?? '', /"error_code":400.*duplicate jackdaw-dedup-id/);
  assert.deepEqual(await cluster.values('once'), ['"a"', '"b"', '"c"']);
});

test('malformed queue requests are rejected with their reason', async () => {
  await createQueue('strict');
  await createQueue('other');
  const added = await HttpClient.of(cluster).request('POST', '/topics/strict', {
    body: '{"records":[{"value":1}]}',
    type: jsonRecords,
  });
  assert.equal(added.status, 200);
  const { receipt } = await receiveOne(1, 'strict');
  const cases: readonly [path: string, body: object, status: number, message: RegExp][] = [
    ['none/add', { data: 1 }, 404, /none/],
    ['dlq.strict/add', { data: 1, delay: 5 }, 400, /jackdaw queue create/],
    ['strict/add', {}, 400, /data is missing/],
    ['strict/add?delay=5', { data: 1 }, 400, /send it in the body/],
    ['strict/add', { data: 1, delay_ms: 5 }, 400, /the fields are data, jobId, delay/],
    ['strict/add', { data: 1, key: 7 }, 400, /key must be a string, not 7/],
    ['strict/add', { data: 1, headers: { 'deliver-to': 'other' } }, 400, /reserved/],
    ['strict/add', { data: 1, key: 'k'.repeat(70_000) }, 413, /the limit is 65536/],
    ['strict/add', { data: 'x'.repeat(1_500_000) }, 413, /max.message.bytes/],
    ['none/receive', {}, 404, /none/],
    ['strict/receive?max_jobs=501', {}, 400, /from 1 to 500/],
    ['strict/receive?maxJobs=2', {}, 400, /did you mean max_jobs/],
    ['strict/receive', { timeout: 5 }, 400, /query parameters are timeout/],
    ['strict/extend?lock_ms=soon', { receipt }, 400, /lock_ms/],
    ['strict/postpone', { receipt }, 400, /delay_ms is missing/],
    ['strict/acknowledge', {}, 400, /receipt is missing/],
    ['strict/acknowledge', { receipt: receipt.slice(0, 30) }, 400, /malformed/],
    ['strict/acknowledge', { receipt: receipt.replace(/1\.\.$/, '99999..') }, 400, /malformed/],
    ['other/acknowledge', { receipt }, 400, /not from the queue other/],
    ['strict/release', { receipt, delay_ms: -1 }, 400, /delay_ms is -1/],
    ['strict/release', { receipt, error: {} }, 400, /error must be a string/],
    ['strict/extend', { receipt, delay_ms: 5 }, 400, /unknown field/],
  ];
  for (const [path, body, status, message] of cases) {
    const reply = await post(1, path, body);
    assert.equal(reply.status, status, `${path}: ${reply.text}`);
    assert.match(reply.text, message);
  }
  assert.equal((await post(1, 'strict/acknowledge', { receipt })).status, 204);
});

test('a receipt outlives the broker that delivered it, and a change of leader', async () => {
  const queue = await createQueue('failover');
  const leader = await cluster.waitForLeader('failover', 0);
  const [first = 0, second = 0] = [1, 2, 3].filter((id) => id !== leader);
  await queue.add('a');
  const a = await receiveOne(first, 'failover');
  await cluster.broker(first).kill();
  await queue.add('b');
  const b = await receiveOne(second, 'failover');
  assert.equal(b.value, 'b', 'the first job is still locked');
  assert.equal(await statusOf(second, 'failover/acknowledge', a), 204);
  await cluster.broker(first).start();
  await cluster.waitForIsr('failover', 3);
  await cluster.waitForIsr('__share_group_state', 3);
  await cluster.broker(leader).kill();
  assert.equal(await statusOf(first, 'failover/extend', b), 200);
  await queue.add('c');
  const c = await receiveOne(second, 'failover');
  assert.equal(c.value, 'c', 'the new leader has given the lock back');
  for (const job of [b, c]) assert.equal(await statusOf(first, 'failover/acknowledge', job), 204);
  await drained('failover');
});
