/**
 * The producer: accumulates records into per-partition batches and passes them to the sender.
 *
 * `send` returns a promise that resolves when the record is acknowledged. Records for one partition keep the order of the
 * `send` calls. Once `bufferBytes` are buffered, `send` waits for space.
 */
import { asError } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import { KafkaError } from './errors.ts';
import { keyPartitioners, type PartitionerName } from './key-partitioners.ts';
import type { TopicMetadata } from './metadata.ts';
import { MissingTopics } from './missing-topics.ts';
import type { ClientPlatform } from './platform.ts';
import { PartitionQueue, ProducerBatch, toPending, type PendingRecord, type ProducerIdentity } from './producer-batch.ts';
import type { ProducerOptions } from './producer-options.ts';
import { ProducerSender, type ResolvedProducerOptions } from './producer-sender.ts';
import type { Delivery, DeliveryListener, ProducerRecord } from './records.ts';
import { availablePartitions, StickyPartitioner } from './sticky-partitioner.ts';
import type { TransactionLink } from './transaction-link.ts';

export class Producer {
  readonly #cluster: Cluster;
  readonly #platform: ClientPlatform;
  readonly #options: ResolvedProducerOptions;
  readonly #sender: ProducerSender;
  readonly #queues = new Map<string, PartitionQueue>();
  /** The same queues by topic and partition number, so that finding one builds no key. */
  readonly #queuesByTopic = new Map<string, PartitionQueue[]>();
  readonly #partitioner: StickyPartitioner;
  readonly #keyPartitioner: (typeof keyPartitioners)[PartitionerName];
  readonly #missingTopics: MissingTopics;
  readonly #batchSizeBytesOf: (topic: string) => number;
  /** With `roundRobin`, the number of records that each topic has been sent. */
  readonly #roundRobinCounts: Map<string, number> | undefined;
  /**
   * For each topic, the last send that is waiting for metadata or buffer space. Later sends queue behind it to keep their
   * order.
   */
  readonly #waiting = new Map<string, Promise<unknown>>();
  readonly #roomWaiters: (() => void)[] = [];
  #bufferedBytes = 0;
  #isClosed = false;

  /** `transaction` is given by {@link TransactionalProducer}. */
  constructor(cluster: Cluster, options: ProducerOptions = {}, transaction?: TransactionLink) {
    this.#cluster = cluster;
    this.#platform = cluster.options.platform;
    this.#options = resolveProducerOptions(options);
    this.#partitioner = new StickyPartitioner(this.#options.batchSizeBytes, this.#platform.random);
    this.#keyPartitioner = keyPartitioners[options.partitioner ?? 'java'];
    this.#missingTopics = new MissingTopics(this.#platform.clock, options.onTopicDeleted);
    this.#batchSizeBytesOf = options.batchSizeBytesOf ?? (() => this.#options.batchSizeBytes);
    this.#roundRobinCounts = options.roundRobin === true ? new Map() : undefined;
    if (this.#options.compression !== 'none' && cluster.options.codecs === undefined) {
      throw new RangeError(`compression ${this.#options.compression} requires the client's codecs option`);
    }
    this.#sender = new ProducerSender({
      cluster,
      options: this.#options,
      queues: this.#queues,
      missingTopics: this.#missingTopics,
      onReleased: (bytes) => this.#release(bytes),
      ...(transaction === undefined ? {} : { transaction }),
    });
  }

  /** Settles when the record is acknowledged. Rejects with KafkaError, TimeoutError or ConnectionError. */
  send(record: ProducerRecord): Promise<Delivery> {
    return new Promise((resolve, reject) => this.dispatch(record, { resolve, reject }));
  }

  /** Like `send`, but reports to a listener. For a stream of small records, a promise each would cost more than the rest. */
  dispatch(record: ProducerRecord, listener: DeliveryListener): void {
    if (this.#isClosed) return listener.reject(new RangeError('the producer is closed'));
    const topic = this.#cluster.cachedTopic(record.topic);
    if (topic !== undefined && !this.#waiting.has(record.topic) && this.#bufferedBytes < this.#options.bufferBytes)
      this.#append(record, topic, listener);
    else this.#appendLater(record, listener);
  }

  /** Resolves when every record sent so far has been acknowledged or has failed. */
  async flush(): Promise<void> {
    await Promise.allSettled(this.#waiting.values());
    for (const queue of this.#queues.values()) queue.closeOpen();
    await this.#sender.idle();
  }

  /** Starts a new transaction with this producer id and epoch. No batch may be queued or in flight. */
  beginTransaction(identity: ProducerIdentity): void {
    this.#sender.beginTransaction(identity);
  }

  /** Rejects further sends, flushes, and closes the connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.flush();
    this.#sender.stop();
    this.#cluster.closeLane(this.#sender.lane);
  }

  /** Stops sending at once. The promises of records that are still queued never settle. */
  abandon(): void {
    this.#isClosed = true;
    this.#sender.stop();
  }

  #append(record: ProducerRecord, topic: TopicMetadata, listener: DeliveryListener): void {
    const { maxRecordSizeBytes } = this.#options;
    const pending = toPending(record, this.#platform.clock.wallMs(), listener);
    if (pending.sizeBytes > maxRecordSizeBytes) {
      const text = `the record has ${pending.sizeBytes} bytes, but the maximum request size is ${maxRecordSizeBytes}`;
      return listener.reject(new KafkaError(ErrorCode.MESSAGE_TOO_LARGE, text));
    }
    this.#place(this.#queueFor(record.topic, record.partition ?? this.#choosePartition(pending, topic)), pending);
  }

  #place(queue: PartitionQueue, record: PendingRecord): void {
    if (queue.open !== undefined && queue.open.sizeBytes + record.sizeBytes > queue.batchSizeBytes) this.#closeBatch(queue);
    const isNew = queue.open === undefined;
    if (isNew) queue.batchSizeBytes = this.#batchSizeBytesOf(queue.topic);
    const batch = (queue.open ??= new ProducerBatch(queue, this.#platform.clock.monotonicMs()));
    batch.add(record);
    this.#bufferedBytes += record.sizeBytes;
    if (batch.sizeBytes >= queue.batchSizeBytes) this.#closeBatch(queue);
    else if (isNew) this.#sender.wakeWithin(this.#options.lingerMs);
  }

  #closeBatch(queue: PartitionQueue): void {
    queue.closeOpen();
    this.#sender.wakeWithin(0);
  }

  #queueFor(topic: string, partition: number): PartitionQueue {
    let ofTopic = this.#queuesByTopic.get(topic);
    if (ofTopic === undefined) this.#queuesByTopic.set(topic, (ofTopic = []));
    let queue = ofTopic[partition];
    if (queue === undefined) {
      queue = ofTopic[partition] = new PartitionQueue(topic, partition);
      this.#queues.set(queue.key, queue);
    }
    return queue;
  }

  #choosePartition({ key, sizeBytes }: PendingRecord, topic: TopicMetadata): number {
    if (this.#roundRobinCounts !== undefined) {
      const count = this.#roundRobinCounts.get(topic.name) ?? 0;
      this.#roundRobinCounts.set(topic.name, count + 1);
      const candidates = availablePartitions(topic);
      return candidates[count % candidates.length]?.partition ?? 0;
    }
    const byKey = key === null ? null : this.#keyPartitioner(key, topic.partitions.length);
    return byKey ?? this.#partitioner.partitionFor(topic, sizeBytes);
  }

  /** Appends the record once metadata and buffer space are available, after earlier records for the same topic. */
  #appendLater(record: ProducerRecord, listener: DeliveryListener): void {
    const before = this.#waiting.get(record.topic) ?? Promise.resolve();
    const placed = before.then(async () => {
      while (this.#bufferedBytes >= this.#options.bufferBytes)
        await new Promise<void>((resolve) => this.#roomWaiters.push(resolve));
      return this.#cluster.cachedTopic(record.topic) ?? (await this.#findTopic(record.topic));
    });
    const tail = placed
      .then((topic) => this.#append(record, topic, listener))
      .catch((error: unknown) => listener.reject(asError(error)));
    this.#waiting.set(record.topic, tail);
    void tail.then(() => {
      if (this.#waiting.get(record.topic) === tail) this.#waiting.delete(record.topic);
    });
  }

  /** Fetches a topic's metadata, which may auto-create the topic. */
  #findTopic(name: string): Promise<TopicMetadata> {
    const lookUp = (): Promise<TopicMetadata> =>
      this.#cluster.topic(name, { autoCreate: this.#options.autoCreateTopics }).catch((error: unknown) => {
        const isMissing = error instanceof KafkaError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        throw this.#missingTopics.onLookup(name, isMissing) ?? error;
      });
    return this.#cluster.retrying(lookUp, {
      what: `find topic ${name}`,
      deadlineMs: Math.min(this.#options.deliveryTimeoutMs, this.#cluster.options.deadlineMs),
    });
  }

  #release(bytes: number): void {
    this.#bufferedBytes -= bytes;
    if (this.#bufferedBytes < this.#options.bufferBytes) for (const wake of this.#roomWaiters.splice(0)) wake();
  }
}

/** Fills in the defaults. Throws RangeError if options conflict. */
export function resolveProducerOptions(options: ProducerOptions): ResolvedProducerOptions {
  const acks = options.acks ?? -1;
  const isIdempotent = options.idempotent ?? acks === -1;
  if (isIdempotent && acks !== -1) throw new RangeError('an idempotent producer requires acks=all');
  const maxInFlight = options.maxInFlight ?? 5;
  if (isIdempotent && maxInFlight > 5) throw new RangeError('an idempotent producer can have at most 5 requests in flight');
  const isolatesRejections = options.isolatesRejections ?? false;
  if (isolatesRejections && !isIdempotent) throw new RangeError('isolatesRejections requires an idempotent producer');
  return {
    acks,
    isolatesRejections,
    isIdempotent,
    lingerMs: options.lingerMs ?? 0,
    batchSizeBytes: options.batchSizeBytes ?? 16_384,
    maxRequestSizeBytes: options.maxRequestSizeBytes ?? 1_048_576,
    maxRecordSizeBytes: options.maxRecordSizeBytes ?? options.maxRequestSizeBytes ?? 1_048_576,
    maxInFlight,
    compression: options.compression ?? 'none',
    deliveryTimeoutMs: options.deliveryTimeoutMs ?? 120_000,
    requestTimeoutMs: options.requestTimeoutMs ?? 30_000,
    bufferBytes: options.bufferBytes ?? 32 * 1024 * 1024,
    autoCreateTopics: options.autoCreateTopics ?? true,
  };
}
