/**
 * Skips, repeats and reorders the steps of "Recover a lost quorum" in docs/operate/disaster-recovery.md. Voters 2 and 3 are lost,
 * and voter 1 and broker 4 survive. Each mistake must be harmless or rejected, and the remedy must then lead to a cluster with
 * all records.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recoverQuorum, rejoinQuorum, systemPlatform } from '@jackdaw/broker';
import { addVoter, createTopics, describeQuorum, Producer } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { OperatedNodes, timeoutMs, variationsOf, voterIds, type Step } from './operated-nodes.ts';

const allIds = [...voterIds, 4];
const endOffsets = { orders: [2] };

function recover(nodes: OperatedNodes, id: number): Promise<void> {
  return nodes.command(id, (config) => recoverQuorum(config, systemPlatform, () => Promise.resolve(true)));
}

function rejoin(nodes: OperatedNodes, id: number): Promise<void> {
  return nodes.command(id, (config) => rejoinQuorum(config, systemPlatform, () => Promise.resolve()));
}

async function start(nodes: OperatedNodes, ...ids: number[]): Promise<void> {
  for (const id of ids) await nodes.start(id);
}

/** Adding a voter needs a running cluster, so it ends every variation. test/docs runs the command. */
async function expectRecovered(nodes: OperatedNodes): Promise<void> {
  await start(nodes, ...allIds.filter((id) => !nodes.runningIds.includes(id)));
  await nodes.expectCluster(allIds, endOffsets);
  const addVoters = (): Promise<true | undefined> =>
    nodes.withClient(1, async (client) => {
      const { voters, observers } = await describeQuorum(client);
      const next = observers.find(({ replicaId }) => voterIds.includes(replicaId));
      if (next === undefined) return voters.length === voterIds.length || undefined;
      const { name, host, port } = nodes.configOf(next.replicaId).controllerListener;
      await addVoter(client, { nodeId: next.replicaId, directoryId: next.directoryId, listeners: [{ name, host, port }] });
      return undefined;
    });
  await retryUntil('three voters', addVoters, { timeoutMs });
}

function whenReadinessSays(nodes: OperatedNodes, id: number, expected: RegExp): Promise<true> {
  return retryUntil(String(expected), async () => (assert.match(await nodes.readinessOf(id), expected), true as const), {
    timeoutMs,
  });
}

const steps: Step[] = [
  ['stop', (nodes) => nodes.stop(1, 4)],
  ['recover', (nodes) => recover(nodes, 1)],
  ['rejoin', (nodes) => rejoin(nodes, 4)],
  ['start the survivors', (nodes) => start(nodes, 4, 1)],
  ['replace the lost nodes', (nodes) => start(nodes, 2, 3)],
];

async function recoverAgain(nodes: OperatedNodes): Promise<void> {
  await whenReadinessSays(nodes, 1, /half of the voters have lost their metadata.*Recover a lost quorum/);
  await nodes.stop(...allIds);
  await recover(nodes, 1);
}

interface Outcome {
  readonly rejections: readonly string[];
  readonly remedy?: (nodes: OperatedNodes) => Promise<void>;
}

const inUse = ['1 exists', '4 exists'];
const rejoinBroker = (nodes: OperatedNodes): Promise<void> => rejoin(nodes, 4);

/** All other variations must cause no rejection. */
const outcomes = new Map<string, Outcome>([
  ['without "stop"', { rejections: inUse, remedy: (nodes) => recoverAgain(nodes).then(() => rejoinBroker(nodes)) }],
  ['with "recover" before "stop"', { rejections: ['1 exists'], remedy: recoverAgain }],
  ['without "recover"', { rejections: [], remedy: recoverAgain }],
  ['with "recover" twice', { rejections: ['1 ONLY_VOTER'] }],
  ['without "rejoin"', { rejections: ['4 SupersededError'], remedy: rejoinBroker }],
  ['with "rejoin" twice', { rejections: ['4 NO_METADATA'] }],
  ['with "start the survivors" twice', { rejections: inUse }],
  ['with "replace the lost nodes" twice', { rejections: ['2 exists', '3 exists'] }],
]);

test('mistakes during the recovery of a quorum', async (t) => {
  const original = await OperatedNodes.create(t);
  await start(original, ...allIds);
  await original.expectCluster(allIds, {});
  await original.withClient(1, async (client) => {
    const [created] = await createTopics(client, [{ name: 'orders', partitions: 1, replicationFactor: 4 }]);
    assert.ifError(created?.error);
    const producer = new Producer(client, {});
    for (const value of ['one', 'two']) await producer.send({ topic: 'orders', value });
    await producer.close();
  });
  await original.expectCluster(allIds, endOffsets);
  await original.stop(...allIds);

  const variations = variationsOf(steps);
  // The outcome of these depends on which nodes meet first, so they are tested below with a fixed order.
  variations.delete('with "start the survivors" before "rejoin"');
  variations.delete('with "replace the lost nodes" before "start the survivors"');
  variations.delete('without "start the survivors"');
  for (const [name, variation] of variations) {
    await t.test(name, async (context) => {
      const nodes = await OperatedNodes.create(context, original);
      for (const id of [2, 3]) await nodes.wipe(id);
      await start(nodes, 1, 4);
      for (const [, run] of variation) await run(nodes);
      const { rejections = [], remedy } = outcomes.get(name) ?? {};
      await nodes.whenRejected(...rejections);
      await remedy?.(nodes);
      await expectRecovered(nodes);
      assert.deepEqual(new Set(nodes.rejections), new Set(rejections));
    });
  }

  await t.test('a survivor that is started before it has rejoined stops', async (context) => {
    const nodes = await OperatedNodes.create(context, original);
    for (const id of [2, 3]) await nodes.wipe(id);
    await recover(nodes, 1);
    await start(nodes, 4);
    await rejoin(nodes, 4);
    await start(nodes, 1);
    await nodes.whenRejected('4 exists', '4 SupersededError');
    await rejoin(nodes, 4);
    await expectRecovered(nodes);
  });

  await t.test('replacements that start first form no cluster, and join the recovered one', async (context) => {
    const nodes = await OperatedNodes.create(context, original);
    for (const id of [2, 3]) await nodes.wipe(id);
    await recover(nodes, 1);
    await rejoin(nodes, 4);
    await start(nodes, 2, 3);
    await whenReadinessSays(nodes, 2, /forms a new cluster only once every voter.*Start voter 1,/);
    await start(nodes, 4);
    await whenReadinessSays(nodes, 4, /waits for the node on which the quorum was recovered/);
    await start(nodes, 1);
    await expectRecovered(nodes);
    assert.deepEqual(nodes.rejections, []);
  });

  await t.test('of two nodes that were both recovered, the second does not start until it has rejoined', async (context) => {
    const nodes = await OperatedNodes.create(context, original);
    await nodes.wipe(3);
    for (const id of [1, 2]) await recover(nodes, id);
    await rejoin(nodes, 4);
    await start(nodes, 1);
    await nodes.whenReady(1);
    await start(nodes, 2);
    assert.deepEqual(nodes.rejections, ['2 ForeignQuorumError']);
    await rejoin(nodes, 2);
    await expectRecovered(nodes);
  });
});
