/**
 * The format of a development cluster's state file. state.ts reads and writes it.
 */
import type { ProcessIdentity } from './process-identity.ts';

export interface Home {
  readonly path: string;
  /** The device and inode numbers, which survive a move but differ in a copy. Empty if unknown. */
  readonly id: string;
}

export interface DevBroker {
  readonly id: number;
  readonly port: number;
  readonly grpcPort: number;
  readonly adminPort: number;
  /** The schema registry port. Undefined for a broker started by an earlier release. */
  readonly registryPort?: number;
  /** An absolute path. Only 0.1.0 reads this and `logFile` from the state file; later versions derive them from its location. */
  readonly dataDir: string;
  readonly logFile: string;
  /** Null if the broker has not been started or has been stopped. */
  readonly process: ProcessIdentity | null;
}

export interface DevState {
  readonly version: 1;
  readonly clusterId: string;
  /** The `--set` values, with `{id}` unexpanded. */
  readonly sets: readonly string[];
  readonly brokers: readonly DevBroker[];
  /** True if brokers have certificates and clients authenticate over TLS (dev/security.ts). */
  readonly isSecure?: boolean;
  /** True once brokers have been added or removed. The voters can then no longer be derived from the broker list. */
  readonly hasChanged?: boolean;
  /** The process id of the `dev up` that started the cluster. `dev down` removes it, which ends that command too. */
  readonly upPid?: number | undefined;
  /** The directory in which the file was written. Absent in files from 0.1.0. */
  readonly home?: Home;
  /**
   * The Kafka ports of earlier runs. Kept until the cluster has served on its current ports, because its metadata still
   * contains the old ones.
   */
  readonly formerPorts?: readonly number[];
}
