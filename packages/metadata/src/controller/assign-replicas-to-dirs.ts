/**
 * AssignReplicasToDirs (73): a broker reports which log directory holds each of its replicas (KIP-858).
 *
 * As in Kafka's `ReplicationControlManager.handleAssignReplicasToDirs`, a replica in an offline directory leaves the ISR and
 * loses leadership. In addition, a broker reports a corrupt log as "lost" (B3). It will fetch that log again, so the replica
 * also leaves the ELR. The report is rejected if no other replica could lead, because a partly readable log is better than
 * none.
 */

import { sometimes } from '@jackdaw/base';
import { ErrorCode, type AssignReplicasToDirsRequest, type AssignReplicasToDirsResponseDraft } from '@jackdaw/protocol';
import { isDirectoryOnline } from '../describe/partition-status.ts';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration, TopicImage } from '../image-parts.ts';
import { directoryIds, directoryOf, isReservedDirectory, type PartitionRegistration } from '../partition-registration.ts';
import type { ApiError } from './api-error.ts';
import { checkBrokerEpoch } from './broker-changes.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = AssignReplicasToDirsResponseDraft;

interface Assignment {
  readonly brokerId: number;
  readonly directoryId: string;
  /** False for the "lost" id, and for directories that are unregistered or have failed. */
  readonly isOnline: boolean;
}

export function assignReplicasToDirs(
  image: MetadataImage,
  request: AssignReplicasToDirsRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const { brokerId } = request;
  const decision = new Decision(image, context);
  const error = checkBrokerEpoch(image, brokerId, request.brokerEpoch);
  const broker = image.brokers.get(brokerId);
  if (error !== null) return decision.result(failedAssignReplicasToDirs(error));
  const directories = request.directories.map(({ id, topics }) => {
    const assignment = { brokerId, directoryId: id, isOnline: isOnlineAt(broker, id) };
    const results = topics.map(({ topicId, partitions }) => {
      const topic = image.topicsById.get(topicId);
      const assigned = partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode:
          topic === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : assignOne({ image, decision, topic, partitionIndex }, assignment),
      }));
      return { topicId, partitions: assigned };
    });
    return { id, topics: results };
  });
  return decision.result({ throttleTimeMs: 0, errorCode: 0, directories });
}

export function failedAssignReplicasToDirs(error: ApiError): Response {
  return { throttleTimeMs: 0, errorCode: error.errorCode, directories: [] };
}

interface AssignmentTarget {
  readonly image: MetadataImage;
  readonly decision: Decision;
  readonly topic: TopicImage;
  readonly partitionIndex: number;
}

function assignOne({ image, decision, topic, partitionIndex }: AssignmentTarget, assignment: Assignment): ErrorCode {
  const { brokerId, directoryId, isOnline } = assignment;
  const before = decision.partition(topic.id, partitionIndex);
  if (before === null) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (!before.replicas.includes(brokerId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  const directories = new Map([[brokerId, directoryId]]);
  if (isOnline) {
    sometimes('controller: replica has a directory again');
    const formerId = directoryOf(before, brokerId);
    // A replica that moves from a failed directory starts empty. A move between healthy directories keeps its data.
    const isEmpty =
      !isReservedDirectory(formerId ?? directoryIds.unassigned) && !isOnlineAt(image.brokers.get(brokerId), formerId);
    const emptyReplicas = isEmpty && formerId !== directoryId ? [brokerId] : [];
    decision.changePartition(topic, partitionIndex, { directories, emptyReplicas });
    return ErrorCode.NONE;
  }
  const isLost = directoryId === directoryIds.lost;
  if (isLost && isOnlyCandidate(image, before, brokerId)) sometimes('controller: damaged replica is the last hope');
  else if (isLost) sometimes('controller: damaged replica taken out of the ISR');
  if (isLost && isOnlyCandidate(image, before, brokerId)) return ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE;
  decision.changePartition(topic, partitionIndex, {
    directories,
    isr: before.isr.filter((id) => id !== brokerId),
    isAlive: (id) => id !== brokerId && image.isActiveBroker(id),
    ...(isLost ? { uncleanShutdownReplicas: [brokerId] } : {}),
  });
  return ErrorCode.NONE;
}

/** Whether this replica is the only one that could lead without losing committed records. */
function isOnlyCandidate(image: MetadataImage, before: PartitionRegistration, brokerId: number): boolean {
  const { isr, elr, lastKnownElr } = before;
  // With an empty ISR and ELR, only a replica in the last known ELR can be elected. Marking that replica's log as lost would
  // block the election forever, because there is no leader to refetch from.
  if (isr.length === 0 && elr.length === 0) return lastKnownElr.includes(brokerId);
  if (!isr.includes(brokerId) && !elr.includes(brokerId)) return false;
  const inSync = isr.filter((id) => id !== brokerId);
  const candidates = inSync.length > 0 ? inSync : elr.filter((id) => id !== brokerId);
  return !candidates.some((id) => image.isActiveBroker(id) && isOnlineAt(image.brokers.get(id), directoryOf(before, id)));
}

function isOnlineAt(broker: BrokerRegistration | undefined, directoryId: string | null): boolean {
  return broker !== undefined && isDirectoryOnline(broker, directoryId);
}
