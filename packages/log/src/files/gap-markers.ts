/**
 * Remembers the offsets that a salvage skipped in a replicated log, until they have been fetched from another replica.
 *
 * In the log, a gap looks like compacted records. Without the marker, a restart would make the replica pass for intact. Each
 * marker is an empty file named `<first offset>.<end offset>.gap`.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { gapSuffix, segmentFileName } from './file-names.ts';
import type { PartitionDirectory } from './partition-directory.ts';

export interface Gap {
  readonly startOffset: Offset;
  /** Exclusive. */
  readonly endOffset: Offset;
}

/** Throws StorageError. */
export function markGap(directory: PartitionDirectory, { startOffset, endOffset }: Gap): void {
  const { fs, path } = directory;
  fs.close(fs.open(join(path, segmentFileName(startOffset, `.${endOffset}${gapSuffix}`)), 'write'));
  directory.syncNow();
}

/** Returns the range that spans all gaps marked among the file names, or null if there is none. */
export function findGap(fileNames: readonly string[]): Gap | null {
  const matches = fileNames.map((name) => /^(\d{20})\.(\d+)\.gap$/.exec(name)).filter((match) => match !== null);
  if (matches.length === 0) return null;
  return {
    startOffset: matches.reduce((lowest, match) => Math.min(lowest, Number(match[1])), Infinity),
    endOffset: matches.reduce((highest, match) => Math.max(highest, Number(match[2])), 0),
  };
}

/**
 * Removes all gap markers. The directory is not synced, because a marker that reappears after a crash only causes a needless
 * refetch. Throws StorageError.
 */
export function removeGapMarkers({ fs, path }: PartitionDirectory): void {
  for (const name of fs.list(path)) if (name.endsWith(gapSuffix)) fs.unlink(join(path, name));
}
