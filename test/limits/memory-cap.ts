/** The memory limit of the brokers in test/limits and test/heavy, which is that of the Helm chart, and how to read their peak. */
import { readFileSync } from 'node:fs';
import { reservedMemoryBytes } from '@jackdaw/base';

export const memoryCapBytes = 1024 ** 3;
/** The same cap for `ulimit -d`, which also counts address space that is only reserved. */
export const dataLimitBytes = memoryCapBytes + reservedMemoryBytes;

/** Returns the largest resident set that the process has had. */
export function peakRssBytesOf(pid: number | undefined): number {
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1024;
}
