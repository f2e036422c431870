/**
 * Tests fetching from the replica in the consumer's rack (KIP-392).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, Cluster, Consumer, KafkaError, listOffsets } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

function nameOf(errorCode: number | undefined): string {
  return errorCode === 0 ? 'NONE' : new KafkaError(errorCode ?? -1).codeName;
}

const config = { 'broker.rack': 'zone-{id}', 'replica.selector.class': 'rack-aware' };

test('a consumer fetches from its own rack, and falls back to the leader when that replica is killed', async () => {
  const cluster = await startCluster({ brokers: 3, topics: { orders: {} }, config });
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers });
  const leader = await cluster.waitForLeader('orders', 0);
  const near = (leader % 3) + 1;
  const consumer = new Consumer(client, { rack: `zone-${near}`, maxWaitMs: 100 });
  try {
    await cluster.produce('orders', ['one', 'two']);
    await cluster.waitForIsr('orders', 3);
    const { topicId } = await client.topic('orders');
    const fetchFrom = async (nodeId: number, rackId: string, fetchOffset = 0) => {
      const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000 }];
      const draft = { maxWaitMs: 500, minBytes: 1, maxBytes: 1_000, topics: [{ topicId, partitions }], rackId };
      return (await client.callNode(nodeId, apis.fetch, draft)).responses[0]?.partitions[0];
    };
    const sent = await fetchFrom(leader, `zone-${near}`);
    assert.deepEqual([sent?.errorCode, sent?.preferredReadReplica, sent?.records?.length], [0, near, 0]);
    for (const rack of [`zone-${leader}`, 'elsewhere', '']) {
      const served = await fetchFrom(leader, rack);
      assert.equal(served?.preferredReadReplica, -1);
      assert.ok((served?.records?.length ?? 0) > 0, `the leader serves rack "${rack}"`);
    }
    await cluster.waitFor('the replica to know what is committed', async () => {
      const served = await fetchFrom(near, `zone-${near}`);
      return served?.errorCode === 0 && served.highWatermark === 2 && (served.records?.length ?? 0) > 0;
    });
    assert.equal(nameOf((await fetchFrom(near, '', 3))?.errorCode), 'OFFSET_OUT_OF_RANGE');

    const read: string[] = [];
    const untilRead = (count: number): Promise<void> =>
      cluster.waitFor(`${count} records`, async () => {
        for (const { value } of await consumer.poll(50)) read.push(Buffer.from(value ?? []).toString());
        return read.length >= count;
      });
    consumer.assign([{ topic: 'orders', partition: 0, start: 'earliest' }]);
    await untilRead(2);
    await cluster.produce('orders', ['three']);
    await untilRead(3);
    await cluster.broker(near).kill();
    await cluster.produce('orders', ['four']);
    await untilRead(4);
    assert.deepEqual(read, ['one', 'two', 'three', 'four']);
  } finally {
    await consumer.close();
    await client.close();
    await cluster.stop();
  }
});

test('a follower rejects ListOffsets, and without a selector also a fetch that has no leader epoch', async () => {
  const cluster = await startCluster({ brokers: 3, topics: { orders: {} } });
  try {
    await cluster.produce('orders', ['one']);
    const client = await cluster.client();
    const follower = ((await cluster.waitForLeader('orders', 0)) % 3) + 1;
    await cluster.waitForIsr('orders', 3);
    const { topicId, partitions } = await client.topic('orders', { isFresh: true });
    const fetchFrom = async (currentLeaderEpoch: number): Promise<string> => {
      const fetchPartitions = [{ partition: 0, currentLeaderEpoch, fetchOffset: 0, partitionMaxBytes: 1_000 }];
      const draft = { maxWaitMs: 100, minBytes: 1, maxBytes: 1_000, topics: [{ topicId, partitions: fetchPartitions }] };
      return nameOf((await client.callNode(follower, apis.fetch, draft)).responses[0]?.partitions[0]?.errorCode);
    };
    assert.equal(await fetchFrom(-1), 'NOT_LEADER_OR_FOLLOWER');
    assert.equal(await fetchFrom(partitions[0]?.leaderEpoch ?? -1), 'NONE');
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    const response = await client.callNode(follower, apis.listOffsets, {
      replicaId: -1,
      isolationLevel: 0,
      topics,
      timeoutMs: 1_000,
    });
    assert.equal(nameOf(response.topics[0]?.partitions[0]?.errorCode), 'NOT_LEADER_OR_FOLLOWER');
    const [end] = await listOffsets(client, [{ topic: 'orders', partition: 0, at: 'latest' }]);
    assert.equal(end?.offset, 1);
  } finally {
    await cluster.stop();
  }
});
