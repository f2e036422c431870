/**
 * The machine that a node runs on, as an injected dependency: time, randomness, disk and network.
 *
 * All nondeterminism in this package goes through it, so that the simulator can run whole nodes on virtual time
 * (docs/internals/simulation.md). `systemPlatform` is the real implementation, a thin layer over Node's timers, node:fs,
 * sockets, grpc-js and LevelDB.
 */
import type { Clock, Randomness, Scheduler } from '@jackdaw/base';
import type { ClientPlatform } from '@jackdaw/client/platform';
import type { ValidationWorker, ValidationWorkerListener } from '@jackdaw/codecs';
import type { DamagedFile, Fs, Processes } from '@jackdaw/log';
import type { DecompressionCost } from '@jackdaw/protocol';
import type { ObjectStore, StoreSettings } from '@jackdaw/store';
import type { ClientSocket, SocketNetwork } from './socket-network.ts';
import type { Database } from '../database/database.ts';
import type { RpcNetwork } from '../rpc/rpc-network.ts';
import type { BatchMemory } from './batch-memory.ts';
import type { CpuLimitReader } from './cgroups.ts';
import type { LoopWatch } from './loop-watch.ts';

export interface Platform {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The event-loop monitor. Absent in the simulator. */
  readonly loop?: LoopWatch;
  readonly random: Randomness;
  readonly fs: Fs;
  /** The number of threads that disks, the database, DNS, zlib and crypto share. Absent in the simulator. */
  readonly threadPoolSize?: number;
  /** Identifies the process that holds a log directory's lock. */
  readonly processes: Processes;
  /** Opens or creates the quorum's database in an existing directory. Rejects with StorageError if it is locked or corrupt. */
  readonly openDatabase: (
    directory: string,
    onDamagedFile?: (damage: DamagedFile) => void,
    onSyncMarkError?: (error: unknown) => void,
  ) => Promise<Database>;
  /** Returns a client of the object store, without performing any I/O. The caller closes it. */
  readonly openStore: (settings: StoreSettings) => ObjectStore;
  /** The inter-broker network. */
  readonly rpc: RpcNetwork;
  /** The process's limit on open files and sockets, or infinity. */
  readonly maxDescriptors: number;
  /** The memory that the process may use; see {@link memoryLimitOf}. */
  readonly memoryLimitBytes?: number;
  /** The limit of the JavaScript heap. Absent in the simulator. */
  readonly heapLimitBytes?: number;
  /** Paces the work on large batches. Absent in the simulator. */
  readonly batchMemory?: Pick<BatchMemory, 'whenAvailable' | 'exclude'>;
  /** Decompresses gzip without blocking the event loop. Absent in the simulator. */
  readonly decompressGzip?: (bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost) => Promise<Uint8Array>;
  /** The number of cores that the process may use. One if absent. */
  readonly cores?: number;
  /** Reads the container's CPU limits. Absent in the simulator, and outside Linux. */
  readonly cpuLimits?: CpuLimitReader | undefined;
  /** Returns those of the directories that other users can enter. Absent in the simulator, and on Windows. */
  readonly findOpenDirectories?: ((paths: readonly string[]) => Promise<string[]>) | undefined;
  /** Starts a thread that validates compressed batches. Without it, the event loop validates them all. */
  readonly startValidationWorker?: (listener: ValidationWorkerListener) => ValidationWorker;
  /** The network between clients and brokers. */
  readonly sockets: SocketNetwork;
  /** Resolves to a value that changes whenever the socket's client has received more data. Absent in the simulator. */
  readonly sendProgress?: (socket: ClientSocket) => Promise<string>;
  /** Connects to a broker of another cluster, as a client. */
  readonly connect: ClientPlatform['connect'];
}

/** Returns the platform's memory limit. The default is 1 GiB, the limit in the Helm chart. */
export function memoryLimitOf(platform: Pick<Platform, 'memoryLimitBytes'>): number {
  return platform.memoryLimitBytes ?? 2 ** 30;
}
