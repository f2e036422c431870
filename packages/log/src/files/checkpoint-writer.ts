/**
 * Replaces one checkpoint file again and again, off the event loop or, when an order demands it, at once.
 *
 * What the disk has already is not written again: checkpoints go by the clock, and mostly nothing has changed.
 * A write at once may come while the other kind is waiting for the disk; then the waiting one must not put its older
 * content on top. It notices by the generation and starts over with fresh content.
 *
 * Entries go by the names of logs, and a topic that is deleted may be made again under its name: what the file says of the
 * old log must have left the disk before the new one is used (`forget`).
 */

import type { Offset } from '@jackdaw/base';
import { dirname } from 'node:path';
import { encodeOffsetCheckpoint, replaceFileNow, type OffsetCheckpoint } from './checkpoint-file.ts';
import { writeFully, type Fs } from '../disk/fs.ts';

/** One that takes its time is asked again when a write at once has come meanwhile. */
type Content = () => OffsetCheckpoint | Promise<OffsetCheckpoint>;

export class CheckpointWriter {
  readonly #fs: Fs;
  readonly #path: string;
  #generation = 0;
  /** The file is known to hold `#entries`, durably: not before the first write, nor while or after one that may have failed. */
  #isOnDisk = false;
  /** What the file holds at least, or will when the write under way is done. */
  #entries: ReadonlyMap<string, Offset>;
  #previous: Promise<void> = Promise.resolve();

  /** `found` is what the file held when it was read. */
  constructor(fs: Fs, path: string, found: OffsetCheckpoint) {
    this.#fs = fs;
    this.#path = path;
    this.#entries = found;
  }

  /** Writes what `content` returns at the moment of writing; one at a time. */
  write(content: Content): Promise<void> {
    const next = this.#previous.catch(() => {}).then(() => this.#replace(content));
    this.#previous = next;
    return next;
  }

  /** Resolves when the writes that were asked for are over, whatever became of them. */
  settled(): Promise<void> {
    return this.#previous.catch(() => {});
  }

  /** Changes one entry before returning. What the file says of others is true still, if perhaps less than could be said. */
  writeOneNow(name: string, offset: Offset): void {
    this.#writeNow(new Map(this.#entries).set(name, offset));
  }

  /** Lowers one entry to `limit` before returning, if it is higher. A write that is under way starts over. */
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

  /** Resolves when the file says no more of this name than 0, durably. Rejects when the disk does not take it. */
  async forget(name: string): Promise<void> {
    // A write that is under way may have the name, though what was there before it had not.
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
