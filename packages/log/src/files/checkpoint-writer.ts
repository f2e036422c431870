/**
 * Rewrites one checkpoint file, asynchronously or, where ordering requires it, synchronously.
 *
 * Checkpoints are periodic and usually unchanged, so identical content is not written again. A synchronous write may happen
 * while an asynchronous one is waiting for the disk. The asynchronous write detects this from the generation counter and
 * restarts with fresh content, so that it never overwrites newer data.
 *
 * Entries are keyed by log name, and a deleted topic may be recreated with the same name. The old log's entry must be durably
 * removed before the new log is used (`forget`).
 */

import type { Offset } from '@jackdaw/base';
import { dirname } from 'node:path';
import { encodeOffsetCheckpoint, replaceFileNow, type OffsetCheckpoint } from './checkpoint-file.ts';
import { writeFully, type Fs } from '../disk/fs.ts';

/** Produces the content to write. Called again if a synchronous write happens before the content is in place. */
type Content = () => OffsetCheckpoint | Promise<OffsetCheckpoint>;

export class CheckpointWriter {
  readonly #fs: Fs;
  readonly #path: string;
  #generation = 0;
  /** True if the file is known to durably hold the current entries. False before the first write and after a failed one. */
  #isOnDisk = false;
  /** The entries in the file, or those that it will have once the current write completes. */
  #entries: ReadonlyMap<string, Offset>;
  #previous: Promise<void> = Promise.resolve();

  /** `found` is the content that was read from the file at startup. */
  constructor(fs: Fs, path: string, found: OffsetCheckpoint) {
    this.#fs = fs;
    this.#path = path;
    this.#entries = found;
  }

  /** Queues a write. `content` is evaluated when the write starts, and writes run one at a time. */
  write(content: Content): Promise<void> {
    const next = this.#previous.catch(() => {}).then(() => this.#replace(content));
    this.#previous = next;
    return next;
  }

  /** Resolves when all queued writes have finished, successfully or not. */
  settled(): Promise<void> {
    return this.#previous.catch(() => {});
  }

  /** Synchronously updates one entry. The other entries keep their last written values, which are still safe. */
  writeOneNow(name: string, offset: Offset): void {
    this.#writeNow(new Map(this.#entries).set(name, offset));
  }

  /** Synchronously lowers one entry to `limit` if it is higher. Any write in progress restarts. */
  lowerOneNow(name: string, limit: Offset): void {
    if ((this.#entries.get(name) ?? 0) > limit) this.writeOneNow(name, limit);
    else this.#generation++;
  }

  #writeNow(content: OffsetCheckpoint): void {
    this.#generation++;
    this.#isOnDisk = false;
    replaceFileNow(this.#fs, this.#path, encodeOffsetCheckpoint(content));
    this.#entries = content;
    this.#isOnDisk = true;
  }

  /** Durably removes the entry for `name`, unless it is absent or 0. Rejects if the write fails. */
  async forget(name: string): Promise<void> {
    // Wait first, because a write in progress may add the entry.
    await this.#previous.catch(() => {});
    if ((this.#entries.get(name) ?? 0) === 0) return;
    await this.write(() => {
      const others = new Map(this.#entries);
      others.delete(name);
      return others;
    });
  }

  async #replace(content: Content): Promise<void> {
    const temporary = `${this.#path}.tmp`;
    for (;;) {
      const generation = this.#generation;
      const made = content();
      const entries = made instanceof Promise ? await made : made;
      if (this.#isOnDisk && areEqual(this.#entries, entries)) return;
      const bytes = encodeOffsetCheckpoint(entries);
      const file = this.#fs.open(temporary, 'write');
      try {
        this.#fs.truncate(file, 0);
        writeFully(this.#fs, file, [bytes], 0);
        await this.#fs.dataSync(file);
      } finally {
        this.#fs.close(file);
      }
      if (generation !== this.#generation) continue;
      this.#isOnDisk = false;
      this.#fs.rename(temporary, this.#path);
      this.#entries = entries;
      await this.#fs.syncDirectory(dirname(this.#path));
      if (generation === this.#generation) this.#isOnDisk = true;
      return;
    }
  }
}

function areEqual(one: ReadonlyMap<string, Offset>, other: ReadonlyMap<string, Offset>): boolean {
  if (one.size !== other.size) return false;
  for (const [name, offset] of one) if (other.get(name) !== offset) return false;
  return true;
}
