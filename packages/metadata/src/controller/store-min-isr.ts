/**
 * Keeps the metadata's copy of the controller's static `min.insync.replicas` up to date (config/min-isr.ts).
 *
 * Below `jackdaw.version` 8, a cluster stored its first controller's value as the cluster-wide default, even if that was only the
 * built-in 1. Brokers also wrote a 1 on the internal topics of a small cluster. At level 8 these values are removed, as soon as
 * that stops no writes.
 */

import { minIsrKey, schemasTopic, type MinIsrSetting } from '@jackdaw/protocol';
import type { ConfigMap } from '../config/config-view.ts';
import { minIsrSettingOf } from '../config/min-isr.ts';
import { staticMinIsrConfig, staticMinIsrStates } from '../config/static-min-isr.ts';
import { allCoordinatorTopics } from '../coordinator-topics.ts';
import { supportsUnsetMinIsr } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { effectiveMinIsr } from '../partition-registration.ts';
import { configResourceTypes, noLeader, type ConfigRecord, type MetadataRecord } from '../records.ts';
import { clearElrRecords } from './alter-config-rules.ts';
import { controllerConfigView } from './effective-config.ts';
import type { ControllerContext } from './operation.ts';

type Context = Pick<ControllerContext, 'settings' | 'controllerId'>;

const clusterWide = { resourceType: configResourceTypes.broker, resourceName: '' };

/** Returns the changes that are due, usually none. They must be committed in one entry. */
export function minIsrRecords(image: MetadataImage, context: Context): MetadataRecord[] {
  if (!supportsUnsetMinIsr(image)) return [];
  const stored = image.overridesOf(configResourceTypes.broker, '').get(staticMinIsrConfig);
  const current = staticMinIsrRecord(context.settings.staticConfig);
  if (stored === current.value) return [];
  const isUpgrading = stored === undefined || stored === staticMinIsrStates.upgrading;
  const records = isUpgrading ? upgradeRecords(image, context, stored === undefined) : [current];
  return [...records, ...clearElrRecords(image, records)];
}

export function staticMinIsrRecord(staticConfig: ConfigMap): ConfigRecord {
  const setting = staticSettingOf(staticConfig);
  return {
    type: 'config',
    ...clusterWide,
    name: staticMinIsrConfig,
    value: setting === 'unset' ? staticMinIsrStates.unset : String(setting),
  };
}

function staticSettingOf(staticConfig: ConfigMap): MinIsrSetting {
  return staticConfig.has(minIsrKey) ? Number(staticConfig.get(minIsrKey)) : 'unset';
}

/**
 * The first attempt removes the cluster-wide 1 even if the rest must wait, because the state `upgrading` has the same effect. A
 * cluster-wide value that appears later is therefore the operator's, and stays.
 */
function upgradeRecords(image: MetadataImage, context: Context, isFirstAttempt: boolean): ConfigRecord[] {
  const { staticConfig } = context.settings;
  const clusterValue = image.overridesOf(configResourceTypes.broker, '').get(minIsrKey);
  const removesClusterValue = isFirstAttempt && Number(clusterValue) === 1;
  const removal: ConfigRecord[] = removesClusterValue ? [{ type: 'config', ...clusterWide, name: minIsrKey, value: null }] : [];
  const newDefault = clusterValue === undefined || removesClusterValue ? staticSettingOf(staticConfig) : Number(clusterValue);
  const topics = internalTopicsWithOne(image, staticConfig);
  if (wouldStopWrites(image, context, newDefault, topics)) {
    const waiting = { ...staticMinIsrRecord(staticConfig), value: staticMinIsrStates.upgrading };
    return isFirstAttempt ? [...removal, waiting] : [];
  }
  const topicRemovals = topics.map((resourceName): ConfigRecord => ({
    type: 'config',
    resourceType: configResourceTypes.topic,
    resourceName,
    name: minIsrKey,
    value: null,
  }));
  return [...removal, ...topicRemovals, staticMinIsrRecord(staticConfig)];
}

/** Leaves out a coordinator's topic if the controller's config file asks for the 1. */
function internalTopicsWithOne(image: MetadataImage, staticConfig: ConfigMap): string[] {
  const coordinatorTopics = allCoordinatorTopics
    .filter(({ settings: { minIsr } }) => minIsr !== undefined && Number(staticConfig.get(minIsr)) !== 1)
    .map(({ name }) => name);
  return [...coordinatorTopics, schemasTopic].filter(
    (name) => image.overridesOf(configResourceTypes.topic, name).get(minIsrKey) === '1',
  );
}

/** Whether a writable partition would be below its new minimum. `resetTopics` lose their own value. */
function wouldStopWrites(
  image: MetadataImage,
  context: Context,
  newDefault: MinIsrSetting,
  resetTopics: readonly string[],
): boolean {
  const view = controllerConfigView(image, context);
  for (const { name, partitions } of image.topicsById.values()) {
    const overrides = image.overridesOf(configResourceTypes.topic, name);
    if (overrides.has(minIsrKey) && !resetTopics.includes(name)) continue;
    const oldSetting = minIsrSettingOf(overrides, view);
    for (const partition of partitions.values()) {
      const inSync = partition.isr.length;
      const isWritable = partition.leader !== noLeader && inSync >= effectiveMinIsr(oldSetting, partition);
      if (isWritable && inSync < effectiveMinIsr(newDefault, partition)) return true;
    }
  }
  return false;
}
