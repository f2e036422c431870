/**
 * Chooses the development cluster for a command without --data-dir: the default one, or the one that `npm start` keeps in the
 * repository clone.
 */
import { resolve } from 'node:path';
import type { Context } from '../command.ts';
import { stateOf } from './process-identity.ts';
import { devDirectory, readState } from './state.ts';

/** The data directory of `npm start` (see package.json), relative to the clone. */
const npmStartDirectory = 'data';

/**
 * Returns the directory from `--data-dir`, or else the default one. Without the option, `./data` (used by `npm start`) is
 * preferred if its cluster ranks higher: running before stopped, and stopped before absent. Later hints then name that directory.
 */
export function clusterDirectory(given: string | undefined, { env, out }: Pick<Context, 'env' | 'out'>): string {
  const usual = devDirectory(given, env);
  const found = given === undefined ? likeliestDirectory(env) : usual;
  if (found !== usual) out.nameCluster(npmStartDirectory);
  return found;
}

/** Returns the directory that `clusterDirectory` chooses without `--data-dir`. */
export function likeliestDirectory(env: Context['env']): string {
  const usual = devDirectory(undefined, env);
  const ofStart = resolve(npmStartDirectory);
  return usual === ofStart || rankDirectory(ofStart) <= rankDirectory(usual) ? usual : ofStart;
}

/** Ranks a directory: 0 if it has no cluster, 1 if its cluster is stopped, and 2 if it is running. */
function rankDirectory(directory: string): number {
  try {
    const state = readState(directory);
    if (state === undefined) return 0;
    return state.brokers.some((broker) => stateOf(broker.process) !== 'stopped') ? 2 : 1;
  } catch {
    // The dev.json there is not a state file. That is reported only if the command ends up using this directory.
    return 0;
  }
}
