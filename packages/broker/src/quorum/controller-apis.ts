/**
 * The operations of the controller and the version in which each travels between brokers.
 *
 * Brokers of one cluster speak the newest version to each other; a client's version ends at its own broker.
 */
import {
  allocateNodeIdKey,
  allocateNodeIdRequest,
  allocateNodeIdResponse,
  type Api,
  apis,
  type MessageSchema,
  registerFirstUsersKey,
  registerFirstUsersRequest,
  registerFirstUsersResponse,
} from '@jackdaw/protocol';
import type { ControllerApi } from './controller-client.ts';

function api<RequestDraft, Response>(
  apiKey: number,
  request: MessageSchema<unknown, RequestDraft>,
  response: MessageSchema<Response>,
): ControllerApi<RequestDraft, Response> {
  return { apiKey, apiVersion: request.versions[1], request, response };
}

/** Brokers speak the newest version to each other. */
function ofKafka<RequestDraft, Response>({
  key,
  request,
  response,
}: Api<string, number, unknown, RequestDraft, Response>): ControllerApi<RequestDraft, Response> {
  return api(key, request, response);
}

export const controllerApis = {
  createTopics: ofKafka(apis.createTopics),
  deleteTopics: ofKafka(apis.deleteTopics),
  createPartitions: ofKafka(apis.createPartitions),
  alterConfigs: ofKafka(apis.alterConfigs),
  incrementalAlterConfigs: ofKafka(apis.incrementalAlterConfigs),
  electLeaders: ofKafka(apis.electLeaders),
  alterPartition: ofKafka(apis.alterPartition),
  brokerRegistration: ofKafka(apis.brokerRegistration),
  brokerHeartbeat: ofKafka(apis.brokerHeartbeat),
  unregisterBroker: ofKafka(apis.unregisterBroker),
  /** Answered by the quorum's leader beside the controller. */
  describeQuorum: ofKafka(apis.describeQuorum),
  allocateProducerIds: ofKafka(apis.allocateProducerIds),
  /** Only when all brokers know `jackdaw.version`. */
  updateFeatures: ofKafka(apis.updateFeatures),
  /** From `jackdaw.version` 1 on. */
  alterPartitionReassignments: ofKafka(apis.alterPartitionReassignments),
  /** From `jackdaw.version` 1 on, as all that follow here. */
  createAcls: ofKafka(apis.createAcls),
  deleteAcls: ofKafka(apis.deleteAcls),
  createDelegationToken: ofKafka(apis.createDelegationToken),
  renewDelegationToken: ofKafka(apis.renewDelegationToken),
  expireDelegationToken: ofKafka(apis.expireDelegationToken),
  alterClientQuotas: ofKafka(apis.alterClientQuotas),
  alterUserScramCredentials: ofKafka(apis.alterUserScramCredentials),
  assignReplicasToDirs: ofKafka(apis.assignReplicasToDirs),
  /** Before a node has an id. */
  allocateNodeId: api(allocateNodeIdKey, allocateNodeIdRequest, allocateNodeIdResponse),
  /** From `jackdaw.version` 2 on. */
  registerFirstUsers: api(registerFirstUsersKey, registerFirstUsersRequest, registerFirstUsersResponse),
  importUsers: ofKafka(apis.importUsers),
  /** Changes of voters, answered by the quorum's leader: from `kraft.version` 1 on. */
  addRaftVoter: ofKafka(apis.addRaftVoter),
  removeRaftVoter: ofKafka(apis.removeRaftVoter),
  updateRaftVoter: ofKafka(apis.updateRaftVoter),
};

/** Schemas by key, for the controller's side of the stream. */
export const controllerSchemas: ReadonlyMap<number, { request: MessageSchema; response: MessageSchema }> = new Map(
  Object.values(controllerApis).map(({ apiKey, request, response }) => [apiKey, { request, response }]),
);
