/**
 * A job's own attempts and backoff, which travel in its headers. The worker that fails the job passes them to the partition's
 * leader, so the brokers never decode them.
 */
import { exponentialBackoffMs } from '@jackdaw/base';
import type { LockUpdate } from './share-locks.ts';

/** The headers of a job that workers interpret. The values of all but `id` are decimal numbers. */
export const jobHeaders = {
  id: 'job-id',
  attempts: 'job-attempts',
  /** The delay before the first retry, which then doubles. */
  backoffMs: 'job-backoff-ms',
  /** The longest delay. Without it, only the brokers' limit applies. */
  maxBackoffMs: 'job-max-backoff-ms',
} as const;

export const maxJobAttempts = 10_000;

export interface JobPolicy {
  readonly attempts: number | undefined;
  readonly backoffMs: number | undefined;
  readonly maxBackoffMs: number | undefined;
}

interface Header {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** A header that is missing or malformed leaves the queue's setting in force. */
export function jobPolicyOf(headers: readonly Header[]): JobPolicy {
  const numberOf = (name: string): number | undefined => {
    const value = headers.findLast(({ key }) => key === name)?.value ?? null;
    const text = value === null || value.length > 15 ? '' : String.fromCharCode(...value);
    return /^\d+$/.test(text) ? Number(text) : undefined;
  };
  const attempts = numberOf(jobHeaders.attempts) || undefined;
  return {
    attempts: attempts === undefined ? undefined : Math.min(attempts, maxJobAttempts),
    backoffMs: numberOf(jobHeaders.backoffMs),
    maxBackoffMs: numberOf(jobHeaders.maxBackoffMs),
  };
}

/** Returns the settings with which to release a job after this attempt has failed. */
export function releaseSettingsOf(policy: JobPolicy, attempt: number): Pick<LockUpdate, 'releaseDelayMs' | 'deliveryCountLimit'> {
  const { attempts, backoffMs, maxBackoffMs = Number.MAX_SAFE_INTEGER } = policy;
  const releaseDelayMs = backoffMs && exponentialBackoffMs(backoffMs, Math.max(backoffMs, maxBackoffMs), attempt - 1);
  return { releaseDelayMs, deliveryCountLimit: attempts };
}
