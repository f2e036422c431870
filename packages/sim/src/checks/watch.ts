/**
 * Runs the per-event checks on the node that handled the event, since no other node can have changed.
 *
 * Environment events, such as a disk completion or a fault, are skipped, because their effects on a broker happen in that
 * broker's own events. Client events are skipped too.
 */
import type { BrokerServices } from '@jackdaw/broker';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { Owner } from '../kernel/event-loop.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimProcess } from '../world/process.ts';
import type { Check } from './check.ts';

/** One process incarnation of a running broker. */
export interface LiveNode {
  readonly node: SimNode;
  readonly services: BrokerServices;
  readonly process: SimProcess;
  /**
   * A label for the process, such as `node 2, start 3`. Leadership and acknowledgements are tracked per process rather than per
   * node.
   */
  readonly label: string;
  readonly cluster: SimCluster;
}

/** A group of related invariants, with callbacks for the events that it observes. */
export interface Family {
  /**
   * Called the first time that a node is seen running a new process. Any state kept for the node's previous process no longer
   * applies.
   */
  onStarted?(live: LiveNode): void;
  /** Called after each of the node's events. */
  onEvent(live: LiveNode): void;
  /** Called after the node's process has ended. */
  onDied?(live: LiveNode): void;
  /** Called at fixed intervals of virtual time, for the timing checks. */
  onTime?(cluster: SimCluster): void;
  /** Called when the node hits a coverage point (`sometimes`). */
  onMark?(live: LiveNode, name: string): void;
}

/** The interval between timing checks, in virtual ms. */
const checkIntervalMs = 10;

export class Watch implements Check {
  readonly name = 'AfterEvent';
  readonly #families: readonly Family[];
  readonly #live = new Map<Owner, LiveNode>();
  #dead: LiveNode[] = [];
  #nextCheckMs = 0;

  constructor(families: readonly Family[]) {
    this.#families = families;
  }

  afterEvent(cluster: SimCluster): void {
    if (this.#dead.length > 0) this.#notifyDeaths();
    const { loop } = cluster.world;
    if (loop.nowMs >= this.#nextCheckMs) {
      this.#nextCheckMs = loop.nowMs + checkIntervalMs;
      for (const family of this.#families) family.onTime?.(cluster);
    }
    const owner = loop.current;
    if (owner === null || owner.isDead) return;
    const live = this.#live.get(owner) ?? this.#begin(cluster, owner);
    if (live === null) return;
    for (const family of this.#families) family.onEvent(live);
  }

  onMark(cluster: SimCluster, name: string): void {
    const owner = cluster.world.loop.current;
    const live = owner === null ? undefined : this.#live.get(owner);
    if (live !== undefined) for (const family of this.#families) family.onMark?.(live, name);
  }

  /** Checks every running node, regardless of which one handled the last event. */
  checkAllNodes(cluster: SimCluster): void {
    if (this.#dead.length > 0) this.#notifyDeaths();
    for (const { process } of cluster.running) {
      if (process === null) continue;
      const live = this.#live.get(process) ?? this.#begin(cluster, process);
      if (live !== null) for (const family of this.#families) family.onEvent(live);
    }
  }

  #begin(cluster: SimCluster, owner: Owner): LiveNode | null {
    for (const node of cluster.nodes) {
      const { process, services } = node;
      if (process !== owner || services === null) continue;
      const live = { node, services, process, label: `node ${node.id}, start ${node.starts}`, cluster };
      this.#live.set(owner, live);
      process.onDeath(() => {
        this.#live.delete(owner);
        this.#dead.push(live);
      });
      for (const family of this.#families) family.onStarted?.(live);
      return live;
    }
    return null;
  }

  #notifyDeaths(): void {
    const dead = this.#dead;
    this.#dead = [];
    for (const live of dead) for (const family of this.#families) family.onDied?.(live);
  }
}
