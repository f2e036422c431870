/**
 * A long text that several readers can consume at their own pace. It is generated in time slices, only as far as the fastest
 * reader has read. Memory is held only for the distance between the slowest and the fastest reader.
 */
import { Buffer } from 'node:buffer';
import { Slices, type EventLoop } from '@jackdaw/base';

/** One piece of the text, linked to the next. Pieces that no reader holds are garbage collected. */
export interface PagePiece {
  readonly bytes: Buffer;
  /** Resolves to the next piece, or null at the end. Rejects if generating the text threw. */
  next(): Promise<PagePiece | null>;
}

/** A small part of the text. A promise must resolve without waiting for I/O or a timer. */
export type PagePart = string | Promise<string>;

/** The target length of a piece, which may be slightly exceeded. */
const pieceLength = 64 * 1024;

/** Returns the first piece, which is empty for an empty text. Each part must be small, because it is generated synchronously. */
export async function pageStream(parts: Iterator<PagePart, void>, work: string, loop: EventLoop): Promise<PagePiece> {
  const slices = new Slices(work, loop, { isPeriodic: true });
  const read = async (): Promise<PagePiece | null> => {
    const texts: string[] = [];
    let length = 0;
    while (length < pieceLength) {
      const part = parts.next();
      if (part.done === true) break;
      const text = typeof part.value === 'string' ? part.value : await part.value;
      texts.push(text);
      length += text.length;
      if (slices.isOver) await new Promise<void>(slices.next);
    }
    return length === 0 ? null : pieceOf(texts.join(''));
  };
  const pieceOf = (text: string): PagePiece => {
    let following: Promise<PagePiece | null> | null = null;
    // Generate the next piece once, and share it among all readers.
    return { bytes: Buffer.from(text), next: () => (following ??= read()) };
  };
  return (await read()) ?? pieceOf('');
}

export async function* bytesOf(first: PagePiece): AsyncGenerator<Buffer> {
  for (let piece: PagePiece | null = first; piece !== null; piece = await piece.next()) yield piece.bytes;
}
