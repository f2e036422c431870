/**
 * A test fixture for the leader of a partition with three replicas and an in-memory log. Every option has a default, so tests
 * specify only what they need.
 */
import { PartitionFollower, PartitionLeader } from '../src/index.ts';
import type { BrokerState, FetchStartResult, LagMonitor, PartitionState } from '../src/index.ts';
import { MemoryLog } from './memory-log.ts';

export const lagTimeMaxMs = 30_000;

export function stateOf(overrides: Partial<PartitionState> = {}): PartitionState {
  return { leader: 1, leaderEpoch: 5, partitionEpoch: 10, replicas: [1, 2, 3], isr: [1, 2, 3], ...overrides };
}

export interface LeaderFixture {
  readonly log: MemoryLog;
  readonly leader: PartitionLeader;
  readonly brokers: Map<number, BrokerState>;
  /** The offsets that were passed to `onHighWatermark`. */
  readonly highWatermarks: number[];
  /** Returns how many times the leader has called `onUnsettled` to resume its periodic ISR checks. */
  readonly timesUnsettled: () => number;
  readonly append: (count: number, nowMs?: number) => void;
  /** Reports a follower's position to the leader. The durable offset defaults to the fetch offset. */
  readonly report: (
    brokerId: number,
    fetchOffset: number,
    more?: { durableOffset?: number; nowMs?: number; brokerEpoch?: number; logStartOffset?: number; dueOffset?: number },
  ) => void;
}

export interface LeaderFixtureOptions {
  readonly log?: MemoryLog;
  readonly state?: Partial<PartitionState>;
  readonly highWatermark?: number;
  readonly minInsyncReplicas?: number;
  readonly nowMs?: number;
  readonly lagMonitor?: LagMonitor;
  readonly predecessor?: PartitionLeader;
}

/** Creates the fixture. Broker n is registered with broker epoch 100 + n. */
export function leaderFixture(options: LeaderFixtureOptions = {}): LeaderFixture {
  const log = options.log ?? new MemoryLog();
  const brokers = new Map<number, BrokerState>(
    [1, 2, 3].map((id) => [id, { brokerEpoch: 100 + id, isFenced: false, isShuttingDown: false }]),
  );
  const highWatermarks: number[] = [];
  let timesUnsettled = 0;
  const state = stateOf(options.state);
  const leader = new PartitionLeader({
    nodeId: 1,
    state,
    log,
    highWatermark: options.highWatermark ?? 0,
    config: {
      minInsyncReplicas: () => options.minInsyncReplicas ?? 1,
      replicaLagTimeMaxMs: () => lagTimeMaxMs,
      broker: (id) => brokers.get(id),
    },
    nowMs: options.nowMs ?? 0,
    predecessor: options.predecessor ?? null,
    ...(options.lagMonitor && { lagMonitor: options.lagMonitor }),
    onHighWatermark: (highWatermark) => highWatermarks.push(highWatermark),
    onUnsettled: () => {
      timesUnsettled++;
    },
  });
  return {
    log,
    leader,
    brokers,
    highWatermarks,
    timesUnsettled: () => timesUnsettled,
    append(count, nowMs = options.nowMs ?? 0) {
      for (let i = 0; i < count; i++) log.append(state.leaderEpoch, log.logEndOffset);
      log.flush();
      leader.onLocalProgress(nowMs);
    },
    report(brokerId, fetchOffset, more = {}) {
      leader.onFollowerPosition(
        brokerId,
        {
          brokerEpoch: more.brokerEpoch ?? 100 + brokerId,
          fetchOffset,
          durableOffset: more.durableOffset ?? fetchOffset,
          logStartOffset: more.logStartOffset ?? 0,
          dueOffset: more.dueOffset ?? 0,
        },
        more.nowMs ?? 0,
      );
    },
  };
}

export interface Reconciliation {
  /** The offset to which the follower truncated in each round. */
  readonly truncatedTo: number[];
  readonly follower: PartitionFollower;
}

/** Makes broker 2 follow a new leader, truncating until the leader accepts its fetch offset, as the replication driver does. */
export function reconcile(leaderLog: MemoryLog, followerLog: MemoryLog, highWatermark = 0): Reconciliation {
  const state = stateOf({ leaderEpoch: 1 + Math.max(leaderLog.latestEpoch() ?? 0, followerLog.latestEpoch() ?? 0) });
  const { leader } = leaderFixture({ log: leaderLog, state });
  const follower = new PartitionFollower({ state, log: followerLog, highWatermark });
  const truncatedTo: number[] = [];
  for (let round = 0; round < 20; round++) {
    const response: FetchStartResult = leader.checkFetchStart({ brokerId: 2, ...follower.position() });
    if (response.kind === 'accepted') return { truncatedTo, follower };
    if (response.kind === 'error') throw new Error(`the leader rejects with error ${response.error}`);
    const plan = follower.planTruncation(response.epochEnd);
    truncatedTo.push(plan.offset);
    follower.truncate(plan);
  }
  throw new Error('leader and follower do not agree within 20 rounds');
}
