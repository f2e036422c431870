/**
 * Passes large writes to TLS in slices.
 *
 * Node encrypts a write in one piece, into a buffer that it keeps for as long as the connection lives. Every consumer would thus
 * hold a copy of its largest response, which no memory limit counts. Encrypting it would also block the event loop.
 */
import { Buffer } from 'node:buffer';
import type { Writable } from 'node:stream';

export const maxSliceBytes = 64 * 1024;

interface Piece {
  readonly chunk: Uint8Array | string;
  readonly encoding: BufferEncoding;
}

type Done = (error?: Error | null) => void;

/** Each slice is passed on once the previous one has been sent. A write still completes as a whole. */
export function sliceWrites(socket: Writable): void {
  const write = socket._write.bind(socket);
  const writev = socket._writev?.bind(socket);
  if (writev === undefined) throw new TypeError('the stream cannot write several chunks at once');
  const writeSlices = (slices: Iterator<Piece[], void>, done: Done): void => {
    const slice = slices.next();
    if (slice.done === true) done();
    else writev(slice.value, (error) => (error ? done(error) : writeSlices(slices, done)));
  };
  socket._write = (chunk: Piece['chunk'], encoding, done) => {
    if (chunk.length <= maxSliceBytes) write(chunk, encoding, done);
    else writeSlices(slicesOf([{ chunk, encoding }]), done);
  };
  socket._writev = (pieces: Piece[], done) => {
    if (pieces.reduce((sum, { chunk }) => sum + chunk.length, 0) <= maxSliceBytes) writev(pieces, done);
    else writeSlices(slicesOf(pieces), done);
  };
}

function* slicesOf(pieces: readonly Piece[]): Generator<Piece[], void> {
  let slice: Piece[] = [];
  let roomBytes = maxSliceBytes;
  for (const { chunk, encoding } of pieces) {
    for (let rest = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk; rest.length > 0;) {
      const part = rest.subarray(0, roomBytes);
      rest = rest.subarray(part.length);
      slice.push({ chunk: part, encoding });
      roomBytes -= part.length;
      if (roomBytes > 0) continue;
      yield slice;
      slice = [];
      roomBytes = maxSliceBytes;
    }
  }
  if (slice.length > 0) yield slice;
}
