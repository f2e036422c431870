/**
 * Finds the complete Kafka frames in a byte stream: a four-byte big-endian length, followed by that many bytes.
 *
 * A frame within one received chunk is passed on without copying. A frame that spans chunks is concatenated once, when it is
 * complete. Memory therefore grows with what a peer has actually sent, not with the length that it announced (F4). Only a large
 * frame gets its buffer early, so that it is never in memory twice. By then its connection has reserved the memory for it.
 */
import { sometimes } from '@jackdaw/base';
import { Buffer } from 'node:buffer';

/** The peer announced a frame length that this listener does not accept. The connection must be closed. */
export class FrameLengthError extends Error {
  override readonly name = 'FrameLengthError';
}

export const lengthFieldBytes = 4;
const noFrames = Buffer.alloc(0);
/** Small chunks are concatenated once a partial frame has this many. */
const maxSmallChunks = 256;
const smallChunkBytes = 4096;
const socketReadBytes = 64 * 1024;
/** A frame that is still incomplete at this size is assembled in its own buffer. */
const largeFrameBytes = 4 * 1024 * 1024;

export interface FrameReaderOptions {
  readonly minFrameBytes?: number | undefined;
  /** Whether the reader may free a chunk once it has copied it. */
  readonly ownsChunks?: boolean;
}

export class FrameReader {
  readonly #ownsChunks: boolean;
  #maxFrameBytes: number;
  #minFrameBytes: number;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  /** The buffer of an incomplete large frame. It is then the only element of `#chunks`. */
  #large: Buffer | null = null;

  /** `maxFrameBytes` is `socket.request.max.bytes`, or a smaller limit before authentication. */
  constructor(maxFrameBytes: number, { minFrameBytes = minRequestBytes, ownsChunks = false }: FrameReaderOptions = {}) {
    this.#ownsChunks = ownsChunks;
    this.#maxFrameBytes = maxFrameBytes;
    this.#minFrameBytes = minFrameBytes;
  }

  /** Switches to the size limits for regular requests, after authentication. */
  acceptRequests(maxFrameBytes: number): void {
    this.#maxFrameBytes = maxFrameBytes;
    this.#minFrameBytes = minRequestBytes;
  }

  /** The bytes received so far of the incomplete frame. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** The announced size of the incomplete frame. Use it only when more than four bytes are buffered. */
  get pendingFrameBytes(): number {
    return this.#announcedBytes() ?? this.#bufferedBytes;
  }

  /** Discards the incomplete frame. */
  clear(): void {
    this.#large = null;
    this.#chunks = [];
    this.#bufferedBytes = 0;
  }

  /** Takes a received chunk and returns the frames that it completes, with their prefixes. Throws {@link FrameLengthError}. */
  push(chunk: Buffer): Buffer {
    if (this.#large !== null) return this.#pushLarge(this.#large, chunk);
    if (this.#bufferedBytes > 0) {
      sometimes('broker: frame received in pieces');
      this.#chunks.push(chunk);
      this.#bufferedBytes += chunk.length;
      this.#joinSmallChunks();
      const needed = this.#announcedBytes();
      if (needed === null) return noFrames;
      if (this.#bufferedBytes < needed) {
        if (this.#bufferedBytes >= largeFrameBytes) this.#beginLarge(needed);
        return noFrames;
      }
      chunk = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks, this.#bufferedBytes);
      // Free all chunks but the first, which may also hold earlier frames that are still in use.
      if (this.#ownsChunks) for (let index = 1; index < this.#chunks.length; index++) free(this.#chunks[index] as Buffer);
      this.#chunks = [];
      this.#bufferedBytes = 0;
    }
    let position = 0;
    while (chunk.length - position >= lengthFieldBytes) {
      const length = this.#checkLength(chunk.readInt32BE(position));
      const end = position + lengthFieldBytes + length;
      if (end > chunk.length) break;
      position = end;
    }
    if (position === chunk.length) return chunk;
    const rest = chunk.subarray(position);
    this.#chunks = [rest];
    this.#bufferedBytes = rest.length;
    return chunk.subarray(0, position);
  }

  #beginLarge(frameBytes: number): void {
    // Leave room for one more socket read, because the frame's last chunk may also contain the frames that follow.
    const large = Buffer.allocUnsafeSlow(frameBytes + socketReadBytes);
    let position = 0;
    for (const chunk of this.#chunks) position += chunk.copy(large, position);
    this.#large = large;
    this.#chunks = [large];
  }

  #pushLarge(large: Buffer, chunk: Buffer): Buffer {
    const start = this.#bufferedBytes;
    const end = start + chunk.length;
    chunk.copy(large, start);
    this.#bufferedBytes = end;
    if (end < large.length - socketReadBytes) return noFrames;
    this.clear();
    return this.push(end <= large.length ? large.subarray(0, end) : Buffer.concat([large.subarray(0, start), chunk]));
  }

  /** Returns the total size of the incomplete frame, or null until its length prefix has arrived. */
  #announcedBytes(): number | null {
    if (this.#bufferedBytes < lengthFieldBytes) return null;
    let head = this.#chunks[0] as Buffer;
    if (head.length < lengthFieldBytes) {
      head = Buffer.concat(this.#chunks, this.#bufferedBytes);
      this.#chunks = [head];
    }
    return lengthFieldBytes + this.#checkLength(head.readInt32BE(0));
  }

  /**
   * Concatenates the buffered chunks if there are many tiny ones, so that a peer that trickles single bytes does not cost a
   * Buffer object for each.
   */
  #joinSmallChunks(): void {
    if (this.#chunks.length < maxSmallChunks || this.#bufferedBytes >= this.#chunks.length * smallChunkBytes) return;
    this.#chunks = [Buffer.concat(this.#chunks, this.#bufferedBytes)];
  }

  #checkLength(length: number): number {
    if (length >= this.#minFrameBytes && length <= this.#maxFrameBytes) return length;
    const taken = `this listener accepts ${this.#minFrameBytes} to ${this.#maxFrameBytes} bytes`;
    throw new FrameLengthError(`invalid frame size of ${length} bytes; ${taken}${otherProtocol(length)}`);
  }
}

/**
 * Frees a chunk's memory immediately. Otherwise every request would become garbage twice, as chunks and as a frame. The resulting
 * extra minor collections would promote live frames to the old generation, where only a full collection frees them.
 */
function free(chunk: Buffer): void {
  const buffer = chunk.buffer as ArrayBuffer;
  if (chunk.length >= smallChunkBytes && chunk.length === buffer.byteLength) buffer.transfer(0);
}

/** The smallest request: api key, api version and correlation id. */
const minRequestBytes = 8;

/** Recognizes the first bytes of TLS or HTTP in an invalid length, and returns a hint for the error message. */
function otherProtocol(length: number): string {
  if (length >>> 16 === 0x1603) return ' (the client uses TLS, but this listener does not: check security.protocol)';
  return /^(GET|POST|HEAD|PRI) ?/.test(
    String.fromCharCode(length >>> 24, (length >> 16) & 0xff, (length >> 8) & 0xff, length & 0xff),
  )
    ? ' (the client sent an HTTP request)'
    : '';
}
