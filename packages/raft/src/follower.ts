/**
 * Handles the leader's messages on a follower or an observer. step.ts has already checked the term, and that the
 * message agrees with the committed entries.
 */

import { sometimes } from '@jackdaw/base';
import type { RaftCore } from './core.ts';
import type { Append, AppendRejection, Heartbeat, InstallSnapshot } from './messages.ts';
import { send } from './outbox.ts';
import type { RaftIndex } from '@jackdaw/base';

/**
 * Appends the entries if the preceding entry matches. Otherwise rejects them with a hint where the logs may match (paper §5.3).
 */
export function handleAppend(core: RaftCore, append: Append): void {
  const { log } = core;
  if (!isWellFormed(append) || log.tailBytes > maxTailBytes(core)) return;
  if (append.prevIndex < log.commitIndex) {
    sometimes('raft: append of committed entries');
    acknowledge(core, append, log.commitIndex);
    return;
  }
  if (!log.matches(append.prevIndex, append.prevTerm)) {
    if (log.term(append.prevIndex) === null) sometimes('raft: append rejected because earlier entries are missing');
    else sometimes('raft: append rejected because the logs differ');
    reject(core, append);
    return;
  }
  log.appendAfterMatch(append.entries);
  const lastNewIndex = append.prevIndex + append.entries.length;
  // Local entries after lastNewIndex may be from another leader, so they must not be committed.
  log.commitTo(Math.min(append.commitIndex, lastNewIndex));
  acknowledge(core, append, lastNewIndex);
}

export function handleHeartbeat(core: RaftCore, heartbeat: Heartbeat): void {
  const { commitIndex, commitTerm } = heartbeat;
  if (!core.log.matches(commitIndex, commitTerm)) sometimes('raft: heartbeat is ahead of the log');
  if (commitIndex > core.log.commitIndex && core.log.matches(commitIndex, commitTerm)) core.log.commitTo(commitIndex);
  const { id, term, options } = core;
  send(core, { kind: 'heartbeatReply', from: id, to: heartbeat.from, term, directoryId: options.directoryId });
}

/**
 * Ignores stale and duplicate snapshots. If the log already has the snapshot's last entry, only the commit index advances (E7).
 */
export function handleInstallSnapshot(core: RaftCore, message: InstallSnapshot): void {
  const { log } = core;
  const { index, term } = message.snapshot.metadata;
  if (index <= log.commitIndex) {
    sometimes('raft: old snapshot ignored');
  } else if (log.matches(index, term)) {
    log.commitTo(index);
  } else {
    sometimes('raft: snapshot installed');
    log.restore(message.snapshot);
  }
  acknowledge(core, message, log.commitIndex);
}

/** The reply is sent after the write, because it states that everything up to `matchIndex` is durable (E2). */
function acknowledge(core: RaftCore, to: Append | InstallSnapshot, matchIndex: RaftIndex): void {
  reply(core, to, { matchIndex, rejection: null });
}

function reject(core: RaftCore, append: Append): void {
  const hintIndex = core.log.lastIndexAtOrBelowTerm(append.prevIndex, append.prevTerm);
  const rejection = { rejectedIndex: append.prevIndex, hintIndex, hintTerm: core.log.term(hintIndex) ?? 0 };
  reply(core, append, { matchIndex: 0, rejection });
}

interface AppendResult {
  readonly matchIndex: RaftIndex;
  readonly rejection: AppendRejection | null;
}

function reply(core: RaftCore, to: Append | InstallSnapshot, result: AppendResult): void {
  const { id, term, options } = core;
  send(core, { kind: 'appendReply', from: id, to: to.from, term, directoryId: options.directoryId, ...result });
}

/** Checks that indexes are consecutive, and that terms never decrease or exceed the sender's term. */
function isWellFormed(append: Append): boolean {
  let { prevTerm: term, prevIndex: index } = append;
  for (const entry of append.entries) {
    index += 1;
    if (entry.index !== index || entry.term < term || entry.term > append.term) return false;
    term = entry.term;
  }
  return true;
}

/**
 * The limit on entries waiting for the local disk: two full in-flight windows, to allow for a leader change. Further appends
 * are dropped.
 */
function maxTailBytes(core: RaftCore): number {
  const { maxInflightMessages, maxMessageBytes, maxEntryBytes } = core.options;
  return 2 * (core.options.maxInflightBytes ?? maxInflightMessages * maxMessageBytes) + maxEntryBytes;
}
