/**
 * Builds the quorum leader's DescribeQuorum response: its term, the commit index, and the progress of each voter and observer.
 *
 * Kafka calls a Raft index an offset and a term a leader epoch, and its end offsets are exclusive. The leader measures the time
 * since it heard from a node in ticks. The last caught-up time is known only while a node is caught up, and is -1 otherwise.
 *
 * As in Kafka, a voter whose disk was replaced is listed twice until it has caught up: as a silent voter with its old directory,
 * and as an observer with its new one.
 */
import type { NodeId } from '@jackdaw/base';
import { internalTopics } from '@jackdaw/metadata';
import { ErrorCode, errorName, isUuid, zeroUuid } from '@jackdaw/protocol';
import type { DescribeQuorumRequest, DescribeQuorumResponseDraft } from '@jackdaw/protocol';
import type { PeerStatus, RaftStatus, Voters } from '@jackdaw/raft';
import type { VoterEndpoint } from '../../runtime/rpc/voter-codec.ts';

export interface QuorumState {
  /** The quorum leader's status. */
  readonly status: RaftStatus;
  /** The voter set in the log, or null if it is static. */
  readonly voters: Voters | null;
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
  const ids = new Set([...status.voters, ...status.observers, ...vacantVoters(state)].map(({ id }) => id));
  const nodes = [...ids].map((nodeId) => ({ nodeId, listeners: [...endpointsOf(nodeId)] }));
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
  const peers = status.peers.map((peer) => {
    const recorded = status.voters.find(({ id }) => id === peer.id)?.directoryId ?? null;
    return replicaState(peer, state, recorded);
  });
  const vacant = vacantVoters(state).map(({ id, directoryId }) => unheardReplica(id, directoryId));
  return {
    partitionIndex: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    leaderId: status.id,
    leaderEpoch: status.term,
    highWatermark: status.commitIndex + 1,
    currentVoters: [leader, ...peers, ...vacant].toSorted((a, b) => a.replicaId - b.replicaId),
    observers: status.observers.map((observer) => replicaState(observer, state, null)),
  };
}

function vacantVoters({ voters }: QuorumState): { readonly id: NodeId; readonly directoryId: string | null }[] {
  return [...(voters ?? [])].filter(([, { isVacant }]) => isVacant).map(([id, { directoryId }]) => ({ id, directoryId }));
}

/** A voter that this leader has not heard from is reported with its recorded directory id, which RemoveRaftVoter needs. */
function replicaState(peer: PeerStatus, { status, tickMs, wallMs }: QuorumState, recordedId: string | null): ReplicaState {
  if (peer.directoryId === null) return unheardReplica(peer.id, recordedId);
  const lastFetchTimestamp = Math.round(wallMs - peer.lastContactTicks * tickMs);
  return {
    replicaId: peer.id,
    replicaDirectoryId: directoryIdOf(peer.directoryId),
    logEndOffset: peer.matchIndex + 1,
    lastFetchTimestamp,
    lastCaughtUpTimestamp: peer.matchIndex >= status.lastIndex ? lastFetchTimestamp : -1,
  };
}

function unheardReplica(replicaId: NodeId, directoryId: string | null): ReplicaState {
  const replicaDirectoryId = directoryIdOf(directoryId);
  return { replicaId, replicaDirectoryId, logEndOffset: -1, lastFetchTimestamp: -1, lastCaughtUpTimestamp: -1 };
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
