/**
 * Checks the log end offsets and committed offsets that a single observer sees in the history.
 *
 * The end offset that ListOffsets returns never decreases (A19), and covers every record acknowledged before the request. A
 * leader that has been deposed but has not found out yet may return a value from its own epoch, which clients can recognize
 * from the epoch in the response. Such a leader must be consistent with its own earlier responses, but not with the records
 * that newer leaders acknowledge.
 *
 * Fetching a group's offset returns the last acknowledged commit, or a later commit whose outcome is unknown (D2).
 */
import { commitsOf, isDoomed, type HistoryIndex, type Rule, type Send } from './checker-index.ts';
import type { Committed, EndReturned, Key } from './history.ts';
import { Leadership } from './leadership.ts';
import type { Report } from './violation.ts';

/**
 * A response is assumed to come from a deposed leader if a later leader epoch is observed within this many subsequent requests.
 * This margin is needed because a new leader first acknowledges records from the old epoch, so the new epoch is visible only in
 * later records.
 */
const deposedLeaderLookahead = 3;

export const endRules: readonly Rule[] = [expectEndsGrow, expectEndsCoverAcknowledged, expectCommitsLast];

function expectEndsGrow({ others }: HistoryIndex, report: Report): void {
  /** The highest end offset per epoch, for each observer and partition. */
  const ends = new Map<string, Map<number, number>>();
  for (const { event } of others) {
    if (event.op !== 'end' || event.type !== 'ok') continue;
    const line = `${event.process} ${event.key}`;
    const byEpoch = ends.get(line) ?? new Map<number, number>();
    ends.set(line, byEpoch);
    const epoch = epochOf(event);
    const before = Math.max(0, ...[...byEpoch].filter(([other]) => other <= epoch).map(([, end]) => end));
    if (event.offset < before) report('nonmonotonic-end', `${line}: the end went from ${before} back to ${event.offset}`);
    byEpoch.set(epoch, Math.max(event.offset, byEpoch.get(epoch) ?? 0));
  }
}

function expectEndsCoverAcknowledged(index: HistoryIndex, report: Report): void {
  const { others, sends } = index;
  const byEnd = [...sends.values()].filter((send) => send.outcome === 'ok').sort((a, b) => a.endedAt - b.endedAt);
  const requests = others.filter(({ event }) => event.op === 'end' && event.type === 'invoke').map(({ at }) => at);
  const leadership = new Leadership(index);
  const highest = new Map<Key, Send>();
  let ended = 0;
  let requestCount = 0;
  for (const { at, event } of others) {
    if (event.op !== 'end') continue;
    if (event.type === 'invoke') {
      requestCount++;
      for (; ended < byEnd.length && (byEnd[ended] as Send).endedAt < at; ended++) {
        const send = byEnd[ended] as Send;
        if (send.offset > (highest.get(send.key)?.offset ?? -1)) highest.set(send.key, send);
      }
      continue;
    }
    if (event.isReplaced === true || isDoomed(index, event.key)) continue;
    const send = highest.get(event.key);
    if (send === undefined || event.offset > send.offset) continue;
    const soon = requests[requestCount - 1 + deposedLeaderLookahead] ?? Infinity;
    if (leadership.epochBefore(event.key, soon) > epochOf(event)) continue;
    report(
      'end-before-acknowledged',
      `${event.key}: the end is ${event.offset}, but ${send.value} is acknowledged at ${send.offset}`,
    );
  }
}

/**
 * Returns the leader epoch in the response. If the response has none, returns Infinity, so that the response is compared
 * against all epochs.
 */
function epochOf({ leaderEpoch }: EndReturned): number {
  return leaderEpoch === undefined || leaderEpoch < 0 ? Infinity : leaderEpoch;
}

function expectCommitsLast(index: HistoryIndex, report: Report): void {
  for (const [line, commits] of commitsOf(index)) expectCommitsOfLine(line, commits, report);
}

function expectCommitsOfLine(line: string, commits: readonly Committed[], report: Report): void {
  // A read may return the last acknowledged offset, or any offset that the client has tried to commit since then.
  let possible = new Set([-1]);
  for (const { type, offset } of commits) {
    if (type === 'invoke') possible.add(offset);
    else if (type === 'ok') possible = new Set([offset]);
    else if (type === 'read' && !possible.has(offset)) {
      report('lost-commit', `${line}: read ${offset}, expected ${[...possible].join(' or ')}`);
    }
  }
}
