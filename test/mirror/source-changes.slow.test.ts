/** Tests how a mirror handles changes at the source: added partitions, recreated topics and deleted records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterConfigs,
  commitOffsets,
  createPartitions,
  createTopics,
  deleteRecords,
  deleteTopics,
  fetchOffsets,
  listOffsets,
  Producer,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { endOf, isCopied, mirror, mirroredPartitions, promote, recordsOf, twoClusters } from './two-clusters.ts';

const problemOf = async (cluster: Cluster): Promise<string> => (await mirroredPartitions(cluster))[0]?.problem ?? '';

test('partitions added at the source are created and mirrored', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['one']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  await createPartitions(from, [{ name: 'orders', partitions: 3 }]);
  const producer = new Producer(from);
  await Promise.all([1, 2].map((partition) => producer.send({ topic: 'orders', partition, value: Buffer.from('new') })));
  for (const partition of [1, 2])
    await retryUntil(`partition ${partition}`, async () => (await endOf(to, 'orders', partition)) === 1);
  await promote(to, 'orders', 'finishing');
  assert.equal((await to.fetchMetadata(['orders'])).topics[0]?.partitions.length, 3);
});

test('a topic recreated at the source is not mixed with the mirror of the old one', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['old one', 'old two']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  const before = await recordsOf(to, 'orders');
  await deleteTopics(from, ['orders']);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['new one', 'new two', 'new three']);
  await retryUntil('the reason', async () => /deleted and recreated|no longer exists/.test(await problemOf(to)));
  assert.deepEqual(await recordsOf(to, 'orders'), before);
  // As documented, deleting the target topic makes the mirror copy it again.
  await deleteTopics(to, ['orders']);
  await retryUntil('the new one', isCopied(from, to, 'orders'));
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
});

test('offsets in a recreated source topic are not applied to the copy of the old one', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [
    { name: 'orders', partitions: 1 },
    { name: 'audit', partitions: 1 },
  ]);
  for (const topic of ['orders', 'audit']) await source.produce(topic, ['one', 'two', 'three']);
  const commit = (offset: number) =>
    commitOffsets(from, 'readers', { offsets: ['orders', 'audit'].map((topic) => ({ topic, partition: 0, offset })) });
  const offsetOf = async (name: string) => (await fetchOffsets(to, 'readers')).find(({ topic }) => topic === name)?.offset;
  await commit(1);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the offset', async () => (await offsetOf('orders')) === 1);
  await deleteTopics(from, ['orders']);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['new one', 'new two', 'new three']);
  await retryUntil('the reason', async () => (await mirroredPartitions(to)).some(({ problem }) => Boolean(problem)));
  await commit(3);
  await retryUntil('the offset in the other topic', async () => (await offsetOf('audit')) === 3);
  assert.equal(await offsetOf('orders'), 1);
});

test('a commit that changes only the metadata is copied', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['one']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  const copied = async () => (await fetchOffsets(to, 'readers')).map(({ offset, metadata }) => `${offset} ${metadata}`).join();
  for (const metadata of ['first', 'second']) {
    await commitOffsets(from, 'readers', { offsets: [{ topic: 'orders', partition: 0, offset: 1, metadata }] });
    await retryUntil(`the ${metadata} metadata`, async () => (await copied()) === `1 ${metadata}`);
  }
});

test('records deleted at the source before they are mirrored do not disturb the offsets', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['0', '1', '2']);
  await deleteRecords(from, [{ topic: 'orders', partition: 0, beforeOffset: 1 }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  const earliest = async (cluster: Cluster) =>
    (await listOffsets(cluster, [{ topic: 'orders', partition: 0, at: 'earliest' }]))[0]?.offset;
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  await retryUntil('the start', async () => (await earliest(to)) === 1);
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
  const set = (value: string) =>
    alterConfigs(to, { type: 'mirror', name: 'old' }, [{ key: 'mirror.state', value, operation: 'set' }]);
  await set('paused');
  await source.produce('orders', ['3', '4']);
  await source.produce('orders', ['5']);
  await deleteRecords(from, [{ topic: 'orders', partition: 0, beforeOffset: 5 }]);
  await set('running');
  await retryUntil('the rest', isCopied(from, to, 'orders'));
  await retryUntil('the start', async () => (await earliest(to)) === 5);
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
});

test('records that the source loses in an unclean election are kept, and the mirror reports why it stopped', async (context) => {
  const [source, target] = await Promise.all([startCluster({ brokers: 3 }), startCluster()]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  const [from, to] = [await source.client(), await target.client()];
  const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' };
  await createTopics(from, [{ name: 'orders', assignments: [[1, 2]], configs }]);
  await source.produce('orders', ['one']);
  await source.broker(2).stop();
  await source.waitForIsr('orders', 1);
  await source.produce('orders', ['two', 'three']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  const before = await recordsOf(to, 'orders');
  await source.broker(1).kill();
  await source.broker(2).start();
  await source.waitForLeader('orders', 0, { not: 1 });
  await source.produce('orders', ['other two', 'other three', 'other four']);
  await retryUntil('the reason', async () => /the source has lost records from offset 1 on/.test(await problemOf(to)));
  assert.deepEqual(await recordsOf(to, 'orders'), before);
  // As documented, deleting the target topic makes the mirror copy it again.
  await deleteTopics(to, ['orders']);
  await retryUntil('what the source has', isCopied(from, to, 'orders'));
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
});

test('a mirror with topics cannot be removed, and a topic cannot name an unknown mirror', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  const keys = ['bootstrap.servers', 'refresh.interval.ms', 'promotion.idle.ms', 'topics'];
  const changes = keys.map((key) => ({ key, value: null, operation: 'delete' as const }));
  const result = await alterConfigs(to, { type: 'mirror', name: 'old' }, changes);
  assert.match(result.error?.message ?? '', /still copying topic orders/);
  const [created] = await createTopics(to, [{ name: 'other', partitions: 1, configs: { 'mirror.name': 'none' } }]);
  assert.match(created?.error?.message ?? '', /Mirror none does not exist/);
});

test('a topic that cannot be created does not block others, and groups get their final offsets', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(to, [{ name: 'a_b', partitions: 1 }]);
  // These names collide in Kafka's metrics, so only one of them may exist in a cluster.
  await createTopics(from, [
    { name: 'a.b', partitions: 1 },
    { name: 'orders', partitions: 1 },
  ]);
  await source.produce('orders', ['one', 'two', 'three']);
  const commit = (offset: number) => commitOffsets(from, 'readers', { offsets: [{ topic: 'orders', partition: 0, offset }] });
  await commit(1);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'refresh.interval.ms': '3600000' });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  await commit(3);
  await promote(to, 'orders', 'finishing');
  assert.deepEqual(
    (await fetchOffsets(to, 'readers')).map(({ topic, offset }) => [topic, offset]),
    [['orders', 3]],
  );
});

test('a client cannot add partitions to a mirrored topic until it is promoted', async (context) => {
  const { source, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await createTopics(to, [{ name: 'local', partitions: 1 }]);
  await source.produce('orders', ['one']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  const topics = ['orders', 'local'].map((name) => ({ name, partitions: 3 }));
  const failures = async (validateOnly: boolean): Promise<string[]> =>
    (await createPartitions(to, topics, { validateOnly })).flatMap(({ error }) => error?.message ?? []);
  // The broker that handles the request may learn of the topic later than its leader.
  await retryUntil('the topic', async () => (await failures(true)).length > 0);
  for (const validateOnly of [true, false]) {
    const messages = await failures(validateOnly);
    assert.equal(messages.length, 1);
    assert.match(messages[0] ?? '', /cannot add partitions to topic orders while mirror old copies it/);
  }
  await promote(to, 'orders', 'finishing');
  await retryUntil('new partitions', async () => (await createPartitions(to, topics.slice(0, 1)))[0]?.error === undefined);
});

test('a promotion completes although the source lacks some partitions', async (context) => {
  const { source, target, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await source.produce('orders', ['one']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: 'nothing' });
  // A 0.3.0 broker lets clients add such partitions.
  const configs = { 'mirror.name': 'old', 'mirror.source.topic': 'orders' };
  await target.createTopic('orders', { partitions: 6, configs });
  await promote(to, 'orders', 'finishing');
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
});
