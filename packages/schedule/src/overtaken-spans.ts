/**
 * Tracks where the log must not start because an earlier record decides what a later one means.
 *
 * A transactional record takes effect at its commit, so it can replace or cancel a record with a higher offset. If the log
 * started between the two, the next leader would see only the replaced record, and deliver it. Likewise, it would accept a stale
 * copy of a repeating record if it did not see the original.
 */
import type { Offset } from '@jackdaw/base';

export class OvertakenSpans {
  #spans: { first: Offset; last: Offset }[] = [];

  /** Records that the record at `offset` has replaced or cancelled the one at `replacedOffset`. */
  add(offset: Offset, replacedOffset: Offset): void {
    if (replacedOffset < offset) return;
    const span = this.#spans.at(-1);
    if (span !== undefined && span.first <= offset && offset <= span.last) span.last = Math.max(span.last, replacedOffset);
    else this.#spans.push({ first: offset, last: replacedOffset });
  }

  /**
   * Returns the highest offset, at most `offset`, at which the log can start without separating a replaced record from the
   * transactional record that replaced it. Also forgets the spans below `logStartOffset`.
   */
  roundDown(offset: Offset, logStartOffset: Offset): Offset {
    this.#spans = this.#spans.filter(({ last }) => last >= logStartOffset);
    let lowest = offset;
    for (const { first, last } of this.#spans) if (first < offset && offset <= last) lowest = Math.min(lowest, first);
    return lowest;
  }
}
