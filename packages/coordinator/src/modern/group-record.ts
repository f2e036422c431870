/**
 * The decoded records that every modern group has. A group's state is the latest value for each record key.
 *
 * Every change is a list of records, so loading, snapshots and rollback all share the same code.
 */

/** The group epoch. It starts at 1, because a member epoch of 0 means a request to join. */
export interface GroupEpoch {
  readonly epoch: number;
  /** A hash of the subscribed topics, including their partition counts and racks (KIP-1101). */
  readonly metadataHash: number;
  /** The other inputs of the assignment. Only streams groups record them. */
  readonly inputs?: AssignmentInputs | undefined;
}

/** The inputs of an assignment other than members and topics. A change to them bumps the group epoch too. */
export interface AssignmentInputs {
  /** The topology's epoch if all of its topics exist with the right partition counts, otherwise −1. */
  readonly validatedTopologyEpoch: number;
  readonly assignmentConfigs: readonly { readonly key: string; readonly value: string }[];
}

export const firstEpoch: GroupEpoch = { epoch: 1, metadataHash: 0 };

export interface TargetEpoch {
  /** The group epoch for which the target assignment was computed. */
  readonly epoch: number;
  /** The wall-clock time of the assignment, or 0 if unknown. */
  readonly timestampMs: number;
}

export const firstTarget: TargetEpoch = { epoch: 1, timestampMs: 0 };

/** A null value is a tombstone. */
export type CommonRecord<Profile, Target, Progress> =
  | { readonly kind: 'group'; readonly value: GroupEpoch | null }
  | { readonly kind: 'target-epoch'; readonly value: TargetEpoch | null }
  | { readonly kind: 'member'; readonly memberId: string; readonly value: Profile | null }
  | { readonly kind: 'target'; readonly memberId: string; readonly value: Target | null }
  | { readonly kind: 'progress'; readonly memberId: string; readonly value: Progress | null };

export const commonRecordKinds: ReadonlySet<string> = new Set(['group', 'target-epoch', 'member', 'target', 'progress']);
