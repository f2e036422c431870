/**
 * The console's HTTP API, version 1: what the pages and the server agree on. Types only.
 *
 * All paths are below `/api/v1`. Bodies are JSON. A GET changes nothing. Writes carry the header `x-jackdaw-console: 1`. An
 * answer that is not 2xx is an `ApiProblem`. Offsets, sizes and times (ms since 1970) are numbers. Long lists are paged by the
 * server: `offset`, `limit` (at most 500), `search`, `sort`, `descending`.
 *   GET    /session                  Session. POST: Login → Session. DELETE: the end of the login
 *   GET    /overview                 Overview
 *   GET    /events                   an event stream of ConsoleEvent, named by `type`; `?topics=a,b` adds their partitions
 *   GET    /timeline                 { events: TimelineEvent[] }, newest first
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
 *   GET    /groups                   Page<GroupRow>
 *   GET    /groups/:id               GroupDetail. DELETE: { name }
 *   POST   /groups/:id/offsets       OffsetReset → { changes: OffsetChange[] }; `?dryRun=1` is the preview
 *   GET    /transactions             Page<TransactionRow>. POST /transactions/:id/abort
 *   GET    /moves                    Moves. POST: { topic, partitions?, to: number[] }. DELETE: all, or `?topic=&partition=`
 *   GET    /mirrors                  Mirrors. POST /mirrors/:name/promote: { topics?, isNow? }
 *   PUT    /mirrors/:name, /balance  { isPaused }
 *   GET    /acls, /users, /quotas    { acls }, { users }, { quotas }. POST creates (NewUser), DELETE removes what the body names
 */

export interface ApiProblem {
  readonly error: {
    /** Kafka's name of the error (`TOPIC_ALREADY_EXISTS`), or `LOGIN_REQUIRED`, `NOT_FOUND`, `BAD_REQUEST`, `READ_ONLY`. */
    readonly code: string;
    /** A sentence for people, with the value, the limit and the remedy. */
    readonly message: string;
  };
}

export interface Page<Row> {
  /** Of all that match `search`. */
  readonly total: number;
  readonly items: readonly Row[];
}

export interface Session {
  readonly isLoginRequired: boolean;
  /** The consoles of other brokers ask this user for no login. */
  readonly isKnownEverywhere: boolean;
  /** `User:anna`; null before the login, `User:ANONYMOUS` where there are no users. */
  readonly principal: string | null;
  readonly clusterId: string;
  /** The broker that serves this console. */
  readonly nodeId: number;
  readonly version: string;
  /** What the configuration allows at all: a console can be read-only. */
  readonly isReadOnly: boolean;
  /** How people call the jackdaw command where they read the console: `npx jackdaw`. */
  readonly command: string;
  /** What `dev kill 2` needs behind it to be about this cluster; null: `jackdaw dev up` has not started it. */
  readonly devOptions: string | null;
  /** This broker serves a schema registry. */
  readonly hasSchemas: boolean;
  /** What this user may do in the cluster; pages hide what is false. Rights for single topics and groups come with these. */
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
  /** Why, worst first: a sentence each, with what to do. Empty when healthy. */
  readonly reasons: readonly string[];
  readonly controllerId: number | null;
  readonly term: number;
  readonly voters: readonly number[];
  /** What the loss of a single voter would do; null when the quorum goes on without any one of them. */
  readonly quorumRisk: string | null;
  readonly brokers: readonly BrokerRow[];
  readonly topics: number;
  readonly partitions: number;
  readonly offline: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
  /** Partitions on the way to other brokers. */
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
  /** p99 of produce requests over the last seconds. */
  readonly produceMs: number | null;
  /** Where this broker's own console is, for when the one that serves this page is gone; null when nobody knows. */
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
  /** Rises from event to event on one broker. An event that grows (ten more leaders have moved) comes again with its id. */
  readonly id: number;
  readonly at: number;
  readonly kind: TimelineKind;
  /** The incident: what one broker's end has caused has the same number, and `sinceMs` counts from its first sign. */
  readonly story: number;
  readonly sinceMs: number;
  /** Later than `sinceMs` when it went on for a while, such as leaders that moved one after the other. */
  readonly lastMs: number;
  readonly brokerId: number | null;
  /** Partitions that it is about, when it counts some. */
  readonly count: number | null;
  /** `broker 2 is gone`, `12 leaders moved from broker 2`. */
  readonly text: string;
}

/** Compact, since a cluster may have 100,000 partitions. */
export interface PartitionMap {
  readonly total: number;
  readonly brokers: readonly number[];
  readonly topics: readonly { readonly name: string; readonly partitions: readonly PartitionCell[] }[];
}

/** partition, leader (-1: none), replicas, in-sync replicas, replicas that are being added. */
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
  /** Partitions that changed, of topics whose map is on the screen. */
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
  /** Records that the slowest group has not read; null when no group reads it. */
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
  /** Records wait there until they are due. */
  readonly isSchedule: boolean;
}

export interface WaitingRecord {
  readonly partition: number;
  readonly offset: number;
  readonly dueMs: number;
  /** Empty: it could not be delivered, and waits for a topic for dead letters. */
  readonly target: string;
  readonly deliverId: string | null;
  /** Which retry it will be; 0 in topics without retries. */
  readonly attempt: number;
  readonly sizeInBytes: number;
}

export interface NewTopic {
  readonly name: string;
  /** Left out: the cluster's default. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

export interface ConfigEntry {
  readonly name: string;
  /** Null for a secret. */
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
  /** Left out: all partitions. */
  readonly partition?: number;
  /** `start`, `end` (the last ones; default), an offset, `@` and a time in ms or ISO 8601. */
  readonly from?: string;
  /** At most this many messages; default 50, at most 500; `tail` has none. */
  readonly limit?: number;
  /** Only messages whose key, value or headers contain this text, upper or lower case. */
  readonly contains?: string;
  /** Only messages whose JSON value has this at a path: `order.country=DE`. */
  readonly where?: string;
  /** Where a page goes on: `next` of the page before. */
  readonly cursor?: string;
  readonly isolation?: 'read_uncommitted' | 'read_committed';
}

export interface MessagePage {
  readonly messages: readonly Message[];
  /** Records looked at for it: a filter may find nothing among many. */
  readonly scanned: number;
  /** Null at the end. */
  readonly next: string | null;
}

export interface Bytes {
  /** Text when the bytes are valid UTF-8, else base64. */
  readonly text?: string;
  readonly base64?: string;
  readonly size: number;
  /** Only the first bytes are here: `download` has the whole. */
  readonly isCut?: true;
  /** The data as JSON, if it has a schema in the cluster's registry. */
  readonly data?: { readonly schemaId: number; readonly json: string };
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
  /** Messages that were left out because they came faster than a page can show. */
  readonly skipped: number;
}

export interface NewMessage {
  readonly partition?: number;
  readonly key?: { readonly text: string } | { readonly base64: string } | null;
  readonly value: { readonly text: string } | { readonly base64: string } | null;
  readonly headers?: readonly { readonly key: string; readonly value: string }[];
}

export interface GroupRow {
  readonly id: string;
  readonly state: string;
  readonly members: number;
  readonly topics: number;
  readonly lag: number;
  /** Partitions with records of which the group has committed nothing: all their records count as lag. */
  readonly uncommitted: number;
  readonly coordinator: number;
  /** A queue (KIP-932): each record goes to one member, and `lag` is what is not done. */
  readonly isShare: boolean;
}

export interface GroupDetail extends GroupRow {
  /** `consumer`: the coordinator assigns the partitions (KIP-848); `classic`: a member does. */
  readonly type: 'classic' | 'consumer' | 'share';
  /** The assignor. */
  readonly protocol: string;
  /** Of consumer groups: the group's own, and the one that the assignment is for. */
  readonly epochs: { readonly group: number; readonly assignment: number } | null;
  readonly rights: readonly ('read' | 'delete')[];
  readonly memberList: readonly {
    readonly id: string;
    readonly clientId: string;
    readonly host: string;
    readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
    /** Of consumer groups: what the member shall have, and the epoch that it has reached. */
    readonly target: {
      readonly epoch: number;
      readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
    } | null;
  }[];
  readonly offsets: readonly {
    readonly topic: string;
    readonly partition: number;
    /** Null: the group has committed nothing for the partition, and all its records count as lag. Of a share group: its start. */
    readonly committed: number | null;
    readonly start: number;
    readonly end: number;
    readonly lag: number;
    readonly memberId: string | null;
  }[];
  /** Null but for a share group. */
  readonly share: ShareDetail | null;
}

/** The records that a share group has in progress. */
export interface ShareDetail {
  /** The dead-letter topic, which other groups may use, too; null: none. */
  readonly deadLetters: { readonly topic: string; readonly records: number } | null;
  /** Partitions with active members. The counts below include records that were finished before earlier ones. */
  readonly partitions: readonly {
    readonly topic: string;
    readonly partition: number;
    /** The offset after the last record that was ever delivered. */
    readonly handedOut: number;
    readonly acquired: number;
    /** Released by a member, or not acknowledged in time: they are delivered again. */
    readonly released: number;
    /** Rejected, or delivered too often. */
    readonly archived: number;
    /** Of these, records whose dead letters are being written. */
    readonly archiving: number;
    readonly mostDeliveries: number;
  }[];
  /** Records that a member has, up to a few hundred ranges. */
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
  /** Of the schema. */
  readonly id: number;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string;
}

export interface SubjectDetail {
  readonly name: string;
  /** What a new version must be compatible with: `BACKWARD`, `FULL_TRANSITIVE`, … */
  readonly compatibility: string;
  readonly total: number;
  /** Newest first, at most a hundred. */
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
  /** Left out: `AVRO`. */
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
  /** `start`, `end`, an offset, `@` and a time, `+N` or `-N`. */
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
  /** Its `bootstrap.servers`. */
  readonly source: string;
  readonly isPaused: boolean;
  /** Topics that it copies now. */
  readonly topics: number;
}

export interface MirroredTopicRow {
  readonly topic: string;
  readonly mirror: string;
  /** `mirroring`; `finishing` until the last record is copied; `promoting` without waiting for it. */
  readonly state: string;
  readonly partitions: number;
  /** Offsets that the source has and the copy has not; null while that is not known. */
  readonly missing: number | null;
  /** The sum of the ends of its logs: two answers give the rate. */
  readonly copied: number;
  /** Why a partition is not copied. */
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

/** Creates a user, or gives one a new password. */
export interface NewUser {
  readonly name: string;
  /** `SCRAM-SHA-256` or `SCRAM-SHA-512`; left out: the latter. */
  readonly mechanism?: string;
  readonly password: string;
}

export interface QuotaRow {
  /** `user=anna`, `client-id=<default>`. */
  readonly entity: Readonly<Record<string, string | null>>;
  readonly quotas: Readonly<Record<string, number>>;
}
