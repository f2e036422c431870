/**
 * Decodes the blocks of an LZ4 frame or a Snappy stream, and collects their output up to a limit.
 *
 * The output stays in the decoders' window as long as it fits, so a validation thread reads a typical batch without copying it or
 * allocating a buffer. When the window is full, its content moves to a `BoundedOutput`.
 *
 * A thread has one window. An instance is therefore usable only until the next one is created, and never across an `await`.
 */
import { CorruptCompressedError, DecompressedTooLargeError, type CodecId } from '@jackdaw/protocol';

import {
  BlockFailure,
  describeFailure,
  maxBlockBytes,
  maxHistoryBytes,
  windowBytes,
  type BlockDecoders,
} from './block-decoders.ts';
import { BoundedOutput, toResult } from './bounded-output.ts';
import { createPlainDecoders, decodeSnappy } from './plain-decoders.ts';
import { createWasmDecoders } from './wasm-decoders.ts';
import { xxHash32 } from './xxhash32.ts';

let threadDecoders: BlockDecoders | undefined;

export class BlockOutput {
  readonly #decoders = (threadDecoders ??= createWasmDecoders() ?? createPlainDecoders());
  readonly #codec: CodecId;
  readonly #maxBytes: number;
  readonly #expectedBytes: number;
  /**
   * The earlier output that was moved out of the window. The complete output is this, followed by the window's range `[#start,
   * #end)`. The bytes before `#start` are a copy of the history that LZ4 matches may refer to.
   */
  #moved: BoundedOutput | null = null;
  #start = 0;
  #end = 0;

  /** `expectedBytes` is the first allocation's size, if the output outgrows the window. */
  constructor(codec: CodecId, maxBytes: number, expectedBytes = 0) {
    this.#codec = codec;
    this.#maxBytes = maxBytes;
    this.#expectedBytes = expectedBytes;
  }

  /** Appends an uncompressed block of an LZ4 frame. */
  appendStored(block: Uint8Array): void {
    this.#checkLimit(block.length);
    this.#makeRoom(block.length);
    this.#decoders.window.set(block, this.#end);
    this.#end += block.length;
  }

  appendLz4(block: Uint8Array, frame: { readonly maxBlockBytes: number; readonly isIndependent: boolean }): void {
    const allowedBytes = this.#maxBytes - this.#length;
    const roomBytes = Math.min(frame.maxBlockBytes, allowedBytes);
    this.#makeRoom(roomBytes);
    const end = this.#decoders.lz4(block, this.#end, this.#end + roomBytes, frame.isIndependent ? this.#end : 0);
    if (end === BlockFailure.outputFull) {
      if (roomBytes === allowedBytes) throw new DecompressedTooLargeError(this.#codec, this.#maxBytes);
      this.#corrupt("a block decompresses to more than the frame's maximum block size");
    }
    if (end < 0) this.#corrupt(describeFailure(end));
    this.#end = end;
  }

  /** `elements` is the part of a block after its declared size. */
  appendSnappy(elements: Uint8Array, declaredBytes: number): void {
    this.#checkLimit(declaredBytes);
    if (Math.max(elements.length, declaredBytes) > maxBlockBytes) return this.#appendLargeSnappy(elements, declaredBytes);
    this.#makeRoom(declaredBytes);
    const position = this.#end;
    const end = this.#decoders.snappy(elements, position, position + declaredBytes, position);
    this.#checkSnappyEnd(position, end, declaredBytes);
    this.#end = end;
  }

  /** Returns the xxHash32 of the output. */
  checksum(): number {
    return this.#moved === null ? this.#decoders.checksum(this.#end) : xxHash32(this.view(), 0, this.#length);
  }

  /** Returns the output, which is valid only until the next decompression on this thread. */
  view(): Buffer {
    return this.#moved === null ? this.#decoders.window.subarray(0, this.#end) : this.#move().result();
  }

  /**
   * Returns the output. Like the result of any codec, it stays valid indefinitely, unless this thread has called
   * `reuseOutputBuffer`.
   */
  result(): Buffer {
    return this.#moved === null ? toResult(this.view()) : this.view();
  }

  get #length(): number {
    return (this.#moved?.length ?? 0) + this.#end - this.#start;
  }

  /** A Snappy match may reach back to the start of its block, so a block cannot pass through the window in parts. */
  #appendLargeSnappy(elements: Uint8Array, declaredBytes: number): void {
    const output = this.#move();
    output.reserve(declaredBytes);
    const { bytes, length: position } = output;
    const end = decodeSnappy(elements, { bytes, position, limit: position + declaredBytes, historyStart: position });
    this.#checkSnappyEnd(position, end, declaredBytes);
    output.length = end;
  }

  #checkSnappyEnd(start: number, end: number, declaredBytes: number): void {
    if (end < 0) this.#corrupt(describeFailure(end));
    if (end - start !== declaredBytes) this.#corrupt(`a block declares ${declaredBytes} bytes but contains ${end - start}`);
  }

  #checkLimit(count: number): void {
    const length = this.#length + count;
    if (length > this.#maxBytes) throw new DecompressedTooLargeError(this.#codec, this.#maxBytes, length);
  }

  /** Makes room in the window for a block of `count` bytes, and keeps the history that a dependent LZ4 block may refer to. */
  #makeRoom(count: number): void {
    if (this.#end + count <= windowBytes) return;
    this.#move();
    this.#decoders.window.copyWithin(0, this.#end - maxHistoryBytes, this.#end);
    this.#start = maxHistoryBytes;
    this.#end = maxHistoryBytes;
  }

  #move(): BoundedOutput {
    const moved = (this.#moved ??= new BoundedOutput(this.#codec, this.#maxBytes, this.#expectedBytes));
    moved.reserve(this.#end - this.#start);
    moved.length += this.#decoders.window.copy(moved.bytes, moved.length, this.#start, this.#end);
    this.#start = this.#end;
    return moved;
  }

  #corrupt(detail: string): never {
    throw new CorruptCompressedError(this.#codec, detail);
  }
}
