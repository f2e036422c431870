/**
 * The frames that a connection has received but not started.
 *
 * One socket read can hold thousands of tiny requests, and a Buffer object is ten times the size of such a request. Frames
 * therefore stay in the chunks in which they arrived, and each is cut out only when it is next in line.
 */
import type { Buffer } from 'node:buffer';
import { lengthFieldBytes } from './frame-reader.ts';

export class FrameQueue {
  #chunks: Buffer[] = [];
  /** Where the next frame's length prefix is in the first chunk. */
  #position = 0;
  #bytes = 0;

  /** The size of the queued frames, including their length prefixes. */
  get bytes(): number {
    return this.#bytes;
  }

  get chunkCount(): number {
    return this.#chunks.length;
  }

  /** Appends complete frames, as `FrameReader.push` returns them. */
  push(frames: Buffer): void {
    if (frames.length === 0) return;
    this.#chunks.push(frames);
    this.#bytes += frames.length;
  }

  /** Returns the next frame without its length prefix, or null if the queue is empty. */
  peek(): Buffer | null {
    const chunk = this.#chunks[0];
    if (chunk === undefined) return null;
    const start = this.#position + lengthFieldBytes;
    return chunk.subarray(start, start + chunk.readInt32BE(this.#position));
  }

  /** Removes the next frame. */
  shift(): void {
    const chunk = this.#chunks[0];
    if (chunk === undefined) return;
    const bytes = lengthFieldBytes + chunk.readInt32BE(this.#position);
    this.#bytes -= bytes;
    this.#position += bytes;
    if (this.#position < chunk.length) return;
    this.#chunks.shift();
    this.#position = 0;
  }

  clear(): void {
    this.#chunks = [];
    this.#position = 0;
    this.#bytes = 0;
  }
}
