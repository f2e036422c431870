/**
 * Moves a live log to another log directory (KIP-113) by building a copy there, which then replaces the original.
 *
 * The copy catches up like a follower, starting where the leader epochs agree. Near the end it enters lockstep with the log
 * (`Lockstep`), after which both have every acknowledged record. The two directories can then be renamed and synced one after
 * the other. A crash leaves one or two complete logs under the partition's name, and `LogManager` keeps one of them.
 */
import { sometimes, type Offset } from '@jackdaw/base';
import { basename, join } from 'node:path';
import { deletedDirectoryName, parsePartitionDirectory } from '../files/file-names.ts';
import { StorageError, type Fs } from '../disk/fs.ts';
import type { LogDirectory } from '../directories/log-directory.ts';
import { Lockstep } from './lockstep.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { appendReplicated } from '../partition/replicated-append.ts';

export interface LogMoveOptions {
  readonly fs: Fs;
  readonly log: PartitionLog;
  readonly copy: PartitionLog;
  readonly from: LogDirectory;
  readonly to: LogDirectory;
  /** A unique id for the name of the old directory while it awaits deletion. */
  readonly uniqueId: string;
  /** Called when the log's durable offset may have advanced. */
  readonly onDurable: () => void;
}

export interface MoveThrottle {
  /** Throttles the move. Awaited after each chunk is copied. */
  readonly throttle: (bytes: number) => Promise<void>;
  /** Waits before retrying a rename that was blocked by an open file. */
  readonly backOff: () => Promise<void>;
  /** Polled during the move. Returning false stops it and keeps the partial copy. */
  readonly shouldContinue: () => boolean;
}

export type MoveOutcome =
  /** The move completed. `formerPath` is the old directory, which awaits deletion. */
  | { readonly kind: 'moved'; readonly formerPath: string }
  | { readonly kind: 'interrupted' }
  /** The source log has a corrupt batch, which must be repaired first. */
  | { readonly kind: 'corrupt'; readonly baseOffset: Offset };

/** The size of one copied chunk, small enough not to stall the event loop. */
const chunkBytes = 1 << 20;
/** The copy is synced after this many bytes, which limits the rate if the destination disk is slower than the source. */
const unsyncedBytes = 16 << 20;

export class LogMove {
  readonly #options: LogMoveOptions;
  readonly #throttle: MoveThrottle;
  #unsyncedBytes = 0;

  constructor(options: LogMoveOptions, pace: MoveThrottle) {
    this.#options = options;
    this.#throttle = pace;
  }

  /** Runs the move. Rejects with StorageError if either disk fails. */
  async run(): Promise<MoveOutcome> {
    const { current, upkeep } = this.#options.log;
    current.isMoving = true;
    // Let any repair or compaction finish first. Copying interrupts a repair, and the move stops at the corrupt batch, so the two
    // could otherwise block each other forever.
    await upkeep.settled();
    current.isCopying = true;
    try {
      return await this.#copyAndSwitch();
    } finally {
      current.isCopying = false;
    }
  }

  async #copyAndSwitch(): Promise<MoveOutcome> {
    const { log, copy } = this.#options;
    while (this.#shouldContinue()) {
      const damage = await this.#catchUp();
      if (damage !== null) return { kind: 'corrupt', baseOffset: damage };
      if (!this.#shouldContinue()) break;
      copy.adoptArrivalMarks(log.arrivalMarks);
      // Flush now, so that the sync during lockstep, which delays acknowledgements, is short.
      await copy.flush();
      const lockstep = new Lockstep(log.current, copy, this.#options.onDurable);
      try {
        // Check again that the copy is a prefix of the log, which may have been truncated before the lockstep was attached.
        const isAligned = this.#commonEnd() === copy.logEndOffset;
        const formerPath = isAligned && (await this.#fillGap(lockstep)) ? await this.#changeOver(lockstep) : null;
        if (formerPath !== null) {
          this.#options.onDurable();
          return { kind: 'moved', formerPath };
        }
        if (lockstep.failure !== null) throw lockstep.failure;
      } finally {
        lockstep.detach();
      }
      sometimes('log: copy fell out of step');
    }
    return { kind: 'interrupted' };
  }

  #shouldContinue(): boolean {
    const { log, copy } = this.#options;
    return !log.isOffline && !copy.isOffline && this.#throttle.shouldContinue();
  }

  /** Copies until the copy has nearly caught up. Returns the offset of a corrupt batch, or null. */
  async #catchUp(): Promise<Offset | null> {
    const { log, copy } = this.#options;
    for (let isNear = false; !isNear && this.#shouldContinue();) {
      await this.#align();
      const end = log.logEndOffset;
      const copied = await this.#copyChunk(end);
      if (typeof copied !== 'number') return copied.baseOffset;
      isNear = copy.logEndOffset >= end;
    }
    return null;
  }

  /** Copies one chunk. Returns its size (0 at the end or after a concurrent truncation), or the offset of a corrupt batch. */
  async #copyChunk(end: Offset, isPaced = true): Promise<number | { readonly baseOffset: Offset }> {
    const { log, copy } = this.#options;
    const fetchOffset = copy.logEndOffset;
    const { truncations } = log;
    const read = await log.read({ fetchOffset, maxOffset: end, maxBytes: chunkBytes, minOneBatch: true });
    if (read.kind === 'corrupt') return read;
    // After a truncation, the data just read may not continue the copy.
    if (read.kind === 'outOfRange' || truncations !== log.truncations || !this.#shouldContinue()) return 0;
    for (const chunk of read.chunks) appendReplicated(copy, chunk);
    this.#unsyncedBytes += read.sizeBytes;
    if (this.#unsyncedBytes >= unsyncedBytes) {
      this.#unsyncedBytes = 0;
      await copy.flush();
    }
    if (read.sizeBytes > 0 && isPaced) await this.#throttle.throttle(read.sizeBytes);
    return read.sizeBytes;
  }

  /** Makes the copy a prefix of the log, by truncating its divergent tail or restarting it at the log start offset. */
  async #align(): Promise<void> {
    const { log, copy } = this.#options;
    for (let end = this.#commonEnd(); end !== copy.logEndOffset; end = this.#commonEnd()) {
      if (end !== null && end > copy.logStartOffset) {
        sometimes('log: future replica truncated with its log');
        copy.truncateTo(end);
      } else {
        const { offset, snapshot } = await log.producersAtStart();
        copy.truncateFullyAndStartAt(offset, snapshot);
      }
    }
    log.current.segments.wasEmptied = false;
    if (log.logStartOffset <= copy.logStartOffset) return;
    // Drop the records that the source log has deleted in the meantime.
    copy.advanceLogStartOffset(log.logStartOffset, copy.logEndOffset);
    await copy.upkeep.retain(0, copy.logStartOffset);
  }

  /** Returns the offset up to which the copy matches the log, or null if the copy must start over. */
  #commonEnd(): Offset | null {
    const { log, copy } = this.#options;
    const { logStartOffset, logEndOffset } = copy;
    if (logStartOffset === logEndOffset) return logEndOffset === log.logStartOffset ? logEndOffset : null;
    // A log that was emptied and fetched again may lack tombstones that the copy's older records need (B21).
    if (logEndOffset < log.logStartOffset || log.current.segments.wasEmptied) return null;
    const epoch = copy.latestEpoch();
    // The copy's records predate leader epochs. They match the log only if its record at the same offset has no epoch either.
    if (epoch === null) return log.epochForOffset(logEndOffset - 1) === null ? Math.min(logEndOffset, log.logEndOffset) : null;
    const ofLog = log.endOffsetForEpoch(epoch);
    if (ofLog.leaderEpoch === epoch) return Math.min(logEndOffset, ofLog.endOffset);
    const ofCopy = copy.endOffsetForEpoch(ofLog.leaderEpoch);
    return ofCopy.leaderEpoch === ofLog.leaderEpoch ? Math.min(ofCopy.endOffset, ofLog.endOffset) : null;
  }

  /** Copies the remaining gap while new appends are buffered. Returns false if the log was truncated or the copy fell behind. */
  async #fillGap(lockstep: Lockstep): Promise<boolean> {
    const { copy, to } = this.#options;
    while (copy.logEndOffset < lockstep.gapEnd) {
      if (lockstep.isDetached || !this.#shouldContinue()) return false;
      const copied = await this.#copyChunk(lockstep.gapEnd, false);
      if (copied === 0 || typeof copied !== 'number') return false;
    }
    if (!lockstep.getInStep()) return false;
    await copy.flush();
    await to.checkpointLogStartOffsets();
    return !lockstep.isDetached && this.#shouldContinue();
  }

  /**
   * Swaps the copy in and returns the old directory's path. If the copy is detached midway, undoes the renames and returns
   * null.
   */
  async #changeOver(lockstep: Lockstep): Promise<string | null> {
    const { log, copy, from, to, uniqueId } = this.#options;
    const [formerPath, interimPath] = [log.directory, copy.directory];
    await this.#rename(copy, to, log.name);
    const { topicName = '', partition = 0 } = parsePartitionDirectory(log.name) ?? {};
    if (!lockstep.isDetached) await this.#rename(log, from, deletedDirectoryName(topicName, partition, uniqueId));
    const paused = [log.current.commits, copy.current.commits];
    for (const commits of paused) await commits.pause();
    try {
      if (!lockstep.isDetached) {
        const path = log.directory;
        this.#switchToCopy();
        return path;
      }
    } finally {
      for (const commits of paused) commits.resume();
    }
    sometimes('log: copy lost while it was about to take the place of its log');
    if (log.directory !== formerPath) await this.#rename(log, from, basename(formerPath));
    if (!copy.isOffline) await this.#rename(copy, to, basename(interimPath));
    return null;
  }

  /** Switches the log to the copy's files within one event-loop turn, so that existing references to the log stay valid. */
  #switchToCopy(): void {
    const { log, copy, from, to } = this.#options;
    log.moveTo(copy);
    from.logs.delete(log.name);
    to.copies.delete(log.name);
    to.logs.set(log.name, log);
  }

  /** Durably renames the directory of an open log. */
  async #rename(log: PartitionLog, directory: LogDirectory, name: string): Promise<void> {
    try {
      while (!(await log.current.tryRename(join(directory.path, name)))) await this.#throttle.backOff();
      await this.#options.fs.syncDirectory(directory.path);
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'io') directory.goOffline(error);
      throw error;
    }
  }
}
