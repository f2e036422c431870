/** The options that `queue create` and `queue update` share. */
import { unlimited, type QueueOptions } from '@jackdaw/client';
import { int32Max } from '@jackdaw/protocol';
import type { InferredOptionTypes } from 'yargs';
import { UsageError } from '../failure.ts';
import { duration, integer, text } from '../input/options.ts';
import { parseDuration } from '../input/quantities.ts';

/** The CLI accepts any number of attempts. The real bounds depend on the broker's configs, so the broker checks them. */
export const anyAttempts = { min: 0, max: int32Max };

export const settingOptions = {
  attempts: integer('attempts', 'Deliveries of a job before it is a dead letter; default 5', anyAttempts),
  backoff: duration('backoff', 'The delay before the first retry, which then doubles; default 2s, 0 for none'),
  'max-backoff': duration('max-backoff', 'The longest delay before a retry; default 1m'),
  'lock-duration': duration('lock-duration', 'How long a worker has to finish or renew a job; default 30s'),
  retention: text('retention', 'How long finished jobs are kept, or "forever"; default 14d'),
  'dead-letter-retention': text('dead-letter-retention', 'How long dead letters are kept; default forever'),
  ordered: { type: 'boolean', describe: 'Run the jobs of each key one at a time, in order' },
  'id-window': duration('id-window', 'How long a job id prevents duplicates; default 10m, 0 for never'),
  'unique-until-finished': { type: 'boolean', describe: 'Also keep a job id taken until its job has finished' },
  'rate-limit': text('rate-limit', 'The most jobs that start in an interval, such as 100/1m; default none'),
} as const;

export function settingsOf(
  args: InferredOptionTypes<typeof settingOptions>,
): Omit<QueueOptions, 'partitions' | 'replicationFactor'> {
  return {
    attempts: args.attempts,
    backoffMs: rounded(args.backoff),
    maxBackoffMs: rounded(args['max-backoff']),
    lockMs: rounded(args['lock-duration']),
    retentionMs: parseRetention(args.retention, '--retention'),
    deadLetterRetentionMs: parseRetention(args['dead-letter-retention'], '--dead-letter-retention'),
    isOrdered: args.ordered,
    idWindowMs: rounded(args['id-window']),
    isUniqueUntilFinished: args['unique-until-finished'],
    rateLimit: parseRateLimit(args['rate-limit'], '--rate-limit'),
  };
}

function rounded(durationMs: number | undefined): number | undefined {
  return durationMs === undefined ? undefined : Math.round(durationMs);
}

/** Requires a unit, because `--retention 7` would otherwise delete jobs after 7 ms. */
export function parseRetention(given: string | undefined, option: string): number | undefined {
  if (given === undefined) return undefined;
  if (given === 'forever') return unlimited;
  const retentionMs = /^-?[\d.]+$/.test(given) ? 0 : Math.round(parseDuration(given, option));
  if (retentionMs > 0) return retentionMs;
  throw new UsageError(`${option}: "${given}" is not a positive duration with a unit`, 'for example 12h, 30d or forever');
}

/** Requires a unit, because `100/60` would otherwise mean 60 ms. */
export function parseRateLimit(given: string | undefined, option: string): QueueOptions['rateLimit'] {
  if (given === undefined) return undefined;
  if (given === 'none') return null;
  const [, max, amount, unit] = /^([1-9]\d{0,8})\/([\d.]+)?([a-z].*)$/.exec(given) ?? [];
  const perMs = unit === undefined ? 0 : Math.round(parseDuration(`${amount ?? 1}${unit}`, option));
  if (perMs > 0) return { max: Number(max), perMs };
  throw new UsageError(`${option}: "${given}" is not a positive number of jobs per duration`, 'for example 100/1m, 5/s or none');
}
