/**
 * AlterClientQuotas (49): sets and removes quotas for users, client ids, user and client id pairs, and IP addresses (KIP-546).
 *
 * Each entity is changed atomically. An entity that appears twice in a request is rejected (`ClientQuotaControlManager`).
 */

import { pushAll, type ValidationError } from '@jackdaw/base';
import type { AlterClientQuotasRequest, AlterClientQuotasResponseDraft } from '@jackdaw/protocol';
import { quotaEntityKey } from '../access/access-image.ts';
import type { AccessRecord, QuotaEntityPart } from '../access/access-records.ts';
import { clientHost } from '../access/host-pattern.ts';
import { ipQuotaKeys, quotaEntityTypes, userQuotaKeys, type QuotaKey } from '../access/quota-keys.ts';
import type { MetadataImage } from '../image.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { OperationResult } from './operation.ts';

type Request = AlterClientQuotasRequest;
type Entry = Request['entries'][number];

export function alterClientQuotas(image: MetadataImage, request: Request): OperationResult<AlterClientQuotasResponseDraft> {
  const counts = new Map<string, number>();
  for (const { entity } of request.entries) {
    const key = quotaEntityKey(entity);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const records: AccessRecord[] = [];
  const entries = request.entries.map((entry) => {
    const isRepeated = counts.get(quotaEntityKey(entry.entity)) !== 1;
    const outcome = isRepeated
      ? apiError('INVALID_REQUEST', `Ignoring duplicate entity ${entityText(entry.entity)}`)
      : recordsFor(image, entry);
    if (!Array.isArray(outcome)) return { ...outcome, entity: entry.entity };
    pushAll(records, outcome);
    return { ...noError, entity: entry.entity };
  });
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, entries }, events: [] };
}

export function failedAlterClientQuotas(error: ApiError, { entries }: Request): AlterClientQuotasResponseDraft {
  return { throttleTimeMs: 0, entries: entries.map(({ entity }) => ({ ...error, entity })) };
}

function recordsFor(image: MetadataImage, { entity, ops }: Entry): AccessRecord[] | ApiError {
  const keys = keysFor(entity);
  if ('errorCode' in keys) return keys;
  const before = image.access.quotas.get(quotaEntityKey(entity))?.values;
  const records: AccessRecord[] = [];
  const seen = new Set<string>();
  for (const { key, value, remove } of ops) {
    if (seen.has(key)) {
      const text = `Duplicate quota key ${key} not updating quota for this entity ${entityText(entity)}`;
      return apiError('INVALID_REQUEST', text);
    }
    seen.add(key);
    if (remove) {
      if (before?.has(key) === true) records.push({ type: 'clientQuota', entity, key, value: 0, remove: true });
      continue;
    }
    const invalid = invalidQuota(keys, key, value);
    if (invalid !== null) return apiError('INVALID_REQUEST', invalid);
    if (before?.get(key) !== value) records.push({ type: 'clientQuota', entity, key, value, remove: false });
  }
  return records;
}

/** Returns the quota keys that are valid for the entity, or an error if the entity is invalid. */
function keysFor(entity: readonly QuotaEntityPart[]): ReadonlyMap<string, QuotaKey> | ApiError {
  if (entity.length === 0) return apiError('INVALID_REQUEST', 'Invalid empty client quota entity');
  const names = new Map<string, string | null>();
  for (const { entityType, entityName } of entity) {
    if (names.has(entityType)) {
      return apiError('INVALID_REQUEST', `Invalid client quota entity, duplicate entity entry ${entityType}`);
    }
    if (!quotaEntityTypes.has(entityType)) {
      return apiError('INVALID_REQUEST', `Unhandled client quota entity type: ${entityType}`);
    }
    if (entityName === '') return apiError('INVALID_REQUEST', `Empty ${entityType} not supported`);
    names.set(entityType, entityName);
  }
  const ip = names.get('ip');
  if (ip === undefined) return userQuotaKeys;
  if (names.size > 1) {
    const text = 'Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId';
    return apiError('INVALID_REQUEST', text);
  }
  // Host names are rejected, because brokers might resolve them to different addresses.
  if (ip !== null && clientHost(ip).bytes === null) {
    return apiError('INVALID_REQUEST', `${ip} is not a valid IP or resolvable host.`);
  }
  return ipQuotaKeys;
}

const int32Max = 0x7fff_ffff;
const wholeTolerance = 1e-6;

function invalidQuota(keys: ReadonlyMap<string, QuotaKey>, name: string, value: number): ValidationError | null {
  const key = keys.get(name);
  if (key === undefined) return `Invalid configuration key ${name}`;
  // The negated comparison also rejects NaN.
  if (!(value > 0)) return `Quota ${name} must be greater than 0`;
  if (key.type === 'double') return null;
  if (key.type === 'int' && value > int32Max) return `Proposed value for ${name} is too large for an INT.`;
  if (value > Number.MAX_SAFE_INTEGER && value > 2 ** 63) return `Proposed value for ${name} is too large for a LONG.`;
  return value < 1 || value % 1 > wholeTolerance ? `${name} cannot be a fractional value.` : null;
}

/** Formats an entity like Kafka's `ClientQuotaEntity.toString`. */
function entityText(entity: readonly QuotaEntityPart[]): string {
  const parts = entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`);
  return `ClientQuotaEntity(entries={${parts.join(', ')}})`;
}
