/**
 * Serializes the records of `__consumer_offsets`, in the versions that Kafka 4.4 writes.
 *
 * A key is an int16 record type and a version 0 body. A value is an int16 version and a body of that version (Kafka's
 * GroupCoordinatorRecordSerde). `kafka-dump-log.sh --offsets-decoder` can read them.
 */
import { expectDefined } from '@jackdaw/base';
import {
  decodeBody,
  encodeBody,
  groupMetadataKey,
  groupMetadataValue,
  type GroupMetadataValue,
  legacyOffsetCommitKey,
  legacyOffsetCommitValue,
  offsetCommitKey,
  offsetCommitValue,
  ProtocolError,
  zeroUuid,
} from '@jackdaw/protocol';
import type { ClassicGroupView } from './classic/group-view.ts';
import { metadataFor } from './classic/member.ts';
import { decodeConsumerGroupRecord } from './consumer/group-record-codec.ts';
import type { ConsumerGroupRecord } from './consumer/group-record.ts';
import type { CommittedOffset, OffsetKey } from './offsets/offset-store.ts';
import { decodeValue, prefixOf, withPrefix } from './record-prefix.ts';
import { decodeShareGroupRecord } from './share/group-record-codec.ts';
import type { ShareGroupRecord } from './share/group-record.ts';
import { decodeStreamsGroupRecord } from './streams/group-record-codec.ts';
import type { StreamsGroupRecord } from './streams/group-record.ts';
import type { CoordinatorRecord } from './types.ts';

const recordTypes = { legacyOffsetCommit: 0, offsetCommit: 1, groupMetadata: 2 } as const;
const groupMetadataVersion = 3;
const offsetCommitVersion = 4;
/** Kafka's only value version with an explicit expiry time. Used for old requests that specify a retention. */
const expiringOffsetCommitVersion = 1;
const prefixBytes = 2;

export function offsetCommitRecord(key: OffsetKey, value: CommittedOffset | null): CoordinatorRecord {
  const encodedKey = withPrefix(
    recordTypes.offsetCommit,
    encodeBody(offsetCommitKey, 0, { group: key.groupId, topic: key.topic, partition: key.partition }),
  );
  if (value === null) return { key: encodedKey, value: null };
  const isOldFormat = value.expireTimestampMs !== -1 && value.initialPartitionCount === 0;
  const version = isOldFormat ? expiringOffsetCommitVersion : offsetCommitVersion;
  const body = encodeBody(offsetCommitValue, version, {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestamp: value.commitTimestampMs,
    expireTimestamp: value.expireTimestampMs,
    topicId: value.topicId,
    initialPartitionCount: value.initialPartitionCount,
    explicitExpireTimestamp: value.expireTimestampMs,
    fencedUntil: value.fence?.untilMs ?? 0,
    skippedFrom: value.fence?.skippedFrom ?? 0,
    skippedTo: value.fence?.skippedTo ?? 0,
    isFenceRead: value.fence?.isRead ?? false,
    resumeOffset: value.fence?.resumeOffset ?? -1,
    rewoundFrom: value.fence?.rewoundFrom ?? 0,
    namesNoMember: value.namesNoMember ?? false,
    skippedBelow: value.skippedBelow ?? 0,
  });
  return { key: encodedKey, value: withPrefix(version, body) };
}

/** Encodes the group's current state, with the given assignments by member id. */
export function groupMetadataRecord(
  group: ClassicGroupView,
  assignments: ReadonlyMap<string, Uint8Array>,
  leader: string | null = group.leaderId,
): CoordinatorRecord {
  const members = Array.from(group.members.values(), (member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeout: member.rebalanceTimeoutMs,
    sessionTimeout: member.sessionTimeoutMs,
    subscription: expectDefined(
      group.protocolName === null ? null : metadataFor(member, group.protocolName),
      `group ${group.groupId} has members but no common protocol to write`,
    ),
    assignment: expectDefined(assignments.get(member.memberId), `member ${member.memberId} written without an assignment`),
  }));
  return groupRecord(group.groupId, {
    protocolType: group.protocolType ?? '',
    generation: group.generationId,
    protocol: group.protocolName,
    leader,
    currentStateTimestamp: group.stateTimestampMs ?? -1,
    members,
  });
}

/** Encodes the record that persists a new group before its first generation. */
export function newGroupRecord(group: ClassicGroupView): CoordinatorRecord {
  return groupRecord(group.groupId, {
    protocolType: '',
    generation: 0,
    protocol: null,
    leader: null,
    currentStateTimestamp: group.stateTimestampMs ?? -1,
    members: [],
  });
}

export function groupTombstone(groupId: string): CoordinatorRecord {
  return { key: groupKey(groupId), value: null };
}

function groupRecord(groupId: string, value: GroupMetadataValue): CoordinatorRecord {
  const body = encodeBody(groupMetadataValue, groupMetadataVersion, value);
  return { key: groupKey(groupId), value: withPrefix(groupMetadataVersion, body) };
}

function groupKey(groupId: string): Uint8Array {
  return withPrefix(recordTypes.groupMetadata, encodeBody(groupMetadataKey, 0, { group: groupId }));
}

export type DecodedRecord =
  | { readonly kind: 'offset'; readonly key: OffsetKey; readonly value: CommittedOffset | null }
  | { readonly kind: 'group'; readonly groupId: string; readonly value: GroupMetadataValue | null }
  | { readonly kind: 'consumer'; readonly groupId: string; readonly record: ConsumerGroupRecord }
  | { readonly kind: 'share'; readonly groupId: string; readonly record: ShareGroupRecord }
  | { readonly kind: 'streams'; readonly groupId: string; readonly record: StreamsGroupRecord }
  | { readonly kind: 'unknown'; readonly recordType: number };

/** Decodes a record. Throws ProtocolError if it is malformed. Byte fields are views into `value`. */
export function decodeRecord(key: Uint8Array, value: Uint8Array | null): DecodedRecord {
  const recordType = prefixOf(key);
  switch (recordType) {
    case recordTypes.legacyOffsetCommit: {
      const { group, topic, partition } = decodeBody(legacyOffsetCommitKey, 0, key.subarray(prefixBytes));
      return { kind: 'offset', key: { groupId: group, topic, partition }, value: value === null ? null : legacyOffsetOf(value) };
    }
    case recordTypes.offsetCommit: {
      const { group, topic, partition } = decodeBody(offsetCommitKey, 0, key.subarray(prefixBytes));
      return { kind: 'offset', key: { groupId: group, topic, partition }, value: value === null ? null : offsetOf(value) };
    }
    case recordTypes.groupMetadata: {
      const { group } = decodeBody(groupMetadataKey, 0, key.subarray(prefixBytes));
      return { kind: 'group', groupId: group, value: value === null ? null : groupOf(value) };
    }
    default: {
      const consumerRecord = decodeConsumerGroupRecord({ key, value });
      if (consumerRecord !== null) return { kind: 'consumer', ...consumerRecord };
      const shareRecord = decodeShareGroupRecord({ key, value });
      if (shareRecord !== null) return { kind: 'share', ...shareRecord };
      const streamsRecord = decodeStreamsGroupRecord({ key, value });
      return streamsRecord === null ? { kind: 'unknown', recordType } : { kind: 'streams', ...streamsRecord };
    }
  }
}

function legacyOffsetOf(bytes: Uint8Array): CommittedOffset {
  const value = decodeValue(legacyOffsetCommitValue, bytes);
  return {
    offset: value.offset,
    leaderEpoch: -1,
    metadata: value.metadata,
    commitTimestampMs: value.commitTimestamp,
    expireTimestampMs: -1,
    topicId: zeroUuid,
    initialPartitionCount: 0,
  };
}

function offsetOf(bytes: Uint8Array): CommittedOffset {
  const value = decodeValue(offsetCommitValue, bytes);
  return {
    offset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestampMs: value.commitTimestamp,
    expireTimestampMs: value.expireTimestamp === -1 ? value.explicitExpireTimestamp : value.expireTimestamp,
    topicId: value.topicId,
    initialPartitionCount: value.initialPartitionCount,
    ...(value.fencedUntil !== 0 && {
      fence: {
        untilMs: value.fencedUntil,
        skippedFrom: value.skippedFrom,
        skippedTo: value.skippedTo,
        isRead: value.isFenceRead,
        resumeOffset: value.resumeOffset,
        rewoundFrom: value.rewoundFrom,
        resetAtMs: Infinity,
      },
    }),
    ...(value.namesNoMember && { namesNoMember: true }),
    ...(value.skippedBelow > 0 && { skippedBelow: value.skippedBelow }),
  };
}

/** Decodes group metadata, rejecting duplicate members, which would violate the group's invariants. */
function groupOf(bytes: Uint8Array): GroupMetadataValue {
  const value = decodeValue(groupMetadataValue, bytes);
  const memberIds = value.members.map(({ memberId }) => memberId);
  const instanceIds = value.members.map(({ groupInstanceId }) => groupInstanceId).filter((id) => id !== null);
  for (const ids of [memberIds, instanceIds]) {
    if (new Set(ids).size !== ids.length) throw new ProtocolError('a group record contains a duplicate member');
  }
  return value;
}
