/**
 * Records who writes to and reads from each topic on this broker, and for how long it can vouch that a topic was not used.
 *
 * The Produce, Fetch and ShareFetch handlers report their requests. Replication, the backup and the tier use none of them, so
 * they are never counted. Uses without requests are sampled (`standing-uses.ts`).
 *
 * Nothing is stored, so a broker that restarts or is removed takes its observations with it, and clients cannot use a partition
 * while its leader is down. Every broker therefore resets its observed time when any broker is fenced, unfenced or removed.
 * Within that time, the brokers together have seen every use, wherever the leaders and coordinators have moved.
 */
import { Slices, type EventLoop, type Limits, type Timer, type Timers } from '@jackdaw/base';
import type { MetadataDelta, TopicImage } from '@jackdaw/metadata';
import { zeroUuid, type ProduceRequest } from '@jackdaw/protocol';
import { fullReadIntervalMs } from '../../core/fetch/fetch-partitions.ts';
import type { Principal } from '../../core/security/principal.ts';
import { to, type AccessGuard } from '../../core/security/access-guard.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import { brokerAsProducer, mirrorUser, standingUses, type StandingUseSources } from './standing-uses.ts';
import { connectedUser, type TopicUser, type UserConnection } from './topic-user.ts';
import { UsageTable } from './usage-table.ts';
import type { UserActivity } from './user-activity.ts';

export interface UsageBroker extends StandingUseSources, EventLoop {
  readonly timers: Timers;
  readonly limits: Limits;
  readonly onError: (error: unknown) => void;
}

/** A topic of a fetch. Older request versions have the name instead of the id. */
export interface FetchedTopic {
  readonly topicId: string;
  readonly topic?: string;
}

interface WaitingFetch {
  readonly connection: UserConnection;
  readonly access: AccessGuard;
  readonly partitions: { values(): Iterable<FetchedTopic> };
}

export interface ObservedTopic {
  readonly observedMs: number;
  readonly unusedMs: number;
  readonly users: Iterable<UserActivity>;
}

/** A connection's identities, and the fields that they were built from. */
interface ConnectionUsers {
  readonly principal: Principal;
  readonly clientId: string;
  readonly clientSoftware: string;
  readonly producer: TopicUser | null;
  readonly reader: TopicUser | null;
}

/** A fetch that may wait longer must be passed to `whileWaiting`. Most clients wait 500 ms, and so avoid that cost. */
export const shortFetchWaitMs = 1_000;
/** How long a fetch may go on after its last recorded read: reads skip idle partitions, and short waits are not tracked. */
const unrecordedFetchMs = fullReadIntervalMs + shortFetchWaitMs;
const sampleIntervalMs = 10_000;
const readTopic = to('READ', 'TOPIC');

export class UsageService implements BrokerFeature {
  readonly #broker: UsageBroker;
  readonly #table: UsageTable;
  readonly #connections = new WeakMap<UserConnection, ConnectionUsers>();
  readonly #waitingFetches = new Set<WaitingFetch>();
  /** The ids of the topics that had a standing use in the last sample. */
  readonly #sampledTopicIds = new Set<string>();
  #observedSinceMs: number;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(broker: UsageBroker) {
    this.#broker = broker;
    this.#table = new UsageTable(broker.limits.ledgerOf('topicUsage'));
    this.#observedSinceMs = broker.clock.monotonicMs();
  }

  /** Starts the periodic sampling and eviction. */
  start(): void {
    if (this.#isClosed) return;
    this.#timer = this.#broker.timers.setTimer(sampleIntervalMs, () => {
      this.#maintain()
        .catch(this.#broker.onError)
        .finally(() => this.start());
    });
  }

  /** Records an authorized request, even if its batches are then rejected. `connection` is null if a broker sent it. */
  onProduce(connection: UserConnection | null, { topicData }: ProduceRequest, atMs: number): void {
    const user = connection === null ? brokerAsProducer : this.#usersOf(connection).producer;
    if (user === null) return;
    for (const { name, topicId, partitionData } of topicData) {
      let bytes = 0;
      for (const { records } of partitionData) bytes += records?.length ?? 0;
      this.#table.record(this.#idOf(name, topicId), user, bytes, atMs);
    }
  }

  /** Records an authorized read, even if it returns nothing. */
  onRead(connection: UserConnection, { topic = '', topicId }: FetchedTopic, bytes: number, atMs: number): void {
    const user = this.#usersOf(connection).reader;
    if (user !== null) this.#table.record(this.#idOf(topic, topicId), user, bytes, atMs);
  }

  onMirrored(mirror: string, topicId: string, bytes: number): void {
    this.#table.record(topicId, mirrorUser(mirror), bytes, this.#broker.clock.monotonicMs());
  }

  /** Counts the fetch as a current reader of its topics until `response` settles. */
  async whileWaiting<T>(
    { connection, access }: Pick<WaitingFetch, 'connection' | 'access'>,
    partitions: WaitingFetch['partitions'],
    response: Promise<T>,
  ): Promise<T> {
    const fetch = { connection, access, partitions };
    this.#waitingFetches.add(fetch);
    try {
      return await response;
    } finally {
      this.#waitingFetches.delete(fetch);
    }
  }

  /** Records the uses that are going on without new requests. Call it before `observe`. */
  async refresh(slices: Slices): Promise<void> {
    const { image, clock } = this.#broker;
    await this.#sample(slices);
    for (const { connection, access, partitions } of [...this.#waitingFetches]) {
      for (const fetched of partitions.values()) {
        if (slices.isOver) await new Promise<void>(slices.next);
        const topic = image().topicsById.get(this.#idOf(fetched.topic ?? '', fetched.topicId));
        if (topic === undefined || !access.wouldAllow(readTopic, topic.name)) continue;
        this.onRead(connection, fetched, 0, clock.monotonicMs());
      }
    }
  }

  /** The time until `nowMs` for which all brokers have been up. */
  observedMs(nowMs: number): number {
    for (const { fenced } of this.#broker.image().brokers.values()) if (fenced) return 0;
    return Math.max(0, nowMs - this.#observedSinceMs);
  }

  /** `nowMs` must have been read before the last `refresh`, so that a long refresh does not make a current use look old. */
  observe({ id, partitions }: TopicImage, nowMs: number): ObservedTopic {
    const topic = this.#table.get(id);
    if (topic === undefined) return { observedMs: 0, unusedMs: 0, users: [] };
    let observedMs = Math.max(0, Math.min(this.observedMs(nowMs), nowMs - topic.availableSinceMs));
    for (const { leader } of partitions.values()) if (leader < 0) observedMs = 0;
    const unusedMs = Math.max(0, Math.min(observedMs, nowMs - topic.lastUseMs - unrecordedFetchMs));
    return { observedMs, unusedMs, users: topic.users?.values() ?? [] };
  }

  onMetadata(delta: MetadataDelta): void {
    const nowMs = this.#broker.clock.monotonicMs();
    for (const { before, after } of delta.changedBrokers.values()) {
      if (before?.fenced !== after?.fenced || before?.incarnationId !== after?.incarnationId) this.#observedSinceMs = nowMs;
    }
    for (const topicId of delta.deletedTopics.keys()) this.#table.deleteTopic(topicId);
    for (const topicId of delta.createdTopics.keys()) this.#table.addTopic(topicId, nowMs);
    for (const { topicId, before } of delta.partitions()) {
      const topic = before !== null && before.leader < 0 ? this.#table.get(topicId) : undefined;
      if (topic !== undefined) topic.availableSinceMs = nowMs;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #maintain(): Promise<void> {
    const slices = new Slices('topic usage', this.#broker, { isPeriodic: true });
    const eviction = this.#table.evictIdle(this.#broker.clock.monotonicMs());
    while (eviction.next().done !== true) if (slices.isOver) await new Promise<void>(slices.next);
    await this.#sample(slices);
  }

  async #sample(slices: Slices): Promise<void> {
    const { image, clock } = this.#broker;
    const nowMs = clock.monotonicMs();
    // A use that the last sample found may have lasted until just now.
    for (const topicId of this.#sampledTopicIds) {
      const topic = this.#table.get(topicId);
      if (topic !== undefined) topic.lastUseMs = nowMs;
    }
    this.#sampledTopicIds.clear();
    for (const [topicName, user] of standingUses(this.#broker)) {
      const topicId = image().topicIdsByName.get(topicName);
      if (topicId !== undefined) {
        this.#table.record(topicId, user, 0, nowMs);
        this.#sampledTopicIds.add(topicId);
      }
      if (slices.isOver) await new Promise<void>(slices.next);
    }
  }

  /** Returns '' for an unknown name. */
  #idOf(name: string, topicId: string): string {
    return topicId !== zeroUuid && topicId !== '' ? topicId : (this.#broker.image().topicIdsByName.get(name) ?? '');
  }

  /** Builds the identities only for a connection's first request, and when its user, client id or software has changed. */
  #usersOf(connection: UserConnection): ConnectionUsers {
    const { principal, clientId, clientSoftware } = connection;
    const known = this.#connections.get(connection);
    if (known?.principal === principal && known.clientId === clientId && known.clientSoftware === clientSoftware) return known;
    const users = {
      principal,
      clientId,
      clientSoftware,
      producer: connectedUser('producer', connection),
      reader: connectedUser('reader', connection),
    };
    this.#connections.set(connection, users);
    return users;
  }
}
