/**
 * Tests KIP-848 consumer groups on real brokers: rebalancing, coordinator failover, and gating by the `group.version` feature.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { alterConfigs, commitOffsets, describeGroup, listGroups, updateFeatures } from '@jackdaw/client';
import { startCluster, type ClusterOptions, type TestCluster } from '../src/index.ts';
import { AssignedMember } from './assigned-group.ts';

const topics = { orders: { partitions: 6 } };
const groupId = 'billing';

async function clusterFor(t: TestContext, options: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster(options);
  t.after(() => cluster.stop());
  return cluster;
}

/** Sends heartbeats until each member has its expected number of partitions, asserting that none has two owners. */
async function settle(cluster: TestCluster, expected: readonly (readonly [AssignedMember, number])[]): Promise<void> {
  // waitFor retries after an exception, so a violation is recorded here and asserted afterwards.
  const overlaps: string[] = [];
  await cluster.waitFor(`assignments of ${expected.map(([, count]) => count).join()}`, async () => {
    for (const [member] of expected) await member.beat();
    const owned = expected.flatMap(([member]) => member.partitions.map(({ topic, partition }) => `${topic}-${partition}`));
    if (new Set(owned).size < owned.length) overlaps.push(owned.toSorted().join());
    return expected.every(([member, count]) => member.partitions.length === count);
  });
  assert.deepEqual(overlaps, [], 'a partition had two owners');
}

test('members share the partitions and keep them when their coordinator is killed', async (t) => {
  const cluster = await clusterFor(t, { brokers: 3, topics });
  const client = await cluster.client();
  const one = new AssignedMember(client, { groupId, memberId: 'one', topics: ['orders'] });
  const two = new AssignedMember(client, { groupId, memberId: 'two', regex: 'ord.*' });
  await settle(cluster, [[one, 6]]);
  await settle(cluster, [
    [one, 3],
    [two, 3],
  ]);
  await commitOffsets(client, groupId, {
    offsets: [{ topic: 'orders', partition: 0, offset: 0 }],
    member: { memberId: 'one', generationId: one.epoch, groupInstanceId: null },
  });

  const { group } = await describeGroup(client, groupId);
  assert.deepEqual([group?.type, group?.state, group?.protocol], ['consumer', 'Stable', 'uniform']);
  assert.deepEqual(
    group?.members.map(({ memberId, partitions, assigned }) => [memberId, partitions.length, assigned?.targetPartitions.length]),
    [
      ['one', 3, 3],
      ['two', 3, 3],
    ],
  );
  assert.deepEqual(
    (await listGroups(client, { types: ['consumer'] })).map((listed) => [listed.groupId, listed.type]),
    [[groupId, 'consumer']],
  );

  const epochs = [one.epoch, two.epoch];
  await cluster.broker(group.coordinatorId).kill();
  await settle(cluster, [
    [one, 3],
    [two, 3],
  ]);
  assert.deepEqual([one.epoch, two.epoch], epochs, 'nobody had to join again');
  await two.leave();
  await settle(cluster, [[one, 6]]);
});

test('group configs override the defaults within the broker limits', async (t) => {
  const cluster = await clusterFor(t, { brokers: 1, topics });
  const client = await cluster.client();
  const set = (value: string) =>
    alterConfigs(client, { type: 'group', name: groupId }, [{ key: 'consumer.heartbeat.interval.ms', operation: 'set', value }]);
  const member = new AssignedMember(client, { groupId, memberId: 'one', topics: ['orders'] });
  await settle(cluster, [[member, 6]]);
  assert.equal(member.heartbeatIntervalMs, 5_000);
  assert.match((await set('60000')).error?.message ?? '', /must be in the range 5000 to 15000/);
  assert.equal((await set('7000')).error, undefined);
  await cluster.waitFor('the new interval', async () => {
    await member.beat();
    return member.heartbeatIntervalMs === 7_000;
  });
});

test('consumer groups are unsupported below group.version 1', async (t) => {
  const cluster = await clusterFor(t, { brokers: 1, topics });
  const client = await cluster.client();
  await updateFeatures(client, [{ name: 'group.version', level: 0, downgrade: 'safe' }]);
  const member = new AssignedMember(client, { groupId, memberId: 'one', topics: ['orders'] });
  await assert.rejects(member.beat(), { codeName: 'UNSUPPORTED_VERSION' });
  assert.equal((await describeGroup(client, groupId)).error?.codeName, 'GROUP_ID_NOT_FOUND');
  await updateFeatures(client, [{ name: 'group.version', level: 1 }]);
  await settle(cluster, [[member, 6]]);
});
