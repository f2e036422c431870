/**
 * Converts an image to the records of a Raft snapshot. Replaying them into an empty image reproduces it.
 *
 * Features come first, because they determine how the rest is read. Brokers, topics and partitions, configs, mirrors, tiers,
 * the backup id, producer ids and security metadata follow.
 */

import type { BrokerRegistration, ImageContents } from './image-parts.ts';
import { hasMirrorRecords } from './mirrors/mirror-configs.ts';
import { registrationToRecord } from './partition-registration.ts';
import {
  clusterIdConfig,
  configResourceTypes,
  firstUsersEndConfig,
  nextNodeIdConfig,
  tierFolderConfig,
  type MetadataRecord,
} from './records.ts';

/** Yields the image's records lazily. The image must not change during iteration. */
export function* recordsOf(image: ImageContents): Generator<MetadataRecord, void> {
  for (const [name, featureLevel] of image.features) yield { type: 'featureLevel', name, featureLevel };
  const clusterWide = { resourceType: configResourceTypes.broker, resourceName: '' };
  if (image.clusterId !== null) yield { type: 'config', ...clusterWide, name: clusterIdConfig, value: image.clusterId };
  if (image.nextNodeId > 0) yield { type: 'config', ...clusterWide, name: nextNodeIdConfig, value: String(image.nextNodeId) };
  if (image.firstUsersEnd !== null) {
    yield { type: 'config', ...clusterWide, name: firstUsersEndConfig, value: String(image.firstUsersEnd) };
  }
  if (image.tierFolder !== null) yield { type: 'config', ...clusterWide, name: tierFolderConfig, value: image.tierFolder };
  for (const broker of image.brokers.values()) yield* recordsOfBroker(broker);
  for (const { id, name, partitions, growsWithCluster } of image.topicsById.values()) {
    yield { type: 'topic', name, topicId: id };
    if (growsWithCluster) yield { type: 'topicGrowth', topicId: id, growsWithCluster };
    for (const [partitionId, registration] of partitions) yield registrationToRecord(id, partitionId, registration);
  }
  for (const { resourceType, resourceName, overrides } of image.configs.values()) {
    for (const [name, value] of overrides) yield { type: 'config', resourceType, resourceName, name, value };
  }
  if (hasMirrorRecords(image)) yield* image.mirrors.toRecords();
  yield* image.tiers.toRecords();
  if (image.backupId !== null) yield { type: 'backup', backupId: image.backupId, pointSequence: image.backupSequence };
  const { storeState } = image;
  if (storeState.foreignObject !== null || storeState.acceptsAnyPoint || storeState.heartbeatId !== '') {
    yield { type: 'storeState', ...storeState };
  }
  if (image.nextProducerId > 0) {
    yield { type: 'producerIds', brokerId: -1, brokerEpoch: -1, nextProducerId: image.nextProducerId };
  }
  yield* image.access.toRecords();
}

function* recordsOfBroker({ sideline, ...broker }: BrokerRegistration): Generator<MetadataRecord, void> {
  yield { type: 'registerBroker', isMigratingZkBroker: false, ...broker };
  if (sideline !== null) yield { type: 'sideline', brokerId: broker.brokerId, ...sideline };
}
