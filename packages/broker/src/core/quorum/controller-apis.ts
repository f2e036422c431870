/**
 * The controller's APIs, and the version that brokers use for each.
 *
 * Brokers always send the newest version. A client's version is handled by the broker that receives its request.
 */
import {
  allocateNodeIdKey,
  allocateNodeIdRequest,
  allocateNodeIdResponse,
  type Api,
  apis,
  confirmBackupKey,
  confirmBackupRequest,
  confirmBackupResponse,
  type MessageSchema,
  registerFirstUsersKey,
  registerFirstUsersRequest,
  registerFirstUsersResponse,
  recordManifestKey,
  recordManifestRequest,
  recordManifestResponse,
  reportStoreAheadKey,
  reportStoreAheadRequest,
  reportStoreAheadResponse,
  updateTiersKey,
  updateTiersRequest,
  updateTiersResponse,
} from '@jackdaw/protocol';
import type { ControllerApi } from './controller-client.ts';

function api<RequestDraft, Response>(
  apiKey: number,
  request: MessageSchema<unknown, RequestDraft>,
  response: MessageSchema<Response>,
): ControllerApi<RequestDraft, Response> {
  return { apiKey, apiVersion: request.versions[1], request, response };
}

/** Uses the newest version of a Kafka API. */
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
  /** Handled by the quorum leader, not by the controller's state machine. */
  describeQuorum: ofKafka(apis.describeQuorum),
  allocateProducerIds: ofKafka(apis.allocateProducerIds),
  updateFeatures: ofKafka(apis.updateFeatures),
  alterPartitionReassignments: ofKafka(apis.alterPartitionReassignments),
  createAcls: ofKafka(apis.createAcls),
  deleteAcls: ofKafka(apis.deleteAcls),
  createDelegationToken: ofKafka(apis.createDelegationToken),
  renewDelegationToken: ofKafka(apis.renewDelegationToken),
  expireDelegationToken: ofKafka(apis.expireDelegationToken),
  alterClientQuotas: ofKafka(apis.alterClientQuotas),
  alterUserScramCredentials: ofKafka(apis.alterUserScramCredentials),
  assignReplicasToDirs: ofKafka(apis.assignReplicasToDirs),
  /** Used by a node that has no id yet. */
  allocateNodeId: api(allocateNodeIdKey, allocateNodeIdRequest, allocateNodeIdResponse),
  registerFirstUsers: api(registerFirstUsersKey, registerFirstUsersRequest, registerFirstUsersResponse),
  importUsers: ofKafka(apis.importUsers),
  alterMirrorTopics: ofKafka(apis.alterMirrorTopics),
  updateTiers: api(updateTiersKey, updateTiersRequest, updateTiersResponse),
  confirmBackup: api(confirmBackupKey, confirmBackupRequest, confirmBackupResponse),
  recordManifest: api(recordManifestKey, recordManifestRequest, recordManifestResponse),
  reportStoreAhead: api(reportStoreAheadKey, reportStoreAheadRequest, reportStoreAheadResponse),
  alterStore: ofKafka(apis.alterStore),
  sidelineBroker: ofKafka(apis.sidelineBroker),
  describeSickBrokers: ofKafka(apis.describeSickBrokers),
  /** Voter changes are handled by the quorum leader, and require `kraft.version` 1. */
  addRaftVoter: ofKafka(apis.addRaftVoter),
  removeRaftVoter: ofKafka(apis.removeRaftVoter),
  updateRaftVoter: ofKafka(apis.updateRaftVoter),
};

/** Schemas by key, for the controller's side of the stream. */
export const controllerSchemas: ReadonlyMap<number, { request: MessageSchema; response: MessageSchema }> = new Map(
  Object.values(controllerApis).map(({ apiKey, request, response }) => [apiKey, { request, response }]),
);
