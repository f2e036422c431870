/**
 * Enforces the controller mutation quota (`controller_mutation_rate`, KIP-599), which limits how fast a client creates and
 * deletes partitions.
 *
 * Newer clients get THROTTLING_QUOTA_EXCEEDED and retry later. For older clients the change is made and the connection is
 * throttled.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { RequestError, RequestContext } from '../dispatch/handler.ts';

export const quotaExceeded: RequestError = {
  errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED,
  errorMessage: 'The throttling quota has been exceeded.',
};

interface Changes<T> {
  readonly changes: readonly T[];
  readonly partitionsOf: (change: T) => number;
  /** The first API version whose clients understand THROTTLING_QUOTA_EXCEEDED. */
  readonly strictSince: number;
}

interface Split<T> {
  readonly allowed: readonly T[];
  readonly rejected: readonly T[];
  /**
   * Returns the throttle time for the response. Clients that understand the error are throttled only if a change was rejected:
   * an accepted change may exceed the quota, and must not delay their other requests.
   */
  readonly throttleTimeMs: () => number;
}

/** Charges the changes to the quota, and splits them into allowed and rejected. */
export function chargeMutationQuota<T>(
  { quota, version }: RequestContext,
  { changes, partitionsOf, strictSince }: Changes<T>,
): Split<T> {
  if (quota === null) return { allowed: changes, rejected: [], throttleTimeMs: () => 0 };
  const allowed: T[] = [];
  const rejected: T[] = [];
  for (const change of changes) {
    const partitions = partitionsOf(change);
    if (version < strictSince) quota.chargeMutations(partitions);
    // Forward a change that affects no partitions, so that the controller returns the specific error.
    if (version < strictSince || partitions === 0 || quota.tryChargeMutations(partitions)) allowed.push(change);
    else rejected.push(change);
  }
  return {
    allowed,
    rejected,
    throttleTimeMs: () => (version < strictSince || rejected.length > 0 ? quota.mutationThrottleMs() : 0),
  };
}

/** Refunds the quota for failed changes. Applications that create their topics at every start usually find that they exist. */
export function refundMutationQuota<T extends { readonly name: string }>(
  { quota }: RequestContext,
  { allowed, partitionsOf }: { allowed: readonly T[]; partitionsOf: (change: T) => number },
  results: readonly { readonly name: string; readonly errorCode: number }[],
): void {
  if (quota === null) return;
  const failed = new Set(results.filter(({ errorCode }) => errorCode !== ErrorCode.NONE).map(({ name }) => name));
  for (const change of allowed) if (failed.has(change.name)) quota.chargeMutations(-partitionsOf(change));
}
