/**
 * Compares tiered storage with a real Apache Kafka that runs its test tier (`LocalTieredStorage`): the results of ListOffsets as
 * a topic changes, and the errors for configs.
 *
 *     node dist/test/peer/tier.js
 *
 * Exits with 0 if they are the same, with 1 if they are not, and with 77 if skipped.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { apis, Cluster, createTopics, deleteRecords } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { encodeBatch, ErrorCode, errorName } from '@jackdaw/protocol';
import { freePorts, startCluster } from '@jackdaw/testing';
import { installJava, kafkaLibraries, kafkaVersion } from './java.ts';
import { kafkaFormatArguments, kafkaProperties } from './kafka-node.ts';
import { MissingProgramError } from './missing-program.ts';
import { whenListening } from './responses/clusters.ts';

type Configs = Readonly<Record<string, string>>;

const skippedCode = 77;
const settings = {
  'remote.log.storage.system.enable': 'true',
  'remote.log.manager.task.interval.ms': '200',
  'log.retention.check.interval.ms': '200',
};
const on = { 'remote.storage.enable': 'true' };
const off = { 'remote.storage.enable': 'false' };
const smallDisk = { 'segment.bytes': '1048576', 'local.retention.bytes': '1' };
const firstTimestamp = Date.now() - 600_000;

/** Each is used to create a topic, and to change a tiered and an ordinary one. */
const configCases: readonly Configs[] = [
  on,
  off,
  { ...off, 'remote.log.delete.on.disable': 'true' },
  { ...on, 'cleanup.policy': 'compact' },
  { ...on, 'cleanup.policy': 'compact,delete' },
  { ...on, 'cleanup.policy': '' },
  { ...on, 'retention.ms': '10', 'local.retention.ms': '11' },
  { ...on, 'retention.ms': '10', 'local.retention.ms': '10' },
  { ...on, 'retention.ms': '-1', 'local.retention.ms': '-1' },
  { ...on, 'local.retention.ms': '-1' },
  { ...on, 'local.retention.ms': '-3' },
  { ...on, 'retention.bytes': '10', 'local.retention.bytes': '11' },
  { ...on, 'retention.bytes': '10', 'local.retention.bytes': '-1' },
  { ...on, 'retention.bytes': '10', 'local.retention.bytes': '11', 'local.retention.ms': '-1' },
  { ...on, 'remote.log.copy.disable': 'true' },
  { ...on, 'remote.log.copy.disable': 'true', 'local.retention.ms': '10' },
  { ...on, 'remote.log.copy.disable': 'true', 'local.retention.bytes': '10' },
  { ...on, 'local.retention.ms': '10', 'remote.copy.lag.ms': '11' },
  { ...on, 'retention.ms': '10', 'remote.copy.lag.ms': '11' },
  { ...on, 'local.retention.bytes': '10', 'remote.copy.lag.bytes': '11' },
  { ...on, 'remote.copy.lag.bytes': '11', 'remote.copy.lag.ms': '-1' },
  { 'retention.ms': '10', 'local.retention.ms': '11', 'remote.log.copy.disable': 'true' },
  { 'local.retention.ms': '10', 'remote.copy.lag.ms': '11' },
];

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-peer-tier-'));
const cleanUps: (() => Promise<unknown>)[] = [];
try {
  const [theirs, ours] = await Promise.all([startKafka().then(observe), startJackdaw().then(observe)]);
  const differences = theirs.flatMap((line, i) => (line === ours[i] ? [] : `Kafka:   ${line}\nJackdaw: ${ours[i]}`));
  console.log(
    [...differences, `${theirs.length - differences.length} of ${theirs.length} results are those of Kafka`].join('\n'),
  );
  process.exitCode = differences.length > 0 ? 1 : 0;
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  console.error(`SKIPPED: ${error.message}; ${error.hint}`);
  process.exitCode = skippedCode;
} finally {
  for (const cleanUp of cleanUps.toReversed()) await cleanUp();
  rmSync(directory, { recursive: true, force: true });
}

async function observe(bootstrapServers: string): Promise<string[]> {
  const cluster = await Cluster.connect({ bootstrapServers });
  cleanUps.push(() => cluster.close());
  return [...(await observeOffsets(cluster)), ...(await observeConfigs(cluster))];
}

async function observeOffsets(cluster: Cluster): Promise<string[]> {
  const lines: string[] = [];
  const list = async (name: string, timestamp: number) => {
    const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp }] }];
    const response = await cluster.callNode(1, apis.listOffsets, { replicaId: -1, isolationLevel: 0, topics, timeoutMs: 30_000 });
    return response.topics[0]?.partitions[0];
  };
  const untilOffset = async (name: string, timestamp: number, offset: number): Promise<void> => {
    const isReached = async (): Promise<boolean> => (await list(name, timestamp))?.offset === offset;
    await until(`ListOffsets ${timestamp} of ${name} is ${offset}`, isReached, { timeoutMs: 180_000, intervalMs: 200 });
  };
  const record = async (state: string, name: string): Promise<void> => {
    for (const timestamp of [-1, -2, -3, -4, -5, -6, ...[0, 2_750, 4_500, 9_000].map((ms) => firstTimestamp + ms)]) {
      const { errorCode = -1, offset, leaderEpoch, timestamp: at } = (await list(name, timestamp)) ?? {};
      lines.push(`${state}, ${timestamp}: ${errorName(errorCode)}, offset ${offset}, epoch ${leaderEpoch}, timestamp ${at}`);
    }
  };
  const configsByTopic = { tiered: { ...on, ...smallDisk }, plain: smallDisk, waiting: on };
  await createTopics(
    cluster,
    Object.entries(configsByTopic).map(([name, configs]) => ({ name, configs })),
  );
  for (const name of Object.keys(configsByTopic)) {
    await untilOffset(name, -1, 0);
    await fill(cluster, name);
  }
  // Ten batches fit in a segment, so the active one starts at offset 4,000.
  await untilOffset('tiered', -4, 4_000);
  await record('without a tier', 'plain');
  await record('nothing uploaded', 'waiting');
  await record('uploaded', 'tiered');
  for (const beforeOffset of [2_550, 4_250]) {
    await deleteRecords(cluster, [{ topic: 'tiered', partition: 0, beforeOffset }]);
    await record(`deleted before ${beforeOffset}`, 'tiered');
  }
  return lines;
}

/** Writes 50 batches of 100 records, one at a time, so that both brokers roll their segments at the same offsets. */
async function fill(cluster: Cluster, name: string): Promise<void> {
  for (let first = 0; first < 5_000; first += 100) {
    const recordAt = (i: number) => ({
      key: null,
      value: Buffer.alloc(1_000),
      headers: [],
      timestamp: firstTimestamp + first + i,
    });
    const records = encodeBatch({ records: Array.from({ length: 100 }, (_, i) => recordAt(i)) });
    const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
    const { responses } = await cluster.callNode(1, apis.produce, request, { maxVersion: 12 });
    const errorCode = responses[0]?.partitionResponses[0]?.errorCode ?? -1;
    if (errorCode !== ErrorCode.NONE) throw new Error(`cannot write to ${name}: ${errorName(errorCode)}`);
  }
}

async function observeConfigs(cluster: Cluster): Promise<string[]> {
  await createTopics(cluster, [{ name: 'on', configs: on }, { name: 'off' }]);
  const lines: string[] = [];
  for (const one of configCases) {
    const configs = Object.entries(one).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const topics = [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs }];
    const created = await cluster.callNode(1, apis.createTopics, { topics, timeoutMs: 30_000, validateOnly: true });
    const resources = ['on', 'off'].map((resourceName) => ({ resourceType: 2, resourceName, configs }));
    const altered = await cluster.callNode(1, apis.incrementalAlterConfigs, { resources, validateOnly: true });
    const ofTopic = (name: string) => altered.responses.find(({ resourceName }) => resourceName === name);
    const results = { create: created.topics[0], 'change a tiered topic': ofTopic('on'), 'change another': ofTopic('off') };
    for (const [action, result] of Object.entries(results)) {
      const message = result?.errorCode === ErrorCode.NONE ? '' : result?.errorMessage;
      lines.push(`${action} with ${JSON.stringify(one)}: ${errorName(result?.errorCode ?? -1)} ${message}`);
    }
  }
  return lines;
}

async function startJackdaw(): Promise<string> {
  mkdirSync(join(directory, 'store'));
  const jackdaw = await startCluster({
    config: { ...settings, 'jackdaw.store.url': pathToFileURL(join(directory, 'store')).href },
  });
  cleanUps.push(() => jackdaw.stop());
  return jackdaw.bootstrapServers;
}

async function startKafka(): Promise<string> {
  installJava();
  const classPath = [kafkaLibraries(), testTierJar()].join(delimiter);
  const [port = 0, controllerPort] = await freePorts(2);
  const file = join(directory, 'kafka.properties');
  const own = [
    'node.id=1',
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    `controller.quorum.voters=1@127.0.0.1:${controllerPort}`,
    `log.dirs=${join(directory, 'kafka')}`,
    'log.initial.task.delay.ms=100',
    'broker.session.timeout.ms=60000',
    'remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage',
    'remote.log.metadata.manager.listener.name=PLAINTEXT',
    'rlmm.config.remote.log.metadata.topic.replication.factor=1',
    'rlmm.config.remote.log.metadata.topic.min.isr=1',
    'rlmm.config.remote.log.metadata.topic.num.partitions=1',
    `rsm.config.dir=${join(directory, 'kafka-tier')}`,
  ];
  writeFileSync(file, kafkaProperties(1, [...own, ...Object.entries(settings).map((one) => one.join('='))]));
  // Without the C2 compiler, Kafka starts in half the time.
  const quick = '-XX:TieredStopAtLevel=1';
  const [code] = (await once(spawn('java', [quick, ...kafkaFormatArguments(file)], { stdio: 'ignore' }), 'exit')) as [number];
  if (code !== 0) throw new Error(`Kafka's storage tool ended with ${code}`);
  const broker = spawn('java', [quick, '-Xmx512M', '-cp', classPath, 'kafka.Kafka', file], { stdio: 'ignore' });
  cleanUps.push(async () => broker.kill('SIGKILL') && (await once(broker, 'exit')));
  await whenListening(port, [broker]);
  return `127.0.0.1:${port}`;
}

/** Returns the path of the jar with Kafka's test tier, which Maven downloads on first use. */
function testTierJar(): string {
  const cache = `${dirname(kafkaLibraries())}-tier`;
  const jar = join(cache, `kafka-storage-${kafkaVersion}-test-fixtures.jar`);
  const artifact = `org.apache.kafka:kafka-storage:${kafkaVersion}:jar:test-fixtures`;
  const args = ['-q', '-B', 'dependency:copy', `-Dartifact=${artifact}`, `-DoutputDirectory=${cache}`];
  if (existsSync(jar) || spawnSync('mvn', args, { cwd: directory, timeout: 300_000 }).status === 0) return jar;
  throw new MissingProgramError(`Maven cannot fetch ${artifact}`, 'install Maven');
}
