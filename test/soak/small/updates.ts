/** One segment with millions of updates, which makes the log cleaner allocate its largest key map. */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { apis, KafkaError, listOffsets, type Cluster } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { retryUntil } from '@jackdaw/harness';
import { encodeBatch } from '@jackdaw/protocol';
import type { FaultCluster } from '../../faults/cluster.ts';
import { listed } from '../../tier/tiered-cluster.ts';
import { readRange, stallTimeoutMs } from '../workloads/workload.ts';

const keyCount = 200_000;
const keysPerBatch = 8_000;
const segmentBytes = 64 << 20;
const [oldValue, newValue] = ['o', 'n'];

/** Fills a segment with old values of every key, and then writes new values for half of the keys. */
export async function writeUpdates(client: Cluster, cluster: FaultCluster, topic: string): Promise<void> {
  const configs = { 'cleanup.policy': 'compact', 'segment.bytes': String(segmentBytes) };
  await cluster.createTopic(topic, { partitions: 1, configs });
  const old = batchesOf(keyCount, oldValue);
  const rounds = Math.ceil(segmentBytes / old.reduce((sum, { length }) => sum + length, 0));
  // The batches are sent again and again, because a producer would take longer to encode them than the brokers to store them.
  for (const records of [...Array.from({ length: rounds }, () => old).flat(), ...batchesOf(keyCount / 2, newValue)]) {
    const send = async (): Promise<void> => {
      const topicData = [{ name: topic, topicId: (await client.topic(topic)).topicId, partitionData: [{ index: 0, records }] }];
      const draft = { acks: -1, timeoutMs: 20_000, topicData };
      const { responses } = await client.callNode(await client.leaderOf(topic, 0), apis.produce, draft, { lane: topic });
      const errorCode = responses[0]?.partitionResponses[0]?.errorCode ?? -1;
      if (errorCode !== 0) throw new KafkaError(errorCode, `cannot write to ${topic}`);
    };
    await client.retrying(send, { what: `write to ${topic}` });
  }
  client.closeLane(topic);
}

export async function waitForCompaction(cluster: FaultCluster, topic: string): Promise<void> {
  const check = (): true => {
    for (const { nodeId, dataDir } of cluster.brokers) {
      const directory = join(dataDir, `${topic}-0`);
      const sizes = readdirSync(directory).flatMap((name) => (name.endsWith('.log') ? statSync(join(directory, name)).size : []));
      const sizeBytes = sizes.reduce((sum, size) => sum + size, 0);
      assert.ok(sizes.length > 1 && sizeBytes < segmentBytes / 2, `broker ${nodeId} has ${sizeBytes} bytes of ${topic}`);
    }
    return true;
  };
  await retryUntil(`every broker compacts ${topic}`, check, { timeoutMs: stallTimeoutMs, intervalMs: 500 });
}

/** Checks that every key has its latest value. */
export async function checkUpdates(client: Cluster, topic: string): Promise<void> {
  const [latest] = await listOffsets(client, [{ topic, partition: 0, at: { timestamp: listed.latest } }]);
  const values = new Map<string, string>();
  const textOf = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString();
  await readRange(client, { topic, partition: 0, start: 0, end: latest?.offset ?? 0 }, ({ key, value }) => {
    values.set(textOf(key), textOf(value));
  });
  for (let n = 0; n < keyCount; n++) {
    const value = values.get(keyOf(n));
    if (value !== (n < keyCount / 2 ? newValue : oldValue)) assert.fail(`${topic}: key ${keyOf(n)} has the value ${value}`);
  }
}

function batchesOf(count: number, text: string): Uint8Array[] {
  const [value, timestamp] = [Buffer.from(text), Date.now()];
  return Array.from({ length: Math.ceil(count / keysPerBatch) }, (_, index) => {
    const first = index * keysPerBatch;
    const keys = Array.from({ length: Math.min(keysPerBatch, count - first) }, (_key, i) => Buffer.from(keyOf(first + i)));
    return encodeBatch({ records: keys.map((key) => ({ key, value, timestamp })) }, nodeCodecs);
  });
}

function keyOf(n: number): string {
  return String(n).padStart(6, '0');
}
