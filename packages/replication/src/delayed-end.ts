/**
 * The consumer-visible end of a partition with a delivery delay: the offset after the last record whose delay has elapsed.
 *
 * Only the leader's clock is used. The leader advances the due offset, which every replica persists. The visible end follows
 * once all in-sync replicas have done so. The next leader's due offset is therefore at or above any end that was ever visible,
 * and it reports no end until it has reached that offset again, as KIP-207 does for the high watermark (A28).
 */
import { assert, sometimes, type Offset } from '@jackdaw/base';
import type { DelayedDelivery } from './partition-leader.ts';

/** The offsets that the leader of a delayed partition pushes to its followers. */
export interface DeliveryEnds {
  readonly dueOffset: Offset;
  readonly visibleOffset: Offset;
}

/** The current state of the local replica. */
export interface DelayedReplica {
  readonly isLeader: boolean;
  readonly logStartOffset: Offset;
  readonly highWatermark: Offset;
  readonly logEndOffset: Offset;
}

export interface DelayedEndOptions {
  readonly replica: DelayedReplica;
  /** The due offset on disk, or null if none was ever stored. */
  readonly storedDueOffset: Offset | null;
  /** Starts writing the due offset to disk. The caller reports completion with {@link DelayedEnd.onStored}. */
  readonly store: (dueOffset: Offset) => void;
  /** Called when more records have become visible. */
  readonly onVisible: () => void;
}

export class DelayedEnd implements DelayedDelivery {
  readonly #options: DelayedEndOptions;
  /** The due offset. It never exceeds the log end offset. */
  #due: Offset;
  /** The highest due offset that has been written to disk. It never exceeds the due offset. */
  #stored: Offset;
  /** The end of the visible records. It never exceeds the due offset. */
  #visible: Offset = 0;
  /** On a leader, an upper bound on the visible end that any earlier leader exposed. */
  #inherited: Offset = 0;
  /** False if the log has records but no stored due offset, until a leader has searched it. */
  #isDueKnown: boolean;
  /** On a follower, whether it has received the visible end since startup. */
  #hasLeaderOffsets = false;

  constructor(options: DelayedEndOptions) {
    this.#options = options;
    this.#due = this.#stored = options.storedDueOffset ?? 0;
    this.#isDueKnown = options.storedDueOffset !== null || options.replica.logEndOffset === 0;
    this.onTruncated();
  }

  /** The visible end offset, or null while it is unknown. */
  get offset(): Offset | null {
    const { isLeader, highWatermark, logStartOffset } = this.#options.replica;
    const isKnown = isLeader
      ? this.#isDueKnown && Math.min(highWatermark, this.#visible) >= this.#inherited
      : this.#hasLeaderOffsets;
    return isKnown ? Math.max(this.#visible, logStartOffset) : null;
  }

  get ends(): DeliveryEnds {
    return { dueOffset: this.#due, visibleOffset: this.#visible };
  }

  get dueOffset(): Offset {
    return this.#due;
  }

  get storedDueOffset(): Offset {
    return this.#stored;
  }

  get shownOffset(): Offset {
    return Math.max(this.#visible, this.#inherited);
  }

  /** Whether the leader must search the log for records that have become due. */
  get needsSearch(): boolean {
    return !this.#isDueKnown || this.#due < this.#options.replica.highWatermark;
  }

  /**
   * Adopts the due offset and visible end that a leader has decided. That leader is another broker, or this broker before the
   * topic had a delivery delay.
   */
  learn({ dueOffset, visibleOffset }: DeliveryEnds): void {
    this.#isDueKnown = true;
    this.#hasLeaderOffsets = true;
    this.#raiseDue(Math.min(dueOffset, this.#options.replica.logEndOffset));
    this.show(Math.min(visibleOffset, this.#due));
  }

  show(offset: Offset): void {
    if (offset <= this.#visible) return;
    assert(offset <= this.#due, 'a record would become visible before it is due');
    this.#visible = offset;
    this.#options.onVisible();
  }

  /** Called on a role change. `inherited` is an upper bound on the end that consumers have already seen. */
  onRoleChanged(inherited: Offset = this.#due): void {
    this.#inherited = inherited;
    if (this.#options.replica.isLeader && this.#visible < inherited) {
      sometimes('broker: new leader does not know the visible end yet');
    }
  }

  /** Applies the result of the leader's search: all records below `offset` are due. Returns whether that is new. */
  onDue(offset: Offset): boolean {
    if (offset <= this.#due && this.#isDueKnown) return false;
    this.#raiseDue(offset);
    if (!this.#isDueKnown) this.#inherited = this.#due;
    this.#isDueKnown = true;
    return true;
  }

  /** Called when a due offset is on disk. A truncation may have lowered the due offset since the write started. */
  onStored(offset: Offset): void {
    this.#stored = Math.min(offset, this.#due);
  }

  /**
   * Lowers the offsets after a truncation, because records written in place of the truncated ones must wait for their own
   * delay.
   */
  onTruncated(): void {
    const end = this.#options.replica.logEndOffset;
    if (this.#due <= end) return;
    this.#due = end;
    this.#stored = Math.min(this.#stored, end);
    this.#visible = Math.min(this.#visible, end);
    this.#options.store(end);
  }

  #raiseDue(offset: Offset): void {
    if (offset <= this.#due) return;
    this.#due = offset;
    this.#options.store(offset);
  }
}
