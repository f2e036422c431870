/**
 * What is remembered about a development cluster: a JSON file in its data directory, through which every `dev` command finds it.
 *
 * Data and logs are always those beside the file, so that a directory can be moved and copied (dev/home.ts). The file is
 * replaced as a whole (written aside, then renamed), so that a reader never sees half of it. Windows refuses that while anybody
 * reads it, or a virus scanner does: then it is tried again.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { insist, removeFile, removeTree } from '@jackdaw/log/system-files';
import { CommandError } from '../failure.ts';
import { dropCopiedLocks, homeOf, isHome, thisHome, type Home } from './home.ts';
import { isWindows, type ProcessIdentity } from './process-identity.ts';

export interface DevBroker {
  readonly id: number;
  readonly port: number;
  readonly grpcPort: number;
  readonly adminPort: number;
  /** Of the schema registry; undefined for a broker that an earlier release has started. */
  readonly registryPort?: number;
  /** Absolute. Version 0.1.0 reads both paths from the file; since then they follow from where the file is. */
  readonly dataDir: string;
  readonly logFile: string;
  /** Null while it has not been started, or after it was stopped. */
  readonly process: ProcessIdentity | null;
}

export interface DevState {
  readonly version: 1;
  readonly clusterId: string;
  /** As given with --set, with `{id}` still in it. */
  readonly sets: readonly string[];
  readonly brokers: readonly DevBroker[];
  /** Clients log in over TLS, and brokers have certificates (dev/security.ts). */
  readonly isSecure?: boolean;
  /** Brokers were added or removed since: the quorum itself knows who votes, and the list of brokers does not say it. */
  readonly hasChanged?: boolean;
  /** Where the file was written; 0.1.0 did not note it. */
  readonly home?: Home;
  /** Kafka ports of earlier runs, until the cluster has served on its present ones: its metadata still names them. */
  readonly formerPorts?: readonly number[];
}

/** --data-dir, then JACKDAW_DEV_DIR, then where this system keeps such things of a user. Absolute. */
export function devDirectory(given: string | undefined, env: Readonly<Record<string, string | undefined>>): string {
  const base = env['XDG_STATE_HOME'] ?? (isWindows ? env['LOCALAPPDATA'] : undefined) ?? join(homedir(), '.local', 'state');
  return resolve(given ?? env['JACKDAW_DEV_DIR'] ?? join(base, 'jackdaw', 'dev'));
}

/** The cluster in the directory. In a copy of another's directory no broker runs: the processes are the other's. */
export function readState(directory: string): DevState | undefined {
  const state = readStateFile(directory);
  if (state === undefined) return undefined;
  const home = homeOf(state);
  const isOurs = isHome(directory, home);
  const brokers = state.brokers.map((broker) => ({
    ...broker,
    ...placesOf(directory, broker.id),
    process: isOurs ? broker.process : null,
  }));
  return { ...state, home, brokers };
}

/** The directory of which this one is a copy, while that is still there. */
export function originalOf(directory: string, state: DevState): string | undefined {
  const home = homeOf(state);
  return isHome(directory, home) || !existsSync(stateFile(home.path)) ? undefined : home.path;
}

/** Where a broker's data and log are. */
export function placesOf(directory: string, id: number): Pick<DevBroker, 'dataDir' | 'logFile'> {
  return { dataDir: join(directory, `broker-${id}`), logFile: join(directory, `broker-${id}.log`) };
}

function readStateFile(directory: string): DevState | undefined {
  const file = stateFile(directory);
  if (!existsSync(file)) return undefined;
  return parseState(
    insist(() => readFileSync(file, 'utf8')),
    file,
  );
}

/** The state in a file's text; throws CommandError when it is none. Brokers are signalled by what stands here. */
export function parseState(text: string, file: string): DevState {
  const content = parsed(text);
  if (!isState(content)) {
    throw new CommandError('BAD_STATE', `${file} is not a state file of this version`, {
      hint: 'remove it if no cluster runs from this directory',
    });
  }
  return content;
}

/** The state, where a command is about a cluster that must exist. */
export function expectState(directory: string): DevState {
  const state = readState(directory);
  if (state !== undefined) return state;
  throw new CommandError('NO_CLUSTER', `there is no development cluster in ${directory}`, {
    hint: 'start one with `jackdaw dev up`, or name its directory with --data-dir',
  });
}

/** With the first state that is written into a copied directory it becomes a cluster of its own. */
export function writeState(directory: string, state: DevState): void {
  mkdirSync(directory, { recursive: true });
  const replaced = readStateFile(directory);
  if (replaced !== undefined && !isHome(directory, homeOf(replaced))) {
    dropCopiedLocks(replaced.brokers.map((broker) => ({ ...broker, ...placesOf(directory, broker.id) })));
  }
  const file = stateFile(directory);
  const aside = `${file}.${process.pid}`;
  // The values of --set can be passwords.
  writeFileSync(aside, `${JSON.stringify({ ...state, home: thisHome(directory) }, null, 2)}\n`, { mode: 0o600 });
  insist(() => renameSync(aside, file));
}

/** Reads, changes one broker and writes. */
export function updateBroker(directory: string, id: number, change: Partial<DevBroker>): DevState {
  const state = expectState(directory);
  const brokers = state.brokers.map((broker) => (broker.id === id ? { ...broker, ...change } : broker));
  const next = { ...state, brokers };
  writeState(directory, next);
  return next;
}

/** Removes a broker from the cluster, with its data and log. It must have stopped. */
export function forgetBroker(directory: string, id: number): void {
  const state = expectState(directory);
  const { dataDir, logFile } = expectBroker(state, id);
  writeState(directory, { ...state, hasChanged: true, brokers: state.brokers.filter((broker) => broker.id !== id) });
  insist(() => removeTree(dataDir));
  insist(() => removeFile(logFile));
}

export function expectBroker(state: DevState, id: number): DevBroker {
  const broker = state.brokers.find((candidate) => candidate.id === id);
  if (broker !== undefined) return broker;
  throw new CommandError('NO_BROKER', `there is no broker ${id}`, {
    hint: `the brokers are ${state.brokers.map((one) => one.id).join(', ')}`,
  });
}

export function bootstrapOf(state: DevState): string {
  return state.brokers.map((broker) => `127.0.0.1:${broker.port}`).join(',');
}

function stateFile(directory: string): string {
  return join(directory, 'dev.json');
}

/** Undefined when it is no JSON. */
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

/** A pid of 0 or less would mean a group of processes. */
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
