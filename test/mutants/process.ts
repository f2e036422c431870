/**
 * Runs child processes with a timeout, and kills them when this program is stopped.
 */
import { spawn, type ChildProcess } from 'node:child_process';

export interface RunOptions {
  readonly args: readonly string[];
  readonly directory: string;
  readonly limitMs: number;
  /** Kills the process once its output matches. */
  readonly stopAt?: RegExp;
}

export interface RunResult {
  /** The exit code, or null if the process timed out or was killed by a signal. */
  readonly exitCode: number | null;
  readonly isTimedOut: boolean;
  /** The combined stdout and stderr. Only the end is kept if it is long. */
  readonly output: string;
  readonly durationMs: number;
}

const maxOutputChars = 1 << 20;
const running = new Set<ChildProcess>();

export function run(program: string, { args, directory, limitMs, stopAt }: RunOptions): Promise<RunResult> {
  const startedMs = performance.now();
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: directory,
      // Use a separate process group, so that its subprocesses are killed with it.
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running.add(child);
    let output = '';
    let isTimedOut = false;
    const collect = (chunk: string): void => {
      output = (output + chunk).slice(-maxOutputChars);
      if (stopAt?.test(output) === true) endGroup(child);
    };
    child.stdout.setEncoding('utf8').on('data', collect);
    child.stderr.setEncoding('utf8').on('data', collect);
    const timer = setTimeout(() => {
      isTimedOut = true;
      endGroup(child);
    }, limitMs);
    child.on('error', reject);
    child.on('close', (exitCode) => {
      clearTimeout(timer);
      running.delete(child);
      resolve({ exitCode, isTimedOut, output, durationMs: performance.now() - startedMs });
    });
  });
}

/** Registers a child process that was started elsewhere, so that it is killed with this program. */
export function own(child: ChildProcess): void {
  running.add(child);
  child.on('close', () => running.delete(child));
}

/** Kills all running child processes. Called when this program is stopped. */
export function endAll(): void {
  for (const child of running) {
    child.kill('SIGKILL');
    endGroup(child);
  }
}

function endGroup({ pid }: ChildProcess): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, 'SIGKILL');
  } catch (error) {
    // ESRCH means that the process has already exited.
    if (!(error instanceof Error && 'code' in error && error.code === 'ESRCH')) throw error;
  }
}
