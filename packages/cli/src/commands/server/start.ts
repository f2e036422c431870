/**
 * `jackdaw server start`: one broker in this process, until SIGTERM or Ctrl-C.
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
import { tendHeap } from '../../heap/tend-heap.ts';
import { CrashLoop } from './crash-loop.ts';
import { loadServerConfig, serverOptions } from '../../server-config.ts';

/** From the end of the broker to that of the process, at most. */
const lingerMs = 1_000;
const stopFileIntervalMs = 100;
const idTaken = 'NODE_ID_TAKEN';

export const command: Command = defineCommand({
  build: (yargs) =>
    serverOptions(yargs).option(
      'stop-file',
      text('stop-file', 'Stop in order once this file is there: for Windows, where no signal asks a process for that'),
    ),
  run: async (args, context) => {
    const loaded = await loadServerConfig(args, context);
    await tendHeap();
    const crashLoop = new CrashLoop(loaded.config.logDirs[0] ?? loaded.config.metadataLogDir, () => performance.now());
    crashLoop.expectEnded();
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
      // Stopped while it waited for a quorum to join.
      if (context.signal.aborted && error === context.signal.reason) return null;
      throw explainStart(error, loaded.config);
    });
    if (broker === null) return exitCodes.done;
    void broker.whenReady.then(
      () => context.out.note(`broker ${broker.nodeId} serves on port ${broker.port}, admin on port ${broker.adminPort}`),
      () => undefined,
    );
    const end = AbortSignal.any([context.signal, fatal.signal, signalOfFile(args['stop-file'])]);
    if (!end.aborted) await once(end, 'abort');
    await broker.close();
    // Connections to peers that cannot be reached outlive the broker by minutes, and would keep the process.
    setTimeout(() => process.exit(), lingerMs).unref();
    if (fatal.signal.aborted) {
      const error = explainFatal(fatal.signal.reason, loaded.config);
      // Whoever starts it again until the other process has ended is right to do so.
      if (!(error instanceof CommandError) || error.code !== idTaken) crashLoop.onCrash(fatal.signal.reason);
      throw error;
    }
    crashLoop.onStopped();
    return exitCodes.done;
  },
});

/** Aborted once the file is there, which is removed then. */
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

/** A disk that failed under a running broker is no bug of it, and neither is another process with its id. */
function explainFatal(error: unknown, config: BrokerConfig): unknown {
  if (error instanceof Error && error.name === 'StorageError') return explainStart(error, config);
  if (error instanceof Error && error.name === 'NodeIdTakenError') {
    return new CommandError(idTaken, error.message, { hint: 'remedy' in error ? String(error.remedy) : '', cause: error });
  }
  if (!(error instanceof Error) || !(error.cause instanceof Error) || error.cause.name !== 'StorageError') return error;
  const hint = 'the disk must be writable and sound before this broker starts again';
  return new CommandError('STORAGE', `${error.message}: ${error.cause.message}`, { hint, cause: error });
}

/** A taken port, a foreign or unusable directory in words, with what to do; everything else as it is. */
function explainStart(error: unknown, config: BrokerConfig): unknown {
  if (!(error instanceof Error)) return error;
  const code = 'code' in error ? String(error.code) : '';
  if (code === 'EADDRINUSE') {
    const port = 'port' in error ? Number(error.port) : 0;
    const { what, key } = ownerOfPort(config, port);
    return new CommandError('PORT_IN_USE', `port ${port} (${what}) is taken`, {
      hint: `stop what uses it, or choose another port with ${key}`,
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
  const known = kind === 'corrupt' && basename(path) === 'raft' ? damagedQuorum : storageFailures.get(kind);
  return known === undefined ? error : new CommandError(known.code, message, { hint: known.hint, cause: error });
}

/** What this broker wants a port for, and the key that says which: it may stand in no file. */
function ownerOfPort({ admin, api, controllerListener, listeners }: BrokerConfig, port: number): { what: string; key: string } {
  const listener = listeners.find((candidate) => candidate.port === port);
  if (listener !== undefined) return { what: `listener ${listener.name}`, key: 'listeners' };
  if (controllerListener.port === port) {
    const { name } = controllerListener;
    return { what: `listener ${name}, for the other brokers`, key: `listeners, as ${name}://host:port` };
  }
  if (api?.port === port) return { what: 'schema registry', key: 'schema.registry.port' };
  return admin?.port === port ? { what: 'metrics and health checks', key: 'admin.port' } : { what: 'unknown', key: '--set' };
}

/** By the kinds of the log's StorageError. */
const storageFailures: ReadonlyMap<string, { code: string; hint: string }> = new Map([
  ['exists', { code: 'DIRECTORY_IN_USE', hint: 'stop the other process, or give this node a directory of its own in log.dirs' }],
  [
    'corrupt',
    { code: 'FOREIGN_DIRECTORY', hint: "correct node.id, cluster.id or log.dirs; an empty directory begins a new node's data" },
  ],
  ['noSpace', { code: 'NO_SPACE', hint: 'free some space on that disk, or choose another with log.dirs' }],
  [
    'held',
    { code: 'STORAGE', hint: 'close what has the file open, or let this user write there; log.dirs chooses another place' },
  ],
  ['io', { code: 'STORAGE', hint: 'the disk must be writable and sound; log.dirs chooses another' }],
  ['notFound', { code: 'STORAGE', hint: 'the disk must be writable and sound; log.dirs chooses another' }],
]);

/** Its directory is called that; what is in it, other voters have as well. */
const damagedQuorum = {
  code: 'DAMAGED',
  hint: 'if a majority of the other voters is sound, remove this directory: the node gets from them what was in it',
};

function kindOfSystemError(code: string): string {
  if (code === 'ENOSPC' || code === 'EDQUOT') return 'noSpace';
  return ['EROFS', 'EIO', 'ENOTDIR', 'EEXIST', 'ELOOP', 'ENAMETOOLONG', 'EPERM'].includes(code) ? 'io' : '';
}
