/**
 * The message for a node that has left the quorum because the leader lacks committed metadata (`raft/src/divergence.ts`).
 */
import type { Divergence } from '@jackdaw/raft';

export function describeDivergence({ leaderId, commitIndex }: Divergence): string {
  return (
    `quorum leader ${leaderId} lacks metadata that this node has committed (up to offset ${commitIndex}), because other ` +
    'voters lost their data directories or were restored from an old copy. This node has left the quorum, and may have the ' +
    'only copy of topics and records, so back up its data directories. To serve them again, stop every node, and run ' +
    '`jackdaw server recover-quorum` on this one and `jackdaw server rejoin` on the others. That discards what the others ' +
    'have changed without it, so first read "A node has left the quorum" in docs/operate/troubleshooting.md'
  );
}
