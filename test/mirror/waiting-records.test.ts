/** Topics whose records wait, in a mirror: nothing is delivered from a copy, and a promotion goes on where the source was. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { alterScheduledRecords, deleteTopics, listScheduledRecords } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { endOf, isCopied, mirror, openAgain, until } from './two-clusters.ts';

async function twoBrokers(context: TestContext) {
  const [source, target] = await Promise.all([startCluster(), startCluster()]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  return { source, target, from: await source.client(), to: await target.client() };
}

const after = (delay: string) => [
  { key: 'deliver-after', value: delay },
  { key: 'deliver-to', value: 'orders' },
];

test('schedules and retries of a mirrored topic start at its promotion, with what the source has left', async (context) => {
  const { source, target, from, to } = await twoBrokers(context);
  await source.createTopic('orders');
  await source.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
  await source.createTopic('retry', { configs: { 'jackdaw.retry.to': 'orders', 'jackdaw.retry.delays': '1h' } });
  await source.produce('later', [
    { value: 'delivered there', headers: after('1ms') },
    { value: 'scheduled', headers: after('1h') },
    { value: 'in a year', headers: after('365d') },
  ]);
  await source.produce('retry', ['retried']);
  assert.deepEqual(await source.values('orders', { count: 1 }), ['delivered there']);
  // A schedule and a retry become due, and the source cannot deliver them: it has no target any more.
  await deleteTopics(from, ['orders']);
  const topics = ['later', 'retry'];
  for (const topic of topics) {
    const records = await listScheduledRecords(from, { topic, limit: 1 });
    await alterScheduledRecords(from, { action: 'deliver', topic, records });
  }

  await target.createTopic('orders');
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: topics.join() });
  for (const topic of topics) await until(`the copy of ${topic}`, isCopied(from, to, topic));
  // What is due later comes through a topic of this cluster: the copies have had their time.
  await target.createTopic('own', { configs: { 'jackdaw.schedule.enable': 'true' } });
  await target.produce('own', [{ value: 'own', headers: after('300ms') }]);
  assert.deepEqual(await target.values('orders', { count: 1 }), ['own']);
  assert.deepEqual(await listScheduledRecords(to, { limit: 10 }), []);
  assert.equal(await endOf(to, 'orders'), 1);

  await openAgain(to, 'later', 'finishing');
  assert.deepEqual(await target.values('orders', { count: 2 }), ['own', 'scheduled']);
  await openAgain(to, 'retry', 'finishing');
  assert.deepEqual(await target.values('orders', { count: 3 }), ['own', 'scheduled', 'retried']);
  assert.deepEqual(
    (await listScheduledRecords(to, { limit: 10 })).map(({ topic }) => topic),
    ['later'],
  );
});

test('a mirror refuses a delayed topic by its name, and copies the others', async (context) => {
  const { source, target, from, to } = await twoBrokers(context);
  const configs = { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' };
  await source.createTopic('delayed', { configs });
  await source.createTopic('orders');
  for (const topic of ['delayed', 'orders']) await source.produce(topic, ['one']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await until('the copy of orders', isCopied(from, to, 'orders'));
  await until('the reason', () => Promise.resolve(target.logs().includes('topic delayed is not copied')));
  assert.ok(!(await to.fetchMetadata(null)).topics.some(({ name }) => name === 'delayed'));
});
