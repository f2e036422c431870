/**
 * Cleans up the processes and directories that a benchmark creates. Each is registered here on creation and removed when the
 * program exits, whether normally, on Ctrl-C or after an uncaught error.
 *
 * Processes are killed through their child process handles, never by name.
 */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const children = new Set<ChildProcess>();
const directories = new Set<string>();

process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
  for (const directory of directories) remove(directory);
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130));

export function adopt(child: ChildProcess): ChildProcess {
  children.add(child);
  child.once('exit', () => children.delete(child));
  child.once('error', () => children.delete(child));
  return child;
}

export function makeDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-bench-'));
  directories.add(directory);
  return directory;
}

/** Excludes the directory from cleanup at exit. */
export function keepDirectory(directory: string): void {
  directories.delete(directory);
}

export function removeDirectory(directory: string): void {
  remove(directory);
  directories.delete(directory);
}

/** Removes the directory, retrying briefly because a process that was just killed may still be writing to it. */
function remove(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
}
