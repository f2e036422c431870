/** Tests the readiness of real brokers that restart while another is down, or that were cut off. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { brokerCommand, makeDirectory, TestProcess, untilWith } from '@jackdaw/harness';
import { freePorts, startCluster } from '@jackdaw/testing';

const until = untilWith({ timeoutMs: 90_000, intervalMs: 100 });
const skip = process.platform === 'win32' && 'Windows cannot suspend a process';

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

test('a broker that returns after a silence is unready until the cluster has settled again', { skip }, async (context) => {
  const directory = makeDirectory('readiness');
  const ports = await freePorts(6);
  const ids = [0, 1, 2];
  const brokers = ids.map((id) => {
    const settings = [
      `node.id=${id}`,
      `log.dirs=${join(directory, String(id))}`,
      `listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${ports[id]}`,
      `controller.quorum.voters=${ids.map((voter) => `${voter}@127.0.0.1:${ports[voter]}`).join()}`,
      'cluster.id=readiness',
      `admin.port=${ports[3 + id]}`,
      'schema.registry.port=-1',
      'jackdaw.ready.settled.timeout.ms=3600000',
      'jackdaw.sideline.probation.ms=10000',
    ];
    return new TestProcess(brokerCommand({ settings }));
  });
  context.after(() => Promise.all(brokers.map((broker) => broker.stop('SIGKILL'))));
  const bodyOf = (id: number, path: string): Promise<string> =>
    fetch(`http://127.0.0.1:${ports[3 + id]}/health/${path}`).then((response) => response.text(), String);
  const isReady = (id: number): Promise<boolean> =>
    fetch(`http://127.0.0.1:${ports[3 + id]}/health/ready`).then(
      ({ ok }) => ok,
      () => false,
    );
  const areAllReady = async (): Promise<boolean> => (await Promise.all(ids.map(isReady))).every(Boolean);
  await until('all brokers are ready', areAllReady);

  brokers[2]?.child.kill('SIGSTOP');
  await until('broker 2 is sidelined', async () => /broker 2 has been sidelined/.test(await bodyOf(0, 'settled')));
  brokers[2]?.child.kill('SIGCONT');
  await until('broker 2 fails its probe for that', async () => /broker 2 has been sidelined/.test(await bodyOf(2, 'ready')));
  assert.deepEqual(await Promise.all(ids.map(isReady)), [true, true, false]);
  await until('all brokers are ready again', areAllReady);
});
