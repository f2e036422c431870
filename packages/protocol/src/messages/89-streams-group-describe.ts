/**
 * StreamsGroupDescribe (api key 89): describes the state, topology, members and tasks of streams groups (KIP-1071). Versions 0-1,
 * flexible from 0.
 *
 * v1 adds the topology description (KIP-1331) and the assignor's name (KIP-1357).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, nullable, ownTag, since, string, struct } from '../schema.ts';
import { tagged, withDefault } from '../schema.ts';
import { endpoint, internalTopicInfos, keyValues, taskIds, taskOffsets, topologyDescription } from './streams-structs.ts';

export const TopologyDescriptionStatus = { NOT_REQUESTED: 0, NOT_STORED: 1, ERROR: 2, AVAILABLE: 3 } as const;

export const streamsGroupDescribeRequest = message(
  { name: 'StreamsGroupDescribeRequest', key: 89, versions: [0, 1], flexibleFrom: 0 },
  {
    groupIds: array(string),
    includeAuthorizedOperations: boolean,
    includeTopologyDescription: since(1, boolean, false),
    /** Jackdaw-specific: requests `notReadyReason`. */
    includeNotReadyReason: tagged(ownTag, withDefault(boolean, false)),
  },
);
export type StreamsGroupDescribeRequest = Body<typeof streamsGroupDescribeRequest>;

const assignment = struct({ activeTasks: taskIds, standbyTasks: taskIds, warmupTasks: taskIds });

const subtopologies = array({
  subtopologyId: string,
  sourceTopics: array(string),
  repartitionSinkTopics: array(string),
  stateChangelogTopics: internalTopicInfos,
  repartitionSourceTopics: internalTopicInfos,
});

export const streamsGroupDescribeResponse = message(
  { name: 'StreamsGroupDescribeResponse', key: 89, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    groups: array({
      errorCode: int16,
      errorMessage: withDefault(nullable(string), null),
      groupId: string,
      groupState: string,
      groupEpoch: int32,
      assignmentEpoch: int32,
      topology: withDefault(nullable(struct({ epoch: int32, subtopologies: withDefault(nullable(subtopologies), null) })), null),
      members: array({
        memberId: string,
        memberEpoch: int32,
        instanceId: withDefault(nullable(string), null),
        rackId: withDefault(nullable(string), null),
        clientId: string,
        clientHost: string,
        topologyEpoch: int32,
        processId: string,
        userEndpoint: withDefault(nullable(endpoint), null),
        clientTags: keyValues,
        taskOffsets,
        taskEndOffsets: taskOffsets,
        assignment,
        targetAssignment: assignment,
        isClassic: boolean,
      }),
      authorizedOperations: withDefault(int32, -2147483648),
      /** Null unless `topologyDescriptionStatus` is AVAILABLE. */
      topologyDescription: since(1, nullable(topologyDescription, 1), null),
      topologyDescriptionStatus: since(1, int8, 0),
      assignorName: since(1, nullable(string, 1), null),
      /** Jackdaw-specific: the problem with the topology's topics that is reported to the members of a NotReady group. */
      notReadyReason: tagged(ownTag, withDefault(nullable(string), null)),
    }),
  },
);
export type StreamsGroupDescribeResponse = Body<typeof streamsGroupDescribeResponse>;
export type StreamsGroupDescribeResponseDraft = Draft<typeof streamsGroupDescribeResponse>;

export const streamsGroupDescribeApi = api({ name: 'StreamsGroupDescribe', key: 89 }, [
  streamsGroupDescribeRequest,
  streamsGroupDescribeResponse,
]);
