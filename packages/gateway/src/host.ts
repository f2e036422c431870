/**
 * The interface through which the gateway accesses its broker. The broker package implements it.
 *
 * Metadata is read directly from the broker's image. Records go through a Kafka client that acts as the caller.
 */
import type { IncomingMessage } from 'node:http';
import type { Limits } from '@jackdaw/base';
import type { ClientsHost, ClusterState, HttpUser, LargeBatches, RequestScopes } from '@jackdaw/http';
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import type { ConversionTask, Converted } from './records/data-conversion.ts';

export const topicOperations = [
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
] as const;

/** Checks a permission without auditing. The broker that handles the resulting Kafka request authorizes and audits it. */
export type MayDo = (operation: (typeof topicOperations)[number], topic: string) => boolean;

export interface Action {
  readonly operation: 'DESCRIBE' | 'READ' | 'WRITE';
  readonly resourceType: 'TOPIC' | 'GROUP';
  readonly name: string;
}

/** The schema registry of this cluster. A lookup rejects with an `ApiError` of status 403 if the user may not read the schema. */
export interface SchemaSource {
  /**
   * Returns null if the id or GUID is not registered. `subject` selects the context. The result reflects every registration
   * before the monotonic time `asOfMs`.
   */
  schemaOf(id: number | string, subject: string, user: HttpUser, asOfMs: number): Promise<StoredSchema | null>;
  /** Returns null if the subject has no such version. */
  versionOf(subject: string, version: number | 'latest', user: HttpUser): Promise<StoredSchema | null>;
  /** Returns the schema context that the topic's config names, if any. */
  contextOfTopic(topic: string): string | null;
  /** Returns the result of `schemaOriginOf` for the topic's configs. */
  originOfTopic(topic: string, part: 'key' | 'value'): string | null;
  /** Returns a counter that increases whenever an ACL changes. */
  aclVersion(): number;
  /**
   * Returns the schema's id, registering the schema if it is new. Throws an `ApiError` with the registry's message on failure.
   */
  idFor(subject: string, schema: NewSchema, user: HttpUser): Promise<number>;
}

export interface NewSchema {
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly never[];
}

export interface TopicPattern {
  /**
   * Returns the sorted names of the allowed topics that match. Returns null if `isCancelled` stopped the matching, which the next
   * call then resumes. Rejects with status 503 if the user has too many patterns in progress.
   */
  matchingTopics(isAllowed: (topic: string) => boolean, isCancelled: () => boolean): Promise<readonly string[] | null>;
}

export interface GatewayHost extends ClientsHost {
  readonly limits: Limits;
  /** Shared with the schema registry. */
  readonly scopes: RequestScopes;
  readonly schemas: SchemaSource;
  clusterId(): string;
  cluster(): ClusterState;
  /** Returns −1 if the quorum has no leader or its leader is a controller-only node. */
  controllerId(): number;
  isInternalTopic(name: string): boolean;
  /** Returns the topic's `max.message.bytes`. */
  maxMessageBytes(topic: string): number;
  /** The listener whose address is reported for each broker. If null, the first listener is used. */
  readonly shownListener: string | null;
  /** This port's external URL, without a trailing slash. If null, the request's Host header is used. */
  readonly publicUrl: string | null;
  /**
   * Compiles an RE2 topic pattern, as for consumer groups. `error` is a sentence fragment. Rejects with status 503 if the user
   * has too many patterns in progress.
   */
  topicPattern(text: string, user: HttpUser): Promise<TopicPattern | { readonly error: string }>;
  mayDo(user: HttpUser): MayDo;
  /** Like `mayDo`, this is not audited. */
  mayDescribeGroup(user: HttpUser, groupId: string): boolean;
  /** Checks a permission that decides a request's outcome. Denials are audited and counted. */
  authorize(user: HttpUser, action: Action): boolean;
  /** Reports that an authorized user waits for records without a fetch, which would have counted as a use of the topic. */
  onWaitingRead(user: HttpUser, topic: string): void;
  /** Authenticates the request. On failure, throws an error that `problemOf` recognizes. */
  userOf(request: IncomingMessage): Promise<HttpUser>;
  /**
   * Decodes a compressed batch that is too large for the event loop on a worker thread. Records are serialized as by
   * `recordData`.
   */
  decodeLarge(batch: LargeBatch): Promise<DecodedPart>;
  readonly largeBatches: LargeBatches;
  /** Runs `DataConverter` in a separate thread. */
  convertLarge(task: ConversionTask, owner: string): Promise<Converted>;
  onError(error: unknown): void;
}

export interface LargeBatch {
  /** The user who is charged for the worker thread's time. */
  readonly owner: string;
  readonly topic: string;
  readonly partition: number;
  /** One complete batch. */
  readonly bytes: Uint8Array;
  readonly from: number;
  /** The offset after the batch's last record. */
  readonly to: number;
  readonly maxRecords: number;
  /** The character limit for all records together. At least one record is always returned. */
  readonly maxText: number;
  readonly maxRecordText: number;
}

export interface DecodedPart {
  /** The serialized records. `json` is empty for a record that is too large. */
  readonly records: readonly { readonly offset: number; readonly timestamp: number; readonly json: string }[];
  /** The offset at which to continue. */
  readonly next: number;
}
