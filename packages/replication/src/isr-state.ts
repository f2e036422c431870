/**
 * The leader's view of the ISR: the set that the controller has committed, and at most one proposed change.
 *
 * While a change is in flight its outcome is unknown, so the leader uses the *maximal* ISR, the union of both sets (A11,
 * KIP-497). If no response arrives, the leader resends the change with the same partition epoch, which the controller's
 * compare-and-set makes safe (A15). A rejection for a stale epoch does not reveal whether an earlier attempt succeeded, so the
 * maximal ISR then stays in effect until the metadata shows the new partition epoch.
 */
import { assert, sometimes } from '@jackdaw/base';
import type { NodeId } from '@jackdaw/base';
import type { PartitionState } from './partition-state.ts';

type Pending =
  | { readonly kind: 'none' }
  | { readonly kind: 'inFlight'; readonly proposed: readonly NodeId[] }
  | { readonly kind: 'awaitingMetadata'; readonly proposed: readonly NodeId[] };

export class IsrState {
  #committed: ReadonlySet<NodeId>;
  #maximal: ReadonlySet<NodeId>;
  #partitionEpoch: number;
  #pending: Pending = { kind: 'none' };

  constructor(state: PartitionState) {
    this.#committed = new Set(state.isr);
    this.#maximal = this.#committed;
    this.#partitionEpoch = state.partitionEpoch;
  }

  get committed(): ReadonlySet<NodeId> {
    return this.#committed;
  }

  /** Committed ∪ proposed. */
  get maximal(): ReadonlySet<NodeId> {
    return this.#maximal;
  }

  /** Whether the replica is being added: it is in the maximal ISR but not in the committed one. */
  isOnlyProposed(id: NodeId): boolean {
    return this.#maximal.has(id) && !this.#committed.has(id);
  }

  get partitionEpoch(): number {
    return this.#partitionEpoch;
  }

  get hasPendingChange(): boolean {
    return this.#pending.kind !== 'none';
  }

  /** The set to send to the controller; undefined unless a change is in flight. */
  get proposed(): readonly NodeId[] | undefined {
    return this.#pending.kind === 'inFlight' ? this.#pending.proposed : undefined;
  }

  propose(isr: readonly NodeId[]): void {
    assert(this.#pending.kind === 'none', 'one ISR change at a time');
    this.#pending = { kind: 'inFlight', proposed: isr };
    this.#maximal = new Set([...this.#committed, ...isr]);
  }

  /**
   * Handles a successful AlterPartition response. An unchanged partition epoch means that the request was a no-op, as when a
   * leader reports its recovery twice.
   */
  onAccepted(isr: readonly NodeId[], partitionEpoch: number): void {
    if (this.onCommitted(isr, partitionEpoch)) return;
    if (partitionEpoch !== this.#partitionEpoch || this.#pending.kind !== 'inFlight') return;
    this.#settle(this.#committed);
  }

  /** Adopts a committed ISR. Returns false, and changes nothing, unless the partition epoch is newer. */
  onCommitted(isr: readonly NodeId[], partitionEpoch: number): boolean {
    if (partitionEpoch < this.#partitionEpoch) sometimes('replication: older news of the ISR ignored');
    if (partitionEpoch <= this.#partitionEpoch) return false;
    this.#partitionEpoch = partitionEpoch;
    this.#settle(new Set(isr));
    return true;
  }

  /** Handles a rejection that proves the change was not applied, by reverting to the committed ISR. */
  onRejected(): void {
    sometimes('replication: ISR change rejected');
    if (this.#pending.kind === 'inFlight') this.#settle(this.#committed);
  }

  /** Handles a rejection for a stale epoch. An earlier attempt may have succeeded, so the leader waits for the metadata. */
  onOutdated(): void {
    if (this.#pending.kind === 'inFlight') this.#pending = { kind: 'awaitingMetadata', proposed: this.#pending.proposed };
  }

  #settle(committed: ReadonlySet<NodeId>): void {
    this.#committed = committed;
    this.#maximal = committed;
    this.#pending = { kind: 'none' };
  }
}
