/**
 * Records a closed segment's size in `<baseOffset>.size`, so that recovery notices a segment that was cut between two batches or
 * replaced by its version from before compaction. Every batch in such a file is valid, and a compacted log may have gaps.
 *
 * The file is written only after its segment and all earlier ones have been synced, so it also proves that none of their writes
 * was torn. It is ignored unless its own CRC matches, and is removed before its segment changes.
 */
import { utf8Decode, utf8Encode, type BytePosition } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { readSmallFile, writeFully, type Fs } from '../disk/fs.ts';

/**
 * Keeps an existing file, because rebuilding a damaged segment's indexes must not replace the evidence. Rejects with
 * StorageError.
 */
export async function writeSizeFile(fs: Fs, path: string, sizeBytes: BytePosition): Promise<void> {
  if (fs.stat(path) !== null) return;
  const file = fs.open(path, 'write');
  try {
    writeFully(fs, file, [utf8Encode(textOf(sizeBytes))], 0);
    await fs.dataSync(file);
  } finally {
    fs.close(file);
  }
}

/** Returns null if the file is missing or invalid. Throws StorageError. */
export function readSizeFile(fs: Fs, path: string): BytePosition | null {
  const text = utf8Decode(readSmallFile(fs, path) ?? new Uint8Array(0));
  const sizeBytes = Number.parseInt(text, 10);
  return text === textOf(sizeBytes) ? sizeBytes : null;
}

function textOf(sizeBytes: BytePosition): string {
  return `${sizeBytes} ${crc32c(utf8Encode(String(sizeBytes))).toString(16)}\n`;
}
