/**
 * A three-broker cluster with records in its logs, for tests that inject an invalid state. The checks run after every event.
 */
import { calmPlan } from '../../src/cluster/draw-plan.ts';
import { allChecks } from '../../src/checks/all-checks.ts';
import type { Check } from '../../src/checks/check.ts';
import { createPlannedTopics } from '../../src/cluster/create-topics.ts';
import type { RunPlan } from '../../src/cluster/plan.ts';
import { SimCluster } from '../../src/cluster/sim-cluster.ts';
import { Trace } from '../../src/kernel/trace.ts';
import { Recorder } from '../../src/workload/recorder.ts';
import { SimWorkload } from '../../src/workload/workload.ts';
import type { Partition } from '@jackdaw/broker';
import type { PartitionLog } from '@jackdaw/log';
import type { PartitionLeader } from '@jackdaw/replication';
import type { SimNode } from '../../src/node/sim-node.ts';

export interface Replica {
  readonly node: SimNode;
  readonly localReplica: Partition;
  readonly log: PartitionLog;
}

export class SmallCluster {
  readonly cluster: SimCluster;
  readonly checks: readonly Check[];
  readonly #workload: SimWorkload;

  constructor(plan: RunPlan) {
    this.cluster = new SimCluster(plan, new Trace());
    this.checks = allChecks(this.cluster);
    const { loop } = this.cluster.world;
    loop.onSettled = () => {
      for (const check of this.checks) check.afterEvent?.(this.cluster);
    };
    this.#workload = new SimWorkload(this.cluster, new Recorder());
  }

  /** Starts the brokers, creates the topics, produces records, and waits for the workload to finish. */
  start(): void {
    for (const node of this.cluster.nodes) node.start();
    const topics = createPlannedTopics(this.cluster);
    this.run(20_000, () => topics.isDone);
    this.#workload.start();
    this.run(1_500);
    this.#workload.stopSending();
    this.run(20_000, () => this.#workload.isQuiet);
    this.#workload.startFinalRead();
    this.run(20_000, () => this.#workload.isFinished);
  }

  run(ms: number, isOver: () => boolean = () => false): void {
    const { loop } = this.cluster.world;
    loop.run(loop.nowMs + ms, isOver);
  }

  /** Runs long enough for every node to handle at least one event, so that all nodes are checked. */
  checkAllNodes(): void {
    this.run(500);
  }

  atEnd(): void {
    for (const check of this.checks) check.atEnd?.(this.cluster);
  }

  /** The replicas of partition t1-0, leader first. */
  get replicas(): readonly [Replica, Replica, Replica] {
    const all = [...this.cluster.replicas()].flatMap(({ node, partition }): Replica[] => {
      return partition.name === 't1-0' && partition.log !== null ? [{ node, localReplica: partition, log: partition.log }] : [];
    });
    all.sort((a, b) => Number(b.localReplica.leader !== null) - Number(a.localReplica.leader !== null));
    const [first, second, third] = all;
    if (first === undefined || second === undefined || third === undefined) throw new RangeError('t1-0 has three replicas');
    return [first, second, third];
  }

  get leader(): PartitionLeader {
    const { leader } = this.replicas[0].localReplica;
    if (leader === null) throw new RangeError('t1-0 has a leader');
    return leader;
  }

  stop(): void {
    this.cluster.world.loop.onSettled = null;
    for (const node of this.cluster.nodes) node.kill('killed', 'processOnly');
    this.#workload.kill();
    this.cluster.world.loop.clear();
  }
}

/** Runs `work` on a started cluster. It uses `setImmediate` because the simulated loop must not run inside a promise callback. */
export function withSmallCluster(work: (small: SmallCluster) => void, plan: RunPlan = calmPlan(1)): Promise<void> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      const small = new SmallCluster(plan);
      try {
        small.start();
        work(small);
        resolve();
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      } finally {
        small.stop();
      }
    });
  });
}

/** Overrides a property so that it always returns `value`. */
export function stubProperty<T extends object, K extends keyof T & string>(target: T, name: K, value: T[K]): void {
  Object.defineProperty(target, name, { configurable: true, get: () => value });
}
