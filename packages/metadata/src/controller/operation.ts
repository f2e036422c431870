/**
 * The shape of a controller operation: `(image, request, context) → {records, response, events}`.
 *
 * An operation only reads the image and decides; the records change it, when they are replayed. Everything that is not
 * a function of the image (time, randomness, liveness, the controller's own settings) comes in through the context.
 */

import type { NodeId, Prng, RaftIndex } from '@jackdaw/base';
import type { AccessRecord } from '../access/access-records.ts';
import type { ConfigMap } from '../config/config-view.ts';
import type { MetadataRecord } from '../records.ts';
import type { BrokerHeartbeats } from './broker-heartbeats.ts';
import type { BrokerReports } from './broker-reports.ts';
import type { CrashElections } from './crash-elections.ts';
import type { ControllerEvent } from './events.ts';

/** What the active controller was started with. */
export interface ControllerSettings {
  /**
   * Broker configurations that were set by flags, environment or file, valid and without defaults: the lowest layer
   * below dynamic broker, cluster-wide and topic overrides, which are in the image.
   */
  readonly staticConfig: ConfigMap;
  /** The controller's memory, from which the default limits on metadata are derived. Without it they are infinite. */
  readonly memoryLimitBytes?: number;
  /** On the disk, directories of topics whose names differ by case only would be one. Default: no. */
  readonly ignoresCase?: boolean;
  /** Of a cluster that this controller is the first to lead: users that it was formatted with. */
  readonly firstRecords?: readonly AccessRecord[];
  /** Absent where nobody has users or tokens: in tests. */
  readonly credentials?: CredentialMeans;
}

/** What an operation on users and tokens needs of the world outside: cryptography and the time of day. */
export interface CredentialMeans {
  readonly wallMs: () => number;
  /** What a SCRAM login is checked against, from the salted password (RFC 5802). */
  readonly scramKeys: (mechanism: number, saltedPassword: Uint8Array) => { storedKey: Uint8Array; serverKey: Uint8Array };
  /** The secret of a delegation token; null without `delegation.token.secret.key`. */
  readonly tokenHmac: ((tokenId: string) => Uint8Array) | null;
}

export interface ControllerContext {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly prng: Prng;
  /** A fresh random uuid in Kafka's text form. */
  readonly newUuid: () => string;
  readonly settings: ControllerSettings;
  readonly heartbeats: BrokerHeartbeats;
  /** What brokers have told about their load. */
  readonly reports: BrokerReports;
  readonly crashElections: CrashElections;
  readonly controllerId: NodeId;
  /** Index that the Raft entry with this operation's records will have; it becomes a new broker's epoch. */
  readonly nextIndex: RaftIndex;
  /** Version of the request; operations without one take the newest. */
  readonly apiVersion: number;
  /** On whose behalf a broker asks, as `User:alice`; empty where that is nobody's but its own. */
  readonly principal: string;
}

export interface OperationResult<Response> {
  /** To be committed as one entry before the response leaves; empty when nothing changes. */
  readonly records: readonly MetadataRecord[];
  readonly response: Response;
  readonly events: readonly ControllerEvent[];
}

/** What `ActiveController.handle` takes: a request of the Kafka protocol, decoded, and what the moment adds to it. */
export interface ControllerRequest {
  readonly apiKey: number;
  readonly apiVersion: number;
  /** On whose behalf, as `User:alice`; by default nobody's. */
  readonly principal?: string;
  /** The decoded request body that belongs to the key. */
  readonly body: unknown;
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  /** Index that the next proposed Raft entry will have. */
  readonly nextIndex: RaftIndex;
}

/** What the driver does with a decision. */
export interface ControllerDecision {
  /**
   * Payloads of Raft entries to propose at once, in this order, from `nextIndex` on. Empty: nothing changes and the
   * response may leave as soon as everything proposed before is committed.
   */
  readonly entries: readonly Uint8Array[];
  /** The records in all entries together, for logs and tests. */
  readonly records: readonly MetadataRecord[];
  /** To be logged and counted when the last entry is committed. */
  readonly events: readonly ControllerEvent[];
  /** More is due at once, when others have had their turn. */
  readonly isPart?: boolean;
}

/** A decision that answers a request: the response leaves when the last entry is committed. */
export interface ControllerReply extends ControllerDecision {
  /** The response body that belongs to the request's key. */
  readonly response: unknown;
}
