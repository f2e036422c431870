/** Tests offset lookups from clients that leave the replica id at 0, as kafka-python 3.0.7 does in ListOffsets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

test('ListOffsets and OffsetForLeaderEpoch treat any replica id as a consumer', async (context) => {
  const cluster = await startCluster({ brokers: 1, topics: { orders: {} } });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  await cluster.produce('orders', ['one', 'two']);
  const leader = await cluster.waitForLeader('orders', 0);

  for (const replicaId of [-1, 0, leader]) {
    const listed = await client.callNode(leader, apis.listOffsets, {
      replicaId,
      isolationLevel: 0,
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
    });
    const latest = listed.topics[0]?.partitions[0];
    assert.ok(latest !== undefined);
    assert.equal(latest.offset, 2);
    const epochEnds = await client.callNode(leader, apis.offsetForLeaderEpoch, {
      replicaId,
      topics: [{ topic: 'orders', partitions: [{ partition: 0, leaderEpoch: latest.leaderEpoch }] }],
    });
    assert.equal(epochEnds.topics[0]?.partitions[0]?.endOffset, 2);
  }
});
