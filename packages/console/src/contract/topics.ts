/** Topics, with their configs, dead letters and pending records. */
import type { ErrorDetails } from '@jackdaw/protocol';
import type { ListedLag } from './groups.ts';
import type { Rates } from './history.ts';
import type { DependentRow } from './usage.ts';

export interface TopicRow {
  readonly name: string;
  readonly isInternal: boolean;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly records: number;
  readonly bytes: number;
  readonly rates: Rates;
  /** The number of partitions that have no leader, or an unreachable one. `records`, `bytes` and `rates` may then be too low. */
  readonly offline: number;
  /** The lag of the slowest group that the user may describe. Null if there is none, or if its lag is unknown. */
  readonly lag: number | null;
  readonly state: 'ok' | 'under-replicated' | 'under-min-isr' | 'offline';
  /** The retention settings as human-readable text, or `hidden` if the user lacks `DESCRIBE_CONFIGS` on the topic. */
  readonly retention: string;
  /**
   * With `foldQueues`, the other topics of the queue that this row stands for. The row then has their total records and size,
   * and their worst state.
   */
  readonly folded?: readonly string[];
  /** With `unusedFor`, what still needs the topic. */
  readonly dependents?: readonly DependentRow[];
}

export interface TopicDetail extends TopicRow {
  readonly id: string;
  readonly rights: readonly ('read' | 'write' | 'create' | 'delete' | 'alter' | 'describe-configs' | 'alter-configs')[];
  readonly partitionList: readonly {
    readonly partition: number;
    readonly leader: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
    /** The offsets and the size are null if the partition has no leader, or an unreachable one. */
    readonly start: number | null;
    readonly end: number | null;
    readonly bytes: number | null;
  }[];
  readonly groups: readonly (ListedLag & { readonly id: string })[];
  /**
   * True for a schedule topic, which holds records until they are due. This flag and `isDeadLetterTopic` are set only for a user
   * with `READ` or `DESCRIBE_CONFIGS` on the topic.
   */
  readonly isSchedule: boolean;
  /** True if the topic accepts dead letters. */
  readonly isDeadLetterTopic: boolean;
}

export interface DeadLetterList {
  /** The number of dead letters that have been neither redriven nor discarded. */
  readonly count: number;
  /** The first 100 dead letters that have been neither redriven nor discarded. */
  readonly records: readonly {
    readonly partition: number;
    readonly offset: number;
    readonly timestamp: number;
    /** The position of the original record. Null if this record lacks a dead letter's headers. */
    readonly source: { readonly topic: string; readonly partition: number; readonly offset: number } | null;
    readonly groupId: string | null;
    readonly deliveryCount: number | null;
    readonly reason: string;
    /** The error that the worker reported for the last attempt. */
    readonly error: string | null;
    readonly errorDetails: ErrorDetails | null;
    /** The start of the value, as text. */
    readonly preview: string | null;
  }[];
}

export interface RedriveRequest {
  /** Half-open offset ranges of the dead-letter topic. The default is all. A request covers at most 10,000 dead letters. */
  readonly ranges?: readonly { readonly partition: number; readonly from: number; readonly to: number }[];
  /** If set, the only topics that the redrive may write to. A dead letter whose target is another topic is reported as failed. */
  readonly topics?: readonly string[];
}

export interface RedriveResult {
  /** The number of records that were sent, or would be in a dry run. */
  readonly sent: number;
  /**
   * How many of the sent records lack their original headers. This affects older dead letters, which do not store the headers,
   * once the original record has been deleted.
   */
  readonly withoutHeaders: number;
  /**
   * The number of dead letters that cannot be redriven, because they hold no payload and the original record has been deleted.
   */
  readonly gone: number;
  readonly failed: number;
  /**
   * The topics that the records are sent to. `otherGroups` lists the other groups that read the topic: they receive the records
   * too, although they may have processed them before.
   */
  readonly targets: readonly { readonly topic: string; readonly count: number; readonly otherGroups: readonly string[] }[];
  /** The first 100 dead letters that are gone or have failed. */
  readonly problems: readonly {
    readonly partition: number;
    readonly offset: number;
    readonly kind: 'gone' | 'failed';
    readonly reason: string;
  }[];
  /**
   * The offset ranges of the dead letters that the request covered. To confirm a dry run, pass them as the next request's
   * `ranges`, which excludes dead letters that have arrived since.
   */
  readonly ranges: NonNullable<RedriveRequest['ranges']>;
  /** True if the request selected more dead letters than it covered. */
  readonly hasMore: boolean;
}

export interface WaitingRecord {
  readonly partition: number;
  readonly offset: number;
  readonly dueMs: number;
  /** The target topic. Empty if delivery failed and the record is waiting for a dead-letter topic. */
  readonly target: string;
  readonly deliverId: string | null;
  /** The delivery id in hexadecimal. Set only if the id is not printable text. */
  readonly deliverIdHex: string | null;
  /** The number of the upcoming retry, or 0 in topics without retries. */
  readonly attempt: number;
  readonly sizeInBytes: number;
  /** Why the record was not delivered when it was due. For a record that will be retried, `dueMs` is the next attempt. */
  readonly stuckReason: string | null;
  /** Set for a repeating record, whose `dueMs` is its next occurrence. */
  readonly repeat: { readonly cron: string; readonly timeZone: string } | { readonly everyMs: number } | null;
}

export interface WaitingRecords {
  readonly records: readonly WaitingRecord[];
  /** The partitions with due records that are not being delivered. `isListed` is false if `records` omits the partition. */
  readonly stuck: readonly { readonly partition: number; readonly reason: string; readonly isListed: boolean }[];
  /** Present for a queue's schedule topic. There, delivering a repeating job adds a run, and keeps the next one. */
  readonly isQueue?: true;
}

export interface NewTopic {
  readonly name: string;
  /** Defaults to the cluster's setting. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

export interface CreatedTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Present if a config is valid, but probably not what the user meant. */
  readonly warnings?: readonly string[];
}

export interface ConfigEntry {
  readonly name: string;
  /** Null if the config is sensitive. */
  readonly value: string | null;
  readonly defaultValue: string | null;
  readonly source: 'default' | 'file' | 'cluster' | 'broker' | 'topic';
  readonly isReadOnly: boolean;
  readonly documentation: string;
  readonly type: string;
}

export interface ConfigPatchResult {
  readonly entries: readonly ConfigEntry[];
  /** True if the change deletes records, or may do so. The warnings say how many. */
  readonly deletesRecords: boolean;
  readonly warnings: readonly string[];
}

export interface ConfigPatch {
  readonly set?: Readonly<Record<string, string>>;
  readonly reset?: readonly string[];
}
