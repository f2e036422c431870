/** Tests the replication factor of mirrored topics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeConfigs } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { growsWithClusterKey } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { mirror, mirroredTopics } from './two-clusters.ts';

test('a copy gets the default factor, unless its source has a higher one', async (context) => {
  const topics = { narrow: { replicationFactor: 1 }, wide: { replicationFactor: 4 } };
  const [source, target] = await Promise.all([startCluster({ brokers: 5, topics }), startCluster({ brokers: 5 })]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  const to = await target.client();
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('both copies', async () => (await mirroredTopics(to)).length === 2);
  const copyOf = async (name: string) => {
    const [configs] = await describeConfigs(to, [{ type: 'topic', name }], { keys: [growsWithClusterKey] });
    const { partitions } = await retryUntil(`the metadata of ${name}`, () => to.topic(name));
    return { replicas: partitions[0]?.replicas.length, grows: configs?.entries[0]?.value };
  };
  assert.deepEqual(await copyOf('narrow'), { replicas: 3, grows: 'true' });
  assert.deepEqual(await copyOf('wide'), { replicas: 4, grows: 'false' });
});
