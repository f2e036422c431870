/** Validates the options with which a program creates or updates a queue, in `jackdaw/queue` and in `jackdaw/testing`. */
import { parseDuration } from '@jackdaw/base';
import { int32Max } from '@jackdaw/protocol';
import { unlimited, type QueueOptions } from './queue-plan.ts';

const optionNames: readonly string[] = [
  'partitions',
  'replicationFactor',
  'attempts',
  'backoff',
  'maxBackoff',
  'lockDuration',
  'retention',
  'deadLetterRetention',
  'ordered',
  'idWindow',
  'uniqueUntilFinished',
  'rateLimit',
];

export function parseQueueOptions(options: unknown): QueueOptions {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw new TypeError(`The options of a queue must be an object, not ${shown(options)}.`);
  }
  const given = new Map<string, unknown>(Object.entries(options).filter(([, value]) => value !== undefined));
  for (const name of Object.keys(options)) {
    if (!optionNames.includes(name)) {
      throw new TypeError(`A queue has no option '${name}'. Its options are ${optionNames.join(', ')}.`);
    }
  }
  const count = (name: string, max: number): number | undefined =>
    given.has(name) ? toCount(given.get(name), name, max) : undefined;
  const duration = (name: string): number | undefined => (given.has(name) ? toDurationMs(given.get(name), name) : undefined);
  const retention = (name: string): number | undefined => {
    const retentionMs = given.get(name) === 'forever' ? unlimited : duration(name);
    if (retentionMs === 0) throw new RangeError(`The ${name} is 0. Use a positive duration, such as '30d', or 'forever'.`);
    return retentionMs;
  };
  const flag = (name: string): boolean | undefined => (given.has(name) ? toFlag(given.get(name), name) : undefined);
  return {
    partitions: count('partitions', 200_000),
    replicationFactor: count('replicationFactor', 32_767),
    attempts: count('attempts', int32Max),
    backoffMs: duration('backoff'),
    maxBackoffMs: duration('maxBackoff'),
    lockMs: duration('lockDuration'),
    retentionMs: retention('retention'),
    deadLetterRetentionMs: retention('deadLetterRetention'),
    isOrdered: flag('ordered'),
    idWindowMs: duration('idWindow'),
    isUniqueUntilFinished: flag('uniqueUntilFinished'),
    rateLimit: toRateLimit(given.get('rateLimit')),
  };
}

function toRateLimit(value: unknown): QueueOptions['rateLimit'] {
  if (value === undefined || value === null) return value;
  if (typeof value !== 'object' || !('max' in value && 'per' in value) || Object.keys(value).length > 2) {
    const given = typeof value === 'object' ? `{ ${Object.keys(value).join(', ')} }` : shown(value);
    throw new TypeError(`rateLimit must be null or an object such as { max: 100, per: '1m' }, not ${given}.`);
  }
  const perMs = toDurationMs(value.per, 'rateLimit.per');
  if (perMs === 0) throw new RangeError("rateLimit.per is 0. Use a positive duration, such as '1s'.");
  return { max: toCount(value.max, 'rateLimit.max', int32Max), perMs };
}

export function toFlag(value: unknown, name: string): boolean {
  if (typeof value === 'boolean') return value;
  throw new TypeError(`${name} must be true or false, not ${shown(value)}.`);
}

/** Converts an option that is given in milliseconds or as a duration such as `'10m'`. */
export function toDurationMs(value: unknown, name: string): number {
  if (typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER) return Math.ceil(value);
  const parsed = typeof value === 'string' ? parseDuration(value) : "use 0 or more milliseconds, or a duration such as '10m'";
  if (typeof parsed === 'string') throw new RangeError(`The ${name} ${shown(value)} is not valid: ${parsed}.`);
  return parsed;
}

export function toCount(value: unknown, name: string, max: number): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= max) return value;
  throw new RangeError(`${name} must be a whole number from 1 to ${max}, not ${shown(value)}.`);
}

function shown(value: unknown): string {
  if (typeof value === 'string') return `'${value.slice(0, 100)}'`;
  return typeof value === 'object' && value !== null ? Object.prototype.toString.call(value) : String(value);
}
