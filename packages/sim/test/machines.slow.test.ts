/**
 * Tests that three machines of 16 brokers cost no more per batch than three single brokers, and survive the loss of a machine.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { createTopics, Producer } from '@jackdaw/client';
import { calmPlan } from '../src/cluster/draw-plan.ts';
import type { NodePlan, RunPlan } from '../src/cluster/plan.ts';
import type { SimCluster } from '../src/cluster/sim-cluster.ts';
import { SimClient } from '../src/node/sim-client.ts';
import { simulate, type Simulation } from './faults/world.ts';

const machines = 3;
const machineOf = (nodeId: number): number => (nodeId - 1) % machines;

function planOf(brokersPerMachine: number): Partial<RunPlan> {
  const template = calmPlan(7).nodes[0] as NodePlan;
  const nodes = Array.from({ length: machines * brokersPerMachine }, (_, i): NodePlan => {
    const settings = {
      'jackdaw.machine': `machine-${machineOf(i + 1)}`,
      'jackdaw.instance': String(Math.floor(i / machines) + 1),
    };
    return { ...template, id: i + 1, roles: i < machines ? 'broker,controller' : 'broker', settings };
  });
  return { nodes, settings: { 'admin.port': '-1', 'broker.rack': 'one-zone' }, topics: [] };
}

function partitionsOf({ image }: SimCluster) {
  return [...(image?.topicsById.values() ?? [])].flatMap((topic) => [...topic.partitions.values()]);
}

function isInSync(cluster: SimCluster): boolean {
  return partitionsOf(cluster).every(({ isr, replicas }) => isr.length === replicas.length);
}

/** Creates a topic with one partition per broker, and produces to it in rounds of one record for each partition. */
class Load {
  /** The acknowledged offsets of each partition. */
  readonly offsets: number[][];
  rounds = 0;
  #failure: unknown;
  readonly #simulation: Simulation;

  constructor(simulation: Simulation) {
    const { world, bootstrap, nodes } = simulation.cluster;
    this.#simulation = simulation;
    simulation.until('all brokers serve', () => nodes.every(({ broker }) => broker !== null));
    this.offsets = Array.from({ length: nodes.length }, () => []);
    const client = new SimClient({ name: 'load', world, seed: 5, bootstrap, settings: { codecs: nodeCodecs } });
    client.spawn(
      () => this.#produce(client),
      (error) => void (this.#failure = error),
    );
  }

  awaitRounds(count: number): void {
    const end = this.rounds + count;
    this.#simulation.until('records are acknowledged', () => this.rounds >= end || this.#failure !== undefined, 60_000);
    assert.equal(this.#failure, undefined);
  }

  async #produce(client: SimClient): Promise<void> {
    const connection = await client.connect();
    const configs = { 'min.insync.replicas': '2' };
    await createTopics(connection, [{ name: 't', partitions: this.offsets.length, replicationFactor: 3, configs }]);
    const producer = new Producer(connection);
    for (; ; this.rounds++) {
      const sends = this.offsets.map(async (offsets, partition) => {
        offsets.push((await producer.send({ topic: 't', partition, value: 'v' })).offset);
      });
      await Promise.all(sends);
      await client.sleep(100);
    }
  }
}

async function costsOf(brokersPerMachine: number) {
  const rounds = 20;
  const costs = { streamsPerBroker: 0, messagesPerBatch: 0, syncsPerBatch: 0 };
  await simulate((simulation) => {
    const { world, nodes } = simulation.cluster;
    const load = new Load(simulation);
    load.awaitRounds(5);
    const before = { ...world.counts };
    load.awaitRounds(rounds);
    const batches = rounds * load.offsets.length;
    costs.streamsPerBroker = world.counts.replicationStreams / nodes.length;
    costs.messagesPerBatch = (world.counts.replicationMessages - before.replicationMessages) / batches;
    costs.syncsPerBatch = (world.counts.syncs - before.syncs) / batches;
  }, planOf(brokersPerMachine));
  return costs;
}

test('16 brokers on each machine need as few streams, messages and syncs as one', async (context) => {
  const onWarning = context.mock.fn();
  process.on('warning', onWarning);
  const [one, sixteen] = [await costsOf(1), await costsOf(16)];
  context.diagnostic(`3 x 1: ${JSON.stringify(one)}; 3 x 16: ${JSON.stringify(sixteen)}`);
  assert.deepEqual([one.streamsPerBroker, sixteen.streamsPerBroker], [2, 2]);
  assert.ok(one.messagesPerBatch > 0 && sixteen.messagesPerBatch <= 1.15 * one.messagesPerBatch);
  assert.ok(one.syncsPerBatch > 0 && sixteen.syncsPerBatch <= 1.15 * one.syncsPerBatch);
  assert.equal(onWarning.mock.callCount(), 0, 'a client that connects to 48 brokers prints no warning');
});

test('each of three machines with 16 brokers can lose power in turn without losing a record', () =>
  simulate((simulation) => {
    const { cluster, until } = simulation;
    const load = new Load(simulation);
    load.awaitRounds(2);
    for (const { replicas } of partitionsOf(cluster)) assert.equal(new Set(replicas.map(machineOf)).size, machines);
    for (let machine = 0; machine < machines; machine++) {
      const nodes = cluster.nodes.filter(({ id }) => machineOf(id) === machine);
      for (const node of nodes) node.kill('power', 'random');
      load.awaitRounds(3);
      for (const node of nodes) node.start();
      until('the machine is in sync again', () => isInSync(cluster), 60_000);
    }
    load.awaitRounds(2);
    // A lost record would leave its offset to a later one, and a duplicate would leave a gap.
    for (const offsets of load.offsets) assert.deepEqual(offsets, [...offsets.keys()]);
  }, planOf(16)));
