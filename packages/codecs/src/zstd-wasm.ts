/**
 * Zstandard for Node before 22.15, using libzstd compiled to WebAssembly from the package @bokuweb/zstd-wasm.
 *
 * Only the package's `zstd.wasm` is used. Its JavaScript wrapper loads asynchronously, trusts a size field in the input, and
 * never frees its memory. The module's exports have one-letter names that are valid only for the version pinned in
 * package.json. The instance is created on first use and dropped after a large batch, because WebAssembly memory cannot shrink.
 */
import { assert } from '@jackdaw/base';
import { codecZstd, CorruptCompressedError, DecompressedTooLargeError } from '@jackdaw/protocol';

import { readZstdBinary } from './zstd-binary.ts';

/** An instance whose memory has grown beyond this is discarded after the batch. */
const maxKeptMemoryBytes = 64 * 1024 * 1024;
const pageBytes = 65_536;
/** libzstd returns errors as negated codes in an unsigned 32-bit number. All codes are below this value. */
const maxErrorCode = 120;
/** ZSTD_error_dstSize_tooSmall. */
const tooSmallCode = 70;
/** ZSTD_error_memory_allocation. */
const noMemoryCode = 64;

/** The exports of zstd.wasm that are used. Sizes and addresses are 32-bit integers. */
interface ZstdExports {
  /** The linear memory. */
  f: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  /** Runs constructors, once. */
  g(): void;
  /** ZSTD_compressBound. */
  i(size: number): number;
  /** ZSTD_compress(to, capacity, from, size, level). */
  m(to: number, capacity: number, from: number, size: number, level: number): number;
  /** ZSTD_decompress(to, capacity, from, size). */
  r(to: number, capacity: number, from: number, size: number): number;
  /** malloc and free. */
  s(size: number): number;
  t(address: number): void;
}

/** Declares the WebAssembly globals that are missing from Node's type definitions. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => CompiledModule;
  Instance: new (compiled: CompiledModule, imports: Record<string, Record<string, unknown>>) => { exports: unknown };
};
type CompiledModule = object;

let compiled: CompiledModule | undefined;
let kept: ZstdExports | undefined;

export function compressZstdByWasm(bytes: Uint8Array, level: number): Buffer {
  const zstd = instance();
  const capacity = zstd.i(bytes.length);
  return withMemory(zstd, bytes, capacity, (to, from) => {
    const size = zstd.m(to, capacity, from, bytes.length, level);
    if (-size === noMemoryCode) outOfMemory();
    assert(!isError(size), `zstd compression of ${bytes.length} bytes failed with code ${-size}`);
    return size;
  });
}

/** `limits.bound` is the maximum size that the frames can decompress to. Output above `limits.maxBytes` is rejected. */
export function decompressZstdByWasm(bytes: Uint8Array, limits: { maxBytes: number; bound: number }): Buffer {
  const capacity = Math.min(limits.maxBytes, limits.bound);
  const zstd = instance();
  return withMemory(zstd, bytes, capacity, (to, from) => {
    const size = zstd.r(to, capacity, from, bytes.length);
    if (!isError(size)) return size;
    if (-size === noMemoryCode) outOfMemory();
    if (-size === tooSmallCode && limits.bound > limits.maxBytes) throw new DecompressedTooLargeError(codecZstd, limits.maxBytes);
    throw new CorruptCompressedError(codecZstd, `libzstd error ${-size}`);
  });
}

/** Copies `bytes` into WebAssembly memory, lets `run` write up to `capacity` bytes, and returns the output. */
function withMemory(zstd: ZstdExports, bytes: Uint8Array, capacity: number, run: (to: number, from: number) => number): Buffer {
  const from = allocate(zstd, bytes.length);
  const to = allocate(zstd, capacity);
  try {
    new Uint8Array(zstd.f.buffer, from, bytes.length).set(bytes);
    const size = run(to, from) >>> 0;
    // The view must be made after `run`, which may have moved the memory by growing it.
    const output = Buffer.from(zstd.f.buffer, to, size);
    // The instance is discarded after an output of this size, so the caller can keep its memory and needs no second copy.
    return size > maxKeptMemoryBytes ? output : Buffer.from(output);
  } finally {
    if (zstd.f.buffer.byteLength > maxKeptMemoryBytes) kept = undefined;
    else for (const address of [to, from]) zstd.t(address);
  }
}

function allocate(zstd: ZstdExports, size: number): number {
  const address = zstd.s(Math.max(size, 1));
  if (address === 0) outOfMemory();
  return address >>> 0;
}

/** Drops the instance, which frees what the batch has allocated so far. */
function outOfMemory(): never {
  kept = undefined;
  throw new RangeError('WebAssembly memory allocation failed');
}

function isError(size: number): boolean {
  return size < 0 && size > -maxErrorCode;
}

function instance(): ZstdExports {
  if (kept !== undefined) return kept;
  compiled ??= new WebAssembly.Module(readZstdBinary());
  // Only the memory growth import is ever called. The others are Emscripten's exit, abort and timers.
  const grow = (size: number): number => (growTo(exports, size >>> 0) ? 1 : 0);
  const a = { a: unexpected, b: unexpected, c: unexpected, d: unexpected, e: grow };
  const exports = new WebAssembly.Instance(compiled, { a }).exports as ZstdExports;
  exports.g();
  kept = exports;
  return exports;
}

function growTo(zstd: ZstdExports, sizeInBytes: number): boolean {
  const pages = Math.ceil((sizeInBytes - zstd.f.buffer.byteLength) / pageBytes);
  try {
    zstd.f.grow(pages);
    return true;
  } catch {
    return false;
  }
}

function unexpected(): never {
  throw new Error('zstd.wasm called an unexpected import');
}
