/**
 * Tests that a planned broker replacement never makes producers wait for a timeout or a retry backoff. It runs on virtual time,
 * so machine load does not affect the result.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, Producer, unregisterBroker } from '@jackdaw/client';
import { calmPlan } from '../src/cluster/draw-plan.ts';
import type { RunPlan } from '../src/cluster/plan.ts';
import type { SimCluster } from '../src/cluster/sim-cluster.ts';
import { addVoterById, clientOf, operate, removeVoterById } from './faults/operator.ts';
import { simulate, type Simulation } from './faults/world.ts';

const partitions = 6;
const newcomer = 4;
/** The highest acceptable produce latency. A message and an fsync each take 0.5 ms, and retry backoff starts at 100 ms. */
const longestWaitMs = 60;

const calm = calmPlan(7);
const plan: Partial<RunPlan> = {
  nodes: [...calm.nodes, ...calm.nodes.slice(0, 1).map((node) => ({ ...node, id: newcomer, startsAtOnce: false }))],
  settings: {},
  topics: [{ name: 't1', partitions, replicationFactor: 3, minInsyncReplicas: 2, configs: {} }],
};

/** Produces to the partitions round-robin until stopped, and records the latency of each send. */
class Writer {
  readonly waitsMs: number[] = [];
  open = 0;
  failure: unknown;
  isStopped = false;

  constructor(cluster: SimCluster) {
    const { loop } = cluster.world;
    const client = clientOf(cluster, 'writer');
    const send = async (producer: Producer, partition: number): Promise<void> => {
      const sentMs = loop.nowMs;
      this.open++;
      await producer.send({ topic: 't1', partition, value: 'v' });
      this.open--;
      this.waitsMs.push(loop.nowMs - sentMs);
    };
    const fail = (error: unknown): void => void (this.failure ??= error);
    client.spawn(async () => {
      const producer = new Producer(await client.connect());
      for (let i = 0; !this.isStopped; i++) {
        void send(producer, i % partitions).catch(fail);
        await client.sleep(3);
      }
    }, fail);
  }
}

function replicasOn({ image }: SimCluster, id: number): number {
  const all = [...(image?.topicsById.values() ?? [])].flatMap((topic) => [...topic.partitions.values()]);
  return all.filter(({ replicas }) => replicas.includes(id)).length;
}

/** Removes a broker with the same steps as `jackdaw dev remove`. */
function leave(simulation: Simulation, id: number): void {
  const { cluster, until } = simulation;
  const drain = { key: 'jackdaw.balance.drain', operation: 'append', value: String(id) } as const;
  operate(simulation, 'drain', (connection) => alterConfigs(connection, { type: 'broker', name: '' }, [drain]));
  until('the broker is empty', () => replicasOn(cluster, id) === 0);
  addVoterById(simulation, newcomer);
  removeVoterById(simulation, id);
  cluster.node(id).stop();
  until('the broker has stopped', () => !cluster.node(id).isRunning);
  operate(simulation, 'unregister', (connection) => unregisterBroker(connection, id));
}

test("replacing the controller's broker with a new one delays no record by a timeout", () =>
  simulate((simulation) => {
    const { cluster, until, run } = simulation;
    const leaving = cluster.controller?.id ?? 0;
    const writer = new Writer(cluster);
    until('records are written', () => writer.waitsMs.length > 100);
    // Discard the first latencies, which include the wait for a producer id.
    writer.waitsMs.length = 0;
    cluster.node(newcomer).start();
    until('the new broker serves', () => cluster.image?.brokers.get(newcomer)?.fenced === false);
    leave(simulation, leaving);
    run(200);
    writer.isStopped = true;
    until('all records are acknowledged', () => writer.open === 0);
    assert.equal(writer.failure, undefined);
    assert.ok(writer.waitsMs.length > 300);
    assert.ok(Math.max(...writer.waitsMs) <= longestWaitMs, `a record has waited ${Math.max(...writer.waitsMs)} ms`);
  }, plan));
