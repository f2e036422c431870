/**
 * Implements the acks=all wait of a Produce request: waits until every partition has replicated or failed.
 *
 * Partitions that are still pending at the timeout get REQUEST_TIMED_OUT (A22). If the client disconnects, the wait is
 * cancelled, which frees the request and its waiters.
 */
import { buggify, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Timers } from '@jackdaw/base';
import type { ClientPresence } from '../net/connection.ts';

export interface ReplicationWait {
  /** The partition leader. It calls `complete` exactly once, possibly synchronously, unless the wait is cancelled. */
  readonly leader: { whenReplicated(requiredOffset: number, complete: (error: ErrorCode) => void): { cancel(): void } | null };
  /** The offset after the last record that must be replicated. */
  readonly requiredOffset: number;
  /** Called once with the error code, which is 0 on success. */
  readonly onSettled: (error: ErrorCode) => void;
}

export interface ReplicationWaits {
  readonly waits: readonly ReplicationWait[];
  readonly timeoutMs: number;
  readonly timers: Timers;
  /** Null if the sender is a broker. */
  readonly connection: ClientPresence | null;
}

interface OpenWait {
  readonly wait: ReplicationWait;
  waiter: { cancel(): void } | null;
  isDone: boolean;
}

/** Resolves when every wait has succeeded, failed or timed out. */
export function whenAllReplicated({ waits, timeoutMs, timers, connection }: ReplicationWaits): Promise<void> {
  return new Promise((resolve) => {
    let open = waits.length;
    const settle = (one: OpenWait, error: ErrorCode): void => {
      one.isDone = true;
      one.wait.onSettled(error);
      if (--open > 0) return;
      timer.cancel();
      connection?.removeCloseListener(giveUp);
      resolve();
    };
    const giveUp = (): void => {
      for (const one of begun) {
        if (one.isDone) continue;
        sometimes('broker: produce given up while it waited');
        one.waiter?.cancel();
        settle(one, ErrorCode.REQUEST_TIMED_OUT);
      }
    };
    const timer = timers.setTimer(buggify('broker: produce given up early') ? 1 : timeoutMs, giveUp);
    const begun = waits.map((wait): OpenWait => ({ wait, waiter: null, isDone: false }));
    for (const one of begun) {
      one.waiter = one.wait.leader.whenReplicated(one.wait.requiredOffset, (error) => settle(one, error));
    }
    if (open > 0) connection?.addCloseListener(giveUp);
  });
}
