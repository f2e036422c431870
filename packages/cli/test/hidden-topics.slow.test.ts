/** Tests the commands that depend on all partitions, for a user who may not describe them all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startClusterWithUser } from './cluster-with-user.ts';

test('safety checks fail and overviews warn until the user may describe every topic and its configs', async (t) => {
  const { admin, anna } = await startClusterWithUser(t, ['orders', 'payments']);
  const expect = async (line: string, expectedCode: number, pattern: RegExp): Promise<void> => {
    const { code, stdout, stderr } = await anna(line);
    assert.match(stdout + stderr, pattern, line);
    assert.equal(code, expectedCode, line);
  };
  assert.equal((await admin('acl allow anna describe describe-configs --cluster --topic orders')).code, 0);
  for (const line of ['cluster restart-safe', 'broker remove 1', 'broker drain 1 --watch']) {
    await expect(line, 1, /TOPIC_AUTHORIZATION_FAILED: cannot tell whether/);
  }
  for (const line of ['cluster health', 'cluster balance', 'broker list', 'broker describe 1']) {
    await expect(line, 0, /warning: this user may not describe some topics/);
  }
  assert.equal((await admin('acl allow anna describe --topic *')).code, 0);
  await expect('cluster restart-safe', 1, /cannot tell whether a restart is safe/);
  await expect('broker remove 1', 1, /BROKER_NOT_EMPTY/);
  assert.equal((await admin('acl allow anna describe-configs --topic *')).code, 0);
  await expect('cluster restart-safe', 0, /can be stopped now/);
  await expect('cluster health -o json', 0, /"hasHiddenTopics": false/);
});
