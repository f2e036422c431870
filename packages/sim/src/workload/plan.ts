/**
 * Who uses the cluster in a run, and how.
 */

export interface WorkloadPlan {
  readonly idempotentSenders: number;
  readonly plainSenders: number;
  /** Senders whose delivery timeout is short, so that the fate of their records is often unknown. */
  readonly hastySenders: number;
  /** Plain senders with acks 1 and 0 in turn: their records may be lost, and may not come back. */
  readonly weakSenders: number;
  /** Consumers of all partitions, from the beginning. */
  readonly readers: number;
  /** Members of one consumer group that commits what it has read. */
  readonly groupMembers: number;
  /** Mean virtual ms between two changes of the group: a member leaves, dies, comes back. 0: nobody does. */
  readonly groupChurnMs: number;
  /** Members have an instance id (KIP-345), so that a restarted one takes the place of its predecessor. */
  readonly hasStaticMembers: boolean;
  /** Members of a group of their own that dawdle, repeat themselves and come as somebody they no longer are. */
  readonly roughMembers: number;
  /** Members of a group of KIP-848, whose topics change. */
  readonly assignedMembers?: number;
  /** Workers of a share group, which has all planned topics. */
  readonly shareWorkers?: number;
  /** How often a record may be handed out to them. */
  readonly deliveryCountLimit?: number;
  /** What they reject, or get too often, goes to a topic. */
  readonly hasDeadLetters?: boolean;
  /** There is a topic whose records are delivered so much later. */
  readonly deliveryDelayMs?: number;
  /** An operator takes that delay away, and sets it again. */
  readonly changesDelay?: boolean;
  /** Clients of a schedule topic; every other one writes in transactions. */
  readonly schedulers?: number;
  /** Payments fail, and are tried again by way of a topic for retries. */
  readonly hasRetries?: boolean;
  readonly hasEndObserver: boolean;
  readonly hasCommitter: boolean;
  /** Creates, extends, alters and deletes topics of its own, and asks for elections. */
  readonly hasAdmin: boolean;
  /** The admin asks for unclean elections, too: on its own topics alone, whose names begin with `uncleanPrefix`. */
  readonly mayElectUnclean: boolean;
  /** Writes to a topic that is deleted and created under the same name, again and again (A25). */
  readonly hasTenant: boolean;
  /** Keeps a table in a compacted topic. */
  readonly hasLedger?: boolean;
  /** Gives partitions other replicas, and calls moves off. */
  readonly hasMover?: boolean;
  /** Moves replicas between the disks of their brokers, which have two. */
  readonly movesBetweenDisks?: boolean;
  /** Adds and removes voters of the metadata quorum. */
  readonly changesVoters?: boolean;
  /** Producers with transactional ids. */
  readonly transactors?: number;
  /** Instances of one program that copies records exactly once. */
  readonly copiers?: number;
  /** Level of `transaction.version` at the beginning; left out, the newest. */
  readonly transactionVersion?: 0 | 1 | 2;
  /** It is raised to the newest in the midst of the run. */
  readonly raisesTransactionVersion?: boolean;
  /** Probability that a request of a transaction comes late or twice. */
  readonly lateRequests?: number;
  /** Somebody whose rights are granted and revoked uses a topic; only where clients log in. */
  readonly hasGuest?: boolean;
  /** Deletes old records of the last planned topic. */
  readonly hasTrimmer: boolean;
  /** Mean time between its requests; left out, a second. */
  readonly trimPauseMs?: number;
  /** Asks leaders for ends of epochs, and for producer ids. */
  readonly hasProber: boolean;
  /** Repeats batches that it has sent, and leaves gaps in their sequence. */
  readonly hasRepeater: boolean;
  /** Keeps fetch sessions and jumps about in the logs. */
  readonly hasSeeker: boolean;
  /** Mean pause between two bursts of a sender, virtual ms. */
  readonly pauseMs: number;
  readonly maxBurst: number;
  /** All senders together stop after so many records. */
  readonly maxRecords: number;
  readonly recordBytes: number;
  /** No record has a key, so that all of a plan are as long. */
  readonly isKeyless?: boolean;
  /** Probability that a sender compresses its batches; the codec is drawn, too. */
  readonly compression: number;
}

/** Topics of the admin on which unclean elections may lose records. */
export const uncleanPrefix = 'unclean-';
/** The topic that is deleted and created again and again. */
export const tenantTopic = 'phoenix';
/** The group of KIP-848. */
export const assignedGroup = 'the-assigned-group';
/** The share group. */
export const shareGroup = 'the-share-group';
/** The topic that only guests use. */
export const guestTopic = 'guests';
/** The topic that is compacted: what was read of it once may go. */
export const compactedTopic = 'ledger';
/** The topic with `jackdaw.delivery.delay.ms`. */
export const delayedTopic = 'delayed';
/** Those in which records wait until they are due, and those to which they go. */
export const laterTopics = {
  schedules: 'later',
  orders: 'orders',
  narrow: 'narrow',
  retries: 'payments.retry',
  payments: 'payments',
  letters: 'dlq.later',
} as const;
/** `max.message.bytes` of the narrow topic. */
export const narrowBytes = 400;
export const retryDelaysMs: readonly number[] = [100, 350];

export function hasTransactions({ transactors = 0, copiers = 0 }: WorkloadPlan): boolean {
  return transactors + copiers > 0;
}

/** Each transaction has an epoch of its own, so that a late request is known from one of the next transaction. */
export function hasOwnEpochs({ transactionVersion = 2 }: WorkloadPlan): boolean {
  return transactionVersion === 2;
}

/** With the first protocol a late EndTxn may end the next transaction, as in Kafka (KAFKA-17754): nothing comes late there. */
export function lateRequestsOf(workload: WorkloadPlan): number {
  return hasOwnEpochs(workload) ? (workload.lateRequests ?? 0) : 0;
}
