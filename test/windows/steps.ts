/**
 * The steps of the Windows scenario. Topics are rolled, compacted, truncated, deleted while being read and recreated; brokers
 * are killed, started and stopped. Each step waits for its own effect.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Consumer,
  createTopics,
  deleteRecords,
  deleteTopics,
  describeTopics,
  listOffsets,
  Producer,
  type ConsumedRecord,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { brokerIds, type DevCluster } from './dev-cluster.ts';

export interface Step {
  readonly name: string;
  readonly run: (cluster: DevCluster) => Promise<void>;
}

const limitMs = 60_000;
/** The smallest segment size that Kafka allows. */
const segmentBytes = 1 << 20;
const recordBytes = 16_000;
/** The number of distinct keys in the compacted topic `state`. */
const keys = 20;
/** Enough records to fill more than two segments. */
const records = 200;

export const steps: readonly Step[] = [
  { name: 'three brokers start and serve', run: (cluster) => cluster.create() },
  { name: 'topics are made, but not two whose names differ by case only', run: createTopicsOnce },
  { name: 'a record goes through the command line', run: sendOne },
  { name: 'segments roll, and are deleted and compacted under readers', run: rollAndCompact },
  { name: 'a replica that was away is cut, and begins where the others do', run: cutReplica },
  { name: 'a topic is deleted while it is read, and made again', run: deleteAndCreate },
  { name: 'all brokers are killed, and start again on what they had', run: killAll },
  { name: 'the cluster stops in order, and starts again', run: restart },
  { name: 'its files are removed', run: removeAll },
];

async function createTopicsOnce(cluster: DevCluster): Promise<void> {
  const configs = ['--config', `segment.bytes=${segmentBytes}`, '--config'];
  const create = ['topic', 'create', '--partitions', '2', '--replication-factor', '3', ...configs];
  await cluster.jackdaw([...create, `retention.bytes=${segmentBytes}`, 'orders']);
  await cluster.jackdaw([...create, 'cleanup.policy=compact', 'state']);
  await assert.rejects(
    cluster.jackdaw([...create, 'retention.ms=-1', 'Orders']),
    /INVALID_TOPIC_EXCEPTION.*orders.*case-insensitive/,
  );
}

async function sendOne(cluster: DevCluster): Promise<void> {
  await cluster.jackdaw(['produce', 'orders'], 'größer\r\n');
  assert.match(await cluster.jackdaw(['consume', 'orders', '--from-beginning', '-n', '1']), /^größer$/m);
}

async function rollAndCompact(cluster: DevCluster): Promise<void> {
  await whileRead(cluster, ['orders', 'state'], async () => {
    for (let round = 0; round < 3; round++) await fill(cluster, round);
    await retryUntil('old segments go', async () => (await startOf(cluster, 'orders')) > 0, { timeoutMs: limitMs });
    await retryUntil('compaction', async () => (await readState(cluster)).count < records, { timeoutMs: limitMs });
  });
  await expectState(cluster, 2);
}

async function cutReplica(cluster: DevCluster): Promise<void> {
  await cluster.dev('kill', '3');
  await fill(cluster, 3);
  const client = await cluster.client();
  const [end] = await listOffsets(client, [{ topic: 'orders', partition: 0, at: 'latest' }]);
  await deleteRecords(client, [{ topic: 'orders', partition: 0, beforeOffset: end?.offset ?? 0 }]);
  await cluster.dev('start', '3');
  await inSync(cluster, 'orders');
}

async function deleteAndCreate(cluster: DevCluster): Promise<void> {
  await whileRead(cluster, ['orders'], () => createAgain(cluster));
  const left = (): string[] => brokerIds.flatMap((id) => cluster.list(`broker-${id}`)).filter((name) => name.endsWith('-delete'));
  await retryUntil('the files of the deleted topic go', () => left().length === 0, { timeoutMs: limitMs });
}

async function createAgain(cluster: DevCluster): Promise<void> {
  await fill(cluster, 4);
  const client = await cluster.client();
  await deleteTopics(client, ['orders']);
  const topic = { name: 'orders', partitions: 2, replicationFactor: 3, configs: { 'segment.bytes': String(segmentBytes) } };
  await retryUntil('orders again', async () => (await createTopics(client, [topic]))[0]?.error === undefined, {
    timeoutMs: limitMs,
  });
  await inSync(cluster, 'orders');
  await fill(cluster, 5);
}

async function killAll(cluster: DevCluster): Promise<void> {
  await cluster.closeClient();
  for (const id of brokerIds) await cluster.dev('kill', String(id));
  await cluster.dev('up', '--detach');
  await expectState(cluster, 5);
}

async function restart(cluster: DevCluster): Promise<void> {
  await cluster.closeClient();
  await cluster.dev('down');
  for (const id of brokerIds) {
    assert.ok(cluster.list(`broker-${id}`).includes('.kafka_cleanshutdown'), `broker ${id} was not stopped in order`);
    assert.deepEqual(
      cluster.list(`broker-${id}`).filter((name) => name.startsWith('.lock')),
      [],
    );
  }
  await cluster.dev('up', '--detach');
  await expectState(cluster, 5);
  await cluster.closeClient();
}

async function removeAll(cluster: DevCluster): Promise<void> {
  for (const id of brokerIds) {
    const failures = cluster.read(`broker-${id}.log`).match(/^.*"level":"(error|fatal)".*$/gm);
    assert.equal(failures?.join('\n'), undefined, `broker ${id} logs errors`);
  }
  await cluster.dev('down', '--clean', '--yes');
  assert.deepEqual(cluster.list(), []);
}

/** Produces to both topics. Afterwards, every key of `state` has this round's value. */
async function fill(cluster: DevCluster, round: number): Promise<void> {
  const producer = new Producer(await cluster.client());
  const value = String(round).repeat(recordBytes);
  const sent = Array.from({ length: records }, async (_record, i) => {
    await producer.send({ topic: 'orders', partition: i % 2, value });
    await producer.send({ topic: 'state', partition: 0, key: `key ${i % keys}`, value });
  });
  await Promise.all(sent);
  await producer.close();
}

async function startOf(cluster: DevCluster, topic: string): Promise<number> {
  const [start] = await listOffsets(await cluster.client(), [{ topic, partition: 0, at: 'earliest' }]);
  return start?.offset ?? 0;
}

async function expectState(cluster: DevCluster, round: number): Promise<void> {
  const { values } = await readState(cluster);
  assert.deepEqual([...values.values()], Array(keys).fill(String(round)));
}

/** Returns the first character of each key's latest value, and the total number of records. */
async function readState(cluster: DevCluster): Promise<{ values: Map<string, string>; count: number }> {
  const client = await cluster.client();
  const [end] = await listOffsets(client, [{ topic: 'state', partition: 0, at: 'latest' }]);
  const consumer = new Consumer(client, { autoOffsetReset: 'earliest' });
  consumer.assign([{ topic: 'state', partition: 0, start: 'earliest' }]);
  const values = new Map<string, string>();
  let count = 0;
  const take = ({ key, value }: ConsumedRecord): void => {
    count++;
    values.set(Buffer.from(key ?? []).toString(), Buffer.from(value?.subarray(0, 1) ?? []).toString());
  };
  const isAtEnd = (): boolean => (consumer.position('state', 0) ?? 0) >= (end?.offset ?? 0);
  while (!isAtEnd()) (await consumer.poll(1_000)).forEach(take);
  await consumer.close();
  return { values, count };
}

async function inSync(cluster: DevCluster, topic: string): Promise<void> {
  const client = await cluster.client();
  await retryUntil(
    `${topic} is in sync`,
    async () => {
      const [described] = await describeTopics(client, [topic]);
      const partitions = described?.topic?.partitions ?? [];
      return partitions.length === 2 && partitions.every(({ isr }) => isr.length === brokerIds.length) ? true : undefined;
    },
    { timeoutMs: limitMs },
  );
}

async function whileRead(cluster: DevCluster, topics: readonly string[], work: () => Promise<void>): Promise<void> {
  const readers = new Readers(cluster, topics);
  try {
    await work();
  } finally {
    await readers.stop();
  }
}

/** Repeatedly consumes the topics from the start, so that segment files are open when they are deleted or replaced. */
class Readers {
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(cluster: DevCluster, topics: readonly string[]) {
    this.#running = this.#run(cluster, topics);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run(cluster: DevCluster, topics: readonly string[]): Promise<void> {
    const client = await cluster.client();
    while (!this.#isStopped) {
      const consumer = new Consumer(client, { autoOffsetReset: 'earliest', maxPartitionBytes: recordBytes });
      consumer.assign(topics.flatMap((topic) => [0, 1].map((partition) => ({ topic, partition, start: 'earliest' as const }))));
      // Ignore poll errors, because the topic may have been deleted.
      for (let polls = 0; polls < 20 && !this.#isStopped; polls++) await consumer.poll(50).catch(() => sleep(50));
      await consumer.close();
    }
  }
}
