/**
 * Builds the quorum leader's DescribeQuorum response: its term, the commit index, and the progress of each voter and observer.
 *
 * Kafka calls a Raft index an offset and a term a leader epoch, and its end offsets are exclusive. The leader measures the time
 * since it heard from a node in ticks. The last caught-up time is known only while a node is caught up, and is -1 otherwise.
 */
import type { NodeId } from '@jackdaw/base';
import { internalTopics } from '@jackdaw/metadata';
import { ErrorCode, errorName, isUuid, zeroUuid } from '@jackdaw/protocol';
import type { DescribeQuorumRequest, DescribeQuorumResponseDraft } from '@jackdaw/protocol';
import type { PeerStatus, RaftStatus } from '@jackdaw/raft';
import type { VoterEndpoint } from '../../runtime/rpc/voter-codec.ts';

export interface QuorumState {
  /** The quorum leader's status. */
  readonly status: RaftStatus;
  /** The length of one tick. */
  readonly tickMs: number;
  readonly wallMs: number;
  /** Returns the known endpoints of a voter or an observer. */
  readonly endpointsOf: (id: NodeId) => readonly VoterEndpoint[];
}

type PartitionData = DescribeQuorumResponseDraft['topics'][number]['partitions'][number];
type ReplicaState = PartitionData['currentVoters'][number];

export function describeQuorum(request: DescribeQuorumRequest, state: QuorumState): DescribeQuorumResponseDraft {
  const [topic, ...otherTopics] = request.topics;
  const [partition, ...otherPartitions] = topic?.partitions ?? [];
  const isMetadata = topic?.topicName === internalTopics.clusterMetadata && partition?.partitionIndex === 0;
  if (!isMetadata || otherTopics.length > 0 || otherPartitions.length > 0) return unknownPartitions(request);
  const { status, endpointsOf } = state;
  const ids = [...status.voters, ...status.observers].map(({ id }) => id);
  const nodes = ids.map((nodeId) => ({ nodeId, listeners: [...endpointsOf(nodeId)] }));
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    topics: [{ topicName: internalTopics.clusterMetadata, partitions: [describePartition(state)] }],
    nodes: nodes.filter(({ listeners }) => listeners.length > 0),
  };
}

function describePartition(state: QuorumState): PartitionData {
  const { status, wallMs } = state;
  const logEndOffset = status.lastIndex + 1;
  const leader = {
    replicaId: status.id,
    replicaDirectoryId: directoryIdOf(status.directoryId),
    logEndOffset,
    lastFetchTimestamp: wallMs,
    lastCaughtUpTimestamp: wallMs,
  };
  const peers = status.peers.map((peer) => replicaState(peer, state));
  return {
    partitionIndex: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    leaderId: status.id,
    leaderEpoch: status.term,
    highWatermark: status.commitIndex + 1,
    currentVoters: [leader, ...peers].toSorted((a, b) => a.replicaId - b.replicaId),
    observers: status.observers.map((observer) => replicaState(observer, state)),
  };
}

function replicaState(peer: PeerStatus, { status, tickMs, wallMs }: QuorumState): ReplicaState {
  const hasResponded = peer.directoryId !== null;
  const lastFetchTimestamp = hasResponded ? Math.round(wallMs - peer.lastContactTicks * tickMs) : -1;
  return {
    replicaId: peer.id,
    replicaDirectoryId: directoryIdOf(peer.directoryId),
    logEndOffset: hasResponded ? peer.matchIndex + 1 : -1,
    lastFetchTimestamp,
    lastCaughtUpTimestamp: peer.matchIndex >= status.lastIndex ? lastFetchTimestamp : -1,
  };
}

function directoryIdOf(directoryId: string | null): string {
  return directoryId !== null && isUuid(directoryId) ? directoryId : zeroUuid;
}

function unknownPartitions(request: DescribeQuorumRequest): DescribeQuorumResponseDraft {
  const error = {
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    errorMessage: errorName(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION),
  };
  const nothing = { leaderId: 0, leaderEpoch: 0, highWatermark: 0, currentVoters: [], observers: [] };
  const topics = request.topics.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error, ...nothing })),
  }));
  return { errorCode: ErrorCode.NONE, errorMessage: '', topics, nodes: [] };
}
