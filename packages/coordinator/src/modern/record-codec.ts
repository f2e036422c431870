/**
 * Serializes the records that every modern group has. Each group type supplies its own record types and Kafka schemas for them.
 */
import { decodeBody, encodeBody, type MessageSchema } from '@jackdaw/protocol';
import { decodeValue, encodeValue, prefixOf, withPrefix } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { CommonRecord, GroupEpoch, TargetEpoch } from './group-record.ts';

const prefixBytes = 2;

interface GroupKey {
  readonly groupId: string;
}

interface MemberKey extends GroupKey {
  readonly memberId: string;
}

/** How one kind of record is stored. */
export interface RecordFormat<Key, Value> {
  readonly recordType: number;
  encode(key: Key, value: Value | null): CoordinatorRecord;
  /** Throws ProtocolError if the record is malformed. */
  decode(record: CoordinatorRecord): Key & { readonly value: Value | null };
}

export interface CommonFormats<Profile, Target, Progress> {
  readonly group: RecordFormat<GroupKey, GroupEpoch>;
  readonly targetEpoch: RecordFormat<GroupKey, TargetEpoch>;
  readonly member: RecordFormat<MemberKey, Profile>;
  readonly target: RecordFormat<MemberKey, Target>;
  readonly progress: RecordFormat<MemberKey, Progress>;
}

export interface DecodedGroupRecord<R> {
  readonly groupId: string;
  readonly record: R;
}

/** Builds a format from Kafka's schemas, and the conversions between the value's schema and its form in memory. */
export function recordFormat<Key extends KeyDraft, KeyDraft, Value, Body, Draft>(spec: {
  readonly recordType: number;
  readonly key: MessageSchema<Key, KeyDraft>;
  readonly value: MessageSchema<Body, Draft>;
  readonly toBody: (value: Value) => NoInfer<Draft>;
  readonly fromBody: (body: NoInfer<Body>) => Value;
}): RecordFormat<Key, Value> {
  return {
    recordType: spec.recordType,
    encode: (key, value) => ({
      key: withPrefix(spec.recordType, encodeBody(spec.key, 0, key)),
      value: value === null ? null : encodeValue(spec.value, spec.toBody(value)),
    }),
    decode: ({ key, value }) => ({
      ...decodeBody(spec.key, 0, key.subarray(prefixBytes)),
      value: value && spec.fromBody(decodeValue(spec.value, value)),
    }),
  };
}

interface TargetEpochBody {
  readonly assignmentEpoch: number;
  readonly assignmentTimestamp: number;
}

/** Conversions for the values that have the same fields in every group type. */
export const groupEpochConversions = { toBody: (value: GroupEpoch) => value, fromBody: (body: GroupEpoch) => body };
export const targetEpochConversions = {
  toBody: ({ epoch, timestampMs }: TargetEpoch): TargetEpochBody => ({
    assignmentEpoch: epoch,
    assignmentTimestamp: timestampMs,
  }),
  fromBody: (body: TargetEpochBody): TargetEpoch => ({ epoch: body.assignmentEpoch, timestampMs: body.assignmentTimestamp }),
};

export function encodeCommonRecord<Profile, Target, Progress>(
  formats: CommonFormats<Profile, Target, Progress>,
  groupId: string,
  record: CommonRecord<Profile, Target, Progress>,
): CoordinatorRecord {
  switch (record.kind) {
    case 'group':
      return formats.group.encode({ groupId }, record.value);
    case 'target-epoch':
      return formats.targetEpoch.encode({ groupId }, record.value);
    case 'member':
      return formats.member.encode({ groupId, memberId: record.memberId }, record.value);
    case 'target':
      return formats.target.encode({ groupId, memberId: record.memberId }, record.value);
    case 'progress':
      return formats.progress.encode({ groupId, memberId: record.memberId }, record.value);
  }
}

/** Returns null if the record has none of these formats. */
export function decodeCommonRecord<Profile, Target, Progress>(
  formats: CommonFormats<Profile, Target, Progress>,
  stored: CoordinatorRecord,
): DecodedGroupRecord<CommonRecord<Profile, Target, Progress>> | null {
  switch (prefixOf(stored.key)) {
    case formats.group.recordType:
      return withKind('group', formats.group.decode(stored));
    case formats.targetEpoch.recordType:
      return withKind('target-epoch', formats.targetEpoch.decode(stored));
    case formats.member.recordType:
      return withKind('member', formats.member.decode(stored));
    case formats.target.recordType:
      return withKind('target', formats.target.decode(stored));
    case formats.progress.recordType:
      return withKind('progress', formats.progress.decode(stored));
    default:
      return null;
  }
}

export function withKind<const Kind, Fields extends GroupKey>(
  kind: Kind,
  { groupId, ...fields }: Fields,
): DecodedGroupRecord<{ readonly kind: Kind } & Omit<Fields, 'groupId'>> {
  return { groupId, record: { kind, ...fields } };
}
