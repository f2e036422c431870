/** Tests the default replication factor and minimum ISR size against running brokers, as the CLI shows them. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { initialFeaturesFile, initialFeaturesText } from '@jackdaw/broker';
import { describeConfigs, describeTopics } from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { growsWithClusterKey } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

const config = { 'jackdaw.machine': 'host-{id}' };

function commandsOf(cluster: TestCluster): (command: string) => Promise<string> {
  return async (command) => {
    const { code, stdout, stderr } = await jackdaw([...command.split(' '), '-b', cluster.bootstrapServers]);
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  };
}

async function configOf(cluster: TestCluster, topic: string, key: string): Promise<string | null | undefined> {
  const [described] = await describeConfigs(await cluster.client(), [{ type: 'topic', name: topic }], { keys: [key] });
  return described?.entries[0]?.value;
}

test('topics and queues that are created while a broker is down get three replicas, and stay unset', async (context) => {
  const cluster = await startCluster({ brokers: 3, config });
  context.after(() => cluster.stop());
  const run = commandsOf(cluster);
  await cluster.broker(3).stop();
  await run('topic create orders');
  await run('queue create mail');
  const names = ['orders', 'mail', 'mail.schedule', 'dlq.mail', 'dlq.mail.redrive'];
  for (const { name, topic } of await describeTopics(await cluster.client(), names)) {
    const configs = [await configOf(cluster, name, 'min.insync.replicas'), await configOf(cluster, name, growsWithClusterKey)];
    assert.deepEqual([topic?.partitions[0]?.replicas.length, ...configs], [3, '2', 'true'], name);
  }
});

test('queues and schemas follow the cluster to a stricter minimum ISR, but not to a weaker one', async (context) => {
  for (const [clusterWide, expected] of [
    ['3', '3'],
    ['1', '2'],
  ] as const) {
    const cluster = await startCluster({
      brokers: 3,
      config: { ...config, 'schema.registry.port': 0, 'min.insync.replicas': clusterWide },
    });
    context.after(() => cluster.stop());
    const run = commandsOf(cluster);
    const schemaFile = join(makeDirectory('schema'), 'count.avsc');
    writeFileSync(schemaFile, '"int"');
    await run(`schema register counts-value ${schemaFile}`);
    await run('queue create mail');
    assert.doesNotMatch(await run('queue create mail'), /min\.insync/);
    for (const name of ['_schemas', 'mail', 'mail.schedule', 'dlq.mail', 'dlq.mail.redrive'])
      assert.equal(await configOf(cluster, name, 'min.insync.replicas'), expected, name);
  }
});

test('health names a topic with one replica without failing, and its command adds replicas', async (context) => {
  const topics = { single: { partitions: 2, replicationFactor: 1 }, pair: { replicationFactor: 2 } };
  const cluster = await startCluster({ brokers: 3, config, topics });
  context.after(() => cluster.stop());
  const run = commandsOf(cluster);
  assert.equal(await configOf(cluster, 'pair', 'min.insync.replicas'), '1');
  const health = await run('cluster health --exit-code');
  assert.doesNotMatch(health, /pair/);
  const [, command] = /topic single has one replica.*(partition move single --to \d,\d,\d)/.exec(health) ?? assert.fail(health);
  await run(`${command} --watch`);
  assert.doesNotMatch(await run('cluster health'), /At risk/);
  assert.equal(await configOf(cluster, 'single', 'min.insync.replicas'), '2');
  await run('partition move single --to 1 --watch');
  assert.equal(await configOf(cluster, 'single', 'min.insync.replicas'), '1');
  await run('broker config set default jackdaw.health.accepted.risks=disk');
  await cluster.waitFor('the risk to be accepted', async () => !(await run('cluster health')).includes('At risk'));
});

test('raising the level to 8 says that the cluster-wide minimum of 1 becomes unset', async (context) => {
  const directory = makeDirectory('level-7');
  for (const id of [1, 2, 3]) {
    mkdirSync(join(directory, String(id)));
    writeFileSync(join(directory, String(id), initialFeaturesFile), initialFeaturesText(new Map([['jackdaw.version', 7]])));
  }
  const cluster = await startCluster({ brokers: 3, config, directory, topics: ['orders'] });
  context.after(() => cluster.stop());
  const run = commandsOf(cluster);
  const announcement = /the cluster-wide min.insync.replicas=1 becomes unset: /;
  assert.match(await run('cluster features upgrade --dry-run'), announcement);
  assert.equal(await configOf(cluster, 'orders', 'min.insync.replicas'), '1');
  assert.match(await run('cluster features upgrade'), announcement);
  await cluster.waitFor('the new default', async () => (await configOf(cluster, 'orders', 'min.insync.replicas')) === '2');
});
