/** Tests the warnings before a config change deletes records, protected topics, and undoing an offset reset. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import {
  alterShareOffsets,
  createAcls,
  deleteRecords,
  fetchOffsets,
  fetchShareOffsets,
  GroupConsumer,
  type Acl,
} from '@jackdaw/client';
import { jackdawBin } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Context } from '../src/command.ts';
import { confirmConfigChange } from '../src/input/confirm-configs.ts';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ config: { 'log.retention.hours': 72, 'log.retention.check.interval.ms': 3_600_000 } });
});
after(() => cluster.stop());

const argsOf = (line: string): string[] => [...line.split(' '), '--bootstrap-server', cluster.bootstrapServers];
const committed = async (group: string) => (await fetchOffsets(await cluster.client(), group)).map(({ offset }) => offset);

async function stderrOf(line: string, expectedCode = 0): Promise<string> {
  const { code, stderr } = await jackdaw(argsOf(line));
  assert.equal(code, expectedCode, stderr);
  return stderr;
}

/** Creates a topic whose four records are 10, 5, 2 and 0 days old. */
async function fill(topic: string, configs: Record<string, string> = {}): Promise<void> {
  await cluster.createTopic(topic, { configs });
  const records = [10, 5, 2, 0].map((days) => ({
    key: 'k',
    value: 'x'.repeat(1_000),
    timestamp: Date.now() - days * 86_400_000,
  }));
  await cluster.produce(topic, records);
}

test('a script is told how many records a topic config deletes, and succeeds', async () => {
  await fill('aged', { 'retention.ms': '-1' });
  const preview = (options: string) => stderrOf(`topic alter aged --dry-run ${options}`);
  assert.match(await preview('-c retention.ms=7d'), /about 1 of the 4 record.* older than 7 days/);
  assert.match(await preview('--delete-config retention.ms'), /about 2 of the 4 record.* older than 3 days/);
  assert.match(await preview('-c retention.bytes=1500'), /about 3 of the 4 record.* beyond 1.5 KiB/);
  assert.match(await preview('-c cleanup.policy=compact'), /up to 4 of the 4 record.* latest record of each key/);
  assert.equal(await preview('-c retention.ms=30d -c retention.bytes=1GB'), '');
  assert.match(await stderrOf('scripts run kafka-configs --alter --topic aged --add-config retention.ms=86400000'), /about 3 of/);
  assert.match(await stderrOf('topic config set aged retention.ms=7', 2), /can delete records .* requires confirmation/);
  assert.match(await stderrOf('topic config set aged retention.ms=7 -q -y'), /about 4 of the 4 .*\n.*counts milliseconds/);
  assert.match(await stderrOf('topic config unset aged retention.m'), /has no override of retention.m,/);
  await fill('table', { 'cleanup.policy': 'compact' });
  assert.match(await stderrOf('topic alter table --dry-run --delete-config cleanup.policy'), /about 2 of the 4/);
});

test('a change of a broker default names the topics that inherit it', async () => {
  await fill('inheriting');
  await fill('overriding', { 'retention.ms': '-1' });
  for (const id of ['default', '1']) {
    const warnings = await stderrOf(`broker config set ${id} log.retention.ms=1d -y`);
    assert.match(warnings, /about 3 of the 4 record\(s\) of topic "inheriting"/);
    assert.doesNotMatch(warnings, /overriding/);
    assert.equal(await stderrOf(`broker config set ${id} log.retention.ms=-1`), '');
    assert.match(await stderrOf(`broker config unset ${id} log.retention.ms -y`), /about 2 of the 4 .* "inheriting"/);
  }
});

test("on a terminal, a change that deletes records needs the topic's name", async () => {
  await fill('asked', { 'retention.ms': '-1' });
  const change = async (value: string, typed: string): Promise<void> => {
    const stdin = Object.assign(new PassThrough().end(typed), { isTTY: true });
    const context = { stdin, out: { stderr: { isTTY: true }, warn: () => undefined }, globals: {} } as unknown as Context;
    const changes = [{ key: 'retention.ms', operation: 'set', value }] as const;
    await confirmConfigChange(context, await cluster.client(), { type: 'topic', name: 'asked' }, changes);
  };
  await assert.rejects(change('7', 'no\n'), /nothing was changed/);
  await change('7', 'asked\n');
  await change('9000000000', '');
});

test('the protection default rejects deletions, but lets Kafka Streams purge its repartition topics', async (t) => {
  const purged = ['app-words-repartition', 'app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic'];
  for (const topic of ['ledger', ...purged]) await fill(topic);
  await fill('kept-repartition', { 'jackdaw.protected': 'true', 'retention.ms': '-1' });
  await stderrOf('broker config set default jackdaw.protected.default=true');
  t.after(() => stderrOf('broker config unset default jackdaw.protected.default'));
  for (const line of ['delete ledger -y', 'trim ledger --all --dry-run', 'config set ledger retention.ms=7'])
    assert.match(await stderrOf(`topic ${line}`, 1), /POLICY_VIOLATION: Topic ledger is protected.* jackdaw.protected=false/);
  const purge = async (topic: string) => deleteRecords(await cluster.client(), [{ topic, partition: 0, beforeOffset: 4 }]);
  for (const topic of ['ledger', 'kept-repartition']) await assert.rejects(purge(topic), { codeName: 'POLICY_VIOLATION' });
  for (const topic of purged) assert.equal((await purge(topic))[0]?.logStartOffset, 4);
  await stderrOf('topic config set ledger jackdaw.protected=false');
  await stderrOf('topic delete ledger -y');
});

test('the old offsets that a reset or a skip prints undo it', async () => {
  await fill('read');
  const file = join(cluster.directory, 'old-offsets.csv');
  await stderrOf('group reset-offsets undone -t read --to-offset 1 --execute');
  for (const line of [
    'group reset-offsets undone -t read --to-latest',
    'group skip undone -t read --offset 1-3',
    'scripts run kafka-consumer-groups --reset-offsets --group undone --topic read --to-latest',
  ]) {
    const captured = await stderrOf(`${line} --execute`);
    for (const invalid of [captured + captured, `${captured}read,0,x`]) {
      writeFileSync(file, invalid);
      await stderrOf(`group reset-offsets undone --from-file ${file} --execute`, 2);
    }
    writeFileSync(file, captured);
    assert.deepEqual(await committed('undone'), [4]);
    await stderrOf(`group reset-offsets undone --from-file ${file} --execute`);
    assert.deepEqual(await committed('undone'), [1]);
  }
});

test('deleting an internal topic warns about what is lost before it asks for confirmation', async () => {
  await fill('tracked');
  await stderrOf('group reset-offsets tracker -t tracked --to-offset 1 --execute');
  assert.match(await stderrOf('topic delete __consumer_offsets', 2), /erases every group's progress/);
  assert.deepEqual(await committed('tracker'), [1]);
  assert.doesNotMatch(await stderrOf('topic delete tracked -y'), /erases/);
});

test('a command that does nothing, or uses another offset, says so', async () => {
  await fill('short');
  assert.match(await stderrOf('group reset-offsets typo --all-topics --to-earliest --execute -q'), /warning: nothing to reset/);
  assert.match(await stderrOf('group reset-offsets far -t short --to-offset 40'), /short-0 has no offset 40, .* nearest, 4/);
  assert.match((await jackdaw(argsOf('topic delete typo --if-exists'))).stdout, /typo +did not exist/);
});

test('kafka-consumer-groups reads every form of plan from a pipe', { skip: process.platform === 'win32' }, async () => {
  await fill('piped');
  const args = argsOf('scripts run kafka-consumer-groups --reset-offsets --group a;b --execute --from-file /dev/stdin');
  const plans = ['piped,0,0', 'a;b,piped,0,1', 'group;topic;partition;offset\n"a;b";piped;0;2', 'a;b\tpiped\t0\t3'];
  for (const [offset, plan] of plans.entries()) {
    await promisify(execFile)('sh', ['-c', 'echo "$0" | "$@"', plan, process.execPath, jackdawBin, ...args]);
    assert.deepEqual(await committed('a;b'), [offset]);
  }
});

test('config get -o kafka includes static configs', async () => {
  assert.match((await jackdaw(argsOf('broker config get 1 -o kafka'))).stdout, /^ {2}log.retention.hours=72 /m);
});

test('a stopped share group is at the log start of an added partition, for its lag, a reset and the undo', async () => {
  const client = await cluster.client();
  await fill('grown');
  for (const group of ['kept', 'restored']) await alterShareOffsets(client, group, [{ topic: 'grown', partition: 0, offset: 4 }]);
  await stderrOf('topic alter grown -p 2');
  await cluster.waitForLeader('grown', 1);
  await cluster.produce(
    'grown',
    ['a', 'b', 'c'].map((value) => ({ value, partition: 1 })),
  );
  await deleteRecords(client, [{ topic: 'grown', partition: 1, beforeOffset: 1 }]);
  assert.match((await jackdaw(argsOf('group describe kept -o kafka'))).stdout, /grown +1 +1 +2\b/);
  await stderrOf('group reset-offsets kept -t grown --to-current --execute');
  const file = join(cluster.directory, 'share-offsets.csv');
  writeFileSync(file, await stderrOf('group reset-offsets restored -t grown --to-latest --execute'));
  await stderrOf(`group reset-offsets restored --from-file ${file} --execute`);
  for (const group of ['kept', 'restored'])
    assert.equal((await fetchShareOffsets(client, group)).find(({ partition }) => partition === 1)?.startOffset, 1);
});

test('adding partitions names the running groups that have not committed', async (t) => {
  await fill('watched');
  await stderrOf('group reset-offsets settled -t watched --to-earliest --execute');
  for (const groupId of ['fresh', 'settled']) {
    const consumer = new GroupConsumer(await cluster.client(), {
      groupId,
      topics: ['watched'],
      autoOffsetReset: 'earliest',
      autoCommit: false,
    });
    t.after(() => consumer.close());
    await cluster.waitFor('a record', async () => (await consumer.poll(200)).length > 0);
  }
  for (const line of ['topic alter watched -p 2 --dry-run', 'scripts run kafka-topics --alter --topic watched --partitions 2'])
    assert.match(await stderrOf(line), /warning: 1 running group.* "watched": "fresh"; with auto.offset.reset=latest/);
});

test('a preview counts the records that a delivery delay hides', async () => {
  await fill('delayed', { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' });
  assert.match(await stderrOf('topic alter delayed --dry-run -c retention.bytes=1'), /applies to 4 delayed record/);
  assert.equal(await stderrOf('topic alter delayed --dry-run -c retention.ms=-1'), '');
});

test('a change of a default reports what ACLs hide as unknown, and names no hidden topic', async (t) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' };
  const guarded = await startCluster({ config });
  t.after(() => guarded.stop());
  const run = (line: string) => jackdaw([...line.split(' '), '--bootstrap-server', guarded.bootstrapServers]);
  const setDefault = async (pair: string) => (await run(`broker config set default ${pair} -y`)).stderr;
  await guarded.createTopic('mine', { configs: { 'retention.ms': '-1' } });
  await guarded.createTopic('secret', { configs: { 'retention.ms': '-1', 'jackdaw.protected': 'true' } });
  await guarded.produce('mine', ['a']);
  assert.match(await setDefault('log.retention.bytes=1'), /Topic secret is protected/);
  const acl: Acl = {
    resourceType: 'TOPIC',
    resourceName: 'mine',
    patternType: 'LITERAL',
    principal: 'User:*',
    host: '*',
    operation: 'ALTER',
    permission: 'ALLOW',
  };
  await createAcls(await guarded.client(), [acl, { ...acl, resourceName: 'secret', principal: 'User:owner' }]);
  await guarded.waitFor('the ACLs', async () => !(await run('topic list')).stdout.includes('secret'));

  const warnings = await setDefault('log.retention.ms=1');
  assert.match(warnings, /is unknown, .*: mine\n.*hidden from this preview/);
  const rejection = await setDefault('log.retention.bytes=1');
  assert.match(rejection, /POLICY_VIOLATION: .* a protected topic/);
  assert.doesNotMatch(warnings + rejection, /secret|will be permanently deleted/);
  assert.equal(await setDefault('log.retention.ms=30d'), '');
  assert.equal((await run('topic alter mine -p 2')).code, 0);
});
