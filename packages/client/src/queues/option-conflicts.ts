/** Describes a conflict between a queue's settings and the options of `Queue.create`, in terms of those options. */
import { dedupUntilFinishedKey, dedupWindowKey } from '@jackdaw/protocol';
import { orderKey, partitionsKey, rateIntervalKey, rateLimitKey, replicationFactorKey } from './queue-plan.ts';
import type { Difference, PlannedResource } from './queue-plan.ts';

type Option = readonly [name: string, format: (value: string) => string];

const units = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
] as const;

const optionsByKey: ReadonlyMap<string, Option> = new Map<string, Option>([
  [partitionsKey, ['partitions', String]],
  [replicationFactorKey, ['replicationFactor', String]],
  ['retention.ms', ['retention', formatDuration]],
  [dedupWindowKey, ['idWindow', formatDuration]],
  [dedupUntilFinishedKey, ['uniqueUntilFinished', String]],
  ['share.delivery.count.limit', ['attempts', String]],
  ['share.record.lock.duration.ms', ['lockDuration', formatDuration]],
  ['share.release.backoff.mode', ['backoff', String]],
  ['share.release.backoff.ms', ['backoff', formatDuration]],
  ['share.release.backoff.max.ms', ['maxBackoff', formatDuration]],
  [orderKey, ['ordered', (order) => String(order === 'key')]],
  [rateLimitKey, ['rateLimit.max', (max) => (max === '0' ? 'unlimited' : max)]],
  [rateIntervalKey, ['rateLimit.per', formatDuration]],
]);

/** The values are written as the option accepts them. */
export interface OptionDifference {
  readonly option: string;
  readonly actual: string;
  readonly declared: string;
}

export function isOptionKey(key: string): boolean {
  return optionsByKey.has(key);
}

/** Returns null if no option controls the setting. */
export function optionDifferenceOf(role: PlannedResource['role'], { key, actual, value }: Difference): OptionDifference | null {
  const option = optionsByKey.get(key);
  if (option === undefined) return null;
  const [name, format] = option;
  return {
    option: role === 'dead letters' && name === 'retention' ? 'deadLetterRetention' : name,
    actual: actual === '' ? 'not set' : format(actual),
    declared: format(value),
  };
}

/** Returns a text such as "attempts is 5, not 3", or null if no option controls the setting. */
export function describeOptionConflict(role: PlannedResource['role'], difference: Difference): string | null {
  const named = optionDifferenceOf(role, difference);
  return named && `${named.option} is ${named.actual}, not ${named.declared}`;
}

/** Returns the duration exactly, in a form that the options accept. */
function formatDuration(value: string): string {
  const ms = Number(value);
  if (ms < 0) return 'forever';
  const [unit, unitMs] = units.find(([, size]) => ms >= size && ms % size === 0) ?? ['ms', 1];
  return `${ms / unitMs}${unit}`;
}
