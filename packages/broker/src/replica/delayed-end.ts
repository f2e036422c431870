/**
 * Tracks the consumer-visible end of a partition with a delivery delay (`jackdaw.delivery.delay.ms`): the offset after the last
 * record whose delay has elapsed.
 *
 * Only the leader's clock is used. The leader advances the due offset, which every replica persists. The visible end follows
 * once all in-sync replicas have done so. The next leader's due offset is therefore at or above any end that was ever visible,
 * and it reports no end until it has reached that offset again, as KIP-207 does for the high watermark (A28).
 */
import { sometimes, type Clock, type Offset, type Timer, type Timers } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import { batchBaseOffset, batchMaxTimestamp, eachBatch } from '@jackdaw/protocol';
import type { DelayedDelivery, PartitionLeader } from '@jackdaw/replication';
import type { DeliveryEnds } from '../rpc/push-codec.ts';
import type { DueOffsets, PartitionId } from './due-offsets.ts';

export interface DelayedPartition extends PartitionId {
  readonly log: PartitionLog | null;
  readonly leader: PartitionLeader | null;
  readonly highWatermark: Offset;
  /** Wakes waiting fetches and the replication streams. */
  notifyHighWatermark(): void;
}

export interface DelayedEndOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly dueOffsets: DueOffsets;
  /** Called on a follower when it has persisted a due offset to report to its leader. */
  readonly onStored: () => void;
}

/** The end of the due records, and when the next one is due. `nextAtMs` is null if all committed records are due. */
interface DueRecords {
  readonly offset: Offset;
  readonly nextAtMs: number | null;
}

/** The backoff after a failed search. The log may be offline or about to close. */
const retryMs = 1_000;
/** Timers do not react to wall-clock changes, so long waits are split up. */
const maxTimerMs = 1_000;
const maxReadBytes = 64 << 10;

export class DelayedEnd implements DelayedDelivery {
  readonly #partition: DelayedPartition;
  readonly #options: DelayedEndOptions;
  #delayMs = 0;
  /** The due offset. It never exceeds the log end offset. */
  #due: Offset;
  /** The highest due offset that has been written to disk. */
  #stored: Offset;
  #visible: Offset = 0;
  /** On a leader, an upper bound on the visible end that any earlier leader exposed. */
  #inherited: Offset = 0;
  /** False if the log has records but no stored due offset, until a leader has searched it. */
  #isDueKnown: boolean;
  /** On a follower, whether it has received the visible end since startup. */
  #hasLeaderOffsets = false;
  #timer: Timer | null = null;
  #isSearching = false;
  #isClosed = false;

  constructor(partition: DelayedPartition, options: DelayedEndOptions) {
    this.#partition = partition;
    this.#options = options;
    const stored = options.dueOffsets.get(partition);
    this.#due = this.#stored = stored ?? 0;
    this.#isDueKnown = stored !== null || this.#logEndOffset === 0;
    this.onTruncated();
  }

  /** The visible end offset, or null while it is unknown. */
  get offset(): Offset | null {
    const { leader, highWatermark, log } = this.#partition;
    const isKnown =
      leader === null ? this.#hasLeaderOffsets : this.#isDueKnown && Math.min(highWatermark, this.#visible) >= this.#inherited;
    return isKnown ? Math.max(this.#visible, log?.logStartOffset ?? 0) : null;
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

  get #logEndOffset(): Offset {
    return this.#partition.log?.logEndOffset ?? 0;
  }

  setDelay(delayMs: number): void {
    if (delayMs === this.#delayMs) return;
    this.#delayMs = delayMs;
    this.#restartSearch();
  }

  /** Adopts offsets that a leader has decided: another broker, or this one before the delay was set. */
  learn({ dueOffset, visibleOffset }: DeliveryEnds): void {
    this.#isDueKnown = true;
    this.#hasLeaderOffsets = true;
    this.#raiseDue(Math.min(dueOffset, this.#logEndOffset));
    this.show(Math.min(visibleOffset, this.#due));
  }

  show(offset: Offset): void {
    if (offset <= this.#visible) return;
    this.#visible = offset;
    this.#partition.notifyHighWatermark();
  }

  /** Called on a role change. `inherited` is an upper bound on the end that consumers have already seen. */
  onRole(inherited: Offset = this.#due): void {
    const { leader } = this.#partition;
    this.#inherited = inherited;
    if (leader !== null && this.#visible < inherited) sometimes('broker: new leader does not know the visible end yet');
    leader?.delayDelivery(this, this.#options.clock.monotonicMs());
    this.#restartSearch();
  }

  /**
   * Lowers the offsets after a truncation, because records written in place of the truncated ones must wait for their own
   * delay.
   */
  onTruncated(): void {
    const end = this.#logEndOffset;
    if (this.#due <= end) return;
    this.#due = end;
    this.#stored = Math.min(this.#stored, end);
    this.#visible = Math.min(this.#visible, end);
    this.#store();
  }

  /** Starts a search when the high watermark advances, unless a search or a timer is already pending. */
  onHighWatermark(): void {
    const { leader, log } = this.#partition;
    if (leader === null || log === null || this.#isClosed || this.#isSearching || this.#timer !== null) return;
    if (this.#isDueKnown && this.#due >= leader.highWatermark) return;
    this.#isSearching = true;
    void this.#search(leader, log);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#partition.leader?.delayDelivery(null, this.#options.clock.monotonicMs());
  }

  #restartSearch(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.onHighWatermark();
  }

  async #search(leader: PartitionLeader, log: PartitionLog): Promise<void> {
    const delayMs = this.#delayMs;
    // Ignore read errors here. Regular reads of the log will report them.
    const found = await this.#find(log, leader.highWatermark).catch(() => null);
    if (this.#isClosed) return;
    const isCurrent = this.#partition.leader === leader && this.#delayMs === delayMs;
    if (isCurrent && found !== null) this.#onFound(leader, found.offset);
    this.#isSearching = false;
    if (!isCurrent || found?.nextAtMs === null) this.onHighWatermark();
    else if (found === null) this.#timer = this.#options.timers.setTimer(retryMs, () => this.#restartSearch());
    else this.#searchAt(found.nextAtMs);
  }

  async #find(log: PartitionLog, highWatermark: Offset): Promise<DueRecords | null> {
    const delayMs = this.#delayMs;
    const notDueFromMs = this.#options.clock.wallMs() - delayMs + 1;
    const firstNotDue = await log.offsetForTimestamp(notDueFromMs, highWatermark);
    if (firstNotDue === null) return { offset: highWatermark, nextAtMs: null };
    if (firstNotDue.offset >= this.#due) return { offset: firstNotDue.offset, nextAtMs: firstNotDue.timestamp + delayMs };
    // A faster clock made this record due. The time index cannot find lower timestamps after it, so scan the batches.
    sometimes('broker: record that is due is too young for this clock');
    const fetchOffset = Math.max(this.#due, log.logStartOffset);
    if (fetchOffset >= highWatermark) return { offset: highWatermark, nextAtMs: null };
    const read = await log.read({ fetchOffset, maxOffset: highWatermark, maxBytes: maxReadBytes, minOneBatch: true });
    if (read.kind !== 'data' || read.nextOffset <= fetchOffset) return null;
    for (const chunk of read.chunks) {
      for (const position of eachBatch(chunk)) {
        const timestamp = batchMaxTimestamp(chunk, position);
        if (timestamp >= notDueFromMs) return { offset: batchBaseOffset(chunk, position), nextAtMs: timestamp + delayMs };
      }
    }
    return { offset: read.nextOffset, nextAtMs: 0 };
  }

  #onFound(leader: PartitionLeader, offset: Offset): void {
    const isNew = offset > this.#due || !this.#isDueKnown;
    if (!isNew) return;
    this.#raiseDue(offset);
    if (!this.#isDueKnown) this.#inherited = this.#due;
    this.#isDueKnown = true;
    leader.onLocalProgress(this.#options.clock.monotonicMs());
    this.#partition.notifyHighWatermark();
  }

  #searchAt(atMs: number): void {
    const { clock, timers } = this.#options;
    this.#timer = timers.setTimer(Math.min(Math.max(1, atMs - clock.wallMs()), maxTimerMs), () => {
      if (clock.wallMs() < atMs) this.#searchAt(atMs);
      else this.#restartSearch();
    });
  }

  #raiseDue(offset: Offset): void {
    if (offset <= this.#due) return;
    this.#due = offset;
    this.#store();
  }

  #store(): void {
    const { dueOffsets, clock, onStored } = this.#options;
    dueOffsets.set(this.#partition, this.#due, (offset) => {
      if (this.#isClosed) return;
      this.#stored = Math.min(offset, this.#due);
      const { leader } = this.#partition;
      if (leader === null) onStored();
      else leader.onLocalProgress(clock.monotonicMs());
    });
  }
}
