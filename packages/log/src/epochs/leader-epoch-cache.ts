/**
 * Maps each leader epoch to its start offset, for log truncation (KIP-101, KIP-279; Kafka's LeaderEpochFileCache).
 *
 * The cache is in memory. `leader-epoch-checkpoint` is written before the checkpointed recovery point passes an epoch's start,
 * and before retention deletes records. Recovery rebuilds later epochs from the batches, so individual changes need no fsync.
 */

import { assert, floorIndex, type LeaderEpoch, type Offset, sometimes } from '@jackdaw/base';

export interface EpochEntry {
  epoch: LeaderEpoch;
  startOffset: Offset;
}

/** An epoch and its end offset. Both are −1 if the epoch is unknown (A4). */
export interface EpochEndOffset {
  leaderEpoch: LeaderEpoch;
  endOffset: Offset;
}

/** The result for an epoch that this log does not know (A4). */
const unknown: EpochEndOffset = { leaderEpoch: -1, endOffset: -1 };

export class LeaderEpochCache {
  /** Strictly increasing in both epoch and start offset. */
  #entries: EpochEntry[] = [];
  /** True if the entries have changed since the checkpoint file was last written. */
  isDirty = false;
  /** The checkpoint write in progress, if any. Never rejects. */
  writing: Promise<void> | null = null;

  /** The number of changes so far, and the number that the checkpoint file is known to include. */
  #changes = 0;
  #changesInFile = 0;
  /** The lowest offset whose epoch may differ in the checkpoint file. */
  #unsavedFrom: Offset = Infinity;
  /** True if the first entry has moved since the last write of the checkpoint file began. */
  #hasMovedStart = false;

  /** Whether the checkpoint file has the epoch of every record in the log. It may also cover deleted records. */
  get isInFile(): boolean {
    return this.#changesInFile === this.#changes;
  }

  /** Like `isInFile`, for the records below `offset` only. */
  isInFileBelow(offset: Offset): boolean {
    return this.isInFile || offset <= this.#unsavedFrom;
  }

  /**
   * Whether the checkpoint file is out of date for a log that ends at `endOffset`. An epoch without records does not count,
   * because loading drops it. So an election causes no write in a quiet partition.
   */
  needsWrite(endOffset: Offset): boolean {
    return this.isDirty && (this.#hasMovedStart || !this.isInFileBelow(endOffset));
  }

  /** Called when a write of the checkpoint file begins. Returns the number of changes to pass to `onWritten`. */
  beginWrite(): number {
    // Clear the flags first, so that a change during the write sets them again.
    this.isDirty = false;
    this.#hasMovedStart = false;
    return this.#changes;
  }

  onWriteFailed(): void {
    this.isDirty = true;
    // The failed write may have been the one to store a new start.
    this.#hasMovedStart = true;
  }

  /** Counts the entries as saved if recovery has rebuilt the same ones that it read from the checkpoint file. */
  compareWithFile(inFile: readonly EpochEntry[]): void {
    const isPrefix = this.#entries.every(
      ({ epoch, startOffset }, index) => inFile[index]?.epoch === epoch && inFile[index].startOffset === startOffset,
    );
    if (!isPrefix) return;
    this.onWritten(this.beginWrite());
    const dropped = inFile[this.#entries.length];
    if (dropped !== undefined) this.#change(dropped.startOffset);
  }

  /** Records that the checkpoint file durably includes the first `changes` changes. */
  onWritten(changes: number): void {
    assert(changes <= this.#changes, 'the checkpoint file includes only changes that were made', changes);
    this.#changesInFile = Math.max(this.#changesInFile, changes);
  }

  /** Forces a rewrite of the checkpoint file, because its content may not be durable. */
  distrustFile(): void {
    this.#change();
  }

  #change(fromOffset: Offset = 0): void {
    this.#unsavedFrom = this.isInFile ? fromOffset : Math.min(this.#unsavedFrom, fromOffset);
    this.#changes++;
    this.isDirty = true;
  }

  get entries(): readonly EpochEntry[] {
    return this.#entries;
  }

  latestEpoch(): LeaderEpoch | null {
    return this.#entries.at(-1)?.epoch ?? null;
  }

  /**
   * Records that `epoch` starts at `startOffset`, and removes conflicting entries: those whose epoch or start offset is not
   * lower. Assigning the latest epoch again at a later offset has no effect.
   */
  assign(epoch: LeaderEpoch, startOffset: Offset): void {
    assert(epoch >= 0 && startOffset >= 0, 'a leader epoch and its start are not negative', epoch);
    const last = this.#entries[this.#entries.length - 1];
    if (last !== undefined && last.epoch === epoch && startOffset >= last.startOffset) return;
    this.#removeFromEndWhile((entry) => entry.epoch >= epoch || entry.startOffset >= startOffset);
    this.#entries.push({ epoch, startOffset });
    this.#change(startOffset);
  }

  /**
   * Returns the largest epoch ≤ `requested` and its end offset, which is the next epoch's start or the log end offset. If
   * `requested` precedes all entries, returns it with the first entry's start offset. If it is −1 or above all entries, returns
   * −1 for both.
   */
  endOffsetFor(requested: LeaderEpoch, logEndOffset: Offset): EpochEndOffset {
    if (requested < 0) return unknown;
    if (this.latestEpoch() === requested) return { leaderEpoch: requested, endOffset: logEndOffset };
    const floor = floorIndex(this.#entries, requested, (entry) => entry.epoch);
    const higher = this.#entries[floor + 1];
    if (higher === undefined) return unknown;
    return { leaderEpoch: this.#entries[floor]?.epoch ?? requested, endOffset: higher.startOffset };
  }

  /** Returns the epoch that covers `offset`, or null if the offset precedes the first entry. */
  epochForOffset(offset: Offset): LeaderEpoch | null {
    return this.#entries[floorIndex(this.#entries, offset, (entry) => entry.startOffset)]?.epoch ?? null;
  }

  /** Removes the epochs that start at or after `endOffset`. */
  truncateFromEnd(endOffset: Offset): void {
    if ((this.#entries.at(-1)?.startOffset ?? -1) >= endOffset) sometimes('log: leader epoch forgotten at the end');
    this.#removeFromEndWhile((entry) => entry.startOffset >= endOffset);
  }

  /** Removes the epochs that end before `startOffset`, and moves the start of the epoch that contains it to `startOffset`. */
  truncateFromStart(startOffset: Offset): void {
    const floor = floorIndex(this.#entries, startOffset, (entry) => entry.startOffset);
    const spanning = this.#entries[floor];
    if (spanning === undefined || (floor === 0 && spanning.startOffset === startOffset)) return;
    if (floor > 0) sometimes('log: leader epochs forgotten at the start');
    this.#entries = [{ epoch: spanning.epoch, startOffset }, ...this.#entries.slice(floor + 1)];
    this.isDirty = true;
    this.#hasMovedStart = true;
  }

  clear(): void {
    if (this.#entries.length === 0) return;
    this.#entries = [];
    this.#change();
  }

  /** Copies the entries of a log with the same records, including epochs that have no records. Marks the file as out of date. */
  adopt(entries: readonly EpochEntry[]): void {
    this.load(entries.map((entry) => ({ ...entry })));
    this.distrustFile();
  }

  /** Loads entries from the checkpoint file. Returns false and loads nothing if they are invalid or not strictly increasing. */
  load(entries: readonly EpochEntry[]): boolean {
    for (const [index, entry] of entries.entries()) {
      const previous = entries[index - 1];
      if (!Number.isSafeInteger(entry.epoch) || !Number.isSafeInteger(entry.startOffset)) return false;
      if (entry.epoch < 0 || entry.startOffset < 0) return false;
      if (previous !== undefined && (entry.epoch <= previous.epoch || entry.startOffset <= previous.startOffset)) return false;
    }
    this.#entries = [...entries];
    return true;
  }

  #removeFromEndWhile(matches: (entry: EpochEntry) => boolean): void {
    for (let last = this.#entries.at(-1); last !== undefined && matches(last); last = this.#entries.at(-1)) {
      this.#entries.pop();
      this.#change(last.startOffset);
    }
  }
}
