/**
 * Tracks which nodes can communicate with each other, and for how long they have been able to. The timing checks use this as
 * their ground truth.
 *
 * Processes and network links are sampled at fixed intervals, without relying on a broker's own view. Any uncertainty between
 * samples is resolved in the brokers' favor. A message on a slow link, or a write to a slow disk, stays in flight after the
 * fault ends, so the reported times may be in the future.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { FaultKind } from '../faults/actions.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimProcess } from '../world/process.ts';
import { lateMs } from '../scenarios/replication.ts';

interface Seen {
  process: SimProcess | null;
  isDead: boolean;
  pausedUntilMs: number;
  /** When the process last started or resumed, or Infinity if it is currently paused or dead. */
  upSinceMs: number;
  /** When the process paused or died, or Infinity if it is currently running. */
  downSinceMs: number;
  /** When the disk last became healthy, with no delayed operations still in flight. */
  diskSinceMs: number;
}

export class Reach {
  readonly #cluster: SimCluster;
  readonly #seen = new Map<number, Seen>();
  /**
   * For each link, the time when the link last became healthy. This is the last time that the link was blocked, or the arrival
   * time of its last delayed message. The key consists of the sender and the receiver, separated by a ">" character.
   */
  readonly #troubledMs = new Map<string, number>();
  /** When connections were last reset. */
  #cutMs = Number.NEGATIVE_INFINITY;
  #nowMs = 0;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    cluster.world.network.onBlocked((from, to) => {
      const key = `${from}>${to}`;
      this.#troubledMs.set(key, Math.max(this.#troubledMs.get(key) ?? 0, cluster.world.loop.nowMs));
    });
    for (const { id } of cluster.nodes) {
      const [upSinceMs, downSinceMs] = [Infinity, 0];
      this.#seen.set(id, { process: null, isDead: true, pausedUntilMs: 0, upSinceMs, downSinceMs, diskSinceMs: 0 });
    }
  }

  /** Records that connections were reset and must be reopened. */
  onCut(): void {
    this.#cutMs = this.#cluster.world.loop.nowMs;
  }

  sample(): void {
    const { nodes, world } = this.#cluster;
    const { network } = world;
    this.#nowMs = world.loop.nowMs;
    for (const node of nodes) {
      this.#sampleNode(node);
      for (const { host } of nodes) {
        const key = `${node.host}>${host}`;
        const slowedByMs = network.slowedByMs(node.host, host);
        if (slowedByMs === 0 && !network.isBlocked(node.host, host)) continue;
        this.#troubledMs.set(key, Math.max(this.#troubledMs.get(key) ?? 0, this.#nowMs + slowedByMs));
      }
    }
  }

  #sampleNode(node: SimNode): void {
    const seen = this.#seen.get(node.id);
    if (seen === undefined) return;
    const { process, disk, database } = node;
    const nowMs = this.#nowMs;
    const isPaused = (process?.pausedUntilMs ?? 0) > nowMs;
    const isDead = process?.isDead ?? true;
    const isUp = !isDead && !isPaused;
    if (!isUp) {
      seen.upSinceMs = Infinity;
      // Restart the downtime if the process may have run since the last sample: between two pauses, or between a pause and its
      // death.
      const hasRun = (isPaused || !seen.isDead) && seen.pausedUntilMs < nowMs;
      if (seen.downSinceMs === Infinity || hasRun || seen.process !== process) seen.downSinceMs = nowMs;
    } else {
      if (seen.upSinceMs === Infinity || seen.process !== process) seen.upSinceMs = nowMs;
      seen.downSinceMs = Infinity;
    }
    seen.process = process;
    seen.isDead = isDead;
    seen.pausedUntilMs = isPaused ? (process?.pausedUntilMs ?? 0) : nowMs;
    const slowedByMs = this.#cluster.world.slowDisks.get(node.id) ?? 0;
    const isImpaired = slowedByMs > 0 || disk.holdSyncs || disk.failing.size > 0 || database.isFailing;
    if (isImpaired || disk.capacityBytes !== Infinity) seen.diskSinceMs = Math.max(seen.diskSinceMs, nowMs + slowedByMs);
    for (const { nodeId, untilMs } of this.#cluster.world.sickDisks) {
      if (nodeId === node.id) seen.diskSinceMs = Math.max(seen.diskSinceMs, untilMs);
    }
  }

  /** Returns the time when the node last started or resumed, or Infinity if it is not running. */
  upSinceMs(id: number): number {
    return this.#seen.get(id)?.upSinceMs ?? Infinity;
  }

  /**
   * Returns the time when node `from` stopped being able to reach node `to`, or Infinity if messages can currently get through.
   */
  silentSinceMs(from: number, to: number): number {
    const { network } = this.#cluster.world;
    const down = this.#seen.get(from)?.downSinceMs ?? Infinity;
    const shut = network.blockedSinceMs(this.#hostOf(from), this.#hostOf(to)) ?? Infinity;
    return Math.min(down, shut);
  }

  /**
   * Returns the start of the current period in which both nodes and the links between them have been healthy. Returns Infinity
   * if either node is down.
   */
  healthySinceMs(a: number, b: number): number {
    if (a === b) return this.upSinceMs(a);
    const [from, to] = [this.#hostOf(a), this.#hostOf(b)];
    return Math.max(
      this.upSinceMs(a),
      this.upSinceMs(b),
      this.#troubledMs.get(`${from}>${to}`) ?? 0,
      this.#troubledMs.get(`${to}>${from}`) ?? 0,
      this.#cutMs,
    );
  }

  /** Returns the start of the current period in which this node has been able to commit entries with a majority of the voters. */
  quorumSinceMs(id: number): number {
    const { voters } = this.#cluster.plan;
    const since = voters.map((voter) => Math.max(this.healthySinceMs(id, voter), this.#voterDiskSinceMs(voter)));
    return Math.max(
      this.upSinceMs(id),
      this.#voterDiskSinceMs(id),
      since.toSorted((a, b) => a - b)[voters.length >> 1] ?? Infinity,
    );
  }

  /**
   * Returns the time when the node's disk last became healthy. This matters because a slow disk delays metadata updates on the
   * node.
   */
  diskSinceMs(id: number): number {
    return this.#seen.get(id)?.diskSinceMs ?? Infinity;
  }

  /** Like `diskSinceMs`, but returns Infinity if the voter's disk has ever been corrupted, has failed or has filled up. */
  #voterDiskSinceMs(id: number): number {
    const { damaged, withDiskFaults } = this.#cluster;
    return damaged.has(id) || withDiskFaults.has(id) ? Infinity : this.diskSinceMs(id);
  }

  #hostOf(id: number): string {
    return this.#cluster.node(id).host;
  }
}

/** Returns how long, in ms, a message can remain in flight after its sender has gone silent. */
export function latenessMs({ plan }: Pick<SimCluster, 'plan'>): number {
  const { network, disk } = plan.knobs;
  const has = (name: FaultKind): boolean => plan.faults.some(({ kind }) => kind === name);
  const bySlowLinks = has('late-isr-change') ? lateMs : has('slow-link') || has('late-grant') ? 2_000 : 0;
  return (
    4 * network.meanDelayMs + bySlowLinks + straggleMs({ plan }) + 4 * disk.meanSyncMs + (disk.stalls > 0 ? disk.stallMs : 0)
  );
}

/** Returns the maximum extra delay, in ms, of a message on a healthy link. */
export function straggleMs({ plan }: Pick<SimCluster, 'plan'>): number {
  const { stragglers, stragglerMs } = plan.knobs.network;
  return stragglers > 0 ? stragglerMs : 0;
}

/**
 * Whether this run is free of message loss, reordering and random delays. Only then can the checks predict the brokers' timing.
 */
export function isPunctual({ plan }: SimCluster): boolean {
  const { rpc, network, disk } = plan.knobs;
  return rpc.loss === 0 && rpc.reordering === 0 && network.stragglers === 0 && disk.stalls === 0 && plan.buggify === 0;
}
