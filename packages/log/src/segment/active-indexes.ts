/**
 * Bounds the offset and time indexes of all active segments, which stay in memory and grow with their segments.
 *
 * Beyond the limit, a segment whose indexes exceed an equal share rolls early, as it does at `segment.index.bytes`.
 */

/** Smaller indexes are not counted, so that most appends need no bookkeeping and early rolls never produce tiny segments. */
const minCountedBytes = 8_192;

export class ActiveIndexes {
  readonly #maxBytes: number;
  readonly #sizes = new Map<object, number>();
  #totalBytes = 0;

  constructor(maxBytes = Number.POSITIVE_INFINITY) {
    this.#maxBytes = maxBytes;
  }

  /** Records the size of a segment's indexes, and returns whether the segment should roll. */
  isOverShare(segment: { readonly indexBytes: number }): boolean {
    const { indexBytes } = segment;
    if (indexBytes <= minCountedBytes) return false;
    this.#totalBytes += indexBytes - (this.#sizes.get(segment) ?? 0);
    this.#sizes.set(segment, indexBytes);
    return this.#totalBytes > this.#maxBytes && indexBytes * this.#sizes.size >= this.#maxBytes;
  }

  /** Stops counting a segment that has been sealed or closed. */
  forget(segment: object): void {
    this.#totalBytes -= this.#sizes.get(segment) ?? 0;
    this.#sizes.delete(segment);
  }
}
