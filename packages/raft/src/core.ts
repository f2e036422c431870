/**
 * The state of one Raft node, shared by the modules that operate on it.
 *
 * step.ts dispatches messages to elections.ts (votes), follower.ts (messages from the leader) and replication.ts (responses
 * from followers). admission.ts, voter-changes.ts and observers.ts each implement one feature. leadership.ts holds
 * the leader's timers, roles.ts the role transitions, and outbox.ts the outgoing messages. RaftNode wraps them for a driver.
 *
 * Only those modules modify these fields. Each field's comment states its invariant.
 */

import { assert, type NodeId, type RaftIndex, type Term, buggify } from '@jackdaw/base';
import type { RaftOptions } from './driver-contract.ts';
import { RaftLog } from './log.ts';
import type { RaftMessage, Vote } from './messages.ts';
import type { Duplicate, Progress } from './progress.ts';
import type { Divergence, HardState, RaftRole, VoterChange, VoterChangeState } from './types.ts';

/** A requested voter change that has not completed. */
export interface PendingChange {
  readonly changeId: number;
  readonly change: VoterChange;
  /** The index of the change's entry, or null until it is appended. */
  index: RaftIndex | null;
  /** Ticks since the new voter was last heard from. */
  silentTicks: number;
  /** A new voter catches up in rounds. Each round ends when it has all entries that existed at the round's start. */
  round: number;
  roundEndIndex: RaftIndex;
  roundTicks: number;
}

/** State that exists only while this node is the leader. */
export interface LeaderState {
  /** The replication progress of every other voter, including those with a wiped disk that are not counted toward a quorum. */
  readonly peers: Map<NodeId, Progress>;
  /** The recently active observers. They never count toward a quorum. */
  readonly observers: Map<NodeId, Progress>;
  /** Processes that claim a node id that another process holds, keyed by directory id (see duplicates.ts). */
  readonly duplicates: Map<string, Duplicate>;
  /** The index of this term's initial no-op. Once it is committed, so are all entries of earlier terms (paper §5.4.2). */
  readonly termStartIndex: RaftIndex;
  heartbeatElapsedTicks: number;
  /** The total size of the entries above the commit index. */
  uncommittedBytes: number;
  /** The leadership transfer in progress. `isOrdered` is set once TimeoutNow has been sent. */
  transfer: { readonly to: NodeId; elapsedTicks: number; isOrdered: boolean } | null;
  /** The voter change in progress. There is at most one (E8). */
  change: PendingChange | null;
  /** True once this leader's own removal is committed and it has tried to transfer leadership. */
  hasLeft: boolean;
}

export interface RaftCore {
  readonly options: RaftOptions;
  readonly id: NodeId;
  readonly log: RaftLog;

  /** Never decreases. */
  term: Term;
  /** The candidate that this node voted for. Set at most once per term. */
  vote: NodeId | null;
  role: RaftRole;
  leaderId: NodeId | null;
  /** Non-null if and only if the role is `leader`. */
  leader: LeaderState | null;

  /** Ticks since this node last heard from the leader, granted a vote or started an election. */
  electionElapsedTicks: number;
  /** The randomized election timeout. A new one is chosen at each role change. */
  electionTimeoutTicks: number;
  /** The votes received in the current election from voters with the expected directory ID. */
  readonly votes: Map<NodeId, boolean>;
  /** The voters that have replied to any pre-vote since startup, and whether they granted the last one. */
  readonly lastPreVoteReplies: Map<NodeId, boolean>;
  /** The last vote request that this node received. It shows the directory of a leader, whose own messages do not. */
  lastVoteRequest: Vote | null;
  ticksSinceStart: number;
  /** True from a restart until this node knows a leader or starts an election. */
  isRestarting: boolean;
  /**
   * The value of `ticksSinceStart` at which a restarting node stops waiting for every voter's pre-vote and accepts a majority.
   * Null until a majority has granted its pre-vote.
   */
  restartGraceEndTicks: number | null;
  /** Once set, this node ignores all messages and ticks. */
  divergence: Divergence | null;
  /** Non-null while this node may have lost entries that it had acknowledged. */
  unverifiedLog: UnverifiedLog | null;

  /** The voters whose last reported directory id differs from the recorded one, with that reported id. */
  readonly mismatchedIdentities: Map<NodeId, string>;
  /** True if another voter has recorded a different directory for this node, and the local log has no record of its own. */
  isReportedWiped: boolean;
  /** True if another node does not consider this node a voter, which suggests that it has been removed. */
  mayBeRemoved: boolean;
  /** The voter ids for which the role and the progress table were last updated. */
  appliedVoterIds: readonly NodeId[];
  /** The endpoints of the statically configured voters. Non-null once the voter set is to be stored in the log. */
  firstVoters: ReadonlyMap<NodeId, Uint8Array> | null;
  /** Bootstrap nodes that may know the leader, in addition to the known voters. */
  contacts: readonly NodeId[];

  /** Leader discovery on an observer: ticks since the last query, the next node to query, and whether a hint may be followed. */
  observeElapsedTicks: number;
  observeTurn: number;
  mayFollowHint: boolean;

  /** Messages that may be sent immediately. */
  outbox: RaftMessage[];
  /** Messages that may be sent only after the current state is durable. */
  outboxAfterPersist: RaftMessage[];
  changeState: VoterChangeState[];
  /** The last hard state that the driver has persisted. A candidate's vote for itself counts only once it is here. */
  durable: HardState;
}

export interface LogEnd {
  readonly lastTerm: Term;
  readonly lastIndex: RaftIndex;
}

/** What a voter that may have lost acknowledged entries has learned about the other voters' logs. See unverified-log.ts. */
export interface UnverifiedLog {
  /** The log end in each voter's latest pre-vote. */
  readonly logEnds: Map<NodeId, LogEnd>;
  /** The highest commit index that a leader has reported. */
  leaderCommitIndex: RaftIndex;
}

export function createCore(options: RaftOptions): RaftCore {
  expectSaneOptions(options);
  const hardState = options.storage.initialState();
  const log = new RaftLog(options);
  const core: RaftCore = {
    options,
    id: options.id,
    log,
    term: hardState.term,
    vote: hardState.vote,
    role: 'observer',
    leaderId: null,
    leader: null,
    electionElapsedTicks: 0,
    electionTimeoutTicks: 0,
    votes: new Map(),
    lastPreVoteReplies: new Map(),
    lastVoteRequest: null,
    ticksSinceStart: 0,
    isRestarting: log.lastIndex() > 0 && (options.restartGraceTicks ?? 0) > 0,
    restartGraceEndTicks: null,
    divergence: null,
    unverifiedLog: options.isLogUnverified === true ? { logEnds: new Map(), leaderCommitIndex: 0 } : null,
    mismatchedIdentities: new Map(),
    isReportedWiped: false,
    mayBeRemoved: false,
    appliedVoterIds: log.votersInForce().ids,
    firstVoters: null,
    contacts: [],
    // An observer queries for the leader on its first tick.
    observeElapsedTicks: observeIntervalTicks(options),
    observeTurn: options.prng.below(Math.max(1, options.voters.length)),
    mayFollowHint: false,
    outbox: [],
    outboxAfterPersist: [],
    changeState: [],
    durable: hardState,
  };
  if (isVoter(core)) core.role = 'follower';
  drawElectionTimeout(core);
  return core;
}

function expectSaneOptions(options: RaftOptions): void {
  assert(new Set(options.voters).size === options.voters.length, 'a voter is listed twice');
  assert(options.heartbeatTicks >= 1 && options.electionTicks > options.heartbeatTicks, 'electionTicks > heartbeatTicks ≥ 1');
  assert(options.maxInflightMessages >= 1 && options.maxMessageBytes >= 1, 'appends need room');
  assert(options.directoryId !== '', 'a node has a directory id');
}

/** Picks a random timeout in [electionTicks, 2·electionTicks), so that nodes rarely campaign at the same time (paper §5.2). */
export function drawElectionTimeout(core: RaftCore): void {
  const extraTicks = core.options.prng.below(core.options.electionTicks);
  core.electionTimeoutTicks = core.options.electionTicks + (buggify('raft: shortest election timeout') ? 0 : extraTicks);
}

/** The interval at which a node that cannot campaign queries for the leader. */
export function observeIntervalTicks(options: RaftOptions): number {
  return Math.max(1, Math.floor(options.electionTicks / 2));
}

/** Whether this node may vote and campaign. A removed voter still may until it knows that its removal is committed. */
export function isVoter(core: RaftCore): boolean {
  const { ids, leaving } = core.log.votersInForce();
  if (ids.includes(core.id)) return true;
  return leaving?.id === core.id && (leaving.directoryId === null || leaving.directoryId === core.options.directoryId);
}

export function otherVoters(core: RaftCore): NodeId[] {
  return core.log.votersInForce().ids.filter((id) => id !== core.id);
}

/** Whether votes and acknowledgements from this voter count: its directory id is the recorded one, or none is recorded yet. */
export function isCounted(core: RaftCore, id: NodeId, directoryId: string | null): boolean {
  const { ids, identities } = core.log.votersInForce();
  if (!ids.includes(id)) return false;
  const recorded = identities.get(id);
  return recorded === undefined || recorded === directoryId;
}

/** Whether this voter's disk was wiped and it has not been re-admitted. It must then neither vote nor campaign (E9). */
export function isOwnDiskWiped(core: RaftCore): boolean {
  const recorded = core.log.votersInForce().identities.get(core.id);
  return recorded === undefined ? core.isReportedWiped : recorded !== core.options.directoryId;
}

export function hardStateOf(core: RaftCore): HardState {
  return { term: core.term, vote: core.vote, commitIndex: core.log.commitIndex };
}
