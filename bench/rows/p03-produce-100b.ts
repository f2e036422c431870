/**
 * P3: producer-perf with 100-byte records, where per-record overhead dominates.
 */
import { produce } from '../tools/kafka-tools.ts';
import { everySide, type Workload, type WorkloadContext } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const recordBytes = 100;
const records = 4_000_000;
const maxWarmupRecords = 400_000;
/** A shorter run ends while JIT compilation is still using CPU: 1.6 million records gave 25% less throughput than 4 million. */
export const minSmallRecords = 2_500_000;
const what = 'produce 100 B';

export const produce100B: Workload = {
  name: 'produce-100b',
  title: 'producer-perf, 100 B records, linger 5 ms, batch 128 KiB, 6 partitions, acks=all',
  rows: ['P3'],
  sides: everySide,
  figures: [
    {
      row: 'P3',
      key: 'produce100.records',
      label: what,
      unit: 'records/s',
      better: 'more',
      goal: { ratio: 1.15, pageCacheRatio: 1.5 },
    },
    ...usageFigures({ row: 'P3', prefix: 'produce100', what, cpuGoal: { ratio: 0.55, pageCacheRatio: 0.5 } }),
  ],
  isOnWarmCluster: true,
  run: (context) => measureProduce100B(context, context.scaled(records, minSmallRecords)),
};

export async function measureProduce100B(context: WorkloadContext, count: number): Promise<void> {
  const cluster = await context.shared();
  const topic = await freshTopic(cluster, { name: 'p3', partitions: 6 });
  const warmupRecords = Math.min(maxWarmupRecords, Math.floor(count / 5));
  const load = { topic, records: count, recordBytes, properties: largeBatches };
  const { result, usage } = await context.measured(cluster, 'P3', () =>
    produce(cluster, { ...load, warmupRecords }, context.progress),
  );
  context.record('produce100.records', result.recordsPerSecond);
  recordUsage(context, 'produce100', { usage, bytes: count * recordBytes });
}
