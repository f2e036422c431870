/**
 * Copies a topic from Jackdaw to a running Apache Kafka with the MirrorMaker properties of docs/operate/migration.md. The topic
 * has configs that Kafka rejects, and must arrive with its partitions, its other configs and only its committed records. Exits
 * with 0 on success, with 1 on failure and with 77 if skipped.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { alterConfigs, Cluster, Consumer, describeConfigs, TransactionalProducer } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { TestProcess } from '@jackdaw/harness';
import { startCluster } from '@jackdaw/testing';
import { connectLibraries } from '../../clients/matrix/clients/java.ts';
import { wayBackProperties } from '../../docs/mirror-maker.ts';
import { MissingProgramError } from '../missing-program.ts';
import { startKafkaBrokers, type RunningSide } from '../responses/clusters.ts';
import { stopWith, until } from './stage.ts';

const skippedCode = 77;
const topic = 'orders';
const partitions = 6;
const keptConfigs = { 'cleanup.policy': 'compact', 'retention.ms': '-1' };

const running: RunningSide[] = [];
try {
  await goBack();
  console.log(`${topic} arrived with its partitions, configs and committed records`);
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = skippedCode;
} finally {
  for (const { stop } of running.toReversed()) await stop();
}

async function goBack(): Promise<void> {
  const { ports } = await startKafkaBrokers(running, { 'auto.create.topics.enable': 'true' }, [], [1]);
  const kafkaAddress = `127.0.0.1:${ports[0]}`;
  const configs = { ...keptConfigs, 'confluent.value.schema.validation': 'false' };
  const jackdaw = await startCluster({ topics: { [topic]: { partitions, configs } } });
  stopWith(running, () => jackdaw.stop());
  await fillSource(await connect(jackdaw.bootstrapServers));
  await startMirrorMaker(jackdaw.directory, jackdaw.bootstrapServers, kafkaAddress);

  const kafka = await connect(kafkaAddress);
  await until('the topic on Kafka', async () => (await kafka.fetchMetadata(null)).topics.some(({ name }) => name === topic));
  const consumer = new Consumer(kafka);
  stopWith(running, () => consumer.close());
  consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
  const values: string[] = [];
  await until('the committed record on Kafka', async () => {
    for (const { value } of await consumer.poll(1_000)) values.push(Buffer.from(value ?? []).toString());
    return values.includes('committed');
  });
  const [described] = await describeConfigs(kafka, [{ type: 'topic', name: topic }], { keys: Object.keys(keptConfigs) });
  assert.deepEqual(Object.fromEntries(described?.entries.map(({ name, value }) => [name, value]) ?? []), keptConfigs);
  assert.equal((await kafka.fetchMetadata([topic])).topics[0]?.partitions.length, partitions);
  assert.deepEqual(values, ['committed']);
}

async function connect(bootstrapServers: string): Promise<Cluster> {
  const cluster = await Cluster.connect({ bootstrapServers, codecs: nodeCodecs });
  stopWith(running, () => cluster.close());
  return cluster;
}

/** Protects all topics, as the production checklist says, and writes one aborted and one committed record. */
async function fillSource(cluster: Cluster): Promise<void> {
  const protection = { key: 'jackdaw.protected.default', value: 'true', operation: 'set' } as const;
  assert.equal((await alterConfigs(cluster, { type: 'broker', name: '' }, [protection])).error, undefined);
  const producer = await TransactionalProducer.open(cluster, { transactionalId: 'way-back' });
  for (const text of ['aborted', 'committed']) {
    producer.begin();
    await producer.send({ topic, partition: 0, key: Buffer.from(text), value: Buffer.from(text) });
    await (text === 'aborted' ? producer.abort() : producer.commit());
  }
  await producer.close();
}

async function startMirrorMaker(directory: string, jackdawAddress: string, kafkaAddress: string): Promise<void> {
  const ownTopics = [
    'checkpoints.topic',
    'heartbeats.topic',
    'offset-syncs.topic',
    'offset.storage',
    'status.storage',
    'config.storage',
  ];
  const properties = {
    ...wayBackProperties(),
    'jackdaw.bootstrap.servers': jackdawAddress,
    'kafka.bootstrap.servers': kafkaAddress,
    // Each cluster has one broker.
    'jackdaw->kafka.replication.factor': '1',
    ...Object.fromEntries(ownTopics.map((name) => [`${name}.replication.factor`, '1'])),
  };
  const file = join(directory, 'mirror.properties');
  writeFileSync(
    file,
    Object.entries(properties)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  );
  const classPath = join(await connectLibraries(), '*');
  const args = ['-Xmx512M', '-XX:TieredStopAtLevel=1', '-cp', classPath, 'org.apache.kafka.connect.mirror.MirrorMaker', file];
  const worker = new TestProcess({ file: 'java', args, env: process.env }, { name: 'MirrorMaker' });
  stopWith(running, async () => {
    await worker.stop('SIGKILL');
  });
}
