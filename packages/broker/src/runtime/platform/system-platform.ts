/**
 * The production `Platform`: Node's timers and clock, node:fs, sockets, grpc-js and LevelDB.
 */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { availableParallelism } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { Randomness } from '@jackdaw/base';
import { SendProgress, systemClientPlatform } from '@jackdaw/client/platform';
import { decompressGzipAsync } from '@jackdaw/codecs';
import { NodeFs, systemProcesses } from '@jackdaw/log';
import { openStore } from '@jackdaw/store';
import { createTcpNetwork } from './tcp-network.ts';
import { openLevelDatabase } from '../database/level-database.ts';
import { createGrpcNetwork } from '../rpc/grpc-network.ts';
import { BatchMemory } from './batch-memory.ts';
import { cpuLimitReader } from './cgroups.ts';
import { collectGarbage } from './collect-garbage.ts';
import { descriptorLimit } from './descriptors.ts';
import { LoopWatch } from './loop-watch.ts';
import { fitGarbageCollectorTo, memoryLimitBytes } from './memory-limit.ts';
import { findOpenDirectories } from './open-directories.ts';
import { memoryLimitOf, type Platform } from './platform.ts';
import { systemClock } from '../time/system-clock.ts';
import { systemScheduler } from '../time/system-scheduler.ts';
import { timedFs } from './timed-fs.ts';
import { startValidationThread } from './validation-thread.ts';

const systemRandom: Randomness = {
  bytes: (count) => randomBytes(count),
  float: () => Math.random(),
};

/** libuv's default. The `jackdaw` command sets a larger size. */
const defaultThreadPoolSize = 4;
const maxDescriptors = descriptorLimit();
const memoryBytes = memoryLimitBytes();
fitGarbageCollectorTo(memoryBytes);
const loop = new LoopWatch();
const sendProgress = new SendProgress(systemClock);
const systemFs = timedFs(new NodeFs(), (durationMs) => loop.onDisk(durationMs));

/** Calls the callback every 40 ms while the process is busy, and occasionally while it is idle. It adds no wake-ups. */
export function whileBusy(callback: () => void): void {
  loop.follow({ onSample: callback });
}

export const systemPlatform: Platform = {
  clock: systemClock,
  scheduler: systemScheduler,
  random: systemRandom,
  loop,
  threadPoolSize: Number(process.env['UV_THREADPOOL_SIZE']) || defaultThreadPoolSize,
  processes: systemProcesses(),
  openDatabase: openLevelDatabase,
  openStore,
  rpc: createGrpcNetwork(),
  maxDescriptors,
  ...partsSizedFor(memoryBytes, systemFs),
  heapLimitBytes: getHeapStatistics().heap_size_limit,
  decompressGzip: decompressGzipAsync,
  cores: availableParallelism(),
  cpuLimits: process.platform === 'linux' ? cpuLimitReader() : undefined,
  findOpenDirectories: process.platform === 'win32' ? undefined : findOpenDirectories,
  startValidationWorker: startValidationThread,
  sendProgress: (socket) => sendProgress.markOf(socket as Socket),
  sockets: createTcpNetwork(maxDescriptors),
  connect: (address, options) => systemClientPlatform.connect(address, options),
};

/** Returns the platform for one of several broker processes, which divide the machine's memory equally. */
export function platformForOneOf(brokers: number): Platform {
  return withMemoryLimit(systemPlatform, memoryLimitBytes(brokers));
}

/** Returns the platform with at most this much memory. −1 means no further limit. */
export function withMemoryLimit(platform: Platform, limitBytes: number): Platform {
  if (limitBytes < 0 || limitBytes >= memoryLimitOf(platform)) return platform;
  // A simulated platform has no real memory to manage.
  if (platform.batchMemory === undefined) return { ...platform, memoryLimitBytes: limitBytes };
  fitGarbageCollectorTo(limitBytes);
  return { ...platform, ...partsSizedFor(limitBytes, platform.fs) };
}

function partsSizedFor(limitBytes: number, fs: Platform['fs']): Pick<Platform, 'memoryLimitBytes' | 'batchMemory' | 'fs'> {
  const batchMemory = new BatchMemory({
    clock: systemClock,
    timers: systemScheduler,
    limitBytes: Math.floor(limitBytes / 4),
    usedBytes: () => getHeapStatistics().external_memory,
    collectGarbage: () => collectGarbage('full'),
  });
  return { memoryLimitBytes: limitBytes, batchMemory, fs: { ...fs, allocate: (sizeBytes) => batchMemory.allocate(sizeBytes) } };
}
