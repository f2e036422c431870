/** Creates the gateway's producers and estimates the memory of in-flight records. */
import { LruMap } from '@jackdaw/base';
import type { Cluster, Delivery, ProducerRecord, ScheduleRouter } from '@jackdaw/client';
import { UserProducers } from '@jackdaw/http';
import { JobWriter } from '@jackdaw/queue/writer';
import type { GatewayHost, MayDo } from '../host.ts';

/** The size limit for a Produce request. The topic's config limits the batch size. */
const maxRequestSizeBytes = 8 * 1024 * 1024;
/** A partition has at most five batches in flight, so small batches would make a large request wait for many fsyncs in a row. */
const maxBatchBytes = 128 * 1024;
const deliveryTimeoutMs = 30_000;
/** For each client. A writer caches its queue's metadata, and is created again when needed. */
const maxJobWriters = 100;

/** The estimated memory for one record's objects, callbacks and result. */
const recordOverheadBytes = 768;

/** Returns the memory that a record of this size occupies until it is acknowledged. */
export function sendCostOf(recordBytes: number): number {
  return recordBytes + recordOverheadBytes;
}

export class Producers {
  readonly #producers: UserProducers;
  readonly #jobWriters = new WeakMap<Cluster, LruMap<string, JobWriter>>();

  constructor(host: Pick<GatewayHost, 'maxMessageBytes'>) {
    this.#producers = new UserProducers({
      maxRequestSizeBytes,
      deliveryTimeoutMs,
      // Half of the topic's limit leaves room for the batch's header.
      batchSizeBytesOf: (topic) => Math.min(maxBatchBytes, host.maxMessageBytes(topic) / 2),
      // A user's requests share batches, so one record that is rejected, such as a duplicate job, must not fail the others.
      isolatesRejections: true,
    });
  }

  /** The caller must have checked that the user may write to the queue. */
  jobWriterOf({ ungated: cluster }: Cluster, queue: string): JobWriter {
    const writers = this.#jobWriters.get(cluster) ?? new LruMap<string, JobWriter>(maxJobWriters);
    const send = (record: ProducerRecord): Promise<Delivery> => this.#producers.send(cluster, record, { mayWrite: true });
    const writer = writers.get(queue) ?? new JobWriter(cluster, { send }, queue);
    writers.set(queue, writer);
    this.#jobWriters.set(cluster, writers);
    return writer;
  }

  /** Checks the user's permission to choose the producer, so call it once for the records that arrive together. */
  producerFor(cluster: Cluster, may: MayDo, topic: string): Pick<ScheduleRouter, 'send' | 'dispatch'> {
    return this.#producers.producerOf(cluster, { mayWrite: may('WRITE', topic) });
  }
}
