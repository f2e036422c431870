/**
 * Gathers the facts about a cluster's nodes, for every tool that judges its health or approves stopping a broker. The CLI runs
 * it over the Kafka protocol. A broker runs it over gRPC, for the console, /health/settled and the metrics.
 *
 * A broker that is cut off or has a hung disk keeps serving old metadata, in which all is well. So the survey compares each
 * node's metadata with the quorum's high watermark, and then reads only from those that have reached it. It also probes the
 * disks itself, because the controller may be unable or not configured to sideline a broker.
 */
import { maxOf, type Clock, type Timers } from '@jackdaw/base';
import type { DescribeHealthResponse, DiskStall } from '@jackdaw/protocol';
import type { DescribedBroker, QuorumDescription } from '../admin/cluster-info.ts';
import type { SickBroker } from '../admin/sick-brokers.ts';
import { sleepUnlessAborted } from '../sleep.ts';
import { findHungDisk } from './hung-disks.ts';

/** What a node says about itself. */
export type NodeReport = Omit<DescribeHealthResponse, 'throttleTimeMs' | 'errorCode' | 'openDirectories'>;

export interface NodePosition {
  /** The index of the last metadata entry that the node has applied, or null if it does not say. */
  readonly appliedIndex: number | null;
}

/** `unavailable` means that the user may not send the request, or that the cluster does not support it. */
export type ControllerResponse<T> = T | 'silent' | 'unavailable';

export interface ClusterMembers {
  readonly clusterId: string;
  readonly brokers: readonly SurveyedBroker[];
}

export interface SurveyedBroker extends Pick<DescribedBroker, 'nodeId' | 'isFenced' | 'sideline'> {
  /** The `host:port` at which the survey asked the broker, if it used a client listener. */
  readonly clientAddress?: string;
}

/** The requests that a survey sends. `via` lists the nodes that may be asked; if it is empty, any node may. */
export interface SurveySource<Members extends ClusterMembers> {
  readonly platform: { readonly clock: Clock; readonly scheduler: Timers };
  /** Leaves out the nodes that do not respond. */
  positions(nodeIds: readonly number[]): Promise<ReadonlyMap<number, NodePosition>>;
  /** Resolves to null if the node does not respond. */
  probeDisks(nodeId: number): Promise<DiskStall | null>;
  /** Resolves to null if the node does not respond, or makes no report, as Apache Kafka does. */
  report(nodeId: number): Promise<NodeReport | null>;
  quorum(via: readonly number[]): Promise<ControllerResponse<QuorumDescription>>;
  members(via: readonly number[]): Promise<Members>;
  sickBrokers(via: readonly number[]): Promise<ControllerResponse<readonly SickBroker[]>>;
}

export interface HealthSurvey<Members extends ClusterMembers = ClusterMembers> {
  readonly members: Members;
  /** The best nodes to read metadata from. Empty if no node that responds has current metadata. */
  readonly reliableNodes: readonly number[];
  readonly hasController: boolean;
  /** Null if no controller responds, or if the user may not describe the quorum. */
  readonly quorum: QuorumDescription | null;
  readonly sickBrokers: readonly SickBroker[];
  /** The surveyed nodes that did not respond. */
  readonly silentNodes: readonly number[];
  /** The unfenced brokers that did not respond. */
  readonly unreachableBrokers: readonly number[];
  /** The running brokers and voters that do not keep up with the metadata log. */
  readonly staleNodes: readonly number[];
  /** The voters that are not brokers and have stopped fetching. Null if `quorum` is null. */
  readonly offlineControllers: readonly number[] | null;
  /** The report that came from each node's address. If that address is wrong, the report is another node's. */
  readonly reports: ReadonlyMap<number, NodeReport>;
}

/** How long a node may take to reach the high watermark. */
const catchUpMs = 2_000;
const pollIntervalMs = 50;
/** A voter that has not fetched for this long is considered down; voters normally fetch several times a second. */
const silentMs = 5_000;

export async function surveyHealth<Members extends ClusterMembers>(
  source: SurveySource<Members>,
  nodeIds: readonly number[],
): Promise<HealthSurvey<Members>> {
  const positions = await source.positions(nodeIds);
  const reached = [...positions.keys()];
  const lost = new Set<number>();
  const probeDisks = async (id: number): Promise<DiskStall | null> => {
    const stall = await source.probeDisks(id);
    if (stall === null) lost.add(id);
    return stall;
  };
  const [quorumResponse, hung, reports] = await Promise.all([
    source.quorum(reached),
    Promise.all(reached.map((id) => findHungDisk(id, () => probeDisks(id), source.platform))),
    Promise.all(reached.map(async (id) => [id, await source.report(id)] as const)),
  ]);
  const quorum = typeof quorumResponse === 'string' ? null : quorumResponse;
  const stale = await Promise.all([findStaleNodes(source, positions, quorum), findLaggingVoters(source, reached, quorum)]);
  const behind = new Set(stale.flat());
  const current = reached.filter((id) => !lost.has(id) && !behind.has(id));
  // A broker with a hung disk will miss the next change, and may close its port.
  const withGoodDisks = current.filter((id) => !hung.some((sick) => sick?.brokerId === id));
  const reliableNodes = withGoodDisks.length > 0 ? withGoodDisks : current;
  const via = reliableNodes.length > 0 ? reliableNodes : reached;
  const members = await source.members(via);
  const verdicts = quorum === null ? [] : await source.sickBrokers(via);

  // The disk probes, the metadata and the controller each add more detail, so a later entry replaces an earlier one. The key
  // includes the reason, so that a broker that an operator has sidelined is also reported for its hung disk.
  const sick = new Map<string, SickBroker>();
  const add = (one: SickBroker): void => void sick.set(`${one.brokerId} ${one.reason}`, one);
  for (const one of hung) if (one !== null) add({ ...one, obstacle: null });
  for (const { nodeId, sideline } of members.brokers) if (sideline) add({ brokerId: nodeId, isSidelined: true, ...sideline });
  if (typeof verdicts !== 'string') verdicts.forEach(add);

  const isFenced = new Map(members.brokers.map((broker) => [broker.nodeId, broker.isFenced]));
  const isSilent = (id: number): boolean => !positions.has(id) || lost.has(id);
  return {
    members,
    reliableNodes,
    hasController: quorumResponse !== 'silent' && verdicts !== 'silent',
    quorum,
    sickBrokers: [...sick.values()].sort((a, b) => a.brokerId - b.brokerId),
    silentNodes: nodeIds.filter(isSilent),
    unreachableBrokers: [...isFenced.keys()].filter((id) => isFenced.get(id) === false && isSilent(id)),
    staleNodes: [...behind].filter((id) => isFenced.get(id) !== true),
    offlineControllers: quorum && silentVoters(quorum).filter((id) => !isFenced.has(id)),
    reports: new Map(reports.flatMap(([id, report]) => (report === null ? [] : [[id, report] as const]))),
  };
}

/** Controller-only nodes have no other liveness signal than this. */
export function silentVoters({ voters }: Pick<QuorumDescription, 'voters'>): number[] {
  const newest = maxOf(voters.map(({ lastFetchTimestamp }) => lastFetchTimestamp));
  return voters.filter(({ lastFetchTimestamp }) => newest - lastFetchTimestamp > silentMs).map(({ replicaId }) => replicaId);
}

/** Without the quorum's high watermark, the nodes are compared with each other. */
function findStaleNodes(
  source: SurveySource<ClusterMembers>,
  positions: ReadonlyMap<number, NodePosition>,
  quorum: QuorumDescription | null,
): Promise<number[]> {
  const applied = [...positions.values()].map(({ appliedIndex }) => appliedIndex ?? 0);
  const committed = maxOf([(quorum?.highWatermark ?? 0) - 1, ...applied]);
  const behindIn = (latest: typeof positions): number[] =>
    [...positions.keys()].filter((id) => ((latest.get(id) ?? positions.get(id))?.appliedIndex ?? committed) < committed);
  return waitForCatchUp(source, behindIn(positions), async () => behindIn(await source.positions([...positions.keys()])));
}

/** A voter with a hung disk may still respond to heartbeats, but its log stops growing. */
async function findLaggingVoters(
  source: SurveySource<ClusterMembers>,
  via: readonly number[],
  quorum: QuorumDescription | null,
): Promise<number[]> {
  if (quorum === null) return [];
  const silent = silentVoters(quorum);
  const behindIn = (latest: ControllerResponse<QuorumDescription>): number[] =>
    (typeof latest === 'string' ? quorum : latest).voters
      .filter(({ replicaId, logEndOffset }) => logEndOffset < quorum.highWatermark && !silent.includes(replicaId))
      .map(({ replicaId }) => replicaId);
  return waitForCatchUp(source, behindIn(quorum), async () => behindIn(await source.quorum(via)));
}

/** Returns the nodes that are still behind after `catchUpMs`. */
async function waitForCatchUp(
  { platform: { clock, scheduler } }: SurveySource<ClusterMembers>,
  initial: number[],
  findBehind: () => Promise<number[]>,
): Promise<number[]> {
  const deadlineMs = clock.monotonicMs() + catchUpMs;
  let behind = initial;
  while (behind.length > 0 && clock.monotonicMs() < deadlineMs) {
    await sleepUnlessAborted(scheduler, pollIntervalMs, undefined);
    behind = await findBehind();
  }
  return behind;
}
