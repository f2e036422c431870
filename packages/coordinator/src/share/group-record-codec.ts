/**
 * Serializes share group records for `__consumer_offsets` in Kafka 4.4's format (record types 10 to 15).
 */
import {
  shareGroupCurrentMemberAssignmentKey,
  shareGroupCurrentMemberAssignmentValue,
  shareGroupMemberMetadataKey,
  shareGroupMemberMetadataValue,
  shareGroupMetadataKey,
  shareGroupMetadataValue,
  shareGroupStatePartitionMetadataKey,
  shareGroupStatePartitionMetadataValue,
  type ShareGroupStatePartitionMetadataValue,
  shareGroupTargetAssignmentMemberKey,
  shareGroupTargetAssignmentMemberValue,
  shareGroupTargetAssignmentMetadataKey,
  shareGroupTargetAssignmentMetadataValue,
} from '@jackdaw/protocol';
import type { Partitions } from '../consumer/assignors/input.ts';
import {
  type DecodedGroupRecord,
  decodeCommonRecord,
  encodeCommonRecord,
  groupEpochConversions,
  recordFormat,
  targetEpochConversions,
  withKind,
} from '../modern/record-codec.ts';
import { listOfPartitions, partitionsOfList } from '../partition-lists.ts';
import { prefixOf } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { StatePartitionMetadata, KnownTopics, ShareGroupRecord, ShareProfile, ShareProgress } from './group-record.ts';

/** Share group members are always stable, because partitions are shared and never need to be revoked first. */
const stable = 0;

const formats = {
  group: recordFormat({ recordType: 11, key: shareGroupMetadataKey, value: shareGroupMetadataValue, ...groupEpochConversions }),
  member: recordFormat({
    recordType: 10,
    key: shareGroupMemberMetadataKey,
    value: shareGroupMemberMetadataValue,
    toBody: ({ topicNames, ...rest }: ShareProfile) => ({ ...rest, subscribedTopicNames: [...topicNames] }),
    fromBody: ({ subscribedTopicNames, ...rest }) => ({ ...rest, topicNames: new Set(subscribedTopicNames) }),
  }),
  targetEpoch: recordFormat({
    recordType: 12,
    key: shareGroupTargetAssignmentMetadataKey,
    value: shareGroupTargetAssignmentMetadataValue,
    ...targetEpochConversions,
  }),
  target: recordFormat({
    recordType: 13,
    key: shareGroupTargetAssignmentMemberKey,
    value: shareGroupTargetAssignmentMemberValue,
    toBody: (target: Partitions) => ({ topicPartitions: listOfPartitions(target) }),
    fromBody: ({ topicPartitions }) => partitionsOfList(topicPartitions),
  }),
  progress: recordFormat({
    recordType: 14,
    key: shareGroupCurrentMemberAssignmentKey,
    value: shareGroupCurrentMemberAssignmentValue,
    toBody: ({ assigned, ...rest }: ShareProgress) => ({
      ...rest,
      state: stable,
      assignedPartitions: listOfPartitions(assigned),
    }),
    fromBody: ({ memberEpoch, previousMemberEpoch, assignedPartitions }) => ({
      memberEpoch,
      previousMemberEpoch,
      assigned: partitionsOfList(assignedPartitions),
    }),
  }),
  statePartitions: recordFormat({
    recordType: 15,
    key: shareGroupStatePartitionMetadataKey,
    value: shareGroupStatePartitionMetadataValue,
    toBody: statePartitionsBody,
    fromBody: statePartitionsOf,
  }),
};

export function encodeShareGroupRecord(groupId: string, record: ShareGroupRecord): CoordinatorRecord {
  return record.kind === 'state-partitions'
    ? formats.statePartitions.encode({ groupId }, record.value)
    : encodeCommonRecord(formats, groupId, record);
}

/** Returns null for other record types, and throws ProtocolError if the record is malformed. */
export function decodeShareGroupRecord(stored: CoordinatorRecord): DecodedGroupRecord<ShareGroupRecord> | null {
  if (prefixOf(stored.key) === formats.statePartitions.recordType)
    return withKind('state-partitions', formats.statePartitions.decode(stored));
  return decodeCommonRecord(formats, stored);
}

function statePartitionsBody({
  initializing,
  initialized,
  deleting,
}: StatePartitionMetadata): ShareGroupStatePartitionMetadataValue {
  return {
    initializingTopics: listOf(initializing),
    initializedTopics: listOf(initialized),
    deletingTopics: Array.from(deleting, ([topicId, topicName]) => ({ topicId, topicName })),
  };
}

type ListedTopics = ShareGroupStatePartitionMetadataValue['initializedTopics'];

function listOf(topics: KnownTopics): ListedTopics {
  return Array.from(topics, ([topicId, { topicName, partitions }]) => ({ topicId, topicName, partitions: [...partitions] }));
}

function topicsOf(list: ListedTopics): KnownTopics {
  return new Map(list.map(({ topicId, topicName, partitions }) => [topicId, { topicName, partitions: new Set(partitions) }]));
}

function statePartitionsOf(value: ShareGroupStatePartitionMetadataValue): StatePartitionMetadata {
  return {
    initializing: topicsOf(value.initializingTopics),
    initialized: topicsOf(value.initializedTopics),
    deleting: new Map(value.deletingTopics.map(({ topicId, topicName }) => [topicId, topicName])),
  };
}
