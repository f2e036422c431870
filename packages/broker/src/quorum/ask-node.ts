/**
 * Pings an address to identify the node there. It uses a fresh connection, so that no stale connection state affects the
 * result.
 */
import type { NodeId } from '@jackdaw/base';
import type { PingResponseMessage } from '../rpc/messages.ts';
import type { RpcFailure, RpcNetwork } from '../rpc/rpc-network.ts';
import { rpcMethods } from '../rpc/services.ts';

export interface Question {
  /** The caller's cluster id, or '' if it has none yet. The incarnation id is returned only to callers that send one. */
  readonly clusterId: string;
  readonly timeoutMs: number;
}

export type NodeAnswer = PingResponseMessage | RpcFailure;

export async function askNode(rpc: RpcNetwork, address: string, { clusterId, timeoutMs }: Question): Promise<NodeAnswer> {
  const channel = rpc.channel(address, 'control');
  const answer = await channel.call(rpcMethods.controllerPing, { clusterId }, timeoutMs);
  channel.close();
  return answer;
}

/** The identity that a process reports. */
export interface Introduction {
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  /** The id of the directory that stores its vote, or '' for release 0.1.0. */
  readonly directoryId: string;
}

/** Extracts the identity from a ping result. Returns null unless a node of this cluster responded. */
export function introductionIn(answer: NodeAnswer, clusterId: string): Introduction | null {
  if (answer === 'refused' || answer === 'failed' || answer.clusterId !== clusterId || answer.incarnationId === '') return null;
  return { nodeId: answer.nodeId, incarnationId: answer.incarnationId, directoryId: answer.directoryId ?? '' };
}
