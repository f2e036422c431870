/**
 * P27: what thousands of quiet partitions cost a few busy ones, and how long a broker with that many takes to fail over, stop and
 * start. Topics have ten partitions, each with two records. A probe writes 50 records/s with acks=all to 30 of the partitions.
 *
 * The ratio goals apply to 10,000 partitions, with release 0.7.0 as the peer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, describeQuorum, Producer, type PartitionMetadata } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { whyNoLibraries } from '../../test/faults/preload/compile.ts';
import type { BenchCluster, ClusterShape } from '../cluster/bench-cluster.ts';
import type { BrokerProcess } from '../cluster/broker-process.ts';
import { volumes } from '../cluster/network-volume.ts';
import { memoryMb } from '../measure/proc.ts';
import { BenchError } from '../run/bench-error.ts';
import type { MetricSpec, Workload, WorkloadContext } from '../run/workload.ts';
import { producePaced, type PacedResult } from '../tools/paced-producer.ts';
import { withPatternGroup } from '../tools/pattern-group.ts';
import { newTopic } from './topics.ts';

export const defaultSizes: readonly number[] = [1_000, 10_000];
export const partitionsPerTopic = 10;
const probedPartitions = 30;
const goalSize = 10_000;
const topicPrefix = 'p27-';
const timeoutMs = 1_200_000;
/** The default limit on replicas follows the broker's memory, and admits 20,000 with this much. */
const settings = [`jackdaw.memory.bytes=${2 ** 31}`];

type Figure = readonly [key: string, label: string, unit: string, goalRatio?: number];

interface Part {
  readonly name: string;
  readonly title: string;
  readonly shape: ClusterShape;
  readonly figures: readonly Figure[];
  readonly measure: (run: LargeCluster) => Promise<void>;
}

const parts: readonly Part[] = [
  {
    name: 'large-cluster',
    title: 'three brokers with many quiet partitions: a kill, a clean stop, restarts, and a start of all',
    shape: { nodes: 3 },
    figures: [
      ['create', 'created, until every partition has been written twice', 's'],
      ['pause', 'a broker is killed: longest pause of writes', 's'],
      ['failover', 'all partitions have leaders again', 's', 1 / 2],
      ['recover', 'restart after the kill, until in all ISRs', 's', 1 / 2],
      ['stop', 'a clean stop', 's', 1 / 3],
      ['restart', 'restart after the stop, until in all ISRs', 's', 1 / 2],
      ['start', 'start of all brokers, until all partitions have leaders', 's', 1 / 2],
      ['memory', 'memory of a broker', 'MB'],
    ],
    measure: measureOutages,
  },
  {
    name: 'large-cluster-small-volume',
    title: `the clean stop of one of these brokers, on volumes with ${volumes.small.syncsPerSecond} fsyncs per second`,
    shape: { nodes: 3, volume: volumes.small },
    figures: [
      ['stop', 'small volume: a clean stop just after the first writes', 's', 1 / 3],
      ['quietStop', 'small volume: a clean stop after a restart', 's', 1 / 3],
    ],
    measure: measureStops,
  },
  {
    name: 'wide-group',
    title: 'one broker, whose partitions are all read by a librdkafka group of two members',
    shape: { nodes: 1 },
    figures: [
      ['p50', 'beside a group that reads every partition: write p50', 'ms'],
      ['p99', 'beside a group that reads every partition: write p99', 'ms', 1 / 3],
    ],
    measure: measureWideGroup,
  },
];

/** Returns the row's workloads for these numbers of partitions. */
export function largeClusters(sizes: readonly number[]): Workload[] {
  return parts.map(({ name, title, shape, figures, measure }) => ({
    name,
    title,
    rows: ['P27'],
    sides: ['jackdaw'],
    ...(shape.volume !== undefined && { whyNot: whyNoLibraries }),
    figures: sizes.flatMap((size) =>
      figures.map(([key, label, unit, ratio]): MetricSpec => ({
        row: 'P27',
        key: `${name}.${size}.${key}`,
        label: `${size.toLocaleString('en-US')} partitions: ${label}`,
        unit,
        better: 'less',
        ...(ratio !== undefined && size === goalSize && { goal: { ratio } }),
      })),
    ),
    async run(context) {
      for (const size of sizes) {
        const cluster = await context.own({ ...shape, settings, hasProbe: false });
        await measure(new LargeCluster(context, cluster, size, name));
      }
    },
  }));
}

async function measureOutages(run: LargeCluster): Promise<void> {
  const { cluster } = run;
  await run.timed('create', () => run.fill());
  const victim = await run.brokerWithoutController();
  await cluster.whenQuiet();
  run.record('memory', memoryMb(victim.pid).resident);
  const { maxMs } = await run.probed(async () => {
    await run.timed('failover', async () => {
      await victim.stop('SIGKILL');
      await run.whenAll('led by other brokers', ({ leaderId }) => leaderId >= 0 && leaderId !== victim.nodeId, 200);
    });
    await run.whenAll('without the killed broker', ({ isr }) => !isr.includes(victim.nodeId));
    await sleep(1_000);
  });
  run.record('pause', maxMs / 1_000);
  await run.timed('recover', () => run.restart(victim));
  await run.whenLeadersAreBack();
  await run.timed('stop', () => victim.stop('SIGTERM'));
  await run.timed('restart', () => run.restart(victim));
  await run.whenLeadersAreBack();
  await Promise.all(cluster.brokers.map((broker) => broker.stop('SIGTERM')));
  await run.timed('start', async () => {
    for (const broker of cluster.brokers) broker.start();
    await run.whenAll('led', ({ leaderId }) => leaderId >= 0);
    // The first responses may still name the leaders from before the stop.
    await run.writeTo(run.probedTopics, 1);
    await run.whenAll('led', ({ leaderId }) => leaderId >= 0);
  });
}

async function measureStops(run: LargeCluster): Promise<void> {
  await run.fill();
  const victim = await run.brokerWithoutController();
  await run.timed('stop', () => victim.stop('SIGTERM'));
  await run.restart(victim);
  await run.whenLeadersAreBack();
  await run.timed('quietStop', () => victim.stop('SIGTERM'));
}

async function measureWideGroup(run: LargeCluster): Promise<void> {
  await run.fill();
  await run.cluster.whenQuiet();
  const group = { bootstrap: run.cluster.bootstrap, pattern: `^${topicPrefix}`, partitions: run.size };
  const { p50Ms, p99Ms } = await withPatternGroup(group, () => run.probed(() => sleep(run.context.scaled(30, 5) * 1_000)));
  run.record('p50', p50Ms);
  run.record('p99', p99Ms);
}

/** One cluster of the row, with its topics. */
class LargeCluster {
  readonly context: WorkloadContext;
  readonly cluster: BenchCluster;
  readonly size: number;
  /** They are spread over the order of creation. */
  readonly probedTopics: readonly string[];
  readonly #name: string;
  readonly #topics: readonly string[];

  constructor(context: WorkloadContext, cluster: BenchCluster, size: number, name: string) {
    this.context = context;
    this.cluster = cluster;
    this.size = size;
    this.#name = name;
    const count = size / partitionsPerTopic;
    this.#topics = Array.from({ length: count }, (_, index) => topicPrefix + index);
    this.probedTopics = Array.from(
      { length: probedPartitions },
      (_, at) => topicPrefix + Math.floor((at * count) / probedPartitions),
    );
  }

  record(key: string, value: number): void {
    this.context.record(`${this.#name}.${this.size}.${key}`, value);
  }

  async timed(key: string, work: () => Promise<unknown>): Promise<void> {
    this.context.progress(`${this.size} partitions: ${key}`);
    const beganMs = performance.now();
    await work();
    this.record(key, (performance.now() - beganMs) / 1_000);
  }

  /** Creates the topics, and writes to every partition twice, because only a log's second write uses the journal. */
  async fill(): Promise<void> {
    const { cluster } = this;
    const configs = { 'min.insync.replicas': String(Math.min(2, cluster.brokers.length)) };
    await cluster.createTopics(this.#topics.map((name) => newTopic(cluster, { name, partitions: partitionsPerTopic, configs })));
    for (let writes = 0; writes < 2; writes++) await this.writeTo(this.#topics, partitionsPerTopic);
    await this.whenAll('in sync', isInSync);
  }

  /** Writes one record to each of the topics' first `partitions` partitions, for at most 500 partitions at a time. */
  async writeTo(topics: readonly string[], partitions: number): Promise<void> {
    const topicsAtOnce = 50;
    for (let start = 0; start < topics.length; start += topicsAtOnce) {
      const some = topics.slice(start, start + topicsAtOnce);
      const write = async (client: Cluster): Promise<true> => {
        await client.fetchMetadata(some);
        const producer = new Producer(client, { acks: -1 });
        const sendAll = (topic: string): Promise<unknown>[] =>
          Array.from({ length: partitions }, (_, partition) => producer.send({ topic, partition, value: 'x'.repeat(100) }));
        try {
          await Promise.all(some.flatMap(sendAll));
        } finally {
          await producer.close();
        }
        return true;
      };
      await retryUntil('writes are acknowledged', () => this.#withClient(write), { timeoutMs });
    }
  }

  /** Runs `work` beside the probe, which starts a few seconds earlier. */
  async probed(work: () => Promise<unknown>): Promise<PacedResult> {
    const warmupSeconds = 4;
    const ending = new AbortController();
    const load = { bootstrap: this.cluster.bootstrap, topics: this.probedTopics, recordBytes: 100, recordsPerSecond: 50 };
    const [result] = await Promise.all([
      producePaced({ ...load, warmupSeconds, seconds: timeoutMs / 1_000, signal: ending.signal }),
      sleep((warmupSeconds + 1) * 1_000)
        .then(work)
        .finally(() => ending.abort()),
    ]);
    if (result.failures > 0) throw new BenchError(`${result.failures} writes of the probe failed`);
    return result;
  }

  async brokerWithoutController(): Promise<BrokerProcess> {
    const { leaderId } = await this.#withClient(describeQuorum);
    return this.cluster.broker(leaderId === 3 ? 2 : 3);
  }

  async restart(broker: BrokerProcess): Promise<void> {
    broker.start();
    await this.whenAll('in sync', isInSync);
  }

  async whenLeadersAreBack(): Promise<void> {
    await this.whenAll('led by their preferred replicas', (one) => isInSync(one) && one.leaderId === one.replicas[0]);
    await this.cluster.whenQuiet();
  }

  /** Polls until every partition matches. Each poll costs a broker tens of milliseconds, which a short interval would add up. */
  async whenAll(what: string, matches: (partition: PartitionMetadata) => boolean, intervalMs = 500): Promise<void> {
    const check = async (client: Cluster): Promise<boolean> => {
      const found = (await client.fetchMetadata(this.#topics)).topics.flatMap(({ partitions }) => partitions);
      return found.length === this.size && found.every(matches);
    };
    const poll = (): Promise<boolean> => {
      for (const broker of this.cluster.brokers) broker.expectAlive();
      return this.#withClient(check);
    };
    await retryUntil(`all partitions are ${what}`, poll, { timeoutMs, intervalMs });
  }

  /** Uses a new client, so that no backoff from an earlier outage adds to a measured time. */
  async #withClient<T>(use: (client: Cluster) => Promise<T>): Promise<T> {
    const running = this.cluster.bootstrap.split(',').filter((_, index) => this.cluster.brokers[index]?.isRunning === true);
    const client = await Cluster.connect({ bootstrapServers: running.join(',') });
    try {
      return await use(client);
    } finally {
      await client.close();
    }
  }
}

function isInSync({ leaderId, isr, replicas }: PartitionMetadata): boolean {
  return leaderId >= 0 && isr.length === replicas.length;
}
