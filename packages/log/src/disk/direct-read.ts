/** Reads what a file holds on the device, bypassing the page cache. The kernel first writes back any dirty pages in the range. */
/// <reference lib="es2024.arraybuffer" />
import { constants, open, type FileHandle } from 'node:fs/promises';

/** `O_DIRECT` needs positions and lengths that are multiples of the block size or the page size. This covers the largest. */
const alignmentBytes = 64 << 10;

/** Returns the number of bytes read, or null if the platform or the file system has no direct reads. */
export async function readDirect(path: string, target: Uint8Array, position: number): Promise<number | null> {
  if (process.platform !== 'linux') return null;
  const skippedBytes = position % alignmentBytes;
  const length = Math.ceil((skippedBytes + target.length) / alignmentBytes) * alignmentBytes;
  // The memory must be aligned too, and V8 gives a resizable buffer pages of its own.
  const pages = new ArrayBuffer(length, { maxByteLength: length });
  let file: FileHandle | undefined;
  try {
    file = await open(path, constants.O_RDONLY | constants.O_DIRECT);
    const bytes = new Uint8Array(pages, 0, length);
    const { bytesRead } = await file.read(bytes, 0, length, position - skippedBytes);
    const wanted = bytes.subarray(skippedBytes, Math.min(bytesRead, skippedBytes + target.length));
    target.set(wanted);
    return wanted.length;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EINVAL') return null;
    throw error;
  } finally {
    pages.resize(0);
    await file?.close();
  }
}
