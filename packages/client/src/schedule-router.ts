/**
 * Chooses the partitions of records that have a `deliver-id`, for tools that produce to any topic.
 *
 * In a schedule topic, such a record goes to its id's partition. An earlier record with the id can be in any other partition, if
 * partitions were added or release 0.8.0 accepted it. So once the record is acknowledged, the others each get a cancellation.
 */
import { asError } from '@jackdaw/base';
import { broadcastHeader, dedupIdHeader } from '@jackdaw/protocol';
import { describeIds } from './admin/describe-ids.ts';
import type { Cluster } from './cluster.ts';
import { UnsupportedError } from './errors.ts';
import { partitionForKey } from './murmur2.ts';
import { toBytes } from './producer-batch.ts';
import type { Producer } from './producer.ts';
import type { Delivery, DeliveryListener, ProducerRecord } from './records.ts';

/** A queue's library places its own jobs, so only cancellations are routed in a `queueSchedule`. */
type TopicKind = 'schedule' | 'queueSchedule' | 'other';

interface Lookup {
  readonly kind: Promise<TopicKind>;
  expiryMs: number;
}

const idHeader = 'deliver-id';
const timingHeaders: ReadonlySet<string> = new Set(['deliver-at', 'deliver-after', 'deliver-cron', 'deliver-every']);
const lookupLifetimeMs = 1_000;

export class ScheduleRouter {
  readonly #cluster: Cluster;
  readonly #producer: Pick<Producer, 'send' | 'dispatch'>;
  readonly #isTransactional: boolean;
  readonly #lookups = new Map<string, Lookup>();
  /** For each topic, the last record that has yet to reach the producer. Later ones wait for it, to keep their order. */
  readonly #waiting = new Map<string, Promise<unknown>>();
  readonly #partitionCounts = new Map<string, Promise<number>>();
  readonly #unsettled = new Set<Promise<unknown>>();

  constructor(cluster: Cluster, producer: Pick<Producer, 'send' | 'dispatch'>, { isTransactional = false } = {}) {
    this.#isTransactional = isTransactional;
    this.#cluster = cluster;
    this.#producer = producer;
  }

  /** A record that names its partition goes only there. */
  send(record: ProducerRecord): Promise<Delivery> {
    return new Promise((resolve, reject) => this.dispatch(record, { resolve, reject }));
  }

  /** Like `send`, but reports to a listener. */
  dispatch(record: ProducerRecord, listener: DeliveryListener): void {
    const { topic, partition, headers } = record;
    // A queue's library sends its cancellations as broadcasts to named partitions, and decides itself which of them free an id.
    const mayChange = partition === undefined || (isCancellation(record) && !hasHeader(record, broadcastHeader.key));
    const id = mayChange ? toBytes(headers?.findLast(({ key }) => key === idHeader)?.value) : null;
    if (id === null && !this.#waiting.has(topic)) this.#producer.dispatch(record, listener);
    else this.#route(record, id, listener);
  }

  #route(record: ProducerRecord, id: Uint8Array | null, listener: DeliveryListener): void {
    const { topic, partition } = record;
    const before = this.#waiting.get(topic);
    const route = id === null ? null : this.#kindOf(topic);
    // The result is wrapped, so that the next record does not wait for the broker's response.
    const handedOver = Promise.allSettled([route, before]).then(([kind]) => {
      if (kind.status === 'rejected') throw kind.reason;
      if (id === null) return { delivery: this.#producer.send(record) };
      const cancelsJob = kind.value === 'queueSchedule' && isCancellation(record);
      // The brokers reject a deduplication id in a transaction.
      const sent = cancelsJob && !this.#isTransactional ? withRelease(record, id) : record;
      const isRouted = partition === undefined && (kind.value === 'schedule' || cancelsJob);
      return { delivery: isRouted ? this.#sendById(sent, id) : this.#producer.send(sent) };
    });
    const delivery = handedOver
      .then((sent) => sent.delivery)
      .then(
        (delivered) => listener.resolve(delivered),
        (error: unknown) => listener.reject(asError(error)),
      );
    const placed: Promise<unknown> = Promise.allSettled([handedOver]).then(
      () => this.#waiting.get(topic) === placed && this.#waiting.delete(topic),
    );
    const settled: Promise<unknown> = Promise.allSettled([delivery]).then(() => this.#unsettled.delete(settled));
    this.#waiting.set(topic, placed);
    this.#unsettled.add(settled);
  }

  /** Resolves once the router has nothing left to send. Call it before closing the producer, or committing its transaction. */
  async flush(): Promise<void> {
    await Promise.all(this.#unsettled);
  }

  async #sendById(record: ProducerRecord, id: Uint8Array): Promise<Delivery> {
    const { topic } = record;
    const { partitions } = this.#cluster.cachedTopic(topic) ?? (await this.#cluster.topic(topic));
    const partition = partitionForKey(id, partitions.length);
    const cancels = isCancellation(record);
    const unmarked = cancels ? record : { topic, value: null, headers: [{ key: idHeader, value: id }] };
    const cancellation = { ...unmarked, headers: [...(unmarked.headers ?? []), broadcastHeader] };
    const delivery = await this.#producer.send({ ...(cancels ? cancellation : record), partition });
    const others = Array.from({ length: await this.#countPartitions(topic) }, (_, i) => i).filter((one) => one !== partition);
    await Promise.all(others.map((other) => this.#producer.send({ ...cancellation, partition: other })));
    return delivery;
  }

  #kindOf(topic: string): Promise<TopicKind> {
    const { clock } = this.#cluster.options.platform;
    for (const [name, { expiryMs }] of this.#lookups) if (expiryMs <= clock.monotonicMs()) this.#lookups.delete(name);
    const known = this.#lookups.get(topic);
    if (known !== undefined) return known.kind;
    const lookup: Lookup = { kind: this.#lookUp(topic), expiryMs: Infinity };
    lookup.kind.then(
      () => (lookup.expiryMs = clock.monotonicMs() + lookupLifetimeMs),
      () => (lookup.expiryMs = 0),
    );
    this.#lookups.set(topic, lookup);
    return lookup.kind;
  }

  /** Also refreshes the topic's metadata, from which the next records take the number of partitions. */
  async #lookUp(topic: string): Promise<TopicKind> {
    const describe = async (): Promise<TopicKind> => {
      await this.#cluster.topic(topic, { isFresh: true });
      const { isScheduleTopic, jobIdScope } = await describeIds(this.#cluster, topic);
      return !isScheduleTopic ? 'other' : jobIdScope === 'none' ? 'schedule' : 'queueSchedule';
    };
    return await this.#cluster.retrying(describe, { what: `describe topic ${topic}` }).catch((error: unknown) => {
      if (error instanceof UnsupportedError) return 'other';
      throw error;
    });
  }

  /** Returns the current number, so that a cancellation misses no new partition. Concurrent callers share one request. */
  #countPartitions(topic: string): Promise<number> {
    const fetch = async (): Promise<number> => (await this.#cluster.topic(topic, { isFresh: true })).partitions.length;
    const count =
      this.#partitionCounts.get(topic) ??
      this.#cluster.retrying(fetch, { what: `find topic ${topic}` }).finally(() => this.#partitionCounts.delete(topic));
    this.#partitionCounts.set(topic, count);
    return count;
  }
}

/** Makes the cancellation of a delayed job also free its id, as the queue's library does. Only a null value frees an id. */
function withRelease(cancellation: ProducerRecord, id: Uint8Array): ProducerRecord {
  if (hasHeader(cancellation, dedupIdHeader)) return cancellation;
  return { ...cancellation, value: null, headers: [...(cancellation.headers ?? []), { key: dedupIdHeader, value: id }] };
}

function hasHeader({ headers = [] }: ProducerRecord, name: string): boolean {
  return headers.some(({ key }) => key === name);
}

function isCancellation({ value, headers = [] }: ProducerRecord): boolean {
  return value === null || (value.length === 0 && !headers.some(({ key }) => timingHeaders.has(key)));
}
