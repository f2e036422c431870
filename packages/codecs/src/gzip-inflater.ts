/**
 * Runs Node's zlib one deflate block at a time, so that the caller can count the blocks.
 *
 * zlib stops at every block boundary in `Z_BLOCK` mode, but Node's public functions cannot resume from there. This file therefore
 * calls the native handle of a `Gunzip` stream, as `gunzipSync` does.
 */
import { constants, createGunzip } from 'node:zlib';

import { codecGzip, CorruptCompressedError } from '@jackdaw/protocol';

import type { ZlibHandle, ZlibInternals } from './zlib-internals.ts';

export class GzipInflater {
  readonly #input: Uint8Array;
  readonly #handle: ZlibHandle;
  readonly #state: Uint32Array;
  #position = 0;
  #error: string | null = null;
  #isFinished = false;

  constructor(input: Uint8Array) {
    // Use the smallest chunk size, because the output goes to the caller's buffers and never to the stream's own.
    const { _handle: handle, _writeState: state } = createGunzip({
      chunkSize: constants.Z_MIN_CHUNK,
    }) as unknown as ZlibInternals;
    this.#input = input;
    this.#handle = handle;
    this.#state = state;
    handle.onerror = (message) => {
      this.#error = message;
    };
  }

  get isFinished(): boolean {
    return this.#isFinished;
  }

  /**
   * Writes to `output[start, end)`, which must not be empty, until a block or a header ends or the range is full. Returns the
   * number of bytes written, or throws `CorruptCompressedError`.
   */
  inflateBlock(output: Uint8Array, start: number, end: number): number {
    const before = this.#position;
    const count = this.#write(constants.Z_BLOCK, this.#input.length - before, output, start, end);
    if (count > 0 || this.#position > before) return count;
    // No progress means that the gzip data is complete or that the input is truncated. Only `Z_FINISH` reports truncation as an
    // error.
    const rest = this.#write(constants.Z_FINISH, 0, output, start, end);
    this.#isFinished = start + rest < end;
    return rest;
  }

  close(): void {
    this.#handle.close();
  }

  #write(flush: number, inputBytes: number, output: Uint8Array, start: number, end: number): number {
    this.#handle.writeSync(flush, this.#input, this.#position, inputBytes, output, start, end - start);
    if (this.#error !== null) throw new CorruptCompressedError(codecGzip, this.#error);
    this.#position += inputBytes - (this.#state[1] as number);
    return end - start - (this.#state[0] as number);
  }
}
