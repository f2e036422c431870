/**
 * Tests the registry's recovery from a batch of `_schemas` that is corrupt on disk (B3). The broker is stopped cleanly, so that
 * the registry's own read finds the corruption, and not log recovery.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { electLeaders } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { registryConfig, requestRegistry } from './registry-client.ts';

/** Registers the subjects first, second and third, and restarts the leader with a flipped bit in the batch of one. */
async function startWithCorruptLeader(context: TestContext, brokers: number, damaged = 'second'): Promise<TestCluster> {
  const cluster = await startCluster({ brokers, config: { ...registryConfig, 'auto.leader.rebalance.enable': false } });
  context.after(() => cluster.stop());
  for (const subject of ['first', 'second', 'third']) await register(cluster, subject);
  await cluster.waitForIsr('_schemas', brokers);
  const leader = await cluster.waitForLeader('_schemas', 0);
  await cluster.broker(leader).stop();
  const path = join(cluster.directory, String(leader), '_schemas-0', '00000000000000000000.log');
  const bytes = readFileSync(path);
  const position = bytes.indexOf(damaged);
  bytes.writeUInt8(bytes.readUInt8(position) ^ 1, position);
  writeFileSync(path, bytes);
  await cluster.broker(leader).start();
  return cluster;
}

async function register(cluster: TestCluster, subject: string): Promise<unknown> {
  const schema = JSON.stringify({ type: 'fixed', name: subject, size: 1 });
  const { status, body } = await requestRegistry(cluster, ['POST', `/subjects/${subject}/versions`], { body: { schema } });
  assert.equal(status, 200, JSON.stringify(body));
  return (body as { id: number }).id;
}

test('B3: with one replica, the registry loses only the corrupt batch and accepts new schemas', async (context) => {
  const cluster = await startWithCorruptLeader(context, 1);
  assert.deepEqual((await requestRegistry(cluster, ['GET', '/subjects'])).body, ['first', 'third']);
  assert.equal((await requestRegistry(cluster, ['GET', '/schemas/ids/2'])).status, 404);
  assert.equal(await register(cluster, 'fourth'), 4);
});

test('B3: the id in a lost last batch is not issued again, even after a restart', async (context) => {
  const cluster = await startWithCorruptLeader(context, 1, 'third');
  assert.deepEqual((await requestRegistry(cluster, ['GET', '/subjects'])).body, ['first', 'second']);
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  const id = Number(await register(cluster, 'fourth'));
  assert.ok(id > 3, `id ${id} was issued twice`);
  assert.equal(await register(cluster, 'fifth'), id + 1);
});

test('B3: with three replicas, a corrupt batch on the leader loses no schema', async (context) => {
  const cluster = await startWithCorruptLeader(context, 3);
  const [corrupt = -1] = (await (await cluster.client()).topic('_schemas')).partitions[0]?.replicas ?? [];
  await cluster.waitForIsr('_schemas', 3);
  await electLeaders(await cluster.client(), 'preferred', [{ topic: '_schemas', partition: 0 }]);
  // A restarted follower has to load the whole topic from the leader.
  const follower = corrupt === 1 ? 2 : 1;
  await cluster.broker(follower).stop();
  await cluster.broker(follower).start();
  const { body } = await requestRegistry(cluster, ['GET', '/subjects'], { broker: follower });
  assert.deepEqual(body, ['first', 'second', 'third']);
  assert.match(cluster.logs(), /corrupt/);
  await cluster.waitForIsr('_schemas', 3);
  assert.equal(await register(cluster, 'fourth'), 4);
});
