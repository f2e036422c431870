/**
 * Kills the registered processes and removes the registered directories when this program exits, whether normally, on Ctrl-C or
 * after an uncaught error. Processes are killed by their id, never by name.
 */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const children = new Set<ChildProcess>();
const directories = new Set<string>();
let isInstalled = false;

/**
 * Installs the exit handler, and turns SIGINT, SIGTERM and SIGHUP into an exit. Registering a process or a directory calls this.
 * Call it earlier if the program has other exit handlers that must run after a signal.
 */
export function cleanUpOnExit(): void {
  if (isInstalled) return;
  isInstalled = true;
  // This handler runs first, because others remove the mounts, namespaces and cgroups that the processes use.
  process.prependListener('exit', () => {
    for (const child of children) child.kill('SIGKILL');
    for (const directory of directories) removeDirectory(directory);
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130));
}

export function adopt<Child extends ChildProcess>(child: Child): Child {
  cleanUpOnExit();
  children.add(child);
  child.once('exit', () => children.delete(child));
  child.once('error', () => children.delete(child));
  return child;
}

/** Creates a temporary directory whose name starts with `jackdaw-NAME-`. */
export function makeDirectory(name: string): string {
  cleanUpOnExit();
  const directory = mkdtempSync(join(tmpdir(), `jackdaw-${name}-`));
  directories.add(directory);
  return directory;
}

/** Excludes the directory from cleanup at exit. */
export function keepDirectory(directory: string): void {
  directories.delete(directory);
}

/** Removes the directory, retrying briefly because a process that was just killed may still be writing to it. */
export function removeDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
  directories.delete(directory);
}
