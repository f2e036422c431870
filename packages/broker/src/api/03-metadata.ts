/**
 * Metadata v0–13: returns the brokers on the client's listener, and topics with their leaders and replicas.
 *
 * An empty list in v0, or null in later versions, means all topics. Unknown topics are created if both the client (v4+) and
 * `auto.create.topics.enable` allow it, and are returned once they are usable. v12+ can look up a topic by id alone. The
 * reported controller is the quorum leader if that is a live broker. Any broker accepts admin requests and forwards them.
 */
import {
  isBrokerTopic,
  invalidTopicName,
  isInternalTopic,
  type MetadataImage,
  type PartitionRegistration,
  type TopicImage,
} from '@jackdaw/metadata';
import {
  apis,
  clusterResourceName,
  ErrorCode,
  type MetadataRequest,
  type MetadataResponseDraft,
  zeroUuid,
} from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { clusterOperations, describeCluster, noOperations, topicOperations } from './shared/authorized-operations.ts';
import { to, type AccessGuard } from '../core/security/access-guard.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { endpointOf, endpointsOf } from '../core/replica/topic-lookup.ts';
import { mapInSlices } from '../runtime/time/map-in-slices.ts';
import { actorOf } from '../core/security/audit-entry.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');
const createTopic = to('CREATE', 'TOPIC');
const createInCluster = to('CREATE', 'CLUSTER');

/** The first Metadata version that may look up topics by id. Versions 10 and 11 have the field, but must not use it. */
const firstVersionWithTopicIds = 12;

type Topics = MetadataResponseDraft['topics'];
type TopicResponse = Topics[number];

export const metadataHandler = defineHandler({
  api: apis.metadata,
  access: ({ checkedByHandler }) => checkedByHandler(describeTopic, createInCluster, createTopic, describeCluster),
  cost: { impliedElements: describedElements },
  handle: handleMetadata,
  errorResponse: (request, { errorCode }) => rejectAll(request, errorCode),
});

function rejectAll(request: MetadataRequest, errorCode: ErrorCode): MetadataResponseDraft {
  // Not every version can encode a null name, so write '' as Kafka does.
  const topics = (request.topics ?? []).map(({ name, topicId }) => topicError({ name: name ?? '', topicId, errorCode }));
  return { throttleTimeMs: 0, brokers: [], topics, errorCode };
}

async function handleMetadata(
  broker: BrokerServices,
  request: MetadataRequest,
  context: RequestContext,
): Promise<MetadataResponseDraft> {
  if (context.version < firstVersionWithTopicIds && hasTopicIds(request)) return rejectAll(request, ErrorCode.INVALID_REQUEST);
  const delay = broker.workarounds.metadataDelay.maybeDelay(context.connection, context.version);
  if (delay !== null) await delay;
  const wantsAll = request.topics === null || (context.version === 0 && request.topics.length === 0);
  const mayCreate = request.allowAutoTopicCreation && broker.config.view.boolean('auto.create.topics.enable');
  const { access } = context;
  const missing = wantsAll || !mayCreate ? [] : missingNames(broker, request);
  const creatable = new Set(missing.filter((name) => mayBeCreated(broker, name, access)));
  if (creatable.size > 0) {
    const grants = access.wouldAllow(createInCluster, clusterResourceName)
      ? [access.grantingGroup(createInCluster, clusterResourceName)]
      : Array.from(creatable, (name) => access.grantingGroup(createTopic, name));
    await broker.topicCreation.create([...creatable], {
      user: context.connection.owner,
      quota: context.quota,
      actor: actorOf(context, grants),
    });
  }

  const image = broker.image();
  const operationsOf = (name: string): number =>
    request.includeTopicAuthorizedOperations ? topicOperations(access, name) : noOperations;
  const describe = (topic: TopicImage): TopicResponse => topicResponse(image, topic, context, operationsOf(topic.name));
  const allowed = (topic: TopicImage): TopicResponse | null =>
    access.wouldAllow(describeTopic, topic.name) ? describe(topic) : null;
  const uncreatable = new Set(missing.filter((name) => !creatable.has(name)));
  const inSlices = { work: 'Metadata', loop: broker, owner: context.connection.owner };
  const topics = wantsAll
    ? (await mapInSlices(inSlices, image.topicsById.values(), allowed)).filter((topic) => topic !== null)
    : await mapInSlices(inSlices, distinct(request.topics ?? []), (requested) =>
        findOrFail(image, requested, { describe, operationsOf, access, uncreatable }),
      );
  const aliveIds = [...image.brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId);
  const listedIds = [...aliveIds, ...broker.workarounds.recentlyFenced.listedFor(context.connection, context.version)];
  return {
    throttleTimeMs: 0,
    brokers: endpointsOf(image, listedIds, context.connection.listenerName),
    clusterId: broker.clusterId(),
    controllerId: controllerFor(broker, aliveIds),
    topics,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations ? clusterOperations(access) : noOperations,
    errorCode: ErrorCode.NONE,
  };
}

/** Detects lookups by topic id. Versions 10 and 11 have the field but cannot report an unknown id (KAFKA-12701). */
function hasTopicIds(request: MetadataRequest): boolean {
  return (request.topics ?? []).some(({ name, topicId }) => name === null || topicId !== zeroUuid);
}

/** Removes duplicate topics, as Kafka does, so that repeating one name cannot inflate the response. */
function distinct(requested: NonNullable<MetadataRequest['topics']>): NonNullable<MetadataRequest['topics']> {
  const byKey = new Map(requested.map((topic) => [topic.topicId === zeroUuid ? `name ${topic.name}` : topic.topicId, topic]));
  return [...byKey.values()];
}

/** Returns the requested topic names that do not exist or are still being created. */
function missingNames(broker: BrokerServices, request: MetadataRequest): string[] {
  const isMissing = (name: string): boolean => broker.image().topicByName(name) === null || broker.topicCreation.isPending(name);
  const names = new Set<string>();
  for (const { name, topicId } of request.topics ?? []) {
    if (topicId === zeroUuid && name !== null && isMissing(name)) names.add(name);
  }
  return [...names];
}

/** Whether the client may auto-create the topic. If it exists or is already being created, no CREATE permission is needed. */
function mayBeCreated(broker: BrokerServices, name: string, access: AccessGuard): boolean {
  if (!access.wouldAllow(describeTopic, name)) return false;
  if (broker.image().topicByName(name) !== null || broker.topicCreation.isPending(name)) return true;
  return access.wouldAllow(createInCluster, clusterResourceName) || access.allows(createTopic, name);
}

interface Description {
  readonly describe: (topic: TopicImage) => TopicResponse;
  readonly operationsOf: (name: string) => number;
  readonly access: AccessGuard;
  /** Missing topics that the client is not authorized to create. */
  readonly uncreatable: ReadonlySet<string>;
}

/** Describes one requested topic. An unauthorized client does not learn whether a name exists, or which name an id belongs to. */
function findOrFail(
  image: MetadataImage,
  { name, topicId }: { name: string | null; topicId: string },
  { describe, operationsOf, access, uncreatable }: Description,
): TopicResponse {
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  if (topicId !== zeroUuid) {
    const topic = image.topicsById.get(topicId);
    if (topic === undefined) return topicError({ name: null, topicId, errorCode: ErrorCode.UNKNOWN_TOPIC_ID });
    return access.allows(describeTopic, topic.name) ? describe(topic) : topicError({ name: null, topicId, errorCode });
  }
  if (name === null) return topicError({ name, topicId, errorCode: ErrorCode.INVALID_REQUEST });
  if (!access.allows(describeTopic, name)) return { ...topicError({ name, topicId, errorCode }), isInternal: false };
  if (uncreatable.has(name)) return topicError({ name, topicId, errorCode });
  const topic = image.topicByName(name);
  if (topic !== null) return describe(topic);
  const missingCode = invalidTopicName(name) === null ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION;
  // As in Kafka, a client can learn what it may do with a topic before it creates the topic.
  return { ...topicError({ name, topicId: zeroUuid, errorCode: missingCode }), topicAuthorizedOperations: operationsOf(name) };
}

function topicError({ name, topicId, errorCode }: { name: string | null; topicId: string; errorCode: ErrorCode }): TopicResponse {
  return { errorCode, name, topicId, isInternal: name !== null && isInternalTopic(name), partitions: [] };
}

function topicResponse(image: MetadataImage, topic: TopicImage, context: RequestContext, operations: number): TopicResponse {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isBrokerTopic(image, topic.name),
    partitions: [...topic.partitions].map(([index, registration]) => partitionResponse(image, { index, registration, context })),
    topicAuthorizedOperations: operations,
  };
}

function partitionResponse(
  image: MetadataImage,
  { index, registration, context }: { index: number; registration: PartitionRegistration; context: RequestContext },
): TopicResponse['partitions'][number] {
  const { leader, leaderEpoch, replicas, isr } = registration;
  const isLeaderAlive = image.brokers.get(leader)?.fenced === false;
  const isReachable = isReachableOn(image, leader, context.connection.listenerName);
  // From v6, a leader that lacks this listener is distinguished from having no leader.
  const noListener = isLeaderAlive && context.version >= 6 ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE;
  // v0 clients look up every replica in the broker list, so list only live replicas and report REPLICA_NOT_AVAILABLE.
  const isNamed = (id: number): boolean => context.version > 0 || isReachableOn(image, id, context.connection.listenerName);
  const replicaNodes = replicas.filter(isNamed);
  const noReplica = replicaNodes.length < replicas.length ? ErrorCode.REPLICA_NOT_AVAILABLE : ErrorCode.NONE;
  return {
    errorCode: isReachable ? noReplica : noListener,
    partitionIndex: index,
    leaderId: isReachable ? leader : -1,
    leaderEpoch,
    replicaNodes,
    isrNodes: isr.filter(isNamed),
    offlineReplicas: replicas.filter((id) => image.brokers.get(id)?.fenced !== false),
  };
}

/** Whether the broker is unfenced and has an endpoint on this listener. */
function isReachableOn(image: MetadataImage, brokerId: number, listenerName: string): boolean {
  return image.brokers.get(brokerId)?.fenced === false && endpointOf(image, brokerId, listenerName) !== null;
}

export function controllerFor(broker: Pick<BrokerServices, 'controllerId'>, aliveIds: readonly number[]): number {
  const controllerId = broker.controllerId();
  return aliveIds.includes(controllerId) ? controllerId : (aliveIds[0] ?? -1);
}

/** Counts the topics and partitions that the response will describe. */
function describedElements(broker: BrokerServices, { topics }: MetadataRequest, version: number): number {
  // In version 0, an empty list means all topics.
  if (topics === null || (version === 0 && topics.length === 0)) return broker.admission.clusterElements();
  const image = broker.image();
  let elements = 0;
  for (const { name, topicId } of topics) {
    elements += 1 + ((image.topicsById.get(topicId) ?? image.topicByName(name ?? ''))?.partitions.size ?? 0);
  }
  return elements;
}
