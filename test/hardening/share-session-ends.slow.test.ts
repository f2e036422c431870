/**
 * Tests every way in which a share session can end, and its effect on the delivery count of the member's acquired records.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { alterConfigs, ShareConsumer, type Cluster } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { liveBroker } from './live-broker.ts';
import { nextDeliveryCount, sessionEnds } from './share-member.ts';

const broker = liveBroker({ settings: ['group.share.min.record.lock.duration.ms=1000'] });

describe('the delivery count', { concurrency: true }, () => {
  for (const [i, scenario] of sessionEnds.entries()) {
    const outcome = scenario.nextCount === null ? 'does not get the record' : `gets delivery ${scenario.nextCount}`;
    test(`after ${scenario.name}, another member ${outcome}`, async () => {
      assert.equal(await nextDeliveryCount(broker.port, `queue-${i}`, scenario), scenario.nextCount);
    });
  }
});

for (const [event, brokers] of [
  ['a leader change', 3],
  ['a broker restart', 1],
] as const) {
  test(`${event} keeps the count of completed deliveries, but not the one in progress`, async (t) => {
    const cluster = await startCluster({ brokers, topics: { jobs: { partitions: 1 } } });
    t.after(() => cluster.stop());
    const client = await cluster.client();
    await startAtEarliest(client);
    await cluster.produce('jobs', ['task']);
    const acquire = async (): Promise<{ deliveryCount: number | undefined; release: () => Promise<unknown> }> => {
      const consumer = new ShareConsumer(client, { groupId: 'workers', topics: ['jobs'] });
      t.after(() => consumer.close());
      const records = await consumer.poll(60_000);
      return { deliveryCount: records[0]?.deliveryCount, release: () => consumer.acknowledge(records, 'release') };
    };
    await (await acquire()).release();
    assert.equal((await acquire()).deliveryCount, 2);
    const leader = cluster.broker(await cluster.waitForLeader('jobs', 0));
    await leader.kill();
    if (brokers === 1) await leader.start();
    assert.equal((await acquire()).deliveryCount, 2);
  });
}

async function startAtEarliest(client: Cluster): Promise<void> {
  const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
  await alterConfigs(client, { type: 'group', name: 'workers' }, [fromTheStart]);
}

test('consume --share acquires no more records than it prints', async (t) => {
  const cluster = await startCluster({ brokers: 1, topics: { jobs: { partitions: 1 } } });
  t.after(() => cluster.stop());
  const client = await cluster.client();
  await startAtEarliest(client);
  await cluster.produce('jobs', Array.from({ length: 600 }, String));
  const program = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
  // More than one fetch of 500 records, so that the last fetch must ask for fewer.
  const args = ['consume', 'jobs', '-b', cluster.bootstrapServers, '-g', 'workers', '--share', '-n', '510', '-f', '%o'];
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...args]);
  assert.equal(stdout.trim().split('\n').length, 510);
  const consumer = new ShareConsumer(client, { groupId: 'workers', topics: ['jobs'] });
  const [next] = await consumer.poll(60_000);
  await consumer.close();
  assert.deepEqual([next?.offset, next?.deliveryCount], [510, 1]);
});
