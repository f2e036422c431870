/**
 * Holds a group's requests while its coordinator on this broker is not ready yet.
 *
 * A failover is often faster than a client's first retry, so the client reaches the new coordinator while that is still loading,
 * or even before it knows of its role. Kafka fails such a request at once, and several clients do not retry it. The wait depends
 * on the coordinator's state and not on an error code, because COORDINATOR_LOAD_IN_PROGRESS also signals overload.
 */
import { sometimes } from '@jackdaw/base';
import { ApiKey } from '@jackdaw/protocol';
import { offsetsTopic } from '../../core/groups/group-service.ts';
import { waitUntil } from '../../runtime/time/wait-until.ts';
import type { BrokerServices } from './broker-services.ts';
import type { ApiHandler, RequestContext } from './handler.ts';

type Handle = ApiHandler['handle'];

/** The fields in which the held APIs name their groups. */
interface GroupRequest {
  readonly groupId?: string;
  readonly groupIds?: readonly string[];
  readonly groupsNames?: readonly string[];
  readonly groups?: readonly (string | { readonly groupId: string })[];
}

const heldApis: ReadonlySet<number> = new Set([
  ApiKey.JoinGroup,
  ApiKey.SyncGroup,
  ApiKey.Heartbeat,
  ApiKey.LeaveGroup,
  ApiKey.OffsetCommit,
  ApiKey.OffsetFetch,
  ApiKey.OffsetDelete,
  ApiKey.TxnOffsetCommit,
  ApiKey.DescribeGroups,
  ApiKey.DeleteGroups,
  ApiKey.ConsumerGroupHeartbeat,
  ApiKey.ConsumerGroupDescribe,
  ApiKey.ShareGroupHeartbeat,
  ApiKey.ShareGroupDescribe,
  ApiKey.StreamsGroupHeartbeat,
  ApiKey.StreamsGroupDescribe,
]);

const loadWaitMs = 2_000;
/** How long to wait for metadata that another broker, which has named this one as the coordinator, may already have. */
const metadataWaitMs = 500;
const pollIntervalMs = 10;
/** The groups are checked at every poll, so only this many of a request's groups are considered. */
const maxGroups = 100;

/** Returns the same handler unless its API is addressed to a group coordinator. */
export function heldWhileLoading(handler: ApiHandler): ApiHandler {
  if (!heldApis.has(handler.apiKey)) return handler;
  return { ...handler, handle: held(handler.handle), authorizeAndHandle: held(handler.authorizeAndHandle) };
}

function held(handle: Handle): Handle {
  return (broker, request, context) => {
    const groupIds = groupIdsOf(request as GroupRequest);
    if (longestWaitMs(broker, groupIds) === 0) return handle(broker, request, context);
    return handleWhenReady(broker, groupIds, context, () => handle(broker, request, context));
  };
}

async function handleWhenReady(
  broker: BrokerServices,
  groupIds: readonly string[],
  { connection, receivedMs }: RequestContext,
  handle: () => unknown,
): Promise<unknown> {
  sometimes('broker: group request held until its coordinator is ready');
  // A pipelined commit must not overtake this request.
  connection.mute();
  try {
    const hasWaitedEnough = (): boolean => broker.clock.monotonicMs() - receivedMs >= longestWaitMs(broker, groupIds);
    await waitUntil(broker.timers, hasWaitedEnough, { intervalMs: pollIntervalMs, isOver: () => connection.isClosed });
    // Not awaited: the next request may start as soon as this one has taken its place in the order of writes.
    return handle();
  } finally {
    connection.unmute();
  }
}

function groupIdsOf({ groupId, groupIds, groupsNames, groups }: GroupRequest): string[] {
  const listed = groupIds ?? groupsNames ?? groups ?? [];
  if (listed.length === 0) return groupId === undefined ? [] : [groupId];
  return listed.slice(0, maxGroups).map((group) => (typeof group === 'string' ? group : group.groupId));
}

/** Returns 0 if every group is either served here or has a live coordinator elsewhere. */
function longestWaitMs(broker: BrokerServices, groupIds: readonly string[]): number {
  let longest = 0;
  for (const groupId of groupIds) longest = Math.max(longest, waitMsFor(broker, groupId));
  return longest;
}

function waitMsFor(broker: BrokerServices, groupId: string): number {
  const partition = broker.groups.partitionOf(groupId);
  if (partition === null) return metadataWaitMs;
  if (broker.groups.isLoaded(partition)) return 0;
  const leader = broker.image().topicByName(offsetsTopic)?.partitions.get(partition)?.leader ?? -1;
  if (leader === broker.nodeId) return loadWaitMs;
  return broker.lostPeers.isAboutToBeFenced(leader) ? metadataWaitMs : 0;
}
