/**
 * Shows on a small machine that throughput can grow with the number of brokers per machine. Three machines, each with one, two or
 * four brokers, receive the same paced load. The load must spread evenly over the main threads, and a lane (one broker of each
 * machine) must cost no more than a cluster of three. The brokers' idle cost is subtracted.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { mainThreadSeconds } from '../measure/proc.ts';
import { bytesPerGb, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { produce } from '../tools/kafka-tools.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { uniqueName } from './topics.ts';

const machines = 3;
const shapes = [1, 2, 4] as const;
const partitions = 12;
const recordBytes = 1024;
const recordsPerSecond = 10_000;
const seconds = 30;
const idleMs = 5_000;

const base = { row: 'cores', better: 'less' } as const;

export const lanes: Workload = {
  name: 'lanes',
  title: 'three machines of one, two and four brokers, at 10 MB/s with three replicas',
  rows: ['cores'],
  sides: ['jackdaw'],
  figures: [
    ...shapes.flatMap((size): MetricSpec[] => [
      { ...base, key: `lanes.${size}.busiest`, label: `3 × ${size} brokers: CPU of the busiest main thread`, unit: 's/GB' },
      {
        ...base,
        key: `lanes.${size}.skew`,
        label: `3 × ${size} brokers: busiest main thread / even share`,
        unit: '×',
        goal: { value: 1.25 },
      },
    ]),
    {
      ...base,
      key: 'lanes.oneLane',
      label: 'one lane of 3 × 4 / 3 × 1: CPU of the main threads',
      unit: '×',
      goal: { value: 1.15 },
    },
  ],
  async run(context) {
    const laneCosts = new Map<number, number>();
    for (const size of shapes) {
      const cluster = await context.own({ nodes: machines * size, voters: machines, settingsOf: placeOnMachine });
      const costs = await mainThreadCosts(context, cluster, { partitions, replicationFactor: machines });
      context.record(`lanes.${size}.busiest`, Math.max(...costs));
      context.record(`lanes.${size}.skew`, Math.max(...costs) / (sum(costs) / costs.length));
      if (size === 1) laneCosts.set(size, sum(costs));
      if (size === 4) laneCosts.set(size, sum(await mainThreadCosts(context, cluster, { assignments: firstLane() })));
      await context.release(cluster);
    }
    context.record('lanes.oneLane', (laneCosts.get(4) ?? NaN) / (laneCosts.get(1) ?? NaN));
  },
};

function placeOnMachine(nodeId: number): string[] {
  return [`jackdaw.machine=machine-${(nodeId - 1) % machines}`, `jackdaw.instance=${Math.ceil(nodeId / machines)}`];
}

/** Assigns every partition to brokers 1 to 3, which lead in turn. */
function firstLane(): number[][] {
  return Array.from({ length: partitions }, (_, partition) => [0, 1, 2].map((i) => ((partition + i) % machines) + 1));
}

type Placement = { readonly partitions: number; readonly replicationFactor: number } | { readonly assignments: number[][] };

/** Returns each broker's main-thread CPU seconds per GB for a new topic, after a warm-up of the same length. */
async function mainThreadCosts(context: WorkloadContext, cluster: BenchCluster, placement: Placement): Promise<number[]> {
  const topic = uniqueName('lanes');
  await cluster.createTopics([{ name: topic, ...placement }]);
  const records = context.scaled(seconds, 5) * recordsPerSecond;
  const load = { topic, records, recordBytes, rate: recordsPerSecond, properties: largeBatches };
  await produce(cluster, load, context.progress);
  const idle = await whileRunning(cluster, () => sleep(idleMs));
  const busy = await whileRunning(cluster, () => produce(cluster, load, context.progress));
  const gb = (records * recordBytes) / bytesPerGb;
  return busy.cpu.map((cpu, i) => (cpu - ((idle.cpu[i] ?? 0) * busy.ms) / idle.ms) / gb);
}

async function whileRunning({ pids }: BenchCluster, work: () => Promise<unknown>): Promise<{ cpu: number[]; ms: number }> {
  const before = pids.map(mainThreadSeconds);
  const began = performance.now();
  await work();
  return { cpu: pids.map((pid, i) => mainThreadSeconds(pid) - (before[i] ?? 0)), ms: performance.now() - began };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
