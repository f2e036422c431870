/**
 * P23: maximum throughput of producer-perf with JSON records of about 1 KiB, uncompressed and with lz4 and zstd. All figures
 * count the bytes before compression.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { jsonEvents } from '../tools/json-events.ts';
import { produce } from '../tools/kafka-tools.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const codecs = ['none', 'lz4', 'zstd'] as const;
type Codec = (typeof codecs)[number];

const records = 1_000_000;
/** Far more than fit in a batch, so that a batch rarely holds the same record twice. */
const distinctRecords = 20_000;

function figuresOf(codec: Codec): MetricSpec[] {
  const [prefix, what] = [`json.${codec}`, `produce JSON, ${codec === 'none' ? 'uncompressed' : codec}`];
  return [
    { row: 'P23', key: `${prefix}.mb`, label: what, unit: 'MB/s', better: 'more', goal: { ratio: 1 } },
    ...usageFigures({ row: 'P23', prefix, what, cpuGoal: { ratio: 0.8 } }),
  ];
}

export const compressedJson: Workload = {
  name: 'compressed-json',
  title: 'producer-perf, JSON records of 1 KiB, linger 5 ms, batch 128 KiB, 6 partitions, acks=all',
  rows: ['P23'],
  sides: shippedSides,
  figures: codecs.flatMap(figuresOf),
  isOnWarmCluster: true,
  run: (context) => measureJson(context, codecs),
};

export async function measureJson(context: WorkloadContext, chosen: readonly Codec[]): Promise<void> {
  const cluster = await context.shared();
  const directory = await mkdtemp(join(tmpdir(), 'jackdaw-bench-'));
  try {
    const events = jsonEvents(distinctRecords).join('\n');
    const payloadFile = join(directory, 'events.ndjson');
    await writeFile(payloadFile, events);
    const count = context.scaled(records, 20_000);
    for (const codec of chosen) {
      const topic = await freshTopic(cluster, { name: `p23-${codec}`, partitions: 6 });
      const load = { topic, payloadFile, properties: [...largeBatches, `compression.type=${codec}`] };
      // The cluster's own warm-up uses no codec.
      await produce(cluster, { ...load, records: Math.floor(count / 4) }, context.progress);
      const { result, usage } = await context.measured(cluster, `P23-${codec}`, () =>
        produce(cluster, { ...load, records: count, warmupRecords: Math.floor(count / 5) }, context.progress),
      );
      context.record(`json.${codec}.mb`, result.mbPerSecond);
      recordUsage(context, `json.${codec}`, { usage, bytes: (count * events.length) / distinctRecords });
    }
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
