/**
 * Configures, starts and stops one development broker as a child process.
 *
 * The child runs in its own process group, so that Ctrl-C reaches only the CLI, which then shuts the brokers down gracefully.
 * It writes to a log file so that it can outlive the CLI (`--detach`).
 */
import { spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { dataDirectoryMode } from '@jackdaw/base';
import type { Invocation } from '../invocation.ts';
import { CommandError } from '../failure.ts';
import { defaultPort, recordDefaultPortOwner } from './default-port.ts';
import { diskDelayFile, resetDiskDelay } from './disk-delay.ts';
import { identityOf, isWindows, signalProcess, stateOf, type ProcessIdentity } from './process-identity.ts';
import { securityFile, withOwnLogin } from './security.ts';
import type { DevBroker, DevState } from './state-format.ts';
import { createRunFile, stopFileOf, type RunFile } from './windows-process.ts';

/** How long a broker may take to stop before it is killed: `jackdaw.handover.timeout.ms`, and time to close its logs. */
const stopTimeoutMs = 30_000;
const checkIntervalMs = 25;

/** Returns the quorum size for a number of brokers: 1, 3 or 5. Any further brokers are observers. */
export function voterCount(brokers: number): number {
  if (brokers >= 5) return 5;
  return brokers >= 3 ? 3 : 1;
}

/** Limits glibc to one malloc arena, which saves 6 MB per broker with no loss of speed. */
const leanAllocation = { MALLOC_ARENA_MAX: '1' };

/** Returns a broker's `key=value` settings: the cluster's own, followed by the user's overrides. */
export function brokerSettings(state: DevState, broker: DevBroker, { host, call }: Omit<SpawnOptions, 'env'>): string[] {
  const name = state.isSecure === true ? 'SASL_SSL' : 'PLAINTEXT';
  return [
    `node.id=${broker.id}`,
    `cluster.id=${state.clusterId}`,
    `listeners=${name}://${host}:${broker.port},CONTROLLER://127.0.0.1:${broker.grpcPort}`,
    `advertised.listeners=${name}://127.0.0.1:${broker.port}`,
    'controller.listener.names=CONTROLLER',
    ...quorumSettings(state, broker),
    `admin.port=${broker.adminPort}`,
    ...registrySettings(state, broker),
    `log.dirs=${broker.dataDir}`,
    'group.initial.rebalance.delay.ms=0',
    `jackdaw.console.command=${call.program}`,
    `jackdaw.console.dev.options=${call.dataDirOption.trim()}`,
    // A dev cluster runs on one machine by design, unless the user simulates several.
    ...(state.sets.some((set) => set.startsWith('jackdaw.machine=')) ? [] : ['jackdaw.health.accepted.risks=machine']),
    ...state.sets
      .map((set) => set.replaceAll('{id}', String(broker.id)))
      .map((set) => (state.isSecure === true ? withOwnLogin(set) : set)),
  ];
}

/** Returns the schema registry port setting, unless the user overrides it with `--set`. */
function registrySettings({ sets }: DevState, { registryPort }: DevBroker): string[] {
  const isSet = sets.some((set) => set.startsWith('schema.registry.port='));
  return registryPort === undefined || isSet ? [] : [`schema.registry.port=${registryPort}`];
}

function quorumSettings({ brokers, hasChanged }: DevState, broker: DevBroker): string[] {
  if (hasChanged === true) {
    // Every broker gets the controller role, so that any of them can replace a departing voter.
    const addresses = brokers.map(({ grpcPort }) => `127.0.0.1:${grpcPort}`).join(',');
    return ['process.roles=broker,controller', `controller.quorum.bootstrap.servers=${addresses}`];
  }
  const voters = brokers.slice(0, voterCount(brokers.length));
  return [
    `process.roles=${voters.some(({ id }) => id === broker.id) ? 'broker,controller' : 'broker'}`,
    `controller.quorum.voters=${voters.map(({ id, grpcPort }) => `${id}@127.0.0.1:${grpcPort}`).join(',')}`,
  ];
}

export interface SpawnOptions {
  /** The host that the client listener binds to. */
  readonly host: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The program name and options that the console uses in the CLI commands that it suggests. */
  readonly call: Pick<Invocation, 'program' | 'dataDirOption'>;
}

/** Spawns the broker and returns its process identity without waiting for it to serve clients. */
export function spawnBroker(state: DevState, broker: DevBroker, surroundings: SpawnOptions): ProcessIdentity {
  mkdirSync(broker.dataDir, { recursive: true, mode: dataDirectoryMode });
  if (broker.port === defaultPort) recordDefaultPortOwner(dirname(broker.dataDir), surroundings.env);
  resetDiskDelay(broker);
  const diskDelay = ['--dev-disk-delay', diskDelayFile(broker)];
  const bin = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));
  const sets = brokerSettings(state, broker, surroundings).flatMap((setting) => ['--set', setting]);
  const secrets = state.isSecure === true ? ['-c', securityFile(dirname(broker.dataDir), 'broker.properties')] : [];
  const log = openSync(broker.logFile, 'a');
  const run = isWindows ? createRunFile(broker.dataDir) : null;
  try {
    const stopFile = run === null ? [] : ['--stop-file', stopFileOf(run.path)];
    const child = spawn(process.execPath, [bin, 'server', 'start', ...stopFile, ...secrets, ...sets, ...diskDelay], {
      detached: true,
      stdio: ['ignore', log, log, ...(run === null ? [] : [run.descriptor])],
      env: { ...leanAllocation, ...surroundings.env },
      windowsHide: true,
    });
    child.on('error', () => undefined);
    child.unref();
    const identity = child.pid === undefined ? undefined : identify(child.pid, run);
    if (identity === undefined)
      throw new CommandError('CANNOT_START', `broker ${broker.id} could not be started`, { hint: `see ${broker.logFile}` });
    return identity;
  } finally {
    closeSync(log);
    run?.release();
  }
}

function identify(pid: number, run: RunFile | null): ProcessIdentity | undefined {
  return run === null ? identityOf(pid) : { pid, startedAt: run.path };
}

/**
 * Stops the broker with SIGTERM, then SIGKILL after a timeout. Also sends SIGCONT, because a suspended process cannot handle
 * SIGTERM.
 */
export async function stopBroker(broker: DevBroker): Promise<'stopped' | 'killed'> {
  resetDiskDelay(broker);
  signalProcess(broker.process, 'SIGTERM');
  signalProcess(broker.process, 'SIGCONT');
  if (await isGone(broker.process, stopTimeoutMs)) return 'stopped';
  signalProcess(broker.process, 'SIGKILL');
  await isGone(broker.process, stopTimeoutMs);
  return 'killed';
}

export async function killBroker(broker: DevBroker): Promise<void> {
  signalProcess(broker.process, 'SIGKILL');
  if (!(await isGone(broker.process, stopTimeoutMs)))
    throw new CommandError('TIMEOUT', `broker ${broker.id} is still running after SIGKILL`);
}

async function isGone(identity: ProcessIdentity | null, timeoutMs: number): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  while (stateOf(identity) !== 'stopped') {
    if (performance.now() > deadlineMs) return false;
    await sleep(checkIntervalMs);
  }
  return true;
}

/** Returns the last lines of the broker's log, for an error message. */
export function logTail(broker: DevBroker, lines = 8): string[] {
  try {
    return readFileSync(broker.logFile, 'utf8').trimEnd().split('\n').slice(-lines);
  } catch {
    return [];
  }
}
