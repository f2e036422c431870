/**
 * StreamsGroupTopologyDescriptionUpdate (api key 93): a member of a streams group sends the application's processing graph, after
 * a heartbeat response has requested it (KIP-1331). Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { int16, int32, message, nullable, string, withDefault } from '../schema.ts';
import { topologyDescription } from './streams-structs.ts';

export const TopologyNodeType = { SOURCE: 1, PROCESSOR: 2, SINK: 3 } as const;

export const streamsGroupTopologyDescriptionUpdateRequest = message(
  { name: 'StreamsGroupTopologyDescriptionUpdateRequest', key: 93, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    memberId: string,
    topologyEpoch: int32,
    topologyDescription,
  },
);
export type StreamsGroupTopologyDescriptionUpdateRequest = Body<typeof streamsGroupTopologyDescriptionUpdateRequest>;
export type StreamsGroupTopologyDescriptionUpdateRequestDraft = Draft<typeof streamsGroupTopologyDescriptionUpdateRequest>;

export const streamsGroupTopologyDescriptionUpdateResponse = message(
  { name: 'StreamsGroupTopologyDescriptionUpdateResponse', key: 93, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
  },
);
export type StreamsGroupTopologyDescriptionUpdateResponse = Body<typeof streamsGroupTopologyDescriptionUpdateResponse>;

export const streamsGroupTopologyDescriptionUpdateApi = api({ name: 'StreamsGroupTopologyDescriptionUpdate', key: 93 }, [
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
]);
