/**
 * The handlers of all APIs that this broker serves, in the order of their keys.
 */
import { produceHandler } from '../00-produce.ts';
import { fetchHandler } from '../01-fetch.ts';
import { listOffsetsHandler } from '../02-list-offsets.ts';
import { metadataHandler } from '../03-metadata.ts';
import { offsetCommitHandler } from '../08-offset-commit.ts';
import { offsetFetchHandler } from '../09-offset-fetch.ts';
import { findCoordinatorHandler } from '../10-find-coordinator.ts';
import { joinGroupHandler } from '../11-join-group.ts';
import { heartbeatHandler } from '../12-heartbeat.ts';
import { leaveGroupHandler } from '../13-leave-group.ts';
import { syncGroupHandler } from '../14-sync-group.ts';
import { describeGroupsHandler } from '../15-describe-groups.ts';
import { listGroupsHandler } from '../16-list-groups.ts';
import { apiVersionsHandler } from '../18-api-versions.ts';
import { createTopicsHandler } from '../19-create-topics.ts';
import { deleteTopicsHandler } from '../20-delete-topics.ts';
import { deleteRecordsHandler } from '../21-delete-records.ts';
import { initProducerIdHandler } from '../22-init-producer-id.ts';
import { offsetForLeaderEpochHandler } from '../23-offset-for-leader-epoch.ts';
import { addPartitionsToTxnHandler } from '../24-add-partitions-to-txn.ts';
import { addOffsetsToTxnHandler } from '../25-add-offsets-to-txn.ts';
import { endTxnHandler } from '../26-end-txn.ts';
import { writeTxnMarkersHandler } from '../27-write-txn-markers.ts';
import { txnOffsetCommitHandler } from '../28-txn-offset-commit.ts';
import { resetLiveOffsetsHandler } from '../reset-live-offsets.ts';
import { describeAclsHandler } from '../29-describe-acls.ts';
import { createAclsHandler } from '../30-create-acls.ts';
import { deleteAclsHandler } from '../31-delete-acls.ts';
import { describeConfigsHandler } from '../32-describe-configs.ts';
import { alterConfigsHandler } from '../33-alter-configs.ts';
import { alterReplicaLogDirsHandler } from '../34-alter-replica-log-dirs.ts';
import { describeLogDirsHandler } from '../35-describe-log-dirs.ts';
import { createPartitionsHandler } from '../37-create-partitions.ts';
import { createDelegationTokenHandler } from '../38-create-delegation-token.ts';
import { renewDelegationTokenHandler } from '../39-renew-delegation-token.ts';
import { expireDelegationTokenHandler } from '../40-expire-delegation-token.ts';
import { describeDelegationTokenHandler } from '../41-describe-delegation-token.ts';
import { deleteGroupsHandler } from '../42-delete-groups.ts';
import { electLeadersHandler } from '../43-elect-leaders.ts';
import { incrementalAlterConfigsHandler } from '../44-incremental-alter-configs.ts';
import { offsetDeleteHandler } from '../47-offset-delete.ts';
import { describeClientQuotasHandler } from '../48-describe-client-quotas.ts';
import { alterClientQuotasHandler } from '../49-alter-client-quotas.ts';
import { describeUserScramCredentialsHandler } from '../50-describe-user-scram-credentials.ts';
import { alterUserScramCredentialsHandler } from '../51-alter-user-scram-credentials.ts';
import { describeQuorumHandler } from '../55-describe-quorum.ts';
import { updateFeaturesHandler } from '../57-update-features.ts';
import { describeClusterHandler } from '../60-describe-cluster.ts';
import { describeProducersHandler } from '../61-describe-producers.ts';
import { unregisterBrokerHandler } from '../64-unregister-broker.ts';
import { describeTransactionsHandler } from '../65-describe-transactions.ts';
import { listTransactionsHandler } from '../66-list-transactions.ts';
import { consumerGroupHeartbeatHandler } from '../68-consumer-group-heartbeat.ts';
import { consumerGroupDescribeHandler } from '../69-consumer-group-describe.ts';
import { getTelemetrySubscriptionsHandler } from '../71-get-telemetry-subscriptions.ts';
import { pushTelemetryHandler } from '../72-push-telemetry.ts';
import { listConfigResourcesHandler } from '../74-list-config-resources.ts';
import { describeTopicPartitionsHandler } from '../75-describe-topic-partitions.ts';
import { shareGroupHeartbeatHandler } from '../76-share-group-heartbeat.ts';
import { shareGroupDescribeHandler } from '../77-share-group-describe.ts';
import { addRaftVoterHandler } from '../80-add-raft-voter.ts';
import { removeRaftVoterHandler } from '../81-remove-raft-voter.ts';
import { shareFetchHandler } from '../78-share-fetch.ts';
import { shareAcknowledgeHandler } from '../79-share-acknowledge.ts';
import { streamsGroupHeartbeatHandler } from '../88-streams-group-heartbeat.ts';
import { streamsGroupDescribeHandler } from '../89-streams-group-describe.ts';
import { describeShareGroupOffsetsHandler } from '../90-describe-share-group-offsets.ts';
import { streamsGroupTopologyDescriptionUpdateHandler } from '../93-streams-group-topology-description-update.ts';
import { unregisterControllerHandler } from '../94-unregister-controller.ts';
import { alterPartitionReassignmentsHandler, listPartitionReassignmentsHandler } from '../45-reassignments.ts';
import { describeClientsHandler } from '../../features/telemetry/api/describe-clients.ts';
import { describeTopicUsageHandler } from '../../features/usage/api/describe-topic-usage.ts';
import { validateDeletionHandler } from '../validate-deletion.ts';
import { describeHealthHandler } from '../describe-health.ts';
import { describeLimitsHandler } from '../describe-limits.ts';
import { describePrincipalHandler } from '../describe-principal.ts';
import { describeSickBrokersHandler, sidelineBrokerHandler } from '../sidelining.ts';
import { importUsersHandler } from '../import-users.ts';
import { alterStoreHandler } from '../alter-store.ts';
import { describeBackupHandler } from '../../features/backup/api/describe-backup.ts';
import { describeMirrorSourceHandler, fetchMirrorSourceHandler } from '../../features/mirror/api/mirror-source.ts';
import { alterMirrorTopicsHandler, describeMirrorsHandler } from '../../features/mirror/api/mirrors.ts';
import { alterScheduledRecordsHandler, listScheduledRecordsHandler } from '../../features/schedule/api/scheduled-records.ts';
import { describeGroupLagHandler, describeLagHistoryHandler } from '../../features/lag/api/group-lag.ts';
import { updateShareLocksHandler } from '../../features/share/api/update-share-locks.ts';
import { listOverdueQueuesHandler } from '../../features/share/api/overdue-queues.ts';
import { describeDeduplicationHandler } from '../../features/dedup/api/describe-deduplication.ts';
import { alterShareRecordsHandler, describeShareRecordsHandler } from '../../features/share/api/share-records.ts';
import { describeShareBacklogHandler } from '../../features/share/api/share-backlog.ts';
import { saslHandshakeHandler, saslAuthenticateHandler } from '../17-sasl.ts';
import type { ApiHandler } from './handler.ts';
import { alterShareGroupOffsetsHandler, deleteShareGroupOffsetsHandler } from '../91-share-group-offsets.ts';
import {
  deleteShareGroupStateHandler,
  initializeShareGroupStateHandler,
  readShareGroupStateHandler,
  readShareGroupStateSummaryHandler,
  writeShareGroupStateHandler,
} from '../83-share-states.ts';

export const handlers: readonly ApiHandler[] = [
  produceHandler,
  fetchHandler,
  listOffsetsHandler,
  metadataHandler,
  offsetCommitHandler,
  offsetFetchHandler,
  findCoordinatorHandler,
  joinGroupHandler,
  heartbeatHandler,
  leaveGroupHandler,
  syncGroupHandler,
  describeGroupsHandler,
  listGroupsHandler,
  saslHandshakeHandler,
  apiVersionsHandler(() => servedApiKeys),
  createTopicsHandler,
  deleteTopicsHandler,
  deleteRecordsHandler,
  initProducerIdHandler,
  offsetForLeaderEpochHandler,
  addPartitionsToTxnHandler,
  addOffsetsToTxnHandler,
  endTxnHandler,
  writeTxnMarkersHandler,
  txnOffsetCommitHandler,
  describeAclsHandler,
  createAclsHandler,
  deleteAclsHandler,
  describeConfigsHandler,
  alterConfigsHandler,
  alterReplicaLogDirsHandler,
  describeLogDirsHandler,
  saslAuthenticateHandler,
  createPartitionsHandler,
  createDelegationTokenHandler,
  renewDelegationTokenHandler,
  expireDelegationTokenHandler,
  describeDelegationTokenHandler,
  deleteGroupsHandler,
  electLeadersHandler,
  incrementalAlterConfigsHandler,
  alterPartitionReassignmentsHandler,
  listPartitionReassignmentsHandler,
  offsetDeleteHandler,
  describeClientQuotasHandler,
  alterClientQuotasHandler,
  describeUserScramCredentialsHandler,
  alterUserScramCredentialsHandler,
  describeQuorumHandler,
  updateFeaturesHandler,
  describeClusterHandler,
  describeProducersHandler,
  unregisterBrokerHandler,
  describeTransactionsHandler,
  listTransactionsHandler,
  consumerGroupHeartbeatHandler,
  consumerGroupDescribeHandler,
  getTelemetrySubscriptionsHandler,
  pushTelemetryHandler,
  listConfigResourcesHandler,
  describeTopicPartitionsHandler,
  shareGroupHeartbeatHandler,
  shareGroupDescribeHandler,
  shareFetchHandler,
  shareAcknowledgeHandler,
  addRaftVoterHandler,
  removeRaftVoterHandler,
  initializeShareGroupStateHandler,
  readShareGroupStateHandler,
  writeShareGroupStateHandler,
  deleteShareGroupStateHandler,
  readShareGroupStateSummaryHandler,
  streamsGroupHeartbeatHandler,
  streamsGroupDescribeHandler,
  describeShareGroupOffsetsHandler,
  alterShareGroupOffsetsHandler,
  deleteShareGroupOffsetsHandler,
  streamsGroupTopologyDescriptionUpdateHandler,
  unregisterControllerHandler,
  listScheduledRecordsHandler,
  alterScheduledRecordsHandler,
  importUsersHandler,
  describeShareBacklogHandler,
  describeMirrorsHandler,
  alterMirrorTopicsHandler,
  describeMirrorSourceHandler,
  fetchMirrorSourceHandler,
  describeGroupLagHandler,
  describeLagHistoryHandler,
  alterStoreHandler,
  describeBackupHandler,
  describeClientsHandler,
  describeTopicUsageHandler,
  validateDeletionHandler,
  describeLimitsHandler,
  describeHealthHandler,
  updateShareLocksHandler,
  describeDeduplicationHandler,
  describeSickBrokersHandler,
  sidelineBrokerHandler,
  describeShareRecordsHandler,
  alterShareRecordsHandler,
  listOverdueQueuesHandler,
  describePrincipalHandler,
  resetLiveOffsetsHandler,
];

/** The API keys that ApiVersions advertises. */
export const servedApiKeys: readonly number[] = handlers.map(({ apiKey }) => apiKey);
