/**
 * Starts the two clusters to compare, with the same settings: three Apache Kafka broker processes, and three Jackdaw brokers in
 * this process.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { alterConfigs } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { freePorts, startCluster } from '@jackdaw/testing';
import { cached, driverSources, fingerprint } from '../../clients/matrix/cache.ts';
import { build } from '../../clients/matrix/run-program.ts';
import { installJava, kafkaLibraries } from '../java.ts';
import { clusterId, kafkaBrokerArguments, kafkaFormatArguments, kafkaProperties } from '../kafka-node.ts';
import { Side } from './side.ts';

export interface RunningSide {
  /** Stops a broker with a controlled shutdown, which first moves its leaderships. */
  readonly stopBroker: (brokerId: number) => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** A running Kafka cluster. The lists are ordered by broker id, starting at 1. */
export interface KafkaBrokers {
  readonly ports: readonly number[];
  /** The SASL_SSL listeners. Empty unless the settings have a key store. */
  readonly securedPorts: readonly number[];
  readonly logDirs: readonly string[];
  readonly stopBroker: (brokerId: number) => Promise<void>;
  readonly killBroker: (brokerId: number) => Promise<void>;
  /** Restarts a broker on its existing data. Resolves once it is listening. */
  readonly startBroker: (brokerId: number) => Promise<void>;
}

export type Settings = Readonly<Record<string, string>>;

/** These brokers are not benchmarked, and disabling the C2 compiler halves their startup time. */
const java = { stdio: 'ignore', env: { ...process.env, JAVA_TOOL_OPTIONS: '-XX:TieredStopAtLevel=1' } } as const;
const defaultBrokerIds: readonly number[] = [1, 2, 3];
const startTimeoutMs = 120_000;
const settings = {
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'auto.create.topics.enable': 'false',
  // Kafka's defaults, which differ from Jackdaw's.
  'default.replication.factor': '1',
  'min.insync.replicas': '1',
  // Assign partitions in the response to the heartbeat that requests them.
  'group.consumer.assignment.interval.ms': '0',
  'group.share.assignment.interval.ms': '0',
  'group.streams.assignment.interval.ms': '0',
  'group.streams.initial.rebalance.delay.ms': '0',
  'group.streams.topology.description.plugin.class': 'org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin',
  // Long timeouts keep leaders from moving on a busy machine.
  'broker.session.timeout.ms': '60000',
  'controller.quorum.election.timeout.ms': '5000',
  'controller.quorum.fetch.timeout.ms': '20000',
  // The test records have old timestamps, so Jackdaw's retention check would expire their producer's state.
  'log.retention.check.interval.ms': '3600000',
};

export async function startKafka(running: RunningSide[], more: Settings = {}): Promise<Side> {
  const brokers = await startKafkaBrokers(running, { ...more, 'metric.reporters': 'DiscardingExporter' }, [
    await buildExporter(),
  ]);
  return new Side('Kafka', { clusterId, ...brokers });
}

/** Compiles the plug-in that enables client telemetry in Kafka, and returns its directory. */
function buildExporter(): Promise<string> {
  installJava();
  const source = fileURLToPath(new URL('../../../../test/peer/responses/DiscardingExporter.java', import.meta.url));
  return cached(`java/exporter-${fingerprint(relative(driverSources, source))}`, (directory) =>
    build('the telemetry plug-in', ['javac', '-nowarn', '-proc:none', '-d', directory, '-cp', kafkaLibraries(), source]),
  );
}

/** Starts Kafka's brokers. They are added to `running` before they start, so that cleanup always covers them. */
export async function startKafkaBrokers(
  running: RunningSide[],
  more: Settings = {},
  plugins: readonly string[] = [],
  brokerIds = defaultBrokerIds,
): Promise<KafkaBrokers> {
  installJava();
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-answers-'));
  const ports = await freePorts(3 * brokerIds.length);
  const controllers = ports.slice(brokerIds.length);
  const securedPorts = more['ssl.keystore.key'] === undefined ? [] : ports.slice(2 * brokerIds.length);
  // Until Kafka's authorizer has loaded its ACLs it admits only super users, so several voters could never form a quorum.
  const voterIds = more['authorizer.class.name'] === undefined ? brokerIds : [1];
  const voters = voterIds.map((id, i) => `${id}@127.0.0.1:${controllers[i]}`).join(',');
  const logDirs = brokerIds.map((id) => join(directory, `data-${id}`));
  const children: ChildProcess[] = [];
  const brokers = new Map<number, ChildProcess>();
  const stop = async (): Promise<void> => {
    for (const child of children) if (isRunning(child) && child.kill('SIGKILL')) await once(child, 'exit');
    rmSync(directory, { recursive: true, force: true });
  };
  const end = async (brokerId: number, signal: NodeJS.Signals): Promise<void> => {
    const broker = brokers.get(brokerId);
    if (broker?.kill(signal) === true) await once(broker, 'exit');
  };
  const stopBroker = (brokerId: number): Promise<void> => end(brokerId, 'SIGTERM');
  const launch = (brokerId: number): ChildProcess => {
    const broker = spawn('java', kafkaBrokerArguments(join(directory, `${brokerId}.properties`), plugins), java);
    children.push(broker);
    brokers.set(brokerId, broker);
    return broker;
  };
  running.push({ stop, stopBroker });
  await Promise.all(
    brokerIds.map(async (id, i) => {
      const file = join(directory, `${id}.properties`);
      const own = [
        `node.id=${id}`,
        ...listenerSettings(
          voterIds.includes(id),
          `PLAINTEXT://127.0.0.1:${ports[i]}${securedPorts.length === 0 ? '' : `,SASL_SSL://127.0.0.1:${securedPorts[i]}`}`,
          `CONTROLLER://127.0.0.1:${controllers[i]}`,
        ),
        `controller.quorum.voters=${voters}`,
        `log.dirs=${logDirs[i]}`,
        'group.consumer.assignor.offload.enable=false',
        'producer.id.expiration.check.interval.ms=3600000',
      ];
      mkdirSync(logDirs[i] ?? '', { recursive: true });
      writeFileSync(
        file,
        kafkaProperties(brokerIds.length, [...own, ...Object.entries({ ...settings, ...more }).map((one) => one.join('='))]),
      );
      await runJava(kafkaFormatArguments(file), children);
      launch(id);
    }),
  );
  const clientPorts = ports.slice(0, brokerIds.length);
  for (const port of clientPorts) await whenListening(port, children);
  const startBroker = (brokerId: number): Promise<void> => whenListening(ports[brokerId - 1] ?? 0, [launch(brokerId)]);
  return {
    ports: clientPorts,
    securedPorts,
    logDirs,
    stopBroker,
    killBroker: (brokerId) => end(brokerId, 'SIGKILL'),
    startBroker,
  };
}

function listenerSettings(isVoter: boolean, clients: string, controller: string): string[] {
  return isVoter ? [`listeners=${clients},${controller}`] : [`listeners=${clients}`, 'process.roles=broker'];
}

function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

async function runJava(args: readonly string[], children: ChildProcess[]): Promise<void> {
  const child = spawn('java', args, java);
  children.push(child);
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`Kafka's storage tool ended with ${code}`);
}

export async function whenListening(port: number, brokers: readonly ChildProcess[]): Promise<void> {
  const isListening = async (): Promise<boolean> => {
    const socket = connect(port, '127.0.0.1');
    const isThere = await once(socket, 'connect').then(
      () => true,
      () => false,
    );
    socket.destroy();
    if (isThere) return true;
    if (brokers.some(({ exitCode }) => exitCode !== null && exitCode !== 0)) throw new Error('a broker of Kafka has ended');
    return false;
  };
  await until(`Kafka listens on port ${port}`, isListening, { timeoutMs: startTimeoutMs, intervalMs: 200 });
}

export async function startJackdaw(running: RunningSide[], more: Settings = {}, brokerIds = defaultBrokerIds): Promise<Side> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-answers-'));
  const config = { ...settings, ...more, 'group.min.session.timeout.ms': '6000' };
  const cluster = await startCluster({ brokers: brokerIds.length, directory, config });
  const stop = async (): Promise<void> => {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  };
  running.push({ stop, stopBroker: (brokerId) => cluster.broker(brokerId).stop() });
  // A new Kafka cluster stores its static value as the cluster-wide default, which its tools list for every topic.
  const minIsr = { key: 'min.insync.replicas', operation: 'set', value: config['min.insync.replicas'] } as const;
  const { error } = await alterConfigs(await cluster.client(), { type: 'broker', name: '' }, [minIsr]);
  if (error !== undefined) throw error;
  return new Side('Jackdaw', {
    clusterId: cluster.brokers[0]?.broker?.clusterId ?? '',
    ports: cluster.brokers.map(({ address }) => Number(address.split(':').at(-1))),
    logDirs: brokerIds.map((id) => join(directory, String(id))),
  });
}
