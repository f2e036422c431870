/**
 * Tests kafka-consumer-groups without Java: its main actions, and where it is deliberately stricter than Kafka's tool.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, commitOffsets, fetchOffsets } from '@jackdaw/client';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from '../warm-jackdaw.ts';

let cluster: TestCluster;
let client: Cluster;
before(async () => {
  cluster = await startCluster({ topics: ['orders'] });
  client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  await cluster.produce('orders', ['a', 'b', 'c']);
});
after(async () => {
  await client.close();
  await cluster.stop();
});

const run = (line: string, bootstrap = cluster.bootstrapServers) =>
  jackdaw(['scripts', 'run', 'kafka-consumer-groups', '--bootstrap-server', bootstrap, ...line.split(' ')]);
const commit = (group: string, offset: number) =>
  commitOffsets(client, group, { offsets: [{ topic: 'orders', partition: 0, offset }] });
const committed = async (group: string) => (await fetchOffsets(client, group)).map(({ offset }) => offset);

test('--describe prints the table to standard output, and the note about an empty group to standard error', async () => {
  await commit('described', 1);
  const { stdout, stderr } = await run('--describe --group described');
  assert.match(stdout, /^\nGROUP .* CLIENT-ID\ndescribed +orders +0 +1 +3 +2 +- +- +-\n$/);
  assert.equal(stderr, "\nConsumer group 'described' has no active members.\n");
  assert.match((await run('--list')).stdout, /^described$/m);
});

test('a missing group is an error on standard output, with exit code 0', async () => {
  const { code, stdout } = await run('--describe --group missing');
  assert.equal(code, 0);
  assert.match(stdout, /^\nError: .*GroupIdNotFoundException: Group missing not found\.\n$/);
});

test('a reset changes offsets only with --execute, and an export of several groups restores them', async () => {
  await commit('one', 1);
  await commit('t,"wo', 2);
  const both = '--reset-offsets --group one --group t,"wo';
  const file = join(cluster.directory, 'offsets.csv');
  writeFileSync(file, (await run(`${both} --all-topics --to-current --export`)).stdout);
  assert.match((await run(`${both} --topic orders --to-latest`)).stderr, /add --execute/);
  assert.deepEqual(await committed('one'), [1]);
  await run(`${both} --topic orders --to-latest --execute`);
  assert.deepEqual([await committed('one'), await committed('t,"wo')], [[3], [3]]);
  await run(`${both} --from-file ${file} --execute`);
  assert.deepEqual([await committed('one'), await committed('t,"wo')], [[1], [2]]);
});

test('--dry-run with a deletion and a time without a unit are errors that change nothing', async () => {
  await commit('kept', 1);
  for (const options of [
    '--delete --dry-run',
    '--delete-offsets --topic orders --dry-run',
    '--reset-offsets --all-topics --to-datetime 2024 --execute',
    '--reset-offsets --all-topics --by-duration 5 --execute',
  ])
    assert.equal((await run(`--group kept ${options}`)).code, 1, options);
  assert.deepEqual(await committed('kept'), [1]);
  assert.equal((await run('--delete --group kept')).stdout, "Deletion of requested consumer groups ('kept') was successful.\n");
  assert.deepEqual(await committed('kept'), []);
});

test('an unreachable cluster is a failure after --timeout', async () => {
  const { code, stderr } = await run('--list --timeout 200', `127.0.0.1:${(await freePorts(1))[0]}`);
  assert.equal(code, 1);
  assert.match(stderr, /CANNOT_CONNECT/);
});
