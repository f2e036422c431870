/**
 * Validation for AlterConfigs and IncrementalAlterConfigs: config names, values, resource existence, and KIP-966's restrictions
 * on `min.insync.replicas`. Error codes and messages match Kafka's (`ConfigurationControlManager`,
 * `ControllerConfigurationValidator`, `ConfigAdminManager`).
 */

import { dedupWindowKey, queueRevisionKey, sourceProtectedKey } from '@jackdaw/protocol';
import { acksOneModeKey } from '../config/acks-keys.ts';
import { brokerConfigKeys } from '../config/broker-keys.ts';
import { parseClientMetricsConfig } from '../config/client-metrics.ts';
import type { ConfigKey } from '../config/config-key.ts';
import type { ConfigView } from '../config/config-view.ts';
import { checkGroupLimits } from '../config/group-config.ts';
import { clientMetricsConfigKeys, groupConfigKeys } from '../config/group-keys.ts';
import { mirrorConfigKeys, mirrorDestinationKeys, transmittedMirrorSecrets } from '../config/mirror-keys.ts';
import { maxConfigValueLength } from '../config/parse-value.ts';
import { protectedDefaultKey } from '../config/protection-keys.ts';
import { isScheduleKey, unworkableScheduleProblem } from '../config/schedule-keys.ts';
import { isStoredStaticConfig } from '../config/remembered-keys.ts';
import { staticMinIsrConfig } from '../config/static-min-isr.ts';
import { topicConfigKeys } from '../config/topic-keys.ts';
import { schemaOriginKey } from '../config/schema-origin.ts';
import {
  validateClientMetricsConfig,
  validateGroupConfig,
  validateMirrorConfig,
  validateTopicConfig,
  validateTopicConfigs,
} from '../config/validate.ts';
import { validateBrokerConfigChange } from '../config/validate-broker.ts';
import { supportsAcksOneMode, supportsCompleteMoves, supportsSchemaOrigin, supportsUnsetMinIsr } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import type { ConfigResource } from '../image-parts.ts';
import { describedOverrides } from '../mirrors/mirror-configs.ts';
import { clusterIdConfig, tierFolderConfig, configResourceTypes, type ClearElrRecord, type MetadataRecord } from '../records.ts';
import { invalidTopicName } from '../topic-name.ts';
import { apiError, type ApiError } from './api-error.ts';
import { controllerConfigView } from './effective-config.ts';
import type { ControllerContext } from './operation.ts';
import { checkTierConfigs } from './tiers.ts';

const minIsrConfig = 'min.insync.replicas';

/** A proposed change to one resource's configs. */
export interface ConfigChangeSet extends ConfigResource {
  /** All overrides after the change. */
  readonly overrides: ReadonlyMap<string, string>;
  /** The changed configs and their new values. Null removes an override. */
  readonly changes: ReadonlyMap<string, string | null>;
}

/** Returns the validation error for a config change, or null. */
export function checkConfigChange(image: MetadataImage, proposed: ConfigChangeSet, context: ControllerContext): ApiError | null {
  const change = withoutIgnoredOverrides(proposed);
  const error = checkMinIsrChange(image, change) ?? checkLengths(change) ?? checkQueueRevision(image, change);
  if (error !== null) return error;
  switch (change.resourceType) {
    case configResourceTypes.topic:
      return (
        checkTopicResource(image, change) ??
        checkChangedSchedule(image, change, context) ??
        checkTierConfigs(image, change.resourceName, change.overrides, context)
      );
    case configResourceTypes.broker:
      return checkBrokerResource(image, change, context);
    case configResourceTypes.clientMetrics:
      return checkSubscription(change);
    case configResourceTypes.group:
      if (change.resourceName === '') return apiError('INVALID_REQUEST', 'Default group resources are not allowed.');
      return checkEach(change.overrides, validateGroupConfig) ?? checkLimits(image, change, context);
    case configResourceTypes.mirror:
      return checkMirror(image, change);
    default:
      return apiError('INVALID_REQUEST', `Unknown resource type ${change.resourceType}`);
  }
}

const valueValidators: ReadonlyMap<number, typeof validateTopicConfig> = new Map([
  [configResourceTypes.topic, validateTopicConfig],
  [configResourceTypes.group, validateGroupConfig],
  [configResourceTypes.clientMetrics, validateClientMetricsConfig],
]);

/** An invalid value that an earlier release accepted must not block changes to the resource's other configs. */
function withoutIgnoredOverrides(change: ConfigChangeSet): ConfigChangeSet {
  const validate = valueValidators.get(change.resourceType);
  if (validate === undefined) return change;
  const kept = [...change.overrides].filter(([name, value]) => change.changes.has(name) || validate(name, value) === null);
  return { ...change, overrides: new Map(kept) };
}

export function checkTopicConfigs(image: MetadataImage, overrides: ReadonlyMap<string, string>): ApiError | null {
  if (overrides.has(acksOneModeKey) && !supportsAcksOneMode(image)) {
    const remedy = "Finish the upgrade with `jackdaw cluster features upgrade`, or set it in the brokers' config files.";
    return apiError('INVALID_CONFIG', `${acksOneModeKey} can be set on a topic only from jackdaw.version 8. ${remedy}`);
  }
  if (overrides.has(schemaOriginKey) && !supportsSchemaOrigin(image)) {
    const remedy = 'Finish the upgrade with `jackdaw cluster features upgrade`.';
    return apiError('INVALID_CONFIG', `${schemaOriginKey} can be set only from jackdaw.version 8. ${remedy}`);
  }
  if (overrides.has(sourceProtectedKey) && !supportsCompleteMoves(image)) {
    return apiError('INVALID_CONFIG', `${sourceProtectedKey} can be set only from jackdaw.version 8.`);
  }
  const message = validateTopicConfigs(overrides);
  return message === null ? checkMirrorExists(image, overrides) : apiError('INVALID_CONFIG', message);
}

/**
 * Checks that a topic's schedule and retry settings can deliver records. A mirrored topic is exempt, because its settings are
 * copied from the source.
 */
export function checkScheduleSettings(
  topicName: string,
  overrides: ReadonlyMap<string, string>,
  view: ConfigView,
): ApiError | null {
  const message = overrides.has('mirror.name') ? null : unworkableScheduleProblem(topicName, overrides, view);
  return message === null ? null : apiError('INVALID_CONFIG', message);
}

/**
 * Validates a topic's schedule and retry settings only if the request changes them. Invalid settings that an older release
 * accepted then do not block changes to the topic's other configs.
 */
function checkChangedSchedule(image: MetadataImage, change: ConfigChangeSet, context: ControllerContext): ApiError | null {
  const { resourceName, overrides, changes } = change;
  const before = image.overridesOf(configResourceTypes.topic, resourceName);
  const isChanged = [...changes].some(([name, value]) => isScheduleKey(name) && value !== null && value !== before.get(name));
  return isChanged ? checkScheduleSettings(resourceName, overrides, controllerConfigView(image, context)) : null;
}

/** Returns the definition of a config for the resource type, or null if it is unknown. */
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

/** Changing `min.insync.replicas` invalidates the affected ELRs, so they must be cleared (KIP-966). */
export function clearElrRecords(image: MetadataImage, records: readonly MetadataRecord[]): ClearElrRecord[] {
  if (!image.isElrEnabled()) return [];
  return records
    .filter((record) => record.type === 'config')
    .filter(({ name }) => name === minIsrConfig || name === staticMinIsrConfig)
    .map(({ resourceType, resourceName }) => ({
      type: 'clearElr',
      topicName: resourceType === configResourceTypes.topic ? resourceName : '',
    }));
}

/**
 * With ELR enabled, all brokers must agree on min ISR, so it cannot be set per broker. It must stay set cluster-wide while
 * brokers would fall back to their own config files.
 */
function checkMinIsrChange(image: MetadataImage, { resourceType, resourceName, changes }: ConfigChangeSet): ApiError | null {
  if (!image.isElrEnabled() || resourceType !== configResourceTypes.broker || !changes.has(minIsrConfig)) return null;
  if (resourceName !== '') {
    return apiError('INVALID_CONFIG', `Broker-level ${minIsrConfig} cannot be altered while ELR is enabled.`);
  }
  if (changes.get(minIsrConfig) !== null || supportsUnsetMinIsr(image)) return null;
  return apiError('INVALID_CONFIG', `Cluster-level ${minIsrConfig} cannot be removed while ELR is enabled.`);
}

/**
 * A declaration of a queue reads the settings before it writes them, and another declaration or an operator may change them in
 * between. These rules keep it from overwriting a higher revision, and from shortening what the other has just extended.
 */
function checkQueueRevision(image: MetadataImage, { resourceType, resourceName, changes }: ConfigChangeSet): ApiError | null {
  const revision = changes.get(queueRevisionKey) ?? null;
  // A mirror follows its source, where the revision may have started over. A queue's group has the name of its job topic.
  if (revision === null || (image.mirrors.topics.get(resourceName)?.state ?? 'promoted') !== 'promoted') return null;
  const before = image.overridesOf(resourceType, resourceName);
  const [requested, current] = [Number(revision), Number(before.get(queueRevisionKey) ?? 0)];
  if (requested < current) {
    const message = `${queueRevisionKey} cannot be lowered from ${current} to ${requested}. Delete it to start over.`;
    return apiError('INVALID_CONFIG', message);
  }
  const msOf = (text: string | null | undefined): number => (text === '-1' ? Infinity : Number(text ?? Number.NaN));
  const shortened = ['retention.ms', dedupWindowKey].find((key) => msOf(changes.get(key)) < msOf(before.get(key)));
  if (requested === current || shortened === undefined) return null;
  const change = `${shortened} from ${before.get(shortened)} to ${changes.get(shortened)}`;
  return apiError('INVALID_CONFIG', `${queueRevisionKey} cannot be raised while shortening ${change}. Make separate changes.`);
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
  // The overrides of an unregistered broker stay, and would apply again if it returned.
  const removesStored = [...changes].every(
    ([name, value]) => value === null && image.overridesOf(configResourceTypes.broker, resourceName).has(name),
  );
  if (resourceName !== '' && (changes.size === 0 || !removesStored)) {
    const error = checkBrokerName(image, resourceName, context);
    if (error !== null) return error;
  }
  const scope = resourceName === '' ? 'cluster' : 'broker';
  for (const [name, value] of changes) {
    if (name === clusterIdConfig || name === tierFolderConfig || isStoredStaticConfig(name))
      return apiError('INVALID_REQUEST', `Unknown broker config name: ${name}`);
    // Always allow removal, so that values accepted by an older version can be cleaned up.
    const message = value === null ? null : validateBrokerConfigChange({ name, value, scope });
    if (message !== null) return apiError('INVALID_REQUEST', message);
    if (name !== protectedDefaultKey || value === null) continue;
    if (scope === 'broker') return apiError('INVALID_REQUEST', `${name} can be set only as the default of all brokers.`);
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

function checkSubscription({ resourceName, overrides }: ConfigChangeSet): ApiError | null {
  if (resourceName === '') return apiError('INVALID_REQUEST', "Subscription name can't be empty");
  const config = parseClientMetricsConfig(overrides);
  return 'errorName' in config ? apiError(config.errorName, config.message) : null;
}

/** Removing all of a mirror's configs deletes it, which is allowed only if it has no topics left. */
function checkMirror(image: MetadataImage, change: ConfigChangeSet): ApiError | null {
  const { resourceName, overrides } = change;
  if (!/^[A-Za-z0-9][\w.-]{0,99}$/.test(resourceName)) {
    return apiError('INVALID_REQUEST', `Invalid mirror name '${resourceName}': use up to 100 letters, digits, '.', '_' and '-'.`);
  }
  if (overrides.size === 0) return checkUnused(image, resourceName);
  if ((overrides.get('bootstrap.servers') ?? '') === '') {
    return apiError('INVALID_CONFIG', `Mirror ${resourceName} requires bootstrap.servers, the address of the source cluster.`);
  }
  if (overrides.has('acl.sync.scope') && !supportsCompleteMoves(image)) {
    const remedy = 'Finish the upgrade with `jackdaw cluster features upgrade`, or pass --acls to copy all ACLs.';
    return apiError('INVALID_CONFIG', `Copying only the ACLs of the selected topics requires jackdaw.version 8. ${remedy}`);
  }
  return checkEach(overrides, validateMirrorConfig) ?? checkStoredSecrets(image, change);
}

/**
 * Requires secrets to be re-entered when the destination changes. Otherwise a client could steal a stored password by pointing
 * the mirror at its own server.
 */
function checkStoredSecrets(image: MetadataImage, { resourceName, overrides, changes }: ConfigChangeSet): ApiError | null {
  const before = describedOverrides(image, configResourceTypes.mirror, resourceName);
  const changed = mirrorDestinationKeys.find((name) => overrides.get(name) !== before.get(name));
  const kept = transmittedMirrorSecrets.filter((name) => overrides.has(name) && !changes.has(name));
  if (changed === undefined || kept.length === 0) return null;
  const reason = `A change of ${changed} affects who receives the stored credentials of mirror ${resourceName}`;
  return apiError('INVALID_CONFIG', `${reason}: set or delete ${kept.join(' and ')} in the same request.`);
}

function checkLimits(image: MetadataImage, change: ConfigChangeSet, context: ControllerContext): ApiError | null {
  const message = checkGroupLimits(change, controllerConfigView(image, context));
  return message === null ? null : apiError('INVALID_CONFIG', message);
}

/** Checks that the topic's mirror exists. Otherwise the topic would be read-only forever. */
function checkMirrorExists(image: MetadataImage, overrides: ReadonlyMap<string, string>): ApiError | null {
  const mirror = overrides.get('mirror.name') ?? '';
  if (mirror === '' || image.mirrors.configs.has(mirror)) return null;
  return apiError('INVALID_CONFIG', `Mirror ${mirror} does not exist.`);
}

function checkUnused(image: MetadataImage, mirror: string): ApiError | null {
  const topic = image.mirrors.topicsOf(mirror).find(({ state }) => state !== 'promoted');
  if (topic === undefined) return null;
  return apiError('INVALID_REQUEST', `Mirror ${mirror} is still copying topic ${topic.name}. Promote or delete the topic first.`);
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
