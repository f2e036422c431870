/**
 * Tests the reassignment commands against a three-broker cluster, whose address is in JACKDAW_TEST_BOOTSTRAP.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { jackdaw, type Finished } from './jackdaw-process.ts';

const bootstrap = process.env['JACKDAW_TEST_BOOTSTRAP'] ?? '';
const skip = bootstrap === '' ? 'JACKDAW_TEST_BOOTSTRAP is not set: nothing here was tested' : false;
const topic = `moves-${randomUUID().slice(0, 8)}`;
const directory = mkdtempSync(join(tmpdir(), 'jackdaw-moves-'));

interface MoveJson {
  readonly partition: number;
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly totalBytes: number;
  readonly percent: number;
}

function run(args: readonly string[], input = ''): Promise<Finished> {
  return jackdaw(args, { input, env: { JACKDAW_BOOTSTRAP_SERVER: bootstrap } });
}

async function replicas(): Promise<number[][]> {
  const { stdout } = await run(['topic', 'describe', topic, '-o', 'json']);
  const [described] = JSON.parse(stdout) as { partitions: { replicas: number[] }[] }[];
  return described?.partitions.map((one) => one.replicas) ?? [];
}

after(async () => {
  rmSync(directory, { recursive: true });
  if (bootstrap !== '') await run(['topic', 'delete', topic, '--yes', '--if-exists']);
});

test('reassignments support progress, throttling, cancellation and rollback plans', { skip, timeout: 120_000 }, async () => {
  assert.equal((await run(['topic', 'create', topic, '--replica-assignment', '1:2,2:1'])).code, 0);
  // Write several batches per partition, because the first batch is never throttled.
  const records = Array.from({ length: 200 }, () => 'x'.repeat(2_000)).join('\n');
  for (const partition of ['0', '1']) assert.equal((await run(['produce', topic, '--partition', partition], records)).code, 0);

  const dry = await run(['partition', 'move', topic, '--to', '3,1', '--dry-run']);
  assert.match(dry.stdout, new RegExp(`^${topic}-0 +1,2 +3,1 +planned$`, 'm'));
  assert.deepEqual(await replicas(), [
    [1, 2],
    [2, 1],
  ]);

  const slow = await run(['partition', 'move', `${topic}:0`, '--to', '3,1', '--throttle', '1']);
  assert.match(slow.stdout, new RegExp(`^${topic}-0 +1,2 +3,1 +moving$`, 'm'));
  assert.match(slow.stderr, /the throttle remains after the reassignments finish/);
  const list = JSON.parse((await run(['partition', 'list', topic, '-o', 'json'])).stdout) as MoveJson[];
  assert.deepEqual([list[0]?.partition, list[0]?.from, list[0]?.to], [0, [1, 2], [3, 1]]);
  assert.ok((list[0]?.totalBytes ?? 0) > 100_000 && (list[0]?.percent ?? 100) < 100);
  assert.match((await run(['partition', 'list', topic, '-o', 'kafka'])).stdout, /: replicas: 3,1,2\. adding: 3\. removing: 2\./);
  // A replica that is still being added does not count as under-replicated.
  assert.match((await run(['topic', 'list', '--topic', topic])).stdout, new RegExp(`^${topic} +2 +2 +ok$`, 'm'));
  assert.match((await run(['topic', 'describe', topic, '--under-replicated-partitions'])).stderr, /no matching partitions/);
  assert.doesNotMatch((await run(['cluster', 'health'])).stdout, new RegExp(`Under-replicated: .*${topic}`));
  const again = await run(['partition', 'move', `${topic}:0`, '--to', '2,3']);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /^error: REASSIGNMENT_IN_PROGRESS: .*-0 is already being reassigned to 3,1\nhint: /);
  assert.match((await run(['partition', 'move', `${topic}:0`, '--cancel'])).stdout, /stays where it was/);
  assert.deepEqual((await replicas())[0]?.toSorted(), [1, 2]);

  const plan = join(directory, 'plan.json');
  const back = join(directory, 'back.json');
  const partitions = [0, 1].map((partition) => ({ topic, partition, replicas: [3, 2] }));
  writeFileSync(plan, JSON.stringify({ version: 1, partitions }));
  const moved = await run(['partition', 'reassign', '-f', plan, '--save', back, '--throttle', '50MB', '--watch']);
  assert.equal(moved.code, 0, moved.stderr);
  assert.match(moved.stderr, /reassigned 2 partition\(s\)\nremoved the reassignment throttle/);
  assert.deepEqual(await replicas(), [
    [3, 2],
    [3, 2],
  ]);
  assert.match(readFileSync(back, 'utf8'), /"partition":1,"replicas":\[2,1\]/);
  assert.match((await run(['partition', 'list'])).stderr, /no reassignments in progress/);

  const elsewhere = await run(['partition', 'move', topic, '--from', '3', '--to', '1', '--watch', '-o', 'kafka']);
  assert.match(elsewhere.stdout, new RegExp(`^Successfully started partition reassignments for ${topic}-0,${topic}-1$`, 'm'));
  assert.deepEqual(await replicas(), [
    [1, 2],
    [1, 2],
  ]);
  assert.match((await run(['partition', 'move', topic, '--from', '3', '--to', '1'])).stderr, /nothing to move/);
});

test('invalid reassignment arguments are rejected immediately', { skip }, async () => {
  for (const [words, expected] of [
    [['move', topic], /no target brokers specified/],
    [['move', '--to', '1'], /no partitions specified/],
    [['move', topic, '--to', '1', '--from', '1'], /broker 1 is in both --from and --to/],
    [['move', topic, '--to', '1,2', '--throttle', 'fast'], /--throttle: "fast" is not a number of bytes/],
    [['reassign'], /which plan\?/],
    [['move', topic, '--to', '1,99'], /broker 99 is not registered; the brokers are 1, 2, 3/],
  ] as const) {
    const { stderr, code } = await run(['partition', ...words]);
    assert.match(stderr, expected);
    assert.ok(code === 1 || code === 2);
  }
});
