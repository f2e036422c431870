/**
 * The messages between quorum nodes, with one type per kind.
 *
 * The driver sends them as protobuf (protos/raft.proto). They may safely be lost, duplicated, reordered or delayed (E10).
 * `directoryId` is always the sender's, because a vote or acknowledgement counts only for the disk that stores it (E9).
 */

import type { NodeId, RaftIndex, Term } from '@jackdaw/base';
import type { Entry, Snapshot } from './types.ts';

export interface Addressee {
  readonly to: NodeId;
  /** Selects the recipient if two processes use the node id (duplicates.ts). Used by the driver, and not sent on the wire. */
  readonly toDirectoryId?: string;
}

interface Addressed extends Addressee {
  readonly from: NodeId;
}

interface OfTerm extends Addressed {
  /** The sender's term. */
  readonly term: Term;
}

/**
 * Asks whether the receiver would vote for the sender in `term`, which is one above the sender's own. It changes no node's term
 * (thesis §9.6).
 */
export interface PreVote extends OfTerm {
  readonly kind: 'preVote';
  readonly directoryId: string;
  readonly lastIndex: RaftIndex;
  readonly lastTerm: Term;
}

/** A grant carries the proposed term, and a rejection carries the sender's own term. */
export interface PreVoteReply extends OfTerm {
  readonly kind: 'preVoteReply';
  readonly directoryId: string;
  readonly isGranted: boolean;
  /** True if the sender has recorded a different identity for the candidate, whose disk must have been wiped. */
  readonly isUnknownIdentity: boolean;
}

export interface Vote extends OfTerm {
  readonly kind: 'vote';
  readonly directoryId: string;
  readonly lastIndex: RaftIndex;
  readonly lastTerm: Term;
  /** True if the leader requested this election for a transfer, so its lease does not apply. */
  readonly isTransfer: boolean;
}

export interface VoteReply extends OfTerm {
  readonly kind: 'voteReply';
  readonly directoryId: string;
  readonly isGranted: boolean;
  readonly isUnknownIdentity: boolean;
}

/** `entries` directly follow the entry (prevIndex, prevTerm). An empty list is a probe. */
export interface Append extends OfTerm {
  readonly kind: 'append';
  readonly prevIndex: RaftIndex;
  readonly prevTerm: Term;
  readonly entries: readonly Entry[];
  /** The leader's commit index, which may be beyond the end of the receiver's log. */
  readonly commitIndex: RaftIndex;
}

/** A follower's hint for finding the last matching entry after it has rejected an append. */
export interface AppendRejection {
  /** The `prevIndex` of the rejected append. */
  readonly rejectedIndex: RaftIndex;
  /** The follower's highest entry that may match the leader's log, and that entry's term. */
  readonly hintIndex: RaftIndex;
  readonly hintTerm: Term;
}

export interface AppendReply extends OfTerm {
  readonly kind: 'appendReply';
  readonly directoryId: string;
  /** The follower's log durably matches the leader's up to this index. Ignored in a rejection. */
  readonly matchIndex: RaftIndex;
  readonly rejection: AppendRejection | null;
}

export interface Heartbeat extends OfTerm {
  readonly kind: 'heartbeat';
  /** The leader's commit index. The receiver adopts it only if its own entry at that index has `commitTerm`. */
  readonly commitIndex: RaftIndex;
  readonly commitTerm: Term;
}

export interface HeartbeatReply extends OfTerm {
  readonly kind: 'heartbeatReply';
  readonly directoryId: string;
}

/**
 * Replaces the receiver's log up to `snapshot.metadata.index`. The driver transfers it in chunks and passes it to `step` whole.
 */
export interface InstallSnapshot extends OfTerm {
  readonly kind: 'snapshot';
  readonly snapshot: Snapshot;
}

/** Makes the receiver start an election immediately. This is the last step of a leadership transfer. */
export interface TimeoutNow extends OfTerm {
  readonly kind: 'timeoutNow';
}

/** A leader discovery request from a node that cannot campaign. It carries no term, so it cannot disrupt the quorum. */
export interface Observe extends Addressed {
  readonly kind: 'observe';
  readonly directoryId: string;
  readonly lastIndex: RaftIndex;
  readonly lastTerm: Term;
}

/** A non-leader's reply to `observe`. */
export interface LeaderHint extends Addressed {
  readonly kind: 'leaderHint';
  readonly leaderId: NodeId | null;
}

export type RaftMessage =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow
  | Observe
  | LeaderHint;
