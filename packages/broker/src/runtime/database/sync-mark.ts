/**
 * Records how much of LevelDB's write-ahead log has been synced, in a file next to it.
 *
 * A zeroed sector or a short file looks the same whether a crash or a failing disk caused it. A crash cannot affect bytes that
 * were synced, so this mark tells the two apart. It is written after the sync and may lag, but it is never ahead. Without a
 * valid mark, the node cannot trust its log (log-verification.ts). Older releases ignore the file.
 *
 * Format: the log's file number (8 bytes), its synced length (8), and a CRC-32C of both (4), all big-endian.
 */
import { Buffer } from 'node:buffer';
import { constants, existsSync, readFileSync } from 'node:fs';
import { open, readdir, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { maxOf } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';

export const syncMarkFile = 'sync-mark';
const crcPosition = 16;
const markBytes = 20;
/**
 * The delay before the sync mark's own file is fsynced. That happens in the background, so that a commit waits for only one
 * fsync.
 */
const syncDelayMs = 1_000;

export interface SyncMark {
  readonly logNumber: number;
  readonly syncedBytes: number;
}

/** Returns null if the mark is missing or torn. */
export function readSyncMark(directory: string): SyncMark | null {
  const path = join(directory, syncMarkFile);
  if (!existsSync(path)) return null;
  const bytes = readFileSync(path);
  if (bytes.length !== markBytes || bytes.readUInt32BE(crcPosition) !== crc32c(bytes, 0, crcPosition)) return null;
  return { logNumber: Number(bytes.readBigUInt64BE(0)), syncedBytes: Number(bytes.readBigUInt64BE(8)) };
}

/** The number of the newest write-ahead log among these file names, or 0 if there is none. */
export function newestLogNumber(names: readonly string[]): number {
  return maxOf(
    names.filter((name) => /^\d+\.log$/.test(name)).map((name) => Number.parseInt(name, 10)),
    0,
  );
}

export function logFileName(logNumber: number): string {
  return `${String(logNumber).padStart(6, '0')}.log`;
}

/**
 * Writes the sync mark. A disk error fails no write, because the previous mark is still true and LevelDB reports a full or broken
 * disk itself. Only the first error is reported.
 */
export class SyncMarkWriter {
  readonly #directory: string;
  #onError: ((error: unknown) => void) | undefined;
  #file: FileHandle | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(directory: string, onError?: (error: unknown) => void) {
    this.#directory = directory;
    this.#onError = onError;
  }

  /**
   * Records the write-ahead log's current length as synced. Call it after a synced write, and await it before the next write
   * begins.
   */
  async advance(): Promise<void> {
    try {
      const logNumber = newestLogNumber(await readdir(this.#directory));
      const { size } = await stat(join(this.#directory, logFileName(logNumber)));
      const bytes = Buffer.alloc(markBytes);
      bytes.writeBigUInt64BE(BigInt(logNumber), 0);
      bytes.writeBigUInt64BE(BigInt(size), 8);
      bytes.writeUInt32BE(crc32c(bytes, 0, crcPosition), crcPosition);
      this.#file ??= await open(join(this.#directory, syncMarkFile), constants.O_WRONLY | constants.O_CREAT);
      await this.#file.write(bytes, 0, markBytes, 0);
      this.#timer ??= setTimeout(() => void this.#sync(), syncDelayMs).unref();
    } catch (error) {
      // The next synced write tries to update the mark again.
      this.#report(error);
    }
  }

  async close(): Promise<void> {
    if (this.#timer !== null) await this.#sync();
    await this.#file?.close().catch((error: unknown) => this.#report(error));
    this.#file = null;
  }

  async #sync(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    await this.#file?.datasync().catch((error: unknown) => this.#report(error));
  }

  #report(error: unknown): void {
    this.#onError?.(error);
    this.#onError = undefined;
  }
}
