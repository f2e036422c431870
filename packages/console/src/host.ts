/**
 * The interface through which the console accesses its broker. The broker package implements it.
 */
import type { Buffer } from 'node:buffer';
import type { Clock, Limits, Randomness, Scheduler } from '@jackdaw/base';
import {
  type AuditEvent,
  type BrokerSocket,
  type FailureRisk,
  type HealthSurvey,
  type RecordPart,
  type SchemaFrame,
  type SchemaName,
} from '@jackdaw/client';
import type { Placement, PlacementBroker } from '@jackdaw/client/drain';
import type { LoginSecrets, PendingLogin } from '@jackdaw/client/openid';
import type { BrokerState, ClusterState, Exchange, LargeBatches, PartitionState, RequestScope, TopicState } from '@jackdaw/http';
import type { MinIsrSetting } from '@jackdaw/protocol';
import type { Codecs } from '@jackdaw/protocol';
import type { RestorePoints, SignOnError } from './contract.ts';
import type { BrokerChart, BrokerStats, HistoryStats, SharePartitionStats } from './stats/stats.ts';
import type { SeenEvents } from './timeline/cluster-event.ts';
import type { RegisteredSchema } from './messages/scan-schemas.ts';
import type { ScannedPart, ScanRequest } from './messages/scan-request.ts';

/** An ACL binding, with Kafka's numeric codes. */
export interface AclState {
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
}

/** The changes made by one metadata delta. */
export interface ClusterChange {
  readonly changedPartitions: ReadonlyMap<
    string,
    ReadonlyMap<number, { readonly before: PartitionState | null; readonly after: PartitionState }>
  >;
  readonly changedBrokers: ReadonlyMap<number, { readonly before: BrokerState | null; readonly after: BrokerState | null }>;
  readonly createdTopics: ReadonlyMap<string, string>;
  readonly deletedTopics: ReadonlyMap<string, TopicState>;
  /** For each resource, the config keys whose override was set or removed. */
  readonly changedConfigs: ReadonlyMap<
    string,
    { readonly resourceType: number; readonly resourceName: string; readonly names: ReadonlySet<string> }
  >;
  readonly changedFeatures: ReadonlySet<string>;
  readonly access: {
    /** The changed ACLs by id. A null value means that the ACL was removed and is listed in `removedAcls`. */
    readonly acls: ReadonlyMap<string, AclState | null>;
    readonly removedAcls: readonly AclState[];
    /** The users whose credentials were changed or deleted. */
    readonly users: ReadonlySet<string>;
    /** The changed quotas, keyed by the entity's JSON list of types and names. Null means that all its quotas were removed. */
    readonly quotas: ReadonlyMap<string, { readonly values: ReadonlyMap<string, number> } | null>;
  };
}

export interface QuorumState {
  readonly leaderId: number | null;
  readonly term: number;
  readonly voters: readonly number[];
}

/** A console user's Kafka principal and client address. */
export interface ConsoleUser {
  readonly principal: {
    readonly type: string;
    readonly name: string;
    readonly isTokenAuthenticated: boolean;
    /** The groups in the user's access token, sorted. */
    readonly groups?: readonly string[];
  };
  readonly address: string;
  /** Aborted when the user's session ends. Absent for other kinds of login. */
  readonly sessionEnded?: AbortSignal;
  /** The monotonic time at which the user's access token expires. Absent for other kinds of login. */
  readonly expiresMs?: number;
}

/** `use` is for a new request, and keeps the session alive. `check` is for an open request, and does not. */
export type SessionAction = 'use' | 'check' | 'end';

export interface SessionState {
  readonly principal: ConsoleUser['principal'];
  /** The time until the session's access token expires. Infinity for a password session. */
  readonly tokenLifetimeMs: number;
  /** Aborted when the session ends. Absent for another broker's session. */
  readonly ended?: AbortSignal;
}

/** The sessions that began on other brokers. */
export interface PeerSessions {
  /** Returns null if the session has ended. If the broker is unreachable, `end` rejects, and the other actions return null. */
  query(brokerId: number, secret: string, action: SessionAction): Promise<SessionState | null>;
}

/** The result of a login or a refresh whose access token the broker has validated. */
export interface TokenGrant {
  readonly principal: ConsoleUser['principal'];
  readonly lifetimeMs: number;
  readonly refreshToken: string | null;
}

/** The OpenID Connect provider. The broker logs the reason for each error. */
export interface IdentityProvider {
  /** Rejects with an ApiError if the provider is unreachable. */
  begin(callback: URL, options: { readonly asksForConsent: boolean }): Promise<PendingLogin>;
  /**
   * `callback` includes the parameters of the provider's redirect. `needsConsent` means that the login must be repeated with
   * `asksForConsent`, to get a refresh token.
   */
  complete(
    callback: URL,
    secrets: LoginSecrets,
    login: { readonly address: string; readonly hasAskedForConsent: boolean },
  ): Promise<TokenGrant | SignOnError | 'needsConsent'>;
  refresh(refreshToken: string, user: ConsoleUser): Promise<TokenGrant | SignOnError>;
  revoke(refreshToken: string): Promise<void>;
}

/** Checks a permission without logging. The numbers are Kafka's AclOperation and AclResource codes. */
export type MayDo = (operation: number, resourceType: number, resourceName: string) => boolean;

export interface TopicSettings {
  readonly minInsyncReplicas: MinIsrSetting;
  /** −1 means unlimited. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly isCompacting: boolean;
  /** True for a schedule topic, which holds records until they are due. */
  readonly isSchedule: boolean;
  readonly isDeadLetterTopic: boolean;
}

export interface ConsoleSettings {
  readonly isReadOnly: boolean;
  /** The console's external URL behind a proxy, or null. The proxy may or may not strip its path. */
  readonly publicUrl: URL | null;
  /** The host names accepted in the Host header, in addition to IP addresses and `localhost`. */
  readonly hostNames: () => readonly string[];
  /** How the CLI is invoked in this installation: the text that precedes a subcommand such as `topic list`. */
  readonly command: string;
  /** The options, possibly empty, that make `dev kill 2` target this cluster. Null unless this is a development cluster. */
  readonly devOptions: string | null;
}

/** The balancer's settings, and the brokers that it can choose from. */
export interface BalancerState extends Pick<Placement, 'mode' | 'fill' | 'drain' | 'replicaFactors'> {
  readonly brokers: readonly Omit<PlacementBroker, 'disk'>[];
}

/** The broker's surveys of the cluster. They name no topics. */
export interface HealthSurveys {
  /** Starts a survey, unless one is running. It takes some seconds if a node is silent. */
  survey(): Promise<HealthSurvey>;
  /** Returns the last survey, or null if none has finished within `maxAgeMs`. */
  latest(maxAgeMs: number): HealthSurvey | null;
  /** The machines and racks that the cluster could not lose when the last survey began. */
  readonly failureRisks: readonly FailureRisk[];
}

export interface ConsoleHost {
  readonly nodeId: number;
  readonly version: string;
  readonly settings: ConsoleSettings;
  readonly limits: Limits;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Randomness;
  readonly codecs: Codecs;
  clusterId(): string;
  cluster(): ClusterState;
  quorum(): QuorumState;
  readonly health: HealthSurveys;
  /** Returns the wall-clock time at which the connection to a broker was lost, or null while it is connected. */
  silentSince(brokerId: number): number | null;
  topicSettings(name: string): TopicSettings;
  /** Returns a config's default, or null if it has none. A topic config's default comes from the broker's config. */
  defaultOf(type: 'topic' | 'broker', key: string): string | null;
  /** Whether a config's value must be hidden. This applies to passwords and unknown keys. */
  isSecret(type: 'topic' | 'broker', key: string): boolean;
  /** The listener whose address is displayed for each broker. If null, the first listener is used. */
  readonly shownListener: string | null;
  /** Returns a share group's dead-letter topic, or null if it has none. */
  deadLetterTopicOf(groupId: string): string | null;
  /** Returns whether a share group is paused, and whether it is ordered by key. */
  shareDeliveryOf(groupId: string): { readonly isPaused: boolean; readonly isOrdered: boolean };
  /** Returns the topics that accept dead letters. */
  deadLetterTopics(): string[];
  /** Returns the name of the job queue to which the topic belongs, or null. */
  queueOf(topic: string): string | null;
  /** Reads the backup's store. Rejects with an ApiError if this broker has no store, or cannot reach it. */
  listRestorePoints(query: RestorePointsQuery): Promise<RestorePoints>;
  /** The warning to show while this is the only broker, if its config suggests that others are expected. */
  readonly loneBrokerWarning?: string;
  readonly volumeWarning?: string | null;
  readonly areMovesPaused: () => boolean;
  /** Returns the ids of the brokers that are being drained. */
  readonly draining: () => readonly number[];
  balancer(): BalancerState;
  /** Records an event in the audit trail. See `audit.ts`. */
  audit(user: { readonly principal: ConsoleUser['principal'] | null; readonly address: string }, entry: ConsoleAuditEntry): void;
  isInternalTopic(name: string): boolean;
  mayDo(user: ConsoleUser): MayDo;
  /** Like `mayDo`, but denials are logged and counted. Use it for checks that decide a request's outcome. */
  authorize(user: ConsoleUser): MayDo;
  /** Whether the user may perform the operation on at least one resource of this type. */
  mayDoSomewhere(user: ConsoleUser, operation: number, resourceType: number): boolean;
  /** Returns the SASL mechanisms that this broker's client listeners or its console accept. */
  acceptedMechanisms(): ReadonlySet<string>;
  /** Whether users must authenticate. */
  readonly hasUsers: boolean;
  /**
   * Verifies a password in constant time, and returns null if the credentials are invalid. Attempts are counted and logged as
   * on a Kafka port.
   */
  logIn(login: { readonly user: string; readonly password: string; readonly address: string }): Promise<ConsoleUser | null>;
  /** Returns the user that a client certificate identifies, or null if it identifies none. */
  userOfCertificate(certificate: Buffer, address: string): ConsoleUser | null;
  /** Returns the user of the request's bearer token, or null if it has no valid one. */
  userOfToken(exchange: Exchange, address: string): Promise<ConsoleUser | null>;
  /** Null unless single sign-on is configured. */
  readonly identityProvider: IdentityProvider | null;
  readonly peerSessions: PeerSessions;
  /** Opens a connection to a broker's request handlers that is already authenticated as the user. */
  connect(brokerId: number, user: ConsoleUser): BrokerSocket;
  /** Returns the id of the broker that has this host name on connections from `connect`. */
  brokerAt(host: string): number | null;
  /**
   * Scans records on a worker thread (`Scanner`), so that the event loop is not blocked. Rejects with an ApiError if the
   * filter expression is invalid, the records are corrupt or the scan times out.
   */
  scan(request: ScanRequest, owner: string): Promise<ScannedPart[]>;
  readonly largeBatches: LargeBatches;
  /** Null if the broker does not serve a schema registry. */
  readonly schemas: SchemaAccess | null;
  /** Opens a source of statistics for any broker, including this one. */
  statsOf(brokerId: number): StatsSource;
  onError(error: unknown): void;
}

export interface ConsoleAuditEntry extends Pick<AuditEvent, 'action' | 'resourceType' | 'resource' | 'outcome'> {
  readonly changes?: AuditEvent['changes'];
  readonly error?: string | undefined;
  /** The topic permissions that the action needs, so that the event can name the groups that grant them. */
  readonly needs?: readonly { readonly operation: 'READ' | 'WRITE'; readonly topic: string }[];
}

export interface RestorePointsQuery {
  readonly backupId: string;
  /** The newest point to list, by number or by time. The number Infinity stands for the newest in the store. */
  readonly last: { readonly point: number } | { readonly atMs: number };
  readonly limit: number;
  /** If set, each point says whether it has this topic. */
  readonly topic: string | null;
}

export type DecodeResult =
  | { readonly data: { readonly schemaId: number; readonly json: string; readonly warning?: string } }
  | { readonly decodeError: string };

/** The schema registry of this broker. */
export interface SchemaAccess {
  /** Sends a request to the registry's REST API as the given user. */
  ask(
    request: { readonly method: string; readonly url: string; readonly body: unknown },
    user: ConsoleUser,
    scope: RequestScope,
  ): Promise<{ readonly status: number; readonly text: string }>;
  /** Returns null if the schema is not registered for the record's topic, or the user may not read it. */
  schemaOf(name: SchemaName, user: ConsoleUser): Promise<RegisteredSchema | null>;
  /** Decodes a key or value to JSON. `readAtMs` is a time on the monotonic clock, taken after the record was fetched. */
  decode(frame: SchemaFrame, user: ConsoleUser, readAtMs: number): Promise<DecodeResult>;
  /**
   * Serializes JSON with the topic's latest schema. Returns null if the topic has no schema that the user may read. Rejects with
   * status 400 if the JSON does not match it, or if readers would pick another schema.
   */
  encode(data: JsonToEncode, user: ConsoleUser): Promise<{ readonly schemaId: number; readonly bytes: Uint8Array } | null>;
}

export interface JsonToEncode {
  readonly topic: string;
  readonly part: RecordPart;
  readonly json: Uint8Array;
  /** The name of the message type to use, if the schema is a Protobuf schema. */
  readonly message: string | undefined;
  readonly headers: readonly { readonly key: string }[];
}

export interface StatsSource {
  /**
   * Fetches the broker's statistics. With `hasLists`, the first call returns all topics and groups, and later calls only those
   * that changed. Rejects if the broker is unreachable.
   */
  next(hasLists: boolean): Promise<BrokerStats>;
  historyOf(topic: string): Promise<readonly HistoryStats[]>;
  /**
   * Fetches the chart data of a topic, or of the broker itself if `topic` is empty. It covers six hours if `isLong` is set, and
   * otherwise 30 minutes.
   */
  chartOf(topic: string, isLong: boolean): Promise<BrokerChart>;
  /** Fetches the broker's timeline events. */
  seenEvents(): Promise<SeenEvents>;
  /** Fetches a share group's in-flight records for the partitions that the broker leads. */
  sharePartitionsOf(groupId: string): Promise<readonly SharePartitionStats[]>;
  close(): void;
}
