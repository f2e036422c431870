/**
 * Formats records, events and errors as lines of script output.
 */
import { utf8Decode } from '@jackdaw/base';
import { errorName } from '@jackdaw/protocol';
import { assignmentOf, subscribedTopicsOf } from '../../src/consumer-protocol.ts';
import type { CoordinatorRecord, GroupEvent } from '../../src/index.ts';
import { decodeRecord } from '../../src/records.ts';
import { formatGroupRecord } from './format-group-record.ts';

export function formatRecord({ key, value }: CoordinatorRecord): string {
  const record = decodeRecord(key, value);
  switch (record.kind) {
    case 'unknown':
      return `type ${record.recordType}`;
    case 'consumer':
      return formatGroupRecord(record.groupId, record.record);
    case 'share':
    case 'streams':
      return `${record.kind} ${record.record.kind} ${record.groupId}${record.record.value === null ? ' tombstone' : ''}`;
    case 'offset': {
      const { groupId, topic, partition } = record.key;
      const name = `Offset ${groupId}/${topic}-${partition}`;
      if (record.value === null) return `${name} tombstone`;
      const { offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs } = record.value;
      const expiry = expireTimestampMs === -1 ? '' : ` expires=${expireTimestampMs}`;
      return `${name} ${offset} epoch=${leaderEpoch} metadata='${metadata}' at=${commitTimestampMs}${expiry} v${value?.[1]}`;
    }
    case 'group': {
      if (record.value === null) return `Group ${record.groupId} tombstone`;
      const { generation, protocolType, protocol, leader, members, currentStateTimestamp } = record.value;
      const list = members.map(({ memberId, groupInstanceId, assignment }) => {
        return `${memberId}${groupInstanceId === null ? '' : `(${groupInstanceId})`}=${assignmentText(assignment)}`;
      });
      const head = `Group ${record.groupId} generation=${generation} type='${protocolType}' protocol=${protocol}`;
      return `${head} leader=${leader} at=${currentStateTimestamp} [${list.join(' ')}] v${value?.[1]}`;
    }
  }
}

export function formatEvent({ kind, ...rest }: GroupEvent): string {
  const pairs = Object.entries(rest).map(([name, value]) => `${name}=${String(value).replaceAll(' ', '_')}`);
  return [kind, ...pairs].join(' ');
}

/** Formats an error code. NONE is omitted, so that only errors stand out. */
export function formatError(errorCode: number): string {
  return errorCode === 0 ? '' : ` ${errorName(errorCode)}`;
}

/** Formats an assignment, which is either plain text from a script or in the consumer protocol's format. */
export function assignmentText(bytes: Uint8Array): string {
  const assignment = bytes[0] === 0 ? assignmentOf(bytes) : null;
  if (assignment === null) return text(bytes);
  return assignment.assignedPartitions.map(({ topic, partitions }) => `${topic}:${partitions.join(',')}`).join(' ');
}

/** Formats a subscription as its topics, and any other bytes as text. */
export function text(bytes: Uint8Array): string {
  const topics = bytes.length >= 6 ? subscribedTopicsOf(bytes) : null;
  return topics === null ? utf8Decode(bytes) : `<${topics.join(',')}>`;
}
