/** What clients, brokers and the controller must agree on about job queues: their names, and which topics are queues. */

export interface QueueNames {
  /** The topic that holds the jobs. */
  readonly topic: string;
  /** The schedule topic that holds delayed jobs until they are due. */
  readonly scheduleTopic: string;
  readonly deadLetterTopic: string;
  /** The workers' share group. */
  readonly groupId: string;
}

export function queueNames(queue: string): QueueNames {
  return { topic: queue, scheduleTopic: `${queue}.schedule`, deadLetterTopic: `dlq.${queue}`, groupId: queue };
}

/** Returns the name of the compacted topic that records which dead letters have been redriven. */
export function redriveLogOf(deadLetterTopic: string): string {
  return `${deadLetterTopic}.redrive`;
}

/** The topic config that marks a topic as a part of a queue. */
export const queueRoleKey = 'jackdaw.queue.role';
/**
 * The topic config that lists the topics that a promoted topic was mirrored from, because dead letters and redrive logs refer to
 * topics by id. An item is a topic id, followed for a dead-letter topic by each partition's copied end offset, as in `ID:17:4`.
 * `_schemas` has such a list too, from which the registry derives its first id.
 */
export const promotedFromKey = 'jackdaw.promoted.from';
/**
 * The topic and group config with the revision of the last `Queue.declare` that changed the resource. The controller rejects a
 * lower value, and with it the rest of that change.
 */
export const queueRevisionKey = 'jackdaw.queue.revision';
/** The group config that names a share group's dead-letter topic. */
export const deadLetterTopicKey = 'errors.deadletterqueue.topic.name';

/**
 * The jobs among which an id is unique, in a queue's job topic and schedule topic.
 * - `none`: the topic is neither of these.
 * - `partition`: below `jackdaw.version` 8, a key selects the partition, and each partition has its own ids.
 * - `queue`: the id selects the partition.
 * - `key`: in an ordered queue, the key selects the partition, and each key has its own ids.
 */
export const jobIdScopes = ['none', 'partition', 'queue', 'key'] as const;
export type JobIdScope = (typeof jobIdScopes)[number];

/** What the metadata says about a topic, and about the share group of the same name. */
export interface QueueFacts {
  /** The topic's `jackdaw.queue.role`. */
  readonly role?: string | null | undefined;
  /** The group's dead-letter topic. */
  readonly deadLetterTopic?: string | null | undefined;
  /** True if the topic has an id window or a schedule topic, as every queue that Jackdaw's tools create does. */
  readonly hasQueueSettings?: boolean;
}

/**
 * - `queue`: retention keeps its unfinished jobs.
 * - `lookalike`: an ordinary topic whose share group and dead-letter topic have a queue's names. Its records can be handled as
 *   jobs, but it has Kafka's retention.
 */
export type QueueKind = 'queue' | 'lookalike' | 'none';

/** Decides whether a topic is a queue's job topic. The names matter only for a topic without the mark. */
export function queueKindOf(topic: string, { role, deadLetterTopic, hasQueueSettings = false }: QueueFacts): QueueKind {
  if (role?.trim() === 'jobs') return 'queue';
  if (deadLetterTopic?.trim() !== queueNames(topic).deadLetterTopic) return 'none';
  return hasQueueSettings ? 'queue' : 'lookalike';
}
