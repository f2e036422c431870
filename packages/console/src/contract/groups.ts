/** Consumer groups, share groups and streams groups. */
import type { Message } from './messages.ts';

/** A group's progress in one partition. A null value means unknown. docs/reference/lag.md defines the terms. */
export interface PartitionProgress {
  /** The age of the oldest unread record. */
  readonly lagSeconds: number | null;
  readonly warnings: readonly (
    | 'stuck'
    | 'slow'
    | 'stopped'
    | 'retention'
    | 'deleted'
    | 'skipped'
    | 'pending-replay'
    | 'beyond-end'
  )[];
}

export interface GroupProgress extends PartitionProgress {
  readonly trend: 'caught-up' | 'unconfirmed' | 'shrinking' | 'steady' | 'growing' | null;
  /** The change of the lag, in records per second. */
  readonly growthRate: number | null;
  /** The estimated time until the lag reaches zero. Null unless the group is caught up or its lag is shrinking. */
  readonly catchUpSeconds: number | null;
  /** The longest time that a partition has had unread records without progress. */
  readonly stalledSeconds: number | null;
  /** How close the group's unread records are to being deleted by retention, from 0 to 1, where 1 is the retention limit. */
  readonly retentionUsed: number | null;
  /**
   * The time until retention deletes the unread record that is closest to the limit. Null unless `retention.ms` is the nearer
   * limit.
   */
  readonly expiresInSeconds: number | null;
  /** The records that were deleted before the group read them. */
  readonly deletedRecords: number | null;
  /** The records that the group has skipped, and that can still be replayed. */
  readonly skippedRecords: number | null;
  /** The committed records that a new owner would read again, because the replay after a live reset is not confirmed. */
  readonly pendingReplayRecords: number | null;
  /** True if the group's subscription is unknown, or includes a topic that the user may not describe. */
  readonly mayOmitTopics: boolean;
}

/** The progress of the groups that read a topic, counting only that topic. */
export interface TopicLag {
  readonly groups: readonly (GroupProgress & { readonly id: string })[];
}

export interface ListedLag {
  /** Null if a partition is offline, or if the user may describe none of the group's topics. */
  readonly lag: number | null;
  /** The number of non-empty partitions in which the group has no committed offset. All their records count as lag. */
  readonly uncommitted: number;
  /** The number of partitions whose lag is unknown, because they have no leader or it is unreachable. */
  readonly offline: number;
  /**
   * The number of partitions left out of `lag`, because the group has neither a committed offset in them nor a subscription to
   * them.
   */
  readonly omittedPartitions: number;
}

export interface GroupRow extends GroupProgress, ListedLag {
  readonly id: string;
  readonly state: string;
  readonly members: number;
  readonly topics: number;
  readonly coordinator: number;
  /** True for a share group (KIP-932), whose `lag` is the number of unfinished records. */
  readonly isShare: boolean;
}

export interface GroupDetail extends GroupRow {
  /** The group protocol. With `consumer`, the coordinator assigns partitions (KIP-848); with `classic`, a member does. */
  readonly type: 'classic' | 'consumer' | 'share' | 'streams';
  /** The name of the partition assignor. */
  readonly protocol: string;
  /** The group epoch and the assignment epoch. Null unless the type is `consumer` or `streams`. */
  readonly epochs: { readonly group: number; readonly assignment: number } | null;
  readonly rights: readonly ('read' | 'delete' | 'alter-configs')[];
  readonly memberList: readonly {
    readonly id: string;
    readonly clientId: string;
    readonly host: string;
    readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
    /** The member's epoch and target assignment. Null in a classic group. */
    readonly target: {
      readonly epoch: number;
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
    } | null;
  }[];
  readonly offsets: readonly (PartitionProgress & {
    readonly topic: string;
    readonly partition: number;
    /**
     * The committed offset, or a share group's start offset. If null, nothing is committed and all the partition's records
     * count as lag.
     */
    readonly committed: number | null;
    /** Null, like `end`, if the partition is offline. */
    readonly start: number | null;
    readonly end: number | null;
    /** Null if the partition's lag is unknown, for example because it has no leader. */
    readonly lag: number | null;
    readonly memberId: string | null;
  })[];
  /** Present if a live reset protects offsets from stale commits. A member would start at `resumeOffset`. */
  readonly protectedOffsets?: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly untilMs: number;
    readonly resumeOffset: number;
  }[];
  /** Null unless this is a share group. */
  readonly share: ShareDetail | null;
  /** Null unless this is a streams group. */
  readonly streams: StreamsDetail | null;
}

/** The open transactions at which a group's `read_committed` consumers must wait. */
export interface BlockingTransactions {
  readonly transactions: readonly {
    readonly topic: string;
    readonly partition: number;
    /** The transaction's first offset in the partition. */
    readonly offset: number;
    /** Null, like `startedAt`, if the user may not describe the transactional id, or no coordinator knows the transaction. */
    readonly transactionalId: string | null;
    readonly startedAt: number | null;
  }[];
}

/** A streams group's topology and tasks. */
export interface StreamsDetail {
  /** Why no tasks can be assigned. Null unless the group's state is NotReady. */
  readonly notReadyReason: string | null;
  readonly subtopologies: readonly {
    readonly id: string;
    readonly sourceTopics: readonly string[];
    readonly repartitionSourceTopics: readonly string[];
    readonly repartitionSinkTopics: readonly string[];
    readonly changelogTopics: readonly string[];
  }[];
  readonly tasks: readonly {
    /** The subtopology id and the partition number, such as 1_0. */
    readonly id: string;
    readonly subtopologyId: string;
    /** The total lag of the task's input partitions. Null if the lag of any of them is unknown. */
    readonly lag: number | null;
    readonly activeMemberId: string | null;
    readonly standbyMemberIds: readonly string[];
  }[];
}

export interface Processors {
  /** Null unless this is a streams group whose application has sent its topology description. */
  readonly processors: {
    readonly subtopologies: readonly { readonly id: string; readonly nodes: readonly ProcessorNode[] }[];
    readonly globalStores: readonly { readonly nodes: readonly ProcessorNode[] }[];
  } | null;
}

export interface ProcessorNode {
  readonly name: string;
  readonly type: 'source' | 'processor' | 'sink';
  /** The topics that a source reads or a sink writes. */
  readonly topics: readonly string[];
  readonly stores: readonly string[];
  readonly successors: readonly string[];
}

/** A share group's in-flight records. */
export interface ShareDetail {
  /** True if the members acquire no records. */
  readonly isPaused: boolean;
  /** True if the records of each key are delivered one at a time, in order. */
  readonly isOrdered: boolean;
  /** The dead-letter topic, which other groups may share. Null if none is configured. */
  readonly deadLetters: {
    readonly topic: string;
    readonly records: number;
    /** The records that have been neither redriven nor discarded. Absent if that is unknown. */
    readonly pending?: number;
    readonly offline: number;
  } | null;
  /**
   * The partitions that have active members. The counts cover each partition's in-flight range, which includes finished records
   * as long as an earlier record is unfinished.
   */
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    /** The offset after the last record that was ever delivered. */
    readonly handedOut: number;
    readonly acquired: number;
    /** The number of records awaiting redelivery after a release or a lock timeout. */
    readonly released: number;
    /** The number of records that were rejected or reached the delivery limit. */
    readonly archived: number;
    /** How many of the archived records are still being written to the dead-letter topic. */
    readonly archiving: number;
    readonly mostDeliveries: number;
  }[];
  /** The ranges of records that members have acquired, limited to a few hundred. */
  readonly locks: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly first: number;
    readonly last: number;
    readonly memberId: string;
    readonly until: number;
    readonly deliveries: number;
  }[];
}

/** The fields that apply an offset change to a running consumer group. */
export interface LiveRequest {
  readonly live?: boolean;
  /** Where the group's other partitions continue if they have records, but no committed offset. */
  readonly uncommitted?: 'earliest' | 'latest';
  /** How long the response waits for the members to read the new offsets. */
  readonly waitMs?: number;
}

interface LiveMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly host: string;
}

export interface LiveReport {
  readonly evicted: readonly LiveMember[];
  /** The offsets for the group's other partitions that had none. */
  readonly fallbacks: readonly OffsetChange[];
  /** What the application sees, for people. */
  readonly effects: readonly string[];
  /** Says until when the new offsets are protected from stale commits. Null in a dry run, and if none is. */
  readonly protection: string | null;
  /** The time in `protection`. */
  readonly protectedUntilMs?: number;
  /** The changed partitions that the group consumes. Empty in a dry run. */
  readonly owners: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
    readonly owner: LiveMember | null;
    /** Whether a member has read the new offset. */
    readonly isFollowed: boolean;
    readonly text: string;
  }[];
}

export interface OffsetResetResult {
  readonly changes: readonly OffsetChange[];
  readonly topicIds: Readonly<Record<string, string | undefined>>;
  readonly live?: LiveReport;
}

export interface OffsetReset extends LiveRequest {
  readonly topic?: string;
  readonly partitions?: readonly number[];
  /** The reset target: `start`, `end`, an offset, `@` followed by a time, or a shift (`+N` or `-N`). */
  readonly to: string;
}

export interface OffsetChange {
  readonly topic: string;
  readonly partition: number;
  readonly before: number | null;
  readonly after: number;
}

/** The records that a consumer group reads next in one partition. */
export interface UnreadPage {
  readonly topicId: string;
  /** Null if the group has no committed offset for this partition. */
  readonly committed: number | null;
  readonly end: number;
  readonly records: readonly (Message & { readonly status: 'committed' | 'aborted' | 'unstable' })[];
  readonly hasMore: boolean;
  /** Caveats for the user, as sentences: reasons why the first record might not be what the consumer is stuck on. */
  readonly notes: readonly string[];
}

export interface SkipRequest extends LiveRequest {
  readonly topic: string;
  readonly partition: number;
  readonly topicId?: string;
  /** The offset of the group's next record. */
  readonly first: number;
  /** The offset of the last record to skip. */
  readonly last: number;
  /** The topic to which the records are copied first. */
  readonly copyTo?: string;
}

export interface SkipResult {
  /** The number of records skipped. It is 0 if the group's offset was already past them. */
  readonly skipped: number;
  readonly copied: number;
  readonly committed: number | null;
  readonly live?: LiveReport;
}

/** The stalled groups and the dead letters that the overview page highlights. */
export interface Attention {
  /** Null if the cluster does not measure the progress of groups, or if that failed. */
  readonly stalledGroups: { readonly total: number; readonly items: readonly StalledGroup[] } | null;
  /** The topics with dead letters that have not been redriven or discarded, most recently written first. */
  readonly deadLetters: readonly DeadLetterSummary[];
  /** The number of non-empty dead-letter topics that were not checked, because a request checks only a limited number. */
  readonly uncheckedTopics: number;
  /** The problems of the backup. Absent if there are none, or if the user may not describe the cluster. */
  readonly backupProblems?: readonly string[];
  /** The partitions with damaged data that the user may describe. The overview's `reasons` only count them. */
  readonly damagedPartitions?: readonly { readonly brokerId: number; readonly names: readonly string[] }[];
  /** The queues that have waiting jobs but no workers, and are not paused. Absent if there are none. */
  readonly queuesWithoutWorkers?: readonly { readonly name: string; readonly waiting: number }[];
}

export interface StalledGroup {
  readonly id: string;
  readonly isShare: boolean;
  readonly hasMembers: boolean;
  /** Present if the stalled partitions only wait for consumers that work on other ones. `partitions` is then empty. */
  readonly isSlow?: true;
  readonly stalledSeconds: number | null;
  readonly lag: number | null;
  readonly stalledPartitions: number;
  /** The first few of the stalled partitions, longest stall first. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
}

export interface DeadLetterSummary {
  readonly topic: string;
  /** Null if it is unknown, for example because a partition is offline. */
  readonly count: number | null;
  /** The newest timestamp in the topic, or null if it is unknown. */
  readonly newestAt: number | null;
  /** The job queue whose dead letters these are, if there is one. */
  readonly queue?: string;
}
