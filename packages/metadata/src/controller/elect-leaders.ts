/**
 * ElectLeaders (43): triggers preferred (type 0) or unclean (type 1) leader elections (KIP-460).
 *
 * An unclean election may lose committed records and ignores the topic's config. A request without a partition list covers all
 * partitions, and its response omits those that needed no election.
 *
 * If no replica can lead, an unclean election gives up those on disks that are no longer configured, and they start empty.
 */

import { sometimes } from '@jackdaw/base';
import { ErrorCode, type ElectLeadersRequest, type ElectLeadersResponseDraft } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import { unconfiguredPathOf } from '../log-dir-paths.ts';
import { hasPreferredLeader, type PartitionRegistration } from '../partition-registration.ts';
import { noLeader } from '../records.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import { Decision, defaultDirectory } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = ElectLeadersResponseDraft;

const preferredElection = 0;
const uncleanElection = 1;

export function electLeaders(
  image: MetadataImage,
  request: ElectLeadersRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const { electionType, topicPartitions } = request;
  if (electionType !== preferredElection && electionType !== uncleanElection) {
    return decision.result(failedElectLeaders(apiError('INVALID_REQUEST', `Unknown election type ${electionType}`)));
  }
  const isUnclean = electionType === uncleanElection;
  const requested = topicPartitions ?? everyPartition(image);
  const replicaElectionResults = requested.map(({ topic, partitions }) => {
    const results = partitions.map((partitionId) => ({
      partitionId,
      ...electOne(image, decision, { topicName: topic, partitionId, isUnclean }),
    }));
    const reported = topicPartitions !== null ? results : results.filter((it) => it.errorCode !== ErrorCode.ELECTION_NOT_NEEDED);
    return { topic, partitionResult: reported };
  });
  return decision.result({ throttleTimeMs: 0, errorCode: 0, replicaElectionResults });
}

export function failedElectLeaders(error: ApiError): Response {
  return { throttleTimeMs: 0, errorCode: error.errorCode, replicaElectionResults: [] };
}

export function isElectionNeeded(electionType: number, registration: PartitionRegistration): boolean {
  return electionType === uncleanElection ? registration.leader === noLeader : !hasPreferredLeader(registration);
}

function everyPartition(image: MetadataImage): { topic: string; partitions: number[] }[] {
  return [...image.topicsById.values()].map((topic) => ({ topic: topic.name, partitions: [...topic.partitions.keys()] }));
}

function electOne(
  image: MetadataImage,
  decision: Decision,
  { topicName, partitionId, isUnclean }: { topicName: string; partitionId: number; isUnclean: boolean },
): ApiError {
  const topic = image.topicByName(topicName);
  if (topic === null) return apiError('UNKNOWN_TOPIC_OR_PARTITION', `No such topic as ${topicName}`);
  const registration = decision.partition(topic.id, partitionId);
  if (registration === null) {
    return apiError('UNKNOWN_TOPIC_OR_PARTITION', `No such partition as ${topicName}-${partitionId}`);
  }
  const isNeeded = isElectionNeeded(isUnclean ? uncleanElection : preferredElection, registration);
  if (!isNeeded) sometimes('controller: requested election is not needed');
  if (!isNeeded) return apiError('ELECTION_NOT_NEEDED', 'Leader election not needed for topic partition.');
  if (!isUnclean && decision.isPreferredFarBehind(topic.id, partitionId, registration)) {
    const message = `Broker ${registration.replicas[0]} is over 5 s behind the leader. Retry when it has caught up.`;
    return apiError('PREFERRED_LEADER_NOT_AVAILABLE', message);
  }
  const election = isUnclean ? 'unclean' : 'preferred';
  const isElected = decision.changePartition(topic, partitionId, { election }) !== null;
  if (isElected || (isUnclean && electEmptyReplica(image, decision, topic, partitionId))) {
    sometimes('controller: leader elected on demand');
    return noError;
  }
  return isUnclean
    ? apiError('ELIGIBLE_LEADERS_NOT_AVAILABLE', 'Eligible topic partition leaders are not available.')
    : apiError('PREFERRED_LEADER_NOT_AVAILABLE', 'The preferred leader was not available.');
}

/** Moves the replicas of running brokers off their unconfigured disks, and elects one. Returns false if there are none. */
function electEmptyReplica(image: MetadataImage, decision: Decision, topic: TopicImage, partitionId: number): boolean {
  const before = decision.partition(topic.id, partitionId);
  const emptyReplicas = before?.replicas.filter(
    (id) => image.isActiveBroker(id) && unconfiguredPathOf(image, before, id) !== null,
  );
  if (emptyReplicas === undefined || emptyReplicas.length === 0) return false;
  const directories = new Map(emptyReplicas.map((id) => [id, defaultDirectory(image, id)]));
  return decision.changePartition(topic, partitionId, { election: 'unclean', directories, emptyReplicas }) !== null;
}
