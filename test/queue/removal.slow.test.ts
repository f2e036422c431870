/** Tests that a removed job never runs, and that its id is free afterwards or the caller gets an error. */
import assert from 'node:assert/strict';
import { after, test, type TestContext } from 'node:test';
import {
  alterScheduledRecords,
  apis,
  createAcls,
  JobAdmin,
  KafkaError,
  listScheduledRecords,
  partitionForKey,
  Producer,
  ScheduleRouter,
  setPassword,
  withSender,
} from '@jackdaw/client';
import { broadcastHeader, ErrorCode } from '@jackdaw/protocol';
import { Queue, Worker, type CreateOptions } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { fastAssignment } from './jobs.ts';
import { runJackdaw } from './run-jackdaw.ts';

const cluster = await startCluster({ config: { 'admin.port': 0, ...fastAssignment } });
after(() => cluster.stop());
const client = await cluster.client();

const idsUpTo = (count: number): string[] => Array.from({ length: count }, (_, i) => `job-${i}`);

async function setUp(t: TestContext, name: string, options: CreateOptions = {}) {
  const queue = new Queue<string>(name, { brokers: cluster.bootstrapServers });
  t.after(() => queue.close());
  await queue.create({ partitions: 1, idWindow: '1d', ...options });
  return {
    queue,
    admin: new JobAdmin(client, name, { send: (record) => withSender(client, (send) => send(record)) }),
    /** Lets an hour pass, and returns the sorted data of the jobs that run. */
    drain: async (): Promise<string[]> => {
      const ran: string[] = [];
      const worker = new Worker<string>(name, ({ data }) => ran.push(data), {
        brokers: cluster.bootstrapServers,
        concurrency: 50,
      });
      t.after(() => worker.close());
      cluster.advanceTime('61m');
      await cluster.waitForQueue(name);
      return ran.toSorted();
    },
  };
}

/** Returns the PARTITION:OFFSET of the delayed job with this id. */
async function positionOf(queue: string, id: string): Promise<string> {
  const records = await listScheduledRecords(client, { topic: `${queue}.schedule`, limit: 100 });
  const record = records.find(({ deliverId }) => deliverId === id);
  return `${record?.partition}:${record?.offset}`;
}

/** Lets `intercept` send the client's next AlterScheduledRecords request. */
function onNextDrop(t: TestContext, intercept: (send: () => Promise<unknown>) => Promise<unknown>): void {
  const callNode = client.callNode.bind(client);
  const { mock } = t.mock.method(client, 'callNode', (...args: Parameters<typeof callNode>) => {
    if (args[1] !== apis.alterScheduledRecords) return callNode(...args);
    mock.restore();
    return intercept(() => callNode(...args));
  });
}

async function restart(): Promise<void> {
  await cluster.broker(1).kill();
  await cluster.broker(1).start();
}

const lostResponse = new KafkaError(ErrorCode.NOT_LEADER_OR_FOLLOWER);

test('removing the jobs of one batch behind a busy worker frees all their ids', async (t) => {
  const { queue } = await setUp(t, 'batched');
  const release = Promise.withResolvers<null>();
  const ran: string[] = [];
  const worker = new Worker<string>('batched', ({ data }) => (ran.push(data), release.promise), {
    brokers: cluster.bootstrapServers,
  });
  t.after(() => (release.resolve(null), worker.close()));
  await queue.add('slow');
  await cluster.waitFor('the slow job', () => Promise.resolve(ran.length === 1));
  await Promise.all(idsUpTo(4).map((jobId) => queue.add('old', { jobId })));
  for (const [index, jobId] of idsUpTo(4).entries()) {
    assert.equal(await queue.remove(jobId), true);
    assert.equal(await queue.addIfNew(jobId, { jobId, delay: index % 2 }), true);
  }
  release.resolve(null);
  cluster.advanceTime('1s');
  await cluster.waitForQueue('batched');
  assert.deepEqual(ran.toSorted(), [...idsUpTo(4), 'slow']);
});

test('the CLI and the console also remove the waiting duplicate of a delayed job', async (t) => {
  const { queue, drain } = await setUp(t, 'doubled', { partitions: 3 });
  for (const jobId of ['cli', 'console', 'kept']) for (const delay of [0, '1h']) await queue.add(jobId, { jobId, delay });
  assert.equal((await runJackdaw(cluster, 'queue remove doubled cli -y')).code, 0);
  await ApiClient.of(cluster).send('POST', '/queues/doubled/jobs', { action: 'remove', id: 'console' });
  assert.deepEqual(await drain(), ['kept']);
});

for (const ending of ['remove', 'removeDue', 'purge', 'drop'] as const) {
  test(`${ending} of a job that has replaced those of all keys frees its id for each of them`, async (t) => {
    const name = `all-keys-${ending}`;
    const { queue, drain } = await setUp(t, name, { partitions: 3, ordered: true });
    const keys = ['a', 'b', 'c', 'd'];
    for (const key of keys) await queue.add('old', { jobId: 'x', key, delay: '1h' });
    await queue.replace('x', 'replacement', { delay: ending === 'removeDue' ? 1 : '1h' });
    if (ending === 'removeDue') await cluster.waitFor('the due job', async () => (await queue.getJob('x'))?.state === 'waiting');
    if (ending === 'purge') await queue.purge();
    else if (ending === 'drop')
      assert.equal((await runJackdaw(cluster, `schedule drop ${name}.schedule ${await positionOf(name, 'x')} -y`)).code, 0);
    else assert.equal(await queue.remove('x'), true);
    for (const key of keys) assert.equal(await queue.addIfNew(key, { jobId: 'x', key, delay: '1h' }), true, key);
    assert.deepEqual(await drain(), keys);
  });
}

test('dropping or cancelling a delayed job as a scheduled record frees its id', async (t) => {
  const { queue, drain } = await setUp(t, 'records', { partitions: 3 });
  const topic = 'records.schedule';
  const ids = ['cli', 'console', 'empty', 'pinned', 'tombstone'];
  for (const jobId of [...ids, 'kept']) await queue.add('old', { jobId, key: 'ann', delay: '1h' });
  assert.equal((await runJackdaw(cluster, `schedule drop ${topic} ${await positionOf('records', 'cli')} -y`)).code, 0);
  const [partition, offset] = (await positionOf('records', 'console')).split(':').map(Number);
  await ApiClient.of(cluster).send('POST', `/topics/${topic}/waiting`, { action: 'drop', partition, offset });
  await cluster.produce(topic, [{ value: '', headers: [{ key: 'deliver-id', value: 'empty' }] }]);
  const pinned = `-p ${partitionForKey(Buffer.from('pinned'), 3)} -H deliver-id=pinned`;
  for (const args of [pinned, '-H deliver-id=tombstone'])
    assert.equal((await runJackdaw(cluster, `produce ${topic} -k any --tombstone ${args}`)).code, 0);
  for (const jobId of [...ids, 'kept'])
    assert.equal(await queue.addIfNew(jobId, { jobId, key: 'ann', delay: '1h' }), jobId !== 'kept', jobId);
  assert.deepEqual(await drain(), [...ids, 'old'].toSorted());
});

test("in an ordered queue, dropping one key's job leaves the id taken for the other keys", async (t) => {
  const { queue } = await setUp(t, 'one-key', { ordered: true });
  const add = (key: string) => queue.addIfNew(key, { jobId: 'x', key, delay: '1h' });
  await add('ann');
  const position = await positionOf('one-key', 'x');
  await add('bob');
  assert.equal((await runJackdaw(cluster, `schedule drop one-key.schedule ${position} -y`)).code, 0);
  assert.deepEqual([await add('ann'), await add('bob')], [true, false]);
});

test("the cancellations that the gateway sends for a replacement leave the job's id taken", async (t) => {
  const { queue } = await setUp(t, 'routed', { partitions: 3, ordered: true });
  const producer = new Producer(client);
  t.after(() => producer.close());
  const add = (key: string) => queue.addIfNew(key, { jobId: 'x', key, delay: '1h' });
  await add('a');
  const headers = [{ key: 'deliver-id', value: 'x' }, broadcastHeader];
  const partition = partitionForKey(Buffer.from('a'), 3);
  await new ScheduleRouter(client, producer).send({ topic: 'routed.schedule', partition, value: null, headers });
  assert.equal(await add('a'), false);
});

test('a tombstone in a transaction cancels a delayed job, although it cannot free the id', async (t) => {
  const { queue } = await setUp(t, 'in-transaction');
  await queue.add('old', { jobId: 'x', delay: '1h' });
  const args = 'produce in-transaction.schedule -k any --tombstone -H deliver-id=x --transactional-id cancel';
  assert.equal((await runJackdaw(cluster, args)).code, 0);
  await cluster.waitFor('the cancellation', async () => (await queue.getJob('x')) === null);
});

test('a purge removes the jobs that are just coming due, and frees their ids', async (t) => {
  const { queue, admin, drain } = await setUp(t, 'due');
  // The job topic's leader now has to load its ids, so it rejects the first delivery, which stays in flight until its retry.
  await queue.add('old');
  const ids = idsUpTo(20);
  await Promise.all(ids.map((jobId) => queue.add('old', { jobId, delay: '1h' })));
  const records = await listScheduledRecords(client, { topic: 'due.schedule', limit: 15 });
  onNextDrop(t, async (send) => {
    await alterScheduledRecords(client, { action: 'deliver', topic: 'due.schedule', records });
    const query = { topic: 'due.schedule', limit: ids.length };
    await cluster.waitFor('the delivery to begin', async () => (await listScheduledRecords(client, query)).length === 5);
    return await send();
  });
  const { waiting, delayed } = await admin.purge();
  assert.equal(waiting + delayed, ids.length + 1);
  assert.ok(waiting > 1, 'some jobs have come due during the purge');
  await Promise.all(ids.map((jobId) => queue.add(jobId, { jobId, delay: '1h' })));
  assert.deepEqual(await drain(), ids.toSorted());
});

test('a removal and a purge whose response is lost succeed and free the ids, also under a new leader', async (t) => {
  const { queue, admin, drain } = await setUp(t, 'resent');
  const ids = idsUpTo(4);
  for (const jobId of ids) await queue.add('old', { jobId, delay: '1h' });
  onNextDrop(t, (send) => send().then(() => Promise.reject(lostResponse)));
  assert.equal(await admin.alter('remove', 'job-0'), true);
  onNextDrop(t, (send) =>
    send()
      .then(restart)
      .then(() => Promise.reject(lostResponse)),
  );
  assert.equal(await admin.alter('remove', 'job-1'), true);
  onNextDrop(t, (send) => send().then(() => Promise.reject(lostResponse)));
  assert.equal((await admin.purge()).delayed, 2);
  for (const jobId of ids) await queue.add(jobId, { jobId, delay: '1h' });
  assert.deepEqual(await drain(), ids);
});

test('a removal whose request is lost follows a job that has come due meanwhile', async (t) => {
  const { queue, admin, drain } = await setUp(t, 'overtaken');
  await queue.add('old', { jobId: 'a', delay: '1h' });
  onNextDrop(t, async () => {
    await queue.retry('a');
    await cluster.messages('overtaken', { count: 1 });
    throw lostResponse;
  });
  assert.equal(await admin.alter('remove', 'a'), true);
  assert.deepEqual(await drain(), []);
});

test('if a new leader has forgotten a removal, adding the id throws, and a delayed job with it runs', async (t) => {
  const { queue, admin, drain } = await setUp(t, 'forgotten');
  const ids = idsUpTo(2_020);
  await Promise.all(ids.map((jobId) => queue.add('old', { jobId })));
  assert.equal(await admin.alter('remove', 'job-0'), true);
  const { topicId } = await client.topic('forgotten');
  for (let offset = 2; offset < ids.length; offset += 2) {
    const range = { firstOffset: offset, lastOffset: offset, action: 1, validateOnly: false };
    await client.callNode(1, apis.alterShareRecords, { groupId: 'forgotten', topicId, partitionIndex: 0, ...range });
  }
  await restart();
  await assert.rejects(queue.add('new', { jobId: 'job-0' }), /nothing was added.*ran or was removed/);
  assert.equal(await queue.addIfNew('waiting', { jobId: 'job-1' }), false);
  assert.equal(await queue.addIfNew('delayed', { jobId: 'job-2', delay: '1h' }), true);
  assert.equal(await queue.addIfNew('remembered', { jobId: 'job-2018' }), true);
  assert.deepEqual(
    (await drain()).filter((data) => data !== 'old'),
    ['delayed', 'remembered'],
  );
});

test("a redriven delayed job goes to its id's partition, whatever its key", async (t) => {
  const { queue } = await setUp(t, 'redriven', { partitions: 5 });
  const ids = idsUpTo(8);
  const setMaxBytes = async (bytes: number): Promise<void> =>
    assert.equal((await runJackdaw(cluster, `topic config set redriven max.message.bytes=${bytes}`)).code, 0);
  for (const jobId of ids) await queue.add(jobId, { jobId, key: 'ann', delay: '1h' });
  await setMaxBytes(70);
  cluster.advanceTime('61m');
  await cluster.messages('dlq.redriven', { count: ids.length });
  await setMaxBytes(100_000);
  for (const id of ids.slice(0, 4)) assert.equal(await queue.retry(id), true);
  assert.equal((await runJackdaw(cluster, 'queue redrive redriven')).code, 0);
  const stored = await cluster.messages('redriven', { count: ids.length });
  assert.deepEqual(
    stored.map(({ value, partition }) => `${Buffer.from(value ?? []).toString()} ${partition}`).toSorted(),
    ids.map((id) => `"${id}" ${partitionForKey(Buffer.from(id), 5)}`),
  );
});

test('without WRITE on the schedule topic, a removal throws only if it leaves an id taken there', async (t) => {
  const secured = await startCluster({ secure: true, config: { 'authorizer.class.name': 'StandardAuthorizer' } });
  const { ca, mechanism } = secured.login ?? assert.fail();
  const open = (username: string): Queue => {
    const queue = new Queue('mail', {
      brokers: secured.bootstrapServers,
      tls: { ca },
      sasl: { mechanism, username, password: 'secret' },
    });
    t.after(() => queue.close());
    return queue;
  };
  const [owner, reader] = [open('owner'), open('reader')];
  t.after(() => secured.stop());
  await secured.createQueue('mail');
  const admin = await secured.client();
  const common = { patternType: 'LITERAL', resourceName: '*', host: '*', permission: 'ALLOW' } as const;
  for (const [user, operation] of [
    ['owner', 'ALL'],
    ['reader', 'READ'],
  ] as const) {
    await setPassword(admin, user, { password: 'secret', mechanisms: [mechanism], iterations: 4_096 });
    await createAcls(
      admin,
      (['TOPIC', 'GROUP'] as const).map((resourceType) => ({ ...common, resourceType, operation, principal: `User:${user}` })),
    );
  }
  await secured.waitFor('the ACLs', () =>
    reader.getJob('a').then(
      () => true,
      () => false,
    ),
  );
  for (const jobId of ['removed', 'purged']) await owner.add(1, { jobId, delay: 1 });
  await secured.messages('mail', { count: 2 });
  await secured.waitFor('the delivery', async () => (await owner.counts()).delayed === 0);
  await owner.add(1, { jobId: 'direct' });
  assert.equal(await reader.remove('direct'), true);
  await assert.rejects(reader.remove('removed'), /removal has succeeded.*"removed", .*WRITE on mail.schedule/);
  await assert.rejects(reader.purge(), /removal has succeeded.*"purged", .*WRITE on mail.schedule/);
  await owner.cancel('removed');
  assert.equal(await owner.addIfNew(2, { jobId: 'removed', delay: '1h' }), true);
});
