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

import type { Offset, Slices } from '@jackdaw/base';
import { dirname } from 'node:path';
import {
  encodeOffsetCheckpoint,
  encodeOffsetCheckpointInSteps,
  entriesPerStep,
  replaceFileNow,
  type CheckpointTopicIds,
  type OffsetCheckpoint,
  type StoredOffsets,
} from './checkpoint-file.ts';
import { writeFully, type Fs } from '../disk/fs.ts';

/** Produces the content to write. Called again if a synchronous write happens before the content is in place. */
type Content = () => OffsetCheckpoint | Promise<OffsetCheckpoint>;

type TopicIdOf = (name: string) => string | undefined;

export interface CheckpointWriterOptions {
  /** Returns the topic id of the log that currently has the given name. */
  readonly topicIdOf?: TopicIdOf;
  /** Starts the time slices in which an asynchronous write compares and encodes its content. By default it does not yield. */
  readonly newSlices?: () => Slices;
}

export class CheckpointWriter {
  readonly #fs: Fs;
  readonly #path: string;
  #generation = 0;
  /** True if the file is known to durably hold the current entries. False before the first write and after a failed one. */
  #isOnDisk = false;
  /** The entries in the file, or those that it will have once the current write completes. */
  #entries: ReadonlyMap<string, Offset>;
  #topicIds: CheckpointTopicIds;
  readonly #topicIdOf: TopicIdOf;
  readonly #newSlices: CheckpointWriterOptions['newSlices'];
  #previous: Promise<void> = Promise.resolve();

  /** `found` is the content that was read from the file at startup. */
  constructor(
    fs: Fs,
    path: string,
    found: StoredOffsets,
    { topicIdOf = () => undefined, newSlices }: CheckpointWriterOptions = {},
  ) {
    this.#fs = fs;
    this.#path = path;
    this.#entries = found.offsets;
    this.#topicIds = found.topicIds;
    this.#topicIdOf = topicIdOf;
    this.#newSlices = newSlices;
  }

  /** Queues a write. `content` is evaluated when the write starts, and writes run one at a time. */
  write(content: Content): Promise<void> {
    return this.#enqueue(content, this.#topicIdOf);
  }

  #enqueue(content: Content, topicIdOf: TopicIdOf): Promise<void> {
    const next = this.#previous.catch(() => {}).then(() => this.#replace(content, topicIdOf));
    this.#previous = next;
    return next;
  }

  /** Resolves when all queued writes have finished, successfully or not. */
  settled(): Promise<void> {
    return this.#previous.catch(() => {});
  }

  /** Synchronously updates one entry. The other entries keep their last written values, which are still safe. */
  writeOneNow(name: string, offset: Offset): void {
    const content = new Map(this.#entries).set(name, offset);
    const topicIds = new Map(this.#topicIds);
    const topicId = this.#topicIdOf(name);
    if (topicId === undefined) topicIds.delete(name);
    else topicIds.set(name, topicId);
    this.#writeNow(content, topicIds);
  }

  /** Synchronously lowers one entry to `limit` if it is higher. Any write in progress restarts. */
  lowerOneNow(name: string, limit: Offset): void {
    if ((this.#entries.get(name) ?? 0) > limit) this.writeOneNow(name, limit);
    else this.#generation++;
  }

  #writeNow(content: OffsetCheckpoint, topicIds: CheckpointTopicIds): void {
    this.#generation++;
    this.#isOnDisk = false;
    replaceFileNow(this.#fs, this.#path, encodeOffsetCheckpoint(content, topicIds));
    this.#entries = content;
    this.#topicIds = topicIds;
    this.#isOnDisk = true;
  }

  /** Durably removes the entry for `name`, unless it is absent or 0. Rejects if the write fails. */
  async forget(name: string): Promise<void> {
    // Wait first, because a write in progress may add the entry.
    await this.#previous.catch(() => {});
    if ((this.#entries.get(name) ?? 0) === 0) return;
    const others = (): OffsetCheckpoint => new Map([...this.#entries].filter(([other]) => other !== name));
    await this.#enqueue(others, (other) => this.#topicIds.get(other));
  }

  async #replace(content: Content, topicIdOf: TopicIdOf): Promise<void> {
    const temporary = `${this.#path}.tmp`;
    for (;;) {
      const generation = this.#generation;
      const made = content();
      const entries = made instanceof Promise ? await made : made;
      const slices = this.#newSlices?.();
      const steps = this.#encodeIfChanged(entries, topicIdOf);
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) if (slices?.isOver === true) await new Promise<void>(slices.next);
      if (generation !== this.#generation) continue;
      if (step.value === null) return;
      const { bytes, topicIds } = step.value;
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
      this.#topicIds = topicIds;
      await this.#fs.syncDirectory(dirname(this.#path));
      if (generation === this.#generation) this.#isOnDisk = true;
      return;
    }
  }

  /** Returns null if the file already has this content. The result is stale if a synchronous write happens between the steps. */
  *#encodeIfChanged(
    entries: OffsetCheckpoint,
    topicIdOf: TopicIdOf,
  ): Generator<void, { readonly bytes: Uint8Array; readonly topicIds: CheckpointTopicIds } | null> {
    const topicIds = new Map<string, string>();
    let isUnchanged = this.#isOnDisk && entries.size === this.#entries.size;
    let count = 0;
    for (const [name, offset] of entries) {
      if (++count % entriesPerStep === 0) yield;
      const topicId = topicIdOf(name);
      if (topicId !== undefined) topicIds.set(name, topicId);
      isUnchanged &&= this.#entries.get(name) === offset && this.#topicIds.get(name) === topicId;
    }
    return isUnchanged ? null : { bytes: yield* encodeOffsetCheckpointInSteps(entries, topicIds), topicIds };
  }
}
