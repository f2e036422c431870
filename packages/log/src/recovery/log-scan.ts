/**
 * Scans a log with CRC checks after a crash, and finds where its valid batches end (B2, B3). `cut-log.ts` deals with the rest.
 * The scan also rebuilds indexes, epochs, producer state and aborted transactions (B4–B6).
 *
 * State is never rebuilt past damage. If the replay of producer state meets a damaged batch in an earlier segment, the scan
 * starts at that segment instead.
 */
import { expectDefined, sometimes, type BytePosition, type LeaderEpoch, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLeaderEpoch } from '@jackdaw/protocol';
import type { EpochEntry, LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import { SegmentIndexes } from '../segment/segment-indexes.ts';
import type { Segment } from '../segment/segment.ts';
import { BatchChain, type BatchLocation, type EpochRaise } from './batch-chain.ts';
import { cutLog, type CutLog, type ValidEnd } from './cut-log.ts';
import { forgetSizes } from './missing-segments.ts';
import type { ProducerReplay } from './producer-replay.ts';

/** The parts of a log that is being loaded which a scan uses. */
export interface ScannedLog extends CutLog {
  readonly epochs: LeaderEpochCache;
  /** The content of the epoch file, or nothing if it is invalid. */
  readonly epochsInFile: readonly EpochEntry[];
  readonly replay: ProducerReplay;
  /** The sealed segments that have lost their records or contradict their size files. */
  readonly emptied: readonly Segment[];
}

export interface ScanResult {
  /** The first batches of the recovered epochs that the epoch file does not confirm. */
  readonly unconfirmedRaises: readonly EpochRaise[];
  /** The epoch of the last batch, if neither an earlier batch nor the epoch file confirms it. */
  readonly unconfirmedEpoch: LeaderEpoch | null;
  readonly hasSalvage: boolean;
}

/** Scans from the segment that contains `offset` to the last valid batch, and ends the log there. Rejects with StorageError. */
export function scanLog(log: ScannedLog, offset: Offset): Promise<ScanResult> {
  return new LogScan(log, offset).run();
}

class LogScan {
  readonly #log: ScannedLog;
  /** The scan starts at the segment that contains this offset. */
  #fromOffset: Offset;
  /** The positions of the batches that a later batch has proved invalid. */
  readonly #ends = new Map<Segment, BytePosition>();

  constructor(log: ScannedLog, fromOffset: Offset) {
    this.#log = log;
    this.#fromOffset = fromOffset;
  }

  async run(): Promise<ScanResult> {
    const { segments } = this.#log;
    let hasSalvage = false;
    for (;;) {
      const chain = await this.#rewind();
      const end = await this.#findValidEnd(chain);
      // A batch after an unconfirmed offset gap must be dropped first, because the salvage file is named after the final log end
      // offset.
      let suspect = chain.suspect ?? (end?.cause === 'invalidBatch' ? chain.gap : null);
      if (suspect === null && end !== null) hasSalvage = (await cutLog(this.#log, end)).remains === 'salvage' || hasSalvage;
      suspect ??= chain.gap ?? this.#findCorruptEpoch(chain);
      if (suspect === null) {
        // The crash may have changed these segments. Their sizes are saved again with their indexes.
        forgetSizes(segments.all.slice(segments.indexFor(this.#fromOffset)));
        return { ...this.#unconfirmedEpochs(chain), hasSalvage };
      }
      // A batch that was already applied is invalid, so repeat the scan and stop before that batch.
      sometimes('log: batch proved wrong by a later one');
      this.#ends.set(suspect.segment, suspect.position);
    }
  }

  /** Resets the epochs and the producer state to the start of the first segment to scan. */
  async #rewind(): Promise<BatchChain> {
    const { options, segments, epochs, replay } = this.#log;
    for (;;) {
      const index = segments.indexFor(this.#fromOffset);
      const start = segments.at(index)?.baseOffset ?? 0;
      // Later epochs are rebuilt from the batches, so drop any stale checkpoint entries.
      epochs.truncateFromEnd(start);
      replay.loadSnapshot(start, options.clock.wallMs());
      const damaged = await replay.replayUpTo(index, start);
      const { mayHaveGaps } = options.config;
      if (damaged === null) return new BatchChain({ nextOffset: start, epoch: epochs.latestEpoch() ?? -1, mayHaveGaps });
      this.#fromOffset = damaged.baseOffset;
    }
  }

  /** Returns null if all segments are valid to their ends. */
  async #findValidEnd(chain: BatchChain): Promise<ValidEnd | null> {
    const { segments, replay, emptied } = this.#log;
    for (let index = segments.indexFor(this.#fromOffset); index < segments.count; index++) {
      const segment = expectDefined(segments.at(index), 'the index is in range');
      if (!chain.canContinueWith(segment)) {
        const last = expectDefined(segments.at(index - 1), 'the first segment that is scanned continues the log');
        return { cause: 'segmentGap', segment: last, position: last.sizeBytes, offset: chain.nextOffset };
      }
      replay.takeSnapshotAt(index);
      const position = await segment.whilePinned(() => this.#scanSegment(segment, chain));
      const offset = chain.nextOffset;
      if (position < segment.sizeBytes) return { cause: 'invalidBatch', segment, position, offset };
      if (emptied.includes(segment)) return { cause: 'emptiedSegment', segment, position, offset };
    }
    return null;
  }

  /** Verifies a segment's batches and rebuilds its indexes and state. Returns the position after the last valid batch. */
  async #scanSegment(segment: Segment, chain: BatchChain): Promise<BytePosition> {
    const { options, epochs, replay, report } = this.#log;
    const { context } = options;
    const indexes = new SegmentIndexes(segment.baseOffset);
    segment.aborted.clear();
    report.rebuiltIndexes++;
    const limit = this.#ends.get(segment) ?? segment.sizeBytes;
    const end = await scanBatches(
      context.fs,
      segment.file(),
      { start: 0, end: segment.sizeBytes, verifyCrc: true },
      (bytes, position, filePosition) => {
        // Pass a batch with overlapping offsets to `chain.add` rather than stopping here, because it may show that an earlier
        // batch is invalid.
        const overlaps = batchBaseOffset(bytes, position) < chain.nextOffset;
        if (filePosition >= limit || (!overlaps && !indexes.canAdd(bytes, position))) return false;
        if (!chain.add(bytes, position, { segment, position: filePosition })) return false;
        const leaderEpoch = batchLeaderEpoch(bytes, position);
        if (leaderEpoch > (epochs.latestEpoch() ?? -1)) epochs.assign(leaderEpoch, batchBaseOffset(bytes, position));
        indexes.add(bytes, position, { filePosition, interval: context.indexIntervalBytes });
        replay.replayBatch(segment, bytes, position);
        return true;
      },
    );
    indexes.complete();
    report.scannedBytes += end;
    segment.takeIndexes(indexes);
    return end;
  }

  /** Returns the last batch's location if its epoch is corrupt. Only the epoch checkpoint of a clean shutdown can prove that. */
  #findCorruptEpoch(chain: BatchChain): BatchLocation | null {
    const { hadCleanShutdown, recoveryPoint } = this.#log.options;
    const inFile = this.#lastEpochInFile(chain);
    if (!hadCleanShutdown || chain.nextOffset !== recoveryPoint || inFile === undefined) return null;
    return chain.lastRaise === null || chain.lastRaise.epoch === inFile ? null : chain.lastRaise.location;
  }

  #unconfirmedEpochs(chain: BatchChain): Omit<ScanResult, 'hasSalvage'> {
    const { raises, lastRaise } = chain;
    return {
      unconfirmedRaises: raises.filter(({ epoch }) => !this.#log.epochsInFile.some((entry) => entry.epoch === epoch)),
      unconfirmedEpoch: lastRaise === null || lastRaise.epoch === this.#lastEpochInFile(chain) ? null : lastRaise.epoch,
    };
  }

  #lastEpochInFile({ nextOffset }: BatchChain): LeaderEpoch | undefined {
    return this.#log.epochsInFile.findLast(({ startOffset }) => startOffset < nextOffset)?.epoch;
  }
}
