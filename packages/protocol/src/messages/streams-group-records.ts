/**
 * The `__consumer_offsets` records of streams groups (KIP-1071).
 *
 * A group has one record of type 17 (its epoch), 23 (its topology) and 20 (the epoch of its target assignment). Each member has
 * one of type 19 (metadata), 21 (target assignment) and 22 (current assignment). Keys and values have the int16 prefix described
 * in `coordinator-records.ts`.
 */
import type { Body } from '../schema.ts';
import { array, int32, int64, int8, message, nullable, string, tagged, withDefault } from '../schema.ts';
import { endpoint, keyValues, taskIds, topologyFields } from './streams-structs.ts';

export const streamsGroupMetadataKey = message(
  { name: 'StreamsGroupMetadataKey', key: 17, versions: [0, 0], flexibleFrom: null },
  { groupId: string },
);

export const streamsGroupMetadataValue = message(
  { name: 'StreamsGroupMetadataValue', key: 17, versions: [0, 0], flexibleFrom: 0 },
  {
    epoch: int32,
    metadataHash: int64,
    /** The topology's epoch if all of its topics exist with the right partition counts, otherwise -1. */
    validatedTopologyEpoch: tagged(0, withDefault(int32, -1)),
    /** The assignor's settings at this epoch. */
    lastAssignmentConfigs: tagged(1, withDefault(nullable(keyValues), null)),
    /**
     * Kafka uses these two fields for its topology description plug-in. Jackdaw keeps topology descriptions in memory, and writes
     * -1.
     */
    storedDescriptionTopologyEpoch: tagged(2, withDefault(int32, -1)),
    failedDescriptionTopologyEpoch: tagged(3, withDefault(int32, -1)),
  },
);

export const streamsGroupMemberMetadataKey = message(
  { name: 'StreamsGroupMemberMetadataKey', key: 19, versions: [0, 0], flexibleFrom: null },
  { groupId: string, memberId: string },
);

export const streamsGroupMemberMetadataValue = message(
  { name: 'StreamsGroupMemberMetadataValue', key: 19, versions: [0, 0], flexibleFrom: 0 },
  {
    instanceId: nullable(string),
    rackId: nullable(string),
    clientId: string,
    clientHost: string,
    rebalanceTimeoutMs: withDefault(int32, -1),
    topologyEpoch: int32,
    processId: string,
    userEndpoint: withDefault(nullable(endpoint), null),
    clientTags: keyValues,
  },
);
export type StreamsGroupMemberMetadataValue = Body<typeof streamsGroupMemberMetadataValue>;

export const streamsGroupTargetAssignmentMetadataKey = message(
  { name: 'StreamsGroupTargetAssignmentMetadataKey', key: 20, versions: [0, 0], flexibleFrom: null },
  { groupId: string },
);

export const streamsGroupTargetAssignmentMetadataValue = message(
  { name: 'StreamsGroupTargetAssignmentMetadataValue', key: 20, versions: [0, 0], flexibleFrom: 0 },
  {
    assignmentEpoch: int32,
    assignmentTimestamp: tagged(0, withDefault(int64, 0)),
  },
);

export const streamsGroupTargetAssignmentMemberKey = message(
  { name: 'StreamsGroupTargetAssignmentMemberKey', key: 21, versions: [0, 0], flexibleFrom: null },
  { groupId: string, memberId: string },
);

export const streamsGroupTargetAssignmentMemberValue = message(
  { name: 'StreamsGroupTargetAssignmentMemberValue', key: 21, versions: [0, 0], flexibleFrom: 0 },
  { activeTasks: taskIds, standbyTasks: taskIds, warmupTasks: taskIds },
);

const ownedTasks = array({
  subtopologyId: string,
  partitions: array(int32),
  /** For active tasks, the member epoch in which each was assigned. */
  assignmentEpochs: tagged(0, withDefault(nullable(array(int32)), null)),
});

export const streamsGroupCurrentMemberAssignmentKey = message(
  { name: 'StreamsGroupCurrentMemberAssignmentKey', key: 22, versions: [0, 0], flexibleFrom: null },
  { groupId: string, memberId: string },
);

export const streamsGroupCurrentMemberAssignmentValue = message(
  { name: 'StreamsGroupCurrentMemberAssignmentValue', key: 22, versions: [0, 0], flexibleFrom: 0 },
  {
    memberEpoch: int32,
    previousMemberEpoch: int32,
    /** 1 stable, 2 unrevoked tasks, 3 unreleased tasks. Consumer groups number these from 0. */
    state: int8,
    activeTasks: ownedTasks,
    standbyTasks: ownedTasks,
    warmupTasks: ownedTasks,
    activeTasksPendingRevocation: ownedTasks,
    standbyTasksPendingRevocation: ownedTasks,
    warmupTasksPendingRevocation: ownedTasks,
  },
);
export type StreamsGroupCurrentMemberAssignmentValue = Body<typeof streamsGroupCurrentMemberAssignmentValue>;

export const streamsGroupTopologyKey = message(
  { name: 'StreamsGroupTopologyKey', key: 23, versions: [0, 0], flexibleFrom: null },
  { groupId: string },
);

export const streamsGroupTopologyValue = message(
  { name: 'StreamsGroupTopologyValue', key: 23, versions: [0, 0], flexibleFrom: 0 },
  topologyFields,
);
export type StreamsGroupTopologyValue = Body<typeof streamsGroupTopologyValue>;
