/**
 * The two clusters: three brokers of Apache Kafka as processes, three of Jackdaw in this one, with the same settings.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts, startCluster } from '@jackdaw/testing';
import { installJava } from '../java.ts';
import { clusterId, kafkaBrokerArguments, kafkaFormatArguments, kafkaProperties } from '../kafka-node.ts';
import { Side } from './side.ts';

export interface RunningSide {
  /** In order, as for an update: its leaderships go to others first. */
  readonly stopBroker: (brokerId: number) => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** Processes of Kafka; broker 1 comes first in the lists. */
export interface KafkaBrokers {
  readonly ports: readonly number[];
  readonly logDirs: readonly string[];
  readonly stopBroker: (brokerId: number) => Promise<void>;
  readonly killBroker: (brokerId: number) => Promise<void>;
  /** Again, on its data. Resolves when it listens. */
  readonly startBroker: (brokerId: number) => Promise<void>;
}

type Settings = Readonly<Record<string, string>>;

/** Nobody measures these brokers: they start in half the time without the second compiler. */
const java = { stdio: 'ignore', env: { ...process.env, JAVA_TOOL_OPTIONS: '-XX:TieredStopAtLevel=1' } } as const;
const brokerIds = [1, 2, 3];
const startTimeoutMs = 120_000;
const settings = {
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'auto.create.topics.enable': 'false',
  // Members get their partitions with the heartbeat that asks for them.
  'group.consumer.assignment.interval.ms': '0',
  'group.share.assignment.interval.ms': '0',
  // Leaders stay where they are, however busy the machine is.
  'broker.session.timeout.ms': '60000',
  'controller.quorum.election.timeout.ms': '5000',
  'controller.quorum.fetch.timeout.ms': '20000',
  // The questions' records are from long ago, and so is their producer: Jackdaw forgets it when it looks for old records.
  'log.retention.check.interval.ms': '3600000',
};

export async function startKafka(running: RunningSide[], more: Settings = {}): Promise<Side> {
  return new Side('Kafka', { clusterId, ...(await startKafkaBrokers(running, more)) });
}

/** Puts the cluster into `running` before anything of it runs, so that whoever stops those stops this one too. */
export async function startKafkaBrokers(running: RunningSide[], more: Settings = {}): Promise<KafkaBrokers> {
  installJava();
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-answers-'));
  const ports = await freePorts(2 * brokerIds.length);
  const controllers = ports.slice(brokerIds.length);
  // Kafka's authorizer lets nobody but super users in before it has read its entries, so that voters would never find each other.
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
    const broker = spawn('java', kafkaBrokerArguments(join(directory, `${brokerId}.properties`)), java);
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
        ...placeOf(voterIds.includes(id), `PLAINTEXT://127.0.0.1:${ports[i]}`, `CONTROLLER://127.0.0.1:${controllers[i]}`),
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
  return { ports: clientPorts, logDirs, stopBroker, killBroker: (brokerId) => end(brokerId, 'SIGKILL'), startBroker };
}

function placeOf(isVoter: boolean, clients: string, controller: string): string[] {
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
  const deadline = performance.now() + startTimeoutMs;
  for (;;) {
    const socket = connect(port, '127.0.0.1');
    const isThere = await once(socket, 'connect').then(
      () => true,
      () => false,
    );
    socket.destroy();
    if (isThere) return;
    if (brokers.some(({ exitCode }) => exitCode !== null && exitCode !== 0)) throw new Error('a broker of Kafka has ended');
    if (performance.now() > deadline) throw new Error(`Kafka does not listen after ${startTimeoutMs} ms`);
    await sleep(200);
  }
}

export async function startJackdaw(running: RunningSide[], more: Settings = {}): Promise<Side> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-answers-'));
  const config = { ...settings, ...more, 'group.min.session.timeout.ms': '6000' };
  const cluster = await startCluster({ brokers: brokerIds.length, directory, config });
  const stop = async (): Promise<void> => {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  };
  running.push({ stop, stopBroker: (brokerId) => cluster.broker(brokerId).stop() });
  return new Side('Jackdaw', {
    clusterId: cluster.brokers[0]?.broker?.clusterId ?? '',
    ports: cluster.brokers.map(({ address }) => Number(address.split(':').at(-1))),
    logDirs: brokerIds.map((id) => join(directory, String(id))),
  });
}
