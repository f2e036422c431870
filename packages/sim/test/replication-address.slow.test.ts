/** Tests the address at which an added broker replicates if its config advertises only a listener for clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTopics } from '@jackdaw/client';
import { calmPlan } from '../src/cluster/draw-plan.ts';
import { clientPort, rpcPort } from '../src/node/sim-node.ts';
import { addVoterById, operate } from './faults/operator.ts';
import { simulate, type Simulation } from './faults/world.ts';

const added = 4;
const { nodes } = calmPlan(7);

/** Adds a broker that only the name `node4` leads to. */
function withAddedBroker(hostname: string, clientHost: string, work: (simulation: Simulation) => void): Promise<void> {
  const settings = {
    'jackdaw.machine': hostname,
    listeners: `PLAINTEXT://node4:${clientPort},CONTROLLER://:${rpcPort}`,
    'advertised.listeners': `PLAINTEXT://${clientHost}:${clientPort}`,
  };
  const newcomer = { ...(nodes[0] ?? assert.fail('a plan has nodes')), id: added, startsAtOnce: false, settings };
  return simulate(
    (simulation) => {
      start(simulation);
      work(simulation);
    },
    { nodes: [...nodes, newcomer], settings: { 'admin.port': '-1' } },
  );
}

function start({ cluster, until }: Simulation): void {
  const epochBefore = cluster.image?.brokers.get(added)?.brokerEpoch;
  cluster.node(added).start();
  until('the added broker serves', () => {
    const broker = cluster.image?.brokers.get(added);
    return broker?.fenced === false && broker.brokerEpoch !== epochBefore;
  });
}

function replicationHostOf({ cluster }: Simulation): string | undefined {
  return cluster.image?.brokers.get(added)?.endPoints.find(({ name }) => name === 'CONTROLLER')?.host;
}

for (const [situation, hostname, clientHost] of [
  ['a host name that no other machine knows', 'image-4711', 'node4'],
  ['the host name of another broker', 'node1', 'node4'],
  ['a working host name, and localhost for clients', 'node4', 'localhost'],
  ['a working host name, and an external name for clients', 'node4', 'kafka.example'],
] as const) {
  test(`a broker with ${situation} registers the host that its followers reach`, () =>
    withAddedBroker(hostname, clientHost, (simulation) => assert.equal(replicationHostOf(simulation), 'node4')));
}

test('a broker with an unknown host name keeps its leadership and its followers', () =>
  withAddedBroker('image-4711', 'node4', (simulation) => {
    operate(simulation, 'create a topic', (connection) =>
      createTopics(connection, [{ name: 'led', assignments: [[added, 1, 2]] }]),
    );
    simulation.run(60_000);
    const partition = simulation.cluster.image?.topicByName('led')?.partitions.get(0);
    assert.deepEqual([partition?.leader, partition?.leaderEpoch, partition?.isr], [added, 0, [added, 1, 2]]);
  }));

test('a broker with an unknown host name keeps its reachable host as a voter, and after a restart', () =>
  withAddedBroker('image-4711', 'node4', (simulation) => {
    const { cluster, run } = simulation;
    const voterData = (): string => Buffer.from(cluster.controller?.services?.quorum.voters?.get(added)?.data ?? []).toString();
    addVoterById(simulation, added);
    run(5_000);
    assert.match(voterData(), /node4/);
    cluster.node(added).kill('killed', 'processOnly');
    start(simulation);
    run(5_000);
    assert.equal(replicationHostOf(simulation), 'node4');
    assert.match(voterData(), /node4/);
  }));
