/**
 * Detects whether a development cluster's directory is the one that its state file was written in, or a copy.
 *
 * A moved directory keeps its brokers. In a copy, possibly made while the cluster was running, the recorded processes and locks
 * belong to the original and must not be touched.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { removeFile } from '@jackdaw/log/system-files';
import type { DevBroker, DevState, Home } from './state-format.ts';

export function thisHome(directory: string): Home {
  return { path: realpathOf(directory), id: idOf(directory) };
}

/**
 * Returns the directory in which the state was written. For state files from 0.1.0, derives it from the first broker's data
 * path.
 */
export function homeOf(state: DevState): Home {
  return state.home ?? { path: dirname(resolve(state.brokers[0]?.dataDir ?? '.')), id: '' };
}

export function isHome(directory: string, home: Home): boolean {
  if (realpathOf(directory) === realpathOf(home.path)) return true;
  if (home.id !== '') return home.id === idOf(directory);
  // State files from 0.1.0 record only the path. If nothing exists there any more, the directory was moved.
  const there = idOf(home.path);
  return there === '' || there === idOf(directory);
}

/** Removes copied lock files that name the original cluster's processes. */
export function dropCopiedLocks(brokers: readonly DevBroker[]): void {
  for (const { dataDir, process } of brokers) {
    const lock = join(dataDir, '.lock');
    if (process !== null && holderOf(lock) === process.pid) removeFile(lock);
  }
}

function holderOf(lock: string): unknown {
  try {
    const content: unknown = JSON.parse(readFileSync(lock, 'utf8'));
    return typeof content === 'object' && content !== null ? Reflect.get(content, 'processId') : undefined;
  } catch {
    // The lock file is missing or truncated, which the broker handles by itself.
    return undefined;
  }
}

/** Returns the directory's device and inode, or an empty string if it does not exist. */
function idOf(directory: string): string {
  try {
    const stat = statSync(directory, { bigint: true, throwIfNoEntry: false });
    return stat === undefined ? '' : `${stat.dev}:${stat.ino}`;
  } catch {
    return 'inaccessible';
  }
}

function realpathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path);
}
