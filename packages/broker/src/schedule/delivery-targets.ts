/**
 * Where due records may go now: the rules that held when they were written hold again.
 */
import { isInternalTopic } from '@jackdaw/metadata';
import type { RouteName } from '@jackdaw/schedule';
import { deadLetterPlace } from '../share/dead-letter-place.ts';
import type { LedScheduleOptions } from './led-schedule.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';

export interface Target {
  readonly kind: 'found';
  readonly topic: string;
  readonly topicId: string;
  /** How many there are. */
  readonly partitions: number;
  /** The only one that is meant; null: the key says. */
  readonly partition: number | null;
  readonly maxMessageBytes: number;
}

export type FoundTarget =
  | Target
  /** They wait, for something may change. */
  | { readonly kind: 'later'; readonly reason: string }
  /** They are dead letters. */
  | { readonly kind: 'never'; readonly reason: string };

export async function findTarget(route: RouteName, { hosted, broker }: LedScheduleOptions): Promise<FoundTarget> {
  const deadLetterTopic = broker.topicConfigs.scheduledOf(hosted.topicName)?.deadLetterTopic ?? '';
  const { image, topicConfigs, mayWrite } = broker;
  if (route.target === '') {
    // Release 0.3.0 did not record the writer of a dead letter that its topic had rejected.
    const isAllowed = deadLetterTopic === '' || route.writer.principal === '' || mayWrite(route.writer, deadLetterTopic);
    if (isAllowed) return await findDeadLetters(deadLetterTopic, hosted.partition, broker);
    return {
      kind: 'later',
      reason: `dead letters cannot go to ${deadLetterTopic}: ${route.writer.principal} may not write to it`,
    };
  }
  const problem = targetProblem(route.target, broker);
  const refusal = problem ?? (mayWrite(route.writer, route.target) ? null : `${route.writer.principal} may not write to it`);
  const topic = image().topicByName(route.target);
  if (refusal === null && topic !== null) {
    const { maxMessageBytes } = topicConfigs.of(route.target);
    const { id: topicId, partitions } = topic;
    return { kind: 'found', topic: route.target, topicId, partitions: partitions.size, partition: null, maxMessageBytes };
  }
  const reason = `${route.target} does not take it: ${refusal ?? 'the topic does not exist'}`;
  // Without a place for dead letters the topic may still be made, or the right given.
  return { kind: deadLetterTopic === '' ? 'later' : 'never', reason };
}

/** What is wrong with a topic to which records are to go, but for the rights of whoever says so. */
export function targetProblem(
  name: string,
  { image, topicConfigs }: Pick<SchedulingBroker, 'image' | 'topicConfigs'>,
): string | null {
  if (isInternalTopic(name)) return 'it is an internal topic';
  if (image().topicByName(name) === null) return 'the topic does not exist';
  if (topicConfigs.of(name).mirrored !== null) return 'a mirror fills it';
  return topicConfigs.scheduledOf(name) === null ? null : 'records wait there themselves';
}

async function findDeadLetters(name: string, ownPartition: number, broker: SchedulingBroker): Promise<FoundTarget> {
  if (name === '') return { kind: 'later', reason: 'there are dead letters, and the topic names none for them' };
  const { image, view, topicConfigs, createTopic } = broker;
  if (deadLetterPlace(name, ownPartition, { image: image(), view }) === null) await createTopic(name);
  const place = deadLetterPlace(name, ownPartition, { image: image(), view });
  if (place === null) return { kind: 'later', reason: `the topic ${name} for dead letters is being created` };
  if (typeof place === 'string') return { kind: 'later', reason: `dead letters cannot go to ${name}: ${place}` };
  const { topicId, partition } = place;
  const { maxMessageBytes } = topicConfigs.of(name);
  return { kind: 'found', topic: name, topicId, partitions: partition + 1, partition, maxMessageBytes };
}
