/**
 * The data types of the Raft package: entries, durable state, snapshots and status.
 *
 * The package knows nothing about Kafka, disks or sockets. A driver (broker/quorum) calls `tick`, `step` and `propose`, takes a
 * `Ready`, persists it, sends its messages and calls `advance`. The same calls with the same seed always have the same effects.
 */

import type { NodeId, RaftIndex, Term } from '@jackdaw/base';

/** Maps a voter's id to the UUID of the data directory that stores its log and vote (E9). */
export type Identities = ReadonlyMap<NodeId, string>;

interface EntryPosition {
  readonly term: Term;
  readonly index: RaftIndex;
}

/** An application entry. `data` is opaque to Raft. */
export interface NormalEntry extends EntryPosition {
  readonly kind: 'normal';
  readonly data: Uint8Array;
}

/** A new leader's first entry, which lets it commit in its own term (paper §8). The application ignores it. */
export interface NoopEntry extends EntryPosition {
  readonly kind: 'noop';
}

/** Replaces the complete map of voter identities. The application ignores it. */
export interface IdentitiesEntry extends EntryPosition {
  readonly kind: 'identities';
  readonly identities: Identities;
}

/** One member of a dynamic voter set. */
export interface Voter {
  /** The voter's directory id, or null until the leader first hears from it. */
  readonly directoryId: string | null;
  /** The voter's endpoints. Opaque to Raft. */
  readonly data: Uint8Array;
  /** True after the voter's disk was replaced. It does not vote until it has caught up, and is then restored automatically. */
  readonly isVacant: boolean;
}

export type Voters = ReadonlyMap<NodeId, Voter>;

/** Replaces the complete voter set (E8). The application ignores it. */
export interface VotersEntry extends EntryPosition {
  readonly kind: 'voters';
  readonly voters: Voters;
}

export type Entry = NormalEntry | NoopEntry | IdentitiesEntry | VotersEntry;

/** The state that must survive a crash, in addition to the log. The stored `commitIndex` is only a lower bound. */
export interface HardState {
  readonly term: Term;
  /** The candidate that this node voted for in `term`. */
  readonly vote: NodeId | null;
  readonly commitIndex: RaftIndex;
}

export interface SnapshotMetadata {
  /** The index of the last entry that the snapshot covers. */
  readonly index: RaftIndex;
  readonly term: Term;
  /** The voter identities as of `index`. */
  readonly identities: Identities;
  /** The voter set as of `index`, or null if the voters are statically configured. */
  readonly voters: Voters | null;
}

export interface Snapshot {
  readonly metadata: SnapshotMetadata;
  /** The application's state at `metadata.index`. Opaque to Raft. */
  readonly data: Uint8Array;
}

/** A `preCandidate` checks whether it could win an election, without starting a term. An `observer` never campaigns. */
export type RaftRole = 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'observer';

export interface SoftState {
  readonly role: RaftRole;
  readonly term: Term;
  readonly leaderId: NodeId | null;
}

/** Adds a voter, removes one, or updates its endpoints. */
export type VoterChange =
  | { readonly kind: 'add'; readonly id: NodeId; readonly directoryId: string; readonly data: Uint8Array }
  /** A null `directoryId` matches any directory. */
  | { readonly kind: 'remove'; readonly id: NodeId; readonly directoryId: string | null }
  | { readonly kind: 'update'; readonly id: NodeId; readonly directoryId: string; readonly data: Uint8Array };

/** The immediate result of `changeVoters`. */
export type VoterChangeResult =
  /** The outcome will appear in Ready.voterChanges. */
  | { readonly kind: 'accepted' }
  | { readonly kind: 'notLeader'; readonly leaderId: NodeId | null }
  /** Another voter change or a leadership transfer is in progress. Retry later. */
  | { readonly kind: 'busy' }
  /** The voter set is still static (see `keepVotersInLog`). */
  | { readonly kind: 'notInLog' }
  | { readonly kind: 'isVoter' }
  | { readonly kind: 'noVoter' }
  | { readonly kind: 'lastVoter' };

/**
 * The progress of a voter change:
 *
 * - `proposed`: the entry is in the leader's log; `committed` or `lost` will follow.
 * - `committed`: the change is complete.
 * - `lost`: leadership was lost. If `wasProposed`, the next leader may still commit the change.
 * - `silent`: the new voter did not respond.
 * - `tooSlow`: the new voter did not catch up within the allowed rounds.
 * - `noMajority`: the new set would have no live majority, because the `missing` voters are unreachable.
 */
export type VoterChangeState =
  | { readonly changeId: number; readonly kind: 'proposed' | 'committed' | 'silent' | 'tooSlow' }
  | { readonly changeId: number; readonly kind: 'lost'; readonly wasProposed: boolean }
  | { readonly changeId: number; readonly kind: 'noMajority'; readonly missing: readonly NodeId[] };

export type ProposeResult =
  | { readonly kind: 'accepted'; readonly index: RaftIndex; readonly term: Term }
  | { readonly kind: 'notLeader'; readonly leaderId: NodeId | null }
  /** The proposal exceeds `maxEntryBytes` and will never be accepted (E12). */
  | { readonly kind: 'tooLarge'; readonly limitBytes: number }
  /** `maxUncommittedBytes` is reached, or a leadership transfer is in progress. Retry later. */
  | { readonly kind: 'busy' };

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/** The leader's view of one peer. */
export interface PeerStatus {
  readonly id: NodeId;
  /** Null until the peer has been heard from. */
  readonly directoryId: string | null;
  readonly state: ProgressState;
  readonly matchIndex: RaftIndex;
  readonly nextIndex: RaftIndex;
  readonly lastContactTicks: number;
  readonly inflightMessages: number;
  /** Whether its acknowledgements count toward a commit: false for observers and for voters on a wiped disk. */
  readonly isCounted: boolean;
}

export interface VoterStatus {
  readonly id: NodeId;
  /** The voter's endpoints from the log, or null if the voter set is static. */
  readonly data: Uint8Array | null;
  /** The committed identity, null while none is recorded. */
  readonly directoryId: string | null;
  /** The directory id that the voter last reported, if it differs from the recorded one. Its disk was then wiped. */
  readonly mismatchedDirectoryId: string | null;
}

/**
 * Why there is no leader, as far as this node can tell:
 *  - `electing`: an election is due or under way;
 *  - `majorityWiped`: so many voters respond from an unknown data directory that no quorum is left of the known ones;
 *    this needs an operator;
 *  - `notReadmitted`: this voter's own disk was wiped, it waits for a leader to re-admit it;
 *  - `observing`: this node is no voter and has not found a leader yet.
 */
export type NoLeaderReason = 'electing' | 'majorityWiped' | 'notReadmitted' | 'observing';

/** A leader that lacks committed entries (see divergence.ts). */
export interface Divergence {
  readonly leaderId: NodeId;
  /** This node's commit index. */
  readonly commitIndex: RaftIndex;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly directoryId: string;
  readonly role: RaftRole;
  readonly term: Term;
  readonly vote: NodeId | null;
  readonly leaderId: NodeId | null;
  /** Null while there is a leader. */
  readonly noLeaderReason: NoLeaderReason | null;
  readonly commitIndex: RaftIndex;
  readonly appliedIndex: RaftIndex;
  readonly firstIndex: RaftIndex;
  readonly lastIndex: RaftIndex;
  readonly snapshotIndex: RaftIndex;
  readonly uncommittedBytes: number;
  readonly transferringTo: NodeId | null;
  readonly voters: readonly VoterStatus[];
  /** True if the voter set is dynamic and stored in the log, rather than statically configured. */
  readonly areVotersInLog: boolean;
  /** The voter change that this leader has accepted but not yet appended, usually because the new voter is catching up. */
  readonly pendingChange: Pick<VoterChange, 'kind' | 'id'> | null;
  /** The progress of the other voters. Empty unless this node is the leader. */
  readonly peers: readonly PeerStatus[];
  /** The progress of the observers. Empty unless this node is the leader. */
  readonly observers: readonly PeerStatus[];
}
