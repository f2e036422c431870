/**
 * A REST API consumer instance, with its options, subscription and record source. Its requests run sequentially.
 *
 * As in Kafka's Java consumer, records count as processed once the client reads again, commits, or closes its consumer. No
 * automatic commit includes them before that, so the last batch of a client that has crashed is delivered again.
 */
import { pushAll } from '@jackdaw/base';
import {
  commitOffsets,
  KafkaError,
  listOffsets,
  partitionKey,
  sleepUnlessAborted,
  type Cluster,
  type ConsumedRecord,
  type OffsetToCommit,
  type TopicPartition,
} from '@jackdaw/client';
import { ownerOf, unavailable, type HttpUser, type RequestScope } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { GatewayHost, TopicPattern } from '../host.ts';
import type { DataFormat } from '../records/data-formats.ts';
import { isPrefetchFull, isSamePartition, type PrefetchBuffer, type PrefetchBuffers } from '../records/prefetch-buffers.ts';
import { retainedBytesOf } from '../records/record-decoder.ts';
import { memberOf, readerOf, type RecordSource, type SourceOptions, type SourceSettings } from './record-source.ts';

export interface InstanceOptions {
  readonly group: string;
  readonly name: string;
  readonly user: HttpUser;
  readonly format: DataFormat;
  /** A read waits up to `timeoutMs` for this many bytes. */
  readonly minBytes: number;
  readonly timeoutMs: number;
  readonly source: SourceSettings;
}

export interface Subscription {
  readonly topics: readonly string[];
  /** The matcher of a pattern subscription, which also covers topics created later. Null if `topics` lists the names. */
  readonly pattern: TopicPattern | null;
}

export interface ReadLimits {
  readonly timeoutMs: number;
  readonly maxBytes: number;
  readonly scope: RequestScope;
}

export interface InstanceContext {
  readonly host: GatewayHost;
  readonly cluster: Cluster;
  readonly prefetch: PrefetchBuffers;
}

/** The longest single poll, which bounds how long a disconnected client goes unnoticed. */
const pollMs = 1_000;
/** The backoff before refetching records that were dropped for lack of memory. */
const memoryBackoffMs = 100;
/** How long a read may exceed its timeout if records are available but have not been fetched yet. */
const maxOverdueMs = 10_000;
const overduePollMs = 250;
const busyRemedy = 'retry, read with fewer consumers and streams at a time, or use another broker';
/** The interval between searches for new topics that match a pattern. */
const patternMs = 5_000;
/**
 * The total size limit of a read. Unlike `max_bytes`, it includes headers and object overhead, so it also limits empty records.
 */
const maxReadBytes = 8 * 1024 * 1024;

let nextLane = 1;

export type RecordPosition = Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'>;

/** The position of each partition's first record, by "topic/partition". */
export function firstPositions(records: readonly RecordPosition[]): Map<string, RecordPosition> {
  const first = new Map<string, RecordPosition>();
  let previous: RecordPosition | undefined;
  for (const record of records) {
    if (isSamePartition(record, previous)) continue;
    previous = record;
    const { topic, partition, offset } = record;
    const key = `${topic}/${partition}`;
    if (!first.has(key)) first.set(key, { topic, partition, offset });
  }
  return first;
}

export class ConsumerInstance {
  readonly options: InstanceOptions;
  readonly cluster: Cluster;
  usedMs: number;
  /** The number of running and queued requests. */
  #uses = 0;
  #last: Promise<unknown> = Promise.resolve();
  readonly #host: GatewayHost;
  readonly #buffer: PrefetchBuffer;
  readonly #sourceOptions: SourceOptions;
  /** The first offset that the latest read has taken from each partition, by `partitionKey`. */
  readonly #unprocessed = new Map<string, number>();
  #isClosed = false;
  #source: RecordSource | null = null;
  #subscription: Subscription | null = null;
  /** The topics that `#source` consumes. */
  #topics: readonly string[] = [];
  #matchedMs = Number.NEGATIVE_INFINITY;

  constructor({ host, cluster, prefetch }: InstanceContext, options: InstanceOptions) {
    this.#buffer = prefetch.open({
      owner: ownerOf(options.user),
      cluster,
      isIdle: () => !this.isBusy,
      lastActiveMs: () => this.usedMs,
      onEvicted: () => this.#dropPrefetched(),
    });
    this.#sourceOptions = {
      ...options.source,
      decode: this.#buffer.decode,
      firstUnprocessedOffset: ({ topic, partition }) => this.#unprocessed.get(partitionKey(topic, partition)),
      commitLane: `commit-${nextLane++}`,
    };
    this.#host = host;
    this.cluster = cluster;
    this.options = options;
    this.usedMs = host.clock.monotonicMs();
  }

  get isBusy(): boolean {
    return this.#uses > 0;
  }

  get subscription(): readonly string[] {
    return this.#subscription === null ? [] : this.#subscription.pattern === null ? this.#subscription.topics : this.#topics;
  }

  get assignment(): readonly TopicPartition[] {
    return this.#source?.assignment ?? [];
  }

  /** Runs `call` after all earlier calls have finished. */
  async inTurn<T>(call: () => Promise<T>): Promise<T> {
    this.#uses++;
    const turn = this.#last.then(() => {
      this.#expectOpen();
      return call();
    });
    this.#last = turn.catch(() => undefined);
    try {
      return await turn;
    } finally {
      this.#uses--;
      this.usedMs = this.#host.clock.monotonicMs();
    }
  }

  async subscribe(subscription: Subscription): Promise<void> {
    if (this.#source !== null && this.#subscription === null) throw exclusive();
    this.markProcessed();
    await this.#drop();
    this.#subscription = subscription;
    this.#matchedMs = Number.NEGATIVE_INFINITY;
  }

  async unsubscribe(): Promise<void> {
    this.markProcessed();
    await this.#drop();
    this.#subscription = null;
  }

  async assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.#subscription !== null) throw exclusive();
    this.markProcessed();
    await this.#drop();
    if (partitions.length > 0) this.#source = await readerOf(this.cluster, partitions, this.#sourceOptions);
    if (this.#isClosed) await this.#drop();
  }

  /** Lets automatic commits include the records that the client has received. */
  markProcessed(): void {
    this.#unprocessed.clear();
  }

  /** Rewinds to the records that the client has received but not processed, so that a read returns them again. */
  repeatUnprocessed(): void {
    for (const assigned of this.assignment) {
      const offset = this.#unprocessed.get(partitionKey(assigned.topic, assigned.partition));
      if (offset !== undefined) this.#moveTo(assigned, offset);
    }
  }

  /** Throws a RestError when the partition is not assigned. */
  seek({ topic, partition }: TopicPartition, offset: number): void {
    this.#moveTo({ topic, partition }, offset);
    this.#unprocessed.delete(partitionKey(topic, partition));
  }

  #moveTo({ topic, partition }: TopicPartition, offset: number): void {
    try {
      if (this.#source === null) throw new RangeError(`${topic}-${partition} is not assigned`);
      this.#source.seek(topic, partition, offset);
      this.#buffer.discard({ topic, partition });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      const remedy = 'a subscribed consumer is assigned partitions only after it starts reading';
      throw new RestError(restCodes.illegalState, `Illegal state: ${error.message}; ${remedy}`);
    }
  }

  /** Commits the given offsets or, if null, everything that has been read. */
  async commit(offsets: readonly OffsetToCommit[] | null): Promise<void> {
    const source = this.#source;
    if (offsets === null) {
      this.markProcessed();
      await source?.commit();
      return;
    }
    const member = source?.member;
    const outcomes = await commitOffsets(this.cluster, this.options.group, {
      offsets,
      ...(member === undefined ? { lane: this.#sourceOptions.commitLane } : { member }),
    });
    for (const { error } of outcomes) if (error !== undefined) throw error;
    for (const { topic, partition, offset } of offsets) {
      const key = partitionKey(topic, partition);
      if (this.#unprocessed.has(key)) this.#unprocessed.set(key, offset);
    }
  }

  async read({ timeoutMs, maxBytes, scope }: ReadLimits): Promise<ConsumedRecord[]> {
    const { signal } = scope;
    this.markProcessed();
    const endMs = this.#host.clock.monotonicMs() + timeoutMs;
    const source = await this.#sourceFor(() => signal.aborted || this.#host.clock.monotonicMs() > endMs + maxOverdueMs);
    const taken: ConsumedRecord[] = [];
    const stop = (): void => source.interrupt();
    signal.addEventListener('abort', stop);
    try {
      let bytes = 0;
      let retainedBytes = 0;
      while (taken.length === 0 || (bytes < Math.min(this.options.minBytes, maxBytes) && retainedBytes < maxReadBytes)) {
        signal.throwIfAborted();
        // Throw if the consumer was closed. Its poll would return at once, and this loop would spin without yielding to the event
        // loop.
        this.#expectOpen();
        const restMs = endMs - this.#host.clock.monotonicMs();
        if (restMs < 0 && (taken.length > 0 || !(await this.#hasUnreadRecords(source)))) break;
        if (restMs < -maxOverdueMs) throw unavailable(`records are waiting, but none could be fetched in time; ${busyRemedy}`);
        const records = await source.poll(restMs < 0 ? overduePollMs : Math.min(restMs, pollMs)).catch(async (error: unknown) => {
          if (!isPrefetchFull(error)) throw error;
          await sleepUnlessAborted(this.#host.scheduler, memoryBackoffMs, signal).catch(() => undefined);
          return null;
        });
        if (records === null) continue;
        for (const { topic, partition, offset } of firstPositions(records).values()) {
          const key = partitionKey(topic, partition);
          if (!this.#unprocessed.has(key)) this.#unprocessed.set(key, offset);
        }
        const fitting = records.slice(0, countWithin(records, maxBytes - bytes, taken.length === 0));
        pushAll(taken, fitting);
        const fittingBytes = fitting.reduce((sum, record) => sum + retainedBytesOf(record), 0);
        try {
          await scope.reserveSoon(fittingBytes);
        } finally {
          this.#buffer.onDelivered(records);
          this.giveBack(records.slice(fitting.length));
        }
        retainedBytes += fittingBytes;
        bytes += fitting.reduce((sum, record) => sum + sizeOf(record), 0);
        if (fitting.length < records.length) break;
      }
    } catch (error) {
      this.giveBack(taken);
      // Discard a member that the group has rejected. The next read joins as a new one.
      if (error instanceof KafkaError && this.#subscription !== null) await this.#drop();
      throw error;
    } finally {
      signal.removeEventListener('abort', stop);
    }
    return taken;
  }

  /** Rewinds, so that the next read returns these records again. */
  giveBack(records: readonly RecordPosition[]): void {
    const first = firstPositions(records);
    const held = new Set(this.assignment.map(({ topic, partition }) => `${topic}/${partition}`));
    // Skip partitions that have moved to another member, which resumes from the last commit.
    for (const [key, record] of first) if (held.has(key)) this.#moveTo(record, record.offset);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#buffer.close();
    this.#source?.interrupt();
    await this.#drop();
  }

  /**
   * Whether any assigned partition has records beyond the consumer's position. Returns false if the leaders do not respond
   * promptly, so that an outage does not prolong an empty read.
   */
  async #hasUnreadRecords(source: RecordSource): Promise<boolean> {
    const { isolationLevel = 'read_uncommitted' } = this.options.source;
    const queries = source.assignment.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
    if (queries.length === 0) return false;
    const ends = await new Promise<readonly RecordPosition[]>((resolve) => {
      const timer = this.#host.scheduler.setTimer(pollMs, () => resolve([]));
      void listOffsets(this.cluster, queries, { isolationLevel })
        .then(resolve, () => resolve([]))
        .finally(() => timer.cancel());
    });
    const assigned = new Set(source.assignment.map(({ topic, partition }) => `${topic}/${partition}`));
    return ends.some(
      ({ topic, partition, offset }) =>
        assigned.has(`${topic}/${partition}`) && (source.position(topic, partition) ?? offset) < offset,
    );
  }

  #expectOpen(): void {
    if (this.#isClosed) throw new RestError(restCodes.consumerNotFound, 'Consumer instance not found; it was deleted');
  }

  /** Seeking to the current position discards the prefetched records. The next read fetches them again. */
  #dropPrefetched(): void {
    for (const { topic, partition } of this.assignment) {
      const offset = this.#source?.position(topic, partition);
      if (offset !== undefined) this.#source?.seek(topic, partition, offset);
    }
  }

  async #sourceFor(isAbandoned: () => boolean): Promise<RecordSource> {
    if (this.#subscription === null) {
      if (this.#source !== null) return this.#source;
      throw new RestError(
        restCodes.illegalState,
        'Illegal state: Consumer is not subscribed to any topics or assigned any partitions',
      );
    }
    const topics = await this.#topicsOf(this.#subscription, isAbandoned);
    if (this.#source !== null && topics.join() === this.#topics.join()) return this.#source;
    await this.#drop();
    this.#expectOpen();
    this.#topics = topics;
    this.#source = memberOf(this.cluster, topics, this.#sourceOptions);
    return this.#source;
  }

  async #topicsOf({ topics, pattern }: Subscription, isAbandoned: () => boolean): Promise<readonly string[]> {
    const { clock } = this.#host;
    if (pattern === null) return topics;
    if (clock.monotonicMs() - this.#matchedMs < patternMs) return this.#topics;
    const may = this.#host.mayDo(this.options.user);
    const found = await pattern.matchingTopics(
      (name) => !this.#host.isInternalTopic(name) && may('DESCRIBE', name),
      () => this.#isClosed || isAbandoned(),
    );
    this.#expectOpen();
    if (found === null) throw unavailable('topic_pattern has not been matched against all topics yet; retry, or simplify it');
    this.#matchedMs = clock.monotonicMs();
    return found;
  }

  async #drop(): Promise<void> {
    const source = this.#source;
    this.#source = null;
    this.#topics = [];
    this.#buffer.clear();
    await source?.close();
    this.cluster.closeLane(this.#sourceOptions.commitLane);
  }
}

/** Returns how many leading records fit. The first record of a response always fits. */
function countWithin(records: readonly ConsumedRecord[], maxBytes: number, isFirst: boolean): number {
  let bytes = 0;
  for (const [i, record] of records.entries()) {
    bytes += sizeOf(record);
    if (bytes > maxBytes && !(isFirst && i === 0)) return i;
  }
  return records.length;
}

function sizeOf({ key, value }: ConsumedRecord): number {
  return (key?.length ?? 0) + (value?.length ?? 0);
}

function exclusive(): RestError {
  const message = 'Illegal state: Subscription to topics, partitions and pattern are mutually exclusive';
  return new RestError(restCodes.illegalState, message);
}
