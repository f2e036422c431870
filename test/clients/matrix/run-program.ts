/**
 * Runs an external program with a timeout, and ensures that it does not outlive this process.
 *
 * Each program gets a separate process group, because Maven, npm and Go start subprocesses that must be killed too.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { MissingProgramError } from '../../peer/missing-program.ts';

export interface ProgramOptions {
  readonly cwd?: string | undefined;
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** The program is killed if it prints no line for this long. */
  readonly silenceMs: number;
  readonly onLine?: (line: string) => void;
}

export interface Ended {
  /** The exit code, or null if the program was killed by a signal or failed to start. */
  readonly code: number | null;
  readonly isSilent: boolean;
  readonly output: string;
  readonly errors: string;
}

const running = new Set<number>();
process.on('exit', () => {
  for (const pid of running) endGroup(pid);
});

export async function runProgram(file: string, args: readonly string[], options: ProgramOptions): Promise<Ended> {
  const { cwd, env, silenceMs, onLine } = options;
  const child = spawn(file, args, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const { pid } = child;
  if (pid === undefined) {
    const [error] = (await once(child, 'error')) as [Error];
    return { code: null, isSilent: false, output: '', errors: error.message };
  }
  running.add(pid);
  let isSilent = false;
  const timer = setTimeout(() => {
    isSilent = true;
    endGroup(pid);
  }, silenceMs);
  let output = '';
  let errors = '';
  let rest = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    if (lines.length > 0) timer.refresh();
    for (const line of lines) onLine?.(line);
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  const [code] = (await once(child, 'close')) as [number | null];
  clearTimeout(timer);
  endGroup(pid);
  running.delete(pid);
  return { code, isSilent, output, errors };
}

const installMs = 1_200_000;

/** Runs a command that downloads a client. On failure it throws a MissingProgramError, so that the client is skipped. */
export async function install(what: string, [file, ...args]: readonly [string, ...string[]], cwd?: string): Promise<void> {
  if (!isProgram(file)) throw new MissingProgramError(`there is no ${file} to get ${what} with`, `install ${file}`);
  const { code, output, errors } = await runProgram(file, args, { cwd, silenceMs: installMs });
  if (code !== 0) throw new MissingProgramError(`${file} cannot get ${what}: ${mainLine(errors + output)}`, errors + output);
}

/** Runs a command that builds one of this repository's drivers. A build failure is an error, not a skip. */
export async function build(what: string, [file, ...args]: readonly [string, ...string[]], cwd?: string): Promise<void> {
  if (!isProgram(file)) throw new MissingProgramError(`there is no ${file} to build ${what} with`, `install ${file}`);
  const { code, output, errors } = await runProgram(file, args, { cwd, silenceMs: installMs });
  if (code !== 0) throw new Error(`${file} cannot build ${what}:\n${errors}${output}`);
}

function mainLine(text: string): string {
  const lines = text.trim().split('\n');
  return (lines.find((line) => /error|fatal|no matching/i.test(line)) ?? lines.at(-1) ?? '').trim();
}

/** Runs a short command and returns its standard output. */
export async function outputOf(file: string, args: readonly string[]): Promise<string> {
  return (await runProgram(file, args, { silenceMs: 60_000 })).output;
}

export function isProgram(file: string): boolean {
  return spawnSync(file, ['--version'], { stdio: 'ignore' }).error === undefined;
}

function endGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The process group has already exited.
  }
}
