/**
 * Keeps a copy of the batch headers in one replica's log, reading each header once as the log grows. The headers are read
 * directly from the simulated disk, bypassing both the broker and the simulated I/O.
 */
import type { PartitionLog, MemoryFs } from '@jackdaw/log';
import { batchBaseOffset, batchCrc, batchLastOffset, batchLeaderEpoch, batchSizeInBytes } from '@jackdaw/protocol';
import { segmentPath } from './segment-path.ts';

/** The header fields that identify a batch. */
export interface BatchMark {
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly leaderEpoch: number;
  readonly crc: number;
  /** The leader epoch of the immediately preceding batch, if there is one. */
  readonly epochBefore?: number | undefined;
}

interface LocatedBatch extends BatchMark {
  /** The base offset of the segment that contains the batch. */
  readonly segment: number;
  readonly position: number;
  readonly endPosition: number;
}

/** The size of a batch header. */
const headerBytes = 61;

export class LogMirror {
  /** The batches in offset order. Those below the log start offset may no longer be on disk. */
  readonly batches: LocatedBatch[] = [];
  #truncations: number;

  constructor(log: PartitionLog) {
    this.#truncations = log.truncations;
  }

  get end(): number {
    return this.batches.at(-1)?.nextOffset ?? -1;
  }

  /**
   * Reads the new batch headers and calls `onBatch` for each one. If a header is unreadable, reading stops there, and the next
   * call resumes at that header.
   */
  sync(log: PartitionLog, disk: MemoryFs, onBatch: (batch: BatchMark) => void): void {
    if (log.truncations !== this.#truncations) {
      this.#truncations = log.truncations;
      while (this.end > log.logEndOffset) this.batches.pop();
      this.#forgetRepaired(log, disk);
    }
    if (this.end >= log.logEndOffset) return;
    const segments = log.segmentBaseOffsets;
    let at = this.#segmentIndex(segments);
    let position = segments[at] === this.batches.at(-1)?.segment ? (this.batches.at(-1)?.endPosition ?? 0) : 0;
    for (; at < segments.length; at++, position = 0) {
      const segment = segments[at] as number;
      const bytes = disk.contentOf(segmentPath(log.directory, segment));
      if (bytes === null) return;
      while (bytes.length - position >= headerBytes && this.end < log.logEndOffset) {
        const endPosition = position + batchSizeInBytes(bytes, position);
        if (endPosition <= position + headerBytes - 1 || endPosition > bytes.length) return;
        const batch = locatedBatch(bytes, position, { segment, position, endPosition });
        position = endPosition;
        if (batch.nextOffset <= this.end) continue;
        this.batches.push(batch);
        onBatch({ ...batch, epochBefore: this.#epochBefore(log.logStartOffset) });
      }
    }
  }

  /** Forgets the trailing batches whose leader epochs were rewritten by `repairEpochs`, so that their headers are read again. */
  #forgetRepaired(log: PartitionLog, disk: MemoryFs): void {
    for (let last = this.batches.at(-1); last !== undefined; last = this.batches.at(-1)) {
      const bytes = disk.contentOf(segmentPath(log.directory, last.segment));
      if (bytes === null || bytes.length < last.endPosition) return;
      if (batchLeaderEpoch(bytes, last.position) === last.leaderEpoch) return;
      this.batches.pop();
    }
  }

  /**
   * Returns the leader epoch of the second-to-last batch. The epoch is returned only if there is no offset gap between the last
   * two batches, and the second-to-last batch is not below the log start offset.
   */
  #epochBefore(logStart: number): number | undefined {
    const before = this.batches.at(-2);
    const isAdjacent =
      before !== undefined && before.baseOffset >= logStart && before.nextOffset === this.batches.at(-1)?.baseOffset;
    return isAdjacent ? before.leaderEpoch : undefined;
  }

  /** Returns the index of the batch that contains `offset`, or of the first batch after it. */
  indexOf(offset: number): number {
    const { batches } = this;
    let low = 0;
    let high = batches.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((batches[middle] as BatchMark).nextOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #segmentIndex(segments: readonly number[]): number {
    const last = this.batches.at(-1);
    if (last === undefined) return 0;
    const same = segments.lastIndexOf(last.segment);
    return same >= 0 ? same : 0;
  }
}

function locatedBatch(
  bytes: Uint8Array,
  position: number,
  location: { segment: number; position: number; endPosition: number },
): LocatedBatch {
  return {
    baseOffset: batchBaseOffset(bytes, position),
    nextOffset: batchLastOffset(bytes, position) + 1,
    leaderEpoch: batchLeaderEpoch(bytes, position),
    crc: batchCrc(bytes, position),
    ...location,
  };
}

export function isSameBatch(a: BatchMark, b: BatchMark): boolean {
  return a.baseOffset === b.baseOffset && a.nextOffset === b.nextOffset && a.leaderEpoch === b.leaderEpoch && a.crc === b.crc;
}

export function describeBatch({ baseOffset, nextOffset, leaderEpoch, crc }: BatchMark): string {
  return `[${baseOffset}, ${nextOffset}) of epoch ${leaderEpoch} with CRC ${(crc >>> 0).toString(16)}`;
}
