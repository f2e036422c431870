/** Derives the voter addresses and the cluster id from `controller.quorum.voters`. */
import { createHash } from 'node:crypto';
import type { NodeId } from '@jackdaw/base';
import { uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { VoterConfig } from '../../runtime/config/endpoints.ts';

export function voterAddresses(voters: readonly VoterConfig[]): ReadonlyMap<NodeId, string> {
  return new Map(voters.map(({ id, host, port }) => [id, host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`]));
}

/**
 * Returns the cluster id for a node whose directories have none. It is the configured id, or is derived from the voter list
 * that all nodes share, so that a cluster forms without a format step. Null means that the node is alone and may generate one.
 */
export function clusterIdOfConfig({ clusterId, view, voters }: BrokerConfig): string | null {
  return clusterId ?? (view.list('controller.quorum.voters').length > 0 ? clusterIdOf(voters) : null);
}

export function clusterIdOf(voters: readonly VoterConfig[]): string {
  const text = voters
    .map(({ id, host, port }) => `${id}@${host}:${port}`)
    .sort()
    .join(',');
  return uuidOf(createHash('sha256').update(text).digest().subarray(0, uuidBytes));
}
