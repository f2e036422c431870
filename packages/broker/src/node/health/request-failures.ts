/**
 * Tells from a response whether the request failed on the broker's side. A client's own mistakes, quotas, rebalances and
 * redirections to a new leader do not count.
 */
import type { NodeId } from '@jackdaw/base';
import { partitionFor } from '@jackdaw/coordinator';
import { addressOf, coordinatorTopics, type MetadataImage, type TopicImage } from '@jackdaw/metadata';
import { ApiKey, ErrorCode } from '@jackdaw/protocol';

export type Operation = 'write' | 'read' | 'commit' | 'coordinator';

export interface WatchedApi {
  readonly operation: Operation;
  /** False if a request may legitimately take any time, such as a JoinGroup. */
  readonly isTimed: boolean;
}

export interface RequestFailure {
  readonly errorCode: ErrorCode;
  /** True if no client could have brought about the error. Only such failures make the cluster unhealthy. */
  readonly isBrokerFault: boolean;
  readonly cause: string;
  readonly topic: string | null;
}

export interface FailureContext {
  readonly nodeId: NodeId;
  readonly image: MetadataImage;
  readonly listenerName: string;
  readonly apiKey: number;
  readonly request: WatchedRequest;
  /** Why the coordinators' topics could not be created, by topic name. */
  readonly creationErrors: ReadonlyMap<string, string>;
}

/** The fields that are read from the requests and responses of the watched APIs. Each API has only some of them. */
export interface WatchedRequest {
  readonly maxWaitMs?: number;
  readonly groupId?: string | null;
  readonly transactionalId?: string | null;
  readonly keyType?: number;
}

interface Result {
  /** Present in the groups of an OffsetFetch response. */
  readonly groupId?: string;
  readonly errorCode?: ErrorCode;
  readonly errorMessage?: string | null;
}

export interface WatchedResponse extends Result {
  readonly responses?: readonly TopicResult[];
  readonly topics?: readonly TopicResult[];
  readonly coordinators?: readonly Result[];
  readonly groups?: readonly Result[];
}

interface TopicResult {
  readonly name?: string;
  readonly topic?: string;
  readonly topicId?: string;
  readonly partitionResponses?: readonly PartitionResult[];
  readonly partitions?: readonly PartitionResult[];
}

interface PartitionResult extends Result {
  readonly index?: number;
  readonly partitionIndex?: number;
}

function watch(operation: Operation, isTimed: boolean, apiKeys: readonly number[]): [number, WatchedApi][] {
  return apiKeys.map((apiKey) => [apiKey, { operation, isTimed }]);
}

export const watchedApis: ReadonlyMap<number, WatchedApi> = new Map([
  ...watch('write', true, [ApiKey.Produce]),
  ...watch('read', true, [ApiKey.Fetch, ApiKey.ShareFetch]),
  ...watch('read', false, [ApiKey.ListOffsets]),
  ...watch('commit', true, [ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit, ApiKey.EndTxn, ApiKey.ShareAcknowledge]),
  ...watch('coordinator', true, [ApiKey.FindCoordinator]),
  ...watch('coordinator', false, [ApiKey.JoinGroup, ApiKey.SyncGroup, ApiKey.OffsetFetch, ApiKey.InitProducerId]),
  ...watch('coordinator', false, [ApiKey.ConsumerGroupHeartbeat, ApiKey.ShareGroupHeartbeat, ApiKey.StreamsGroupHeartbeat]),
]);

/** A client can bring about some of these, for example by reading from a topic whose object store is down. */
const serverErrors: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.OFFSET_NOT_AVAILABLE,
]);
const none: readonly never[] = [];

/** A fast check for the usual case. */
export function hasErrors(response: WatchedResponse): boolean {
  if (isError(response)) return true;
  for (const topic of response.responses ?? response.topics ?? none) {
    for (const partition of topic.partitionResponses ?? topic.partitions ?? none) if (isError(partition)) return true;
  }
  return (response.coordinators ?? response.groups ?? none).some(isError);
}

/** Yields every failure in the response, because one topic's error must not hide the broker's fault in another. */
export function* findFailures(response: WatchedResponse, context: FailureContext): Generator<RequestFailure> {
  for (const result of [response, ...(response.coordinators ?? response.groups ?? none)]) {
    const failure = isError(result) ? classify(result, context, null) : null;
    if (failure !== null) yield failure;
  }
  const { image } = context;
  for (const { name, topic: topicName, topicId, partitionResponses, partitions } of response.responses ??
    response.topics ??
    none) {
    for (const result of partitionResponses ?? partitions ?? none) {
      if (!isError(result)) continue;
      const topic = image.topicsById.get(topicId ?? '') ?? image.topicByName(name ?? topicName ?? '');
      const failure = classify(result, context, topic && { topic, partition: result.index ?? result.partitionIndex ?? -1 });
      if (failure !== null) yield failure;
    }
  }
}

function isError({ errorCode }: Result): boolean {
  return errorCode !== undefined && errorCode !== ErrorCode.NONE;
}

interface TopicPartition {
  readonly topic: TopicImage;
  readonly partition: number;
}

function classify(result: Result, context: FailureContext, target: TopicPartition | null): RequestFailure | null {
  const { errorCode = ErrorCode.NONE } = result;
  const failure = { errorCode, isBrokerFault: false, cause: '', topic: target?.topic.name ?? null };
  if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR) return { ...failure, isBrokerFault: true };
  if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.NOT_COORDINATOR) {
    const cause = misdirection(errorCode === ErrorCode.NOT_COORDINATOR ? coordinatorPartition(result, context) : target, context);
    return cause === null ? null : { ...failure, isBrokerFault: true, cause };
  }
  if (context.apiKey === ApiKey.FindCoordinator && errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE) {
    return { ...failure, ...lookupFailure(result, context) };
  }
  // In a Produce response, CORRUPT_MESSAGE is about the client's batch.
  const isClientError = errorCode === ErrorCode.CORRUPT_MESSAGE && context.apiKey === ApiKey.Produce;
  return serverErrors.has(errorCode) && !isClientError ? failure : null;
}

/**
 * Returns null if a redirected client merely has old metadata. Otherwise the metadata keeps sending it here, and the result is
 * the cause, or '' if that is unknown.
 */
function misdirection(target: TopicPartition | null, { image, nodeId, listenerName }: FailureContext): string | null {
  const leaderId = target?.topic.partitions.get(target.partition)?.leader ?? -1;
  if (leaderId === nodeId) return '';
  const [own, leaders] = [nodeId, leaderId].map((id) => {
    const broker = image.brokers.get(id);
    return broker === undefined ? null : addressOf(broker, listenerName);
  });
  if (!own || !leaders || own.host !== leaders.host || own.port !== leaders.port) return null;
  return `brokers ${nodeId} and ${leaderId} advertise the same address on listener ${listenerName}`;
}

function coordinatorPartition(result: Result, { image, apiKey, request }: FailureContext): TopicPartition | null {
  // These go to a partition's leader, which is no coordinator.
  if (apiKey === ApiKey.Produce || apiKey === ApiKey.ShareFetch || apiKey === ApiKey.ShareAcknowledge) return null;
  const isTransaction = apiKey === ApiKey.EndTxn || apiKey === ApiKey.InitProducerId;
  const key = (isTransaction ? request.transactionalId : (result.groupId ?? request.groupId)) ?? null;
  const topic = image.topicByName((isTransaction ? coordinatorTopics.transaction : coordinatorTopics.group).name);
  return key === null || topic === null ? null : { topic, partition: partitionFor(key, topic.partitions.size) };
}

/** Every cluster must serve groups, but one that was never set up for transactions is not broken by a client that tries one. */
function lookupFailure(result: Result, context: FailureContext): Pick<RequestFailure, 'isBrokerFault' | 'cause'> {
  const isGroup = context.request.keyType === coordinatorTopics.group.keyType;
  const { name } = isGroup ? coordinatorTopics.group : coordinatorTopics.transaction;
  const creationError = context.image.topicByName(name) === null ? context.creationErrors.get(name) : undefined;
  const explanation = result.errorMessage === 'COORDINATOR_NOT_AVAILABLE' ? '' : (result.errorMessage ?? '');
  const cause = creationError === undefined ? explanation : `the topic ${name} cannot be created: ${creationError}`;
  return { isBrokerFault: isGroup, cause: cause.replace(/\.$/, '') };
}
