/**
 * Limits a process's memory and CPU time the way a container does: with cgroups, below the ones that this process is in.
 *
 * No existing cgroup is changed. With cgroup v2, the parent must therefore already delegate the controllers to its children.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface ContainerLimits {
  readonly memoryBytes: number;
  readonly cores?: number;
}

const mountPoint = '/sys/fs/cgroup';
const periodUs = 100_000;
let nextId = 1;

export class Container {
  readonly version: 1 | 2;
  readonly #name = `jackdaw-${process.pid}-${nextId++}`;
  /** Version 1 has a directory for each controller, and version 2 has one for all. */
  readonly #directories = new Set<string>();
  readonly #memory: string;

  /** Creates the cgroups. Throws if this machine or user does not allow it. */
  constructor({ memoryBytes, cores }: ContainerLimits) {
    try {
      ({ version: this.version, directory: this.#memory } = this.#create('memory'));
      this.#limitMemory(memoryBytes);
      if (cores !== undefined) this.#limitCpu(Math.round(cores * periodUs));
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** A command prefix that runs the command in the cgroups. Each shell replaces itself, so the pid stays the same. */
  get commandPrefix(): string[] {
    return [...this.#directories].flatMap((one) => ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(one, 'cgroup.procs')]);
  }

  /** How many processes the kernel has killed for exceeding the limit. */
  get oomKills(): number {
    return this.#memoryCounter(this.version === 1 ? 'memory.oom_control' : 'memory.events', 'oom_kill');
  }

  /** The memory that the kernel cannot reclaim by dropping cached files. */
  get anonymousBytes(): number {
    return this.#memoryCounter('memory.stat', this.version === 1 ? 'total_rss' : 'anon');
  }

  /** Removes the cgroups once their killed processes are gone. It blocks, so that it also works while this process exits. */
  remove(): void {
    for (const directory of this.#directories) {
      for (let attempt = 1; existsSync(directory); attempt++) {
        try {
          rmdirSync(directory);
        } catch (error) {
          if (attempt === 200) throw error;
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
        }
      }
    }
  }

  #create(controller: string): { version: 1 | 2; directory: string } {
    const parent = currentCgroup(controller);
    const directory = join(parent.directory, this.#name);
    if (!this.#directories.has(directory)) mkdirSync(directory);
    this.#directories.add(directory);
    return { version: parent.version, directory };
  }

  /** Also disables swap, where the kernel accounts for it. */
  #limitMemory(limitBytes: number): void {
    const [memory, swap, swapLimit] =
      this.version === 1
        ? ['memory.limit_in_bytes', 'memory.memsw.limit_in_bytes', limitBytes]
        : ['memory.max', 'memory.swap.max', 0];
    set(this.#memory, memory, limitBytes);
    if (existsSync(join(this.#memory, swap))) set(this.#memory, swap, swapLimit);
  }

  #limitCpu(quotaUs: number): void {
    const { version, directory } = this.#create('cpu');
    if (version === 2) return set(directory, 'cpu.max', `${quotaUs} ${periodUs}`);
    set(directory, 'cpu.cfs_period_us', periodUs);
    set(directory, 'cpu.cfs_quota_us', quotaUs);
  }

  #memoryCounter(file: string, name: string): number {
    return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(readFileSync(join(this.#memory, file), 'utf8'))?.[1] ?? 0);
  }
}

function set(directory: string, file: string, value: number | string): void {
  writeFileSync(join(directory, file), String(value), { flag: 'r+' });
}

function currentCgroup(controller: string): { version: 1 | 2; directory: string } {
  const memberships = readFileSync('/proc/self/cgroup', 'utf8');
  const v1Path = new RegExp(`^\\d+:(?:\\w+,)*${controller}(?:,\\w+)*:(.*)$`, 'm').exec(memberships)?.[1];
  if (v1Path !== undefined) return { version: 1, directory: join(mountPoint, controller, v1Path) };
  const directory = join(mountPoint, /^0::(.*)$/m.exec(memberships)?.[1] ?? '');
  if (!readFileSync(join(directory, 'cgroup.subtree_control'), 'utf8').split(/\s/).includes(controller)) {
    throw new Error(`${directory} does not delegate the ${controller} controller`);
  }
  return { version: 2, directory };
}
