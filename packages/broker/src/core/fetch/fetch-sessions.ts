/**
 * Incremental fetch sessions (KIP-227). The broker remembers a consumer's partitions, so that requests and responses carry only
 * changes.
 *
 * Both the number of sessions (`max.incremental.fetch.session.cache.slots`) and their total partition count are bounded. When
 * the cache is full, it evicts the least recently used session if that has been idle long enough, or a session of a user above
 * their fair share. Otherwise the new consumer fetches without a session, which always works.
 *
 * librdkafka and kafkajs use no sessions, and name all their partitions in every fetch. If those are many, the broker keeps them
 * in a session that the client never learns of, so that the connection's next fetch does not read the idle ones again.
 */
import { buggify, FairBudget, Ledger, YoungMap, type Clock, type Lease, type Randomness } from '@jackdaw/base';
import { ErrorCode, longNameBytes, type FetchRequest } from '@jackdaw/protocol';
import { FetchPartitions, widePartitions, type PartitionKey, type TrackedPartition } from './fetch-partitions.ts';

interface Session {
  readonly id: number;
  readonly owner: string;
  readonly usesTopicIds: boolean;
  /** Epoch of the next request; wraps from 2^31 − 1 to 1. */
  nextEpoch: number;
  readonly partitions: FetchPartitions;
  lastUsedMs: number;
  readonly slot: Lease;
  /** Tracks the total weight of the session's partitions (see {@link weightOf}). */
  readonly size: Lease;
}

interface HiddenSession {
  readonly session: Session;
  readonly keyOf: KeyOf;
}

export interface FetchConnection {
  /** A session counts toward this user's fair share, and is invisible to other users. */
  readonly owner: string;
  readonly isClosed: boolean;
  addCloseListener(listener: () => void): void;
}

export interface FetchPlan {
  /** 0 if there is no session, in which case the response lists every partition. */
  readonly sessionId: number;
  readonly isIncremental: boolean;
  /** If false, the caller must close `partitions` after the fetch. */
  readonly isKept: boolean;
  readonly partitions: FetchPartitions;
}

export type FetchPlanResult = FetchPlan | { readonly error: ErrorCode };

const noSession = 0;
const initialEpoch = 0;
const finalEpoch = -1;
const maxEpoch = 0x7fff_ffff;
/** A session idle for so long may be evicted for a new one; Kafka's `min.incremental.fetch.session.eviction.ms`. */
const evictionMs = 120_000;

/**
 * All fetch sessions together may hold this many partitions per session cache slot, but at least `minSessionPartitions`. Each
 * partition takes about 300 bytes.
 */
const partitionsPerSlot = 250;
export const minSessionPartitions = 250_000;

export class FetchSessions {
  readonly #clock: Clock;
  readonly #random: Randomness;
  readonly #slots: FairBudget;
  readonly #partitions: FairBudget;
  /** Ordered from least to most recently used. */
  readonly #sessions = new YoungMap<number, Session>();
  /** An entry's session may have been removed. */
  readonly #hidden = new WeakMap<FetchConnection, HiddenSession>();

  constructor({ clock, random, slots }: { clock: Clock; random: Randomness; slots: Ledger }) {
    this.#clock = clock;
    this.#random = random;
    this.#slots = new FairBudget(slots);
    const amount = (): number => Math.max(minSessionPartitions, partitionsPerSlot * slots.capacity);
    this.#partitions = new FairBudget(new Ledger({ amount }));
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** Number of partitions in all sessions, for metrics. */
  get partitionCount(): number {
    return this.#partitions.used;
  }

  partitionCountOf(sessionId: number): number {
    return this.#sessions.get(sessionId)?.partitions.size ?? 0;
  }

  /** Resolves a request against its session. A connection must have finished its previous fetch. */
  plan(request: FetchRequest, usesTopicIds: boolean, connection: FetchConnection): FetchPlanResult {
    const { owner } = connection;
    const { sessionId, sessionEpoch } = request;
    const found = this.#sessions.get(sessionId);
    const session = found?.owner === owner ? found : undefined;
    if (sessionEpoch === initialEpoch || sessionEpoch === finalEpoch) {
      this.#remove(session);
      if (sessionEpoch === initialEpoch) return this.#planNewSession(request, usesTopicIds, owner);
      return this.#planWithoutSession(request, usesTopicIds, connection);
    }
    if (session === undefined) return { error: ErrorCode.FETCH_SESSION_ID_NOT_FOUND };
    if (session.nextEpoch !== sessionEpoch) return { error: ErrorCode.INVALID_FETCH_SESSION_EPOCH };
    if (session.usesTopicIds !== usesTopicIds) return { error: ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR };
    this.#touch(session);
    const growth = updatePartitions(session.partitions, request) - forgetPartitions(session, request);
    if (growth < 0) session.size.shrink(-growth);
    const isTooLarge = growth > 0 && !session.size.tryGrow(growth);
    if (session.partitions.size === 0 || isTooLarge) this.#remove(session);
    // The client falls back to a full fetch and continues without a session.
    if (isTooLarge) return { error: ErrorCode.FETCH_SESSION_ID_NOT_FOUND };
    const { id, partitions } = session;
    return { sessionId: partitions.size === 0 ? noSession : id, isIncremental: true, isKept: partitions.size > 0, partitions };
  }

  #planNewSession(request: FetchRequest, usesTopicIds: boolean, owner: string): FetchPlan {
    const partitions = new FetchPartitions();
    const weight = updatePartitions(partitions, request);
    const session = partitions.size > 0 ? this.#create({ partitions, usesTopicIds, owner }, weight) : null;
    return { sessionId: session?.id ?? noSession, isIncremental: false, isKept: session !== null, partitions };
  }

  #planWithoutSession(request: FetchRequest, usesTopicIds: boolean, connection: FetchConnection): FetchPlan {
    const { owner } = connection;
    const last = this.#hidden.get(connection);
    const isCached = last !== undefined && this.#sessions.get(last.session.id) === last.session;
    if (isCached && last.session.owner === owner && tryRepeat(last, request)) {
      this.#touch(last.session);
      return { sessionId: noSession, isIncremental: false, isKept: true, partitions: last.session.partitions };
    }
    if (isCached) this.#remove(last.session);
    const partitions = new FetchPartitions();
    const keyOf = keysWithin(request);
    const weight = updatePartitions(partitions, request, keyOf);
    const isWide = partitions.size >= widePartitions || buggify('broker: narrow fetch gets a hidden session');
    // Leave half of the cache to the clients that ask for a session.
    const hasRoom =
      2 * (this.#partitions.used + weight) <= this.#partitions.capacity && 2 * this.#slots.used < this.#slots.capacity;
    const session = isWide && hasRoom && !connection.isClosed ? this.#create({ partitions, usesTopicIds, owner }, weight) : null;
    if (session !== null) {
      this.#hidden.set(connection, { session, keyOf });
      if (last === undefined) connection.addCloseListener(() => this.#remove(this.#hidden.get(connection)?.session));
    }
    return { sessionId: noSession, isIncremental: false, isKept: session !== null, partitions };
  }

  #create(fields: Pick<Session, 'partitions' | 'usesTopicIds' | 'owner'>, weight: number): Session | null {
    const { partitions, usesTopicIds, owner } = fields;
    if (weight > this.#partitions.capacity) return null;
    const isFull = (): boolean => weight > this.#partitions.ledger.free || this.#slots.used >= this.#slots.capacity;
    while (isFull()) if (!this.#evictOne()) break;
    const newId = (): number => 1 + Math.floor(this.#random.float() * (maxEpoch - 1));
    let id = newId();
    while (this.#sessions.has(id)) id = newId();
    const evict = (): void => this.#remove(session);
    const [slot, size] = [this.#slots.open(owner, evict), this.#partitions.open(owner, evict)];
    const session: Session = {
      id,
      owner,
      usesTopicIds,
      nextEpoch: 1,
      partitions,
      lastUsedMs: this.#clock.monotonicMs(),
      slot,
      size,
    };
    this.#sessions.set(id, session);
    if (slot.tryGrow(1) && size.tryGrow(weight)) return session;
    this.#remove(session);
    return null;
  }

  #remove(session: Session | undefined): void {
    if (session === undefined || !this.#sessions.delete(session.id)) return;
    session.partitions.close();
    session.slot.release();
    session.size.release();
  }

  #evictOne(): boolean {
    for (const session of this.#sessions.values()) {
      if (this.#clock.monotonicMs() - session.lastUsedMs < evictionMs) return false;
      this.#remove(session);
      return true;
    }
    return false;
  }

  #touch(session: Session): void {
    session.nextEpoch = session.nextEpoch === maxEpoch ? 1 : session.nextEpoch + 1;
    session.lastUsedMs = this.#clock.monotonicMs();
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
  }
}

/** Key of a partition within a session. */
function partitionKey(topic: { topic: string; topicId: string }, partition: number): string {
  return `${topic.topicId}/${topic.topic}/${partition}`;
}

type RequestedPartition = FetchRequest['topics'][number]['partitions'][number];
type KeyOf = (topic: FetchRequest['topics'][number], partition: number) => PartitionKey;

/** Returns keys that are unique only among the request's topics. They are numbers, because building strings is slow. */
function keysWithin(request: FetchRequest): KeyOf {
  const topicCount = request.topics.length;
  const indexes = new Map<string, number>();
  return ({ topic, topicId }, partition) => {
    // A request has either names or ids.
    const nameOrId = topic === '' ? topicId : topic;
    let index = indexes.get(nameOrId);
    if (index === undefined) indexes.set(nameOrId, (index = indexes.size));
    return partition * topicCount + index;
  };
}

/** A partition counts as one, or more if its topic's name is too long to be valid. */
function weightOf({ topic }: { readonly topic: string }): number {
  return 1 + Math.floor(topic.length / longNameBytes);
}

/** Applies the request's added and updated partitions. Returns the weight of those that it added. */
function updatePartitions(partitions: FetchPartitions, request: FetchRequest, keyOf: KeyOf = partitionKey): number {
  let growth = 0;
  for (const topic of request.topics) {
    for (const partition of topic.partitions) {
      const key = keyOf(topic, partition.partition);
      let known = partitions.get(key);
      if (known === undefined) {
        known = partitions.add(key, topic, partition.partition);
        growth += weightOf(topic);
      }
      updatePosition(partitions, known, partition);
    }
  }
  partitions.beginFetch();
  return growth;
}

/**
 * Applies a request that names the same partitions as the session, in any order, and activates those whose position has changed.
 * Returns false for any other request, after which the session must not be used.
 */
function tryRepeat({ session: { partitions }, keyOf }: HiddenSession, request: FetchRequest): boolean {
  const requested: TrackedPartition[] = [];
  for (const topic of request.topics) {
    for (const partition of topic.partitions) {
      const known = partitions.get(keyOf(topic, partition.partition));
      if (known?.partition !== partition.partition || known.topicId !== topic.topicId || known.topic !== topic.topic)
        return false;
      requested.push(known);
      const isSame =
        known.fetchOffset === partition.fetchOffset &&
        known.currentLeaderEpoch === partition.currentLeaderEpoch &&
        known.lastFetchedEpoch === partition.lastFetchedEpoch &&
        known.maxBytes === partition.partitionMaxBytes;
      if (!isSame) updatePosition(partitions, known, partition);
    }
  }
  partitions.beginFetch();
  return partitions.tryRepeat(requested);
}

function updatePosition(partitions: FetchPartitions, known: TrackedPartition, requested: RequestedPartition): void {
  known.currentLeaderEpoch = requested.currentLeaderEpoch;
  known.fetchOffset = requested.fetchOffset;
  known.lastFetchedEpoch = requested.lastFetchedEpoch;
  known.maxBytes = requested.partitionMaxBytes;
  partitions.activate(known);
}

/** Removes the request's forgotten partitions, and returns their weight. */
function forgetPartitions(session: Session, request: FetchRequest): number {
  let weight = 0;
  for (const topic of request.forgottenTopicsData) {
    for (const partition of topic.partitions) {
      if (session.partitions.delete(partitionKey(topic, partition))) weight += weightOf(topic);
    }
  }
  return weight;
}
