/** Writes each kind of log that differs from the one that Kafka would have written. Each is a topic with one partition. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { alterConfigs, alterReassignments, apis, Cluster, electLeaders, Producer, TransactionalProducer } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { retryUntil } from '@jackdaw/harness';
import { batchSizeInBytes, eachBatch } from '@jackdaw/protocol';
import type { TestCluster } from '@jackdaw/testing';
import { BackedUpCluster } from '../../backup/backed-up-cluster.ts';
import { endOf, isCopied, mirror, promote, recordsOf } from '../../mirror/two-clusters.ts';
import { fastTier, listed, tiered } from '../../tier/tiered-cluster.ts';

export interface Logs {
  readonly cluster: TestCluster;
  readonly topics: readonly string[];
}

const waiting = { timeoutMs: 120_000, intervalMs: 200 };
const slowerChecks = {
  'log.cleaner.backoff.ms': 500,
  'remote.log.manager.task.interval.ms': 500,
  'log.retention.check.interval.ms': 500,
};
const compacted = {
  'cleanup.policy': 'compact',
  'segment.ms': '100',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '1',
};

/** Returns a cluster of three brokers, and one that was restored from its backup and has mirrored some of its topics. */
export async function writeLogs(context: TestContext): Promise<Logs[]> {
  const config = { ...fastTier, ...slowerChecks, 'jackdaw.backup.interval.ms': 2_000 };
  const backedUp = await BackedUpCluster.start(context, { brokers: 3, config });
  const source = backedUp.jackdaw;
  const client = await Cluster.connect({ bootstrapServers: source.bootstrapServers, codecs: nodeCodecs });
  context.after(() => client.close());
  await writeCompacted(source, client, 'restored', writeTransactions);
  await leaveTransactionOpen(client, 'restored');
  await backedUp.nextPoint();
  const target = await backedUp.restore({});
  await target.produce('restored', [{ key: 'after', value: 'the-restore' }]);

  await Promise.all([
    writeTiered(source, client, 'tiered'),
    writeCompacted(source, client, 'compacted-producers', writeProducers),
    writeCompacted(source, client, 'compacted-elections', (...args) => writeElections(source, ...args)),
    ...['compacted-transactions', 'mirrored', 'promoted'].map((topic) =>
      writeCompacted(source, client, topic, writeTransactions),
    ),
    writeScheduled(source, 'scheduled'),
  ]);
  await writeRepaired(target, 'repaired');
  const to = await target.client();
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: 'mirrored,promoted', groups: 'none' });
  for (const topic of ['mirrored', 'promoted']) await retryUntil(`${topic} is copied`, isCopied(client, to, topic), waiting);
  await promote(to, 'promoted', 'promoting');
  await target.produce('promoted', [{ key: 'after', value: 'the-promotion' }]);
  return [
    { cluster: source, topics: ['compacted-producers', 'compacted-elections', 'compacted-transactions', 'tiered', 'scheduled'] },
    { cluster: target, topics: ['mirrored', 'promoted', 'restored', 'repaired'] },
  ];
}

type Writer = (client: Cluster, topic: string) => Promise<void>;

/** Compaction keeps the headers of each idempotent producer's last five batches, which leaves runs of empty batches. */
async function writeProducers(client: Cluster, topic: string): Promise<void> {
  for (const compression of ['none', 'gzip', 'none'] as const) {
    const producer = new Producer(client, { idempotent: true, compression });
    const send = (key: string): Promise<unknown> => producer.send({ topic, partition: 0, key, value: compression });
    await Promise.all(['hot', `kept-${await endOf(client, topic)}`, 'hot'].map(send));
    for (let i = 0; i < 7; i++) await send('hot');
    await producer.close();
  }
}

/** Each leader epoch gets its own empty batch. */
async function writeElections(cluster: TestCluster, client: Cluster, topic: string): Promise<void> {
  for (const leader of [1, 2, 3, 1]) {
    const replicas = [leader, ...[1, 2, 3].filter((id) => id !== leader)];
    await alterReassignments(client, [{ topic, partition: 0, replicas }]);
    const isElected = async (): Promise<boolean> => {
      await electLeaders(client, 'preferred', [{ topic, partition: 0 }]);
      return (await cluster.waitForLeader(topic, 0)) === leader;
    };
    await retryUntil(`broker ${leader} leads ${topic}`, isElected, waiting);
    const producer = new Producer(client, { idempotent: false });
    await producer.send({ topic, partition: 0, key: leader === 3 ? 'kept' : 'hot', value: `from-${leader}` });
    await producer.close();
  }
}

async function writeTransactions(client: Cluster, topic: string): Promise<void> {
  for (const name of ['first', 'second']) {
    const producer = await TransactionalProducer.open(client, { transactionalId: `${topic}-${name}` });
    for (const [index, outcome] of ['commit', 'abort', 'commit', 'abort', 'commit'].entries()) {
      producer.begin();
      for (const key of index < 2 ? [`${name}-${index}`, 'hot'] : ['hot']) {
        await producer.send({ topic, partition: 0, key, value: outcome });
      }
      await (outcome === 'commit' ? producer.commit() : producer.abort());
    }
    await producer.close();
  }
}

async function leaveTransactionOpen(client: Cluster, topic: string): Promise<void> {
  const producer = await TransactionalProducer.open(client, { transactionalId: `${topic}-open` });
  producer.begin();
  await producer.send({ topic, partition: 0, key: 'open', value: 'transaction' });
}

/** Every writer updates the key `hot`. Once its old values are gone, compaction is stopped, so that all readers get one log. */
async function writeCompacted(cluster: TestCluster, client: Cluster, topic: string, write: Writer): Promise<void> {
  await cluster.createTopic(topic, { configs: compacted });
  await write(client, topic);
  const endOffset = await endOf(client, topic);
  const isCompacted = async (): Promise<boolean> => {
    await cluster.produce(topic, [{ key: 'hot', value: 'newest' }]);
    const records = await recordsOf(client, topic, 'read_uncommitted');
    return !records.some((record) => record.includes(' hot ') && Number.parseInt(record, 10) < endOffset);
  };
  await retryUntil(`${topic} is compacted`, isCompacted, { ...waiting, intervalMs: 500 });
  const change = { key: 'min.compaction.lag.ms', value: '86400000', operation: 'set' } as const;
  assert.ifError((await alterConfigs(client, { type: 'topic', name: topic }, [change])).error);
}

async function writeTiered(cluster: TestCluster, client: Cluster, topic: string): Promise<void> {
  await cluster.createTopic(topic, { configs: tiered });
  await writeProducers(client, topic);
  await writeTransactions(client, topic);
  const endOffset = await endOf(client, topic);
  const isOffloaded = async (): Promise<boolean> => {
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: listed.earliestLocal }] }];
    const request = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: 0 };
    const response = await client.callNode(await cluster.waitForLeader(topic, 0), apis.listOffsets, request);
    return (response.topics[0]?.partitions[0]?.offset ?? 0) >= endOffset;
  };
  await retryUntil(`${topic} has left the disk`, isOffloaded, waiting);
  await cluster.produce(topic, [{ key: 'after', value: 'the-upload' }]);
}

/** A schedule topic has a control batch before each batch of records, and ends with those of the deliveries. */
async function writeScheduled(cluster: TestCluster, topic: string): Promise<void> {
  await cluster.createTopic('due');
  await cluster.createTopic(topic, { configs: { 'jackdaw.schedule.enable': 'true' } });
  const headers = [
    { key: 'deliver-after', value: '1ms' },
    { key: 'deliver-to', value: 'due' },
  ];
  for (const count of [1, 2, 3]) {
    await cluster.produce(topic, [{ key: `reminder-${count}`, value: 'soon', headers }]);
    await cluster.values('due', { count });
  }
}

/** Damages two batches in the middle of an only replica, and its last one. The broker covers their offsets with empty batches. */
async function writeRepaired(cluster: TestCluster, topic: string): Promise<void> {
  const damaged = [3, 4, 9];
  await cluster.createTopic(topic);
  for (let i = 0; i < 10; i++) await cluster.produce(topic, [{ key: `key-${i}`, value: 'value' }]);
  await cluster.broker(1).stop();
  const directory = join(cluster.directory, '1', `${topic}-0`);
  const path = join(directory, readdirSync(directory).find((name) => name.endsWith('.log')) ?? assert.fail());
  const bytes = readFileSync(path);
  for (const [index, position] of [...eachBatch(bytes)].entries()) {
    if (damaged.includes(index)) bytes.write('X', position + batchSizeInBytes(bytes, position) - 2);
  }
  writeFileSync(path, bytes);
  await cluster.broker(1).start();
  const client = await cluster.client();
  await retryUntil(`${topic} is repaired`, async () => (await recordsOf(client, topic)).length === 10 - damaged.length, waiting);
}
