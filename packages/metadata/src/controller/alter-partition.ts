/**
 * AlterPartition (56): a partition's leader proposes a new ISR, or reports that it has recovered.
 *
 * The update is a compare-and-set on (leaderEpoch, partitionEpoch) (A15). A replica may join only if its broker is registered,
 * unfenced, not shutting down and still in the epoch that the leader saw (A14, KIP-841, KIP-903). Its log must not be marked
 * lost: a corrupt log is fetched again first (B3). A rejected partition does not affect the others in the request.
 */

import { sometimes } from '@jackdaw/base';
import { ErrorCode, type AlterPartitionRequest, type AlterPartitionResponseDraft } from '@jackdaw/protocol';
import { isDirectoryOnline } from '../describe/partition-status.ts';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import { directoryOf, type PartitionRegistration } from '../partition-registration.ts';
import { leaderRecovered, leaderRecovering } from '../records.ts';
import { canSpare } from '../sideline.ts';
import type { ApiError } from './api-error.ts';
import { checkBrokerEpoch } from './broker-changes.ts';
import type { BrokerHeartbeats } from './broker-heartbeats.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = AlterPartitionResponseDraft;
type AlteredPartition = AlterPartitionRequest['topics'][number]['partitions'][number];
type PartitionResult = AlterPartitionResponseDraft['topics'][number]['partitions'][number];

interface Member {
  readonly brokerId: number;
  /** The broker epoch that the leader saw, or −1 to skip the check. */
  readonly brokerEpoch: number;
}

/** The first API version in which the proposed ISR includes broker epochs. */
const firstVersionWithEpochs = 3;

export function alterPartition(
  image: MetadataImage,
  request: AlterPartitionRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const error = checkBrokerEpoch(image, request.brokerId, request.brokerEpoch);
  if (error !== null) return decision.result(failedAlterPartition(error));
  const hasEpochs = context.apiVersion >= firstVersionWithEpochs;
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = image.topicsById.get(topicId);
    const results = partitions.map((partition) => {
      if (topic === undefined) return failed(partition, ErrorCode.UNKNOWN_TOPIC_ID);
      const proposal = {
        image,
        heartbeats: context.heartbeats,
        topic,
        partition,
        leader: request.brokerId,
        isr: isrOf(partition, hasEpochs),
      };
      return alterOne(decision, proposal);
    });
    return { topicId, partitions: results };
  });
  return decision.result({ throttleTimeMs: 0, errorCode: 0, topics });
}

export function failedAlterPartition(error: ApiError): Response {
  return { throttleTimeMs: 0, errorCode: error.errorCode, topics: [] };
}

interface Proposal {
  readonly image: MetadataImage;
  readonly heartbeats: BrokerHeartbeats;
  readonly topic: TopicImage;
  readonly partition: AlteredPartition;
  /** The broker that sent the request. */
  readonly leader: number;
  readonly isr: readonly Member[];
}

function isrOf(partition: AlteredPartition, hasEpochs: boolean): readonly Member[] {
  return hasEpochs ? partition.newIsrWithEpochs : partition.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }));
}

function alterOne(decision: Decision, proposal: Proposal): PartitionResult {
  const { topic, partition, isr, leader } = proposal;
  const before = decision.partition(topic.id, partition.partitionIndex);
  if (before === null) return failed(partition, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const errorCode = checkEpochs(before, proposal) ?? checkProposal(before, proposal) ?? checkMembers(before, proposal);
  if (errorCode !== null) return failed(partition, errorCode);
  if (addsSpareBroker(decision, before, proposal)) return failed(partition, ErrorCode.INELIGIBLE_REPLICA);
  const changed = decision.changePartition(topic, partition.partitionIndex, {
    isr: isr.map(({ brokerId }) => brokerId),
    leaderRecoveryState: partition.leaderRecoveryState === leaderRecovering ? leaderRecovering : leaderRecovered,
  });
  const after = changed ?? before;
  // The change completed a reassignment and moved leadership, so the sender must refresh its metadata.
  if (after.leaderEpoch !== before.leaderEpoch && after.leader !== leader) return failed(partition, ErrorCode.NEW_LEADER_ELECTED);
  return {
    partitionIndex: partition.partitionIndex,
    errorCode: 0,
    leaderId: after.leader,
    leaderEpoch: after.leaderEpoch,
    isr: after.isr,
    leaderRecoveryState: after.leaderRecoveryState,
    partitionEpoch: after.partitionEpoch,
  };
}

/** A higher epoch than ours means that this controller is stale. A lower one means that the leader is. */
function checkEpochs(before: PartitionRegistration, { partition, leader }: Proposal): ErrorCode | null {
  coverStaleEpochs(before, partition);
  if (partition.leaderEpoch > before.leaderEpoch) return ErrorCode.NOT_CONTROLLER;
  if (partition.partitionEpoch > before.partitionEpoch) return ErrorCode.NOT_CONTROLLER;
  if (partition.leaderEpoch < before.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (leader !== before.leader) return ErrorCode.INVALID_REQUEST;
  if (partition.partitionEpoch < before.partitionEpoch) return ErrorCode.INVALID_UPDATE_VERSION;
  return null;
}

/** Records simulator coverage of requests with stale epochs. */
function coverStaleEpochs(before: PartitionRegistration, { leaderEpoch, partitionEpoch }: AlteredPartition): void {
  if (leaderEpoch < before.leaderEpoch) sometimes('controller: ISR change of an old leader rejected');
  else if (partitionEpoch < before.partitionEpoch) sometimes('controller: outdated ISR change rejected');
}

function checkProposal(before: PartitionRegistration, { partition, isr }: Proposal): ErrorCode | null {
  const ids = isr.map(({ brokerId }) => brokerId);
  const isSubset = ids.every((id) => before.replicas.includes(id)) && new Set(ids).size === ids.length;
  if (!isSubset || !ids.includes(before.leader)) return ErrorCode.INVALID_REQUEST;
  const isRecovering = partition.leaderRecoveryState === leaderRecovering;
  if (isRecovering && (ids.length > 1 || before.leaderRecoveryState === leaderRecovered)) return ErrorCode.INVALID_REQUEST;
  return null;
}

function checkMembers(before: PartitionRegistration, { image, heartbeats, isr }: Proposal): ErrorCode | null {
  const isIneligible = ({ brokerId, brokerEpoch }: Member): boolean => {
    if (!image.isActiveBroker(brokerId)) return true;
    const broker = image.brokers.get(brokerId);
    // The leader's view of the replica may predate a disk failure.
    const isOnline = broker !== undefined && isDirectoryOnline(broker, directoryOf(before, brokerId));
    // A broker without a session is being fenced. The record that says so follows the last of its partitions.
    if (!before.isr.includes(brokerId) && !(isOnline && heartbeats.hasSession(brokerId))) return true;
    return brokerEpoch !== -1 && broker?.brokerEpoch !== brokerEpoch;
  };
  const hasIneligible = isr.some(isIneligible);
  if (hasIneligible) sometimes('controller: ISR with an ineligible replica rejected');
  return hasIneligible ? ErrorCode.INELIGIBLE_REPLICA : null;
}

/** Whether the proposal adds a sidelined broker that the partition does not need. */
function addsSpareBroker(decision: Decision, before: PartitionRegistration, { image, topic, isr }: Proposal): boolean {
  return isr.some(
    ({ brokerId }) =>
      image.isSidelined(brokerId) &&
      !before.isr.includes(brokerId) &&
      canSpare(image, before, brokerId, decision.electionConfig(topic).minIsr),
  );
}

function failed(partition: AlteredPartition, errorCode: ErrorCode): PartitionResult {
  return {
    partitionIndex: partition.partitionIndex,
    errorCode,
    leaderId: 0,
    leaderEpoch: 0,
    isr: [],
    leaderRecoveryState: 0,
    partitionEpoch: 0,
  };
}
