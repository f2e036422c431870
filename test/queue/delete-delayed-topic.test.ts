/** Tests that `topic delete` does not mistake a topic with hidden records for an empty one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';
import { runJackdaw } from './run-jackdaw.ts';

test('deleting a delayed topic needs confirmation, and deleting an empty ordinary one does not', async (t) => {
  const configs = { 'jackdaw.delivery.delay.ms': '600000', 'message.timestamp.type': 'LogAppendTime' };
  const cluster = await startCluster({ topics: { delayed: { configs }, empty: {} } });
  t.after(() => cluster.stop());
  await cluster.produce('delayed', ['hidden']);
  const refused = await runJackdaw(cluster, 'topic delete delayed');
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /its delivery delay still hides/);
  assert.equal((await runJackdaw(cluster, 'topic delete empty')).code, 0);
});
