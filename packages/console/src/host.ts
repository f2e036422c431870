/**
 * What the console needs of the broker that serves it. The broker implements this; nothing here knows how.
 */
import type { Buffer } from 'node:buffer';
import type { Clock, Randomness, Scheduler } from '@jackdaw/base';
import type { BrokerSocket } from '@jackdaw/client';
import type { BrokerState, ClusterState, LargeBatches, PartitionState, TopicState } from '@jackdaw/http';
import type { Codecs } from '@jackdaw/protocol';
import type { BrokerStats, HistoryStats, SharePartitionStats } from './stats/stats.ts';
import type { SeenEvents } from './timeline/missed-events.ts';
import type { ScannedPart, ScanRequest } from './messages/scan.ts';

/** An entry of the access control lists, in Kafka's numbers. */
export interface AclState {
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
}

/** What one stretch of metadata has changed. */
export interface ClusterChange {
  readonly changedPartitions: ReadonlyMap<
    string,
    ReadonlyMap<number, { readonly before: PartitionState | null; readonly after: PartitionState }>
  >;
  readonly changedBrokers: ReadonlyMap<number, { readonly before: BrokerState | null; readonly after: BrokerState | null }>;
  readonly createdTopics: ReadonlyMap<string, string>;
  readonly deletedTopics: ReadonlyMap<string, TopicState>;
  /** By resource: names whose override was set or removed. */
  readonly changedConfigs: ReadonlyMap<
    string,
    { readonly resourceType: number; readonly resourceName: string; readonly names: ReadonlySet<string> }
  >;
  readonly changedFeatures: ReadonlySet<string>;
  readonly access: {
    /** By id; null is one that was removed, and stands in `removedAcls`. */
    readonly acls: ReadonlyMap<string, AclState | null>;
    readonly removedAcls: readonly AclState[];
    /** Names whose passwords are new or gone. */
    readonly users: ReadonlySet<string>;
    /** By entity, as a list of type and name in JSON; null: it has none any more. */
    readonly quotas: ReadonlyMap<string, { readonly values: ReadonlyMap<string, number> } | null>;
  };
}

export interface QuorumState {
  readonly leaderId: number | null;
  readonly term: number;
  readonly voters: readonly number[];
}

/** Who speaks to the console: as Kafka's access control lists name principals, and from which address. */
export interface ConsoleUser {
  readonly principal: { readonly type: string; readonly name: string; readonly isTokenAuthenticated: boolean };
  readonly address: string;
  /** Aborted when the user's session ends. Absent for other kinds of login. */
  readonly sessionEnded?: AbortSignal;
}

/** Numbers are Kafka's: AclOperation and AclResource. Nothing is logged. */
export type MayDo = (operation: number, resourceType: number, resourceName: string) => boolean;

export interface TopicSettings {
  readonly minInsyncReplicas: number;
  /** −1: no limit. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly isCompacting: boolean;
  /** Records wait there until they are due. */
  readonly isSchedule: boolean;
}

export interface ConsoleSettings {
  readonly isReadOnly: boolean;
  /** The address by which people reach the console through a proxy; null: none. Its path is cut off by the proxy or not. */
  readonly publicUrl: URL | null;
  /** Names that a request may be addressed to, beside addresses and `localhost`. */
  readonly hostNames: () => readonly string[];
  /** How the `jackdaw` command is called where the console is read: what stands before `topic list`. */
  readonly command: string;
  /** What `dev kill 2` needs behind it to be about this cluster, perhaps nothing; null: it is no development cluster. */
  readonly devOptions: string | null;
}

export interface ConsoleHost {
  readonly nodeId: number;
  readonly version: string;
  readonly settings: ConsoleSettings;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Randomness;
  readonly codecs: Codecs;
  clusterId(): string;
  cluster(): ClusterState;
  quorum(): QuorumState;
  /** Wall-clock ms at which the link to a broker broke; null while it holds. */
  silentSince(brokerId: number): number | null;
  topicSettings(name: string): TopicSettings;
  /** The value of a key on which nothing is set; a topic then goes by its broker. Null: none. */
  defaultOf(type: 'topic' | 'broker', key: string): string | null;
  /** Whether the value of a key is shown to nobody: passwords, and what no table of keys has. */
  isSecret(type: 'topic' | 'broker', key: string): boolean;
  /** Kafka listener whose address stands for a broker; null: its first one. */
  readonly shownListener: string | null;
  /** Where a share group sends the records that nobody will get any more; null: nowhere. */
  deadLetterTopicOf(groupId: string): string | null;
  readonly areMovesPaused: () => boolean;
  /** Brokers whose replicas are being moved away. */
  readonly draining: () => readonly number[];
  mayDo(user: ConsoleUser): MayDo;
  /** The same for a check that decides a request: a denial is logged and counted. */
  authorize(user: ConsoleUser): MayDo;
  /** Whether users have to say who they are. */
  readonly hasUsers: boolean;
  /** Null when name or password is wrong, after the same time in every case; it is counted and logged as on a Kafka port. */
  logIn(login: { readonly user: string; readonly password: string; readonly address: string }): Promise<ConsoleUser | null>;
  /** Whom a client certificate stands for, where the admin port asks for one; null: nobody. */
  userOfCertificate(certificate: Buffer, address: string): ConsoleUser | null;
  /** A connection to a broker's request handlers, on which the user has logged in. */
  connect(brokerId: number, user: ConsoleUser): BrokerSocket;
  /** The id behind the address that a broker has on such connections. */
  brokerAt(host: string): number | null;
  /**
   * Looks through records in a thread of its own (`Scanner`), so that the broker goes on meanwhile. Rejects with an ApiError when
   * the records are damaged, or take too long.
   */
  scan(request: ScanRequest, owner: string): Promise<ScannedPart[]>;
  readonly largeBatches: LargeBatches;
  /** Null where the broker serves no schema registry. */
  readonly schemas: SchemaAccess | null;
  /** Opens the way to a broker's stats, this one's included. */
  statsOf(brokerId: number): StatsSource;
  onError(error: unknown): void;
}

/** The schema registry of this broker. */
export interface SchemaAccess {
  /** A request of its REST API, with the rights of the user. */
  ask(
    request: { readonly method: string; readonly url: string; readonly body: unknown },
    user: ConsoleUser,
  ): Promise<{ readonly status: number; readonly text: string }>;
  /** A key or value as JSON; null: it has no schema that the user may read, or is not valid for it. */
  decode(bytes: Uint8Array, user: ConsoleUser): Promise<{ readonly schemaId: number; readonly json: string } | null>;
}

export interface StatsSource {
  /**
   * With lists, all topics and groups at the first such call, and later those that have changed. Rejects when the broker is not
   * reached.
   */
  next(hasLists: boolean): Promise<BrokerStats>;
  historyOf(topic: string): Promise<readonly HistoryStats[]>;
  /** What the broker's own timeline holds. */
  seenEvents(): Promise<SeenEvents>;
  /** Who has which records of a share group, in the partitions that the broker leads. */
  sharePartitionsOf(groupId: string): Promise<readonly SharePartitionStats[]>;
  close(): void;
}
