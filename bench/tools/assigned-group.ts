/**
 * Simulates all members of a KIP-848 consumer group in one process. Each member has a separate connection and follows the
 * protocol like Kafka's Java consumer, but fetches no records. It sends heartbeats at the interval that the coordinator sets,
 * and immediately after its assignment changes.
 */
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { apis, Cluster, isRetriable, KafkaError } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { BenchError } from '../run/bench-error.ts';

export interface GroupShape {
  readonly bootstrap: string;
  readonly groupId: string;
  readonly topic: string;
  /** The topic's partition count. It must be a multiple of `members`. */
  readonly partitions: number;
  readonly members: number;
}

const stableTimeoutMs = 180_000;
const pollIntervalMs = 10;
/** The number of connections to open concurrently. It is below the broker's default listen backlog. */
const openAtOnce = 40;
const retryBackoffMs = 100;
const requestTimeoutMs = 30_000;
const rebalanceTimeoutMs = 300_000;
/** The errors after which a member rejoins the group. */
const rejoinErrors: ReadonlySet<string> = new Set(['FENCED_MEMBER_EPOCH', 'UNKNOWN_MEMBER_ID']);

export class AssignedGroup {
  readonly #cluster: Cluster;
  readonly #shape: GroupShape;
  #members: Member[] = [];
  #coordinator: Promise<number> | undefined;
  #failure: unknown;

  private constructor(cluster: Cluster, shape: GroupShape) {
    this.#cluster = cluster;
    this.#shape = shape;
  }

  /** Creates the members and opens their connections, without joining the group. */
  static async connect(shape: GroupShape): Promise<AssignedGroup> {
    // Each connection listens for the client's shutdown while it is opening.
    setMaxListeners(2 * shape.members);
    const cluster = await Cluster.connect({ bootstrapServers: shape.bootstrap, clientId: 'bench' });
    const group = new AssignedGroup(cluster, shape);
    group.#members = Array.from({ length: shape.members }, () => group.#newMember());
    const coordinator = await group.coordinator();
    for (let opened = 0; opened < shape.members; opened += openAtOnce) {
      const some = group.#members.slice(opened, opened + openAtOnce);
      await Promise.all(some.map(({ memberId }) => cluster.connectionTo(coordinator, memberId)));
    }
    return group;
  }

  /**
   * Returns the coordinator's node id, with one lookup shared by all members. Kafka returns a dead broker until it detects the
   * failure.
   */
  coordinator(): Promise<number> {
    this.#coordinator ??= this.#findCoordinator();
    return this.#coordinator;
  }

  async #findCoordinator(): Promise<number> {
    const { groupId } = this.#shape;
    const began = performance.now();
    for (;;) {
      try {
        this.#cluster.forgetCoordinator('group', groupId);
        const found = await this.#cluster.coordinatorOf('group', groupId);
        await this.#cluster.connectionTo(found, 'finding');
        return found;
      } catch (error) {
        if (performance.now() - began > stableTimeoutMs) throw error;
        await new Promise((resolve) => setTimeout(resolve, retryBackoffMs));
      }
    }
  }

  /** Starts all members at the same time. */
  join(): void {
    for (const member of this.#members) this.#start(member);
  }

  /** Performs a rolling restart, replacing `atOnce` members at a time. */
  async restartAll(atOnce: number): Promise<void> {
    const waiting = this.#members.keys();
    const restartInTurn = async (): Promise<void> => {
      for (const index of waiting) {
        const before = this.#members[index] as Member;
        await before.leave();
        this.#cluster.closeLane(before.memberId);
        const next = this.#newMember();
        this.#members[index] = next;
        this.#start(next);
        await next.whenJoined;
        this.#expectNoFailure();
      }
    };
    await Promise.all(Array.from({ length: atOnce }, restartInTurn));
  }

  /**
   * Waits until the partitions are evenly assigned and all members have the same epoch, based only on responses since
   * `sinceMs`.
   */
  async whenStable(sinceMs = 0): Promise<void> {
    const isStable = (): boolean => {
      if (this.#isStable(sinceMs)) return true;
      this.#expectNoFailure();
      return false;
    };
    await until('a stable group', isStable, { timeoutMs: stableTimeoutMs, intervalMs: pollIntervalMs });
  }

  #isStable(sinceMs: number): boolean {
    const epoch = this.#members[0]?.epoch;
    const share = this.#shape.partitions / this.#shape.members;
    return this.#members.every((one) => one.epoch === epoch && one.heardAtMs > sinceMs && one.partitionCount === share);
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.leave()));
    await this.#cluster.close();
  }

  #expectNoFailure(): void {
    if (this.#failure !== undefined) throw new BenchError('a member of the group failed', '', { cause: this.#failure });
  }

  #newMember(): Member {
    return new Member((memberId, fields) => this.#send(memberId, fields), this.#shape.topic);
  }

  #start(member: Member): void {
    member.run().catch((error: unknown) => (this.#failure ??= error));
  }

  async #send(memberId: string, fields: HeartbeatFields): Promise<HeartbeatResponse> {
    const lookup = this.coordinator();
    const request = { groupId: this.#shape.groupId, memberId, ...fields };
    try {
      const options = { lane: memberId, timeoutMs: requestTimeoutMs };
      const response = await this.#cluster.callNode(await lookup, apis.consumerGroupHeartbeat, request, options);
      if (response.errorCode !== 0) throw new KafkaError(response.errorCode, response.errorMessage);
      return response;
    } catch (error) {
      // The first member to see the failure clears the cached coordinator, which triggers a new lookup.
      if (isRetriable(error) && this.#coordinator === lookup) this.#coordinator = undefined;
      throw error;
    }
  }
}

type Partitions = readonly { readonly topicId: string; readonly partitions: readonly number[] }[];

interface HeartbeatFields {
  readonly memberEpoch: number;
  readonly rebalanceTimeoutMs?: number;
  readonly subscribedTopicNames?: readonly string[];
  readonly topicPartitions?: Partitions | null;
}

interface HeartbeatResponse {
  readonly memberEpoch: number;
  readonly heartbeatIntervalMs: number;
  readonly assignment: { readonly topicPartitions: Partitions } | null;
}

class Member {
  readonly memberId = randomUUID();
  /** Resolves when the member's first heartbeat succeeds or the member fails. */
  readonly whenJoined: Promise<void>;
  epoch = 0;
  heardAtMs = 0;
  readonly #send: (memberId: string, fields: HeartbeatFields) => Promise<HeartbeatResponse>;
  readonly #topic: string;
  #owned: Partitions = [];
  /**
   * Whether the next heartbeat must include all fields, because the last one may have been lost or the coordinator has changed.
   */
  #needsFullHeartbeat = true;
  #needsToReportOwned = false;
  #isLeaving = false;
  #running: Promise<void> = Promise.resolve();
  #onJoined: () => void = () => {};
  #wake: () => void = () => {};

  constructor(send: (memberId: string, fields: HeartbeatFields) => Promise<HeartbeatResponse>, topic: string) {
    this.#send = send;
    this.#topic = topic;
    this.whenJoined = new Promise((resolve) => (this.#onJoined = resolve));
  }

  get partitionCount(): number {
    return this.#owned.reduce((sum, { partitions }) => sum + partitions.length, 0);
  }

  run(): Promise<void> {
    this.#running = this.#beatUntilLeaving().finally(this.#onJoined);
    return this.#running;
  }

  async leave(): Promise<void> {
    this.#isLeaving = true;
    this.#wake();
    await this.#running.catch(() => undefined);
    if (this.epoch > 0) await this.#send(this.memberId, { memberEpoch: -1 });
    this.epoch = 0;
  }

  async #beatUntilLeaving(): Promise<void> {
    while (!this.#isLeaving) {
      const pauseMs = await this.#beat();
      if (pauseMs === 0 || this.#isLeaving) continue;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, pauseMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  /** Sends one heartbeat and returns the delay before the next. */
  async #beat(): Promise<number> {
    const isWhole = this.#needsFullHeartbeat;
    const owned = isWhole || this.#needsToReportOwned ? this.#owned : null;
    this.#needsFullHeartbeat = false;
    this.#needsToReportOwned = false;
    try {
      const subscription = isWhole ? { rebalanceTimeoutMs, subscribedTopicNames: [this.#topic] } : {};
      const response = await this.#send(this.memberId, { memberEpoch: this.epoch, topicPartitions: owned, ...subscription });
      this.epoch = response.memberEpoch;
      this.heardAtMs = performance.now();
      this.#onJoined();
      if (response.assignment === null || isSame(response.assignment.topicPartitions, this.#owned))
        return response.heartbeatIntervalMs;
      this.#owned = response.assignment.topicPartitions;
      this.#needsToReportOwned = true;
      return 0;
    } catch (error) {
      this.#needsFullHeartbeat = true;
      if (isRetriable(error)) return retryBackoffMs;
      if (!(error instanceof KafkaError && rejoinErrors.has(error.codeName))) throw error;
      this.epoch = 0;
      this.#owned = [];
      return 0;
    }
  }
}

function isSame(a: Partitions, b: Partitions): boolean {
  const partitionKeys = (list: Partitions): string[] =>
    list.flatMap(({ topicId, partitions }) => partitions.map((partition) => `${topicId}/${partition}`));
  return partitionKeys(a).toSorted().join() === partitionKeys(b).toSorted().join();
}
