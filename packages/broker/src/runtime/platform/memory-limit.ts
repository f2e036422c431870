/**
 * The memory that this process may use. Limits on what clients can make the broker hold are fractions of it.
 */
import { totalmem } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { reservedMemoryBytes } from '@jackdaw/base';
import { cgroupsOf, readOrEmpty, type TextReader } from './cgroups.ts';

const smallMemoryBytes = 2 * 1024 ** 3;
let isMemorySmall = false;

/**
 * Returns the memory for one of `brokers` processes on this machine: an equal share of the machine's memory, or the per-process
 * `ulimit -d` if that is less.
 */
export function memoryLimitBytes(brokers = 1): number {
  return Math.min(Math.floor(machineMemoryBytes() / brokers), dataLimitBytes());
}

/** Returns the machine's memory, or the container's limit if that is lower. */
export function machineMemoryBytes(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity, cgroupLimitBytes());
}

/**
 * Returns the lowest memory limit of this process's cgroup and its ancestors. Node reads only the cgroup's own limit, but a
 * systemd slice or a Fargate task sets it on a parent.
 */
export function cgroupLimitBytes(read: TextReader = readOrEmpty): number {
  const { version, directories } = cgroupsOf('memory', read);
  let limitBytes = Infinity;
  for (const directory of directories) {
    // In cgroup v1, the hierarchical limit includes the ancestors that a container cannot see.
    const limit =
      version === 2
        ? /^(\d+)/.exec(read(`${directory}/memory.max`))
        : /^hierarchical_memory_limit (\d+)/m.exec(read(`${directory}/memory.stat`));
    limitBytes = Math.min(limitBytes, Number(limit?.[1]) || Infinity);
  }
  return limitBytes;
}

/**
 * Makes V8 collect garbage sooner when memory is small. By default it lets the heap grow to four times its live data and
 * ignores `ulimit -d`, so the garbage from a few large requests could crash the process.
 */
export function fitGarbageCollectorTo(limitBytes: number): void {
  isMemorySmall = limitBytes <= smallMemoryBytes;
  if (isMemorySmall) setFlagsFromString('--heap-growing-percent=50');
}

/** Lets the heap grow by this percentage between full collections, unless memory is small. */
export function allowHeapGrowth(percent: number): void {
  if (!isMemorySmall) setFlagsFromString(`--heap-growing-percent=${percent}`);
}

/** Returns what `ulimit -d` leaves for data. V8 reserves less on some CPUs, where a process can start under a smaller limit. */
function dataLimitBytes(): number {
  const limitBytes = Number(/^Max data size\s+(\d+)/m.exec(readOrEmpty('/proc/self/limits'))?.[1] ?? Infinity);
  return Math.max(limitBytes - reservedMemoryBytes, limitBytes / 8);
}
