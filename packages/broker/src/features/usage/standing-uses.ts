/** Finds the uses of topics that last without any Produce or Fetch request, and must therefore be sampled. */
import type { GroupShard, GroupView } from '@jackdaw/coordinator';
import { isAuditTopic, internalTopics, type MetadataImage } from '@jackdaw/metadata';
import { auditTopic, schemasTopic } from '@jackdaw/protocol';
import { namedUser, type TopicUser } from './topic-user.ts';

export interface StandingUseSources {
  readonly image: () => MetadataImage;
  readonly groupShards: () => Iterable<GroupShard>;
  /** The partitions of schedule and retry topics that this broker leads. The count is null while a partition is loading. */
  readonly schedules: () => Iterable<{ readonly topicName: string; readonly waitingRecords: number | null }>;
}

export const brokerAsProducer = namedUser('producer', 'broker');
const brokerAsReader = namedUser('reader', 'broker');

/** The caller may yield to the event loop while it iterates. A named topic may not exist. */
export function* standingUses(sources: StandingUseSources): Generator<[topicName: string, user: TopicUser]> {
  const { image, groupShards, schedules } = sources;
  for (const shard of [...groupShards()]) {
    for (const group of shard.groupsWithMembers()) {
      const user = namedUser('reader', 'group', group.groupId);
      for (const topicName of subscriptionOf(shard, group)) yield [topicName, user];
    }
  }
  for (const { name, mirror, state } of image().mirrors.topics.values()) {
    if (state !== 'promoted') yield [name, mirrorUser(mirror)];
  }
  for (const { topicName, waitingRecords } of schedules()) if (waitingRecords !== 0) yield [topicName, brokerAsReader];
  for (const topicName of [...Object.values(internalTopics), schemasTopic]) yield [topicName, brokerAsReader];
  if (isAuditTopic(image(), auditTopic)) yield [auditTopic, brokerAsProducer];
}

export function mirrorUser(mirror: string): TopicUser {
  return namedUser('producer', 'mirror', mirror);
}

/** If the coordinator cannot parse the members' subscriptions, the topics with committed offsets stand in for them. */
function subscriptionOf(shard: GroupShard, group: GroupView): Iterable<string> {
  return group.subscribedTopics ?? shard.offsetsByTopic(group.groupId).keys();
}
