/**
 * Runs a single broker of an older Apache Kafka as a migration source. Versions before 3.3 use ZooKeeper.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@jackdaw/testing';
import { whenListening, type KafkaBrokers, type RunningSide } from '../responses/clusters.ts';
import { installJava, kafkaLibraries } from '../java.ts';
import { clusterId, kafkaProperties } from '../kafka-node.ts';

/** This broker is not benchmarked, and disabling the C2 compiler halves its startup time. */
const flags = ['-Xmx512M', '-XX:TieredStopAtLevel=1', '-Dzookeeper.admin.enableServer=false'];
const settings = [
  'auto.create.topics.enable=false',
  'group.initial.rebalance.delay.ms=0',
  'offsets.topic.num.partitions=1',
  'offsets.topic.replication.factor=1',
  'transaction.state.log.num.partitions=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
];

/** Starts the broker and adds it to `running` for cleanup. As the only broker, it is never stopped during the test. */
export async function startOlderKafka(
  running: RunningSide[],
  version: string,
  more: Readonly<Record<string, string>>,
): Promise<KafkaBrokers> {
  installJava(version);
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-older-kafka-'));
  const children: ChildProcess[] = [];
  const run = (className: string, ...args: readonly string[]): ChildProcess => {
    const child = spawn('java', [...flags, '-cp', kafkaLibraries(version), className, ...args], { stdio: 'ignore' });
    children.push(child);
    return child;
  };
  const stop = async (): Promise<void> => {
    for (const child of children.toReversed()) {
      if (child.exitCode === null && child.signalCode === null && child.kill('SIGKILL')) await once(child, 'exit');
    }
    rmSync(directory, { recursive: true, force: true });
  };
  running.push({ stop, stopBroker: async () => undefined });
  const [port = 0, metadataPort = 0] = await freePorts(2);
  const file = join(directory, 'server.properties');
  const logDir = join(directory, 'data');
  const own = [...settings, ...Object.entries(more).map((one) => one.join('=')), `log.dirs=${logDir}`];
  if (!isAtLeast(version, 3, 3)) {
    const zooKeeper = join(directory, 'zookeeper.properties');
    const ofZooKeeper = [`dataDir=${join(directory, 'zookeeper')}`, 'clientPortAddress=127.0.0.1', `clientPort=${metadataPort}`];
    writeFileSync(zooKeeper, `${ofZooKeeper.join('\n')}\n`);
    run('org.apache.zookeeper.server.quorum.QuorumPeerMain', zooKeeper);
    await whenListening(metadataPort, children);
    const nodeSettings = [
      'broker.id=1',
      `listeners=PLAINTEXT://127.0.0.1:${port}`,
      `zookeeper.connect=127.0.0.1:${metadataPort}`,
    ];
    writeFileSync(file, `${[...own, ...nodeSettings].join('\n')}\n`);
  } else {
    const nodeSettings = [
      'node.id=1',
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${metadataPort}`,
      `controller.quorum.voters=1@127.0.0.1:${metadataPort}`,
    ];
    writeFileSync(file, kafkaProperties(1, [...own, ...nodeSettings]));
    const [code] = (await once(run('kafka.tools.StorageTool', 'format', '-t', clusterId, '-c', file), 'exit')) as [number | null];
    if (code !== 0) throw new Error(`the storage tool of Kafka ${version} ended with ${code}`);
  }
  run('kafka.Kafka', file);
  await whenListening(port, children);
  const stays = (): Promise<void> => Promise.reject(new Error(`Kafka ${version} has only one broker, which has to stay`));
  return { ports: [port], securedPorts: [], logDirs: [logDir], stopBroker: stays, killBroker: stays, startBroker: stays };
}

export function isAtLeast(version: string, major: number, minor: number): boolean {
  const [ownMajor = 0, ownMinor = 0] = version.split('.').map(Number);
  return ownMajor > major || (ownMajor === major && ownMinor >= minor);
}
