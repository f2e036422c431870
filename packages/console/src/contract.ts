/**
 * The console's HTTP API, version 1: what the pages and the server agree on. Types only.
 *
 * All paths are below `/api/v1`. Bodies are JSON. A GET changes nothing. Writes carry the header `x-jackdaw-console: 1`. An
 * response that is not 2xx is an `ApiProblem`. Offsets, sizes and times (ms since 1970) are numbers. Long lists are paged by the
 * server: `offset`, `limit` (at most 500), `search`, `sort`, `descending`.
 *   GET    /session                  Session. POST: Login → Session. DELETE: the end of the login
 *   GET    /overview, /timeline      Overview, and { events: TimelineEvent[] }, newest first
 *   GET    /events                   an event stream of ConsoleEvent, named by `type`; `?topics=a,b` adds their partitions
 *   GET    /history                  History: the last 15 minutes, for graphs; `?topic=NAME` for one topic
 *   GET    /partitions               PartitionMap; `?search=&offset=&limit=` page by topic, at most 10,000
 *   GET    /brokers                  { brokers: BrokerRow[] }
 *   GET    /brokers/:id/config       { entries: ConfigEntry[] }. PATCH: ConfigPatch. POST /brokers/:id/drain, …/restore
 *   GET    /topics                   Page<TopicRow>. POST: NewTopic; `?dryRun=1` only checks
 *   GET    /topics/:name             TopicDetail. DELETE: { name } in the body repeats the name
 *   GET    /topics/:name/config      { entries: ConfigEntry[] }. PATCH: ConfigPatch. POST /topics/:name/partitions: { count }
 *   GET    /topics/:name/messages    MessagePage; see MessageQuery. POST: NewMessage → { partition, offset }
 *   GET    /topics/:name/tail        an event stream: `message` Message, `progress` TailProgress; see MessageQuery
 *   GET    /topics/:name/download    MessageQuery; newline-delimited JSON, as `jackdaw consume -o json` prints it
 *   GET    /topics/:name/waiting     { records: WaitingRecord[] }: the soonest 100. POST: { action, partition, offset }
 *   GET    /topics/:name/dead-letters   DeadLetterList. POST /topics/:name/redrive: RedriveRequest → RedriveResult; `?dryRun=1`
 *   GET    /groups                   Page<GroupRow>
 *   GET    /groups/:id               GroupDetail. DELETE: { name }
 *   POST   /groups/:id/offsets       OffsetReset → { changes: OffsetChange[] }; `?dryRun=1` is the preview
 *   GET    /transactions             Page<TransactionRow>. POST /transactions/:id/abort
 *   GET    /moves                    Moves. POST: { topic, partitions?, to: number[] }. DELETE: all, or `?topic=&partition=`
 *   GET    /mirrors                  Mirrors. POST /mirrors/:name/promote: { topics?, isNow? }, /mirrors/:name/cancel
 *   PUT    /mirrors/:name, /balance  { isPaused }
 *   GET    /acls, /users, /quotas    { acls }, { users }, { quotas }. POST creates (NewUser), DELETE removes what the body names
 */

export interface ApiProblem {
  readonly error: {
    /** A Kafka error name (`TOPIC_ALREADY_EXISTS`), or `LOGIN_REQUIRED`, `NOT_FOUND`, `BAD_REQUEST` or `READ_ONLY`. */
    readonly code: string;
    /** A human-readable message that includes the value, the limit and the remedy. */
    readonly message: string;
  };
}

export interface Page<Row> {
  /** The number of rows that match `search`, across all pages. */
  readonly total: number;
  readonly items: readonly Row[];
}

export interface Session {
  readonly isLoginRequired: boolean;
  /** True if this user needs no login on other brokers' consoles. */
  readonly isKnownEverywhere: boolean;
  /** For example `User:anna`. Null before login, and `User:ANONYMOUS` if the cluster has no authentication. */
  readonly principal: string | null;
  readonly clusterId: string;
  /** The broker that serves this console. */
  readonly nodeId: number;
  readonly version: string;
  /** True if the console is configured to reject all changes. */
  readonly isReadOnly: boolean;
  /** How the CLI is invoked in this installation, such as `npx jackdaw`. */
  readonly command: string;
  /** The options that make a command such as `dev kill 2` target this cluster. Null unless `jackdaw dev up` started it. */
  readonly devOptions: string | null;
  /** True if this broker serves a schema registry. */
  readonly hasSchemas: boolean;
  /**
   * The user's cluster-level permissions, which pages use to hide actions. Topic and group permissions are returned with those
   * resources.
   */
  readonly rights: {
    readonly describeCluster: boolean;
    readonly alterCluster: boolean;
    readonly createTopics: boolean;
    readonly describeConfigs: boolean;
    readonly alterConfigs: boolean;
  };
}

export interface Login {
  readonly user: string;
  readonly password: string;
}

export type Verdict = 'healthy' | 'degraded' | 'unavailable';

export interface Overview {
  readonly verdict: Verdict;
  /** The reasons for the verdict, most severe first, each with a remedy. Empty when healthy. */
  readonly reasons: readonly string[];
  readonly controllerId: number | null;
  readonly term: number;
  readonly voters: readonly number[];
  /** Describes the effect of losing one voter. Null if the quorum survives the loss of any single voter. */
  readonly quorumRisk: string | null;
  readonly brokers: readonly BrokerRow[];
  readonly topics: number;
  readonly partitions: number;
  readonly offline: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
  /** The number of partitions being reassigned. */
  readonly moving: number;
  readonly rates: Rates;
  readonly bytes: number;
  readonly isBalancePaused: boolean;
}

export interface Rates {
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly recordsIn: number;
  readonly requests: number;
}

export interface BrokerRow {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly state: 'online' | 'draining' | 'fenced' | 'offline';
  readonly isController: boolean;
  readonly isVoter: boolean;
  readonly version: string | null;
  readonly startedAt: number | null;
  readonly leaders: number;
  readonly replicas: number;
  readonly bytes: number;
  readonly disk: { readonly free: number; readonly total: number } | null;
  readonly failedDirectories: readonly string[];
  readonly rates: Rates | null;
  /** The p99 produce latency over the last few seconds. */
  readonly produceMs: number | null;
  /** The URL of this broker's console, used for failover. Null if unknown. */
  readonly consoleUrl: string | null;
}

export type TimelineKind =
  | 'broker-fenced'
  | 'broker-unfenced'
  | 'broker-registered'
  | 'broker-removed'
  | 'controller-lost'
  | 'controller-elected'
  | 'leaders-moved'
  | 'isr-shrunk'
  | 'isr-restored'
  | 'partitions-offline'
  | 'partitions-online'
  | 'topic-created'
  | 'topic-deleted'
  | 'moves-begun'
  | 'moves-done'
  | 'config-changed'
  | 'rights-changed'
  | 'users-changed'
  | 'quotas-changed';

export interface TimelineEvent {
  /**
   * Increases with each event on one broker. An updated event, such as one with a higher count, is sent again with the same id.
   */
  readonly id: number;
  readonly at: number;
  readonly kind: TimelineKind;
  /** The incident number, shared by all events caused by one broker failure. `sinceMs` is measured from the incident's start. */
  readonly story: number;
  readonly sinceMs: number;
  /** Greater than `sinceMs` if the event spans some time, such as a series of leader changes. */
  readonly lastMs: number;
  readonly brokerId: number | null;
  /** The number of affected partitions, if applicable. */
  readonly count: number | null;
  /** A description such as `12 leaders moved from broker 2`. */
  readonly text: string;
}

/** Uses a compact encoding, because a cluster may have 100,000 partitions. */
export interface PartitionMap {
  readonly total: number;
  readonly brokers: readonly number[];
  readonly topics: readonly { readonly name: string; readonly partitions: readonly PartitionCell[] }[];
}

/** One partition's state. `leader` is -1 if there is none, and `adding` lists the replicas that a reassignment is adding. */
export type PartitionCell = readonly [
  partition: number,
  leader: number,
  replicas: readonly number[],
  isr: readonly number[],
  adding: readonly number[],
];

export type ConsoleEvent =
  | { readonly type: 'overview'; readonly data: Overview }
  | { readonly type: 'timeline'; readonly data: TimelineEvent }
  /** Sent when the partitions of a topic that the page follows have changed. */
  | { readonly type: 'partitions'; readonly data: { readonly topic: string; readonly partitions: readonly PartitionCell[] } }
  | { readonly type: 'history'; readonly data: HistoryPoint };

export interface HistoryPoint extends Rates {
  readonly at: number;
  readonly produceMs: number | null;
  readonly fetchMs: number | null;
}

export interface History {
  readonly stepMs: number;
  readonly points: readonly HistoryPoint[];
}

export interface TopicRow {
  readonly name: string;
  readonly isInternal: boolean;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly records: number;
  readonly bytes: number;
  readonly rates: Rates;
  /** The lag of the slowest group, or null if no group consumes the topic. */
  readonly lag: number | null;
  readonly state: 'ok' | 'under-replicated' | 'under-min-isr' | 'offline';
  readonly retention: string;
}

export interface TopicDetail extends TopicRow {
  readonly id: string;
  readonly rights: readonly ('read' | 'write' | 'create' | 'delete' | 'alter' | 'describe-configs' | 'alter-configs')[];
  readonly partitionList: readonly {
    readonly partition: number;
    readonly leader: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
    readonly start: number;
    readonly end: number;
    readonly bytes: number;
  }[];
  readonly groups: readonly { readonly id: string; readonly lag: number; readonly uncommitted: number }[];
  /** True for a schedule topic, which holds records until they are due. */
  readonly isSchedule: boolean;
  /** True if the topic accepts dead letters. */
  readonly isDeadLetterTopic: boolean;
}

export interface DeadLetterList {
  /** The number of dead letters that have been neither redriven nor discarded. */
  readonly count: number;
  /** The first 100 of them. */
  readonly records: readonly {
    readonly partition: number;
    readonly offset: number;
    readonly timestamp: number;
    /** The position of the original record. Null if this record lacks a dead letter's headers. */
    readonly source: { readonly topic: string; readonly partition: number; readonly offset: number } | null;
    readonly groupId: string | null;
    readonly deliveryCount: number | null;
    readonly reason: string;
    /** The start of the value, as text. */
    readonly preview: string | null;
  }[];
}

export interface RedriveRequest {
  /** Half-open offset ranges of the dead-letter topic. The default is all. A request covers at most 10,000 dead letters. */
  readonly ranges?: readonly { readonly partition: number; readonly from: number; readonly to: number }[];
  /** If set, a dead letter that would go to another topic fails. */
  readonly topics?: readonly string[];
}

export interface RedriveResult {
  /** The number of records that were sent, or would be in a dry run. */
  readonly sent: number;
  /** How many of those lack their headers, because they are older dead letters whose original is gone. */
  readonly withoutHeaders: number;
  /** The number of dead letters that have no payload, and whose original is gone. */
  readonly gone: number;
  readonly failed: number;
  /** `otherGroups` receive the records too, although they may have processed them before. */
  readonly targets: readonly { readonly topic: string; readonly count: number; readonly otherGroups: readonly string[] }[];
  /** The first 100 dead letters that are gone or have failed. */
  readonly problems: readonly {
    readonly partition: number;
    readonly offset: number;
    readonly kind: 'gone' | 'failed';
    readonly reason: string;
  }[];
  /** The dead letters that the request covered. Sending them back confirms a dry run, and leaves out newer dead letters. */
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
  /** The bytes of an id that is not printable text, in hexadecimal. */
  readonly deliverIdHex: string | null;
  /** The number of the upcoming retry, or 0 in topics without retries. */
  readonly attempt: number;
  readonly sizeInBytes: number;
  /** Why the record was not delivered when it was due. For a record that will be retried, `dueMs` is the next attempt. */
  readonly stuckReason: string | null;
}

export interface WaitingRecords {
  readonly records: readonly WaitingRecord[];
  /** The partitions with due records that are not being delivered. `isListed` is false if `records` omits the partition. */
  readonly stuck: readonly { readonly partition: number; readonly reason: string; readonly isListed: boolean }[];
}

export interface NewTopic {
  readonly name: string;
  /** Defaults to the cluster's setting. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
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

export interface ConfigPatch {
  readonly set?: Readonly<Record<string, string>>;
  readonly reset?: readonly string[];
}

/** Query parameters of `messages`, `tail` and `download`. */
export interface MessageQuery {
  /** If omitted, all partitions are read. */
  readonly partition?: number;
  /**
   * `start`, `end` (the default, for the newest messages), an offset, or `@` followed by a time in epoch milliseconds or ISO
   * 8601.
   */
  readonly from?: string;
  /** The maximum number of messages: 50 by default and at most 500. `tail` has no limit. */
  readonly limit?: number;
  /** Matches messages whose key, value or headers contain this text, ignoring case. */
  readonly contains?: string;
  /** Matches messages whose JSON value has the given value at a path, such as `order.country=DE`. */
  readonly where?: string;
  /** The `next` value of the previous page. */
  readonly cursor?: string;
  readonly isolation?: 'read_uncommitted' | 'read_committed';
}

export interface MessagePage {
  readonly messages: readonly Message[];
  /** The number of records scanned for this page, including those that the filter excluded. */
  readonly scanned: number;
  /** The cursor of the next page, or null if this is the last. */
  readonly next: string | null;
  /** Set on the first page if partitions have no leader. This page and the following ones leave them out. */
  readonly offlinePartitions?: readonly number[];
}

export interface Bytes {
  /** Set if the bytes are valid UTF-8. Otherwise `base64` is set. */
  readonly text?: string;
  readonly base64?: string;
  readonly size: number;
  /** Set if the bytes are truncated. `download` returns them in full. */
  readonly isCut?: true;
  /** The decoded JSON, if the bytes were serialized with a schema from the cluster's registry. */
  readonly data?: { readonly schemaId: number; readonly json: string };
  /** Why `data` is missing, although the bytes or a header seem to name a schema. */
  readonly decodeError?: string;
}

export interface Message {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly headers: readonly { readonly key: string; readonly value: Bytes | null }[];
}

export interface TailProgress {
  readonly scanned: number;
  /** The number of messages skipped because they arrived too fast to display. */
  readonly skipped: number;
}

export interface NewMessage {
  readonly partition?: number;
  readonly key?: NewData | null;
  readonly value: NewData | null;
  readonly headers?: readonly { readonly key: string; readonly value: string }[];
  /** True to write text as it is, even if the topic has a schema. */
  readonly isRaw?: boolean;
}

/** Text is serialized with the topic's latest schema, if it has one. `message` selects a Protobuf message. */
export type NewData = { readonly text: string; readonly message?: string } | { readonly base64: string };

export interface ProducedMessage {
  readonly partition: number;
  readonly offset: number;
  /** Set if the text was serialized with a schema. */
  readonly keySchemaId?: number;
  readonly valueSchemaId?: number;
}

export interface GroupRow {
  readonly id: string;
  readonly state: string;
  readonly members: number;
  readonly topics: number;
  readonly lag: number;
  /** The number of non-empty partitions with no committed offset. All their records count as lag. */
  readonly uncommitted: number;
  /** In the list of groups, the number of partitions that have no leader. Their lag is unknown, so `lag` may be too low. */
  readonly offline?: number;
  readonly coordinator: number;
  /** True for a share group (KIP-932), whose `lag` is the number of unfinished records. */
  readonly isShare: boolean;
}

export interface GroupDetail extends Omit<GroupRow, 'lag'> {
  /** Null if the lag of a partition is unknown. */
  readonly lag: number | null;
  /** The group protocol. With `consumer`, the coordinator assigns partitions (KIP-848); with `classic`, a member does. */
  readonly type: 'classic' | 'consumer' | 'share';
  /** The name of the partition assignor. */
  readonly protocol: string;
  /** The group epoch and the assignment epoch. Null unless the type is `consumer`. */
  readonly epochs: { readonly group: number; readonly assignment: number } | null;
  readonly rights: readonly ('read' | 'delete')[];
  readonly memberList: readonly {
    readonly id: string;
    readonly clientId: string;
    readonly host: string;
    readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
    /** The member's epoch and target assignment. Null unless the group's type is `consumer`. */
    readonly target: {
      readonly epoch: number;
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
    } | null;
  }[];
  readonly offsets: readonly {
    readonly topic: string;
    readonly partition: number;
    /**
     * The committed offset, or a share group's start offset. If null, nothing is committed and all the partition's records
     * count as lag.
     */
    readonly committed: number | null;
    readonly start: number;
    readonly end: number;
    /** Null if a share partition's lag is unknown, for example because it has no leader. */
    readonly lag: number | null;
    readonly memberId: string | null;
  }[];
  /** Null unless this is a share group. */
  readonly share: ShareDetail | null;
}

/** A share group's in-flight records. */
export interface ShareDetail {
  /** The dead-letter topic, which other groups may share. Null if none is configured. */
  readonly deadLetters: { readonly topic: string; readonly records: number } | null;
  /** Partitions with active members. The counts below include records that were finished before earlier ones. */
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

/** A subject of the schema registry, with its latest version. */
export interface SubjectRow {
  readonly name: string;
  readonly version: number;
  /** The schema id. */
  readonly id: number;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string;
}

export interface SubjectDetail {
  readonly name: string;
  /** The compatibility level, such as `BACKWARD` or `FULL_TRANSITIVE`. */
  readonly compatibility: string;
  readonly total: number;
  /** The latest 100 versions, newest first. */
  readonly versions: readonly {
    readonly version: number;
    readonly id: number;
    readonly type: string;
    readonly text: string;
    readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  }[];
}

export interface NewSchema {
  readonly text: string;
  /** Defaults to `AVRO`. */
  readonly type?: string;
  readonly references?: SubjectDetail['versions'][number]['references'];
}

export interface SchemaCheck {
  readonly isCompatible: boolean;
  readonly problems: readonly string[];
}

export interface OffsetReset {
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

export interface TransactionRow {
  readonly id: string;
  readonly state: string;
  readonly producerId: number;
  readonly coordinator: number;
  readonly startedAt: number | null;
  readonly timeoutMs: number;
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
}

export interface Moves {
  readonly isPaused: boolean;
  readonly moves: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly from: readonly number[];
    readonly to: readonly number[];
    readonly copied: number;
    readonly total: number;
  }[];
}

export interface MirrorRow {
  readonly name: string;
  /** The source cluster's `bootstrap.servers`. */
  readonly source: string;
  readonly isPaused: boolean;
  /** The number of topics being mirrored. */
  readonly topics: number;
  /** Whether a promotion is in progress that can still be cancelled. */
  readonly canCancel: boolean;
  /** What the mirror should copy and cannot, apart from the problems of single topics. Null if that is unknown. */
  readonly problems: readonly string[] | null;
}

export interface MirroredTopicRow {
  readonly topic: string;
  readonly mirror: string;
  /** `mirroring`, `finishing` (promoted once the last record is copied) or `promoting` (promoted without waiting). */
  readonly state: string;
  readonly partitions: number;
  /** The mirror lag in offsets, or null if unknown. */
  readonly missing: number | null;
  /** How far the copy is behind the source, or null if unknown. */
  readonly lagMs: number | null;
  /** The time since the source last responded for every partition, or null if unknown. */
  readonly lastContactAgeMs: number | null;
  /** The sum of the partitions' log end offsets. Clients compute the copy rate from successive responses. */
  readonly copied: number;
  /** The error that is stopping a partition from being mirrored, if any. */
  readonly problem: string | null;
}

export interface Mirrors extends Page<MirroredTopicRow> {
  readonly mirrors: readonly MirrorRow[];
}

export interface AclRow {
  readonly principal: string;
  readonly host: string;
  readonly operation: string;
  readonly permission: 'allow' | 'deny';
  readonly resourceType: string;
  readonly resourceName: string;
  readonly patternType: 'literal' | 'prefixed';
}

export interface UserRow {
  readonly name: string;
  readonly mechanisms: readonly string[];
}

/** Creates a user, or changes an existing user's password. */
export interface NewUser {
  readonly name: string;
  /** `SCRAM-SHA-256` or `SCRAM-SHA-512` (the default). */
  readonly mechanism?: string;
  readonly password: string;
}

export interface QuotaRow {
  /** Maps each entity type, such as `user` or `client-id`, to a name. Null selects the default entity. */
  readonly entity: Readonly<Record<string, string | null>>;
  readonly quotas: Readonly<Record<string, number>>;
}
