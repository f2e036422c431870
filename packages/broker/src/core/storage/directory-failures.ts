/**
 * Handles a failed log directory (KIP-112, KIP-858). Its replicas go offline immediately, the controller is notified so that it
 * elects other leaders, and the remaining directories keep serving.
 *
 * The broker shuts down if no directory is left, if the directory held the metadata log, or if the controller cannot be
 * notified in time. In the last case, the rest of the cluster might still consider its replicas leaders.
 */
import type { Timers } from '@jackdaw/base';
import { StorageError, type LogDirectory, type LogManager } from '@jackdaw/log';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { cordonedPaths } from '../../runtime/config/cordoned-log-dirs.ts';
import type { Notices } from '../../runtime/logging/notices.ts';
import type { BrokerLifecycle, DirectoryStates } from '../quorum/broker-lifecycle.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';

export interface DirectoryFailuresOptions {
  readonly config: BrokerConfig;
  readonly timers: Timers;
  readonly log: Notices;
  readonly logManager: LogManager;
  readonly replicas: ReplicaManager;
  readonly lifecycle: BrokerLifecycle;
  /** Called when the node must shut down. */
  readonly onFatal: (error: Error) => void;
}

/** The delay before rechecking the directory's replicas. By then the heartbeat has normally removed them from their ISRs. */
const recheckDelayMs = 1_000;

export class DirectoryFailures {
  readonly #options: DirectoryFailuresOptions;

  constructor(options: DirectoryFailuresOptions) {
    this.#options = options;
  }

  /** Handles the failure. All of the directory's logs are already offline. */
  onFailure(directory: LogDirectory, cause: Error): void {
    const { config, log, logManager, replicas, lifecycle, onFatal, timers } = this.#options;
    if (isIndispensable(directory, { config, logManager })) {
      onFatal(new Error(`log directory ${directory.path} failed`, { cause }));
      return;
    }
    const fields = { directory: directory.path, replicas: directory.logs.size };
    const remedy = cause instanceof StorageError && cause.kind === 'noDescriptors' ? 'ulimit -n is raised' : 'it is repaired';
    log.error(
      cause,
      `a log directory failed: its replicas are offline until ${remedy} and the broker restarts; the other ` +
        'directories keep serving',
      fields,
    );
    replicas.onDirectoryFailed(directory, cause);
    lifecycle.onDirectoriesChanged();
    // Check the failed directory's replicas again later. The heartbeat reports only the directory, which misses any replica that
    // the controller believes to be in another one.
    timers.setTimer(recheckDelayMs, () => replicas.checkDirectoryOf(directory));
    const timeoutMs = config.view.number('log.dir.failure.timeout.ms');
    timers.setTimer(timeoutMs, () => {
      if (lifecycle.hasReported(directory.directoryId)) return;
      const message = `log directory ${directory.path} failed, and the controller could not be notified within ${timeoutMs} ms`;
      onFatal(new Error(message, { cause }));
    });
  }
}

/** Whether the broker cannot run without this directory: it was the last working one, or it holds the metadata log. */
export function isIndispensable(
  directory: Pick<LogDirectory, 'path'>,
  { config, logManager }: Pick<DirectoryFailuresOptions, 'config' | 'logManager'>,
): boolean {
  return logManager.directoryIds.length === 0 || directory.path === config.metadataLogDir;
}

/** Returns the offline and cordoned directories to report to the controller. */
export function directoryStates({ view, logDirs }: BrokerConfig, { directories }: LogManager): DirectoryStates {
  const cordoned = cordonedPaths(view, logDirs);
  return {
    offline: directories.filter(({ isOffline }) => isOffline).map(({ directoryId }) => directoryId),
    cordoned: directories.filter(({ path }) => cordoned.includes(path)).map(({ directoryId }) => directoryId),
  };
}
