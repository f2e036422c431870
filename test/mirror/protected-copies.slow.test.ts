/** Tests that a copy keeps the protection of its source: its DENY rules, its cleanup policy and its groups' offsets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterConfigs,
  alterShareOffsets,
  commitOffsets,
  createAcls,
  deleteAcls,
  deleteGroups,
  describeConfigs,
  fetchOffsets,
  fetchShareOffsets,
  listAcls,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus } from '@jackdaw/mirror';
import { allow } from '../security/tenants.ts';
import { migration, pauseMirror, untilCaughtUp } from './commands.ts';
import { mirror } from './two-clusters.ts';

const authorizer = { 'authorizer.class.name': 'StandardAuthorizer' };

test('a topic is not created before its ACLs can be copied', async (context) => {
  const open = { config: { ...authorizer, 'allow.everyone.if.no.acl.found': 'true' } };
  const { source, from, to } = await migration(context, open, open);
  await source.createTopic('payroll');
  const denial = { ...allow('carol', 'READ', 'TOPIC:payroll'), permission: 'DENY' } as const;
  // The mirror may create ACLs at the source, but not describe them.
  const unreadable = { ...allow('ANONYMOUS', 'DESCRIBE', 'CLUSTER:kafka-cluster'), permission: 'DENY' } as const;
  const granted = [allow('ANONYMOUS', 'ALL', 'TOPIC:payroll'), allow('ANONYMOUS', 'ALL', 'CLUSTER:kafka-cluster')];
  await createAcls(from, [denial, unreadable, ...granted]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'acl.sync.enable': 'true' });
  await retryUntil('the problem', async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => message.includes('payroll is not copied: the ACLs')),
  );
  assert.deepEqual((await mirrorStatus(to, 'old')).topics, []);

  await deleteAcls(from, [unreadable]);
  await retryUntil('the copy', async () => (await mirrorStatus(to, 'old')).topics.length === 1);
  assert.ok((await listAcls(to)).some(({ principal, permission }) => principal === 'User:carol' && permission === 'DENY'));
});

test("a change of this cluster's default cleanup policy does not apply to a copy", async (context) => {
  const { source, target, to } = await migration(context);
  await source.createTopic('orders');
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilCaughtUp(to, 1);
  await pauseMirror(to);
  await target.createTopic('local');
  await alterConfigs(to, { type: 'broker', name: '' }, [{ key: 'log.cleanup.policy', value: 'compact', operation: 'set' }]);
  const policyOf = async (name: string) =>
    (await describeConfigs(to, [{ type: 'topic', name }], { keys: ['cleanup.policy'] }))[0]?.entries[0]?.value;
  await retryUntil('the new default', async () => (await policyOf('local')) === 'compact');
  assert.equal(await policyOf('orders'), 'delete');
});

test('a group that is deleted and recreated with a lower offset gets that offset', async (context) => {
  const { source, from, to } = await migration(context);
  await source.createTopic('orders');
  await source.produce('orders', ['one', 'two', 'three']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  const copied = async (groupId: string, offset: number): Promise<void> => {
    await commitOffsets(from, groupId, { offsets: [{ topic: 'orders', partition: 0, offset }] });
    await retryUntil(`offset ${offset}`, async () => (await fetchOffsets(to, groupId))[0]?.offset === offset);
  };
  await copied('billing', 3);
  await deleteGroups(from, ['billing']);
  // Two more rounds ensure that one of them has completed without the group.
  for (const offset of [1, 2]) await copied('other', offset);
  await copied('billing', 1);
  assert.equal((await fetchOffsets(to, 'billing'))[0]?.offset, 1);
});

test("a share group's partition without a start offset stays known to the group", async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  await source.createTopic('jobs', { partitions: 3 });
  const offsets = [0, -1].map((offset, partition) => ({ topic: 'jobs', partition, offset }));
  await alterShareOffsets(from, 'workers', offsets);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  assert.deepEqual(
    (await fetchShareOffsets(to, 'workers')).map(({ partition, startOffset }) => `${partition}: ${startOffset}`).sort(),
    ['0: 0', '1: null'],
  );
  // An empty topic is complete before its first fetch, and `pauseMirror` cannot see the end of a fetch that never returned.
  await untilCaughtUp(to, 1);
  await pauseMirror(to);
  await alterShareOffsets(from, 'workers', [{ topic: 'jobs', partition: 2, offset: -1 }]);
  await expect('verify old', 1, /share group workers has no offset here: jobs-2 \(no start offset yet at the source\)/);
});
