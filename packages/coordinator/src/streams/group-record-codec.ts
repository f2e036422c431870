/**
 * Serializes streams group records for `__consumer_offsets` in Kafka 4.4's format (record types 17 and 19 to 23).
 */
import {
  streamsGroupCurrentMemberAssignmentKey,
  streamsGroupCurrentMemberAssignmentValue,
  type StreamsGroupCurrentMemberAssignmentValue,
  streamsGroupMemberMetadataKey,
  streamsGroupMemberMetadataValue,
  streamsGroupMetadataKey,
  streamsGroupMetadataValue,
  streamsGroupTargetAssignmentMemberKey,
  streamsGroupTargetAssignmentMemberValue,
  streamsGroupTargetAssignmentMetadataKey,
  streamsGroupTargetAssignmentMetadataValue,
  streamsGroupTopologyKey,
  streamsGroupTopologyValue,
} from '@jackdaw/protocol';
import type { MemberState, OwnedPartitions } from '../consumer/member.ts';
import type { GroupEpoch } from '../modern/group-record.ts';
import {
  type DecodedGroupRecord,
  decodeCommonRecord,
  encodeCommonRecord,
  recordFormat,
  targetEpochConversions,
  withKind,
} from '../modern/record-codec.ts';
import { prefixOf } from '../record-prefix.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { StreamsGroupRecord } from './group-record.ts';
import type { StreamsProfile, StreamsProgress, TaskRoles } from './member.ts';
import { listOfTasks, tasksOfLists } from './tasks.ts';
import { topologyOf, type Topology } from './topology.ts';

// The format of each record type. Jackdaw never assigns warm-up tasks, so any that another implementation has written are read as
// standby tasks.
const formats = {
  group: recordFormat({
    recordType: 17,
    key: streamsGroupMetadataKey,
    value: streamsGroupMetadataValue,
    toBody: ({ epoch, metadataHash, inputs }: GroupEpoch) => ({
      epoch,
      metadataHash,
      validatedTopologyEpoch: inputs?.validatedTopologyEpoch,
      lastAssignmentConfigs: inputs?.assignmentConfigs,
    }),
    fromBody: ({ epoch, metadataHash, validatedTopologyEpoch, lastAssignmentConfigs }): GroupEpoch => ({
      epoch,
      metadataHash,
      inputs: { validatedTopologyEpoch, assignmentConfigs: lastAssignmentConfigs ?? [] },
    }),
  }),
  member: recordFormat({
    recordType: 19,
    key: streamsGroupMemberMetadataKey,
    value: streamsGroupMemberMetadataValue,
    toBody: (profile: StreamsProfile) => profile,
    fromBody: (body): StreamsProfile => body,
  }),
  targetEpoch: recordFormat({
    recordType: 20,
    key: streamsGroupTargetAssignmentMetadataKey,
    value: streamsGroupTargetAssignmentMetadataValue,
    ...targetEpochConversions,
  }),
  target: recordFormat({
    recordType: 21,
    key: streamsGroupTargetAssignmentMemberKey,
    value: streamsGroupTargetAssignmentMemberValue,
    toBody: ({ active, standby }: TaskRoles) => ({
      activeTasks: listOfTasks(active),
      standbyTasks: listOfTasks(standby),
      warmupTasks: [],
    }),
    fromBody: (body): TaskRoles => ({
      active: tasksOfLists(body.activeTasks),
      standby: tasksOfLists(body.standbyTasks, body.warmupTasks),
    }),
  }),
  progress: recordFormat({
    recordType: 22,
    key: streamsGroupCurrentMemberAssignmentKey,
    value: streamsGroupCurrentMemberAssignmentValue,
    toBody: ({ memberEpoch, previousMemberEpoch, state, assigned, revoking }: StreamsProgress) => ({
      memberEpoch,
      previousMemberEpoch,
      state: stateNumbers[state],
      activeTasks: listWithEpochs(assigned.active),
      standbyTasks: listOfTasks(assigned.standby),
      warmupTasks: [],
      activeTasksPendingRevocation: listWithEpochs(revoking.active),
      standbyTasksPendingRevocation: listOfTasks(revoking.standby),
      warmupTasksPendingRevocation: [],
    }),
    fromBody: progressOf,
  }),
  topology: recordFormat({
    recordType: 23,
    key: streamsGroupTopologyKey,
    value: streamsGroupTopologyValue,
    toBody: ({ spec }: Topology) => spec,
    fromBody: topologyOf,
  }),
};

const stateNumbers: Readonly<Record<MemberState, number>> = { stable: 1, unrevoked: 2, unreleased: 3, unknown: 127 };
const knownStates = ['stable', 'unrevoked', 'unreleased'] as const;

export function encodeStreamsGroupRecord(groupId: string, record: StreamsGroupRecord): CoordinatorRecord {
  if (record.kind === 'topology') return formats.topology.encode({ groupId }, record.value);
  return encodeCommonRecord(formats, groupId, record);
}

/** Returns null for other record types, and throws ProtocolError if the record is malformed. */
export function decodeStreamsGroupRecord(stored: CoordinatorRecord): DecodedGroupRecord<StreamsGroupRecord> | null {
  if (prefixOf(stored.key) === formats.topology.recordType) return withKind('topology', formats.topology.decode(stored));
  return decodeCommonRecord(formats, stored);
}

type TasksWithEpochs = StreamsGroupCurrentMemberAssignmentValue['activeTasks'];

function listWithEpochs(tasks: OwnedPartitions): TasksWithEpochs {
  return Array.from(tasks, ([subtopologyId, epochs]) => ({
    subtopologyId,
    partitions: [...epochs.keys()],
    assignmentEpochs: [...epochs.values()],
  }));
}

function progressOf(value: StreamsGroupCurrentMemberAssignmentValue): StreamsProgress {
  const { memberEpoch, previousMemberEpoch } = value;
  const withEpochs = (list: TasksWithEpochs): OwnedPartitions =>
    new Map(
      list.map(({ subtopologyId, partitions, assignmentEpochs }) => [
        subtopologyId,
        new Map(partitions.map((partition, index) => [partition, assignmentEpochs?.[index] ?? memberEpoch])),
      ]),
    );
  return {
    memberEpoch,
    previousMemberEpoch,
    state: knownStates.find((state) => stateNumbers[state] === value.state) ?? 'unknown',
    assigned: { active: withEpochs(value.activeTasks), standby: tasksOfLists(value.standbyTasks, value.warmupTasks) },
    revoking: {
      active: withEpochs(value.activeTasksPendingRevocation),
      standby: tasksOfLists(value.standbyTasksPendingRevocation, value.warmupTasksPendingRevocation),
    },
  };
}
