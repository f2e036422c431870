/**
 * The completed transactions of a partition whose marker may not be below the high watermark yet. They still hold back the last
 * stable offset.
 *
 * The log learns the high watermark only when it is asked for the last stable offset, which may never happen on a follower or
 * during recovery. So beyond a fixed number, old transactions are merged into one that starts with the earliest and ends with the
 * latest. That can only delay the last stable offset.
 */
import type { Offset } from '@jackdaw/base';

interface Span {
  readonly firstOffset: Offset;
  /** The offset of the marker. */
  readonly lastOffset: Offset;
}

const maxSpans = 128;
/** The newest spans are never merged. */
const exactSpans = 32;
/**
 * Limits merging: the markers of a merged span cover at most this fraction of the offset range of all markers. The high watermark
 * can then pass the spans one by one, so the last stable offset keeps advancing.
 */
const maxMergedShare = 1 / 16;

export class UnreplicatedTransactions {
  /** In marker order. */
  #spans: Span[] = [];
  /** No remaining marker is below this offset. */
  #fromOffset: Offset = 0;

  get size(): number {
    return this.#spans.length;
  }

  add(firstOffset: Offset, lastOffset: Offset): void {
    if (this.#spans.length === 0) this.#fromOffset = lastOffset;
    if (this.#spans.push({ firstOffset, lastOffset }) > maxSpans) this.#merge(lastOffset);
  }

  /** Forgets the transactions that are replicated, and returns the lowest first offset of the others, or Infinity. */
  firstOffset(highWatermark: Offset): Offset {
    while ((this.#spans[0]?.lastOffset ?? Infinity) < highWatermark) this.#fromOffset = (this.#spans.shift() as Span).lastOffset;
    let first = Infinity;
    for (const { firstOffset } of this.#spans) first = Math.min(first, firstOffset);
    return first;
  }

  #merge(endOffset: Offset): void {
    const maxWidth = (endOffset - this.#fromOffset) * maxMergedShare;
    const newest = this.#spans.splice(-exactSpans);
    const merged: Span[] = [];
    for (const span of this.#spans) {
      const last = merged.at(-1);
      if (last === undefined || span.lastOffset - (merged.at(-2)?.lastOffset ?? this.#fromOffset) > maxWidth) merged.push(span);
      else merged[merged.length - 1] = { firstOffset: Math.min(last.firstOffset, span.firstOffset), lastOffset: span.lastOffset };
    }
    this.#spans = merged.concat(newest);
  }
}
