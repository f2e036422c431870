/**
 * Sets up the two clusters of a migration with a client for each, and runs the operator's commands. Jackdaw's brokers are
 * separate processes, so that they can be killed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster, createTopics, type NewTopic } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { untilWith } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { FaultCluster } from '../../faults/cluster.ts';
import { startKafkaBrokers, type KafkaBrokers, type RunningSide } from '../responses/clusters.ts';
import { kafkaVersion } from '../java.ts';
import { startOlderKafka } from './older-kafka.ts';

export interface Stage {
  readonly kafka: KafkaBrokers;
  readonly jackdaw: FaultCluster;
  readonly kafkaAddress: string;
  readonly jackdawAddress: string;
  /** The address of a Jackdaw listener that requires SASL. */
  readonly loginAddress: string;
  readonly registryAddress: string;
  readonly from: Cluster;
  readonly to: Cluster;
  /** The replication factor for topics at the source. */
  readonly replicationFactor: number;
  /** The working directory for commands, which contains `kafka.properties`. */
  readonly directory: string;
  /** Everything that must be stopped at the end. */
  readonly running: RunningSide[];
}

export interface StageOptions {
  readonly version: string;
  /** Whether source brokers will be killed, which needs a shorter session timeout. */
  readonly hasKills: boolean;
  /** Additional broker settings. */
  readonly sourceSettings?: Readonly<Record<string, string>>;
  readonly targetSettings?: readonly string[];
}

const program = fileURLToPath(new URL('../../../../packages/cli/bin/jackdaw.js', import.meta.url));
/** A timeout that only a failure can reach, even on a busy machine. */
const timeoutMs = 300_000;
const usualSourceSettings = { 'log.cleaner.backoff.ms': '500', 'metadata.log.max.snapshot.interval.ms': '5000' };

export async function setStage(running: RunningSide[], options: StageOptions): Promise<Stage> {
  const { version, hasKills, targetSettings = [] } = options;
  const sourceSettings = { ...usualSourceSettings, ...options.sourceSettings };
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-move-'));
  stopWith(running, async () => rmSync(directory, { recursive: true }));
  const kafka =
    version === kafkaVersion
      ? await startKafkaBrokers(running, { ...sourceSettings, ...(hasKills ? { 'broker.session.timeout.ms': '20000' } : {}) })
      : await startOlderKafka(running, version, sourceSettings);
  const ports = await freePorts(6);
  const [loginPorts, registryPorts] = [ports.slice(0, 3), ports.slice(3)];
  const jackdaw = await FaultCluster.start({
    // A mirrored topic gets its source's replication factor, or the default one if that is higher.
    settings: [
      'default.replication.factor=3',
      'offsets.topic.num.partitions=1',
      'transaction.state.log.num.partitions=1',
      ...targetSettings,
    ],
    launch: ({ nodeId }, command) => {
      const login = `SASL_PLAINTEXT://127.0.0.1:${loginPorts[nodeId - 1]}`;
      const args = command.args.map((arg) => (arg.startsWith('listeners=') ? `${arg},${login}` : arg));
      args.push('--set', `schema.registry.port=${registryPorts[nodeId - 1]}`);
      return { ...command, args: [...args, '--set', 'sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512'] };
    },
  });
  stopWith(running, async () => {
    await jackdaw.stopAll('SIGKILL');
    if (process.exitCode === 0) rmSync(jackdaw.directory, { recursive: true });
    else console.error(`the data and the output of Jackdaw's brokers stay in ${jackdaw.directory}`);
  });
  const kafkaAddress = kafka.ports.map((port) => `127.0.0.1:${port}`).join(',');
  const jackdawAddress = jackdaw.bootstrap.join(',');
  writeFileSync(join(directory, 'kafka.properties'), `bootstrap.servers=${kafkaAddress}\n`);
  const connect = async (bootstrapServers: string): Promise<Cluster> => {
    const cluster = await Cluster.connect({ bootstrapServers, codecs: nodeCodecs, deadlineMs: timeoutMs });
    stopWith(running, () => cluster.close());
    return cluster;
  };
  const [from, to] = [await connect(kafkaAddress), await connect(jackdawAddress)];
  const replicationFactor = kafka.ports.length;
  await until('all brokers of Kafka', async () => (await from.fetchMetadata([])).brokers.length === replicationFactor);
  const loginAddress = `127.0.0.1:${loginPorts[0]}`;
  const registryAddress = `127.0.0.1:${registryPorts[0]}`;
  return {
    kafka,
    jackdaw,
    kafkaAddress,
    jackdawAddress,
    loginAddress,
    registryAddress,
    from,
    to,
    replicationFactor,
    directory,
    running,
  };
}

export function stopWith(running: RunningSide[], stop: () => Promise<void>): void {
  running.push({ stop, stopBroker: async () => undefined });
}

/** Runs a `jackdaw` command line, and echoes and returns its output. Throws if it fails. */
export async function runCommand({ directory, jackdawAddress }: Stage, line: string): Promise<string> {
  console.log(`$ ${line}`);
  const child = spawn(process.execPath, [program, ...line.split(' ').slice(1)], {
    cwd: directory,
    env: { ...process.env, JACKDAW_BOOTSTRAP_SERVER: jackdawAddress },
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: timeoutMs,
  });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed += text;
    process.stdout.write(text);
  });
  const [status] = (await once(child, 'close')) as [number | null];
  if (status !== 0) throw new Error(`${line} ended with ${status}`);
  return printed;
}

export const until = untilWith({ timeoutMs, shouldRetryErrors: true });

export async function createAtSource({ from, replicationFactor }: Stage, topic: NewTopic): Promise<void> {
  const [created] = await createTopics(from, [topic.assignments === undefined ? { replicationFactor, ...topic } : topic]);
  // On a busy machine, the client may retry a request that has already succeeded.
  if (created?.error !== undefined && created.error.codeName !== 'TOPIC_ALREADY_EXISTS') throw created.error;
}
