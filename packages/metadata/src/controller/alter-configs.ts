/**
 * AlterConfigs (33) replaces a resource's overrides. IncrementalAlterConfigs (44) sets, deletes, appends to or subtracts from
 * individual ones. Each resource changes atomically, but a large request is split (see `large-requests.ts`).
 *
 * BROKER_LOGGER resources never reach the controller, because each broker keeps its own log levels.
 */

import { pushAll } from '@jackdaw/base';
import type {
  AlterConfigsRequest,
  AlterConfigsResponseDraft,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponseDraft,
} from '@jackdaw/protocol';
import { protectedDefaultKey, protectedKey } from '../config/protection-keys.ts';
import { isQueueMark } from '../config/queue-keys.ts';
import { withChanges } from '../config/retention.ts';
import { isStoredStaticConfig } from '../config/remembered-keys.ts';
import { isTrue } from '../config/validate-tier.ts';
import { supportsAnyNegativeRetention } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { configKey, type ConfigResource } from '../image-parts.ts';
import { describedOverrides } from '../mirrors/mirror-configs.ts';
import { configResourceTypes, type ConfigRecord, type MetadataRecord } from '../records.ts';
import { checkConfigChange, clearElrRecords, configKeyFor } from './alter-config-rules.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import { MetadataLimits } from './metadata-limits.ts';
import { recordsOfConfigChange } from './mirror-config-changes.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import { tierRecordsOf } from './tiers.ts';
import { TopicProtection } from './topic-protection.ts';

type IncrementalResource = IncrementalAlterConfigsRequest['resources'][number];
type Alteration = IncrementalResource['configs'][number];
type ReplacedResource = AlterConfigsRequest['resources'][number];
type Response = AlterConfigsResponseDraft & IncrementalAlterConfigsResponseDraft;

/** The changed configs and their new values. Null removes an override. */
type Changes = ReadonlyMap<string, string | null>;

/** Kafka's AlterConfigOp. */
const operations = { set: 0, delete: 1, append: 2, subtract: 3 } as const;
const operationNames = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'];

export function incrementalAlterConfigs(
  image: MetadataImage,
  request: IncrementalAlterConfigsRequest,
  context: ControllerContext,
): OperationResult<IncrementalAlterConfigsResponseDraft> {
  return alterResources(request, { image, context, changesOf: (resource) => incrementalChanges(image, resource) });
}

export function alterConfigs(
  image: MetadataImage,
  request: AlterConfigsRequest,
  context: ControllerContext,
): OperationResult<AlterConfigsResponseDraft> {
  return alterResources(request, { image, context, changesOf: (resource) => replacingChanges(image, resource) });
}

export function failedAlterConfigs(error: ApiError, request: { readonly resources: readonly ConfigResource[] }): Response {
  const responses = request.resources.map(({ resourceType, resourceName }) => ({ ...error, resourceType, resourceName }));
  return { throttleTimeMs: 0, responses };
}

interface NamedConfig {
  readonly name: string;
}

interface AlterationContext<R> {
  readonly image: MetadataImage;
  readonly context: ControllerContext;
  readonly changesOf: (resource: R) => Changes | ApiError;
}

function alterResources<R extends ConfigResource & { readonly configs: readonly NamedConfig[] }>(
  request: { readonly resources: readonly R[]; readonly validateOnly: boolean },
  alteration: AlterationContext<R>,
): OperationResult<Response> {
  const { image, context } = alteration;
  const decision = new Decision(image, context);
  const counts = new Map<string, number>();
  for (const resource of request.resources) {
    const key = configKey(resource.resourceType, resource.resourceName);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const limits = new MetadataLimits(image, decision.view, context.settings);
  const protection = new TopicProtection(image, context.settings.staticConfig);
  const records: MetadataRecord[] = [];
  const responses = request.resources.map((resource) => {
    const { resourceType, resourceName } = resource;
    const isRepeated = counts.get(configKey(resourceType, resourceName)) !== 1;
    const outcome = isRepeated
      ? apiError('INVALID_REQUEST', 'Each resource must appear at most once.')
      : alterOne(resource, alteration, limits, protection);
    if (Array.isArray(outcome)) pushAll(records, outcome);
    return { ...(Array.isArray(outcome) ? noError : outcome), resourceType, resourceName };
  });
  if (!request.validateOnly) for (const record of [...records, ...clearElrRecords(image, records)]) decision.push(record);
  return decision.result({ throttleTimeMs: 0, responses });
}

function alterOne<R extends ConfigResource & { readonly configs: readonly NamedConfig[] }>(
  resource: R,
  { image, context, changesOf }: AlterationContext<R>,
  limits: MetadataLimits,
  protection: TopicProtection,
): MetadataRecord[] | ApiError {
  const { resourceType, resourceName, configs } = resource;
  if (new Set(configs.map(({ name }) => name)).size !== configs.length) {
    return apiError('INVALID_REQUEST', 'Error due to duplicate config keys');
  }
  const changes = changesOf(resource);
  if ('errorCode' in changes) return changes;
  const before = describedOverrides(image, resourceType, resourceName);
  const overrides = withChanges(before, changes);
  const change = { resourceType, resourceName, overrides, changes };
  // Protection applies to clients. A broker's own request copies a mirrored topic's configs, or reverts a failed change.
  const isFromClient = context.principal !== '';
  const error = checkConfigChange(image, change, context) ?? (isFromClient ? protection.checkChange(resource, changes) : null);
  if (error !== null) return error;
  // Write broker configs even if unchanged, because the broker may need to reload a file that they name (KAFKA-14136).
  const needsRecord = (name: string, value: string | null): boolean =>
    value !== (before.get(name) ?? null) || (resourceType === configResourceTypes.broker && value !== null);
  const records = [...changes]
    .filter(([name, value]) => needsRecord(name, value))
    .map(([name, value]): ConfigRecord => ({ type: 'config', resourceType, resourceName, name, value }));
  const outcome = limits.addConfigs(records) ?? recordsOfConfigChange(image, change, records, context);
  const topicId = resourceType === configResourceTypes.topic ? image.topicIdsByName.get(resourceName) : undefined;
  if (!Array.isArray(outcome) || topicId === undefined) return outcome;
  return [...outcome, ...tierRecordsOf(image, topicId, overrides, context)];
}

/** Removes the overrides that the request omits. Protection and a queue's marks stay, because most tools do not know them. */
export function replacingChanges(image: MetadataImage, resource: ReplacedResource): Changes | ApiError {
  const nulls = resource.configs.filter(({ value }) => value === null).map(({ name }) => name);
  if (nulls.length > 0) return apiError('INVALID_REQUEST', `Null value not supported for : ${nulls.join(', ')}`);
  const changes = new Map<string, string | null>();
  for (const { name, value } of resource.configs) changes.set(name, storedValue(image, resource.resourceType, name, value));
  for (const [name, value] of describedOverrides(image, resource.resourceType, resource.resourceName)) {
    if (isStoredStaticConfig(name)) continue;
    const isProtecting = (name === protectedKey || name === protectedDefaultKey) && isTrue(value);
    if (!changes.has(name) && !isProtecting && !isQueueMark(name)) changes.set(name, null);
  }
  return changes;
}

export function incrementalChanges(image: MetadataImage, resource: IncrementalResource): Changes | ApiError {
  const nulls = resource.configs.filter((it) => it.value === null && it.configOperation !== operations.delete);
  if (nulls.length > 0) {
    return apiError('INVALID_REQUEST', `Null value not supported for : ${nulls.map(({ name }) => name).join(', ')}`);
  }
  const before = describedOverrides(image, resource.resourceType, resource.resourceName);
  const changes = new Map<string, string | null>();
  for (const alteration of resource.configs) {
    const changed = alteredValue(image, resource.resourceType, alteration, before.get(alteration.name) ?? null);
    if (changed !== null && typeof changed === 'object') return changed;
    changes.set(alteration.name, changed);
  }
  return changes;
}

/** Returns the value after the operation, null if it is deleted, or an error. */
function alteredValue(
  image: MetadataImage,
  resourceType: number,
  alteration: Alteration,
  before: string | null,
): string | null | ApiError {
  const { name, configOperation } = alteration;
  const value = storedValue(image, resourceType, name, alteration.value);
  switch (configOperation) {
    case operations.set:
      return value;
    case operations.delete:
      return null;
    case operations.append:
    case operations.subtract: {
      const key = configKeyFor(resourceType, name);
      if (key?.type !== 'list') {
        const message = `Can't ${operationNames[configOperation]} to key ${name} because its type is not LIST.`;
        return apiError('INVALID_CONFIG', message);
      }
      const items = (before ?? key.defaultValue ?? '').split(',').filter((item) => item !== '');
      return alteredList(items, (value ?? '').split(','), configOperation === operations.append).join(',');
    }
    default:
      return apiError('INVALID_REQUEST', `Unknown operations type ${configOperation}`);
  }
}

function storedValue(image: MetadataImage, resourceType: number, name: string, value: string | null): string | null {
  if (value === null) return null;
  const isUnlimited =
    resourceType === configResourceTypes.broker && name === 'log.retention.ms' && /^-0*[1-9]\d*$/.test(value.trim());
  return isUnlimited && !supportsAnyNegativeRetention(image) ? '-1' : value;
}

function alteredList(items: readonly string[], given: readonly string[], isAppending: boolean): readonly string[] {
  const changed = new Set(given);
  if (!isAppending) return items.filter((item) => !changed.has(item));
  for (const item of items) changed.delete(item);
  return [...items, ...changed];
}
