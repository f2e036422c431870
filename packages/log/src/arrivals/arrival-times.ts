/**
 * Records when a log's late batches arrived, so that retention does not delete them by their old timestamps (B24).
 *
 * A mark says that the records from its offset up to the next mark arrived no later than its time, plus the log's resolution. The
 * leader adds one only if neither a batch's timestamp nor the last mark is recent, so most logs have none. Marks refer to offsets
 * because replicas roll their segments at different places, and followers adopt the leader's whole list.
 *
 * A truncation leaves the marks alone. One that outlives its records is older than the records that replace them, so it never
 * extends their retention.
 */
import { floorIndex, type Offset } from '@jackdaw/base';

export interface ArrivalMark {
  readonly offset: Offset;
  /** The leader's wall-clock time. */
  readonly timeMs: number;
}

export const maxArrivalMarks = 256;
const maxClockSkewMs = 3_600_000;
const noMarks: readonly ArrivalMark[] = [];

export class ArrivalTimes {
  /** In ascending order of offset. Every change replaces the array. */
  #marks: readonly ArrivalMark[];
  #savedMarks: readonly ArrivalMark[];

  constructor(savedMarks = noMarks) {
    this.#marks = savedMarks;
    this.#savedMarks = savedMarks;
  }

  get marks(): readonly ArrivalMark[] {
    return this.#marks;
  }

  /** Whether the file is out of date. Later records do not count as durable until a sync has written it. */
  get isDirty(): boolean {
    return this.#marks !== this.#savedMarks;
  }

  onSaved(marks: readonly ArrivalMark[]): void {
    this.#savedMarks = marks;
  }

  /** Replaces the marks with those of the leader, or of the log that this one is a copy of. */
  adopt(marks: readonly ArrivalMark[]): void {
    const own = this.#marks;
    if (marks === own) return;
    const isSame = ({ offset, timeMs }: ArrivalMark, i: number): boolean => offset === own[i]?.offset && timeMs === own[i].timeMs;
    if (marks.length !== own.length || !marks.every(isSame)) this.#marks = marks;
  }

  /** Called by the leader before it appends a batch at `offset` whose timestamps are older than the resolution. */
  onLateBatch(offset: Offset, nowMs: number, resolutionMs: number, logStartOffset: Offset): void {
    const last = this.#marks.at(-1);
    if (last !== undefined && last.offset <= offset && Math.abs(nowMs - last.timeMs) <= resolutionMs) return;
    const first = Math.max(0, this.#indexFor(logStartOffset));
    const marks = [...this.#marks.slice(first, this.#indexFor(offset - 1) + 1), { offset, timeMs: nowMs }];
    this.#marks = marks.length > maxArrivalMarks ? withClosestMerged(marks, nowMs) : marks;
  }

  /** Returns the time by which the late batches in the range had arrived, or −1 if the range has none. */
  arrivalMsOf(baseOffset: Offset, endOffset: Offset, nowMs: number, resolutionMs = 0): number {
    let arrivalMs = -1;
    for (const mark of this.#marks.slice(Math.max(0, this.#indexFor(baseOffset)), this.#indexFor(endOffset - 1) + 1)) {
      if (isPlausible(mark, nowMs)) arrivalMs = Math.max(arrivalMs, mark.timeMs + resolutionMs);
    }
    return arrivalMs;
  }

  /** Returns the offset of the first late batch that may have arrived at or after `sinceMs`, or Infinity. */
  firstOffsetSince(sinceMs: number, nowMs: number, resolutionMs = 0): Offset {
    return this.#marks.find((mark) => isPlausible(mark, nowMs) && mark.timeMs + resolutionMs >= sinceMs)?.offset ?? Infinity;
  }

  /** Returns the time between the first and the last mark within these offsets, or 0 if there are fewer than two. */
  spanMs(baseOffset: Offset, lastOffset: Offset): number {
    if (this.#marks.length < 2) return 0;
    const first = this.#marks[this.#indexFor(baseOffset - 1) + 1];
    const last = this.#marks[this.#indexFor(lastOffset)];
    return first === undefined || last === undefined || last.offset < first.offset ? 0 : last.timeMs - first.timeMs;
  }

  /** Returns the index of the mark that covers the offset, or −1. */
  #indexFor(offset: Offset): number {
    return floorIndex(this.#marks, offset, offsetOf);
  }
}

/** A mark far in the future came from a wrong clock. It is ignored, so that it cannot stop retention (B19). */
function isPlausible({ timeMs }: ArrivalMark, nowMs: number): boolean {
  return timeMs <= nowMs + maxClockSkewMs;
}

function offsetOf({ offset }: ArrivalMark): Offset {
  return offset;
}

/**
 * Merges the two neighbors for which that matters least, relative to their age. The earlier one's records get the later time, so
 * they are kept a little longer. They arrived after the preceding mark, which bounds the error even after repeated merges.
 */
function withClosestMerged(marks: readonly ArrivalMark[], nowMs: number): ArrivalMark[] {
  const at = (index: number): ArrivalMark => marks[index] as ArrivalMark;
  const errorOf = (index: number): number =>
    Math.abs(at(index + 1).timeMs - at(index - 1).timeMs) / Math.max(1, nowMs - at(index + 1).timeMs);
  let best = 1;
  for (let index = 2; index < marks.length - 1; index++) if (errorOf(index) < errorOf(best)) best = index;
  return marks.toSpliced(best, 2, { offset: at(best).offset, timeMs: at(best + 1).timeMs });
}
