/**
 * Measures the brokers' resource usage while a workload runs: CPU time, memory and event-loop delay, and optionally profiles.
 */
import { join } from 'node:path';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { beginRecordings, endRecordings } from './flight-recorder.ts';
import { beginProbe, endProbe } from './probe-link.ts';
import { busySeconds, cpuSeconds, mainThreadSeconds, memoryMb, resetPeakMemory } from './proc.ts';

export interface Usage {
  readonly seconds: number;
  /** The total CPU time of all brokers. */
  readonly cpuSeconds: number;
  readonly systemSeconds: number;
  /** The CPU time of the whole machine, including the clients. */
  readonly machineSeconds: number;
  /** The CPU time of the busiest event loop, which limits the throughput on a large machine. Null for Kafka, which has none. */
  readonly mainThreadSeconds: number | null;
  /** The highest peak resident memory of any broker. */
  readonly peakMb: number;
  readonly residentMb: number;
  /** The worst event-loop delay of any broker. Null if the brokers have no probe. */
  readonly eventLoop: { readonly maxMs: number; readonly p99Ms: number } | null;
  /** The total GC time of all brokers. Null if the brokers have no probe. */
  readonly gcMs: number | null;
  /** The most full garbage collections of any broker. Null if the brokers have no probe. */
  readonly fullCollections: number | null;
  readonly profiles: readonly string[];
}

export interface WindowOptions {
  /** The directory and file name prefix for profiles. If omitted, no profiles are taken. */
  readonly profile?: { readonly directory: string; readonly name: string };
  /** How often the probe samples the event loop. The default of 10 ms would inflate the CPU time of a light load. */
  readonly sampleMs?: number;
}

export async function measured<T>(
  cluster: BenchCluster,
  options: WindowOptions,
  work: () => Promise<T>,
): Promise<{ result: T; usage: Usage }> {
  const { pids } = cluster;
  for (const pid of pids) resetPeakMemory(pid);
  const probed = cluster.brokers.flatMap(({ nodeId, probed: child }) => (child === undefined ? [] : [{ nodeId, child }]));
  const isProfiled = options.profile !== undefined;
  await Promise.all(probed.map(({ child }) => beginProbe(child, { isProfiled, everyMs: options.sampleMs ?? 10 })));
  const hasEventLoop = !cluster.side.id.startsWith('kafka');
  // jcmd attaches with SIGQUIT, which kills any process that is not a JVM.
  const recorded = isProfiled && !hasEventLoop ? cluster.brokers : [];
  await beginRecordings(recorded.map(({ pid }) => pid));
  const before = cpuSeconds(pids);
  const loopsBefore = hasEventLoop ? pids.map((pid) => ({ pid, seconds: mainThreadSeconds(pid) })) : [];
  const machineBefore = busySeconds();
  const began = performance.now();
  const result = await work();
  const seconds = (performance.now() - began) / 1000;
  const machineSeconds = busySeconds() - machineBefore;
  const after = cpuSeconds(pids);
  const loops = loopsBefore.map((loop) => mainThreadSeconds(loop.pid) - loop.seconds);
  const memory = pids.map(memoryMb);
  const { directory = '', name = '' } = options.profile ?? {};
  const fileOf = (nodeId: number): string => join(directory, `${name}-${cluster.side.id}-node-${nodeId}`);
  const reports = await Promise.all(probed.map(({ nodeId, child }) => endProbe(child, fileOf(nodeId))));
  const recordings = await endRecordings(recorded.map(({ nodeId, pid }) => ({ pid, file: fileOf(nodeId) })));
  return {
    result,
    usage: {
      seconds,
      cpuSeconds: after.user + after.system - before.user - before.system,
      systemSeconds: after.system - before.system,
      machineSeconds,
      mainThreadSeconds: loops.length === 0 ? null : Math.max(...loops),
      peakMb: Math.max(...memory.map(({ peak }) => peak)),
      residentMb: Math.max(...memory.map(({ resident }) => resident)),
      eventLoop:
        reports.length === 0
          ? null
          : {
              maxMs: Math.max(...reports.map(({ turns }) => turns.lateness.maxMs)),
              p99Ms: Math.max(...reports.map(({ turns }) => turns.lateness.p99Ms)),
            },
      gcMs: reports.length === 0 ? null : reports.reduce((sum, { turns }) => sum + turns.garbageMs, 0),
      fullCollections: reports.length === 0 ? null : Math.max(...reports.map(({ turns }) => turns.fullCollections)),
      profiles: [...recordings, ...reports.flatMap(({ profiles }) => profiles)],
    },
  };
}
