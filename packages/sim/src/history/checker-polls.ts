/**
 * History rules for a single consumer: it sees every record of a partition exactly once and in order (A20).
 *
 * Offsets without a record, such as transaction markers and compacted records, are allowed. A gap is a violation only if some
 * consumer read a record inside it.
 */
import { floorIndex } from '@jackdaw/base';
import { isCommitted, isDoomed, trimmedTo, type HistoryIndex, type Rule } from './checker-index.ts';
import type { Key, Polled } from './history.ts';
import type { Report } from './violation.ts';

export const pollRules: readonly Rule[] = [expectContinuousReads, expectNoReadErrors];

interface PollCheck {
  /** The position of the poll in the history. */
  readonly at: number;
  readonly process: string;
  /**
   * The last offset that the consumer received. It is −1 at the start of the partition, and null before the partition is
   * assigned to the consumer.
   */
  readonly previous: number | null;
  readonly poll: Polled;
  readonly report: Report;
}

function expectContinuousReads(index: HistoryIndex, report: Report): void {
  for (const [process, events] of index.readers) {
    const positions = new Map<Key, number>();
    for (const { at, key, poll } of events) {
      if (poll === null) positions.set(key, -1);
      else positions.set(key, checkPoll(index, { at, process, previous: positions.get(key) ?? null, poll, report }));
    }
  }
}

/** Checks one poll, and returns the last offset that the consumer has received. */
function checkPoll(index: HistoryIndex, { at, process, previous, poll, report }: PollCheck): number {
  const known = shownTo(index, poll);
  // Records below this offset may have been deleted.
  const limit = isDoomed(index, poll.key) ? Infinity : trimmedTo(index, poll.key, at);
  let last = previous;
  poll.records.forEach(([offset, value], i) => {
    const from = last;
    last = offset;
    if (from === null) return;
    const prefix = i === 0 ? '' : 'int-';
    const text = `${process} ${poll.key}: offset ${offset} (${value}) after ${from}`;
    if (offset <= from) report(`${prefix}nonmonotonic-poll`, text);
    else if (hasOffsetBetween(known, Math.max(from, limit - 1), offset)) report(`${prefix}poll-skip`, text);
  });
  return last ?? -1;
}

/**
 * Returns the offsets that were read by any consumer, excluding the offsets that are not visible at this consumer's isolation
 * level.
 */
function shownTo(index: HistoryIndex, { key, isCommitted: isStrict }: Polled): readonly number[] {
  const known = index.keys.get(key);
  if (known === undefined) return [];
  if (isStrict !== true || index.transactions.size === 0) return known.readOffsets;
  return (known.committedOffsets ??= known.readOffsets.filter((offset) =>
    isCommitted(index, index.sends.get(known.values.get(offset) as string)),
  ));
}

function hasOffsetBetween(known: readonly number[], low: number, high: number): boolean {
  if (high <= low + 1) return false;
  return (known[floorIndex(known, high - 1, (offset) => offset)] ?? -1) > low;
}

/** Checks that no consumer received a corrupt batch, and that every out-of-range error can be explained by deleted records. */
function expectNoReadErrors(index: HistoryIndex, report: Report): void {
  for (const { at, event } of index.others) {
    if (event.op !== 'read-error') continue;
    const { key, offset } = event;
    const mayBeGone = key !== undefined && (isDoomed(index, key) || (offset ?? Infinity) < trimmedTo(index, key, at));
    if (!mayBeGone) report('read-error', `${event.process}: ${event.error}`);
  }
}
