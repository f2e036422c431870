/**
 * Detects that a request with an overdue response was sent to a broker that is no longer the leader.
 *
 * A paused or partitioned machine keeps its connections open, so the client would otherwise wait for the full request timeout,
 * long after failover. The check costs one Metadata request for every two seconds of delay.
 */
import type { Scheduler, Timer } from '@jackdaw/base';

/** The delay after which a response counts as overdue, and the interval between checks. */
export const overdueAfterMs = 2_000;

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
  const ask = async (): Promise<void> => {
    if ((await check(() => isOver)) && !isOver) timer = scheduler.setTimer(overdueAfterMs, () => void ask());
  };
  timer = scheduler.setTimer(firstMs, () => void ask());
  return () => {
    isOver = true;
    timer.cancel();
  };
}
