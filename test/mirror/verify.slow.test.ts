/** Tests that `jackdaw mirror verify` catches each way in which a migration can be incomplete. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterMirrorTopics,
  alterQuotas,
  alterShareOffsets,
  apis,
  commitOffsets,
  createAcls,
  createPartitions,
  createTopics,
  deleteGroups,
  deleteRecords,
  deleteTopics,
  describeMirrorSource,
  fetchOffsets,
  listAcls,
  listGroups,
  setPassword,
  TransactionalProducer,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus, type Verification } from '@jackdaw/mirror';
import { allow } from '../security/tenants.ts';
import { migration, pauseMirror, setConfigs, untilCaughtUp } from './commands.ts';
import { asKafka11 } from './older-source.ts';
import { mirror, promote, recordsOf } from './two-clusters.ts';

const authorizer = { 'authorizer.class.name': 'StandardAuthorizer' };
const openAuthorizer = { config: { ...authorizer, 'super.users': 'User:ANONYMOUS' } };

async function commit(cluster: Cluster, groupId: string, offset: number, topic = 'orders'): Promise<void> {
  await commitOffsets(cluster, groupId, { offsets: [{ topic, partition: 0, offset }] });
}

test('verify succeeds for a complete mirror, and names everything that changes during a pause', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context, openAuthorizer, openAuthorizer);
  await source.createTopic('orders', { partitions: 1 });
  await source.produce('orders', ['one', 'two', 'three']);
  await commit(from, 'billing', 1);
  await commit(from, 'moved', 1);
  await alterShareOffsets(from, 'workers', [{ topic: 'orders', partition: 0, offset: 1 }]);
  await createAcls(from, [allow('alice', 'READ', 'TOPIC:orders')]);
  await alterQuotas(from, { user: 'alice' }, { producer_byte_rate: 1_000 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'acl.sync.enable': 'true', 'quota.sync.enable': 'true' });
  await untilComplete();
  await expect(
    'verify old --deep',
    0,
    /is complete: 1 topic\(s\), 1 partition\(s\), 3 group\(s\), 1 ACL\(s\) and 1 quota\(s\) match, and so/,
  );

  await pauseMirror(to);
  await source.produce('orders', ['four', 'five']);
  await createPartitions(from, [{ name: 'orders', partitions: 2 }]);
  await setConfigs(from, 'topic', 'orders', { 'retention.ms': '31536000000', 'unclean.leader.election.enable': 'true' });
  await source.createTopic('payments');
  await commit(from, 'billing', 3);
  await commit(from, 'late', 2);
  await commit(to, 'moved', 3);
  await alterShareOffsets(from, 'workers', [{ topic: 'orders', partition: 0, offset: 2 }]);
  await setConfigs(from, 'group', 'workers', { 'share.auto.offset.reset': 'earliest' });
  await createAcls(from, [allow('bob', 'WRITE', 'TOPIC:orders')]);
  await alterQuotas(from, { user: 'alice' }, { producer_byte_rate: 2_000 });
  await expect(
    'verify old',
    1,
    /^difference: topic orders lacks 2 record\(s\) in partition 0\n {2}remedy: run `.*mirror resume old/m,
    /^difference: topic orders has 2 partition\(s\) at the source, and 1 here/m,
    /^difference: topic orders has retention\.ms=31536000000 at the source, and 604800000 here/m,
    /^difference: topic payments \(0 record\(s\)\) is selected, but has no copy yet/m,
    /^difference: group billing is behind here.*orders-0 \(3 at the source, 1 here\)/m,
    // The source has given its groups an offset at the start of the added partition.
    /^difference: group billing has no offset here: orders-1 \(0 at the source\)/m,
    /^difference: group moved has no offset here: orders-1 \(0 at the source\)/m,
    /^difference: group late has no offset here/m,
    /^difference: share group workers is behind here/m,
    /^difference: 1 ACL\(s\) are missing here: User:bob is allowed WRITE on topic orders/m,
    /^difference: the quota producer_byte_rate of user alice is 2000 at the source, and 1000 here/m,
    /^warning: group moved is ahead here/m,
    /^warning: share group workers has configs that differ here: share\.auto\.offset\.reset=earliest/m,
    /^warning: topic orders has unclean\.leader\.election\.enable=true at the source/m,
    /not complete: 11 difference\(s\), 0 unknown/,
  );
  const report = JSON.parse((await expect('verify old payments -o json', 1)).stdout) as Verification;
  assert.deepEqual(
    report.findings.map(({ severity, code, resource }) => [severity, code, resource]),
    [['difference', 'topic-missing', 'payments']],
  );
  await expect('verify old nosuch', 1, /the source has no such topic/);
  await expect('resume old', 0);
  await untilComplete();

  await source.stop();
  await expect('verify old --timeout 2s', 1, /^unknown: cannot read the topics of the source cluster/m);
});

test('verify finds the topics and groups that the source hides, or says that it cannot', async (context) => {
  const { source, from, to, expect, findings } = await migration(context, { secure: true, config: authorizer });
  for (const topic of ['orders', 'secret']) await source.createTopic(topic);
  await commit(from, 'billing', 0);
  await setPassword(from, 'mirror', { password: 'correct', mechanisms: ['SCRAM-SHA-512'], iterations: 4_096 });
  await createAcls(from, [allow('mirror', 'READ', 'TOPIC:orders'), allow('mirror', 'DESCRIBE_CONFIGS', 'TOPIC:orders')]);
  await mirror(to, {
    'bootstrap.servers': source.bootstrapServers,
    'security.protocol': 'SASL_SSL',
    'ssl.truststore.certificates': source.login?.ca ?? '',
    'sasl.mechanism': 'SCRAM-SHA-512',
    'sasl.username': 'mirror',
    'sasl.password': 'correct',
  });
  await untilCaughtUp(to, 1);
  await expect('verify old', 1, /^unknown: the source may have selected topics that it hides/m, /selected groups that it hides/);

  await createAcls(from, [allow('mirror', 'DESCRIBE', 'CLUSTER:kafka-cluster')]);
  await retryUntil('the new ACL', async () => (await findings()).filter(({ code }) => code === 'hidden').length === 1);
  await expect('verify old', 1, /selected groups that it hides.*\n.*on its topic __consumer_offsets/);

  await createAcls(from, [allow('mirror', 'DESCRIBE', 'TOPIC:__consumer_offsets')]);
  await expect('verify old', 1, /selected groups that it hides.*\n.*DESCRIBE_CONFIGS on the source cluster/);

  await createAcls(from, [allow('mirror', 'DESCRIBE_CONFIGS', 'CLUSTER:kafka-cluster')]);
  await retryUntil('the new ACL', async () => (await findings()).every(({ code }) => code !== 'hidden'));
  await expect(
    'verify old',
    1,
    /^difference: topic secret is selected, but has no copy: the mirror's user may not describe it/m,
    /^unknown: cannot read the offsets of group billing at the source/m,
    /^warning: the source has 5 ACL\(s\) that the mirror does not select/m,
  );
  await expect('promote old', 1, /nothing was promoted/);
  await expect('alter old --exclude secret --exclude-group billing', 0);
  await expect('verify old', 0, /^warning: the source has 1 topic\(s\) that the mirror does not select/m);
});

test('verify reports a source topic that was recreated or deleted', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  for (const topic of ['orders', 'gone']) await source.createTopic(topic);
  await source.produce('orders', ['old']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await deleteTopics(from, ['orders', 'gone']);
  await source.createTopic('orders');
  await source.produce('orders', ['new']);
  await expect(
    'verify old',
    1,
    /^difference: topic orders was deleted and recreated/m,
    /^unknown: topic gone was deleted at the source/m,
  );

  await expect('recopy old gone --yes', 1, /nothing was deleted/);
  await expect('recopy old orders', 2, /requires confirmation/);
  await expect('recopy old orders --yes', 0, /orders +copying again/);
  await deleteTopics(to, ['gone']);
  await untilComplete();
  await expect('verify old --deep', 0);
});

test('verify --deep finds records that differ at the same offsets', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  const fill = async (last: string): Promise<void> => {
    await source.createTopic('orders', { partitions: 1 });
    await source.createTopic('state', { partitions: 1, configs: { 'cleanup.policy': 'compact' } });
    for (const topic of ['orders', 'state']) await source.produce(topic, [{ key: 'a', value: last }]);
  };
  await fill('one');
  // Kafka 1.1 has no topic ids, so nothing but the records shows that a topic was replaced.
  await mirror(to, {
    'bootstrap.servers': await asKafka11(context, source.bootstrapServers),
    topics: 'orders,state',
    groups: 'none',
  });
  await untilComplete();
  await expect('verify old --deep', 0);
  await pauseMirror(to);
  await deleteTopics(from, ['orders', 'state']);
  await fill('two');
  await expect(
    'verify old',
    1,
    /^difference: topic orders, partition 0: the source's batch at offset 0 differs/m,
    /^difference: topic state, partition 0: the source's batch at offset 0 differs/m,
  );
  await expect(
    'verify old --deep',
    1,
    /^difference: topic orders, partition 0: the batch at offset 0 has a different checksum/m,
    /^difference: topic state, partition 0: the record at offset 0 has a different checksum/m,
  );
});

test('verify finds records that an unclean election replaced during a pause', async (context) => {
  const { source, from, to, expect, findings, untilComplete } = await migration(context, { brokers: 3 });
  const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' };
  await createTopics(from, [{ name: 'orders', assignments: [[1, 2]], configs }]);
  await source.produce('orders', ['one']);
  await source.broker(2).stop();
  await source.waitForIsr('orders', 1);
  await source.produce('orders', ['two', 'three']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await pauseMirror(to);
  await expect('verify old', 0);
  await source.broker(1).kill();
  await source.broker(2).start();
  await source.waitForLeader('orders', 0, { not: 1 });
  await source.produce('orders', ['other two', 'other three']);
  const difference = /topic orders, partition 0: the source's batch at offset 2 differs from the one that was copied/;
  await expect('verify old', 1, difference, /mirror recopy old orders/);
  await expect('promote old --now', 2, difference);
  await alterMirrorTopics(to, 'old', 'promote', ['orders']);
  await expect('verify old', 1, difference);
  await expect('promote old --cancel', 0);

  await source.produce('orders', ['four']);
  await expect('resume old', 0);
  await retryUntil('the problem', async () => (await findings()).some(({ code }) => code === 'copy-stopped'));
  await expect('verify old', 1, /lacks 1 record\(s\) in partition 0\n.*mirror recopy old orders/);
});

test('groups without a coordinator at the source stop a promotion', async (context) => {
  const config = { 'offsets.topic.replication.factor': '1', 'offsets.topic.num.partitions': '3' };
  const { source, from, to, expect, untilComplete } = await migration(context, { brokers: 3, config });
  await source.createTopic('orders', { partitions: 1, replicationFactor: 3 });
  await source.produce('orders', ['one', 'two']);
  await commit(from, 'billing', 1);
  const coordinator = source.broker((await listGroups(from))[0]?.coordinatorId ?? -1);
  await coordinator.stop();
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  const reason = /__consumer_offsets has no leader for partition\(s\) \d at the source/;
  await retryUntil('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => reason.test(message)),
  );
  await expect('verify old', 1, /^unknown: cannot read the groups of the source cluster/m, reason);
  await expect('promote old --timeout 3s', 1, reason, /nothing was promoted/);

  await coordinator.start();
  await untilComplete();
  assert.deepEqual(
    (await fetchOffsets(to, 'billing')).map(({ offset }) => offset),
    [1],
  );
});

test('verify warns about a group that still has members at the source', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  await commit(from, 'billing', 0);
  await from.callNode(await from.coordinatorOf('group', 'billing'), apis.consumerGroupHeartbeat, {
    groupId: 'billing',
    memberId: 'member',
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['orders'],
    topicPartitions: [],
  });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await expect('verify old', 0, /^warning: group billing still has members at the source/m);
});

test('verify warns about an offset beyond the log end, and about records deleted during a pause', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  await source.produce('orders', ['one', 'two']);
  await commit(from, 'billing', 50);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await pauseMirror(to);
  await deleteRecords(from, [{ topic: 'orders', partition: 0, beforeOffset: 1 }]);
  const lowered = /^warning: group billing is beyond the source's log end.*orders-0 \(50 at the source, 2 here\)/m;
  await expect('verify old', 0, lowered, /^warning: topic orders still has records that the source has deleted/m);
  await expect('resume old', 0);
  await expect('promote old', 0, lowered);
  await expect('promote old', 1, /all topics of mirror old are already promoted: orders/);
});

test('offsets in an open transaction at the source fail verify and delay the promotion', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  await source.produce('orders', ['one', 'two']);
  await commit(from, 'billing', 1);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  const producer = await TransactionalProducer.open(from, { transactionalId: 'billing' });
  producer.begin();
  await producer.sendOffsets('billing', [{ topic: 'orders', partition: 0, offset: 2 }]);
  await expect('verify old', 1, /^unknown: group billing has offsets in an open transaction at the source/m);
  await expect('promote old --timeout 3s', 1, /group billing has offsets for orders-0 in an open transaction/);
  await producer.commit();
  await expect('promote old', 0);
  assert.deepEqual(
    (await fetchOffsets(to, 'billing')).map(({ offset }) => offset),
    [2],
  );
});

test('a copy that was compacted is not complete once the source turns compaction off', async (context) => {
  const { source, from, to, expect, findings, untilComplete } = await migration(context);
  await source.createTopic('state', { partitions: 1, configs: { 'cleanup.policy': 'compact' } });
  await source.produce('state', [{ key: 'a', value: 'one' }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await setConfigs(from, 'topic', 'state', { 'cleanup.policy': 'delete' });
  await retryUntil('the problem', async () => (await findings()).some(({ code }) => code === 'copy-stopped'));
  const problem = /the source has turned compaction off/;
  await expect('verify old', 1, problem);
  await expect('promote old --timeout 2s', 1, problem, /nothing was promoted/);
  await expect('recopy old state --yes', 0);
  await untilComplete();
});

test('verify reports scheduled records, unenforced ACLs and a quota that only this cluster has', async (context) => {
  const { source, from, to, expect } = await migration(context, openAuthorizer);
  await source.createTopic('orders', { partitions: 1 });
  await source.createTopic('later', { partitions: 1, configs: { 'jackdaw.schedule.enable': 'true' } });
  await source.produce('later', [
    {
      value: 'pending',
      headers: [
        { key: 'deliver-to', value: 'orders' },
        { key: 'deliver-after', value: '1h' },
      ],
    },
  ]);
  await createAcls(from, [allow('alice', 'READ', 'TOPIC:orders')]);
  await alterQuotas(to, { user: 'bob' }, { producer_byte_rate: 1_000 });
  const copied = { 'acl.sync.enable': 'true', 'quota.sync.enable': 'true', prefix: 'east.' };
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, ...copied });
  await untilCaughtUp(to, 2);
  const misdirected =
    /^(difference|scheduled-records): topic east\.later may have pending records, .* their targets' unprefixed names/m;
  await expect(
    'verify old',
    1,
    misdirected,
    /^difference: this cluster has no authorizer, so copied ACLs are not enforced/m,
    /^warning: 1 quota\(s\) exist here and not at the source: producer_byte_rate of user bob/m,
  );
  await expect('promote old', 1, misdirected, /nothing was promoted/);
});

test('verify --deep accepts a compressed topic that only the source has compacted', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(
    context,
    { config: { 'log.cleaner.backoff.ms': 100 } },
    { brokers: 3, config: { 'log.cleaner.enable': false, 'default.replication.factor': 3 } },
  );
  const configs = { 'cleanup.policy': 'compact', 'compression.type': 'gzip', 'segment.ms': '100' };
  await source.createTopic('state', { partitions: 1, configs: { ...configs, 'min.cleanable.dirty.ratio': '0.01' } });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await retryUntil('compaction at the source', async () => {
    await source.produce('state', [{ key: 'a', value: 'again' }]);
    await untilComplete();
    return (await recordsOf(from, 'state')).length < (await recordsOf(to, 'state')).length;
  });
  await expect('verify old --deep', 0, /and so do the records/);
});

test('verify checks promoted topics, and delete fails only if the source has new records', async (context) => {
  const { source, target, from, to, expect, untilComplete } = await migration(context);
  for (const topic of ['orders', 'aborted', 'committed']) await source.createTopic(topic, { partitions: 1 });
  await source.produce('orders', ['one', 'two']);
  const begin = async (topic: string): Promise<TransactionalProducer> => {
    const producer = await TransactionalProducer.open(from, { transactionalId: topic });
    producer.begin();
    await producer.send({ topic, value: 'open' });
    return producer;
  };
  const [aborting, committing] = [await begin('aborted'), await begin('committed')];
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await expect('verify old', 0, /^warning: topic aborted has an open transaction .* which a promotion would abort/m);
  await expect('promote old --now', 2, /open transaction/, /requires confirmation/);
  for (const topic of ['orders', 'aborted', 'committed']) await promote(to, topic, 'promoting');
  await target.produce('orders', ['here']);
  await aborting.abort();
  await expect('verify old orders aborted --deep', 0);

  await committing.commit();
  await setConfigs(to, 'topic', 'orders', { 'retention.ms': '3600000' });
  await deleteRecords(to, [{ topic: 'orders', partition: 0, beforeOffset: 1 }]);
  await source.produce('orders', ['forgotten']);
  await expect(
    'verify old',
    1,
    /^difference: topic committed has a transaction that the promotion aborted and the source later committed/m,
    /^difference: topic orders no longer has records that the source still has: partition 0 starts at 1 here, and at 0 there/m,
    /^difference: topic orders lacks 1 record\(s\) in partition 0, which the source received after the promotion/m,
  );
  await expect('delete old', 1, /topic orders lacks 1 record/, /--accept \S*source-grew/);
  await deleteTopics(to, ['orders']);
  await expect('delete old', 1, /^transaction: topic committed/m, /^warning: excluded topics are not compared: orders/m);
  await expect('delete old --force', 0, /deleted mirror old/);
});

test('the inventory of a large source is complete across pages', async (context) => {
  const { source, from, to } = await migration(context);
  const names = Array.from({ length: 320 }, (_, i) => `topic-${String(i).padStart(3, '0')}`);
  await createTopics(
    from,
    names.map((name) => ({ name, partitions: 1 })),
  );
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'mirror.state': 'paused' });
  const query = { mirror: 'old', timeoutMs: 60_000 };
  const first = await to.callAny(apis.describeMirrorSource, { ...query, section: 0, topics: null, cursor: null });
  assert.notEqual(first.nextCursor, null);
  const { topics } = await describeMirrorSource(to, 'topics', query);
  assert.deepEqual(topics.map(({ name }) => name).sort(), names);
});

test('with a prefix, topic ACLs apply to the copies', async (context) => {
  const { source, from, to, untilComplete } = await migration(context, openAuthorizer, openAuthorizer);
  await source.createTopic('secret');
  const denied = { ...allow('alice', 'READ', 'TOPIC:secret'), permission: 'DENY' } as const;
  await createAcls(from, [
    { ...denied, resourceName: '*', permission: 'ALLOW' },
    denied,
    allow('alice', 'READ', 'GROUP:readers'),
  ]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'acl.sync.enable': 'true', prefix: 'dc1.' });
  await untilComplete();
  assert.deepEqual((await listAcls(to)).map((acl) => `${acl.permission} ${acl.patternType} ${acl.resourceName}`).sort(), [
    'ALLOW LITERAL readers',
    'ALLOW PREFIXED dc1.',
    'DENY LITERAL dc1.secret',
  ]);
});

test('verify warns about a deleted group, a local ACL and a promoted topic that was deleted here', async (context) => {
  const { source, from, to, findings, untilComplete } = await migration(context, openAuthorizer, openAuthorizer);
  for (const topic of ['orders', 'gone']) await source.createTopic(topic, { partitions: 1 });
  await source.produce('orders', ['one']);
  await commit(from, 'billing', 1);
  await createAcls(to, [allow('alice', 'READ', 'TOPIC:orders')]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'acl.sync.enable': 'true' });
  await untilComplete();
  await promote(to, 'gone', 'finishing');
  await Promise.all([deleteTopics(to, ['gone']), deleteGroups(from, ['billing'])]);
  const warnings = (await findings()).filter(({ code }) => code === 'only-here').map(({ message }) => message);
  assert.match(warnings.join('\n'), /not compared: gone\..*\ngroup billing has offsets here and none.*\n1 ACL\(s\) exist here/);
});
