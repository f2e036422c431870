/** Looks up a queue's topics. They are never auto-created: such a topic would lack the settings that keep jobs safe. */
import {
  apis,
  describeIds,
  KafkaError,
  type IdRules,
  QueueError,
  queueNames,
  sleepUnlessAborted,
  type Cluster,
  type TopicMetadata,
} from '@jackdaw/client';
import { dedupWindowKey, ErrorCode, type JobIdScope } from '@jackdaw/protocol';

/** How many times a missing topic is looked up, because a topic that was just created may not have reached every broker yet. */
const lookupsOfMissingTopic = 5;
const lookupIntervalMs = 200;

/** The queue lacks a topic or a setting that a job needs. */
export class IncompleteQueueError extends QueueError {}

/** Returns the topic that holds the queue's jobs. */
export async function findJobTopic(cluster: Cluster, queue: string): Promise<TopicMetadata> {
  const topic = await findTopic(cluster, queueNames(queue).topic);
  if (topic !== null) return topic;
  const message = `The queue ${queue} does not exist. Create it with: jackdaw queue create ${queue}`;
  throw new IncompleteQueueError('UNKNOWN_QUEUE', message);
}

/** Returns the current metadata of a topic that the queue had earlier. */
export async function findAgain(cluster: Cluster, queue: string, name: string): Promise<TopicMetadata> {
  const topic = await findTopic(cluster, name);
  if (topic === null) throw deletedTopic(queue, name);
  return topic;
}

export function deletedTopic(queue: string, name: string): IncompleteQueueError {
  const message = `The topic ${name} of the queue ${queue} has been deleted. Create it with: jackdaw queue create ${queue}`;
  return new IncompleteQueueError('UNKNOWN_QUEUE', message);
}

/** Returns the topic for delayed jobs, after checking that the brokers will deliver its records. */
export async function findScheduleTopic(cluster: Cluster, queue: string): Promise<TopicMetadata> {
  const name = queueNames(queue).scheduleTopic;
  const what = `check the schedule topic ${name}`;
  const anyBroker = await cluster.retrying(async () => cluster.connectionTo(await cluster.controllerNode()), { what });
  if (anyBroker.versionFor(apis.listScheduledRecords) === undefined) {
    throw new IncompleteQueueError(
      'UNSUPPORTED',
      'These brokers do not support delayed jobs, which need Jackdaw. Add the job without a delay.',
    );
  }
  const topic = await findTopic(cluster, name);
  if (topic === null)
    throw new IncompleteQueueError(
      'UNKNOWN_QUEUE',
      `Delayed jobs need the topic ${name}. Create it with: jackdaw queue create ${queue}`,
    );
  await cluster.retrying(() => expectSchedules(cluster, name), { what });
  return topic;
}

export function findIdRules(cluster: Cluster, queue: string, topicName: string): Promise<IdRules> {
  const describe = (): Promise<IdRules> =>
    describeIds(cluster, topicName).catch(async (error: unknown) => {
      if (error instanceof KafkaError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
        await findAgain(cluster, queue, topicName);
      throw error;
    });
  return cluster.retrying(describe, { what: `check the id window of ${topicName}` });
}

/** Checks that the topic deduplicates by id. Without that, the brokers would store a job's duplicates without an error. */
export async function expectDeduplication(cluster: Cluster, queue: string, topicName: string): Promise<JobIdScope> {
  const { windowMs, jobIdScope } = await findIdRules(cluster, queue, topicName);
  if (windowMs > 0) return jobIdScope;
  throw new IncompleteQueueError(
    'USAGE',
    `A jobId needs an id window, which ${topicName} lacks. Add it with queue.create() or: jackdaw queue create ${queue}\n` +
      `If the window was set to 0, run: jackdaw topic config set ${topicName} ${dedupWindowKey}=600000`,
  );
}

/**
 * Checks that the topic has scheduling enabled, by sending ListScheduledRecords. That needs only DESCRIBE, which WRITE implies,
 * whereas reading the topic's config would need another ACL.
 */
async function expectSchedules(cluster: Cluster, name: string): Promise<void> {
  const { partitions } = await cluster.topic(name);
  const partition = partitions.find(({ leaderId }) => leaderId >= 0)?.partition ?? 0;
  const draft = { topics: [{ name, partitions: [partition] }], limit: 1, timeoutMs: cluster.options.requestTimeoutMs };
  const response = await cluster.callNode(await cluster.leaderOf(name, partition), apis.listScheduledRecords, draft);
  const { errorCode, errorMessage } = response.topics[0]?.partitions[0] ?? response;
  if (errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode, errorMessage);
}

async function findTopic(cluster: Cluster, name: string): Promise<TopicMetadata | null> {
  const lookUp = (): Promise<TopicMetadata | null> =>
    cluster.topic(name, { isFresh: true }).catch((error: unknown) => {
      if (error instanceof KafkaError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return null;
      throw error;
    });
  for (let lookups = 1; ; lookups++) {
    const topic = await cluster.retrying(lookUp, { what: `find the topic ${name}` });
    if (topic !== null || lookups === lookupsOfMissingTopic) return topic;
    await sleepUnlessAborted(cluster.options.platform.scheduler, lookupIntervalMs, undefined);
  }
}
