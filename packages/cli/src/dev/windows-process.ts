/**
 * Manages broker processes on Windows, where process start times are unavailable and every signal kills the process.
 *
 * Each broker holds a run file open exclusively for its whole lifetime (`holdFile`), so a held file means that the broker is
 * running. A graceful shutdown is requested by creating a second file that the broker polls for (`server start --stop-file`).
 */
import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { holdFile, removeFile, type HeldFile } from '@jackdaw/log/system-files';
import { CommandError } from '../failure.ts';

/** A held run file, to be inherited by a new process and then released by the parent. */
export interface RunFile extends HeldFile {
  readonly path: string;
}

/** Creates and holds a run file. A random suffix after `prefix` keeps a process from being confused with its successor. */
export function createRunFile(prefix: string): RunFile {
  const path = `${prefix}.${randomBytes(4).toString('hex')}.run`;
  const held = holdFile(path);
  if (held === null || held === 'taken') throw new CommandError('CANNOT_START', `${path} could not be opened for a new process`);
  return { ...held, path };
}

/** Returns the path that the process polls for a shutdown request. */
export function stopFileOf(runFile: string): string {
  return `${runFile}.stop`;
}

export function isRunning(runFile: string): boolean {
  const held = existsSync(runFile) ? holdFile(runFile) : null;
  if (held === 'taken') return true;
  // No process holds the run file, so if it exists, a power failure left it behind. Releasing it deletes it.
  held?.release();
  // A stop file remains if the process was killed before it saw the request.
  removeFile(stopFileOf(runFile));
  return false;
}

/** Emulates SIGKILL and SIGTERM for a running process. Other signals only pause or resume, and are ignored. */
export function signalWindowsProcess({ pid, runFile }: { pid: number; runFile: string }, signal: NodeJS.Signals): void {
  if (signal === 'SIGKILL') process.kill(pid, signal);
  if (signal === 'SIGTERM') writeFileSync(stopFileOf(runFile), '');
}
