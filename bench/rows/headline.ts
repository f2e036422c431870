/**
 * The workloads of `npm run bench -- headline`: the parts of the rows that the manual shows, sized so that three rounds against
 * Kafka take about 40 minutes on two cores.
 */
import { shippedSides, type MetricSpec, type Workload } from '../run/workload.ts';
import { measureProduce1Kib, produce1Kib } from './p01-p02-produce-1kib.ts';
import { measureProduce100B, minSmallRecords, produce100B } from './p03-produce-100b.ts';
import { singleRecords } from './p04-single-records.ts';
import { consume1Kib, consumeAll } from './p05-consume.ts';
import { endToEndRecords, latency, measureEndToEnd } from './p06-latency.ts';
import { startUp } from './p08-start.ts';
import { measureSteadyCommits, transactions } from './p15-transactions.ts';
import { compressedJson, measureJson } from './p23-compressed.ts';
import { cheapClient } from './p24-cheap-client.ts';
import { freshTopic } from './topics.ts';

/** The scale of the workloads that write little, which keeps the memory that is touched before them small. */
const lightScale = 0.125;

const produceAndConsume: Workload = {
  name: 'produce-and-consume',
  title: `${produce1Kib.title}; then consumer-perf reads the topic`,
  rows: [...produce1Kib.rows, ...consume1Kib.rows],
  sides: shippedSides,
  figures: [...produce1Kib.figures, ...consume1Kib.figures],
  isOnWarmCluster: true,
  async run(context) {
    const topic = await measureProduce1Kib(context);
    await consumeAll(context, await context.shared(), { prefix: 'consume', topic, times: 1 });
  },
};

const smallRecords: Workload = {
  ...produce100B,
  scale: lightScale,
  run: (context) => measureProduce100B(context, context.scaled(minSmallRecords / lightScale)),
};

const lz4: Workload = {
  ...compressedJson,
  figures: figuresOf([compressedJson], 'json.lz4.'),
  scale: 0.3,
  run: (context) => measureJson(context, ['lz4']),
};

const endToEnd: Workload = {
  ...latency,
  title: 'e2e-latency of 100 B records',
  figures: figuresOf([latency], 'e2e.'),
  scale: lightScale,
  run: (context) => measureEndToEnd(context, context.scaled(endToEndRecords / lightScale)),
};

const steadyCommits: Workload = {
  name: 'steady-commits',
  title: '1,000 records/s in transactions, with a commit every 100 ms',
  rows: ['P15'],
  sides: shippedSides,
  figures: figuresOf(transactions, 'transactions.100.steady.'),
  isOnWarmCluster: true,
  scale: lightScale,
  async run(context) {
    const topic = await freshTopic(await context.shared(), { name: 'p15', partitions: 6 });
    await measureSteadyCommits(context, { topic, commitEveryMs: 100, seconds: 10, warmupSeconds: 5 });
  },
};

const startThree: Workload = {
  name: 'start-three',
  title: 'three brokers start from nothing',
  rows: ['P8'],
  sides: shippedSides,
  figures: startUp.figures.filter(({ key }) => key === 'start.3'),
  scale: lightScale,
  async run(context) {
    const cluster = await context.own({ nodes: 3, hasProbe: false });
    context.record('start.3', cluster.startMs / 1000);
  },
};

/** The latency workloads come last among the warm ones, when the single records have warmed up the same code. */
export const headlineWorks: readonly Workload[] = [
  produceAndConsume,
  smallRecords,
  lz4,
  ...cheapClient.map((work) => ({ ...work, scale: 0.25 })),
  { ...singleRecords, scale: lightScale },
  steadyCommits,
  endToEnd,
  startThree,
];

function figuresOf(works: readonly Workload[], keyPrefix: string): MetricSpec[] {
  return works.flatMap(({ figures }) => figures).filter(({ key }) => key.startsWith(keyPrefix));
}
