/**
 * Opens the dead-letter topic that a command's argument names, which is either a queue or the topic itself.
 */
import { DeadLetterTopic, describeConfigs, findTopic, maxDecompressedBytes, queueNames, type Cluster } from '@jackdaw/client';
import { defaultDeadLetterTopic } from '@jackdaw/protocol';
import { CommandError } from '../failure.ts';

export interface NamedDeadLetters {
  readonly deadLetterTopic: string;
  /** The queue's job topic, or null if the argument named the dead-letter topic. */
  readonly queueTopic: string | null;
}

export async function resolveDeadLetters(cluster: Cluster, name: string): Promise<NamedDeadLetters> {
  const { topic, deadLetterTopic } = queueNames(name);
  if (name === defaultDeadLetterTopic || name.startsWith(queueNames('').deadLetterTopic))
    return { deadLetterTopic: name, queueTopic: null };
  if ((await findTopic(cluster, deadLetterTopic)) !== null) return { deadLetterTopic, queueTopic: topic };
  // Accept any topic that is configured to receive dead letters, because the brokers may use another name prefix for such topics.
  if (await acceptsDeadLetters(cluster, name)) return { deadLetterTopic: name, queueTopic: null };
  throw new CommandError('UNKNOWN_QUEUE', `"${name}" is not a dead-letter topic, and there is no topic ${deadLetterTopic}`, {
    hint: `see \`jackdaw queue status\` for the queues; other share groups use ${defaultDeadLetterTopic} by default`,
  });
}

export function openDeadLetters(cluster: Cluster, topic: string): Promise<DeadLetterTopic> {
  return DeadLetterTopic.open(cluster, topic, { maxBatchBytes: maxDecompressedBytes });
}

async function acceptsDeadLetters(cluster: Cluster, name: string): Promise<boolean> {
  if ((await findTopic(cluster, name)) === null) return false;
  const [described] = await describeConfigs(cluster, [{ type: 'topic', name }], {
    keys: ['errors.deadletterqueue.group.enable'],
  });
  if (described?.error !== undefined) throw described.error;
  return described?.entries[0]?.value?.toLowerCase() === 'true';
}
