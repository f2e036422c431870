/**
 * Compares Jackdaw's mirroring with MirrorMaker 2, in bytes replicated per CPU-second.
 *
 *   node dist/bench/standalone/mirror.js [--mib 256] [--warm-seconds 110] [--rounds 3]
 *
 * The source is one Kafka broker with a topic for each side. In each round, the sides take turns: the same records are produced
 * to a side's topic, and its CPU time is measured until all three target replicas have them. One side is three Jackdaw brokers,
 * which fsync. The other is MirrorMaker plus three Kafka brokers, which do not. The CPU time of the source and the producer is
 * excluded. Rounds that start within `--warm-seconds` are printed but not counted. Exits with code 1 if the goal is missed.
 */
import { randomBytes } from 'node:crypto';
import { parseArgs } from 'node:util';
import { alterConfigs, listOffsets, Producer } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { connectLibraries, connectVersion } from '../../test/clients/matrix/clients/java.ts';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import type { BrokerProcess } from '../cluster/broker-process.ts';
import { jackdaw } from '../cluster/jackdaw.ts';
import { kafka } from '../cluster/kafka.ts';
import type { Side } from '../cluster/side.ts';
import { busyCores, cpuSeconds, expectProc } from '../measure/proc.ts';
import { BenchError } from '../run/bench-error.ts';
import { skipIfMissing } from '../run/skip.ts';
import { startMirrorMaker } from '../tools/mirror-maker.ts';

const { values } = parseArgs({
  options: {
    mib: { type: 'string', default: '256' },
    'warm-seconds': { type: 'string', default: '110' },
    rounds: { type: 'string', default: '3' },
  },
});
const mib = wholeNumber('mib', 1);
const warmMs = wholeNumber('warm-seconds', 0) * 1_000;
const rounds = wholeNumber('rounds', 1);
const goal = 3;
const partitions = 6;
const recordBytes = 1_024;
const recordsPerMib = 2 ** 20 / recordBytes;
const batchBytes = 128 * 1_024;
/** How much the producer sends before it waits for acknowledgements. */
const mibAtOnce = 16;
/** The timeout for startup and for replication. Five JVMs start slowly on a busy machine. */
const timeoutMs = 600_000;
/**
 * The retention size per partition: more than one round's data, but small enough not to fill the disk. Both mirrors copy this
 * config to their targets.
 */
const keptBytes = String(Math.max(64, Math.ceil(mib / 4)) * 2 ** 20);
const topicConfigs = { 'segment.bytes': keptBytes, 'retention.bytes': keptBytes, 'file.delete.delay.ms': '1000' };
const settings = ['log.retention.check.interval.ms=5000', 'default.replication.factor=3', 'auto.create.topics.enable=false'];

interface Copy {
  readonly topic: string;
  readonly target: BenchCluster;
  /** The MirrorMaker process, or null if the target brokers replicate by themselves. */
  readonly worker: BrokerProcess | null;
  /** The number of records produced to the source topic so far. */
  written: number;
}

/** The CPU time and elapsed time of a measurement, in seconds. */
interface Cost {
  readonly brokers: number;
  readonly worker: number;
  readonly elapsed: number;
}

interface Round {
  readonly own: Cost;
  readonly peer: Cost;
}

function wholeNumber(name: keyof typeof values, least: number): number {
  const number = Number(values[name]);
  if (Number.isInteger(number) && number >= least) return number;
  throw new BenchError(`--${name} ${values[name]}: give a whole number from ${least} on`);
}

async function write(source: BenchCluster, copy: Copy, amountMib: number): Promise<void> {
  const producer = new Producer(await source.admin(), { batchSizeBytes: batchBytes });
  const { topic } = copy;
  const value = randomBytes(recordBytes);
  for (let left = amountMib; left > 0; left -= mibAtOnce) {
    const length = Math.min(left, mibAtOnce) * recordsPerMib;
    await Promise.all(Array.from({ length }, (_, i) => producer.send({ topic, partition: i % partitions, value })));
    copy.written += length;
  }
  await producer.close();
}

/** Waits until the target has all records. The latest offset is the high watermark, so every in-sync replica has them too. */
async function whenCopied({ topic, target, worker, written }: Copy): Promise<void> {
  const queries = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, at: 'latest' as const }));
  let copied = 0;
  const isCopied = async (): Promise<boolean> => {
    worker?.expectAlive();
    copied = (await listOffsets(await target.admin(), queries)).reduce((sum, { offset }) => sum + offset, 0);
    if (copied > written) throw new BenchError(`${topic}: ${copied} of ${written} records copied`);
    return copied === written;
  };
  await until(`${written} records in ${topic}`, isCopied, { timeoutMs, intervalMs: 100, lastSeen: () => String(copied) });
}

async function measure(source: BenchCluster, copy: Copy): Promise<Cost> {
  const cpuOf = (pids: readonly number[]): number => {
    const { user, system } = cpuSeconds(pids);
    return user + system;
  };
  const now = (): Cost => ({
    brokers: cpuOf(copy.target.pids),
    worker: cpuOf(copy.worker === null ? [] : [copy.worker.pid]),
    elapsed: performance.now() / 1_000,
  });
  // A side with an out-of-sync replica would do less work.
  await copy.target.whenInSync([copy.topic]);
  const before = now();
  await write(source, copy, mib);
  await whenCopied(copy);
  await copy.target.whenInSync([copy.topic]);
  const after = now();
  return {
    brokers: after.brokers - before.brokers,
    worker: after.worker - before.worker,
    elapsed: after.elapsed - before.elapsed,
  };
}

/** Starts both mirrors and waits until each has replicated its first records. */
async function startCopies([source, jackdawCluster, kafkaCluster]: Clusters, libraries: string): Promise<readonly [Copy, Copy]> {
  const [ownTopic, peerTopic] = ['to-jackdaw', 'to-kafka'];
  await source.createTopics(
    [ownTopic, peerTopic].map((name) => ({ name, partitions, replicationFactor: 1, configs: topicConfigs })),
  );
  const worker = startMirrorMaker({
    libraries,
    source: source.bootstrap,
    target: kafkaCluster.bootstrap,
    topic: peerTopic,
    batchBytes,
  });
  const definition = Object.entries({ 'bootstrap.servers': source.bootstrap, topics: ownTopic });
  const changes = definition.map(([key, value]) => ({ key, value, operation: 'set' as const }));
  const { error } = await alterConfigs(await jackdawCluster.admin(), { type: 'mirror', name: 'bench' }, changes);
  if (error !== undefined) throw error;
  const copies = [
    { topic: ownTopic, target: jackdawCluster, worker: null, written: 0 },
    { topic: peerTopic, target: kafkaCluster, worker, written: 0 },
  ] as const;
  for (const copy of copies) {
    await write(source, copy, 1);
    const { target, topic } = copy;
    await target.whenMetadata([topic], `the topic ${topic} with three replicas`, ({ topics }) => {
      return topics[0]?.partitions.filter(({ isr }) => isr.length === 3).length === partitions;
    });
    await whenCopied(copy);
  }
  return copies;
}

type Clusters = readonly [source: BenchCluster, ofJackdaw: BenchCluster, ofKafka: BenchCluster];

function ratioOf({ own, peer }: Round): number {
  return (peer.brokers + peer.worker) / own.brokers;
}

function lineOf(round: Round): string {
  const { own, peer } = round;
  const [ofOwn, ofWorker, ofPeer] = [own.brokers, peer.worker, peer.brokers].map((seconds) => seconds.toFixed(2));
  return `Jackdaw ${ofOwn} CPU-s; MirrorMaker ${ofWorker} and Kafka ${ofPeer} CPU-s; ${ratioOf(round).toFixed(2)} x`;
}

/** Prints the results table and returns the overall efficiency ratio of the counted rounds. */
function report(counted: readonly Round[]): number {
  const sumOf = (side: keyof Round): Cost => {
    const sum = (part: keyof Cost): number => counted.reduce((total, round) => total + round[side][part], 0);
    return { brokers: sum('brokers'), worker: sum('worker'), elapsed: sum('elapsed') };
  };
  const [own, peer] = [sumOf('own'), sumOf('peer')];
  const copiedMib = mib * counted.length;
  const rows = [
    ['Jackdaw, 3 brokers', own.brokers, own.elapsed],
    [`MirrorMaker ${connectVersion} and 3 brokers of ${kafka.title}`, peer.worker + peer.brokers, peer.elapsed],
    ['of that, MirrorMaker alone', peer.worker, peer.elapsed],
  ] as const;
  console.log(`\n| ${copiedMib} MiB in records of 1 KiB | CPU-s | MiB for each CPU-second | MiB/s |\n|---|---:|---:|---:|`);
  for (const [title, cpu, elapsed] of rows) {
    console.log(`| ${title} | ${cpu.toFixed(2)} | ${(copiedMib / cpu).toFixed(1)} | ${(copiedMib / elapsed).toFixed(1)} |`);
  }
  const ratio = ratioOf({ own, peer });
  const [least, most] = [Math.min, Math.max].map((choose) => choose(...counted.map(ratioOf)).toFixed(2));
  console.log(
    `\nJackdaw copies ${ratio.toFixed(2)} x the bytes for each CPU-second (rounds: ${least} to ${most}; goal: ${goal})`,
  );
  return ratio;
}

async function main(): Promise<number> {
  expectProc();
  await kafka.install();
  const libraries = await connectLibraries();
  console.log(`cores that are busy before the start: ${(await busyCores(500)).toFixed(1)}`);
  const start = (side: Side, nodes: number): Promise<BenchCluster> =>
    BenchCluster.start({ ...side, startTimeoutMs: timeoutMs }, { nodes, settings, hasProbe: false });
  const clusters = await Promise.all([start(kafka, 1), start(jackdaw, 3), start(kafka, 3)]);
  const [source] = clusters;
  const [own, peer] = await startCopies(clusters, libraries);
  const warmUntilMs = performance.now() + warmMs;
  const counted: Round[] = [];
  for (let number = 1; counted.length < rounds; number++) {
    const isWarm = performance.now() >= warmUntilMs;
    const round = { own: await measure(source, own), peer: await measure(source, peer) };
    console.log(`round ${number}, ${mib} MiB${isWarm ? '' : ', to warm up'}: ${lineOf(round)}`);
    if (isWarm) counted.push(round);
  }
  await peer.worker?.stop('SIGKILL');
  await Promise.all(clusters.map((cluster) => cluster.close()));
  const ratio = report(counted);
  console.log(`the run took ${Math.round(performance.now() / 1_000)} s`);
  return ratio >= goal ? 0 : 1;
}

// If an error ends the program, the exit handler kills the child processes.
process.exitCode = await skipIfMissing(main);
