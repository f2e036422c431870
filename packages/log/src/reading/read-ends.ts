/**
 * Caches the file positions at which recent reads ended. A consumer's next fetch usually starts there, which saves the extra
 * disk read that finding its first batch would need.
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import type { Segment } from '../segment/segment.ts';

/** The number of cached positions per log. Additional readers fall back to searching. */
const maxEnds = 16;

export interface ReadCursor {
  /** Compared by identity, because compaction replaces a segment with one that has the same base offset. */
  readonly segment: Segment;
  readonly offset: Offset;
  /** The log's truncation count when the read started. Any later truncation invalidates the position. */
  readonly truncations: number;
}

export class ReadEnds {
  /** The cached positions, oldest first. */
  readonly #ends: { readonly cursor: ReadCursor; readonly position: BytePosition }[] = [];

  add(cursor: ReadCursor, position: BytePosition): void {
    if (this.#ends.length === maxEnds) this.#ends.shift();
    this.#ends.push({ cursor, position });
  }

  /** Removes and returns the file position of `offset`, or null if no recent read ended there. */
  take({ segment, offset, truncations }: ReadCursor): BytePosition | null {
    const at = this.#ends.findIndex(({ cursor }) => cursor.offset === offset);
    const [end] = at < 0 ? [] : this.#ends.splice(at, 1);
    return end?.cursor.segment === segment && end.cursor.truncations === truncations ? end.position : null;
  }
}
