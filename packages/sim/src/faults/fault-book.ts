/**
 * Tracks a run's fault state: pending undo actions, the nodes that are held down, and cluster membership.
 *
 * It also acts as the process supervisor of a real deployment, restarting any member node that was killed or has exited.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';

/** The supervisor's polling interval, in virtual ms. */
const supervisorMs = 200;

export class FaultBook {
  readonly #cluster: SimCluster;
  /** For each node, the number of faults that are keeping it down. */
  readonly #holds = new Map<number, number>();
  readonly #present: Set<number>;
  readonly #undos = new Set<() => void>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#present = new Set(cluster.plan.nodes.filter(({ startsAtOnce }) => startsAtOnce).map(({ id }) => id));
    this.#supervise();
  }

  /** Runs `undo` once, after the delay or when the cluster is healed, whichever comes first. */
  undoAfter(delayMs: number, undo: () => void): void {
    const once = (): void => {
      if (this.#undos.delete(once)) undo();
    };
    this.#undos.add(once);
    this.#cluster.world.loop.after(delayMs, { owner: null, label: 'undo', callback: once });
  }

  undoAll(): void {
    for (const undo of [...this.#undos]) undo();
  }

  /** Prevents the node from being restarted until a matching call to `release`. */
  hold(id: number): void {
    this.#holds.set(id, (this.#holds.get(id) ?? 0) + 1);
  }

  release(id: number): void {
    const holds = (this.#holds.get(id) ?? 0) - 1;
    if (holds > 0) this.#holds.set(id, holds);
    else {
      this.#holds.delete(id);
      this.#maybeStart(id);
    }
  }

  isHeld(id: number): boolean {
    return this.#holds.has(id);
  }

  isPresent(id: number): boolean {
    return this.#present.has(id);
  }

  /** Adds the node to the cluster and starts the node. */
  join(id: number): void {
    this.#present.add(id);
    this.#maybeStart(id);
  }

  #maybeStart(id: number): void {
    const node = this.#cluster.node(id);
    if (node.isRunning || this.#holds.has(id) || !this.#present.has(id)) return;
    this.#cluster.note(node.host, `starts again, for the ${node.starts + 1}. time`);
    node.start();
  }

  #supervise(): void {
    const { loop } = this.#cluster.world;
    const poll = (): void => {
      for (const { id } of this.#cluster.nodes) this.#maybeStart(id);
      loop.after(supervisorMs, { owner: null, label: 'supervisor', callback: poll });
    };
    loop.after(supervisorMs, { owner: null, label: 'supervisor', callback: poll });
  }
}

const books = new WeakMap<SimCluster, FaultBook>();

export function bookOf(cluster: SimCluster): FaultBook {
  const known = books.get(cluster);
  if (known !== undefined) return known;
  const book = new FaultBook(cluster);
  books.set(cluster, book);
  return book;
}
