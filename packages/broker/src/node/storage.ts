/**
 * Opens a node's persistent state: the partition logs, the quorum's database and its last registration, in that order.
 */
import { isLockedByRunningProcess, StorageError, type LogDirectory, type LogManager } from '@jackdaw/log';
import { markSuperseded, SupersededError } from '../core/quorum/generation.ts';
import { forgetLastRegistration } from '../core/quorum/last-registration.ts';
import {
  checkQuorumDirectory,
  expectNoMissedRestore,
  expectNotSuperseded,
  hasRejoined,
  quorumDirectory,
} from '../core/quorum/missing-metadata.ts';
import { expectNoSecondCluster } from '../core/quorum/second-cluster.ts';
import { expectNoUnfinishedRestore } from '../features/backup/restore/restore-marker.ts';
import { isIndispensable } from '../core/storage/directory-failures.ts';
import { removeImpossibleEpochs } from '../core/storage/impossible-epochs.ts';
import { openLogs } from '../core/storage/open-logs.ts';
import { releaseReserveForStartup } from '../runtime/database/disk-reserve.ts';
import { expectBrokerLoginIfNeeded } from './broker-login-guard.ts';
import type { NodeEnvironment } from './environment.ts';
import { NodeCore } from './node-core.ts';
import { LocalRegistration } from './local-registration.ts';
import { guardOrigin } from './restore-guard.ts';
import { expectNoIncompatibleNodes, markWhenMinLevelReached } from './upgrade-guard.ts';

export interface NodeStorage {
  readonly logManager: LogManager;
  readonly registration: LocalRegistration;
  readonly core: NodeCore;
  /** Directories that have failed since the logs were opened. */
  readonly failures: ReadonlyMap<LogDirectory, Error>;
}

/** Opens the storage. If any part fails, it closes the rest and rejects. */
export async function openStorage(environment: NodeEnvironment): Promise<NodeStorage> {
  const { config, platform, log, events } = environment;
  expectNoUnfinishedRestore(platform.fs, config);
  checkQuorumDirectory(platform.fs, config);
  expectNoMissedRestore(platform.fs, config);
  expectNotSuperseded(platform.fs, config);
  expectNoSecondCluster(platform.fs, config);
  makeRoomToStart(environment);
  await expectNoIncompatibleNodes(environment);
  await expectBrokerLoginIfNeeded(environment);
  const logManager = await openLogs(config, {
    platform,
    log,
    volumes: environment.volumes,
    damage: environment.damage,
    producerMemory: environment.producerMemory,
    limits: environment.limits,
    stalledMs: (directory) => environment.disks.stalledMs(directory),
    onDurable: (partitionLog) => void events.emit('durable', partitionLog),
    onCorrupt: (partitionLog) => void events.emit('corrupt', partitionLog),
    onSynced: (durationMs) => void events.emit('synced', durationMs),
    onOffline: (directory, error) => void events.emit('directoryFailed', directory, error),
  });
  const failures = new Map<LogDirectory, Error>();
  let opening: Promise<NodeCore> | null = null;
  try {
    // Opening the quorum's database may hang on a failed disk, so race it against a directory failure.
    const hasFailed = new Promise<never>((_resolve, reject) => {
      events.on('directoryFailed', (directory, cause) => {
        failures.set(directory, cause);
        if (isIndispensable(directory, { config, logManager })) {
          reject(new Error(`log directory ${directory.path} failed`, { cause }));
        }
      });
    });
    opening = openCore(environment, logManager);
    const core = await Promise.race([opening, hasFailed]);
    attachFence(environment, core, logManager);
    markWhenMinLevelReached(environment, core.metadata);
    const onDamage = (): void => forgetLastRegistration(platform.fs, config.logDirs);
    await removeImpossibleEpochs(logManager, { metadata: core.quorum.storage, onDamage });
    // This comes last, so that a saved registration proves that the database has existed (quorum/missing-metadata.ts).
    const registration = new LocalRegistration(environment, logManager);
    return { logManager, registration, core, failures };
  } catch (error) {
    logManager.abandon();
    void opening?.then((late) => late.close()).catch(() => undefined);
    throw error;
  } finally {
    events.removeAllListeners('directoryFailed');
  }
}

/** Gives up the quorum's reserve if the disk has no room even for the lock file (B10). */
function makeRoomToStart({ config, platform: { fs, processes }, log }: NodeEnvironment): void {
  try {
    // The reserve of a running node is not this process's to use.
    if (isLockedByRunningProcess(fs, config.metadataLogDir, processes)) return;
    if (!releaseReserveForStartup(fs, quorumDirectory(config))) return;
    log.warn(
      { directory: config.metadataLogDir },
      'the disk is full: using the space reserved for metadata to start. Free some space',
    );
  } catch (error) {
    // A failed disk is reported when it is opened.
    if (!(error instanceof StorageError)) throw error;
  }
}

function attachFence(environment: NodeEnvironment, core: NodeCore, logs: LogManager): void {
  const { fence, config, platform, log, events } = environment;
  let isStopping = false;
  fence.attach({
    clusterId: logs.clusterId,
    origin: guardOrigin(environment, core, logs),
    hasRejoined: hasRejoined(platform.fs, config),
    lastIndex: () => core.quorum.storage.lastIndex(),
    onRejected: () => log.warnRateLimited({}, 'rejected a connection from a node of another quorum generation'),
    onSuperseded: () => {
      if (isStopping) return;
      isStopping = true;
      try {
        markSuperseded(platform.fs, quorumDirectory(config));
      } catch (error) {
        log.error(error, 'failed to record that the quorum has been recovered; do not restart this node before it has rejoined');
      }
      events.emit('fatal', new SupersededError());
    },
  });
}

function openCore(
  { config, settled, platform, incarnationId, log, events }: NodeEnvironment,
  logs: LogManager,
): Promise<NodeCore> {
  return NodeCore.open({
    config,
    platform,
    incarnationId,
    log,
    clusterId: logs.clusterId,
    quorumView: settled.view,
    logDirectoryIds: logs.directoryIds,
    hasLogs: [...logs.logs()].length > 0,
    ignoresCase: logs.ignoresCase,
    seed: Math.floor(platform.random.float() * 2 ** 32),
    onSoftState: (state) => void events.emit('softState', state),
    onCommitted: (durationMs) => void events.emit('committed', durationMs),
    onPartitionFailover: (durationMs) => void events.emit('partitionFailover', durationMs),
    onControllerFailover: (durationMs) => void events.emit('controllerFailover', durationMs),
    onDamagedFile: (damage) => logs.reportDamagedFile(damage),
    onQuorumGone: () => void events.emit('quorumGone'),
    onIdTaken: (address) => void events.emit('idTaken', address),
    onFatal: (error) => void events.emit('fatal', error),
  });
}
