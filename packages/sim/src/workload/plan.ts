/**
 * The workload part of a plan: which clients run, and how they behave.
 */

export interface WorkloadPlan {
  readonly idempotentSenders: number;
  readonly plainSenders: number;
  /** The number of producers with a short delivery timeout. The outcome of their sends is often unknown. */
  readonly hastySenders: number;
  /** The number of non-idempotent producers with acks 1 or 0, whose records may be lost. */
  readonly weakSenders: number;
  readonly steadyWriters?: SteadyWritersPlan;
  /** The number of consumers that read all partitions from the beginning. */
  readonly readers: number;
  /** The number of members in the classic consumer group. */
  readonly groupMembers: number;
  /** The mean time between membership changes (a join, a leave or a crash), in virtual ms. 0 disables these changes. */
  readonly groupChurnMs: number;
  /** Whether members have an instance id (KIP-345), so that a restarted member replaces its predecessor. */
  readonly hasStaticMembers: boolean;
  /** The number of misbehaving members, which form a separate group. They stall, repeat requests and use stale member ids. */
  readonly roughMembers: number;
  /** The number of members in the KIP-848 consumer group. Its topics are created, expanded and deleted during the run. */
  readonly assignedMembers?: number;
  /** Whether an operator resets running groups, whose members then send old positions and seek. */
  readonly hasLiveResets?: boolean;
  /** The number of processes in the streams group. A run has either this group or the KIP-848 consumer group. */
  readonly streamsProcesses?: number;
  /** The number of consumers in the share group. The group subscribes to all topics in the run's plan. */
  readonly shareWorkers?: number;
  /** The share group's delivery count limit. */
  readonly deliveryCountLimit?: number;
  /** Whether the share group has a dead-letter topic. */
  readonly hasDeadLetters?: boolean;
  /** If set, the senders' records have this many different keys, by which the share group is ordered. */
  readonly orderedKeys?: number;
  /** Whether the run has a job queue, with producers that repeat ids and workers that keep their locks. */
  readonly hasJobQueue?: boolean;
  /** If set, the run has a topic with this delivery delay. */
  readonly deliveryDelayMs?: number;
  /** Whether an operator repeatedly removes and restores the delivery delay. */
  readonly changesDelay?: boolean;
  /** The number of clients that write to a schedule topic. Half of them use transactions. */
  readonly schedulers?: number;
  /** Added to the delay of every scheduled record. Default: 0. */
  readonly extraScheduleDelayMs?: number;
  /** Whether to run the payments workload, which uses a retry topic. */
  readonly hasRetries?: boolean;
  readonly hasEndObserver: boolean;
  readonly hasCommitter: boolean;
  /** The mean pause between the committer's commits, in virtual ms. Default: 250. */
  readonly commitPauseMs?: number;
  /** Whether an admin client creates, expands, alters and deletes its own topics, and requests elections. */
  readonly hasAdmin: boolean;
  /**
   * Whether the admin client also requests unclean elections. It requests them only for topics that it created with a name that
   * starts with `uncleanPrefix`.
   */
  readonly mayElectUnclean: boolean;
  /** Whether a client uses a topic that is repeatedly deleted and recreated under the same name (A25). */
  readonly hasTenant: boolean;
  /** Whether a client maintains a table in a compacted topic. */
  readonly hasLedger?: boolean;
  /** Whether that client also deletes keys for good, and writes transactions, most of which it aborts. */
  readonly hasErasures?: boolean;
  /** Whether an operator starts and cancels partition reassignments. */
  readonly hasMover?: boolean;
  /** Whether an operator moves replicas between each broker's two log directories. */
  readonly movesBetweenDisks?: boolean;
  /** Whether an operator adds and removes voters of the metadata quorum. */
  readonly changesVoters?: boolean;
  /** Whether an operator sidelines and readmits brokers. */
  readonly sidelinesBrokers?: boolean;
  /** The number of transactional producers. */
  readonly transactors?: number;
  /** The number of instances of the exactly-once copy job. */
  readonly copiers?: number;
  /** The initial level of `transaction.version`. Default: the latest. */
  readonly transactionVersion?: 0 | 1 | 2;
  /** Whether `transaction.version` is upgraded to the latest level during the run. */
  readonly raisesTransactionVersion?: boolean;
  /** The probability that a transactional request is delayed or duplicated. */
  readonly lateRequests?: number;
  /** Whether guest clients use a topic while their ACLs change. Applies only to runs with authentication. */
  readonly hasGuest?: boolean;
  /** Whether a client deletes old records from the last topic in the run's plan. */
  readonly hasTrimmer: boolean;
  /** The mean time between DeleteRecords requests. Default: one second. */
  readonly trimPauseMs?: number;
  /** Whether a client requests epoch end offsets and producer ids. */
  readonly hasProber: boolean;
  /** Whether a producer deliberately resends batches and leaves sequence gaps. */
  readonly hasRepeater: boolean;
  /** Whether a consumer keeps fetch sessions and seeks to random offsets. */
  readonly hasSeeker: boolean;
  /** The mean pause between a producer's bursts, in virtual ms. */
  readonly pauseMs: number;
  readonly maxBurst: number;
  /** The total number of records that the producers may send. */
  readonly maxRecords: number;
  readonly recordBytes: number;
  /** Whether all records lack a key, so that they all have the same size. */
  readonly isKeyless?: boolean;
  /** The probability that a producer compresses its batches, with a random codec. */
  readonly compression: number;
}

/** The checks that hold only under controlled faults. `write-promises.ts` and `checks/handover-safety.ts` define them. */
export type WritePromise =
  | 'NoAcksOneLoss'
  | 'NoFailedAppend'
  | 'NoOvertaking'
  | 'MostRecordsElected'
  | 'IsolatedLeaderStops'
  | 'AcksOneDoesNotWait'
  | 'ReplicationKeepsPace'
  | 'FailoverDoesNotWait'
  | 'BacklogBeforeElection';

/** Producers that write at a fixed rate and never retry (`steady-writers.ts`). Times are in virtual ms. */
export interface SteadyWritersPlan {
  readonly acksOneIntervalMs: number;
  /** Null if no producer uses acks=all. */
  readonly acksAllIntervalMs: number | null;
  /** The extra latency of responses, during which more requests are sent. */
  readonly responseDelayMs: number;
  /** Whether a producer gets its metadata from the broker that it last wrote to, instead of from the newest image. */
  readonly trustsLastLeader?: boolean;
  readonly promises: readonly WritePromise[];
}

/** A light workload: one producer and one consumer. */
export const stillWorkload: WorkloadPlan = {
  idempotentSenders: 1,
  plainSenders: 0,
  hastySenders: 0,
  weakSenders: 0,
  readers: 1,
  groupMembers: 0,
  groupChurnMs: 0,
  hasStaticMembers: false,
  roughMembers: 0,
  hasEndObserver: false,
  hasCommitter: false,
  hasAdmin: false,
  mayElectUnclean: false,
  hasTenant: false,
  hasTrimmer: false,
  hasProber: false,
  hasRepeater: false,
  hasSeeker: false,
  pauseMs: 50,
  maxBurst: 3,
  maxRecords: 200,
  compression: 0,
  recordBytes: 50,
};

/**
 * If the admin client creates a topic whose name starts with this prefix, the topic is allowed to lose records in unclean
 * elections.
 */
export const uncleanPrefix = 'unclean-';
/** The topic that is repeatedly deleted and recreated. */
export const tenantTopic = 'phoenix';
/** The id of the KIP-848 consumer group, or of the streams group. */
export const assignedGroup = 'the-assigned-group';
/** The start of the ids of the KIP-848 groups that are reset while they run. */
export const resetGroupPrefix = 'reset-group-';
export const shareGroup = 'the-share-group';
/** The topic that only guests use. */
export const guestTopic = 'guests';
/** The compacted topic, whose records may disappear after they have been read. */
export const compactedTopic = 'ledger';
/** The topic with `jackdaw.delivery.delay.ms`. */
export const delayedTopic = 'delayed';
/** The schedule and retry topics, and their target topics. */
export const laterTopics = {
  schedules: 'later',
  orders: 'orders',
  narrow: 'narrow',
  retries: 'payments.retry',
  payments: 'payments',
  letters: 'dlq.later',
} as const;
/** The `max.message.bytes` value of the `narrow` topic, a target topic with a small message size limit. */
export const narrowBytes = 400;
export const retryDelaysMs: readonly number[] = [100, 350];

/** Whether the brokers run with `jackdaw.acks1.mode=leader`, because a producer is meant to write records that may be lost. */
export function hasWeakWrites({ weakSenders, steadyWriters }: WorkloadPlan): boolean {
  return weakSenders > 0 || steadyWriters !== undefined;
}

export function hasTransactions({ transactors = 0, copiers = 0 }: WorkloadPlan): boolean {
  return transactors + copiers > 0;
}

/** Whether each transaction has its own producer epoch, so that a late request cannot be attributed to the next transaction. */
export function hasOwnEpochs({ transactionVersion = 2 }: WorkloadPlan): boolean {
  return transactionVersion === 2;
}

/**
 * Returns the probability that a transactional request is delayed. The probability is 0 for transaction versions below 2,
 * because in those versions a delayed EndTxn request can end the next transaction (KAFKA-17754).
 */
export function lateRequestsOf(workload: WorkloadPlan): number {
  return hasOwnEpochs(workload) ? (workload.lateRequests ?? 0) : 0;
}
