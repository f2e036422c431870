/**
 * Divides up the process's file descriptors. A log cannot roll or sync without one, so clients must not use them all (F11),
 * whether with connections or with partitions. Sealed segments, which stay open for later reads, may use half of the share
 * reserved for files, and active segments an eighth.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { OpenSegmentsLimits } from '@jackdaw/log';

/** The descriptors reserved for files and inter-node links: this many, or `reserveShare` of the limit if that is smaller. */
const maxReserve = 1024;
const reserveShare = 0.2;

/** Returns the number of descriptors that clients may not use. */
export function reservedForFiles(maxDescriptors: number): number {
  return Math.min(maxReserve, Math.floor(maxDescriptors * reserveShare));
}

/** Returns how many sealed segments may stay open while they are not being read. */
export function idleSegmentLimit(maxDescriptors: number): number {
  return Math.max(1, Math.floor(reservedForFiles(maxDescriptors) / 2));
}

/** Returns how many active segments may stay open. They leave a quarter of the unreserved descriptors to connections. */
export function activeSegmentLimits(maxDescriptors: number): Pick<OpenSegmentsLimits, 'maxActiveFiles' | 'reserve'> {
  const reserved = reservedForFiles(maxDescriptors);
  const first = maxDescriptors - reserved;
  return { maxActiveFiles: Math.floor(first * 0.75), reserve: { first, maxActiveFiles: Math.ceil(reserved / 8) } };
}

/** Returns the process's open file limit (`ulimit -n`), or infinity if it is unknown. */
export function descriptorLimit(): number {
  if (process.platform === 'win32') return Number.POSITIVE_INFINITY;
  try {
    const soft = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    return descriptorLimitFromShell();
  }
}

/** Asks a shell, which inherits this process's limit. macOS also enforces `kern.maxfilesperproc`, which may be lower. */
export function descriptorLimitFromShell(): number {
  const script = 'ulimit -n; /usr/sbin/sysctl -n kern.maxfilesperproc';
  const { stdout, error } = spawnSync('/bin/sh', ['-c', script], { encoding: 'utf8' });
  const limits = error === undefined ? (stdout.match(/^\d+$/gm) ?? []) : [];
  return limits.reduce((lowest, limit) => Math.min(lowest, Number(limit)), Number.POSITIVE_INFINITY);
}
