/**
 * Tests placement, `cluster health`, `cluster restart-safe --machine` and `cluster balance` on brokers that share machines.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createTopics } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { jackdaw, type Finished } from './jackdaw-process.ts';

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-machines-'));
let cluster: Awaited<ReturnType<typeof startCluster>>;

before(async () => {
  const file = join(directory, 'machines.properties');
  writeFileSync(file, '1=a\n2=a\n3=b\n4=b\n5=c\n');
  const config = {
    'config.providers': 'file',
    'config.providers.file.class': 'org.apache.kafka.common.config.provider.FileConfigProvider',
    'jackdaw.machine': `\${file:${file}:{id}}`,
    'min.insync.replicas': 2,
  };
  cluster = await startCluster({ brokers: 5, config, topics: { spread: { partitions: 10, replicationFactor: 3 } } });
});

after(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

function run(command: string): Promise<Finished> {
  return jackdaw([...command.split(' '), '-b', cluster.bootstrapServers]);
}

async function health(): Promise<{ healthy: boolean; warnings: string[] }> {
  return JSON.parse((await run('cluster health -o json')).stdout) as { healthy: boolean; warnings: string[] };
}

test('a new topic survives the loss of any machine', async () => {
  assert.match((await run('broker list')).stdout, /RACK +MACHINE.*\n +1 +\S+ +- +a /);
  assert.deepEqual((await health()).warnings, []);
  const { code, stdout } = await run('cluster restart-safe --machine a --wait 60s');
  assert.deepEqual([code, stdout], [0, 'Machine a (brokers 1, 2) can be stopped now.\n']);
});

test('replicas that share a machine are reported, block its restart, and are separated by a rebalance', async () => {
  await createTopics(await cluster.client(), [{ name: 'crowded', assignments: [[1, 2, 3]] }]);
  await cluster.waitFor('the warning', async () => (await health()).warnings.length > 0);
  const { healthy, warnings } = await health();
  assert.equal(healthy, true);
  assert.match(warnings.join(), /^1 partition\(s\) have several replicas on one machine: crowded-0; /);
  const unsafe = await run('cluster restart-safe --machine a');
  assert.equal(unsafe.code, 1);
  assert.match(
    unsafe.stdout,
    /Would fall below min\.insync\.replicas, .*: crowded-0\nToo many replicas on this machine: crowded-0/,
  );
  assert.equal((await run('cluster restart-safe 1')).code, 0);

  await run('cluster balance --now');
  assert.equal((await run('cluster restart-safe --machine a --wait 60s')).code, 0);
  assert.deepEqual((await health()).warnings, []);
});

test('voters that share a machine are reported, and block its restart if they are needed for a majority', async () => {
  const removed = await run('quorum remove 5 -y');
  assert.equal(removed.code, 0, removed.stderr);
  await cluster.waitFor('the warnings', async () => (await health()).warnings.length > 0);
  assert.match((await health()).warnings.join('\n'), /^voters 1, 2 share machine a; .*\nvoters 3, 4 share machine b; /);
  const { code, stdout } = await run('cluster restart-safe --machine b');
  assert.equal(code, 1);
  assert.match(stdout, /The quorum would lose its majority, with 2 of 4 voters on this machine: 3, 4/);
});

test('an unknown machine, or a machine together with an id, is a usage error', async () => {
  const unknown = await run('cluster restart-safe --machine z');
  assert.equal(unknown.code, 2);
  assert.match(unknown.stderr, /machine z does not exist; the machines are a, b, c/);
  assert.match((await run('cluster restart-safe 1 --machine a')).stderr, /a broker id cannot be combined with --machine/);
});
