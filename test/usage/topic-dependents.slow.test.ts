/** What depends on a topic, on three brokers: in its usage, in the list of unused topics, and when it is deleted. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, alterShareOffsets, commitOffsets, describeTopicUsage, GroupConsumer } from '@jackdaw/client';
import type { Page, TopicRow } from '@jackdaw/console';
import { retryUntil, until } from '@jackdaw/harness';
import { apis } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { runJackdaw } from '../queue/run-jackdaw.ts';

const takesDeadLetters = { configs: { 'errors.deadletterqueue.group.enable': 'true' } };
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: 3, config: { 'admin.port': 0, 'share.coordinator.state.topic.num.partitions': 1 } });
});
after(() => cluster.stop());

/** Waits, because the brokers apply metadata and load their coordinators at different times. */
async function expectDependents(expected: Readonly<Record<string, readonly string[]>>): Promise<void> {
  await retryUntil('the dependents', async () => {
    const { topics } = await describeTopicUsage(await cluster.client(), Object.keys(expected));
    const found = Array.from(topics, ([topic, { dependents }]) => [topic, dependents.map(({ kind, name }) => `${kind} ${name}`)]);
    assert.deepEqual(Object.fromEntries(found), expected);
    return true;
  });
}

async function createTopics(...names: string[]): Promise<void> {
  for (const name of names) await cluster.createTopic(name);
}

async function commit(groupId: string, topic: string, offset: number): Promise<void> {
  await commitOffsets(await cluster.client(), groupId, { offsets: [{ topic, partition: 0, offset }] });
}

async function succeed(command: string): Promise<{ stdout: string; stderr: string }> {
  const result = await runJackdaw(cluster, command);
  assert.equal(result.code, 0, result.stderr);
  return result;
}

test('a stopped group depends on a topic until it has read everything', async () => {
  await createTopics('invoices');
  await cluster.produce('invoices', ['one', 'two']);
  await commit('billing', 'invoices', 1);
  await alterShareOffsets(await cluster.client(), 'printers', [{ topic: 'invoices', partition: 0, offset: 0 }]);
  await expectDependents({ invoices: ['group billing', 'group printers'] });
  await commit('billing', 'invoices', 2);
  await alterShareOffsets(await cluster.client(), 'printers', [{ topic: 'invoices', partition: 0, offset: 2 }]);
  await expectDependents({ invoices: [] });
});

test('a group without a subscription may need the partitions for which it has not committed', async () => {
  await cluster.createTopic('parcels', { partitions: 2 });
  await cluster.produce('parcels', [{ partition: 1, value: 'unread' }]);
  await commit('couriers', 'parcels', 0);
  await expectDependents({ parcels: ['group couriers'] });
  await commitOffsets(await cluster.client(), 'couriers', { offsets: [{ topic: 'parcels', partition: 1, offset: 1 }] });
  await expectDependents({ parcels: [] });
});

test('pending and repeating records need their targets until they are cancelled', async () => {
  await createTopics('reminders', 'reports');
  await cluster.createTopic('dlq.later', takesDeadLetters);
  await cluster.createTopic('later', {
    configs: { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.later' },
  });
  const send = (value: string | null, headers: Record<string, string>) =>
    cluster.produce('later', [{ value, headers: Object.entries(headers).map(([key, text]) => ({ key, value: text })) }]);
  await send('once', { 'deliver-id': 'a', 'deliver-to': 'reminders', 'deliver-after': '1h' });
  await send('daily', { 'deliver-id': 'b', 'deliver-to': 'reports', 'deliver-every': '1d' });
  await expectDependents({
    reminders: ['schedule later'],
    reports: ['schedule later'],
    'dlq.later': ['schedule-dead-letters later'],
  });
  for (const id of ['a', 'b']) await send(null, { 'deliver-id': id });
  await expectDependents({ reminders: [], reports: [] });
});

test('retry topics, dead-letter topics and redrive logs are needed, but not by a topic that is deleted with them', async () => {
  await createTopics('payments', 'dlq.refunds.redrive');
  await cluster.createTopic('dlq.refunds', takesDeadLetters);
  await cluster.createTopic('payments.retry', { configs: { 'jackdaw.retry.to': 'payments', 'jackdaw.retry.delays': '1m' } });
  const change = { key: 'errors.deadletterqueue.topic.name', value: 'dlq.refunds', operation: 'set' } as const;
  await alterConfigs(await cluster.client(), { type: 'group', name: 'clerks' }, [change]);
  await expectDependents({
    payments: ['retry-source payments.retry'],
    'payments.retry': ['retry-target payments'],
    'dlq.refunds': ['group-dead-letters clerks'],
    'dlq.refunds.redrive': ['redrives dlq.refunds'],
  });
  assert.doesNotMatch((await succeed('topic delete payments payments.retry')).stderr, /warning/);
  const script = `scripts run kafka-topics --bootstrap-server ${cluster.bootstrapServers}`;
  const { stderr } = await succeed(`${script} --delete --topic dlq.refunds`);
  assert.match(stderr, /warning: topic "dlq.refunds" is needed by share group "clerks" \(dead letters\)/);
});

test('a Streams application needs its internal topics, and a plain consumer with a matching id does not', async (context) => {
  await createTopics(
    'words',
    'classic-app-counts-changelog',
    'new-app-counts-changelog',
    'plain-db-changelog',
    'gone-x-changelog',
  );
  await commit('classic-app', 'words', 0);
  const client = await cluster.client();
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: ['words'],
    sourceTopicRegex: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
    stateChangelogTopics: [{ name: 'new-app-counts-changelog', partitions: 0, replicationFactor: 0, topicConfigs: [] }],
  };
  const join = {
    groupId: 'new-app',
    memberId: 'member',
    memberEpoch: 0,
    endpointInformationEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    topology: { epoch: 0, subtopologies: [subtopology] },
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
    processId: 'process',
  };
  await retryUntil('the join', async () => {
    const response = await client.callNode(await client.coordinatorOf('group', 'new-app'), apis.streamsGroupHeartbeat, join);
    return response.errorCode === 0;
  });
  let isAssigned = false;
  const consumer = new GroupConsumer(client, { groupId: 'plain', topics: ['words'], onAssigned: () => void (isAssigned = true) });
  context.after(() => consumer.close());
  await until('an assignment', async () => (await consumer.poll(100)).length === 0 && isAssigned);
  await expectDependents({
    words: ['streams new-app'],
    'classic-app-counts-changelog': ['streams classic-app'],
    'new-app-counts-changelog': ['streams new-app'],
    'plain-db-changelog': [],
    'gone-x-changelog': [],
  });
});

test("an idle queue's topics are marked as needed, and left out where only names are printed", async () => {
  await succeed('queue create mail --partitions 1');
  await createTopics('mail-archive');
  const parts = ['dlq.mail', 'dlq.mail.redrive', 'mail', 'mail.schedule'];
  await expectDependents(Object.fromEntries(parts.map((topic) => [topic, ['queue mail']])));
  const list = (format: string) => succeed(`topic list --regex .*mail.* --unused-for 1s -o ${format}`);
  await retryUntil('the topics to be unused', async () => {
    const rows = JSON.parse((await list('json')).stdout) as { name: string; dependents: unknown[] }[];
    assert.deepEqual(
      rows.map(({ dependents }) => dependents.length).sort((a, b) => a - b),
      [0, 1, 1, 1, 1],
    );
    return true;
  });
  assert.match((await list('table')).stdout, /^mail\.schedule .* queue "mail"$/m);
  for (const format of ['name', 'kafka']) {
    const { stdout, stderr } = await list(format);
    assert.equal(stdout, 'mail-archive\n');
    assert.match(stderr, /4 unused topic\(s\) are left out, because they are still needed/);
  }
  assert.match((await succeed('topic usage dlq.mail')).stdout, /^needed by queue "mail"$/m);
  const { items } = await ApiClient.of(cluster).get<Page<TopicRow>>('/topics?unusedFor=1s&search=mail.schedule');
  assert.deepEqual(items[0]?.dependents, [{ kind: 'queue', name: 'mail', text: 'queue "mail"' }]);
});

test('a part of a queue is deleted with a warning, and the queue is incomplete until it is created again', async () => {
  await succeed('queue create images --partitions 2 --attempts 7');
  await expectDependents({ 'images.schedule': ['queue images'] });
  assert.match(
    (await succeed('topic delete images.schedule')).stderr,
    /warning: topic "images.schedule" is needed by queue "images"/,
  );
  await retryUntil('the missing topic', async () => {
    const { stdout, stderr } = await succeed('queue status images');
    assert.match(stdout, / incomplete$/m);
    assert.match(stderr, /lacks the topic\(s\) images\.schedule; run .*queue create images/);
    assert.deepEqual((await ApiClient.of(cluster).get<{ missingTopics?: string[] }>('/queues/images')).missingTopics, [
      'images.schedule',
    ]);
    return true;
  });
  await succeed('queue create images');
  await retryUntil('the repair', async () => / active$/m.test((await succeed('queue status images')).stdout));
});

test('deleting a queue warns only about other dependents, whose names stay text', async () => {
  await succeed('queue create sms --partitions 1');
  await cluster.produce('dlq.sms', ['failed']);
  const groupId = '\u001b[2J`jackdaw doctor`';
  await commit(groupId, 'dlq.sms', 0);
  await expectDependents({ 'dlq.sms': [`group ${groupId}`, 'queue sms'] });
  const { stderr } = await succeed('queue delete sms --yes');
  assert.deepEqual(
    stderr.split('\n').filter((line) => line.includes('needed by')),
    [String.raw`warning: topic "dlq.sms" is needed by group "\x1b[2J\x60jackdaw doctor\x60" (unread records)`],
  );
});
