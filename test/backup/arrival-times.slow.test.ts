/** Tests that a restored cluster keeps records with old timestamps for as long as the source would have (B24). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, apis, type Cluster } from '@jackdaw/client';
import type { TestCluster } from '@jackdaw/testing';
import { fastTier, listed, tiered } from '../tier/tiered-cluster.ts';
import { BackedUpCluster } from './backed-up-cluster.ts';

const dayMs = 86_400_000;
const topic = 'imported';

/** Restarts the broker too, because its retention would otherwise ignore the jump of the clock (B19). */
async function skipTime(jackdaw: TestCluster, duration: string): Promise<void> {
  await jackdaw.broker(1).stop();
  jackdaw.advanceTime(duration);
  await jackdaw.broker(1).start();
}

function whenListed(jackdaw: TestCluster, client: Cluster, timestamp: number, offset: number): Promise<void> {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }];
  return jackdaw.waitFor(`the log to start at ${offset}`, async () => {
    const response = await client.callNode(1, apis.listOffsets, { replicaId: -1, isolationLevel: 0, topics, timeoutMs: 0 });
    return (response.topics[0]?.partitions[0]?.offset ?? -1) >= offset;
  });
}

for (const [kind, configs] of Object.entries({ local: {}, tiered })) {
  test(`B24: a restored ${kind} record expires a week after it arrived in the source`, async (t) => {
    const source = await BackedUpCluster.start(t, { config: fastTier });
    const { jackdaw } = source;
    // The restored cluster's clock starts behind the source's, so retention is turned on only once it has caught up.
    await jackdaw.createTopic(topic, { partitions: 1, configs: { ...configs, 'retention.ms': '-1', 'segment.ms': `${dayMs}` } });
    for (const [offset, value] of ['first', 'second'].entries()) {
      if (offset > 0) await skipTime(jackdaw, '5d');
      await jackdaw.produce(topic, [{ value, timestamp: Date.now() - 30 * dayMs }]);
      if (kind === 'tiered') await whenListed(jackdaw, source.client, listed.earliestLocal, offset + 1);
    }
    await source.nextPoint();
    await jackdaw.stop();

    const restored = await source.restore({ 'log.retention.check.interval.ms': 100 }, ' --without-tier');
    await skipTime(restored, '8d');
    const client = await restored.client();
    const change = { key: 'retention.ms', value: `${7 * dayMs}`, operation: 'set' } as const;
    assert.ifError((await alterConfigs(client, { type: 'topic', name: topic }, [change])).error);
    await whenListed(restored, client, listed.earliest, 1);
    assert.deepEqual(await restored.values(topic), ['second']);
    await skipTime(restored, '97h');
    await whenListed(restored, client, listed.earliest, 2);
  });
}
