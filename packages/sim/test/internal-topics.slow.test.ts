/** Tests the replication factor of internal topics in clusters whose voters are not all brokers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unregisterBroker } from '@jackdaw/client';
import { allCoordinatorTopics } from '@jackdaw/metadata';
import { auditTopic } from '@jackdaw/protocol';
import { calmPlan } from '../src/cluster/draw-plan.ts';
import type { NodePlan, RunPlan } from '../src/cluster/plan.ts';
import { operate, removeVoterById } from './faults/operator.ts';
import { simulate, type Simulation } from './faults/world.ts';

const combined = 'broker,controller';
const coordinatorTopics = allCoordinatorTopics.map(({ name }) => name);
const template = calmPlan(7).nodes[0] ?? assert.fail('a plan has nodes');

/** Nodes 1 to 3 are the voters. The nodes in `lateIds` do not start by themselves. */
function planOf(roles: readonly NodePlan['roles'][], lateIds: number[] = [], settings = {}): Partial<RunPlan> {
  return {
    nodes: roles.map((one, i) => ({ ...template, id: i + 1, roles: one, startsAtOnce: !lateIds.includes(i + 1) })),
    voters: [1, 2, 3],
    topics: [],
    settings: {
      'admin.port': '-1',
      'offsets.topic.num.partitions': '2',
      'transaction.state.log.num.partitions': '2',
      ...settings,
    },
  };
}

function untilServing({ cluster, until }: Simulation, ids: readonly number[]): void {
  until('the brokers serve', () => ids.every((id) => cluster.image?.brokers.get(id)?.fenced === false));
}

function replicaCountsOf({ cluster }: Simulation, names: readonly string[]): (number | undefined)[] {
  return names.map((name) => cluster.image?.topicByName(name)?.partitions.get(0)?.replicas.length);
}

/** Lets a broker create the coordinators' topics, as it does for FindCoordinator, and returns their replica counts. */
function createCoordinatorTopics(simulation: Simulation, brokerId: number): (number | undefined)[] {
  void simulation.cluster.node(brokerId).services?.topicCreation.create(coordinatorTopics);
  simulation.run(2_000);
  return replicaCountsOf(simulation, coordinatorTopics);
}

test('two brokers and a controller-only voter get internal topics with two replicas', () =>
  simulate(
    (simulation) => {
      untilServing(simulation, [1, 2]);
      assert.deepEqual(createCoordinatorTopics(simulation, 1), [2, 2, 2]);
      simulation.until('the audit topic exists', () => replicaCountsOf(simulation, [auditTopic])[0] === 2);
    },
    planOf([combined, combined, 'controller'], [], { 'jackdaw.audit.topic.enable': 'true', 'default.replication.factor': '3' }),
  ));

test('a controller-only voter is still left out while it is down', () =>
  simulate(
    (simulation) => {
      untilServing(simulation, [1, 2]);
      simulation.cluster.node(3).kill('killed', 'processOnly');
      simulation.run(10_000);
      assert.deepEqual(createCoordinatorTopics(simulation, 1), [2, 2, 2]);
    },
    planOf([combined, combined, 'controller']),
  ));

test('internal topics wait for a voter that has yet to register as a broker', () =>
  simulate(
    (simulation) => {
      // A cluster forms only with all its voters, so the third one has to lose the registration that it has made.
      untilServing(simulation, [1, 2, 3]);
      simulation.cluster.node(3).kill('killed', 'processOnly');
      simulation.run(10_000);
      operate(simulation, 'unregister broker 3', (connection) => unregisterBroker(connection, 3));
      simulation.run(1_000);
      assert.deepEqual(createCoordinatorTopics(simulation, 1), [undefined, undefined, undefined]);
      simulation.cluster.node(3).start();
      untilServing(simulation, [3]);
      assert.deepEqual(createCoordinatorTopics(simulation, 1), [3, 3, 3]);
    },
    planOf([combined, combined, combined]),
  ));

test('a removed voter does not count, although the config still lists it', () =>
  simulate(
    (simulation) => {
      untilServing(simulation, [1, 2, 3]);
      removeVoterById(simulation, 3);
      simulation.cluster.node(3).kill('killed', 'processOnly');
      simulation.run(10_000);
      operate(simulation, 'unregister broker 3', (connection) => unregisterBroker(connection, 3));
      simulation.run(1_000);
      assert.deepEqual(createCoordinatorTopics(simulation, 1), [2, 2, 2]);
    },
    planOf([combined, combined, combined]),
  ));

const dedicated = ['controller', 'controller', 'controller', 'broker', 'broker', 'broker'] as const;

test('one broker with three dedicated controllers gets internal topics with one replica, once no other has followed it', () =>
  simulate(
    (simulation) => {
      untilServing(simulation, [4]);
      assert.deepEqual(createCoordinatorTopics(simulation, 4), [undefined, undefined, undefined]);
      simulation.run(30_000);
      assert.deepEqual(createCoordinatorTopics(simulation, 4), [1, 1, 1]);
    },
    planOf(dedicated, [5, 6]),
  ));

for (const key of ['default.replication.factor', 'offsets.topic.replication.factor']) {
  test(`with dedicated controllers, internal topics wait for the brokers that ${key} announces`, () =>
    simulate(
      (simulation) => {
        untilServing(simulation, [4, 5]);
        assert.deepEqual(createCoordinatorTopics(simulation, 4), [undefined, undefined, undefined]);
        simulation.cluster.node(6).start();
        untilServing(simulation, [6]);
        assert.deepEqual(createCoordinatorTopics(simulation, 4), [3, 3, 3]);
      },
      planOf(dedicated, [6], { [key]: '3' }),
    ));
}
