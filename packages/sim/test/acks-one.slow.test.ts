/** Tests when an acks=1 batch is acknowledged, and when it becomes visible, while the disks hold back their fsyncs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { Producer } from '@jackdaw/client';
import type { RunPlan } from '../src/cluster/plan.ts';
import { SimClient } from '../src/node/sim-client.ts';
import { simulate, type Simulation } from './faults/world.ts';

function planOf(replicationFactor: number): Partial<RunPlan> {
  return { settings: {}, topics: [{ name: 't1', partitions: 1, replicationFactor, minInsyncReplicas: 1, configs: {} }] };
}

/** Commits one record, holds all fsyncs, and sends a second one with acks=1. */
function sendWhileSyncsHang({ cluster, until, run }: Simulation) {
  const { world, bootstrap } = cluster;
  const leading = () => [...cluster.replicas()].find(({ partition }) => partition.name === 't1-0' && partition.leader !== null);
  const highWatermark = () => leading()?.partition.leader?.highWatermark;
  /** The high watermark at the time of each acks=1 acknowledgement. */
  const acknowledged: (number | undefined)[] = [];
  const client = new SimClient({ name: 'producer', world, seed: 5, bootstrap, settings: { codecs: nodeCodecs } });
  client.spawn(async () => {
    const connection = await client.connect();
    await new Producer(connection).send({ topic: 't1', partition: 0, value: 'committed' });
    for (const { disk } of cluster.nodes) disk.holdSyncs = true;
    await new Producer(connection, { acks: 1 }).send({ topic: 't1', partition: 0, value: 'held' });
    acknowledged.push(highWatermark());
  }, assert.ifError);
  until('the record is appended', () => leading()?.partition.log?.logEndOffset === 2);
  run(100);
  return { acknowledged, highWatermark };
}

test('with one replica, an acks=1 record is visible when it is acknowledged, and not before it is durable', () =>
  simulate((simulation) => {
    const { acknowledged, highWatermark } = sendWhileSyncsHang(simulation);
    assert.deepEqual([acknowledged, highWatermark()], [[], 1]);
    for (const { disk } of simulation.cluster.nodes) {
      disk.holdSyncs = false;
      disk.releaseSyncs();
    }
    simulation.run(100);
    assert.deepEqual(acknowledged, [2]);
  }, planOf(1)));

test('with followers in the ISR, acks=1 waits neither for them nor for an fsync', () =>
  simulate((simulation) => assert.deepEqual(sendWhileSyncsHang(simulation).acknowledged, [1]), planOf(3)));
