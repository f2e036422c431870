/**
 * P24: maximum throughput with a client that costs almost nothing, so that the brokers are the bottleneck. In P1 and P3,
 * producer-perf needs about as much CPU as the brokers.
 *
 * With one replica, all partitions are on the first broker of the warm cluster, and the other two brokers are idle.
 */
import { bytesPerGb, everySide, type Goal, type Workload } from '../run/workload.ts';
import { PrebuiltProducers, recordsPerFullBatch } from '../tools/prebuilt-producers.ts';
import { freshTopic, freshTopicOnFirstBroker } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

interface Variant {
  readonly size: keyof typeof sizes;
  readonly replicas: 1 | 3;
  readonly goal?: Goal;
}

const sizes = {
  '1kib': { recordBytes: 1024, label: '1 KiB', unit: 'MB/s' },
  '100b': { recordBytes: 100, label: '100 B', unit: 'records/s' },
} as const;

const partitions = 6;
/** The bytes that all replicas write together, so that the variants last about equally long. */
const writtenBytes = 3 * bytesPerGb;

const variants: readonly Variant[] = [
  { size: '1kib', replicas: 3, goal: { ratio: 1.5 } },
  { size: '100b', replicas: 3 },
  { size: '1kib', replicas: 1, goal: { ratio: 1.5 } },
  { size: '100b', replicas: 1, goal: { value: 1_000_000 } },
];

export const cheapClient: readonly Workload[] = variants.map(workloadOf);

function workloadOf({ size, replicas, goal }: Variant): Workload {
  const { recordBytes, label, unit } = sizes[size];
  const name = `cheap-${size}-rf${replicas}`;
  const prefix = `cheap.${size}.rf${replicas}`;
  const what = `cheap client, ${label}, ${replicas === 1 ? 'one replica' : 'three replicas'}`;
  return {
    name,
    title: `${what}: prebuilt batches of 128 KiB, 4 idempotent producers, ${partitions} partitions, acks=all`,
    rows: ['P24'],
    sides: everySide,
    figures: [
      { row: 'P24', key: `${prefix}.rate`, label: what, unit, better: 'more', ...(goal === undefined ? {} : { goal }) },
      ...usageFigures({ row: 'P24', prefix, what }),
      { row: 'P24', key: `${prefix}.clientCpu`, label: `${what}: client's CPU`, unit: 's/GB', better: 'neither' },
    ],
    isOnWarmCluster: true,
    async run(context) {
      const cluster = await context.shared();
      const topic = await (replicas === 1 ? freshTopicOnFirstBroker : freshTopic)(cluster, { name, partitions });
      const load = { topic, recordBytes, recordsPerBatch: recordsPerFullBatch(recordBytes) };
      const count = context.scaled(writtenBytes / replicas / recordBytes);
      const { result, usage } = await PrebuiltProducers.run(await cluster.admin(), load, (producers) =>
        context.measured(cluster, `P24-${size}-rf${replicas}`, () => producers.send(count)),
      );
      const bytes = result.records * recordBytes;
      context.record(`${prefix}.rate`, unit === 'MB/s' ? result.mbPerSecond : result.recordsPerSecond);
      context.record(`${prefix}.clientCpu`, result.cpuSeconds / (bytes / bytesPerGb));
      recordUsage(context, prefix, { usage, bytes });
    },
  };
}
