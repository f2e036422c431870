/**
 * Works out what one node restores. The nodes do not talk to each other, so each derives the same cluster from the same
 * arguments. The cluster id is a hash of them: nodes that were given different points or brokers cannot form a cluster together.
 */
import { createHash } from 'node:crypto';
import { expectDefined, type NodeId } from '@jackdaw/base';
import {
  authorizerKey,
  configResourceTypes,
  droppedSettings,
  isTierEnabled,
  rememberedValueOf,
  requiredSettingsOf,
  restoredImage,
  type MetadataImage,
} from '@jackdaw/metadata';
import { internalTopics, uuidBytes, uuidOf } from '@jackdaw/protocol';
import { DroppedSettingsError } from '../../../core/quorum/dropped-settings.ts';
import { fileSettingsOf } from '../../../core/quorum/file-settings.ts';
import { hasTier, type BrokerConfig } from '../../../runtime/config/broker-config.ts';
import { BackupError } from '../points/backup-error.ts';
import { sizeOfExtents, type PartitionBackup } from '../points/catalog.ts';
import type { OpenPoint } from './find-point.ts';

export interface RestoreOptions {
  /**
   * The broker ids of the new cluster. Null keeps the ids of the backed-up cluster, which requires that those brokers are also
   * the voters.
   */
  readonly brokerIds: readonly NodeId[] | null;
  readonly keepsTier: boolean;
  /** Whether to continue past objects that are corrupt or missing. */
  readonly skipsDamaged?: boolean;
  /** Whether to leave the mirrors out of the restored metadata. Set for a restore rehearsal, which runs on one node. */
  readonly dropsMirrors?: boolean;
}

export interface LocalReplica extends PartitionBackup {
  readonly topicName: string;
}

export interface RestorePlan {
  readonly clusterId: string;
  readonly brokerIds: readonly NodeId[];
  /** The options of `jackdaw restore` with which another node gets the same cluster. */
  readonly sameOptions: string;
  /** The index of the metadata snapshot, which is also the brokers' epoch. */
  readonly metadataIndex: number;
  readonly image: MetadataImage;
  /** A node that is not an initial voter copies the metadata from one when it starts. */
  readonly isVoter: boolean;
  readonly replicas: readonly LocalReplica[];
  /**
   * This node's replicas of `__transaction_state`, which no point contains. They need empty logs, or the broker would report them
   * as lost, and they would have no leader until all brokers have started.
   */
  readonly emptyReplicas: readonly Pick<LocalReplica, 'topicName' | 'topicId' | 'partition'>[];
  readonly sizeBytes: number;
  /** The topics that get fewer replicas than they had, because there are fewer brokers. */
  readonly reducedTopics: number;
}

/** `config` must have the node's stored identity. Throws BackupError. */
export function planRestore(config: BrokerConfig, point: OpenPoint, options: RestoreOptions): RestorePlan {
  const { image: source, folder, header } = point;
  const { keepsTier, dropsMirrors = false } = options;
  const brokerIds = [...new Set(options.brokerIds ?? defaultBrokerIds(config, source))].sort((a, b) => a - b);
  const hash = createHash('sha256').update(
    JSON.stringify([folder.backupId, header.sequence, header.timeMs, brokerIds, keepsTier]),
  );
  const clusterId = uuidOf(hash.digest().subarray(0, uuidBytes));
  expectNodeFits(config, brokerIds, clusterId);
  if (keepsTier) expectTier(config, source);
  if (config.roles.broker) expectProtection(config, source);
  // This index becomes the brokers' epoch. A broker with an epoch below `firstUsersEnd` may import the users in its config file,
  // so keep the epoch at or above it.
  const metadataIndex = Math.max(1, source.firstUsersEnd ?? 0);
  const image = restoredImage(source, { clusterId, brokerIds, brokerEpoch: metadataIndex, keepsTier, dropsMirrors });
  const replicas: LocalReplica[] = [];
  const reduced = new Set<string>();
  for (const backup of point.partitions) {
    const { topicId, partition } = backup;
    const { replicas: ids } = expectDefined(image.partition(topicId, partition), 'a point has the metadata of its partitions');
    const former = expectDefined(source.partition(topicId, partition), 'so has its source');
    if (ids.length < former.replicas.length - former.addingReplicas.length) reduced.add(topicId);
    if (ids.includes(config.nodeId)) replicas.push({ ...backup, topicName: image.topicsById.get(topicId)?.name ?? '' });
  }
  const sameOptions = `--backup ${folder.backupId} --point ${header.sequence} --broker-ids ${brokerIds.join(',')}`;
  return {
    clusterId,
    brokerIds,
    sameOptions: keepsTier ? sameOptions : `${sameOptions} --without-tier`,
    metadataIndex,
    image,
    isVoter: config.voters.some(({ id }) => id === config.nodeId),
    replicas,
    emptyReplicas: transactionReplicasOf(image, config.nodeId),
    sizeBytes: replicas.reduce((sum, { extents }) => sum + sizeOfExtents(extents), 0),
    reducedTopics: reduced.size,
  };
}

function transactionReplicasOf(image: MetadataImage, nodeId: NodeId): RestorePlan['emptyReplicas'] {
  const topic = image.topicByName(internalTopics.transactionState);
  if (topic === null) return [];
  const local = [...topic.partitions].filter(([, { replicas }]) => replicas.includes(nodeId));
  return local.map(([partition]) => ({ topicName: topic.name, topicId: topic.id, partition }));
}

function defaultBrokerIds({ voters }: BrokerConfig, source: MetadataImage): NodeId[] {
  const ids = [...source.brokers.keys()].sort((a, b) => a - b);
  if (voters.length === ids.length && voters.every(({ id }) => ids.includes(id))) return ids;
  throw new BackupError(
    'RESTORE_LAYOUT',
    `the backup has broker(s) ${ids.join(', ')}, and the configuration does not show whether the new cluster has the same`,
    `list the node ids of all its brokers, as in --broker-ids ${ids.join(',')}`,
  );
}

function expectNodeFits(config: BrokerConfig, brokerIds: readonly NodeId[], clusterId: string): void {
  const { nodeId, roles, voters, view } = config;
  const reject = (problem: string, remedy: string): BackupError => new BackupError('RESTORE_LAYOUT', problem, remedy);
  if (voters.length === 0 && !view.isSet('node.id')) {
    throw reject('this node would get its id from the quorum, but a restore must know it', 'give it with --node-id');
  }
  if (roles.broker !== brokerIds.includes(nodeId)) {
    const problem = `node ${nodeId} is ${roles.broker ? 'a' : 'not a'} broker, but the brokers are ${brokerIds.join(', ')}`;
    throw reject(problem, 'correct node.id, process.roles or --broker-ids');
  }
  if (config.clusterId !== null && config.clusterId !== clusterId) {
    const problem = `the configuration has cluster.id=${config.clusterId}, but the restored cluster gets a new id`;
    throw reject(
      problem,
      `if another node was restored with that id, use its --backup, --point and --broker-ids. ` +
        `Otherwise set cluster.id=${clusterId}`,
    );
  }
}

/** A point from below `jackdaw.version` 8 remembers no settings, so its ACLs are the only sign that it had an authorizer. */
function expectProtection(config: BrokerConfig, source: MetadataImage): void {
  const mayEnforceAcls = rememberedValueOf(source, authorizerKey) === undefined && source.access.acls.size > 0;
  const dropped = droppedSettings(mayEnforceAcls ? [authorizerKey] : requiredSettingsOf(source), fileSettingsOf(config));
  if (dropped.length === 0) return;
  const { message, remedy } = new DroppedSettingsError(dropped, 'the backed-up cluster');
  throw new BackupError('RESTORE_UNPROTECTED', message, remedy);
}

function expectTier(config: BrokerConfig, source: MetadataImage): void {
  if (!config.roles.broker || hasTier(config)) return;
  const tiered = [...source.topicIdsByName.keys()].find((name) =>
    isTierEnabled(source.overridesOf(configResourceTypes.topic, name)),
  );
  if (tiered === undefined) return;
  throw new BackupError(
    'RESTORE_LAYOUT',
    `the backup has tiered topics, such as ${tiered}, but this broker has no tiered storage`,
    'set remote.log.storage.system.enable and jackdaw.store.url, or make them ordinary topics with --without-tier',
  );
}
