/** A job's own attempts, backoff and timeout, which travel in its headers. */
import { exponentialBackoffMs } from '@jackdaw/base';

/** The headers of a job that workers interpret. The values of all but `id` are decimal numbers. */
export const jobHeaders = {
  id: 'job-id',
  attempts: 'job-attempts',
  /** The delay before the first retry, which then doubles. */
  backoffMs: 'job-backoff-ms',
  /** The longest delay. Without it, only the brokers' limit applies. */
  maxBackoffMs: 'job-max-backoff-ms',
  /** Counts only before the id. Later headers are the application's, and older programs may use this name for their own. */
  timeoutMs: 'job-timeout-ms',
} as const;

export const maxJobAttempts = 10_000;
/** 24 days, which is about the longest timer that Node.js has. */
export const maxJobTimeoutMs = 24 * 86_400_000;

export interface JobPolicy {
  readonly attempts: number | undefined;
  readonly backoffMs: number | undefined;
  readonly maxBackoffMs: number | undefined;
  readonly timeoutMs: number | undefined;
}

/** Replaces the group's backoff and delivery count limit for one release. */
interface ReleaseSettings {
  readonly releaseDelayMs?: number | undefined;
  readonly deliveryCountLimit?: number | undefined;
}

interface Header {
  readonly key: string;
  readonly value: Uint8Array | null;
}

const noPolicy: JobPolicy = { attempts: undefined, backoffMs: undefined, maxBackoffMs: undefined, timeoutMs: undefined };

/** A header that is missing or malformed leaves the queue's setting in force. */
export function jobPolicyOf(headers: readonly Header[]): JobPolicy {
  if (headers.length === 1 && headers[0]?.key === jobHeaders.id) return noPolicy;
  const numberOf = (name: string, end = headers.length): number | undefined => {
    const value = headers.findLast(({ key }, index) => key === name && index < end)?.value ?? null;
    const text = value === null || value.length > 15 ? '' : String.fromCharCode(...value);
    return /^\d+$/.test(text) ? Number(text) : undefined;
  };
  const attempts = numberOf(jobHeaders.attempts) || undefined;
  const idIndex = headers.findIndex(({ key }) => key === jobHeaders.id);
  const timeoutMs = numberOf(jobHeaders.timeoutMs, idIndex) || undefined;
  return {
    attempts: attempts === undefined ? undefined : Math.min(attempts, maxJobAttempts),
    backoffMs: numberOf(jobHeaders.backoffMs),
    maxBackoffMs: numberOf(jobHeaders.maxBackoffMs),
    timeoutMs: timeoutMs && Math.min(timeoutMs, maxJobTimeoutMs),
  };
}

/** Returns the settings with which to release a job after this attempt has failed. */
export function releaseSettingsOf(policy: JobPolicy, attempt: number): ReleaseSettings {
  const { attempts, backoffMs, maxBackoffMs = Number.MAX_SAFE_INTEGER } = policy;
  const releaseDelayMs = backoffMs && exponentialBackoffMs(backoffMs, Math.max(backoffMs, maxBackoffMs), attempt - 1);
  return { releaseDelayMs, deliveryCountLimit: attempts };
}
