/**
 * The options for starting a node, and the handle to a running one.
 */
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import type { Logger } from '../runtime/logging/logger.ts';
import type { AdminEndpoints, SharedAdminServer } from '../web/observability/shared-admin-server.ts';
import type { Platform } from '../runtime/platform/platform.ts';

export interface StartOptions {
  /** Defaults to a pino logger on standard output, with the configured level and format. */
  readonly logger?: Logger;
  /** The warnings from `loadConfig`, such as ignored keys. Each is logged as one line. */
  readonly warnings?: readonly string[];
  /** Whether to export process-level metrics. Disable this when several brokers share a process. */
  readonly includeProcessMetrics?: boolean;
  /** Called after the node has stopped itself, for example because its disk failed or the cluster rejected it. */
  readonly onFatal?: (error: Error) => void;
  /** Defaults to the real system. The simulator supplies one per node. */
  readonly platform?: Platform;
  /** Aborts the startup of a node that is waiting for a quorum to join. `startBroker` then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Receives the node's components after they are constructed and before they start, so that tests can inspect them. */
  readonly onAssembled?: (services: BrokerServices) => void;
  /** Set if this node is one of the brokers of `server start --brokers`. */
  readonly supervision?: Supervision;
}

/** A broker's link to the supervisor of its unit. */
export interface Supervision {
  /** The admin port, which the supervisor has bound. */
  readonly adminPort: number;
  /** The metrics and health of the whole unit, which this broker serves instead of its own. */
  readonly unit: AdminEndpoints;
  /** Receives the server for the connections that the supervisor passes on, and this broker's own metrics and health. */
  onAdminServer(server: SharedAdminServer, local: AdminEndpoints): void;
  /**
   * Called whenever the broker is ready to start serving clients. The broker does not start until the supervisor calls `serve`.
   */
  onJoined(serve: () => void): void;
}

/** A running node. */
export interface Broker {
  readonly nodeId: number;
  readonly clusterId: string;
  /** Port of the first Kafka listener, 0 without one. */
  readonly port: number;
  readonly rpcPort: number;
  /** Port of the admin server, 0 without one. */
  readonly adminPort: number;
  /** Port of the schema registry, 0 without one. */
  readonly registryPort: number;
  /** Whether this node is a voter of the metadata quorum, as far as it knows. */
  readonly isVoter: boolean;
  /** Whether the active controller is on this node now. */
  readonly isController: boolean;
  /** The term in which this node is the active controller, or null if it is not. */
  readonly controllerTerm: number | null;
  /** Resolves when the node starts serving clients. Rejects if it stops before that. */
  readonly whenReady: Promise<void>;
  /** The longest time for which one of the node's disks has finished none of its pending operations. */
  readonly diskStallMs: number;
  /** The directories that the shutdown gave up on after `jackdaw.shutdown.disk.timeout.ms`. */
  readonly hungDirectories: readonly string[];
  /** The error that made the node stop itself, or the first one that kept `close` from storing everything. Otherwise null. */
  readonly failure: Error | null;
  /** Transfers leaderships, flushes the logs and stops. Idempotent. */
  close(): Promise<void>;
  /** Stops immediately, like a crash, without transferring leaderships or marking the logs clean. For tests. */
  kill(): Promise<void>;
}
