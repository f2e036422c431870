/**
 * Runs the block decoders of `block-decoders.wat`.
 *
 * The memory holds one compressed block and the window, and never grows: WebAssembly memory cannot shrink again, and growing
 * detaches a buffer, after which V8 checks every typed array access in the thread. Unused pages are not resident.
 */
import { assert } from '@jackdaw/base';

import { blockDecodersBinary } from './block-decoders-binary.ts';
import { maxBlockBytes, windowBytes, type BlockDecoder, type BlockDecoders } from './block-decoders.ts';
import { xxHash32 } from './xxhash32.ts';

type DecoderExport = (from: number, end: number, to: number, limit: number, history: number) => number;

interface ModuleExports {
  readonly lz4: DecoderExport;
  readonly snappy: DecoderExport;
  readonly hashStripes: (from: number, end: number) => number;
}

/** Declares the WebAssembly globals that are missing from Node's type definitions. */
declare const WebAssembly: {
  Memory: new (pages: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer };
  Module: new (bytes: Uint8Array) => object;
  Instance: new (compiled: object, imports: object) => { exports: ModuleExports };
};

const pageBytes = 65_536;
const wordBytes = 8;
/** The address of the compressed block in WebAssembly memory. The bytes before it hold the module's lookup table. */
const inputStart = 256;
/** Covers the 32 bytes by which a decoder may overrun its input and its output, and the alignment of the input. */
const marginBytes = 64;
const windowStart = inputStart + maxBlockBytes + marginBytes;
const pages = Math.ceil((windowStart + windowBytes + marginBytes) / pageBytes);

/**
 * Returns null if this process cannot run the module. It needs vector instructions (SSE4.1 on x64), and `--jitless` removes
 * WebAssembly.
 */
export function createWasmDecoders(): BlockDecoders | null {
  try {
    const compiled = new WebAssembly.Module(Buffer.from(blockDecodersBinary, 'base64'));
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
    const { lz4, snappy, hashStripes } = new WebAssembly.Instance(compiled, { host: { memory } }).exports;
    const bytes = Buffer.from(memory.buffer);
    return {
      window: bytes.subarray(windowStart, windowStart + windowBytes),
      lz4: wrap(lz4, bytes),
      snappy: wrap(snappy, bytes),
      checksum: (end) => xxHash32(bytes, windowStart, windowStart + end, (_bytes, from, to) => hashStripes(from, to)),
    };
  } catch {
    return null;
  }
}

function wrap(decode: DecoderExport, memory: Uint8Array): BlockDecoder {
  return (block, position, limit, historyStart) => {
    assert(block.length <= maxBlockBytes && position <= limit && limit <= windowBytes, "a block fits in the decoder's memory");
    // A validation thread's blocks are in shared memory, which V8 copies byte by byte unless both sides have the same alignment.
    const from = inputStart + (block.byteOffset % wordBytes);
    memory.set(block, from);
    const end = decode(from, from + block.length, windowStart + position, windowStart + limit, windowStart + historyStart);
    return end < 0 ? end : end - windowStart;
  };
}
