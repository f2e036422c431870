/**
 * Prepares a stopped node to join a recovered quorum: its metadata log is set aside, and its partitions are kept.
 *
 * The node then starts like one whose metadata disk was replaced. It has a new directory id, so its former vote no longer counts,
 * and it copies the metadata from the leader. The change is a single rename, which a crash cannot leave half done.
 */
import type { NodeId } from '@jackdaw/base';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { generationOf, isSuperseded } from '../../core/quorum/generation.ts';
import { formerQuorumDirectory, quorumDirectory } from '../../core/quorum/missing-metadata.ts';
import { RecoveryError } from './recovery-error.ts';
import { findRunningPeers, withStoppedNode, type StoppedNode } from './stopped-node.ts';

export interface RejoinPlan {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** The directory to which the old metadata is moved. */
  readonly formerMetadata: string;
}

/**
 * Sets this stopped node's metadata aside, once `confirm` has agreed. Rejects with RecoveryError or StorageError, or with the
 * error of `confirm`.
 */
export async function rejoinQuorum(
  config: BrokerConfig,
  platform: Platform,
  confirm: (plan: RejoinPlan) => Promise<void>,
): Promise<RejoinPlan> {
  const { fs, clock } = platform;
  const directory = quorumDirectory(config);
  return await withStoppedNode(config, platform, async (node) => {
    if (!isSuperseded(fs, directory)) await expectQuorumLost(node);
    const formerMetadata = formerQuorumDirectory(config, clock.wallMs());
    const plan = { clusterId: node.clusterId, nodeId: node.config.nodeId, formerMetadata };
    await confirm(plan);
    await node.store.close();
    fs.rename(directory, formerMetadata);
    fs.syncDirectoryNow(config.metadataLogDir);
    return plan;
  });
}

/**
 * Throws if there are signs that this node's metadata is still in use. A positive check for the recovered quorum is impossible,
 * because the recovered node need not be running yet.
 */
async function expectQuorumLost(node: StoppedNode): Promise<void> {
  const { nodeId } = node.config;
  const generation = generationOf(node.store.storage.lastIndex()) ?? 0;
  const peers = await findRunningPeers(node);
  if (peers.some((peer) => peer.generation > generation)) return;
  if (node.voterIds.length === 1 && node.voterIds[0] === nodeId) {
    // If a running peer is also the only voter of this generation, the quorum was recovered on both nodes. The operator has
    // chosen the running one, so this node may rejoin it.
    if (generation > 0 && peers.some((peer) => peer.generation === generation && peer.isOnlyVoter)) return;
    throw new RecoveryError(
      'ONLY_VOTER',
      `node ${nodeId} is the only voter, so there is no other quorum to rejoin`,
      'start this node, and run the command on the others',
    );
  }
  const witness = peers.find((peer) => peer.generation === generation && peer.leaderId !== null);
  if (witness === undefined) return;
  throw new RecoveryError(
    'QUORUM_AVAILABLE',
    `this node's quorum is working: node ${witness.nodeId} at ${witness.address} has the leader ${witness.leaderId}`,
    'start this node instead. If the quorum was recovered elsewhere, stop those nodes first, and run the command on each',
  );
}
