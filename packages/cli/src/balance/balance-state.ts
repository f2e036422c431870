/**
 * Reconstructs the balancer's view of the cluster from client APIs: eligible brokers, replica placement and pending work.
 *
 * The CLI passes this view to the same planner that the controller uses, so that `--dry-run` shows what would really happen.
 */
import {
  describeCluster,
  describeConfigs,
  describeFeatures,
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
import {
  balanceModes,
  brokerBalanceRole,
  jackdawLevels,
  jackdawVersionFeature,
  layoutPartition,
  repairsAutomatically,
  replicaFactorKeys,
  unknownMachine,
  type BalanceGoals,
  type Layout,
  type LayoutBroker,
  type LayoutTopic,
} from '@jackdaw/metadata';
import { CommandError } from '../failure.ts';
import { readMovingTopics } from '../moves/moving-topics.ts';
import type { StorageReports } from '../moves/progress.ts';

export interface BalanceBroker extends DescribedBroker {
  /** True if all of the broker's online log directories are cordoned. */
  readonly isCordoned: boolean;
  /** Null if the broker does not report its disk capacity. */
  readonly disk: LayoutBroker['disk'];
}

export interface BalanceState extends BalanceGoals {
  readonly isPaused: boolean;
  readonly brokers: readonly BalanceBroker[];
  readonly topics: readonly TopicMetadata[];
  readonly ongoing: readonly OngoingReassignment[];
  /** The size in bytes of each partition's largest replica, keyed by `partitionKey`. */
  readonly sizes: ReadonlyMap<string, number>;
  /** The brokers' storage reports, and the ids of the brokers that are down or unresponsive. */
  readonly storageReports: StorageReports;
  /**
   * The fraction of the concurrent reassignment limit that the balancer allows under the current producer load. Null if not
   * reported.
   */
  readonly pace: number | null;
  /** The configured replication factor of each internal topic, by name. */
  readonly replicaFactors: ReadonlyMap<string, number>;
}

export const balanceKeys = {
  mode: 'jackdaw.balance.mode',
  paused: 'jackdaw.balance.paused',
  fill: 'jackdaw.balance.fill',
  drain: 'jackdaw.balance.drain',
} as const;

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
    const online = directories.filter(({ error }) => error === undefined);
    return { ...broker, isCordoned: isFullyCordoned(directories), disk: diskOf(online) };
  });
  // Prefer the controller's configs, because the settings may also come from its config file.
  const asked = up.includes(controllerId) ? controllerId : up.find((id) => !silent.has(id));
  return {
    ...(await readBalanceConfig(cluster, asked ?? controllerId)),
    brokers: described,
    topics: all.filter(({ errorCode }) => errorCode === 0),
    ongoing,
    sizes,
    storageReports: { storage, silent },
    pace: await readBalancePace(cluster),
  };
}

/** Throws if the cluster has no balancer, or if its feature level does not enable the balancer yet. */
export async function expectBalancer(cluster: Cluster): Promise<void> {
  const feature = (await describeFeatures(cluster, { onSilent: () => undefined })).features.find(
    ({ name }) => name === jackdawVersionFeature,
  );
  if (feature === undefined) {
    const hint = 'reassign its partitions with `jackdaw partition move`';
    throw new CommandError('UNSUPPORTED', 'this is an Apache Kafka cluster, which has no automatic balancing', { hint });
  }
  if (feature.level >= jackdawLevels.elasticAndSecure) return;
  const message = `automatic balancing is not enabled at this feature level (${feature.name} is ${feature.level})`;
  throw new CommandError('OLD_LEVEL', message, { hint: 'finish the upgrade with `jackdaw cluster features upgrade`' });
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

/** Sums the directories' capacity. Directories that report identical figures are assumed to share a disk and count once. */
function diskOf(directories: readonly LogDirDescription[]): LayoutBroker['disk'] {
  const known = directories.filter(({ totalBytes }) => totalBytes >= 0);
  if (known.length === 0) return null;
  const disks = new Map(
    known.map(({ totalBytes, usableBytes }) => [`${totalBytes} ${usableBytes}`, { totalBytes, usableBytes }]),
  );
  const sum = (of: 'totalBytes' | 'usableBytes'): number => [...disks.values()].reduce((total, disk) => total + disk[of], 0);
  return { totalBytes: sum('totalBytes'), freeBytes: sum('usableBytes') };
}

/** Converts the cluster state into the planner's input. */
export function layoutOf(situation: BalanceState): Layout {
  const { brokers, topics } = situation;
  const isMending = repairsAutomatically(situation);
  const registered = brokers.map(({ nodeId, rack, machine, instance, isFenced, isCordoned, disk }): LayoutBroker => {
    const part = brokerBalanceRole(nodeId, { isOpen: !isFenced && !isCordoned }, situation);
    return { id: nodeId, rack, machine, instance, part, isAway: isFenced && !isCordoned, disk };
  });
  const known = new Set(registered.map(({ id }) => id));
  const lost = new Set(
    topics.flatMap((topic) => topic.partitions.flatMap(({ replicas }) => replicas)).filter((id) => !known.has(id)),
  );
  const closed = [...lost].map((id): LayoutBroker => ({ id, rack: null, ...unknownMachine, part: 'closed', disk: null }));
  return {
    brokers: isMending ? registered : [...registered, ...closed],
    topics: topics.map((topic) => layoutTopic(topic, situation, { isMending })),
  };
}

function layoutTopic(
  topic: TopicMetadata,
  { ongoing, sizes, replicaFactors }: BalanceState,
  { isMending }: { readonly isMending: boolean },
): LayoutTopic {
  const moving = new Map(ongoing.filter((one) => one.topic === topic.name).map((one) => [one.partition, one]));
  const targetReplicaCount = isMending ? (replicaFactors.get(topic.name) ?? 0) : 0;
  return {
    id: topic.topicId,
    name: topic.name,
    partitions: topic.partitions.map(({ partition, replicas, isr, leaderId }) => {
      const { adding = [], removing = [] } = moving.get(partition) ?? {};
      const registration = { replicas, isr, leader: leaderId, addingReplicas: adding, removingReplicas: removing };
      const sizeBytes = sizes.get(partitionKey(topic.name, partition)) ?? 0;
      return layoutPartition(registration, { partitionId: partition, targetReplicaCount, sizeBytes });
    }),
  };
}
