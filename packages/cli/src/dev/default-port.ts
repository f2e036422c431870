/**
 * Records which development cluster started a broker on the default port last.
 *
 * Once that broker is down, the port itself no longer shows whose it is. With the record, commands in any directory find the
 * cluster's other brokers (fallback-brokers.ts), and do not confuse it with a cluster that had the port earlier.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { userStateDirectory } from './state.ts';

type Env = Readonly<Record<string, string | undefined>>;

export const defaultPort = 9092;
/** Recorded in place of a directory once a cluster that records nothing, such as one in containers, has been seen on the port. */
export const unknownOwner = '-';

export function recordDefaultPortOwner(directory: string, env: Env): void {
  try {
    mkdirSync(userStateDirectory(env), { recursive: true });
    writeFileSync(ownerFile(env), directory);
  } catch {
    // A cluster with its own --data-dir must start even if the home directory is read-only, as in some containers.
  }
}

/** Returns the recorded cluster's directory, which may have been deleted since. */
export function defaultPortOwner(env: Env): string | undefined {
  try {
    return readFileSync(ownerFile(env), 'utf8');
  } catch {
    return undefined;
  }
}

function ownerFile(env: Env): string {
  return join(userStateDirectory(env), 'default-port-owner');
}
