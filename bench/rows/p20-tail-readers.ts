/**
 * P20: ten consumer groups tail a topic that is written at a steady rate, which is the typical consumer workload. The cost of
 * reading is the brokers' CPU time with the consumers minus that without them.
 */
import { fileURLToPath } from 'node:url';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { BenchError } from '../run/bench-error.ts';
import { bytesPerGb, shippedSides, type Workload, type WorkloadContext } from '../run/workload.ts';
import { runTool } from '../tools/java-tool.ts';
import { freshTopic } from './topics.ts';
import { mainThreadFigure, recordMainThread } from './usage-figures.ts';

const program = fileURLToPath(new URL('../../../bench/tools/TailReaders.java', import.meta.url));
const groups = 10;
const recordsPerSecond = 10_000;
const what = 'ten groups follow 10 MB/s';

export const tailReaders: Workload = {
  name: 'tail-readers',
  title: `${groups} groups read the newest records of a topic that gets 10 MB/s of 1 KiB records, 6 partitions`,
  rows: ['P20'],
  sides: shippedSides,
  figures: [
    { row: 'P20', key: 'tail.mb', label: `${what}: read by all`, unit: 'MB/s', better: 'neither' },
    { row: 'P20', key: 'tail.p99', label: `${what}: end to end, p99`, unit: 'ms', better: 'less', goal: { ratio: 1 } },
    {
      row: 'P20',
      key: 'tail.cpu',
      label: `${what}: brokers' CPU for reading`,
      unit: 's/GB',
      better: 'less',
      goal: { ratio: 0.6 },
    },
    { row: 'P20', key: 'tail.cores', label: `${what}: brokers' CPU in all`, unit: 'cores', better: 'less' },
    mainThreadFigure('P20', 'tail', what),
  ],
  isOnWarmCluster: true,
  async run(context) {
    const cluster = await context.shared();
    const alone = await follow(context, cluster, 0);
    const { bytes, seconds, p99Ms, cpuSeconds } = await follow(context, cluster, groups);
    context.record('tail.mb', bytes / 2 ** 20 / seconds);
    context.record('tail.p99', p99Ms);
    context.record('tail.cpu', (cpuSeconds - alone.cpuSeconds) / (bytes / bytesPerGb));
    context.record('tail.cores', cpuSeconds / seconds);
  },
};

async function follow(
  context: WorkloadContext,
  cluster: BenchCluster,
  consumers: number,
): Promise<{ bytes: number; seconds: number; p99Ms: number; cpuSeconds: number }> {
  context.progress(`${consumers} readers`);
  const topic = await freshTopic(cluster, { name: 'p20', partitions: 6 });
  const args = [cluster.bootstrap, topic, consumers, recordsPerSecond, context.scaled(40, 10)].map(String);
  const { result, usage } = await context.measured(cluster, `P20-${consumers}`, () =>
    runTool({ className: program, args, timeoutMs: 300_000 }),
  );
  const [bytes = NaN, seconds = NaN, p99Ms = NaN] = (result.trim().split('\n').at(-1) ?? '').split(' ').map(Number);
  if (Number.isNaN(bytes + seconds + p99Ms)) throw new BenchError(`the readers printed no figures: ${result}`);
  if (consumers > 0) recordMainThread(context, 'tail', { usage, bytes });
  return { bytes, seconds, p99Ms, cpuSeconds: usage.cpuSeconds };
}
