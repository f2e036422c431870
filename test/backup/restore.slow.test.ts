/** Restores clusters and topics with the CLI. The simulator tests the consistency of restore points under load and faults. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  alterConfigs,
  alterQuotas,
  alterShareOffsets,
  Cluster,
  commitOffsets,
  createAcls,
  deleteRecords,
  describeConfigs,
  describeGroup,
  fetchGroupPositions,
  fetchOffsets,
  listAcls,
  listQuotas,
  listUsers,
  Producer,
  setPassword,
  TransactionalProducer,
  type Acl,
} from '@jackdaw/client';
import { restoreClientId } from '@jackdaw/protocol';
import { StreamThread, topologyOf } from '../streams/stream-thread.ts';
import { BackedUpCluster, key } from './backed-up-cluster.ts';

const source = '--from store --key-file key';
const orders = { topic: 'orders', partition: 0 };

async function overridesOf(cluster: Cluster, name: string): Promise<Record<string, string | null>> {
  const [described] = await describeConfigs(cluster, [{ type: 'topic', name }]);
  return Object.fromEntries(described?.entries.flatMap((one) => (one.source === 'topic' ? [[one.name, one.value]] : [])) ?? []);
}

/** Commits one transaction, aborts the next, and leaves a third open. */
async function transact(cluster: Cluster): Promise<void> {
  const producer = await TransactionalProducer.open(cluster, { transactionalId: 'billing' });
  for (const value of ['committed', 'aborted', 'open']) {
    producer.begin();
    await producer.send({ ...orders, value });
    if (value !== 'open') await (value === 'committed' ? producer.commit() : producer.abort());
  }
}

test('a restored cluster has the records, offsets, schedules and security metadata of its source', async (t) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' };
  const topics = {
    orders: { partitions: 1, configs: { 'retention.ms': '-1' } },
    due: { partitions: 1 },
    later: { partitions: 1, configs: { 'jackdaw.schedule.enable': 'true' } },
  };
  const cluster = await BackedUpCluster.start(t, { brokers: 3, topics, config });
  const { jackdaw, client } = cluster;
  await jackdaw.produce('orders', ['deleted', 'one', 'two']);
  await deleteRecords(client, [{ ...orders, beforeOffset: 1 }]);
  await transact(client);
  await jackdaw.produce('orders', ['behind the open transaction']);
  await jackdaw.produce('later', [
    {
      value: 'reminder',
      headers: [
        { key: 'deliver-after', value: '1h' },
        { key: 'deliver-to', value: 'due' },
      ],
    },
  ]);
  await commitOffsets(client, 'billing', { offsets: [{ ...orders, offset: 2 }] });
  await commitOffsets(client, 'counting', { offsets: [{ ...orders, offset: 4 }] });
  assert.equal((await new StreamThread(client, 'counting', topologyOf('orders')).heartbeat()).errorCode, 0);
  await alterShareOffsets(client, 'workers', [{ ...orders, offset: 3 }]);
  await setPassword(client, 'secretive-user', { password: 'secret', mechanisms: ['SCRAM-SHA-512'], iterations: 4096 });
  const resource = { resourceType: 'TOPIC', resourceName: 'orders', patternType: 'LITERAL' } as const;
  const acl: Acl = { ...resource, principal: 'User:secretive-user', host: '*', operation: 'READ', permission: 'ALLOW' };
  await createAcls(client, [acl]);
  await alterQuotas(client, { user: 'secretive-user' }, { producer_byte_rate: 1_000 });
  await cluster.nextPoint();
  const [described] = await describeConfigs(client, [{ type: 'broker', name: '1' }]);
  assert.equal(described?.entries.find(({ name }) => name === 'jackdaw.backup.encryption.key')?.value, null);
  const users = await listUsers(client);
  await jackdaw.stop();
  for (const path of cluster.objects('points')) assert.ok(!/secretive-user/.test(readFileSync(path, 'latin1')), path);

  await cluster.expect(`restore ${source} --data-dir restored/1`, 1, /RESTORE_LAYOUT.*broker\(s\) 1, 2, 3[^]*--broker-ids/);
  await cluster.expect(
    `restore ${source} --data-dir restored/1 --broker-ids 2,3`,
    1,
    /node 1 is a broker, but the brokers are 2, 3/,
  );
  await cluster.expect(
    `restore ${source} --data-dir restored/1 --broker-ids 1 --set cluster.id=old`,
    1,
    /set cluster\.id=\S{22}/,
  );
  await cluster.expect(`restore ${source} --data-dir restored/1 --broker-ids 1`, 1, /RESTORE_UNPROTECTED.*enforces ACLs/);
  assert.ok(!existsSync(join(cluster.directory, 'restored')));
  const restored = await cluster.restore(config, ' --set authorizer.class.name=StandardAuthorizer');
  const to = await restored.client();
  assert.deepEqual(await restored.values('orders'), ['one', 'two', 'committed', 'behind the open transaction']);
  assert.deepEqual(await overridesOf(to, 'orders'), { 'retention.ms': '-1' });
  assert.equal((await fetchOffsets(to, 'billing'))[0]?.offset, 2);
  assert.equal((await fetchOffsets(to, 'counting'))[0]?.offset, 4);
  assert.equal((await describeGroup(to, 'counting')).group?.type, 'streams');
  assert.equal((await fetchGroupPositions(to, 'workers'))[0]?.offset, 3);
  assert.deepEqual(await listUsers(to), users);
  assert.deepEqual(await listAcls(to), [acl]);
  assert.deepEqual((await listQuotas(to))[0]?.values, { producer_byte_rate: 1_000 });
  assert.deepEqual(await restored.values('due'), []);
  restored.advanceTime('61m');
  assert.deepEqual(await restored.values('due', { count: 1 }), ['reminder']);
  await transact(to);
});

test('a restored topic has the committed records with their timestamps, and serves none while it is incomplete', async (t) => {
  const configs = { 'message.timestamp.type': 'LogAppendTime', 'max.message.bytes': '5000000', 'segment.ms': '600000' };
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 2, configs } } });
  const { jackdaw, client } = cluster;
  await jackdaw.produce('orders', [
    { ...orders, value: 'deleted' },
    { ...orders, key: 'k', value: null, headers: [{ key: 'a', value: 'b' }] },
  ]);
  await deleteRecords(client, [{ ...orders, beforeOffset: 1 }]);
  await jackdaw.produce('orders', [{ partition: 1, value: 'other partition' }]);
  const [original] = (await jackdaw.messages('orders')).filter(({ partition }) => partition === 0);
  await transact(client);
  await cluster.nextPoint();

  await cluster.expect(`restore ${source} --topic order`, 1, /NOT_IN_BACKUP: there is no topic order /);
  await cluster.expect(`restore ${source} --topic orders --as copy --topic-config segment.ms=x`, 1, /INVALID_CONFIG/);
  const brief = `restore ${source} --topic orders --as copy --topic-config retention.ms=1 --topic-config cleanup.policy=delete`;
  await cluster.expect(`${brief} --dry-run`, 0, /^(?!.*will soon delete)/s);
  await cluster.expect(`restore ${source} --as copy`, 2, /--as needs --topic/);
  await cluster.expect(`restore ${source} --topic orders --as copy --topic-config retention.ms=-1`, 0, /3 record\(s\)/);
  const [copy] = (await jackdaw.messages('copy')).filter(({ partition }) => partition === 0);
  assert.ok(original !== undefined);
  for (const field of ['key', 'value', 'headers', 'timestamp'] as const) assert.deepEqual(copy?.[field], original[field]);
  assert.deepEqual(new Set(await jackdaw.values('copy')), new Set(['committed', null, 'other partition']));
  assert.deepEqual(await overridesOf(client, 'copy'), { ...configs, 'retention.ms': '-1' });

  for (const path of cluster.objects('bundles')) writeFileSync(path, 'corrupt');
  await cluster.expect(`restore ${source} --topic orders --as partial`, 1, /topic partial is incomplete[^]*BACKUP_DAMAGED/);
  assert.equal((await overridesOf(client, 'partial'))['jackdaw.restore.incomplete'], 'true');
  await cluster.whenHealthReports(/the restore of topic partial has not finished/);
  const restorer = await Cluster.connect({ bootstrapServers: jackdaw.bootstrapServers, clientId: restoreClientId });
  t.after(() => restorer.close());
  await new Producer(restorer).send({ topic: 'partial', partition: 0, value: 'hidden' });
  await assert.rejects(jackdaw.values('partial', { count: 1, timeoutMs: 500 }));
  await alterConfigs(client, { type: 'topic', name: 'partial' }, [
    { key: 'jackdaw.restore.incomplete', operation: 'delete', value: null },
  ]);
  assert.deepEqual(await jackdaw.values('partial'), ['hidden']);
});

test('partitions that fill many bundles at once are restored intact', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 2 } } });
  const values = Array.from({ length: 80 }, (_, i) => String(i).padEnd(900_000, String(i)));
  await cluster.jackdaw.produce(
    'orders',
    values.map((value, i) => ({ partition: i % 2, value })),
  );
  await cluster.nextPoint();
  const restored = await (await cluster.restore({})).values('orders');
  assert.equal(restored.length, values.length);
  assert.ok(
    values.every((value) => restored.includes(value)),
    'the restored records differ',
  );
});

test('a damaged object fails verify and leaves a restore unfinished, and is uploaded again once it is deleted', async (t) => {
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 1 } } });
  const { jackdaw, client, directory } = cluster;
  await jackdaw.produce('orders', ['one']);
  const point = await cluster.nextPoint();
  writeFileSync(join(directory, 'wrong'), `${key}!`);
  await cluster.expect('backup verify --from store --key-file wrong', 1, /WRONG_KEY/);
  await cluster.expect('backup verify --from store', 2, /no encryption key/);
  await cluster.expect('backup list --from elsewhere', 1, /NO_BACKUP/);
  await cluster.expect(`backup verify ${source} --at 2020-01-01`, 1, /NO_RESTORE_POINT[^]*its points are 1 /);

  const bundle = cluster.objects('bundles').at(-1) ?? assert.fail('there is no bundle');
  const bytes = readFileSync(bundle);
  // The batch's own CRC does not cover its leader epoch.
  writeFileSync(bundle, bytes.fill(7, 15, 16));
  await cluster.expect(`backup verify ${source}`, 1, /orders-0: the object \S+ fails its checksum/);
  await cluster.expect(`restore ${source} --data-dir restored/1`, 1, /BACKUP_DAMAGED/);
  await cluster.expect(
    'server start --data-dir restored/1 --listeners PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0 --set admin.port=-1',
    1,
    /RESTORE_INCOMPLETE/,
  );

  rmSync(bundle);
  await cluster.expect(`backup verify ${source} --point ${point}`, 1, /is missing/);
  const change = { key: 'jackdaw.backup.retention.ms', operation: 'set', value: '1000' } as const;
  assert.equal((await alterConfigs(client, { type: 'broker', name: '' }, [change])).error, undefined);
  await jackdaw.waitFor('the upload and the garbage collection', () =>
    Promise.resolve(
      cluster.objects('bundles').length > 0 && !cluster.objects('points').some((path) => Number(path.slice(-12)) <= point),
    ),
  );
  await cluster.nextPoint();
  await jackdaw.stop();
  await cluster.expect(`backup verify ${source}`, 0, /Result:? +intact/);
  writeFileSync(cluster.objects('points').at(-1) ?? '', 'corrupt');
  await cluster.expect(`backup verify ${source}`, 1, /a newer point is damaged/);
  assert.deepEqual(await (await cluster.restore({})).values('orders'), ['one']);
});

test('restoring a node warns of topics that have expired since the point, and the remedy keeps their records', async (t) => {
  const topics = { brief: { configs: { 'retention.ms': '1' } }, empty: { configs: { 'retention.ms': '1' } }, orders: {} };
  const cluster = await BackedUpCluster.start(t, { topics, config: { 'log.retention.check.interval.ms': 3_600_000 } });
  await cluster.jackdaw.produce('brief', ['one']);
  await cluster.jackdaw.produce('orders', ['two']);
  await cluster.nextPoint();
  await cluster.jackdaw.stop();
  const warning = /older than the retention.ms of brief, so .* --set log.retention.check.interval.ms=3600000/;
  await cluster.expect(`restore ${source} --data-dir restored/1 --broker-ids 1 --dry-run`, 0, warning);
  const restored = await cluster.restore({ 'log.retention.check.interval.ms': 3_600_000 });
  assert.deepEqual(await restored.values('brief'), ['one']);
});

test("restoring a node warns of records that the new config's defaults will delete", async (t) => {
  const topics = { ledger: {}, pinned: { configs: { 'retention.ms': '-1' } }, recent: {}, imported: {} };
  const cluster = await BackedUpCluster.start(t, { topics, config: { 'log.retention.hours': -1 } });
  for (const topic of ['ledger', 'pinned'])
    await cluster.jackdaw.produce(topic, [{ value: 'old', timestamp: Date.now() - 200_000 }]);
  // Unlike the others, this record is so late that the source notes its arrival, and retention counts from there.
  await cluster.jackdaw.produce('imported', [{ value: 'old', timestamp: Date.now() - 30 * 86_400_000 }]);
  await cluster.jackdaw.produce('recent', ['new']);
  await cluster.nextPoint();
  await cluster.jackdaw.stop();
  const restore = `restore ${source} --data-dir restored/1 --broker-ids 1`;
  await cluster.expect(`${restore} --dry-run`, 0, /^(?!.*will delete)/s);
  await cluster.expect(`${restore} --dry-run --set log.retention.bytes=1`, 0, /retention.bytes=1 will delete/);
  await cluster.expect(`${restore} --dry-run --set log.cleanup.policy=compact`, 0, /cleanup.policy=compact will delete/);
  const shorter = `${restore} --set log.retention.minutes=3`;
  for (const line of [`${shorter} --dry-run`, shorter]) {
    const output = await cluster.expect(line, 0, /retention.ms=180000 will delete restored records of ledger\./);
    assert.match(output, /older than the retention.ms of ledger, so retention will delete them all/);
  }
});

test('an overdue point is reported although nothing has failed', async (t) => {
  const config = { 'jackdaw.backup.max.bytes.per.second': 1024 };
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 1 } }, config });
  await cluster.nextPoint();
  await cluster.jackdaw.produce('orders', ['x'.repeat(500_000)]);
  await cluster.whenHealthReports(/backup has made no restore point for \d s/);
  await cluster.expect('backup status --exit-code', 1, /State:? +failing/);
});

test('idle partitions cause no uploads, and an offline partition stops the points and is reported by every broker', async (t) => {
  const topics = { idle: { partitions: 30, replicationFactor: 3 } };
  const cluster = await BackedUpCluster.start(t, { brokers: 3, topics });
  const { jackdaw } = cluster;
  await jackdaw.produce(
    'idle',
    Array.from({ length: 30 }, (_, partition) => ({ partition, value: 'once' })),
  );
  await cluster.nextPoint();
  const bundles = cluster.objects('bundles');
  assert.ok(bundles.length < 15, `30 partitions on 3 brokers took ${bundles.length} bundles`);
  await cluster.nextPoint();
  assert.deepEqual(cluster.objects('bundles'), bundles);
  await cluster.expect('backup status --exit-code', 0, /State:? +ok/);
  assert.match(await cluster.adminPage('/api/v1/backup', 2), /"isEnabled":true.*"ageMs":\d+/);

  await jackdaw.createTopic('fragile', { partitions: 3, replicationFactor: 1 });
  await jackdaw.broker(1).stop();
  for (const brokerId of [2, 3])
    await cluster.whenHealthReports(/backup cannot make a restore point: partition fragile-\d is offline/, brokerId);
  assert.match(
    await cluster.adminPage('/metrics', 3),
    /^jackdaw_backup_failing 1$[^]*^jackdaw_backup_point_age_seconds [\d.]+$/m,
  );
  await cluster.expect('backup status --exit-code', 1, /State:? +failing/);
  await cluster.expect('cluster health', 0, /Backup problem.*fragile/);
  await jackdaw.broker(1).start();
  await cluster.nextPoint();
});

test('schemas and tiered records are restored, the latter with --without-tier if there is no tier', async (t) => {
  const config = {
    'schema.registry.port': 0,
    'remote.log.storage.system.enable': true,
    'remote.log.manager.task.interval.ms': 50,
    'log.retention.check.interval.ms': 100,
  };
  const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' };
  const cluster = await BackedUpCluster.start(t, { topics: { orders: { partitions: 1, configs } }, config });
  const { jackdaw } = cluster;
  const values = Array.from({ length: 40 }, (_, i) => `${i} `.padEnd(500_000, 'x'));
  await jackdaw.produce('orders', values);
  await jackdaw.waitFor('the tier', async () =>
    /remotelogsizebytes\{topic="orders"\} 2\d{7}\b/.test(await cluster.adminPage('/metrics')),
  );
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"schema":"\\"string\\""}' };
  await jackdaw.waitFor('a schema', async () => (await fetch(`${jackdaw.schemaRegistryUrl}/subjects/s/versions`, request)).ok);
  // The backup starts over, and finds the records only in the tier.
  await jackdaw.broker(1).stop();
  rmSync(join(cluster.directory, 'store', 'backups'), { recursive: true });
  await jackdaw.broker(1).start();
  await cluster.startOver();
  await cluster.nextPoint();
  await jackdaw.stop();
  await cluster.expect(`restore ${source} --data-dir restored/1`, 1, /tiered topics, such as orders[^]*--without-tier/);
  const restored = await cluster.restore({ 'schema.registry.port': 0 }, ' --without-tier');
  assert.deepEqual(await restored.values('orders'), values);
  assert.deepEqual(await (await fetch(`${restored.schemaRegistryUrl}/schemas/ids/1/schema`)).json(), 'string');
});
