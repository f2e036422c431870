/**
 * Reports voters that stay unreachable. A wrong host in `controller.quorum.voters` looks the same as a node that has not
 * started yet, so the cluster would otherwise fail to form without any explanation.
 */
import type { Clock, NodeId } from '@jackdaw/base';

/** The grace period for a cluster's nodes to start. A voter that is missing for longer is reported. */
const gracePeriodMs = 5_000;
const repeatMs = 60_000;

export interface UnreachedVoter {
  readonly peer: NodeId;
  /** The voter's address in the configuration or in the quorum's log. */
  readonly address: string;
  readonly reason: string;
  /** Where the voter is listed: `controller.quorum.voters` or the quorum itself. */
  readonly list: string;
}

export class UnreachedVoters {
  readonly #clock: Clock;
  readonly #report: (voter: UnreachedVoter) => void;
  /** When each unreachable voter is next due to be logged. */
  readonly #dueMs = new Map<NodeId, number>();
  readonly #named = new Map<NodeId, UnreachedVoter>();

  constructor(clock: Clock, report: (voter: UnreachedVoter) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** The voters that have been unreachable for longer than the grace period. */
  get named(): readonly UnreachedVoter[] {
    return [...this.#named.values()];
  }

  onReached(peer: NodeId): void {
    this.#dueMs.delete(peer);
    this.#named.delete(peer);
  }

  /** Called after each failed connection attempt. */
  onNotReached(voter: UnreachedVoter): void {
    const nowMs = this.#clock.monotonicMs();
    const dueMs = this.#dueMs.get(voter.peer);
    if (dueMs === undefined) this.#dueMs.set(voter.peer, nowMs + gracePeriodMs);
    if (dueMs === undefined || nowMs < dueMs) return;
    this.#dueMs.set(voter.peer, nowMs + repeatMs);
    this.#named.set(voter.peer, voter);
    this.#report(voter);
  }
}
