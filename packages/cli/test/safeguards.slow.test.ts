/** Tests that commands acknowledge, commit or change only what the user has seen or asked for. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { deleteRecords, deleteTopics, fetchOffsets } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Context } from '../src/command.ts';
import { filterOptions } from '../src/consume/filter-options.ts';
import { pinTopics } from '../src/input/pin-topics.ts';
import { jackdaw } from './warm-jackdaw.ts';

const bin = fileURLToPath(new URL('../../bin/jackdaw.js', import.meta.url));
const skip = process.platform !== 'linux';
let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ config: { 'schema.registry.port': 0 } });
});
after(() => cluster.stop());

const argsOf = (line: string): string[] => [...line.split(' '), '-b', cluster.bootstrapServers];
const run = (line: string, input = '') => jackdaw(argsOf(line), { input });

/** Runs a shell script in which `"$@"` is the command. */
async function inShell(script: string, line: string): Promise<void> {
  await once(spawn('sh', ['-c', script, 'sh', process.execPath, bin, ...argsOf(line)], { stdio: 'ignore' }), 'close');
}

/** Creates a queue with one job, and returns the command that takes it. */
async function queueWith(name: string, value: string | Uint8Array): Promise<string> {
  await cluster.createTopic(name);
  await cluster.produce(name, [{ value }]);
  assert.equal((await run(`group config set ${name} share.auto.offset.reset=earliest`)).code, 0);
  return `consume ${name} -g ${name} --share --timeout-ms 10000 -f %o`;
}

test('--share rejects every filter option', async () => {
  assert.ok('match' in filterOptions);
  for (const option of Object.keys(filterOptions))
    assert.match((await run(`consume jobs -g jobs --share --${option} true`)).stderr, /would lose the records/);
});

test('--share does not accept a record whose output failed', { skip }, async () => {
  const take = await queueWith('unwritten', 'job');
  await inShell('"$@" > /dev/full', take);
  await inShell('"$@" | true', take);
  assert.equal((await run(`${take} -n 1`)).stdout, '0\n');
});

test('--share does not accept a record that was written only in part', { skip }, async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-consume-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const take = await queueWith('truncated', 'x'.repeat(5_000));
  await inShell(`ulimit -f 1; "$@" > ${directory}/out`, `${take}%v -n 1`);
  assert.equal((await run(`${take} -n 1`)).stdout, '0\n');
});

test('records are neither accepted nor committed if the schema registry fails before they are printed', async () => {
  const take = await queueWith('framed', Uint8Array.of(0, 0, 0, 0, 1, 2));
  const registry = `--schema-registry ${cluster.schemaRegistryUrl.replace('http:', 'https:')}`;
  assert.equal((await run(`${take} ${registry}`)).stdout, '');
  assert.equal((await run(`${take} -n 1 --raw`)).stdout, '0\n');
  const read = 'consume framed -g readers --from-beginning --timeout-ms 10000 -f %o -n 1';
  assert.equal((await run(`${read} ${registry}`)).stdout, '');
  assert.equal((await run(`${read} --raw`)).stdout, '0\n');
});

test('SIGTERM ends consume while its pipe is blocked', { skip, timeout: 30_000 }, async (context) => {
  await cluster.createTopic('blocked');
  await cluster.produce('blocked', ['x'.repeat(900_000)]);
  const child = spawn(process.execPath, [bin, ...argsOf('consume blocked --from-beginning')]);
  context.after(() => child.stdout.destroy());
  await once(child.stdout, 'readable');
  child.stdout.on('readable', () => undefined);
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [130, null]);
});

test('consume warns of records that were deleted before it read them', async () => {
  await cluster.createTopic('trimmed');
  await cluster.produce('trimmed', ['a', 'b', 'c']);
  await deleteRecords(await cluster.client(), [{ topic: 'trimmed', partition: 0, beforeOffset: 2 }]);
  const { stdout, stderr } = await run('consume trimmed --range 0:0-2');
  assert.equal(stdout, 'c\n');
  assert.match(stderr, /trimmed-0 no longer has offset 0/);
});

test('reset-offsets changes nothing if its options conflict or its plan cannot be written', { skip }, async () => {
  await cluster.createTopic('orders');
  const reset = 'group reset-offsets billing --topic orders --to-current';
  for (const option of ['--dry-run', '--all-topics'])
    assert.match((await run(`${reset} --execute ${option}`)).stderr, /mutually exclusive/);
  await inShell('"$@" > /dev/full', `${reset} --execute`);
  assert.deepEqual(await fetchOffsets(await cluster.client(), 'billing'), []);
  assert.match((await run(reset)).stderr, /1 partition\(s\) have no committed offset/);
});

test('a confirmation does not apply to a topic that was recreated during the prompt', async () => {
  const client = await cluster.client();
  await cluster.createTopic('recreated');
  const onTerminal = { globals: { yes: false }, stdin: { isTTY: true } } as unknown as Context;
  const expectSameTopics = await pinTopics(onTerminal, client, ['recreated']);
  await expectSameTopics();
  await deleteTopics(client, ['recreated']);
  await cluster.createTopic('recreated');
  await assert.rejects(expectSameTopics(), /"recreated" was deleted or recreated/);
});

test('--cancel rejects the options that it would ignore', async () => {
  for (const line of ['move orders --dry-run', 'move orders --from 1', 'reassign -f plan.json --dry-run'])
    assert.match((await run(`partition ${line} --cancel`)).stderr, /--cancel cannot be combined/);
});

test('topic alter adds no partitions if a config is invalid', async () => {
  await cluster.createTopic('altered');
  assert.equal((await run('topic alter altered --partitions 2 --config cleanup.policy=never')).code, 1);
  assert.equal((await (await cluster.client()).topic('altered', { isFresh: true })).partitions.length, 1);
});

test('produce names the line that is too large', async () => {
  await cluster.createTopic('small');
  assert.match((await run('produce small', `a\n${'x'.repeat(2_000_000)}\n`)).stderr, /line 2: /);
});

test('produce writes a record as large as its topic allows, unless max.request.size is lower', async () => {
  await cluster.createTopic('large', { configs: { 'max.message.bytes': '3000000' } });
  const line = `${'x'.repeat(2_000_000)}\n`;
  assert.equal((await run('produce large', line)).code, 0);
  assert.match((await run('produce large -X max.request.size=1000000', line)).stderr, /maximum request size is 1000000/);
});

test("a test cluster's registry keeps its URL across a restart", async () => {
  const url = cluster.schemaRegistryUrl;
  await cluster.broker(1).kill();
  await cluster.broker(1).start();
  assert.equal(cluster.schemaRegistryUrl, url);
});

test('an export fails if its topic is recreated meanwhile', async () => {
  const fill = async (): Promise<void> => {
    await cluster.createTopic('replaced');
    await cluster.produce(
      'replaced',
      Array.from({ length: 500 }, () => 'x'.repeat(1_000)),
    );
  };
  await fill();
  const child = spawn(process.execPath, [bin, ...argsOf('consume replaced --from-beginning --exit')]);
  await once(child.stdout, 'readable');
  await deleteTopics(await cluster.client(), ['replaced']);
  await fill();
  child.stdout.resume();
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]);
  assert.match(stderr, /was deleted or recreated during the export/);
  assert.equal(child.exitCode, 4);
});
