/** Formats consumer group records as lines of script output. */
import type { ConsumerGroupRecord } from '../../src/consumer/group-record.ts';
import type { OwnedPartitions } from '../../src/consumer/member.ts';

export function formatGroupRecord(groupId: string, record: ConsumerGroupRecord): string {
  const name = `${record.kind} ${groupId}${'memberId' in record ? `/${record.memberId}` : ''}`;
  if (record.value === null) return `${name} tombstone`;
  switch (record.kind) {
    case 'group':
      return `${name} epoch=${record.value.epoch}`;
    case 'old-topics':
      return name;
    case 'target-epoch':
      return `${name} epoch=${record.value.epoch}`;
    case 'pattern':
      return `${name} /${record.pattern}/ <${[...record.value.topics].join(',')}>`;
    case 'member': {
      const { instanceId, topicNames, topicPattern, assignor, classic } = record.value;
      const instance = instanceId === null ? '' : ` instance=${instanceId}`;
      const pattern = topicPattern === null ? '' : ` /${topicPattern}/`;
      const chosen = assignor === null ? '' : ` assignor=${assignor}`;
      return `${name}${instance} <${[...topicNames].join(',')}>${pattern}${chosen}${classic === null ? '' : ' classic'}`;
    }
    case 'target':
      return `${name} [${partitions(record.value)}]`;
    case 'progress': {
      const { memberEpoch, previousMemberEpoch, state, assigned, revoking } = record.value;
      const left = revoking.size === 0 ? '' : ` revoking [${owned(revoking)}]`;
      return `${name} epoch=${memberEpoch} after ${previousMemberEpoch} ${state} [${owned(assigned)}]${left}`;
    }
  }
}

function partitions(all: ReadonlyMap<string, ReadonlySet<number>>): string {
  return Array.from(all, ([topicId, ofTopic]) => `${nameIn(topicId)}:${[...ofTopic].join(',')}`).join(' ');
}

function owned(all: OwnedPartitions): string {
  const text = (ofTopic: ReadonlyMap<number, number>): string => Array.from(ofTopic, (each) => each.join('@')).join(',');
  return Array.from(all, ([topicId, ofTopic]) => `${nameIn(topicId)}:${text(ofTopic)}`).join(' ');
}

/** Recovers a topic's name from its test id, which is the padded name. */
function nameIn(topicId: string): string {
  return topicId.replace(/-+A$/, '');
}
