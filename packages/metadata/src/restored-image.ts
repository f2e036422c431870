/**
 * Builds the metadata of a new cluster from that of a restore point (docs/decisions/0025-backup.md).
 *
 * Every node runs this on its own, so the result may depend only on the arguments. It keeps the topics with their ids, the
 * configs and the security metadata. It drops everything that refers to the source's machines or to its objects in the store.
 */
import { expectDefined, maxOf, type NodeId, type RaftIndex } from '@jackdaw/base';
import { drainKey, fillKey } from './controller/balance-settings.ts';
import { supportedFeatures } from './features.ts';
import { recordsOf } from './image-records.ts';
import { MetadataImage } from './image.ts';
import { directoryIds } from './partition-registration.ts';
import {
  clusterIdConfig,
  configResourceTypes,
  nextNodeIdConfig,
  noLeader,
  tierFolderConfig,
  type ConfigRecord,
  type MetadataRecord,
  type PartitionRecord,
} from './records.ts';
import { epochAfterRecovery, skippedProducerIds } from './recovered-image.ts';
import { unknownMachine } from './topology.ts';

export interface RestoreLayout {
  readonly clusterId: string;
  /** The brokers of the new cluster, in ascending order. */
  readonly brokerIds: readonly NodeId[];
  /**
   * The broker epoch with which the brokers are registered. Their restored log directories record a clean shutdown in this epoch.
   */
  readonly brokerEpoch: RaftIndex;
  /** False turns tiered topics into ordinary ones. */
  readonly keepsTier: boolean;
  /** True turns mirrored topics into ordinary ones. */
  readonly dropsMirrors?: boolean;
}

type Placer = (replicas: readonly NodeId[]) => NodeId[];

const clusterWide = { resourceType: configResourceTypes.broker, resourceName: '' };
/** The dynamic broker configs that refer to the backed-up cluster's brokers, and are therefore not restored. */
const sourceKeys: ReadonlySet<string> = new Set([fillKey, drainKey, 'cordoned.log.dirs', 'listeners', 'advertised.listeners']);

export function restoredImage(source: MetadataImage, layout: RestoreLayout): MetadataImage {
  const { clusterId, brokerIds } = layout;
  const image = new MetadataImage();
  const place = placerOf(
    [...source.brokers.keys()].sort((a, b) => a - b),
    brokerIds,
  );
  for (const record of recordsOf(source)) {
    if (record.type === 'partition') image.replay(restoredPartition(record, place, source.isElrEnabled()));
    else if (isKept(record, layout)) image.replay(record);
  }
  if (layout.dropsMirrors === true) for (const name of source.mirrors.configs.keys()) image.access.onMirrorDeleted(name);
  for (const brokerId of brokerIds) image.replay(registrationOf(brokerId, layout));
  const nextNodeId = Math.max(source.nextNodeId, maxOf(brokerIds) + 1);
  const nextProducerId = source.nextProducerId + skippedProducerIds;
  image.replay({ type: 'config', ...clusterWide, name: clusterIdConfig, value: clusterId });
  image.replay({ type: 'config', ...clusterWide, name: nextNodeIdConfig, value: String(nextNodeId) });
  // Skip ahead in the producer ids. The backed-up cluster has allocated more since the restore point, and those producers may
  // still be running.
  image.replay({ type: 'producerIds', brokerId: -1, brokerEpoch: -1, nextProducerId });
  return image;
}

function isKept(record: MetadataRecord, layout: RestoreLayout): boolean {
  // Drop the tier and backup records. They name the backed-up cluster's objects in the store, which the new cluster would
  // otherwise write to and delete (H11).
  if (['registerBroker', 'sideline', 'tier', 'tierManifest', 'storeState', 'tierStore', 'backup'].includes(record.type))
    return false;
  if (record.type === 'mirror' || record.type === 'mirrorTopic') return layout.dropsMirrors !== true;
  return record.type !== 'config' || isConfigKept(record, layout);
}

function isConfigKept({ resourceType, resourceName, name }: ConfigRecord, { brokerIds, keepsTier }: RestoreLayout): boolean {
  if (resourceType === configResourceTypes.topic) return keepsTier || name !== 'remote.storage.enable';
  if (resourceType !== configResourceTypes.broker) return true;
  if (name === clusterIdConfig || name === tierFolderConfig || sourceKeys.has(name)) return false;
  return resourceName === '' || brokerIds.includes(Number(resourceName));
}

/**
 * Returns a function that maps a partition's former replicas to the new cluster's brokers. With the same number of brokers, each
 * new broker replaces one former broker. Otherwise replicas are assigned round-robin.
 */
function placerOf(formerIds: readonly NodeId[], brokerIds: readonly NodeId[]): Placer {
  const added = brokerIds.filter((id) => !formerIds.includes(id));
  const successors = new Map(formerIds.map((id) => [id, brokerIds.includes(id) ? id : added.shift()]));
  let turn = 0;
  return (replicas) => {
    const mapped = replicas.flatMap((id) => successors.get(id) ?? []);
    if (formerIds.length === brokerIds.length && mapped.length === replicas.length) return mapped;
    const first = turn++;
    return replicas
      .slice(0, brokerIds.length)
      .map((_id, i) => expectDefined(brokerIds[(first + i) % brokerIds.length], 'a cluster has brokers'));
  };
}

/**
 * Builds a partition's record for the restored cluster. All replicas are restored with the same records, so each is eligible to
 * lead. A reassignment in progress is cancelled.
 */
function restoredPartition(record: PartitionRecord, place: Placer, isElrEnabled: boolean): PartitionRecord {
  const replicas = place(record.originalReplicas ?? record.replicas.filter((id) => !record.addingReplicas.includes(id)));
  return {
    ...record,
    replicas,
    directories: replicas.map(() => directoryIds.unassigned),
    addingReplicas: [],
    removingReplicas: [],
    originalReplicas: null,
    leader: noLeader,
    leaderRecoveryState: 0,
    // Raise the leader epoch. Clients of the backed-up cluster may still be running, and they ignore metadata with a lower epoch
    // than they have seen.
    leaderEpoch: epochAfterRecovery(record.leaderEpoch),
    isr: isElrEnabled ? [] : replicas.slice(0, 1),
    eligibleLeaderReplicas: isElrEnabled ? replicas.toSorted((a, b) => a - b) : null,
    lastKnownElr: isElrEnabled ? replicas.slice(0, 1) : null,
  };
}

/**
 * Builds a placeholder registration for a broker of the restored cluster. It has no address until the broker starts, so the new
 * cluster never contacts the backed-up cluster's brokers.
 */
function registrationOf(brokerId: NodeId, { clusterId, brokerEpoch }: RestoreLayout): MetadataRecord {
  return {
    type: 'registerBroker',
    brokerId,
    isMigratingZkBroker: false,
    incarnationId: clusterId,
    brokerEpoch,
    endPoints: [],
    features: supportedFeatures,
    fileSettings: null,
    rack: null,
    ...unknownMachine,
    fenced: true,
    inControlledShutdown: false,
    logDirs: [],
    logDirPaths: [],
    cordonedLogDirs: null,
  };
}
