/**
 * P13: scalability. Runs P1's load with 1, 100 and 1,000 partitions, with logs of 1 and 100 segments, and with 1 and 1,000
 * connections that each send one request per second. A "step" is the throughput at the previous size divided by that at the
 * current size.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { IdleConnections } from '../tools/idle-connections.ts';
import { produce } from '../tools/kafka-tools.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic } from './topics.ts';

const recordBytes = 1024;
const records = 500_000;
const smallestSegmentBytes = 1 << 20;
/** One partition per broker, which pre-fills each node with 300 MB at 100 segments. */
const partitionsOfSegments = 3;
const worstStep = 1.3;

const axes = [
  { axis: 'partitions', sizes: [1, 100, 1_000] },
  { axis: 'segments', sizes: [1, 100] },
  { axis: 'connections', sizes: [1, 1_000] },
] as const;

export const growth: Workload = {
  name: 'growth',
  title: 'P1 with more and more partitions, segments, connections',
  rows: ['P13'],
  sides: shippedSides,
  figures: axes.flatMap(({ axis, sizes }) =>
    sizes.flatMap((size, i): MetricSpec[] => {
      const rate = { key: `growth.${axis}.${size}`, label: `${size} ${axis}: produce 1 KiB`, unit: 'MB/s' };
      const step = { key: `growth.${axis}.${size}.step`, label: `${size} ${axis}: step`, unit: '×' };
      const spec: MetricSpec = { row: 'P13', ...rate, better: 'more' };
      return i === 0 ? [spec] : [spec, { row: 'P13', ...step, better: 'less', goal: { value: worstStep } }];
    }),
  ),
  async run(context) {
    const cluster = await context.own({ nodes: 3 });
    await produce(cluster, await warmUp(context, cluster), context.progress);
    let before = 0;
    for (const { axis, sizes } of axes) {
      for (const size of sizes) {
        context.progress(`${size} ${axis}`);
        const mb = await growTo[axis](context, cluster, size);
        context.record(`growth.${axis}.${size}`, mb);
        if (size !== sizes[0]) context.record(`growth.${axis}.${size}.step`, before / mb);
        before = mb;
      }
    }
  },
};

const growTo = {
  async partitions(context: WorkloadContext, cluster: BenchCluster, partitions: number): Promise<number> {
    return await rateOf(context, cluster, await freshTopic(cluster, { name: 'p13', partitions }));
  },
  async segments(context: WorkloadContext, cluster: BenchCluster, segments: number): Promise<number> {
    const configs = { 'segment.bytes': String(smallestSegmentBytes) };
    const topic = await freshTopic(cluster, { name: 'p13', partitions: partitionsOfSegments, configs });
    const filling = Math.floor(((segments - 1) * partitionsOfSegments * smallestSegmentBytes) / recordBytes);
    const load = { topic, recordBytes, properties: largeBatches };
    if (filling > 0) await produce(cluster, { ...load, records: filling }, context.progress);
    return await rateOf(context, cluster, topic);
  },
  async connections(context: WorkloadContext, cluster: BenchCluster, count: number): Promise<number> {
    const open = new IdleConnections();
    const addresses = cluster.bootstrap.split(',').map((address) => address.split(':') as [string, string]);
    try {
      for (const [host, port] of addresses) {
        await open.open({ host, port: Number(port) }, Math.ceil(count / addresses.length));
      }
      open.startPeriodicRequests();
      return await rateOf(context, cluster, await freshTopic(cluster, { name: 'p13', partitions: 6 }));
    } finally {
      open.close();
    }
  },
};

async function warmUp(context: WorkloadContext, cluster: BenchCluster): Promise<Parameters<typeof produce>[1]> {
  const topic = await freshTopic(cluster, { name: 'p13-warm', partitions: 6 });
  return { topic, records: context.scaled(records, 20_000), recordBytes, properties: largeBatches };
}

async function rateOf(context: WorkloadContext, cluster: BenchCluster, topic: string): Promise<number> {
  const count = context.scaled(records, 20_000);
  const load = { topic, records: count, recordBytes, properties: largeBatches, warmupRecords: Math.floor(count / 5) };
  return (await produce(cluster, load, context.progress)).mbPerSecond;
}
