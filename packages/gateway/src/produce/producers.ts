/**
 * One producer for each user, shared by all of the user's requests. So the records of small requests are batched, and a request
 * needs no producer id of its own.
 */
import { Producer, type Cluster, type Delivery, type ProducerRecord } from '@jackdaw/client';
import type { MayDo } from '../host.ts';

/** Of a request to a broker. The size of a batch is limited by the topic. */
const maxRequestSizeBytes = 8 * 1024 * 1024;
const deliveryTimeoutMs = 30_000;

/** The promises, callbacks and result of one record. */
const recordOverheadBytes = 768;

/** The memory that a record of this size takes until it is acknowledged. */
export function sendCostOf(recordBytes: number): number {
  return recordBytes + recordOverheadBytes;
}

export class Producers {
  /** They end with their client, which closes its connections. */
  readonly #idempotent = new WeakMap<Cluster, Producer>();
  readonly #plain = new WeakMap<Cluster, Producer>();

  send(cluster: Cluster, may: MayDo, record: ProducerRecord): Promise<Delivery> {
    // Without the right to write, the user gets no producer id, and that error would not name the topic.
    const isIdempotent = may('WRITE', record.topic);
    const producers = isIdempotent ? this.#idempotent : this.#plain;
    let producer = producers.get(cluster);
    if (producer === undefined) {
      producer = new Producer(cluster, { idempotent: isIdempotent, maxRequestSizeBytes, deliveryTimeoutMs });
      producers.set(cluster, producer);
    }
    return producer.send(record);
  }
}
