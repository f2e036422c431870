/**
 * A consumer group member that uses the classic protocol: join, sync, heartbeat, commit and leave.
 *
 * Rebalances are eager: the member commits and revokes all partitions before it rejoins. This happens in the background, and
 * `poll` returns records only for the current assignment. Coordinator requests use their own connection, because JoinGroup
 * blocks until the other members have joined.
 */
import { asError, type Timer } from '@jackdaw/base';
import { ElementBudget, ErrorCode, type JoinGroupResponse } from '@jackdaw/protocol';
import { commitOffsets, fetchStableOffsets, type CommitMember } from './admin/groups.ts';
import { apis } from '@jackdaw/protocol';
import { assignPartitions, type AssignorName } from './assignors.ts';
import type { Cluster } from './cluster.ts';
import { Consumer } from './consumer.ts';
import type { GroupConsumerOptions } from './consumer-options.ts';
import { expectSuccess, isRetriable, KafkaError } from './errors.ts';
import {
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
  maxSubscriptionElements,
  readAssignment,
} from './group-protocol.ts';
import type { ClientPlatform } from './platform.ts';
import { type ConsumedRecord, partitionKey, type TopicPartition } from './records.ts';
import { sleepUnlessAborted } from './sleep.ts';

let nextLane = 1;

/** The partition counts from which the group leader computed the assignment. Topics that did not exist are omitted. */
interface AssignmentSnapshot {
  readonly topics: readonly string[];
  readonly counts: ReadonlyMap<string, number>;
  /** When the counts were last compared with fresh metadata. */
  comparedMs: number;
}

/** Errors that mean the member has been removed from the group and must rejoin. */
const lostMembership: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.ILLEGAL_GENERATION]);

export class GroupConsumer {
  readonly #cluster: Cluster;
  readonly #platform: ClientPlatform;
  readonly #options: GroupConsumerOptions;
  readonly #consumer: Consumer;
  readonly #lane = `group-${nextLane++}`;
  #memberId = '';
  #generationId = -1;
  #isMember = false;
  #assignedMember: CommitMember = { memberId: '', generationId: -1, groupInstanceId: null };
  #needsJoin = true;
  #joining: Promise<void> | undefined;
  #heartbeatTimer: Timer | undefined;
  #lastCommitMs: number;
  /** The metadata behind the current assignment if this member is the group leader, and null otherwise. */
  #assignmentSnapshot: AssignmentSnapshot | null = null;
  /** The topics of the last JoinGroup request, and when they were last compared with fresh metadata. */
  #subscription = { topics: [] as readonly string[], comparedMs: 0 };
  /** For each assigned partition, the last position whose leader epoch is known: that of the record before it. */
  #epochPositions = new Map<string, { readonly offset: number; readonly leaderEpoch: number }>();
  #failure: Error | undefined;
  #isClosed = false;

  constructor(cluster: Cluster, options: GroupConsumerOptions) {
    this.#cluster = cluster;
    this.#platform = cluster.options.platform;
    this.#lastCommitMs = this.#nowMs();
    this.#options = options;
    this.#consumer = new Consumer(cluster, options);
  }

  get assignment(): TopicPartition[] {
    return this.#consumer.assignment;
  }

  get memberId(): string {
    return this.#memberId;
  }

  get generationId(): number {
    return this.#generationId;
  }

  /**
   * The member id and generation under which `assignment` was received, for `TransactionalProducer.sendOffsets`. They are kept
   * after the member is removed from the group, so that the coordinator rejects offsets for partitions that may have a new
   * owner.
   */
  get member(): CommitMember {
    return this.#assignedMember;
  }

  /** Returns the next records, or an empty list after `timeoutMs`. A rebalance in progress continues in the background. */
  async poll(timeoutMs: number): Promise<ConsumedRecord[]> {
    const deadlineMs = this.#nowMs() + timeoutMs;
    while (!this.#isClosed) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#needsJoin || this.#joining !== undefined) {
        if (!(await this.#joinUntil(deadlineMs))) return [];
        continue;
      }
      await this.#maybeAutoCommit();
      if (this.#needsJoin) continue;
      const records = await this.#consumer.poll(Math.max(0, deadlineMs - this.#nowMs()));
      for (const [i, { topic, partition, offset, leaderEpoch }] of records.entries()) {
        const next = records[i + 1];
        if (next?.partition !== partition || next.topic !== topic)
          this.#epochPositions.set(partitionKey(topic, partition), { offset: offset + 1, leaderEpoch });
      }
      if (records.length > 0 || this.#nowMs() >= deadlineMs) return records;
    }
    return [];
  }

  /** Commits the positions after the records that `poll` has returned. Throws KafkaError if the group has rebalanced. */
  async commit(): Promise<void> {
    this.#lastCommitMs = this.#nowMs();
    const offsets = this.#consumer.assignment.flatMap(({ topic, partition }) => {
      const offset = this.#consumer.position(topic, partition);
      const limit = this.#options.firstUnprocessedOffset?.({ topic, partition }) ?? Infinity;
      return offset === undefined ? [] : [{ topic, partition, offset: Math.min(offset, limit) }];
    });
    if (offsets.length === 0 || !this.#isMember) return;
    const member: CommitMember = {
      memberId: this.#memberId,
      generationId: this.#generationId,
      groupInstanceId: this.#options.groupInstanceId ?? null,
    };
    // The leader epoch lets the next consumer detect a truncated log (KIP-320). After a seek or a reset it is unknown.
    const withEpochs = offsets.map((one) => {
      const known = this.#epochPositions.get(partitionKey(one.topic, one.partition));
      return { ...one, leaderEpoch: known?.offset === one.offset ? known.leaderEpoch : -1 };
    });
    const outcomes = await commitOffsets(this.#cluster, this.#options.groupId, { offsets: withEpochs, member, lane: this.#lane });
    for (const { error } of outcomes) {
      if (error === undefined) continue;
      this.#onGroupError(error.code);
      throw error;
    }
    this.#options.onCommitted?.(offsets);
  }

  /**
   * Sets the position of an assigned partition. The next commit includes it, so unprocessed records can be left for a later
   * consumer.
   */
  seek(topic: string, partition: number, offset: number): void {
    this.#consumer.seek(topic, partition, offset);
  }

  /** Offset of the next record that `poll` will return, or undefined while the start is not known yet. */
  position(topic: string, partition: number): number | undefined {
    return this.#consumer.position(topic, partition);
  }

  /** Makes a waiting `poll` return. */
  interrupt(): void {
    this.#consumer.interrupt();
  }

  /** Commits (with autoCommit), leaves the group, and stops. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#heartbeatTimer?.cancel();
    if (this.#options.autoCommit !== false) await this.commit().catch(() => undefined);
    if (this.#isMember && this.#options.groupInstanceId === undefined) await this.#leave().catch(() => undefined);
    this.#cluster.closeLane(this.#lane);
    await this.#consumer.close();
  }

  /** Waits for the join in progress, or starts one. Returns false if the deadline passes first. */
  async #joinUntil(deadlineMs: number): Promise<boolean> {
    this.#joining ??= this.#rejoin()
      .catch((error: unknown) => {
        if (!this.#isClosed) this.#failure = asError(error);
      })
      .finally(() => {
        this.#joining = undefined;
      });
    let timer: Timer | undefined;
    const timeout = new Promise<false>((resolve) => {
      timer = this.#platform.scheduler.setTimer(Math.max(0, deadlineMs - this.#nowMs()), () => resolve(false));
    });
    const isDone = await Promise.race([this.#joining.then(() => true as const), timeout]);
    timer?.cancel();
    return isDone;
  }

  async #rejoin(): Promise<void> {
    this.#heartbeatTimer?.cancel();
    await this.#revokePartitions();
    const deadlineMs = this.#rebalanceTimeoutMs + this.#cluster.options.deadlineMs;
    const partitions = await this.#cluster.retrying(() => this.#joinUntilAccepted(), {
      what: `join group ${this.#options.groupId}`,
      deadlineMs,
    });
    if (this.#isClosed) return;
    // Start heartbeats first: fetching stable offsets waits for open transactions, which can outlast the session timeout.
    this.#scheduleHeartbeat();
    await this.#assignPartitions(partitions);
    this.#options.onAssigned?.(partitions);
  }

  async #revokePartitions(): Promise<void> {
    const held = this.#consumer.assignment;
    if (held.length === 0) return;
    if (this.#isMember && this.#options.autoCommit !== false) await this.commit().catch(() => undefined);
    this.#options.onRevoked?.(held);
    this.#consumer.assign([]);
  }

  async #assignPartitions(partitions: readonly TopicPartition[]): Promise<void> {
    const { groupInstanceId = null } = this.#options;
    this.#assignedMember = { memberId: this.#memberId, generationId: this.#generationId, groupInstanceId };
    const committed = await fetchStableOffsets(this.#cluster, this.#options.groupId, partitions);
    const byPartition = new Map(committed.map((one) => [partitionKey(one.topic, one.partition), one]));
    this.#epochPositions = new Map(byPartition);
    this.#consumer.assign(
      partitions.map(({ topic, partition }) => {
        const found = byPartition.get(partitionKey(topic, partition));
        const reset = this.#options.autoOffsetReset ?? 'latest';
        if (found === undefined && reset === 'none') {
          throw new KafkaError(
            ErrorCode.OFFSET_OUT_OF_RANGE,
            `group ${this.#options.groupId} has no offset for ${topic}-${partition}`,
          );
        }
        return { topic, partition, start: found?.offset ?? (reset === 'earliest' ? 'earliest' : 'latest') };
      }),
    );
  }

  #nowMs(): number {
    return this.#platform.clock.monotonicMs();
  }

  get #rebalanceTimeoutMs(): number {
    return this.#options.rebalanceTimeoutMs ?? 300_000;
  }

  /** Rejoins until a rebalance completes without being superseded. Other errors go to the caller. */
  async #joinUntilAccepted(): Promise<TopicPartition[]> {
    for (let attempts = 0; ; attempts++) {
      if (this.#isClosed) throw new RangeError('the consumer is closed');
      try {
        return await this.#joinOnce();
      } catch (error) {
        const isOvertaken =
          error instanceof KafkaError && (lostMembership.has(error.code) || error.code === ErrorCode.REBALANCE_IN_PROGRESS);
        if (!isOvertaken) throw error;
        await sleepUnlessAborted(this.#platform.scheduler, this.#cluster.backoffMs(attempts), undefined);
      }
    }
  }

  /** Performs one JoinGroup and SyncGroup, and returns this member's partitions. */
  async #joinOnce(): Promise<TopicPartition[]> {
    const nodeId = await this.#coordinator();
    const assignors = this.#options.assignors ?? ['range', 'roundrobin'];
    this.#subscription = { topics: await this.#findSubscribedTopics(), comparedMs: this.#nowMs() };
    const metadata = encodeSubscription(this.#subscription.topics);
    const draft = {
      groupId: this.#options.groupId,
      sessionTimeoutMs: this.#options.sessionTimeoutMs ?? 45_000,
      rebalanceTimeoutMs: this.#rebalanceTimeoutMs,
      memberId: this.#memberId,
      groupInstanceId: this.#options.groupInstanceId ?? null,
      protocolType: 'consumer',
      protocols: assignors.map((name) => ({ name, metadata })),
    };
    const timeoutMs = this.#rebalanceTimeoutMs + 5_000;
    const joined = await this.#cluster.callNode(nodeId, apis.joinGroup, draft, { lane: this.#lane, timeoutMs });
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.#memberId = joined.memberId;
      return this.#joinOnce();
    }
    this.#expectInGroup(joined.errorCode);
    this.#memberId = joined.memberId;
    this.#generationId = joined.generationId;
    this.#isMember = true;
    return this.#sync(nodeId, joined);
  }

  async #sync(nodeId: number, joined: JoinGroupResponse): Promise<TopicPartition[]> {
    const isLeader = joined.leader === this.#memberId;
    const assignments = isLeader ? await this.#computeAssignments(joined) : [];
    if (!isLeader) this.#assignmentSnapshot = null;
    const synced = await this.#cluster.callNode(
      nodeId,
      apis.syncGroup,
      {
        groupId: this.#options.groupId,
        generationId: this.#generationId,
        memberId: this.#memberId,
        groupInstanceId: this.#options.groupInstanceId ?? null,
        protocolType: 'consumer',
        protocolName: joined.protocolName,
        // When a static leader rejoins, the existing assignment is kept.
        assignments: joined.skipAssignment ? [] : assignments,
      },
      { lane: this.#lane, timeoutMs: this.#rebalanceTimeoutMs + 5_000 },
    );
    this.#expectInGroup(synced.errorCode);
    this.#needsJoin = false;
    return readAssignment(synced.assignment);
  }

  async #computeAssignments(joined: JoinGroupResponse): Promise<{ memberId: string; assignment: Uint8Array }[]> {
    const budget = new ElementBudget(maxSubscriptionElements);
    const members = joined.members.map(({ memberId, metadata }) => ({ memberId, topics: decodeSubscription(metadata, budget) }));
    const topics = [...new Set(members.flatMap((member) => member.topics))];
    const counts = await this.#countPartitions(topics);
    this.#assignmentSnapshot = { topics, counts, comparedMs: this.#nowMs() };
    const assignor: AssignorName = joined.protocolName === 'roundrobin' ? 'roundrobin' : 'range';
    // The assignors search each member's topics, so leave out duplicates and topics that do not exist.
    for (const member of members) member.topics = [...new Set(member.topics)].filter((topic) => counts.has(topic));
    const assignment = assignPartitions(assignor, members, counts);
    return [...assignment].map(([memberId, partitions]) => ({ memberId, assignment: encodeAssignment(partitions) }));
  }

  async #countPartitions(topics: readonly string[]): Promise<Map<string, number>> {
    const metadata = await this.#cluster.fetchMetadata(topics);
    const found = metadata.topics.filter((topic) => topic.errorCode === 0);
    return new Map(found.map((topic) => [topic.name, topic.partitions.length]));
  }

  /**
   * On the group leader, triggers a rebalance when a subscribed topic is created or gains partitions, as Kafka's consumer does.
   * A missing topic is checked at every heartbeat, and existing ones when the metadata expires.
   */
  async #compareTopics(): Promise<void> {
    const snapshot = this.#assignmentSnapshot;
    if (snapshot === null) return;
    const isComplete = snapshot.topics.every((name) => snapshot.counts.has(name));
    const isDue = this.#nowMs() - snapshot.comparedMs >= this.#cluster.options.metadataMaxAgeMs;
    if (isComplete && !isDue) return;
    const counts = await this.#countPartitions(snapshot.topics);
    if (this.#assignmentSnapshot !== snapshot) return;
    snapshot.comparedMs = this.#nowMs();
    if (snapshot.topics.some((name) => counts.get(name) !== snapshot.counts.get(name))) this.#needsJoin = true;
  }

  async #findSubscribedTopics(): Promise<readonly string[]> {
    const { topics, includesTopic } = this.#options;
    if (includesTopic === undefined) return topics;
    const included = (await this.#cluster.fetchMetadata(null)).topics.filter(includesTopic);
    return [...new Set([...topics, ...included.map(({ name }) => name)])].sort();
  }

  /**
   * Triggers a rebalance when `includesTopic` selects other topics than before. An empty subscription is checked at every
   * heartbeat, and any other when the metadata expires.
   */
  async #compareSubscription(): Promise<void> {
    const subscription = this.#subscription;
    const isDue = this.#nowMs() - subscription.comparedMs >= this.#cluster.options.metadataMaxAgeMs;
    if (subscription.topics.length > 0 && !isDue) return;
    const topics = await this.#findSubscribedTopics();
    subscription.comparedMs = this.#nowMs();
    if (this.#subscription === subscription && topics.join() !== subscription.topics.join()) this.#needsJoin = true;
  }

  /** Throws on any error. A lost membership is reset first, so that the retry rejoins. */
  #expectInGroup(errorCode: number): void {
    this.#onGroupError(errorCode);
    expectSuccess(errorCode);
  }

  #onGroupError(errorCode: number): void {
    if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS) this.#needsJoin = true;
    else if (lostMembership.has(errorCode)) {
      if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.#memberId = '';
      this.#isMember = false;
      this.#generationId = -1;
      this.#needsJoin = true;
    } else if (errorCode === ErrorCode.NOT_COORDINATOR || errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE) {
      this.#cluster.forgetCoordinator('group', this.#options.groupId);
    }
  }

  #coordinator(): Promise<number> {
    return this.#cluster.coordinatorOf('group', this.#options.groupId);
  }

  #scheduleHeartbeat(): void {
    this.#heartbeatTimer?.cancel();
    if (this.#isClosed) return;
    this.#heartbeatTimer = this.#platform.scheduler.setTimer(this.#options.heartbeatIntervalMs ?? 3_000, () => {
      void this.#heartbeat().finally(() => {
        if (this.#needsJoin || this.#failure !== undefined) this.#consumer.interrupt();
        else this.#scheduleHeartbeat();
      });
    });
  }

  async #heartbeat(): Promise<void> {
    try {
      const draft = {
        groupId: this.#options.groupId,
        generationId: this.#generationId,
        memberId: this.#memberId,
        groupInstanceId: this.#options.groupInstanceId ?? null,
      };
      const body = await this.#cluster.callNode(await this.#coordinator(), apis.heartbeat, draft, { lane: this.#lane });
      if (body.errorCode === 0) {
        await this.#compareSubscription();
        return await this.#compareTopics();
      }
      this.#onGroupError(body.errorCode);
      const error = new KafkaError(body.errorCode);
      if (!this.#needsJoin && !error.isRetriable) this.#failure = error;
    } catch (error) {
      this.#cluster.forgetCoordinator('group', this.#options.groupId);
      if (!isRetriable(error) && !this.#isClosed) this.#failure = asError(error);
    }
  }

  async #maybeAutoCommit(): Promise<void> {
    if (this.#options.autoCommit === false) return;
    if (this.#nowMs() - this.#lastCommitMs < (this.#options.autoCommitIntervalMs ?? 5_000)) return;
    try {
      await this.commit();
    } catch (error) {
      if (!this.#needsJoin && !isRetriable(error)) throw error;
    }
  }

  async #leave(): Promise<void> {
    const { groupId, groupInstanceId } = this.#options;
    const member = { memberId: this.#memberId, groupInstanceId: groupInstanceId ?? null, reason: 'the consumer was closed' };
    await this.#cluster.callNode(
      await this.#coordinator(),
      apis.leaveGroup,
      { groupId, memberId: this.#memberId, members: [member] },
      { lane: this.#lane, timeoutMs: 5_000 },
    );
    this.#isMember = false;
  }
}
