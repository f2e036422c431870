/**
 * The persistent state of a development cluster: a JSON file in its data directory, which every `dev` command reads.
 *
 * Data and log paths are always derived from the file's location, so that the directory can be moved or copied (dev/home.ts).
 * The file is replaced atomically by a rename. On Windows the rename fails while a reader or a virus scanner has the file open,
 * so it is retried.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { dataDirectoryMode } from '@jackdaw/base';
import { retryIfDenied } from '@jackdaw/log/system-files';
import { CommandError } from '../failure.ts';
import { dropCopiedLocks, homeOf, isHome, thisHome } from './home.ts';
import { isWindows } from './process-identity.ts';
import type { DevBroker, DevState } from './state-format.ts';
import { withLock } from './state-lock.ts';

/** Returns the absolute cluster directory: --data-dir, else JACKDAW_DEV_DIR, else the platform's per-user state directory. */
export function devDirectory(given: string | undefined, env: Readonly<Record<string, string | undefined>>): string {
  return resolve(given ?? env['JACKDAW_DEV_DIR'] ?? join(userStateDirectory(env), 'dev'));
}

export function userStateDirectory(env: Readonly<Record<string, string | undefined>>): string {
  const base = env['XDG_STATE_HOME'] ?? (isWindows ? env['LOCALAPPDATA'] : undefined) ?? join(homedir(), '.local', 'state');
  return join(base, 'jackdaw');
}

/**
 * Reads the cluster's state. In a copied directory all brokers count as stopped, because the recorded processes belong to the
 * original.
 */
export function readState(directory: string): DevState | undefined {
  const state = readStateFile(directory);
  if (state === undefined) return undefined;
  const home = homeOf(state);
  const isOurs = isHome(directory, home);
  const brokers = state.brokers.map((broker) => ({
    ...broker,
    ...brokerPaths(directory, broker.id),
    process: isOurs && broker.process !== null ? { ...broker.process, uniqueArguments: uniqueArgumentsOf(state, broker) } : null,
  }));
  return { ...state, home, brokers };
}

/** Every release since 0.2.0 passes these settings first, and in this order (`brokerSettings`). */
function uniqueArgumentsOf({ clusterId }: DevState, { id }: DevBroker): string {
  return `--set node.id=${id} --set cluster.id=${clusterId}`;
}

/** Returns the directory that this one was copied from, if that still holds a cluster. */
export function originalOf(directory: string, state: DevState): string | undefined {
  const home = homeOf(state);
  return isHome(directory, home) || !existsSync(stateFile(home.path)) ? undefined : home.path;
}

/** Returns the paths of a broker's data directory and log file. */
export function brokerPaths(directory: string, id: number): Pick<DevBroker, 'dataDir' | 'logFile'> {
  return { dataDir: join(directory, `broker-${id}`), logFile: join(directory, `broker-${id}.log`) };
}

function readStateFile(directory: string): DevState | undefined {
  const file = stateFile(directory);
  if (!existsSync(file)) return undefined;
  return parseState(
    retryIfDenied(() => readFileSync(file, 'utf8')),
    file,
  );
}

/**
 * Parses a state file and throws CommandError if it is invalid. Validation matters because signals are sent to the pids in it.
 */
export function parseState(text: string, file: string): DevState {
  const content = parsed(text);
  if (!isState(content)) {
    throw new CommandError('BAD_STATE', `${file} is not a valid state file for this version`, {
      hint: 'remove it if no cluster is running from this directory',
    });
  }
  return content;
}

/** Reads the cluster's state, and throws if there is no cluster in the directory. */
export function expectState(directory: string): DevState {
  const state = readState(directory);
  if (state !== undefined) return state;
  throw new CommandError('NO_CLUSTER', `there is no development cluster in ${directory}`, {
    hint: 'start one with `jackdaw dev up`, or specify its directory with --data-dir',
  });
}

/** Writes the state file. The first write into a copied directory makes it an independent cluster. */
export function writeState(directory: string, state: DevState): void {
  mkdirSync(directory, { recursive: true, mode: dataDirectoryMode });
  const replaced = readStateFile(directory);
  if (replaced !== undefined && !isHome(directory, homeOf(replaced))) {
    dropCopiedLocks(replaced.brokers.map((broker) => ({ ...broker, ...brokerPaths(directory, broker.id) })));
  }
  const file = stateFile(directory);
  const aside = `${file}.${process.pid}`;
  // Restrict access, because --set values may contain passwords.
  writeFileSync(aside, `${JSON.stringify({ ...state, home: thisHome(directory) }, null, 2)}\n`, { mode: 0o600 });
  retryIfDenied(() => renameSync(aside, file));
}

/** Applies a change to the latest state, and returns the new one. Concurrent commands do not overwrite each other's changes. */
export function changeState(directory: string, change: (state: DevState) => DevState): DevState {
  expectState(directory);
  return withLock(`${stateFile(directory)}.lock`, () => {
    const next = change(expectState(directory));
    writeState(directory, next);
    return next;
  });
}

export function updateBroker(directory: string, id: number, change: Partial<DevBroker>): DevState {
  return changeState(directory, (state) => ({
    ...state,
    brokers: state.brokers.map((broker) => (broker.id === id ? { ...broker, ...change } : broker)),
  }));
}

export function expectBroker(state: DevState, id: number): DevBroker {
  const broker = state.brokers.find((candidate) => candidate.id === id);
  if (broker !== undefined) return broker;
  throw new CommandError('NO_BROKER', `broker ${id} does not exist`, {
    hint: `the brokers are ${state.brokers.map((one) => one.id).join(', ')}`,
  });
}

export function bootstrapOf(state: DevState): string {
  return state.brokers.map((broker) => `127.0.0.1:${broker.port}`).join(',');
}

function stateFile(directory: string): string {
  return join(directory, 'dev.json');
}

/** Parses JSON, or returns undefined if the text is invalid. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isState(content: unknown): content is DevState {
  if (!isRecord(content) || content['version'] !== 1 || typeof content['clusterId'] !== 'string') return false;
  const { sets, brokers, home, formerPorts = [] } = content;
  const isEachText = Array.isArray(sets) && sets.every((set) => typeof set === 'string');
  const isEachPort = Array.isArray(formerPorts) && formerPorts.every((port) => Number.isSafeInteger(port));
  const isPlaced = home === undefined || (isRecord(home) && typeof home['path'] === 'string' && typeof home['id'] === 'string');
  return isEachText && isEachPort && isPlaced && Array.isArray(brokers) && brokers.length > 0 && brokers.every(isBroker);
}

function isBroker(broker: unknown): boolean {
  if (!isRecord(broker)) return false;
  const numbers = ['id', 'port', 'grpcPort', 'adminPort'];
  if (!numbers.every((name) => Number.isSafeInteger(broker[name]))) return false;
  if (!Number.isSafeInteger(broker['registryPort'] ?? 0)) return false;
  return typeof broker['dataDir'] === 'string' && typeof broker['logFile'] === 'string' && isIdentity(broker['process']);
}

/** Validates a stored process identity. The pid must be positive, because other values would signal a process group. */
function isIdentity(process: unknown): boolean {
  if (process === null) return true;
  return (
    isRecord(process) &&
    Number.isSafeInteger(process['pid']) &&
    Number(process['pid']) > 0 &&
    typeof process['startedAt'] === 'string'
  );
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
