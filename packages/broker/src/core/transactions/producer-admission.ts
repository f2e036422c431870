/**
 * Decides whether a client's batch may create producer state: an entry for its producer in a partition, or an open transaction.
 *
 * State is never evicted before it expires, because a retried batch would then be stored twice. Instead, new producers are
 * rejected when the memory pool is full. A batch that needs neither is always accepted. A producer that is known to any log
 * of this broker may exceed the pool by a fixed fraction, so that it can write to further partitions. A new transaction in a
 * partition that already knows its producer may exceed it further: producer entries last a day, so a full pool would otherwise
 * block transactions for that long.
 */
import { Quota, type Clock, type Limits } from '@jackdaw/base';
import { bytesPerProducer, bytesPerTransaction, type ProducerMemory } from '@jackdaw/log';
import { batchBaseSequence, batchProducerEpoch, batchProducerId, ErrorCode, isTransactionalBatch } from '@jackdaw/protocol';
import type { ProducerState } from '../replica/partition.ts';
import { ProducerCreators, type ProducingClient } from './producer-creators.ts';

/**
 * The error for a batch that is rejected because the producer state pool is full. It is chosen because the Java client retries it
 * (TransactionManager.canRetry), and so does librdkafka, which also treats the batch as not persisted
 * (rd_kafka_handle_Produce_error). Neither refreshes its metadata.
 */
export const producerStateFull = ErrorCode.NOT_ENOUGH_REPLICAS;

/** The fraction of the pool by which known producers may overdraw it. */
const overdraftShare = 1 / 4;
/** How long after a rejection the producer's other in-flight batches may still arrive. */
const inFlightMs = 5_000;
/** The fraction of the pool from which the broker logs a warning. `cluster health` warns at the same level. */
const warningShare = 0.8;
const warningIntervalMs = 10 * 60_000;

type Producers = Pick<ProducerState, 'hasProducer' | 'hasOpenTransaction'>;

export interface ProducerAdmissionOptions {
  readonly limits: Limits;
  readonly memory: ProducerMemory;
  readonly clock: Clock;
  /** Returns all logs, including those of followers. */
  readonly logs: () => Iterable<Pick<ProducerState, 'hasProducer'>>;
  readonly onNearlyFull: (message: string) => void;
  readonly onRejected: (owner: string, message: string) => void;
}

export class ProducerAdmission {
  readonly creators: ProducerCreators;
  readonly #options: ProducerAdmissionOptions;
  readonly #quota: Quota;
  readonly #memory: ProducerMemory;
  /**
   * Caches, for each request, whether any log knows its producer. A request has one producer, so the logs are searched only once
   * per request.
   */
  readonly #searches = new WeakMap<object, { readonly producerId: number; readonly isKnown: boolean }>();
  /** When each connection last had a batch rejected for lack of memory. */
  readonly #rejectedMs = new WeakMap<ProducingClient['connection'], number>();
  /** When any connection last had a batch rejected for lack of memory, or null once that is too long ago to matter. */
  #lastRejectedMs: number | null = null;
  #warnedMs = -Infinity;

  constructor(options: ProducerAdmissionOptions) {
    this.#options = options;
    this.#quota = new Quota(options.memory.ledger);
    this.#memory = options.memory;
    this.creators = new ProducerCreators(options.clock);
  }

  /** Returns null if the partition with these `producers` may take the batch, and otherwise the message for the error. */
  checkBatch(request: object, client: ProducingClient, producers: Producers, batch: Uint8Array): string | null {
    const producerId = batchProducerId(batch, 0);
    if (producerId < 0) return null;
    const message = this.#checkRoom(request, client, producers, batch);
    if (message === null && batchBaseSequence(batch, 0) === 0 && !producers.hasProducer(producerId)) this.#onNewProducer(client);
    return message;
  }

  #checkRoom(request: object, { connection }: ProducingClient, producers: Producers, batch: Uint8Array): string | null {
    if (this.#lastRejectedMs === null && this.#quota.ledger.free >= bytesPerProducer + bytesPerTransaction) return null;
    const producerId = batchProducerId(batch, 0);
    const opensTransaction =
      isTransactionalBatch(batch, 0) && !producers.hasOpenTransaction(producerId, batchProducerEpoch(batch, 0));
    const hasRow = producers.hasProducer(producerId);
    const bytes = (hasRow ? 0 : bytesPerProducer) + (opensTransaction ? bytesPerTransaction : 0);
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - (this.#lastRejectedMs ?? nowMs) >= inFlightMs) this.#lastRejectedMs = null;
    if (bytes === 0) return null;
    if (!(hasRow && !this.#memory.isExhausted) && !this.#hasRoom(request, connection.owner, producerId, bytes)) {
      this.#rejectedMs.set(connection, nowMs);
      this.#lastRejectedMs = nowMs;
      return this.#reject(connection.owner);
    }
    // After a recent rejection on this connection, also reject a batch that does not start at sequence 0. A partition accepts any
    // sequence from an unknown producer, so this batch could overtake the rejected one, whose retry would then be out of order.
    const mayOvertake = batchBaseSequence(batch, 0) !== 0 && nowMs - (this.#rejectedMs.get(connection) ?? -Infinity) < inFlightMs;
    return mayOvertake ? `An earlier batch was rejected. ${this.#options.limits.explain('producerState')}` : null;
  }

  /**
   * Whether a transactional producer may start to commit offsets in a partition of `__consumer_offsets`. The pool's total is
   * checked as well as the user's quota, because the group coordinator's write is not charged to any user.
   */
  admitsOffsetCommit(request: object, owner: string, producers: Producers, producerId: number): boolean {
    if (producers.hasProducer(producerId)) return true;
    if (!this.#memory.isExhausted && this.#hasRoom(request, owner, producerId, bytesPerProducer + bytesPerTransaction))
      return true;
    this.#reject(owner);
    return false;
  }

  #onNewProducer(client: ProducingClient): void {
    this.creators.count(client);
    const { clock, limits, onNearlyFull } = this.#options;
    const { used, capacity } = this.#quota.ledger;
    if (used < capacity * warningShare || clock.monotonicMs() - this.#warnedMs < warningIntervalMs) return;
    this.#warnedMs = clock.monotonicMs();
    onNearlyFull(`${limits.explain('producerState')} ${this.creators.describe()}.`);
  }

  #hasRoom(request: object, owner: string, producerId: number, bytes: number): boolean {
    if (this.#quota.allows(owner, bytes)) return true;
    const maxBytes = this.#quota.ledger.capacity * (1 + overdraftShare);
    return this.#memory.usedWithoutExtensions + bytes <= maxBytes && this.#isKnown(request, producerId);
  }

  #isKnown(request: object, producerId: number): boolean {
    let search = this.#searches.get(request);
    if (search === undefined) {
      let isKnown = false;
      for (const log of this.#options.logs()) if ((isKnown = log.hasProducer(producerId))) break;
      search = { producerId, isKnown };
      this.#searches.set(request, search);
    }
    return search.isKnown && search.producerId === producerId;
  }

  #reject(owner: string): string {
    const message = `${this.#options.limits.explain('producerState')} Or reuse producers, or lower producer.id.expiration.ms.`;
    this.#options.onRejected(owner, message);
    return message;
  }
}
