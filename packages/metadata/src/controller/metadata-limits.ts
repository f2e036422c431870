/**
 * Limits on the metadata that ordinary users can create: partitions, configs and delegation tokens.
 *
 * Every node keeps all metadata in memory and reloads it at startup, so without these limits one user could exhaust the memory
 * of the whole cluster for good. They apply only to requests that add something. Existing metadata always loads.
 */
import { limitTable, maxOf } from '@jackdaw/base';
import type { DelegationToken } from '../access/access-records.ts';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import { describedOverrides } from '../mirrors/mirror-configs.ts';
import { configResourceTypes, type ConfigRecord } from '../records.ts';
import { apiError, type ApiError } from './api-error.ts';
import type { ControllerSettings } from './operation.ts';

/**
 * Scales up the memory-based default limit on replicas for a dedicated controller. It stores only metadata, so it usually has far
 * less memory than the brokers that host the replicas.
 */
const dedicatedControllerFactor = 16;
/** The approximate overhead of one stored config or token, beyond its strings. */
const entryOverheadBytes = 150;
const maxTokenBytesPerUser = limitTable.tokenBytes.value;

/** Tracks what one request adds, and compares the totals with the limits. */
export class MetadataLimits {
  readonly #image: MetadataImage;
  readonly #view: ConfigView;
  readonly #memoryBytes: number;
  /** Counted on first use. */
  #replicas: number | null = null;
  /**
   * The size of the stored configs, by resource type. Each type has its own total, so that group configs cannot block changes to
   * topics.
   */
  readonly #configBytes = new Map<number, number>();

  constructor(image: MetadataImage, view: ConfigView, { memoryLimitBytes }: ControllerSettings) {
    this.#image = image;
    this.#view = view;
    this.#memoryBytes = memoryLimitBytes ?? Number.POSITIVE_INFINITY;
  }

  /** Reserves room for new replicas, or returns the error for the request. */
  addReplicas(count: number): ApiError | null {
    const factor = this.#view.list('process.roles').includes('broker') ? 1 : dedicatedControllerFactor;
    const perBroker = this.#valueOf(limitTable.replicas, factor);
    const brokers = this.#image.brokers.size;
    this.#replicas ??= countReplicas(this.#image);
    if (this.#replicas + count > perBroker * brokers) {
      return apiError(
        'POLICY_VIOLATION',
        `The cluster has ${this.#replicas} replicas and cannot add ${count}: the limit is ${perBroker} for each of its ` +
          `${brokers} broker(s). Delete topics, add brokers, or raise ${limitTable.replicas.key}.`,
      );
    }
    this.#replicas += count;
    return null;
  }

  /** Reserves room for the config changes of one resource, or returns the error for the request. */
  addConfigs(records: readonly ConfigRecord[]): ApiError | null {
    const resourceType = records[0]?.resourceType;
    // Broker configs are exempt, so that an operator can always raise the limit.
    if (resourceType === undefined || resourceType === configResourceTypes.broker) return null;
    let growth = 0;
    for (const { resourceName, name, value } of records) {
      const oldValue = describedOverrides(this.#image, resourceType, resourceName).get(name);
      if (value !== null) growth += configSize(resourceName, name, value);
      if (oldValue !== undefined) growth -= configSize(resourceName, name, oldValue);
    }
    if (growth <= 0) return null;
    const limit = this.#valueOf(limitTable.configMemory);
    const used = this.#configBytes.get(resourceType) ?? countConfigBytes(this.#image, resourceType);
    const fits = used + growth <= limit;
    this.#configBytes.set(resourceType, fits ? used + growth : used);
    if (fits) return null;
    return apiError(
      'POLICY_VIOLATION',
      `Configs of this resource type take ${used} bytes, and ${growth} more would exceed the limit of ${limit}. ` +
        `Delete unused configs, or raise ${limitTable.configMemory.key}.`,
    );
  }

  #valueOf({ key, value }: (typeof limitTable)['replicas' | 'configMemory'], memoryFactor = 1): number {
    return (
      this.#view.limitSetting(key) ?? Math.floor(typeof value === 'number' ? value : value(this.#memoryBytes * memoryFactor))
    );
  }
}

/** The usage of the `replicas` pool. */
export function replicasPerBroker(image: MetadataImage): number {
  return Math.ceil(countReplicas(image) / Math.max(1, image.brokers.size));
}

/** The usage of the `configMemory` pool: the total of the resource type whose configs take the most. */
export function largestConfigBytes(image: MetadataImage): number {
  const { topic, group, clientMetrics, mirror } = configResourceTypes;
  return maxOf([topic, group, clientMetrics, mirror].map((type) => countConfigBytes(image, type)));
}

type TokenPrincipals = Pick<DelegationToken, 'owner' | 'requester' | 'renewers'>;

/** Whether the token's requester has room for it. Any authenticated user may create tokens, so this limit is per user. */
export function hasRoomForToken(image: MetadataImage, token: TokenPrincipals): boolean {
  let bytes = tokenSize(token);
  for (const existing of image.access.tokens.values()) if (existing.requester === token.requester) bytes += tokenSize(existing);
  return bytes <= maxTokenBytesPerUser;
}

function countReplicas(image: MetadataImage): number {
  let count = 0;
  for (const { partitions } of image.topicsById.values()) count += partitions.size * (partitions.get(0)?.replicas.length ?? 0);
  return count;
}

function countConfigBytes(image: MetadataImage, type: number): number {
  let bytes = 0;
  const add = (resourceName: string, overrides: ReadonlyMap<string, string>): void => {
    for (const [name, value] of overrides) bytes += configSize(resourceName, name, value);
  };
  if (type === configResourceTypes.mirror) for (const [name, configs] of image.mirrors.configs) add(name, configs);
  else for (const one of image.configs.values()) if (one.resourceType === type) add(one.resourceName, one.overrides);
  return bytes;
}

function configSize(resourceName: string, name: string, value: string): number {
  return entryOverheadBytes + resourceName.length + name.length + value.length;
}

function tokenSize({ owner, requester, renewers }: TokenPrincipals): number {
  return [owner, requester, ...renewers].reduce((bytes, principal) => bytes + entryOverheadBytes + principal.length, 0);
}
