/**
 * Keeps a salvaged leader from replicating its gap to a follower while another replica may still have those records (A30).
 *
 * A follower that copied the gap would join the ISR and could take over, and the salvaged replica would then fetch its own gap
 * back. So the leader serves only the followers that have the most of the lost range. One of them takes over when it has caught
 * up, and all other replicas fetch the range from it.
 */
import type { LeaderEpoch, NodeId, Offset } from '@jackdaw/base';
import type { Gap } from '@jackdaw/log';
import type { BrokerState, PartitionState } from '@jackdaw/replication';

export interface GapGuardOptions {
  readonly nodeId: NodeId;
  readonly gap: Gap;
  /** The brokers that the election did not wait for, because it was forced or unclean elections are enabled. */
  readonly skipped: readonly NodeId[];
  readonly broker: (id: NodeId) => BrokerState | undefined;
  /** Called when a follower is held back for brokers that are down. */
  readonly onBlocked: (brokerIds: readonly NodeId[]) => void;
}

export class GapGuard {
  readonly #options: GapGuardOptions;
  /** Where each follower's log ended at its latest fetch in `#leaderEpoch`, limited to the gap. */
  readonly #endOffsets = new Map<NodeId, Offset>();
  #leaderEpoch: LeaderEpoch = -1;

  constructor(options: GapGuardOptions) {
    this.#options = options;
  }

  /** Whether the leader may serve a follower whose log matches its own up to `fetchOffset`. */
  admit(followerId: NodeId, fetchOffset: Offset, { leaderEpoch, replicas }: PartitionState): boolean {
    const { nodeId, gap, skipped, broker, onBlocked } = this.#options;
    if (leaderEpoch !== this.#leaderEpoch) this.#endOffsets.clear();
    this.#leaderEpoch = leaderEpoch;
    const endOffset = Math.min(Math.max(fetchOffset, gap.startOffset), gap.endOffset);
    this.#endOffsets.set(followerId, endOffset);
    const ahead = replicas.filter((id) => {
      const state = broker(id);
      if (id === nodeId || state === undefined || state.isOffline === true) return false;
      // A replica that has not fetched yet may have the whole range.
      return (this.#endOffsets.get(id) ?? (skipped.includes(id) ? gap.startOffset : gap.endOffset)) > endOffset;
    });
    const down = ahead.filter((id) => broker(id)?.isFenced === true);
    if (down.length > 0) onBlocked(down);
    return ahead.length === 0;
  }
}
