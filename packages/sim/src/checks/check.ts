/**
 * The interface of an invariant check, which can run after each event and at the end of a run.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { FaultAction } from '../faults/actions.ts';
import type { HistoryEvent } from '../history/history.ts';

/** Thrown when an invariant is violated. */
export class CheckFailure extends Error {
  override readonly name = 'CheckFailure';
  /** The name of the check, taken from the literature where it has one. */
  readonly check: string;

  constructor(check: string, detail: string) {
    super(detail);
    this.check = check;
  }
}

export interface Check {
  readonly name: string;
  /** Called after each event; must be cheap when nothing has changed. Throws {@link CheckFailure}. */
  afterEvent?(cluster: SimCluster): void;
  /** Called when the current event hits the named coverage point (`sometimes`). */
  onMark?(cluster: SimCluster, name: string): void;
  /** Called when a client starts or completes an operation. */
  onHistory?(cluster: SimCluster, event: HistoryEvent): void;
  /** Called when a fault starts. */
  onFault?(cluster: SimCluster, action: FaultAction): void;
  /** Called once, after all faults have been healed and the cluster has settled. */
  atEnd?(cluster: SimCluster): void;
}

/** Fails the run. Build `detail` only after detecting a violation, so that passing checks stay cheap. */
export function fail(check: string, detail: string): never {
  throw new CheckFailure(check, detail);
}
