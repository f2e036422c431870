/** Runs the health survey over the Kafka protocol, and returns a client that reads only from brokers with current metadata. */
import type { Timer } from '@jackdaw/base';
import {
  apis,
  BrokerFanOut,
  describeCluster,
  describeQuorum,
  describeSickBrokers,
  formatAddress,
  isRetriable,
  KafkaError,
  softwareVersion,
  surveyHealth,
  TimeoutError,
  UnsupportedError,
  type Cluster,
  type ClusterDescription,
  type ControllerResponse,
  type HealthSurvey,
  type NodePosition,
  type SurveySource,
} from '@jackdaw/client';
import { jackdawVersionFeature } from '@jackdaw/metadata';
import { CommandError } from './failure.ts';

export interface ClusterSurvey extends ClusterDescription, HealthSurvey {
  /** Reads from the brokers with current metadata, or from any broker if there is none. */
  readonly cluster: Cluster;
  /** False if no controller responds, or no reachable broker has its metadata. */
  readonly isCurrent: boolean;
}

export interface SurveyOptions {
  /** Whether to fetch the brokers' reports, which include a check of their addresses. */
  readonly wantsReports?: boolean;
}

const probeTimeoutMs = 5_000;
/** A separate connection, on which no request is waiting for a controller. */
const lane = 'survey';
/** An address check waits for peers that are down, so it must not hold up the disk probes. */
const reportLane = 'health report';
/** A broker holds a request until it has a controller, which must not block the command's later requests. */
const controllerLane = 'controller survey';
/** The controller gets this share of `--timeout`, so that the command has time left to report that there is none. */
const controllerWaitShare = 1 / 3;
/** Long enough for an election. */
const minControllerWaitMs = 3_000;

export async function surveyCluster(anyBroker: Cluster, options: SurveyOptions = {}): Promise<ClusterSurvey> {
  const survey = await surveyOnce(anyBroker, anyBroker, options);
  // The first list of brokers may have been stale, or a broker may have joined meanwhile.
  const hasMissedBroker = survey.hasController && survey.unreachableBrokers.some((id) => !survey.silentNodes.includes(id));
  return hasMissedBroker ? surveyOnce(anyBroker, survey.cluster, options) : survey;
}

/** Returns a client that reads current metadata. Throws if there is none, saying that `claim` cannot be confirmed. */
export async function withCurrentMetadata(anyBroker: Cluster, claim: string): Promise<Cluster> {
  const { cluster, isCurrent } = await surveyCluster(anyBroker);
  if (isCurrent) return cluster;
  throw new CommandError('STALE_METADATA', `cannot confirm that ${claim}, because the brokers' metadata may be outdated`, {
    hint: 'see `jackdaw cluster health`',
  });
}

/** Apache Kafka lacks Jackdaw's APIs, and so may an old cluster, which `cluster health` accepts. */
export function isUnsupported(error: unknown): boolean {
  return error instanceof UnsupportedError || (error instanceof KafkaError && error.codeName === 'UNSUPPORTED_VERSION');
}

async function surveyOnce(anyBroker: Cluster, listedBy: Cluster, options: SurveyOptions): Promise<ClusterSurvey> {
  await listedBy.retrying(() => listedBy.fetchMetadata([]), { what: 'list the brokers' });
  const listed = [...anyBroker.brokers.keys()];
  const survey = await surveyHealth(kafkaSource(anyBroker, options), listed);
  const { members, quorum, reliableNodes, silentNodes, hasController } = survey;
  return {
    ...survey,
    ...members,
    // DescribeCluster names an arbitrary broker if the active controller is not one.
    controllerId: quorum?.leaderId ?? members.controllerId,
    cluster: limit(anyBroker, reliableNodes.length > 0 ? reliableNodes : listed.filter((id) => !silentNodes.includes(id))),
    isCurrent: hasController && reliableNodes.length > 0,
  };
}

function kafkaSource(cluster: Cluster, { wantsReports = false }: SurveyOptions): SurveySource<ClusterDescription> {
  const fanOut = new BrokerFanOut(cluster, (id) => positionOf(cluster, id));
  const diskProbe = { includeClusterAuthorizedOperations: false, wantsDiskProbe: true };
  return {
    platform: cluster.options.platform,
    positions: (nodeIds) => fanOut.ask(nodeIds, () => undefined),
    probeDisks: (id) =>
      cluster.callNode(id, apis.describeCluster, diskProbe, { lane, timeoutMs: probeTimeoutMs }).catch(() => null),
    report: async (id) => {
      if (!wantsReports) return null;
      const options = { lane: reportLane, timeoutMs: probeTimeoutMs };
      const response = await cluster.callNode(id, apis.describeHealth, { wantsAddressCheck: true }, options).catch(() => null);
      return response?.errorCode === 0 ? response : null;
    },
    quorum: (via) => askController(limit(cluster, via), describeQuorum),
    members: async (via) => {
      const described = await describeCluster(limit(cluster, via));
      return { ...described, brokers: described.brokers.map((broker) => ({ ...broker, clientAddress: formatAddress(broker) })) };
    },
    sickBrokers: (via) => askController(limit(cluster, via), describeSickBrokers),
  };
}

function limit(cluster: Cluster, [first, ...others]: readonly number[]): Cluster {
  return first === undefined ? cluster : cluster.limitedTo([first, ...others]);
}

async function askController<T>(
  cluster: Cluster,
  query: (cluster: Cluster, options: { lane: string; signal: AbortSignal }) => Promise<T>,
): Promise<ControllerResponse<T>> {
  const { deadlineMs, platform } = cluster.options;
  const waitMs = Math.min(deadlineMs, Math.max(minControllerWaitMs, deadlineMs * controllerWaitShare));
  const abandoned = new AbortController();
  let timer: Timer | undefined;
  const timeout = new Promise<'silent'>((resolve) => {
    timer = platform.scheduler.setTimer(waitMs, () => {
      resolve('silent');
      abandoned.abort();
      cluster.closeLane(controllerLane);
    });
  });
  try {
    return await Promise.race([timeout, query(cluster, { lane: controllerLane, signal: abandoned.signal })]);
  } catch (error) {
    const isDenied = error instanceof KafkaError && error.codeName === 'CLUSTER_AUTHORIZATION_FAILED';
    if (isDenied || isUnsupported(error)) return 'unavailable';
    if (error instanceof TimeoutError || error instanceof KafkaError || isRetriable(error)) return 'silent';
    throw error;
  } finally {
    timer?.cancel();
  }
}

/** Jackdaw reports its applied index as the epoch of the finalized features, for which a user needs no ACL. */
async function positionOf(cluster: Cluster, nodeId: number): Promise<NodePosition> {
  const request = { clientSoftwareName: 'jackdaw-client', clientSoftwareVersion: softwareVersion };
  const body = await cluster.callNode(nodeId, apis.apiVersions, request, { lane });
  const isJackdaw = body.supportedFeatures.some(({ name }) => name === jackdawVersionFeature);
  return { appliedIndex: isJackdaw ? body.finalizedFeaturesEpoch : null };
}
