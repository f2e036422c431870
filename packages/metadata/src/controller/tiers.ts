/**
 * The controller's part in tiered storage: it validates the topic configs, starts and ends generations (`tier-image.ts`), and
 * handles UpdateTiers.
 */
import { isInternalTopic, type UpdateTiersRequest, type UpdateTiersResponseDraft } from '@jackdaw/protocol';
import type { ConfigMap } from '../config/config-view.ts';
import { isTierEnabled, isTrue, validateTieredTopic } from '../config/validate-tier.ts';
import { hasTierCapability, supportsStoreRecords } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { configResourceTypes, tierFolderConfig, type MetadataRecord } from '../records.ts';
import { brokersAwaitingRestore } from '../restore-traces.ts';
import { tierRecordOf } from '../tier-image.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import { controllerConfigView } from './effective-config.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/**
 * The limit on tier generations whose objects still await deletion. It bounds the metadata if tiered topics keep being created
 * and deleted while the object store is down.
 */
const maxDeletingTiers = 100_000;

/** Validates a topic's new overrides, each of which is valid by itself. The topic need not exist yet. */
export function checkTierConfigs(
  image: MetadataImage,
  topicName: string,
  overrides: ConfigMap,
  context: ControllerContext,
): ApiError | null {
  const wasEnabled = isTierEnabled(image.overridesOf(configResourceTypes.topic, topicName));
  if (!isTierEnabled(overrides)) return wasEnabled ? invalidConfig(validateTierDisabling(overrides)) : null;
  const error = wasEnabled ? null : checkEnabling(image, topicName);
  return error ?? invalidConfig(validateTieredTopic(overrides, controllerConfigView(image, context)));
}

/**
 * Checks that a topic may enable tiered storage, based on the capabilities in the brokers' registrations. Kafka instead checks
 * the controller's own `remote.log.storage.system.enable`, which operators forget to set.
 */
function checkEnabling(image: MetadataImage, topicName: string): ApiError | null {
  const brokers = [...image.brokers.values()].filter(({ fenced }) => !fenced);
  const lacking = brokers.filter((broker) => !hasTierCapability(broker));
  const disabled = 'Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.';
  if (lacking.length === brokers.length) return invalidConfig(disabled);
  if (lacking.length > 0) {
    const ids = lacking.map(({ brokerId }) => brokerId).join(', ');
    return invalidConfig(`${disabled} Set remote.log.storage.system.enable=true and jackdaw.store.url on broker(s) ${ids}.`);
  }
  if (isInternalTopic(topicName)) return invalidConfig(`The internal topic ${topicName} cannot use remote log storage.`);
  if (image.tiers.deleting.size < maxDeletingTiers) return null;
  const waiting = `The objects of ${maxDeletingTiers} deleted topics are still in the object store, which is the limit.`;
  return apiError('POLICY_VIOLATION', `${waiting} Check /health/ready of the brokers for the reason.`);
}

/** Validates the configs with which a topic turns its tier off. */
function validateTierDisabling(overrides: ConfigMap): string | null {
  if (isTrue(overrides.get('remote.log.delete.on.disable'))) return null;
  return (
    'It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn to ' +
    'read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote storage ' +
    'and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`.'
  );
}

/** Returns the record that starts or ends a generation, if the topic's validated overrides turn its tier on or off. */
export function tierRecordsOf(
  image: MetadataImage,
  topicId: string,
  overrides: ConfigMap,
  { nextIndex }: ControllerContext,
): MetadataRecord[] {
  const generation = image.tiers.active.get(topicId);
  if (generation === undefined)
    return isTierEnabled(overrides) ? [tierRecordOf({ topicId, generation: nextIndex }, 'active')] : [];
  return isTierEnabled(overrides) ? [] : [tierRecordOf({ topicId, generation }, 'deleting')];
}

/**
 * Chooses the folder of a restored cluster, and starts a generation for each of its tiered topics. Both are random, because all
 * restores of one point have the same cluster id, topic ids and metadata offset, and may share a store. A cluster that 0.4.0 has
 * restored and tiered keeps the folder that is named after its cluster id.
 */
export function missingTierRecords(image: MetadataImage, { prng }: ControllerContext): MetadataRecord[] {
  const records: MetadataRecord[] = [];
  const isFolderUnused = image.tierFolder === null && image.tiers.isEmpty;
  if (isFolderUnused && brokersAwaitingRestore(image).length > 0) {
    const value = `${image.clusterId}-${prng.uint32().toString(16).padStart(8, '0')}`;
    records.push({ type: 'config', resourceType: configResourceTypes.broker, resourceName: '', name: tierFolderConfig, value });
  }
  for (const { resourceType, resourceName, overrides } of image.configs.values()) {
    const topicId = resourceType === configResourceTypes.topic ? image.topicIdsByName.get(resourceName) : undefined;
    if (topicId === undefined || !isTierEnabled(overrides) || image.tiers.active.has(topicId)) continue;
    records.push(tierRecordOf({ topicId, generation: 2 ** 52 + prng.uint32() }, 'active'));
  }
  return records;
}

/**
 * UpdateTiers: adopts the first store that a broker reports, forgets the generations that were purged from that store, and
 * records its heartbeat.
 */
export function updateTiers(
  image: MetadataImage,
  request: UpdateTiersRequest,
  { nextIndex, prng }: ControllerContext,
): OperationResult<UpdateTiersResponseDraft> {
  const { tiers, storeState } = image;
  const storeId = tiers.isEmpty ? null : (tiers.storeId ?? request.storeId);
  const records: MetadataRecord[] = [];
  if (storeId === request.storeId) {
    if (tiers.storeId === null || request.needsCommit) records.push({ type: 'tierStore', storeId });
    for (const tier of request.purged) if (tiers.isDeleting(tier)) records.push(tierRecordOf(tier, 'purged'));
    if (request.heartbeat > storeState.heartbeat && storeState.foreignObject === null && supportsStoreRecords(image)) {
      const heartbeatId = storeState.heartbeatId || prng.uint32().toString(16).padStart(8, '0');
      records.push({ type: 'storeState', ...storeState, heartbeatId, heartbeat: request.heartbeat });
    }
  }
  return { records, response: { ...noError, storeId, metadataOffset: records.length > 0 ? nextIndex : -1 }, events: [] };
}

export function failedUpdateTiers(error: ApiError): UpdateTiersResponseDraft {
  return { ...error, storeId: null, metadataOffset: -1 };
}

function invalidConfig(message: string | null): ApiError | null {
  return message === null ? null : apiError('INVALID_CONFIG', message);
}
