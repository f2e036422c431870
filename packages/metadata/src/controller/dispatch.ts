/**
 * Maps each Kafka API to its controller operation, for `ActiveController.handle`.
 *
 * An `isAtomic` operation is rejected unless it fits in one Raft entry. Other operations may be split, because every prefix of
 * their records leaves the cluster in a valid state.
 */

import {
  allocateNodeIdKey,
  confirmBackupKey,
  registerFirstUsersKey,
  recordManifestKey,
  reportStoreAheadKey,
  updateTiersKey,
  ApiKey,
  type AllocateNodeIdRequest,
  type AllocateProducerIdsRequest,
  type AlterClientQuotasRequest,
  type AlterConfigsRequest,
  type AlterMirrorTopicsRequest,
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionRequest,
  type AlterUserScramCredentialsRequest,
  type AssignReplicasToDirsRequest,
  type BrokerHeartbeatRequest,
  type BrokerRegistrationRequest,
  type ConfirmBackupRequest,
  type CreateAclsRequest,
  type CreateDelegationTokenRequest,
  type CreatePartitionsRequest,
  type CreateTopicsRequest,
  type DeleteAclsRequest,
  type DeleteTopicsRequest,
  type ElectLeadersRequest,
  type ExpireDelegationTokenRequest,
  type ImportUsersRequest,
  type IncrementalAlterConfigsRequest,
  type RegisterFirstUsersRequest,
  type RenewDelegationTokenRequest,
  type SidelineBrokerRequest,
  type UnregisterBrokerRequest,
  type UpdateFeaturesRequest,
  type UpdateTiersRequest,
} from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import { createAcls, deleteAcls, failedCreateAcls, failedDeleteAcls } from './acls.ts';
import { allocateNodeId, failedAllocateNodeId } from './allocate-node-id.ts';
import { allocateProducerIds, failedAllocateProducerIds } from './allocate-producer-ids.ts';
import { alterClientQuotas, failedAlterClientQuotas } from './alter-client-quotas.ts';
import { alterConfigs, failedAlterConfigs, incrementalAlterConfigs } from './alter-configs.ts';
import { alterMirrorTopics, failedAlterMirrorTopics } from './alter-mirror-topics.ts';
import { alterPartition, failedAlterPartition } from './alter-partition.ts';
import { alterPartitionReassignments, failedAlterPartitionReassignments } from './alter-partition-reassignments.ts';
import { alterUserScramCredentials, failedAlterUserScramCredentials } from './alter-user-scram-credentials.ts';
import type { ApiError } from './api-error.ts';
import { assignReplicasToDirs, failedAssignReplicasToDirs } from './assign-replicas-to-dirs.ts';
import { brokerHeartbeat, failedBrokerHeartbeat, prepareHeartbeat } from './broker-heartbeat.ts';
import { brokerRegistration, failedBrokerRegistration, prepareRegistration } from './broker-registration.ts';
import { confirmBackup, failedConfirmBackup } from './confirm-backup.ts';
import { createPartitions, failedCreatePartitions } from './create-partitions.ts';
import { createTopics, failedCreateTopics } from './create-topics.ts';
import {
  createDelegationToken,
  expireDelegationToken,
  failedTokenChange,
  failedCreateDelegationToken,
  renewDelegationToken,
} from './delegation-tokens.ts';
import { deleteTopics, failedDeleteTopics } from './delete-topics.ts';
import { electLeaders, failedElectLeaders } from './elect-leaders.ts';
import { failedImportUsers, importUsers } from './import-users.ts';
import {
  alterationInParts,
  creationInParts,
  deletionInParts,
  electionInParts,
  extensionInParts,
  type RequestSplitter,
} from './large-requests.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import { failedRegisterFirstUsers, registerFirstUsers } from './register-first-users.ts';
import { describeSickBrokers, failedDescribeSickBrokers, failedSidelineBroker, sidelineBroker } from './sideline-requests.ts';
import { alterStore, failedStoreRequest, recordManifest, reportStoreAhead } from './store-records.ts';
import { failedUpdateTiers, updateTiers } from './tiers.ts';
import { failedUnregisterBroker, prepareUnregistration, unregisterBroker } from './unregister-broker.ts';
import { failedUpdateFeatures, updateFeatures } from './update-features.ts';

export interface Operation {
  readonly isAtomic: boolean;
  readonly decide: (image: MetadataImage, body: unknown, context: ControllerContext) => OperationResult<unknown>;
  /** Builds the response for a request that failed as a whole. */
  readonly errorResponse: (error: ApiError, body: unknown) => unknown;
  /** For operations that may change thousands of partitions: yields all batches but the last, before `decide` runs. */
  readonly prepare?: (image: MetadataImage, body: unknown, context: ControllerContext) => Iterable<OperationResult<null>>;
  /** Splits a request that may name thousands of topics or partitions. */
  readonly division?: RequestSplitter<unknown, unknown>;
}

export const operationByKey: ReadonlyMap<number, Operation> = new Map<number, Operation>([
  [ApiKey.CreateTopics, divided(atomic<CreateTopicsRequest>(createTopics, failedCreateTopics), creationInParts)],
  [ApiKey.DeleteTopics, divided(atomic<DeleteTopicsRequest>(deleteTopics, failedDeleteTopics), deletionInParts)],
  [ApiKey.AlterConfigs, divided(atomic<AlterConfigsRequest>(alterConfigs, failedAlterConfigs), alterationInParts)],
  [ApiKey.CreatePartitions, divided(atomic<CreatePartitionsRequest>(createPartitions, failedCreatePartitions), extensionInParts)],
  [ApiKey.ElectLeaders, divided(divisible<ElectLeadersRequest>(electLeaders, failedElectLeaders), electionInParts)],
  [
    ApiKey.IncrementalAlterConfigs,
    divided(atomic<IncrementalAlterConfigsRequest>(incrementalAlterConfigs, failedAlterConfigs), alterationInParts),
  ],
  [
    ApiKey.AlterPartitionReassignments,
    atomic<AlterPartitionReassignmentsRequest>(alterPartitionReassignments, failedAlterPartitionReassignments),
  ],
  [ApiKey.AlterPartition, divisible<AlterPartitionRequest>(alterPartition, failedAlterPartition)],
  [
    ApiKey.BrokerRegistration,
    prepared(divisible<BrokerRegistrationRequest>(brokerRegistration, failedBrokerRegistration), prepareRegistration),
  ],
  [ApiKey.BrokerHeartbeat, prepared(divisible<BrokerHeartbeatRequest>(brokerHeartbeat, failedBrokerHeartbeat), prepareHeartbeat)],
  [
    ApiKey.UnregisterBroker,
    prepared(divisible<UnregisterBrokerRequest>(unregisterBroker, failedUnregisterBroker), prepareUnregistration),
  ],
  [ApiKey.AllocateProducerIds, atomic<AllocateProducerIdsRequest>(allocateProducerIds, failedAllocateProducerIds)],
  [ApiKey.UpdateFeatures, atomic<UpdateFeaturesRequest>(updateFeatures, failedUpdateFeatures)],
  [ApiKey.CreateAcls, atomic<CreateAclsRequest>(createAcls, failedCreateAcls)],
  [ApiKey.DeleteAcls, atomic<DeleteAclsRequest>(deleteAcls, failedDeleteAcls)],
  [
    ApiKey.AlterUserScramCredentials,
    atomic<AlterUserScramCredentialsRequest>(alterUserScramCredentials, failedAlterUserScramCredentials),
  ],
  [ApiKey.CreateDelegationToken, atomic<CreateDelegationTokenRequest>(createDelegationToken, failedCreateDelegationToken)],
  [ApiKey.RenewDelegationToken, atomic<RenewDelegationTokenRequest>(renewDelegationToken, failedTokenChange)],
  [ApiKey.ExpireDelegationToken, atomic<ExpireDelegationTokenRequest>(expireDelegationToken, failedTokenChange)],
  [ApiKey.AlterClientQuotas, atomic<AlterClientQuotasRequest>(alterClientQuotas, failedAlterClientQuotas)],
  [allocateNodeIdKey, atomic<AllocateNodeIdRequest>(allocateNodeId, failedAllocateNodeId)],
  [registerFirstUsersKey, atomic<RegisterFirstUsersRequest>(registerFirstUsers, failedRegisterFirstUsers)],
  [ApiKey.ImportUsers, atomic<ImportUsersRequest>(importUsers, failedImportUsers)],
  [ApiKey.AlterMirrorTopics, divisible<AlterMirrorTopicsRequest>(alterMirrorTopics, failedAlterMirrorTopics)],
  [updateTiersKey, divisible<UpdateTiersRequest>(updateTiers, failedUpdateTiers)],
  [recordManifestKey, atomic(recordManifest, failedStoreRequest)],
  [reportStoreAheadKey, atomic(reportStoreAhead, failedStoreRequest)],
  [ApiKey.AlterStore, divisible(alterStore, failedStoreRequest)],
  [ApiKey.SidelineBroker, atomic<SidelineBrokerRequest>(sidelineBroker, failedSidelineBroker)],
  [ApiKey.DescribeSickBrokers, atomic(describeSickBrokers, failedDescribeSickBrokers)],
  [confirmBackupKey, atomic<ConfirmBackupRequest>(confirmBackup, failedConfirmBackup)],
  [ApiKey.AssignReplicasToDirs, divisible<AssignReplicasToDirsRequest>(assignReplicasToDirs, failedAssignReplicasToDirs)],
]);

/** The API keys that the active controller handles. */
export const controllerApiKeys: ReadonlySet<number> = new Set(operationByKey.keys());

type Decide<Request> = (image: MetadataImage, request: Request, context: ControllerContext) => OperationResult<unknown>;
type ErrorResponseBuilder<Request> = (error: ApiError, request: Request) => unknown;

function atomic<Request>(decide: Decide<Request>, errorResponse: ErrorResponseBuilder<Request>): Operation {
  return { ...divisible(decide, errorResponse), isAtomic: true };
}

/** Creates a non-atomic operation. This is where a request body is cast to its API's type. */
function divisible<Request>(decide: Decide<Request>, errorResponse: ErrorResponseBuilder<Request>): Operation {
  return {
    isAtomic: false,
    decide: (image, body, context) => decide(image, body as Request, context),
    errorResponse: (error, body) => errorResponse(error, body as Request),
  };
}

function divided<Request, Response>(operation: Operation, division: RequestSplitter<Request, Response>): Operation {
  return { ...operation, division: division as unknown as RequestSplitter<unknown, unknown> };
}

function prepared<Request>(
  operation: Operation,
  prepare: (image: MetadataImage, request: Request, context: ControllerContext) => Iterable<OperationResult<null>>,
): Operation {
  return { ...operation, prepare: (image, body, context) => prepare(image, body as Request, context) };
}
