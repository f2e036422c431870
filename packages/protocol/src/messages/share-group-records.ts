/**
 * The `__consumer_offsets` records of share groups (KIP-932).
 *
 * A group has one record of type 11, and each member has one of type 10 (metadata), 13 (target assignment) and 14 (current
 * assignment). Type 12 holds the group epoch for which the target assignment was computed, and type 15 the partitions for which
 * the share coordinator holds state. Keys and values have the int16 prefix described in `coordinator-records.ts`.
 */
import type { Body } from '../schema.ts';
import { array, int32, int64, int8, message, nullable, string, tagged, uuid, withDefault } from '../schema.ts';

export const shareGroupMemberMetadataKey = message(
  { name: 'ShareGroupMemberMetadataKey', key: 10, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    memberId: string,
  },
);
export type ShareGroupMemberMetadataKey = Body<typeof shareGroupMemberMetadataKey>;

export const shareGroupMemberMetadataValue = message(
  { name: 'ShareGroupMemberMetadataValue', key: 10, versions: [0, 0], flexibleFrom: 0 },
  {
    rackId: nullable(string),
    clientId: string,
    clientHost: string,
    subscribedTopicNames: array(string),
  },
);
export type ShareGroupMemberMetadataValue = Body<typeof shareGroupMemberMetadataValue>;

export const shareGroupMetadataKey = message(
  { name: 'ShareGroupMetadataKey', key: 11, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
  },
);
export type ShareGroupMetadataKey = Body<typeof shareGroupMetadataKey>;

export const shareGroupMetadataValue = message(
  { name: 'ShareGroupMetadataValue', key: 11, versions: [0, 0], flexibleFrom: 0 },
  {
    epoch: int32,
    /** A hash of the subscribed topics' partitions and racks. A change triggers a new assignment. */
    metadataHash: int64,
  },
);
export type ShareGroupMetadataValue = Body<typeof shareGroupMetadataValue>;

export const shareGroupTargetAssignmentMetadataKey = message(
  { name: 'ShareGroupTargetAssignmentMetadataKey', key: 12, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
  },
);
export type ShareGroupTargetAssignmentMetadataKey = Body<typeof shareGroupTargetAssignmentMetadataKey>;

export const shareGroupTargetAssignmentMetadataValue = message(
  { name: 'ShareGroupTargetAssignmentMetadataValue', key: 12, versions: [0, 0], flexibleFrom: 0 },
  {
    assignmentEpoch: int32,
    /** When the assignment was computed (KIP-1263). */
    assignmentTimestamp: tagged(0, withDefault(int64, 0)),
  },
);
export type ShareGroupTargetAssignmentMetadataValue = Body<typeof shareGroupTargetAssignmentMetadataValue>;

export const shareGroupTargetAssignmentMemberKey = message(
  { name: 'ShareGroupTargetAssignmentMemberKey', key: 13, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    memberId: string,
  },
);
export type ShareGroupTargetAssignmentMemberKey = Body<typeof shareGroupTargetAssignmentMemberKey>;

export const shareGroupTargetAssignmentMemberValue = message(
  { name: 'ShareGroupTargetAssignmentMemberValue', key: 13, versions: [0, 0], flexibleFrom: 0 },
  {
    topicPartitions: array({
      topicId: uuid,
      partitions: array(int32),
    }),
  },
);
export type ShareGroupTargetAssignmentMemberValue = Body<typeof shareGroupTargetAssignmentMemberValue>;

export const shareGroupCurrentMemberAssignmentKey = message(
  { name: 'ShareGroupCurrentMemberAssignmentKey', key: 14, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    memberId: string,
  },
);
export type ShareGroupCurrentMemberAssignmentKey = Body<typeof shareGroupCurrentMemberAssignmentKey>;

export const shareGroupCurrentMemberAssignmentValue = message(
  { name: 'ShareGroupCurrentMemberAssignmentValue', key: 14, versions: [0, 0], flexibleFrom: 0 },
  {
    memberEpoch: int32,
    previousMemberEpoch: int32,
    state: int8,
    assignedPartitions: array({
      topicId: uuid,
      partitions: array(int32),
    }),
  },
);
export type ShareGroupCurrentMemberAssignmentValue = Body<typeof shareGroupCurrentMemberAssignmentValue>;

export const shareGroupStatePartitionMetadataKey = message(
  { name: 'ShareGroupStatePartitionMetadataKey', key: 15, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
  },
);
export type ShareGroupStatePartitionMetadataKey = Body<typeof shareGroupStatePartitionMetadataKey>;

export const shareGroupStatePartitionMetadataValue = message(
  { name: 'ShareGroupStatePartitionMetadataValue', key: 15, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Topics whose initialization has been requested but not yet confirmed by the share coordinator. */
    initializingTopics: array({
      topicId: uuid,
      topicName: string,
      partitions: array(int32),
    }),
    initializedTopics: array({
      topicId: uuid,
      topicName: string,
      partitions: array(int32),
    }),
    deletingTopics: array({
      topicId: uuid,
      topicName: string,
    }),
  },
);
export type ShareGroupStatePartitionMetadataValue = Body<typeof shareGroupStatePartitionMetadataValue>;
