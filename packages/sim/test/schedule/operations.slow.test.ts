/**
 * Tests each row of the table of operations in docs/reference/schedules.md. Each test starts with a record that is due in an hour
 * in a schedule topic, a retry topic and a delayed topic. Mirror promotion needs two clusters, and is in test/mirror.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { alterReassignments, createPartitions, deleteRecords, deleteTopics, partitionForKey } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { scheduleHeaders, withCluster, type Configs, type SchedulingCluster } from './scheduling-cluster.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const configsOf = {
  later: { 'jackdaw.schedule.enable': 'true' },
  retry: { 'jackdaw.retry.to': 'payments', 'jackdaw.retry.delays': '1h' },
  delayed: { 'jackdaw.delivery.delay.ms': String(hourMs), 'message.timestamp.type': 'LogAppendTime' },
} as const;
const sources = Object.keys(configsOf);
const schedulers = ['later', 'retry'];
const targets = ['orders', 'payments'];
/** The topics in which the records of `sources` appear when they are due. */
const outputs = [...targets, 'delayed'];
const deadLetterConfigs = { 'errors.deadletterqueue.group.enable': 'true' };
const keepEverything = { 'retention.ms': '-1', 'retention.bytes': '-1', 'cleanup.policy': 'delete' };
const key = 'customer-1';
const testedRows = new Set(['Mirror promotion']);

function row(name: string, work: (cluster: SchedulingCluster) => void, replicas = [1, 2, 3]): void {
  testedRows.add(name);
  test(`pending and delayed records: ${name}`, () =>
    withCluster((cluster) => {
      for (const target of targets) cluster.create(target, keepEverything);
      for (const [topic, configs] of Object.entries(configsOf))
        cluster.create(topic, { ...configs, 'segment.ms': '100' }, [replicas]);
      write(cluster, 'first');
      work(cluster);
    }));
}

/** Writes one record to each source, in a new segment. */
function write(cluster: SchedulingCluster, value: string, partition = 0): void {
  cluster.sweep.run(200);
  cluster.produce(
    sources.map((topic) => ({
      topic,
      partition: topic === 'later' ? 0 : partition,
      key,
      value,
      headers: topic === 'later' ? scheduleHeaders('1h', 'orders') : [],
    })),
  );
}

function alterAll(cluster: SchedulingCluster, topics: readonly string[], configs: Configs): void {
  for (const topic of topics) assert.equal(cluster.alter(topic, configs), null);
}

function expectValues(cluster: SchedulingCluster, topics: readonly string[], values: readonly string[]): void {
  for (const topic of topics) assert.deepEqual(cluster.values(topic).toSorted(), values, topic);
}

/** Lets time pass while the brokers are down. Retention would ignore a jump of a running broker's clock (B19). */
function restartAfter(cluster: SchedulingCluster, durationMs: number): void {
  cluster.restartBrokers(durationMs);
  cluster.skip(0);
}

/** Checks that nothing appears early, and that exactly `values` appear when they are due, even after a restart. */
function expectDelivery(cluster: SchedulingCluster, values = ['first'], topics = outputs): void {
  restartAfter(cluster, 50 * minuteMs);
  expectValues(cluster, topics, []);
  restartAfter(cluster, 10 * minuteMs);
  expectValues(cluster, topics, values);
}

function remove(cluster: SchedulingCluster, topics: readonly string[]): void {
  const outcomes = cluster.sweep.withClient('delete topics', (client) => deleteTopics(client, topics));
  for (const { error } of outcomes) assert.equal(error, undefined);
}

function grow(cluster: SchedulingCluster, topics: readonly string[], partitions: number): void {
  const increases = topics.map((name) => ({ name, partitions }));
  const outcomes = cluster.sweep.withClient('add partitions', (client) => createPartitions(client, increases));
  for (const { error } of outcomes) assert.equal(error, undefined);
}

function setDeadLetterTopic(cluster: SchedulingCluster, name: string): void {
  alterAll(cluster, ['later'], { 'jackdaw.schedule.dead.letter.topic': name });
  alterAll(cluster, ['retry'], { 'jackdaw.retry.dead.letter.topic': name });
}

function isEmpty(cluster: SchedulingCluster, topic: string): boolean {
  return [1, 2, 3].every((id) => {
    const bounds = cluster.replicaOn(id, topic)?.bounds;
    return bounds !== undefined && bounds.logStartOffset === bounds.logEndOffset;
  });
}

row('Retention by time', (cluster) => {
  alterAll(cluster, schedulers, { 'retention.ms': '1' });
  assert.match(cluster.alter('delayed', { 'retention.ms': '1' }) ?? '', /retention\.ms/);
  alterAll(cluster, ['delayed'], { 'retention.ms': String(hourMs + 10 * minuteMs) });
  write(cluster, 'second');
  expectDelivery(cluster, ['first', 'second']);
  restartAfter(cluster, 20 * minuteMs);
  for (const topic of sources) assert.ok(isEmpty(cluster, topic), topic);
});

row('Retention by size', (cluster) => {
  alterAll(cluster, sources, { 'retention.bytes': '1' });
  write(cluster, 'second');
  write(cluster, 'third');
  cluster.skip(minuteMs);
  for (const id of [1, 2, 3]) assert.equal(cluster.replicaOn(id, 'delayed')?.bounds.logStartOffset, 0);
  expectDelivery(cluster, ['first', 'second', 'third'], targets);
  expectValues(cluster, ['delayed'], ['third']);
  for (const topic of schedulers) assert.equal(cluster.replicaOn(1, topic)?.bounds.logStartOffset, 0);
});

row('Compaction', (cluster) => {
  const compact = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' };
  for (const topic of schedulers) assert.match(cluster.alter(topic, compact) ?? '', /cleanup\.policy must be delete/);
  alterAll(cluster, ['delayed'], compact);
  cluster.skip(30 * minuteMs);
  for (const value of ['second', 'third']) write(cluster, value);
  cluster.skip(30 * minuteMs);
  expectValues(cluster, outputs, ['first']);
  cluster.skip(30 * minuteMs);
  expectValues(cluster, ['delayed'], ['second', 'third']);
});

row('Broker defaults for retention and compaction', (cluster) => {
  const defaults = { 'log.retention.ms': String(20 * minuteMs), 'log.cleanup.policy': 'compact,delete' };
  assert.equal(cluster.alter('', defaults), null);
  write(cluster, 'second');
  expectDelivery(cluster, ['first', 'second']);
  assert.equal(cluster.alter('', { 'log.retention.bytes': '1', 'log.cleanup.policy': 'compact' }), null);
  write(cluster, 'third');
  write(cluster, 'fourth');
  restartAfter(cluster, 50 * minuteMs);
  restartAfter(cluster, 10 * minuteMs);
  expectValues(cluster, targets, ['first', 'fourth', 'second', 'third']);
});

row('DeleteRecords', (cluster) => {
  for (const topic of sources) {
    const deleteBefore = (beforeOffset: number) =>
      cluster.sweep.withClient('delete records', (client) =>
        deleteRecords(client, [{ topic, partition: 0, beforeOffset }]).then(
          ([deleted]) => ({ logStartOffset: deleted?.logStartOffset }),
          ({ code }: { code: number }) => ({ code }),
        ),
      );
    const code = topic === 'delayed' ? ErrorCode.OFFSET_OUT_OF_RANGE : ErrorCode.POLICY_VIOLATION;
    assert.deepEqual(deleteBefore(cluster.replicaOn(1, topic)?.bounds.logEndOffset ?? -1), { code });
    assert.deepEqual(deleteBefore(-1), { logStartOffset: 0 });
  }
  expectDelivery(cluster);
});

row('Adding partitions to the topic', (cluster) => {
  grow(cluster, sources, 2);
  write(cluster, 'second', 1);
  assert.deepEqual(cluster.values('delayed', 1), []);
  expectDelivery(cluster, ['first'], ['delayed']);
  assert.deepEqual(cluster.values('delayed', 1), ['second']);
  for (const target of targets) assert.deepEqual(cluster.values(target).toSorted(), ['first', 'second']);
});

row('Adding partitions to the target', (cluster) => {
  grow(cluster, targets, 7);
  const partition = partitionForKey(Buffer.from(key), 7);
  assert.notEqual(partition, 0);
  expectDelivery(cluster, [], targets);
  for (const target of targets) assert.deepEqual(cluster.values(target, partition), ['first']);
});

row(
  'Reassignment',
  (cluster) => {
    const reassignments = sources.map((topic) => ({ topic, partition: 0, replicas: [2, 3] }));
    cluster.sweep.withClient('reassign', (client) => alterReassignments(client, reassignments));
    cluster.sweep.until('broker 1 has no replica', () => sources.every((topic) => cluster.replicaOn(1, topic) === undefined));
    expectDelivery(cluster);
  },
  [1],
);

row(
  'Unclean election',
  (cluster) => {
    alterAll(cluster, sources, { 'unclean.leader.election.enable': 'true' });
    const isrOf = (topic: string) => cluster.sweep.cluster.image?.topicByName(topic)?.partitions.get(0)?.isr.join();
    cluster.node(2).kill('killed', 'processOnly');
    cluster.sweep.until('broker 2 leaves the ISR', () => sources.every((topic) => isrOf(topic) === '1'));
    cluster.skip(hourMs);
    expectValues(cluster, outputs, ['first']);
    write(cluster, 'lost');
    cluster.node(1).kill('killed', 'processOnly');
    cluster.node(2).start();
    cluster.sweep.until('broker 2 is elected', () => sources.every((topic) => isrOf(topic) === '2'));
    cluster.startAll();
    cluster.skip(hourMs);
    expectValues(cluster, targets, ['first', 'first']);
    expectValues(cluster, ['delayed'], ['first']);
  },
  [1, 2],
);

row('Disabling the feature', (cluster) => {
  const rejection = /Cannot disable scheduling or retries for topic \w+: it has 1 pending record, .* jackdaw schedule list/;
  const noRetries = { 'jackdaw.retry.to': null, 'jackdaw.retry.delays': null };
  assert.match(cluster.alter('later', { 'jackdaw.schedule.enable': 'false' }) ?? '', rejection);
  assert.match(cluster.alter('later', { 'jackdaw.schedule.enable': null }) ?? '', rejection);
  assert.match(cluster.alter('retry', noRetries) ?? '', rejection);
  assert.equal(cluster.alter('delayed', { 'jackdaw.delivery.delay.ms': null }), null);
  expectValues(cluster, ['delayed'], ['first']);
  expectDelivery(cluster, ['first'], targets);
  assert.equal(cluster.alter('later', { 'jackdaw.schedule.enable': 'false' }), null);
  assert.equal(cluster.alter('retry', noRetries), null);
});

row("Legacy AlterConfigs that omits the feature's configs", (cluster) => {
  const retention = { 'retention.ms': String(24 * hourMs) };
  for (const topic of ['later', 'retry'] as const) {
    assert.match(cluster.replaceConfigs(topic, retention) ?? '', /it has 1 pending record, .* AlterConfigs/);
    assert.equal(cluster.replaceConfigs(topic, { ...configsOf[topic], ...retention }), null);
  }
  assert.equal(cluster.replaceConfigs('delayed', retention), null);
  expectValues(cluster, ['delayed'], ['first']);
  expectDelivery(cluster, ['first'], targets);
});

row('Enabling the feature on a topic with records', (cluster) => {
  cluster.create('plain');
  cluster.produce([{ topic: 'plain', value: 'old', headers: scheduleHeaders('1s', 'orders') }]);
  cluster.produce([{ topic: 'payments', value: 'old' }]);
  for (const configs of [configsOf.later, configsOf.retry])
    assert.match(cluster.alter('plain', configs) ?? '', /partition 0 already has records, which would never be delivered/);
  cluster.create('empty');
  alterAll(cluster, ['empty'], configsOf.retry);
  alterAll(cluster, ['payments'], configsOf.delayed);
  expectValues(cluster, ['payments'], ['old']);
  expectDelivery(cluster, ['first'], ['orders']);
});

row('Changing the delays', (cluster) => {
  alterAll(cluster, ['retry'], { 'jackdaw.retry.delays': '1s' });
  alterAll(cluster, ['delayed'], { 'jackdaw.delivery.delay.ms': String(2 * hourMs) });
  expectDelivery(cluster, ['first'], targets);
  expectValues(cluster, ['delayed'], []);
  alterAll(cluster, ['delayed'], { 'jackdaw.delivery.delay.ms': String(minuteMs) });
  cluster.skip(0);
  expectValues(cluster, ['delayed'], ['first']);
});

row('Changing `jackdaw.retry.to`, or switching between schedule and retry', (cluster) => {
  cluster.create('refunds');
  alterAll(cluster, ['retry'], { 'jackdaw.retry.to': 'refunds' });
  assert.equal(cluster.replaceConfigs('later', { ...configsOf.retry, 'jackdaw.retry.to': 'refunds' }), null);
  expectDelivery(cluster);
  expectValues(cluster, ['refunds'], []);
});

row('Deleting the target', (cluster) => {
  cluster.create('dlq.all', deadLetterConfigs);
  alterAll(cluster, ['retry'], { 'jackdaw.retry.dead.letter.topic': 'dlq.all' });
  remove(cluster, targets);
  expectDelivery(cluster, ['first'], ['dlq.all']);
  for (const target of targets) cluster.create(target);
  cluster.skip(0);
  expectValues(cluster, ['orders'], ['first']);
  expectValues(cluster, ['payments'], []);
});

row(
  'Re-creating the target',
  (cluster) => {
    cluster.create('dlq.all', deadLetterConfigs);
    setDeadLetterTopic(cluster, 'dlq.all');
    // The targets have no leader when the records become due, so they are re-created in the middle of a delivery.
    remove(cluster, targets);
    for (const target of targets) cluster.create(target, {}, [[3]]);
    cluster.node(3).kill('killed', 'processOnly');
    cluster.skip(hourMs);
    cluster.node(1).kill('killed', 'processOnly');
    remove(cluster, targets);
    for (const target of targets) cluster.create(target, {}, [[2]]);
    cluster.startAll();
    cluster.skip(0);
    expectValues(cluster, targets, ['first']);
    expectValues(cluster, ['dlq.all'], []);
  },
  [1],
);

row('Deleting or changing the dead-letter topic', (cluster) => {
  for (const name of ['dlq.old', 'dlq.new']) cluster.create(name, deadLetterConfigs);
  setDeadLetterTopic(cluster, 'dlq.old');
  remove(cluster, ['dlq.old', ...targets]);
  cluster.skip(hourMs);
  cluster.restartBrokers();
  setDeadLetterTopic(cluster, 'dlq.new');
  cluster.skip(0);
  expectValues(cluster, ['dlq.new'], ['first', 'first']);
});

row('Deleting the topic', (cluster) => {
  remove(cluster, sources);
  for (const [topic, configs] of Object.entries(configsOf)) cluster.create(topic, configs);
  write(cluster, 'second');
  expectDelivery(cluster, ['second']);
});

test('every row of the table of operations has a test', () => {
  const page = readFileSync(new URL('../../../../../docs/reference/schedules.md', import.meta.url), 'utf8');
  const table = page.split('\n## Operations\n')[1]?.split('\n## ')[0] ?? '';
  const rows = Array.from(table.matchAll(/^\| (.+?) \|/gm), (match) => match[1]).slice(1);
  assert.deepEqual(new Set(rows), testedRows);
});
