/** The names of the topics and the share group that make up a queue. `jackdaw queue` and `jackdaw/queue` must agree on them. */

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
