/**
 * The message for a node that has left the quorum because the leader lacks committed metadata (`raft/src/divergence.ts`).
 */
import type { Divergence } from '@jackdaw/raft';

export function describeDivergence({ leaderId, commitIndex }: Divergence): string {
  return (
    `quorum leader ${leaderId} lacks metadata that this node has committed (up to offset ${commitIndex}), probably because a ` +
    'voter was restored from an old copy. This node has left the quorum, and may have the only copy of recent topics and ' +
    'records. Back up its data directories. To accept the loss and rejoin, stop it, remove its raft directory and start it again'
  );
}
