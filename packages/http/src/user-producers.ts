/**
 * Keeps one producer per user, shared by all of that user's requests. This batches small records and avoids allocating a
 * producer ID per request. It also makes quotas effective: brokers throttle connections, so a new producer per request would
 * never be throttled.
 */
import { KafkaError, maxDecompressedBytes, Producer, ScheduleRouter } from '@jackdaw/client';
import type { Cluster, Delivery, ProducerOptions, ProducerRecord } from '@jackdaw/client';

export class UserProducers {
  readonly #options: Omit<ProducerOptions, 'idempotent'>;
  /** The producer for each client. Producers need no cleanup, because closing a client also closes its producer's connections. */
  readonly #idempotent = new WeakMap<Cluster, ScheduleRouter>();
  readonly #plain = new WeakMap<Cluster, ScheduleRouter>();
  #compressing: UserProducers | undefined;

  constructor(options: Omit<ProducerOptions, 'idempotent'>) {
    this.#options = options;
  }

  send(cluster: Cluster, record: ProducerRecord, rights: { readonly mayWrite: boolean }): Promise<Delivery> {
    return this.producerOf(cluster, rights).send(record);
  }

  /**
   * A user without the WRITE permission gets a non-idempotent producer, because InitProducerId would fail with an error that does
   * not name the topic.
   */
  producerOf({ ungated: cluster }: Cluster, { mayWrite }: { readonly mayWrite: boolean }): ScheduleRouter {
    const producers = mayWrite ? this.#idempotent : this.#plain;
    let producer = producers.get(cluster);
    if (producer === undefined) {
      const isolatesRejections = mayWrite && this.#options.isolatesRejections === true;
      producer = new ScheduleRouter(
        cluster,
        new Producer(cluster, { ...this.#options, idempotent: mayWrite, isolatesRejections }),
      );
      producers.set(cluster, producer);
    }
    return producer;
  }

  /** Sends a dead letter's record. A redrive adds headers, so a record near the size limit fits only if it is compressed. */
  redrive(cluster: Cluster, record: ProducerRecord, rights: { readonly mayWrite: boolean }): Promise<Delivery> {
    return this.send(cluster, record, rights).catch((error: unknown) => {
      if (!(error instanceof KafkaError) || error.codeName !== 'MESSAGE_TOO_LARGE') throw error;
      const options = { compression: 'gzip', batchSizeBytes: 1, maxRequestSizeBytes: maxDecompressedBytes } as const;
      this.#compressing ??= new UserProducers({ ...this.#options, ...options });
      return this.#compressing.send(cluster, record, rights);
    });
  }
}
