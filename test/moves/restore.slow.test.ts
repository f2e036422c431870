/** Tests that restoring topics brings back every part that belongs to them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcls, deleteAcls, deleteTopics, listAcls } from '@jackdaw/client';
import { Queue, Worker } from '@jackdaw/queue';
import { BackedUpCluster } from '../backup/backed-up-cluster.ts';
import {
  buildEveryPart,
  describeEveryPart,
  everyPartConfig,
  everyTopic,
  inheritedDefaults,
  ordersAcls,
  queueTopics,
  setConfigs,
  unfinishedJobIds,
} from './every-part.ts';

test('restored topics have every part that they had at the restore point', async (t) => {
  const cluster = await BackedUpCluster.start(t, { brokers: 3, config: everyPartConfig });
  const { jackdaw, client } = cluster;
  const { stopWorker } = await buildEveryPart(jackdaw);
  t.after(stopWorker);
  const before = await describeEveryPart(jackdaw);
  const others = ['dead: dead', 'delayed: delayed', 'repeating: repeating'];
  assert.deepEqual(before.jobStates, [...unfinishedJobIds.map((id) => `${id}: unfinished`), ...others].sort());
  const restore = `restore --from store --key-file key --point ${await cluster.nextPoint()} --topic`;

  await stopWorker();
  // Protection must go first, because it forbids a shorter retention.
  for (const key of Object.keys(inheritedDefaults).sort())
    await setConfigs(client, { type: 'broker', name: '' }, { [key]: null });
  await cluster.expect('queue delete pay --yes', 0);
  const ordinaryTopics = everyTopic.filter((name) => !queueTopics.includes(name));
  for (const { error } of await deleteTopics(client, ordinaryTopics)) assert.ifError(error);
  await setConfigs(
    client,
    { type: 'group', name: 'shipping' },
    { 'share.isolation.level': null, 'errors.deadletterqueue.topic.name': null },
  );
  await deleteAcls(client, [{ resourceType: 'TOPIC' }]);

  await cluster.expect(`${restore} later`, 1, /target-missing: 2 pending record\(s\) of later[^]*--accept target-missing/);
  await cluster.expect(
    `${restore} orders`,
    0,
    /ALLOW rules of orders: User:billing[^]*orders, dlq.orders, orders.retry are restored/,
  );
  for (const topic of ['quotes', 'reminders', 'later', 'pay.schedule']) await cluster.expect(`${restore} ${topic}`, 0);
  const [allowed, denied] = ordersAcls;
  assert.ok(allowed !== undefined);
  assert.deepEqual(await listAcls(client), [denied]);
  await createAcls(client, [allowed]);
  assert.deepEqual(await describeEveryPart(jackdaw), before);

  const connection = { brokers: jackdaw.bootstrapServers };
  const ran: string[] = [];
  const worker = new Worker('pay', ({ id }) => void ran.push(id), connection);
  const queue = new Queue('pay', connection);
  t.after(() => Promise.all([worker.close(), queue.close()]));
  const untilIdle = (count: number): Promise<void> =>
    jackdaw.waitFor('the jobs to finish', async () => {
      const { waiting, inFlight } = await queue.counts();
      return ran.length >= count && waiting === 0 && inFlight === 0;
    });
  await untilIdle(unfinishedJobIds.length);
  assert.deepEqual(ran.toSorted(), unfinishedJobIds);
  assert.equal(await queue.addIfNew({}, { jobId: 'waiting' }), false);
  assert.equal(await queue.retry('dead'), true);
  await untilIdle(unfinishedJobIds.length + 1);
  await worker.close();

  jackdaw.advanceTime('121m');
  assert.deepEqual(await jackdaw.values('quotes', { count: 1 }), ['hidden']);
  assert.deepEqual(await jackdaw.values('reminders', { count: 2 }), ['delivered', 'pending']);
  const retried = (await jackdaw.messages('orders', { count: 5 })).find(
    ({ value }) => String(Buffer.from(value ?? [])) === 'failed twice',
  );
  assert.deepEqual(
    retried?.headers.map(({ key, value }) => `${key}=${Buffer.from(value ?? []).toString()}`),
    ['retry-attempt=2'],
  );
  await jackdaw.waitFor('the delayed job', async () => (await queue.getJob('delayed'))?.state === 'waiting');
});
