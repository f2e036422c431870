/**
 * Tracks voter changes in progress. Raft reports on each change by id, and this class settles the matching promise.
 */
import type { Timer, Timers } from '@jackdaw/base';
import type { RaftNode, VoterChange, VoterChangeState, VoterChangeResult } from '@jackdaw/raft';

/** The outcome of a voter change: rejected immediately, finished or timed out. */
export type VoterChangeOutcome =
  | Exclude<VoterChangeResult, { readonly kind: 'accepted' }>
  | VoterChangeState
  | { readonly kind: 'timedOut'; readonly wasProposed: boolean };

export interface VoterChangeOptions {
  readonly timeoutMs: number;
  /** Whether to resolve once the leader has appended the change, without waiting for it to commit. */
  readonly isEnoughProposed: boolean;
}

interface Waiter {
  readonly isEnoughProposed: boolean;
  readonly timer: Timer;
  wasProposed: boolean;
  readonly resolve: (outcome: VoterChangeOutcome) => void;
}

export class PendingVoterChanges {
  readonly #timers: Timers;
  readonly #waiters = new Map<number, Waiter>();
  #nextId = 1;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  begin(node: RaftNode, change: VoterChange, { timeoutMs, isEnoughProposed }: VoterChangeOptions): Promise<VoterChangeOutcome> {
    const changeId = this.#nextId++;
    return new Promise((resolve) => {
      const timer = this.#timers.setTimer(timeoutMs, () => {
        const waiter = this.#waiters.get(changeId);
        this.#waiters.delete(changeId);
        node.cancelVoterChange(changeId);
        resolve({ kind: 'timedOut', wasProposed: waiter?.wasProposed ?? false });
      });
      this.#waiters.set(changeId, { isEnoughProposed, timer, wasProposed: false, resolve });
      const result = node.changeVoters(changeId, change);
      if (result.kind !== 'accepted') this.#settle(changeId, result);
    });
  }

  onUpdate(state: VoterChangeState): void {
    const waiter = this.#waiters.get(state.changeId);
    if (waiter === undefined) return;
    if (state.kind === 'proposed') waiter.wasProposed = true;
    if (state.kind !== 'proposed' || waiter.isEnoughProposed) this.#settle(state.changeId, state);
  }

  /** Resolves all pending changes as lost when the node stops. */
  close(): void {
    for (const [changeId, { wasProposed }] of this.#waiters) this.#settle(changeId, { changeId, kind: 'lost', wasProposed });
  }

  #settle(changeId: number, outcome: VoterChangeOutcome): void {
    const waiter = this.#waiters.get(changeId);
    this.#waiters.delete(changeId);
    waiter?.timer.cancel();
    waiter?.resolve(outcome);
  }
}
