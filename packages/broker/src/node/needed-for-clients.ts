/**
 * Decides whether a broker must become ready although the cluster has not settled, because no other broker is ready.
 *
 * Kubernetes uses one signal for three things: routing new clients, continuing a rolling restart, and the disruption budget. If
 * every broker that has caught up were ready, the last two would stop another broker while one is down. So only one becomes
 * ready, which is too few for a budget. It is the one with the lowest id, because a rolling restart waits for the highest.
 */
import type { NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { identityOfPing, type PingResult } from '../core/quorum/ping-node.ts';

export interface NeedInput {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly brokers: MetadataImage['brokers'];
  readonly wallMs: number;
  /** Asks a broker for its readiness. */
  readonly ping: (brokerId: NodeId) => Promise<PingResult>;
}

/**
 * Kubernetes counts the pods of a dead node as ready for up to this long. Together with such a pod, one more ready pod can be
 * enough for the budget to allow an eviction.
 */
const nodeDetectionMs = 60_000;

export async function isNeededForClients({ nodeId, clusterId, brokers, wallMs, ping }: NeedInput): Promise<boolean> {
  const others = [...brokers.values()].filter(({ brokerId }) => brokerId !== nodeId);
  if (others.some(({ sideline }) => sideline?.reason === 'silent' && wallMs - sideline.sinceMs < nodeDetectionMs)) return false;
  // An unfenced broker that does not respond, or whose release does not report its readiness, may be ready.
  const mayTakeClients = async (id: NodeId): Promise<boolean> => {
    const response = await ping(id);
    if (response === 'refused') return false;
    if (response === 'failed' || identityOfPing(response, clusterId)?.nodeId !== id) return true;
    return response.readiness === 'delayed' ? id < nodeId : response.readiness !== 'unready';
  };
  const running = others.filter(({ fenced, inControlledShutdown }) => !fenced && !inControlledShutdown);
  return !(await Promise.all(running.map(({ brokerId }) => mayTakeClients(brokerId)))).includes(true);
}
