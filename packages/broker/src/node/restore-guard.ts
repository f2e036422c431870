/** Connects the check of origins (quorum/origin-check.ts) to a node's storage, its log and its shutdown. */
import type { LogManager } from '@jackdaw/log';
import { brokersAwaitingRestore } from '@jackdaw/metadata';
import { quorumDirectory } from '../core/quorum/missing-metadata.ts';
import { OriginCheck } from '../core/quorum/origin-check.ts';
import { markNotRestored, NotRestoredError, readRestoreOptions } from '../core/quorum/origin.ts';
import { committedStoredImage } from '../core/quorum/stored-image.ts';
import type { NodeEnvironment } from './environment.ts';
import type { NodeCore } from './node-core.ts';

/** Throws StorageError. */
export function guardOrigin({ config, platform, log, events }: NodeEnvironment, core: NodeCore, logs: LogManager): OriginCheck {
  const { clusterId } = logs;
  const directory = quorumDirectory(config);
  // Peers can connect before the quorum has replayed the entries after its snapshot, which may show that brokers have started.
  const stored = brokersAwaitingRestore(core.metadata.image).length > 0 ? committedStoredImage(core.quorum.storage) : null;
  const check = new OriginCheck({
    nodeId: config.nodeId,
    clusterId,
    clock: platform.clock,
    hasLogs: [...logs.logs()].length > 0,
    restoreOptions: readRestoreOptions(platform.fs, directory),
    log: () => core.quorum.status,
    image: () => (stored !== null && stored.appliedIndex > core.metadata.image.appliedIndex ? stored : core.metadata.image),
    onNotRestored: (restoreOptions) => {
      try {
        markNotRestored(platform.fs, directory, restoreOptions);
      } catch (error) {
        log.error(error, 'failed to record that this node was not restored; do not restart it before it has been');
      }
      // Defer the shutdown, because the caller is in the middle of a Raft step or a handshake.
      platform.scheduler.defer(() => events.emit('fatal', new NotRestoredError(config, restoreOptions)));
    },
    onOtherRestore: (otherClusterId, restoreOptions) =>
      log.warnRateLimited(
        { otherClusterId, restoreOptions },
        `a node that was restored as cluster ${otherClusterId} connects to this one, which is in cluster ${clusterId}. If they ` +
          'should be one cluster, every node must be restored with the same --backup, --point and --broker-ids ' +
          '(docs/operate/backup.md)',
      ),
  });
  core.transport.maySend = () => check.maySend();
  let loggedFolder: string | null = null;
  core.metadata.subscribe((_delta, image) => {
    if (image.tierFolder === loggedFolder) return;
    loggedFolder = image.tierFolder;
    log.info({ tierFolder: loggedFolder }, `this cluster was restored: its tier is in the store's folder ${loggedFolder}/`);
  });
  return check;
}
