/** Decompresses Zstandard synchronously in steps, through the native handle of a `ZstdDecompress` stream. */
import { constants, createZstdDecompress, type ZstdOptions } from 'node:zlib';

import { codecZstd, CorruptCompressedError } from '@jackdaw/protocol';

import { isOutOfMemory } from './out-of-memory.ts';
import type { ZlibHandle, ZlibInternals } from './zlib-internals.ts';

/** Decodes frames that `scanZstd` has accepted. It does not report truncated input, and cannot be used again after an error. */
export class ZstdDecoder {
  /** The numbers of bytes that the last step has read and written. */
  readBytes = 0;
  writtenBytes = 0;
  readonly #handle: ZlibHandle;
  readonly #state: Uint32Array;
  #error: Error | null = null;

  constructor(params?: ZstdOptions['params']) {
    // Use the smallest chunk size, because the output never goes to the stream's own buffer.
    const stream = createZstdDecompress({ chunkSize: constants.Z_MIN_CHUNK, params }) as unknown as ZlibInternals;
    this.#handle = stream._handle;
    this.#state = stream._writeState;
    this.#handle.onerror = (message, _errno, code) => {
      this.#error = Object.assign(new Error(message), { code });
    };
  }

  /** Decodes until `input` or a frame ends, or `output` is full. Throws `CorruptCompressedError` for a malformed block. */
  step(input: Uint8Array, output: Uint8Array): void {
    this.#handle.writeSync(constants.ZSTD_e_continue, input, 0, input.length, output, 0, output.length);
    const error = this.#error;
    if (error !== null) throw isOutOfMemory(error) ? error : new CorruptCompressedError(codecZstd, error.message);
    this.readBytes = input.length - (this.#state[1] as number);
    this.writtenBytes = output.length - (this.#state[0] as number);
    if (input.length > 0 && this.readBytes + this.writtenBytes === 0)
      throw new CorruptCompressedError(codecZstd, 'unexpected data after a frame');
  }

  /** Forgets all input, so that one batch cannot affect how the next one is decoded. */
  reset(): void {
    this.#handle.reset();
  }

  close(): void {
    this.#handle.close();
  }
}
