/** Measures the wall time, CPU time and peak memory of a piece of work, in the client and in the servers that it uses. */
import { cpuSeconds, memoryMb, resetPeakMemory } from '../measure/proc.ts';

export interface ClientUsage {
  readonly wallSeconds: number;
  /** Null if a broker does the work by itself. */
  readonly clientCpuSeconds: number | null;
  /** The peak of the client's largest process. Null if the client has no process of its own. */
  readonly clientPeakMb: number | null;
}

export interface Usage extends ClientUsage {
  readonly serverCpuSeconds: number;
  /** The peak of the largest server during the work. It includes the memory that the server has kept from earlier work. */
  readonly serverPeakMb: number;
}

export async function withServerUsage(pids: readonly number[], work: () => Promise<ClientUsage>): Promise<Usage> {
  const { result, cpu, peakMb } = await watchProcesses(pids, work);
  return { ...result, serverCpuSeconds: cpu, serverPeakMb: peakMb };
}

/** Returns the result of the work, with the CPU seconds and the peak memory of long-lived processes meanwhile. */
export async function watchProcesses<T>(
  pids: readonly number[],
  work: () => Promise<T>,
): Promise<{ result: T; cpu: number; peakMb: number }> {
  for (const pid of pids) resetPeakMemory(pid);
  const before = cpuSeconds(pids);
  const result = await work();
  const after = cpuSeconds(pids);
  const cpu = after.user - before.user + (after.system - before.system);
  return { result, cpu, peakMb: Math.max(...pids.map((pid) => memoryMb(pid).peak)) };
}

/** Times a client that runs in this process. */
export async function timeClient(work: () => Promise<void>): Promise<ClientUsage> {
  const before = process.cpuUsage();
  const usage = await timeWait(work);
  const { user, system } = process.cpuUsage(before);
  return { ...usage, clientCpuSeconds: (user + system) / 1e6 };
}

/** Times the wait for work that a broker does by itself. */
export async function timeWait(wait: () => Promise<void>): Promise<ClientUsage> {
  const startMs = performance.now();
  await wait();
  return { wallSeconds: (performance.now() - startMs) / 1_000, clientCpuSeconds: null, clientPeakMb: null };
}
