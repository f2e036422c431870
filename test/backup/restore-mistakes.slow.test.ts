/**
 * Skips, repeats and reorders the steps of "Restore a cluster" in docs/operate/backup.md. Each mistake must be harmless or
 * rejected, and the remedy must then lead to a cluster with all records, including those of partitions with one replica.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { loadConfig, openPoint, prepareRestore, systemPlatform, type OpenPoint } from '@jackdaw/broker';
import { TransactionalProducer, type Cluster } from '@jackdaw/client';
import { retryUntil, until } from '@jackdaw/harness';
import { BackedUpCluster, key } from './backed-up-cluster.ts';
import { OperatedNodes, timeoutMs, variationsOf, voterIds, type Step } from './operated-nodes.ts';

const endOffsets = { single: [1, 1, 1], replicated: [2] };
const notRestored = (id: number): string => `${id} NotRestoredError`;

/** All other variations must cause no rejection. */
const expectedRejections = new Map<string, readonly string[]>([
  ...voterIds.map((id) => [`without "restore ${id}"`, [notRestored(id)]] as const),
  ...voterIds.map((id) => [`with "restore ${id}" twice`, [`${id} DIRECTORY_NOT_EMPTY`]] as const),
  ...voterIds.map((id) => [`with "start ${id}" twice`, [`${id} exists`]] as const),
]);

async function initTransactions(client: Cluster): Promise<true> {
  const producer = await TransactionalProducer.open(client, { transactionalId: 'billing' });
  await producer.close();
  return true;
}

test('mistakes during the restore of a cluster', async (t) => {
  const topics = { single: { partitions: 3, replicationFactor: 1 }, replicated: { partitions: 1, replicationFactor: 3 } };
  const source = await BackedUpCluster.start(t, { brokers: 3, topics });
  await source.jackdaw.produce(
    'single',
    [0, 1, 2].map((partition) => ({ partition, value: 'only copy' })),
  );
  await source.jackdaw.produce('replicated', ['one', 'two']);
  await initTransactions(source.client);
  const sequences = [await source.nextPoint(), await source.nextPoint()];
  await source.jackdaw.stop();
  const loaded = loadConfig({ env: {}, sets: [`jackdaw.store.url=${join(source.directory, 'store')}`] });
  const store = systemPlatform.openStore((loaded.ok && loaded.config.store) || assert.fail('there is no store'));
  t.after(() => store.close());
  const open = (sequence = 0): Promise<OpenPoint> =>
    openPoint(store, systemPlatform, { backupId: null, point: { sequence }, encryptionKey: key }, assert.ifError);
  const [earlierPoint, point] = [await open(sequences[0]), await open(sequences[1])];

  const restore = (
    nodes: OperatedNodes,
    id: number,
    { from = point, brokerIds = voterIds, platform = systemPlatform } = {},
  ): Promise<void> =>
    nodes.command(id, async (config) => prepareRestore(config, platform, from, { brokerIds, keepsTier: true }).run());
  const planner = await OperatedNodes.create(t);
  const setClusterId = (nodes: OperatedNodes, brokerIds = voterIds): Promise<void> => {
    const { clusterId } = prepareRestore(planner.configOf(1), systemPlatform, point, { brokerIds, keepsTier: true }).plan;
    nodes.settings.splice(0, Infinity, `cluster.id=${clusterId}`);
    return Promise.resolve();
  };
  const startAll = async (nodes: OperatedNodes, ids = voterIds): Promise<void> => {
    for (const id of ids) if (!nodes.runningIds.includes(id)) await nodes.start(id);
  };
  const followRemedy = async (nodes: OperatedNodes, ids: readonly number[], brokerIds = voterIds): Promise<void> => {
    for (const id of ids) {
      await nodes.wipe(id);
      await restore(nodes, id, { brokerIds });
    }
    await startAll(nodes, brokerIds);
    await nodes.expectCluster(brokerIds, endOffsets);
  };
  const steps: Step[] = [
    ...voterIds.map((id): Step => [`restore ${id}`, (nodes) => restore(nodes, id)]),
    ['set cluster.id', setClusterId],
    ...voterIds.map((id): Step => [`start ${id}`, (nodes) => nodes.start(id)]),
  ];

  for (const [name, variation] of variationsOf(steps)) {
    await t.test(name, async (context) => {
      const nodes = await OperatedNodes.create(context);
      for (const [, run] of variation) await run(nodes);
      const expected = expectedRejections.get(name) ?? [];
      await nodes.whenRejected(...expected);
      await followRemedy(
        nodes,
        voterIds.filter((id) => expected.includes(notRestored(id))),
      );
      assert.deepEqual(nodes.rejections, expected);
    });
  }

  for (const hasMarker of [true, false]) {
    const release = hasMarker ? 'this release' : '0.4.0';
    await t.test(
      `an empty majority that started first waits, and stops when it meets a node that ${release} restored`,
      async (context) => {
        const nodes = await OperatedNodes.create(context);
        await restore(nodes, 1);
        if (!hasMarker) rmSync(join(nodes.directory, '1', 'raft', 'restored'));
        await setClusterId(nodes);
        await startAll(nodes, [2, 3]);
        await until('node 2 waits for node 1', async () => (await nodes.readinessOf(2)).includes('Start voter 1,'), {
          timeoutMs,
        });
        await nodes.start(1);
        await nodes.whenRejected(notRestored(2), notRestored(3));
        assert.deepEqual(nodes.runningIds, [1]);
        await nodes.stop(1);
        await startAll(nodes, [2, 3]);
        assert.deepEqual(nodes.runningIds, [], 'they stay stopped while the restored node is down');
        await followRemedy(nodes, [2, 3]);
      },
    );
  }

  await t.test('an empty majority that starts later gets no vote that it would lose with its restore', async (context) => {
    const nodes = await OperatedNodes.create(context);
    await restore(nodes, 1);
    await setClusterId(nodes);
    await startAll(nodes);
    await nodes.whenRejected(notRestored(2), notRestored(3));
    await followRemedy(nodes, [2, 3]);
  });

  await t.test('a node that was started before its restore cannot be restored over its data', async (context) => {
    const nodes = await OperatedNodes.create(context);
    await nodes.start(2);
    for (const id of voterIds) await restore(nodes, id);
    assert.deepEqual(nodes.rejections, ['2 DIRECTORY_NOT_EMPTY']);
    await followRemedy(nodes, [2]);
  });

  await t.test('a node from another point stays out of the cluster, and logs why', async (context) => {
    const nodes = await OperatedNodes.create(context);
    for (const id of voterIds) await restore(nodes, id, { from: id === 3 ? earlierPoint : point });
    await startAll(nodes);
    await nodes.whenReady(1, 2);
    const isLogged = (): Promise<true | undefined> =>
      Promise.resolve(/must be restored with the same --backup/.test(nodes.log) || undefined);
    await retryUntil('the warning', isLogged, { timeoutMs });
    await nodes.expectCluster([1, 2], {});
    await followRemedy(nodes, [3]);
  });

  await t.test('a node that a second restore of the same point left out must be restored again', async (context) => {
    const nodes = await OperatedNodes.create(context);
    for (const id of voterIds) await restore(nodes, id);
    await setClusterId(nodes);
    await startAll(nodes);
    await nodes.expectCluster(voterIds, endOffsets);
    await nodes.stop(...voterIds);
    const aMinuteLater = { ...systemPlatform, clock: { ...systemPlatform.clock, wallMs: () => Date.now() + 60_000 } };
    for (const id of [1, 2]) {
      await nodes.wipe(id);
      await restore(nodes, id, { platform: aMinuteLater });
    }
    await startAll(nodes, [1, 2]);
    await nodes.expectCluster([1, 2], {});
    await nodes.start(3);
    await nodes.whenRejected(notRestored(3));
    await followRemedy(nodes, [3]);
  });

  await t.test('transactions work before the last node has started', async (context) => {
    const nodes = await OperatedNodes.create(context);
    for (const id of voterIds) await restore(nodes, id);
    await setClusterId(nodes);
    await startAll(nodes, [1, 2]);
    await retryUntil('a producer id', () => nodes.withClient(1, initTransactions), { timeoutMs });
  });

  const withBroker = [...voterIds, 4];
  await t.test('a broker that is no voter must be restored too', async (context) => {
    const nodes = await OperatedNodes.create(context);
    for (const id of voterIds) await restore(nodes, id, { brokerIds: withBroker });
    await setClusterId(nodes, withBroker);
    await startAll(nodes, withBroker);
    await nodes.whenRejected(notRestored(4));
    await followRemedy(nodes, [4], withBroker);
  });

  await t.test('a restored broker that is no voter stops a quorum that was not restored, and keeps its logs', async (context) => {
    const nodes = await OperatedNodes.create(context);
    await restore(nodes, 4, { brokerIds: withBroker });
    await setClusterId(nodes, withBroker);
    await startAll(nodes);
    await nodes.whenReady(...voterIds);
    await nodes.start(4);
    await nodes.whenRejected(...voterIds.map(notRestored));
    await followRemedy(nodes, voterIds, withBroker);
  });

  await t.test('a new node and a replaced disk join a restored cluster, even while a broker is awaited', async (context) => {
    const nodes = await OperatedNodes.create(context);
    for (const id of withBroker) await restore(nodes, id, { brokerIds: withBroker });
    await setClusterId(nodes, withBroker);
    await startAll(nodes, [...voterIds, 5]);
    await nodes.expectCluster([...voterIds, 5], {});
    await nodes.wipe(3);
    await startAll(nodes, withBroker);
    await nodes.expectCluster([...withBroker, 5], { replicated: [2] });
    assert.deepEqual(nodes.rejections, []);
  });
});
