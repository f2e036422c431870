/** Tests mirroring from Kafka 1.1, which has neither topic ids nor leader epoch checks, and from an old Jackdaw cluster. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import {
  alterConfigs,
  commitOffsets,
  createTopics,
  deleteTopics,
  describeConfigs,
  describeMirrors,
  fetchOffsets,
  TransactionalProducer,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { verifyMirror } from '@jackdaw/mirror';
import { setConfigs } from './commands.ts';
import { asKafka11, atLevel5, withoutConfigListing } from './older-source.ts';
import { endOf, isCopied, mirror, mirroredPartitions, mirroredTopics, promote, recordsOf, twoClusters } from './two-clusters.ts';

test('records, transactions, configs and groups are mirrored from Kafka 1.1', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1, configs: { 'retention.ms': '86400000' } }]);
  await source.produce('orders', ['one', 'two']);
  const producer = await TransactionalProducer.open(from, { transactionalId: 'orders' });
  for (const value of ['committed', 'aborted']) {
    producer.begin();
    await producer.send({ topic: 'orders', value });
    await (value === 'aborted' ? producer.abort() : producer.commit());
  }
  await producer.close();
  await commitOffsets(from, 'readers', { offsets: [{ topic: 'orders', partition: 0, offset: 2 }] });
  await mirror(to, { 'bootstrap.servers': await asKafka11(context, source.bootstrapServers) });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
  assert.deepEqual(await recordsOf(to, 'orders', 'read_uncommitted'), await recordsOf(from, 'orders', 'read_uncommitted'));
  await promote(to, 'orders', 'finishing');
  const offsets = await fetchOffsets(to, 'readers');
  assert.deepEqual(
    offsets.map(({ topic, offset }) => [topic, offset]),
    [['orders', 2]],
  );
});

test('a topic without an id that was recreated during a pause is detected as different', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['old one']);
  await source.produce('orders', ['old two']);
  await mirror(to, { 'bootstrap.servers': await asKafka11(context, source.bootstrapServers) });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  const before = await recordsOf(to, 'orders');
  const set = (value: string) =>
    alterConfigs(to, { type: 'mirror', name: 'old' }, [{ key: 'mirror.state', value, operation: 'set' }]);
  await set('paused');
  // Wait for the fetches in flight to complete.
  await sleep(600);
  await deleteTopics(from, ['orders']);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  for (const value of ['new one', 'new two', 'new three']) await source.produce('orders', [value]);
  await set('running');
  const problem = async (): Promise<string> => (await mirroredPartitions(to))[0]?.problem ?? '';
  await retryUntil('the reason', async () => /batch at offset 1 differs/.test(await problem()));
  assert.equal(await endOf(to, 'orders'), 2);
  assert.deepEqual(await recordsOf(to, 'orders'), before);
});

test('a mirror copies nothing from a Jackdaw cluster below level 7, and says how to raise the level', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await mirror(to, { 'bootstrap.servers': await atLevel5(context, source.bootstrapServers) });
  const remedy = /has jackdaw\.version 5, .* raise it with `jackdaw cluster features upgrade`/;
  await retryUntil('the reason', async () => remedy.test(JSON.stringify(await describeMirrors(to))));
  assert.deepEqual(await mirroredTopics(to), []);
});

test('a group that is selected by name keeps its configs if the source cannot list the groups that have any', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await setConfigs(from, 'group', 'workers', { 'share.auto.offset.reset': 'earliest' });
  await mirror(to, { 'bootstrap.servers': await withoutConfigListing(context, source.bootstrapServers), groups: 'workers,*' });
  await retryUntil('the config', async () => {
    const [group] = await describeConfigs(to, [{ type: 'group', name: 'workers' }], { keys: ['share.auto.offset.reset'] });
    return group?.entries[0]?.value === 'earliest';
  });
  await retryUntil('a complete mirror', async () => (await verifyMirror(to, 'old', { timeoutMs: 10_000 })).isComplete);
});
