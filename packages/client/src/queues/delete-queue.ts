/** Deletes a queue's topics and its group. The group's configs go last, so that a second call can finish after a failure. */
import { ErrorCode, queueNames, redriveLogOf } from '@jackdaw/protocol';
import { alterConfigs, describeConfigs } from '../admin/configs.ts';
import { deleteGroups } from '../admin/groups.ts';
import type { Outcome } from '../admin/outcome.ts';
import { describeShareGroup } from '../admin/share-groups.ts';
import { deleteTopics, findUndeletable } from '../admin/topics.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError, UnsupportedError } from '../errors.ts';
import { findQueues } from './find-queues.ts';
import { QueueError, unknownQueue } from './queue-error.ts';

const alreadyDeleted: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.GROUP_ID_NOT_FOUND]);

/** Returns the names of the queue's topics. Changes nothing if it has workers or a protected topic, or an ACL is missing. */
export async function deleteQueue(cluster: Cluster, name: string, { validateOnly = false } = {}): Promise<string[]> {
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(name);
  const topics = [topic, scheduleTopic, deadLetterTopic, redriveLogOf(deadLetterTopic)];
  const resource = { type: 'group', name: groupId } as const;
  const [described] = await describeConfigs(cluster, [resource]);
  if (described?.error !== undefined) throw described.error;
  const configs = described?.entries.filter(({ source }) => source === 'group') ?? [];
  if ((await findQueues(cluster, [name]))[0] !== true) throw unknownQueue(name);
  const group = await describeShareGroup(cluster, groupId);
  await validateDeletion(cluster, topics, group === null ? [] : [groupId]).catch((error: unknown) => {
    if (!(error instanceof UnsupportedError)) throw error;
  });
  if (group !== null && group.members.length > 0) {
    throw new QueueError('QUEUE_CONFLICT', `queue "${name}" has ${group.members.length} worker(s); nothing was deleted`, {
      hint: 'stop the workers first; one that has crashed counts for another 45 seconds',
    });
  }
  const changes = configs.map(({ name: key }) => ({ key, operation: 'delete', value: null }) as const);
  expectDeleted('the configs of group', [await alterConfigs(cluster, resource, changes, { validateOnly: true })], false);
  if (validateOnly) return topics;
  // The job topic goes first. If it outlived the group, workers would run its finished jobs again.
  for (const one of topics) expectDeleted('topic', await deleteTopics(cluster, [one]), one !== topic);
  if (group !== null) expectDeleted('group', await deleteGroups(cluster, [groupId]), true);
  expectDeleted('the configs of group', [await alterConfigs(cluster, resource, changes)], true);
  return topics;
}

/** Throws UnsupportedError on Apache Kafka, where a missing ACL can therefore stop the deletion halfway. */
async function validateDeletion(cluster: Cluster, topicNames: readonly string[], groupIds: readonly string[]): Promise<void> {
  const { topics, groups } = await findUndeletable(cluster, topicNames, groupIds);
  const protectedTopics = topics.filter(({ error }) => error?.code === ErrorCode.POLICY_VIOLATION);
  if (protectedTopics.length > 0) throw protectedQueueError(protectedTopics.map(({ name }) => name));
  expectDeleted('topic', topics, false);
  expectDeleted('group', groups, false);
}

function protectedQueueError(protectedTopics: readonly string[]): KafkaError {
  const remedy = `To allow it, first set jackdaw.protected=false on ${protectedTopics.join(', ')}.`;
  return new KafkaError(ErrorCode.POLICY_VIOLATION, `The queue has a protected topic, so nothing was changed. ${remedy}`);
}

function expectDeleted(kind: string, outcomes: readonly Outcome[], isPartial: boolean): void {
  for (const { name, error } of outcomes) {
    if (error === undefined || alreadyDeleted.has(error.code)) continue;
    const hint = isPartial ? 'the queue is partly deleted; delete it again to remove the rest' : undefined;
    throw new QueueError('FAILED', `cannot delete ${kind} ${name}: ${error.message}`, { hint, isPartial, cause: error });
  }
}
