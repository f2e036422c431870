/**
 * Reserves disk space with a placeholder file, which is deleted when the disk fills up.
 *
 * LevelDB needs a few MiB to start a new log, plus room for the few metadata changes that are written while the disk is full.
 */
import { randomBytes } from 'node:crypto';
import { open, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { diskSpaceOf, removeFile, type Fs } from '@jackdaw/log';

const reserveFile = 'reserved-space';
const maxReserveBytes = 8 << 20;
/** Limits the reserve on small disks. */
const maxShareOfDisk = 0.02;
const chunkBytes = 1 << 20;
/** How often to retry reserving the space. It is short because a disk that was freed up may soon be full again. */
const retryMs = 250;
/** A node needs about this much for the small files that it writes while it starts. */
const startupBytes = 1 << 20;

/**
 * Deletes the reserve in a database's directory if the disk is too full for the node to start, and returns whether it did. Call
 * it only if no process uses the database. Throws StorageError.
 */
export function releaseReserveForStartup(fs: Fs, directory: string): boolean {
  const path = join(directory, reserveFile);
  if ((fs.stat(path)?.sizeBytes ?? 0) === 0 || fs.space(directory).freeBytes >= startupBytes) return false;
  fs.unlink(path);
  // A journaling file system reuses the blocks only once the deletion is durable.
  fs.syncDirectoryNow(directory);
  return true;
}

export class DiskReserve {
  readonly #path: string;
  readonly #directory: string;
  #isReserved = false;
  /** The retry timer, which runs while the space is not reserved. */
  #retries: NodeJS.Timeout | null = null;
  #restoring: Promise<void> | null = null;

  constructor(directory: string) {
    this.#directory = directory;
    this.#path = join(directory, reserveFile);
  }

  /** Whether the space is reserved. Waits for a reservation in progress to finish. */
  async isReserved(): Promise<boolean> {
    await this.#restoring;
    return this.#isReserved;
  }

  /** Reserves the space. If less than twice that much is free, it keeps retrying in the background. */
  async start(): Promise<void> {
    await this.#restore();
    if (!this.#isReserved) this.#retries = setInterval(() => void this.#restore(), retryMs).unref();
  }

  /** Frees the reserved space, and reserves it again as soon as possible. */
  async release(): Promise<void> {
    await this.stop();
    this.#isReserved = false;
    removeFile(this.#path);
    this.#retries = setInterval(() => void this.#restore(), retryMs).unref();
  }

  /** Stops retrying, and resolves when no attempt is in progress. */
  async stop(): Promise<void> {
    this.#endRetries();
    await this.#restoring;
  }

  #endRetries(): void {
    if (this.#retries !== null) clearInterval(this.#retries);
    this.#retries = null;
  }

  async #restore(): Promise<void> {
    this.#restoring ??= this.#take().finally(() => (this.#restoring = null));
    await this.#restoring;
    if (this.#isReserved) this.#endRetries();
  }

  async #take(): Promise<void> {
    try {
      const { freeBytes, totalBytes } = diskSpaceOf(await statfs(this.#directory));
      const bytes = Math.min(maxReserveBytes, Math.floor(totalBytes * maxShareOfDisk));
      const file = await open(this.#path, 'a+');
      try {
        const { size } = await file.stat();
        if (freeBytes >= 2 * (bytes - size)) await extend(file, bytes - size);
        this.#isReserved = (await file.stat()).size >= bytes;
      } finally {
        await file.close();
      }
    } catch {
      // Ignore the failure. The only consequence is that a full disk would stop the node, and the database's own writes report a
      // failing disk.
      this.#isReserved = false;
    }
  }
}

/** Appends random bytes, so that the file system cannot compress the file. */
async function extend(file: Awaited<ReturnType<typeof open>>, bytes: number): Promise<void> {
  const chunk = randomBytes(Math.max(0, Math.min(bytes, chunkBytes)));
  for (let left = bytes; left > 0;) left -= (await file.write(chunk, 0, Math.min(left, chunk.length))).bytesWritten;
}
