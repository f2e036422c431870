/**
 * Runs Docker's commands, and defines a check of the image.
 */
import { spawnSync } from 'node:child_process';
import { runProgram, type Ended } from '../clients/matrix/run-program.ts';

export interface ImageCheck {
  readonly name: string;
  readonly run: (image: string) => Promise<void>;
}

const silenceMs = 900_000;

/** Returns a command's standard output. Throws with all of its output if it fails. */
export async function succeed(file: string, args: readonly string[], env?: Record<string, string>): Promise<string> {
  const { code, output, errors } = await runProgram(file, args, { env, silenceMs });
  if (code !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${code}:\n${output}${errors}`);
  return output.trim();
}

export function docker(...args: readonly string[]): Promise<string> {
  return succeed('docker', args);
}

export function tryDocker(...args: readonly string[]): Promise<Ended> {
  return runProgram('docker', args, { silenceMs });
}

/** Returns the command of Compose 2 or of Compose 1. */
export function composeCommand(): readonly [string, ...string[]] {
  return spawnSync('docker', ['compose', 'version']).status === 0 ? ['docker', 'compose'] : ['docker-compose'];
}

/** Runs a container for the duration of `use`. An error gets the end of the container's log. */
export async function withContainer(args: readonly string[], use: (id: string) => Promise<void>): Promise<void> {
  const id = await docker('run', '--detach', ...args);
  try {
    await use(id);
  } catch (error) {
    const { output, errors } = await tryDocker('logs', '--tail', '20', id);
    throw new Error(`${String(error)}\n${output}${errors}`, { cause: error });
  } finally {
    await docker('rm', '--force', '--volumes', id);
  }
}
