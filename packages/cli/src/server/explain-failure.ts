/**
 * Turns the errors with which a broker fails to start, or stops itself, into messages with a remedy.
 */
import { basename } from 'node:path';
import type { BrokerConfig } from '@jackdaw/broker';
import { CommandError, exitCodes } from '../failure.ts';

const idTaken = 'NODE_ID_TAKEN';
const earlierRelease = 'EARLIER_RELEASE';
/** The errors that another running process causes. */
export const conflictCodes: ReadonlySet<string> = new Set([idTaken, earlierRelease]);

/** Converts disk failures and node id conflicts into a CommandError, so that they are not reported as bugs. */
export function explainFatal(error: unknown, config: BrokerConfig): unknown {
  const explained = [
    'StorageError',
    'SupersededError',
    'NotRestoredError',
    'OlderNodesError',
    'DroppedSettingsError',
    'ForeignQuorumError',
  ];
  if (error instanceof Error && explained.includes(error.name)) return explainStart(error, config);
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

export function explainHungDisks(directories: readonly string[], { view }: BrokerConfig): CommandError {
  const key = 'jackdaw.shutdown.disk.timeout.ms';
  const paths = directories.join(' and ');
  const message = `the disk of ${paths} made no progress for ${view.number(key)} ms, so the shutdown was unclean`;
  return new CommandError('DISK_HUNG', message, {
    hint: `check the disk before you restart the broker, which will recover its data. If the disk is only slow, raise ${key}`,
  });
}

/** Explains an error that occurred while the broker was stopping, such as a failed fsync of its logs. */
export function explainUncleanStop(error: Error, config: BrokerConfig): CommandError {
  const explained = explainFatal(error, config);
  const reason = explained instanceof CommandError ? explained.message : error.message;
  return new CommandError('UNCLEAN_STOP', `the shutdown was unclean: ${reason}`, {
    hint:
      'the latest records may not be on the disk, so do not reboot the machine or copy the data yet. ' +
      'Fix the cause and start the broker, which will recover its data',
    cause: error,
  });
}

/** Converts common startup failures, such as a port in use or an unusable directory, into a CommandError with a hint. */
export function explainStart(error: unknown, config: BrokerConfig): unknown {
  if (!(error instanceof Error) || error instanceof CommandError) return error;
  if (error.name === 'MissingMetadataError' && 'remedy' in error)
    return new CommandError('METADATA_MISSING', error.message, { hint: String(error.remedy), cause: error });
  if (error.name === 'ForeignQuorumError' && 'remedy' in error)
    return new CommandError('OTHER_CLUSTER', error.message, { hint: String(error.remedy), cause: error });
  if (error.name === 'SupersededError' && 'remedy' in error)
    return new CommandError('QUORUM_RECOVERED', error.message, { hint: String(error.remedy), cause: error });
  if (error.name === 'NotRestoredError' && 'remedy' in error)
    return new CommandError('NOT_RESTORED', error.message, { hint: String(error.remedy), cause: error });
  if (error.name === 'OlderNodesError' && 'remedy' in error)
    return new CommandError(earlierRelease, error.message, { hint: String(error.remedy), cause: error });
  if (['OpenControllerListenerError', 'DroppedSettingsError'].includes(error.name) && 'remedy' in error)
    return new CommandError('CONFIG', error.message, { exitCode: exitCodes.usage, hint: String(error.remedy), cause: error });
  if (error.name === 'BackupError' && 'code' in error && 'remedy' in error)
    return new CommandError(String(error.code), error.message, { hint: String(error.remedy), cause: error });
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
  if (known === undefined) return error;
  const isDenied = error.message.startsWith('EACCES') && process.getuid !== undefined;
  const hint = isDenied ? `give user ${process.getuid?.()} write access to the directory, for example with chown` : known.hint;
  return new CommandError(known.code, message, { hint, cause: error });
}

/** Returns the purpose of a port and the config key that sets it. The key helps because the port may be a default. */
function ownerOfPort(
  { admin, api, consolePort, controllerListener, listeners }: BrokerConfig,
  port: number,
): { what: string; key: string } {
  const listener = listeners.find((candidate) => candidate.port === port);
  if (listener !== undefined) return { what: `listener ${listener.name}`, key: 'listeners' };
  if (controllerListener.port === port) {
    const { name } = controllerListener;
    return { what: `inter-broker listener ${name}`, key: `listeners, as ${name}://host:port` };
  }
  if (consolePort === port) return { what: 'console', key: 'jackdaw.console.port' };
  if (api?.port === port) return { what: 'schema registry', key: 'schema.registry.port' };
  return admin?.port === port ? { what: 'metrics and health checks', key: 'admin.port' } : { what: 'unknown', key: '--set' };
}

const descriptorsHint = 'raise the limit on open files (ulimit -n, or LimitNOFILE for systemd); the disk is not at fault';

/** The error code and hint for each kind of StorageError. */
const storageFailures: ReadonlyMap<string, { code: string; hint: string }> = new Map([
  ['exists', { code: 'DIRECTORY_IN_USE', hint: 'stop the other process, or give this node its own directory in log.dirs' }],
  [
    'corrupt',
    {
      code: 'FOREIGN_DIRECTORY',
      hint:
        'correct node.id, cluster.id or log.dirs, or use an empty directory for a new node. ' +
        "If all three are right and the directory is this node's, meta.properties is corrupt: delete only that file",
    },
  ],
  [
    'noSpace',
    {
      code: 'NO_SPACE',
      hint: "free some space on that disk without deleting partitions' files, or move the data and change log.dirs",
    },
  ],
  [
    'held',
    { code: 'STORAGE', hint: 'close the program that has the file open, grant this user write access, or change log.dirs' },
  ],
  ['noDescriptors', { code: 'STORAGE', hint: descriptorsHint }],
  ['io', { code: 'STORAGE', hint: 'check the disk and mount the volume again, or move the data and change log.dirs' }],
  [
    'notFound',
    { code: 'STORAGE', hint: 'make sure that the disk is healthy and writable, or move the data and change log.dirs' },
  ],
]);

/** The error code and hint for an unreadable `meta.properties`. The code is the one that earlier releases report for it. */
const damagedIdentity = {
  code: 'FOREIGN_DIRECTORY',
  hint: "if this directory is this node's, delete only that file and start again: the file is recreated and the data is kept",
};

/** The error code and hint for a corrupt `raft` directory, whose contents can be recovered from the other voters. */
const damagedQuorum = {
  code: 'DAMAGED',
  hint:
    'if the other voters are a healthy majority, remove the whole raft directory; the node will restore it from them. ' +
    'Otherwise keep it, and see "Recover a lost quorum" in the manual',
};

/**
 * The error code and hint for a corrupt `raft` directory on the only voter. No other node can restore it, and removing it would
 * lose every topic.
 */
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
