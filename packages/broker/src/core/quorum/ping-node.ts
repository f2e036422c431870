/**
 * Pings an address to identify the node there. It uses a fresh connection, so that no stale connection state affects the
 * result.
 */
import type { NodeId } from '@jackdaw/base';
import type { PingResponseMessage } from '../../runtime/rpc/messages.ts';
import type { RpcFailure, RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';

export interface PingOptions {
  readonly wantsHealthReport?: boolean;
  readonly wantsReadiness?: boolean;
  /** The caller's cluster id, or '' if it has none yet. The incarnation id is returned only to callers that send one. */
  readonly clusterId: string;
  readonly timeoutMs: number;
}

export type PingResult = PingResponseMessage | RpcFailure;

export async function pingNode(rpc: RpcNetwork, address: string, { timeoutMs, ...request }: PingOptions): Promise<PingResult> {
  const channel = rpc.channel(address, 'control');
  const response = await channel.call(rpcMethods.controllerPing, request, timeoutMs);
  channel.close();
  return response;
}

/** The identity that a process reports. */
export interface NodeIdentity {
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  /** The id of the directory that stores its vote. */
  readonly directoryId: string;
}

/** Extracts the identity from a ping result. Returns null unless a node of this cluster responded. */
export function identityOfPing(response: PingResult, clusterId: string): NodeIdentity | null {
  if (response === 'refused' || response === 'failed' || response.clusterId !== clusterId || response.incarnationId === '')
    return null;
  return { nodeId: response.nodeId, incarnationId: response.incarnationId, directoryId: response.directoryId ?? '' };
}
