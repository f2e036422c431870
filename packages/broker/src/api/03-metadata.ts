/**
 * Metadata v0–13: the brokers of the client's listener, and topics with their leaders and replicas.
 *
 * v0's empty list and later versions' null mean all topics. Unknown topics are created when both the client (v4+) and
 * `auto.create.topics.enable` allow it, and named once they can be used. v12+ may ask by topic id alone. The controller
 * that is named is the quorum's leader when it is a live broker; any broker takes admin requests and forwards them.
 */
import {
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
import type { BrokerServices } from './broker-services.ts';
import { clusterOperations, describeCluster, noOperations, topicOperations } from './authorized-operations.ts';
import { to, type AccessGuard } from '../security/access-guard.ts';
import { defineHandler, type RequestContext } from './handler.ts';
import { endpointOf, endpointsOf } from '../replica/topic-lookup.ts';
import { mapInSlices } from '../time/map-in-slices.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');
const createTopic = to('CREATE', 'TOPIC');
const createInCluster = to('CREATE', 'CLUSTER');

/** Earlier versions that carry the field may not use it. */
const firstVersionWithTopicIds = 12;

type Topics = MetadataResponseDraft['topics'];
type TopicResponse = Topics[number];

export const metadataHandler = defineHandler({
  api: apis.metadata,
  access: ({ askedByHandler }) => askedByHandler(describeTopic, createInCluster, createTopic, describeCluster),
  handle: handleMetadata,
  refuse: (request, { errorCode }) => refuseAll(request, errorCode),
});

function refuseAll(request: MetadataRequest, errorCode: number): MetadataResponseDraft {
  // Not every version can say that a name is null; '' is what Kafka writes then.
  const topics = (request.topics ?? []).map(({ name, topicId }) => topicError({ name: name ?? '', topicId, errorCode }));
  return { throttleTimeMs: 0, brokers: [], topics, errorCode };
}

async function handleMetadata(
  broker: BrokerServices,
  request: MetadataRequest,
  context: RequestContext,
): Promise<MetadataResponseDraft> {
  if (context.version < firstVersionWithTopicIds && hasTopicIds(request)) return refuseAll(request, ErrorCode.INVALID_REQUEST);
  const wantsAll = request.topics === null || (context.version === 0 && request.topics.length === 0);
  const mayCreate = request.allowAutoTopicCreation && broker.config.view.boolean('auto.create.topics.enable');
  const { access } = context;
  const missing = wantsAll || !mayCreate ? [] : missingNames(broker, request);
  const creatable = new Set(missing.filter((name) => mayBeCreated(broker, name, access)));
  if (creatable.size > 0) {
    context.budget?.changed(creatable.size * broker.config.view.number('num.partitions'));
    await broker.topicCreation.create([...creatable]);
  }

  const image = broker.image();
  const operationsOf = (name: string): number =>
    request.includeTopicAuthorizedOperations ? topicOperations(access, name) : noOperations;
  const describe = (topic: TopicImage): TopicResponse =>
    topicResponse(image, topic, { context, operations: operationsOf(topic.name) });
  const allowed = (topic: TopicImage): TopicResponse | null =>
    access.wouldAllow(describeTopic, topic.name) ? describe(topic) : null;
  const uncreatable = new Set(missing.filter((name) => !creatable.has(name)));
  const inSlices = { work: 'Metadata', loop: broker };
  const topics = wantsAll
    ? (await mapInSlices(inSlices, image.topicsById.values(), allowed)).filter((topic) => topic !== null)
    : await mapInSlices(inSlices, distinct(request.topics ?? []), (wanted) =>
        findOrFail(image, wanted, { describe, access, uncreatable }),
      );
  const aliveIds = [...image.brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId);
  const listedIds = [...aliveIds, ...broker.recentlyFenced.listedFor(context.connection.clientSoftware)];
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

/** Versions 10 and 11 have a field for it, and no way to answer one that does not exist (KAFKA-12701). */
function hasTopicIds(request: MetadataRequest): boolean {
  return (request.topics ?? []).some(({ name, topicId }) => name === null || topicId !== zeroUuid);
}

/** Each topic once, as in Kafka: a long list of one name must not make an answer of many times its partitions. */
function distinct(wanted: NonNullable<MetadataRequest['topics']>): NonNullable<MetadataRequest['topics']> {
  const byKey = new Map(wanted.map((topic) => [topic.topicId === zeroUuid ? `name ${topic.name}` : topic.topicId, topic]));
  return [...byKey.values()];
}

/** Of topics that do not exist, or are just being created. */
function missingNames(broker: BrokerServices, request: MetadataRequest): string[] {
  const isMissing = (name: string): boolean => broker.image().topicByName(name) === null || broker.topicCreation.isUnderWay(name);
  const names = new Set<string>();
  for (const { name, topicId } of request.topics ?? []) {
    if (topicId === zeroUuid && name !== null && isMissing(name)) names.add(name);
  }
  return [...names];
}

/** Whether a client may have a topic made by asking for it. A topic that is there, or is being made, needs nobody's right. */
function mayBeCreated(broker: BrokerServices, name: string, access: AccessGuard): boolean {
  if (!access.wouldAllow(describeTopic, name)) return false;
  if (broker.image().topicByName(name) !== null || broker.topicCreation.isUnderWay(name)) return true;
  return access.wouldAllow(createInCluster, clusterResourceName) || access.allows(createTopic, name);
}

interface Description {
  readonly describe: (topic: TopicImage) => TopicResponse;
  readonly access: AccessGuard;
  /** Topics that do not exist, and that the client may not have made. */
  readonly uncreatable: ReadonlySet<string>;
}

/** Who may not see a topic is not told whether there is one. An id is no secret, and stays without a name. */
function findOrFail(
  image: MetadataImage,
  { name, topicId }: { name: string | null; topicId: string },
  { describe, access, uncreatable }: Description,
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
  return describeOrFail(image, name, describe);
}

function describeOrFail(image: MetadataImage, name: string, describe: Description['describe']): TopicResponse {
  const topic = image.topicByName(name);
  if (topic !== null) return describe(topic);
  const errorCode = invalidTopicName(name) === null ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION;
  return topicError({ name, topicId: zeroUuid, errorCode });
}

function topicError({ name, topicId, errorCode }: { name: string | null; topicId: string; errorCode: number }): TopicResponse {
  return { errorCode, name, topicId, isInternal: name !== null && isInternalTopic(name), partitions: [] };
}

function topicResponse(
  image: MetadataImage,
  topic: TopicImage,
  { context, operations }: { context: RequestContext; operations: number },
): TopicResponse {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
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
  const isReachable = isAt(image, leader, context.connection.listenerName);
  // From v6 on, a leader without this listener is told apart from no leader at all.
  const noListener = isLeaderAlive && context.version >= 6 ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE;
  // Clients of version 0 look up every replica among the brokers: they are told of those that are there, and that some are not.
  const isNamed = (id: number): boolean => context.version > 0 || isAt(image, id, context.connection.listenerName);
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

/** Whether a broker is alive, with an address on this listener. */
function isAt(image: MetadataImage, brokerId: number, listenerName: string): boolean {
  return image.brokers.get(brokerId)?.fenced === false && endpointOf(image, brokerId, listenerName) !== null;
}

export function controllerFor(broker: BrokerServices, aliveIds: readonly number[]): number {
  const controllerId = broker.controllerId();
  return aliveIds.includes(controllerId) ? controllerId : (aliveIds[0] ?? -1);
}
