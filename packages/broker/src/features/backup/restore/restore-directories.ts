/** Checks and clears a node's data directories before a restore. Only the remains of an unfinished restore are ever deleted. */
import { dirname, join } from 'node:path';
import { lockDirectory, makeDirectoryDurable, type DirectoryLock, type Fs } from '@jackdaw/log';
import { uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../../runtime/config/broker-config.ts';
import type { Platform } from '../../../runtime/platform/platform.ts';
import { initialFeaturesFile } from '../../../core/quorum/initial-features.ts';
import { initialVotersFile } from '../../../core/quorum/initial-voters.ts';
import { BackupError } from '../points/backup-error.ts';
import { dataDirectoriesOf, isMarked, mark, restoreMarkerFile } from './restore-marker.ts';

/** `jackdaw server format` writes this, with a cluster id that the restore replaces. */
const identityFile = 'meta.properties';
const keptNames: ReadonlySet<string> = new Set([initialVotersFile, initialFeaturesFile, restoreMarkerFile, 'lost+found']);

/** Throws BackupError if a directory has data, or if the disks are too small. */
export function expectRoom(fs: Fs, config: BrokerConfig, sizeBytes: number): void {
  const directories = dataDirectoriesOf(config);
  const isRetry = directories.some((directory) => isMarked(fs, directory));
  for (const directory of directories) {
    const [found] = contentOf(fs, directory, directories).filter((name) => name !== identityFile);
    if (found === undefined || isMarked(fs, directory)) continue;
    const remedy = 'a restore needs empty data directories: move their content away, or use other directories';
    throw new BackupError('DIRECTORY_NOT_EMPTY', `${directory} is not empty: it contains ${found}`, remedy);
  }
  const freeBytes = config.logDirs.reduce((sum, directory) => sum + fs.space(nearestExisting(fs, directory)).freeBytes, 0);
  // Skip the space check on a retry, because the files of the earlier attempt still take up space that will be freed.
  if (isRetry || sizeBytes <= freeBytes) return;
  const problem = `this node's replicas need ${sizeBytes} bytes, but its disks have ${freeBytes} free`;
  throw new BackupError('NO_SPACE', problem, 'use larger disks, or more brokers');
}

/** Marks and empties the directories. Throws StorageError, also if a broker or another restore is using one. */
export function beginRestore({ fs, processes, random }: Platform, config: BrokerConfig): void {
  const directories = dataDirectoriesOf(config);
  const locks: DirectoryLock[] = [];
  try {
    for (const directory of directories) makeDirectoryDurable(fs, directory);
    for (const path of config.logDirs) locks.push(lockDirectory(fs, path, { processes, token: uuidOf(random.bytes(uuidBytes)) }));
    expectRoom(fs, config, 0);
    for (const directory of directories) mark(fs, directory);
    for (const directory of directories) {
      for (const name of contentOf(fs, directory, directories)) removeTree(fs, join(directory, name));
    }
  } finally {
    for (const lock of locks) lock.release();
  }
}

function contentOf(fs: Fs, directory: string, all: readonly string[]): string[] {
  if (fs.stat(directory) === null) return [];
  const isData = (name: string): boolean =>
    !keptNames.has(name) && !name.startsWith('.lock') && !all.includes(join(directory, name));
  return fs.list(directory).filter(isData).sort();
}

function nearestExisting(fs: Fs, path: string): string {
  return fs.stat(path) !== null || dirname(path) === path ? path : nearestExisting(fs, dirname(path));
}

function removeTree(fs: Fs, path: string): void {
  if (fs.stat(path)?.isDirectory !== true) return fs.unlink(path);
  for (const name of fs.list(path)) removeTree(fs, join(path, name));
  fs.removeDirectory(path);
}
