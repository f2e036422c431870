/**
 * The metadata, target assignment and current assignment of a streams group member (KIP-1071). A member is one stream thread.
 *
 * A task is a subtopology id and a partition number. Task sets have the same shape as a consumer's partitions, with the
 * subtopology id in place of the topic id. As in Kafka 4.4, no warm-up tasks are assigned.
 */
import type { StreamsGroupMemberMetadataValue } from '@jackdaw/protocol';
import type { Partitions } from '../consumer/assignors/input.ts';
import { isSameOwned, isSamePartitions, type MemberState, type OwnedPartitions } from '../consumer/member.ts';

export type StreamsProfile = Readonly<StreamsGroupMemberMetadataValue>;

/** Partition numbers by subtopology id. */
export type Tasks = Partitions;

export interface TaskRoles {
  readonly active: Tasks;
  readonly standby: Tasks;
}

export interface OwnedTasks {
  /** Each active task has the epoch in which it was assigned. Commits with an older epoch are stale. */
  readonly active: OwnedPartitions;
  readonly standby: Tasks;
}

export interface StreamsProgress {
  /** The epoch that the member must send. It is 0 before joining, and −2 while a static member has left temporarily. */
  readonly memberEpoch: number;
  /** The previous epoch, which is still accepted in case the member missed a response. */
  readonly previousMemberEpoch: number;
  readonly state: MemberState;
  readonly assigned: OwnedTasks;
  /** The tasks pending revocation, which the member may still be running. */
  readonly revoking: OwnedTasks;
}

/** A placeholder for a member whose metadata record has not been loaded yet. */
export const blankProfile: StreamsProfile = {
  instanceId: null,
  rackId: null,
  clientId: '',
  clientHost: '',
  rebalanceTimeoutMs: -1,
  topologyEpoch: -1,
  processId: '',
  userEndpoint: null,
  clientTags: [],
};

export const noTasks: TaskRoles & OwnedTasks = { active: new Map<string, never>(), standby: new Map() };

export const newProgress: StreamsProgress = {
  memberEpoch: 0,
  previousMemberEpoch: -1,
  state: 'stable',
  assigned: noTasks,
  revoking: noTasks,
};

export function isSameTaskRoles(a: TaskRoles, b: TaskRoles): boolean {
  return isSamePartitions(a.active, b.active) && isSamePartitions(a.standby, b.standby);
}

export function isSameOwnedTasks(a: OwnedTasks, b: OwnedTasks): boolean {
  return isSameOwned(a.active, b.active) && isSamePartitions(a.standby, b.standby);
}
