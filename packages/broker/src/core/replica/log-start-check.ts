/**
 * Corrects the log start offset of a leader that has restarted with an outdated checkpoint, so that deleted records do not stay
 * readable (B14).
 *
 * Followers normally take their log start offset from the leader. Here the leader takes it from them, but only as far as two of
 * them agree: one follower's disk must not be able to delete records on every replica.
 */
import type { NodeId, Offset } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { PartitionLeader, PartitionState } from '@jackdaw/replication';

/** The parts of a replica that the check uses. It removes itself from `startCheck` once every follower has reported. */
interface CheckedReplica {
  startCheck: LogStartCheck | null;
  readonly bounds: { readonly localLogStartOffset: Offset };
  readonly desired: { readonly state: PartitionState };
  deleteLocalBefore(leader: PartitionLeader, offset: Offset): ErrorCode;
}

export class LogStartCheck {
  readonly #replica: CheckedReplica;
  readonly #loadedEndOffset: Offset;
  readonly #onAdopted: (formerStartOffset: Offset) => void;
  /** The log start offset that each follower reported first. Later reports also reflect the follower's own retention. */
  readonly #startOffsets = new Map<NodeId, Offset>();

  /** `loadedEndOffset` is where the log ended at startup. No earlier leader can have deleted the records after it. */
  constructor(replica: CheckedReplica, loadedEndOffset: Offset, onAdopted: (formerStartOffset: Offset) => void) {
    this.#replica = replica;
    this.#loadedEndOffset = loadedEndOffset;
    this.#onAdopted = onAdopted;
  }

  /** Call this after the leader has processed a follower's position. */
  onPosition(leader: PartitionLeader, brokerId: NodeId, logStartOffset: Offset): void {
    const replica = this.#replica;
    if (!this.#startOffsets.has(brokerId)) this.#startOffsets.set(brokerId, logStartOffset);
    const [, agreed = 0] = [...this.#startOffsets.values()].sort((a, b) => b - a);
    const formerStartOffset = replica.bounds.localLogStartOffset;
    if (agreed > formerStartOffset && agreed <= this.#loadedEndOffset) {
      // The deletion fails if the high watermark has not reached the offset yet. The next report from a follower retries it.
      if (replica.deleteLocalBefore(leader, agreed) !== ErrorCode.NONE) return;
      this.#onAdopted(formerStartOffset);
    }
    if (this.#startOffsets.size >= replica.desired.state.replicas.length - 1) replica.startCheck = null;
  }
}
