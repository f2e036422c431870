/**
 * Decides which offsets are past their retention (KIP-211).
 *
 * If `offsets.retention.minutes` is set, such an offset expires. Otherwise it is only *outdated*: it is kept while its topic
 * exists, but does not count toward lag, and may be evicted when memory is short (D28). A group without members that has only
 * outdated offsets is *dormant*.
 */
import { zeroUuid } from '@jackdaw/protocol';
import type { Task } from '../background-tasks.ts';
import type { Group } from '../group.ts';
import type { ShardState } from '../shard-state.ts';
import { visibleOffsets, type VisibleOffsets } from './added-partitions.ts';
import type { CommittedOffset, OffsetKey } from './offset-store.ts';

export interface StoredOffset {
  readonly key: OffsetKey;
  readonly value: CommittedOffset;
}

/** Returns the offsets that the group will have once its pending writes complete. */
export function offsetsOf(state: ShardState, groupId: string): StoredOffset[] {
  const all: StoredOffset[] = [];
  for (const [topic, partitions] of state.offsets.topicsOf(groupId) ?? []) {
    for (const [partition, { latest }] of partitions) {
      if (latest !== null) all.push({ key: { groupId, topic, partition }, value: latest });
    }
  }
  return all;
}

/** Returns a test for the group's offsets that Kafka would expire now. */
export function pastRetentionTest(state: ShardState, group: Group): (stored: StoredOffset) => boolean {
  const baseOf = group.expiryBase();
  if (baseOf === null || group.state === 'Dead' || !group.isCommitted) return () => false;
  const { config, topics, transactions } = state;
  return ({ key, value }) => {
    if (group.isSubscribedTo(key.topic) || transactions.isOpen(key)) return false;
    if (value.expireTimestampMs !== -1) return state.trustedWallMs >= value.expireTimestampMs;
    // A classic group's retention counts from when it became empty. A kept offset can be reset long after that.
    const changedMs = config.keepsOffsets ? value.commitTimestampMs : -Infinity;
    const startMs = Math.max(baseOf(value), changedMs, topics.retentionStartMs?.(key.topic) ?? -Infinity);
    return state.trustedWallMs - startMs >= config.offsetsRetentionMs;
  };
}

/** Whether the offset stays after its retention. A retention time that the client has sent with its commit always applies. */
export function isKept({ config, topics }: ShardState, { key, value }: StoredOffset): boolean {
  if (!config.keepsOffsets || value.expireTimestampMs !== -1) return false;
  // A coordinator that was loading when the topic was deleted has not removed its offsets.
  const topicId = topics.topicIdOf(key.topic);
  return topicId !== null && (value.topicId === topicId || value.topicId === zeroUuid);
}

export function outdatedOffsetsOf(state: ShardState, groupId: string): StoredOffset[] {
  // Restoring an idle group is expensive, so first rule out the groups whose commits are all recent.
  const group = state.config.keepsOffsets && hasOldCommit(state, groupId) ? state.groups.peek(groupId) : undefined;
  return group === undefined ? [] : offsetsOf(state, groupId).filter(pastRetentionTest(state, group));
}

function hasOldCommit(state: ShardState, groupId: string): boolean {
  const limitMs = state.trustedWallMs - state.config.offsetsRetentionMs;
  for (const partitions of state.offsets.topicsOf(groupId)?.values() ?? []) {
    for (const { latest } of partitions.values()) if (latest !== null && latest.commitTimestampMs <= limitMs) return true;
  }
  return false;
}

export function updateDormancy(state: ShardState, groupId: string): void {
  const outdated = outdatedOffsetsOf(state, groupId).length;
  state.mayHaveOutdatedOffsets ||= outdated > 0;
  const isEmpty = state.groups.outline(groupId)?.members.size === 0;
  state.groups.setDormant(groupId, isEmpty && outdated > 0 && outdated === state.offsets.entryCount(groupId));
}

/** Runs after loading, so that a new coordinator does not report dormant groups until its first round of expiry. */
export function* findDormantGroups(state: ShardState): Task {
  for (const groupId of state.groups.ids()) {
    updateDormancy(state, groupId);
    yield 1 + state.offsets.entryCount(groupId) / 8;
  }
}

/**
 * Returns a group's visible offsets, without those that it has stopped using. A consumer group gives up whole topics, whereas
 * consumers that use `assign()` can give up single partitions.
 */
export function recentOffsetsOf(state: ShardState, groupId: string): Map<string, VisibleOffsets> {
  const recent = new Map(visibleOffsets(state, groupId));
  const outdated = new Map<string, Set<number>>();
  for (const { key } of outdatedOffsetsOf(state, groupId)) {
    outdated.set(key.topic, (outdated.get(key.topic) ?? new Set<number>()).add(key.partition));
  }
  if (outdated.size === 0) return recent;
  const { protocolType = null, lastSubscribedTopics = null, members } = state.groups.outline(groupId) ?? {};
  for (const [topic, partitions] of outdated) {
    if (members?.size === 0 && lastSubscribedTopics?.has(topic) === true) continue;
    if (partitions.size === state.offsets.topicsOf(groupId)?.get(topic)?.size) recent.delete(topic);
    else if (protocolType === null) {
      recent.set(topic, new Map([...(recent.get(topic) ?? [])].filter(([partition]) => !partitions.has(partition))));
    }
  }
  return recent;
}
