/** Tests what a service relies on: declaring its queue through a deployment, noticing duplicates, and rescheduling a job. */
import assert from 'node:assert/strict';
import { after, test, type TestContext } from 'node:test';
import { alterConfigs, declareQueue, deleteTopics, describeConfigs, findTopic, parseQueueOptions } from '@jackdaw/client';
import { apis, queueRevisionKey } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { Queue, Worker, type DeclareOptions, type QueueDifference, type QueueError } from '../src/index.ts';

const cluster = await startCluster();
const client = await cluster.client();
after(() => cluster.stop());

function open(t: TestContext, name: string): Queue {
  const queue = new Queue(name, { brokers: cluster.bootstrapServers });
  t.after(() => queue.close());
  return queue;
}

function captureWarnings(t: TestContext): () => string[] {
  const { mock } = t.mock.method(process, 'emitWarning', () => undefined);
  return () => mock.calls.map((call) => String(call.arguments[0]));
}

const linesOf = (differences: readonly QueueDifference[]) =>
  differences.map(({ option, actual, declared, reason }) => `${option} ${actual} ${declared} ${reason}`).toSorted();

test('a higher revision changes the queue, and a lower one neither fails nor reverts it', async (t) => {
  const [queue, warnings] = [open(t, 'rolled'), captureWarnings(t)];
  const older = { revision: 1, attempts: 3, retention: '7d' };
  const newer = { attempts: 8, retention: 'forever', idWindow: '1h', rateLimit: { max: 5, per: '1m' } };
  assert.deepEqual(await queue.declare(older), []);
  assert.deepEqual(await queue.declare({ ...newer, revision: 2 }), []);
  assert.deepEqual(linesOf(await queue.declare(older)), ['attempts 8 3 superseded', 'retention forever 7d superseded']);
  // `create` rejects any option that differs.
  await queue.create(newer);
  assert.deepEqual(await queue.declare({ revision: 3, attempts: 3 }), []);
  await queue.create({ ...newer, attempts: 3 });
  assert.deepEqual(warnings(), []);
});

for (const exists of [false, true]) {
  test(`concurrent declarations of ${exists ? 'an existing' : 'a new'} queue end with the highest revision`, async (t) => {
    const name = `raced-${exists}`;
    if (exists) await open(t, name).create({ retention: '1d' });
    const optionsOf = (n: number) => ({ attempts: n + 1, retention: `${n}d`, deadLetterRetention: 'forever' });
    await Promise.all([6, 1, 5, 2, 4, 3, 6, 1].map((revision) => open(t, name).declare({ ...optionsOf(revision), revision })));
    await open(t, name).create(optionsOf(6));
  });
}

test('a declaration overrides a lower revision that is applied between its read and its write', async (t) => {
  const queue = open(t, 'overtaken');
  await queue.declare({ revision: 1, attempts: 3 });
  const callAny = client.callAny.bind(client);
  let lower: Promise<QueueDifference[]> | undefined;
  t.mock.method(client, 'callAny', async (...args: Parameters<typeof callAny>) => {
    if (Object.is(args[0], apis.incrementalAlterConfigs)) await (lower ??= queue.declare({ revision: 2, attempts: 8 }));
    return await callAny(...args);
  });
  await declareQueue(client, 'overtaken', { ...parseQueueOptions({ attempts: 3 }), revision: 3 });
  assert.deepEqual(await lower, []);
  await queue.create({ attempts: 3 });
});

test('a declaration does not shorten a retention that is extended between its read and its write', async (t) => {
  const queue = open(t, 'extended');
  await queue.declare({ revision: 1, retention: '20d' });
  const callAny = client.callAny.bind(client);
  let update: Promise<unknown> | undefined;
  t.mock.method(client, 'callAny', async (...args: Parameters<typeof callAny>) => {
    if (Object.is(args[0], apis.incrementalAlterConfigs)) await (update ??= queue.update({ retention: '90d' }));
    return await callAny(...args);
  });
  const declared = declareQueue(client, 'extended', { ...parseQueueOptions({ retention: '30d' }), revision: 2 });
  await assert.rejects(declared, /cannot change retention from 90d to 30d/);
  await queue.create({ retention: '90d' });
});

test('a new revision with unsafe changes is rejected, changes nothing, and is not used up', async (t) => {
  const queue = open(t, 'guarded');
  const safe = { partitions: 2, ordered: true, idWindow: '1h', uniqueUntilFinished: true, retention: '14d', attempts: 4 };
  await queue.create(safe);
  const unsafe = { partitions: 3, ordered: false, idWindow: '1m', uniqueUntilFinished: false, retention: '1d' };
  await assert.rejects(
    queue.declare({ ...unsafe, deadLetterRetention: '30d', attempts: 2, revision: 1 }),
    (error: QueueError) => {
      assert.equal(error.code, 'QUEUE_CONFLICT');
      assert.deepEqual(/cannot change (.*), so no setting/.exec(error.message)?.[1]?.split(', ').toSorted(), [
        'deadLetterRetention from forever to 30d',
        'idWindow from 1h to 1m',
        'ordered from true to false',
        'partitions from 2 to 3',
        'retention from 14d to 1d',
        'uniqueUntilFinished from true to false',
      ]);
      return true;
    },
  );
  await queue.create({ ...safe, deadLetterRetention: 'forever' });
  assert.deepEqual(await queue.declare({ attempts: 2, revision: 1 }), []);
  await queue.create({ ...safe, attempts: 2 });
});

test('a call that cannot do all of its work rejects', async (t) => {
  await cluster.createTopic('ordinary');
  await assert.rejects(open(t, 'ordinary').pause(), { code: 'UNKNOWN_QUEUE' });
  const queue = open(t, 'incomplete');
  await queue.create();
  assert.ifError((await deleteTopics(client, ['incomplete.schedule']))[0]?.error);
  await cluster.waitFor('the deletion', async () => (await findTopic(client, 'incomplete.schedule')) === null);
  await assert.rejects(queue.update({ idWindow: '1h', attempts: 2 }), /lacks the topic incomplete\.schedule/);
  await queue.create({ idWindow: '10m', attempts: 5 });
  await Promise.all(Array.from({ length: 10_000 }, (_, i) => queue.repeat(`job-${i}`, null, { every: '100d' })));
  assert.equal((await queue.repeating()).length, 10_000);
  await queue.repeat('one more', null, { every: '100d' });
  await assert.rejects(queue.repeating(), /has 10001 repeating jobs, but each partition lists at most 10000/);
});

test("a restart keeps an operator's change, and says to raise the revision", async (t) => {
  const [queue, warnings] = [open(t, 'tuned'), captureWarnings(t)];
  const declaration = { revision: 1, attempts: 3, retention: '7d' };
  await queue.declare(declaration);
  await queue.update({ attempts: 9, retention: '1d' });
  assert.deepEqual(linesOf(await queue.declare(declaration)), [
    'attempts 9 3 already-applied',
    'retention 1d 7d already-applied',
  ]);
  assert.match(warnings().join('\n'), /attempts is 9, not 3.*Raise it/);
});

test('an invalid declaration changes nothing, and does not use up its revision', async (t) => {
  const queue = open(t, 'invalid');
  await assert.rejects(queue.declare({ attempts: 3 } as DeclareOptions), /revision must be a whole number from 1/);
  await queue.declare({ revision: 1 });
  await assert.rejects(queue.declare({ revision: 2, retention: '30d', attempts: 99 }), /must be in the range/);
  await queue.create({ retention: '14d' });
  assert.deepEqual(await queue.declare({ revision: 2, attempts: 9 }), []);
  await cluster.createTopic('compacted', { configs: { 'cleanup.policy': 'compact' } });
  await assert.rejects(open(t, 'compacted').declare({ revision: 1 }), { code: 'QUEUE_CONFLICT' });
});

test('the controller rejects a lower revision with the rest of its change, but lets an operator delete it', async (t) => {
  await open(t, 'fenced').declare({ revision: 5, attempts: 3 });
  const [group, limit] = [{ type: 'group', name: 'fenced' } as const, 'share.delivery.count.limit'];
  const lower = [queueRevisionKey, limit].map((key) => ({ key, value: '4', operation: 'set' }) as const);
  assert.match((await alterConfigs(client, group, lower)).error?.message ?? '', /cannot be lowered from 5 to 4/);
  assert.equal((await describeConfigs(client, [group], { keys: [limit] }))[0]?.entries[0]?.value, '3');
  assert.ifError((await alterConfigs(client, group, [{ key: queueRevisionKey, value: null, operation: 'delete' }])).error);
  assert.ifError((await alterConfigs(client, group, lower)).error);
});

test('addIfNew is true for exactly one call with an id, and true again after the job was removed', async (t) => {
  const [queue, other] = [open(t, 'ids'), open(t, 'ids')];
  await queue.create({ partitions: 3 });
  for (const [i, options] of [{}, { delay: '1h' }, { delay: '1h', key: 'k' }].entries()) {
    const calls = [queue, queue, other, other].map((one) => one.addIfNew(null, { ...options, jobId: `job-${i}` }));
    assert.equal((await Promise.all(calls)).filter(Boolean).length, 1);
  }
  assert.equal(await queue.remove('job-0'), true);
  assert.deepEqual([await queue.addIfNew(null, { jobId: 'job-0' }), await queue.add(null, { jobId: 'job-0' })], [true, 'job-0']);
  await assert.rejects(queue.addIfNew(null, {} as { jobId: string }), /needs a jobId/);
});

test('replace reschedules a delayed job, and a waiting one after its removal', async (t) => {
  const queue = open(t, 'moved');
  await queue.create();
  await queue.add('old', { jobId: 'delayed', delay: '1h' });
  await queue.add('old', { jobId: 'waiting' });
  await queue.replace('delayed', 'new', { delay: 1 });
  assert.equal(await queue.remove('waiting'), true);
  await queue.replace('waiting', 'new', { delay: 0 });
  const ran: string[] = [];
  const worker = new Worker('moved', ({ id, data }) => ran.push(`${id} ${String(data)}`), { brokers: cluster.bootstrapServers });
  t.after(() => worker.close());
  await cluster.waitFor('both jobs', () => Promise.resolve(ran.length >= 2));
  assert.deepEqual([ran.toSorted(), (await queue.counts()).delayed], [['delayed new', 'waiting new'], 0]);
});
