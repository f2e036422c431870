/**
 * Finds out which brokers can be trusted, for the commands that judge a cluster's health or approve stopping a broker.
 *
 * A broker that is cut off or has a hung disk keeps serving old metadata, in which all is well. So the survey compares each
 * broker's metadata with the quorum's high watermark, and returns a client that reads only from those that have reached it. It
 * also probes the disks itself, because the controller may be unable or not configured to sideline a broker.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { maxOf } from '@jackdaw/base';
import {
  apis,
  BrokerFanOut,
  describeCluster,
  describeQuorum,
  describeSickBrokers,
  findHungDisk,
  isRetriable,
  KafkaError,
  softwareVersion,
  TimeoutError,
  UnsupportedError,
  type Cluster,
  type ClusterDescription,
  type QuorumDescription,
  type SickBroker,
} from '@jackdaw/client';
import { jackdawLevels, jackdawVersionFeature } from '@jackdaw/metadata';
import { CommandError } from './failure.ts';

export interface ClusterSurvey extends ClusterDescription {
  /** Reads from the brokers with current metadata, or from any broker if there is none. */
  readonly cluster: Cluster;
  /** False if no controller responds, or no reachable broker has its metadata. */
  readonly isCurrent: boolean;
  readonly hasController: boolean;
  /** Null if no controller responds, or if the user may not describe the quorum. */
  readonly quorum: QuorumDescription | null;
  readonly sickBrokers: readonly SickBroker[];
  /** The unfenced brokers that did not respond to this command. */
  readonly unreachableBrokers: readonly number[];
  /** The running brokers and voters that do not keep up with the metadata log. */
  readonly staleNodes: readonly number[];
  /** The voters that are not brokers and have stopped fetching. Null if `quorum` is null. */
  readonly offlineControllers: readonly number[] | null;
}

interface BrokerPosition {
  /** The index of the last metadata entry that the broker has applied. Null unless the broker is Jackdaw. */
  readonly appliedIndex: number | null;
  readonly featureLevel: number;
}

/** How long a node may take to reach the high watermark. */
const catchUpMs = 2_000;
const pollIntervalMs = 50;
const probeTimeoutMs = 5_000;
/** A separate connection, on which no request is waiting for a controller. */
const lane = 'survey';
/** A voter that has not fetched for this long is considered down; voters normally fetch several times a second. */
const silentMs = 5_000;

export async function surveyCluster(anyBroker: Cluster): Promise<ClusterSurvey> {
  const survey = await surveyOnce(anyBroker);
  // The first list of brokers may have been stale, or a broker may have joined meanwhile.
  return survey.hasMissedBroker ? surveyOnce(anyBroker, survey.cluster) : survey;
}

/** Returns a client that reads current metadata. Throws if there is none, saying that `claim` cannot be confirmed. */
export async function withCurrentMetadata(anyBroker: Cluster, claim: string): Promise<Cluster> {
  const { cluster, isCurrent } = await surveyCluster(anyBroker);
  if (isCurrent) return cluster;
  throw new CommandError('STALE_METADATA', `cannot confirm that ${claim}, because the brokers' metadata may be outdated`, {
    hint: 'see `jackdaw cluster health`',
  });
}

/** Controller-only nodes have no other liveness signal than this. */
export function silentVoters({ voters }: Pick<QuorumDescription, 'voters'>): number[] {
  const newest = maxOf(voters.map(({ lastFetchTimestamp }) => lastFetchTimestamp));
  return voters.filter(({ lastFetchTimestamp }) => newest - lastFetchTimestamp > silentMs).map(({ replicaId }) => replicaId);
}

/** Apache Kafka lacks Jackdaw's APIs, and so does a cluster with an older release or feature level. */
export function isUnsupported(error: unknown): boolean {
  return error instanceof UnsupportedError || (error instanceof KafkaError && error.codeName === 'UNSUPPORTED_VERSION');
}

async function surveyOnce(anyBroker: Cluster, listedBy = anyBroker): Promise<ClusterSurvey & { hasMissedBroker: boolean }> {
  await listedBy.retrying(() => listedBy.fetchMetadata([]), { what: 'list the brokers' });
  const listed = [...anyBroker.brokers.keys()];
  const fanOut = new BrokerFanOut(anyBroker, (id) => positionOf(anyBroker, id));
  const positions = await fanOut.ask(listed, () => undefined);
  const reached = [...positions.keys()];
  const reachable = limit(anyBroker, reached);
  const lost = new Set<number>();
  const [quorumResult, hung] = await Promise.all([
    askController(describeQuorum(reachable)),
    Promise.all(reached.map((id) => probeDisks(anyBroker, id, () => lost.add(id)))),
  ]);
  const quorum = typeof quorumResult === 'string' ? null : quorumResult;
  const [staleBrokers, laggingVoters] = await Promise.all([
    findStaleBrokers(fanOut, positions, quorum),
    findLaggingVoters(reachable, quorum),
  ]);
  const current = reached.filter((id) => !lost.has(id) && !staleBrokers.includes(id) && !laggingVoters.includes(id));
  // A broker with a hung disk will miss the next change, and may close its port.
  const reliable = current.filter((id) => !hung.some((sick) => sick?.brokerId === id));
  const cluster = limit(reachable, reliable.length > 0 ? reliable : current);
  const described = await describeCluster(cluster);
  const canSideline = [...positions.values()].some(({ featureLevel }) => featureLevel >= jackdawLevels.since060);
  const verdicts = quorum !== null && canSideline ? await askController(describeSickBrokers(cluster)) : [];
  const hasController = quorumResult !== 'silent' && verdicts !== 'silent';

  // Later sources know more about a broker, but an operator's verdict must not hide a hung disk.
  const sick = new Map<string, SickBroker>();
  const add = (one: SickBroker): void => void sick.set(`${one.brokerId} ${one.reason}`, one);
  const obstacle = canSideline ? null : `${jackdawVersionFeature} is below ${jackdawLevels.since060}`;
  for (const one of hung) if (one !== null) add({ ...one, obstacle });
  for (const { nodeId, sideline } of described.brokers) if (sideline) add({ brokerId: nodeId, isSidelined: true, ...sideline });
  if (typeof verdicts !== 'string') verdicts.forEach(add);

  const unfenced = described.brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  const isFenced = (id: number): boolean => described.brokers.some((broker) => broker.nodeId === id && broker.isFenced);
  const isBroker = (id: number): boolean => described.brokers.some(({ nodeId }) => nodeId === id);
  return {
    ...described,
    // DescribeCluster names an arbitrary broker if the active controller is not one.
    controllerId: quorum?.leaderId ?? described.controllerId,
    cluster,
    isCurrent: hasController && current.length > 0,
    hasController,
    quorum,
    sickBrokers: [...sick.values()].sort((a, b) => a.brokerId - b.brokerId),
    unreachableBrokers: unfenced.filter((id) => !positions.has(id) || lost.has(id)),
    staleNodes: [...new Set([...staleBrokers, ...laggingVoters])].filter((id) => !isFenced(id)),
    offlineControllers: quorum && silentVoters(quorum).filter((id) => !isBroker(id)),
    hasMissedBroker: hasController && unfenced.some((id) => !listed.includes(id)),
  };
}

function limit(cluster: Cluster, [first, ...others]: readonly number[]): Cluster {
  return first === undefined ? cluster : cluster.limitedTo([first, ...others]);
}

/** `unavailable` means that the user may not send the request, or that the cluster does not support it. */
async function askController<T>(request: Promise<T>): Promise<T | 'silent' | 'unavailable'> {
  try {
    return await request;
  } catch (error) {
    const isDenied = error instanceof KafkaError && error.codeName === 'CLUSTER_AUTHORIZATION_FAILED';
    if (isDenied || isUnsupported(error)) return 'unavailable';
    if (error instanceof TimeoutError || error instanceof KafkaError || isRetriable(error)) return 'silent';
    throw error;
  }
}

/** Jackdaw reports its applied index as the epoch of the finalized features, for which a user needs no ACL. */
async function positionOf(cluster: Cluster, nodeId: number): Promise<BrokerPosition> {
  const request = { clientSoftwareName: 'jackdaw-client', clientSoftwareVersion: softwareVersion };
  const body = await cluster.callNode(nodeId, apis.apiVersions, request, { lane });
  const isJackdaw = body.supportedFeatures.some(({ name }) => name === jackdawVersionFeature);
  return {
    appliedIndex: isJackdaw ? body.finalizedFeaturesEpoch : null,
    featureLevel: body.finalizedFeatures.find(({ name }) => name === jackdawVersionFeature)?.maxVersionLevel ?? 0,
  };
}

function probeDisks(cluster: Cluster, nodeId: number, onSilent: () => void): Promise<SickBroker | null> {
  const request = { includeClusterAuthorizedOperations: false, wantsDiskProbe: true };
  const onError = (): null => {
    onSilent();
    return null;
  };
  return findHungDisk(
    nodeId,
    () => cluster.callNode(nodeId, apis.describeCluster, request, { lane, timeoutMs: probeTimeoutMs }).catch(onError),
    cluster.options.platform,
  );
}

/** Without the quorum's high watermark, the brokers are compared with each other. */
function findStaleBrokers(
  fanOut: BrokerFanOut<BrokerPosition>,
  positions: ReadonlyMap<number, BrokerPosition>,
  quorum: QuorumDescription | null,
): Promise<number[]> {
  const applied = [...positions.values()].map(({ appliedIndex }) => appliedIndex ?? 0);
  const committed = maxOf([(quorum?.highWatermark ?? 0) - 1, ...applied]);
  const behindIn = (latest: typeof positions): number[] =>
    [...positions.keys()].filter((id) => ((latest.get(id) ?? positions.get(id))?.appliedIndex ?? committed) < committed);
  return waitForCatchUp(behindIn(positions), async () => behindIn(await fanOut.ask(positions.keys(), () => undefined)));
}

/** A voter with a hung disk may still answer heartbeats, but its log stops growing. */
async function findLaggingVoters(cluster: Cluster, quorum: QuorumDescription | null): Promise<number[]> {
  if (quorum === null) return [];
  const silent = silentVoters(quorum);
  const behindIn = ({ voters }: QuorumDescription): number[] =>
    voters
      .filter(({ replicaId, logEndOffset }) => logEndOffset < quorum.highWatermark && !silent.includes(replicaId))
      .map(({ replicaId }) => replicaId);
  return waitForCatchUp(behindIn(quorum), async () => behindIn(await describeQuorum(cluster).catch(() => quorum)));
}

/** Returns the nodes that are still behind after `catchUpMs`. */
async function waitForCatchUp(initial: number[], findBehind: () => Promise<number[]>): Promise<number[]> {
  const deadlineMs = performance.now() + catchUpMs;
  let behind = initial;
  while (behind.length > 0 && performance.now() < deadlineMs) {
    await sleep(pollIntervalMs);
    behind = await findBehind();
  }
  return behind;
}
