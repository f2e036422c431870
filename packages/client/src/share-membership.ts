/** Membership in a share group (KIP-932): sends heartbeats to the coordinator, and tracks the assigned partitions. */
import { exponentialBackoffMs, type Timer } from '@jackdaw/base';
import { apis, ErrorCode, uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import { KafkaError } from './errors.ts';
import type { SharedPartition } from './share-session.ts';
import { sleepUnlessAborted } from './sleep.ts';

export interface ShareMembershipOptions {
  readonly groupId: string;
  readonly topics: readonly string[];
  readonly rack: string | null;
  /** Called after every heartbeat, whether or not it succeeded. */
  readonly onHeartbeat: () => void;
  /** Called when a heartbeat fails. Heartbeats continue. */
  readonly onError: (error: unknown) => void;
}

export interface AssignmentByLeader {
  readonly byLeader: ReadonlyMap<number, readonly SharedPartition[]>;
  /** False if the cached metadata has no leader for some partition. */
  readonly isComplete: boolean;
}

let nextLane = 1;

/** The heartbeat interval until the coordinator has sent one. */
const firstHeartbeatMs = 1_000;
const joinEpoch = 0;
const leaveEpoch = -1;
const retryBackoffMs = 100;

export class ShareMembership {
  readonly memberId: string;
  /** The connection lane for heartbeats. Each lane has its own connections, and this one's name is unique in the process. */
  readonly lane = `share-${nextLane++}`;
  readonly #cluster: Cluster;
  readonly #options: ShareMembershipOptions;
  #memberEpoch = joinEpoch;
  #heartbeatMs = firstHeartbeatMs;
  #heartbeatsWithoutAssignment = 0;
  #timer: Timer | undefined;
  #inFlight: Promise<void> | undefined;
  #assigned: readonly { readonly topicId: string; readonly partition: number }[] = [];
  #isStopped = false;

  constructor(cluster: Cluster, options: ShareMembershipOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.memberId = uuidOf(cluster.options.platform.random.bytes(uuidBytes));
  }

  get hasJoined(): boolean {
    return this.#memberEpoch !== joinEpoch;
  }

  /** The assigned partitions whose topics are known by name. */
  get partitions(): SharedPartition[] {
    const names = new Map(this.#options.topics.map((topic) => [this.#cluster.cachedTopic(topic)?.topicId, topic]));
    return this.#assigned.flatMap(({ topicId, partition }) => {
      const topic = names.get(topicId);
      return topic === undefined ? [] : [{ topic, topicId, partition }];
    });
  }

  /**
   * Groups partitions by their cached leader. `scope` selects either the assigned partitions, or all partitions of the assigned
   * topics. A member may fetch from any of those, because the assignment only spreads the load and leaders do not enforce it.
   */
  leaders(scope: 'assigned partitions' | 'assigned topics' = 'assigned partitions'): AssignmentByLeader {
    const assigned = this.partitions;
    const byLeader = new Map<number, SharedPartition[]>();
    let isComplete = assigned.length === this.#assigned.length;
    for (const sharePartition of scope === 'assigned topics' ? this.#allPartitionsOf(assigned) : assigned) {
      const leader = this.#cluster.cachedLeaderOf(sharePartition.topic, sharePartition.partition);
      if (leader === undefined) isComplete = false;
      else if (byLeader.get(leader)?.push(sharePartition) === undefined) byLeader.set(leader, [sharePartition]);
    }
    return { byLeader, isComplete };
  }

  #allPartitionsOf(assigned: readonly SharedPartition[]): SharedPartition[] {
    return [...new Map(assigned.map(({ topic, topicId }) => [topic, topicId]))].flatMap(
      ([topic, topicId]) =>
        this.#cluster.cachedTopic(topic)?.partitions.map(({ partition }) => ({ topic, topicId, partition })) ?? [],
    );
  }

  /** Sends a heartbeat now, unless one is in flight, and keeps sending them until `stop`. The first one joins the group. */
  heartbeatNow(): void {
    if (this.#inFlight !== undefined || this.#isStopped) return;
    const { scheduler } = this.#cluster.options.platform;
    this.#timer?.cancel();
    this.#inFlight = this.#heartbeat(this.#memberEpoch)
      .catch((error: unknown) => {
        this.#cluster.forgetCoordinator('group', this.#options.groupId);
        if (!this.#isStopped) this.#options.onError(error);
        return sleepUnlessAborted(scheduler, retryBackoffMs, undefined);
      })
      .finally(() => {
        this.#inFlight = undefined;
        if (!this.#isStopped) this.#timer = scheduler.setTimer(this.#nextIntervalMs(), () => this.heartbeatNow());
        this.#options.onHeartbeat();
      });
  }

  /** Stops the heartbeats. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Stops the heartbeats and leaves the group. If the coordinator is unavailable, the membership times out instead. */
  async leave(): Promise<void> {
    this.stop();
    await this.#inFlight;
    if (this.hasJoined) await this.#heartbeat(leaveEpoch).catch(() => undefined);
    this.#cluster.closeLane(this.lane);
  }

  /**
   * Returns the delay until the next heartbeat. A member without an assignment sends it sooner than the coordinator's interval,
   * because a new group's first assignment is usually ready a moment after the join.
   */
  #nextIntervalMs(): number {
    if (this.#assigned.length > 0) return this.#heartbeatMs;
    return exponentialBackoffMs(retryBackoffMs, this.#heartbeatMs, this.#heartbeatsWithoutAssignment++);
  }

  async #heartbeat(memberEpoch: number): Promise<void> {
    const { groupId, topics, rack } = this.#options;
    const isJoining = memberEpoch === joinEpoch;
    const draft = {
      groupId,
      memberId: this.memberId,
      memberEpoch,
      rackId: isJoining ? rack : null,
      subscribedTopicNames: isJoining ? [...topics] : null,
    };
    const nodeId = await this.#cluster.coordinatorOf('group', groupId);
    const response = await this.#cluster.callNode(nodeId, apis.shareGroupHeartbeat, draft, { lane: this.lane });
    if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID || response.errorCode === ErrorCode.FENCED_MEMBER_EPOCH) {
      // The next heartbeat joins again.
      this.#memberEpoch = joinEpoch;
      this.#heartbeatsWithoutAssignment = 0;
      return;
    }
    if (response.errorCode !== 0) throw new KafkaError(response.errorCode, response.errorMessage);
    if (isJoining) this.#heartbeatsWithoutAssignment = 0;
    this.#memberEpoch = Math.max(response.memberEpoch, joinEpoch);
    this.#heartbeatMs = response.heartbeatIntervalMs;
    if (response.assignment === null) return;
    this.#assigned = response.assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => ({ topicId, partition })),
    );
  }
}
