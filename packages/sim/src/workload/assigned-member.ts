/**
 * A member of a KIP-848 consumer group. It consumes no records, but acquires and revokes partitions, sometimes more slowly than
 * the rebalance timeout allows. While the member owns one designated partition, it commits offsets for that partition. It also
 * commits after losing the partition, to simulate a delayed request (KIP-1251).
 */
import { apis, isRetriable, KafkaError, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import type { AssignedOwners } from './assigned-owners.ts';
import type { WatchedPartition, WorkloadContext } from './context.ts';
import { commitOnce } from './group-offsets.ts';
import { assignedGroup } from './plan.ts';

const longestWorkMs = 400;
const rebalanceTimeoutMs = 1_000;
const commitChance = 0.3;
const lateCommitChance = 0.3;

/** The state that all members share. */
export interface AssignedGroup {
  readonly owners: AssignedOwners;
  readonly about: WatchedPartition;
  /**
   * The offset to use in the next commit by any member. This value only increases, so any decrease in the group's committed
   * offset is a violation (D2).
   */
  nextOffset: number;
  /** Only one commit is in flight at a time, because the order of concurrent commits would be unknown. */
  isCommitting: boolean;
}

export interface Subscription {
  readonly topicNames: readonly string[];
  readonly topicPattern: string | null;
}

type Partitions = ReadonlyMap<string, ReadonlySet<number>>;

export class AssignedMember {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #group: AssignedGroup;
  readonly #instanceId: string | null;
  subscription: Subscription;
  epoch = 0;
  #owned: Partitions = new Map();
  /** The latest assignment from the coordinator, or null if it has been applied. */
  #pendingAssignment: Partitions | null = null;
  /** When the member will finish applying the pending assignment. */
  #readyAtMs = 0;
  /** Whether the next heartbeat must have all fields: on joining, after a subscription change, or after an error. */
  #sendsAllFields = true;
  #sendsOwned = true;
  /** The member epoch in which this member last acquired the shared partition. */
  #ownerSince = -1;
  /**
   * The member epoch of this member's previous ownership of the shared partition. The coordinator knows that this earlier
   * ownership has ended.
   */
  #lostSince = -1;
  #ending: 'leave' | 'be away' | null = null;

  constructor(
    context: WorkloadContext,
    client: SimClient,
    options: { group: AssignedGroup; instanceId: string | null; subscription: Subscription },
  ) {
    this.#context = context;
    this.#client = client;
    this.#group = options.group;
    this.#instanceId = options.instanceId;
    this.subscription = options.subscription;
    this.#group.owners.add(client, client.name);
  }

  subscribe(subscription: Subscription): void {
    this.subscription = subscription;
    this.#sendsAllFields = true;
  }

  /** Makes the member leave the group and exit. A static member may leave only temporarily. */
  endSoon(isForGood: boolean): void {
    this.#ending = isForGood || this.#instanceId === null ? 'leave' : 'be away';
  }

  async run(): Promise<void> {
    const cluster = await this.#context.connect(this.#client);
    while (this.#ending === null) {
      const pauseMs = await this.#attempt(cluster, () => this.#heartbeat(cluster));
      await this.#client.sleep(pauseMs);
      this.#reconcile();
    }
    this.#group.owners.remove(this.#client.name);
    const memberEpoch = this.#ending === 'leave' ? -1 : -2;
    await this.#attempt(cluster, () => this.#send(cluster, { ...this.#fields(), memberEpoch }));
    await cluster.close();
  }

  async #attempt(cluster: Cluster, work: () => Promise<unknown>): Promise<number> {
    const { prng } = this.#client;
    try {
      const pauseMs = await work();
      return typeof pauseMs === 'number' ? pauseMs : 0;
    } catch (error) {
      this.#context.recordError(this.#client.name, error, 'be a member');
      this.#sendsAllFields = true;
      if (isRetriable(error)) {
        cluster.forgetCoordinator('group', assignedGroup);
        await cluster.fetchMetadata([]).catch(() => undefined);
      } else if (error instanceof KafkaError && expelled.has(error.code)) this.#rejoin();
      return prng.between(1, 100);
    }
  }

  #rejoin(): void {
    this.epoch = 0;
    this.#pendingAssignment = null;
    this.#own(new Map());
  }

  #fields() {
    const owned = Array.from(this.#owned, ([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));
    return { memberEpoch: this.epoch, instanceId: this.#instanceId, topicPartitions: owned };
  }

  /** Sends a heartbeat and returns the delay until the next one. */
  async #heartbeat(cluster: Cluster): Promise<number> {
    const isWhole = this.#sendsAllFields || this.epoch === 0 || (this.#sendsOwned && this.#pendingAssignment !== null);
    const fields = { ...this.#fields(), ...(isWhole || this.#sendsOwned ? {} : { topicPartitions: null }) };
    // After reporting its partitions the member must not apply an older assignment. The response will contain the current one.
    if (isWhole) this.#pendingAssignment = null;
    this.#sendsAllFields = false;
    this.#sendsOwned = false;
    const { topicNames, topicPattern } = this.subscription;
    const whole = { rebalanceTimeoutMs, subscribedTopicNames: topicNames, subscribedTopicRegex: topicPattern ?? '' };
    const response = await this.#send(cluster, { ...fields, ...(isWhole ? whole : {}) });
    this.epoch = response.memberEpoch;
    if (response.assignment !== null) {
      this.#pendingAssignment = new Map(response.assignment.topicPartitions.map((one) => [one.topicId, new Set(one.partitions)]));
      this.#readyAtMs = this.#nowMs + this.#drawWork();
    }
    await this.#commit(cluster, fields.topicPartitions !== null);
    return Math.min(
      response.heartbeatIntervalMs,
      this.#pendingAssignment === null ? Infinity : Math.max(1, this.#readyAtMs - this.#nowMs),
    );
  }

  async #send(cluster: Cluster, fields: Parameters<typeof heartbeatOf>[1]) {
    const nodeId = await cluster.coordinatorOf('group', assignedGroup);
    const response = await cluster.callNode(nodeId, apis.consumerGroupHeartbeat, heartbeatOf(this.#client.name, fields));
    if (response.errorCode !== ErrorCode.NONE) throw new KafkaError(response.errorCode, response.errorMessage);
    return response;
  }

  get #nowMs(): number {
    return this.#context.cluster.world.loop.nowMs;
  }

  /**
   * Randomly chooses how long the member takes to revoke its partitions. The member keeps sending heartbeats during that time.
   */
  #drawWork(): number {
    const { prng } = this.#client;
    if (prng.chance(0.7)) return 0;
    return prng.between(1, prng.chance(0.8) ? longestWorkMs : 3 * rebalanceTimeoutMs);
  }

  /** Applies the pending assignment once the revocation time has passed. */
  #reconcile(): void {
    if (this.#pendingAssignment === null || this.#nowMs < this.#readyAtMs) return;
    this.#own(this.#pendingAssignment);
    this.#pendingAssignment = null;
    this.#sendsOwned = true;
  }

  #own(owned: Partitions): void {
    const { owners, about } = this.#group;
    const hadIt = this.#hasIt();
    this.#owned = owned;
    const partitionKeys = Array.from(owned, ([topicId, partitions]) =>
      [...partitions].map((partition) => `${topicId}/${partition}`),
    );
    owners.set(this.#client.name, new Set(partitionKeys.flat()));
    if (hadIt || !this.#hasIt()) return;
    this.#ownerSince = this.epoch;
    const process = this.#client.name;
    const generation = this.epoch;
    this.#context.recorder.add({
      op: 'own',
      process,
      group: assignedGroup,
      generation,
      keys: [about.key],
      reader: process,
      ...(this.#instanceId !== null && { instanceId: this.#instanceId }),
    });
  }

  #hasIt(partitions = this.#owned): boolean {
    const { topic, partition } = this.#group.about;
    const topicId = this.#context.cluster.image?.topicByName(topic)?.id ?? '';
    return partitions.get(topicId)?.has(partition) === true;
  }

  /** Occasionally commits an offset. `hasReported` is true if the member's last heartbeat listed the partitions that it owns. */
  async #commit(cluster: Cluster, hasReported: boolean): Promise<void> {
    const group = this.#group;
    const { prng, name } = this.#client;
    const isOwner = this.#hasIt();
    const isGone = hasReported && !isOwner && (this.#pendingAssignment === null || !this.#hasIt(this.#pendingAssignment));
    if (isGone && this.#ownerSince < this.epoch) this.#lostSince = this.#ownerSince;
    const isLate = (isGone || isOwner) && this.#lostSince >= 0 && prng.chance(lateCommitChance);
    if (group.isCommitting || !(isLate || (isOwner && prng.chance(commitChance)))) return;
    group.isCommitting = true;
    const { topic, partition } = group.about;
    const offset = isLate ? 0 : group.nextOffset++;
    const ownerSince = isLate ? this.#lostSince : this.#ownerSince;
    const generationId = isLate || prng.chance(0.3) ? ownerSince : this.epoch;
    await commitOnce(this.#context, {
      cluster,
      process: name,
      group: assignedGroup,
      offsets: [{ topic, partition, offset }],
      member: { memberId: name, generationId, groupInstanceId: this.#instanceId },
      ownerSince,
    });
    group.isCommitting = false;
  }
}

const expelled: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

interface HeartbeatFields {
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly topicPartitions: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] | null;
  readonly rebalanceTimeoutMs?: number;
  readonly subscribedTopicNames?: readonly string[];
  readonly subscribedTopicRegex?: string;
}

function heartbeatOf(memberId: string, { topicPartitions, ...fields }: HeartbeatFields) {
  return { groupId: assignedGroup, memberId, ...fields, topicPartitions: fields.memberEpoch === 0 ? [] : topicPartitions };
}
