/**
 * Computes the delta between two metadata images. It is published when a snapshot replaces the image, and to each new
 * subscriber.
 */
import {
  MetadataDelta,
  configKey,
  configResourceTypes,
  diffAccessImages,
  diffMirrorImages,
  type MetadataImage,
} from '@jackdaw/metadata';

export function imageDifference(before: MetadataImage, after: MetadataImage): MetadataDelta {
  const delta = new MetadataDelta();
  for (const topic of before.topicsById.values()) if (!after.topicsById.has(topic.id)) delta.recordTopicDeleted(topic);
  for (const topic of after.topicsById.values()) {
    const known = before.topicsById.get(topic.id);
    if (known === undefined) delta.recordTopicCreated(topic.id, topic.name);
    for (const [partitionId, registration] of topic.partitions) {
      const earlier = known?.partitions.get(partitionId) ?? null;
      if (earlier?.partitionEpoch === registration.partitionEpoch) continue;
      delta.recordPartitionChange({
        topicId: topic.id,
        topicName: topic.name,
        partitionId,
        before: earlier,
        after: registration,
      });
    }
  }
  recordBrokerChanges(before, after, delta);
  for (const source of [before, after]) {
    for (const [key, { resourceType, resourceName, overrides }] of source.configs) {
      for (const name of overrides.keys()) {
        const value = (image: MetadataImage): string | undefined => image.configs.get(key)?.overrides.get(name);
        if (value(before) !== value(after)) delta.recordConfigChange(key, { resourceType, resourceName }, name);
      }
    }
  }
  for (const name of new Set([...before.features.keys(), ...after.features.keys()])) {
    if (before.features.get(name) !== after.features.get(name)) delta.changedFeatures.add(name);
  }
  delta.clusterIdChanged = before.clusterId !== after.clusterId;
  delta.producerIdsChanged = before.nextProducerId !== after.nextProducerId;
  recordTierChanges(before, after, delta);
  diffAccessImages(before.access, after.access, delta.access);
  diffMirrorImages(before.mirrors, after.mirrors, delta.mirrors);
  return delta;
}

/**
 * Adds the changes of tiered topics to the delta. A topic whose tiering was disabled and enabled again has the same configs but a
 * new tier generation, which counts as a config change.
 */
function recordTierChanges(before: MetadataImage, after: MetadataImage, delta: MetadataDelta): void {
  delta.tiersChanged = !before.tiers.isEmpty || !after.tiers.isEmpty;
  for (const [topicId, generation] of after.tiers.active) {
    const resourceName = after.topicsById.get(topicId)?.name;
    if (resourceName === undefined || before.tiers.active.get(topicId) === generation) continue;
    const resourceType = configResourceTypes.topic;
    delta.recordConfigChange(configKey(resourceType, resourceName), { resourceType, resourceName }, 'remote.storage.enable');
  }
}

function recordBrokerChanges(before: MetadataImage, after: MetadataImage, delta: MetadataDelta): void {
  for (const brokerId of new Set([...before.brokers.keys(), ...after.brokers.keys()])) {
    const change = { brokerId, before: before.brokers.get(brokerId) ?? null, after: after.brokers.get(brokerId) ?? null };
    if (change.before !== change.after) delta.recordBrokerChange(change);
  }
}
