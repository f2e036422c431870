/**
 * The compression interface, implemented by the broker, the CLI and tests. This package contains no codecs; the Node
 * implementation is in `broker/src/codecs`.
 *
 * The interface is synchronous, because a batch is validated and appended in a single step of its partition's queue.
 */

/** A batch's compression codec, stored in the low three bits of its attributes. */
export type CodecId = 0 | 1 | 2 | 3 | 4;
export type CodecName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd';

export const codecNone = 0;
export const codecGzip = 1;
export const codecSnappy = 2;
export const codecLz4 = 3;
export const codecZstd = 4;

/** The codec names, indexed by codec id. */
export const codecNames: readonly CodecName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

export interface Codecs {
  /**
   * Compresses `bytes` with the framing that Kafka's producer uses (xerial for snappy, the frame format for lz4). Never called
   * with `none`.
   */
  compress(codec: CodecId, bytes: Uint8Array, level?: number): Uint8Array;
  /**
   * Decompresses `bytes`. Throws {@link DecompressedTooLargeError} as soon as the output would exceed `maxBytes`, and {@link
   * CorruptCompressedError} for malformed input.
   */
  decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number): Uint8Array;
  /**
   * Whether all Kafka clients can read this compressed data, which `decompress` has already accepted. If not, the batch is
   * recompressed before it is stored. Assumed true if not implemented.
   */
  isReadableByAll?(codec: CodecId, bytes: Uint8Array): boolean;
}

/** Thrown when decompressed data would exceed `max.decompressed.message.bytes`, as with a decompression bomb. */
export class DecompressedTooLargeError extends Error {
  override readonly name = 'DecompressedTooLargeError';
  readonly maxBytes: number;
  /** A lower bound on the decompressed size. */
  readonly sizeBytes: number;

  constructor(codec: CodecId, maxBytes: number, sizeBytes = maxBytes + 1) {
    super(`${codecNames[codec]} data decompresses to more than ${maxBytes} bytes`);
    this.maxBytes = maxBytes;
    this.sizeBytes = Math.max(sizeBytes, maxBytes + 1);
  }
}

/** Thrown when compressed data violates its codec's format. */
export class CorruptCompressedError extends Error {
  override readonly name = 'CorruptCompressedError';

  constructor(codec: CodecId, detail: string, options?: { cause?: unknown }) {
    super(`malformed ${codecNames[codec]} data: ${detail}`, options);
  }
}

export function isCodecId(id: number): id is CodecId {
  return id >= codecNone && id <= codecZstd;
}

/** Returns the codec id for a name, or undefined if the name is unknown. */
export function codecIdOf(name: string): CodecId | undefined {
  const id = codecNames.indexOf(name as CodecName);
  return isCodecId(id) ? id : undefined;
}
