/** Tests that every kind of reader sees one log across the object store and the disk. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  alterConfigs,
  alterReassignments,
  apis,
  commitOffsets,
  deleteRecords,
  describeGroupLag,
  fetchBatches,
  listReassignments,
  ShareConsumer,
  TransactionalProducer,
} from '@jackdaw/client';
import { Kafka, logLevel } from 'kafkajs';
import { listed, tiered, TieredCluster, valuesOf } from './tiered-cluster.ts';

test('KafkaJS reads from the tier into the local log, and ListOffsets describes both', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders', { configs: { ...tiered, 'local.retention.ms': '-2', 'local.retention.bytes': '1' } });
  const values = valuesOf(5_000);
  const firstMs = Date.now() - 3_600_000;
  // The record at offset 1,234 has the largest timestamp.
  const timestampOf = (i: number): number => firstMs + (i === 1_234 ? 9_000 : i);
  await jackdaw.produce(
    'orders',
    values.map((value, i) => ({ value, timestamp: timestampOf(i) })),
  );
  const offsetAt = async (timestamp: number): Promise<number> => (await cluster.list('orders', timestamp)).offset;
  const segments = (): string[] => readdirSync(join(jackdaw.directory, '1', 'orders-0')).filter((name) => name.endsWith('.log'));
  await jackdaw.waitFor('only the active segment to be left', () => Promise.resolve(segments().length === 1));

  const localStart = Number.parseInt(segments()[0] ?? '', 10);
  const { earliest, earliestLocal, latestTiered, pendingUpload, max } = listed;
  assert.deepEqual(await Promise.all([earliest, earliestLocal, latestTiered, pendingUpload, max].map(offsetAt)), [
    0,
    localStart,
    localStart - 1,
    localStart,
    1_234,
  ]);
  assert.deepEqual(await Promise.all([0, 1_000, 4_999, 9_001].map((ms) => offsetAt(firstMs + ms))), [0, 1_000, 1_234, -1]);

  const consumer = new Kafka({ brokers: [jackdaw.bootstrapServers], logLevel: logLevel.NOTHING }).consumer({
    groupId: 'billing',
    maxWaitTimeInMs: 50,
  });
  const received: string[] = [];
  try {
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void received.push(String(message.value))) });
    await jackdaw.waitFor('all records', () => Promise.resolve(received.length >= values.length));
  } finally {
    await consumer.disconnect();
  }
  assert.deepEqual(received, values);
  assert.match(await cluster.adminPage('/metrics'), /_remotefetchbytes_total\{topic="orders"\} \d{7}/);
});

test('MAX_TIMESTAMP finds the largest timestamp among the records that DeleteRecords has left in the tier', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  await jackdaw.createTopic('orders', { configs: tiered });
  const firstMs = Date.now() - 3_600_000;
  const peaks = new Map([
    [10, 900_000],
    [60, 7_000],
    [70, 7_000],
    [80, 6_999],
  ]);
  await jackdaw.produce(
    'orders',
    valuesOf(100).map((value, i) => ({ value, timestamp: firstMs + (peaks.get(i) ?? i) })),
  );
  await cluster.whenOffloaded('orders');
  const found: number[] = [];
  for (const beforeOffset of [10, 11, 61, 71, 81, 100]) {
    await deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset }]);
    found.push((await cluster.list('orders', listed.max)).offset);
  }
  assert.deepEqual(found, [10, 60, 70, 80, 99, -1]);
});

test('C9: read_committed skips aborted records in the tier, and an open transaction stays on disk', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  await jackdaw.createTopic('orders', { configs: tiered });
  const producer = await TransactionalProducer.open(client, { transactionalId: 'writer' });
  const send = (values: readonly string[]) => Promise.all(values.map((value) => producer.send({ topic: 'orders', value })));
  const committed = valuesOf(10);
  for (const value of committed) {
    producer.begin();
    await send(valuesOf(300, 1_000));
    await producer.abort();
    producer.begin();
    await send([value]);
    await producer.commit();
  }
  await cluster.whenOffloaded('orders');
  assert.deepEqual(await jackdaw.values('orders'), committed);
  const end = await cluster.whenOffloaded('orders');

  producer.begin();
  await send(valuesOf(2_500, 1_000));
  // Once another topic has been offloaded, this one has had its turn too.
  await jackdaw.createTopic('other', { configs: tiered });
  await jackdaw.produce('other', ['one']);
  await cluster.whenOffloaded('other');
  assert.equal((await cluster.list('orders', listed.pendingUpload)).offset, end);
  await producer.abort();
  await producer.close();
  await cluster.whenOffloaded('orders');
  assert.deepEqual(await jackdaw.values('orders'), committed);
});

test('share groups, paging tools and lag measurements read tiered records', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  await jackdaw.createTopic('jobs', { configs: tiered });
  const values = valuesOf(1_500);
  const timestamp = Date.now() - 3_600_000;
  await jackdaw.produce(
    'jobs',
    values.map((value) => ({ value, timestamp })),
  );
  await cluster.whenOffloaded('jobs');

  const from = [{ partition: 0, offset: 1_400 }];
  const [page] = await fetchBatches(client, { topic: 'jobs', from, isolationLevel: 'read_uncommitted', maxBytes: 1 });
  assert.equal(page?.kind, 'data');

  await commitOffsets(client, 'billing', { offsets: [{ topic: 'jobs', partition: 0, offset: 5 }] });
  await jackdaw.waitFor(
    'a time lag of an hour',
    async () => ((await describeGroupLag(client, 'billing'))?.lagSeconds ?? 0) >= 3_600,
  );

  const reset = { key: 'share.auto.offset.reset', value: 'by_duration:PT2H', operation: 'set' as const };
  assert.equal((await alterConfigs(client, { type: 'group', name: 'workers' }, [reset])).error, undefined);
  const worker = new ShareConsumer(client, { groupId: 'workers', topics: ['jobs'], maxWaitMs: 100 });
  const offsets: number[] = [];
  await jackdaw.waitFor('all jobs', async () => {
    const records = await worker.poll(200);
    await worker.acknowledge(records);
    return offsets.push(...records.map(({ offset }) => offset)) >= values.length;
  });
  await worker.close();
  assert.deepEqual(offsets, [...values.keys()]);
});

test('a new replica copies only the local part, and serves the whole log and its epochs as leader', async (context) => {
  const cluster = await TieredCluster.start(context, 3);
  const { jackdaw, client } = cluster;
  await jackdaw.createTopic('orders', { replicationFactor: 1, configs: tiered });
  const values = valuesOf(2_000);
  await jackdaw.produce('orders', values);
  await cluster.whenOffloaded('orders');
  const first = await jackdaw.waitForLeader('orders', 0);
  const others = [1, 2, 3].filter((id) => id !== first);
  await alterReassignments(client, [{ topic: 'orders', partition: 0, replicas: others }]);
  await jackdaw.waitFor('the reassignment', async () => (await listReassignments(client)).length === 0);
  const second = await jackdaw.waitForLeader('orders', 0, { not: first });
  const more = valuesOf(2_000, 2_000);
  await jackdaw.produce('orders', more);
  await cluster.whenOffloaded('orders');
  const bytesOn = (id: number): number => {
    const directory = join(jackdaw.directory, String(id), 'orders-0');
    const logs = readdirSync(directory).filter((name) => name.endsWith('.log'));
    return logs.reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
  };
  await jackdaw.waitFor('empty disks', () => Promise.resolve(others.every((id) => bytesOn(id) === 0)));

  await jackdaw.broker(second).kill();
  const third = await jackdaw.waitForLeader('orders', 0, { not: second });
  assert.deepEqual(await jackdaw.values('orders'), [...values, ...more]);
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, currentLeaderEpoch: -1, leaderEpoch: 0 }] }];
  const response = await client.callNode(third, apis.offsetForLeaderEpoch, { replicaId: -1, topics });
  const { leaderEpoch, endOffset } = response.topics[0]?.partitions[0] ?? {};
  assert.deepEqual({ leaderEpoch, endOffset }, { leaderEpoch: 0, endOffset: 2_000 });
});

test('a mirror copies tiered records into a tiered topic, and continues after a restart', async (context) => {
  const [source, target] = await Promise.all([TieredCluster.start(context), TieredCluster.start(context)]);
  await source.jackdaw.createTopic('orders', { configs: tiered });
  const values = valuesOf(2_000);
  await source.jackdaw.produce('orders', values);
  await source.whenOffloaded('orders');
  const settings = { 'bootstrap.servers': source.jackdaw.bootstrapServers, topics: 'orders' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(target.client, { type: 'mirror', name: 'old' }, changes)).error, undefined);
  const whenCopied = (end: number): Promise<void> =>
    target.jackdaw.waitFor('the copy', async () => (await target.list('orders', listed.latest)).offset === end);
  await whenCopied(2_000);
  assert.equal(await target.configure('orders', tiered), null);
  await target.whenOffloaded('orders');

  await target.jackdaw.broker(1).stop();
  await target.jackdaw.broker(1).start();
  await source.jackdaw.produce('orders', ['last']);
  await whenCopied(2_001);
  assert.deepEqual(await target.jackdaw.values('orders'), [...values, 'last']);
});

test('a fetch returns tiered records of all its partitions, but only one batch beyond its size limit', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw, client } = cluster;
  await jackdaw.createTopic('orders', { partitions: 3, configs: tiered });
  await jackdaw.produce(
    'orders',
    valuesOf(3).map((value, partition) => ({ partition, value })),
  );
  const isOffloaded = (partition: number): boolean =>
    readdirSync(join(jackdaw.directory, '1', `orders-${partition}`)).every((name) => name !== `${'0'.repeat(20)}.log`);
  await jackdaw.waitFor('empty disks', () => Promise.resolve([0, 1, 2].every(isOffloaded)));
  const partitionsWithData = async (maxBytes: number): Promise<number> => {
    const from = [0, 1, 2].map((partition) => ({ partition, offset: 0 }));
    const ranges = await fetchBatches(client, { topic: 'orders', from, isolationLevel: 'read_uncommitted', maxBytes });
    return ranges.filter(({ kind }) => kind === 'data').length;
  };
  await jackdaw.waitFor('all partitions in one response', async () => (await partitionsWithData(1 << 20)) === 3);
  assert.equal(await partitionsWithData(1_500), 1);
});

test('the records after those that a consumer has fetched are read ahead', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  await jackdaw.createTopic('orders');
  await jackdaw.produce('orders', valuesOf(4_000));
  assert.equal(await cluster.configure('orders', { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }), null);
  await cluster.whenOffloaded('orders');
  await jackdaw.waitFor('the first block', async () => (await cluster.fetch('orders', 0)).sizeBytes > 0);
  // One request each for the footer, the first block and the second.
  await jackdaw.waitFor('the second block', async () =>
    /_remotefetchrequests_total 3$/m.test(await cluster.adminPage('/metrics')),
  );
});

test('concurrent consumers read a tier that is larger than the cache, whose buffers are reused', async (context) => {
  const cluster = await TieredCluster.start(context);
  const { jackdaw } = cluster;
  const values = valuesOf(100_000);
  await jackdaw.createTopic('orders');
  await jackdaw.produce('orders', values);
  assert.equal(await cluster.configure('orders', { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }), null);
  await cluster.whenOffloaded('orders');
  for (const read of await Promise.all([jackdaw.values('orders'), jackdaw.values('orders')])) {
    assert.equal(read.length, values.length);
    assert.equal(
      read.findIndex((value, i) => value !== values[i]),
      -1,
    );
  }
});
