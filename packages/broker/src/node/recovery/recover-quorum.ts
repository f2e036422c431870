/**
 * Makes a stopped node the only voter of its cluster, after the majority of the voters was lost for good
 * (docs/decisions/0024-quorum-recovery.md).
 *
 * The recovery is one atomic, synced write that replaces the node's metadata log with a snapshot. After a crash the node
 * therefore has either its old log or the recovered one.
 */
import type { NodeId, RaftIndex, Term } from '@jackdaw/base';
import { encodeSnapshot, epochAfterRecovery, recoveredImage } from '@jackdaw/metadata';
import { identitiesOfVoters, type Voters } from '@jackdaw/raft';
import { partitionPrefixOf } from '@jackdaw/tier';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { firstIndexOfNextGeneration, generationOf, isSuperseded } from '../../core/quorum/generation.ts';
import { quorumDirectory } from '../../core/quorum/missing-metadata.ts';
import { producerIdFloorAt } from '../../core/quorum/producer-id-floor.ts';
import { latestStoredVoters } from '../../core/quorum/stored-image.ts';
import { encodeEndpoints } from '../../runtime/rpc/voter-codec.ts';
import { RecoveryError } from './recovery-error.ts';
import { findRunningPeers, withStoppedNode, type RunningPeer, type StoppedNode } from './stopped-node.ts';

export interface RecoveryPlan {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The position of this node's last entry. The node with the highest epoch, and then offset, has the newest metadata. */
  readonly metadataEpoch: Term;
  readonly metadataOffset: RaftIndex;
  readonly voters: readonly NodeId[];
  readonly hasStaticVoters: boolean;
  readonly brokers: readonly NodeId[];
  readonly topics: number;
  readonly partitions: number;
  /** The partitions whose acknowledged records this node may lack. */
  readonly partitionsElsewhere: readonly PartitionElsewhere[];
}

export interface PartitionElsewhere {
  readonly topic: string;
  readonly partition: number;
  /** The brokers that had every acknowledged record, according to this node's metadata. */
  readonly brokers: readonly NodeId[];
  /**
   * The object store folder with the partition's tiered records, if a leader with an empty log would give them up, and otherwise
   * null. It keeps them if the metadata has a record of the manifest (H3).
   */
  readonly tierFolder: string | null;
}

/** Decides whether to go ahead. `obstacle` is the reason why the recovery would be rejected, if any. */
export type RecoveryReview = (plan: RecoveryPlan, obstacle: RecoveryError | null) => Promise<boolean>;

/**
 * Makes this stopped node the only voter, once `review` has accepted the plan. Rejects with RecoveryError or StorageError, or
 * with the error of `review`.
 */
export async function recoverQuorum(config: BrokerConfig, platform: Platform, review: RecoveryReview): Promise<void> {
  await withStoppedNode(config, platform, async (node) => {
    const obstacle = localObstacle(node) ?? peerObstacle(node, await findRunningPeers(node));
    if (!(await review(planOf(node), obstacle))) return;
    if (obstacle !== null) throw obstacle;
    await writeRecoveredLog(node);
  });
}

function planOf({ config, clusterId, store, image, voterIds }: StoppedNode): RecoveryPlan {
  const partitionsElsewhere: PartitionElsewhere[] = [];
  let partitions = 0;
  for (const topic of image.topicsById.values()) {
    partitions += topic.partitions.size;
    for (const [partition, { isr, elr, lastKnownElr }] of topic.partitions) {
      const brokers = isr.length + elr.length > 0 ? [...isr, ...elr] : lastKnownElr.slice(0, 1);
      if (brokers.includes(config.nodeId)) continue;
      const generation = image.tiers.active.get(topic.id);
      const isKept = image.tiers.manifestOf(topic.id, partition) !== null;
      const tier = generation === undefined || isKept ? null : { topicId: topic.id, generation };
      const tierFolder = tier && partitionPrefixOf(image.tierFolder ?? clusterId, tier, partition);
      partitionsElsewhere.push({ topic: topic.name, partition, brokers: brokers.toSorted((a, b) => a - b), tierFolder });
    }
  }
  return {
    clusterId,
    nodeId: config.nodeId,
    metadataEpoch: image.appliedTerm,
    metadataOffset: image.appliedIndex,
    voters: voterIds,
    hasStaticVoters: latestStoredVoters(store.storage) === null,
    brokers: [...image.brokers.keys()].sort((a, b) => a - b),
    topics: image.topicsById.size,
    partitions,
    partitionsElsewhere,
  };
}

function localObstacle({ config, platform, voterIds }: StoppedNode): RecoveryError | null {
  const { nodeId, roles } = config;
  if (isSuperseded(platform.fs, quorumDirectory(config))) return alreadyRecovered('another node');
  if (!roles.controller) {
    return new RecoveryError(
      'NOT_A_CONTROLLER',
      `node ${nodeId} has no controller role, so it cannot become a voter`,
      'if it has the newest metadata, copy its raft directory to a controller and recover there ' +
        '(docs/operate/disaster-recovery.md)',
    );
  }
  if (voterIds.length !== 1 || voterIds[0] !== nodeId) return null;
  return new RecoveryError(
    'ONLY_VOTER',
    `node ${nodeId} is already the only voter`,
    'there is nothing to recover: start the node',
  );
}

function peerObstacle({ config, store, voterIds }: StoppedNode, peers: readonly RunningPeer[]): RecoveryError | null {
  const generation = generationOf(store.storage.lastIndex()) ?? 0;
  const recovered = peers.find((peer) => peer.generation > generation);
  if (recovered !== undefined) return alreadyRecovered(`the node at ${recovered.address}`);
  const current = peers.filter((peer) => peer.generation === generation);
  const liveVoters = voterIds.filter((id) => id === config.nodeId || current.some(({ nodeId }) => nodeId === id));
  const leaderId = current.find((peer) => peer.leaderId !== null)?.leaderId ?? null;
  if (leaderId !== null || 2 * liveVoters.length > voterIds.length) {
    const evidence = leaderId === null ? `voters ${liveVoters.join(', ')} are a majority` : `node ${leaderId} is its leader`;
    return new RecoveryError(
      'QUORUM_AVAILABLE',
      `the quorum is not lost: ${evidence}`,
      'start this node instead. If it then reports that it has left the quorum, stop all nodes and run this command again',
    );
  }
  if (peers.length === 0) return null;
  return new RecoveryError(
    'NODES_RUNNING',
    `these nodes are still running: ${peers.map(({ nodeId, address }) => `${nodeId} (${address})`).join(', ')}`,
    'stop them, and run the command with --dry-run on each to find the newest metadata',
  );
}

function alreadyRecovered(where: string): RecoveryError {
  return new RecoveryError(
    'ALREADY_RECOVERED',
    `the quorum has been recovered on ${where}`,
    'run `jackdaw server rejoin` instead',
  );
}

async function writeRecoveredLog({ config, platform, store, image, voterIds }: StoppedNode): Promise<void> {
  const { nodeId, controllerListener } = config;
  const minProducerId = producerIdFloorAt(platform.clock.wallMs());
  const data = encodeSnapshot(recoveredImage(image, { survivorId: nodeId, voterIds, minProducerId }));
  const { host, port } = controllerListener.advertised ?? controllerListener;
  const endpoints = encodeEndpoints([{ name: controllerListener.name, host, port }]);
  const voters: Voters = new Map([[nodeId, { directoryId: store.directoryId, data: endpoints, isVacant: false }]]);
  // A broker epoch is the log index of a registration, so jumping to the next generation's first index also keeps broker epochs
  // from being reused.
  const index = firstIndexOfNextGeneration(store.storage.lastIndex());
  const term = epochAfterRecovery(store.storage.initialState().term);
  await store.persist({
    snapshot: { metadata: { index, term, identities: identitiesOfVoters(voters), voters }, data },
    entries: [],
    hardState: { term, vote: null, commitIndex: index },
    mustSync: true,
  });
}
