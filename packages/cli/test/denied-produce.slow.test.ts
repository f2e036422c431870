/** Tests the error of a `jackdaw produce` that the user is not authorized for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startClusterWithUser } from './cluster-with-user.ts';

test('a denied produce names the topic and the operation, and its hint grants the access', async (t) => {
  const { cluster, admin, anna } = await startClusterWithUser(t, ['orders', 'payments']);
  assert.equal((await admin('acl allow anna read --topic orders --topic payments')).code, 0);

  // Anna can write to no topic at first, so InitProducerId fails. For the second topic, the Produce request fails.
  for (const topic of ['orders', 'payments']) {
    const { code, stderr } = await anna(`produce ${topic} --value x`);
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`not authorized to write to topic "${topic}"`));
    const remedy = /^hint: an administrator can allow it with: (.+)$/m.exec(stderr)?.[1] ?? assert.fail(stderr);
    assert.equal((await admin(remedy.replace('USER', 'anna'))).code, 0);
    assert.equal((await anna(`produce ${topic} --value x`)).code, 0);
    assert.deepEqual(await cluster.values(topic), ['x']);
  }
});

test('denying a super user fails, because it would have no effect', async (t) => {
  const { cluster, admin } = await startClusterWithUser(t, ['orders']);
  const denied = await admin(`acl deny ${cluster.login?.username} write --topic orders`);
  assert.equal(denied.code, 1);
  assert.match(denied.stderr, /^error: ACL_NOT_ENFORCED: User:\S+ keeps full access until you remove it from super\.users/m);
  assert.equal((await admin('produce orders --value x')).code, 0);
  assert.doesNotMatch((await admin('acl deny anna write --topic orders')).stderr, /warning/);
});

test('a scheduled record with a denied target names the target, not the schedule topic', async (t) => {
  const { admin, anna } = await startClusterWithUser(t, ['cards']);
  assert.equal((await admin('topic create later -c jackdaw.schedule.enable=true')).code, 0);
  assert.equal((await admin('acl allow anna write --topic later')).code, 0);
  const produce = 'produce later --value x -H deliver-to=cards -H deliver-after=1h';

  const { code, stderr } = await anna(produce);
  assert.equal(code, 1);
  assert.match(stderr, /target topic cards\nhint: .* acl allow USER write --topic cards$/m);
  assert.equal((await admin('acl allow anna write --topic cards')).code, 0);
  assert.equal((await anna(produce)).code, 0);
});
