/**
 * Reads everything that is still usable from a damaged segment file: unlike `scanBatches`, it continues after a bad batch.
 *
 * Every batch that it yields has a valid CRC, and offsets only rise. The CRC does not cover the base offset, so that field is
 * checked against the neighboring batches, and corrected if necessary (`base-offsets.ts`). A batch that the disk wrote to the
 * wrong place looks the same, so a caller that keeps the records must confirm the correction (`partition/misplaced-batches.ts`).
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffsetDelta, batchSizeInBytes, isValidCrc } from '@jackdaw/protocol';
import { readFully } from '../disk/fs.ts';
import { offsetCountsOf, placeBatch, type Placement } from './base-offsets.ts';
import { isPlausible, scanBatches } from './batch-scanner.ts';
import { examineDamage } from './damage-search.ts';
import { storedBaseOffset, type BatchFile } from './next-batch.ts';

export interface FilePart {
  /** `damaged` and `torn` bytes hold no usable batch. The caller may change the bytes of a `batch`. */
  readonly kind: 'batch' | 'damaged' | 'torn';
  readonly bytes: Uint8Array;
  /** Set if the base offset on disk contradicts the neighboring batches. */
  readonly correction?: { readonly stored: bigint; readonly baseOffset: Offset };
  /** Set if nothing but the batch's own header gives its base offset. */
  readonly isUnconfirmed?: true;
}

const headerBytes = 61;
const readBytes = 1 << 20;
/** The number of later parts that can confirm a base offset. */
const lookAhead = 4;

/** Yields the file's usable batches and its unusable byte ranges from `position`, in file order. Rejects with StorageError. */
export async function* readIntactBatches(source: BatchFile, position: BytePosition = 0): AsyncGenerator<FilePart, void> {
  const parts = readParts(source, position);
  const following: FilePart[] = [];
  /** Returns false if the file ends first. */
  const readAhead = async (count: number): Promise<boolean> => {
    while (following.length < count) {
      const next = await parts.next();
      if (next.done === true) return false;
      following.push(next.value);
    }
    return true;
  };
  let minOffset = source.baseOffset;
  let expected = [minOffset];
  while (await readAhead(1)) {
    const part = following.shift() as FilePart;
    const { kind, bytes } = part;
    let placement: Placement | null = null;
    if (kind === 'batch' && expected.length === 1 && expected[0] === batchBaseOffset(bytes, 0)) {
      placement = { baseOffset: batchBaseOffset(bytes, 0), isConfirmed: true };
    } else if (kind === 'batch') {
      const isAtEnd = !(await readAhead(lookAhead));
      placement = placeBatch(bytes, { ...source, minOffset, expected, following, isAtEnd });
    }
    if (placement === null) {
      // Keep the number of candidates small, however many damaged batches follow each other.
      expected = expected.flatMap((offset) => offsetCountsOf(part).map((count) => offset + count)).slice(0, lookAhead);
      yield kind === 'batch' ? { kind: 'damaged', bytes } : part;
      continue;
    }
    const { baseOffset, isConfirmed } = placement;
    const stored = storedBaseOffset(bytes, 0);
    new DataView(bytes.buffer, bytes.byteOffset).setBigInt64(0, BigInt(baseOffset));
    minOffset = baseOffset + batchLastOffsetDelta(bytes, 0) + 1;
    expected = [minOffset];
    if (stored !== BigInt(baseOffset)) yield { ...part, correction: { stored, baseOffset } };
    else yield isConfirmed ? part : { ...part, isUnconfirmed: true };
  }
}

async function* readParts(source: BatchFile, position: BytePosition): AsyncGenerator<FilePart, void> {
  const { fs, file, sizeBytes } = source;
  for (let start = position; start < sizeBytes;) {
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

/** Whether the bytes are one batch with a valid CRC. Unusable bytes can be, if nothing shows where the batch belongs. */
export function isWholeBatch(bytes: Uint8Array): boolean {
  return (
    bytes.length >= headerBytes && isPlausible(bytes, 0) && batchSizeInBytes(bytes, 0) === bytes.length && isValidCrc(bytes, 0)
  );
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
