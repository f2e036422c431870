/**
 * Splits a TCP byte stream into Kafka frames: a 4-byte big-endian length followed by that many bytes.
 *
 * A frame within one chunk is returned as a view; only a frame that spans chunks is copied. The length is checked first, so
 * that a peer cannot force an arbitrarily large allocation.
 */
import { ConnectionError } from './errors.ts';

/** The maximum response size. It is far above the default fetch limit of 55 MiB. */
export const maxFrameBytes = 512 * 1024 * 1024;

export class FrameDecoder {
  readonly #address: string;
  /** Buffered chunks. The first `#skip` bytes of the first chunk have been consumed. */
  #chunks: Buffer[] = [];
  #skip = 0;
  #available = 0;
  /** The bytes of a discarded frame that have yet to arrive. */
  #discarding = 0;

  constructor(address: string) {
    this.#address = address;
  }

  /** Whether part of a frame has arrived. */
  get hasPartialFrame(): boolean {
    return this.#available > 0 || this.#discarding > 0;
  }

  /** The length of the frame that is arriving, if its prefix is complete and it has not been discarded. */
  get partialFrameLength(): number | undefined {
    return this.#peekLength();
  }

  /** Drops the frame that is arriving, and skips the rest of it without buffering. Requires `partialFrameLength`. */
  discardPartialFrame(): void {
    this.#discarding = 4 + (this.#peekLength() as number) - this.#available;
    this.#chunks = [];
    this.#skip = 0;
    this.#available = 0;
  }

  /** Adds a chunk and returns the frames that are now complete, without their length prefixes. */
  push(data: Buffer): Buffer[] {
    const chunk = this.#discarding === 0 ? data : data.subarray(this.#discarding);
    this.#discarding -= data.length - chunk.length;
    if (chunk.length === 0) return [];
    this.#chunks.push(chunk);
    this.#available += chunk.length;
    const frames: Buffer[] = [];
    for (;;) {
      const length = this.#peekLength();
      if (length === undefined || this.#available < 4 + length) return frames;
      this.#take(4);
      frames.push(this.#take(length));
    }
  }

  #peekLength(): number | undefined {
    if (this.#available < 4) return undefined;
    const first = this.#chunks[0] as Buffer;
    const length = first.length - this.#skip >= 4 ? first.readInt32BE(this.#skip) : this.#gatherPrefix().readInt32BE(0);
    if (length < 0 || length > maxFrameBytes) {
      throw new ConnectionError(
        this.#address,
        `${this.#address} sent a frame of ${length} bytes; it does not speak Kafka's protocol`,
      );
    }
    return length;
  }

  /** Reads a length prefix that spans several chunks. */
  #gatherPrefix(): Buffer {
    const prefix = Buffer.alloc(4);
    let filled = 0;
    let from = this.#skip;
    for (const chunk of this.#chunks) {
      filled += chunk.copy(prefix, filled, from, Math.min(chunk.length, from + 4 - filled));
      from = 0;
      if (filled === 4) break;
    }
    return prefix;
  }

  /** Removes `length` available bytes from the front. */
  #take(length: number): Buffer {
    this.#available -= length;
    const first = this.#chunks[0];
    if (first !== undefined && first.length - this.#skip >= length) {
      const view = first.subarray(this.#skip, this.#skip + length);
      this.#advance(length);
      return view;
    }
    const whole = Buffer.allocUnsafe(length);
    let filled = 0;
    while (filled < length) {
      const chunk = this.#chunks[0] as Buffer;
      const copied = chunk.copy(whole, filled, this.#skip, Math.min(chunk.length, this.#skip + length - filled));
      filled += copied;
      this.#advance(copied);
    }
    return whole;
  }

  #advance(bytes: number): void {
    this.#skip += bytes;
    while (this.#chunks.length > 0 && this.#skip >= (this.#chunks[0] as Buffer).length) {
      this.#skip -= (this.#chunks[0] as Buffer).length;
      this.#chunks.shift();
    }
  }
}
