/**
 * P25: keyed records at a steady rate on modelled network volumes, and the fsyncs that topic creation, a restart and a failover
 * need there.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Producer } from '@jackdaw/client';
import { whyNoLibraries } from '../../test/faults/preload/compile.ts';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { volumes } from '../cluster/network-volume.ts';
import { cpuSeconds } from '../measure/proc.ts';
import { BenchError } from '../run/bench-error.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { runTool } from '../tools/java-tool.ts';
import { freshTopic } from './topics.ts';

const source = fileURLToPath(new URL('../../../bench/tools/KeyedLoad.java', import.meta.url));
const configs = { 'min.insync.replicas': '2' };
const nodes = 3;

/**
 * The loads run in this order on one cluster. The first has a long warm-up, because the compilers of three new JVMs keep a small
 * machine busy for minutes. The two faster loads last long enough to fill five journal files. The goals are multiples of Kafka's
 * latency.
 */
const loads = [
  { partitions: 12, producers: 2, rate: 2_000, warmupSeconds: 300, seconds: 75, goals: { p50: 1, p99: 1 } },
  { partitions: 12, producers: 2, rate: 500, warmupSeconds: 20, seconds: 30, goals: { p50: null, p99: 1.2 } },
  { partitions: 1_000, producers: 1, rate: 6_000, warmupSeconds: 60, seconds: 190, goals: { p50: 0.3, p99: 0.3 } },
] as const;

function steadyLoads(size: keyof typeof volumes, isEncrypted: boolean): Workload {
  const volume = volumes[size];
  const name = `${size}-volume${isEncrypted ? '-tls' : ''}`;
  const tls = isEncrypted ? ', TLS' : '';
  return {
    name,
    title: `keyed 1 KiB records on volumes with ${volume.syncsPerSecond} fsyncs of ${volume.syncMs} ms per second${tls}`,
    rows: ['P25'],
    sides: shippedSides,
    whyNot: whyNoLibraries,
    figures: loads.flatMap(({ partitions, rate, goals }) => {
      const figure = (key: string, label: string, unit: string, ratio: number | null = null): MetricSpec => ({
        row: 'P25',
        key: `${name}.${rate}.${key}`,
        label: `${size} volume${tls}, ${partitions} partitions, ${rate}/s: ${label}`,
        unit,
        better: unit === 'ms' ? 'less' : 'neither',
        ...(ratio === null ? {} : { goal: { ratio } }),
      });
      return [
        figure('p50', 'ack p50', 'ms', goals.p50),
        figure('p99', 'ack p99', 'ms', goals.p99),
        figure('cores', "brokers' CPU", 'cores'),
        figure('syncs', 'fsyncs of a broker', '1/s'),
        figure('written', 'written per byte stored', 'bytes'),
      ];
    }),
    async run(context) {
      const cluster = await context.own({ nodes, volume, isEncrypted });
      for (const load of loads) await runLoad(context, cluster, load, `${name}.${load.rate}`);
      for (const { outputFile } of cluster.brokers) {
        const verdict = /broker \d+ sidelined: .*/.exec(readFileSync(outputFile, 'utf8'));
        if (verdict !== null) throw new BenchError(`a healthy broker was taken for sick: ${verdict[0]}`);
      }
    },
  };
}

async function runLoad(context: WorkloadContext, cluster: BenchCluster, load: (typeof loads)[number], prefix: string) {
  const { partitions, producers, rate } = load;
  context.progress(`${rate} records/s over ${partitions} partitions`);
  const topic = await freshTopic(cluster, { name: 'p25', partitions, configs });
  await writeToEach(cluster, topic, partitions);
  const seconds = context.scaled(load.seconds, 2);
  const warmupSeconds = context.scaled(load.warmupSeconds, 1);
  const sample = () => {
    const { user, system } = cpuSeconds(cluster.pids);
    return { ms: performance.now(), cpuSeconds: user + system, syncs: cluster.syncCount, bytes: bytesSentToDisks() };
  };
  let before = sample();
  const output = await runTool({
    className: source,
    args: [
      cluster.bootstrap,
      topic,
      ...[producers, rate, seconds, warmupSeconds].map(String),
      ...(cluster.encryption === null ? [] : [cluster.encryption.toolConfig]),
    ],
    timeoutMs: 600_000 + (warmupSeconds + seconds) * 1_000,
    onLine: (line) => {
      if (line === 'measuring') before = sample();
    },
  });
  const after = sample();
  const elapsedSeconds = (after.ms - before.ms) / 1_000;
  const found = /p50 ([\d.]+) ms, p99 ([\d.]+) ms/.exec(output);
  if (found === null) throw new BenchError(`the keyed load printed no summary: ${output.slice(-500)}`);
  context.record(`${prefix}.p50`, Number(found[1]));
  context.record(`${prefix}.p99`, Number(found[2]));
  context.record(`${prefix}.cores`, (after.cpuSeconds - before.cpuSeconds) / elapsedSeconds);
  context.record(`${prefix}.syncs`, (after.syncs - before.syncs) / nodes / elapsedSeconds);
  context.record(`${prefix}.written`, (after.bytes - before.bytes) / (nodes * 1_024 * rate * seconds));
}

/** The bytes that the whole machine has written to its disks, including the dirty pages that it has yet to write. */
function bytesSentToDisks(): number {
  const kibIn = (path: string, pattern: RegExp): number => Number(pattern.exec(readFileSync(path, 'utf8'))?.[1]);
  return 1_024 * (kibIn('/proc/vmstat', /^pgpgout (\d+)/m) + kibIn('/proc/meminfo', /^Dirty:\s+(\d+)/m));
}

async function writeToEach(cluster: BenchCluster, topic: string, partitions: number): Promise<void> {
  const producer = new Producer(await cluster.admin(), { idempotent: false });
  await Promise.all(Array.from({ length: partitions }, (_, partition) => producer.send({ topic, partition, value: 'v' })));
  await producer.close();
}

const operations = { create: 'creation', restart: 'clean restart', crash: 'restart after a kill', failover: 'failover' };
const checkpointIntervalMs = 5_000;

const volumeOperations: Workload = {
  name: 'volume-operations',
  title: '1,000 partitions on small volumes: creation, restarts and a failover, each until every partition has been written to',
  rows: ['P25'],
  sides: shippedSides,
  whyNot: whyNoLibraries,
  figures: Object.entries(operations).flatMap(([key, what]): MetricSpec[] => [
    { row: 'P25', key: `volume.${key}.time`, label: `1,000 partitions, ${what}`, unit: 's', better: 'less' },
    { row: 'P25', key: `volume.${key}.syncs`, label: `1,000 partitions, ${what}: per replica`, unit: 'fsyncs', better: 'less' },
  ]),
  async run(context) {
    const partitions = context.scaled(1_000, 100);
    const settings = [`log.flush.offset.checkpoint.interval.ms=${checkpointIntervalMs}`];
    const cluster = await context.own({ nodes, volume: volumes.small, settings });
    let topic = '';
    const measure = async (key: keyof typeof operations, brokers: number, operate: () => Promise<unknown>): Promise<void> => {
      context.progress(operations[key]);
      const [beganMs, syncs] = [performance.now(), cluster.syncCount];
      await operate();
      if (brokers === nodes) await cluster.whenInSync([topic]);
      await writeToEach(cluster, topic, partitions);
      context.record(`volume.${key}.time`, (performance.now() - beganMs) / 1_000);
      // Include the fsyncs that the brokers postpone, such as those of the leader epoch checkpoints. Idle brokers need a few too.
      for (let last = -Infinity; cluster.syncCount - last > 200;) {
        last = cluster.syncCount;
        await sleep(checkpointIntervalMs + 1_000);
      }
      context.record(`volume.${key}.syncs`, (cluster.syncCount - syncs) / brokers / partitions);
    };
    await measure('create', nodes, async () => (topic = await freshTopic(cluster, { name: 'p25', partitions, configs })));
    await measure('restart', nodes, () => cluster.restart());
    await measure('crash', nodes, () => cluster.stopAll('SIGKILL').then(() => cluster.startAll()));
    // The restarts may have left a broker without leaderships, so kill one that is known to lead.
    const { topics } = await (await cluster.admin()).fetchMetadata([topic]);
    await measure('failover', nodes - 1, () => cluster.kill(topics[0]?.partitions[0]?.leaderId ?? -1));
  },
};

export const networkVolumes: readonly Workload[] = [
  steadyLoads('small', false),
  steadyLoads('small', true),
  steadyLoads('fast', false),
  steadyLoads('fast', true),
  volumeOperations,
];
