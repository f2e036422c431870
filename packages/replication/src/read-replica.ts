/**
 * Selects the preferred read replica for a consumer (KIP-392), like Kafka's `RackAwareReplicaSelector`.
 */
import type { NodeId, Offset } from '@jackdaw/base';

export interface ReadableReplica {
  readonly nodeId: NodeId;
  readonly rack: string | null;
  readonly logEndOffset: Offset;
  /** The last monotonic time at which the replica is known to have been caught up. */
  readonly lastCaughtUpMs: number;
}

/**
 * Returns the most up-to-date follower in the consumer's rack. Returns null, meaning the leader, if the leader is in that rack
 * or no follower is. `followers` must be in sync and have the requested offset.
 */
export function replicaInRack(
  rack: string,
  { leaderRack, followers }: { readonly leaderRack: string | null; readonly followers: readonly ReadableReplica[] },
): NodeId | null {
  if (rack === '' || leaderRack === rack) return null;
  let best: ReadableReplica | null = null;
  for (const replica of followers) if (replica.rack === rack && (best === null || isFurther(replica, best))) best = replica;
  return best?.nodeId ?? null;
}

function isFurther(a: ReadableReplica, b: ReadableReplica): boolean {
  if (a.logEndOffset !== b.logEndOffset) return a.logEndOffset > b.logEndOffset;
  if (a.lastCaughtUpMs !== b.lastCaughtUpMs) return a.lastCaughtUpMs > b.lastCaughtUpMs;
  return a.nodeId > b.nodeId;
}
