/**
 * Finds the saturation point. Produces P1's records at a rate that roughly doubles until the cluster cannot keep up, and
 * records the achieved throughput and acknowledgement latency at each step. The README's charts are drawn from this.
 */
import { produce } from '../tools/kafka-tools.ts';
import { everySide, type MetricSpec, type Workload } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic } from './topics.ts';

const recordBytes = 1024;
const bytesPerMb = 1 << 20;
const stepSeconds = 10;
const warmupSeconds = 2;
/** The sweep stops once the achieved throughput falls below this fraction of the offered load. */
const keepsUp = 0.85;

export const offeredMb = [1, 2, 5, 10, 20, 40, 80, 160, 320] as const;

export const loadSweep: Workload = {
  name: 'load-sweep',
  title: 'producer-perf, 1 KiB records, at a rate that doubles until it is not reached',
  rows: ['load'],
  sides: everySide,
  figures: offeredMb.flatMap((mb): MetricSpec[] => [
    { row: 'load', key: `load.${mb}.achieved`, label: `${mb} MB/s asked: reached`, unit: 'MB/s', better: 'neither' },
    { row: 'load', key: `load.${mb}.p50`, label: `${mb} MB/s asked: ack p50`, unit: 'ms', better: 'less' },
    { row: 'load', key: `load.${mb}.p99`, label: `${mb} MB/s asked: ack p99`, unit: 'ms', better: 'less' },
  ]),
  isOnWarmCluster: true,
  async run(context) {
    const cluster = await context.shared();
    const seconds = Math.max(3, Math.round(stepSeconds * Math.min(1, context.scale)));
    for (const mb of offeredMb) {
      const rate = (mb * bytesPerMb) / recordBytes;
      const topic = await freshTopic(cluster, { name: 'load', partitions: 6 });
      context.progress(`${mb} MB/s`);
      const warmupRecords = warmupSeconds * rate;
      const load = { topic, records: seconds * rate + warmupRecords, recordBytes, rate, warmupRecords, properties: largeBatches };
      const { result } = await context.measured(cluster, `load-${mb}`, () => produce(cluster, load, context.progress));
      context.record(`load.${mb}.achieved`, result.mbPerSecond);
      context.record(`load.${mb}.p50`, result.p50Ms);
      context.record(`load.${mb}.p99`, result.p99Ms);
      if (result.mbPerSecond < mb * keepsUp) break;
    }
  },
};
