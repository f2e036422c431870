/** Runs and times a shell pipeline. Bash reports its times to the millisecond, and GNU time reports its peak memory. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { environmentWithout, makeDirectory, removeDirectory } from '@jackdaw/harness';
import { MissingProgramError } from '../../test/peer/missing-program.ts';
import { configuringVariables } from '../cluster/broker-process.ts';
import { BenchError } from '../run/bench-error.ts';
import type { ClientUsage } from './usage.ts';

/** The longest that any one piece of work may take. It only ends a run that hangs. */
export const workTimeoutMs = 900_000;

const stderrTailChars = 1_000;

export function quote(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/** Returns the program's version text, or throws if the program is not installed. */
export function expectProgram(file: string, versionFlag: string): string {
  const { status, stdout } = spawnSync(file, [versionFlag], { encoding: 'utf8' });
  if (status !== 0) throw new MissingProgramError(`${file} is not installed`, `install the package "${file}"`);
  return stdout;
}

/** Passes each line of the standard output to `onLine`. Throws if any command of the pipeline fails. */
export async function runShell(pipeline: string, onLine: (line: string) => void = () => {}): Promise<ClientUsage> {
  const directory = makeDirectory('bench');
  const script = `TIMEFORMAT='%3R %3U %3S'; { time { ${pipeline}; } 2>&3; } 3>&2 2> times`;
  const child = spawn('time', ['--format=%M', '--output=peak', 'bash', '-o', 'pipefail', '-c', script], {
    cwd: directory,
    // The user's own profiles and kcat settings must not apply.
    env: { ...environmentWithout(configuringVariables), LC_ALL: 'C', XDG_CONFIG_HOME: directory, HOME: directory },
    stdio: ['ignore', 'pipe', 'pipe'],
    // The pipeline gets its own process group, so that all of its commands can be killed at once.
    detached: true,
  });
  const kill = (): void => {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGKILL');
  };
  const timer = setTimeout(kill, workTimeoutMs);
  process.prependListener('exit', kill);
  try {
    const readLines = async (): Promise<void> => {
      for await (const line of createInterface(child.stdout)) onLine(line);
    };
    const [stderr] = await Promise.all([text(child.stderr), readLines(), once(child, 'close')]);
    if (child.exitCode !== 0) {
      const reason = child.signalCode ?? `exit code ${child.exitCode}`;
      throw new BenchError(`${pipeline} failed with ${reason}: ${stderr.trim().slice(-stderrTailChars)}`);
    }
    const numbersIn = (file: string): number[] => readFileSync(join(directory, file), 'utf8').split(' ').map(Number);
    const [wallSeconds = NaN, user = NaN, system = NaN] = numbersIn('times');
    const [peakKb = NaN] = numbersIn('peak');
    return { wallSeconds, clientCpuSeconds: user + system, clientPeakMb: peakKb / 1_024 };
  } finally {
    kill();
    clearTimeout(timer);
    process.off('exit', kill);
    removeDirectory(directory);
  }
}
