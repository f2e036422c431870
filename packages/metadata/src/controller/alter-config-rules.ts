/**
 * Which configuration changes are allowed, for AlterConfigs and IncrementalAlterConfigs: names, values, resources that
 * exist, and what KIP-966 says of `min.insync.replicas`. Codes and sentences are Kafka's (`ConfigurationControlManager`,
 * `ControllerConfigurationValidator`, `ConfigAdminManager`).
 */

import { brokerConfigKeys } from '../config/broker-keys.ts';
import type { ConfigKey } from '../config/config-key.ts';
import { checkGroupLimits } from '../config/group-config.ts';
import { clientMetricsConfigKeys, groupConfigKeys } from '../config/group-keys.ts';
import { mirrorConfigKeys, mirrorDestinationKeys, transmittedMirrorSecrets } from '../config/mirror-keys.ts';
import { maxConfigValueLength } from '../config/parse-value.ts';
import { isScheduleKey } from '../config/schedule-keys.ts';
import { topicConfigKeys } from '../config/topic-keys.ts';
import {
  validateBrokerConfigChange,
  validateClientMetricsConfig,
  validateGroupConfig,
  validateMirrorConfig,
  validateTopicConfigs,
} from '../config/validate.ts';
import { jackdawLevel, jackdawLevels, jackdawVersionFeature } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import type { ConfigResource } from '../image-parts.ts';
import { clusterIdConfig, configResourceTypes, type ClearElrRecord, type ConfigRecord } from '../records.ts';
import { invalidTopicName } from '../topic-name.ts';
import { apiError, type ApiError } from './api-error.ts';
import { controllerConfigView } from './effective-config.ts';
import type { ControllerContext } from './operation.ts';

const minIsrConfig = 'min.insync.replicas';
const ofLaterBrokers: ReadonlySet<string> = new Set(['mirror.name', 'jackdaw.delivery.delay.ms']);
/** A resource with the overrides it would have and the names that the request touches. */
export interface ConfigChangeSet extends ConfigResource {
  /** All overrides after the change. */
  readonly overrides: ReadonlyMap<string, string>;
  /** Name and new value of each override that is set or, with null, removed. */
  readonly changes: ReadonlyMap<string, string | null>;
}

/** What is wrong with a change, or null. */
export function checkConfigChange(image: MetadataImage, change: ConfigChangeSet, context: ControllerContext): ApiError | null {
  const error = checkMinIsrChange(image, change) ?? checkLengths(change);
  if (error !== null) return error;
  switch (change.resourceType) {
    case configResourceTypes.topic:
      return checkTopicResource(image, change);
    case configResourceTypes.broker:
      return checkBrokerResource(image, change, context);
    case configResourceTypes.clientMetrics:
      if (change.resourceName === '') return apiError('INVALID_REQUEST', "Subscription name can't be empty");
      return checkEach(change.overrides, validateClientMetricsConfig);
    case configResourceTypes.group:
      if (change.resourceName === '') return apiError('INVALID_REQUEST', 'Default group resources are not allowed.');
      return checkEach(change.overrides, validateGroupConfig) ?? checkLimits(image, change, context);
    case configResourceTypes.mirror:
      return checkMirror(image, change);
    default:
      return apiError('INVALID_REQUEST', `Unknown resource type ${change.resourceType}`);
  }
}

export function checkTopicConfigs(image: MetadataImage, overrides: ReadonlyMap<string, string>): ApiError | null {
  // A broker that does not know them would let clients write to a mirror, or deliver records too soon, or never.
  const needsAll = [...overrides.keys()].find((name) => ofLaterBrokers.has(name) || isScheduleKey(name));
  if (needsAll !== undefined && jackdawLevel(image) < jackdawLevels.guarded) return needsGuarded(needsAll);
  const message = validateTopicConfigs(overrides);
  return message === null ? checkOwnMirror(image, overrides) : apiError('INVALID_CONFIG', message);
}

/** The table's entry for a name, or null; tells lists from other types and knows defaults. */
export function configKeyFor(resourceType: number, name: string): ConfigKey | null {
  switch (resourceType) {
    case configResourceTypes.topic:
      return topicConfigKeys.get(name) ?? null;
    case configResourceTypes.broker:
      return brokerConfigKeys.get(name) ?? null;
    case configResourceTypes.clientMetrics:
      return clientMetricsConfigKeys.get(name) ?? null;
    case configResourceTypes.group:
      return groupConfigKeys.get(name) ?? null;
    case configResourceTypes.mirror:
      return mirrorConfigKeys.get(name) ?? null;
    default:
      return null;
  }
}

/** A changed `min.insync.replicas` makes the ELRs that it governed meaningless; they start again (KIP-966). */
export function clearElrRecords(image: MetadataImage, records: readonly ConfigRecord[]): ClearElrRecord[] {
  if (!image.isElrEnabled()) return [];
  return records
    .filter(({ name }) => name === minIsrConfig)
    .map(({ resourceType, resourceName }) => ({
      type: 'clearElr',
      topicName: resourceType === configResourceTypes.topic ? resourceName : '',
    }));
}

/** With ELR on, all brokers must agree on min ISR: it is set for the cluster, and always set. */
function checkMinIsrChange(image: MetadataImage, { resourceType, resourceName, changes }: ConfigChangeSet): ApiError | null {
  if (!image.isElrEnabled() || resourceType !== configResourceTypes.broker || !changes.has(minIsrConfig)) return null;
  if (resourceName !== '') {
    return apiError('INVALID_CONFIG', `Broker-level ${minIsrConfig} cannot be altered while ELR is enabled.`);
  }
  if (changes.get(minIsrConfig) !== null) return null;
  return apiError('INVALID_CONFIG', `Cluster-level ${minIsrConfig} cannot be removed while ELR is enabled.`);
}

function checkLengths({ changes }: ConfigChangeSet): ApiError | null {
  for (const value of changes.values()) {
    if (value === null || value.length <= maxConfigValueLength) continue;
    const reason = `it exceeds the maximum value size of ${maxConfigValueLength} bytes.`;
    return apiError('INVALID_CONFIG', `The configuration value cannot be added because ${reason}`);
  }
  return null;
}

function checkTopicResource(image: MetadataImage, { resourceName, overrides }: ConfigChangeSet): ApiError | null {
  if (resourceName === '') return apiError('INVALID_REQUEST', 'Default topic resources are not allowed.');
  const invalid = invalidTopicName(resourceName);
  if (invalid !== null) return apiError('INVALID_TOPIC_EXCEPTION', invalid);
  const error = checkTopicConfigs(image, overrides);
  if (error !== null) return error;
  if (image.topicIdsByName.has(resourceName)) return null;
  return apiError('UNKNOWN_TOPIC_OR_PARTITION', `The topic '${resourceName}' does not exist.`);
}

function checkBrokerResource(
  image: MetadataImage,
  { resourceName, changes }: ConfigChangeSet,
  context: ControllerContext,
): ApiError | null {
  if (resourceName !== '') {
    const error = checkBrokerName(image, resourceName, context);
    if (error !== null) return error;
  }
  const scope = resourceName === '' ? 'cluster' : 'broker';
  for (const [name, value] of changes) {
    if (name === clusterIdConfig) return apiError('INVALID_REQUEST', `Unknown broker config name: ${clusterIdConfig}`);
    // Removing is always allowed: it may be the way to get rid of what an older version accepted.
    const message = value === null ? null : validateBrokerConfigChange({ name, value, scope });
    if (message !== null) return apiError('INVALID_REQUEST', message);
  }
  return null;
}

function checkBrokerName(image: MetadataImage, name: string, context: ControllerContext): ApiError | null {
  if (!/^[+-]?\d{1,10}$/.test(name)) return apiError('INVALID_REQUEST', 'Unable to parse broker name as a base 10 number.');
  const brokerId = Number(name);
  if (brokerId < 0) return apiError('INVALID_REQUEST', 'Invalid negative broker ID.');
  if (image.brokers.has(brokerId) || brokerId === context.controllerId) return null;
  return apiError('BROKER_ID_NOT_REGISTERED', `No node with id ${brokerId} found.`);
}

/** Without any setting it is gone; before that, its topics must have been given to somebody. */
function checkMirror(image: MetadataImage, change: ConfigChangeSet): ApiError | null {
  const { resourceName, overrides } = change;
  if (jackdawLevel(image) < jackdawLevels.guarded) return needsGuarded('A mirror');
  if (!/^[A-Za-z0-9][\w.-]{0,99}$/.test(resourceName)) {
    return apiError('INVALID_REQUEST', `A mirror's name is up to 100 letters, digits, '.', '_' and '-', not '${resourceName}'.`);
  }
  if (overrides.size === 0) return checkUnused(image, resourceName);
  if ((overrides.get('bootstrap.servers') ?? '') === '') {
    return apiError('INVALID_CONFIG', `Mirror ${resourceName} needs bootstrap.servers: where its source is.`);
  }
  return checkEach(overrides, validateMirrorConfig) ?? checkStoredSecrets(image, change);
}

/** Otherwise a client could learn a stored password by pointing the mirror at a server of its own. */
function checkStoredSecrets(image: MetadataImage, { resourceName, overrides, changes }: ConfigChangeSet): ApiError | null {
  const before = image.overridesOf(configResourceTypes.mirror, resourceName);
  const changed = mirrorDestinationKeys.find((name) => overrides.get(name) !== before.get(name));
  const kept = transmittedMirrorSecrets.filter((name) => overrides.has(name) && !changes.has(name));
  if (changed === undefined || kept.length === 0) return null;
  const reason = `A change of ${changed} affects who receives the stored credentials of mirror ${resourceName}`;
  return apiError('INVALID_CONFIG', `${reason}: set or delete ${kept.join(' and ')} in the same request.`);
}

function needsGuarded(what: string): ApiError {
  return apiError('UNSUPPORTED_VERSION', `${what} needs the feature level ${jackdawVersionFeature} ${jackdawLevels.guarded}.`);
}

function checkLimits(image: MetadataImage, change: ConfigChangeSet, context: ControllerContext): ApiError | null {
  const message = checkGroupLimits(change, controllerConfigView(image, context));
  return message === null ? null : apiError('INVALID_CONFIG', message);
}

/** A topic without its mirror would be read-only for ever. */
function checkOwnMirror(image: MetadataImage, overrides: ReadonlyMap<string, string>): ApiError | null {
  const mirror = overrides.get('mirror.name') ?? '';
  if (mirror === '' || image.overridesOf(configResourceTypes.mirror, mirror).size > 0) return null;
  return apiError('INVALID_CONFIG', `There is no mirror ${mirror} that could copy the topic.`);
}

function checkUnused(image: MetadataImage, mirror: string): ApiError | null {
  for (const { resourceType, resourceName, overrides } of image.configs.values()) {
    if (resourceType !== configResourceTypes.topic || overrides.get('mirror.name') !== mirror) continue;
    return apiError('INVALID_REQUEST', `Mirror ${mirror} still copies topic ${resourceName}: promote it, or delete it, first.`);
  }
  return null;
}

function checkEach(
  overrides: ReadonlyMap<string, string>,
  validate: (name: string, value: string) => string | null,
): ApiError | null {
  for (const [name, value] of overrides) {
    const message = validate(name, value);
    if (message !== null) return apiError('INVALID_CONFIG', message);
  }
  return null;
}
