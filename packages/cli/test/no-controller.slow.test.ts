/** Tests the health survey of a cluster that has lost its quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, Cluster } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { surveyCluster } from '../src/cluster-survey.ts';

test('waiting for a controller does not time out the connection that other requests use', async (context) => {
  const cluster = await startCluster({ brokers: 3 });
  context.after(() => cluster.stop());
  const client = await Cluster.connect({
    bootstrapServers: cluster.bootstrapServers,
    deadlineMs: 9_000,
    requestTimeoutMs: 9_000,
  });
  context.after(() => client.close());
  await Promise.all([cluster.broker(2).kill(), cluster.broker(3).kill()]);
  const connection = await client.connectionTo(1);

  await cluster.waitFor('a survey without a controller', async () => !(await surveyCluster(client)).hasController);
  assert.equal((await connection.call(apis.metadata, { topics: [] })).errorCode, 0);
});
