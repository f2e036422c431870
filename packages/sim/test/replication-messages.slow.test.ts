/**
 * Counts the replication messages that a steady producer causes, and checks how soon followers learn the high watermark.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { Producer } from '@jackdaw/client';
import { SimClient } from '../src/node/sim-client.ts';
import { simulate } from './faults/world.ts';

const warmUpBatches = 10;
const batches = 100;

for (const { name, settings, messages, deadlineMs } of [
  { name: 'by default', settings: {}, messages: 4, deadlineMs: 55 },
  { name: 'with follower fetching', settings: { 'replica.selector.class': 'rack-aware' }, messages: 6, deadlineMs: 10 },
]) {
  test(`${name}, a batch costs ${messages} messages, and followers have the high watermark within ${deadlineMs} ms`, () =>
    simulate(
      ({ cluster, until }) => {
        const { world, bootstrap } = cluster;
        const client = new SimClient({ name: 'writer', world, seed: 5, bootstrap, settings: { codecs: nodeCodecs } });
        let acknowledged = 0;
        client.spawn(async () => {
          const producer = new Producer(await client.connect());
          while (acknowledged < warmUpBatches + batches) {
            await client.sleep(20);
            await producer.send({ topic: 't1', partition: 0, value: 'v' });
            acknowledged++;
          }
        }, assert.ifError);
        until('the producer is warmed up', () => acknowledged === warmUpBatches);
        const before = world.counts.replicationMessages;
        until('all batches are acknowledged', () => acknowledged === warmUpBatches + batches);
        assert.equal(world.counts.replicationMessages - before, messages * batches);
        const upToDate = (): number =>
          [...cluster.replicas()].filter((one) => one.partition.highWatermark === acknowledged).length;
        until('all replicas have the high watermark', () => upToDate() === 3, deadlineMs);
      },
      { settings },
    ));
}
