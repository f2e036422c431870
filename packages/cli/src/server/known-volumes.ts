/**
 * Keeps a node from formatting the mount point of a volume that is not mounted.
 *
 * A node formats an empty directory at its first start, and nothing in a mount point shows that it is one. So the node records
 * the volume of each data directory in its user's state directory. A directory that was emptied, or whose disk was replaced, is
 * still on a volume at the same place, and a fresh container has no record. Only Linux has the mount table that this needs.
 */
import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { removeFile } from '@jackdaw/log/system-files';
import { userStateDirectory } from '../dev/state.ts';
import { CommandError } from '../failure.ts';
import { isUnmounted, placementOf, type Placement } from './mount-table.ts';

type Directories = Pick<BrokerConfig, 'logDirs' | 'metadataLogDir'>;
type Env = Readonly<Record<string, string | undefined>>;

interface KnownVolume extends Placement {
  readonly directory: string;
  /** The `directory.id` in `meta.properties`, or null in a directory that has only the metadata log. */
  readonly directoryId: string | null;
}

/** Throws if a data directory was on a volume that is not mounted now. Call this before anything is written. */
export function expectMounted(config: Directories, env: Env, mountInfo = readMountInfo()): void {
  for (const directory of dataDirectories(config)) {
    const known = missingVolumeOf(directory, env, mountInfo);
    if (known === null) continue;
    // The broker takes a directory that it cannot create for a failed disk, and serves from its other ones.
    if (config.logDirs.length > 1 && directory !== resolve(config.metadataLogDir) && !canCreate(directory)) continue;
    throw new CommandError('NOT_MOUNTED', `${directory} was on a volume at ${known.mountPoint}, which is not mounted`, {
      hint:
        'mount that volume, or an empty disk that replaces it. ' +
        `To use the directory without a volume, and without its former data, remove ${recordPath(directory, env)}`,
    });
  }
}

/** Records the volumes of a node that has started. A node whose user has no writable state directory runs without the check. */
export function recordVolumes(config: Directories, env: Env, mountInfo = readMountInfo()): void {
  for (const directory of dataDirectories(config)) {
    try {
      const placement = placementOf(mountInfo, withoutLinks(directory));
      if (placement === null || missingVolumeOf(directory, env, mountInfo) !== null) continue;
      const path = recordPath(directory, env);
      if (placement.mountPoint === '/' || placement.mountPoint === tmpdir()) {
        removeFile(path);
        continue;
      }
      const known: KnownVolume = { directory, ...placement, directoryId: directoryIdOf(directory) };
      const record = `${JSON.stringify(known)}\n`;
      if (readText(path) === record) continue;
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, record, { flush: true });
    } catch {
      // The root file system may be read-only, as is usual in Kubernetes.
    }
  }
}

/** Returns the record of a directory whose volume is not mounted, and otherwise null. */
function missingVolumeOf(directory: string, env: Env, mountInfo: string): KnownVolume | null {
  const known = readRecord(directory, env);
  const placement = known === null ? null : placementOf(mountInfo, withoutLinks(directory));
  if (known === null || placement === null || !isUnmounted(known, placement)) return null;
  const isMovedWithData = known.directoryId !== null && known.directoryId === directoryIdOf(directory);
  return isMovedWithData ? null : known;
}

function dataDirectories({ logDirs, metadataLogDir }: Directories): Set<string> {
  return new Set([...logDirs, metadataLogDir].map((directory) => resolve(directory)));
}

/** Each directory has a file of its own, because the brokers of a machine start at the same time. */
function recordPath(directory: string, env: Env): string {
  const name = createHash('sha256').update(directory).digest('hex').slice(0, 16);
  return join(userStateDirectory(env), 'volumes', `${name}.json`);
}

function readRecord(directory: string, env: Env): KnownVolume | null {
  try {
    const known = JSON.parse(readFileSync(recordPath(directory, env), 'utf8')) as KnownVolume;
    return typeof known.mountPoint === 'string' && typeof known.pathInVolume === 'string' ? known : null;
  } catch {
    // There is no record, it was only partly written, or the user has no home directory.
    return null;
  }
}

function directoryIdOf(directory: string): string | null {
  return /^directory\.id=(\S+)/m.exec(readText(join(directory, 'meta.properties')))?.[1] ?? null;
}

function readMountInfo(): string {
  return readText('/proc/self/mountinfo');
}

/** Returns '' if the file cannot be read. */
function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function nearestExisting(path: string): string {
  return existsSync(path) || dirname(path) === path ? path : nearestExisting(dirname(path));
}

/** Resolves the symbolic links in a path, which need not exist yet. */
export function withoutLinks(path: string): string {
  const existing = nearestExisting(path);
  return join(realpathSync(existing), relative(existing, path));
}

function canCreate(directory: string): boolean {
  try {
    accessSync(nearestExisting(directory), constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
