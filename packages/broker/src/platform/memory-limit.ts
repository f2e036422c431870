/**
 * The memory that this process may use. Limits on what clients can make the broker hold are fractions of it.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const smallMemoryBytes = 2 * 1024 ** 3;

/** The smallest of the machine's memory, the container's limit, `ulimit -d` and twice V8's heap limit. */
export function memoryLimitBytes(): number {
  const containerBytes = process.constrainedMemory() || Infinity;
  return Math.min(totalmem(), containerBytes, dataLimitBytes(), 2 * getHeapStatistics().heap_size_limit);
}

/**
 * V8 lets the heap grow to as much as four times its live data before it collects garbage, and does not know of `ulimit -d`. With
 * little memory, the garbage of a few large requests would then end the process.
 */
export function fitGarbageCollectorTo(limitBytes: number): void {
  if (limitBytes <= smallMemoryBytes) setFlagsFromString('--heap-growing-percent=50');
}

function dataLimitBytes(): number {
  try {
    return Number(/^Max data size\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
  } catch {
    return Infinity;
  }
}
