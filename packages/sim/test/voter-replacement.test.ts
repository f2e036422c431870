/** Tests the manual's procedures for replacing a dead voter or a voter's disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { calmPlan } from '../src/cluster/draw-plan.ts';
import type { RunPlan } from '../src/cluster/plan.ts';
import { wipeDisks } from '../src/faults/damage-faults.ts';
import { rpcPort } from '../src/node/sim-node.ts';
import { addVoterById, removeVoterById } from './faults/operator.ts';
import { simulate, type Simulation } from './faults/world.ts';

const newcomer = 4;
const { nodes } = calmPlan(7);
const plan: Partial<RunPlan> = {
  nodes: [...nodes, ...nodes.slice(0, 1).map((node) => ({ ...node, id: newcomer, startsAtOnce: false }))],
  settings: {},
};

function addNewcomer(simulation: Simulation): void {
  const { cluster, until } = simulation;
  cluster.node(newcomer).start();
  until('the new broker serves', () => cluster.image?.brokers.get(newcomer)?.fenced === false);
  addVoterById(simulation, newcomer);
}

/** Returns the controller's voter set. A voter that is catching up on a new disk is marked. */
function votersOf({ cluster }: Simulation): string {
  const voters = [...(cluster.controller?.services?.quorum.voters ?? [])];
  const names = voters.map(([id, { isVacant }]) => (isVacant ? `${id} (vacant)` : String(id)));
  return names.toSorted().join();
}

test('a voter that died before the controller was elected can be removed', () =>
  simulate((simulation) => {
    const { cluster, until } = simulation;
    const dead = cluster.controller ?? assert.fail('no controller');
    dead.kill('killed', 'processOnly');
    until('a new controller is elected', () => cluster.controller !== null);
    addNewcomer(simulation);
    removeVoterById(simulation, dead.id);
    assert.equal(votersOf(simulation), [1, 2, 3, newcomer].filter((id) => id !== dead.id).join());
  }, plan));

test('a voter that died while it caught up on a new disk can be removed', () =>
  simulate((simulation) => {
    const { cluster, until } = simulation;
    addNewcomer(simulation);
    const node = cluster.node(cluster.controller?.id === 1 ? 2 : 1);
    node.kill('killed', 'processOnly');
    wipeDisks(node);
    node.start();
    until('the voter is vacant', () => votersOf(simulation).includes('vacant'));
    node.kill('killed', 'processOnly');
    removeVoterById(simulation, node.id);
    assert.equal(votersOf(simulation), [1, 2, 3, newcomer].filter((id) => id !== node.id).join());
  }, plan));

test('a voter with a new disk rejoins although its config does not list the controller', () =>
  simulate((simulation) => {
    const { cluster, until, run } = simulation;
    addNewcomer(simulation);
    removeVoterById(simulation, 1);
    cluster.node(1).kill('killed', 'processOnly');
    for (let restarts = 0; cluster.controller?.id !== newcomer; restarts++) {
      assert.ok(restarts < 20, 'the new voter never becomes the controller');
      const { controller } = cluster;
      controller?.kill('killed', 'processOnly');
      run(1_000);
      controller?.start();
      run(3_000);
    }
    const node = cluster.node(2);
    node.kill('killed', 'processOnly');
    wipeDisks(node);
    node.start();
    until('the voter has its new directory', () => {
      const recorded = cluster.controller?.services?.quorum.voters?.get(2)?.directoryId;
      return recorded !== undefined && recorded === node.services?.quorum.status.directoryId;
    });
    assert.equal(cluster.controller?.id, newcomer);
    assert.equal(votersOf(simulation), '2,3,4');
  }, plan));

test('a voter that was offline while all voters were replaced finds the quorum through its bootstrap servers', () =>
  simulate(
    (simulation) => {
      const { cluster, until } = simulation;
      const offline = cluster.node(cluster.controller?.id === 1 ? 2 : 1);
      offline.kill('killed', 'processOnly');
      addNewcomer(simulation);
      const others = [1, 2, 3].filter((id) => id !== offline.id);
      for (const id of [offline.id, ...others]) {
        removeVoterById(simulation, id);
        until('another node leads', () => ![undefined, id].includes(cluster.controller?.id));
      }
      for (const id of others) cluster.node(id).kill('killed', 'processOnly');
      offline.start();
      until('it follows the new voter', () => offline.services?.quorum.softState.leaderId === newcomer);
      assert.equal(votersOf(simulation), '4');
    },
    {
      ...plan,
      settings: { 'controller.quorum.bootstrap.servers': [1, 2, 3, newcomer].map((id) => `node${id}:${rpcPort}`).join() },
    },
  ));
