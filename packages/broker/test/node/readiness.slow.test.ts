/** Tests the readiness of real brokers that restart while another is down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';

test('while a broker is down, restarted brokers stay unready, except for one that clients need', async (context) => {
  const config = {
    'admin.port': 0,
    'min.insync.replicas': 2,
    'jackdaw.ready.settled.timeout.ms': 3_600_000,
    'jackdaw.sideline.enable': false,
  };
  const cluster = await startCluster({ brokers: 3, config, topics: { orders: { partitions: 3, replicationFactor: 3 } } });
  context.after(() => cluster.stop());
  const isReady = async (id: number): Promise<boolean> =>
    (await fetch(`http://127.0.0.1:${cluster.broker(id).broker?.adminPort}/health/ready`)).ok;
  const restart = async (id: number): Promise<void> => {
    await cluster.broker(id).stop();
    await cluster.broker(id).start();
    await cluster.waitForIsr('orders', 2);
  };
  await cluster.waitFor('ready brokers', async () => (await Promise.all([1, 2, 3].map(isReady))).every(Boolean));

  await cluster.broker(1).stop();
  await restart(2);
  assert.deepEqual([await isReady(2), await isReady(3)], [false, true]);

  await restart(3);
  await cluster.waitFor('one ready broker', async () => (await isReady(3)) || (await isReady(2)));
  assert.deepEqual([await isReady(2), await isReady(3)], [true, false]);

  await cluster.broker(1).start();
  await cluster.waitFor('ready brokers', async () => (await Promise.all([1, 2, 3].map(isReady))).every(Boolean));
});
