/** Restores only a queue's unfinished jobs, and keeps dead letters that were redriven or discarded from counting again. */
import { expectDefined, utf8Decode } from '@jackdaw/base';
import {
  clampRanges,
  findTopic,
  mergeRanges,
  parseFormerTopics,
  parseRedriveEntry,
  Producer,
  rangeAt,
  redriveEntryOf,
  redriveKeysOf,
  unfinishedJobs,
  type OffsetRange,
} from '@jackdaw/client';
import { promotedFromKey, queueKindOf, queueNames, queueRoleKey, redriveLogOf } from '@jackdaw/protocol';
import { fromBroker } from '../../broker-package.ts';
import { unchanged, type PlannedTopic, type RestorePlan } from './restore-plan.ts';

export async function planJobStates(plan: RestorePlan): Promise<void> {
  if (plan.isCopy) return;
  for (const topic of plan.topics) {
    if (isQueue(topic)) await selectUnfinishedJobs(plan, topic);
    if (plan.point.image.topicIdsByName.has(redriveLogOf(topic.name))) await translateRedriveLog(plan, topic);
  }
}

export function isQueue({ name, configs }: PlannedTopic): boolean {
  return queueKindOf(name, { role: configs.get(queueRoleKey) }) === 'queue';
}

async function selectUnfinishedJobs(plan: RestorePlan, topic: PlannedTopic): Promise<void> {
  const { groupId } = queueNames(topic.name);
  const states = (await plan.positions()).shareStates.filter((one) => one.groupId === groupId && one.topic === topic.name);
  const unfinished = new Map(states.map((state) => [state.partition, unfinishedJobs({ ...state, endOffset: Infinity })]));
  topic.select = (partition, record) => {
    // No job has finished in a partition for which the group has no state.
    const ranges = unfinished.get(partition);
    return ranges === undefined || rangeAt(ranges, record.offset) !== undefined ? unchanged(partition, record) : null;
  };
}

/** The redrive log refers to the original's id and offsets, so it needs new entries for the restored dead-letter topic. */
async function translateRedriveLog(plan: RestorePlan, { name, original, overrides, offsets }: PlannedTopic): Promise<void> {
  const { point, cluster, readOptions } = plan;
  const keys = redriveKeysOf(original.id, original.partitions.size, parseFormerTopics(overrides.get(promotedFromKey)));
  const handled = new Map<number, OffsetRange[]>();
  const forEachRecord = await fromBroker('forEachRecord');
  await forEachRecord(point, redriveLogOf(name), readOptions, ({ key, value }) => {
    const known = key === null ? undefined : keys.get(utf8Decode(key));
    if (known === undefined || value === null) return;
    const ranges = clampRanges(parseRedriveEntry(utf8Decode(value)) ?? [], { from: 0, to: known.endOffset });
    handled.set(known.partition, mergeRanges([...(handled.get(known.partition) ?? []), ...ranges]));
  });
  if (handled.size === 0) return;
  for (const [partition, ranges] of handled) {
    for (const { from, to } of ranges) for (const offset of [from, to]) offsets.track(partition, offset);
  }
  plan.afterRecords.push(async () => {
    const restored = expectDefined(await findTopic(cluster, name), 'the topic has just been restored');
    const producer = new Producer(cluster, { autoCreateTopics: false });
    try {
      for (const [partition, ranges] of handled) {
        const translate = (offset: number): number => offsets.translate(partition, offset);
        const translated = ranges.map(({ from, to }) => ({ from: translate(from), to: translate(to) }));
        await producer.send(redriveEntryOf(restored, partition, mergeRanges(translated)));
      }
    } finally {
      producer.abandon();
    }
  });
}
