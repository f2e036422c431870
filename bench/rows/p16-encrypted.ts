/**
 * P16: repeats P1 and P5 with TLS on client and inter-broker connections, after the same warm-up as the shared cluster.
 */
import { fullWarmUp, warmUp } from '../run/warm-up.ts';
import { everySide, type Workload } from '../run/workload.ts';
import { consume, produce } from '../tools/kafka-tools.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const recordBytes = 1024;
const records = 1_000_000;
const produced = 'TLS: produce 1 KiB';
const consumed = 'TLS: consume 1 KiB, cached';
const goal = { ratio: 1 };

export const encrypted: Workload = {
  name: 'encrypted',
  title: 'producer-perf, then consumer-perf, 1 KiB records, 6 partitions, acks=all, with TLS',
  rows: ['P16'],
  sides: everySide,
  figures: [
    { row: 'P16', key: 'tlsProduce.mb', label: produced, unit: 'MB/s', better: 'more', goal },
    ...usageFigures({ row: 'P16', prefix: 'tlsProduce', what: produced }),
    { row: 'P16', key: 'tlsConsume.mb', label: consumed, unit: 'MB/s', better: 'more', goal },
    ...usageFigures({ row: 'P16', prefix: 'tlsConsume', what: consumed }),
  ],
  async run(context) {
    const cluster = await context.own({ nodes: 3, isEncrypted: true });
    const count = context.scaled(records, 20_000);
    await warmUp(cluster, { ...fullWarmUp, runRecords: count }, context.progress);
    const topic = await freshTopic(cluster, { name: 'p16', partitions: 6 });
    const load = { topic, records: count, recordBytes, properties: largeBatches };
    const writing = await context.measured(cluster, 'P16-produce', () => produce(cluster, load, context.progress));
    context.record('tlsProduce.mb', writing.result.mbPerSecond);
    recordUsage(context, 'tlsProduce', { usage: writing.usage, bytes: count * recordBytes });
    const reading = await context.measured(cluster, 'P16-consume', () => consume(cluster, load));
    context.record('tlsConsume.mb', reading.result.mbPerSecond);
    recordUsage(context, 'tlsConsume', { usage: reading.usage, bytes: reading.result.records * recordBytes });
  },
};
