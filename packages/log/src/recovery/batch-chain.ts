/**
 * Checks during recovery that each batch continues the previous one (B2, B3).
 *
 * Offsets must be contiguous, unless Kafka may have compacted the log, and epochs must never decrease. The log is truncated at
 * the first violation.
 *
 * There are two causes: valid but stale batches, left when a crash undid a truncation but kept later writes, and a corrupt base
 * offset or epoch, which the CRC does not cover. A batch that follows a gap or raises the epoch is therefore suspect until the
 * next batch confirms it.
 */

import type { BytePosition, LeaderEpoch, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch } from '@jackdaw/protocol';
import type { Segment } from '../segment/segment.ts';

export interface BatchLocation {
  segment: Segment;
  position: BytePosition;
}

/** The first batch of a leader epoch. */
export interface EpochRaise {
  readonly location: BatchLocation;
  readonly baseOffset: Offset;
  readonly epoch: LeaderEpoch;
}

export class BatchChain {
  readonly #mayHaveGaps: boolean;
  #nextOffset: Offset;
  #epoch: LeaderEpoch;
  /** Set if the last batch raised the leader epoch. `from` is the epoch before it. */
  #raise: (EpochRaise & { readonly from: LeaderEpoch }) | null = null;
  /** The first batch of each epoch, in order. */
  readonly raises: EpochRaise[] = [];
  /** The location of the last batch, if it follows an offset gap and no later batch has confirmed it. */
  gap: BatchLocation | null = null;
  /** The segment's last offset gap, even if it was confirmed. */
  #lastGap: { readonly location: BatchLocation; readonly size: number } | null = null;
  /** The location of an earlier accepted batch that the latest rejected batch shows to be invalid. */
  suspect: BatchLocation | null = null;

  constructor(start: { nextOffset: Offset; epoch: LeaderEpoch; mayHaveGaps: boolean }) {
    this.#nextOffset = start.nextOffset;
    this.#epoch = start.epoch;
    this.#mayHaveGaps = start.mayHaveGaps;
  }

  /** The offset after the last accepted batch. */
  get nextOffset(): Offset {
    return this.#nextOffset;
  }

  /** The last batch, if it is the first one of its epoch. */
  get lastRaise(): EpochRaise | null {
    return this.#raise;
  }

  /** Whether the segment's base offset continues the previous segment. */
  canContinueWith(segment: Segment): boolean {
    const isGap = segment.baseOffset > this.#nextOffset;
    if (segment.baseOffset < this.#nextOffset) this.suspect = this.#causeOfOverlap(segment.baseOffset);
    if (segment.baseOffset < this.#nextOffset || (isGap && !this.#mayHaveGaps)) return false;
    this.gap = null;
    this.#lastGap = null;
    this.#nextOffset = segment.baseOffset;
    return true;
  }

  /** Adds the next batch. Returns false if the log must end before it, or before the batch in `suspect` if that is set. */
  add(bytes: Uint8Array, position: number, location: BatchLocation): boolean {
    const baseOffset = batchBaseOffset(bytes, position);
    const epoch = batchLeaderEpoch(bytes, position);
    const isGap = baseOffset > this.#nextOffset;
    if (baseOffset < this.#nextOffset) this.suspect = this.#causeOfOverlap(baseOffset);
    if (baseOffset < this.#nextOffset || (isGap && !this.#mayHaveGaps)) return false;
    // The batch that raised the epoch is corrupt, or was written after a truncation that a crash undid. Either way it can be
    // dropped.
    const isLower = epoch < this.#epoch;
    if (isLower && this.#raise !== null && epoch >= this.#raise.from) this.suspect = this.#raise.location;
    if (isLower) return false;
    this.gap = isGap ? location : null;
    if (isGap) this.#lastGap = { location, size: baseOffset - this.#nextOffset };
    this.#raise = epoch > this.#epoch ? { location, baseOffset, epoch, from: this.#epoch } : null;
    if (this.#raise !== null) this.raises.push(this.#raise);
    this.#epoch = Math.max(epoch, this.#epoch);
    this.#nextOffset = batchLastOffset(bytes, position) + 1;
    return true;
  }

  /**
   * A batch at `offset` overlaps the earlier ones. Returns the location of the offset gap that probably caused this: the last gap
   * if the overlap has the same size, otherwise an unconfirmed gap, or null.
   */
  #causeOfOverlap(offset: Offset): BatchLocation | null {
    return this.#nextOffset - offset === this.#lastGap?.size ? this.#lastGap.location : this.gap;
  }
}
