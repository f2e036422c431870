/**
 * Updates and compares member metadata. A heartbeat carries all fields on joining, and afterward only those that changed.
 */
import type { ConsumerGroupHeartbeatRequest } from '../messages.ts';
import type { RequestContext } from '../types.ts';
import type { MemberProfile } from './member.ts';

interface HeartbeatInput {
  readonly request: ConsumerGroupHeartbeatRequest;
  readonly context: RequestContext;
}

export function profileAfter(before: MemberProfile, { request, context }: HeartbeatInput): MemberProfile {
  const { rebalanceTimeoutMs, subscribedTopicNames } = request;
  return {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    topicNames: subscribedTopicNames === null ? before.topicNames : new Set(subscribedTopicNames.toSorted()),
    topicPattern: request.subscribedTopicRegex ?? before.topicPattern,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    assignor: request.serverAssignor ?? before.assignor,
    classic: null,
  };
}

export function isSameSubscription(a: MemberProfile, b: MemberProfile): boolean {
  return isSameSet(a.topicNames, b.topicNames) && (a.topicPattern ?? '') === (b.topicPattern ?? '');
}

/** Compares all metadata except the subscription. */
export function isSameProfile(a: MemberProfile, b: MemberProfile): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    a.assignor === b.assignor &&
    a.classic === b.classic
  );
}

export function isSameSet(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const each of a) if (!b.has(each)) return false;
  return true;
}
