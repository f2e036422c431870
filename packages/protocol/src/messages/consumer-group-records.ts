/**
 * The `__consumer_offsets` records of KIP-848 consumer groups.
 *
 * A group has one record of type 3, and each member has one of type 5 (metadata), 7 (target assignment) and 8 (current
 * assignment). Type 6 holds the group epoch for which the target assignment was computed, and type 16 the topics that a regex
 * matched. Type 4 appears only in logs from Kafka 4.0 and older. Keys and values have the int16 prefix described in
 * `coordinator-records.ts`.
 */
import type { Body } from '../schema.ts';
import { array, bytes, int32, int64, int8, message, nullable, string, struct, tagged, uuid, withDefault } from '../schema.ts';

const ownedPartitions = array({
  topicId: uuid,
  partitions: array(int32),
  /** The member epoch at which each entry of `partitions` was assigned. Commits with an older epoch are rejected. */
  assignmentEpochs: tagged(0, withDefault(nullable(array(int32)), null)),
});

export const consumerGroupMetadataKey = message(
  { name: 'ConsumerGroupMetadataKey', key: 3, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
  },
);
export type ConsumerGroupMetadataKey = Body<typeof consumerGroupMetadataKey>;

export const consumerGroupMetadataValue = message(
  { name: 'ConsumerGroupMetadataValue', key: 3, versions: [0, 0], flexibleFrom: 0 },
  {
    epoch: int32,
    /** A hash of the subscribed topics' partitions and racks. A change triggers a new assignment (KIP-1101). */
    metadataHash: tagged(0, withDefault(int64, 0)),
  },
);
export type ConsumerGroupMetadataValue = Body<typeof consumerGroupMetadataValue>;

export const consumerGroupPartitionMetadataKey = message(
  { name: 'ConsumerGroupPartitionMetadataKey', key: 4, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
  },
);
export type ConsumerGroupPartitionMetadataKey = Body<typeof consumerGroupPartitionMetadataKey>;

export const consumerGroupPartitionMetadataValue = message(
  { name: 'ConsumerGroupPartitionMetadataValue', key: 4, versions: [0, 0], flexibleFrom: 0 },
  {
    topics: array({
      topicId: uuid,
      topicName: string,
      numPartitions: int32,
      /** Unused since Kafka 4.0. */
      partitionMetadata: array({
        partition: int32,
        racks: array(string),
      }),
    }),
  },
);
export type ConsumerGroupPartitionMetadataValue = Body<typeof consumerGroupPartitionMetadataValue>;

export const consumerGroupMemberMetadataKey = message(
  { name: 'ConsumerGroupMemberMetadataKey', key: 5, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    memberId: string,
  },
);
export type ConsumerGroupMemberMetadataKey = Body<typeof consumerGroupMemberMetadataKey>;

export const consumerGroupMemberMetadataValue = message(
  { name: 'ConsumerGroupMemberMetadataValue', key: 5, versions: [0, 0], flexibleFrom: 0 },
  {
    instanceId: nullable(string),
    rackId: nullable(string),
    clientId: string,
    clientHost: string,
    subscribedTopicNames: array(string),
    subscribedTopicRegex: nullable(string),
    rebalanceTimeoutMs: withDefault(int32, -1),
    serverAssignor: nullable(string),
    /** Set only for members that use the classic protocol. */
    classicMemberMetadata: tagged(
      0,
      withDefault(
        nullable(
          struct({
            sessionTimeoutMs: int32,
            supportedProtocols: array({
              name: string,
              metadata: bytes,
            }),
          }),
        ),
        null,
      ),
    ),
  },
);
export type ConsumerGroupMemberMetadataValue = Body<typeof consumerGroupMemberMetadataValue>;

export const consumerGroupTargetAssignmentMetadataKey = message(
  { name: 'ConsumerGroupTargetAssignmentMetadataKey', key: 6, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
  },
);
export type ConsumerGroupTargetAssignmentMetadataKey = Body<typeof consumerGroupTargetAssignmentMetadataKey>;

export const consumerGroupTargetAssignmentMetadataValue = message(
  { name: 'ConsumerGroupTargetAssignmentMetadataValue', key: 6, versions: [0, 0], flexibleFrom: 0 },
  {
    assignmentEpoch: int32,
    /** When the assignment was computed (KIP-1263). */
    assignmentTimestamp: tagged(0, withDefault(int64, 0)),
  },
);
export type ConsumerGroupTargetAssignmentMetadataValue = Body<typeof consumerGroupTargetAssignmentMetadataValue>;

export const consumerGroupTargetAssignmentMemberKey = message(
  { name: 'ConsumerGroupTargetAssignmentMemberKey', key: 7, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    memberId: string,
  },
);
export type ConsumerGroupTargetAssignmentMemberKey = Body<typeof consumerGroupTargetAssignmentMemberKey>;

export const consumerGroupTargetAssignmentMemberValue = message(
  { name: 'ConsumerGroupTargetAssignmentMemberValue', key: 7, versions: [0, 0], flexibleFrom: 0 },
  {
    topicPartitions: array({
      topicId: uuid,
      partitions: array(int32),
    }),
  },
);
export type ConsumerGroupTargetAssignmentMemberValue = Body<typeof consumerGroupTargetAssignmentMemberValue>;

export const consumerGroupCurrentMemberAssignmentKey = message(
  { name: 'ConsumerGroupCurrentMemberAssignmentKey', key: 8, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    memberId: string,
  },
);
export type ConsumerGroupCurrentMemberAssignmentKey = Body<typeof consumerGroupCurrentMemberAssignmentKey>;

export const consumerGroupCurrentMemberAssignmentValue = message(
  { name: 'ConsumerGroupCurrentMemberAssignmentValue', key: 8, versions: [0, 0], flexibleFrom: 0 },
  {
    memberEpoch: int32,
    previousMemberEpoch: int32,
    /** 0 stable, 1 revoking partitions, 2 waiting for other members to release partitions, 127 unknown. */
    state: int8,
    assignedPartitions: ownedPartitions,
    partitionsPendingRevocation: ownedPartitions,
  },
);
export type ConsumerGroupCurrentMemberAssignmentValue = Body<typeof consumerGroupCurrentMemberAssignmentValue>;

export const consumerGroupRegularExpressionKey = message(
  { name: 'ConsumerGroupRegularExpressionKey', key: 16, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    regularExpression: string,
  },
);
export type ConsumerGroupRegularExpressionKey = Body<typeof consumerGroupRegularExpressionKey>;

export const consumerGroupRegularExpressionValue = message(
  { name: 'ConsumerGroupRegularExpressionValue', key: 16, versions: [0, 0], flexibleFrom: 0 },
  {
    /** The topics that the regular expression matched. */
    topics: array(string),
    /** The version of the metadata against which the regular expression was resolved. */
    version: int64,
    timestamp: int64,
  },
);
export type ConsumerGroupRegularExpressionValue = Body<typeof consumerGroupRegularExpressionValue>;
