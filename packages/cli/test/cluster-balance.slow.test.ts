/**
 * Tests `jackdaw cluster balance` against a cluster in which one broker holds all replicas.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createTopics } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw, type Finished } from './jackdaw-process.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;

before(async () => {
  cluster = await startCluster({ brokers: 3 });
  const [created] = await createTopics(await cluster.client(), [
    { name: 'orders', assignments: Array.from({ length: 6 }, () => [1]) },
  ]);
  assert.equal(created?.error, undefined);
});

after(() => cluster.stop());

function run(words: string): Promise<Finished> {
  return jackdaw([...words.split(' '), '-b', cluster.bootstrapServers]);
}

test('--now balances the cluster, and a pause survives controller failover', async () => {
  assert.match((await run('cluster balance')).stdout, /Even: +no: 4 partition\(s\) would move, 0 B to copy/);
  assert.match((await run('cluster balance --dry-run')).stdout, /^orders-\d +1 +[23] +would move$/m);
  assert.match((await run('cluster balance --pause')).stderr, /^paused: running reassignments continue/);
  assert.match((await run('cluster balance --now')).stderr, /rebalancing brokers 1, 2, 3; .*\nwarning: balancing is paused/);

  const controller = await cluster.controller();
  await cluster.broker(controller).stop();
  assert.notEqual(await cluster.controller(), controller);
  await cluster.broker(controller).start();
  const paused = await run('cluster balance');
  assert.match(paused.stdout, /^Balancing: +paused\nMoving: +nothing\nEven: +no/);
  assert.match(paused.stdout, /^ +1 +filling +- +6 /m);

  assert.match((await run('cluster balance --resume')).stderr, /^resumed/);
  await cluster.waitFor('an even cluster', async () => (await run('cluster balance -o name')).stdout.trim() === 'even');
  assert.match((await run('cluster balance --dry-run')).stderr, /nothing to move: the cluster is balanced/);
});

test('a blocked reassignment names the broker that is down, and cancelling restores the replica order', async () => {
  await createTopics(await cluster.client(), [{ name: 'slow', assignments: [[2, 1]] }]);
  await cluster.produce(
    'slow',
    Array.from({ length: 50 }, () => 'x'.repeat(20_000)),
  );
  assert.equal((await run('partition move slow --to 1,3 --throttle 1')).code, 0);
  await cluster.broker(3).stop();
  const expected = /waiting: slow-0, for broker 3, which is down; start it again, or cancel the reassignments with `.* --cancel/;
  assert.match((await run('partition list')).stderr, expected);
  assert.match((await run('cluster balance')).stdout, expected);
  assert.match((await run('partition list --cancel')).stdout, /^slow-0 +2,1 +stays where it was$/m);
  await cluster.broker(3).start();
});

test('conflicting options are rejected as usage errors', async () => {
  for (const [words, expected] of [
    ['--pause --resume', /USAGE: --pause and --resume are mutually exclusive/],
    ['--dry-run --pause', /USAGE: --dry-run cannot be combined/],
  ] as const) {
    const { code, stderr } = await run(`cluster balance ${words}`);
    assert.match(stderr, expected);
    assert.equal(code, 2);
  }
});
