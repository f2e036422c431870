/**
 * The metadata quorum's Raft state machine, without I/O. Start reading at raft-node.ts (the driver's API), then core.ts (the
 * state). types.ts, messages.ts and driver-contract.ts define the data types.
 */

export type { RaftOptions, Ready } from './driver-contract.ts';
export { entryBytes, identitiesOfVoters, votingIds } from './entries.ts';
export type {
  Append,
  AppendRejection,
  AppendReply,
  Heartbeat,
  HeartbeatReply,
  InstallSnapshot,
  LeaderHint,
  Observe,
  PreVote,
  PreVoteReply,
  RaftMessage,
  TimeoutNow,
  Vote,
  VoteReply,
} from './messages.ts';
export { RaftNode } from './raft-node.ts';
export { MemoryStorage, type RaftStorage } from './storage.ts';
export type {
  Entry,
  HardState,
  Identities,
  IdentitiesEntry,
  Divergence,
  NoLeaderReason,
  NoopEntry,
  NormalEntry,
  PeerStatus,
  ProgressState,
  ProposeResult,
  RaftRole,
  RaftStatus,
  Snapshot,
  SnapshotMetadata,
  SoftState,
  Voter,
  VoterChange,
  VoterChangeState,
  VoterChangeResult,
  Voters,
  VotersEntry,
  VoterStatus,
} from './types.ts';
