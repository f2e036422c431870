/** Tests finding records by key and time, the current values of keys, and writing keys and tombstones. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { partitionForKey, TransactionalProducer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { startClusterWithUser } from './cluster-with-user.ts';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ config: { 'schema.registry.port': 0 } });
});
after(() => cluster.stop());

const run = (line: string, input = '') =>
  jackdaw([...line.split(' '), '-b', cluster.bootstrapServers, '--schema-registry', cluster.schemaRegistryUrl ?? ''], { input });

/** Returns the sorted lines of the output. */
async function linesOf(line: string, input = ''): Promise<string[]> {
  const { code, stdout, stderr } = await run(line, input);
  assert.equal(code, 0, stderr);
  return stdout.split('\n').slice(0, -1).sort();
}

async function tombstonesOf(topic: string): Promise<string[]> {
  const tombstones = (await cluster.messages(topic)).filter(({ value }) => value === null);
  return tombstones.map(({ key, partition }) => `${Buffer.from(key ?? []).toString()}@${partition}`).sort();
}

const dayMs = 86_400_000;
const day = (number: number): number => Date.parse('2026-01-01T00:00Z') + (number - 1) * dayMs;

test('--key finds a key in every partition, and exits unless it has a start position', async () => {
  await cluster.createTopic('keyed', { partitions: 3 });
  await cluster.produce('keyed', [
    ...[0, 1, 2].map((partition) => ({ partition, key: 'a', value: `in ${partition}` })),
    { partition: 0, key: 'ab', value: 'a' },
    { partition: 1, value: 'a' },
  ]);
  assert.deepEqual(await linesOf('consume keyed --key a'), ['in 0', 'in 1', 'in 2']);
  assert.deepEqual(await linesOf('consume keyed --key a -p 1 --raw'), ['in 1']);
  assert.deepEqual(await linesOf('consume keyed --key a --offset end --timeout-ms 100'), []);
});

test('a time range selects each record by its own timestamp, wherever it is in the log', async () => {
  await cluster.createTopic('filled', { partitions: 2 });
  const days = [9, 2, 10, 1, 3, 2, 11];
  await cluster.produce(
    'filled',
    days.flatMap((number) => [0, 1].map((partition) => ({ partition, value: String(number), timestamp: day(number) }))),
  );
  const second = ['2', '2', '2', '2'];
  assert.deepEqual(await linesOf('consume filled --since 2026-01-02 --until 2026-01-03'), second);
  assert.deepEqual(await linesOf('consume filled --offset @2026-01-02:@2026-01-03'), second);
  assert.deepEqual(await linesOf('consume filled --since 2026-01-10 -p 0'), ['10', '11']);
  assert.deepEqual(await linesOf('consume filled --until 2026-01-02 --from-beginning'), ['1', '1']);
  assert.deepEqual(await linesOf('consume filled --since 2026-02-01'), []);
  const soon = Date.now() + 500;
  assert.deepEqual(await linesOf(`consume filled --offset @2026-01-11:@${soon}`), ['11', '11']);
  assert.ok(Date.now() >= soon);
});

test('--latest prints the current values, and no filter brings back an older one', async () => {
  await cluster.createTopic('table', { partitions: 2 });
  const record = (partition: number, key: string, value: string | null, number: number) =>
    ({ partition, key, value, timestamp: day(number) }) as const;
  await cluster.produce('table', [
    record(0, 'changed', 'old', 1),
    record(0, 'changed', 'new', 5),
    record(0, 'filled', 'old', 9),
    record(0, 'filled', 'new', 2),
    record(0, 'deleted', 'old', 1),
    record(0, 'deleted', null, 2),
    record(1, 'moved', 'old', 1),
    record(0, 'moved', 'new', 6),
    { partition: 1, value: 'no key' },
  ]);
  const latest = (options: string) => linesOf(`consume table --latest -f %k=%v ${options}`.trim());
  assert.deepEqual(await latest(''), ['changed=new', 'filled=new', 'moved=new']);
  assert.deepEqual(await latest('--key moved'), ['moved=new']);
  assert.deepEqual(await latest('--until 2026-01-03'), ['filled=new']);
  assert.deepEqual(await latest('--since 2026-01-06'), ['moved=new']);
  for (const options of ['--key deleted', '--contains old', '--match value=="old"', '-p 1'])
    assert.deepEqual(await latest(options), [], options);
  const { stderr } = await run('consume table --latest');
  assert.match(stderr, /1 key\(s\) are in several partitions.*\n.*leaves out 1 record\(s\) without a key/);

  await cluster.createTopic('other-table');
  await cluster.produce('other-table', [{ key: 'moved', value: 'elsewhere' }]);
  assert.deepEqual(await linesOf('consume table other-table --latest --key moved'), ['elsewhere', 'new']);
});

test('--latest ignores aborted and open transactions, whose partitions still get a tombstone', async (t) => {
  await cluster.createTopic('accounts', { partitions: 2 });
  await cluster.produce('accounts', [{ partition: 0, key: 'a', value: 'committed' }]);
  const producer = await TransactionalProducer.open(await cluster.client(), { transactionalId: 'accounts' });
  t.after(() => producer.close());
  producer.begin();
  await producer.send({ topic: 'accounts', partition: 0, key: 'a', value: 'aborted' });
  await producer.abort();
  producer.begin();
  await producer.send({ topic: 'accounts', partition: 1, key: 'a', value: 'open' });
  const { stdout, stderr } = await run('consume accounts --latest -X isolation.level=read_uncommitted');
  assert.equal(stdout, 'committed\n');
  assert.match(stderr, /an open transaction holds back the records of accounts-1/);
  assert.match((await run('produce accounts -k a --tombstone')).stderr, /to partitions 0, 1\n/);
});

test('options that would make a search wrong are rejected', async () => {
  const rejected = [
    'consume t --latest --offset -5',
    'consume t --latest -g g',
    'consume t --latest --range 0:1',
    'consume t --latest --isolation-level read_uncommitted',
    'consume t --until -1h -g g',
    'consume t --key a -g g --share',
    'consume t --since -1h --offset @-2h:@now',
    'produce t --key-field id -k a',
    'produce t --key-field id -K :',
    'produce t --partitioner java -p 0',
  ];
  for (const line of rejected) assert.match((await run(line)).stderr, /cannot be combined/, line);
  assert.match((await run('consume t --since 2026-01-02 --until 2026-01-02')).stderr, /the time range is empty/);
  assert.match((await run('produce t --partitioner sticky')).stderr, /unknown partitioner "sticky"/);
  assert.match((await run('produce t --tombstone -K :')).stderr, /one key per line/);
});

test('--key-field sets the key, and --partitioner its partition', async () => {
  await cluster.createTopic('written', { partitions: 6 });
  const lines = [0, 1, 2, 3].map((number) => `{"buyer":{"id":"c${number}"}}\n`).join('');
  await linesOf('produce written --key-field buyer.id --partitioner librdkafka', `${lines}\n`);
  // These are the partitions that kcat chooses.
  assert.deepEqual(await linesOf('consume written --latest -f %k@%p'), ['c0@3', 'c1@5', 'c2@1', 'c3@3']);

  await cluster.createTopic('rekeyed', { partitions: 6 });
  const partition = partitionForKey(Buffer.from('7'), 6);
  const exported = `{"key":"old","partition":${(partition + 1) % 6},"value":{"id":7}}\n{"value":{}}\n`;
  const { code, stderr } = await run('produce rekeyed -f json --key-field id', exported);
  assert.equal(code, 4);
  assert.match(stderr, /line 2: --key-field id: the value has no such field/);
  assert.deepEqual(await linesOf('consume rekeyed --latest -f %k@%p'), [`7@${partition}`]);
});

test('a tombstone goes to each partition that holds its key, or by its hash if none does', async () => {
  await cluster.createTopic('erased', { partitions: 4 });
  await cluster.produce('erased', [
    ...[1, 3].map((partition) => ({ partition, key: 'a', value: 'x' })),
    { partition: 0, key: 'kept', value: 'x' },
  ]);
  await linesOf('produce erased -p 2 -k b --value x -z lz4');
  assert.match((await run('produce erased -k a --tombstone')).stderr, /wrote a tombstone for key a to partitions 1, 3\n/);
  const { code, stderr } = await run('produce erased --tombstone', 'b\r\n\nabsent\nb\n');
  assert.equal(code, 0);
  assert.match(stderr, /no partition of erased holds the key absent[^]*for key b to partition 2\n/);
  assert.deepEqual(await tombstonesOf('erased'), ['a@1', 'a@3', `absent@${partitionForKey(Buffer.from('absent'), 4)}`, 'b@2']);
  assert.deepEqual(await linesOf('consume erased --latest -f %k'), ['kept']);
});

test('a key with a schema is found, superseded and deleted under every version of the schema', async () => {
  await cluster.createTopic('typed', { partitions: 3 });
  const fields = [
    { name: 'region', type: 'string' },
    { name: 'id', type: 'long' },
  ];
  const schemaOf = (doc: string): string => JSON.stringify({ type: 'record', name: 'Key', doc, fields });
  const [first, second] = ['{"region":"eu","id":1}', '{"region":"eu","id":2}'];
  for (const [version, key] of [['v1', first] as const, ['v1', second] as const, ['v2', first] as const])
    await linesOf(`produce typed -p 2 --key-schema ${schemaOf(version)} --key-field k --value {"k":${key},"v":"${version}"}`);
  const reordered = '{"id":1,"region":"eu"}';
  assert.deepEqual(await linesOf(`consume typed --key ${reordered} -f %o`), ['0', '2']);
  assert.deepEqual(await linesOf('consume typed --latest -f %o'), ['1', '2']);

  const absent = await run('produce typed -k eu --tombstone');
  assert.equal(absent.code, 1);
  assert.match(absent.stderr, /KEY_NOT_FOUND.*nothing was written/);
  assert.equal((await run('produce typed --tombstone', `eu\n${reordered}\n`)).code, 4);
  const [ofV1, , ofV2, ...tombstones] = await cluster.messages('typed');
  assert.deepEqual(
    tombstones.map(({ partition, key, value }) => [partition, Buffer.from(key ?? []), value]),
    [ofV1, ofV2].map((record) => [2, Buffer.from(record?.key ?? []), null]),
  );
  assert.deepEqual(await linesOf('consume typed --latest -f %k'), [second]);
});

test('keys that cannot be decoded make a search incomplete', async () => {
  await cluster.createTopic('unknown');
  await cluster.produce('unknown', [
    { key: Uint8Array.of(0, 0, 0, 99, 99, 2), value: 'x' },
    { key: 'a', value: 'found' },
  ]);
  const { code, stdout, stderr } = await run('consume unknown --key a');
  assert.deepEqual([code, stdout], [4, 'found\n']);
  assert.match(stderr, /--key had no result for 1 record/);
  assert.equal((await run('produce unknown -k a --tombstone')).code, 4);
  assert.deepEqual(await tombstonesOf('unknown'), ['a@0']);
});

test('a user who may not read must say where a tombstone goes, unless there is only one partition', async (t) => {
  const { cluster: secured, admin, anna } = await startClusterWithUser(t, []);
  await secured.createTopic('many', { partitions: 3 });
  await secured.createTopic('one', { partitions: 1 });
  for (const topic of ['many', 'one']) await secured.produce(topic, [{ partition: 0, key: 'a', value: 'x' }]);
  assert.equal((await admin('acl allow anna write --topic many --topic one')).code, 0);
  const denied = await anna('produce many -k a --tombstone');
  assert.equal(denied.code, 1);
  assert.match(denied.stderr, /not authorized to read topic "many".*nothing was written\nhint: pass --partition/);
  for (const args of ['many --partitioner librdkafka', 'many -p 1', 'one'])
    assert.equal((await anna(`produce ${args} -k a --tombstone`)).code, 0, args);
  assert.equal((await secured.values('many')).filter((value) => value === null).length, 2);
  assert.deepEqual(await secured.values('one'), ['x', null]);
});
