/**
 * The records of a share partition's window, as runs of neighbours that are in the same state.
 *
 * Thousands of records may be in flight; members get and acknowledge them in batches, so that few runs describe them all. The
 * runs ascend and leave no gap. A change splits them at its borders, and `merge` joins neighbours that have become alike.
 */
import { assert, floorIndex, type Offset } from '@jackdaw/base';

/** States of records as on the wire. */
export const recordState = {
  available: 0,
  acquired: 1,
  acknowledged: 2,
  /** On its way to the dead letters (KIP-1191). */
  archiving: 3,
  archived: 4,
} as const;
export type RecordState = (typeof recordState)[keyof typeof recordState];

/** What becomes of records once the persister has it. */
export interface Transition {
  /** The write that they wait for, by identity. */
  readonly write: object;
  readonly state: RecordState;
  /** See `Run`. */
  readonly dueMs: number;
}

/** Of the records of a run. */
export interface RunFields {
  state: RecordState;
  /** How often they were handed out, this time included. */
  deliveryCount: number;
  /** Who has them; null unless they are acquired. */
  memberId: string | null;
  /** What is on its way to the dead letters was rejected; else it was handed out too often. */
  isRejected: boolean;
  /** When the lock ends, or the records may be handed out again. Else 0, or Infinity while a dead letter is written. */
  dueMs: number;
  pending: Transition | null;
}

export interface Run extends RunFields {
  firstOffset: Offset;
  lastOffset: Offset;
}

export class RecordRuns {
  #runs: Run[] = [];
  /** Of the first record that is not done. */
  #startOffset: Offset;
  /** One beyond the last record that was ever handed out. */
  #endOffset: Offset;

  constructor(startOffset: Offset) {
    this.#startOffset = startOffset;
    this.#endOffset = startOffset;
  }

  get startOffset(): Offset {
    return this.#startOffset;
  }

  get endOffset(): Offset {
    return this.#endOffset;
  }

  /** Number of records between start and end, whatever their state. */
  get size(): number {
    return this.#endOffset - this.#startOffset;
  }

  get all(): readonly Run[] {
    return this.#runs;
  }

  /** Runs that share a record with the range, as they are. */
  touching(firstOffset: Offset, lastOffset: Offset): readonly Run[] {
    let begin = Math.max(0, this.#indexOf(firstOffset));
    if (firstOffset >= this.#endOffset) begin = this.#runs.length;
    let end = begin;
    while (end < this.#runs.length && (this.#runs[end] as Run).firstOffset <= lastOffset) end++;
    return this.#runs.slice(begin, end);
  }

  /** The runs of exactly these records, to be changed: others are split at the borders. Nothing is outside of the window. */
  cut(firstOffset: Offset, lastOffset: Offset): readonly Run[] {
    const first = Math.max(firstOffset, this.#startOffset);
    const last = Math.min(lastOffset, this.#endOffset - 1);
    if (first > last) return [];
    this.#splitAt(first);
    this.#splitAt(last + 1);
    return this.touching(first, last);
  }

  /** Splits the runs at the borders of ascending ranges in one pass, so that cutting many ranges takes linear time. */
  splitAround(ranges: readonly { readonly firstOffset: Offset; readonly lastOffset: Offset }[]): void {
    if (ranges.length < 2) return;
    const split: Run[] = [];
    let next = 0;
    const splitAt = (offset: Offset): void => {
      while ((this.#runs[next]?.firstOffset ?? Infinity) <= offset) split.push(this.#runs[next++] as Run);
      const run = split.at(-1);
      if (run === undefined || offset <= run.firstOffset || offset > run.lastOffset) return;
      split.push(newRun(offset, run.lastOffset, run));
      run.lastOffset = offset - 1;
    };
    for (const { firstOffset, lastOffset } of ranges) {
      splitAt(firstOffset);
      splitAt(lastOffset + 1);
    }
    this.#runs = split.concat(this.#runs.slice(next));
  }

  /** Adds records behind the last one. */
  extend(lastOffset: Offset, fields: RunFields): void {
    if (lastOffset < this.#endOffset) return;
    this.#runs.push(newRun(this.#endOffset, lastOffset, fields));
    this.#endOffset = lastOffset + 1;
  }

  /** Forgets what is before the offset, which may be beyond the end. */
  dropBefore(offset: Offset): void {
    if (offset <= this.#startOffset) return;
    this.#splitAt(offset);
    this.#runs = this.#runs.filter(({ firstOffset }) => firstOffset >= offset);
    this.#startOffset = offset;
    this.#endOffset = Math.max(this.#endOffset, offset);
  }

  merge(): void {
    const merged: Run[] = [];
    let last: Run | undefined;
    for (const run of this.#runs) {
      if (last !== undefined && isAlike(last, run)) last.lastOffset = run.lastOffset;
      else merged.push((last = run));
    }
    this.#runs = merged;
  }

  #indexOf(offset: Offset): number {
    return floorIndex(this.#runs, offset, ({ firstOffset }) => firstOffset);
  }

  #splitAt(offset: Offset): void {
    const index = this.#indexOf(offset);
    const run = this.#runs[index];
    if (run === undefined || run.firstOffset === offset || run.lastOffset < offset) return;
    assert(offset > run.firstOffset, 'a run is split within its records');
    this.#runs.splice(index + 1, 0, newRun(offset, run.lastOffset, run));
    run.lastOffset = offset - 1;
  }
}

/** Lists the fields because objects built with a spread are larger and slower, and there can be one run per record. */
function newRun(firstOffset: Offset, lastOffset: Offset, fields: RunFields): Run {
  const { state, deliveryCount, memberId, isRejected, dueMs, pending } = fields;
  return { firstOffset, lastOffset, state, deliveryCount, memberId, isRejected, dueMs, pending };
}

function isAlike(a: Run, b: Run): boolean {
  if (a.state !== b.state || a.deliveryCount !== b.deliveryCount || a.memberId !== b.memberId) return false;
  if (a.dueMs !== b.dueMs || a.isRejected !== b.isRejected) return false;
  const [one, other] = [a.pending, b.pending];
  if (one === null || other === null) return one === other;
  return one.write === other.write && one.state === other.state && one.dueMs === other.dueMs;
}
