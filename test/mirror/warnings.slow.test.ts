/** Tests that the mirror's commands tell the operator what is wrong, and only what is wrong. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commitOffsets, createAcls, deleteTopics, fetchOffsets, listAcls, listMirrors, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus } from '@jackdaw/mirror';
import { allow } from '../security/tenants.ts';
import { migration, setConfigs, untilCaughtUp } from './commands.ts';
import { mirror, promote } from './two-clusters.ts';

const open = { config: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' } };

/** Allows the anonymous user everything on the resource, except for these operations. */
function allBut(resource: Parameters<typeof allow>[2], ...operations: Parameters<typeof allow>[1][]) {
  const denials = operations.map((one) => ({ ...allow('ANONYMOUS', one, resource), permission: 'DENY' }) as const);
  return [allow('ANONYMOUS', 'ALL', resource), ...denials];
}

function untilProblem(to: Cluster, pattern: RegExp): Promise<true> {
  return retryUntil(`the problem ${pattern.source}`, async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => pattern.test(message)),
  );
}

test('--acls warns without an authorizer, and the status lists unenforced ACLs', async (context) => {
  const { source, from, to, expect } = await migration(context, open);
  await source.createTopic('orders');
  await createAcls(from, [allow('alice', 'READ', 'GROUP:billing')]);
  const create = `create old --source ${source.bootstrapServers} --acls --accept open-target`;
  const unenforced = /this cluster has no authorizer/;
  const remedy = /authorizer\.class\.name.*drop --acls/;
  await expect(`${create} --dry-run`, 0, unenforced, remedy);
  assert.deepEqual(await listMirrors(to), []);

  await expect(create, 0, unenforced, remedy);
  await untilProblem(to, /no authorizer.*mirror alter old --no-acls/);
  await untilCaughtUp(to, 1);
  assert.equal((await listAcls(to, {}, { withoutAuthorizer: true })).length, 1);
  await expect('alter old --no-acls', 0);
  await retryUntil('no problem', async () => (await mirrorStatus(to, 'old')).problems.length === 0);
  await expect('alter old --acls', 0, unenforced, remedy);
});

test('promote warns only about the group offsets that it has not corrected', async (context) => {
  const { source, from, to, expect, findings, untilComplete } = await migration(context);
  const commit = (cluster: Cluster, groupId: string, offset: number) =>
    commitOffsets(cluster, groupId, { offsets: [{ topic: 'orders', partition: 0, offset }] });
  await source.createTopic('orders', { partitions: 1 });
  await source.produce('orders', ['one', 'two', 'three']);
  await commit(from, 'rewound', 3);
  await commit(from, 'moved', 1);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await setConfigs(to, 'mirror', 'old', { 'refresh.interval.ms': '600000' });
  await retryUntil('the last sync', async () => ((await mirrorStatus(to, 'old')).lastSyncAgeMs ?? 0) > 2_000);
  await commit(from, 'rewound', 1);
  await commit(to, 'moved', 2);
  assert.equal((await findings()).filter(({ code }) => code === 'group-ahead').length, 2);

  const { text } = await expect('promote old', 0);
  assert.deepEqual(text.match(/group \w+ is ahead here/g), ['group moved is ahead here']);
  assert.equal((await fetchOffsets(to, 'rewound'))[0]?.offset, 1);
});

test('delete fails if the source may hide selected topics', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context, open);
  await source.createTopic('orders');
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await promote(to, 'orders', 'finishing');
  await createAcls(from, allBut('CLUSTER:kafka-cluster', 'DESCRIBE'));
  await expect('delete old', 1, /^hidden: the source may have selected topics that it hides/m, /--accept hidden$/m);
  await expect('delete old --accept hidden', 0, /accepted hidden/);
});

test('a denial at the source names the missing ACL', async (context) => {
  const { source, from, to, expect } = await migration(context, open, open);
  await source.createTopic('orders');
  await createAcls(from, [
    ...allBut('TOPIC:orders', 'DESCRIBE_CONFIGS'),
    ...allBut('CLUSTER:kafka-cluster', 'DESCRIBE', 'DESCRIBE_CONFIGS'),
  ]);
  const denials = [
    /orders.*the mirror's user needs DESCRIBE_CONFIGS on it/,
    /ACLs.*the mirror's user needs DESCRIBE on the source cluster/,
    /quotas.*the mirror's user needs DESCRIBE_CONFIGS on the source cluster/,
  ];
  await expect(
    `create old --source ${source.bootstrapServers} --acls --quotas --accept source-unreadable,open-target`,
    0,
    /needs DESCRIBE_CONFIGS on it/,
  );
  for (const denial of denials) await untilProblem(to, denial);
  await expect('verify old', 1, ...denials);
});

test('the status notices promptly that a deleted source topic was recreated', async (context) => {
  const { source, from, to } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, 1);
  const status = () => mirrorStatus(to, 'old');
  const says = (text: string) => async () => (await status()).topics[0]?.partitions[0]?.problem?.includes(text) === true;
  await deleteTopics(from, ['orders']);
  await retryUntil('the deletion', says('no longer exists'));
  await source.createTopic('orders', { partitions: 1 });
  const startMs = performance.now();
  await retryUntil('the new reason', says('deleted and recreated'));
  assert.ok(performance.now() - startMs < 20_000, 'it must not wait for the periodic retry of stopped partitions');
});
