/**
 * Log replication on the leader: appending, sending, counting acknowledgements and committing (paper §5.3, §5.4).
 */

import { assert, expectDefined, type NodeId, type RaftIndex, buggify, sometimes } from '@jackdaw/base';
import { applyVoterSet } from './apply-voter-set.ts';
import { isCounted, type LeaderState, type RaftCore } from './core.ts';
import { followersOf, progressOfSender } from './duplicates.ts';
import { entryBytes, totalBytes } from './entries.ts';
import type { AppendReply } from './messages.ts';
import { send, toProcess } from './outbox.ts';
import type { Progress } from './progress.ts';
import type { Entry, Identities, Voters } from './types.ts';

export type EntryBody =
  | { readonly kind: 'noop' }
  | { readonly kind: 'normal'; readonly data: Uint8Array }
  | { readonly kind: 'identities'; readonly identities: Identities }
  | { readonly kind: 'voters'; readonly voters: Voters };

export function expectLeader(core: RaftCore): LeaderState {
  return expectDefined(core.leader, 'only a leader does this');
}

/** Appends an entry in the current term and starts replicating it. The leader counts its own copy only once it is durable. */
export function appendAsLeader(core: RaftCore, body: EntryBody): Entry {
  const leader = expectLeader(core);
  const entry: Entry = { ...body, term: core.term, index: core.log.lastIndex() + 1 };
  core.log.append([entry]);
  applyVoterSet(core);
  leader.uncommittedBytes += entryBytes(entry);
  broadcastAppends(core);
  return entry;
}

/** Sends each peer as many appends as its in-flight window allows. */
export function broadcastAppends(core: RaftCore): void {
  const leader = expectLeader(core);
  for (const [id, progress] of followersOf(leader)) sendAppends(core, id, progress);
}

/** Sends the new commit index to every peer immediately, in an empty append if necessary. */
function broadcastCommit(core: RaftCore): void {
  const leader = expectLeader(core);
  for (const [id, progress] of followersOf(leader)) {
    if (!sendAppends(core, id, progress)) maybeSendAppend(core, { id, progress, mayBeEmpty: true });
  }
}

/** Fills the peer's in-flight window. Returns true if anything was sent. */
export function sendAppends(core: RaftCore, id: NodeId, progress: Progress): boolean {
  let isAnySent = false;
  while (maybeSendAppend(core, { id, progress, mayBeEmpty: false })) isAnySent = true;
  return isAnySent;
}

interface AppendTarget {
  readonly id: NodeId;
  readonly progress: Progress;
  readonly mayBeEmpty: boolean;
}

/** Sends one append, or a snapshot if the preceding entry was compacted. Returns false if the peer is paused or up to date. */
export function maybeSendAppend(core: RaftCore, target: AppendTarget): boolean {
  const { id, progress, mayBeEmpty } = target;
  if (progress.isPaused()) return false;
  const prevIndex = progress.nextIndex - 1;
  const prevTerm = core.log.term(prevIndex);
  if (prevTerm === null) return maybeSendSnapshot(core, id, progress);
  const maxMessageBytes = buggify('raft: one entry in each append') ? 1 : core.options.maxMessageBytes;
  const entries = prevIndex === core.log.lastIndex() ? [] : core.log.entriesFrom(prevIndex + 1, maxMessageBytes);
  if (entries.length === 0 && !mayBeEmpty) return false;
  sendAppendMessage(core, { id, progress, prevIndex, entries });
  progress.onAppendSent(entries.length, totalBytes(entries));
  return true;
}

/**
 * Sends an empty append after the last entry that was sent. Its rejection reveals a lost message, which an idle pipeline would
 * otherwise never notice. It is sent even if the window is full.
 */
export function probeForLoss(core: RaftCore, id: NodeId, progress: Progress): void {
  sometimes('raft: probe for a lost append');
  const prevIndex = progress.nextIndex - 1;
  if (core.log.term(prevIndex) !== null) {
    sendAppendMessage(core, { id, progress, prevIndex, entries: [] });
    return;
  }
  // The unacknowledged entries have been compacted and cannot be resent, so the peer needs a snapshot.
  sometimes('raft: unacknowledged entries were compacted');
  progress.becomeProbe();
  maybeSendAppend(core, { id, progress, mayBeEmpty: true });
}

interface AppendContent {
  readonly id: NodeId;
  readonly progress: Progress;
  readonly prevIndex: RaftIndex;
  readonly entries: readonly Entry[];
}

function sendAppendMessage(core: RaftCore, append: AppendContent): void {
  send(core, {
    kind: 'append',
    from: core.id,
    ...toProcess(append.id, append.progress.directoryId),
    term: core.term,
    prevIndex: append.prevIndex,
    prevTerm: expectDefined(core.log.term(append.prevIndex), 'the entry before an append is known'),
    entries: append.entries,
    commitIndex: core.log.commitIndex,
  });
}

/** Sends a snapshot to a peer that needs compacted entries. Snapshots are large, so none is sent to a silent peer. */
function maybeSendSnapshot(core: RaftCore, id: NodeId, progress: Progress): boolean {
  if (progress.directoryId === null || progress.silentTicks >= core.options.electionTicks) return false;
  const snapshot = expectDefined(core.options.storage.snapshot(), 'a log is only cut below a snapshot');
  assert(snapshot.metadata.index >= progress.nextIndex, 'the snapshot covers what the log no longer has');
  sometimes('raft: snapshot sent');
  progress.becomeSnapshot(snapshot.metadata.index);
  send(core, { kind: 'snapshot', from: core.id, ...toProcess(id, progress.directoryId), term: core.term, snapshot });
  return true;
}

/**
 * Probes with an empty append if a snapshot has gone unacknowledged for an election timeout. The reply shows whether it
 * arrived.
 */
export function probeAfterSnapshot(core: RaftCore, id: NodeId, progress: Progress): void {
  const prevIndex = progress.probeSnapshot(core.options.electionTicks, core.log.firstIndex() - 1);
  if (prevIndex !== null) sendAppendMessage(core, { id, progress, prevIndex, entries: [] });
}

export function handleAppendReply(core: RaftCore, reply: AppendReply): void {
  const leader = expectLeader(core);
  const progress = progressOfSender(core, leader, reply);
  if (progress === undefined) return;
  progress.onContact(reply.directoryId, core.log.lastIndex());
  if (reply.rejection === null) onAppendAccepted(core, progress, reply);
  else {
    const { rejectedIndex, hintIndex, hintTerm } = reply.rejection;
    // Skip all entries whose terms the follower cannot have (paper, end of §5.3).
    const matchingIndex = core.log.lastIndexAtOrBelowTerm(hintIndex, hintTerm);
    const fallbackIndex = isStranger(core, reply.from) ? Math.min(matchingIndex, core.log.firstIndex() - 1) : matchingIndex;
    if (fallbackIndex < rejectedIndex - 1) sometimes('raft: several entries skipped back at once');
    if (progress.onRejected(rejectedIndex, fallbackIndex)) maybeSendAppend(core, { id: reply.from, progress, mayBeEmpty: true });
  }
}

/**
 * Whether this quorum has never met the voter. Its log may then be from an earlier cluster, with equal terms but other entries.
 * It is sent the log from the start, so that it can compare them (divergence.ts).
 */
function isStranger({ log }: RaftCore, id: NodeId): boolean {
  const { identities } = log.votersAt(log.commitIndex);
  return identities.size > 0 && !identities.has(id) && log.votersInForce().ids.includes(id);
}

function onAppendAccepted(core: RaftCore, progress: Progress, reply: AppendReply): void {
  // Ignore a reply that acknowledges entries beyond the end of the leader's log. A correct peer never sends such a reply.
  if (reply.matchIndex > core.log.lastIndex()) return;
  if (!progress.onAccepted(reply.matchIndex, core.log.firstIndex())) return;
  maybeCommit(core);
  sendAppends(core, reply.from, progress);
}

/**
 * Advances the commit index to the highest entry that is durable on a majority, if that entry is from the current term. An
 * entry from an earlier term can still be overwritten even when a majority has it, so it commits only indirectly (paper §5.4.2,
 * E3).
 */
export function maybeCommit(core: RaftCore): void {
  const leader = expectLeader(core);
  let isRaised = false;
  for (;;) {
    const index = quorumIndex(core, leader);
    const isOfOldTerm = index > core.log.commitIndex && core.log.term(index) !== core.term;
    if (isOfOldTerm) sometimes('raft: entry of an old term not committed by counting');
    if (index <= core.log.commitIndex || core.log.term(index) !== core.term) break;
    leader.uncommittedBytes -= committedBytes(core, index);
    core.log.commitTo(index);
    isRaised = true;
    // Committing an identities entry changes whose acknowledgements count, so recompute.
  }
  if (isRaised) broadcastCommit(core);
}

/** Returns the highest index that a majority of the counted voters has acknowledged. */
function quorumIndex(core: RaftCore, leader: LeaderState): RaftIndex {
  const { ids, quorumSize } = core.log.votersInForce();
  const matches = [core.log.durableIndex];
  // A leader that is being removed does not count itself (thesis §4.2.2).
  if (!ids.includes(core.id)) matches.pop();
  for (const [id, progress] of leader.peers) {
    matches.push(isCounted(core, id, progress.directoryId) ? progress.matchIndex : 0);
  }
  matches.sort((left, right) => right - left);
  return expectDefined(matches[quorumSize - 1], 'there are as many matches as voters');
}

function committedBytes(core: RaftCore, newCommitIndex: RaftIndex): number {
  const uncommitted = core.log.entriesFrom(core.log.commitIndex + 1, Number.POSITIVE_INFINITY);
  return totalBytes(uncommitted.slice(0, newCommitIndex - core.log.commitIndex));
}
