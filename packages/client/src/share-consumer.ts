/**
 * A share group member (KIP-932). It acquires records exclusively and acknowledges each one individually.
 *
 * Heartbeats deliver the assignment, which other members may share. The consumer fetches only during `poll`, so it holds no
 * records that another member could be processing. Records that are not acknowledged within the lock duration are redelivered.
 */
import type { Timer } from '@jackdaw/base';
import { apis, ErrorCode, uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import type { AcknowledgeType, ShareConsumerOptions } from './consumer-options.ts';
import { isRetriable, KafkaError } from './errors.ts';
import type { ClientPlatform } from './platform.ts';
import { partitionKey, type TopicPartition } from './records.ts';
import {
  ShareSession,
  type SessionOptions,
  type SharedPartition,
  type SharedRecord,
  type AcquiredRecord,
} from './share-session.ts';

/** A failed acknowledgement. The record may be redelivered to any member. */
export interface AcknowledgementFailure {
  readonly record: SharedRecord;
  readonly error: Error;
}

interface Holder {
  readonly session: ShareSession;
  readonly taken: AcquiredRecord;
}

interface FetchLimits {
  readonly maxWaitMs: number;
  readonly maxRecords: number;
}

let nextLane = 1;

/** The heartbeat interval until the coordinator has sent one. */
const firstHeartbeatMs = 1_000;
const joinEpoch = 0;
const leaveEpoch = -1;
/** The backoff after a failed request. */
const retryBackoffMs = 100;

export class ShareConsumer {
  readonly memberId: string;
  readonly #cluster: Cluster;
  readonly #platform: ClientPlatform;
  readonly #options: ShareConsumerOptions;
  readonly #sessionOptions: SessionOptions;
  readonly #sessions = new Map<number, ShareSession>();
  readonly #busyNodes = new Set<number>();
  /** The session that acquired each record. Only that leader accepts the record's acknowledgement. */
  readonly #holders = new WeakMap<SharedRecord, Holder>();
  readonly #lane = `share-${nextLane++}`;
  #memberEpoch = joinEpoch;
  #heartbeatMs = firstHeartbeatMs;
  #heartbeatTimer: Timer | undefined;
  #heartbeatInFlight: Promise<void> | undefined;
  #assigned: readonly { readonly topicId: string; readonly partition: number }[] = [];
  #arrived: SharedRecord[] = [];
  #lastAsked = -1;
  #wakeUp: ((isInterrupted: boolean) => void) | undefined;
  #failure: Error | undefined;
  #isClosed = false;

  constructor(cluster: Cluster, options: ShareConsumerOptions) {
    this.#cluster = cluster;
    this.#platform = cluster.options.platform;
    this.#options = options;
    this.memberId = uuidOf(this.#platform.random.bytes(uuidBytes));
    this.#sessionOptions = {
      groupId: options.groupId,
      memberId: this.memberId,
      lane: `${this.#lane}-fetch`,
      maxBytes: options.maxBytes ?? 50 * 1024 * 1024,
      acquireMode: options.acquireMode ?? 'batch_optimized',
    };
  }

  /** The partitions assigned to this member. Other members may be assigned the same ones. */
  get assignment(): TopicPartition[] {
    return this.#assignedPartitions().map(({ topic, partition }) => ({ topic, partition }));
  }

  /** The acquisition lock duration, or 0 before the first fetch response. */
  get lockTimeoutMs(): number {
    return Math.max(0, ...[...this.#sessions.values()].map((session) => session.lockTimeoutMs));
  }

  /**
   * The next records; an empty list when `timeoutMs` has passed, or {@link interrupt} was called. The first call joins.
   * `maxRecords` replaces `maxPollRecords` in the fetches that this call sends.
   */
  async poll(timeoutMs: number, maxRecords = this.#options.maxPollRecords ?? 500): Promise<SharedRecord[]> {
    const deadlineMs = this.#platform.clock.monotonicMs() + timeoutMs;
    while (!this.#isClosed) {
      if (this.#failure !== undefined) {
        const failure = this.#failure;
        this.#failure = undefined;
        throw failure;
      }
      const records = this.#arrived;
      this.#arrived = [];
      const remainingMs = deadlineMs - this.#platform.clock.monotonicMs();
      if (records.length > 0 || remainingMs <= 0) return records;
      if (this.#memberEpoch === joinEpoch) this.#startHeartbeat();
      else this.#fetchFromLeaders(maxRecords);
      if (await this.#sleepUntilWoken(remainingMs)) return [];
    }
    return [];
  }

  /** Acknowledges records. Resolves once the brokers have responded, with the acknowledgements that failed. */
  async acknowledge(records: readonly SharedRecord[], type: AcknowledgeType = 'accept'): Promise<AcknowledgementFailure[]> {
    const bySession = new Map<ShareSession, AcquiredRecord[]>();
    for (const record of records) {
      const holder = this.#holders.get(record);
      if (holder === undefined) throw new RangeError('only records that this consumer has acquired can be acknowledged');
      const taken = bySession.get(holder.session) ?? [];
      taken.push(holder.taken);
      bySession.set(holder.session, taken);
    }
    const failures = await Promise.all(
      Array.from(bySession, async ([session, taken]) => {
        const errors = await session.acknowledge(taken, type);
        return taken.flatMap(({ record }) => {
          const error = errors.get(partitionKey(record.topic, record.partition));
          return error === undefined ? [] : [{ record, error }];
        });
      }),
    );
    return failures.flat();
  }

  /** Makes a waiting `poll` return. */
  interrupt(): void {
    this.#wake(true);
  }

  /** Releases all unacknowledged records and leaves the group. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#heartbeatTimer?.cancel();
    this.#wake(true);
    await Promise.allSettled([...this.#sessions.values()].map((session) => session.close()));
    await this.#heartbeatInFlight;
    if (this.#memberEpoch !== joinEpoch) await this.#heartbeat(leaveEpoch).catch(() => undefined);
    this.#cluster.closeLane(this.#sessionOptions.lane);
    this.#cluster.closeLane(this.#lane);
  }

  /** The assigned partitions whose topics are known by name. */
  #assignedPartitions(): SharedPartition[] {
    const names = new Map(this.#options.topics.map((topic) => [this.#cluster.cachedTopic(topic)?.topicId, topic]));
    return this.#assigned.flatMap(({ topicId, partition }) => {
      const topic = names.get(topicId);
      return topic === undefined ? [] : [{ topic, topicId, partition }];
    });
  }

  #fetchFromLeaders(maxRecords: number): void {
    const byLeader = new Map<number, SharedPartition[]>();
    const sharePartitions = this.#assignedPartitions();
    for (const sharePartition of sharePartitions) {
      const leader = this.#cluster.cachedLeaderOf(sharePartition.topic, sharePartition.partition);
      if (leader === undefined) continue;
      const partitions = byLeader.get(leader) ?? [];
      partitions.push(sharePartition);
      byLeader.set(leader, partitions);
    }
    const found = [...byLeader.values()].reduce((sum, list) => sum + list.length, 0);
    if (found < this.#assigned.length) this.#inBackground(-1, () => this.#refreshMetadata());
    const leaders = [...byLeader.keys()].toSorted((a, b) => a - b);
    const { maxWaitMs = 500, acquireMode } = this.#options;
    if (acquireMode !== 'record_limit') {
      for (const leader of leaders) this.#take(leader, byLeader.get(leader) ?? [], { maxWaitMs, maxRecords });
      return;
    }
    // Fetch from one leader at a time, because parallel responses could exceed the record limit.
    if (leaders.some((leader) => this.#busyNodes.has(leader))) return;
    const next = leaders.find((leader) => leader > this.#lastAsked) ?? leaders[0];
    if (next === undefined) return;
    this.#lastAsked = next;
    this.#take(next, byLeader.get(next) ?? [], { maxWaitMs: Math.ceil(maxWaitMs / leaders.length), maxRecords });
  }

  #take(leader: number, sharePartitions: readonly SharedPartition[], { maxWaitMs, maxRecords }: FetchLimits): void {
    this.#inBackground(leader, async () => {
      const session = this.#sessions.get(leader) ?? new ShareSession(this.#cluster, leader, this.#sessionOptions);
      this.#sessions.set(leader, session);
      for (const taken of await session.take(sharePartitions, maxWaitMs, maxRecords)) {
        this.#holders.set(taken.record, { session, taken });
        this.#arrived.push(taken.record);
      }
    });
  }

  async #refreshMetadata(): Promise<void> {
    await this.#cluster.fetchMetadata(this.#options.topics);
    if (this.#assignedPartitions().length < this.#assigned.length) await this.#backOff();
  }

  /** Runs at most one request per broker; -1 means any broker. The next `poll` retries after a retriable error. */
  #inBackground(nodeId: number, work: () => Promise<void>): void {
    if (this.#busyNodes.has(nodeId)) return;
    this.#busyNodes.add(nodeId);
    void work()
      .catch(async (error: unknown) => {
        if (this.#isClosed) return;
        if (!isRetriable(error)) this.#fail(error);
        for (const topic of this.#options.topics) this.#cluster.forgetTopic(topic);
        await this.#backOff();
      })
      .finally(() => {
        this.#busyNodes.delete(nodeId);
        this.#wake(false);
      });
  }

  #backOff(): Promise<void> {
    return new Promise((resolve) => void this.#platform.scheduler.setTimer(retryBackoffMs, resolve));
  }

  #fail(error: unknown): void {
    this.#failure = error instanceof Error ? error : new Error(String(error));
  }

  #startHeartbeat(): void {
    if (this.#heartbeatInFlight !== undefined || this.#isClosed) return;
    this.#heartbeatTimer?.cancel();
    this.#heartbeatInFlight = this.#heartbeat(this.#memberEpoch)
      .catch((error: unknown) => {
        this.#cluster.forgetCoordinator('group', this.#options.groupId);
        if (!isRetriable(error) && !this.#isClosed) this.#fail(error);
        return this.#backOff();
      })
      .finally(() => {
        this.#heartbeatInFlight = undefined;
        if (!this.#isClosed) {
          this.#heartbeatTimer = this.#platform.scheduler.setTimer(this.#heartbeatMs, () => this.#startHeartbeat());
        }
        this.#wake(false);
      });
  }

  async #heartbeat(memberEpoch: number): Promise<void> {
    const { groupId, topics, rack } = this.#options;
    const isJoining = memberEpoch === joinEpoch;
    const draft = {
      groupId,
      memberId: this.memberId,
      memberEpoch,
      rackId: isJoining ? (rack ?? null) : null,
      subscribedTopicNames: isJoining ? [...topics] : null,
    };
    const nodeId = await this.#cluster.coordinatorOf('group', groupId);
    const response = await this.#cluster.callNode(nodeId, apis.shareGroupHeartbeat, draft, { lane: this.#lane });
    if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID || response.errorCode === ErrorCode.FENCED_MEMBER_EPOCH) {
      // The next heartbeat joins again.
      this.#memberEpoch = joinEpoch;
      return;
    }
    if (response.errorCode !== 0) throw new KafkaError(response.errorCode, response.errorMessage);
    this.#memberEpoch = Math.max(response.memberEpoch, joinEpoch);
    this.#heartbeatMs = response.heartbeatIntervalMs;
    if (response.assignment === null) return;
    this.#assigned = response.assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ({ topicId, partition })),
    );
  }

  #wake(isInterrupted: boolean): void {
    const wakeUp = this.#wakeUp;
    this.#wakeUp = undefined;
    wakeUp?.(isInterrupted);
  }

  /** Resolves to true if {@link interrupt} ended the sleep. */
  #sleepUntilWoken(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = this.#platform.scheduler.setTimer(timeoutMs, () => resolve(false));
      this.#wakeUp = (isInterrupted) => {
        timer.cancel();
        resolve(isInterrupted);
      };
    });
  }
}
