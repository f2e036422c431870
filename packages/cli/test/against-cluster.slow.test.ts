/**
 * Tests commands against a running Jackdaw or Apache Kafka cluster, whose address is in JACKDAW_TEST_BOOTSTRAP.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { jackdaw, type Finished } from './jackdaw-process.ts';

const bootstrap = process.env['JACKDAW_TEST_BOOTSTRAP'] ?? '';
const skip = bootstrap === '' ? 'JACKDAW_TEST_BOOTSTRAP is not set: nothing here was tested' : false;
const prefix = `cli-test-${randomUUID().slice(0, 8)}`;
const made: string[] = [];

interface TopicJson {
  readonly name: string;
  readonly partitionCount: number;
  readonly configs: Record<string, string>;
}

interface RecordJson {
  readonly offset: number;
  readonly key: string;
  readonly value: string;
}

interface GroupJson {
  readonly state: string;
  readonly totalLag: number;
}

interface HealthJson {
  readonly brokers: readonly number[];
}

interface BrokerJson {
  readonly id: number;
  readonly isController: boolean;
}

function parsed<T>(finished: Finished): T {
  return JSON.parse(finished.stdout) as T;
}

function run(args: readonly string[], input = ''): Promise<Finished> {
  return jackdaw(args, { input, env: { JACKDAW_BOOTSTRAP_SERVER: bootstrap } });
}

async function makeTopic(name: string, partitions: number): Promise<string> {
  const topic = `${prefix}-${name}`;
  made.push(topic);
  const created = await run(['topic', 'create', topic, '-p', String(partitions), '-r', '1', '-o', 'kafka']);
  assert.equal(created.stdout, `Created topic ${topic}.\n`);
  return topic;
}

after(async () => {
  if (made.length > 0) await run(['topic', 'delete', ...made, '--yes', '--if-exists']);
});

test('create, list, describe, alter and delete a topic', { skip }, async () => {
  const topic = await makeTopic('life', 2);
  const again = await run(['topic', 'create', topic, `${topic}-b`, '-r', '1']);
  made.push(`${topic}-b`);
  assert.equal(again.code, 4, 'one exists, one was created');
  assert.match(again.stderr, /^error: TOPIC_ALREADY_EXISTS: .*\nhint: .*\n$/);
  assert.match(again.stdout, /^NAME +STATUS\n\S+-b +created\n$/, 'what failed is said once');
  const [failed] = parsed<{ ok: boolean; error: string }[]>(await run(['topic', 'create', topic, '-o', 'json']));
  assert.deepEqual([failed?.ok, failed?.error], [false, 'TOPIC_ALREADY_EXISTS']);
  assert.equal((await run(['topic', 'create', topic, '--if-not-exists'])).code, 0);
  assert.match((await run(['topic', 'list', '-o', 'name'])).stdout, new RegExp(`^${topic}$`, 'm'));
  assert.equal((await run(['topic', 'alter', topic, '-p', '3', '-c', 'retention.ms=777000'])).code, 0);
  const [described] = parsed<TopicJson[]>(await run(['topic', 'describe', topic, '-o', 'json']));
  assert.deepEqual([described?.name, described?.partitionCount, described?.configs['retention.ms']], [topic, 3, '777000']);
  assert.match(
    (await run(['topic', 'describe', topic, '-o', 'kafka'])).stdout,
    /^Topic: .*\tTopicId: .*\tPartitionCount: 3\tReplicationFactor: 1\tConfigs: .*retention\.ms=777000/,
  );
  assert.equal((await run(['topic', 'describe', `${topic}-nope`])).code, 1);
  assert.equal((await run(['topic', 'delete', topic])).code, 0, 'an empty topic needs no confirmation');
});

test('a numeric topic name is treated as a string', { skip }, async () => {
  const name = String(Math.floor(Math.random() * 1e9));
  made.push(name);
  assert.equal((await run(['topic', 'create', name, '-p', '1', '-r', '1'])).code, 0);
  assert.equal(parsed<TopicJson[]>(await run(['topic', 'describe', name, '-o', 'json']))[0]?.name, name);
});

test('produced records can be consumed, and deleting a non-empty topic requires --yes', { skip }, async () => {
  const topic = await makeTopic('data', 1);
  assert.equal((await run(['produce', topic, '-K', ':'], 'a:1\nb:2\nc:3\n')).code, 0);
  assert.equal((await run(['produce', topic, '-k', 'd', '--value', '4', '-H', 'h:x', '-z', 'gzip'])).code, 0);
  const consumed = await run(['consume', topic, '--from-beginning', '--exit', '-f', '%o %k=%v %h']);
  assert.equal(consumed.stdout, '0 a=1 \n1 b=2 \n2 c=3 \n3 d=4 h=x\n');
  const last = parsed<RecordJson>(await run(['consume', topic, '--offset', '-1', '-n', '1', '-f', 'json']));
  assert.deepEqual([last.offset, last.key, last.value], [3, 'd', '4']);
  assert.equal((await run(['consume', topic, '--from-beginning', '-e', '--match', 'key == "b"'])).stdout, '2\n');
  const rejected = await run(['topic', 'delete', topic]);
  assert.equal(rejected.code, 2);
  assert.match(rejected.stderr, /about 4 record\(s\).*\nhint: add --yes/);
});

test('produce warns once about carriage returns and once about empty lines, and sends them unchanged', { skip }, async () => {
  const topic = await makeTopic('line-ends', 1);
  assert.doesNotMatch((await run(['produce', topic], 'a\r\nb\r\n')).stderr, /warning/);
  const { stderr } = await run(['produce', topic], 'c\rd\ne\rf\n\n\n');
  assert.match(stderr, /^warning: line 1 has a carriage return.*\nwarning: line 3 is empty.*\nproduced 4 record/);
  assert.equal((await run(['consume', topic, '--from-beginning', '--exit'])).stdout, 'a\nb\nc\rd\ne\rf\n\n\n');
});

test('produce keeps a byte-order mark in plain lines and warns about it, but drops it with a format', { skip }, async () => {
  const topic = await makeTopic('marked', 1);
  const { stderr } = await run(['produce', topic], '\ufeffa\n \n');
  assert.match(stderr, /^warning: line 1 starts with a byte-order mark.*\nwarning: line 2 has only whitespace/);
  assert.doesNotMatch((await run(['produce', topic, '-f', '%v'], '\ufeffb\n\ufeffc\n')).stderr, /warning/);
  assert.equal((await run(['consume', topic, '--from-beginning', '--exit'])).stdout, '\ufeffa\n \nb\nc\n');
});

test('missing topics, partitions and offsets are reported without waiting', { skip }, async () => {
  const topic = await makeTopic('there', 2);
  const missing = `${topic}-nope`;
  const [partition, config, change, group] = await Promise.all([
    run(['produce', topic, '-p', '7', '--value', 'x']),
    run(['topic', 'config', 'get', missing]),
    run(['topic', 'config', 'set', missing, 'retention.ms=1']),
    run(['consume', missing, '-g', missing, '--timeout-ms', '1']),
  ]);
  assert.match(partition.stderr, /has no partition 7\nhint: it has 2 partition\(s\), numbered from 0/);
  for (const { stderr } of [config, change]) assert.match(stderr, /error: UNKNOWN_TOPIC_OR_PARTITION/);
  assert.match(group.stderr, /-nope" does not exist; waiting for it to be created/);
  const lines = await run(['produce', topic, '-p', '1', '-K', ':'], 'a:1\nb:2\n\nbroken\nc:3\n');
  assert.equal(lines.code, 4);
  assert.match(
    lines.stderr,
    /BAD_LINE: line 4: no key separator ":": broken; the preceding 2 record\(s\) were written\nhint: .*tail -n \+4/,
  );
  const beyond = await run(['consume', topic, '--offset', '5', '-e']);
  assert.equal(beyond.stdout, '');
  assert.match(beyond.stderr, /-1 ends at offset 2, before 5; waiting for new records/);
});

test('an interrupted produce exits with code 130 and writes the records already read', { skip }, async () => {
  const topic = await makeTopic('interrupted', 1);
  const bin = fileURLToPath(new URL('../../bin/jackdaw.js', import.meta.url));
  const child = spawn(process.execPath, [bin, 'produce', topic, '-b', bootstrap, '-o', 'ndjson']);
  child.stdin.write('1\n');
  await once(child.stdout, 'data');
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'exit'), [130, null]);
  assert.equal((await run(['consume', topic, '--from-beginning', '-e'])).stdout, '1\n');
});

test('an empty filtered listing says that nothing matched the filter', { skip }, async () => {
  const topic = await makeTopic('filtered', 1);
  const args = ['topic', 'list', '--regex', topic, '--unavailable-partitions'];
  assert.match((await run(args)).stderr, /^none of the \d+ topic\(s\) matches\n$/);
  assert.match((await run(['topic', 'describe', topic, '--unavailable-partitions'])).stderr, /^no matching partitions\n$/);
});

test('a group can consume, show its lag, have its offsets reset and be deleted', { skip }, async () => {
  const topic = await makeTopic('group', 1);
  const group = `${prefix}-g`;
  await run(['produce', topic], '1\n2\n3\n');
  const read = await run(['consume', topic, '-g', group, '--from-beginning', '-n', '3', '--timeout-ms', '20000']);
  assert.equal(read.stdout, '1\n2\n3\n');
  await run(['produce', topic], '4\n');
  const [described] = parsed<GroupJson[]>(await run(['group', 'describe', group, '-o', 'json']));
  assert.deepEqual([described?.state, described?.totalLag], ['Empty', 1]);
  assert.equal(
    (await run(['group', 'reset-offsets', group, '--topic', topic, '--to-offset', '1', '--export'])).stdout,
    `"${topic}",0,1\n`,
  );
  assert.equal((await run(['group', 'reset-offsets', group, '--topic', topic, '--to-offset', '1', '--execute'])).code, 0);
  assert.equal((await run(['consume', topic, '-g', group, '-n', '3', '--timeout-ms', '20000'])).stdout, '2\n3\n4\n');
  assert.equal((await run(['group', 'delete', group])).code, 2);
  assert.equal((await run(['group', 'delete', group, `${group}-nope`, '-y'])).code, 4);
});

test('the cluster, broker, quorum and doctor commands succeed', { skip }, async () => {
  const health = parsed<HealthJson>(await run(['cluster', 'health', '-o', 'json']));
  assert.ok(health.brokers.length > 0);
  const brokers = parsed<BrokerJson[]>(await run(['broker', 'list', '-o', 'json']));
  assert.equal(brokers.filter((broker) => broker.isController).length, 1);
  assert.equal((await run(['broker', 'describe', String(brokers[0]?.id)])).code, 0);
  assert.match(
    (await run(['quorum', 'status', '-o', 'kafka'])).stdout,
    /^ClusterId: .*\nLeaderId: +\d+\nLeaderEpoch: +\d+\nHighWatermark: +\d+\n/,
  );
  assert.match((await run(['cluster', 'info', '-o', 'kafka'])).stdout, /^Cluster ID: \S+\n$/);
  assert.equal((await run(['doctor'])).code, 0);
});
