/**
 * Enforces the controller mutation quota (`controller_mutation_rate`, KIP-599), which limits how fast a client creates and
 * deletes partitions.
 *
 * Newer clients get THROTTLING_QUOTA_EXCEEDED and retry later. For older clients the change is made and the connection is
 * throttled.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { Refusal, RequestContext } from './handler.ts';

export const overBudget: Refusal = {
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
  readonly refused: readonly T[];
  /**
   * Returns the throttle time for the response. Clients that understand the error are throttled only if a change was rejected:
   * an accepted change may exceed the quota, and must not delay their other requests.
   */
  readonly pauseMs: () => number;
}

/** Charges the changes to the quota, and splits them into allowed and rejected. */
export function withinBudget<T>(
  { budget, version }: RequestContext,
  { changes, partitionsOf, strictSince }: Changes<T>,
): Split<T> {
  if (budget === null) return { allowed: changes, refused: [], pauseMs: () => 0 };
  const allowed: T[] = [];
  const refused: T[] = [];
  for (const change of changes) {
    const partitions = partitionsOf(change);
    if (version < strictSince) budget.changed(partitions);
    // Forward a change that affects no partitions, so that the controller returns the specific error.
    if (version < strictSince || partitions === 0 || budget.mayChange(partitions)) allowed.push(change);
    else refused.push(change);
  }
  return { allowed, refused, pauseMs: () => (version < strictSince || refused.length > 0 ? budget.changePauseMs() : 0) };
}

/** Refunds the quota for failed changes. Applications that create their topics at every start usually find that they exist. */
export function giveBack<T extends { readonly name: string }>(
  { budget }: RequestContext,
  { allowed, partitionsOf }: { allowed: readonly T[]; partitionsOf: (change: T) => number },
  results: readonly { readonly name: string; readonly errorCode: number }[],
): void {
  if (budget === null) return;
  const failed = new Set(results.filter(({ errorCode }) => errorCode !== ErrorCode.NONE).map(({ name }) => name));
  for (const change of allowed) if (failed.has(change.name)) budget.changed(-partitionsOf(change));
}
