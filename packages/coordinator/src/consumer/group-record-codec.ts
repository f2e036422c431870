/**
 * Serializes consumer group records for `__consumer_offsets` in Kafka 4.4's format (record types 3 to 8, and 16).
 */
import {
  consumerGroupCurrentMemberAssignmentKey,
  consumerGroupCurrentMemberAssignmentValue,
  type ConsumerGroupCurrentMemberAssignmentValue,
  consumerGroupMemberMetadataKey,
  consumerGroupMemberMetadataValue,
  type ConsumerGroupMemberMetadataValue,
  consumerGroupMetadataKey,
  consumerGroupMetadataValue,
  consumerGroupPartitionMetadataKey,
  consumerGroupRegularExpressionKey,
  consumerGroupRegularExpressionValue,
  consumerGroupTargetAssignmentMemberKey,
  consumerGroupTargetAssignmentMemberValue,
  consumerGroupTargetAssignmentMetadataKey,
  consumerGroupTargetAssignmentMetadataValue,
  decodeBody,
  encodeBody,
} from '@jackdaw/protocol';
import {
  type DecodedGroupRecord,
  decodeCommonRecord,
  encodeCommonRecord,
  groupEpochConversions,
  recordFormat,
  targetEpochConversions,
} from '../modern/record-codec.ts';
import { listOfPartitions, partitionsOfList } from '../partition-lists.ts';
import { prefixOf, withPrefix } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { Partitions } from './assignors/input.ts';
import type { ConsumerGroupRecord, MatchedTopics } from './group-record.ts';
import type { MemberProfile, MemberProgress, MemberState, OwnedPartitions } from './member.ts';

const formats = {
  group: recordFormat({
    recordType: 3,
    key: consumerGroupMetadataKey,
    value: consumerGroupMetadataValue,
    ...groupEpochConversions,
  }),
  member: recordFormat({
    recordType: 5,
    key: consumerGroupMemberMetadataKey,
    value: consumerGroupMemberMetadataValue,
    toBody: memberBody,
    fromBody: profileOf,
  }),
  targetEpoch: recordFormat({
    recordType: 6,
    key: consumerGroupTargetAssignmentMetadataKey,
    value: consumerGroupTargetAssignmentMetadataValue,
    ...targetEpochConversions,
  }),
  target: recordFormat({
    recordType: 7,
    key: consumerGroupTargetAssignmentMemberKey,
    value: consumerGroupTargetAssignmentMemberValue,
    toBody: (target: Partitions) => ({ topicPartitions: listOfPartitions(target) }),
    fromBody: ({ topicPartitions }) => partitionsOfList(topicPartitions),
  }),
  progress: recordFormat({
    recordType: 8,
    key: consumerGroupCurrentMemberAssignmentKey,
    value: consumerGroupCurrentMemberAssignmentValue,
    toBody: progressBody,
    fromBody: progressOf,
  }),
  pattern: recordFormat({
    recordType: 16,
    key: consumerGroupRegularExpressionKey,
    value: consumerGroupRegularExpressionValue,
    toBody: ({ topics, version, timestampMs }: MatchedTopics) => ({ topics: [...topics], version, timestamp: timestampMs }),
    fromBody: ({ topics, version, timestamp }): MatchedTopics => ({ topics: new Set(topics), version, timestampMs: timestamp }),
  }),
};
/** Kafka 4.0's subscription metadata. Its value is never decoded, and it is only written as a tombstone. */
const oldTopicsRecordType = 4;
const prefixBytes = 2;

const stateNumbers: Readonly<Record<MemberState, number>> = { stable: 0, unrevoked: 1, unreleased: 2, unknown: 127 };
const knownStates = ['stable', 'unrevoked', 'unreleased'] as const;

export function encodeConsumerGroupRecord(groupId: string, record: ConsumerGroupRecord): CoordinatorRecord {
  if (record.kind === 'pattern') return formats.pattern.encode({ groupId, regularExpression: record.pattern }, record.value);
  if (record.kind !== 'old-topics') return encodeCommonRecord(formats, groupId, record);
  return { key: withPrefix(oldTopicsRecordType, encodeBody(consumerGroupPartitionMetadataKey, 0, { groupId })), value: null };
}

/** Returns null for other record types, and throws ProtocolError if the record is malformed. */
export function decodeConsumerGroupRecord(stored: CoordinatorRecord): DecodedGroupRecord<ConsumerGroupRecord> | null {
  switch (prefixOf(stored.key)) {
    case oldTopicsRecordType: {
      const { groupId } = decodeBody(consumerGroupPartitionMetadataKey, 0, stored.key.subarray(prefixBytes));
      return { groupId, record: { kind: 'old-topics', value: stored.value === null ? null : true } };
    }
    case formats.pattern.recordType: {
      const { groupId, regularExpression: pattern, value } = formats.pattern.decode(stored);
      return { groupId, record: { kind: 'pattern', pattern, value } };
    }
    default:
      return decodeCommonRecord(formats, stored);
  }
}

function memberBody(profile: MemberProfile): ConsumerGroupMemberMetadataValue {
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, classic } = profile;
  return {
    instanceId,
    rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    subscribedTopicNames: [...profile.topicNames],
    subscribedTopicRegex: profile.topicPattern,
    serverAssignor: profile.assignor,
    classicMemberMetadata: classic && {
      sessionTimeoutMs: classic.sessionTimeoutMs,
      supportedProtocols: classic.protocols.map(({ name, metadata }) => ({ name, metadata })),
    },
  };
}

function progressBody(progress: MemberProgress): ConsumerGroupCurrentMemberAssignmentValue {
  return {
    memberEpoch: progress.memberEpoch,
    previousMemberEpoch: progress.previousMemberEpoch,
    state: stateNumbers[progress.state],
    assignedPartitions: ownedList(progress.assigned),
    partitionsPendingRevocation: ownedList(progress.revoking),
  };
}

type OwnedTopic = ConsumerGroupCurrentMemberAssignmentValue['assignedPartitions'][number];

function ownedList(owned: OwnedPartitions): OwnedTopic[] {
  return Array.from(owned, ([topicId, ofTopic]) => ({
    topicId,
    partitions: [...ofTopic.keys()],
    assignmentEpochs: [...ofTopic.values()],
  }));
}

function profileOf(value: ConsumerGroupMemberMetadataValue): MemberProfile {
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs, classicMemberMetadata: classic } = value;
  return {
    instanceId,
    rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    topicNames: new Set(value.subscribedTopicNames),
    topicPattern: value.subscribedTopicRegex,
    assignor: value.serverAssignor,
    classic: classic && { sessionTimeoutMs: classic.sessionTimeoutMs, protocols: classic.supportedProtocols },
  };
}

function progressOf(value: ConsumerGroupCurrentMemberAssignmentValue): MemberProgress {
  const { memberEpoch, previousMemberEpoch } = value;
  return {
    memberEpoch,
    previousMemberEpoch,
    state: knownStates.find((state) => stateNumbers[state] === value.state) ?? 'unknown',
    assigned: ownedOf(value.assignedPartitions, memberEpoch),
    revoking: ownedOf(value.partitionsPendingRevocation, memberEpoch),
  };
}

/** Records from before Kafka 4.3 have no per-partition epochs, so those default to the member epoch. */
function ownedOf(list: readonly OwnedTopic[], memberEpoch: number): OwnedPartitions {
  return new Map(
    list.map(({ topicId, partitions, assignmentEpochs }) => [
      topicId,
      new Map(partitions.map((partition, index) => [partition, assignmentEpochs?.[index] ?? memberEpoch])),
    ]),
  );
}
