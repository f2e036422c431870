/**
 * Tests MirrorMaker 2 from the cluster under test to a second cluster that this driver starts. It uses the properties file from
 * the migration guide, docs/operate/migration.md.
 */
import { deepEqual } from 'node:assert/strict';
import { nodeCodecs } from '@jackdaw/broker';
import { Cluster, commitOffsets, Consumer, createTopics, fetchOffsets, KafkaError, Producer } from '@jackdaw/client';
import { untilWith } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { wayBackProperties } from '../../../docs/mirror-maker.ts';
import { bootstrap, prefix, tryFeatures } from './driver-support.ts';
import { Worker } from './worker.ts';

/** Waits with a long timeout, because JVMs start slowly and killed group members expire only after the session timeout. */
const until = untilWith({ timeoutMs: 120_000, intervalMs: 10 });
const target = await startCluster({ brokers: 3 });
const source = await Cluster.connect({ bootstrapServers: bootstrap.join(','), clientId: 'matrix', codecs: nodeCodecs });
const topic = `${prefix}-mirrored`;
const mirror = new Worker('org.apache.kafka.connect.mirror.MirrorMaker', {
  ...wayBackProperties(),
  'jackdaw.bootstrap.servers': bootstrap.join(','),
  'kafka.bootstrap.servers': target.bootstrapServers,
  // Mirror only this driver's topics and groups, because other tests share the cluster.
  'jackdaw->kafka.topics': `${prefix}.*`,
  'jackdaw->kafka.groups': `${prefix}.*`,
  // Shorten the sync intervals, which default to minutes.
  'jackdaw->kafka.offset.lag.max': '0',
  'sync.group.offsets.interval.seconds': '1',
  'emit.checkpoints.interval.seconds': '1',
  'refresh.topics.interval.seconds': '2',
  'refresh.groups.interval.seconds': '2',
  'kafka.offset.flush.interval.ms': '500',
});

await tryFeatures({
  mirror: async () => {
    await createTopics(source, [{ name: topic, partitions: 1, replicationFactor: 3, configs: { 'retention.ms': '7200000' } }]);
    await produce(['one', 'two', 'three']);
    mirror.start();
    await untilMirrored(['one', 'two', 'three']);
  },
  'group-offsets': async () => {
    await commitOffsets(source, prefix, { offsets: [{ topic, partition: 0, offset: 2 }] });
    const client = await target.client();
    await until('the offset of the group on the other side', async () => {
      const offsets = await fetchOffsets(client, prefix).catch(() => []);
      return offsets.some((one) => one.topic === topic && one.offset === 2);
    });
  },
  restart: async () => {
    await mirror.kill();
    await produce(['four']);
    mirror.start();
    await untilMirrored(['one', 'two', 'three', 'four']);
  },
});
await mirror.kill();
process.exit(0);

async function produce(values: readonly string[]): Promise<void> {
  const producer = new Producer(source);
  for (const value of values) await producer.send({ topic, value: Buffer.from(value) });
  await producer.close();
}

/** Waits until the values have been mirrored. Duplicates are allowed, because MirrorMaker delivers at least once. */
async function untilMirrored(values: readonly string[]): Promise<void> {
  const read = new Set<string>();
  await until(`${values.join(', ')} on the other side`, async () => {
    mirror.expectRunning();
    const consumer = new Consumer(await target.client());
    try {
      consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
      for (const { value } of await consumer.poll(1_000)) read.add(Buffer.from(value ?? []).toString());
    } catch (error) {
      // The topic may not exist yet.
      if (!(error instanceof KafkaError)) throw error;
    } finally {
      await consumer.close();
    }
    return read.size >= values.length;
  });
  deepEqual([...read], values);
}
