/**
 * Keeps a copy of intact batches that recovery cannot put into the log, for an operator (B3). The file has the format of a
 * segment, and the broker never reads it.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { dirname } from 'node:path';
import { writeFully, type Fs } from '../disk/fs.ts';

export interface KeptBatches {
  readonly path: string;
  readonly batchCount: number;
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

export class BatchKeeper {
  readonly #fs: Fs;
  readonly #path: string;
  #batchCount = 0;
  #firstOffset: Offset = Infinity;
  #lastOffset: Offset = -1;

  constructor(fs: Fs, path: string) {
    this.#fs = fs;
    this.#path = path;
  }

  /** Appends to the file, which may hold the batches of an earlier recovery. Throws StorageError. */
  add(batch: Uint8Array): void {
    const fs = this.#fs;
    const file = fs.open(this.#path, 'write');
    const position = fs.size(file);
    try {
      writeFully(fs, file, [batch], position);
    } catch (error) {
      // A partial batch would hide those that the next attempt appends.
      fs.truncate(file, position);
      throw error;
    } finally {
      fs.close(file);
    }
    this.#batchCount++;
    this.#firstOffset = Math.min(this.#firstOffset, batchBaseOffset(batch, 0));
    this.#lastOffset = Math.max(this.#lastOffset, batchLastOffset(batch, 0));
  }

  /** Makes the copy durable, after which the originals may be removed. Returns null if it is empty. Rejects with StorageError. */
  async finish(): Promise<KeptBatches | null> {
    if (this.#batchCount === 0) return null;
    const fs = this.#fs;
    const file = fs.open(this.#path, 'write');
    try {
      await fs.dataSync(file);
    } finally {
      fs.close(file);
    }
    await fs.syncDirectory(dirname(this.#path));
    return { path: this.#path, batchCount: this.#batchCount, firstOffset: this.#firstOffset, lastOffset: this.#lastOffset };
  }
}
