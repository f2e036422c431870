/**
 * Identifies a process by its pid and start time, because pids are reused and a stored pid alone proves nothing.
 *
 * On Linux, the start time and state come from /proc/PID/stat. On macOS and other Unix systems they come from `ps`. Windows
 * offers neither, so there a process is identified by a file that it holds open.
 *
 * `ps` prints the start time in the caller's time zone and locale, and no release has recorded which those were. So a process
 * also matches if its command line has the arguments that distinguish it.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { CommandError } from '../failure.ts';
import { isRunning, signalWindowsProcess } from './windows-process.ts';

export interface ProcessIdentity {
  readonly pid: number;
  /** An opaque value that distinguishes processes with the same pid. On Windows, the path of the process's run file. */
  readonly startedAt: string;
  /** Consecutive arguments that no other process has. */
  readonly uniqueArguments?: string;
}

export const isWindows = process.platform === 'win32';

export type ProcessState = 'running' | 'paused' | 'stopped';

interface Observed {
  readonly startedAt: string;
  /** The process state letter, as shown by `ps` and /proc. */
  readonly letter: string;
}

/** Returns the identity of the live process with this pid, or undefined if there is none. Not supported on Windows. */
export function identityOf(pid: number): ProcessIdentity | undefined {
  const observed = observe(pid);
  return observed === undefined || observed.letter === 'Z' ? undefined : { pid, startedAt: observed.startedAt };
}

/** Returns the process's state, which is `stopped` if its pid has been reused by another process. */
export function stateOf(identity: ProcessIdentity | null): ProcessState {
  if (identity === null) return 'stopped';
  if (isWindows) return isRunning(identity.startedAt) ? 'running' : 'stopped';
  const observed = observe(identity.pid);
  if (observed === undefined || 'ZX'.includes(observed.letter)) return 'stopped';
  if (observed.startedAt !== identity.startedAt && !hasUniqueArguments(identity)) return 'stopped';
  return observed.letter === 'T' || observed.letter === 't' ? 'paused' : 'running';
}

/** Throws on Windows, which cannot suspend a process. */
export function expectPauseSupport(): void {
  if (!isWindows) return;
  const hint = 'to simulate a crash, use `jackdaw dev kill ID`';
  throw new CommandError('NOT_ON_WINDOWS', 'Windows cannot pause a process', { hint });
}

/** Sends a signal if the identified process is still alive. Returns false if it has exited. */
export function signalProcess(identity: ProcessIdentity | null, signal: NodeJS.Signals): boolean {
  if (identity === null || stateOf(identity) === 'stopped') return false;
  try {
    if (isWindows) signalWindowsProcess({ pid: identity.pid, runFile: identity.startedAt }, signal);
    else process.kill(identity.pid, signal);
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ESRCH') return false;
    throw error;
  }
}

function hasProc(): boolean {
  return existsSync('/proc/self/stat');
}

function observe(pid: number): Observed | undefined {
  return hasProc() ? observeProc(pid) : observePs(pid);
}

function hasUniqueArguments({ pid, uniqueArguments }: ProcessIdentity): boolean {
  return uniqueArguments !== undefined && !hasProc() && ` ${ps(pid, 'args=')} `.includes(` ${uniqueArguments} `);
}

function observeProc(pid: number): Observed | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return parseProcStat(stat);
  } catch {
    // The process does not exist, or exited during the read.
    return undefined;
  }
}

/**
 * Extracts the state (field 3) and start time (field 22). Parsing starts after the last ")", because the name in field 2 may
 * contain spaces and parentheses.
 */
export function parseProcStat(stat: string): Observed | undefined {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const letter = fields[0];
  const startTicks = fields[19];
  return letter === undefined || startTicks === undefined ? undefined : { letter, startedAt: startTicks };
}

function observePs(pid: number): Observed | undefined {
  const text = ps(pid, 'stat=,lstart=');
  const at = text.indexOf(' ');
  return at < 0 ? undefined : { letter: text.slice(0, 1), startedAt: text.slice(at).trim() };
}

/** Ctrl-C also reaches a `ps` that happens to be running, so one failure means little. */
const maxPsAttempts = 3;

/** Returns the process's columns, or an empty string if it does not exist. A failure of `ps` must not pass for an exit. */
function ps(pid: number, columns: string): string {
  for (let attempt = 1; exists(pid); attempt++) {
    const { status, stdout, stderr, error } = spawnSync('ps', ['-ww', '-o', columns, '-p', String(pid)], { encoding: 'utf8' });
    if (status === 0) return stdout.trim();
    // This is how `ps` reports that it lists no such process.
    if (status === 1 && stderr === '') break;
    if (attempt < maxPsAttempts) continue;
    const reason = error?.message ?? stderr.trim();
    throw new CommandError('PS_FAILED', `cannot check whether process ${pid} is running, because ps failed: ${reason}`, {
      hint: 'check that ps is installed and on the PATH',
    });
  }
  return '';
}

function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process belongs to another user.
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
