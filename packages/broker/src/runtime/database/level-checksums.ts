/**
 * LevelDB's checksums, and the correction of a single flipped bit in a file that they protect.
 */
import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs';
import { findFlippedBit, flipBit, singleBitVariants, type DamagedFile } from '@jackdaw/log';
import { crc32c } from '@jackdaw/protocol';

const crcMaskDelta = 0xa282ead8;

/** LevelDB stores its checksums rotated and shifted. */
export function unmaskCrc(masked: number): number {
  const rotated = masked - crcMaskDelta;
  return ((rotated >>> 17) | (rotated << 15)) >>> 0;
}

/** Finds the one bit, in `covered` or in its stored checksum, whose flip explains a mismatch. */
export function findBitForMaskedCrc(
  covered: Uint8Array,
  stored: number,
): { readonly bit: number; readonly isInChecksum: boolean } | null {
  const crc = crc32c(covered);
  const inChecksum = singleBitVariants(stored, 32).findIndex((masked) => unmaskCrc(masked) === crc);
  if (inChecksum >= 0) return { bit: inChecksum, isInChecksum: true };
  const bit = findFlippedBit(covered, unmaskCrc(stored));
  return typeof bit === 'number' ? { bit, isInChecksum: false } : null;
}

/** Flips a bit in `content` and in the file that it was read from, and reports that. */
export function correctBit(
  { path, content }: { readonly path: string; readonly content: Uint8Array },
  bit: number,
  onDamagedFile?: (damage: DamagedFile) => void,
): void {
  const position = bit >>> 3;
  flipBit(content, bit);
  const file = openSync(path, 'r+');
  try {
    writeSync(file, content, position, 1, position);
    fdatasyncSync(file);
  } finally {
    closeSync(file);
  }
  onDamagedFile?.({
    path,
    problem: `a bit has flipped at byte ${position}`,
    consequence: 'the bit was corrected, and no data was lost',
    outcome: 'repaired',
  });
}
