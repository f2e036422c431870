/**
 * Reads per-process CPU time and memory usage, and machine-wide CPU load, from Linux's /proc.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { MissingProgramError } from '../../test/peer/missing-program.ts';

/** USER_HZ, which is 100 on every Linux platform that Node supports. */
const clockTicksPerSecond = 100;

export interface CpuSeconds {
  readonly user: number;
  readonly system: number;
}

export function expectProc(): void {
  if (existsSync('/proc/self/stat')) return;
  throw new MissingProgramError('there is no /proc here', 'the rows read CPU time and memory from it: run them on Linux');
}

/** Returns the total CPU time that these processes have used so far. */
export function cpuSeconds(pids: readonly number[]): CpuSeconds {
  let user = 0;
  let system = 0;
  for (const pid of pids) {
    const fields = statFields(readFileSync(`/proc/${pid}/stat`, 'utf8'));
    user += Number(fields[11]);
    system += Number(fields[12]);
  }
  return { user: user / clockTicksPerSecond, system: system / clockTicksPerSecond };
}

/** Returns the CPU time that the process's main thread has used so far. */
export function mainThreadSeconds(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ', 1)[0]) / 1e9;
}

/** Returns the fields after the process name, which may itself contain spaces and parentheses. */
export function statFields(stat: string): string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Returns the process's current resident memory and its peak since the last reset, in MB. */
export function memoryMb(pid: number): { resident: number; peak: number } {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const kb = (name: string): number => Number(new RegExp(`${name}:\\s+(\\d+) kB`).exec(status)?.[1] ?? 0);
  return { resident: kb('VmRSS') / 1024, peak: kb('VmHWM') / 1024 };
}

/** Resets the process's peak resident memory. */
export function resetPeakMemory(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/clear_refs`, '5');
  } catch {
    // If the reset is not permitted, the peak covers the process's whole lifetime.
  }
}

/** Returns the average number of busy cores on the whole machine over the next `overMs`. */
export async function busyCores(overMs: number): Promise<number> {
  const before = busySeconds();
  const began = performance.now();
  await new Promise((resolve) => setTimeout(resolve, overMs));
  return ((busySeconds() - before) * 1000) / (performance.now() - began);
}

/** Returns the CPU time that the whole machine has used so far. */
export function busySeconds(): number {
  const line = readFileSync('/proc/stat', 'utf8').split('\n', 1)[0] ?? '';
  const [user = 0, nice = 0, system = 0, , , interrupt = 0, softInterrupt = 0, stolen = 0] = line
    .split(/\s+/)
    .slice(1)
    .map(Number);
  return (user + nice + system + interrupt + softInterrupt + stolen) / clockTicksPerSecond;
}
