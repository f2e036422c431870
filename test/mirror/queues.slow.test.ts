/** Tests that a mirrored queue keeps its settings and its jobs after its promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterConfigs,
  createAcls,
  createQueue,
  DeadLetterTopic,
  deleteTopics,
  describeConfigs,
  describeMirrors,
  listOffsets,
  parseQueueOptions,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { queueRevisionKey } from '@jackdaw/protocol';
import { Queue, Worker } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';
import { migration, setConfigs, untilCaughtUp } from './commands.ts';
import { mirror, promote } from './two-clusters.ts';

test('a mirrored queue keeps its jobs after the promotion', async (t) => {
  const source = await startCluster();
  const target = await startCluster({ config: { 'log.retention.check.interval.ms': 100 } });
  t.after(() => Promise.all([source.stop(), target.stop()]));
  const [from, to] = [await source.client(), await target.client()];
  await createQueue(from, 'mail', parseQueueOptions({ partitions: 1, attempts: 3 }));
  await source.createTopic('events', { partitions: 1, configs: { 'jackdaw.dedup.window.ms': '1' } });
  const topics = ['mail', 'events'];
  for (const topic of topics) await source.produce(topic, [{ value: '1' }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: topics.join() });
  await untilCaughtUp(to, topics.length);
  for (const topic of topics) {
    await promote(to, topic, 'promoting');
    await setConfigs(to, 'topic', topic, { 'retention.ms': '1' });
  }
  const startOf = async (topic: string) => (await listOffsets(to, [{ topic, partition: 0, at: 'earliest' }]))[0]?.offset ?? 0;
  await retryUntil('retention', async () => (await startOf('events')) > 0);
  assert.equal(await startOf('mail'), 0);
  const resources = topics.map((name) => ({ type: 'topic', name }) as const);
  const marks = await describeConfigs(to, resources, { keys: ['jackdaw.queue.role'] });
  assert.deepEqual(
    marks.map(({ entries }) => entries[0]?.value ?? null),
    ['jobs', null],
  );
  const { resources: parts } = await createQueue(to, 'mail', parseQueueOptions({ attempts: 3 }), { isDryRun: true });
  assert.equal(parts.find(({ type }) => type === 'group')?.exists, true);
});

const mailTopics = ['mail', 'mail.schedule', 'dlq.mail', 'dlq.mail.redrive'];

test('a promoted queue that never had a worker has its settings, runs its jobs and keeps the failed ones', async (t) => {
  const { source, target, to, expect, untilComplete } = await migration(t);
  const old = new Queue('mail', { brokers: source.bootstrapServers });
  const queue = new Queue('mail', { brokers: target.bootstrapServers });
  t.after(() => Promise.all([old.close(), queue.close()]));
  await old.create({ partitions: 1, attempts: 3, ordered: true });
  await old.add(1, { jobId: 'waiting' });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, mailTopics.length);
  await old.update({ attempts: 1 });
  await untilComplete();
  await expect('promote old -y', 0);
  await queue.create({ attempts: 1, ordered: true });
  assert.equal((await queue.counts()).dead, 0);
  const worker = new Worker('mail', () => assert.fail(), { brokers: target.bootstrapServers, onError: () => undefined });
  t.after(() => worker.close());
  await retryUntil('a dead job', async () => (await queue.getJob('waiting'))?.state === 'dead');
  await worker.close();
  assert.equal((await queue.counts()).dead, 1);
});

test("a copied queue has its source's revision, even a lower one, so a restart keeps an operator's change", async (t) => {
  const { source, target, to, expect, untilComplete } = await migration(t);
  const old = new Queue('mail', { brokers: source.bootstrapServers });
  const queue = new Queue('mail', { brokers: target.bootstrapServers });
  t.after(() => Promise.all([old.close(), queue.close()]));
  t.mock.method(process, 'emitWarning', () => undefined);
  const declaration = { revision: 1, partitions: 1, attempts: 3 };
  await old.declare(declaration);
  await old.update({ attempts: 9 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, mailTopics.length);
  // The copy is now ahead, as if the source's revision had been deleted and declared again between two syncs.
  await setConfigs(to, 'group', 'mail', { [queueRevisionKey]: '5' });
  await retryUntil("the source's revision", async () => {
    const [group] = await describeConfigs(to, [{ type: 'group', name: 'mail' }], { keys: [queueRevisionKey] });
    return group?.entries[0]?.value === '1';
  });
  await untilComplete();
  await expect('promote old -y', 0);
  const kept = { option: 'attempts', actual: '9', declared: '3', reason: 'already-applied' };
  assert.deepEqual(await queue.declare(declaration), [kept]);
});

test('a queue whose settings the target rejects reports that, and loses no jobs in a forced promotion', async (t) => {
  const { source, from, to, expect } = await migration(t, { config: { 'group.share.max.delivery.count.limit': 20 } });
  await createQueue(from, 'mail', parseQueueOptions({ attempts: 20 }));
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, mailTopics.length);
  await retryUntil('a problem', async () =>
    JSON.stringify(await describeMirrors(to, { mirror: 'old' })).includes('cannot copy the configs of the group of queue mail'),
  );
  await expect('promote old --timeout 2s', 1, /^group-config: cannot copy the configs of the group of queue mail/m);
  await expect('promote old --now -y', 0);
  const { resources } = await createQueue(to, 'mail', parseQueueOptions({}));
  assert.ok(resources.every(({ exists }) => exists));
});

test('redriven and discarded jobs stay handled after two promotions, but not in a new dead-letter topic', async (t) => {
  const { source, target, to, expect } = await migration(t);
  const third = await startCluster();
  const old = new Queue('mail', { brokers: source.bootstrapServers });
  const second = new Queue('mail', { brokers: target.bootstrapServers });
  const last = new Queue('mail', { brokers: third.bootstrapServers });
  t.after(() => Promise.all([old.close(), second.close(), last.close()]).then(() => third.stop()));
  const runAll = async (queue: Queue, brokers: string, handler: () => void): Promise<void> => {
    const worker = new Worker('mail', handler, { brokers, onError: () => undefined });
    t.after(() => worker.close());
    await retryUntil('an empty queue', async () => {
      const { waiting, inFlight } = await queue.counts();
      return waiting === 0 && inFlight === 0;
    });
    await worker.close();
  };
  const expectDead = async (queue: Queue, id: string): Promise<void> => {
    await retryUntil('a dead job', async () => (await queue.getJob(id))?.state === 'dead');
    assert.deepEqual(
      (await queue.getJobs({ state: 'dead' })).map((job) => job.id),
      [id],
    );
    assert.equal((await queue.counts()).dead, 1);
  };
  await old.create({ partitions: 1, attempts: 1 });
  for (const jobId of ['redriven', 'discarded', 'dead']) await old.add(1, { jobId });
  await runAll(old, source.bootstrapServers, () => assert.fail());
  await retryUntil('three dead jobs', async () => (await old.counts()).dead === 3);
  assert.deepEqual([await old.retry('redriven'), await old.remove('discarded')], [true, true]);
  await runAll(old, source.bootstrapServers, () => undefined);

  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, mailTopics.length);
  await expect('promote old -y', 0);
  await expectDead(second, 'dead');
  assert.deepEqual([await second.retry('redriven'), await second.retry('discarded')], [false, false]);

  const admin = await third.client();
  await mirror(admin, { 'bootstrap.servers': target.bootstrapServers });
  await untilCaughtUp(admin, mailTopics.length);
  for (const topic of mailTopics) await promote(admin, topic, 'finishing');
  await expectDead(last, 'dead');
  assert.equal(await last.remove('dead'), true);
  assert.equal((await last.counts()).dead, 0);

  await alterConfigs(to, { type: 'topic', name: 'dlq.mail' }, [{ key: 'jackdaw.protected', operation: 'set', value: 'false' }]);
  assert.ifError((await deleteTopics(to, ['dlq.mail']))[0]?.error);
  await second.create();
  await second.add(1, { jobId: 'new' });
  await runAll(second, target.bootstrapServers, () => assert.fail());
  await expectDead(second, 'new');
});

test('a user who may only read a promoted dead-letter topic gets the same count', async (t) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': true };
  const { source, from, to } = await migration(t, {}, { config });
  await createQueue(from, 'mail', parseQueueOptions({}));
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, mailTopics.length);
  await promote(to, 'dlq.mail', 'promoting');
  const acl = { resourceType: 'TOPIC', resourceName: 'dlq.mail', patternType: 'LITERAL', host: '*' } as const;
  await createAcls(to, [{ ...acl, principal: 'User:ANONYMOUS', operation: 'READ', permission: 'ALLOW' }]);
  const isDenied = async (keys: string[]) =>
    (await describeConfigs(to, [{ type: 'topic', name: 'dlq.mail' }], { keys }))[0]?.error !== undefined;
  await retryUntil('the ACL', () => isDenied(['jackdaw.promoted.from', 'retention.ms']));
  assert.equal((await DeadLetterTopic.open(to, 'dlq.mail', { maxBatchBytes: 1 << 20 })).count, 0);
});

test('a queue that is selected and promoted by its name moves with its other topics and its group', async (t) => {
  const { source, target, to, expect, untilComplete } = await migration(t);
  const old = new Queue('mail', { brokers: source.bootstrapServers });
  const queue = new Queue('mail', { brokers: target.bootstrapServers });
  t.after(() => Promise.all([old.close(), queue.close()]));
  await source.createTopic('unrelated');
  await old.create({ partitions: 1 });
  for (const jobId of ['removed', 'waiting']) await old.add(1, { jobId });
  await old.add(1, { jobId: 'delayed', delay: '1h' });
  assert.ok(await old.remove('removed'));
  await expect(`create old --source ${source.bootstrapServers} --topic mail --group other`, 0, /including .*mail\.schedule/);
  await setConfigs(to, 'mirror', 'old', { 'promotion.idle.ms': '0', 'refresh.interval.ms': '200' });
  await untilComplete();
  await expect('promote old mail', 0, ...mailTopics.map((topic) => new RegExp(`^${topic} +open to clients`, 'm')));
  assert.deepEqual((await queue.getJobs()).map(({ id }) => id).sort(), ['delayed', 'waiting']);
});

test('a queue without its other topics or its group is not promoted', async (t) => {
  const { source, from, to, expect, findings } = await migration(t);
  await createQueue(from, 'mail', parseQueueOptions({}));
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: 'mail', 'groups.exclude': 'mail' });
  await retryUntil('the problems', async () => (await findings()).some(({ code }) => code === 'companions'));
  await untilCaughtUp(to, 1);
  await expect(
    'promote old',
    1,
    /^companions: topic mail belongs with mail\.schedule, dlq\.mail, which the mirror does not select/m,
    /^job-states: .* because its group is excluded/m,
  );
  await expect('promote old --accept companions,job-states', 0, /mail +open to clients/);
});

test('thousands of jobs that finished behind an unfinished one do not run again', async (t) => {
  const { source, target, to, expect, untilComplete } = await migration(t);
  const old = new Queue<number>('mail', { brokers: source.bootstrapServers });
  const queue = new Queue<number>('mail', { brokers: target.bootstrapServers });
  t.after(() => Promise.all([old.close(), queue.close()]));
  await old.create({ partitions: 1, backoff: '1h', maxBackoff: '1h' });
  // Every other job fails, so the states need more than one request to read, and more than one to write.
  const count = 5_000;
  await Promise.all(Array.from({ length: count }, (_, i) => old.add(i)));
  let runs = 0;
  const failEven = ({ data }: { data: number }): void => {
    runs++;
    if (data % 2 === 0) throw new Error('later');
  };
  const first = new Worker('mail', failEven, { brokers: source.bootstrapServers, concurrency: 100, onError: () => undefined });
  t.after(() => first.close());
  await retryUntil('every first attempt', () => Promise.resolve(runs >= count));
  await first.close();
  const counts = await old.counts();
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  // This makes the partition's leader load the state before the mirror has completed it.
  await queue.getJobs({ limit: 1 });
  await expect('promote old', 0);

  await queue.add(-1);
  const ran: number[] = [];
  const second = new Worker<number>('mail', ({ data }) => void ran.push(data), { brokers: target.bootstrapServers });
  t.after(() => second.close());
  await retryUntil('the new job', () => Promise.resolve(ran.includes(-1)));
  await second.close();
  assert.deepEqual(ran, [-1]);
  await retryUntil('the same counts', async () => (await queue.counts()).waiting === counts.waiting);
});
