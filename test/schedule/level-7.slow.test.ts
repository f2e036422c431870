/** Tests that what was pending at `jackdaw.version` 7, where keys select the partitions, is handled after the level is raised. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { alterConfigs, describeIds, listScheduledRecords, updateFeatures } from '@jackdaw/client';
import { initialFeaturesFile, initialFeaturesText } from '@jackdaw/broker';
import { makeDirectory } from '@jackdaw/harness';
import { Queue, Worker } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';

const directory = makeDirectory('level-7');
mkdirSync(join(directory, '1'));
writeFileSync(join(directory, '1', initialFeaturesFile), initialFeaturesText(new Map([['jackdaw.version', 7]])));
const cluster = await startCluster({ directory, topics: ['due', 'early'] });
after(() => cluster.stop());
const client = await cluster.client();
const brokers = cluster.bootstrapServers;

const idsOf = (prefix: string): string[] => Array.from({ length: 6 }, (_, i) => `${prefix}-${i}`);

function scheduled(id: string, value: string | null, timing = 'deliver-after') {
  const headers = Object.entries({ 'deliver-id': id, 'deliver-to': 'due', [timing]: '1h' });
  return { value, headers: headers.map(([key, text]) => ({ key, value: text })) };
}

test('at level 7, a topic with records cannot become a retry topic', async () => {
  const changes = Object.entries({ 'jackdaw.retry.to': 'due', 'jackdaw.retry.delays': '1s' }).map(
    ([key, value]) => ({ key, value, operation: 'set' }) as const,
  );
  await cluster.produce('early', ['record']);
  assert.match(
    (await alterConfigs(client, { type: 'topic', name: 'early' }, changes)).error?.message ?? '',
    /already has records/,
  );
  await cluster.createTopic('empty');
  assert.ifError((await alterConfigs(client, { type: 'topic', name: 'empty' }, changes)).error);
});

test('pending jobs and scheduled records run once, and can be cancelled and replaced', async (t) => {
  await cluster.createTopic('later', { partitions: 3, configs: { 'jackdaw.schedule.enable': 'true' } });
  const records = [
    ...[...idsOf('kept'), ...idsOf('cancelled')].map((id) => scheduled(id, id)),
    ...idsOf('repeating').map((id) => scheduled(id, 'old', 'deliver-every')),
  ];
  await cluster.produce(
    'later',
    records.map((record) => ({ ...record, partition: 0 })),
  );
  const queues = [false, true].map((ordered) => ({ ordered, queue: new Queue(`jobs-${ordered}`, { brokers }) }));
  for (const { ordered, queue } of queues) {
    t.after(() => queue.close());
    await queue.create({ partitions: 3, ordered, idWindow: '1d' });
    for (const jobId of ['kept', 'cancelled', 'removed', 'replaced', 'repeated', 'both'].flatMap(idsOf))
      await queue.add('old', { jobId, key: 'ann', delay: '1h' });
    for (const jobId of idsOf('both')) await queue.add('old', { jobId, key: 'ann' });
    await queue.close();
  }

  await updateFeatures(client, [{ name: 'jackdaw.version', level: 8 }]);
  await cluster.waitFor('level 8', async () => (await describeIds(client, 'jobs-false')).jobIdScope === 'queue');

  await cluster.produce(
    'later',
    idsOf('cancelled').map((id) => scheduled(id, null)),
  );
  await cluster.produce(
    'later',
    idsOf('repeating').map((id) => scheduled(id, id, 'deliver-every')),
  );
  assert.equal((await listScheduledRecords(client, { topic: 'later', limit: 100 })).length, 12);
  for (const {
    queue: { name },
  } of queues) {
    const queue = new Queue(name, { brokers });
    t.after(() => queue.close());
    for (const id of idsOf('cancelled')) assert.equal(await queue.cancel(id), true);
    for (const id of idsOf('removed')) assert.equal(await queue.remove(id), true);
    for (const id of idsOf('replaced')) await queue.replace(id, 'new', { key: 'ann', delay: '1h' });
    for (const jobId of idsOf('repeated')) assert.equal(await queue.addIfNew('new', { jobId, key: 'ann', delay: '1h' }), false);
  }
  cluster.advanceTime('61m');
  assert.deepEqual((await cluster.values('due', { count: 12 })).map(String).toSorted(), [
    ...idsOf('kept'),
    ...idsOf('repeating'),
  ]);
  for (const {
    queue: { name },
  } of queues) {
    const ran: string[] = [];
    const worker = new Worker(name, ({ id, data }) => ran.push(`${id} ${String(data)}`), { brokers, concurrency: 10 });
    t.after(() => worker.close());
    await cluster.waitForQueue(name);
    const old = ['both', 'kept', 'repeated'].flatMap(idsOf).map((id) => `${id} old`);
    assert.deepEqual(ran.toSorted(), [...old, ...idsOf('replaced').map((id) => `${id} new`)], name);
  }
});
