/** Injects one fault at a time, in seeded rounds that contain each kind once, and waits for the brokers to recover. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { expectDefined, Prng } from '@jackdaw/base';
import { describeSickBrokers, type Cluster } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { hangingSyncs, misbehave, struckOf, type Rule } from '../faults/preload/misbehave.ts';
import { isHealthy, type Brokers } from './brokers.ts';
import { steadyBrokerId } from './plan.ts';
import { bulkPartitions, bulkTopic } from './workloads/bulk.ts';
import { stallTimeoutMs, stepMs } from './workloads/workload.ts';

const kinds = ['kill-leader', 'kill-controller', 'kill-all', 'clean-restart', 'pause', 'slow-disk', 'hung-disk'] as const;
type FaultKind = (typeof kinds)[number];

export interface Fault {
  readonly kind: FaultKind;
  readonly nodeIds: readonly number[];
  /** For each restarted broker, the time from the start of its process until `/health/ready`. Empty for other faults. */
  readonly restartsMs: readonly number[];
}

const downtimeMs = [0, 5_000] as const;
/** On both sides of the 9 s after which the controller fences a silent broker. */
const pauseMs = [2_000, 14_000] as const;
/** Long enough for the controller to sideline the broker, which takes about 5 s. */
const sickDiskMs = [8_000, 20_000] as const;
const diskRules = { 'slow-disk': { call: 'sync', delayMs: [200, 400] }, 'hung-disk': hangingSyncs } satisfies Record<
  string,
  Rule
>;

export class FaultInjector {
  readonly #brokers: Brokers;
  readonly #client: Cluster;
  readonly #prng: Prng;
  /** The kinds that are left in this round. */
  #round: FaultKind[] = [];
  readonly #sidelinedCounts = { 'slow-disk': 0, 'hung-disk': 0 };

  constructor(brokers: Brokers, client: Cluster, seed: number) {
    this.#brokers = brokers;
    this.#client = client;
    this.#prng = new Prng(seed);
  }

  /** Injects the next fault and ends it. While the steady broker is spared, a fault that would restart it waits for its turn. */
  async inject(isSteadySpared: boolean): Promise<Fault> {
    for (;;) {
      for (const kind of this.#round) {
        const nodeIds = await this.#targetsOf(kind, isSteadySpared);
        if (nodeIds.length === 0) continue;
        this.#round = this.#round.filter((other) => other !== kind);
        return { kind, nodeIds, restartsMs: await this.#strike(kind, nodeIds) };
      }
      this.#round = [...new Set([...this.#round, ...this.#prng.shuffled(kinds)])];
    }
  }

  counts(): Record<string, number> {
    return {
      'brokers sidelined for a slow disk': this.#sidelinedCounts['slow-disk'],
      'brokers sidelined for a hung disk': this.#sidelinedCounts['hung-disk'],
    };
  }

  /** Restarts one broker at once, and returns the time until it is ready. */
  async restart(nodeId: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<number> {
    await (signal === 'SIGTERM' ? terminate(this.#brokers, nodeId) : this.#brokers.cluster.kill(nodeId));
    return this.#start(nodeId);
  }

  async waitUntilSettled(): Promise<void> {
    // This comes first, because `waitForIsrFull` would readmit a sidelined broker as an operator does.
    const isReadmitted = async (): Promise<boolean> => (await this.#sidelinedIds()).length === 0;
    await until('the controller readmits every broker', isReadmitted, { timeoutMs: stallTimeoutMs, intervalMs: stepMs });
    for (const nodeId of this.#brokers.cluster.nodeIds) await this.#waitFor(nodeId, 'settled');
    await this.#brokers.cluster.waitForIsrFull(bulkTopic, stallTimeoutMs);
  }

  /** Returns no broker if the fault is not possible now. */
  async #targetsOf(kind: FaultKind, isSteadySpared: boolean): Promise<number[]> {
    const { cluster } = this.#brokers;
    const isAllowed = (nodeId: number): boolean => !isSteadySpared || nodeId !== steadyBrokerId;
    switch (kind) {
      case 'kill-leader': {
        const partitions = this.#prng.shuffled(Array.from({ length: bulkPartitions }, (_, partition) => partition));
        const leaders = await Promise.all(partitions.map((partition) => cluster.leaderOf(bulkTopic, partition)));
        return leaders.filter(isAllowed).slice(0, 1);
      }
      case 'kill-controller':
        return [await cluster.controllerId()].filter(isAllowed);
      case 'kill-all':
        return isSteadySpared ? [] : cluster.nodeIds;
      case 'clean-restart':
        return this.#prng.shuffled(cluster.nodeIds).filter(isAllowed).slice(0, 1);
      case 'pause':
      case 'slow-disk':
      case 'hung-disk':
        return this.#prng.shuffled(cluster.nodeIds).slice(0, 1);
    }
  }

  async #strike(kind: FaultKind, nodeIds: readonly number[]): Promise<number[]> {
    const { cluster } = this.#brokers;
    const first = expectDefined(nodeIds[0], 'a fault has a target');
    if (kind === 'pause') {
      cluster.pause(first);
      await sleep(this.#prng.between(...pauseMs));
      cluster.resume(first);
      return [];
    }
    if (kind === 'slow-disk' || kind === 'hung-disk') {
      await this.#strikeDisk(kind, first);
      return [];
    }
    await (kind === 'clean-restart' ? terminate(this.#brokers, first) : cluster.kill(...nodeIds));
    await sleep(this.#prng.between(...downtimeMs));
    return Promise.all(nodeIds.map((nodeId) => this.#start(nodeId)));
  }

  async #strikeDisk(kind: keyof typeof diskRules, nodeId: number): Promise<void> {
    const broker = this.#brokers.cluster.layoutOf(nodeId);
    misbehave(broker, [diskRules[kind]]);
    const durationMs = this.#prng.between(...sickDiskMs);
    const heal = async (): Promise<void> => {
      await sleep(durationMs);
      assert.ok(struckOf(broker) > 0, `${kind} did not delay any fsync of broker ${nodeId}`);
      misbehave(broker, []);
    };
    // The two run side by side, because a request to the sick broker must not prolong the fault.
    const [wasSidelined] = await Promise.all([this.#isSidelinedWithin(nodeId, durationMs), heal()]);
    if (wasSidelined) this.#sidelinedCounts[kind]++;
  }

  async #isSidelinedWithin(nodeId: number, durationMs: number): Promise<boolean> {
    for (const endMs = performance.now() + durationMs; performance.now() < endMs; await sleep(stepMs))
      if ((await this.#sidelinedIds()).includes(nodeId)) return true;
    return false;
  }

  async #sidelinedIds(): Promise<number[]> {
    const sick = await describeSickBrokers(this.#client);
    return sick.filter(({ isSidelined }) => isSidelined).map(({ brokerId }) => brokerId);
  }

  async #start(nodeId: number): Promise<number> {
    const startedMs = performance.now();
    this.#brokers.cluster.start(nodeId);
    await this.#waitFor(nodeId, 'ready');
    return performance.now() - startedMs;
  }

  async #waitFor(nodeId: number, check: 'ready' | 'settled'): Promise<void> {
    const options = { timeoutMs: stallTimeoutMs, intervalMs: 100 };
    await until(`broker ${nodeId} is ${check}`, () => isHealthy(this.#brokers, nodeId, check), options);
  }
}

/** Shuts a broker down cleanly. Throws if that hangs. */
async function terminate({ cluster }: Brokers, nodeId: number): Promise<void> {
  let hasEnded = false;
  void cluster.terminate(nodeId).then(() => (hasEnded = true));
  await until(`broker ${nodeId} shuts down`, () => hasEnded, { timeoutMs: stallTimeoutMs });
}
