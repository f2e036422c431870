/**
 * Gets a file's content from the page cache onto the disk after a write-back may have failed (B9).
 *
 * Writing the same bytes again is enough on XFS and btrfs. On ext4, the blocks of a failed write-back remain marked as unwritten
 * even after a later write succeeds, so they read as zeros once the cache is dropped. Such a file is replaced with a copy.
 */
import type { BytePosition } from '@jackdaw/base';
import { dirname } from 'node:path';
import { readFully, StorageError, writeFully, type FileHandle, type Fs, type OpenMode } from '../disk/fs.ts';
import { cleanedSuffix } from './file-names.ts';

const chunkBytes = 1 << 20;

/**
 * Rewrites the file from `start`. The caller must still sync it. `close` must close the caller's handle, and is called if that
 * handle would lead to a replaced file or report an old error. Rejects with StorageError.
 */
export async function rewriteFile(fs: Fs, path: string, start: BytePosition, close?: () => void): Promise<void> {
  const isStored = await rewriteInPlace(fs, path, start).catch(async (error: unknown) => {
    if (!(error instanceof StorageError) || error.kind !== 'io') throw error;
    // Linux keeps a write-back error for each file until a sync has reported it, even in a later process. Discard it, since the
    // data is about to be written again. If the disk is still failing, so does the second attempt.
    close?.();
    await withFile(fs, path, 'write', (file) => fs.dataSync(file).catch(() => undefined));
    return rewriteInPlace(fs, path, start);
  });
  if (isStored) return;
  close?.();
  // Recovery removes a file with this suffix if a crash leaves it behind.
  const copyPath = path + cleanedSuffix;
  try {
    await copyAndSync(fs, path, copyPath);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    fs.unlink(copyPath);
    const remedy = 'free space for the copy, or unmount and mount the volume, and start the broker again';
    throw new StorageError('io', path, `${path} must be copied after a failed write: ${error.message}; ${remedy}`, error);
  }
  fs.rename(copyPath, path);
  await fs.syncDirectory(dirname(path));
}

/** Returns false if the device does not have the bytes afterwards. */
function rewriteInPlace(fs: Fs, path: string, start: BytePosition): Promise<boolean> {
  return withFile(fs, path, 'write', (file) =>
    withFile(fs, path, 'direct', async (device) => {
      const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, fs.size(file) - start));
      for await (const { position, bytes } of chunksOf(fs, file, start)) {
        writeFully(fs, file, [bytes], position);
        const count = await readFully(fs, device, buffer.subarray(0, bytes.length), position);
        if (!bytes.equals(buffer.subarray(0, count))) return false;
      }
      return true;
    }),
  );
}

function copyAndSync(fs: Fs, from: string, to: string): Promise<void> {
  return withFile(fs, from, 'read', (source) =>
    withFile(fs, to, 'exclusive', async (copy) => {
      for await (const { position, bytes } of chunksOf(fs, source, 0)) writeFully(fs, copy, [bytes], position);
      await fs.dataSync(copy);
    }),
  );
}

/** Each chunk is valid only until the next one is requested. */
async function* chunksOf(fs: Fs, file: FileHandle, start: BytePosition): AsyncGenerator<{ position: number; bytes: Buffer }> {
  const end = fs.size(file);
  const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, end - start));
  for (let position = start; position < end; position += buffer.length) {
    const count = await readFully(fs, file, buffer.subarray(0, Math.min(buffer.length, end - position)), position);
    yield { position, bytes: buffer.subarray(0, count) };
  }
}

async function withFile<T>(fs: Fs, path: string, mode: OpenMode, use: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = fs.open(path, mode);
  try {
    return await use(file);
  } finally {
    fs.close(file);
  }
}
