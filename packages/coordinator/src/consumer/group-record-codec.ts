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
import { listOfPartitions, partitionsOfList } from '../partition-lists.ts';
import { decodeValue, encodeValue, prefixOf, withPrefix } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { GroupRecord } from './group-record.ts';
import type { MemberProfile, MemberProgress, MemberState, OwnedPartitions } from './member.ts';

const recordTypes = { group: 3, oldTopics: 4, member: 5, targetEpoch: 6, target: 7, progress: 8, pattern: 16 } as const;
const prefixBytes = 2;

const stateNumbers: ReadonlyMap<MemberState, number> = new Map([
  ['stable', 0],
  ['unrevoked', 1],
  ['unreleased', 2],
  ['unknown', 127],
]);
const statesByNumber: ReadonlyMap<number, MemberState> = new Map(Array.from(stateNumbers, ([state, number]) => [number, state]));

export function recordOf(groupId: string, fact: GroupRecord): CoordinatorRecord {
  switch (fact.kind) {
    case 'group':
      return {
        key: withPrefix(recordTypes.group, encodeBody(consumerGroupMetadataKey, 0, { groupId })),
        value: fact.value && encodeValue(consumerGroupMetadataValue, fact.value),
      };
    case 'old-topics':
      // This legacy record is only ever written as a tombstone.
      return {
        key: withPrefix(recordTypes.oldTopics, encodeBody(consumerGroupPartitionMetadataKey, 0, { groupId })),
        value: null,
      };
    case 'target-epoch': {
      const key = withPrefix(recordTypes.targetEpoch, encodeBody(consumerGroupTargetAssignmentMetadataKey, 0, { groupId }));
      if (fact.value === null) return { key, value: null };
      const { epoch: assignmentEpoch, timestampMs: assignmentTimestamp } = fact.value;
      return { key, value: encodeValue(consumerGroupTargetAssignmentMetadataValue, { assignmentEpoch, assignmentTimestamp }) };
    }
    case 'pattern': {
      const body = encodeBody(consumerGroupRegularExpressionKey, 0, { groupId, regularExpression: fact.pattern });
      const key = withPrefix(recordTypes.pattern, body);
      if (fact.value === null) return { key, value: null };
      const { topics, version, timestampMs: timestamp } = fact.value;
      return { key, value: encodeValue(consumerGroupRegularExpressionValue, { topics: [...topics], version, timestamp }) };
    }
    default:
      return memberRecordOf(groupId, fact);
  }
}

function memberRecordOf(groupId: string, fact: Extract<GroupRecord, { readonly memberId: string }>): CoordinatorRecord {
  const id = { groupId, memberId: fact.memberId };
  switch (fact.kind) {
    case 'member':
      return {
        key: withPrefix(recordTypes.member, encodeBody(consumerGroupMemberMetadataKey, 0, id)),
        value: fact.value && encodeValue(consumerGroupMemberMetadataValue, memberBody(fact.value)),
      };
    case 'target':
      return {
        key: withPrefix(recordTypes.target, encodeBody(consumerGroupTargetAssignmentMemberKey, 0, id)),
        value:
          fact.value && encodeValue(consumerGroupTargetAssignmentMemberValue, { topicPartitions: listOfPartitions(fact.value) }),
      };
    case 'progress':
      return {
        key: withPrefix(recordTypes.progress, encodeBody(consumerGroupCurrentMemberAssignmentKey, 0, id)),
        value: fact.value && encodeValue(consumerGroupCurrentMemberAssignmentValue, progressBody(fact.value)),
      };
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
    state: stateNumbers.get(progress.state) ?? 0,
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

/** Decodes a consumer group record. Returns null for other record types, and throws ProtocolError if it is malformed. */
export function decodeGroupRecord(
  key: Uint8Array,
  value: Uint8Array | null,
): { readonly groupId: string; readonly fact: GroupRecord } | null {
  const body = key.subarray(prefixBytes);
  switch (prefixOf(key)) {
    case recordTypes.group: {
      const { groupId } = decodeBody(consumerGroupMetadataKey, 0, body);
      return { groupId, fact: { kind: 'group', value: value && decodeValue(consumerGroupMetadataValue, value) } };
    }
    case recordTypes.oldTopics: {
      const { groupId } = decodeBody(consumerGroupPartitionMetadataKey, 0, body);
      return { groupId, fact: { kind: 'old-topics', value: value === null ? null : true } };
    }
    case recordTypes.targetEpoch: {
      const { groupId } = decodeBody(consumerGroupTargetAssignmentMetadataKey, 0, body);
      const decoded = value && decodeValue(consumerGroupTargetAssignmentMetadataValue, value);
      const epochs = decoded && { epoch: decoded.assignmentEpoch, timestampMs: decoded.assignmentTimestamp };
      return { groupId, fact: { kind: 'target-epoch', value: epochs } };
    }
    case recordTypes.pattern: {
      const { groupId, regularExpression: pattern } = decodeBody(consumerGroupRegularExpressionKey, 0, body);
      const decoded = value && decodeValue(consumerGroupRegularExpressionValue, value);
      const matched = decoded && { topics: new Set(decoded.topics), version: decoded.version, timestampMs: decoded.timestamp };
      return { groupId, fact: { kind: 'pattern', pattern, value: matched } };
    }
    default:
      return decodeMemberRecord(key, value);
  }
}

function decodeMemberRecord(
  key: Uint8Array,
  value: Uint8Array | null,
): { readonly groupId: string; readonly fact: GroupRecord } | null {
  const body = key.subarray(prefixBytes);
  switch (prefixOf(key)) {
    case recordTypes.member: {
      const { groupId, memberId } = decodeBody(consumerGroupMemberMetadataKey, 0, body);
      const profile = value && profileOf(decodeValue(consumerGroupMemberMetadataValue, value));
      return { groupId, fact: { kind: 'member', memberId, value: profile } };
    }
    case recordTypes.target: {
      const { groupId, memberId } = decodeBody(consumerGroupTargetAssignmentMemberKey, 0, body);
      const list = value && decodeValue(consumerGroupTargetAssignmentMemberValue, value).topicPartitions;
      return { groupId, fact: { kind: 'target', memberId, value: list && partitionsOfList(list) } };
    }
    case recordTypes.progress: {
      const { groupId, memberId } = decodeBody(consumerGroupCurrentMemberAssignmentKey, 0, body);
      const progress = value && progressOf(decodeValue(consumerGroupCurrentMemberAssignmentValue, value));
      return { groupId, fact: { kind: 'progress', memberId, value: progress } };
    }
    default:
      return null;
  }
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
    state: statesByNumber.get(value.state) ?? 'unknown',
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
