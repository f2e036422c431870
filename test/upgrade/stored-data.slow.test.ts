/** Opens the data that each release has written before it was killed (write-data.sh), with no step other than starting. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { retryUntil, until } from '@jackdaw/harness';
import { minJackdawLevel, supportedFeatures } from '@jackdaw/metadata';
import { Queue, Worker } from '@jackdaw/queue';
import { freePorts } from '@jackdaw/testing';
import { StoredCluster, storedReleases } from './stored-cluster.ts';

const waiting = { timeoutMs: 60_000, intervalMs: 200 };
const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, i) => first + i);
const numbersIn = (lines: string) =>
  lines
    .split('\n')
    .map(Number)
    .toSorted((a, b) => a - b);
const readAll = (cluster: StoredCluster, topic: string) => cluster.run(`consume ${topic} --from-beginning --exit`);

for (const release of storedReleases) {
  test(`F15: a cluster of ${release} opens after a full stop, and raises its level`, async (t) => {
    const cluster = await StoredCluster.unpack(release);
    t.after(() => cluster.close());
    await cluster.serve(...cluster.nodeIds.map((id) => cluster.settings(id)));
    assert.equal((await levelsOf(cluster)).get('jackdaw.version'), minJackdawLevel);
    await checkData(cluster, 200);
    const isRaiseLogged = cluster.brokers.some(({ output }) => output.includes('feature level changed'));
    assert.equal(isRaiseLogged, !cluster.isSince('0.8.0'));
    if (cluster.isSince('0.3.0')) await checkMirror(cluster);
    await retryUntil('the cluster is healthy', () => cluster.run('cluster health --exit-code'), waiting);
    if (cluster.isSince('0.4.0')) await retryUntil('the backup goes on', () => cluster.run('backup status --exit-code'), waiting);
    assert.match(await cluster.run('cluster health --exit-code'), /jackdaw\.version can be raised from 7 to \d+, which would/);
    await cluster.run('cluster features upgrade');
    await until('no level can be raised', async () => !(await cluster.run('cluster health')).includes('can be raised'), waiting);
    await cluster.run('produce orders --transactional-id later', '201');
    assert.deepEqual(numbersIn(await readAll(cluster, 'orders')), range(1, 201));
  });

  test(`F15: a \`dev up\` directory of ${release} opens, and raises all of its levels`, async (t) => {
    const cluster = await StoredCluster.unpack(release);
    const directory = ['--data-dir', join(cluster.directory, 'dev')];
    t.after(async () => {
      await cluster.jackdaw(['dev', 'down', ...directory]);
      await cluster.close();
    });
    const [port, rpcPort, adminPort] = await freePorts(3);
    await cluster.jackdaw([
      'dev',
      'up',
      '-d',
      ...directory,
      `--port=${port}`,
      `--grpc-port=${rpcPort}`,
      `--admin-port=${adminPort}`,
    ]);
    const bootstrap = `127.0.0.1:${port}`;
    assert.deepEqual(
      numbersIn(await cluster.jackdaw(['consume', 'notes', '--from-beginning', '--exit', '-b', bootstrap])),
      range(1, 10),
    );
    const highest = supportedFeatures.map(({ name, maxSupportedVersion }) => [name, maxSupportedVersion] as const);
    assert.deepEqual(await levelsOf(cluster, bootstrap), new Map(highest));
  });

  if (['0.1.0', '0.2.0', '0.3.0'].includes(release)) continue;
  test(`F15: a restore point of ${release} is restored, with a tier folder of its own`, async (t) => {
    const cluster = await StoredCluster.unpack(release);
    t.after(() => cluster.close());
    const folders = () => readdirSync(join(cluster.directory, 'store'));
    const before = folders();
    const settings = cluster.settings(1, { directory: 'restored', voterIds: [1] });
    await cluster.jackdaw(['restore', '--broker-ids', '1', ...settings.flatMap((setting) => ['--set', setting])]);
    await cluster.serve(settings);
    assert.equal((await levelsOf(cluster)).get('jackdaw.version'), minJackdawLevel);
    // The last 50 records of `orders` were written after the restore point.
    await checkData(cluster, 150);
    const folder = /"tierFolder":"([^"]+)"/.exec(cluster.brokers[0]?.output ?? '')?.[1] ?? assert.fail('no folder was chosen');
    assert.ok(!before.includes(folder));
    await until('the tier is in that folder', () => folders().includes(folder), waiting);
  });
}

async function levelsOf(cluster: StoredCluster, bootstrap = cluster.bootstrap): Promise<Map<string, number>> {
  const lines = (await cluster.jackdaw(['cluster', 'features', '-o', 'ndjson', '-b', bootstrap])).split('\n');
  return new Map(
    lines.map((line) => JSON.parse(line) as { name: string; level: number }).map(({ name, level }) => [name, level]),
  );
}

async function checkData(cluster: StoredCluster, lastOrder: number): Promise<void> {
  assert.deepEqual(numbersIn(await readAll(cluster, 'orders')), range(1, lastOrder));
  const unread = await cluster.run(`consume orders -g readers --from-beginning -n ${lastOrder - 100} --timeout-ms 60000`);
  assert.deepEqual(numbersIn(unread), range(101, lastOrder));
  assert.match(await cluster.run('topic config get orders max.message.bytes -o json'), /654321/);
  if (cluster.isSince('0.2.0')) await checkUsersAndTransaction(cluster);
  if (cluster.isSince('0.3.0')) await checkSchemaSchedulesAndShareGroup(cluster);
  if (cluster.isSince('0.4.0')) assert.deepEqual(numbersIn(await readAll(cluster, 'archive')), range(1, 100));
  if (cluster.isSince('0.5.0')) await checkQueue(cluster);
}

/** In 0.2.0, `admin` exists only in the config file. */
async function checkUsersAndTransaction(cluster: StoredCluster): Promise<void> {
  for (const user of ['admin', 'alice']) {
    const module = 'org.apache.kafka.common.security.scram.ScramLoginModule';
    const login = `${module} required username="${user}" password="${user}-password";`;
    const properties = ['security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=SCRAM-SHA-256', `sasl.jaas.config=${login}`];
    const connection = ['-b', cluster.address(1, 'SASL_PLAINTEXT'), ...properties.flatMap((property) => ['-X', property])];
    assert.match(await cluster.jackdaw(['whoami', ...connection]), new RegExp(`User:${user}`));
  }
  const committed = await cluster.run('consume payments --from-beginning --exit --isolation-level read_committed');
  assert.deepEqual(numbersIn(committed), range(1, 10));
}

async function checkSchemaSchedulesAndShareGroup(cluster: StoredCluster): Promise<void> {
  const registry = `--schema-registry http://admin:admin-password@${cluster.address(1, 'registry')}`;
  assert.match(await cluster.run(`schema compat customers-value ${registry}`), /\bfull\b/i);
  assert.equal(await cluster.run(`consume customers --from-beginning --exit ${registry}`), '{"id":"before"}');

  const pending = await cluster.run('schedule list timers -o ndjson');
  assert.match(pending, /reminder/);
  await cluster.run(`schedule deliver timers 0:${(JSON.parse(pending) as { offset: number }).offset}`);
  await until('the pending record is delivered', async () => (await readAll(cluster, 'due')) === 'delivered\npending', waiting);

  assert.deepEqual(numbersIn(await cluster.run('consume tasks -g workers --share -n 20 --timeout-ms 60000')), range(21, 40));
}

async function checkQueue(cluster: StoredCluster): Promise<void> {
  assert.match(await cluster.run('topic config get mail jackdaw.queue.role -o json'), /"jobs"/);
  assert.match(await cluster.run('queue dead-letters mail -o ndjson'), /^[^\n]*dead[^\n]*$/);
  const options = { brokers: cluster.bootstrap };
  const ran: unknown[] = [];
  const [queue, worker] = [new Queue('mail', options), new Worker('mail', ({ data }) => void ran.push(data), options)];
  try {
    await until('the waiting job has run', () => ran.length > 0, waiting);
    const delayed = await cluster.run('queue jobs mail --state delayed -o ndjson');
    assert.equal(await queue.retry((JSON.parse(delayed) as { id: string }).id), true);
    await until('the delayed job has run', () => ran.length > 1, waiting);
    assert.deepEqual(ran, ['waiting', 'delayed']);
  } finally {
    await Promise.all([worker.close(), queue.close()]);
  }
}

/** The source has 100 records in each topic but `promoted`, of which 50 were copied. */
async function checkMirror(cluster: StoredCluster): Promise<void> {
  await assert.rejects(cluster.run('produce mirrored', '0'), /mirror/);
  await cluster.run(`mirror alter old --source ${await cluster.serveSource()}`);
  // In 0.3.0, this promotion was in progress.
  if (cluster.isSince('0.4.0')) await cluster.run('mirror promote old promoting --yes');
  await retryUntil('the promotion completes', () => cluster.run('produce promoting', '101'), waiting);
  await cluster.run('mirror promote old mirrored --yes');
  await cluster.run('produce mirrored', '101');
  await cluster.run('produce promoted', '51');
  for (const [topic, last] of Object.entries({ mirrored: 101, promoting: 101, promoted: 51 })) {
    assert.deepEqual(numbersIn(await readAll(cluster, topic)), range(1, last), topic);
  }
}
