/**
 * Tests group consumption with `jackdaw consume`. However the command exits, unprinted records remain available to the group.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { apis, Cluster, createTopics, deleteTopics, fetchOffsets, GroupConsumer, Producer } from '@jackdaw/client';
import { jackdaw } from './jackdaw-process.ts';

const bootstrap = process.env['JACKDAW_TEST_BOOTSTRAP'] ?? '';
const skip = bootstrap === '' ? 'JACKDAW_TEST_BOOTSTRAP is not set: nothing here was tested' : false;
const topic = `cli-groups-${randomUUID().slice(0, 8)}`;
/** Enough records to overflow the pipe and socket buffers, so that the command notices a closed reader. */
const count = 2_000;
const padding = '.'.repeat(1_000);
let cluster: Cluster;

before(async () => {
  if (skip !== false) return;
  cluster = await Cluster.connect({ bootstrapServers: bootstrap });
  await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: 1 }]);
  const producer = new Producer(cluster);
  const sent = Array.from({ length: count }, (_unused, i) => producer.send({ topic, value: `${i} ${padding}` }));
  await Promise.all(sent);
  await producer.close();
});

after(async () => {
  if (skip !== false) return;
  await deleteTopics(cluster, [topic]);
  await cluster.close();
});

async function committed(group: string): Promise<number | undefined> {
  return (await fetchOffsets(cluster, group))[0]?.offset;
}

function consume(group: string, ...more: string[]): ReturnType<typeof jackdaw> {
  const args = ['consume', topic, '-b', bootstrap, '-g', group, '--from-beginning', '--timeout-ms', '20000', ...more];
  return jackdaw(args);
}

test('with -n and --match, consume commits up to the last processed record and resumes there', { skip }, async () => {
  const group = randomUUID();
  assert.match((await consume(group, '-n', '2')).stdout, /^0 \.+\n1 \.+\n$/);
  assert.equal(await committed(group), 2);
  assert.match((await consume(group, '-n', '2', '--match', 'value.contains("0 ")')).stdout, /^10 \.+\n20 \.+\n$/);
  assert.equal(await committed(group), 21);
});

test('a group without commits lags by all records, and its partitions are listed', { skip }, async () => {
  const group = randomUUID();
  const consumer = new GroupConsumer(cluster, {
    groupId: group,
    topics: [topic],
    autoOffsetReset: 'earliest',
    autoCommit: false,
  });
  while ((await consumer.poll(1_000)).length === 0);
  const described = await jackdaw(['group', 'describe', group, '-b', bootstrap, '-o', 'json']);
  const [{ totalLag, offsets } = assert.fail('no group')] = JSON.parse(described.stdout) as {
    totalLag: number;
    offsets: { currentOffset: number | null; lag: number }[];
  }[];
  assert.deepEqual([totalLag, offsets.map(({ currentOffset, lag }) => [currentOffset, lag])], [count, [[null, count]]]);
  const table = await jackdaw(['group', 'describe', group, '-b', bootstrap]);
  assert.match(table.stderr, new RegExp(`${group} has no committed offset for ${topic}-0, so all its records count as lag`));
  const kafka = await jackdaw(['group', 'describe', group, '-b', bootstrap, '-o', 'kafka']);
  assert.match(kafka.stdout, new RegExp(`${topic} +0 +- +${count} +- `));
  await consumer.close();
});

for (const end of ['a closed pipe', 'Ctrl-C while the reader is slow'] as const) {
  test(`${end}: records that the reader did not receive are not committed`, { skip }, async () => {
    const group = randomUUID();
    const bin = fileURLToPath(new URL('../../bin/jackdaw.js', import.meta.url));
    const args = [bin, 'consume', topic, '-b', bootstrap, '-g', group, '--from-beginning'];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const [first] = (await once(child.stdout, 'data')) as [Buffer];
    child.stdout.pause();
    let received = first.toString();
    if (end === 'a closed pipe') child.stdout.destroy();
    else {
      child.kill('SIGINT');
      child.stdout.on('data', (chunk: Buffer) => (received += chunk.toString())).resume();
    }
    const [code] = (await once(child, 'close')) as [number];
    assert.equal(code, 0);
    const offset = await committed(group);
    const lines = received.split('\n').length - 1;
    assert.ok(offset !== undefined && offset <= lines, `${offset} committed, ${lines} received`);
  });
}

test('a consumer commits the offset of its last seek', { skip }, async () => {
  const groupId = randomUUID();
  const commits: number[] = [];
  const onCommitted = (offsets: readonly { readonly offset: number }[]): void =>
    void commits.push(...offsets.map((one) => one.offset));
  const consumer = new GroupConsumer(cluster, { groupId, topics: [topic], autoOffsetReset: 'earliest', onCommitted });
  while ((await consumer.poll(1_000)).length === 0);
  consumer.seek(topic, 0, 7);
  await consumer.close();
  assert.deepEqual([await committed(groupId), commits.at(-1)], [7, 7]);
});

test('each record of a share group is printed once unless it is released', { skip }, async () => {
  const group = randomUUID();
  const share = async (...more: string[]): Promise<string[]> => {
    const { stdout, stderr, code } = await jackdaw([
      'consume',
      topic,
      '-b',
      bootstrap,
      '-g',
      group,
      '--share',
      '--timeout-ms',
      '20000',
      '-f',
      '%o',
      ...more,
    ]);
    assert.equal(code, 0, stderr);
    return stdout.trim().split('\n');
  };
  const configs = ['share.auto.offset.reset=earliest', 'share.release.backoff.mode=off'];
  const configured = await jackdaw(['group', 'config', 'set', group, ...configs, '-b', bootstrap]);
  assert.equal(configured.code, 0, configured.stderr);
  assert.deepEqual(await share('-n', '3'), ['0', '1', '2']);
  assert.deepEqual(await share('-n', '2', '--release'), ['3', '4']);
  assert.deepEqual(await share('-n', '1', '--reject'), ['3']);
  assert.deepEqual(await share('-n', '2'), ['4', '5']);

  const kafka = await jackdaw(['group', 'describe', group, '-b', bootstrap, '-o', 'kafka']);
  assert.match(kafka.stdout, /Share group '.*' has no active members/);
  assert.match(kafka.stdout, /GROUP +TOPIC +PARTITION +START-OFFSET +LAG\n/);
  const reset = await jackdaw(['group', 'reset-offsets', group, '--all-topics', '--to-earliest', '--execute', '-b', bootstrap]);
  assert.equal(reset.code, 0, reset.stderr);
  assert.deepEqual(await share('-n', '1'), ['0'], 'the queue begins again');
  const deleted = await jackdaw(['group', 'delete', group, '-y', '-b', bootstrap, '-o', 'kafka']);
  assert.match(deleted.stdout, /Deletion of requested share groups \('.*'\) was successful/);
});

test('hints quote the group id for the shell', { skip: skip || process.platform === 'win32' }, async () => {
  for (const options of [['--offset=3'], ['--share', '--from-beginning'], ['--share', '--isolation-level=read_committed']]) {
    const { stderr } = await jackdaw(['consume', topic, '-b', bootstrap, '-g', 'my $group', ...options]);
    assert.match(stderr, /^hint: .* group (reset-offsets|config set) 'my \$group'/m);
  }
});

test('--share rejects filter, start offset and isolation level options', { skip }, async () => {
  for (const [option, reason] of [
    ['--match=true', /the group would lose the records/],
    ['--from-beginning', /share.auto.offset.reset=earliest/],
    ['--isolation-level=read_committed', /share.isolation.level/],
  ] as const) {
    const { stderr, code } = await jackdaw(['consume', topic, '-b', bootstrap, '-g', 'queue', '--share', option]);
    assert.notEqual(code, 0);
    assert.match(stderr, reason);
  }
});

test('describing a share group shows its members and state', { skip }, async () => {
  const groupId = randomUUID();
  const beat = async (memberEpoch: number): Promise<number> => {
    const coordinator = await cluster.coordinatorOf('group', groupId);
    const request = { groupId, memberId: 'worker', memberEpoch, subscribedTopicNames: [topic] };
    const response = await cluster.callNode(coordinator, apis.shareGroupHeartbeat, request);
    assert.equal(response.errorCode, 0, response.errorMessage ?? '');
    return response.memberEpoch;
  };
  const memberEpoch = await cluster.retrying(() => beat(0), { what: 'heartbeat' });
  const described = await jackdaw(['group', 'describe', groupId, '--members', '-b', bootstrap]);
  assert.match(described.stdout, /worker/);
  await beat(-1);
  assert.ok(memberEpoch > 0);
  const empty = await jackdaw(['group', 'describe', groupId, '--state', '-b', bootstrap]);
  assert.match(empty.stdout, /simple +Empty +0/);
});
