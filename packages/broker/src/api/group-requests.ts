/**
 * What the handlers of group requests share: the way to the shard that coordinates a group, and the moment of a call.
 *
 * A group lives in one partition of `__consumer_offsets`; the broker that leads it answers, every other one says so.
 */
import type { GroupShard, RequestContext as CoordinatorContext } from '@jackdaw/coordinator';
import { ErrorCode } from '@jackdaw/protocol';
import type { BrokerServices } from './broker-services.ts';
import { noResponse, type Answer, type RequestContext } from './handler.ts';

export function coordinatorContext(broker: BrokerServices, context: RequestContext): CoordinatorContext {
  return { ...broker.groups.now(), clientId: context.clientId, clientHost: context.clientHost, apiVersion: context.version };
}

/**
 * The answer to a member that waits for the others of its group; nobody's, when its client has gone before. What it has asked for
 * happens all the same: a member that has joined is in the next generation, and out of it when it is silent for too long.
 */
export function answerToMember<Response>(
  { connection }: RequestContext,
  ask: (reply: (response: Response) => void) => void,
): Promise<Answer<Response>> {
  return new Promise((resolve) => {
    const pending: PendingReply<Answer<Response>> = {
      settle: (answer) => {
        pending.settle = null;
        connection.removeCloseListener(onGone);
        resolve(answer);
      },
    };
    const onGone = (): void => pending.settle?.(noResponse);
    ask(replyTo(pending));
    if (pending.settle !== null) connection.addCloseListener(onGone);
  });
}

interface PendingReply<T> {
  settle: ((answer: T) => void) | null;
}

/** The group keeps this callback after the client has gone. It is created here so that its closure does not hold the request. */
function replyTo<T>(pending: PendingReply<T>): (answer: T) => void {
  return (answer) => pending.settle?.(answer);
}

/** The shard of a group that has members: unlike for plain offsets, its id may not be empty. */
export function managedShardOf(broker: BrokerServices, groupId: string): GroupShard | number {
  return groupId === '' ? ErrorCode.INVALID_GROUP_ID : broker.groups.shardOf(groupId);
}

/** The groups of a request, each named once, by the shard that has them here or the error of those that are elsewhere. */
export function groupsByShard(broker: BrokerServices, groupIds: Iterable<string>): Map<GroupShard | number, string[]> {
  const byShard = new Map<GroupShard | number, string[]>();
  for (const groupId of groupIds) {
    const shard = broker.groups.shardOf(groupId);
    const ofShard = byShard.get(shard);
    if (ofShard === undefined) byShard.set(shard, [groupId]);
    else ofShard.push(groupId);
  }
  return byShard;
}

/**
 * Drops repeated entries that ask for all offsets of the same group. Each takes a few bytes, and its answer may take megabytes.
 */
export function withoutRepeatedListings<G extends { readonly groupId: string; readonly topics: unknown }>(
  groups: readonly G[],
): G[] {
  const listed = new Set<string>();
  return groups.filter(({ groupId, topics }) => topics !== null || (!listed.has(groupId) && listed.add(groupId).size > 0));
}
