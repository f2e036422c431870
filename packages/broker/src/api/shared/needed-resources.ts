/**
 * Rejects the deletion of a topic, group or config that a feature depends on, while that feature has data.
 *
 * The broker that receives the request decides, because the controller knows nothing about records. These checks catch mistakes,
 * and are not atomic with the deletion: a record that is written in between does not stop it.
 */
import { rethrowIfAssertion } from '@jackdaw/base';
import {
  apiError,
  configResourceTypes,
  isBrokerTopic,
  protectedKey,
  queueOfTopic,
  type ApiError,
  type MetadataImage,
} from '@jackdaw/metadata';
import { deadLetterTopicKey, internalTopics, queueNames, schemasTopic } from '@jackdaw/protocol';
import { isDeadLetterTopic } from '../../features/delivery/dead-letter-target.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { AlteredResource } from './config-alterations.ts';
import { leaderOffsetKey, leaderOffsetsOf } from './leader-offsets.ts';
import { syncMetadata } from './metadata-sync.ts';
import { checkNeededConfigs, deadLetterTopicOfLog, neededConfigsOf } from './needed-topic-configs.ts';

/** A feature's need for the resource that a request would delete. */
interface Dependency {
  /** The error message, which names the command to use instead. */
  readonly message: string;
  /** Resolves to true if the feature has data, or if that cannot be ruled out. */
  readonly hasData: (broker: BrokerServices) => Promise<boolean>;
}

const lookupTimeoutMs = 5_000;

const coordinatorLosses: ReadonlyMap<string, string> = new Map([
  [internalTopics.consumerOffsets, "every group's offsets. To delete one group, run `jackdaw group delete GROUP`"],
  [internalTopics.shareGroupState, "every share group's progress. To delete one group, run `jackdaw group delete GROUP`"],
  [internalTopics.transactionState, "every transaction's state. To end one transaction, run `jackdaw transaction abort ID`"],
]);

/** Without these group configs, a queue's workers would skip jobs, or its dead letters would lack their data. */
const queueGroupKeys = ['share.auto.offset.reset', deadLetterTopicKey, 'errors.deadletterqueue.copy.record.enable'];

/** Checks topics that one request deletes together. */
export function findNeededTopics(broker: BrokerServices, topics: readonly string[]): Promise<Map<string, ApiError>> {
  const deleted = new Set(topics);
  return findNeeded(broker, [...deleted], (image, topic) => topicDependencyOf(image, topic, deleted));
}

/** Checks share groups whose positions a request deletes. */
export function findNeededShareGroups(broker: BrokerServices, groupIds: readonly string[]): Promise<Map<string, ApiError>> {
  return findNeeded(broker, groupIds, (image, groupId) =>
    isLiveQueue(image, groupId) ? queueDependency(groupId, 'Without this group, its finished jobs would run again.') : null,
  );
}

/** In the result of `changesOf`, null removes an override. */
export function findNeededConfigs<R extends AlteredResource>(
  broker: BrokerServices,
  resources: readonly R[],
  changesOf: (image: MetadataImage, resource: R) => ReadonlyMap<string, string | null> | ApiError,
): Promise<Map<R, ApiError>> {
  return findNeeded(broker, resources, (image, resource) => {
    const { resourceType, resourceName: name } = resource;
    const isTopic = resourceType === configResourceTypes.topic;
    const needed = isTopic && !isExempt(image, name) ? neededConfigsOf(image, name) : null;
    const isQueueGroup = resourceType === configResourceTypes.group && isLiveQueue(image, name);
    if (!isQueueGroup && needed === null) return null;
    const changes = changesOf(image, resource);
    if ('errorCode' in changes) return null;
    const overrides = image.overridesOf(resourceType, name);
    if (needed !== null) {
      const problem = checkNeededConfigs(needed, overrides, changes);
      if (problem === null) return null;
      // An empty topic needs its configs too, for the records that it will get.
      return { message: `Topic ${name} ${problem} ${overrideHint(name)}`, hasData: () => Promise.resolve(true) };
    }
    const removed = queueGroupKeys.find((key) => overrides.has(key) && changes.get(key) === null);
    return removed === undefined
      ? null
      : queueDependency(name, `It needs the group config ${removed}, which you can change but not remove.`);
  });
}

async function findNeeded<Item>(
  broker: BrokerServices,
  items: readonly Item[],
  dependencyOf: (image: MetadataImage, item: Item) => Dependency | null,
): Promise<Map<Item, ApiError>> {
  const errors = new Map<Item, ApiError>();
  const candidates = items.filter((item) => dependencyOf(broker.image(), item) !== null);
  if (candidates.length === 0) return errors;
  // The deletion of a queue removes the job topic first, possibly through another broker.
  await syncMetadata(broker);
  for (const item of candidates) {
    const dependency = dependencyOf(broker.image(), item);
    if (dependency !== null && (await dependency.hasData(broker)))
      errors.set(item, apiError('POLICY_VIOLATION', dependency.message));
  }
  return errors;
}

function topicDependencyOf(image: MetadataImage, topic: string, deleted: ReadonlySet<string>): Dependency | null {
  if (isExempt(image, topic)) return null;
  const queue = queueOfTopic(image, topic);
  // The job topic is the queue itself. Once it is gone, the other parts can follow.
  if (queue !== null)
    return deleted.has(queue) ? null : queueDependency(queue, `Its topic ${topic} cannot be deleted by itself.`);
  const loss = coordinatorLosses.get(topic);
  if (loss !== undefined) {
    // Offsets and transactions refer to topics, so they are worthless once no topic is left.
    if (leavesNoTopic(image, deleted)) return null;
    return { message: `Topic ${topic} holds ${loss}. ${overrideHint(topic)}`, hasData: () => Promise.resolve(true) };
  }
  const isDeletedWithUsers =
    topic === schemasTopic ? deleted.size > 1 && leavesNoTopic(image, deleted) : deleted.has(deadLetterTopicOfLog(topic) ?? '');
  return isDeletedWithUsers ? null : compactedTopicDependencyOf(image, topic);
}

/** Returns the dependency on the schema registry's topic, or on a redrive log. */
function compactedTopicDependencyOf(image: MetadataImage, topic: string): Dependency | null {
  if (topic === schemasTopic) {
    const message =
      `Topic ${topic} holds the registry's schemas. Without them, ids would be reused, and records would be decoded with the ` +
      `wrong schema. To delete a subject, run \`jackdaw schema delete SUBJECT\`. ${overrideHint(topic)}`;
    return { message, hasData: hasSchemas };
  }
  const deadLetterTopic = deadLetterTopicOfLog(topic);
  if (deadLetterTopic === null || !isDeadLetterTopic(deadLetterTopic, image)) return null;
  const message =
    `Topic ${topic} records which dead letters have been redriven, so without it they would be sent again. To delete both, run ` +
    `\`jackdaw topic delete ${deadLetterTopic} ${topic}\`. ${overrideHint(topic)}`;
  return { message, hasData: async (broker) => (await hasRecords(broker, [topic])) && hasRecords(broker, [deadLetterTopic]) };
}

function queueDependency(queue: string, detail: string): Dependency {
  const { topic, scheduleTopic, deadLetterTopic } = queueNames(queue);
  return {
    message: `Queue ${queue} is not empty. ${detail} To delete the whole queue, run \`jackdaw queue delete ${queue}\`.`,
    hasData: (broker) => hasRecords(broker, [topic, scheduleTopic, deadLetterTopic]),
  };
}

function overrideHint(topic: string): string {
  return `To proceed anyway, first run \`jackdaw topic config set ${topic} ${protectedKey}=false\`.`;
}

/** A mirror's copy can be made again, and an operator may have lifted the topic's protection. */
function isExempt(image: MetadataImage, topic: string): boolean {
  if (!image.topicIdsByName.has(topic) || image.mirrors.copyOf(topic) !== null) return true;
  return image.overridesOf(configResourceTypes.topic, topic).get(protectedKey)?.trim().toLowerCase() === 'false';
}

function isLiveQueue(image: MetadataImage, name: string): boolean {
  return queueOfTopic(image, name) === name && image.mirrors.copyOf(name) === null;
}

/** True for a request that empties the cluster, as test suites do between their tests. */
function leavesNoTopic(image: MetadataImage, deleted: ReadonlySet<string>): boolean {
  for (const name of image.topicIdsByName.keys()) {
    if (!deleted.has(name) && name !== schemasTopic && !isBrokerTopic(image, name)) return false;
  }
  return true;
}

async function hasRecords(broker: BrokerServices, topics: readonly string[]): Promise<boolean> {
  const partitions = topics.flatMap((topicName) =>
    Array.from(broker.image().topicByName(topicName)?.partitions.keys() ?? [], (partition) => ({ topicName, partition })),
  );
  const [starts, ends] = await Promise.all([
    leaderOffsetsOf(broker, partitions, 'start', lookupTimeoutMs),
    leaderOffsetsOf(broker, partitions, 'end', lookupTimeoutMs),
  ]);
  return partitions.some(({ topicName, partition }) => {
    const key = leaderOffsetKey(topicName, partition);
    return (ends.get(key) ?? Infinity) > (starts.get(key) ?? -1);
  });
}

async function hasSchemas(broker: BrokerServices): Promise<boolean> {
  try {
    const registry = await broker.features.registry.get();
    await registry.readAll();
    return registry.stats()?.subjects !== 0;
  } catch (error) {
    rethrowIfAssertion(error);
    return true;
  }
}
