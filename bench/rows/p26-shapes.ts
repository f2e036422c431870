/**
 * P26: steady workloads in the shapes that applications have, from Java clients. Most use one broker, because three JVMs can
 * saturate a small machine at a few hundred records per second, and a Kafka that is short of CPU is not a fair peer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { whyNoLibraries } from '../../test/faults/preload/compile.ts';
import { volumes } from '../cluster/network-volume.ts';
import { runFsyncLoop } from '../measure/fsync-loop.ts';
import type { WarmCluster, Workload } from '../run/workload.ts';
import type { Shape } from '../tools/shaped-load.ts';
import { fsyncLoopSpecs, lightScale, shapedWorkload, shapeFigure, shortJoinDelay, warmUpWithClients } from './shaped-workload.ts';

const oneBroker: WarmCluster = { shape: { nodes: 1, settings: [shortJoinDelay] }, warmUp: warmUpWithClients };
const threeBrokers: WarmCluster = { shape: { nodes: 3, settings: [shortJoinDelay] }, warmUp: warmUpWithClients };

/** In a shorter measurement, a single stall of 100 ms sets the p99, and full collections are too rare to count. */
const duration = { warmupSeconds: 10, seconds: 60 } satisfies Shape;
const largeBatches = { 'batch.size': '131072' };
const quietReader = { partitions: 5, groups: 2, rate: 200, recordBytes: 200, producerConfigs: { 'linger.ms': '0' } };
export const plainShape: Shape = { rate: 3_000, producers: 2 };
const services: Shape = { topics: 30, partitions: 6, producers: 10, rate: 300, recordBytes: 400, commit: 'sync' };
const transactional: Shape = { partitions: 48, producers: 8, transactionMs: 100 };

type NamedShape = readonly [name: string, title: string, shape: Shape];

const onOneBroker: readonly NamedShape[] = [
  ['plain', 'two producers and a group, 3,000 records/s', plainShape],
  ['services', '30 topics whose groups commit after every poll, 300 records/s', services],
  ['fan-out', '15 groups, 2,000 records/s', { rate: 2_000, groups: 15 }],
  ['many-clients', '50 producers and 50 consumers on 288 partitions', { partitions: 288, producers: 50, members: 50 }],
  ['narrow-reader', 'two groups read one topic, 200 records/s', quietReader],
  [
    'wide-reader',
    'the same, but the groups also subscribe to 995 quiet partitions',
    { ...quietReader, topics: 200, writtenTopics: 1, isWide: true },
  ],
  ['transactional', 'eight producers commit a transaction every 100 ms', transactional],
  ['large', '20 records/s of 900 KB', { partitions: 6, recordBytes: 900_000, rate: 20, keys: 0 }],
  [
    'backlog',
    'a group catches up while the topic receives 8 MB/s',
    { rate: 8_000, keys: 0, groups: 2, backlogSeconds: 20, warmupSeconds: 30, producerConfigs: largeBatches },
  ],
  [
    'changelog',
    'a compacted topic receives 25,000 records/s',
    {
      partitions: 6,
      rate: 25_000,
      recordBytes: 200,
      keys: 100_000,
      groups: 0,
      // The cleaner looks for work every 15 s, so the measurement covers several of its cycles.
      warmupSeconds: 20,
      seconds: 100,
      topicConfigs: { 'cleanup.policy': 'compact', 'segment.bytes': '4194304' },
      producerConfigs: { ...largeBatches, 'linger.ms': '50', 'compression.type': 'lz4' },
    },
  ],
  ...[1, 16, 100].map(
    (partitions) =>
      [`partitions-${partitions}`, `10 MB/s into ${partitions} partitions`, { partitions, rate: 10_000, keys: 0 }] as const,
  ),
  ['fast', '50 MB/s into 16 partitions', { partitions: 16, rate: 50_000, keys: 0, producerConfigs: largeBatches }],
];

/** These rates are lower, so that three Kafka brokers leave a two-core machine some spare CPU. */
const onThreeBrokers: readonly NamedShape[] = [
  ['plain-replicated', 'three replicas, two producers and a group, 200 records/s', { ...plainShape, rate: 200 }],
  [
    'services-replicated',
    'three replicas, 30 topics whose groups commit after every poll, 50 records/s',
    { ...services, rate: 50 },
  ],
  [
    'transactional-replicated',
    'three replicas, two producers commit a transaction every 100 ms',
    { ...transactional, producers: 2, rate: 100 },
  ],
  ['partitions-16-replicated', 'three replicas, 3 MB/s into 16 partitions', { partitions: 16, rate: 3_000, keys: 0 }],
];

const bareDisk: Workload = {
  name: 'bare-disk',
  title: 'the bare fsync loop alone, while the brokers are idle',
  rows: ['P26'],
  sides: ['jackdaw'],
  figures: fsyncLoopSpecs.map((figure) => shapeFigure('bare-disk', figure)),
  isOnWarmCluster: true,
  warmCluster: oneBroker,
  scale: lightScale,
  async run(context) {
    const figures = await runFsyncLoop(sleep(1_000 * context.scaled(duration.seconds / lightScale)));
    for (const [key, value] of Object.entries(figures)) context.record(`shape.bare-disk.${key}`, value);
  },
};

const asyncCommits = shapedWorkload({
  name: 'async-commits',
  title: 'a consumer that commits asynchronously after every poll, on three brokers with small volumes',
  shape: { ...duration, rate: 300, commit: 'async', producerConfigs: { 'linger.ms': '1' } },
  warmCluster: { shape: { nodes: 3, volume: volumes.small, settings: [shortJoinDelay] }, warmUp: warmUpWithClients },
});

export const shapes: readonly Workload[] = [
  ...workloadsOf(onOneBroker, oneBroker),
  bareDisk,
  ...workloadsOf(onThreeBrokers, threeBrokers),
  { ...asyncCommits, whyNot: whyNoLibraries },
];

function workloadsOf(named: readonly NamedShape[], warmCluster: WarmCluster): Workload[] {
  return named.map(([name, title, shape]) => shapedWorkload({ name, title, shape: { ...duration, ...shape }, warmCluster }));
}
