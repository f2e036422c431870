/**
 * Keeps a voter that cannot find its metadata from forming a new cluster (B16).
 *
 * The usual causes are temporary: a disk is not mounted, or `log.dirs` was reordered. A new cluster would know no topics, users
 * or ACLs, would quarantine every partition, and would acknowledge writes that are lost once the mistake is corrected.
 *
 * A node that has no other source of the metadata does not start. One of several voters starts and copies the metadata from the
 * leader, but takes no part in forming a cluster (`isReturning` in Raft), because all voters may have made the same mistake.
 *
 * `meta.properties` is no evidence of earlier use: `jackdaw server format` and an interrupted first start leave it too.
 */
import { join } from 'node:path';
import type { NodeId } from '@jackdaw/base';
import { parsePartitionDirectory, StorageError, type Fs } from '@jackdaw/log';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { isSuperseded, SupersededError } from './generation.ts';
import { wasRegisteredHere } from './last-registration.ts';
import { NotRestoredError, readMissedRestore } from './origin.ts';

const databaseName = 'raft';
const formerDatabasePrefix = 'raft.old.';
/** An empty file in the database's directory, which shows that the node was started to join an existing cluster. */
const joinerFile = 'joiner';

export class MissingMetadataError extends Error {
  override readonly name = 'MissingMetadataError';
  readonly remedy: string;

  constructor(problem: string, remedy: string) {
    super(problem);
    this.remedy = remedy;
  }
}

export function quorumDirectory({ metadataLogDir }: BrokerConfig): string {
  return join(metadataLogDir, databaseName);
}

export function hasQuorumDirectory(fs: Fs, config: BrokerConfig): boolean {
  return !isAbsent(fs, quorumDirectory(config));
}

/** The path to which `jackdaw server rejoin` moves the database. */
export function formerQuorumDirectory({ metadataLogDir }: BrokerConfig, wallMs: number): string {
  return join(metadataLogDir, `${formerDatabasePrefix}${wallMs}`);
}

/** Whether this node has given up its metadata to rejoin a recovered quorum. A dedicated controller has no other sign of that. */
export function hasRejoined(fs: Fs, { metadataLogDir }: BrokerConfig): boolean {
  return namesIn(fs, metadataLogDir).some((name) => name.startsWith(formerDatabasePrefix));
}

/** Throws SupersededError if this node has learned that its metadata is from before a recovery. */
export function expectNotSuperseded(fs: Fs, config: BrokerConfig): void {
  try {
    if (isSuperseded(fs, quorumDirectory(config))) throw new SupersededError();
  } catch (error) {
    // A failed disk is reported when it is opened.
    if (!(error instanceof StorageError)) throw error;
  }
}

/** Throws NotRestoredError if this node has learned that the other nodes of its cluster were restored. */
export function expectNoMissedRestore(fs: Fs, config: BrokerConfig): void {
  try {
    const restoreOptions = readMissedRestore(fs, quorumDirectory(config));
    if (restoreOptions !== null) throw new NotRestoredError(config, restoreOptions);
  } catch (error) {
    // A failed disk is reported when it is opened.
    if (!(error instanceof StorageError)) throw error;
  }
}

/** Throws MissingMetadataError if the database's directory is absent but should exist. Call this before anything is written. */
export function checkQuorumDirectory(fs: Fs, config: BrokerConfig): void {
  if (!config.roles.controller || hasQuorumDirectory(fs, config)) return;
  const holder = config.logDirs.find((path) => namesIn(fs, join(path, databaseName)).includes('CURRENT'));
  if (holder !== undefined) {
    throw new MissingMetadataError(
      `there is no metadata in ${quorumDirectory(config)}, but there is in ${join(holder, databaseName)}`,
      `restore the order of log.dirs, or set metadata.log.dir=${holder}. To keep the new setting, move that raft directory to ` +
        `${config.metadataLogDir}. If it is an old copy that this node has stopped using, remove it instead`,
    );
  }
  expectNoEarlierMetadata(fs, config);
}

/** Records that a node joins an existing cluster. Call this before the database is created. */
export function markJoiner(fs: Fs, config: BrokerConfig): void {
  const path = join(quorumDirectory(config), joinerFile);
  if ((config.voters.length > 0 && config.mustJoin !== true) || fs.stat(path) !== null) return;
  if (fs.stat(join(quorumDirectory(config), 'CURRENT')) !== null) return;
  fs.close(fs.open(path, 'write'));
  fs.syncDirectoryNow(quorumDirectory(config));
}

/**
 * Call this if the log has no voter set. Throws MissingMetadataError if a node that set out to join a cluster is now configured
 * as the only voter: it would elect itself, and serve with some or none of that cluster's metadata.
 */
export function expectNotJoiner(fs: Fs, config: BrokerConfig): void {
  if (!isOnlyVoter(config) || fs.stat(join(quorumDirectory(config), joinerFile)) === null) return;
  throw new MissingMetadataError(
    `this node was started to join a cluster, and ${quorumDirectory(config)} does not know that cluster's voters`,
    'start it with --join or controller.quorum.bootstrap.servers again. To start a new cluster instead, move everything out of ' +
      [...new Set([...config.logDirs, config.metadataLogDir])].join(' and '),
  );
}

/** Call this if the database is absent or unused. Throws MissingMetadataError if this is the only voter and it has run before. */
export function expectNoEarlierMetadata(fs: Fs, config: BrokerConfig): void {
  if (!isOnlyVoter(config) || config.bootstrapServers.length > 0) return;
  const evidence = config.logDirs.flatMap((path) => describeEarlierUse(fs, path) ?? []);
  if (evidence.length === 0) return;
  throw new MissingMetadataError(
    `there is no metadata in ${quorumDirectory(config)}, but ${evidence.join(', and ')}`,
    'mount the disk that holds the metadata, or correct log.dirs or metadata.log.dir. If that disk is lost, recover the ' +
      'quorum from another broker (docs/operate/disaster-recovery.md), or else restore a backup. To start a new cluster ' +
      `without the old topics, move everything out of ${config.logDirs.join(' and ')}`,
  );
}

/** Explains why a voter with partitions and an empty quorum log is not ready. */
export function describeWaitForMetadata(config: BrokerConfig): string {
  return (
    `this node has partitions but no metadata in ${quorumDirectory(config)}: it waits to copy the metadata from the quorum's ` +
    'leader, and will not form a new cluster. If no leader appears, mount the disk that holds the metadata, or correct ' +
    'log.dirs or metadata.log.dir. If that disk is lost, run `jackdaw server recover-quorum` on a node that still has the ' +
    'metadata. Only to start a new cluster without the old topics, empty the log directories of every node'
  );
}

/** Explains why a voter with an empty log does not form a new cluster. */
export function describeWaitForVoters(voterIds: readonly NodeId[]): string {
  const named = `voter${voterIds.length > 1 ? 's' : ''} ${voterIds.join(', ')}`;
  return (
    `this node has no metadata, and forms a new cluster only once every voter has said that it is empty too. Start ${named}, ` +
    'or check the logs there. A voter whose data is lost for good counts once you run `jackdaw server start` for it with an ' +
    'empty directory'
  );
}

export function describeWaitToRejoin({ metadataLogDir }: BrokerConfig): string {
  return (
    'this node was prepared with `jackdaw server rejoin`, and waits for the node on which the quorum was recovered. If ' +
    `there was no recovery, stop this node, and replace the raft directory in ${metadataLogDir} with ${formerDatabasePrefix}*`
  );
}

/** Explains why no leader is elected although the voters run: the operator has replaced their disks, and skipped the recovery. */
export const lostMajorityProblem =
  'at least half of the voters have lost their metadata, so no leader can be elected. Bring back their disks, or keep ' +
  'this node\'s, and run `jackdaw server recover-quorum` as in "Recover a lost quorum" in the manual';

/** Explains why a node that has metadata finds no leader, if the replaced voters have derived another cluster id. */
export const otherClusterProblem =
  'a voter belongs to another cluster, and this node has no leader. If at least half of the voters have lost their data, keep ' +
  'this node\'s, and run `jackdaw server recover-quorum` as in "Recover a lost quorum" in the manual';

function isOnlyVoter({ voters, nodeId, mustJoin = false }: BrokerConfig): boolean {
  return !mustJoin && voters.length === 1 && voters[0]?.id === nodeId;
}

export function describeWaitToJoin({ bootstrapServers }: BrokerConfig): string {
  if (bootstrapServers.length === 0) {
    return (
      'another voter has the metadata of an existing cluster, so this node waits to copy it from a quorum leader. If at least ' +
      'half of the voters have lost their data, run `jackdaw server recover-quorum` on one that has not'
    );
  }
  return (
    `this node was started with --join or bootstrap servers, and waits for a quorum leader at ${bootstrapServers.join(', ')}. ` +
    'If it was the only voter and has lost its data, see "Recover a lost quorum" in the manual'
  );
}

function describeEarlierUse(fs: Fs, directory: string): string | null {
  const [first, ...others] = namesIn(fs, directory)
    .filter((name) => isPartition(fs, directory, name))
    .sort();
  if (first === undefined) return wasRegisteredHere(fs, [directory]) ? `a broker has already run in ${directory}` : null;
  if (others.length === 0) return `${directory} holds the partition ${first}`;
  return `${directory} holds ${others.length + 1} partitions, such as ${first}`;
}

/** Whether a directory holds a partition. Its name is not enough, because an unrelated directory may be called `backup-1`. */
function isPartition(fs: Fs, directory: string, name: string): boolean {
  return parsePartitionDirectory(name) !== null && namesIn(fs, join(directory, name)).includes('partition.metadata');
}

function namesIn(fs: Fs, directory: string): readonly string[] {
  try {
    return fs.list(directory);
  } catch (error) {
    // The directory does not exist yet, or its disk has failed, which the log manager reports.
    if (!(error instanceof StorageError)) throw error;
    return [];
  }
}

function isAbsent(fs: Fs, path: string): boolean {
  try {
    return fs.stat(path) === null;
  } catch (error) {
    // A failed disk is reported when it is opened.
    if (!(error instanceof StorageError)) throw error;
    return false;
  }
}
