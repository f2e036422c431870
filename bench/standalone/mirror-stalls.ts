/**
 * Measures how long a mirror with many partitions blocks a broker's event loop in three phases: topic creation, replication and
 * promotion. One broker leads all partitions and replicates from another Jackdaw cluster.
 *
 *   node dist/bench/standalone/mirror-stalls.js [--topics 10000] [--partitions 1] [--limit-ms 20] [--profile directory]
 *
 * Reports the same metrics as bench/stalls/main.ts. Exits with code 1 if an event-loop turn exceeded the limit.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { alterConfigs, describeMirrors, Producer, type Cluster, type MirroredPartition } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import { jackdawPageCache } from '../cluster/jackdaw.ts';
import { beginProbe, endProbe } from '../measure/probe-link.ts';
import { BenchError } from '../run/bench-error.ts';
import { pause } from '../stalls/operations.ts';

const { values } = parseArgs({
  options: {
    topics: { type: 'string', default: '10000' },
    partitions: { type: 'string', default: '1' },
    'limit-ms': { type: 'string', default: '20' },
    profile: { type: 'string' },
  },
});
const topics = Array.from({ length: Number(values.topics) }, (_, i) => `orders-${i}`);
const partitions = Number(values.partitions);
const isProfiled = values.profile !== undefined;
const side = { ...jackdawPageCache, startTimeoutMs: 900_000 };
/** Long enough for the mirror to sync its topic list and configs twice. */
const copyingMs = 22_000;

async function writeToEach(cluster: Cluster): Promise<void> {
  const producer = new Producer(cluster, { idempotent: false, deliveryTimeoutMs: side.startTimeoutMs });
  const records = topics.flatMap((topic) => Array.from({ length: partitions }, (_, partition) => ({ topic, partition })));
  await Promise.all(records.map((record) => producer.send({ ...record, value: 'an order' })));
  await producer.close();
}

async function untilMirrored(cluster: Cluster, isDone: (copies: readonly MirroredPartition[]) => boolean): Promise<void> {
  const check = async (): Promise<boolean> => {
    const topics = (await describeMirrors(cluster)).flatMap((mirror) => mirror.topics);
    return isDone(topics.flatMap(({ partitions }) => partitions));
  };
  await until('the mirror is done', check, { timeoutMs: side.startTimeoutMs, intervalMs: 2_000 });
}

function whenCopied(cluster: Cluster, records: number): Promise<void> {
  return untilMirrored(
    cluster,
    (copies) => copies.filter((one) => one.logEndOffset === records).length === topics.length * partitions,
  );
}

async function set(
  cluster: Cluster,
  resource: Parameters<typeof alterConfigs>[1],
  settings: Record<string, string>,
): Promise<void> {
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  const { error } = await alterConfigs(cluster, resource, changes);
  if (error !== undefined) throw error;
}

const [source, target] = await Promise.all([
  BenchCluster.start(side, { nodes: 1, hasProbe: false }),
  BenchCluster.start(side, { nodes: 1, isProfiled }),
]);
const [from, to] = [await source.admin(), await target.admin()];
const topicsAtOnce = Math.ceil(500 / partitions);
for (let start = 0; start < topics.length; start += topicsAtOnce) {
  const some = topics.slice(start, start + topicsAtOnce);
  await source.createTopics(some.map((name) => ({ name, partitions, replicationFactor: 1 })));
}
await writeToEach(from);
const phases = {
  beginning: async () => {
    await set(to, { type: 'mirror', name: 'old' }, { 'bootstrap.servers': source.bootstrap, topics: '*' });
    await whenCopied(to, 1);
  },
  copying: async () => {
    await Promise.all([writeToEach(from), pause(copyingMs)]);
    await whenCopied(to, 2);
  },
  promotion: async () => {
    await Promise.all(topics.map((name) => set(to, { type: 'topic', name }, { 'mirror.topic.state': 'finishing' })));
    await untilMirrored(to, (copies) => copies.length === 0);
  },
};
if (values.profile !== undefined) mkdirSync(values.profile, { recursive: true });
const broker = target.broker(1).probed;
if (broker === undefined) throw new BenchError('the broker has no probe');
console.log('| phase | seconds | longest turn, ms of CPU | longest collection, ms |\n|---|---:|---:|---:|');
for (const [name, run] of Object.entries(phases)) {
  const beganMs = performance.now();
  await beginProbe(broker, { isProfiled, everyMs: 2 });
  await run();
  const { turns } = await endProbe(broker, join(values.profile ?? '', name));
  const metrics = [(performance.now() - beganMs) / 1_000, turns.longestMs, turns.longestGarbageMs];
  console.log(`| ${name} | ${metrics.map((metric) => metric.toFixed(1)).join(' | ')} |`);
  if (turns.longestMs > Number(values['limit-ms'])) process.exitCode = 1;
}
await Promise.all([source.close(), target.close()]);
