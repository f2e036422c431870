/**
 * P17: single records spread over 1,000 topics. Every append is small, and every partition has separate files to fsync.
 */
import { produceSteadily } from '../tools/steady-producer.ts';
import { everySide, type Workload } from '../run/workload.ts';
import { newTopic, uniqueName } from './topics.ts';
import { mainThreadFigure, recordMainThread } from './usage-figures.ts';

const partitions = 1_000;
const recordBytes = 100;
const inFlight = 4_000;
const warmupSeconds = 5;
const seconds = 15;
const what = 'single records to 1,000 topics';

export const smallAppends: Workload = {
  name: 'small-appends',
  title: `100 B records to 1,000 topics, ${inFlight} in flight, linger 0, acks=all`,
  rows: ['P17'],
  sides: everySide,
  figures: [
    { row: 'P17', key: 'small.rate', label: what, unit: 'records/s', better: 'more', goal: { ratio: 1, value: 20_000 } },
    { row: 'P17', key: 'small.p99', label: `${what}: ack p99`, unit: 'ms', better: 'less', goal: { ratio: 1, value: 100 } },
    { row: 'P17', key: 'small.cpu', label: `${what}: brokers' CPU`, unit: 'µs/record', better: 'less' },
    mainThreadFigure('P17', 'small', what),
  ],
  async run(context) {
    const cluster = await context.own({ nodes: 3 });
    context.progress('creating 1,000 topics');
    const base = uniqueName('p17');
    const topics = Array.from({ length: partitions }, (_, i) => `${base}-${i}`);
    await cluster.createTopics(topics.map((name) => newTopic(cluster, { name, partitions: 1 })));
    await cluster.whenQuiet();
    context.progress(what);
    const load = { bootstrap: cluster.bootstrap, topics, recordBytes, inFlight, warmupSeconds, seconds };
    const { result, usage } = await context.measured(cluster, 'P17', () => produceSteadily(load));
    context.record('small.rate', result.recordsPerSecond);
    context.record('small.p99', result.p99Ms);
    context.record('small.cpu', (usage.cpuSeconds * 1e6) / result.records);
    recordMainThread(context, 'small', { usage, bytes: result.records * recordBytes });
  },
};
