/**
 * Opens the metadata of a node that is not running, for `jackdaw server recover-quorum` and `jackdaw server rejoin`. Its log
 * directories stay locked until it is closed, so that the node cannot start in the meantime.
 */
import { join } from 'node:path';
import type { NodeId } from '@jackdaw/base';
import { expectSameOwner, lockDirectory, readMetaProperties, type DirectoryLock } from '@jackdaw/log';
import type { MetadataImage } from '@jackdaw/metadata';
import { uuidBytes, uuidOf } from '@jackdaw/protocol';
import { votingIds } from '@jackdaw/raft';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { createLogger } from '../../runtime/logging/logger.ts';
import { Loggers } from '../../runtime/logging/loggers.ts';
import { BrokerLog } from '../../web/observability/broker-log.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { leadsAlone } from '../../core/quorum/foreign-quorum.ts';
import { generationOf } from '../../core/quorum/generation.ts';
import { withStoredIdentity } from '../../core/quorum/join-cluster.ts';
import { expectNoMissedRestore, quorumDirectory } from '../../core/quorum/missing-metadata.ts';
import { knownAddresses } from '../../core/quorum/older-nodes.ts';
import { pingNode } from '../../core/quorum/ping-node.ts';
import { RaftStore } from '../../core/quorum/raft-store.ts';
import { latestStoredImage, latestStoredVoters } from '../../core/quorum/stored-image.ts';
import { BrokerSecurity } from '../../core/security/broker-security.ts';
import { RecoveryError } from './recovery-error.ts';

export interface StoppedNode {
  /** The configuration, with the node id and initial voters from the node's directories. */
  readonly config: BrokerConfig;
  readonly platform: Platform;
  readonly clusterId: string;
  readonly store: RaftStore;
  /** Includes the entries that this node does not know to be committed, because they may have been. */
  readonly image: MetadataImage;
  readonly voterIds: readonly NodeId[];
}

/** Another node of the cluster that is running and has metadata. */
export interface RunningPeer {
  readonly nodeId: NodeId;
  readonly address: string;
  readonly generation: number;
  /** The quorum leader that the node knows, or null. */
  readonly leaderId: NodeId | null;
  readonly isOnlyVoter: boolean;
}

const pingTimeoutMs = 2_000;

/** Rejects with StorageError if the node is running or its files are corrupt, and with RecoveryError if it has no metadata. */
export async function withStoppedNode<Result>(
  given: BrokerConfig,
  platform: Platform,
  work: (node: StoppedNode) => Promise<Result>,
): Promise<Result> {
  const { fs, processes, random } = platform;
  const config = withStoredIdentity(given, fs);
  const directory = quorumDirectory(config);
  expectNoMissedRestore(fs, config);
  if (fs.stat(join(directory, 'CURRENT')) === null) throw noMetadata(directory);
  const locks: DirectoryLock[] = [];
  try {
    const clusterIds = config.logDirs.flatMap((path) => {
      const meta = readMetaProperties(fs, path);
      if (meta === null) return [];
      locks.push(lockDirectory(fs, path, { processes, token: uuidOf(random.bytes(uuidBytes)) }));
      expectSameOwner(path, meta, config);
      return [meta.clusterId];
    });
    const database = await platform.openDatabase(directory);
    try {
      const store = await RaftStore.open(database, random);
      const image = latestStoredImage(store.storage);
      const { clusterId } = image;
      if (clusterId === null) throw noMetadata(directory);
      expectOneCluster(clusterId, clusterIds, directory);
      const voters = latestStoredVoters(store.storage);
      const voterIds = voters === null ? config.voters.map(({ id }) => id) : votingIds(voters);
      return await work({ config, platform, clusterId, store, image, voterIds: voterIds.toSorted((a, b) => a - b) });
    } finally {
      await database.close();
    }
  } finally {
    for (const lock of locks) lock.release();
  }
}

/** Pings every address in the node's metadata and configuration. */
export async function findRunningPeers({ config, platform, clusterId, store, image }: StoppedNode): Promise<RunningPeer[]> {
  const addresses = knownAddresses({ config, image, voters: latestStoredVoters(store.storage) });
  const logger = createLogger({ nodeId: config.nodeId, level: 'silent', format: 'json' });
  const log = new BrokerLog(new Loggers(logger), { clock: platform.clock, timers: platform.scheduler });
  const security = new BrokerSecurity(config, platform, log);
  const { rpc } = security.platform;
  const peers = new Map<NodeId, RunningPeer>();
  const ping = async (address: string): Promise<void> => {
    const response = await pingNode(rpc, address, { clusterId, timeoutMs: pingTimeoutMs });
    if (typeof response !== 'object' || response.clusterId !== clusterId || !response.quorum) return;
    const { nodeId, quorum } = response;
    const leaderId = quorum.leaderId < 0 ? null : quorum.leaderId;
    const generation = generationOf(quorum.commitIndex) ?? 0;
    peers.set(nodeId, { nodeId, address, generation, leaderId, isOnlyVoter: leadsAlone(nodeId, quorum) });
  };
  try {
    await Promise.all(addresses.map(ping));
  } finally {
    security.close();
  }
  return [...peers.values()].sort((a, b) => a.nodeId - b.nodeId);
}

function expectOneCluster(ofMetadata: string, ofDirectories: readonly string[], directory: string): void {
  if (ofDirectories.length > 0 && ofDirectories.every((id) => id === ofMetadata)) return;
  const found =
    ofDirectories.length === 0 ? 'are not formatted' : `belong to cluster ${[...new Set(ofDirectories)].join(' and ')}`;
  throw new RecoveryError(
    'OTHER_CLUSTER',
    `${directory} belongs to cluster ${ofMetadata}, but the log directories ${found}`,
    `correct log.dirs or metadata.log.dir. For a new node, run \`jackdaw server format --cluster-id ${ofMetadata}\` first`,
  );
}

function noMetadata(directory: string): RecoveryError {
  return new RecoveryError(
    'NO_METADATA',
    `there is no metadata in ${directory}`,
    "pass the node's configuration with --config, or its data directory with --data-dir. If it has rejoined, just start it",
  );
}
