/**
 * Splits a TCP byte stream into Kafka frames: a 4-byte big-endian length followed by that many bytes.
 *
 * A frame within one chunk is returned as a view; only a frame that spans chunks is copied. Its buffer grows with the bytes that
 * arrive, so a peer cannot force a large allocation by announcing a large frame.
 */
import { ConnectionError } from './errors.ts';

/** The maximum response size. It is far above the default fetch limit of 55 MiB. */
export const maxFrameBytes = 512 * 1024 * 1024;

/** The most that is allocated for a frame before its bytes arrive. */
const maxFirstAllocationBytes = 4 * 1024 * 1024;
/** The factor is large, so that a full fetch response outgrows its buffer only once. */
const growthFactor = 16;
const prefixBytes = 4;
const noBytes = Buffer.alloc(0);

export class FrameDecoder {
  readonly #address: string;
  /** The length prefix of the frame that is arriving, and how many of its bytes have arrived. */
  #length = 0;
  #prefixReceived = 0;
  /** Starts with the `#received` bytes of the frame that have arrived, unless the frame is being discarded. */
  #frame: Buffer = noBytes;
  #received = 0;
  #isDiscarding = false;

  constructor(address: string) {
    this.#address = address;
  }

  /** Whether part of a frame has arrived. */
  get hasPartialFrame(): boolean {
    return this.#prefixReceived > 0;
  }

  /** The length of the frame that is arriving, if its prefix is complete and it has not been discarded. */
  get partialFrameLength(): number | undefined {
    return this.#prefixReceived === prefixBytes && !this.#isDiscarding ? this.#length : undefined;
  }

  /** Drops the frame that is arriving, and skips the rest of it without buffering. Requires `partialFrameLength`. */
  discardPartialFrame(): void {
    this.#isDiscarding = true;
    this.#frame = noBytes;
  }

  /** Adds a chunk and returns the frames that are now complete, without their length prefixes. */
  push(chunk: Buffer): Buffer[] {
    const frames: Buffer[] = [];
    for (let at = 0; at < chunk.length;) {
      for (; this.#prefixReceived < prefixBytes; this.#prefixReceived++) {
        if (at === chunk.length) return frames;
        this.#length = (this.#length << 8) | (chunk[at++] as number);
      }
      this.#expectValidLength();
      const part = chunk.subarray(at, at + this.#length - this.#received);
      if (!this.#isDiscarding) this.#append(part);
      at += part.length;
      this.#received += part.length;
      if (this.#received < this.#length) break;
      if (!this.#isDiscarding) frames.push(this.#frame);
      this.#length = this.#prefixReceived = this.#received = 0;
      this.#frame = noBytes;
      this.#isDiscarding = false;
    }
    return frames;
  }

  #expectValidLength(): void {
    if (this.#length >= 0 && this.#length <= maxFrameBytes) return;
    const message = `${this.#address} sent a frame of ${this.#length} bytes; it does not speak Kafka's protocol`;
    throw new ConnectionError(this.#address, message);
  }

  /** Copies a chunk as soon as it arrives, while it is in the CPU's cache. The next minor collection can then free it. */
  #append(part: Buffer): void {
    if (this.#received === 0) {
      this.#frame = part;
      return;
    }
    const end = this.#received + part.length;
    if (end > this.#frame.length) {
      const grown = Buffer.allocUnsafe(Math.min(this.#length, Math.max(maxFirstAllocationBytes, growthFactor * end)));
      this.#frame.copy(grown, 0, 0, this.#received);
      this.#frame = grown;
    }
    this.#frame.set(part, this.#received);
  }
}
