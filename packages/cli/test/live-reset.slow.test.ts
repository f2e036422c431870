/** Tests `--live` for `group reset-offsets` and `group skip`. The coordinator's tests cover fencing and failovers. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test, type TestContext } from 'node:test';
import { commitOffsets, createAcls, describeGroupLag, fetchOffsets, GroupConsumer, type Cluster } from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;

before(async () => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' };
  cluster = await startCluster({ topics: { orders: { partitions: 3 }, parked: {}, secret: {} }, config });
  client = await cluster.client();
  await cluster.produce(
    'orders',
    [0, 1].flatMap((partition) => ['a', 'b', 'c', 'd'].map((value) => ({ partition, value }))),
  );
});
after(() => cluster.stop());

const run = (line: string) => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);

async function committed(groupId: string): Promise<number[]> {
  return (await fetchOffsets(client, groupId)).toSorted((a, b) => a.partition - b.partition).map(({ offset }) => offset);
}

/** Commits the offsets, and starts a member that does not commit by itself. */
async function startMember(context: TestContext, groupId: string, byPartition: readonly number[], topics = ['orders']) {
  const offsets = byPartition.map((offset, partition) => ({ topic: 'orders', partition, offset }));
  await commitOffsets(client, groupId, { offsets });
  const consumer = new GroupConsumer(await cluster.client(), { groupId, topics, autoCommit: false });
  context.after(() => consumer.close());
  await cluster.waitFor('a record', async () => (await consumer.poll(200)).length > 0);
  const pollUntil = (expected: number): Promise<unknown> =>
    cluster.waitFor(`offset ${expected}`, async () =>
      (await consumer.poll(200)).some(({ partition, offset }) => partition === 0 && offset === expected),
    );
  return Object.assign(pollUntil, { consumer });
}

test('a running group is rewound only with --live, and the command reports who continues', async (context) => {
  const pollUntil = await startMember(context, 'rewound', [3, 4]);
  const reset = 'group reset-offsets rewound --topic orders:0 --to-offset 1';
  assert.match((await run(`${reset} --execute`)).stderr, /NON_EMPTY_GROUP.*\nhint: .*--live/);
  const preview = await run(`${reset} --live`);
  assert.match(preview.stderr, /evicts 1 of 1 member.*rebalances.*orders-2 at 0.*nothing was changed/s);
  assert.deepEqual(await committed('rewound'), [3, 4]);
  const [applied] = await Promise.all([run(`${reset} --live --execute`), pollUntil(1)]);
  assert.match(applied.stderr, /--live --execute.*\norders,0,3\n.*orders-0: ".*" at .* continues at offset 1/s);
  assert.deepEqual([applied.code, await committed('rewound')], [0, [1, 4, 0]]);
  assert.deepEqual(applied.stderr.match(/^warning: \w+/gm), ['warning: partitions']);
  const until = /protects the new offsets (until \S+Z)/.exec(applied.stderr)?.[1] ?? assert.fail(applied.stderr);
  assert.match((await run('group describe rewound')).stderr, new RegExp(`protects orders-0 ${until}; .* acknowledged`));
  const saved = join(makeDirectory('undo'), 'old-offsets.csv');
  writeFileSync(saved, applied.stderr);
  assert.match((await run(`group reset-offsets rewound --from-file ${saved} --live --export`)).stdout, /^"orders",0,3\n$/);
});

test('commands that start from the committed offset warn if that gives up an unconfirmed replay', async (context) => {
  const pollUntil = await startMember(context, 'replaying', [3, 4]);
  await Promise.all([run('group reset-offsets replaying --topic orders:0 --to-offset 1 --live --execute'), pollUntil(1)]);
  await pollUntil.consumer.commit();
  for (const command of [
    'reset-offsets replaying --topic orders:0 --shift-by -1 --live',
    'reset-offsets copy --topic orders:0 --to-group replaying',
    'skip replaying --topic orders:0',
  ]) {
    assert.match((await run(`group ${command}`)).stderr, /orders-0: group "replaying" may not have replayed offsets 1 to 3/);
  }
});

test('a group with an unconfirmed replay is not caught up, and the printed command confirms the replay', async (context) => {
  const pollUntil = await startMember(context, 'pending', [3, 4, 0]);
  await Promise.all([run('group reset-offsets pending --topic orders:0 --to-offset 1 --live --execute'), pollUntil(1)]);
  await pollUntil.consumer.commit();
  await pollUntil.consumer.close();
  const status = async (): Promise<unknown[]> => {
    const lag = await describeGroupLag(client, 'pending');
    return [lag?.lag, lag?.pendingReplayRecords, lag?.trend, lag?.warnings];
  };
  assert.deepEqual(await status(), [0, 3, 'unconfirmed', ['pending-replay']]);
  assert.match((await run('group describe pending')).stderr, /pending will read 3 record\(s\) of orders-0 again/);
  const { stdout, stderr } = await run('group list');
  assert.match(stdout, /^pending .* unconfirmed .* pending-replay$/m);
  const command =
    /confirm the replay with `.*(group reset-offsets pending .* --execute)/.exec(stderr)?.[1] ?? assert.fail(stderr);
  assert.equal((await run(command)).code, 0);
  assert.deepEqual(await status(), [0, 0, 'caught-up', []]);
});

test('a skip names the partitions without an offset, and copies nothing until they have one', async (context) => {
  const pollUntil = await startMember(context, 'skipping', [1]);
  const skip = 'group skip skipping --topic orders:0 --offset 1 --copy-to parked --live --execute';
  const rejected = await run(skip);
  assert.match(rejected.stderr, /UNCOMMITTED_PARTITIONS: .* for orders-1; .*\nhint: add --uncommitted/);
  assert.deepEqual([rejected.code, await committed('skipping'), await cluster.values('parked')], [1, [1], []]);
  const [applied] = await Promise.all([run(`${skip} --uncommitted latest`), pollUntil(2)]);
  assert.deepEqual([applied.code, await committed('skipping'), await cluster.values('parked')], [0, [2, 4, 0], ['b']]);
});

test('an empty group is reset with a warning about assign()', async () => {
  const { code, stderr } = await run('group reset-offsets empty --topic orders:0 --to-offset 2 --live --execute');
  assert.match(stderr, /assign\(\)/);
  assert.deepEqual([code, await committed('empty')], [0, [2]]);
});

test('a topic that the user may not read is neither reset nor named', async (context) => {
  await startMember(context, 'guarded', [1, 1, 0], ['orders', 'secret']);
  const resource = { resourceType: 'TOPIC', resourceName: 'secret', patternType: 'LITERAL' } as const;
  await createAcls(client, [{ ...resource, principal: 'User:*', host: '*', operation: 'READ', permission: 'DENY' }]);
  const { stderr } = await run('group reset-offsets guarded --topic orders:0 --to-offset 0 --live --execute');
  assert.match(stderr, /TOPIC_AUTHORIZATION_FAILED: .*another topic/);
  assert.deepEqual(await committed('guarded'), [1, 1, 0]);
});

test('the options of a live reset are checked', async () => {
  const reset = 'group reset-offsets g --topic orders --to-earliest';
  assert.match((await run(`${reset} --uncommitted latest`)).stderr, /--uncommitted needs --live/);
  assert.match((await run(`${reset} --live --uncommitted first`)).stderr, /"first"; it must be earliest or latest/);
  assert.match((await run(`${reset} --live --wait 5m`)).stderr, /the limit is 240000 ms/);
});
