/** Tests on running clusters that retention counts from the arrival of records with old timestamps (B24). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterReassignments, createTopics } from '@jackdaw/client';
import { listed, tiered, TieredCluster } from './tiered-cluster.ts';

type Configs = Readonly<Record<string, string>>;

const dayMs = 86_400_000;

/** Creates a topic whose only replica is on this broker, with one record whose timestamp is a month old. */
async function importInto(cluster: TieredCluster, name: string, brokerId: number, configs: Configs): Promise<void> {
  assert.ifError((await createTopics(cluster.client, [{ name, assignments: [[brokerId]], configs }]))[0]?.error);
  await cluster.jackdaw.produce(name, [{ value: 'old', timestamp: Date.now() - 30 * dayMs }]);
}

/** Restarts the broker too, because its retention would otherwise ignore the jump of the clock (B19). */
async function skipTime({ jackdaw }: TieredCluster, duration: string, brokerId: number): Promise<void> {
  await jackdaw.broker(brokerId).stop();
  jackdaw.advanceTime(duration);
  await jackdaw.broker(brokerId).start();
}

function whenEmpty(cluster: TieredCluster, topic: string): Promise<void> {
  return cluster.jackdaw.waitFor(`${topic} to expire`, async () => (await cluster.list(topic, listed.earliest)).offset === 1);
}

for (const [kind, configs] of Object.entries({ local: {}, tiered })) {
  test(`B24: a ${kind} record expires a week after its arrival, despite a move and restarts`, async (t) => {
    const cluster = await TieredCluster.start(t, 3);
    const { jackdaw } = cluster;
    await importInto(cluster, 'imported', 1, configs);
    if (kind === 'tiered') await cluster.whenOffloaded('imported');
    await skipTime(cluster, '6d', 2);
    await alterReassignments(cluster.client, [{ topic: 'imported', partition: 0, replicas: [2] }]);
    await jackdaw.waitForLeader('imported', 0, { not: 1 });
    // This topic shows when the new leader has applied retention.
    await importInto(cluster, 'brief', 2, { ...configs, 'retention.ms': '1' });
    await whenEmpty(cluster, 'brief');
    assert.deepEqual(await jackdaw.values('imported'), ['old']);
    await skipTime(cluster, '25h', 2);
    await whenEmpty(cluster, 'imported');
  });
}
