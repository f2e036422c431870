/** Tests the commands for everyday administration against a cluster: export and import, trimming, configs and elections. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { jackdaw } from './jackdaw-process.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await startCluster({ brokers: 3, config: { 'auto.leader.rebalance.enable': false, 'schema.registry.port': 0 } });
});
after(() => cluster.stop());

const run = (line: string, input = '') => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers], { input });

async function succeed(line: string, input = ''): Promise<string> {
  const { code, stdout, stderr } = await run(line, input);
  assert.equal(code, 0, stderr);
  return stdout;
}

async function contentOf(topic: string) {
  const records = await cluster.messages(topic);
  const content = records.map(({ partition, timestamp, key, value, headers }) => ({ partition, timestamp, key, value, headers }));
  return content.toSorted((a, b) => a.partition - b.partition);
}

test('produce restores what consume exports, including records with a schema', async () => {
  for (const name of ['source', 'copy']) await cluster.createTopic(name, { partitions: 3 });
  await cluster.produce('source', [
    { partition: 2, key: Uint8Array.of(0xff, 0), value: null, timestamp: Date.now() - 5_000 },
    { partition: 0, value: 'two\nlines', headers: [{ key: 'h', value: Uint8Array.of(0x80) }] },
  ]);
  const registry = `--schema-registry ${cluster.schemaRegistryUrl}`;
  await succeed(`produce source -p 1 --value-schema {"type":"string"} --schema-type avro ${registry}`, '"text"');
  await succeed('topic produce copy -f json', await succeed('topic consume source --from-beginning --exit -f json --raw'));
  assert.deepEqual(await contentOf('copy'), await contentOf('source'));

  const decoded = await succeed(`consume source -p 1 --from-beginning --exit -f json ${registry}`);
  assert.match((await run('produce copy -f json', decoded)).stderr, /line 1: the record was decoded[^]*--raw/);
});

test('an import skips blank lines, and warns once of timestamps in seconds, but not of old ones', async () => {
  await cluster.createTopic('imported', { configs: { 'retention.ms': '3600000' } });
  const lineOf = (hoursAgo: number): string =>
    JSON.stringify({ value: { hoursAgo }, timestamp: Date.now() - hoursAgo * 3_600_000 });
  const inSeconds = JSON.stringify({ value: 'x', timestamp: 1_700_000_000 });
  const { code, stderr } = await run('produce imported -f json', [lineOf(0), ' \t', lineOf(2), inSeconds, inSeconds].join('\n'));
  assert.equal(code, 0);
  assert.match(stderr, /^warning: line 4: .*if it is in seconds, write 1700000000000\nproduced 4 record/);
  assert.match((await run('produce imported -f csv')).stderr, /CSV cannot be imported/);
});

test('consume warns of a time in seconds and of a mistaken filter, and keeps their meaning', async () => {
  await cluster.createTopic('searched');
  await cluster.produce('searched', [{ value: '{"a":"b"}' }, { value: 'json.a==b' }]);
  const { stdout, stderr } = await run('consume searched --exit --offset @4000000000 --contains json.a==b');
  assert.equal(stdout, 'json.a==b\n');
  assert.match(stderr, /for a condition, use --match\n.*--offset: .* write 4000000000000\n/);
  for (const option of ['--where', '--filter']) {
    assert.match((await run(`consume searched ${option} a=b`)).stderr, /unknown option .*\n.*did you mean --match\?/);
  }
  assert.match((await run('consume searched -o start')).stderr, /did you mean --offset start\?/);
});

test('trim deletes by time, by offset or everything, and only when confirmed', async () => {
  await cluster.createTopic('trimmed');
  const hoursAgo = [5, 4, 3, 1];
  await cluster.produce(
    'trimmed',
    hoursAgo.map((hours) => ({ value: String(hours), timestamp: Date.now() - hours * 3_600_000 })),
  );
  assert.match((await run('topic trim trimmed --all')).stderr, /about 4 record.*requires confirmation/);
  assert.match((await run('topic trim trimmed --before-offset 5 --yes')).stderr, /ends at offset 4/);
  await succeed('topic trim trimmed --all --dry-run');
  await succeed('topic trim trimmed:0 --before-offset 1 --yes');
  assert.deepEqual(await cluster.values('trimmed'), ['4', '3', '1']);
  assert.equal(await succeed('consume trimmed --offset @-210m:@-2h --exit'), '3\n');
  await succeed('topic trim trimmed --before -2h --yes');
  assert.deepEqual(await cluster.values('trimmed'), ['1']);
  assert.match(await succeed('topic describe trimmed'), /START +END +SIZE\n.* 3 +4 +\d+ B/);
  await succeed('topic trim trimmed --all --yes');
  assert.deepEqual(await cluster.values('trimmed'), []);

  await cluster.createTopic('table', { configs: { 'cleanup.policy': 'compact' } });
  await cluster.produce('table', [{ key: 'k', value: 'v' }]);
  const { code, stderr } = await run('topic trim table --all --yes');
  assert.deepEqual([code, /cleanup\.policy includes delete/.test(stderr)], [1, true]);
  assert.match((await run('topic trim table --all --dry-run')).stderr, /^error: POLICY_VIOLATION/);
  assert.match((await run('topic trim table --before 20261220')).stderr, /20261220 would be milliseconds since 1970/);
});

test('trim shows the resolved time, rejects one in the far future, and mentions hidden records', async () => {
  await cluster.createTopic('later', {
    configs: { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' },
  });
  await cluster.produce('later', ['hidden']);
  assert.match((await run('topic trim later --all --yes')).stderr, /not due yet are hidden, and are not deleted/);
  assert.match((await run(`topic trim later --before ${Date.now()}000`)).stderr, /would be milliseconds since 1970/);
  await cluster.createTopic('dated');
  await cluster.produce('dated', [{ value: 'x', timestamp: Date.now() - 3_600_000 }]);
  assert.match((await run('topic trim dated --before -1m --dry-run')).stderr, /1 record\(s\) before \d{4}-.*Z would be deleted/);
});

test('configs of topics and brokers take units', async () => {
  await succeed('topic create weekly -c retention.ms=7d');
  assert.match(await succeed('topic describe weekly'), /retention\.ms=604800000 +\(7d, topic\)/);
  await succeed('broker config set default log.retention.ms=3d -y');
  await cluster.waitFor('the default', async () => /log\.retention\.ms +259200000/.test(await succeed('broker config get 2')));
  assert.match(await succeed('broker config get default'), /log\.retention\.ms +259200000 +dynamic-default +3d/);
  await succeed('broker config unset default log.retention.ms');
  assert.match((await run('broker config set 2 node.id=7')).stderr, /INVALID_(REQUEST|CONFIG).*node\.id/);
  assert.match((await run('broker config get 9')).stderr, /broker 9 does not exist/);
});

test('reset-offsets rejects a plan with an unknown topic or partition, and warns of a new group', async (context) => {
  await cluster.createTopic('planned');
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-plan-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const reset = async (plan: string) => {
    writeFileSync(join(directory, 'plan.csv'), plan);
    const args = ['group', 'reset-offsets', 'biling', '--from-file', 'plan.csv', '-b', cluster.bootstrapServers];
    return (await jackdaw(args, { cwd: directory })).stderr;
  };
  assert.match(await reset('Planned,0,0'), /^error: UNKNOWN_TOPIC_OR_PARTITION/);
  assert.match(await reset('planned,1,0'), /planned has no partition 1/);
  assert.match(await reset('planned,0,0'), /group "biling" does not exist; it would be created/);
});

test('reset-offsets copies every topic to a new group, and warns of targets that are probably mistakes', async () => {
  await cluster.createTopic('copied');
  await succeed('group reset-offsets original --topic copied --to-earliest --execute');
  assert.match(await succeed('group reset-offsets copy --all-topics --to-group original'), /copy +copied +0 +- +0/);
  assert.match((await run('group reset-offsets copy --all-topics --to-group typo')).stderr, /"typo" has no committed offsets/);
  assert.match((await run('group reset-offsets original --all-topics --to-datetime 2026')).stderr, /2026 would be milliseconds/);
  assert.match((await run('topic trim copied --before 2999-01-01T00:00Z --dry-run')).stderr, /00:00Z is in the future/);
  for (const command of ['topic trim copied --yes --before', 'group reset-offsets original --all-topics --to-datetime'])
    assert.match((await run(`${command} 2026-01-31T09:00`)).stderr, /has no time zone\nhint: .* 2026-01-31T09:00:00Z for UTC/);
});

test('produce warns of the options that it ignores', async () => {
  await cluster.createTopic('ignored');
  assert.match(
    (await run('produce ignored -k a --tombstone --value b --file c')).stderr,
    /--file is ignored[^]*--value is ignored/,
  );
  assert.match((await run('produce ignored -n 5', 'line')).stderr, /--count is ignored/);
  assert.match((await run('produce ignored --sync --linger 1h', 'one\ntwo')).stderr, /--linger is ignored.*produced 2 record/s);
});

test('a topic with fewer replicas than min.insync.replicas accepts writes, and is healthy', async () => {
  await cluster.createTopic('single', { replicationFactor: 1, configs: { 'min.insync.replicas': '2' } });
  await cluster.produce('single', ['accepted']);
  await succeed('cluster health --exit-code');
});

test("help lists a command's own options first", async () => {
  assert.match(await succeed('topic trim --help'), /--before-offset[^]*--bootstrap-server/);
});

test('a partition without a leader has no offsets, and elect restores the preferred leader', async () => {
  await succeed('topic create alone --replica-assignment 2');
  await succeed('topic create shared --replica-assignment 2:1:3');
  await cluster.broker(2).stop();
  const [{ partitions }] = JSON.parse(await succeed('topic describe alone -o json')) as [{ partitions: [object] }];
  assert.deepEqual(partitions[0], { ...partitions[0], startOffset: null, endOffset: null, sizeBytes: null });
  assert.match((await run('partition elect shared')).stderr, /PREFERRED_LEADER_NOT_AVAILABLE/);
  await cluster.broker(2).start();
  await cluster.waitFor('the election', async () => (await run('partition elect shared')).code === 0);
  assert.equal(await cluster.waitForLeader('shared', 0, { not: 1 }), 2);
  assert.match((await run('partition elect shared:0')).stderr, /already lead/);
});

test('an unclean election needs confirmation, and changes only the selected offline partitions', async () => {
  await succeed('topic create stranded --replica-assignment 2:3,2:3 --config min.insync.replicas=1');
  await cluster.broker(3).stop();
  await cluster.waitForIsr('stranded', 1);
  // With broker 2 down too, the quorum has no majority until broker 3 is back.
  await cluster.broker(2).kill();
  await cluster.broker(3).start();
  await cluster.waitFor('the partitions are offline', async () => (await run('partition elect stranded --unclean')).code === 2);
  // Other topics of this cluster are listed too, if their only replica happens to be on broker 2.
  assert.match((await run('partition elect --unclean')).stderr, /stranded-0, stranded-1\b.*permanently loses.*\nhint: add --yes/);
  assert.match(await succeed('partition elect stranded:0 --unclean --yes'), /stranded-0 +elected/);
  assert.equal(await cluster.waitForLeader('stranded', 0, { not: 2 }), 3);
  const script = (line: string) =>
    jackdaw(['scripts', 'run', ...line.split(' '), '--bootstrap-server', cluster.broker(3).address]);
  const offsets = await script('kafka-get-offsets --topic stranded');
  assert.equal(offsets.stdout, 'stranded:0:0\n');
  assert.match(offsets.stderr, /skipping stranded-1/);
  const { stdout } = await script('kafka-leader-election --election-type UNCLEAN --topic stranded --partition 1');
  assert.equal(stdout, 'Successfully completed leader election (UNCLEAN) for partitions stranded-1\n');
});
