/**
 * Finds what would break or lose records if a topic were deleted, although it may not be using the topic now.
 *
 * Nothing is tracked for this. Each broker reads the metadata, the groups that it coordinates and the schedule partitions that it
 * leads, so the brokers together know all dependents.
 */
import type { Slices } from '@jackdaw/base';
import { configResourceTypes, isRepartitionTopic, queueOfTopic, scheduledTopicOf, type MetadataImage } from '@jackdaw/metadata';
import { deadLetterTopicKey, dependentResourceOf, redriveLogOf, type TopicDependentKind } from '@jackdaw/protocol';
import { recentGroupPositions, type GroupPositions } from '../../core/groups/group-positions.ts';
import type { GroupService } from '../../core/groups/group-service.ts';
import { shareGroupPartitions } from '../../core/groups/share-group-partitions.ts';
import type { LagService } from '../lag/lag-service.ts';
import type { ScheduleService } from '../schedule/schedule-service.ts';

export interface DependentSources {
  readonly image: MetadataImage;
  readonly groups: Pick<GroupService, 'shards' | 'now'>;
  readonly lag: Pick<LagService, 'refresh' | 'groups'>;
  readonly schedules: Pick<ScheduleService, 'targets'>;
}

interface Dependent {
  readonly kind: Exclude<TopicDependentKind, 'unknown' | 'hidden' | 'omitted'>;
  /** The name of a queue, a group or a topic. */
  readonly name: string;
}

/** Records one dependent of a topic, which may not exist. */
type AddDependent = (topic: string, dependent: Dependent) => void;

/** May report a dependent several times. Returns false if some may be missing, because a coordinator or a schedule is loading. */
export async function findDependents(sources: DependentSources, slices: Slices, report: AddDependent): Promise<boolean> {
  const { image, groups, lag, schedules } = sources;
  await lag.refresh();
  const add: AddDependent = (topic, dependent) => {
    // The queue stands for its own group and topics.
    const queue = dependent.kind === 'queue' ? null : queueOfTopic(image, topic);
    const owner = dependentResourceOf(dependent.kind) === 'GROUP' ? dependent.name : queueOfTopic(image, dependent.name);
    if (queue === null || owner !== queue) report(topic, dependent);
  };

  const internalTopicsByPrefix = new Map<string, string[]>();
  for (const topic of image.topicIdsByName.keys()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    addConfigured(image, topic, add);
    for (const prefix of applicationIdsIn(topic)) {
      const topics = internalTopicsByPrefix.get(prefix) ?? [];
      internalTopicsByPrefix.set(prefix, topics);
      topics.push(topic);
    }
  }
  for (const { resourceType, resourceName: name, overrides } of image.configs.values()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const deadLetterTopic = resourceType === configResourceTypes.group ? overrides.get(deadLetterTopicKey) : undefined;
    if (deadLetterTopic !== undefined) add(deadLetterTopic.trim(), { kind: 'group-dead-letters', name });
  }

  let isComplete = true;
  for (const { topicName: name, targets } of schedules.targets()) {
    // A retry topic's target is known from its config.
    if (scheduledTopicOf(image.overridesOf(configResourceTypes.topic, name))?.kind === 'retry') continue;
    if (targets === null) isComplete = false;
    for (const target of targets ?? []) {
      if (slices.isOver) await new Promise<void>(slices.next);
      add(target, { kind: 'schedule', name });
    }
  }

  const shards = [...groups.shards()];
  const wereActive = shards.every(({ isActive }) => isActive);
  for (const group of recentGroupPositions(shards, image)) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const { id: name, shard } = group;
    const topology = shard.streamsTopicsOf(name);
    const streamsTopics = topology === null ? [] : [...topology, ...(internalTopicsByPrefix.get(name) ?? [])];
    for (const topic of streamsTopics) add(topic, { kind: 'streams', name });
    for (const topic of unreadTopicsOf(group, sources)) {
      if (slices.isOver) await new Promise<void>(slices.next);
      add(topic, { kind: 'group', name });
    }
  }
  return isComplete && wereActive && shards.every(({ isActive }) => isActive);
}

/** Adds the dependencies that follow from a topic's name and configs. */
function addConfigured(image: MetadataImage, topic: string, add: AddDependent): void {
  const queue = queueOfTopic(image, topic);
  if (queue !== null) add(topic, { kind: 'queue', name: queue });
  if (image.topicIdsByName.has(redriveLogOf(topic))) add(redriveLogOf(topic), { kind: 'redrives', name: topic });
  const scheduled = scheduledTopicOf(image.overridesOf(configResourceTypes.topic, topic));
  if (scheduled === null) return;
  add(scheduled.deadLetterTopic, { kind: 'schedule-dead-letters', name: topic });
  if (scheduled.kind !== 'retry' || !image.topicIdsByName.has(scheduled.to)) return;
  add(scheduled.to, { kind: 'retry-source', name: topic });
  add(topic, { kind: 'retry-target', name: scheduled.to });
}

/** Returns the ids of the Streams applications whose internal topic this could be, by the rule of Kafka's `StreamsResetter`. */
function applicationIdsIn(topic: string): string[] {
  if (!topic.endsWith('-changelog') && !isRepartitionTopic(topic)) return [];
  return Array.from(topic.matchAll(/-/g), ({ index }) => topic.slice(0, index));
}

/** Returns the topics in which the group has unread records. If its lag is unknown, all of its topics count. */
function unreadTopicsOf(group: GroupPositions, { image, groups, lag }: DependentSources): Set<string> {
  const measured = lag.groups.get(group.id)?.measured.partitions.filter(({ mayHaveUnread }) => mayHaveUnread);
  const positions = measured ?? (group.isShare ? shareGroupPartitions(groups, group.shard, group.id, image) : group.topics());
  const topics = new Set<string>();
  for (const { topic } of positions ?? []) topics.add(topic);
  // The lag of a consumer that uses assign() leaves out the partitions for which it has not committed yet.
  for (const { topic, offsets, isWhole } of group.topics()) {
    if (!isWhole && offsets.size < (image.topicByName(topic)?.partitions.size ?? 0)) topics.add(topic);
  }
  return topics;
}
