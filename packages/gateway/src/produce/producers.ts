/** The gateway's producers, and the memory that a record takes in them. */
import type { Cluster, Delivery, ProducerRecord } from '@jackdaw/client';
import { UserProducers } from '@jackdaw/http';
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
  readonly #producers = new UserProducers({ maxRequestSizeBytes, deliveryTimeoutMs });

  send(cluster: Cluster, may: MayDo, record: ProducerRecord): Promise<Delivery> {
    return this.#producers.send(cluster, record, { mayWrite: may('WRITE', record.topic) });
  }
}
