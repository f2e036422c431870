/**
 * A consumer with manually assigned partitions. It prefetches with one in-flight request per broker, and uses no fetch
 * sessions.
 *
 * A partition is fetched again only after `poll` has returned its buffered records, so memory is bounded by one response per
 * broker. With `readsAhead` it is bounded by two. The second is handled only once the first has been returned, so positions and
 * errors are the same as without it. Records are decoded only as `poll` returns them, so most of them never survive a garbage
 * collection.
 *
 * Leader and epoch errors trigger a metadata refresh, and an out-of-range offset follows `autoOffsetReset`. With a rack, the
 * leader may redirect the consumer to a nearby replica; after an error there it returns to the leader.
 */
import { asError } from '@jackdaw/base';
import {
  ErrorCode,
  isRetriable as isRetriableCode,
  zeroUuid,
  type FetchRequestDraft,
  type FetchResponse,
} from '@jackdaw/protocol';
import { listOffsets } from './admin/offsets.ts';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import type { Assignment, ConsumerOptions, StartPosition } from './consumer-options.ts';
import { isRetriable, KafkaError } from './errors.ts';
import { openFetched, type LazyRecords } from './fetched-batches.ts';
import type { ClientPlatform } from './platform.ts';
import { partitionKey, type ConsumedRecord, type TopicPartition } from './records.ts';
import type { OpenTransaction } from './transaction-status.ts';
import { sleepUnlessAborted } from './sleep.ts';

interface PartitionState extends TopicPartition {
  readonly key: string;
  /** The requested start position, until it has been resolved to an offset. `nearest` clamps `fetchOffset` to the log. */
  start: StartPosition | 'nearest' | undefined;
  /** The offset of the next fetch. Valid only when `start` is undefined. */
  fetchOffset: number;
  /** The record that `poll` returns next, and the ones after it. Null if none is buffered. */
  buffered: { next: ConsumedRecord; readonly rest: Iterator<ConsumedRecord> } | null;
  /** A response that arrived while records were still buffered, and the broker that sent it. */
  nextResponse: { readonly part: FetchPart; readonly nodeId: number } | null;
  /** The offset up to which the last fetch could have read, at this consumer's isolation level. Infinity before the first. */
  readableEnd: number;
  isFetching: boolean;
  isPaused: boolean;
  /** The high watermark from the last fetch, or -1 before the first. */
  highWatermark: number;
  /** The preferred read replica (KIP-392), and when that choice expires. */
  preferredReplica: { readonly nodeId: number; readonly untilMs: number } | null;
  /** After an error from the preferred read replica, fetch from the leader until this time. */
  leaderOnlyUntilMs: number;
  /** Whether the last fetch started at or after the last stable offset, with records beyond it. */
  isAtOpenTransaction?: boolean;
}

/** Why a blocked `poll` resumed. */
type WakeReason = 'woken' | 'interrupted';

type FetchPart = FetchResponse['responses'][number]['partitions'][number];

/** How long to fetch from the leader after an error from the preferred read replica. */
const leaderOnlyMs = 1_000;

let nextLane = 1;

export class Consumer {
  readonly #cluster: Cluster;
  readonly #platform: ClientPlatform;
  readonly #options: Required<Omit<ConsumerOptions, 'decode' | 'prefilter' | 'autoOffsetReset'>>;
  readonly #autoOffsetReset: ConsumerOptions['autoOffsetReset'];
  readonly #decode: ConsumerOptions['decode'];
  readonly #prefilter: ConsumerOptions['prefilter'];
  readonly #lane = `fetch-${nextLane++}`;
  #partitions = new Map<string, PartitionState>();
  readonly #busyNodes = new Set<number>();
  /** Thrown by the next `poll`. */
  #failure: Error | undefined;
  #wakeUps: ((reason: WakeReason) => void)[] = [];
  #backgroundTask: Promise<void> | undefined;
  #consecutiveFailures = 0;
  #isClosed = false;
  readonly #closing = new AbortController();

  constructor(cluster: Cluster, options: ConsumerOptions = {}) {
    this.#cluster = cluster;
    this.#platform = cluster.options.platform;
    this.#options = {
      isolationLevel: options.isolationLevel ?? 'read_uncommitted',
      maxWaitMs: options.maxWaitMs ?? 500,
      minBytes: options.minBytes ?? 1,
      maxBytes: options.maxBytes ?? 50 * 1024 * 1024,
      maxPartitionBytes: options.maxPartitionBytes ?? 1024 * 1024,
      maxPollRecords: options.maxPollRecords ?? 500,
      readsAhead: options.readsAhead ?? false,
      rack: options.rack ?? '',
      onOffsetOutOfRange: options.onOffsetOutOfRange ?? (() => undefined),
    };
    this.#autoOffsetReset = options.autoOffsetReset;
    this.#decode = options.decode;
    this.#prefilter = options.prefilter;
    if (this.#options.readsAhead && this.#decode !== undefined) throw new RangeError('readsAhead cannot be combined with decode');
  }

  /** Replaces the assignment and discards all buffered records. */
  assign(assignments: readonly Assignment[]): void {
    this.#partitions = new Map(
      assignments.map(({ topic, partition, start }) => [partitionKey(topic, partition), newState({ topic, partition }, start)]),
    );
    this.#wake();
  }

  get assignment(): TopicPartition[] {
    return [...this.#partitions.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  /** The partitions in which a read_committed consumer is waiting for a transaction to end, with its position there. */
  get openTransactions(): OpenTransaction[] {
    if (this.#options.isolationLevel !== 'read_committed') return [];
    const waiting = [...this.#partitions.values()].filter((state) => state.isAtOpenTransaction === true);
    return waiting.map(({ topic, partition, fetchOffset }) => ({ topic, partition, offset: fetchOffset }));
  }

  seek(topic: string, partition: number, start: StartPosition): void {
    const key = partitionKey(topic, partition);
    const old = this.#partitions.get(key);
    if (old === undefined) throw new RangeError(`${topic}-${partition} is not assigned`);
    this.#partitions.set(key, { ...newState(old, start), isPaused: old.isPaused });
    this.#wake();
  }

  pause(partitions: readonly TopicPartition[]): void {
    for (const { topic, partition } of partitions) this.#expect(topic, partition).isPaused = true;
  }

  resume(partitions: readonly TopicPartition[]): void {
    for (const { topic, partition } of partitions) this.#expect(topic, partition).isPaused = false;
    this.#wake();
  }

  /** Returns the offset of the next record that `poll` will return, or undefined until the start position is resolved. */
  position(topic: string, partition: number): number | undefined {
    const { buffered, start, fetchOffset } = this.#expect(topic, partition);
    if (typeof start === 'number') return start;
    return buffered?.next.offset ?? (start === undefined ? fetchOffset : undefined);
  }

  /** Returns the high watermark from the last fetch, or undefined before the first. */
  highWatermark(topic: string, partition: number): number | undefined {
    const { highWatermark } = this.#expect(topic, partition);
    return highWatermark < 0 ? undefined : highWatermark;
  }

  /**
   * Returns records as soon as any are available. Returns an empty list after `timeoutMs`, or when {@link interrupt} is called.
   */
  async poll(timeoutMs: number): Promise<ConsumedRecord[]> {
    const deadlineMs = this.#platform.clock.monotonicMs() + timeoutMs;
    for (;;) {
      if (this.#isClosed) return [];
      if (this.#options.readsAhead) this.#handleNextResponses();
      if (this.#failure !== undefined) {
        const failure = this.#failure;
        this.#failure = undefined;
        throw failure;
      }
      const records = this.#takeBuffered();
      this.#startWork();
      const remainingMs = deadlineMs - this.#platform.clock.monotonicMs();
      if (records.length > 0 || remainingMs <= 0) return records;
      if ((await this.#sleepUntilWoken(remainingMs)) === 'interrupted') return [];
    }
  }

  /** Makes a waiting `poll` return. */
  interrupt(): void {
    this.#wake('interrupted');
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#closing.abort();
    this.#cluster.closeLane(this.#lane);
    this.#wake('interrupted');
    await this.#backgroundTask;
  }

  #expect(topic: string, partition: number): PartitionState {
    const state = this.#partitions.get(partitionKey(topic, partition));
    if (state === undefined) throw new RangeError(`${topic}-${partition} is not assigned`);
    return state;
  }

  #handleNextResponses(): void {
    for (const state of this.#partitions.values()) {
      if (state.nextResponse === null || hasBuffered(state)) continue;
      const { part, nodeId } = state.nextResponse;
      state.nextResponse = null;
      try {
        void this.#onFetched(state, part, nodeId);
      } catch (error) {
        this.#onFailure(error);
      }
    }
  }

  #takeBuffered(): ConsumedRecord[] {
    const taken: ConsumedRecord[] = [];
    for (const [key, state] of this.#partitions) {
      if (state.isPaused || !hasBuffered(state)) continue;
      // Move the partition to the end of the map, so that a busy one cannot starve the others.
      this.#partitions.delete(key);
      this.#partitions.set(key, state);
      this.#takeFrom(state, taken);
      if (taken.length >= this.#options.maxPollRecords) break;
    }
    return taken;
  }

  #takeFrom(state: PartitionState, taken: ConsumedRecord[]): void {
    const { buffered } = state;
    if (buffered === null) return;
    try {
      while (state.buffered !== null && taken.length < this.#options.maxPollRecords) {
        taken.push(buffered.next);
        const following = buffered.rest.next();
        if (following.done === true) state.buffered = null;
        else buffered.next = following.value;
      }
    } catch (error) {
      // Go back to the record that could not be decoded. This also discards a response that was read ahead.
      this.seek(state.topic, state.partition, buffered.next.offset + 1);
      this.#onFailure(error);
    }
  }

  /** Starts resolving unknown positions and leaders, and sends a fetch to every broker that has none in flight. */
  #startWork(): void {
    const active = [...this.#partitions.values()].filter((state) => !state.isPaused && !state.isFetching);
    const fetchable = active.filter(
      (state) => state.nextResponse === null && (!hasBuffered(state) || (this.#options.readsAhead && hasBacklog(state))),
    );
    const unknown = fetchable.filter((state) => state.start !== undefined);
    if (unknown.length > 0) this.#runInBackground(() => this.#resolveStarts(unknown));
    const byLeader = new Map<number, PartitionState[]>();
    let lacksLeader = false;
    for (const state of fetchable) {
      if (state.start !== undefined) continue;
      const source = this.#sourceOf(state);
      if (source === undefined) lacksLeader = true;
      else if (!this.#busyNodes.has(source)) byLeader.set(source, [...(byLeader.get(source) ?? []), state]);
    }
    if (lacksLeader) this.#runInBackground(() => this.#refreshMetadata());
    // A broker takes one fetch at a time, and holds it for `maxWaitMs` if it finds no records. So wait for the partitions that
    // still have records to process and more to fetch, unless another partition has run out in the middle of its backlog.
    const holding = new Set(active.map((state) => state.nextResponse?.nodeId));
    if (!this.#options.readsAhead) {
      for (const state of active) if (hasBuffered(state) && hasBacklog(state)) holding.add(this.#sourceOf(state));
    }
    for (const [leader, states] of byLeader) {
      if (holding.has(leader) && !states.some((state) => !hasBuffered(state) && hasBacklog(state))) continue;
      void this.#fetch(leader, states);
    }
  }

  /** Returns the broker to fetch from: the preferred read replica if there is one, otherwise the leader. */
  #sourceOf(state: PartitionState): number | undefined {
    if (state.preferredReplica !== null && state.preferredReplica.untilMs <= this.#platform.clock.monotonicMs())
      state.preferredReplica = null;
    return state.preferredReplica?.nodeId ?? this.#leaderOf(state);
  }

  #leaderOf({ topic, partition }: PartitionState): number | undefined {
    return this.#cluster.cachedLeaderOf(topic, partition);
  }

  /** Runs one background task at a time. A retriable failure is ignored; any other is thrown by the next `poll`. */
  #runInBackground(work: () => Promise<void>): void {
    if (this.#backgroundTask !== undefined || this.#isClosed) return;
    this.#backgroundTask = work()
      .then(() => undefined)
      .catch((error: unknown) => this.#onFailure(error))
      .finally(() => {
        this.#backgroundTask = undefined;
        this.#wake();
      });
  }

  #onFailure(error: unknown): void {
    if (this.#isClosed || (isRetriable(error) && !this.#cluster.isClosed)) return;
    this.#failure = asError(error);
  }

  async #refreshMetadata(): Promise<void> {
    await sleepUnlessAborted(this.#platform.scheduler, this.#cluster.backoffMs(this.#consecutiveFailures++), undefined);
    if (this.#isClosed) return;
    await this.#cluster.fetchMetadata([...new Set([...this.#partitions.values()].map((state) => state.topic))]);
  }

  async #resolveStarts(states: readonly PartitionState[]): Promise<void> {
    const queries: { state: PartitionState; at: Exclude<StartPosition, number> }[] = [];
    const outOfRange: PartitionState[] = [];
    for (const state of states) {
      if (typeof state.start === 'number') moveTo(state, state.start);
      else if (state.start === 'nearest') outOfRange.push(state);
      else if (state.start !== undefined) queries.push({ state, at: state.start });
    }
    if (outOfRange.length > 0) await this.#clampToLog(outOfRange);
    if (queries.length === 0) return;
    const options = { isolationLevel: this.#options.isolationLevel, signal: this.#closing.signal };
    const found = await listOffsets(
      this.#cluster,
      queries.map(({ state, at }) => ({ topic: state.topic, partition: state.partition, at })),
      options,
    );
    const afterEnd = queries.filter((_query, i) => found[i]?.offset === -1);
    const ends = await listOffsets(
      this.#cluster,
      afterEnd.map(({ state }) => ({ topic: state.topic, partition: state.partition, at: 'latest' as const })),
      options,
    );
    queries.forEach((query, i) => {
      const offset = found[i]?.offset ?? -1;
      // No record is at or after the timestamp, so start at the end of the log.
      moveTo(query.state, offset >= 0 ? offset : (ends[afterEnd.indexOf(query)]?.offset ?? 0));
    });
  }

  async #clampToLog(states: readonly PartitionState[]): Promise<void> {
    const options = { isolationLevel: this.#options.isolationLevel, signal: this.#closing.signal };
    const offsetsAt = async (at: 'earliest' | 'latest'): Promise<number[]> => {
      const queries = states.map(({ topic, partition }) => ({ topic, partition, at }));
      return (await listOffsets(this.#cluster, queries, options)).map(({ offset }) => offset);
    };
    const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
    for (const [i, state] of states.entries()) moveTo(state, Math.max(starts[i] ?? 0, Math.min(state.fetchOffset, ends[i] ?? 0)));
  }

  async #fetch(leader: number, states: readonly PartitionState[]): Promise<void> {
    this.#busyNodes.add(leader);
    for (const state of states) state.isFetching = true;
    try {
      const { draft, names, hasTopicIds } = this.#toRequest(states);
      const timeoutMs = this.#options.maxWaitMs + this.#cluster.options.requestTimeoutMs;
      const limit = hasTopicIds ? {} : { maxVersion: 12 };
      const requested = new Set(states);
      const hasMoved = (): boolean => states.every((state) => (this.#leaderOf(state) ?? leader) !== leader);
      const watch = { maxWaitMs: this.#options.maxWaitMs, topics: [...new Set(states.map(({ topic }) => topic))], hasMoved };
      const callOptions = { lane: this.#lane, timeoutMs, watch, ...limit };
      const response = await this.#cluster.callLeader(leader, apis.fetch, draft, callOptions);
      if (response.errorCode !== 0) throw new KafkaError(response.errorCode);
      this.#cluster.learnBrokers(response.nodeEndpoints);
      for (const topic of response.responses) {
        const name = topic.topic === '' ? names.get(topic.topicId) : topic.topic;
        for (const part of topic.partitions) {
          const state = name === undefined ? undefined : this.#partitions.get(partitionKey(name, part.partitionIndex));
          // A seek or a new assignment replaced the state while the fetch was in flight, so the response is stale.
          if (state === undefined || !requested.has(state)) continue;
          if (hasBuffered(state)) {
            state.nextResponse = { part, nodeId: leader };
            continue;
          }
          const decoding = this.#onFetched(state, part, leader);
          if (decoding !== null) await decoding;
        }
      }
      this.#consecutiveFailures = 0;
    } catch (error) {
      this.#onFailure(error);
      for (const state of states) if (!this.#returnToLeader(state)) this.#cluster.forgetTopic(state.topic);
    } finally {
      for (const state of states) state.isFetching = false;
      this.#busyNodes.delete(leader);
      this.#wake();
    }
  }

  #toRequest(states: readonly PartitionState[]): { draft: FetchRequestDraft; names: Map<string, string>; hasTopicIds: boolean } {
    const { maxWaitMs, minBytes, maxBytes, maxPartitionBytes, isolationLevel } = this.#options;
    const nowMs = this.#platform.clock.monotonicMs();
    const rackId = states.some(({ leaderOnlyUntilMs: staysUntilMs }) => staysUntilMs > nowMs) ? '' : this.#options.rack;
    const topics = new Map<string, { partition: number; fetchOffset: number; partitionMaxBytes: number }[]>();
    for (const state of states) {
      const part = { partition: state.partition, fetchOffset: state.fetchOffset, partitionMaxBytes: maxPartitionBytes };
      topics.set(state.topic, [...(topics.get(state.topic) ?? []), part]);
    }
    const names = new Map<string, string>();
    const list = [...topics].map(([topic, partitions]) => {
      const topicId = this.#cluster.cachedTopic(topic)?.topicId ?? zeroUuid;
      names.set(topicId, topic);
      return { topic, topicId, partitions };
    });
    const limits = { maxWaitMs, minBytes, maxBytes };
    const draft = { ...limits, isolationLevel: isolationLevel === 'read_committed' ? 1 : 0, topics: list, rackId };
    return { draft, names, hasTopicIds: !names.has(zeroUuid) };
  }

  /** Handles one partition of a fetch response. Returns a promise only if a custom decoder is in use. */
  #onFetched(state: PartitionState, part: FetchPart, nodeId: number): Promise<void> | null {
    const { topic } = state;
    if (part.errorCode !== 0 && this.#returnToLeader(state)) return null;
    if (part.errorCode !== 0) {
      this.#cluster.learnLeader(topic, part.partitionIndex, part.currentLeader);
      this.#onPartitionError(state, part.errorCode, nodeId);
      return null;
    }
    if (part.preferredReadReplica >= 0) {
      const untilMs = this.#platform.clock.monotonicMs() + this.#cluster.options.metadataMaxAgeMs;
      state.preferredReplica = { nodeId: part.preferredReadReplica, untilMs };
      return null;
    }
    state.highWatermark = part.highWatermark;
    state.isAtOpenTransaction =
      part.lastStableOffset >= 0 && part.lastStableOffset <= state.fetchOffset && state.fetchOffset < part.highWatermark;
    const aborted = this.#options.isolationLevel === 'read_committed' ? (part.abortedTransactions ?? []) : null;
    state.readableEnd = aborted === null ? part.highWatermark : part.lastStableOffset;
    const bytes = part.records ?? new Uint8Array(0);
    const { partition, fetchOffset: fromOffset } = state;
    const fetched = { topic, partition, bytes, fromOffset, aborted };
    if (this.#decode === undefined || bytes.length === 0) {
      takeRecords(state, openFetched(fetched, this.#cluster.options.codecs, this.#prefilter));
      return null;
    }
    return this.#decode(fetched).then(({ records, nextOffset }) => takeRecords(state, { records: records.values(), nextOffset }));
  }

  /** Stops using the preferred read replica. Returns false if the consumer was already fetching from the leader. */
  #returnToLeader(state: PartitionState): boolean {
    if (state.preferredReplica === null) return false;
    state.preferredReplica = null;
    state.leaderOnlyUntilMs = this.#platform.clock.monotonicMs() + leaderOnlyMs;
    return true;
  }

  #onPartitionError(state: PartitionState, errorCode: number, asked: number): void {
    const { topic, partition } = state;
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      const autoOffsetReset = this.#autoOffsetReset ?? 'nearest';
      this.#options.onOffsetOutOfRange({ topic, partition }, state.fetchOffset);
      if (autoOffsetReset === 'none')
        this.#failure = new KafkaError(errorCode, `${topic}-${partition}: offset ${state.fetchOffset} is out of range`);
      else state.start = autoOffsetReset;
      return;
    }
    const isStale = isRetriableCode(errorCode) || errorCode === ErrorCode.FENCED_LEADER_EPOCH;
    // Drop the cached metadata only if it still names the broker that failed. If it already names another leader, fetch from
    // there next.
    if (isStale && (this.#leaderOf(state) ?? asked) === asked) this.#cluster.forgetTopic(topic);
    if (!isStale) this.#failure = new KafkaError(errorCode, `${topic}-${partition}: ${new KafkaError(errorCode).message}`);
  }

  #wake(reason: WakeReason = 'woken'): void {
    const wakeUps = this.#wakeUps;
    this.#wakeUps = [];
    for (const wakeUp of wakeUps) wakeUp(reason);
  }

  #sleepUntilWoken(timeoutMs: number): Promise<WakeReason> {
    return new Promise((resolve) => {
      const timer = this.#platform.scheduler.setTimer(timeoutMs, () => resolve('woken'));
      this.#wakeUps.push((reason) => {
        timer.cancel();
        resolve(reason);
      });
    });
  }
}

function newState({ topic, partition }: TopicPartition, start: StartPosition): PartitionState {
  const key = partitionKey(topic, partition);
  return {
    topic,
    partition,
    key,
    start,
    fetchOffset: 0,
    buffered: null,
    nextResponse: null,
    readableEnd: Infinity,
    isFetching: false,
    isPaused: false,
    highWatermark: -1,
    preferredReplica: null,
    leaderOnlyUntilMs: 0,
  };
}

function hasBuffered(state: PartitionState): boolean {
  return state.buffered !== null;
}

/** Whether the broker has more records, and would therefore respond to a fetch at once. */
function hasBacklog(state: PartitionState): boolean {
  return state.fetchOffset < state.readableEnd;
}

function takeRecords(state: PartitionState, { records, nextOffset }: LazyRecords): void {
  const first = records.next();
  state.buffered = first.done === true ? null : { next: first.value, rest: records };
  state.fetchOffset = nextOffset;
}

function moveTo(state: PartitionState, offset: number): void {
  state.fetchOffset = offset;
  state.start = undefined;
}
