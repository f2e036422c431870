/**
 * The gzip codec. It uses Node's zlib, and checks the limits after every block.
 */
import { setImmediate } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';

import { codecGzip, DecompressedTooLargeError, type DecompressionCost } from '@jackdaw/protocol';

import { BlockBudget } from './block-budget.ts';
import { BoundedOutput } from './bounded-output.ts';
import { GzipInflater } from './gzip-inflater.ts';
import { tooLargeIfOutOfMemory } from './out-of-memory.ts';

/** The work between two chances to yield to the event loop, in output bytes. */
const stepBytes = 1024 * 1024;
/** The highest compression ratio that deflate can reach. */
const maxRatio = 1032;
/** A one-byte scratch buffer. When the output buffer is full, inflating into this one shows whether more output follows. */
const probe = new Uint8Array(1);

/** `level` is zlib's compression level from 1 to 9, or −1 for its default. */
export function compressGzip(bytes: Uint8Array, level = -1): Buffer {
  return gzipSync(bytes, { level });
}

export function decompressGzip(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Buffer {
  for (const steps = inflateInSteps(bytes, maxBytes, cost); ;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Like {@link decompressGzip}, but yields to the event loop between steps. Used for large batches. */
export async function decompressGzipAsync(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Promise<Buffer> {
  try {
    for (const steps = inflateInSteps(bytes, maxBytes, cost); ; await setImmediate()) {
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  } catch (error) {
    throw tooLargeIfOutOfMemory(error, codecGzip, maxBytes);
  }
}

/** Yields each deflate block's output, in chunks that are valid until the next one is requested. */
export function* gzipChunks(bytes: Uint8Array): Generator<Uint8Array> {
  const chunk = new Uint8Array(stepBytes);
  const inflater = new GzipInflater(bytes);
  try {
    while (!inflater.isFinished) yield chunk.subarray(0, inflater.inflateBlock(chunk, 0, chunk.length));
  } finally {
    inflater.close();
  }
}

function* inflateInSteps(bytes: Uint8Array, maxBytes: number, cost?: DecompressionCost): Generator<void, Buffer> {
  const budget = new BlockBudget(codecGzip, bytes.length, maxBytes, cost);
  const claimedBytes = claimedSize(bytes);
  // If the claimed size is right, as it is for a single member, the buffer never has to grow.
  const output = new BoundedOutput(codecGzip, maxBytes, Math.min(claimedBytes, bytes.length * maxRatio));
  const inflater = new GzipInflater(bytes);
  try {
    for (let stepEnd = stepBytes; !inflater.isFinished;) {
      budget.addBlock();
      if (output.length < output.bytes.length) {
        const end = Math.min(output.bytes.length, output.length + stepBytes);
        output.length += inflater.inflateBlock(output.bytes, output.length, end);
      } else if (inflater.inflateBlock(probe, 0, 1) === 1) {
        if (output.length === maxBytes) throw new DecompressedTooLargeError(codecGzip, maxBytes, claimedBytes);
        output.reserve(1);
        output.bytes.set(probe, output.length++);
      }
      if (output.length + budget.spentBytes < stepEnd) continue;
      stepEnd = output.length + budget.spentBytes + stepBytes;
      yield;
    }
    return output.result();
  } finally {
    inflater.close();
  }
}

/** The last four bytes state the decompressed size of the last member, modulo 2^32. */
function claimedSize(bytes: Uint8Array): number {
  return bytes.length < 4 ? 0 : new DataView(bytes.buffer, bytes.byteOffset + bytes.length - 4, 4).getUint32(0, true);
}
