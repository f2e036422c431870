/**
 * Tests the rolling-restart checks (`cluster restart-safe`, `cluster ping` and /health/settled) while a broker goes down.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { silentVoters } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw, type Finished } from './jackdaw-process.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;

before(async () => {
  const configs = { 'min.insync.replicas': '2' };
  const config = { 'admin.port': '0' };
  cluster = await startCluster({ brokers: 3, config, topics: { orders: { partitions: 3, replicationFactor: 3, configs } } });
});

after(() => cluster.stop());

function run(command: string): Promise<Finished> {
  return jackdaw([...command.split(' '), '-b', cluster.bootstrapServers]);
}

async function settled(id: number): Promise<{ status: number; reasons: readonly string[]; warnings: readonly string[] }> {
  const response = await fetch(`http://127.0.0.1:${cluster.broker(id).broker?.adminPort}/health/settled`);
  const { reasons = [], warnings = [] } = (await response.json()) as { reasons?: string[]; warnings?: string[] };
  return { status: response.status, reasons, warnings };
}

test('no other broker is safe to stop while one is down, and all are once it recovers', { timeout: 120_000 }, async () => {
  await cluster.waitFor('everything to be in sync', async () => (await settled(1)).status === 200);
  const safe = await run('cluster restart-safe 2');
  assert.deepEqual([safe.code, safe.stdout], [0, 'Broker 2 can be stopped now.\n'], safe.stderr);

  await cluster.broker(3).kill();
  await cluster.waitFor('the loss to be seen', async () => (await settled(1)).status === 503);
  const { reasons } = await settled(1);
  assert.match(reasons.join('\n'), /3 partition\(s\) would fall below min.insync.replicas, .* if another broker stopped$/m);
  assert.match(reasons.join('\n'), /the quorum cannot lose another voter while 1 of 3 voters is down: 3/);
  const unsafe = await run('cluster restart-safe 2');
  assert.equal(unsafe.code, 1);
  assert.match(
    unsafe.stdout,
    /^Broker 2 cannot be stopped now without an interruption.\nWould fall below min\.insync\.replicas, .*: orders-0/,
  );
  assert.match(unsafe.stdout, /The quorum would lose its majority, with 1 of 3 voters down: 3/);
  assert.equal((await run('cluster restart-safe 3')).code, 0, 'it has stopped already');

  const waiting = run('cluster restart-safe --wait 60s -o json');
  await cluster.broker(3).start();
  const { code, stdout, stderr } = await waiting;
  assert.equal(code, 0, stderr);
  assert.deepEqual(JSON.parse(stdout), { safe: true, broker: null, atRisk: [], interrupted: [], quorum: null });
  await cluster.waitFor('broker 3 to have settled', async () => (await settled(3)).status === 200);
});

test('partitions that any restart interrupts are listed but do not fail the check', async () => {
  await cluster.createTopic('scratch', { partitions: 1, replicationFactor: 1 });
  const { code, stdout } = await run('cluster restart-safe');
  assert.equal(code, 0);
  assert.match(stdout, /^Any one broker can be stopped now.\nUnavailable during any restart of their broker: scratch-0\n$/);
  await cluster.waitFor('the warning', async () => (await settled(1)).warnings.join().includes('interrupted'));
  const { status, warnings } = await settled(1);
  assert.equal(status, 200);
  assert.match(warnings.join('\n'), /1 partition\(s\) interrupted whenever a broker that hosts them restarts$/m);
});

test('cluster ping fails only if the bootstrap server itself does not respond', { timeout: 60_000 }, async () => {
  const ping = (id: number): Promise<Finished> =>
    jackdaw(['cluster', 'ping', '-o', 'json', '-b', cluster.bootstrapServers.split(',')[id - 1] ?? '']);
  await cluster.broker(3).kill();
  const [running, stopped] = await Promise.all([ping(1), ping(3)]);
  await cluster.broker(3).start();
  assert.deepEqual([running.code, stopped.code], [0, 3], running.stderr);
  assert.deepEqual((JSON.parse(running.stdout) as { brokers: number[] }).brokers.slice(0, 2), [1, 2]);
});

test('an unknown broker id is an error that lists the known brokers', async () => {
  const { code, stderr } = await run('cluster restart-safe 9');
  assert.notEqual(code, 0);
  assert.match(stderr, /broker 9 does not exist; the brokers are 1, 2, 3/);
});

test('a voter that has not fetched for several seconds counts as down', () => {
  const voter = (replicaId: number, lastFetchTimestamp: number) => {
    return { replicaId, lastFetchTimestamp, directoryId: '', logEndOffset: 9, lastCaughtUpTimestamp: lastFetchTimestamp };
  };
  assert.deepEqual(silentVoters({ voters: [voter(1, 100_000), voter(2, 99_800), voter(3, 90_000)] }), [3]);
  assert.deepEqual(silentVoters({ voters: [voter(1, 100_000), voter(2, -1)] }), [2], 'it has never asked');
});
