/**
 * Tests streams groups on a real broker together with other features: the CLI, lag, group configs, feature levels and mirrors.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { apis, commitOffsets, describeConfigs, fetchOffsets, listGroups, type Cluster } from '@jackdaw/client';
import { errorName } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { runJackdaw } from '../queue/run-jackdaw.ts';
import { StreamThread, topologyOf } from './stream-thread.ts';

const config = { 'group.streams.initial.rebalance.delay.ms': 0, 'group.streams.assignment.interval.ms': 0 };
let cluster: TestCluster;
let client: Cluster;

before(async () => {
  cluster = await startCluster({ topics: { orders: { partitions: 2 } }, config });
  client = await cluster.client();
  await cluster.produce(
    'orders',
    [0, 0, 0, 1].map((partition) => ({ partition, value: 'order' })),
  );
});
after(() => cluster.stop());

async function commit(thread: StreamThread, groupId: string, offset: number): Promise<void> {
  const member = { memberId: thread.memberId, generationId: thread.epoch, groupInstanceId: null };
  const [outcome] = await commitOffsets(client, groupId, { offsets: [{ topic: 'orders', partition: 0, offset }], member });
  assert.ifError(outcome?.error);
}

test('group describe shows tasks with their lag, also after the application has stopped', async () => {
  const changelog = { name: 'billing-store', topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }] };
  const thread = new StreamThread(client, 'billing', topologyOf('orders', changelog));
  await cluster.waitFor('tasks', () => thread.hasTasks());
  const [topic] = await describeConfigs(client, [{ type: 'topic', name: changelog.name }], { keys: ['cleanup.policy'] });
  assert.equal(topic?.entries[0]?.value, 'compact');
  await commit(thread, 'billing', 1);

  const tasks = async (): Promise<unknown[]> => {
    const { stdout } = await runJackdaw(cluster, 'group describe billing --tasks -o json');
    return (JSON.parse(stdout) as Record<string, unknown>[]).map(({ id, lag, activeMemberId }) => [id, lag, activeMemberId]);
  };
  assert.deepEqual(await tasks(), [
    ['0_0', 2, 'thread'],
    ['0_1', 1, 'thread'],
  ]);
  assert.match((await runJackdaw(cluster, 'group list')).stdout, /billing +Stable +streams +streams +1 +3 /);
  assert.match((await runJackdaw(cluster, 'group describe billing --members')).stdout, /billing +thread .* 0_0,0_1/);
  const topology = await runJackdaw(cluster, 'group describe billing --topology');
  assert.match(topology.stdout, /subtopology 0, 2 task\(s\)\n +reads +orders\n +changelogs +billing-store/);
  assert.match(topology.stderr, /the processors of billing are unknown/);
  const reset = 'group reset-offsets billing --topic orders:0 --to-latest --execute';
  assert.equal((await runJackdaw(cluster, reset)).code, 1);

  await thread.heartbeat({ memberEpoch: -1 });
  assert.equal((await runJackdaw(cluster, reset)).code, 0);
  assert.deepEqual(await tasks(), [
    ['0_0', 0, null],
    ['0_1', 1, null],
  ]);
  assert.equal((await runJackdaw(cluster, 'group delete billing -y')).code, 0);
});

test('group describe explains a group that is not ready, and rejects --tasks for another type of group', async () => {
  const thread = new StreamThread(client, 'wide', topologyOf('orders', { name: 'wide-store', replicationFactor: 3 }));
  await cluster.waitFor('the failure', async () => (await thread.statuses()).includes('failed'));
  const { stderr } = await runJackdaw(cluster, 'group describe wide --state');
  assert.match(
    stderr,
    /wide is not ready: Internal topics are missing: wide-store\. Creation of wide-store failed: .*replication/i,
  );
  const notReady = await listGroups(client, { states: ['NotReady'], types: ['streams'] });
  assert.equal(notReady.map(({ groupId }) => groupId).join(), 'wide');

  await commitOffsets(client, 'plain', { offsets: [{ topic: 'orders', partition: 0, offset: 1 }] });
  const wrongType = await runJackdaw(cluster, 'group describe plain --tasks');
  assert.deepEqual([wrongType.code, wrongType.stdout], [1, '']);
  assert.match(wrongType.stderr, /needs a streams group, but "plain" is a classic group/);
  assert.equal((await runJackdaw(cluster, 'group describe wide --tasks --members')).code, 2);
  const config = await runJackdaw(cluster, 'group config set wide streams.num.standby.replicas=3');
  assert.match(config.stdout + config.stderr, /less than or equal to 2\. Lower it from 3/);
});

test('a mirror copies the offsets of a streams group, and the application takes them over', async (context) => {
  const thread = new StreamThread(client, 'mirrored', topologyOf('orders'));
  await cluster.waitFor('tasks', () => thread.hasTasks());
  await commit(thread, 'mirrored', 2);
  const target = await startCluster({ config });
  context.after(() => target.stop());
  const created = await runJackdaw(target, `mirror create old --source ${cluster.bootstrapServers} --topic orders`);
  assert.equal(created.code, 0, created.stderr);
  const copy = await target.client();
  await target.waitFor('the offset', async () => (await fetchOffsets(copy, 'mirrored'))[0]?.offset === 2, 60_000);

  const successor = new StreamThread(copy, 'mirrored', topologyOf('orders'));
  await target.waitFor('tasks', () => successor.hasTasks());
  assert.equal((await fetchOffsets(copy, 'mirrored'))[0]?.offset, 2);
});

test('below streams.version 1, a heartbeat is rejected with the remedy and creates no group', async () => {
  const featureUpdates = [{ feature: 'streams.version', maxVersionLevel: 0, upgradeType: 2 }];
  assert.equal((await client.callAny(apis.updateFeatures, { timeoutMs: 10_000, featureUpdates })).errorCode, 0);
  let attempts = 0;
  await cluster.waitFor('the lower level', async () => {
    const { errorCode, errorMessage } = await new StreamThread(client, `late-${++attempts}`, topologyOf('orders')).heartbeat();
    return errorName(errorCode) === 'UNSUPPORTED_VERSION' && errorMessage?.includes('jackdaw cluster features upgrade') === true;
  });
  assert.ok((await listGroups(client)).every(({ groupId }) => groupId !== `late-${attempts}`));
});
