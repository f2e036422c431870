/**
 * Completes or rolls back a compaction or deletion that a crash interrupted, before the segments are loaded (B15).
 *
 * The rules are those of Kafka's LogLoader. `.deleted` and `.cleaned` files are removed. A `.swap` file is complete and
 * replaces the segments whose offsets it covers, unless a `.cleaned` file at or below its offset shows that a split was
 * unfinished.
 */

import { minOf, sometimes } from '@jackdaw/base';
import type { Offset } from '@jackdaw/base';
import { batchLastOffset } from '@jackdaw/protocol';
import { join } from 'node:path';
import { readIntactBatches } from '../segment/intact-batches.ts';
import { cleanedSuffix, deletedSuffix, logSuffix, segmentSuffixes, swapSuffix } from '../files/file-names.ts';
import type { Fs } from '../disk/fs.ts';

/** Whether the file belongs to a compaction or deletion that has not finished. */
export function isTransitional(name: string): boolean {
  return name.endsWith(deletedSuffix) || name.endsWith(cleanedSuffix) || name.endsWith(swapSuffix);
}

export async function recoverInterruptedSwaps(fs: Fs, directory: string): Promise<void> {
  const names = fs.list(directory);
  const leftOver = names.filter((name) => name.endsWith(deletedSuffix) || name.endsWith(cleanedSuffix));
  const cleanedOffsets = names.filter((name) => name.endsWith(cleanedSuffix)).map(offsetIn);
  const firstCleaned = minOf(cleanedOffsets);
  const swaps = names.filter((name) => name.endsWith(swapSuffix));
  const invalid = swaps.filter((name) => offsetIn(name) >= firstCleaned);
  if (leftOver.length > 0) sometimes('log: left-over files removed');
  for (const name of [...leftOver, ...invalid]) fs.unlink(join(directory, name));
  const valid = swaps.filter((name) => offsetIn(name) < firstCleaned);
  if (valid.length === 0) return;
  sometimes('log: interrupted compaction finished');
  for (const swap of valid.filter((name) => name.endsWith(logSuffix + swapSuffix))) {
    const from = offsetIn(swap);
    const to = await endOffsetOf(fs, join(directory, swap), from);
    for (const name of names) {
      const isSegmentFile = segmentSuffixes.some((suffix) => name.endsWith(suffix));
      if (isSegmentFile && offsetIn(name) >= from && offsetIn(name) < to) fs.unlink(join(directory, name));
    }
  }
  for (const name of valid) fs.rename(join(directory, name), join(directory, name.slice(0, -swapSuffix.length)));
  await fs.syncDirectory(directory);
}

async function endOffsetOf(fs: Fs, path: string, baseOffset: Offset): Promise<Offset> {
  const file = fs.open(path, 'read');
  let endOffset = baseOffset;
  try {
    // The end offset decides which segments the swap file replaces. Count only intact batches, so that a damaged header cannot
    // raise it.
    for await (const { kind, bytes } of readIntactBatches({ fs, file, baseOffset, sizeBytes: fs.size(file) })) {
      if (kind === 'batch') endOffset = batchLastOffset(bytes, 0) + 1;
    }
  } finally {
    fs.close(file);
  }
  return endOffset;
}

function offsetIn(name: string): Offset {
  return Number.parseInt(name, 10);
}
