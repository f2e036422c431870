/** Tests that the keys of compacted topics are compared without `--deep`, because the mirror cannot vouch for them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAcls, deleteAcls, deleteTopics } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus, promotionObstacles } from '@jackdaw/mirror';
import { ApiClient } from '../console-api/api-client.ts';
import { allow } from '../security/tenants.ts';
import { migration, pauseMirror, untilCaughtUp } from './commands.ts';
import { asKafka11 } from './older-source.ts';
import { isCopied, mirror, recordsOf } from './two-clusters.ts';

const compacted = { 'cleanup.policy': 'compact', 'compression.type': 'gzip' };

test('a source that was replaced and then compacted fails verify, promote and delete', async (context) => {
  const { source, target, from, to, expect, untilComplete } = await migration(
    context,
    { config: { 'log.cleaner.backoff.ms': 100 } },
    { config: { 'admin.port': 0 } },
  );
  const configs = { ...compacted, 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0.01' };
  await source.createTopic('state', { partitions: 1, configs });
  await source.produce('state', [{ key: 'stale', value: 'one' }]);
  await mirror(to, { 'bootstrap.servers': await asKafka11(context, source.bootstrapServers), topics: 'state', groups: 'none' });
  await untilComplete();
  await pauseMirror(to);
  await deleteTopics(from, ['state']);
  await source.createTopic('state', { partitions: 1, configs });
  await retryUntil('compaction of the first batch', async () => {
    await source.produce('state', [{ key: 'fresh', value: 'two' }]);
    return (await recordsOf(from, 'state'))[0]?.startsWith('0 ') === false;
  });
  await expect('resume old', 0);
  await retryUntil('the new records', isCopied(from, to, 'state'));

  const difference =
    /^(difference|keys-differ): topic state, partition 0: the key of the record at offset 0 has no value at the source/m;
  await expect('verify old', 1, difference, /mirror recopy old state/);
  await expect('promote old', 1, difference, /nothing was promoted/);
  assert.equal(await ApiClient.of(target).errorOf('POST', '/mirrors/old/promote', {}), '409 MIRROR_INCOMPLETE');
  await expect('promote old --now', 2, /has no value at the source/);
  await expect('promote old --now --yes', 0);
  await expect('delete old', 1, difference);
});

test('keys that cannot be compared prevent a promotion', async (context) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' };
  const { source, to, expect, findings, untilComplete } = await migration(context, {}, { config });
  await source.createTopic('state', { partitions: 1, configs: compacted });
  await source.produce('state', [{ key: 'a', value: 'one' }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  const [late] = promotionObstacles(await findings({ scanTimeoutMs: 0 }));
  assert.match(late?.message ?? '', /cannot compare the keys: reading the compacted topics takes longer than 0 ms/);

  const acls = [allow('ANONYMOUS', 'ALTER_CONFIGS', 'TOPIC:state'), allow('ANONYMOUS', 'DESCRIBE', 'TOPIC:state')];
  await createAcls(to, acls);
  const unknown = /^(unknown|keys-differ): topic state, partition 0: cannot compare the keys.*\n.*READ on the topic/m;
  await expect('verify old', 1, unknown);
  await expect('promote old', 1, unknown, /nothing was promoted/);
  await deleteAcls(to, acls);
  await expect('promote old', 0);
  await createAcls(to, acls);
  await expect('delete old', 1, unknown, /may have data/);
  await deleteAcls(to, acls);
  await expect('delete old', 0);
});

test('a compacted partition without a leader here prevents a promotion', async (context) => {
  const { source, target, to, findings, untilComplete } = await migration(
    context,
    {},
    { brokers: 3, config: { 'default.replication.factor': 1 } },
  );
  await source.createTopic('state', { partitions: 3, configs: compacted });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await target.broker(3).stop();
  await retryUntil('the missing leader', async () => (await mirrorStatus(to, 'old')).topics[0]?.partitions.length === 2);
  const messages = promotionObstacles(await findings()).map(({ message }) => message);
  assert.match(messages.join('\n'), /cannot compare the keys: it has no leader that responds/);
});

test('delayed records do not prevent the promotion of a compacted topic', async (context) => {
  const { source, to, expect } = await migration(context);
  const delayed = { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' };
  await source.createTopic('state', { partitions: 1, configs: { ...compacted, ...delayed } });
  await source.produce('state', [{ key: 'a', value: 'one' }]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, 1);
  await expect('promote old', 0);
});
