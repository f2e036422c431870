/**
 * FindCoordinator v0–6: returns the coordinator of a group or transactional id, on the client's listener. v4+ batches several
 * keys.
 *
 * The first request creates the internal topic. Clients get COORDINATOR_NOT_AVAILABLE until the partition has a live leader.
 *
 * Share coordinators (v6) are looked up only by brokers. While `share.version` disables share groups, no share coordinator
 * exists; Kafka would create its topic anyway.
 */
import { partitionFor } from '@jackdaw/coordinator';
import { aliveBrokers, allCoordinatorTopics, coordinatorTopics } from '@jackdaw/metadata';
import type { BrokerAddress, CoordinatorTopic } from '@jackdaw/metadata';
import { AclResource, apis, clusterResourceName, ErrorCode, errorName } from '@jackdaw/protocol';
import type { FindCoordinatorRequest, FindCoordinatorResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { naming, requires, requiresOfEach } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler, type AccessRule } from './dispatch/handler.ts';
import { hasShareGroups } from '../core/groups/share-groups.ts';

const firstBatchedVersion = 4;
const firstShareVersion = 6;
/** The required permission, indexed by key type. Only brokers may look up share coordinators. */
const needs = [to('DESCRIBE', 'GROUP'), to('DESCRIBE', 'TRANSACTIONAL_ID'), to('CLUSTER_ACTION', 'CLUSTER')] as const;
type Rule = AccessRule<FindCoordinatorRequest, FindCoordinatorResponseDraft>;

/** The access rules for single and batched requests, indexed by key type. */
const rules = needs.map((need) => {
  const nameOf = need.resourceType === AclResource.CLUSTER ? (): string => clusterResourceName : (key: string): string => key;
  const ofOne: Rule = requires(need, ({ key }) => nameOf(key));
  const ofMany: Rule = requiresOfEach('coordinatorKeys', 'coordinators', naming(need, nameOf));
  return { ofOne, ofMany };
});

const findsCoordinator: Rule = {
  needs,
  enforce: (attempt) => {
    const { body, context } = attempt;
    const rule = rules[body.keyType];
    // The handler rejects key types that this version does not have.
    if (rule === undefined || !hasKeyType(body.keyType, context.version)) return attempt.proceed(body);
    return (context.version >= firstBatchedVersion ? rule.ofMany : rule.ofOne).enforce(attempt);
  },
};

/** A share coordinator key has the form `group:topicId:partition`. */
const shareKeyPattern = /^\s*\S.*:[\w-]{22}:\d{1,10}$/s;

interface Coordinator {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

export const findCoordinatorHandler = defineHandler({
  api: apis.findCoordinator,
  access: () => findsCoordinator,
  handle: async (broker, request, { version, connection }) => {
    const keys = version >= firstBatchedVersion ? request.coordinatorKeys : [request.key];
    const error = hasKeyType(request.keyType, version) ? errorOf(broker, request.keyType) : failed(ErrorCode.INVALID_REQUEST);
    if (error !== null) return toResponse(keys, version, () => error);
    const topicName = coordinatorOfType(request.keyType)?.name ?? '';
    if (broker.image().topicByName(topicName) === null) await broker.topicCreation.create([topicName]);
    const alive = new Map(aliveBrokers(broker.image(), connection.listenerName).map((address) => [address.brokerId, address]));
    // Match the message that Kafka returns on success.
    const errorMessage = version >= firstBatchedVersion ? '' : errorName(ErrorCode.NONE);
    return toResponse(keys, version, (key) => coordinatorOf(broker, { key, topicName }, alive, errorMessage));
  },
  errorResponse: (request, { errorCode, errorMessage }, { version }) => {
    const keys = version >= firstBatchedVersion ? request.coordinatorKeys : [request.key];
    return toResponse(keys, version, () => failed(errorCode, errorMessage));
  },
});

function coordinatorOfType(keyType: number): CoordinatorTopic | undefined {
  return allCoordinatorTopics.find((topic) => topic.keyType === keyType);
}

function hasKeyType(keyType: number, version: number): boolean {
  const topic = coordinatorOfType(keyType);
  return topic !== undefined && (topic !== coordinatorTopics.share || version >= firstShareVersion);
}

function errorOf(broker: BrokerServices, keyType: number): Coordinator | null {
  const isDisabled = coordinatorOfType(keyType) === coordinatorTopics.share && !hasShareGroups(broker.image());
  return isDisabled ? failed(ErrorCode.COORDINATOR_NOT_AVAILABLE) : null;
}

function coordinatorOf(
  broker: BrokerServices,
  { key, topicName }: { key: string; topicName: string },
  alive: ReadonlyMap<number, BrokerAddress>,
  errorMessage: string,
): Coordinator {
  const topic = broker.image().topicByName(topicName);
  if (topicName === coordinatorTopics.share.name && !shareKeyPattern.test(key)) return failed(ErrorCode.INVALID_REQUEST);
  if (topic === null) return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const leader = alive.get(topic.partitions.get(partitionFor(key, topic.partitions.size))?.leader ?? -1);
  if (leader === undefined) return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const { brokerId: nodeId, host, port } = leader;
  return { errorCode: ErrorCode.NONE, errorMessage, nodeId, host, port };
}

function failed(errorCode: ErrorCode, errorMessage: string = errorName(errorCode)): Coordinator {
  return { errorCode, errorMessage, nodeId: -1, host: '', port: -1 };
}

function toResponse(
  keys: readonly string[],
  version: number,
  coordinatorFor: (key: string) => Coordinator,
): FindCoordinatorResponseDraft {
  if (version >= firstBatchedVersion) return { coordinators: keys.map((key) => ({ key, ...coordinatorFor(key) })) };
  return coordinatorFor(keys[0] ?? '');
}
