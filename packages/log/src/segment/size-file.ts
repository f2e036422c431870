/**
 * Records a closed segment's size in `<baseOffset>.size`, so that recovery notices a segment that was cut between two batches or
 * replaced by its version from before compaction. Every batch in such a file is valid, and a compacted log may have gaps.
 *
 * It also records the next segment's base offset. Compaction merges segments, so an old copy of a segment and its size file
 * agree with each other, but no longer with the segment that follows. A missing segment shows in the same way.
 *
 * The file is written only after its segment and all earlier ones have been synced, so it also proves that none of their writes
 * was torn. It is ignored unless its own CRC matches, and is removed before its segment changes.
 */
import { utf8Decode, utf8Encode, type BytePosition, type Offset } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { readSmallFile, writeFully, type Fs } from '../disk/fs.ts';

export interface SegmentExtent {
  readonly sizeBytes: BytePosition;
  /** The base offset of the next segment. */
  readonly endOffset: Offset;
}

/**
 * Keeps an existing file, because rebuilding a damaged segment's indexes must not replace the evidence. Rejects with
 * StorageError.
 */
export async function writeSizeFile(fs: Fs, path: string, extent: SegmentExtent): Promise<void> {
  if (fs.stat(path) !== null) return;
  const file = fs.open(path, 'write');
  try {
    writeFully(fs, file, [utf8Encode(textOf(extent))], 0);
    await fs.dataSync(file);
  } finally {
    fs.close(file);
  }
}

/** Returns null if the file is missing or invalid. Throws StorageError. */
export function readSizeFile(fs: Fs, path: string): SegmentExtent | null {
  const text = utf8Decode(readSmallFile(fs, path) ?? new Uint8Array(0));
  const [sizeBytes = 0, endOffset = 0] = text.split(' ').map(Number);
  const extent = { sizeBytes, endOffset };
  return text === textOf(extent) ? extent : null;
}

function textOf({ sizeBytes, endOffset }: SegmentExtent): string {
  const fields = `${sizeBytes} ${endOffset}`;
  return `${fields} ${crc32c(utf8Encode(fields)).toString(16)}\n`;
}
