/**
 * Helpers for the group handlers: finding a group's coordinator shard and building the request context for it.
 *
 * Each group maps to one partition of `__consumer_offsets`. Its leader is the coordinator, and other brokers return
 * NOT_COORDINATOR.
 */
import type { GroupShard, RequestContext as CoordinatorContext } from '@jackdaw/coordinator';
import { ErrorCode } from '@jackdaw/protocol';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { noResponse, type HandlerResponse, type RequestContext } from '../dispatch/handler.ts';

export type Requester = Pick<RequestContext, 'clientId' | 'clientHost' | 'version'>;

export function coordinatorContext(broker: BrokerServices, context: Requester): CoordinatorContext {
  return {
    clientId: context.clientId,
    clientHost: context.clientHost,
    apiVersion: context.version,
    defersMatching: true,
    ...broker.groups.now(),
  };
}

/**
 * Waits for a response that depends on the other group members, and resolves with `noResponse` if the client disconnects first.
 * The request still takes effect: a member that joined is part of the next generation until its session times out.
 */
export function awaitGroupResponse<Response>(
  { connection }: RequestContext,
  send: (reply: (response: Response) => void) => void,
): Promise<HandlerResponse<Response>> {
  return new Promise((resolve) => {
    const pending: PendingReply<HandlerResponse<Response>> = {
      settle: (result) => {
        pending.settle = null;
        connection.removeCloseListener(onGone);
        resolve(result);
      },
    };
    const onGone = (): void => pending.settle?.(noResponse);
    send(replyTo(pending));
    if (pending.settle !== null) connection.addCloseListener(onGone);
  });
}

interface PendingReply<T> {
  settle: ((result: T) => void) | null;
}

/** The group keeps this callback after the client has gone. It is created here so that its closure does not hold the request. */
function replyTo<T>(pending: PendingReply<T>): (result: T) => void {
  return (result) => pending.settle?.(result);
}

/** Finds the shard for a group with members. Unlike a group that only stores offsets, it must have a non-empty id. */
export function managedShardOf(broker: BrokerServices, groupId: string): GroupShard | ErrorCode {
  return groupId === '' ? ErrorCode.INVALID_GROUP_ID : broker.groups.shardOf(groupId);
}

/** Groups the ids by their local coordinator shard, or by error code if this broker cannot serve them. */
export function groupsByShard(broker: BrokerServices, groupIds: Iterable<string>): Map<GroupShard | ErrorCode, string[]> {
  const byShard = new Map<GroupShard | ErrorCode, string[]>();
  for (const groupId of groupIds) {
    const shard = broker.groups.shardOf(groupId);
    const ofShard = byShard.get(shard);
    if (ofShard === undefined) byShard.set(shard, [groupId]);
    else ofShard.push(groupId);
  }
  return byShard;
}

/**
 * Drops repeated entries that request all offsets of the same group. Each takes a few bytes, but its result may take megabytes.
 */
export function withoutRepeatedListings<G extends { readonly groupId: string; readonly topics: unknown }>(
  groups: readonly G[],
): G[] {
  const listed = new Set<string>();
  return groups.filter(({ groupId, topics }) => topics !== null || (!listed.has(groupId) && listed.add(groupId).size > 0));
}
