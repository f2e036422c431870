/**
 * Decides the base offset of a batch that does not continue its predecessor. The CRC does not cover that field, and one wrong
 * value would make every later batch below it look like a duplicate.
 *
 * Offsets are normally consecutive, so any later batch, or the end of the file, can confirm a value. Kafka's log cleaner leaves
 * gaps, which are accepted if the later batches leave room for them.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffsetDelta, batchRecordsCount, batchSizeInBytes } from '@jackdaw/protocol';
import { differsInOneBit } from '../disk/bit-errors.ts';
import { offsetCountOf } from './damage-search.ts';
import { storedBaseOffset, type BatchFile } from './next-batch.ts';
import { maxRelativeOffset } from './offset-index.ts';

interface Part {
  readonly kind: 'batch' | 'damaged' | 'torn';
  readonly bytes: Uint8Array;
}

export interface Surroundings extends Pick<BatchFile, 'endOffset' | 'syncedOffset'> {
  /** The offset after the last accepted batch. */
  readonly minOffset: Offset;
  /**
   * The base offsets that the batch could have if no offset gap precedes it. Normally there is one. After damaged bytes there may
   * be none, or several.
   */
  readonly expected: readonly Offset[];
  /** The next few parts of the file. */
  readonly following: readonly Part[];
  /** True if the file ends after the parts in `following`. */
  readonly isAtEnd: boolean;
}

export interface Placement {
  readonly baseOffset: Offset;
  /** False if nothing but the batch's own header gives this offset. */
  readonly isConfirmed: boolean;
}

/** Evidence for a batch's base offset: a later position in the file, and the offset that is stored for that position. */
interface Witness {
  /** The number of offsets from the start of the batch to that position. */
  readonly distance: number;
  readonly offset: bigint;
}

const headerBytes = 61;
const lengthEnd = 12;

/**
 * Determines the batch's true base offset from its neighbors. Returns null if the batch does not belong at this position in the
 * file.
 */
export function placeBatch(batch: Uint8Array, around: Surroundings): Placement | null {
  const { minOffset, expected, following, isAtEnd, endOffset, syncedOffset } = around;
  const stored = batchBaseOffset(batch, 0);
  const storedBits = storedBaseOffset(batch, 0);
  const confirmed = (baseOffset: Offset): Placement => ({ baseOffset, isConfirmed: true });
  const { witnesses, distanceToEnd } = witnessesOf(batch, following);
  const end = endOffset ?? syncedOffset;
  const byEnd = isAtEnd && end !== undefined && distanceToEnd !== null ? [end - distanceToEnd] : [];
  const byBatches = witnesses.map(({ offset, distance }) => Number(offset) - distance);
  const implied = [...byBatches, ...byEnd];

  const bridged = expected.find((offset) => implied.includes(offset));
  if (bridged !== undefined) return confirmed(bridged);
  const isPossible = stored >= minOffset && stored - minOffset <= maxRelativeOffset;
  if (isPossible && implied.includes(stored)) return confirmed(stored);

  // Whether this is the end of the active segment. That segment has no offset gaps, but after a crash its end offset is unknown.
  const isActiveEnd = isAtEnd && endOffset === undefined && syncedOffset !== undefined;
  const isLast = following[0]?.kind !== 'batch';
  const nearExpected = expected.find((offset) => differsInOneBit(storedBits, offset));
  if (nearExpected !== undefined) {
    const areAllNear = witnesses.every(({ offset, distance }) => differsInOneBit(offset, nearExpected + distance));
    if (isLast || (isActiveEnd && areAllNear)) return confirmed(nearExpected);
  }
  // Correct only a stored offset that is too high. One that is too low could belong to an old batch that the disk wrote to the
  // wrong place.
  if (isLast && expected.includes(minOffset)) return stored > minOffset ? confirmed(minOffset) : null;

  // Without `endOffset`, only later batches can show an overlap. `syncedOffset` cannot, because it is just a lower bound for the
  // log end.
  const limits = endOffset === undefined ? byBatches : implied;
  const overlaps = limits.filter((offset) => offset < stored).length > limits.length / 2;
  const [first, second] = implied;
  const isAgreed = first === second || (byBatches.length === 0 && (endOffset !== undefined || stored < (first ?? 0)));
  const isWrong = overlaps || !isPossible || expected.length === 0;
  if (first !== undefined && first >= minOffset && isAgreed && isWrong && differsInOneBit(storedBits, first))
    return confirmed(first);
  return isPossible && !overlaps ? { baseOffset: stored, isConfirmed: false } : null;
}

/** Returns the numbers of offsets that a part may cover. A damaged header has the number twice, and the two may differ. */
export function offsetCountsOf({ kind, bytes }: Part): number[] {
  if (kind === 'batch') return [batchLastOffsetDelta(bytes, 0) + 1];
  if (kind === 'torn' || bytes.length < headerBytes) return [];
  // If the stored length does not match the damaged bytes, even allowing for one flipped bit, they may hold several batches.
  const [storedLength, length] = [batchSizeInBytes(bytes, 0) - lengthEnd, bytes.length - lengthEnd];
  if (storedLength !== length && !differsInOneBit(storedLength, length)) return [];
  const count = offsetCountOf(bytes);
  return count > 0 ? [count] : [batchRecordsCount(bytes, 0), batchLastOffsetDelta(bytes, 0) + 1].filter((one) => one > 0);
}

function witnessesOf(batch: Uint8Array, following: readonly Part[]): { witnesses: Witness[]; distanceToEnd: number | null } {
  const witnesses: Witness[] = [];
  let distance = batchLastOffsetDelta(batch, 0) + 1;
  for (const part of following) {
    const [count, ...others] = offsetCountsOf(part);
    if (count !== undefined) witnesses.push({ distance, offset: storedBaseOffset(part.bytes, 0) });
    if (count === undefined || others.length > 0) return { witnesses, distanceToEnd: null };
    distance += count;
  }
  return { witnesses, distanceToEnd: distance };
}
