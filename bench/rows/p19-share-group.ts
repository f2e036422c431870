/**
 * P19: share group throughput (KIP-932) with 1 KiB records. One share-consumer-perf consumer accepts every record. The first
 * runs warm up the brokers.
 */
import { alterConfigs } from '@jackdaw/client';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { median } from '../report/statistics.ts';
import { produce, shareConsume } from '../tools/kafka-tools.ts';
import { shippedSides, type Workload, type WorkloadContext } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic, uniqueName } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const recordBytes = 1024;
const records = 300_000;
const warmRuns = 5;
const measuredRuns = 3;
const what = 'share group, 1 KiB';

export const shareGroup: Workload = {
  name: 'share-group',
  title: 'share-consumer-perf, 1 KiB records, 6 partitions, just produced',
  rows: ['P19'],
  sides: shippedSides,
  figures: [
    { row: 'P19', key: 'share.mb', label: what, unit: 'MB/s', better: 'more', goal: { ratio: 1 } },
    ...usageFigures({ row: 'P19', prefix: 'share', what, cpuGoal: { ratio: 0.7 } }),
  ],
  async run(context) {
    const cluster = await context.own({ nodes: 3 });
    const topic = await freshTopic(cluster, { name: 'p19', partitions: 6 });
    const count = context.scaled(records, 20_000);
    context.progress('filling the topic');
    await produce(cluster, { topic, records: count, recordBytes, properties: largeBatches }, context.progress);
    await readBy(context, cluster, { topic, count, times: warmRuns });
    context.progress('consuming');
    const { result, usage } = await context.measured(cluster, 'P19', () =>
      readBy(context, cluster, { topic, count, times: measuredRuns }),
    );
    context.record('share.mb', median(result));
    recordUsage(context, 'share', { usage, bytes: measuredRuns * count * recordBytes });
  },
};

/** Consumes the whole topic `times` times, each with a new share group. Returns the MB/s of each run. */
async function readBy(
  { progress }: WorkloadContext,
  cluster: BenchCluster,
  { topic, count, times }: { readonly topic: string; readonly count: number; readonly times: number },
): Promise<number[]> {
  const rates: number[] = [];
  for (let i = 0; i < times; i++) {
    const group = uniqueName('share');
    const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
    await alterConfigs(await cluster.admin(), { type: 'group', name: group }, [fromTheStart]);
    const { mbPerSecond } = await shareConsume(cluster, { topic, records: count, group });
    progress(`${mbPerSecond} MB/s`);
    rates.push(mbPerSecond);
  }
  return rates;
}
