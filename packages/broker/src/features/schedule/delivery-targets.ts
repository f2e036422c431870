/**
 * Resolves the target of due records. The checks that were made when they were produced are repeated at delivery time.
 */
import { configResourceTypes, isBrokerTopic } from '@jackdaw/metadata';
import { queueNames } from '@jackdaw/protocol';
import { toDeadLetters, type RouteName, type ScheduledQueue } from '@jackdaw/schedule';
import { resolveDeadLetterPartition } from '../delivery/dead-letter-target.ts';
import type { ScheduleLeaderOptions, SchedulingBroker } from './scheduling-broker.ts';

export interface Target {
  readonly kind: 'found';
  readonly topic: string;
  readonly topicId: string;
  /** The number of partitions. */
  readonly partitions: number;
  /** A fixed target partition, or null to partition by key. */
  readonly partition: number | null;
  readonly maxMessageBytes: number;
}

export type FoundTarget =
  | Target
  /** The records stay pending, because the problem may be resolved. */
  | { readonly kind: 'later'; readonly reason: string }
  /** The records go to the dead-letter topic. */
  | { readonly kind: 'never'; readonly reason: string };

export async function findTarget(route: RouteName, options: ScheduleLeaderOptions): Promise<FoundTarget> {
  const { replica, broker } = options;
  const deadLetterTopic = broker.topicConfigs.scheduledOf(replica.topicName)?.deadLetterTopic ?? '';
  const { image, topicConfigs, mayWrite } = broker;
  if (route.target === toDeadLetters) {
    // An empty principal skips the authorization check. Release 0.3.0 did not store the writer when it dead-lettered a record
    // that its target had rejected.
    const isAllowed = deadLetterTopic === '' || route.writer.principal === '' || mayWrite(route.writer, deadLetterTopic);
    if (isAllowed) return await findDeadLetterTarget(deadLetterTopic, replica.partition, broker);
    return {
      kind: 'later',
      reason:
        `cannot write to the dead-letter topic ${deadLetterTopic}: ${route.writer.principal} is not authorized to ` +
        'write to it',
    };
  }
  const problem = targetProblem(route.target, broker);
  const rejectionReason =
    problem ?? (mayWrite(route.writer, route.target) ? null : `${route.writer.principal} is not authorized to write to it`);
  const topic = image().topicByName(route.target);
  if (rejectionReason === null && topic !== null) {
    const { maxMessageBytes } = topicConfigs.of(route.target);
    const { id: topicId, partitions } = topic;
    return { kind: 'found', topic: route.target, topicId, partitions: partitions.size, partition: null, maxMessageBytes };
  }
  const reason = `cannot deliver to ${route.target}: ${rejectionReason ?? 'the topic does not exist'}`;
  // Without a writable dead-letter topic, keep waiting: the target may still be created, or the permission granted.
  if (deadLetterTopic === '') return { kind: 'later', reason };
  const deadLetters = await findTarget({ writer: route.writer, target: toDeadLetters }, options);
  return deadLetters.kind === 'found' ? { kind: 'never', reason } : { kind: 'later', reason: `${reason}; ${deadLetters.reason}` };
}

/** Returns the queue whose delayed jobs the partition holds. */
export function findQueue({ replica: { topicName }, broker }: ScheduleLeaderOptions): ScheduledQueue | null {
  const jobTopic = topicName.slice(0, topicName.lastIndexOf('.'));
  if (queueNames(jobTopic).scheduleTopic !== topicName || broker.image().topicByName(jobTopic) === null) return null;
  if (!broker.isQueue(jobTopic)) return null;
  const idWindowMs = broker.topicConfigs.of(jobTopic).dedupWindowMs;
  return { jobTopic, idWindowMs, mayWrite: (writer) => broker.mayWrite(writer, jobTopic) };
}

export function hasRateLimit(queue: string, { image }: SchedulingBroker): boolean {
  return Number(image().overridesOf(configResourceTypes.group, queueNames(queue).groupId).get('share.delivery.rate.limit')) > 0;
}

/** Returns the reason why a topic cannot be a delivery target, or null. Authorization is checked separately. */
export function targetProblem(
  name: string,
  { image, topicConfigs }: Pick<SchedulingBroker, 'image' | 'topicConfigs'>,
): string | null {
  if (isBrokerTopic(image(), name)) return 'it is an internal topic';
  if (image().topicByName(name) === null) return 'the topic does not exist';
  if (topicConfigs.of(name).mirrored !== null) return 'it is a read-only mirrored topic';
  return topicConfigs.scheduledOf(name) === null ? null : 'it is itself a schedule or retry topic';
}

async function findDeadLetterTarget(name: string, ownPartition: number, broker: SchedulingBroker): Promise<FoundTarget> {
  if (name === '')
    return {
      kind: 'later',
      reason: 'some records have no retries left, and the topic has no dead-letter topic; set one, or drop them',
    };
  const { image, view, topicConfigs, createTopic } = broker;
  if (resolveDeadLetterPartition(name, ownPartition, { image: image(), view }).kind === 'mustBeCreated') await createTopic(name);
  const target = resolveDeadLetterPartition(name, ownPartition, { image: image(), view });
  if (target.kind === 'mustBeCreated') return { kind: 'later', reason: `the dead-letter topic ${name} is being created` };
  if (target.kind === 'unusable')
    return { kind: 'later', reason: `cannot write to the dead-letter topic ${name}: ${target.reason}` };
  const { topicId, partition } = target;
  const { maxMessageBytes } = topicConfigs.of(name);
  return { kind: 'found', topic: name, topicId, partitions: partition + 1, partition, maxMessageBytes };
}
