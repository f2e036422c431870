/**
 * Reconstructs the balancer's view of the cluster from client APIs: eligible brokers, replica placement and pending work.
 *
 * The CLI passes this view to the same planner that the controller uses, so that `--dry-run` shows what would really happen.
 */
import {
  describeCluster,
  describeConfigs,
  isJackdawCluster,
  partitionKey,
  readBalancePace,
  storageFanOut,
  type BrokerFanOut,
  type BrokerStorage,
  type Cluster,
  type DescribedBroker,
  type LogDirDescription,
  type OngoingReassignment,
  type TopicMetadata,
} from '@jackdaw/client';
import { balanceKeys, type Placement, type PlacementBroker } from '@jackdaw/client/drain';
import { balanceModes, replicaFactorKeys, type BalanceGoals } from '@jackdaw/metadata';
import { fullReplicationFactor, growsWithClusterKey } from '@jackdaw/protocol';
import { CommandError } from '../failure.ts';
import { readMovingTopics } from '../moves/moving-topics.ts';
import type { StorageReports } from '../moves/progress.ts';

export type BalanceBroker = DescribedBroker & PlacementBroker;

export interface BalanceState extends Placement {
  readonly isPaused: boolean;
  readonly brokers: readonly BalanceBroker[];
  readonly topics: readonly TopicMetadata[];
  readonly ongoing: readonly OngoingReassignment[];
  /** The brokers' storage reports, and the ids of the brokers that are down or unresponsive. */
  readonly storageReports: StorageReports;
  /**
   * The fraction of the concurrent reassignment limit that the balancer allows under the current producer load. Null if not
   * reported.
   */
  readonly pace: number | null;
}

/**
 * Reads the balancer's view of the cluster. Callers that poll should reuse one fan-out, so that a hung broker delays only one
 * poll.
 */
export async function readBalance(
  cluster: Cluster,
  fanOut: BrokerFanOut<BrokerStorage> = storageFanOut(cluster),
): Promise<BalanceState> {
  const { brokers, controllerId } = await describeCluster(cluster);
  const { topics: all, ongoing } = await readMovingTopics(cluster);
  const up = brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  const silent = new Set(brokers.filter(({ isFenced }) => isFenced).map(({ nodeId }) => nodeId));
  const storage = await fanOut.ask(up, (id) => silent.add(id));
  const sizes = new Map<string, number>();
  const described = brokers.map((broker): BalanceBroker => {
    const directories = storage.get(broker.nodeId)?.directories ?? [];
    recordSizes(sizes, directories);
    return { ...broker, isCordoned: isFullyCordoned(directories), disk: diskOf(directories) };
  });
  // Prefer the controller's configs, because the settings may also come from its config file.
  const asked = up.includes(controllerId) ? controllerId : up.find((id) => !silent.has(id));
  const config = await readBalanceConfig(cluster, asked ?? controllerId);
  const topics = all.filter(({ errorCode }) => errorCode === 0);
  const growing = await findGrowingTopics(cluster, topics, brokers.length);
  return {
    ...config,
    replicaFactors: new Map([...growing.map((name) => [name, fullReplicationFactor] as const), ...config.replicaFactors]),
    brokers: described,
    topics,
    ongoing,
    sizes,
    storageReports: { storage, silent },
    pace: await readBalancePace(cluster),
  };
}

/** Throws if the cluster is Apache Kafka. */
export async function expectBalancer(cluster: Cluster): Promise<void> {
  if (await isJackdawCluster(cluster)) return;
  const hint = 'reassign its partitions with `jackdaw partition move`';
  throw new CommandError('UNSUPPORTED', 'this is an Apache Kafka cluster, which has no automatic balancing', { hint });
}

async function readBalanceConfig(
  cluster: Cluster,
  nodeId: number,
): Promise<Pick<BalanceState, keyof BalanceGoals | 'isPaused' | 'replicaFactors'>> {
  const keys = [...Object.values(balanceKeys), ...replicaFactorKeys.values()];
  const [config] = await describeConfigs(cluster, [{ type: 'broker', name: String(nodeId) }], { keys });
  if (config?.error !== undefined) throw config.error;
  const valueOf = (key: string): string => config?.entries.find(({ name }) => name === key)?.value ?? '';
  const idsIn = (key: string): Set<number> => new Set(parseIds(valueOf(key)));
  return {
    mode: Object.values(balanceModes).find((mode) => mode === valueOf(balanceKeys.mode)) ?? 'off',
    isPaused: valueOf(balanceKeys.paused) === 'true',
    fill: idsIn(balanceKeys.fill),
    drain: idsIn(balanceKeys.drain),
    replicaFactors: new Map([...replicaFactorKeys].map(([topic, key]) => [topic, Number(valueOf(key))])),
  };
}

/** Returns the topics that grow with the cluster, of those that could have more replicas now. */
async function findGrowingTopics(cluster: Cluster, topics: readonly TopicMetadata[], brokerCount: number): Promise<string[]> {
  const possible = Math.min(fullReplicationFactor, brokerCount);
  const resources = topics
    .filter(({ partitions }) => partitions.some(({ replicas }) => replicas.length < possible))
    .map(({ name }) => ({ type: 'topic' as const, name }));
  const described = await describeConfigs(cluster.probing(), resources, { keys: [growsWithClusterKey], mayBeDeleted: true });
  return described.filter(({ entries }) => entries[0]?.value === 'true').map(({ name }) => name);
}

/** Parses the value of the fill list or the drain list. */
export function parseIds(text: string): number[] {
  return text
    .split(',')
    .filter((id) => id.trim() !== '')
    .map(Number);
}

/** Whether all of a broker's online log directories are cordoned. */
export function isFullyCordoned(directories: readonly LogDirDescription[]): boolean {
  const online = directories.filter(({ error }) => error === undefined);
  return online.length > 0 && online.every((one) => one.isCordoned);
}

function recordSizes(sizes: Map<string, number>, directories: readonly LogDirDescription[]): void {
  for (const { topic, partition, sizeBytes, isFuture } of directories.flatMap(({ partitions }) => partitions)) {
    const key = partitionKey(topic, partition);
    if (!isFuture) sizes.set(key, Math.max(sizes.get(key) ?? 0, sizeBytes));
  }
}

/** Sums the online directories' capacity. Those that report identical figures are assumed to share a disk and count once. */
export function diskOf(directories: readonly LogDirDescription[]): PlacementBroker['disk'] {
  const known = directories.filter(({ error, totalBytes }) => error === undefined && totalBytes >= 0);
  if (known.length === 0) return null;
  const disks = new Map(
    known.map(({ totalBytes, usableBytes }) => [`${totalBytes} ${usableBytes}`, { totalBytes, usableBytes }]),
  );
  const sum = (of: 'totalBytes' | 'usableBytes'): number => [...disks.values()].reduce((total, disk) => total + disk[of], 0);
  return { totalBytes: sum('totalBytes'), freeBytes: sum('usableBytes') };
}
