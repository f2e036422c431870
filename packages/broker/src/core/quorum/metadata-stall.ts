/**
 * Detects that this node cannot store metadata which a majority of the voters has stored. It then applies nothing more, so its
 * image goes stale, and as the quorum leader it can respond to nobody.
 */
import type { RaftIndex } from '@jackdaw/base';

export interface QuorumProgress {
  readonly lastIndex: RaftIndex;
  readonly commitIndex: RaftIndex;
  readonly appliedIndex: RaftIndex;
  /** The age of the database write in progress, or 0 if there is none. */
  readonly writingMs: number;
}

/** How many times longer than the majority this node must take. So no node is stalled if all disks are slow. */
const stallFactor = 4;
const maxTimedEntries = 64;

export class MetadataStall {
  /** Some of the entries that have not been applied, oldest first. */
  #entries: { readonly index: RaftIndex; readonly seenMs: number; committedMs: number | null }[] = [];

  /** Returns how long the node has been stalled, or 0. Call it several times a second. */
  measure({ lastIndex, commitIndex, appliedIndex, writingMs }: QuorumProgress, nowMs: number): number {
    this.#entries = this.#entries.filter(({ index }) => index > appliedIndex && index <= lastIndex);
    if (lastIndex > (this.#entries.at(-1)?.index ?? appliedIndex) && this.#entries.length < maxTimedEntries) {
      this.#entries.push({ index: lastIndex, seenMs: nowMs, committedMs: null });
    }
    for (const entry of this.#entries) if (entry.index <= commitIndex) entry.committedMs ??= nowMs;
    for (const { seenMs, committedMs } of this.#entries) {
      if (committedMs === null) break;
      const stalledMs = Math.min(nowMs - committedMs, writingMs);
      if (stalledMs > stallFactor * (committedMs - seenMs)) return stalledMs;
    }
    return 0;
  }
}
