/**
 * The compression interface, implemented by the broker, the CLI and tests. This package contains no codecs; the Node
 * implementation is in `codecs/src`.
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
   * Decompresses `bytes`. Throws {@link DecompressedTooLargeError} as soon as the output would exceed `maxBytes` or the input
   * takes more work than such an output, and {@link CorruptCompressedError} for malformed input.
   */
  decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Uint8Array;
  /**
   * Whether all Kafka clients can read this compressed data, which `decompress` has already accepted. If not, the batch is
   * recompressed before it is stored. Without this method, all data is readable.
   */
  isReadableByAll?(codec: CodecId, bytes: Uint8Array): boolean;
}

/** Accumulates the CPU cost of decompression that is not reflected in the size of the output. */
export interface DecompressionCost {
  /** The work of starting blocks and frames, as the number of output bytes that take as long. */
  blockBytes: number;
}

/**
 * Describes an exceeded decompression limit other than the output size. `detail` is a phrase about the data for the error
 * message.
 */
interface OtherExcess {
  readonly reason: 'input' | 'memory';
  readonly detail: string;
}

/** Thrown when data cannot be decompressed within the caller's limit. It may be valid, and readable with a higher limit. */
export class DecompressedTooLargeError extends Error {
  override readonly name = 'DecompressedTooLargeError';
  /** What was too large: the output, the input (its size or its number of blocks), or an allocation. */
  readonly reason: 'output' | OtherExcess['reason'];
  readonly maxBytes: number;
  /** A lower bound on the decompressed size, if the reason is `output`. */
  readonly sizeBytes: number;

  /** `excess` is the decompressed size as far as it is known, or another limit that was exceeded. */
  constructor(codec: CodecId, maxBytes: number, excess: number | OtherExcess = maxBytes + 1) {
    const isOutput = typeof excess === 'number';
    super(`${codecNames[codec]} data ${isOutput ? `decompresses to more than ${maxBytes} bytes` : excess.detail}`);
    this.reason = isOutput ? 'output' : excess.reason;
    this.maxBytes = maxBytes;
    this.sizeBytes = isOutput ? Math.max(excess, maxBytes + 1) : 0;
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
