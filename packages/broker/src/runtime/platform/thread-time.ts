/**
 * Measures this thread's CPU time and its time spent waiting for a CPU.
 *
 * Linux exposes both per thread in a file. Elsewhere, and in containers that hide the file, the whole process's CPU time is
 * used instead, which also includes the threads that collect garbage or sync files.
 */
import { openSync, readSync } from 'node:fs';

/** Cumulative times in milliseconds, from an arbitrary origin. */
export interface ThreadTimes {
  readonly cpuMs: number;
  /** The time spent runnable but waiting for a CPU, or 0 if the system does not track it. */
  readonly queuedMs: number;
}

/** Contains the nanoseconds on a CPU, the nanoseconds waiting for one, and the number of time slices. */
const statisticsPath = '/proc/thread-self/schedstat';
const text = Buffer.alloc(64);

/**
 * Reads the times. Unless `isExact` is set, they are as of the kernel's last scheduler tick, a few milliseconds ago. An exact
 * read may cause the thread to be preempted.
 */
export type ThreadTimesReader = (isExact: boolean) => ThreadTimes;

export function threadTimesReader(): ThreadTimesReader {
  const file = openStatistics();
  return file === null ? processTimes : (isExact) => readStatistics(file, isExact);
}

function readStatistics(file: number, isExact: boolean): ThreadTimes {
  // This call makes Linux update the running thread's CPU time.
  if (isExact) process.cpuUsage();
  const [cpu, queued] = text.toString('latin1', 0, readSync(file, text, 0, text.length, 0)).split(' ');
  return { cpuMs: Number(cpu) / 1e6, queuedMs: Number(queued) / 1e6 };
}

function processTimes(): ThreadTimes {
  const { user, system } = process.cpuUsage();
  return { cpuMs: (user + system) / 1_000, queuedMs: 0 };
}

/** Opens the statistics file for the life of the process. Returns null if it is missing or not being updated. */
function openStatistics(): number | null {
  try {
    const file = openSync(statisticsPath, 'r');
    return readStatistics(file, true).cpuMs > 0 ? file : null;
  } catch {
    return null;
  }
}
