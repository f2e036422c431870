/**
 * Remembers which of a queue's finished jobs did not complete, because the share state forgets everything below its start offset.
 * Only the newest ranges are kept, and the outcome of every job before them is unknown.
 *
 * The list is kept as the text that the share coordinator stores, which takes a tenth of the memory of objects. It is a JSON
 * array of numbers: the first known offset, and then each range's distance from the previous one, its length and its outcome.
 * Once a withdrawn job has been forgotten, a last number is the offset after the newest such job.
 */
import type { Offset } from '@jackdaw/base';
import { shareRecordOutcomes, type ShareRecordOutcome } from '@jackdaw/protocol';
import { indexFrom, lengthOf, type OffsetRange } from './offset-ranges.ts';
import type { ShareState } from './persister.ts';

export interface OutcomeRange extends OffsetRange {
  readonly outcome: ShareRecordOutcome;
}

type StoredOutcomes = Pick<ShareState, 'outcomes' | 'outcomesVersion'>;

interface OutcomeList {
  readonly knownFrom: Offset;
  /** Ascending. A finished job in none of them has completed. */
  readonly ranges: readonly OutcomeRange[];
  /** The offset after the newest withdrawn job that is no longer in `ranges`, or 0. */
  readonly forgottenWithdrawalsEnd: Offset;
}

const maxRanges = 1_000;
/** The longest string in Kafka's protocol. Only ranges with huge offsets come near it. */
const maxTextLength = 32_767;

export class JobOutcomes {
  #text: string | null;
  #version: number;
  #writtenVersion: number;

  constructor({ outcomes = null, outcomesVersion = 0 }: StoredOutcomes) {
    this.#text = outcomes;
    this.#version = this.#writtenVersion = outcomesVersion;
  }

  get isStarted(): boolean {
    return this.#text !== null;
  }

  /** A finished job below this offset may have been withdrawn, although its outcome is unknown. */
  get forgottenWithdrawalsEnd(): Offset {
    return decode(this.#text).forgottenWithdrawalsEnd;
  }

  /** What the next write must carry. Every write repeats a change until one of them has succeeded. */
  get unwritten(): StoredOutcomes | null {
    return this.#version > this.#writtenVersion ? { outcomes: this.#text, outcomesVersion: this.#version } : null;
  }

  onWritten({ outcomesVersion = 0 }: StoredOutcomes): void {
    this.#writtenVersion = Math.max(this.#writtenVersion, outcomesVersion);
  }

  /** Starts the list. `finished` has the ascending ranges from the start offset on whose jobs have already ended. */
  start(startOffset: Offset, finished: readonly OffsetRange[]): void {
    const ranges = finished.map((range): OutcomeRange => ({ ...range, outcome: 'unknown' }));
    this.#store({ knownFrom: startOffset, ranges, forgottenWithdrawalsEnd: 0 });
  }

  /** Sets the outcome of ranges that do not overlap each other. It does nothing until the list has been started. */
  add(outcome: ShareRecordOutcome, ranges: readonly OffsetRange[]): void {
    if (this.#text === null || ranges.length === 0) return;
    const list = decode(this.#text);
    const added = ranges.map(({ firstOffset, lastOffset }) => ({ firstOffset, lastOffset, outcome })).sort(byOffset);
    const kept = list.ranges.flatMap((range) => without(range, added));
    this.#store({ ...list, ranges: [...kept, ...added].sort(byOffset) });
  }

  /** Returns a function that gives the outcome of a range that starts at an offset, provided that its jobs have finished. */
  reader(): (offset: Offset) => OutcomeRange {
    const { knownFrom, ranges } = decode(this.#text);
    return (firstOffset) => {
      if (firstOffset < knownFrom) return { firstOffset, lastOffset: knownFrom - 1, outcome: 'unknown' };
      const next = ranges[indexFrom(ranges, firstOffset)];
      if (next !== undefined && next.firstOffset <= firstOffset) return { ...next, firstOffset };
      return { firstOffset, lastOffset: (next?.firstOffset ?? Infinity) - 1, outcome: 'completed' };
    };
  }

  #store({ knownFrom, ranges, forgottenWithdrawalsEnd }: OutcomeList): void {
    const joined: OutcomeRange[] = [];
    for (const { firstOffset, lastOffset, outcome } of ranges) {
      if (lastOffset < knownFrom) continue;
      const last = joined.at(-1);
      if (last?.outcome === outcome && last.lastOffset + 1 === firstOffset) joined[joined.length - 1] = { ...last, lastOffset };
      else joined.push({ firstOffset: Math.max(firstOffset, knownFrom), lastOffset, outcome });
    }
    let count = maxRanges;
    do {
      const dropped = joined.at(-count - 1);
      const firstKept = dropped === undefined ? knownFrom : dropped.lastOffset + 1;
      const forgotten = ranges.findLast(({ outcome, firstOffset }) => outcome === 'withdrawn' && firstOffset < firstKept);
      this.#text = encode({
        knownFrom: firstKept,
        forgottenWithdrawalsEnd: Math.max(forgottenWithdrawalsEnd, Math.min((forgotten?.lastOffset ?? -1) + 1, firstKept)),
        ranges: joined.slice(-count),
      });
      count >>= 1;
    } while (this.#text.length > maxTextLength);
    this.#version++;
  }
}

function byOffset(one: OffsetRange, other: OffsetRange): number {
  return one.firstOffset - other.firstOffset;
}

/** Returns the parts of a range that are in none of the ascending `holes`. */
function without(range: OutcomeRange, holes: readonly OffsetRange[]): OutcomeRange[] {
  const parts: OutcomeRange[] = [];
  let { firstOffset } = range;
  for (let index = indexFrom(holes, firstOffset); firstOffset <= range.lastOffset; index++) {
    const hole = holes[index] ?? { firstOffset: Infinity, lastOffset: Infinity };
    const lastOffset = Math.min(range.lastOffset, hole.firstOffset - 1);
    if (firstOffset <= lastOffset) parts.push({ firstOffset, lastOffset, outcome: range.outcome });
    firstOffset = hole.lastOffset + 1;
  }
  return parts;
}

function encode({ knownFrom, ranges, forgottenWithdrawalsEnd }: OutcomeList): string {
  const numbers = [knownFrom];
  let nextOffset = knownFrom;
  for (const range of ranges) {
    numbers.push(range.firstOffset - nextOffset, lengthOf(range), shareRecordOutcomes.indexOf(range.outcome));
    nextOffset = range.lastOffset + 1;
  }
  if (forgottenWithdrawalsEnd > 0) numbers.push(forgottenWithdrawalsEnd);
  return JSON.stringify(numbers);
}

/** A missing or malformed list knows nothing. */
function decode(text: string | null): OutcomeList {
  const numbers = text?.slice(1, -1).split(',').map(Number) ?? [];
  const [knownFrom = 0] = numbers;
  if (numbers.length % 3 === 0 || !numbers.every((number) => Number.isSafeInteger(number) && number >= 0))
    return { knownFrom: Number.MAX_SAFE_INTEGER, ranges: [], forgottenWithdrawalsEnd: 0 };
  const [forgottenWithdrawalsEnd = 0] = numbers.length % 3 === 2 ? numbers.splice(-1) : [];
  const ranges: OutcomeRange[] = [];
  for (let index = 1, nextOffset = knownFrom; index < numbers.length; index += 3) {
    const [distance = 0, length = 0, code = 0] = numbers.slice(index, index + 3);
    const firstOffset = nextOffset + distance;
    nextOffset = firstOffset + length;
    ranges.push({ firstOffset, lastOffset: nextOffset - 1, outcome: shareRecordOutcomes[code] ?? 'unknown' });
  }
  return { knownFrom, ranges, forgottenWithdrawalsEnd };
}
