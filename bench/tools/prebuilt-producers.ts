/**
 * A cheap client, which leaves the machine to the brokers. Its idempotent producers encode their batches once, and change only
 * the sequence number and the CRC before sending one again. They write to the client's connections directly, without copying.
 *
 * Like Kafka's producer under full load, each one keeps five requests in flight to every leader, with one batch for each of that
 * leader's partitions. Nothing is retried: an error or an unexpected offset fails the run.
 */
import { randomBytes } from 'node:crypto';
import { KafkaError, listOffsets, type Cluster, type Connection, type TopicMetadata } from '@jackdaw/client';
import { installNodeRsCrc32c } from '@jackdaw/codecs';
import { apis, batchHeaderBytes, encodeBatch, ErrorCode, errorName, patchCrc } from '@jackdaw/protocol';
import { BenchError } from '../run/bench-error.ts';

export interface PrebuiltLoad {
  /** An empty topic that nothing else writes to. */
  readonly topic: string;
  readonly recordBytes: number;
  readonly recordsPerBatch: number;
}

export interface PrebuiltSummary {
  readonly records: number;
  readonly recordsPerSecond: number;
  /** Counts the values only, in units of 2^20 bytes, as producer-perf does. */
  readonly mbPerSecond: number;
  /** The CPU time of the client. */
  readonly cpuSeconds: number;
}

/** One producer's connection to one leader. */
interface Link {
  readonly connection: Connection;
  /** The batches of each request that can be in flight. They are not changed until that request has its response. */
  readonly requests: readonly PartitionBatch[][];
  /** The same for all of the link's partitions, because every request has a batch for each. */
  nextSequence: number;
}

interface PartitionBatch {
  readonly index: number;
  readonly records: Buffer;
}

/** Kafka handles one request of a connection at a time, so a single producer would measure its latency, not its capacity. */
const producerCount = 4;
const requestsInFlight = 5;
const timeoutMs = 60_000;
/** The base sequence and the record count are the last two fields of a batch header. */
const baseSequencePosition = batchHeaderBytes - 8;
const fullBatchBytes = 128 * 1024;
/** The most that a record of these loads takes in addition to its value. */
const recordOverheadBytes = 10;

/** Returns the number of records that fill a batch of 128 KiB. */
export function recordsPerFullBatch(recordBytes: number): number {
  return Math.floor((fullBatchBytes - batchHeaderBytes) / (recordBytes + recordOverheadBytes));
}

export class PrebuiltProducers {
  readonly #cluster: Cluster;
  readonly #load: PrebuiltLoad;
  readonly #topic: TopicMetadata;
  readonly #links: Link[] = [];

  private constructor(cluster: Cluster, load: PrebuiltLoad, topic: TopicMetadata) {
    this.#cluster = cluster;
    this.#load = load;
    this.#topic = topic;
  }

  /** Connects the producers, passes them to `work`, and then checks the end offsets. */
  static async run<T>(cluster: Cluster, load: PrebuiltLoad, work: (producers: PrebuiltProducers) => Promise<T>): Promise<T> {
    if (!installNodeRsCrc32c()) throw new BenchError('@node-rs/crc32 has no binary for this platform, so no client is cheap');
    const topic = await cluster.retrying(() => cluster.topic(load.topic, { isFresh: true }), { what: `find ${load.topic}` });
    const producers = new PrebuiltProducers(cluster, load, topic);
    try {
      // The metadata can name a leader before that broker has opened the partition. ListOffsets retries until it has.
      await producers.#expectEndOffsets();
      for (let producer = 0; producer < producerCount; producer++) await producers.#addProducer(producer);
      const result = await work(producers);
      await producers.#expectEndOffsets();
      return result;
    } finally {
      for (let producer = 0; producer < producerCount; producer++) cluster.closeLane(laneOf(producer));
    }
  }

  /** Sends at least `count` records, in equal shares to all partitions, and waits until they are acknowledged. */
  async send(count: number): Promise<PrebuiltSummary> {
    const { recordBytes, recordsPerBatch } = this.#load;
    const recordsPerStep = producerCount * this.#topic.partitions.length * recordsPerBatch;
    const requestsPerLink = Math.ceil(count / recordsPerStep);
    const cpuBefore = process.cpuUsage();
    const beganMs = performance.now();
    await Promise.all(this.#links.map((link) => this.#sendOn(link, requestsPerLink)));
    const seconds = (performance.now() - beganMs) / 1000;
    const { user, system } = process.cpuUsage(cpuBefore);
    const records = requestsPerLink * recordsPerStep;
    return {
      records,
      recordsPerSecond: records / seconds,
      mbPerSecond: (records * recordBytes) / 2 ** 20 / seconds,
      cpuSeconds: (user + system) / 1e6,
    };
  }

  async #addProducer(producer: number): Promise<void> {
    const { recordBytes, recordsPerBatch } = this.#load;
    const identity = await initProducerId(this.#cluster);
    const timestamp = Date.now();
    const records = Array.from({ length: recordsPerBatch }, () => ({ key: null, value: randomBytes(recordBytes), timestamp }));
    const batch = encodeBatch({ records, ...identity });
    for (const [leaderId, partitions] of Map.groupBy(this.#topic.partitions, (partition) => partition.leaderId)) {
      const requests = Array.from({ length: requestsInFlight }, () =>
        partitions.map(({ partition }) => ({ index: partition, records: Buffer.from(batch) })),
      );
      const connection = await this.#cluster.connectionTo(leaderId, laneOf(producer));
      const link: Link = { connection, requests, nextSequence: 0 };
      this.#links.push(link);
      // The first acknowledgement shows that the followers are replicating, so that their start is not measured.
      await this.#sendOn(link, 1);
    }
  }

  async #sendOn(link: Link, requestCount: number): Promise<void> {
    const endSequence = link.nextSequence + requestCount * this.#load.recordsPerBatch;
    await Promise.all(
      link.requests.map(async (batches) => {
        while (link.nextSequence < endSequence) await this.#produce(link, batches);
      }),
    );
  }

  async #produce(link: Link, partitionData: PartitionBatch[]): Promise<void> {
    for (const { records } of partitionData) {
      records.writeInt32BE(link.nextSequence, baseSequencePosition);
      patchCrc(records, 0);
    }
    link.nextSequence += this.#load.recordsPerBatch;
    const { name, topicId } = this.#topic;
    const request = { acks: -1, timeoutMs, topicData: [{ name, topicId, partitionData }] };
    const { responses } = await link.connection.call(apis.produce, request, { timeoutMs });
    const results = responses[0]?.partitionResponses ?? [];
    if (results.length !== partitionData.length)
      throw new BenchError(`${name}: ${results.length} results for ${partitionData.length} batches`);
    for (const { index, errorCode } of results) {
      if (errorCode !== ErrorCode.NONE) throw new BenchError(`${name}-${index}: Produce failed with ${errorName(errorCode)}`);
    }
  }

  async #expectEndOffsets(): Promise<void> {
    const { name: topic, partitions } = this.#topic;
    const queries = partitions.map(({ partition }) => ({ topic, partition, at: 'latest' as const }));
    for (const { partition, offset } of await listOffsets(this.#cluster, queries)) {
      const links = this.#links.filter(({ requests }) => requests[0]?.some(({ index }) => index === partition));
      const sent = links.reduce((sum, { nextSequence }) => sum + nextSequence, 0);
      if (offset !== sent) throw new BenchError(`${topic}-${partition} ends at offset ${offset}, but ${sent} records were sent`);
    }
  }
}

function laneOf(producer: number): string {
  return `prebuilt-${producer}`;
}

function initProducerId(cluster: Cluster): Promise<{ producerId: number; producerEpoch: number }> {
  return cluster.retrying(
    async () => {
      const request = { transactionalId: null, transactionTimeoutMs: timeoutMs };
      const { errorCode, producerId, producerEpoch } = await cluster.callAny(apis.initProducerId, request);
      if (errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode);
      return { producerId, producerEpoch };
    },
    { what: 'get a producer id' },
  );
}
