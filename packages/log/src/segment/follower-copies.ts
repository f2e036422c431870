/**
 * Tracks the followers that have copied this log from its start, so that they can pass the places where tombstones and
 * transaction markers have expired (B21).
 *
 * Whatever expired before a copy began is harmless, because the records that it canceled were gone by then. Whatever expires
 * ahead of the follower later spoils the copy, and the follower has to start again. So that a slow copy still finishes,
 * compaction postpones those expiries for as long as the follower makes progress.
 *
 * This state is only in memory. A copy that a new leader does not know starts again at the first such place.
 */
import type { NodeId, Offset } from '@jackdaw/base';

/** How long a follower that makes no progress keeps tombstones and markers from expiring. That is enough for a restart. */
export const maxCopyStallMs = 60_000;

export interface CopyPosition {
  /** The follower's durable offset. */
  readonly offset: Offset;
  /** True if the follower is in sync, or has the whole log. */
  readonly isCaughtUp: boolean;
  /** The monotonic time. */
  readonly nowMs: number;
}

interface Copy {
  offset: Offset;
  /** The monotonic time until which nothing expires from `offset` on. */
  heldUntilMs: number;
  /** False once the follower has caught up. It then holds nothing back, like any other follower. */
  isCopying: boolean;
  /** The offset after the last batch from which something has expired since the copy began, or 0. */
  expiredEnd: Offset;
}

export class FollowerCopies {
  /** Null until the first copy, so that most logs need no memory for it. */
  #copies: Map<NodeId, Copy> | null = null;
  /** The `expiredEnd` of the segment swap in progress, or 0. A copy that begins now may still read the old segments. */
  #swappingEnd: Offset = 0;

  has(followerId: NodeId): boolean {
    return this.#copies?.has(followerId) === true;
  }

  /** Called when a follower opens a fetch with an empty log. */
  begin(followerId: NodeId, { offset, isCaughtUp, nowMs }: CopyPosition): void {
    this.#copies ??= new Map();
    const previous = this.#copies.get(followerId);
    // A follower that cannot append, for example on a full disk, reopens its fetch again and again. That is not progress.
    const isStuck = previous?.isCopying === true && previous.offset === offset;
    const heldUntilMs = isStuck ? previous.heldUntilMs : nowMs + maxCopyStallMs;
    this.#copies.set(followerId, { offset, heldUntilMs, isCopying: !isCaughtUp, expiredEnd: this.#swappingEnd });
  }

  /** Called for every position that a follower reports. */
  onPosition(followerId: NodeId, { offset, isCaughtUp, nowMs }: CopyPosition): void {
    const copy = this.#copies?.get(followerId);
    if (copy === undefined) return;
    if (offset > copy.offset) copy.heldUntilMs = nowMs + maxCopyStallMs;
    if (isCaughtUp) copy.isCopying = false;
    copy.offset = offset;
  }

  /** Call this if another broker may have led, and sent the followers records that this log no longer has. */
  clear(): void {
    this.#copies = null;
  }

  /** Whether everything that has expired from `fetchOffset` on was gone before the follower copied its first record. */
  isUnspoiled(followerId: NodeId, fetchOffset: Offset): boolean {
    const copy = this.#copies?.get(followerId);
    return copy !== undefined && copy.expiredEnd <= fetchOffset;
  }

  /** Returns the offset from which tombstones and markers must not expire now. `nowMs` is monotonic. */
  expiryLimit(nowMs: number): Offset {
    let limit = Infinity;
    for (const { isCopying, heldUntilMs, offset } of this.#copies?.values() ?? []) {
      if (isCopying && nowMs < heldUntilMs) limit = Math.min(limit, offset);
    }
    return limit;
  }

  /** Runs a segment swap that removes expired tombstones or markers below `expiredEnd`. */
  async whileExpiring(expiredEnd: Offset, swap: () => Promise<void>): Promise<void> {
    for (const copy of this.#copies?.values() ?? []) copy.expiredEnd = Math.max(copy.expiredEnd, expiredEnd);
    this.#swappingEnd = expiredEnd;
    try {
      await swap();
    } finally {
      this.#swappingEnd = 0;
    }
  }
}
