/** Helpers for tests with a source cluster and a target cluster that mirrors it. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { alterConfigs, Consumer, describeConfigs, describeMirrors, listOffsets, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';

export async function twoClusters(context: TestContext, config: Record<string, number> = {}) {
  const [source, target] = await Promise.all([
    startCluster({ brokers: 1 }),
    startCluster({ brokers: 3, config: { 'default.replication.factor': 3, ...config } }),
  ]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  return { source, target, from: await source.client(), to: await target.client() };
}

export async function mirror(to: Cluster, settings: Record<string, string>): Promise<void> {
  const all = { 'refresh.interval.ms': '200', 'promotion.idle.ms': '0', topics: '*', ...settings };
  const changes = Object.entries(all).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  const { error } = await alterConfigs(to, { type: 'mirror', name: 'old' }, changes);
  assert.equal(error, undefined, error?.message);
}

export async function mirroredTopics(to: Cluster) {
  return (await describeMirrors(to)).flatMap(({ topics }) => topics);
}

export async function mirroredPartitions(to: Cluster) {
  return (await mirroredTopics(to)).flatMap(({ partitions }) => partitions);
}

export async function endOf(cluster: Cluster, topic: string, partition = 0): Promise<number> {
  const [end] = await listOffsets(cluster, [{ topic, partition, at: 'latest' }]);
  return end?.offset ?? -1;
}

export const isCopied = (from: Cluster, to: Cluster, topic: string) => async (): Promise<boolean> =>
  (await endOf(from, topic)) === (await endOf(to, topic));

export async function recordsOf(
  cluster: Cluster,
  topic: string,
  isolationLevel: 'read_committed' | 'read_uncommitted' = 'read_committed',
) {
  const consumer = new Consumer(cluster, { isolationLevel, maxWaitMs: 100 });
  consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
  const end = await endOf(cluster, topic);
  const records: string[] = [];
  while ((consumer.position(topic, 0) ?? 0) < end) {
    for (const { offset, key, value, timestamp } of await consumer.poll(500)) {
      records.push(
        `${offset} ${key === null ? '' : Buffer.from(key).toString()} ${Buffer.from(value ?? []).toString()} ${timestamp}`,
      );
    }
  }
  await consumer.close();
  return records;
}

export async function promote(to: Cluster, topic: string, state: 'finishing' | 'promoting'): Promise<void> {
  const change = { key: 'mirror.topic.state', value: state, operation: 'set' } as const;
  assert.ifError((await alterConfigs(to, { type: 'topic', name: topic }, [change])).error);
  await retryUntil('an open topic', async () => {
    const [configs] = await describeConfigs(to, [{ type: 'topic', name: topic }], { keys: ['mirror.name'] });
    return configs?.entries.length === 0;
  });
}
