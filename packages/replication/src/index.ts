/**
 * State machines for the replication of one partition: the leader, the follower, the ISR and waiting produce requests. The
 * broker's replica manager connects them to logs, replication streams and the controller.
 */
export { AppendWaiters, type AppendWaiter } from './append-waiters.ts';
export { BacklogDrain, drainStallMs, type Backlog } from './backlog-drain.ts';
export { CatchUpEstimate } from './catch-up-estimate.ts';
export { DelayedEnd, type DelayedReplica, type DeliveryEnds } from './delayed-end.ts';
export { ExposedEnd } from './exposed-end.ts';
export { FollowerProgress, type FollowerPosition } from './follower-progress.ts';
export {
  Handover,
  handoverStallMs,
  maxHandoverMs,
  mustAwaitOldLeader,
  type Election,
  type HandoverCause,
  type HandoverStep,
  type OldLeaderView,
} from './handover.ts';
export { IsrState } from './isr-state.ts';
export { nextPace, type MeasuredLatency, type MovePace, type PaceInputs } from './move-pace.ts';
export { PartitionFollower, type FetchPosition, type LeaderLogBounds, type Truncation } from './partition-follower.ts';
export {
  PartitionLeader,
  type DelayedDelivery,
  type FetchStart,
  type FetchStartResult,
  type IsrProposal,
  type PartitionLeaderOptions,
} from './partition-leader.ts';
export type { BrokerState, PartitionState, ReplicationConfig } from './partition-state.ts';
export { replicaInRack, type ReadableReplica } from './read-replica.ts';
export { ReplicationThrottle } from './replication-throttle.ts';
export type { EpochEndOffset, ReplicaLog } from './replica-log.ts';
export { LagMonitor, lagWindowMs } from './lag-monitor.ts';
