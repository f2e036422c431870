/** Tests that a mirror carries the ACLs, quotas and protection of its topics, and leaves them alone after the promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterQuotas,
  createAcls,
  deleteAcls,
  deleteTopics,
  listAcls,
  listMirrors,
  listQuotas,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus } from '@jackdaw/mirror';
import { allow } from '../security/tenants.ts';
import { migration, setConfigs } from './commands.ts';
import { mirror } from './two-clusters.ts';

const secured = { config: { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' } };
const fast = { 'promotion.idle.ms': '0', 'refresh.interval.ms': '200' };

async function aclsOf(cluster: Cluster): Promise<string[]> {
  return (await listAcls(cluster))
    .map(
      ({ principal, resourceName, patternType }) =>
        `${principal.slice(5)} ${resourceName}${patternType === 'PREFIXED' ? '*' : ''}`,
    )
    .sort();
}

function untilAcls(cluster: Cluster, ...expected: string[]): Promise<true> {
  return retryUntil(expected.join(', '), async () => {
    assert.deepEqual(await aclsOf(cluster), expected);
    return true;
  });
}

/** Waits until a sync has ended that began after this call. Syncs do not overlap, so the second one to end is such a sync. */
async function untilSynced(to: Cluster): Promise<void> {
  for (let round = 0; round < 2; round++) {
    const sinceMs = performance.now();
    await retryUntil('a sync', async () => {
      const elapsedMs = performance.now() - sinceMs;
      return ((await mirrorStatus(to, 'old')).lastSyncAgeMs ?? Infinity) < elapsedMs;
    });
  }
}

test('a source that enforces ACLs is not mirrored into a cluster that does not, unless that is accepted', async (context) => {
  const { source, to, expect, untilComplete } = await migration(context, secured);
  await source.createTopic('salaries');
  const create = `create old --source ${source.bootstrapServers}`;
  for (const command of [create, `${create} --dry-run`, `${create} --no-acls`]) {
    await expect(command, 1, /^open-target: the source enforces ACLs/m, /--accept open-target$/m);
  }
  await expect(`${create} --accept open`, 2, /open is not the code of an obstacle/);
  assert.deepEqual(await listMirrors(to), []);
  await expect(`${create} --accept open-target`, 0);
  await setConfigs(to, 'mirror', 'old', fast);
  await untilComplete();
  await expect('promote old', 0);
  await expect('delete old', 0);
});

test('a target that allows everyone where no ACL applies counts as open', async (context) => {
  const lenient = { config: { ...secured.config, 'allow.everyone.if.no.acl.found': 'true' } };
  const { source, expect } = await migration(context, secured, lenient);
  await expect(`create old --source ${source.bootstrapServers}`, 1, /^open-target: .*a topic that has no ACLs/m);
});

test('such a target also counts as open if the source hides its own setting', async (context) => {
  const lenient = { config: { ...secured.config, 'allow.everyone.if.no.acl.found': 'true' } };
  const { source, from, expect } = await migration(context, { config: { ...lenient.config, 'super.users': '' } }, lenient);
  await createAcls(from, [allow('ANONYMOUS', 'DESCRIBE', 'CLUSTER:kafka-cluster')]);
  await expect(`create old --source ${source.bootstrapServers}`, 1, /^open-target: .*a topic that has no ACLs/m);
});

test('a wildcard rule of the target is an obstacle, unless the source lets its user read the topics too', async (context) => {
  const { source, from, to, expect } = await migration(context, secured, secured);
  await source.createTopic('salaries');
  await createAcls(to, [{ ...allow('bob', 'READ', 'TOPIC:x'), resourceName: '*' }, allow('prepared', 'READ', 'TOPIC:salaries')]);
  const create = `create old --source ${source.bootstrapServers} --dry-run`;
  await expect(create, 1, /^open-target: these rules would open copies.*User:bob/m);
  await createAcls(from, [allow('bob', 'READ', 'TOPIC:salaries')]);
  await expect(create, 0);
});

test('a new mirror follows the ACLs of its topics and groups until their promotion, and no others', async (context) => {
  const { source, target, from, to, expect, untilComplete } = await migration(context, secured, secured);
  for (const topic of ['orders', 'payments', 'unselected']) await source.createTopic(topic);
  await target.createTopic('local');
  const [alice, bob, everything] = [
    allow('alice', 'READ', 'TOPIC:orders'),
    allow('bob', 'READ', 'TOPIC:payments'),
    { ...allow('auditor', 'READ', 'TOPIC:x'), resourceName: '*' },
  ];
  const group = allow('alice', 'READ', 'GROUP:billing');
  const others = [
    allow('eve', 'READ', 'TOPIC:unselected'),
    allow('eve', 'READ', 'GROUP:other'),
    allow('eve', 'ALTER', 'CLUSTER:kafka-cluster'),
  ];
  await createAcls(from, [alice, bob, everything, group, ...others]);
  await createAcls(to, [allow('operator', 'READ', 'TOPIC:orders')]);
  await expect(`create old --source ${source.bootstrapServers} --topic orders,payments --group billing`, 0);
  await setConfigs(to, 'mirror', 'old', fast);
  await untilAcls(to, 'alice billing', 'alice orders', 'auditor orders', 'auditor payments', 'bob payments', 'operator orders');

  // The mirror remembers which ACLs it has created across a restart.
  await expect('pause old', 0);
  await target.broker(1).stop();
  await deleteAcls(from, [everything]);
  await target.broker(1).start();
  await expect('resume old', 0);
  await untilAcls(to, 'alice billing', 'alice orders', 'bob payments', 'operator orders');

  await untilComplete();
  await expect('promote old orders', 0);
  await deleteAcls(to, [alice, group]);
  await deleteAcls(from, [bob]);
  await createAcls(from, [allow('carol', 'READ', 'TOPIC:orders'), allow('carol', 'READ', 'GROUP:billing')]);
  await untilSynced(to);
  assert.deepEqual(await aclsOf(to), ['carol billing', 'operator orders']);
  await expect('promote old', 0);
  await expect('delete old', 0, /^warning: 3 ACL\(s\) are missing here/m);
});

test('a revoked ACL that also covers a promoted topic is an obstacle to the next promotion', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context, secured, secured);
  for (const topic of ['shop-orders', 'shop-payments']) await source.createTopic(topic);
  const shop = allow('alice', 'READ', 'TOPIC:shop-*');
  await createAcls(from, [shop]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'acl.sync.enable': 'true' });
  await untilComplete();
  await expect('promote old shop-orders', 0);
  await deleteAcls(from, [shop]);
  await untilSynced(to);
  await expect('promote old --timeout 1s', 1, /^acl-revoked: 1 ACL\(s\) are deleted at the source/m);
  assert.deepEqual(await aclsOf(to), ['alice shop-*']);
  await expect('promote old --accept acl-revoked', 0);
});

test('a quota that is changed after the promotion stays changed', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  for (const topic of ['orders', 'payments']) await source.createTopic(topic);
  await alterQuotas(from, { user: 'alice' }, { producer_byte_rate: 1_000 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'quota.sync.enable': 'true' });
  await untilComplete();
  await expect('promote old orders', 0);
  await alterQuotas(to, { user: 'alice' }, { producer_byte_rate: null });
  await alterQuotas(from, { user: 'bob' }, { producer_byte_rate: 2_000 });
  await untilSynced(to);
  assert.deepEqual(
    (await listQuotas(to)).map(({ entity }) => entity.user),
    ['bob'],
  );
  await expect('promote old', 0);
  await expect('delete old', 0);
});

test('protection applies from the promotion on, even if the source is lost', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  for (const topic of ['ledger', 'lifted']) await source.createTopic(topic, { configs: { 'jackdaw.protected': 'true' } });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await expect('recopy old ledger --yes', 0);
  await setConfigs(from, 'topic', 'lifted', { 'jackdaw.protected': 'false' });
  await untilSynced(to);
  await untilComplete();
  await source.stop();
  await expect('promote old --now --yes', 0);
  assert.equal((await deleteTopics(to, ['ledger']))[0]?.error?.codeName, 'POLICY_VIOLATION');
  assert.ifError((await deleteTopics(to, ['lifted']))[0]?.error);
});
