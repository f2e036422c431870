/**
 * What the gateway needs of the broker that serves it. The broker implements this; nothing here knows how.
 *
 * Metadata is read where it is, in the broker's image. Records go by a Kafka client that speaks for the caller.
 */
import type { IncomingMessage } from 'node:http';
import type { ClientsHost, ClusterState, HttpUser, LargeBatches } from '@jackdaw/http';
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import type { ConversionTask, Converted } from './records/data-conversion.ts';

/** Not written to the audit log. What the user then does is checked again, and logged, by the broker that handles it. */
export type MayDo = (operation: 'CREATE' | 'DESCRIBE' | 'READ' | 'WRITE', topic: string) => boolean;

export interface Action {
  readonly operation: 'DESCRIBE' | 'READ' | 'WRITE';
  readonly resourceType: 'TOPIC' | 'GROUP';
  readonly name: string;
}

/** The schema registry of this cluster. A lookup rejects with an `ApiError` of status 403 if the user may not read the schema. */
export interface SchemaSource {
  /** Null: nobody has registered it. */
  schemaOf(id: number, user: HttpUser): Promise<StoredSchema | null>;
  /** Null: the subject has none. */
  latestOf(subject: string, user: HttpUser): Promise<StoredSchema | null>;
  /** Rises whenever an ACL changes. */
  aclVersion(): number;
  /** Registers it when it is new. Throws an `ApiError` with the registry's reason. */
  idFor(subject: string, schema: NewSchema, user: HttpUser): Promise<number>;
}

export interface NewSchema {
  readonly type: SchemaType;
  readonly text: string;
  readonly references: readonly never[];
}

export interface GatewayHost extends ClientsHost {
  readonly schemas: SchemaSource;
  clusterId(): string;
  cluster(): ClusterState;
  /** −1 without a leader of the quorum, and if the leader is only a controller. */
  controllerId(): number;
  isInternalTopic(name: string): boolean;
  /** The Kafka listener whose addresses are shown for brokers; null: the first one of each. */
  readonly shownListener: string | null;
  /** Where this broker's own port is reached, without a slash at the end; null: as the request was addressed. */
  readonly publicUrl: string | null;
  /**
   * RE2 expressions, as in consumer groups: they are matched in linear time. `error` is a part of a sentence.
   */
  topicPattern(text: string): { readonly matches: (topic: string) => boolean } | { readonly error: string };
  mayDo(user: HttpUser): MayDo;
  /** For a check that decides a request: a denial is written to the audit log and counted. */
  authorize(user: HttpUser, action: Action): boolean;
  /** Throws an error that `problemOf` knows if the request is refused. */
  userOf(request: IncomingMessage): Promise<HttpUser>;
  /**
   * Decodes a compressed batch that is too large for the event loop, from an offset on, in a separate thread. The records are
   * printed as `recordData` does it.
   */
  decodeLarge(batch: LargeBatch): Promise<DecodedPart>;
  readonly largeBatches: LargeBatches;
  /** Runs `DataConverter` in a separate thread. */
  convertLarge(task: ConversionTask, owner: string): Promise<Converted>;
  onError(error: unknown): void;
}

export interface LargeBatch {
  /** Whose share of the thread is used. */
  readonly owner: string;
  readonly topic: string;
  readonly partition: number;
  /** One whole batch. */
  readonly bytes: Uint8Array;
  readonly from: number;
  /** The offset after its last record. */
  readonly to: number;
  readonly maxRecords: number;
  /** Characters of all records together. At least one record is returned. */
  readonly maxText: number;
  readonly maxRecordText: number;
}

export interface DecodedPart {
  /** As JSON; the text is empty when it would be too long. */
  readonly records: readonly { readonly offset: number; readonly timestamp: number; readonly json: string }[];
  /** Where to go on. */
  readonly next: number;
}
