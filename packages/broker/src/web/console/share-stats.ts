/**
 * Share group statistics for the console: progress in the partitions whose state this broker stores, and in-flight records in
 * the partitions that it leads.
 */
import type { Slices } from '@jackdaw/base';
import type { ShareGroupStats, SharePartitionStats } from '@jackdaw/console';
import { recordState } from '@jackdaw/share';
import { uninitializedPartitionsOf } from '../../core/groups/share-group-partitions.ts';
import type { ConsoleBroker } from './console-broker.ts';
import { groupIdFilter, positionsFingerprint, topicsPerGroup } from './group-report-limits.ts';
import { Handover } from './handover.ts';

/** The maximum number of record ranges per response. The totals still include all ranges. */
const maxRanges = 500;

interface TopicProgress {
  readonly partitions: number[];
  readonly offsets: number[];
  /**
   * Whether partitions that the group has not fetched from yet count as unread. True unless the group starts at the latest
   * offset.
   */
  readonly isWhole: boolean;
}

type Progress = Map<string, Map<string, TopicProgress>>;

/** Returns the progress by group and topic. A position is the start offset plus the number of finished records after it. */
export async function shareProgress(
  { shareStates, groups: coordinator, image, features }: Pick<ConsoleBroker, 'shareStates' | 'groups' | 'image' | 'features'>,
  slices: Slices,
): Promise<Progress> {
  const groups = new Map<string, Map<string, TopicProgress>>();
  const add = (groupId: string, topic: string, partition: number, position: number | null): void => {
    const topics = groups.get(groupId) ?? new Map<string, TopicProgress>();
    groups.set(groupId, topics);
    const progress = topics.get(topic) ?? {
      partitions: [],
      offsets: [],
      isWhole: features.shares.partitions.configOf(groupId).autoOffsetReset.toLowerCase() !== 'latest',
    };
    topics.set(topic, progress);
    if (position === null) return;
    progress.partitions.push(partition);
    progress.offsets.push(position);
  };
  for (const shard of shareStates.shards()) {
    for (const { groupId, topicId, partition, startOffset, deliveryCompleteCount } of shard.positions()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const topic = image().topicsById.get(topicId);
      if (topic !== undefined) add(groupId, topic.name, partition, startOffset < 0 ? null : startOffset + deliveryCompleteCount);
    }
  }
  // Only the group coordinator knows of the partitions that were added while a group had no members.
  for (const shard of coordinator.shards()) {
    for (const group of shard.groups()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      for (const { topic, partition } of uninitializedPartitionsOf(coordinator, shard, group, image()))
        add(group.groupId, topic, partition, 0);
    }
  }
  return groups;
}

/** Reports the share groups whose progress has changed since the last report. Deleted groups are reported without topics. */
export class ShareProgressReporter {
  #reported: ReadonlyMap<string, string> = new Map();
  #previous: Progress = new Map();
  readonly #handover = new Handover();

  async changed(broker: ConsoleBroker, slices: Slices): Promise<ShareGroupStats[]> {
    const seen = new Map<string, string>();
    const changed: ShareGroupStats[] = [];
    this.#handover.watch(broker.shareStates.shards());
    const groups = await shareProgress(broker, slices);
    if (this.#handover.isUnderWay(broker.shareStates.shards(), broker.clock.monotonicMs())) {
      await keepMissing(groups, this.#previous, slices);
    }
    this.#previous = groups;
    const maxTopics = topicsPerGroup(Array.from(groups.values(), ({ size }) => size));
    const isReported = groupIdFilter();
    for (const [id, all] of groups) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (!isReported(id)) continue;
      const topics = [...all].slice(0, maxTopics).map(([topic, progress]) => ({ topic, ...progress }));
      const text = positionsFingerprint(topics);
      seen.set(id, text);
      if (text !== this.#reported.get(id)) changed.push({ id, topics });
    }
    for (const id of this.#reported.keys()) if (!seen.has(id)) changed.push({ id, topics: [] });
    this.#reported = seen;
    return changed;
  }
}

/** Copies the positions that `groups` lacks from `previous`. */
async function keepMissing(groups: Progress, previous: Progress, slices: Slices): Promise<void> {
  for (const [id, previousTopics] of previous) {
    const topics = groups.get(id) ?? new Map<string, TopicProgress>();
    groups.set(id, topics);
    for (const [topic, { partitions, offsets, isWhole }] of previousTopics) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const progress = topics.get(topic) ?? { partitions: [], offsets: [], isWhole };
      topics.set(topic, progress);
      const present = new Set(progress.partitions);
      for (const [i, partition] of partitions.entries()) {
        if (present.has(partition)) continue;
        progress.partitions.push(partition);
        progress.offsets.push(offsets[i] ?? 0);
      }
    }
  }
}

/** Describes the group's loaded share partitions, which are those with current or recent members. */
export function sharePartitionsOf({ features: { shares }, clock }: ConsoleBroker, groupId: string): SharePartitionStats[] {
  const nowMs = clock.monotonicMs();
  let room = maxRanges;
  const found: SharePartitionStats[] = [];
  for (const [id, { leaderPartition, state }] of shares.partitions.all()) {
    if (id !== groupId || state === null) continue;
    const total = { acquired: 0, released: 0, archiving: 0, archived: 0 };
    const ranges: SharePartitionStats['ranges'][number][] = [];
    for (const { firstOffset, lastOffset, state: recordsState, deliveryCount, memberId, dueMs } of state.runs) {
      const name = shownStates.get(recordsState);
      if (name === undefined || (name === 'released' && deliveryCount === 0)) continue;
      total[name] += lastOffset - firstOffset + 1;
      if (--room < 0) continue;
      const leftMs = Number.isFinite(dueMs) ? Math.max(0, dueMs - nowMs) : 0;
      ranges.push({ firstOffset, lastOffset, state: name, deliveryCount, memberId: memberId ?? '', leftMs });
    }
    const wallMs = clock.wallMs();
    for (const { offset, deliveryCount, dueMs } of state.waiting.values()) {
      if (dueMs === Infinity) continue;
      total.released++;
      const range = { firstOffset: offset, lastOffset: offset, state: 'released', deliveryCount, memberId: '' } as const;
      if (--room >= 0) ranges.push({ ...range, leftMs: Math.max(0, dueMs - wallMs) });
    }
    ranges.sort((a, b) => a.firstOffset - b.firstOffset);
    const { startOffset, endOffset } = state;
    found.push({
      topic: leaderPartition.replica.topicName,
      partition: leaderPartition.replica.partition,
      startOffset,
      endOffset,
      ...total,
      ranges,
    });
  }
  return found;
}

/** The reported record states. Undelivered and acknowledged records are omitted, because a page can derive their counts. */
const shownStates: ReadonlyMap<number, 'acquired' | 'released' | 'archiving' | 'archived'> = new Map([
  [recordState.available, 'released'],
  [recordState.acquired, 'acquired'],
  [recordState.archiving, 'archiving'],
  [recordState.archived, 'archived'],
]);
