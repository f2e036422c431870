/**
 * Fetches a group's offsets from its coordinator on behalf of librdkafka's admin client, which dies with a segmentation fault if
 * its cached coordinator responds with NOT_COORDINATOR (librdkafka#5040).
 *
 * The caller authorizes the request and filters the result as usual. The coordinator never forwards a broker's request again.
 * Group members are not helped, because they handle the error, and must learn of the move from it.
 */
import type { NodeId } from '@jackdaw/base';
import { partitionFor, type OffsetFetchOfGroup } from '@jackdaw/coordinator';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, internalTopics, toErrorCode, zeroUuid, type OffsetFetchResponse } from '@jackdaw/protocol';
import type { Connection } from '../net/connection.ts';
import { peerApis } from '../peers/peer-apis.ts';
import { PeerError, type PeerClient } from '../peers/peer-client.ts';
import { isLibrdkafka } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

type GroupResponse = OffsetFetchResponse['groups'][number];

export interface ForwardingBroker {
  readonly image: () => MetadataImage;
  readonly peers: Pick<PeerClient, 'call'>;
  readonly workarounds: { readonly switches: WorkaroundSwitches };
}

const timeoutMs = 1_000;
/** The client retries this error on the same broker, and does not crash. */
const retryError = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
const noOffset = { committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode: ErrorCode.NONE };

/** Called when this broker is not the group's coordinator. Resolves to the offsets, or to the error that the client must get. */
export async function maybeForwardOffsetFetch(
  broker: ForwardingBroker,
  requested: OffsetFetchOfGroup,
  connection: Pick<Connection, 'clientSoftware' | 'isGroupMember'>,
): Promise<GroupResponse | ErrorCode> {
  const { groupId, memberId } = requested.group;
  const isMember = connection.isGroupMember || (memberId ?? '') !== '';
  if (isMember || !isLibrdkafka(connection)) return ErrorCode.NOT_COORDINATOR;
  const partitions = broker.image().topicByName(internalTopics.consumerOffsets)?.partitions;
  if (partitions === undefined || !broker.workarounds.switches.tryAct('librdkafka-offset-fetch'))
    return ErrorCode.NOT_COORDINATOR;
  const coordinatorId = partitions.get(partitionFor(groupId, partitions.size))?.leader ?? -1;
  try {
    return coordinatorId < 0 ? retryError : await fetchFrom(broker, coordinatorId, requested);
  } catch (error) {
    if (error instanceof PeerError) return retryError;
    throw error;
  }
}

async function fetchFrom(
  broker: ForwardingBroker,
  coordinatorId: NodeId,
  { group, requireStable }: OffsetFetchOfGroup,
): Promise<GroupResponse | ErrorCode> {
  // Brokers identify topics by id, and the client may have named them.
  const { topicIdsByName, topicsById } = broker.image();
  const named = group.topics?.map((topic) => ({ ...topic, topicId: topicIdsByName.get(topic.name) ?? topic.topicId }));
  const topics = named?.filter(({ topicId }) => topicId !== zeroUuid) ?? null;
  const missing = (named ?? [])
    .filter(({ topicId }) => topicId === zeroUuid)
    .map(({ name, topicId, partitionIndexes }) => ({
      name,
      topicId,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...noOffset })),
    }));
  const request = { groups: [{ groupId: group.groupId, topics }], requireStable };
  const response = await broker.peers.call(coordinatorId, peerApis.offsetFetch, { request, timeoutMs });
  const [result] = response.groups;
  if (result === undefined || result.errorCode === ErrorCode.NOT_COORDINATOR) return retryError;
  if (result.errorCode !== ErrorCode.NONE) return toErrorCode(result.errorCode);
  const found = result.topics.map((topic) => ({ ...topic, name: topicsById.get(topic.topicId)?.name ?? '' }));
  // Without a name, the caller could not check the client's permission for a topic that it did not request.
  return { ...result, topics: [...found.filter(({ name }) => name !== '' || topics !== null), ...missing] };
}
