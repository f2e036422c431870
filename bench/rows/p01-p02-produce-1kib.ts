/**
 * P1 and P2: maximum throughput of producer-perf with 1 KiB records in 128 KiB batches, and the brokers' CPU time per GB.
 */
import { produce } from '../tools/kafka-tools.ts';
import { everySide, type Workload, type WorkloadContext } from '../run/workload.ts';
import { freshTopic } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

export const largeBatches = ['linger.ms=5', 'batch.size=131072'] as const;

const recordBytes = 1024;
const records = 1_000_000;
/** Records for JIT warm-up of the client and the brokers. They are excluded from the throughput but included in the CPU time. */
const warmupRecords = 100_000;
const what = 'produce 1 KiB';

export const produce1Kib: Workload = {
  name: 'produce-1kib',
  title: 'producer-perf, 1 KiB records, linger 5 ms, batch 128 KiB, 6 partitions, acks=all',
  rows: ['P1', 'P2', 'P11'],
  sides: everySide,
  figures: [
    {
      row: 'P1',
      key: 'produce1k.mb',
      label: what,
      unit: 'MB/s',
      better: 'more',
      goal: { ratio: 1.15, pageCacheRatio: 1.5 },
    },
    { row: 'P1', key: 'produce1k.p99', label: `${what}: latency p99 at full load`, unit: 'ms', better: 'less' },
    ...usageFigures({
      row: 'P1',
      cpuRow: 'P2',
      memoryRow: 'P11',
      prefix: 'produce1k',
      what,
      cpuGoal: { ratio: 0.55, pageCacheRatio: 0.5 },
      memoryGoal: { ratio: 0.3 },
      loopGoal: { value: 100 },
    }),
  ],
  isOnWarmCluster: true,
  async run(context) {
    await measureProduce1Kib(context);
  },
};

/** Returns the topic that it has filled. */
export async function measureProduce1Kib(context: WorkloadContext): Promise<string> {
  const cluster = await context.shared();
  const topic = await freshTopic(cluster, { name: 'p1', partitions: 6 });
  const count = context.scaled(records, 20_000);
  const load = { topic, records: count, recordBytes, properties: largeBatches };
  const { result, usage } = await context.measured(cluster, 'P1', () =>
    produce(cluster, { ...load, warmupRecords: Math.min(warmupRecords, Math.floor(count / 5)) }, context.progress),
  );
  context.record('produce1k.mb', result.mbPerSecond);
  context.record('produce1k.p99', result.p99Ms);
  recordUsage(context, 'produce1k', { usage, bytes: count * recordBytes });
  return topic;
}
