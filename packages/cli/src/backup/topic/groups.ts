/**
 * Makes the groups of restored topics continue where they were at the restore point, with the configs that they had.
 *
 * The offsets are set before the topics serve any record, so a group's progress in a restored topic is never overwritten. An
 * offset that a running consumer commits earlier than that is only its `auto.offset.reset` in a half-filled topic.
 */
import { errorMessageOf, expectDefined } from '@jackdaw/base';
import {
  alterConfigs,
  alterShareOffsets,
  canResetLive,
  commitOffsets,
  describeConfigs,
  describeGroupActivity,
  expectInactive,
  isInactive,
  KafkaError,
  OffsetChangeError,
  resetLiveOffsets,
  unfinishedJobs,
  type Cluster,
  type Outcome,
  type PartitionOffset,
} from '@jackdaw/client';
import { configResourceTypes } from '@jackdaw/metadata';
import { shellQuote } from '../../invocation.ts';
import { isQueue } from './jobs.ts';
import type { PlannedTopic, RestorePlan } from './restore-plan.ts';

type Position = PartitionOffset & { readonly metadata?: string };

interface Group {
  readonly groupId: string;
  readonly isShare: boolean;
  /** The offsets in the original topics. */
  readonly positions: readonly Position[];
}

export async function planGroupOffsets(plan: RestorePlan): Promise<void> {
  const { cluster, topics, obstacles, failures } = plan;
  for (const group of await groupsOf(plan)) {
    const { groupId, positions } = group;
    const problem = await problemOf(() => expectChangeable(cluster, group));
    if (problem !== null) {
      obstacles.push({
        code: 'group-offsets',
        message: `cannot set the offsets of group ${groupId}, so it could skip or repeat records: ${problem}`,
        remedy: "stop the group's members, and restore as a user with READ on the group and the topic",
      });
      continue;
    }
    for (const { topic, partition, offset } of positions) topicNamed(topics, topic).offsets.track(partition, offset);
    plan.afterRecords.push(async () => {
      const offsets = positions.map((one) => ({
        ...one,
        offset: topicNamed(topics, one.topic).offsets.translate(one.partition, one.offset),
      }));
      const failure = await problemOf(() => setOffsets(plan, group, offsets));
      if (failure === null) return;
      const commands = offsets.map(
        ({ topic, partition, offset }) =>
          `\`jackdaw group reset-offsets ${shellQuote(groupId)} --topic ${topic}:${partition} --to-offset ${offset} --execute\``,
      );
      failures.push(`cannot set the offsets of group ${groupId}: ${failure}. Stop it, and run ${commands.join(', ')}`);
    });
  }
}

/** A group that has configs in the cluster keeps them, because they are newer than the restore point. */
export async function planGroupConfigs(plan: RestorePlan): Promise<void> {
  const { point, cluster, topics, obstacles } = plan;
  const queues = topics.filter(isQueue).map(({ name }) => name);
  for (const groupId of new Set([...queues, ...(await groupsOf(plan)).map((group) => group.groupId)])) {
    const overrides = point.image.overridesOf(configResourceTypes.group, groupId);
    if (overrides.size === 0) continue;
    const resource = { type: 'group', name: groupId } as const;
    const changes = [...overrides].map(([key, value]) => ({ key, operation: 'set', value }) as const);
    const problem = await problemOf(async () => {
      const described = await describeConfigs(cluster, [resource]);
      expectAll(described);
      if (described[0]?.entries.some(({ source }) => source === 'group') === true) return;
      expectAll([await alterConfigs(cluster, resource, changes, { validateOnly: true })]);
      plan.beforeRecords.push(async () => expectAll([await alterConfigs(cluster, resource, changes)]));
    });
    if (problem === null) continue;
    obstacles.push({
      code: 'group-configs',
      message: `cannot restore the configs of group ${groupId}: ${problem}`,
      remedy: 'restore as a user with ALTER_CONFIGS on the group, or first give the group configs that this cluster accepts',
    });
  }
}

async function groupsOf(plan: RestorePlan): Promise<Group[]> {
  if (plan.isCopy) return [];
  const { offsets, shareStates } = await plan.positions();
  // A restored job topic has only unfinished jobs, so workers that start at the earliest offset need none, and can keep running.
  const needsNoOffset = (groupId: string, topic: string): boolean =>
    groupId === topic &&
    isQueue(topicNamed(plan.topics, topic)) &&
    plan.point.image.overridesOf(configResourceTypes.group, groupId).get('share.auto.offset.reset') === 'earliest';
  const startOffsets = shareStates
    .filter(({ groupId, topic }) => !needsNoOffset(groupId, topic))
    .map((state) => ({ ...state, offset: unfinishedJobs({ ...state, endOffset: Infinity })[0]?.from ?? state.startOffset }));
  const byGroup = (isShare: boolean, all: readonly (Position & { readonly groupId: string })[]): Group[] =>
    Array.from(
      Map.groupBy(all, ({ groupId }) => groupId),
      ([groupId, positions]) => ({ groupId, isShare, positions }),
    );
  return [...byGroup(false, offsets), ...byGroup(true, startOffsets)];
}

async function expectChangeable(cluster: Cluster, { groupId, isShare }: Group): Promise<void> {
  const activity = await describeGroupActivity(cluster, groupId);
  if (isShare) expectInactive(activity);
  else await canResetLive(cluster, activity);
}

async function setOffsets({ cluster, topics }: RestorePlan, { groupId, isShare }: Group, offsets: Position[]): Promise<void> {
  if (isShare) return expectAll(await alterShareOffsets(cluster, groupId, offsets));
  if (isInactive(await describeGroupActivity(cluster, groupId)))
    return expectAll(await commitOffsets(cluster, groupId, { offsets }));
  // The members have already chosen their positions. Where the group had no offset, it starts from the beginning.
  const changes = [...Map.groupBy(offsets, ({ topic }) => topic)].flatMap(([topic, ofTopic]) => {
    const byPartition = new Map(ofTopic.map(({ partition, offset }) => [partition, offset]));
    const partitions = topicNamed(topics, topic).original.partitions.keys();
    return Array.from(partitions, (partition) => ({ topic, partition, offset: byPartition.get(partition) ?? 0 }));
  });
  await resetLiveOffsets(cluster, groupId, changes, { uncommitted: null });
}

/** Returns the reason why the cluster rejects the work, or null if it succeeds. */
async function problemOf(work: () => Promise<void>): Promise<string | null> {
  try {
    await work();
    return null;
  } catch (error) {
    if (error instanceof KafkaError || error instanceof OffsetChangeError) return errorMessageOf(error);
    throw error;
  }
}

function expectAll(outcomes: readonly Outcome[]): void {
  for (const { error } of outcomes) if (error !== undefined) throw error;
}

function topicNamed(topics: readonly PlannedTopic[], name: string): PlannedTopic {
  return expectDefined(
    topics.find((topic) => topic.name === name),
    'positions are read only for the restored topics',
  );
}
