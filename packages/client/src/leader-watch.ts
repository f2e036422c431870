/**
 * Detects that a request with an overdue response was sent to a broker that has been fenced or is no longer the leader.
 *
 * A paused or partitioned machine keeps its connections open, so the client would otherwise wait for the full request timeout,
 * long after failover. Each check costs at most one Metadata request.
 */
import type { Scheduler, Timer } from '@jackdaw/base';

/** The delay after which a response counts as overdue, and the interval between later checks. */
export const overdueAfterMs = 2_000;
/** The interval between the first checks, which fall into the time when the cluster replaces a silent broker. */
export const recheckAfterMs = 500;
const earlyChecks = 8;

export interface LeaderWatch {
  /** How long the broker may legitimately delay its response, as with a long-poll fetch. Default 0. */
  readonly maxWaitMs?: number;
  /** The topics whose metadata is refreshed. */
  readonly topics: readonly string[];
  /** Returns true if the cached metadata shows a different leader for every partition of the request. */
  readonly hasMoved: () => boolean;
}

export interface Overdue {
  readonly scheduler: Scheduler;
  readonly firstMs: number;
  /** Returns whether to keep checking, and must not throw. Once `isOver` returns true, it must take no further action. */
  readonly check: (isOver: () => boolean) => Promise<boolean>;
}

/** Calls `check` periodically until it returns false or the returned function is called. */
export function whileOverdue({ scheduler, firstMs, check }: Overdue): () => void {
  let isOver = false;
  let timer: Timer;
  let checks = 0;
  const ask = async (): Promise<void> => {
    const intervalMs = ++checks < earlyChecks ? recheckAfterMs : overdueAfterMs;
    if ((await check(() => isOver)) && !isOver) timer = scheduler.setTimer(intervalMs, () => void ask());
  };
  timer = scheduler.setTimer(firstMs, () => void ask());
  return () => {
    isOver = true;
    timer.cancel();
  };
}
