/**
 * Where the last reads of a log ended in its files. A consumer goes on from there, so its next read needs no search for its first
 * batch, which is a second read from the file.
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import type { Segment } from '../segment/segment.ts';

/** With more readers of one log than that, some search as before. */
const maxEnds = 16;

export interface ReadPlace {
  /** A compaction puts another one in its place, with the same base offset. */
  readonly segment: Segment;
  readonly offset: Offset;
  /** Of the log, when the read began: after another truncation the file has something else there. */
  readonly truncations: number;
}

export class ReadEnds {
  /** Oldest first. */
  readonly #ends: { readonly place: ReadPlace; readonly position: BytePosition }[] = [];

  note(place: ReadPlace, position: BytePosition): void {
    if (this.#ends.length === maxEnds) this.#ends.shift();
    this.#ends.push({ place, position });
  }

  /** Where the batch behind a read begins; null unless one has ended at this offset. */
  take({ segment, offset, truncations }: ReadPlace): BytePosition | null {
    const at = this.#ends.findIndex(({ place }) => place.offset === offset);
    const [end] = at < 0 ? [] : this.#ends.splice(at, 1);
    return end?.place.segment === segment && end.place.truncations === truncations ? end.position : null;
  }
}
