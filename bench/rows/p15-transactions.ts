/**
 * P15: a transactional producer that commits every 100 ms or every 10 ms. Measures maximum throughput, and the latency of
 * `commitTransaction` both at full load and at a steady 1,000 records/s.
 */
import { produceInTransactions, type TransactionalLoad } from '../tools/transactional-load.ts';
import { everySide, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { freshTopic } from './topics.ts';

const recordBytes = 1024;
const steadyRate = 1_000;
const seconds = 30;
const minSeconds = 10;
const warmupSeconds = 10;
const intervalsMs = [100, 10] as const;

const goal = { ratio: 1 };

function figuresOf(commitEveryMs: number): MetricSpec[] {
  const key = `transactions.${commitEveryMs}`;
  const name = `commit every ${commitEveryMs} ms`;
  const commit = { row: 'P15', unit: 'ms', better: 'less', goal } as const;
  return [
    { row: 'P15', key: `${key}.records`, label: `${name}: produce 1 KiB`, unit: 'records/s', better: 'more', goal },
    { ...commit, key: `${key}.p50`, label: `${name}: commitTransaction, p50` },
    { ...commit, key: `${key}.p99`, label: `${name}: commitTransaction, p99` },
    { ...commit, key: `${key}.steady.p50`, label: `${name}, 1,000 records/s: commitTransaction, p50` },
    { ...commit, key: `${key}.steady.p99`, label: `${name}, 1,000 records/s: commitTransaction, p99` },
  ];
}

export const transactions: readonly Workload[] = intervalsMs.map((commitEveryMs) => ({
  name: `transactions-${commitEveryMs}ms`,
  title: `1 KiB records in transactions, with a commit every ${commitEveryMs} ms`,
  rows: ['P15'],
  sides: everySide,
  figures: figuresOf(commitEveryMs),
  isOnWarmCluster: true,
  async run(context) {
    const cluster = await context.shared();
    const lasting = Math.max(minSeconds, Math.round(seconds * Math.min(1, context.scale)));
    const key = `transactions.${commitEveryMs}`;
    const topic = await freshTopic(cluster, { name: `p15-${commitEveryMs}`, partitions: 6 });
    const load = { topic, commitEveryMs, recordBytes, seconds: lasting, warmupSeconds };
    const { result: fast } = await context.measured(cluster, `P15-${commitEveryMs}`, () => produceInTransactions(cluster, load));
    context.record(`${key}.records`, fast.recordsPerSecond);
    context.record(`${key}.p50`, fast.p50Ms);
    context.record(`${key}.p99`, fast.p99Ms);
    await measureSteadyCommits(context, load);
  },
}));

export async function measureSteadyCommits(
  context: WorkloadContext,
  load: Omit<TransactionalLoad, 'rate' | 'recordBytes'>,
): Promise<void> {
  context.progress(`${steadyRate} records/s`);
  const steady = await produceInTransactions(await context.shared(), { ...load, recordBytes, rate: steadyRate });
  context.record(`transactions.${load.commitEveryMs}.steady.p50`, steady.p50Ms);
  context.record(`transactions.${load.commitEveryMs}.steady.p99`, steady.p99Ms);
}
