/**
 * `jackdaw server start`: runs one broker in this process until SIGTERM or Ctrl-C.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { removeFile } from '@jackdaw/log/system-files';
import { fromBroker } from '../../broker-package.ts';
import { defineCommand, type Command } from '../../command.ts';
import { CommandError, exitCodes } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { tuneHeap } from '../../heap/tune-heap.ts';
import { CrashLoop } from './crash-loop.ts';
import { loadServerConfig, serverOptions } from '../../server-config.ts';

/** The maximum time that the process stays alive after the broker has closed. */
const lingerMs = 1_000;
const stopFileIntervalMs = 100;
const idTaken = 'NODE_ID_TAKEN';

export const command: Command = defineCommand({
  build: (yargs) =>
    serverOptions(yargs).option(
      'stop-file',
      text('stop-file', 'Shut down cleanly when this file appears; for Windows, which has no SIGTERM'),
    ),
  run: async (args, context) => {
    const loaded = await loadServerConfig(args, context);
    await tuneHeap();
    const crashLoop = new CrashLoop(loaded.config.logDirs[0] ?? loaded.config.metadataLogDir, () => performance.now());
    crashLoop.expectBelowLimit();
    crashLoop.resetWhenStable();
    process.on('uncaughtExceptionMonitor', (error) => crashLoop.onCrash(error));
    const startBroker = await fromBroker('startBroker');
    const fatal = new AbortController();
    const options = {
      includeProcessMetrics: true,
      warnings: loaded.warnings,
      onFatal: (error: Error): void => fatal.abort(error),
      signal: context.signal,
    };
    const broker = await startBroker(loaded.config, options).catch((error: unknown) => {
      // The broker was stopped while waiting to join a quorum.
      if (context.signal.aborted && error === context.signal.reason) return null;
      throw explainStart(error, loaded.config);
    });
    if (broker === null) return exitCodes.done;
    void broker.whenReady.then(
      () =>
        context.out.note(
          `broker ${broker.nodeId} is serving on port ${broker.port}, with the admin server on port ${broker.adminPort}`,
        ),
      () => undefined,
    );
    const end = AbortSignal.any([context.signal, fatal.signal, signalOfFile(args['stop-file'])]);
    if (!end.aborted) await once(end, 'abort');
    await broker.close();
    // Connection attempts to unreachable peers can outlive the broker by minutes and would keep the process alive.
    setTimeout(() => process.exit(), lingerMs).unref();
    if (fatal.signal.aborted) {
      const error = explainFatal(fatal.signal.reason, loaded.config);
      // A node id conflict is not counted as a crash, because restarting until the other process exits is the right response.
      if (!(error instanceof CommandError) || error.code !== idTaken) crashLoop.onCrash(fatal.signal.reason);
      throw error;
    }
    crashLoop.reset();
    return exitCodes.done;
  },
});

/** Returns a signal that aborts when the stop file appears. The file is then deleted. */
function signalOfFile(path: string | undefined): AbortSignal {
  const stop = new AbortController();
  if (path === undefined) return stop.signal;
  const timer = setInterval(() => {
    if (!existsSync(path)) return;
    clearInterval(timer);
    removeFile(path);
    stop.abort();
  }, stopFileIntervalMs).unref();
  return stop.signal;
}

/** Converts disk failures and node id conflicts into a CommandError, so that they are not reported as bugs. */
function explainFatal(error: unknown, config: BrokerConfig): unknown {
  if (error instanceof Error && error.name === 'StorageError') return explainStart(error, config);
  if (error instanceof Error && error.name === 'NodeIdTakenError') {
    return new CommandError(idTaken, error.message, { hint: 'remedy' in error ? String(error.remedy) : '', cause: error });
  }
  if (!(error instanceof Error) || !(error.cause instanceof Error) || error.cause.name !== 'StorageError') return error;
  const isOutOfDescriptors = 'kind' in error.cause && error.cause.kind === 'noDescriptors';
  const hint = isOutOfDescriptors
    ? descriptorsHint
    : 'make sure that the disk is healthy and writable before you restart the broker';
  return new CommandError('STORAGE', `${error.message}: ${error.cause.message}`, { hint, cause: error });
}

/** Converts common startup failures, such as a port in use or an unusable directory, into a CommandError with a hint. */
function explainStart(error: unknown, config: BrokerConfig): unknown {
  if (!(error instanceof Error)) return error;
  const code = 'code' in error ? String(error.code) : '';
  if (code === 'EADDRINUSE') {
    const port = 'port' in error ? Number(error.port) : 0;
    const { what, key } = ownerOfPort(config, port);
    return new CommandError('PORT_IN_USE', `port ${port} (${what}) is already in use`, {
      hint: `stop the process that is using it, or choose another port with ${key}`,
      cause: error,
    });
  }
  const path = 'path' in error ? String(error.path) : '';
  const message = error.message.includes(path) ? error.message : `${error.message}: ${path}`;
  if (code === 'EACCES') {
    const hint = 'check the owner of the data directory, or use a port above 1023';
    return new CommandError('NO_PERMISSION', message, { hint, cause: error });
  }
  const kind = error.name === 'StorageError' && 'kind' in error ? String(error.kind) : kindOfSystemError(code);
  const isDamagedIdentity = error.cause instanceof SyntaxError && basename(path) === 'meta.properties';
  const isOnlyVoter = config.roles.controller && config.voters.length <= 1 && config.bootstrapServers.length === 0;
  const ofQuorum = isOnlyVoter ? damagedOnlyVoter : damagedQuorum;
  const damaged = isDamagedIdentity ? damagedIdentity : basename(path) === 'raft' ? ofQuorum : undefined;
  const known = (kind === 'corrupt' ? damaged : undefined) ?? storageFailures.get(kind);
  return known === undefined ? error : new CommandError(known.code, message, { hint: known.hint, cause: error });
}

/** Returns the purpose of a port and the config key that sets it. The key helps because the port may be a default. */
function ownerOfPort({ admin, api, controllerListener, listeners }: BrokerConfig, port: number): { what: string; key: string } {
  const listener = listeners.find((candidate) => candidate.port === port);
  if (listener !== undefined) return { what: `listener ${listener.name}`, key: 'listeners' };
  if (controllerListener.port === port) {
    const { name } = controllerListener;
    return { what: `inter-broker listener ${name}`, key: `listeners, as ${name}://host:port` };
  }
  if (api?.port === port) return { what: 'schema registry', key: 'schema.registry.port' };
  return admin?.port === port ? { what: 'metrics and health checks', key: 'admin.port' } : { what: 'unknown', key: '--set' };
}

const descriptorsHint = 'raise the limit on open files (ulimit -n, or LimitNOFILE for systemd); the disk is not at fault';

/** The error code and hint for each kind of StorageError. */
const storageFailures: ReadonlyMap<string, { code: string; hint: string }> = new Map([
  ['exists', { code: 'DIRECTORY_IN_USE', hint: 'stop the other process, or give this node its own directory in log.dirs' }],
  [
    'corrupt',
    { code: 'FOREIGN_DIRECTORY', hint: 'correct node.id, cluster.id or log.dirs, or use an empty directory for a new node' },
  ],
  ['noSpace', { code: 'NO_SPACE', hint: 'free some space on that disk, or choose another with log.dirs' }],
  [
    'held',
    { code: 'STORAGE', hint: 'close the program that has the file open, grant this user write access, or change log.dirs' },
  ],
  ['noDescriptors', { code: 'STORAGE', hint: descriptorsHint }],
  ['io', { code: 'STORAGE', hint: 'make sure that the disk is healthy and writable, or change log.dirs' }],
  ['notFound', { code: 'STORAGE', hint: 'make sure that the disk is healthy and writable, or change log.dirs' }],
]);

/** An unreadable `meta.properties` keeps the error code of earlier releases, but has its own remedy. */
const damagedIdentity = {
  code: 'FOREIGN_DIRECTORY',
  hint: "if this directory is this node's, delete only that file and start again: the file is recreated and the data is kept",
};

/** The error code and hint for a corrupt `raft` directory, whose contents can be recovered from the other voters. */
const damagedQuorum = {
  code: 'DAMAGED',
  hint: 'if a majority of the voters is healthy, remove this directory; the node will restore it from them',
};

/** No other node can restore the `raft` directory of a single voter, and without it every topic is forgotten. */
const damagedOnlyVoter = {
  code: 'DAMAGED',
  hint:
    'no other voter is configured, so keep this directory. Apply the repair that the error describes, if any; otherwise ' +
    'restore all data directories from one backup, and remove raft/sync-mark',
};

function kindOfSystemError(code: string): string {
  if (code === 'ENOSPC' || code === 'EDQUOT') return 'noSpace';
  if (code === 'EMFILE' || code === 'ENFILE') return 'noDescriptors';
  return ['EROFS', 'EIO', 'ENOTDIR', 'EEXIST', 'ELOOP', 'ENAMETOOLONG', 'EPERM'].includes(code) ? 'io' : '';
}
