/**
 * P4: producer-perf with the client's default batch size of 16 KiB, where the cost follows the number of replication messages.
 */
import { everySide, type Workload } from '../run/workload.ts';
import { produce } from '../tools/kafka-tools.ts';
import { freshTopic } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const recordBytes = 1024;
const records = 500_000;
const what = 'batches of 16 KiB';

export const smallBatches: Workload = {
  name: 'small-batches',
  title: 'producer-perf, 1 KiB records, linger 5 ms, batch 16 KiB, 6 partitions, acks=all',
  rows: ['P4'],
  sides: everySide,
  figures: [
    { row: 'P4', key: 'batch16k.mb', label: what, unit: 'MB/s', better: 'more' },
    ...usageFigures({ row: 'P4', prefix: 'batch16k', what }),
  ],
  isOnWarmCluster: true,
  async run(context) {
    const cluster = await context.shared();
    const topic = await freshTopic(cluster, { name: 'p4-small', partitions: 6 });
    const count = context.scaled(records, 20_000);
    const load = { topic, records: count, recordBytes, properties: ['linger.ms=5', 'batch.size=16384'] };
    const { result, usage } = await context.measured(cluster, 'P4-small', () =>
      produce(cluster, { ...load, warmupRecords: Math.floor(count / 5) }, context.progress),
    );
    context.record('batch16k.mb', result.mbPerSecond);
    recordUsage(context, 'batch16k', { usage, bytes: count * recordBytes });
  },
};
