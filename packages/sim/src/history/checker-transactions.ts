/**
 * History rules for transactions. A `read_committed` consumer sees all of a transaction or none of it, and nothing before the
 * commit is requested (C8, C9, C13). A consume-transform-produce job copies each record exactly once, despite crashes and
 * fencing (C3, C10, C12, C15).
 */
import { isCommitted, isDoomed, trimmedTo, type HistoryIndex, type KeyIndex, type Rule, type Send } from './checker-index.ts';
import type { Copied, Key } from './history.ts';
import type { Report } from './violation.ts';

export const transactionRules: readonly Rule[] = [expectOnlyCommittedReads, expectWholeTransactions, expectCopies];

/** Checks that no `read_committed` consumer sees a record of an open or aborted transaction. */
function expectOnlyCommittedReads(index: HistoryIndex, report: Report): void {
  if (index.transactions.size === 0) return;
  for (const [process, events] of index.readers) {
    for (const { at, key, poll } of events) {
      if (poll?.isCommitted !== true) continue;
      for (const [offset, value] of poll.records) {
        const transaction = index.transactions.get(index.sends.get(value)?.transaction ?? '');
        if (transaction === undefined || (transaction.commitRequestedAt < at && transaction.outcome !== 'aborted')) continue;
        const why = transaction.outcome === 'aborted' ? 'was aborted' : 'had not been committed';
        report('uncommitted-read', `${process} read ${value} in ${key} at ${offset}; its transaction ${transaction.name} ${why}`);
      }
    }
  }
}

/**
 * Checks that the reads at the end of the run include all records of a transaction if the transaction was committed, or if a
 * consumer has seen any of its records.
 */
function expectWholeTransactions(index: HistoryIndex, report: Report): void {
  for (const send of index.sends.values()) {
    if (send.transaction === undefined || !isCommitted(index, send) || mayBeGone(index, send.key)) continue;
    const keyIndex = index.keys.get(send.key);
    for (const [reader, offsets] of keyIndex?.committedFinals ?? []) {
      const readAt = [...(index.offsetsByValue.get(send.value) ?? [])];
      if (readAt.some((offset) => offsets.has(offset))) continue;
      report('torn-transaction', `${send.key}: ${reader} did not read ${send.value} of the committed ${send.transaction}`);
    }
  }
  for (const keyIndex of index.keys.values()) {
    if (!mayBeGone(index, keyIndex.key)) expectAllCommitted(index, keyIndex, report);
  }
}

/** Checks that the final `read_committed` reads include all committed and non-transactional records. */
function expectAllCommitted(index: HistoryIndex, { key, values, finals, committedFinals }: KeyIndex, report: Report): void {
  const all = new Set([...finals.values()].flatMap((offsets) => [...offsets]));
  for (const [reader, offsets] of committedFinals) {
    for (const offset of all) {
      const value = values.get(offset) as string;
      if (offsets.has(offset) || !isCommitted(index, index.sends.get(value))) continue;
      report('unseen', `${key} offset ${offset}: ${value} is committed and was not read by ${reader}`);
    }
  }
}

function mayBeGone(index: HistoryIndex, key: Key): boolean {
  return isDoomed(index, key) || trimmedTo(index, key) > 0;
}

/**
 * Checks the exactly-once job that copies records from input to output partitions. Each input record below the job's committed
 * offset must have exactly one copy, and later input records must have none.
 */
function expectCopies(index: HistoryIndex, report: Report): void {
  const ends = index.others.flatMap(({ event }) => (event.op === 'copied' ? [event] : []));
  if (ends.length === 0) return;
  const copies = [...index.sends.values()].filter((send) => send.copyOf !== undefined && isCommitted(index, send));
  if (copies.some(({ key }) => mayBeGone(index, key))) return;
  for (const end of ends) if (!mayBeGone(index, end.key)) expectCopiesOf(index, { end, copies, report });
}

function expectCopiesOf(
  index: HistoryIndex,
  { end: { key, offset: end }, copies, report }: { end: Copied; copies: readonly Send[]; report: Report },
): void {
  const byOffset = new Map<number, Send[]>();
  for (const copy of copies) {
    if (copy.copyOf?.key !== key) continue;
    const { offset } = copy.copyOf;
    byOffset.set(offset, [...(byOffset.get(offset) ?? []), copy]);
  }
  for (const [offset, list] of byOffset) {
    const names = list.map(({ value, transaction }) => `${value} of ${transaction}`).join(', ');
    if (list.length > 1) report('copied-twice', `${key} offset ${offset} was copied as ${names}`);
    if (offset >= end) report('copied-twice', `${key} offset ${offset} was copied as ${names}, and the position is ${end}`);
  }
  const keyIndex = index.keys.get(key);
  for (const offset of keyIndex?.readOffsets ?? []) {
    const send = index.sends.get(keyIndex?.values.get(offset) as string);
    if (offset >= end || byOffset.has(offset) || send?.copyOf !== undefined || !isCommitted(index, send)) continue;
    report('not-copied', `${key} offset ${offset}: ${send?.value} was not copied, and the position is ${end}`);
  }
}
