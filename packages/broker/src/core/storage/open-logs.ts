/**
 * Opens a broker's log directories, and reports any problems in user-facing messages.
 */
import { relative, sep } from 'node:path';
import { nodeCodecs } from '@jackdaw/codecs';
import {
  defaultOpenSegmentsLimits,
  LogManager,
  makeDirectoryDurable,
  parsePartitionDirectory,
  type ProducerMemory,
  readMetaProperties,
  StorageError,
  type Fs,
  type LogDirectory,
  type PartitionLog,
  type TailCacheOptions,
  type VolumeGuard,
} from '@jackdaw/log';
import { buggify, rethrowIfAssertion, scaledToMemory, type Limits } from '@jackdaw/base';
import { effectiveTopicConfig } from '@jackdaw/metadata';
import { uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { cordonedPaths } from '../../runtime/config/cordoned-log-dirs.ts';
import { clusterIdOfConfig } from '../quorum/voters.ts';
import { offsetsTopic } from '../groups/group-service.ts';
import { logConfigOf } from '../replica/topic-configs.ts';
import { activeSegmentLimits, idleSegmentLimit } from '../../runtime/platform/descriptors.ts';
import { memoryLimitOf, type Platform } from '../../runtime/platform/platform.ts';
import type { Notices } from '../../runtime/logging/notices.ts';
import { forgetLastRegistration, wasRegisteredHere } from '../quorum/last-registration.ts';
import type { PartitionName } from '../replica/replica-events.ts';
import type { RecentDamage } from './recent-damage.ts';

export interface OpenLogsOptions {
  readonly platform: Platform;
  readonly log: Notices;
  /** Receives the damage for the health report. A restore has none. */
  readonly damage?: RecentDamage;
  /** The pool that counts the state of producers. A restore has none. */
  readonly producerMemory?: ProducerMemory;
  /** The limits whose memory the tail cache counts against. A restore has none. */
  readonly limits?: Limits;
  /** The guard that the platform's file system belongs to. A restore has none. */
  readonly volumes?: VolumeGuard;
  /** See `DiskMonitor.stalledMs`. A restore does not monitor its disks. */
  readonly stalledMs?: (directory: string) => number;
  readonly onDurable: (log: PartitionLog) => void;
  readonly onCorrupt: (log: PartitionLog) => void;
  /** Called with the duration of each group commit. */
  readonly onSynced: (durationMs: number) => void;
  readonly onOffline: (directory: LogDirectory, error: Error) => void;
}

/**
 * The limits of the in-memory cache of recent batches, which serves followers and tailing consumers. With twice the limit per
 * log, buffers survive two young-generation collections at full speed, so V8 promotes them and frees them late. In benchmark P1
 * that raised memory use from 124 to 132 MB with no gain in speed.
 */
const tailCache = { maxTotalBytes: 16 * 1024 * 1024, maxBytesPerLog: 512 * 1024 };
/** Loading reads this much of a log at once, and then rebuilds its indexes faster than it could read their files. */
const maxUnindexedBytes = 64 * 1024;

export async function openLogs(config: BrokerConfig, options: OpenLogsOptions): Promise<LogManager> {
  for (const directory of config.logDirs) tryMakeDirectory(options.platform.fs, directory);
  const manager = await openDirectories(config, options);
  for (const { path, error } of manager.failed)
    options.log.error(
      error,
      'a log directory cannot be used: its replicas stay offline until it is repaired and the broker restarts',
      {
        directory: path,
      },
    );
  for (const { directory, error } of manager.unreadable)
    options.log.error(error, 'a partition could not be opened', { directory });
  for (const { withheld } of manager.directories) {
    for (const name of withheld.keys()) {
      const partition = parsePartitionDirectory(name);
      if (partition !== null) options.damage?.onOfflineLog(partition, () => withheld.has(name));
    }
  }
  for (const directory of manager.missing) {
    options.log.warn({ directory }, 'a partition is missing from the disk: this broker must catch up before it can lead');
    options.damage?.onDamagedFile(directory, partitionOf(directory, config), 'lost');
  }
  for (const log of manager.logs()) reportRecovery(log, config, options);
  reportRewrite(options.log, manager);
  // A whole partition is missing, which a later startup might not notice. Forget the last registration, so that the controller
  // cannot take this broker's logs for complete.
  if (manager.missing.length > 0) forgetLastRegistration(options.platform.fs, config.logDirs);
  return manager;
}

/** Creates the directory, ignoring storage errors. The log manager decides whether the node can run without it. */
function tryMakeDirectory(fs: Fs, directory: string): void {
  try {
    makeDirectoryDurable(fs, directory);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
}

async function openDirectories(config: BrokerConfig, options: OpenLogsOptions): Promise<LogManager> {
  const { fs, clock, processes, random, scheduler } = options.platform;
  const mayBeOfKafka = !wasRegisteredHere(fs, config.logDirs);
  const opening = LogManager.open({
    fs,
    volumes: options.volumes,
    clock,
    directories: config.logDirs,
    clusterId: clusterIdFor(config, fs),
    nodeId: config.nodeId,
    defaultConfig: logConfigOf(effectiveTopicConfig(new Map(), config.view), config.durability),
    mayHaveGaps: (name) => mayBeOfKafka && parsePartitionDirectory(name)?.topicName === offsetsTopic,
    maxProducerIdExpirationMs: () => config.view.number('producer.id.expiration.ms'),
    producerMemory: options.producerMemory,
    openSegments: {
      ...defaultOpenSegmentsLimits,
      ...activeSegmentLimits(options.platform.maxDescriptors),
      maxOpenSegments: idleSegmentLimit(options.platform.maxDescriptors),
      maxIndexBytes: scaledToMemory(defaultOpenSegmentsLimits.maxIndexBytes, memoryLimitOf(options.platform)),
      maxActiveIndexBytes: memoryLimitOf(options.platform) / 8,
    },
    tailCache: tailCacheOf(options),
    // Few logs of a simulated run are larger than the limit.
    maxUnindexedBytes: buggify('broker: small logs get index files') ? 0 : maxUnindexedBytes,
    codecs: nodeCodecs,
    processes,
    newUuid: () => uuidOf(random.bytes(uuidBytes)),
    onDamage: () => forgetLastRegistration(fs, config.logDirs),
    onDamagedFile: ({ path, problem, consequence, outcome = 'unknown' }) => {
      options.log.warn({ ...logFieldsOf(path, config), file: path }, `a file on disk is corrupt: ${problem}; ${consequence}`);
      options.damage?.onDamagedFile(path, partitionOf(path, config), outcome);
    },
    onConflictingLogs: ({ kept, stray }) =>
      options.log.warn(
        { ...logFieldsOf(kept.directory, config), kept, stray },
        'two log directories hold different records of one partition, as after a start without one of the disks: the more ' +
          'recent log is used, and the records in the -stray directory are not served',
      ),
    minFreeBytes: () => config.view.number('jackdaw.log.min.free.bytes'),
    defer: (callback) => scheduler.defer(callback),
    loop: { clock, scheduler },
    onDurable: options.onDurable,
    onCorrupt: options.onCorrupt,
    onSynced: options.onSynced,
    onDirectoryHeld: (directory) =>
      options.log.warn(
        { directory },
        'a directory cannot be moved while another program has one of its files open: waiting for the file to be closed',
      ),
    onDirectoryOffline: options.onOffline,
    stalls: {
      timers: scheduler,
      stalledMs: options.stalledMs ?? (() => 0),
      onError: (error) => {
        rethrowIfAssertion(error);
        options.log.error(error, 'background work in a log directory failed');
      },
    },
    indispensable: config.metadataLogDir,
    isCordoned: (path) => cordonedPaths(config.view, config.logDirs).includes(path),
  });
  return opening.catch((error: unknown) => {
    // An error on an open file has no path, so add the log directories to show the user where to look.
    if (!(error instanceof StorageError) || error.path !== '') throw error;
    const where = config.logDirs.join(',');
    throw new StorageError(error.kind, where, `${error.message}: log.dirs=${where}`, error);
  });
}

function tailCacheOf({ platform, limits }: OpenLogsOptions): TailCacheOptions {
  if (buggify('broker: no tail cache')) return { maxTotalBytes: 0, maxBytesPerLog: 0 };
  // A simulated run writes too little to reuse the blocks of a full-sized cache.
  if (buggify('broker: tiny tail cache')) return { maxTotalBytes: 16 * 1024, maxBytesPerLog: 2 * 1024 };
  const maxTotalBytes = scaledToMemory(tailCache.maxTotalBytes, memoryLimitOf(platform));
  return { ...tailCache, maxTotalBytes, onHeld: limits?.addCache() };
}

/** Returns the log fields that name the partition to which a path belongs, if any. */
function logFieldsOf(path: string, config: BrokerConfig): { topic?: string; partition?: number } {
  const found = partitionOf(path, config);
  return found === null ? {} : { topic: found.topicName, partition: found.partition };
}

function partitionOf(path: string, { logDirs }: BrokerConfig): PartitionName | null {
  for (const directory of logDirs) {
    const parsed = parsePartitionDirectory(relative(directory, path).split(sep)[0] ?? '');
    if (parsed !== null) return parsed;
  }
  return null;
}

/** Returns the cluster id from the config, the directories or the voter list, in that order. Null means generate one. */
function clusterIdFor(config: BrokerConfig, fs: Fs): string | null {
  if (config.clusterId !== null) return config.clusterId;
  for (const directory of config.logDirs) {
    const found = clusterIdIn(fs, directory);
    if (found !== undefined) return found;
  }
  return clusterIdOfConfig(config);
}

function clusterIdIn(fs: Fs, directory: string): string | undefined {
  try {
    return readMetaProperties(fs, directory)?.clusterId;
  } catch (error) {
    // A directory on a failed disk is handled when it is opened: it is skipped, or it prevents startup.
    if (!(error instanceof StorageError) || error.kind !== 'io') throw error;
    return undefined;
  }
}

function reportRecovery(
  { name, directory, recovery }: PartitionLog,
  config: BrokerConfig,
  { log, damage }: OpenLogsOptions,
): void {
  const { truncatedBytes, deletedSegments, lostDurableRecords, wasCutInTheMiddle, kept } = recovery;
  if (kept !== null) {
    const batches = `${kept.batchCount} intact batch(es) at offsets ${kept.firstOffset}-${kept.lastOffset}`;
    const message = `${batches} followed a torn write and were never synced: they are removed from the log, and kept in a file`;
    log.warn({ partition: name, file: kept.path }, message);
  }
  if (truncatedBytes === 0 && deletedSegments === 0 && !lostDurableRecords) return;
  const isDamaged = lostDurableRecords || wasCutInTheMiddle;
  const what = isDamaged ? 'log was corrupt on disk: truncated before the corruption' : 'log recovered after an unclean shutdown';
  log.warn({ partition: name, directory, truncatedBytes, deletedSegments, lostDurableRecords, wasCutInTheMiddle }, what);
  const partition = isDamaged ? partitionOf(directory, config) : null;
  if (partition !== null) damage?.onDamagedLog(partition, lostDurableRecords ? 'lost' : 'unknown');
}

function reportRewrite(log: Notices, manager: LogManager): void {
  const sizes = [...manager.logs()].map(({ recovery }) => recovery.rewrittenBytes).filter((sizeBytes) => sizeBytes > 0);
  if (sizes.length === 0) return;
  const fields = { partitions: sizes.length, rewrittenBytes: sizes.reduce((sum, sizeBytes) => sum + sizeBytes) };
  log.info(fields, 'rewrote the latest records after an unclean shutdown, in case a sync of them had failed');
}
