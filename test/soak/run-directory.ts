/** The directory of a soak run. `data/` holds what the disk limit applies to, and the rest is the run's output. */
import { mkdirSync, mkdtempSync, readdirSync, statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Plan } from './plan.ts';

export interface RunDirectory {
  readonly root: string;
  readonly data: string;
  readonly logs: string;
  readonly store: string;
}

export interface DiskUse {
  readonly logBytes: number;
  readonly tierBytes: number;
  readonly backupBytes: number;
  readonly totalBytes: number;
}

/** Disk use is only sampled, so a failing run can exceed its limit a little before it stops. */
const roomFactor = 1.1;

/** Throws RangeError if the directory is not empty, or if its disk has too little room. */
export function createRunDirectory({ out, diskLimitBytes }: Pick<Plan, 'out' | 'diskLimitBytes'>): RunDirectory {
  if (out !== undefined) {
    mkdirSync(out, { recursive: true });
    if (readdirSync(out).length > 0) throw new RangeError(`--out ${out}: it is not empty; name a new or empty directory`);
  }
  const parent = out ?? tmpdir();
  const { bavail, bsize } = statfsSync(parent);
  const [freeBytes, neededBytes] = [bavail * bsize, diskLimitBytes * roomFactor];
  if (freeBytes < neededBytes) {
    const sizes = `${(freeBytes / 1e9).toFixed(1)} GB free, but the run needs ${(neededBytes / 1e9).toFixed(1)} GB`;
    throw new RangeError(`${parent} has ${sizes}; lower --rate, or choose another disk with --out`);
  }
  const root = resolve(out ?? mkdtempSync(join(parent, 'jackdaw-soak-')));
  const data = join(root, 'data');
  const directory = { root, data, logs: join(data, 'logs'), store: join(data, 'store') };
  mkdirSync(directory.store, { recursive: true });
  return directory;
}

/** Synchronous, because that takes a fraction of the CPU time, and the sizes are closer to those of one moment. */
export function measureDiskUse({ logs, store }: RunDirectory): DiskUse {
  const backups = join(store, 'backups');
  const [logBytes, tierBytes, backupBytes] = [sizeOf(logs), sizeOf(store, backups), sizeOf(backups)];
  return { logBytes, tierBytes, backupBytes, totalBytes: logBytes + tierBytes + backupBytes };
}

/** Returns the allocated bytes under a path. A file that a broker deletes meanwhile counts as empty. */
function sizeOf(path: string, excluded?: string): number {
  if (path === excluded) return 0;
  try {
    const stats = statSync(path);
    const names = stats.isDirectory() ? readdirSync(path) : [];
    return names.reduce((sum, name) => sum + sizeOf(join(path, name), excluded), stats.blocks * 512);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}
