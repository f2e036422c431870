/**
 * Finds the running nodes of earlier releases in a cluster whose `jackdaw.version` is below this release's minimum (F15).
 *
 * This release always writes the formats of that minimum, so it cannot serve such a cluster. After a full stop, its controller
 * raises the level (metadata/controller/bootstrap.ts). The raise cannot be undone, so it must not happen while an earlier release
 * is running, even 0.8.0, which supports the level. A node that does not respond counts as stopped.
 */
import { abridged, type NodeId } from '@jackdaw/base';
import { jackdawLevel, jackdawVersionFeature, minJackdawLevel, type MetadataImage } from '@jackdaw/metadata';
import type { Voters } from '@jackdaw/raft';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { addressText } from '../../runtime/config/endpoints.ts';
import type { PingResponseMessage } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { decodeEndpoints } from '../../runtime/rpc/voter-codec.ts';
import { pingNode } from './ping-node.ts';
import { rpcAddressOf } from './rpc-address.ts';

/** What a node knows about the members of its cluster. */
export interface KnownCluster {
  readonly config: Pick<BrokerConfig, 'voters' | 'bootstrapServers' | 'controllerListener'>;
  readonly image: MetadataImage;
  /** Null if the voters are static. */
  readonly voters: Voters | null;
}

export interface OlderNode {
  readonly nodeId: NodeId;
  readonly address: string;
  /** True for 0.8.0, which can raise the level without a restart. */
  readonly supportsMinLevel: boolean;
}

const pingTimeoutMs = 2_000;
const maxNamedNodes = 10;

export class OlderNodesError extends Error {
  override readonly name = 'OlderNodesError';
  readonly remedy: string;

  constructor(image: MetadataImage, nodes: readonly OlderNode[]) {
    const names = abridged(
      nodes.map(({ nodeId, address }) => `node ${nodeId} at ${address}`),
      maxNamedNodes,
    );
    super(
      `this release needs ${jackdawVersionFeature} ${minJackdawLevel}, but the cluster is at ${jackdawLevel(image)}, ` +
        `and an earlier release is running on ${names}`,
    );
    this.remedy = nodes.every(({ supportsMinLevel }) => supportsMinLevel)
      ? 'run `jackdaw cluster features upgrade`, which needs no restart. If that command cannot reach a controller, start this ' +
        'node with 0.8.0 again first'
      : 'a release before 0.8.0 cannot be upgraded one node at a time. Stop all nodes, and then start all of them with this ' +
        'release. Until then, this node can run its earlier release again';
  }
}

/** Pings every known address, and returns the nodes of this cluster that run an earlier release. */
export async function findOlderNodes(rpc: RpcNetwork, cluster: KnownCluster): Promise<OlderNode[]> {
  return olderNodesAmong(await pingCluster(rpc, knownAddresses(cluster), cluster.image.clusterId ?? ''));
}

/** Returns the responses of this cluster's nodes, by address. */
export async function pingCluster(
  rpc: RpcNetwork,
  addresses: readonly string[],
  clusterId: string,
): Promise<Map<string, PingResponseMessage>> {
  const responses = new Map<string, PingResponseMessage>();
  const ping = async (address: string): Promise<void> => {
    const response = await pingNode(rpc, address, { clusterId, timeoutMs: pingTimeoutMs });
    if (typeof response === 'object' && response.clusterId === clusterId) responses.set(address, response);
  };
  await Promise.all(addresses.map(ping));
  return responses;
}

export function olderNodesAmong(responses: ReadonlyMap<string, PingResponseMessage>): OlderNode[] {
  const nodes = new Map<NodeId, OlderNode>();
  for (const [address, { nodeId, features }] of responses) {
    // Release 0.1.0 reports no features.
    const range = features?.find(({ name }) => name === jackdawVersionFeature);
    if ((range?.minSupportedVersion ?? 0) >= minJackdawLevel) continue;
    nodes.set(nodeId, { nodeId, address, supportsMinLevel: (range?.maxSupportedVersion ?? 0) >= minJackdawLevel });
  }
  return [...nodes.values()].sort((a, b) => a.nodeId - b.nodeId);
}

/** Returns every inter-broker address in the node's metadata and configuration. */
export function knownAddresses({ config, image, voters }: KnownCluster): string[] {
  const endpoints = [...(voters?.values() ?? [])].flatMap(({ data }) => decodeEndpoints(data));
  const addresses = new Set([
    ...[...endpoints, ...config.voters].map(addressText),
    ...[...image.brokers.keys()].flatMap((id) => rpcAddressOf(image, id, config.controllerListener.name) ?? []),
    ...config.bootstrapServers,
  ]);
  return [...addresses];
}
