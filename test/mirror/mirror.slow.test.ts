/**
 * Tests mirroring topics from another cluster. Records must keep their offsets despite failures, until the topic is promoted.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'node:test';
import {
  alterMirrorTopics,
  commitOffsets,
  createTopics,
  describeConfigs,
  fetchOffsets,
  Producer,
  TransactionalProducer,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus } from '@jackdaw/mirror';
import { endOf, isCopied, mirror, mirroredPartitions, promote, recordsOf, twoClusters } from './two-clusters.ts';

test('a topic is mirrored with its offsets, transactions and groups, and clients continue after promotion', async (context) => {
  const { source, target, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1, configs: { 'retention.ms': '777000' } }]);
  await source.produce('orders', ['one', 'two']);
  const transactional = await TransactionalProducer.open(from, { transactionalId: 'billing' });
  for (const [value, isKept] of [
    ['kept', true],
    ['dropped', false],
    ['last', true],
  ] as const) {
    transactional.begin();
    await transactional.send({ topic: 'orders', value: Buffer.from(value) });
    await (isKept ? transactional.commit() : transactional.abort());
  }
  await commitOffsets(from, 'readers', { offsets: [{ topic: 'orders', partition: 0, offset: 2, metadata: 'half way' }] });

  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
  assert.equal((await recordsOf(to, 'orders')).length, 4);
  assert.deepEqual(await recordsOf(to, 'orders', 'read_uncommitted'), await recordsOf(from, 'orders', 'read_uncommitted'));
  const [configs] = await describeConfigs(to, [{ type: 'topic', name: 'orders' }], { keys: ['retention.ms'] });
  assert.equal(configs?.entries[0]?.value, '777000');

  await assert.rejects(target.produce('orders', ['too early']), /read-only while mirror old copies it/);
  // A sync that runs before the records are copied stores a lower offset, which the next sync raises.
  await retryUntil('the offsets', async () => (await fetchOffsets(to, 'readers')).some(({ offset }) => offset >= 2));
  assert.deepEqual(
    (await fetchOffsets(to, 'readers')).map(({ offset, metadata }) => [offset, metadata]),
    [[2, 'half way']],
  );

  await source.produce('orders', ['after that']);
  await promote(to, 'orders', 'finishing');
  const before = await recordsOf(from, 'orders');
  await target.produce('orders', ['here']);
  const after = await recordsOf(to, 'orders');
  assert.deepEqual(after.slice(0, before.length), before);
  assert.match(after.at(-1) ?? '', / here /);
  assert.equal(after.length, before.length + 1);
});

test('a group whose first commit comes while a target broker is down does not block promotion', async (context) => {
  const { source, target, from, to } = await twoClusters(context, { 'offsets.topic.replication.factor': 3 });
  // Each target broker leads one partition, so the one that stops must first hand over leadership.
  await createTopics(from, [{ name: 'orders', partitions: 3 }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  await target.broker(3).stop();
  await commitOffsets(from, 'readers', { offsets: [{ topic: 'orders', partition: 0, offset: 0, metadata: 'begun' }] });
  await promote(to, 'orders', 'finishing');
  const [committed] = await fetchOffsets(to, 'readers');
  assert.equal(committed?.metadata, 'begun');
});

test('a forced promotion aborts a transaction that is still open', async (context) => {
  const { source, to, target, from } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  const transactional = await TransactionalProducer.open(from, { transactionalId: 'billing' });
  transactional.begin();
  await transactional.send({ topic: 'orders', value: Buffer.from('never ended') });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  await source.stop();
  await promote(to, 'orders', 'promoting');
  await target.produce('orders', ['here']);
  assert.deepEqual(
    (await recordsOf(to, 'orders')).map((record) => record.split(' ')[2]),
    ['here'],
  );
});

test('a promotion waits for the marker of a transaction that is about to end', async (context) => {
  const { source, to, from } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  const transactional = await TransactionalProducer.open(from, { transactionalId: 'billing' });
  transactional.begin();
  await transactional.send({ topic: 'orders', value: Buffer.from('late') });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy', isCopied(from, to, 'orders'));
  const opened = promote(to, 'orders', 'finishing');
  // Wait for three fetches, during which the promotion must not complete.
  await sleep(1_500);
  await transactional.commit();
  await opened;
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
  assert.equal((await recordsOf(to, 'orders')).length, 1);
});

test('mirroring resumes without duplicates when target brokers are killed', async (context) => {
  const { source, target, from, to } = await twoClusters(context);
  await createTopics(from, [{ name: 'orders', partitions: 1 }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  const producer = new Producer(from);
  let isOver = false;
  const writing = (async () => {
    for (let i = 0; !isOver; i++) {
      await producer.send({ topic: 'orders', value: Buffer.from(`${i}`) });
      await sleep(2);
    }
  })();
  await retryUntil('the topic', async () => (await endOf(to, 'orders')) > 50);
  for (let round = 0; round < 2; round++) {
    const leader = (await to.fetchMetadata(['orders'])).topics[0]?.partitions[0]?.leaderId ?? 1;
    await target.broker(leader).kill();
    const end = await endOf(from, 'orders');
    await retryUntil('a new leader that copies', async () => (await endOf(to, 'orders')) > end);
    await target.broker(leader).start();
  }
  isOver = true;
  await writing;
  await retryUntil('the rest', isCopied(from, to, 'orders'));
  assert.deepEqual(await recordsOf(to, 'orders'), await recordsOf(from, 'orders'));
  assert.deepEqual(
    (await mirroredPartitions(to)).map(({ problem }) => problem),
    [null],
  );
});

test('promoted topics have all records even if brokers are killed during promotion', async (context) => {
  const { source, target, from, to } = await twoClusters(context);
  const topics = ['a', 'b', 'c'];
  await createTopics(
    from,
    topics.map((name) => ({ name, partitions: 1 })),
  );
  const transactional = await TransactionalProducer.open(from, { transactionalId: 'billing' });
  transactional.begin();
  for (const topic of topics) {
    await source.produce(topic, ['one', 'two']);
    await transactional.send({ topic, value: Buffer.from('never ended') });
  }
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  for (const topic of topics) await retryUntil(`the copy of ${topic}`, isCopied(from, to, topic));
  await alterMirrorTopics(to, 'old', 'promote', topics, ['transaction']);
  // The broker with the lowest id performs the promotion, and any broker may lead one of the topics.
  for (const id of [1, 2]) {
    await target.broker(id).kill();
    await target.broker(id).start();
  }
  await retryUntil('the promotion', async () => (await mirrorStatus(to, 'old')).promoted.length === topics.length);
  for (const topic of topics) {
    await retryUntil('a write', () => target.produce(topic, ['here']).then(() => true));
    const values = (await recordsOf(to, topic)).map((record) => record.split(' ')[2]);
    assert.deepEqual(values, ['one', 'two', 'here']);
  }
});
