/**
 * The machine that a node runs on, as an injected dependency: time, chance, disk, network.
 *
 * Everything in this package that could make two runs differ comes through here, so that the simulator can run whole
 * nodes on virtual time (docs/internals/simulation.md). `systemPlatform` is the real one. What is behind it is thin and
 * decides nothing: Node's timers, node:fs, sockets, grpc-js, LevelDB.
 */
import type { Clock, Randomness, Scheduler } from '@jackdaw/base';
import type { DamagedFile, Fs, Processes } from '@jackdaw/log';
import type { SocketNetwork } from './socket-network.ts';
import type { Database } from '../database/database.ts';
import type { RpcNetwork } from '../rpc/rpc-network.ts';
import type { LoopWatch } from './loop-watch.ts';

export interface Platform {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Who is told when the event loop is held up; there is nobody where time is virtual. */
  readonly loop?: LoopWatch;
  readonly random: Randomness;
  readonly fs: Fs;
  /** Who holds the lock of a log directory. */
  readonly processes: Processes;
  /**
   * Opens or creates the quorum's database in a directory that exists. Rejects with StorageError when it is locked or
   * damaged.
   */
  readonly openDatabase: (directory: string, onDamagedFile?: (damage: DamagedFile) => void) => Promise<Database>;
  /** Between brokers. */
  readonly rpc: RpcNetwork;
  /** Files and sockets that the process may have open; infinite where there is no limit. */
  readonly maxDescriptors: number;
  /** The memory that the process may use; see {@link memoryLimitOf}. */
  readonly memoryLimitBytes?: number;
  /** Decompresses gzip without blocking the event loop. Absent where time is virtual. */
  readonly decompressGzip?: (bytes: Uint8Array, maxBytes: number) => Promise<Uint8Array>;
  /** Between clients and brokers. */
  readonly sockets: SocketNetwork;
}

/** 1 GiB, the limit in the Helm chart, for a platform that does not know its own. */
export function memoryLimitOf(platform: Pick<Platform, 'memoryLimitBytes'>): number {
  return platform.memoryLimitBytes ?? 2 ** 30;
}
