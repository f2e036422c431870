/** Tests `topic copy`: the records, the target's configs, slices, and the checks before it writes. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, test } from 'node:test';
import { Cluster, describeConfigs, Producer, TransactionalProducer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { loadCodecs } from '../../src/load-codecs.ts';
import { startClusterWithUser } from '../cluster-with-user.ts';
import type { Finished } from '../jackdaw-process.ts';
import { jackdaw } from '../warm-jackdaw.ts';

let cluster: TestCluster;
let other: TestCluster;
let client: Cluster;

before(async () => {
  cluster = await startCluster({ brokers: 1 });
  const config = { 'log.retention.ms': 3_600_000, 'log.message.timestamp.type': 'LogAppendTime' };
  other = await startCluster({ brokers: 1, config });
  client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, codecs: await loadCodecs() });
});
after(async () => {
  await client.close();
  await Promise.all([cluster.stop(), other.stop()]);
});

async function copy(line: string, code = 0): Promise<Finished> {
  const finished = await jackdaw(['topic', 'copy', ...line.split(' '), '-b', cluster.bootstrapServers]);
  assert.equal(finished.code, code, finished.stderr);
  return finished;
}

async function contentsOf(of: TestCluster, topic: string) {
  const hex = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString('hex');
  return (await of.messages(topic))
    .toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)
    .map(({ partition, timestamp, key, value, headers }) => [
      [partition, timestamp, hex(key), hex(value)],
      headers.map((header) => [header.key, hex(header.value)]),
    ]);
}

test("a copy in another cluster has the source's records and Kafka configs, whatever that cluster's defaults are", async () => {
  const configs = {
    'segment.ms': '86400000',
    'min.insync.replicas': '1',
    'local.retention.ms': '1000',
    'jackdaw.protected': 'true',
  };
  await cluster.createTopic('orders', { partitions: 3, configs });
  const headers = [
    { key: 'a', value: '1' },
    { key: 'a', value: null },
  ];
  await cluster.produce('orders', [
    { partition: 2, key: 'k', value: 'new', timestamp: Date.now(), headers },
    { partition: 2, key: 'k', value: null, timestamp: 1_000 },
    { partition: 0, key: null, value: '', timestamp: 5_000 },
    { partition: 0, key: '', value: Uint8Array.of(0, 0, 0, 0, 0, 255) },
  ]);
  const { stdout, stderr } = await copy(`orders orders --target-bootstrap-server ${other.bootstrapServers}`);
  assert.equal(stdout, 'copied 4 record(s) from orders to orders\n');
  assert.deepEqual(stderr.trimEnd().split('\n'), [
    'created topic orders with 3 partition(s) and retention.ms=604800000, segment.ms=86400000, message.timestamp.type=CreateTime',
    'left out jackdaw.protected=true: not a config of Apache Kafka 4',
    'left out local.retention.ms=1000: tiering',
    'left out min.insync.replicas=1: replication',
  ]);
  assert.deepEqual(await contentsOf(other, 'orders'), await contentsOf(cluster, 'orders'));
});

test('large and small batches of every codec are copied, with the timestamps of a LogAppendTime topic too', async () => {
  for (const type of ['CreateTime', 'LogAppendTime']) {
    await cluster.createTopic(type, { partitions: 1, configs: { 'message.timestamp.type': type } });
    for (const compression of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const) {
      const producer = new Producer(client, { compression, batchSizeBytes: 200_000, lingerMs: 60_000 });
      const sent = Array.from({ length: 210 }, (_, i) => {
        const value = createHash('shake256', { outputLength: 1_000 }).update(`${compression} ${i}`).digest();
        return producer.send({ topic: type, value, timestamp: 1_000_000 - i });
      });
      await Promise.all([producer.close(), ...sent]);
    }
    await copy(`${type} ${type}-copy`);
    assert.deepEqual(await contentsOf(cluster, `${type}-copy`), await contentsOf(cluster, type));
  }
});

test('aborted records are left out, and those of an open transaction are copied by the next run', async () => {
  await cluster.createTopic('payments', { partitions: 1 });
  const producer = await TransactionalProducer.open(client, { transactionalId: 'payer' });
  for (const value of ['aborted', 'committed', 'open']) {
    producer.begin();
    await producer.send({ topic: 'payments', value });
    if (value === 'aborted') await producer.abort();
    if (value === 'committed') await producer.commit();
  }
  assert.match((await copy('payments paid')).stderr, /an open transaction holds back the records of payments-0 from offset 4/);
  assert.deepEqual(await cluster.values('paid', { isolationLevel: 'read_uncommitted' }), ['committed']);
  await producer.commit();
  await producer.close();
  await cluster.values('payments', { count: 2, isolationLevel: 'read_committed' });
  assert.match((await copy('payments paid')).stderr, /continuing the copy that started at/);
  assert.deepEqual(await cluster.values('paid', { isolationLevel: 'read_uncommitted' }), ['committed', 'open']);
});

test('a slice has the matching records, and another filter is a new copy that starts from the beginning', async () => {
  await cluster.createTopic('events', { partitions: 2 });
  const events = [3, 1, 4, 2].map((n) => ({ partition: 0, key: `k${n % 2}`, value: `{"n":${n}}`, timestamp: n }));
  await cluster.produce('events', [...events, { partition: 1, key: 'k', value: '{}', timestamp: 9 }]);
  const numbersOf = async (topic: string): Promise<string> => (await cluster.values(topic)).join('').replaceAll(/\D/g, '');
  await copy('events by-time --since 2 --until 4');
  assert.equal(await numbersOf('by-time'), '32');
  assert.match((await copy('events by-match --match json.n>2', 4)).stderr, /--match had no result for 1 record/);
  assert.equal(await numbersOf('by-match'), '34');
  await copy('events by-partition -p 1');
  assert.deepEqual(await cluster.values('by-partition'), ['{}']);
  await copy('events by-key --key k1');
  assert.match((await copy('events by-key --key k0', 1)).stderr, /TARGET_NOT_EMPTY.*\n.*--append/);
  await copy('events by-key --key k0 --append');
  await copy('events by-key --key k1');
  assert.equal(await numbersOf('by-key'), '3142');
});

test('a relative time keeps the meaning that it had in the first run', async () => {
  await cluster.createTopic('clock', { partitions: 1 });
  await cluster.produce('clock', [{ value: 'before', timestamp: 1 }]);
  await copy('clock earlier --until now');
  await cluster.produce('clock', [{ value: 'after', timestamp: Date.now() }]);
  await copy('clock earlier --until now');
  assert.deepEqual(await cluster.values('earlier'), ['before']);
});

test('a target that would change, reject or deliver the records is rejected, and stays empty', async () => {
  await cluster.createTopic('old', { partitions: 2 });
  await cluster.produce('old', [{ partition: 1, value: 'x'.repeat(2_000), timestamp: 1_000 }]);
  const cases = [
    ['message.timestamp.type', 'LogAppendTime', /set message.timestamp.type=CreateTime/],
    ['message.timestamp.before.max.ms', '60000', /old-1 has a record from 1970.* would reject/],
    ['max.message.bytes', '1000', /set max.message.bytes=20\d\d/],
    ['jackdaw.schedule.enable', 'true', /would deliver the records/],
  ] as const;
  for (const [name, value, expected] of cases) {
    await cluster.createTopic(name, { partitions: 2, configs: { [name]: value } });
    assert.match((await copy(`old ${name}`, 1)).stderr, expected);
    assert.deepEqual(await cluster.values(name), []);
  }
  await cluster.createQueue('jobs', { partitions: 2 });
  assert.match((await copy('old jobs', 1)).stderr, /belongs to a queue/);
  await cluster.createTopic('narrow', { partitions: 1 });
  assert.match((await copy('old narrow', 1)).stderr, /narrow has 1 partition\(s\), but old has 2/);
  assert.match((await copy('old old', 2)).stderr, /both the source and the target/);
  assert.match((await copy('absent new', 1)).stderr, /UNKNOWN_TOPIC_OR_PARTITION: topic "absent"/);
  assert.match((await copy('old new -p 2', 2)).stderr, /has partitions 0 to 1, but not 2/);
});

test('the copy of a queue is an ordinary topic', async () => {
  await cluster.createQueue('mail');
  assert.match((await copy('mail mail-copy')).stderr, /left out jackdaw.queue.role=/);
  const [described] = await describeConfigs(client, [{ type: 'topic', name: 'mail-copy' }]);
  const custom = described?.entries.filter(({ name, source }) => name.startsWith('jackdaw.') && source === 'topic');
  assert.deepEqual(custom, []);
});

test('a user learns all missing ACLs before anything changes, and needs no others', async (t) => {
  const { admin, anna, cluster: secured } = await startClusterWithUser(t, ['sales']);
  await secured.produce('sales', ['a']);
  const allow = async (line: string): Promise<void> => {
    const { code, stderr } = await admin(`acl allow anna ${line} -y`);
    assert.equal(code, 0, stderr);
  };
  await allow('read --topic sales');
  await allow('create --topic team.sales');
  await allow('describe --topic team.sales');
  const { code, stderr } = await anna('topic copy sales team.sales');
  const expected =
    'error: MISSING_ACLS: the copy needs these ACLs: DESCRIBE_CONFIGS on the source topic sales; ' +
    'READ, WRITE, DESCRIBE_CONFIGS on the target topic team.sales; READ on group ID; WRITE on transactional id ID';
  assert.deepEqual([code, stderr.replaceAll(/team\.sales\.copy-\w{16}/g, 'ID').split('\n')[0]], [1, expected]);
  assert.doesNotMatch((await admin('topic list')).stdout, /team\.sales/);
  await allow('describe-configs --topic sales');
  for (const operation of ['read', 'write', 'describe-configs']) await allow(`${operation} --topic team.sales`);
  await allow('read --group team.*');
  await allow('write --transactional-id team.*');
  const copied = await anna('topic copy sales team.sales');
  assert.equal(copied.code, 0, copied.stderr);
  assert.deepEqual(await secured.values('team.sales'), ['a']);
});

test('a slice of a compacted topic keeps deleted keys deleted, and a filter on the key still applies to tombstones', async () => {
  await cluster.createTopic('people', { partitions: 1, configs: { 'cleanup.policy': 'compact' } });
  const pairs = [
    ['c1', '{"country":"DE"}'],
    ['c2', '{"country":"FR"}'],
    ['c1', null],
  ] as const;
  await cluster.produce(
    'people',
    pairs.map(([key, value]) => ({ key, value })),
  );
  const slices = { matched: '--match json.country=="DE"', contained: '--contains DE', keyed: '--match key=="c2"' };
  const found = [];
  for (const [topic, filter] of Object.entries(slices)) {
    await copy(`people ${topic} ${filter}`);
    found.push((await cluster.messages(topic)).map(({ value }) => value && Buffer.from(value).toString()));
  }
  assert.deepEqual(found, [[pairs[0][1], null], [pairs[0][1], null], [pairs[1][1]]]);
});
