/**
 * The types of a controller operation: `(image, request, context) → {records, response, events}`.
 *
 * An operation never modifies the image; replaying its records does. All other inputs (time, randomness, broker liveness,
 * settings) come from the context.
 */

import type { NodeId, Prng, RaftIndex } from '@jackdaw/base';
import type { AccessRecord } from '../access/access-records.ts';
import type { ConfigMap } from '../config/config-view.ts';
import type { MetadataRecord } from '../records.ts';
import type { BrokerHeartbeats } from './broker-heartbeats.ts';
import type { BrokerReachability } from './broker-reachability.ts';
import type { BrokerReports } from './broker-reports.ts';
import type { BusyHints } from './busy-hints.ts';
import type { CrashElections } from './crash-elections.ts';
import type { ControllerEvent } from './events.ts';
import type { SickBrokers } from './sick-brokers.ts';
import type { SuccessorHints } from './successor-hints.ts';

/** The active controller's startup settings. */
export interface ControllerSettings {
  /** The validated broker configs set by flags, environment or file. Dynamic overrides in the image take precedence. */
  readonly staticConfig: ConfigMap;
  /** The controller's memory, from which the default limits on metadata are derived. Without it they are infinite. */
  readonly memoryLimitBytes?: number;
  /** Whether the file system is case-insensitive, so that topic names differing only in case collide. Defaults to false. */
  readonly ignoresCase?: boolean;
  /** The levels to use instead of the highest if this controller bootstraps a new cluster. */
  readonly initialFeatures?: ReadonlyMap<string, number>;
  /** The users to create if this controller bootstraps a new cluster, as given when the node was formatted. */
  readonly firstRecords?: readonly AccessRecord[];
  /** The lowest producer id to allocate. It is set if this node may have forgotten earlier allocations. */
  readonly minProducerId?: number;
  /** Omitted in tests that need no users or tokens. */
  readonly credentials?: CredentialServices;
}

/** The cryptography and wall clock needed by operations on users and tokens. */
export interface CredentialServices {
  readonly wallMs: () => number;
  /** Derives the stored key and server key from a salted password (RFC 5802). */
  readonly scramKeys: (mechanism: number, saltedPassword: Uint8Array) => { storedKey: Uint8Array; serverKey: Uint8Array };
  /** Computes a delegation token's HMAC. Null if `delegation.token.secret.key` is not set. */
  readonly tokenHmac: ((tokenId: string) => Uint8Array) | null;
}

export interface ControllerContext {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly prng: Prng;
  /** Generates a random UUID in Kafka's string format. */
  readonly newUuid: () => string;
  readonly settings: ControllerSettings;
  readonly heartbeats: BrokerHeartbeats;
  readonly reachability: BrokerReachability;
  readonly sickBrokers: SickBrokers;
  readonly successors: SuccessorHints;
  readonly busyHints: BusyHints;
  /** The brokers' load reports. */
  readonly reports: BrokerReports;
  readonly crashElections: CrashElections;
  readonly controllerId: NodeId;
  /** Index that the Raft entry with this operation's records will have; it becomes a new broker's epoch. */
  readonly nextIndex: RaftIndex;
  /** The request's API version. Operations without a request use the newest. */
  readonly apiVersion: number;
  /** The principal of a forwarded request, such as `User:alice`. Empty for a broker's own requests. */
  readonly principal: string;
}

export interface OperationResult<Response> {
  /** The records to commit before the response is sent. Empty if nothing changes. */
  readonly records: readonly MetadataRecord[];
  readonly response: Response;
  readonly events: readonly ControllerEvent[];
  /** For one batch of many changes: the number of partitions that it examined, which may exceed that of its records. */
  readonly examined?: number;
}

/** The input of `ActiveController.handle`: a decoded Kafka request, the current time and the next Raft index. */
export interface ControllerRequest {
  readonly apiKey: number;
  readonly apiVersion: number;
  /** The principal of a forwarded request, such as `User:alice`. */
  readonly principal?: string;
  /** The decoded request body, whose type depends on `apiKey`. */
  readonly body: unknown;
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  /** Index that the next proposed Raft entry will have. */
  readonly nextIndex: RaftIndex;
}

/** The result of a controller step, for the driver to propose. */
export interface ControllerDecision {
  /**
   * The Raft entry payloads to propose immediately, in order, starting at `nextIndex`. If empty, the response may be sent once
   * all earlier proposals are committed.
   */
  readonly entries: readonly Uint8Array[];
  /** The records in all entries together, for logs and tests. */
  readonly records: readonly MetadataRecord[];
  /** To be logged and counted when the last entry is committed. */
  readonly events: readonly ControllerEvent[];
  /** Set if more work is due. The driver should yield to other requests and then tick again. */
  readonly isPart?: boolean;
}

/** A decision with a response, which is sent once the last entry is committed. */
export interface ControllerReply extends ControllerDecision {
  /** The response body, whose type depends on the request's API key. */
  readonly response: unknown;
}
