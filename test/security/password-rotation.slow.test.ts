/** Tests rotating the inter-broker password with two rolling restarts (docs/operate/security.md), under acks=all load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Consumer, createTopics, Producer, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { firstAdminPassword, SaslCluster } from './sasl-cluster.ts';

const topic = 'orders';
const partitions = [0, 1, 2];
/** Far above a leader handover, even on a busy machine, and below the time in which a cut-off follower leaves the ISR. */
const maxWriteMs = 8_000;

test('a password rotation fails, stalls and loses no write, and then the old password stops working', async (context) => {
  const brokers = await SaslCluster.start(context, 3);
  const cluster = await brokers.connect(brokers.ids, firstAdminPassword);
  context.after(() => cluster.close());
  await createTopics(cluster, [{ name: topic, partitions: partitions.length, replicationFactor: 3 }]);

  const acknowledged = new Set<string>();
  let longestMs = 0;
  const stop = new AbortController();
  const producer = new Producer(cluster, { acks: -1 });
  const write = async (partition: number): Promise<void> => {
    for (let i = 0; !stop.signal.aborted; i++) {
      const [value, startedMs] = [`${partition}-${i}`, performance.now()];
      await producer.send({ topic, partition, value: Buffer.from(value) });
      longestMs = Math.max(longestMs, performance.now() - startedMs);
      acknowledged.add(value);
    }
  };
  const rotate = async (): Promise<void> => {
    for (const passwords of [{ current: 'second', previous: 'first' }, { current: 'second' }]) {
      for (const id of brokers.ids) {
        const before = acknowledged.size;
        await brokers.stop(id);
        brokers.launch(id, passwords);
        await brokers.whenSettled(id);
        assert.ok(acknowledged.size > before, `no write succeeded while broker ${id} restarted`);
      }
    }
  };
  await Promise.all([rotate().finally(() => stop.abort()), ...partitions.map(write)]);
  context.diagnostic(`${acknowledged.size} writes; the longest took ${Math.round(longestMs)} ms`);
  assert.ok(longestMs < maxWriteMs, `a write took ${longestMs} ms`);
  await expectStored(cluster, acknowledged);

  await brokers.stop(3);
  brokers.launch(3, { current: 'first' });
  const isRejected = async (): Promise<true | undefined> => brokers.log(3).includes('rejected an inter-broker link') || undefined;
  await retryUntil('the old password to be rejected', isRejected, { timeoutMs: 30_000 });
  assert.doesNotMatch(brokers.log(3), /clients are served/);
});

async function expectStored(cluster: Cluster, values: ReadonlySet<string>): Promise<void> {
  const consumer = new Consumer(cluster);
  consumer.assign(partitions.map((partition) => ({ topic, partition, start: 'earliest' as const })));
  const missing = new Set(values);
  for (const deadlineMs = performance.now() + 30_000; missing.size > 0 && performance.now() < deadlineMs;) {
    for (const { value } of await consumer.poll(500)) missing.delete(String(value));
  }
  assert.deepEqual([...missing], []);
}
