/**
 * Serializes share group records for `__consumer_offsets` in Kafka 4.4's format (record types 10 to 15).
 */
import {
  decodeBody,
  encodeBody,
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
import { listOfPartitions, partitionsOfList } from '../partition-lists.ts';
import { decodeValue, encodeValue, prefixOf, withPrefix } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { StatePartitionMetadata, KnownTopics, ShareGroupRecord } from './group-record.ts';

const recordTypes = { member: 10, group: 11, targetEpoch: 12, target: 13, progress: 14, kept: 15 } as const;
const prefixBytes = 2;
/** Share group members are always stable, because partitions are shared and never need to be revoked first. */
const stable = 0;

export function encodeShareGroupRecord(groupId: string, fact: ShareGroupRecord): CoordinatorRecord {
  switch (fact.kind) {
    case 'group':
      return {
        key: withPrefix(recordTypes.group, encodeBody(shareGroupMetadataKey, 0, { groupId })),
        value: fact.value && encodeValue(shareGroupMetadataValue, fact.value),
      };
    case 'target-epoch': {
      const key = withPrefix(recordTypes.targetEpoch, encodeBody(shareGroupTargetAssignmentMetadataKey, 0, { groupId }));
      if (fact.value === null) return { key, value: null };
      const { epoch: assignmentEpoch, timestampMs: assignmentTimestamp } = fact.value;
      return { key, value: encodeValue(shareGroupTargetAssignmentMetadataValue, { assignmentEpoch, assignmentTimestamp }) };
    }
    case 'kept':
      return {
        key: withPrefix(recordTypes.kept, encodeBody(shareGroupStatePartitionMetadataKey, 0, { groupId })),
        value: fact.value && encodeValue(shareGroupStatePartitionMetadataValue, keptBody(fact.value)),
      };
    default:
      return memberRecordOf(groupId, fact);
  }
}

function memberRecordOf(groupId: string, fact: Extract<ShareGroupRecord, { readonly memberId: string }>): CoordinatorRecord {
  const id = { groupId, memberId: fact.memberId };
  switch (fact.kind) {
    case 'member': {
      const key = withPrefix(recordTypes.member, encodeBody(shareGroupMemberMetadataKey, 0, id));
      if (fact.value === null) return { key, value: null };
      const { topicNames, ...rest } = fact.value;
      return { key, value: encodeValue(shareGroupMemberMetadataValue, { ...rest, subscribedTopicNames: [...topicNames] }) };
    }
    case 'target': {
      const key = withPrefix(recordTypes.target, encodeBody(shareGroupTargetAssignmentMemberKey, 0, id));
      if (fact.value === null) return { key, value: null };
      return {
        key,
        value: encodeValue(shareGroupTargetAssignmentMemberValue, { topicPartitions: listOfPartitions(fact.value) }),
      };
    }
    case 'progress': {
      const key = withPrefix(recordTypes.progress, encodeBody(shareGroupCurrentMemberAssignmentKey, 0, id));
      if (fact.value === null) return { key, value: null };
      const { assigned, ...rest } = fact.value;
      const body = { ...rest, state: stable, assignedPartitions: listOfPartitions(assigned) };
      return { key, value: encodeValue(shareGroupCurrentMemberAssignmentValue, body) };
    }
  }
}

function keptBody({ initializing, initialized, deleting }: StatePartitionMetadata): ShareGroupStatePartitionMetadataValue {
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

/** Decodes a share group record. Returns null for other record types, and throws ProtocolError if it is malformed. */
export function decodeShareGroupRecord(
  key: Uint8Array,
  value: Uint8Array | null,
): { readonly groupId: string; readonly fact: ShareGroupRecord } | null {
  const body = key.subarray(prefixBytes);
  switch (prefixOf(key)) {
    case recordTypes.group: {
      const { groupId } = decodeBody(shareGroupMetadataKey, 0, body);
      return { groupId, fact: { kind: 'group', value: value && decodeValue(shareGroupMetadataValue, value) } };
    }
    case recordTypes.targetEpoch: {
      const { groupId } = decodeBody(shareGroupTargetAssignmentMetadataKey, 0, body);
      const decoded = value && decodeValue(shareGroupTargetAssignmentMetadataValue, value);
      const epoch = decoded && { epoch: decoded.assignmentEpoch, timestampMs: decoded.assignmentTimestamp };
      return { groupId, fact: { kind: 'target-epoch', value: epoch } };
    }
    case recordTypes.kept: {
      const { groupId } = decodeBody(shareGroupStatePartitionMetadataKey, 0, body);
      const decoded = value && decodeValue(shareGroupStatePartitionMetadataValue, value);
      return { groupId, fact: { kind: 'kept', value: decoded && keptOf(decoded) } };
    }
    default:
      return decodeMemberRecord(key, value);
  }
}

function keptOf(value: ShareGroupStatePartitionMetadataValue): StatePartitionMetadata {
  return {
    initializing: topicsOf(value.initializingTopics),
    initialized: topicsOf(value.initializedTopics),
    deleting: new Map(value.deletingTopics.map(({ topicId, topicName }) => [topicId, topicName])),
  };
}

function decodeMemberRecord(
  key: Uint8Array,
  value: Uint8Array | null,
): { readonly groupId: string; readonly fact: ShareGroupRecord } | null {
  const body = key.subarray(prefixBytes);
  switch (prefixOf(key)) {
    case recordTypes.member: {
      const { groupId, memberId } = decodeBody(shareGroupMemberMetadataKey, 0, body);
      if (value === null) return { groupId, fact: { kind: 'member', memberId, value } };
      const { subscribedTopicNames, ...rest } = decodeValue(shareGroupMemberMetadataValue, value);
      return { groupId, fact: { kind: 'member', memberId, value: { ...rest, topicNames: new Set(subscribedTopicNames) } } };
    }
    case recordTypes.target: {
      const { groupId, memberId } = decodeBody(shareGroupTargetAssignmentMemberKey, 0, body);
      const list = value && decodeValue(shareGroupTargetAssignmentMemberValue, value).topicPartitions;
      return { groupId, fact: { kind: 'target', memberId, value: list && partitionsOfList(list) } };
    }
    case recordTypes.progress: {
      const { groupId, memberId } = decodeBody(shareGroupCurrentMemberAssignmentKey, 0, body);
      if (value === null) return { groupId, fact: { kind: 'progress', memberId, value } };
      const { memberEpoch, previousMemberEpoch, assignedPartitions } = decodeValue(shareGroupCurrentMemberAssignmentValue, value);
      const progress = { memberEpoch, previousMemberEpoch, assigned: partitionsOfList(assignedPartitions) };
      return { groupId, fact: { kind: 'progress', memberId, value: progress } };
    }
    default:
      return null;
  }
}
