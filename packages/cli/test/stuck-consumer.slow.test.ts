/** Tests `group peek` and `group skip`. The planner's rarer cases are in the console API's tests. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { commitOffsets, fetchOffsets, GroupConsumer, type Cluster } from '@jackdaw/client';
import { dataCodecOf } from '@jackdaw/schemas';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;

before(async () => {
  cluster = await startCluster({ topics: { orders: { partitions: 2 }, parked: {} }, config: { 'schema.registry.port': 0 } });
  client = await cluster.client();
  const records = [0, 1].flatMap((partition) => ['a', 'b', 'c\u001b[2J', 'd'].map((value) => ({ partition, value })));
  await cluster.produce('orders', records);
});
after(() => cluster.stop());

const run = (line: string) => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);

async function commit(groupId: string, ...byPartition: readonly number[]): Promise<void> {
  const offsets = byPartition.map((offset, partition) => ({ topic: 'orders', partition, offset }));
  for (const { error } of await commitOffsets(client, groupId, { offsets })) assert.equal(error, undefined);
}

async function committed(groupId: string): Promise<number[]> {
  return (await fetchOffsets(client, groupId)).toSorted((a, b) => a.partition - b.partition).map(({ offset }) => offset);
}

function hintedCommand(stderr: string): string {
  return /`[^`]*?(group skip [^`]*?) -b /.exec(stderr)?.[1] ?? assert.fail(stderr);
}

test('the hints lead from peek to a skip, which changes nothing when it is repeated', async () => {
  await commit('-billing', 4, 2);
  const peeked = await run('group peek --group=-billing');
  assert.match(peeked.stdout, /^orders-1: committed offset 2, end offset 4.*\noffset 2, .*\n {2}key: +null\n {2}value: +c\\/);
  const preview = await run(`${hintedCommand(peeked.stderr)} --copy-to parked`);
  assert.match(preview.stdout, /would copy 1 record\(s\) to parked\nwould skip 1 record\(s\) of orders-1/);
  assert.deepEqual(await committed('-billing'), [4, 2]);
  for (const count of [1, 0]) {
    const { code, stdout } = await run(`${hintedCommand(preview.stderr)} -o json`);
    const { skipped, copied, newOffset } = JSON.parse(stdout) as Record<string, number>;
    assert.deepEqual([code, skipped, copied, newOffset], [0, count, count, 3]);
  }
  assert.deepEqual([await committed('-billing'), await cluster.values('parked')], [[4, 3], ['c\u001b[2J']]);
});

test('a skip needs one partition and the offset of the next record', async () => {
  await commit('careful', 1, 1);
  assert.match((await run('group skip careful --topic orders:0 --execute')).stderr, /--execute needs --offset/);
  assert.match((await run('group skip careful --topic orders --offset 1 --execute')).stderr, /selects 2 partitions/);
  const later = await run('group skip careful --topic orders:0 --offset 3 --execute');
  assert.match(later.stderr, /OFFSET_MOVED: the group's next record in orders-0 is at offset 1, not 3/);
  assert.deepEqual([later.code, await committed('careful')], [1, [1, 1]]);
  assert.equal((await run('group skip careful --topic orders:0 --offset 1-3 --execute')).code, 0);
  assert.deepEqual(await committed('careful'), [4, 1]);
});

test('a record can be copied while the group has members, and --wait skips once they have left', async () => {
  await cluster.createTopic('copies');
  await commit('live', 0, 0);
  const consumer = new GroupConsumer(await cluster.client(), { groupId: 'live', topics: ['orders'], autoCommit: false });
  await cluster.waitFor('a record', async () => (await consumer.poll(200)).length > 0);
  const skip = 'group skip live --topic orders:0 --offset 0 --execute';
  const waiting = run(`${skip} --wait 1m`);
  assert.match(
    (await run(`${skip} --copy-to copies`)).stderr,
    /NON_EMPTY_GROUP: .* Members: ".*\nhint: .*whatever restarts them/,
  );
  assert.equal((await run('group skip live --topic orders:0 --offset 1 --copy-to copies --copy-only --execute')).code, 0);
  assert.deepEqual([await cluster.values('copies'), await committed('live')], [['b'], [0, 0]]);
  await consumer.close();
  assert.equal((await waiting).code, 0);
  assert.deepEqual(await committed('live'), [1, 0]);
});

test('a record with a schema is shown decoded, and copied as it is stored', async () => {
  await cluster.createTopic('typed');
  await cluster.createTopic('typed.parked');
  const text = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'long' }] });
  const registered = await jackdaw(['schema', 'register', 'typed-value', '-', '-b', cluster.bootstrapServers], { input: text });
  assert.equal(registered.code, 0, registered.stderr);
  const value = Buffer.from(dataCodecOf({ id: 1, type: 'AVRO', text, references: [] }).encode({ id: 2n ** 60n + 1n }));
  await cluster.produce('typed', [{ value }]);
  await commitOffsets(client, 'typed', { offsets: [{ topic: 'typed', partition: 0, offset: 0 }] });
  assert.match((await run('group peek typed')).stdout, /value: +\{"id":1152921504606846977\}/);
  await run('group skip typed --topic typed --offset 0 --copy-to typed.parked --execute');
  assert.deepEqual((await cluster.messages('typed.parked'))[0]?.value, (await cluster.messages('typed'))[0]?.value);
});
