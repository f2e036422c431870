/**
 * CreateTopics (19): validates each topic and creates the valid ones in one atomic entry. The checks, their order and their
 * messages match Kafka's `ReplicationControlManager.createTopics`.
 *
 * The broker that received the request has already authorized it.
 */

import { pushAll, sometimes } from '@jackdaw/base';
import { defaultDeadLetterTopic, type CreateTopicsRequest, type CreateTopicsResponseDraft } from '@jackdaw/protocol';
import type { NodeId } from '@jackdaw/base';
import type { ConfigView } from '../config/config-view.ts';
import { describeConfigs } from '../config/describe-configs.ts';
import { supportsTopicGrowth } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { configResourceTypes, type ConfigRecord, type MetadataRecord } from '../records.ts';
import { hasCollisionChars, internalTopics, invalidTopicName, isInternalTopic, unifyCollisionChars } from '../topic-name.ts';
import { checkScheduleSettings, checkTopicConfigs } from './alter-config-rules.ts';
import { apiError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import {
  checkManualAssignment,
  maxPartitionsPerRequest,
  tooManyPartitions,
  newPartitionRecord,
  placePartitions,
  unsetReplicationFactor,
  type Assignments,
} from './new-partitions.ts';
import { MetadataLimits } from './metadata-limits.ts';
import { recordsOfNewTopicConfigs } from './mirror-config-changes.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import { checkTierConfigs, tierRecordsOf } from './tiers.ts';
import { auditTrailKey } from '../config/audit-keys.ts';
import { auditTrailKeyError } from './topic-protection.ts';

type Response = CreateTopicsResponseDraft;
type TopicResult = Response['topics'][number];
type CreatableTopic = CreateTopicsRequest['topics'][number];

export function createTopics(
  image: MetadataImage,
  request: CreateTopicsRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const { requested, duplicates } = splitDuplicates(request.topics);
  if (requested.reduce((count, topic) => count + partitionCountOf(topic, decision.view), 0) > maxPartitionsPerRequest) {
    return decision.result(failedCreateTopics(tooManyPartitions, request));
  }
  const limits = new MetadataLimits(image, decision.view, context.settings);
  const creation: Creation = { image, decision, context, limits, newNames: new Map(), created: [], common: new Map() };
  const records: MetadataRecord[] = [];
  const topics: TopicResult[] = requested.map((topic) => {
    const created = createOne(creation, topic);
    if ('errorCode' in created) return failedTopic(topic.name, created);
    pushAll(records, created.records);
    return created.result;
  });
  for (const name of duplicates) topics.push(failedTopic(name, apiError('INVALID_REQUEST', 'Duplicate topic name.')));
  const response: Response = { throttleTimeMs: 0, topics };
  return request.validateOnly ? { records: [], response, events: [] } : { records, response, events: decision.events };
}

export function failedCreateTopics(error: ApiError, request: CreateTopicsRequest): Response {
  return { throttleTimeMs: 0, topics: request.topics.map((topic) => failedTopic(topic.name, error)) };
}

interface Creation {
  readonly image: MetadataImage;
  readonly decision: Decision;
  readonly context: ControllerContext;
  readonly limits: MetadataLimits;
  /** Topics that this request has created so far. */
  readonly created: string[];
  /** The new topic names that contain `.` or `_`, keyed by their normalized form, to detect collisions. */
  readonly newNames: Map<string, string>;
  /** The cached config description for topics without overrides, which is the common case, by replication factor. */
  readonly common: Map<number, DescribedConfigs>;
}

type DescribedConfigs = NonNullable<TopicResult['configs']>;

function createOne(
  creation: Creation,
  topic: CreatableTopic,
): { records: readonly MetadataRecord[]; result: TopicResult } | ApiError {
  const { image, context, decision, limits } = creation;
  const isAuditTrail = topic.configs.some(({ name }) => name === auditTrailKey);
  if (isAuditTrail && context.principal !== '') return auditTrailKeyError;
  const error =
    checkName(creation, topic.name) ??
    checkConfigs(image, topic) ??
    checkScheduleSettings(topic.name, configsOf(topic), decision.view) ??
    checkTierConfigs(image, topic.name, configsOf(topic), context);
  if (error !== null) return error;
  const chosen = topic.assignments.length > 0 ? manualAssignments(image, topic) : automaticAssignments(creation, topic);
  if (!chosen.ok) return chosen.error;
  const resource = { resourceType: configResourceTypes.topic, resourceName: topic.name };
  const configs = Array.from(configsOf(topic), ([name, value]): ConfigRecord => ({ type: 'config', ...resource, name, value }));
  const replicaCount = chosen.assignments.reduce((count, replicas) => count + replicas.length, 0);
  // Groups and transactions must keep working on a full cluster, so internal topics are exempt.
  const isInternal = isInternalTopic(topic.name) || isAuditTrail || topic.name === defaultDeadLetterTopic;
  const limitError = isInternal ? null : (limits.addConfigs(configs) ?? limits.addReplicas(replicaCount));
  if (limitError !== null) return limitError;
  creation.created.push(topic.name);
  if (hasCollisionChars(topic.name)) creation.newNames.set(unifyCollisionChars(topic.name), topic.name);
  const topicId = context.newUuid();
  const records: MetadataRecord[] = [
    { type: 'topic', name: topic.name, topicId },
    ...recordsOfNewTopicConfigs({ id: topicId, name: topic.name }, configs, context),
    ...tierRecordsOf(image, topicId, configsOf(topic), context),
  ];
  if (isFactorUnset(topic, decision.view) && supportsTopicGrowth(image))
    records.push({ type: 'topicGrowth', topicId, growsWithCluster: true });
  for (const [partitionId, replicas] of chosen.assignments.entries()) {
    records.push(newPartitionRecord(image, replicas, { topicId, partitionId }));
  }
  const partitionCount = chosen.assignments.length;
  decision.events.push({ type: 'topic-created', topicId, topicName: topic.name, partitionCount });
  const replicationFactor = chosen.assignments[0]?.length ?? 0;
  const result: TopicResult = {
    name: topic.name,
    topicId,
    errorCode: 0,
    errorMessage: null,
    topicConfigErrorCode: 0,
    numPartitions: partitionCount,
    replicationFactor,
    configs: describedConfigs(creation, topic, replicationFactor),
  };
  return { records, result };
}

function checkName({ image, context, newNames, created }: Creation, name: string): ApiError | null {
  if (name === internalTopics.clusterMetadata) {
    return apiError('INVALID_REQUEST', `Creation of internal topic ${name} is prohibited.`);
  }
  if (image.topicIdsByName.has(name)) sometimes('controller: topic exists already');
  if (image.topicIdsByName.has(name)) return apiError('TOPIC_ALREADY_EXISTS', `Topic '${name}' already exists.`);
  const invalid = invalidTopicName(name);
  if (invalid !== null) return apiError('INVALID_TOPIC_EXCEPTION', invalid);
  const colliding = image.collidingTopic(name) ?? newNames.get(unifyCollisionChars(name)) ?? null;
  if (colliding !== null) {
    return apiError('INVALID_TOPIC_EXCEPTION', `Topic '${name}' collides with existing topic: ${colliding}`);
  }
  const namesake = context.settings.ignoresCase === true ? namesakeOf(name, [...image.topicIdsByName.keys(), ...created]) : null;
  if (namesake === null) return null;
  const message = `Topic '${name}' collides with existing topic: ${namesake}, because the file system is case-insensitive`;
  return apiError('INVALID_TOPIC_EXCEPTION', message);
}

function namesakeOf(name: string, others: readonly string[]): string | null {
  return others.find((other) => other.toLowerCase() === name.toLowerCase()) ?? null;
}

function checkConfigs(image: MetadataImage, topic: CreatableTopic): ApiError | null {
  const nulls = topic.configs.filter(({ value }) => value === null).map(({ name }) => name);
  if (nulls.length > 0) return apiError('INVALID_CONFIG', `Null value not supported for topic configs: ${nulls.join(',')}`);
  return checkTopicConfigs(image, configsOf(topic));
}

/** Returns the requested configs. As in Kafka, the last value of a repeated name wins. */
function configsOf(topic: CreatableTopic): Map<string, string> {
  const configs = new Map<string, string>();
  for (const { name, value } of topic.configs) if (value !== null) configs.set(name, value);
  return configs;
}

function manualAssignments(image: MetadataImage, topic: CreatableTopic): Assignments {
  const reject = (error: ApiError): Assignments => ({ ok: false, error });
  const otherwiseGiven = (what: string): Assignments =>
    reject(apiError('INVALID_REQUEST', `A manual partition assignment was specified, but ${what} was not set to -1.`));
  if (topic.replicationFactor !== -1) return otherwiseGiven('replication factor');
  if (topic.numPartitions !== -1) return otherwiseGiven('numPartitions');
  const byPartition = new Map<number, readonly NodeId[]>();
  let replicationFactor: number | null = null;
  for (const { partitionIndex: partitionId, brokerIds } of topic.assignments) {
    if (byPartition.has(partitionId)) {
      const message = `Found multiple manual partition assignments for partition ${partitionId}`;
      return reject(apiError('INVALID_REPLICA_ASSIGNMENT', message));
    }
    const error = checkManualAssignment(image, brokerIds, { replicationFactor, partitionId });
    if (error !== null) return reject(error);
    replicationFactor = brokerIds.length;
    byPartition.set(partitionId, brokerIds);
  }
  const assignments = Array.from({ length: byPartition.size }, (_, partitionId) => byPartition.get(partitionId) ?? null);
  if (assignments.every((replicas) => replicas !== null)) return { ok: true, assignments };
  return reject(apiError('INVALID_REPLICA_ASSIGNMENT', 'partitions should be a consecutive 0-based integer sequence'));
}

function automaticAssignments({ image, decision, context }: Creation, topic: CreatableTopic): Assignments {
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    const message = 'Replication factor must be larger than 0, or -1 to use the default value.';
    return { ok: false, error: apiError('INVALID_REPLICATION_FACTOR', message) };
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    const message = 'Number of partitions was set to an invalid non-positive value.';
    return { ok: false, error: apiError('INVALID_PARTITIONS', message) };
  }
  const partitionCount = topic.numPartitions === -1 ? decision.view.number('num.partitions') : topic.numPartitions;
  const { view } = decision;
  const replicationFactor = topic.replicationFactor === -1 ? defaultReplicationFactor(image, view) : topic.replicationFactor;
  const spec = { partitionCount, replicationFactor, isFactorUnset: isFactorUnset(topic, view) };
  return placePartitions(image, spec, { ...context, view });
}

function defaultReplicationFactor(image: MetadataImage, view: ConfigView): number {
  return view.isSet('default.replication.factor')
    ? view.number('default.replication.factor')
    : unsetReplicationFactor(image, view);
}

/** Whether neither the client nor the operator has chosen the topic's replication factor. */
function isFactorUnset({ replicationFactor, assignments }: CreatableTopic, view: ConfigView): boolean {
  return replicationFactor === -1 && assignments.length === 0 && !view.isSet('default.replication.factor');
}

function describedConfigs({ decision, common }: Creation, topic: CreatableTopic, replicaCount: number): DescribedConfigs {
  const isCommon = topic.configs.length === 0;
  const cached = isCommon ? common.get(replicaCount) : undefined;
  if (cached !== undefined) return cached;
  const entries = describeConfigs({ type: 'topic', overrides: configsOf(topic) }, { view: decision.view, replicaCount });
  const described = entries.map(({ name, value, readOnly, configSource, isSensitive }) => ({
    name,
    value,
    readOnly,
    configSource,
    isSensitive,
  }));
  if (isCommon) common.set(replicaCount, described);
  return described;
}

/** Separates the topics that appear once, in request order, from the duplicated names. */
function splitDuplicates(topics: readonly CreatableTopic[]): { requested: CreatableTopic[]; duplicates: ReadonlySet<string> } {
  const seen = new Set<string>();
  const duplicates = new Set<string>();
  for (const { name } of topics) {
    if (seen.has(name)) duplicates.add(name);
    seen.add(name);
  }
  return { requested: topics.filter(({ name }) => !duplicates.has(name)), duplicates };
}

/** Returns the number of partitions requested for a topic, without validating it. */
export function partitionCountOf({ assignments, numPartitions }: CreatableTopic, view: ConfigView): number {
  if (assignments.length > 0) return assignments.length;
  return numPartitions === -1 ? view.number('num.partitions') : Math.max(numPartitions, 0);
}

function failedTopic(name: string, error: ApiError): TopicResult {
  return { name, ...error, topicConfigErrorCode: 0, numPartitions: -1, replicationFactor: -1, configs: [] };
}
