/**
 * StreamsGroupTopologyDescriptionUpdate: keeps the application's processing graph, for tools and the console (KIP-1331).
 *
 * Kafka passes descriptions to a plug-in. Here they are kept in memory, and a new coordinator asks a member for them again.
 */
import { limitTable } from '@jackdaw/base';
import type { ValidationError } from '@jackdaw/base';
import { encodeBody, ErrorCode, streamsGroupTopologyDescriptionUpdateRequest, TopologyNodeType } from '@jackdaw/protocol';
import { type GroupError, groupError, groupNotFound, wrongGroupType } from '../group-error.ts';
import type { StreamsGroupTopologyDescriptionUpdateRequest } from '../messages.ts';
import { unknownMember } from '../modern/heartbeat.ts';
import type { ShardState } from '../shard-state.ts';
import type { RequestContext } from '../types.ts';
import { sizeOfDecoded } from './decoded-size.ts';
import { isStreamsGroup, type StreamsGroup, type TopologyDescription } from './group.ts';

/** The time that a member has to send the description, before another is asked. */
const requestBackoffMs = 30_000;
/**
 * How long the coordinator stops asking for the description after rejecting one as too large. Restarting the application ends the
 * backoff.
 */
const rejectionBackoffMs = 3_600_000;

/**
 * Decides whether this heartbeat's response asks for the description. A joining member is asked even if the group has one,
 * because a new version of the application may have other processors between the same topics.
 */
export function claimDescriptionRequest(state: ShardState, group: StreamsGroup, { isJoining }: { isJoining: boolean }): boolean {
  const { extension } = group;
  const { nowMs } = state.deadlines;
  if (nowMs < extension.nextDescriptionRequestMs || (extension.description !== null && !isJoining)) return false;
  extension.nextDescriptionRequestMs = nowMs + requestBackoffMs;
  return true;
}

/** Stores the description and returns null, or returns the error. */
export function updateTopologyDescription(
  state: ShardState,
  request: StreamsGroupTopologyDescriptionUpdateRequest,
  { tryGrow }: RequestContext,
): GroupError | null {
  const { groupId, memberId, topologyEpoch, topologyDescription } = request;
  if (memberId === '') return groupError(ErrorCode.INVALID_REQUEST, 'The member id is empty.');
  if (groupId === '') return groupError(ErrorCode.INVALID_REQUEST, 'The group id is empty.');
  const group = state.groups.get(groupId);
  if (group === undefined) return groupNotFound(groupId);
  if (!isStreamsGroup(group)) return wrongGroupType(groupId, 'streams');
  if (!group.members.has(memberId)) return unknownMember(request);
  const { extension } = group;
  const epoch = extension.topology?.spec.epoch;
  const invalid =
    topologyEpoch === epoch ? validateNodes(topologyDescription) : `The group has topology epoch ${epoch}, not ${topologyEpoch}.`;
  if (invalid !== null) return groupError(ErrorCode.INVALID_REQUEST, invalid);

  const sizeBytes = sizeOfDecoded(topologyDescription);
  const failure = validateSize(request) ?? tryGrow?.(sizeBytes - (extension.description?.sizeBytes ?? 0)) ?? null;
  // If the new description is rejected, drop the previous one too, because it may no longer match the application.
  extension.description = failure === null ? { value: topologyDescription, sizeBytes } : null;
  if (failure === null) return null;
  extension.nextDescriptionRequestMs = state.deadlines.nowMs + rejectionBackoffMs;
  return groupError(ErrorCode.STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED, failure);
}

function validateNodes({ subtopologies, globalStores }: TopologyDescription): ValidationError | null {
  const { SOURCE, PROCESSOR, SINK } = TopologyNodeType;
  for (const { name, nodeType } of subtopologies.flatMap(({ nodes }) => nodes)) {
    if (nodeType < SOURCE || nodeType > SINK) return `Node ${name} has the unknown type ${nodeType}.`;
  }
  const isValid = globalStores.every(({ source, processor }) => source.nodeType === SOURCE && processor.nodeType === PROCESSOR);
  return isValid ? null : 'A global store must consist of a source node and a processor node.';
}

function validateSize(request: StreamsGroupTopologyDescriptionUpdateRequest): ValidationError | null {
  const bytes = encodeBody(streamsGroupTopologyDescriptionUpdateRequest, 0, request).length;
  if (bytes <= limitTable.streamsTopologyBytes.value) return null;
  return (
    `The topology description has ${bytes} bytes; the limit is ${limitTable.streamsTopologyBytes.value}. ` +
    'The application runs without it, but tools cannot show its processors.'
  );
}
