/**
 * Admin functions for the cluster itself: brokers, the metadata quorum, log directories and leader elections.
 */
import { AclOperation, apis, type DescribeQuorumResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import type { VersionRange } from '../connection.ts';
import { expectSuccess, UnsupportedError, type KafkaError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { BrokerFanOut } from './broker-fan-out.ts';
import { outcomeOf, type Outcome } from './outcome.ts';
import type { BrokerFault, ControllerQueryOptions } from './sick-brokers.ts';

export interface ClusterDescription {
  readonly clusterId: string;
  readonly controllerId: number;
  readonly brokers: readonly DescribedBroker[];
}

export interface DescribedBroker {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  /** Null for Apache Kafka, and if the user may not describe the cluster. */
  readonly machine: string | null;
  /** The broker's number on its machine, or 1 if the machine is unknown. */
  readonly instance: number;
  readonly isFenced: boolean;
  /** Present only if the broker is sidelined. */
  readonly sideline?: BrokerFault;
}

/** Lists the registered brokers, including fenced ones if the broker supports that (KIP-1073). */
export async function describeCluster(cluster: Cluster): Promise<ClusterDescription> {
  return cluster.retrying(
    async () => {
      const draft = {
        includeClusterAuthorizedOperations: false,
        endpointType: 1,
        includeFencedBrokers: true,
        wantsMachines: true,
        wantsSidelines: true,
      };
      const body = await cluster.callAny(apis.describeCluster, draft);
      expectSuccess(body.errorCode, body.errorMessage);
      const brokers = body.brokers.map(({ brokerId: nodeId, host, port, rack, machine, instance, isFenced, ...rest }) => ({
        nodeId,
        host,
        port,
        rack,
        machine,
        instance,
        isFenced,
        ...(rest.sidelineReason !== '' && {
          sideline: { reason: rest.sidelineReason, detail: rest.sidelineDetail, sinceMs: rest.sidelinedSinceMs },
        }),
      }));
      return { clusterId: body.clusterId, controllerId: body.controllerId, brokers: brokers.sort((a, b) => a.nodeId - b.nodeId) };
    },
    { what: 'describe the cluster' },
  );
}

/**
 * Whether ACLs hide any topic from this user. Always false for Apache Kafka, which does not report it.
 */
export async function hasHiddenTopics(cluster: Cluster): Promise<boolean> {
  return cluster.retrying(
    async () => {
      const draft = { includeClusterAuthorizedOperations: false, wantsHiddenTopics: true };
      const body = await cluster.callAny(apis.describeCluster, draft);
      expectSuccess(body.errorCode, body.errorMessage);
      return body.hasHiddenTopics;
    },
    { what: 'describe the cluster' },
  );
}

export interface QuorumReplica {
  readonly replicaId: number;
  readonly directoryId: string;
  readonly logEndOffset: number;
  /** Milliseconds since the epoch; −1 when unknown. */
  readonly lastFetchTimestamp: number;
  readonly lastCaughtUpTimestamp: number;
}

export interface QuorumDescription {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly voters: readonly QuorumReplica[];
  readonly observers: readonly QuorumReplica[];
  readonly nodes: readonly {
    readonly nodeId: number;
    readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[];
  }[];
}

export async function describeQuorum(cluster: Cluster, options: ControllerQueryOptions = {}): Promise<QuorumDescription> {
  const draft = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };
  return cluster.retrying(async () => toQuorumDescription(await cluster.callAny(apis.describeQuorum, draft, options)), {
    ...options,
    what: 'describe the quorum',
  });
}

/** Throws if the response has an error. */
export function toQuorumDescription(body: DescribeQuorumResponse): QuorumDescription {
  expectSuccess(body.errorCode, body.errorMessage);
  const partition = body.topics[0]?.partitions[0];
  if (partition === undefined) throw new UnsupportedError('DescribeQuorum: the response has no partition');
  expectSuccess(partition.errorCode, partition.errorMessage);
  const { leaderId, leaderEpoch, highWatermark } = partition;
  const voters = partition.currentVoters.map(toReplica);
  return { leaderId, leaderEpoch, highWatermark, voters, observers: partition.observers.map(toReplica), nodes: body.nodes };
}

function toReplica(state: {
  replicaId: number;
  replicaDirectoryId: string;
  logEndOffset: number;
  lastFetchTimestamp: number;
  lastCaughtUpTimestamp: number;
}): QuorumReplica {
  const { replicaId, replicaDirectoryId: directoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp } = state;
  return { replicaId, directoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp };
}

export interface LogDirDescription {
  readonly path: string;
  readonly error: KafkaError | undefined;
  /** −1 when unknown. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** A cordoned directory gets no new replicas. */
  readonly isCordoned: boolean;
  readonly partitions: readonly (TopicPartition & {
    readonly sizeBytes: number;
    readonly offsetLag: number;
    readonly isFuture: boolean;
  })[];
}

export async function describeLogDirs(
  cluster: Cluster,
  nodeId: number,
  options: { readonly deadlineMs?: number } = {},
): Promise<LogDirDescription[]> {
  const what = `describe the log directories of broker ${nodeId}`;
  return (await cluster.retrying(() => storageOf(cluster, nodeId), { what, ...options })).directories;
}

/** A broker's log directories and its current reassignment throttle. */
export interface BrokerStorage {
  readonly directories: LogDirDescription[];
  /** The rate to which the broker throttles reassignments to protect producer latency. Null if it is not throttling. */
  readonly heldBytesPerSecond: number | null;
}

/** Returns a reusable DescribeLogDirs fan-out that does not wait for unreachable brokers. */
export function storageFanOut(cluster: Cluster): BrokerFanOut<BrokerStorage> {
  return new BrokerFanOut(cluster, (nodeId) => storageOf(cluster, nodeId));
}

async function storageOf(cluster: Cluster, nodeId: number): Promise<BrokerStorage> {
  const body = await cluster.callNode(nodeId, apis.describeLogDirs, { topics: null, wantsMoveRate: true });
  expectSuccess(body.errorCode);
  const directories = body.results.map((dir) => ({
    path: dir.logDir,
    error: outcomeOf(dir.logDir, dir.errorCode).error,
    totalBytes: dir.totalBytes,
    usableBytes: dir.usableBytes,
    isCordoned: dir.isCordoned,
    partitions: dir.topics.flatMap((topic) =>
      topic.partitions.map((part) => ({
        topic: topic.name,
        partition: part.partitionIndex,
        sizeBytes: part.partitionSize,
        offsetLag: part.offsetLag,
        isFuture: part.isFutureKey,
      })),
    ),
  }));
  return { directories, heldBytesPerSecond: body.moveRate < 0 ? null : body.moveRate };
}

/** The target log directory for one of a broker's replicas. */
export interface ReplicaLogDir extends TopicPartition {
  /** Absolute path of one of the broker's log directories. */
  readonly path: string;
}

/**
 * Moves replicas between a broker's log directories while they stay online; `describeLogDirs` shows the progress.
 * REPLICA_NOT_AVAILABLE means that the broker has no such replica yet, and will use the directory if it gets one.
 */
export async function alterReplicaLogDirs(
  cluster: Cluster,
  nodeId: number,
  replicas: readonly ReplicaLogDir[],
): Promise<Outcome[]> {
  const dirs = [...new Set(replicas.map(({ path }) => path))].map((path) => {
    const here = replicas.filter((replica) => replica.path === path);
    const topics = [...new Set(here.map(({ topic }) => topic))].map((name) => ({
      name,
      partitions: here.filter(({ topic }) => topic === name).map(({ partition }) => partition),
    }));
    return { path, topics };
  });
  const body = await cluster.retrying(() => cluster.callNode(nodeId, apis.alterReplicaLogDirs, { dirs }), {
    what: `move replicas between the log directories of broker ${nodeId}`,
  });
  return body.results.flatMap(({ topicName, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => outcomeOf(`${topicName}-${partitionIndex}`, errorCode)),
  );
}

/** Removes a broker's registration. If the broker is still running, it registers again at its next restart. */
export async function unregisterBroker(cluster: Cluster, brokerId: number): Promise<void> {
  await cluster.retrying(
    async () => {
      const { errorCode, errorMessage } = await cluster.callAny(apis.unregisterBroker, { brokerId });
      expectSuccess(errorCode, errorMessage);
    },
    { what: `unregister broker ${brokerId}` },
  );
}

/** Removes the registration of a controller that has left the quorum. */
export async function unregisterController(cluster: Cluster, controllerId: number): Promise<void> {
  await cluster.retrying(
    async () => {
      const { errorCode, errorMessage } = await cluster.callAny(apis.unregisterController, { controllerId });
      expectSuccess(errorCode, errorMessage);
    },
    { what: `unregister controller ${controllerId}` },
  );
}

/** Triggers preferred or unclean leader elections. Null selects all partitions. */
export async function electLeaders(
  cluster: Cluster,
  election: 'preferred' | 'unclean',
  partitions: readonly TopicPartition[] | null,
): Promise<(Outcome & TopicPartition)[]> {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions ?? []) topics.set(topic, [...(topics.get(topic) ?? []), partition]);
  const draft = {
    electionType: election === 'preferred' ? 0 : 1,
    topicPartitions: partitions === null ? null : [...topics].map(([topic, list]) => ({ topic, partitions: list })),
    timeoutMs: cluster.options.requestTimeoutMs,
  };
  return cluster.retrying(
    async () => {
      const body = await cluster.callController(apis.electLeaders, draft);
      expectSuccess(body.errorCode);
      return body.replicaElectionResults.flatMap((result) =>
        result.partitionResult.map((part) => ({
          ...outcomeOf(`${result.topic}-${part.partitionId}`, part.errorCode, part.errorMessage),
          topic: result.topic,
          partition: part.partitionId,
        })),
      );
    },
    { what: 'elect leaders' },
  );
}

/** Returns the API versions that a broker supports, by API key. */
export async function brokerVersions(cluster: Cluster, nodeId: number): Promise<ReadonlyMap<number, VersionRange>> {
  return (await cluster.connectionTo(nodeId)).versions;
}

/** Whether the user has ALTER on the cluster (KIP-430). */
export async function mayAlterCluster(cluster: Cluster): Promise<boolean> {
  const describe = async (): Promise<boolean> => {
    const body = await cluster.callAny(apis.describeCluster, { includeClusterAuthorizedOperations: true });
    expectSuccess(body.errorCode, body.errorMessage);
    return (body.clusterAuthorizedOperations & (1 << AclOperation.ALTER)) !== 0;
  };
  return await cluster.retrying(describe, { what: 'describe the cluster' });
}
