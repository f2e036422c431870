/**
 * Computes a consumer group's target assignment after its epoch is bumped.
 */
import type { ShardState } from '../shard-state.ts';
import { type AssignorMember, type AssignorTopic, assignors, type Partitions } from './assignor.ts';
import type { GroupChange } from './change.ts';
import type { TargetEpoch } from './group-record.ts';
import type { ConsumerGroup } from './group.ts';
import { isSamePartitions, noPartitions } from './member.ts';
import { SubscribedIds } from './subscriptions.ts';

/**
 * Recomputes the target assignment if it is out of date, at most once per `assignmentIntervalMs`, so that a burst of joins
 * shares one computation (KIP-1263).
 */
export function maybeAssign(state: ShardState, change: GroupChange): void {
  const { group } = change;
  if (!isAssignmentDue(state, group)) return;
  const assignor = assignors.get(group.preferredAssignor(state.consumerConfigOf(group.groupId).assignors));
  if (assignor === undefined) return;
  applyTargets(state, change, assignor.assign({ members: membersOf(state, group), topics: topicsOf(state, group) }));
  group.assignedAtMs = state.deadlines.nowMs;
}

/** Whether the target assignment is out of date and the assignment interval has elapsed. */
export function isAssignmentDue(state: ShardState, group: ConsumerGroup): boolean {
  return isDue(state, group, state.consumerConfigOf(group.groupId).assignmentIntervalMs);
}

/** Like `isAssignmentDue`, for both consumer and share groups. */
export function isDue(
  { deadlines }: ShardState,
  { epoch, targetEpoch, assignedAtMs }: Pick<ConsumerGroup, 'epoch' | 'targetEpoch' | 'assignedAtMs'>,
  intervalMs: number,
): boolean {
  return targetEpoch < epoch && (assignedAtMs === null || deadlines.nowMs >= assignedAtMs + intervalMs);
}

interface TargetChange {
  readonly group: {
    readonly epoch: number;
    readonly members: ReadonlyMap<string, { readonly memberId: string; readonly target: Partitions }>;
  };
  apply(
    record:
      | { readonly kind: 'target'; readonly memberId: string; readonly value: Partitions }
      | { readonly kind: 'target-epoch'; readonly value: TargetEpoch },
  ): void;
}

export function applyTargets(state: ShardState, change: TargetChange, targets: ReadonlyMap<string, Partitions>): void {
  const { group } = change;
  for (const { memberId, target } of [...group.members.values()]) {
    const next = targets.get(memberId) ?? noPartitions;
    if (!isSamePartitions(target, next)) change.apply({ kind: 'target', memberId, value: next });
  }
  change.apply({ kind: 'target-epoch', value: { epoch: group.epoch, timestampMs: state.wallMs } });
}

function membersOf({ topics }: ShardState, group: ConsumerGroup): Map<string, AssignorMember> {
  const ids = new SubscribedIds(group, topics);
  const members = new Map<string, AssignorMember>();
  for (const { memberId, profile, target } of group.members.values()) {
    const { instanceId, rackId } = profile;
    members.set(memberId, { instanceId, rackId, topicIds: ids.of(profile), assignment: target });
  }
  return members;
}

function topicsOf({ topics }: ShardState, group: ConsumerGroup): Map<string, AssignorTopic> {
  const known = new Map<string, AssignorTopic>();
  for (const name of group.subscribedTopics) {
    const topicId = topics.topicIdOf(name);
    if (topicId === null) continue;
    known.set(topicId, {
      partitions: topics.partitionCountOf(topicId),
      racksOf: (partition) => topics.racksOf(topicId, partition),
    });
  }
  return known;
}
