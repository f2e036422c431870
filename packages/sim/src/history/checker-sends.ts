/**
 * Checks that no record in the history was lost, moved, duplicated, invented or reordered.
 *
 * An acknowledged record must be found at its acknowledged offset, and a record that has been read must stay readable unless it
 * is deleted. A retry by a non-idempotent producer may create a duplicate, which is counted but allowed. A retry by an
 * idempotent producer must not create one (C1, A21).
 */
import { isDoomed, trimmedTo, type HistoryIndex, type KeyIndex, type Rule, type Send } from './checker-index.ts';
import type { Report } from './violation.ts';

export const sendRules: readonly Rule[] = [
  expectReadsWereSent,
  expectNoDuplicates,
  expectAcknowledgedAreRead,
  expectReadsLast,
  expectTrimmedAreGone,
  expectSendersOrder,
  expectOrderOfTime,
];

/**
 * Checks that every record that was read from a partition had been sent to that partition, and that the broker had not rejected
 * the send.
 */
function expectReadsWereSent({ keys, sends }: HistoryIndex, report: Report): void {
  for (const { key, readOffsets, values } of keys.values()) {
    for (const offset of readOffsets) {
      const value = values.get(offset) as string;
      const send = sends.get(value);
      if (send === undefined) report('phantom-read', `${key} offset ${offset}: ${value} was never sent`);
      else if (send.key !== key) report('moved', `${value} was sent to ${send.key} and read in ${key} at ${offset}`);
      else if (send.outcome === 'fail') report('aborted-read', `${key} offset ${offset}: ${value} was refused`);
    }
  }
}

function expectNoDuplicates({ offsetsByValue, sends }: HistoryIndex, report: Report): void {
  for (const [value, offsets] of offsetsByValue) {
    const send = sends.get(value);
    if (offsets.size > 1 && send?.isIdempotent === true) {
      report('duplicate', `${send.key}: ${value} stands at ${[...offsets].join(', ')}`);
    }
  }
}

/** Checks that every acknowledged record was read at its offset. */
function expectAcknowledgedAreRead(index: HistoryIndex, report: Report): void {
  const readByKey = new Map([...index.keys].map(([key, { readOffsets }]) => [key, new Set(readOffsets)]));
  for (const send of index.sends.values()) {
    if (send.outcome !== 'ok' || isDoomed(index, send.key)) continue;
    const offset = offsetOf(index, send);
    if (offset !== undefined && readByKey.get(send.key)?.has(offset) === true) continue;
    if (mayBeTrimmed(index, send)) continue;
    reportUnread(index, send, report);
  }
}

function mayBeTrimmed(index: HistoryIndex, { key, offset }: Send): boolean {
  const limit = trimmedTo(index, key);
  return limit > 0 && offset < limit;
}

/** Checks that every record that was ever read also appears in each final read, unless it was deleted (A20). */
function expectReadsLast(index: HistoryIndex, report: Report): void {
  for (const keyIndex of index.keys.values()) {
    if (isDoomed(index, keyIndex.key)) continue;
    const limit = trimmedTo(index, keyIndex.key);
    for (const [reader, offsets] of keyIndex.finals) {
      const missing = keyIndex.readOffsets.filter((offset) => offset >= limit && !offsets.has(offset));
      for (const offset of missing) reportGone(keyIndex, { reader, offset, report });
    }
  }
}

function reportGone({ key, values }: KeyIndex, gone: { reader: string; offset: number; report: Report }): void {
  gone.report('unseen', `${key} offset ${gone.offset}: ${values.get(gone.offset)} was read before, not by ${gone.reader}`);
}

/**
 * Checks that deleted records do not reappear. The check applies only after the records have been deleted on every replica that
 * could become the leader (B14).
 */
function expectTrimmedAreGone(index: HistoryIndex, report: Report): void {
  for (const [key, trims] of index.trims) {
    const limit = trims.reduce((highest, trim) => (trim.isDone ? Math.max(highest, trim.offset) : highest), 0);
    for (const [reader, offsets] of index.keys.get(key)?.finals ?? []) {
      const first = Math.min(...offsets);
      if (first < limit) report('resurrected', `${key}: ${reader} read offset ${first}; those before ${limit} were deleted`);
    }
  }
}

/**
 * Returns the offset in the record's acknowledgement. If the acknowledgement contained no offset, returns the first offset at
 * which the record was read.
 */
function offsetOf(index: HistoryIndex, send: Send): number | undefined {
  if (send.offset >= 0) return send.offset;
  const offsets = index.offsetsByValue.get(send.value);
  return offsets === undefined ? undefined : Math.min(...offsets);
}

function reportUnread(index: HistoryIndex, send: Send, report: Report): void {
  const elsewhere = index.offsetsByValue.get(send.value);
  const highest = index.keys.get(send.key)?.readOffsets.at(-1) ?? -1;
  const where = `${send.key} offset ${send.offset}: ${send.value}`;
  if (elsewhere !== undefined) report('moved', `${where} was acknowledged there and read at ${[...elsewhere].join(', ')}`);
  else if (send.offset < 0 ? index.hasFinalReads : send.offset < highest) {
    report('lost-write', `${where} was acknowledged and read by nobody; reads went to ${highest}`);
  } else if (index.hasFinalReads) report('unseen', `${where} was acknowledged; the final reads end at ${highest}`);
}

/** Checks that each idempotent producer's acknowledged records are in send order within a partition. */
function expectSendersOrder(index: HistoryIndex, report: Report): void {
  const last = new Map<string, { readonly offset: number; readonly value: string }>();
  // `sends` iterates in the order in which the sends started.
  for (const send of index.sends.values()) {
    const offset = send.outcome === 'ok' && send.isIdempotent ? offsetOf(index, send) : undefined;
    if (offset === undefined) continue;
    const line = `${send.process} ${send.key}`;
    const before = last.get(line);
    if (before !== undefined && before.offset >= offset) {
      report('reordered', `${send.key}: ${before.value} at ${before.offset} was sent before ${send.value} at ${offset}`);
    }
    last.set(line, { offset, value: send.value });
  }
}

/**
 * Checks that if one record is sent after another has been acknowledged, the later record gets a higher offset, even if the
 * producers differ (A21).
 */
function expectOrderOfTime(index: HistoryIndex, report: Report): void {
  const acknowledged = [...index.sends.values()].filter((send) => send.outcome === 'ok' && send.offset >= 0);
  const byEnd = [...acknowledged].sort((a, b) => a.endedAt - b.endedAt);
  const highest = new Map<string, Send>();
  let ended = 0;
  for (const send of acknowledged) {
    for (; ended < byEnd.length && (byEnd[ended] as Send).endedAt < send.invokedAt; ended++) {
      const earlier = byEnd[ended] as Send;
      if (earlier.offset > (highest.get(earlier.key)?.offset ?? -1)) highest.set(earlier.key, earlier);
    }
    const before = highest.get(send.key);
    if (before !== undefined && before.offset >= send.offset) {
      report(
        'nonmonotonic-send',
        `${send.key}: ${send.value} got ${send.offset} after ${before.value} had been acknowledged at ${before.offset}`,
      );
    }
  }
}
