/** Finds this process's cgroups, in both versions of the interface, and reads their CPU limits. */
import { readFileSync } from 'node:fs';

/** Returns a file's text, or '' if it cannot be read. */
export type TextReader = (path: string) => string;

export interface Cgroups {
  readonly version: 1 | 2;
  /** The process's cgroup and its ancestors, innermost first. A container may see only the last, which is then its own. */
  readonly directories: readonly string[];
}

/** A cgroup's CPU limit. Once its processes have used their quota, the kernel stops them until the period ends. */
export interface CpuLimit {
  readonly directory: string;
  readonly cores: number;
  readonly periodMs: number;
}

export interface CpuLimitReader {
  /** Returns the limits of the process's cgroup and its ancestors. They can change while the process runs. */
  limits(): CpuLimit[];
  /** Returns in how many periods the cgroup has been throttled so far, or null if that is unknown. */
  throttledPeriods(limit: CpuLimit): number | null;
}

export function cgroupsOf(controller: 'cpu' | 'memory', read: TextReader): Cgroups {
  const membership = read('/proc/self/cgroup');
  // Each line has a hierarchy's id, its controllers and the path, which may itself contain colons.
  const hierarchies = membership.split('\n').map((line) => line.split(':'));
  const v1Path = hierarchies
    .find(([, controllers = '']) => controllers.split(',').includes(controller))
    ?.slice(2)
    .join(':');
  const names = (v1Path ?? /^0::(.*)$/m.exec(membership)?.[1] ?? '').split('/').filter((name) => name !== '');
  const root = v1Path === undefined ? '/sys/fs/cgroup' : `/sys/fs/cgroup/${controller}`;
  const below = names.map((_name, depth) => [root, ...names.slice(0, depth + 1)].join('/'));
  return { version: v1Path === undefined ? 2 : 1, directories: [root, ...below].reverse() };
}

export function cpuLimitReader(read: TextReader = readOrEmpty): CpuLimitReader {
  return {
    limits: () => {
      const { version, directories } = cgroupsOf('cpu', read);
      return directories.flatMap((directory) => {
        const texts =
          version === 1
            ? [read(`${directory}/cpu.cfs_quota_us`), read(`${directory}/cpu.cfs_period_us`)]
            : read(`${directory}/cpu.max`).split(' ');
        // Without a limit, the quota is −1 or `max`.
        const [quotaUs = 0, periodUs = 0] = texts.map(Number);
        return quotaUs > 0 && periodUs > 0 ? [{ directory, cores: quotaUs / periodUs, periodMs: periodUs / 1_000 }] : [];
      });
    },
    throttledPeriods: ({ directory }) => {
      const count = /^nr_throttled (\d+)/m.exec(read(`${directory}/cpu.stat`))?.[1];
      return count === undefined ? null : Number(count);
    },
  };
}

export function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
