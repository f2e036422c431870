/**
 * Restores one node of a new cluster into its empty data directories (docs/decisions/0025-backup.md). They end up as if the
 * cluster had been shut down cleanly at the restore point. The store is only read.
 */
import { pushAll } from '@jackdaw/base';
import { installNodeRsCrc32c } from '@jackdaw/codecs';
import { makeDirectoryDurable, type LogManager } from '@jackdaw/log';
import { encodeSnapshot } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../../runtime/config/broker-config.ts';
import type { Notices } from '../../../runtime/logging/notices.ts';
import { limitsOf } from '../../../runtime/platform/broker-limits.ts';
import type { Platform } from '../../../runtime/platform/platform.ts';
import { withStoredIdentity } from '../../../core/quorum/join-cluster.ts';
import { quorumDirectory } from '../../../core/quorum/missing-metadata.ts';
import { markRestored } from '../../../core/quorum/origin.ts';
import { RaftStore } from '../../../core/quorum/raft-store.ts';
import { TopicConfigs } from '../../../core/replica/topic-configs.ts';
import { openLogs } from '../../../core/storage/open-logs.ts';
import { abortOpenTransactions, LogRestorer } from './restore-log.ts';
import type { OpenPoint } from './find-point.ts';
import { compareMissingRecords, missingRecordsOf, type MissingRecords } from './missing-records.ts';
import { forEachPartition, readExtents } from './read-extents.ts';
import { beginRestore, expectRoom } from './restore-directories.ts';
import { dataDirectoriesOf, unmark } from './restore-marker.ts';
import { planRestore, type LocalReplica, type RestoreOptions, type RestorePlan } from './restore-plan.ts';
import { RestoredRetention } from './restored-retention.ts';

export interface NodeRestore {
  readonly plan: RestorePlan;
  readonly retention: RestoredRetention;
  /**
   * Resolves to the records that were skipped. Rejects with BackupError, StoreError or StorageError. `onProgress` gets the size
   * of each part that has been written.
   */
  run(onProgress?: (sizeBytes: number) => void): Promise<MissingRecords[]>;
}

const snapshotTerm = 1;
const termOriginMs = Date.UTC(2026, 0);
const ignore = (): void => undefined;
/**
 * Discards the messages from opening the log directories. They are empty, so only a disk failure could be reported, and
 * `restoreLogs` checks for that itself.
 */
const silent: Notices = { info: ignore, warn: ignore, warnRateLimited: ignore, error: ignore };

/** Changes nothing. Throws BackupError if the node cannot be restored like this. */
export function prepareRestore(given: BrokerConfig, platform: Platform, point: OpenPoint, options: RestoreOptions): NodeRestore {
  expectRoom(platform.fs, given, 0);
  const config = withStoredIdentity(given, platform.fs);
  const plan = planRestore(config, point, options);
  expectRoom(platform.fs, config, plan.sizeBytes);
  const configs = new TopicConfigs({
    view: config.view,
    image: () => plan.image,
    durability: 'page-cache',
    limits: limitsOf(config.view, platform),
  });
  const retention = new RestoredRetention(config, point, plan, platform.clock.wallMs());
  const run = async (onProgress: (sizeBytes: number) => void = ignore): Promise<MissingRecords[]> => {
    installNodeRsCrc32c();
    beginRestore(platform, config);
    const callbacks = { onDurable: ignore, onCorrupt: ignore, onSynced: ignore, onOffline: ignore };
    const logs = await openLogs({ ...config, clusterId: plan.clusterId }, { platform, log: silent, ...callbacks });
    let missing: MissingRecords[];
    try {
      expectHealthy(logs);
      missing = await restoreLogs({
        retention,
        configs,
        point,
        plan,
        logs,
        skipsDamaged: options.skipsDamaged === true,
        onProgress,
      });
      makeDirectoryDurable(platform.fs, quorumDirectory(config));
      markRestored(platform.fs, quorumDirectory(config), plan.sameOptions);
      if (plan.isVoter) await writeMetadata(config, platform, plan);
      await logs.checkpointHighWatermarks((log) => log.logEndOffset);
      await logs.shutdown({ brokerEpoch: plan.metadataIndex });
      expectHealthy(logs);
    } catch (error) {
      logs.abandon();
      throw error;
    }
    for (const directory of dataDirectoriesOf(config)) unmark(platform.fs, directory);
    return missing;
  };
  return { plan, retention, run };
}

interface LogsRestore {
  readonly retention: RestoredRetention;
  readonly configs: TopicConfigs;
  readonly point: OpenPoint;
  readonly plan: RestorePlan;
  readonly logs: LogManager;
  readonly skipsDamaged: boolean;
  readonly onProgress: (sizeBytes: number) => void;
}

async function restoreLogs(restore: LogsRestore): Promise<MissingRecords[]> {
  const { retention, configs, point, plan, logs, skipsDamaged, onProgress } = restore;
  const missing: MissingRecords[] = [];
  await forEachPartition(plan.replicas, async (replica, hasFailed) => {
    const { topicName, topicId, partition } = replica;
    const log = await logs.getOrCreate({ topicName, topicId, partition }, configs.logConfigOf(topicName));
    log.adoptArrivalMarks(replica.arrivalMarks);
    const restorer = new LogRestorer(log, point.header.timeMs);
    pushAll(missing, await restorePartition(restorer, point, replica, { retention, skipsDamaged, onProgress, hasFailed }));
    if (hasFailed()) return;
    // Leave a mirrored topic's transactions open. The mirror resumes at the same offset and gets their markers from its source.
    if (configs.of(topicName).mirrored === null) abortOpenTransactions(log, replica, point.header.timeMs);
    await log.flush();
  });
  for (const replica of plan.emptyReplicas) await logs.getOrCreate(replica, configs.logConfigOf(replica.topicName));
  return missing.sort(compareMissingRecords);
}

/** The snapshot names no voters. As in a new cluster, they come from the configuration. */
async function writeMetadata(
  config: BrokerConfig,
  platform: Platform,
  { image, metadataIndex: index }: RestorePlan,
): Promise<void> {
  // The term counts seconds, so that a later restore of the same point continues in higher terms than an earlier one. That lets
  // the nodes recognize a peer that still has the earlier restore's data (origin-check.ts).
  const term = Math.max(snapshotTerm, Math.floor((platform.clock.wallMs() - termOriginMs) / 1_000));
  const database = await platform.openDatabase(quorumDirectory(config));
  try {
    const store = await RaftStore.open(database, platform.random);
    await store.persist({
      snapshot: { metadata: { index, term: snapshotTerm, identities: new Map(), voters: null }, data: encodeSnapshot(image) },
      entries: [],
      hardState: { term, vote: null, commitIndex: index },
      mustSync: true,
    });
  } finally {
    await database.close();
  }
}

/** Throws if a log directory has failed. A running broker carries on without a failed disk, but a restore must not. */
function expectHealthy({ failed: [first] }: LogManager): void {
  if (first !== undefined) throw first.error;
}

interface PartitionRestore {
  readonly retention: RestoredRetention;
  readonly skipsDamaged: boolean;
  readonly onProgress: (sizeBytes: number) => void;
  /** If it returns true, the log is left incomplete. */
  readonly hasFailed: () => boolean;
}

/**
 * Downloads one partition into its log. With `skipsDamaged`, it continues past extents that are corrupt or missing, and resolves
 * to the records that were skipped. Rejects with BackupError, StoreError or StorageError.
 */
async function restorePartition(
  log: LogRestorer,
  point: OpenPoint,
  backup: LocalReplica,
  { retention, skipsDamaged, onProgress, hasFailed }: PartitionRestore,
): Promise<MissingRecords[]> {
  const missing: MissingRecords[] = [];
  for await (const read of readExtents(point.folder, backup.extents, { skipsDamaged })) {
    if (hasFailed()) return missing;
    const { extent, batches } = read;
    if (batches === null) missing.push(missingRecordsOf(point, backup, read, log.skip(extent)));
    else retention.onBatches(backup, batches);
    const endOffset = batches && log.append(batches);
    if (endOffset !== null) {
      const displaced = { extent: { ...extent, endOffset }, problem: 'abort markers have displaced records' };
      missing.push(missingRecordsOf(point, backup, displaced));
    }
    onProgress(extent.sizeBytes);
  }
  log.finish(backup);
  return missing;
}
