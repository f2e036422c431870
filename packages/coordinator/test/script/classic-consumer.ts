/**
 * A cooperative classic-protocol consumer, for testing group migration (KIP-848). It keeps its partitions while rejoining, and
 * rejoins again after a revocation. As leader, it leaves every partition with its current owner.
 */
import { consumerProtocolSubscription, encodeBody, ErrorCode } from '@jackdaw/protocol';
import { assignmentBytes, assignmentOf, subscriptionOf } from '../../src/consumer-protocol.ts';
import type { JoinGroupResponseMember } from '../../src/messages.ts';
import { withPrefix } from '../../src/record-prefix.ts';
import type { World } from './world.ts';

/** A set of `topic-partition` names. */
export type Names = ReadonlySet<string>;

export class ClassicConsumer {
  readonly name: string;
  readonly topicNames: readonly string[];
  readonly instanceId: string | null;
  memberId = '';
  generationId = -1;
  owned: Names = new Set();
  phase: 'join' | 'sync' | 'stable' | 'waiting' = 'join';
  /** The members to compute an assignment for. Empty unless this consumer is the leader. */
  #members: readonly JoinGroupResponseMember[] = [];
  /** Incremented on each restart or abandoned request, so that stale responses are ignored. */
  #life = 0;

  constructor(name: string, topicNames: readonly string[], instanceId: string | null = null) {
    this.name = name;
    this.topicNames = topicNames;
    this.instanceId = instanceId;
  }

  /** Simulates a crash and restart of the client. */
  restart(): void {
    this.#life++;
    Object.assign(this, { memberId: '', generationId: -1, owned: new Set(), phase: 'join' });
  }

  /** Abandons the outstanding request, as after a disconnect. */
  giveUp(): void {
    if (this.phase !== 'waiting') return;
    this.#life++;
    this.phase = 'join';
  }

  step(world: World, groupId: string): void {
    if (this.phase === 'join') this.#join(world, groupId);
    else if (this.phase === 'sync') this.#sync(world, groupId);
    else if (this.phase === 'stable') this.#heartbeat(world, groupId);
  }

  #join(world: World, groupId: string): void {
    this.phase = 'waiting';
    const life = this.#life;
    const ownedPartitions = listOf(this.owned);
    const body = encodeBody(consumerProtocolSubscription, 1, { topics: [...this.topicNames], ownedPartitions });
    const request = {
      groupId,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 20_000,
      memberId: this.memberId,
      groupInstanceId: this.instanceId,
      protocolType: 'consumer',
      protocols: [{ name: 'cooperative', metadata: withPrefix(1, body) }],
      reason: null,
    };
    world.shard.joinGroup(request, world.context(this.name, 9), (response) => {
      if (life !== this.#life) return;
      this.phase = 'join';
      const { errorCode, memberId, generationId, members } = response;
      if (errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.memberId = memberId;
      else if (errorCode !== ErrorCode.NONE) this.#onError(errorCode);
      else {
        Object.assign(this, { memberId, generationId, phase: 'sync' });
        this.#members = members;
      }
    });
  }

  #sync(world: World, groupId: string): void {
    this.phase = 'waiting';
    const life = this.#life;
    const { memberId, generationId } = this;
    const request = {
      groupId,
      memberId,
      generationId,
      groupInstanceId: this.instanceId,
      protocolType: 'consumer',
      protocolName: 'cooperative',
      assignments: this.#members.length === 0 ? [] : assign(world, this.#members),
    };
    world.shard.syncGroup(request, world.context(this.name, 5), ({ errorCode, assignment }) => {
      if (life !== this.#life) return;
      this.phase = 'join';
      if (errorCode !== ErrorCode.NONE) return this.#onError(errorCode);
      const assigned = namesOf(assignmentOf(assignment)?.assignedPartitions ?? []);
      const isRevoked = [...this.owned].some((partition) => !assigned.has(partition));
      this.owned = assigned;
      this.phase = isRevoked ? 'join' : 'stable';
    });
  }

  #heartbeat(world: World, groupId: string): void {
    const life = this.#life;
    const { memberId, generationId } = this;
    const request = { groupId, memberId, generationId, groupInstanceId: this.instanceId };
    world.shard.heartbeat(request, world.context(this.name, 4), ({ errorCode }) => {
      if (life === this.#life && errorCode !== ErrorCode.NONE) this.#onError(errorCode);
    });
  }

  #onError(errorCode: number): void {
    this.phase = 'join';
    const isLost = errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.ILLEGAL_GENERATION;
    if (isLost) this.owned = new Set();
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.memberId = '';
  }
}

/** Assigns each unowned partition to the least loaded subscriber. */
function assign(world: World, members: readonly JoinGroupResponseMember[]): { memberId: string; assignment: Uint8Array }[] {
  const shares = members.map(({ memberId, metadata }) => {
    const subscription = subscriptionOf(metadata)?.subscription;
    const owned = [...namesOf(subscription?.ownedPartitions ?? [])];
    return { memberId, topics: subscription?.topics ?? [], partitions: new Set(owned) };
  });
  for (const [topic, count] of world.partitionCounts) {
    for (let partition = 0; partition < count; partition++) {
      const key = `${topic}-${partition}`;
      const subscribed = shares.filter(({ topics }) => topics.includes(topic));
      if (shares.some(({ partitions }) => partitions.has(key)) || subscribed.length === 0) continue;
      subscribed.reduce((least, one) => (one.partitions.size < least.partitions.size ? one : least)).partitions.add(key);
    }
  }
  return shares.map(({ memberId, partitions }) => ({ memberId, assignment: assignmentBytes(1, listOf(partitions)) }));
}

function namesOf(list: readonly { readonly topic: string; readonly partitions: readonly number[] }[]): Names {
  return new Set(list.flatMap(({ topic, partitions }) => partitions.map((partition) => `${topic}-${partition}`)));
}

function listOf(names: Names): { topic: string; partitions: number[] }[] {
  return Array.from(names, (name) => {
    const dash = name.lastIndexOf('-');
    return { topic: name.slice(0, dash), partitions: [Number(name.slice(dash + 1))] };
  });
}
