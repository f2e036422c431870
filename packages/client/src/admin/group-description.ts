/**
 * The description of a group of any type, as the admin functions return it.
 */
import type { TopicPartition } from '../records.ts';

export interface GroupMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly partitions: readonly TopicPartition[];
  /** Details that are available when the coordinator assigns partitions. Null for members of classic groups. */
  readonly assigned: AssignedMember | null;
  /** Present only in a streams group, where `partitions` are those of the member's active tasks. */
  readonly streams?: StreamsMember;
}

/** A member of a KIP-848 consumer group, a share group or a streams group. */
export interface AssignedMember {
  readonly memberEpoch: number;
  readonly rackId: string | null;
  readonly subscribedTopics: readonly string[];
  readonly subscribedRegex: string | null;
  /** The target assignment, which the member reaches once other members have revoked those partitions. */
  readonly targetPartitions: readonly TopicPartition[];
  /** Present if a member of a consumer group still uses the classic protocol. */
  readonly isClassic?: true;
}

export interface GroupDescription {
  readonly groupId: string;
  /** In a `classic` group the group leader assigns partitions. In the other types the coordinator does. */
  readonly type: 'classic' | 'consumer' | 'streams';
  /** "Stable", "Empty", "PreparingRebalance", "CompletingRebalance", "NotReady", "Assigning", "Reconciling", "Dead". */
  readonly state: string;
  /** Increases when members, subscriptions or topics change. Null for classic groups. */
  readonly groupEpoch: number | null;
  /** The group epoch for which the target assignment was computed. It lags behind while a new assignment is pending. */
  readonly assignmentEpoch: number | null;
  readonly protocolType: string;
  /** The assignor's name, or empty if none has been selected. */
  readonly protocol: string;
  readonly coordinatorId: number;
  readonly members: readonly GroupMember[];
  /** Present only for a streams group. */
  readonly streams?: StreamsDetails;
}

export interface StreamsDetails {
  /** Why the group is NotReady. Null in other states, and if the broker is not Jackdaw. */
  readonly notReadyReason: string | null;
  readonly subtopologies: readonly StreamsSubtopology[];
  /** All tasks whose input topics exist, whether they are assigned or not. */
  readonly tasks: readonly StreamsTask[];
}

export interface StreamsSubtopology {
  readonly id: string;
  readonly sourceTopics: readonly string[];
  readonly repartitionSourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly changelogTopics: readonly string[];
}

export interface StreamsTask {
  /** The subtopology id and the partition number, such as 1_0. */
  readonly id: string;
  readonly subtopologyId: string;
  readonly partitions: readonly TopicPartition[];
  readonly activeMemberId: string | null;
  readonly standbyMemberIds: readonly string[];
}

export interface StreamsMember {
  /** The same for all threads of an application instance. */
  readonly processId: string;
  /** The instance's `application.server`, if it has one. */
  readonly endpoint: string | null;
  readonly activeTasks: readonly string[];
  readonly standbyTasks: readonly string[];
}
