/**
 * Reads everything that is still usable from a damaged segment file: unlike `scanBatches`, it continues after a bad batch.
 *
 * Every batch that it yields has a valid CRC, and offsets only rise. The CRC does not cover the base offset, so that field is
 * checked against the neighboring batches, and corrected if they agree with each other. A batch that the disk wrote to the wrong
 * place looks the same, so a caller that keeps the records must confirm the correction (`partition/misplaced-batches.ts`).
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffsetDelta, batchSizeInBytes } from '@jackdaw/protocol';
import { readFully } from '../disk/fs.ts';
import { scanBatches } from './batch-scanner.ts';
import { examineDamage } from './damage-search.ts';
import type { BatchFile } from './next-batch.ts';
import { maxRelativeOffset } from './offset-index.ts';

export interface FilePart {
  /** `damaged` and `torn` bytes hold no usable batch. The caller may change the bytes of a `batch`. */
  readonly kind: 'batch' | 'damaged' | 'torn';
  readonly bytes: Uint8Array;
  /** Set if the base offset on disk contradicts the neighboring batches. */
  readonly correction?: { readonly stored: bigint; readonly baseOffset: Offset };
}

const readBytes = 1 << 20;

/** Rejects with StorageError. */
export async function* readIntactBatches(source: BatchFile): AsyncGenerator<FilePart, void> {
  let expectedOffset = source.baseOffset;
  let followsBatch = true;
  for await (const [part, next] of withNext(readParts(source))) {
    const baseOffset: Offset | null = part.kind === 'batch' ? trueBaseOffset(part, { expectedOffset, followsBatch, next }) : null;
    followsBatch = baseOffset !== null;
    if (baseOffset === null) {
      yield part.kind === 'batch' ? { kind: 'damaged', bytes: part.bytes } : part;
      continue;
    }
    const stored = viewOf(part.bytes).getBigUint64(0);
    viewOf(part.bytes).setBigInt64(0, BigInt(baseOffset));
    expectedOffset = baseOffset + batchLastOffsetDelta(part.bytes, 0) + 1;
    yield stored === BigInt(baseOffset) ? part : { ...part, correction: { stored, baseOffset } };
  }
}

interface Neighbors {
  /** The offset after the last accepted batch. */
  readonly expectedOffset: Offset;
  /** True if no bytes were skipped since the last accepted batch. */
  readonly followsBatch: boolean;
  readonly next: FilePart | undefined;
}

/** Returns the batch's base offset, corrected from its neighbors if necessary, or null if the batch does not belong here. */
function trueBaseOffset({ bytes }: FilePart, { expectedOffset, followsBatch, next }: Neighbors): Offset | null {
  const claimed = batchBaseOffset(bytes, 0);
  if (claimed === expectedOffset) return claimed;
  const isPossibleGap = claimed > expectedOffset && claimed - expectedOffset <= maxRelativeOffset;
  if (!followsBatch) return isPossibleGap ? claimed : null;
  if (next?.kind !== 'batch') {
    // A lower offset could also be an old batch that the disk wrote to the wrong place.
    const difference = viewOf(bytes).getBigUint64(0) ^ BigInt(expectedOffset);
    return claimed > expectedOffset || (difference & (difference - 1n)) === 0n ? expectedOffset : null;
  }
  const impliedByNext = batchBaseOffset(next.bytes, 0) - batchLastOffsetDelta(bytes, 0) - 1;
  if (impliedByNext === expectedOffset) return expectedOffset;
  // Kafka's log cleaner leaves gaps.
  return isPossibleGap && impliedByNext >= claimed ? claimed : null;
}

async function* readParts(source: BatchFile): AsyncGenerator<FilePart, void> {
  const { fs, file, sizeBytes } = source;
  for (let start: BytePosition = 0; start < sizeBytes;) {
    const limit = start + readBytes;
    const end = await scanBatches(fs, file, { start, end: sizeBytes, verifyCrc: true }, (_bytes, _position, at) => at < limit);
    if (end === start) {
      const { kind, bytes, nextPosition } = await examineDamage(source, start);
      yield { kind: kind === 'repaired' ? 'batch' : kind, bytes };
      start = nextPosition;
      continue;
    }
    const bytes = new Uint8Array(end - start);
    await readFully(fs, file, bytes, start);
    for (let at = 0; at < bytes.length;) {
      const batch = bytes.subarray(at, at + batchSizeInBytes(bytes, at));
      at += batch.length;
      yield { kind: 'batch', bytes: batch };
    }
    start = end;
  }
}

/** Pairs each item with the one that follows it. */
export async function* withNext<T>(items: AsyncIterable<T>): AsyncGenerator<readonly [T, T | undefined], void> {
  let previous: T | undefined;
  for await (const item of items) {
    if (previous !== undefined) yield [previous, item];
    previous = item;
  }
  if (previous !== undefined) yield [previous, undefined];
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
