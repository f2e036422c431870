/**
 * Tests that `jackdaw cluster health` names the brokers that partitions without a leader are waiting for.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, createTopics, describeQuorum } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

test('cluster health names the stopped broker of a partition without a leader', { timeout: 120_000 }, async (t) => {
  const cluster = await startCluster({ brokers: 3 });
  t.after(() => cluster.stop());
  await createTopics(await cluster.client(), [{ name: 'orders', assignments: [[3]] }]);
  const health = async (...args: string[]) =>
    (await jackdaw(['cluster', 'health', ...args, '-b', cluster.bootstrapServers])).stdout;
  assert.doesNotMatch(await health(), /start broker/);
  await (cluster.brokers.find(({ id }) => id === 3) ?? assert.fail()).stop();
  let text = await health();
  while (!text.includes('orders-0')) text = await health();
  assert.match(text, /hint: start broker 3: /);
  assert.match(await health('-o', 'json'), /"brokersToStart": ?\[\s*3\s*\]/);
});

test('cluster health fails when the quorum is lost, although the metadata is unchanged', { timeout: 120_000 }, async (t) => {
  const cluster = await startCluster({ brokers: 3 });
  t.after(() => cluster.stop());
  await Promise.all([2, 3].map((id) => cluster.broker(id).kill()));
  // A surviving leader keeps responding until it misses its followers.
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, deadlineMs: 2_000 });
  t.after(() => client.close());
  await cluster.waitFor('no controller', () =>
    describeQuorum(client).then(
      () => false,
      () => true,
    ),
  );
  const flags = ['--exit-code', '--timeout', '2s', '-b', cluster.bootstrapServers];
  const { code, stdout, stderr } = await jackdaw(['cluster', 'health', ...flags]);
  assert.match(stdout, /Healthy: +no\nController: +none[^]*no controller responds/, stderr);
  assert.equal(code, 1);
  const restart = await jackdaw(['cluster', 'restart-safe', ...flags.slice(1)]);
  assert.match(restart.stdout, /cannot be stopped now[^]*No controller responds/, restart.stderr);
  assert.equal(restart.code, 1);
});
