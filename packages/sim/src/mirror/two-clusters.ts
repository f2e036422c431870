/**
 * A source cluster and a target cluster of three nodes each, in one simulated world.
 */
import { expectDefined, Prng } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/broker';
import { isRetriable, TimeoutError, type Cluster } from '@jackdaw/client';
import { calmPlan } from '../cluster/draw-plan.ts';
import { CheckFailure } from '../checks/check.ts';
import type { Trace } from '../kernel/trace.ts';
import { SimClient } from '../node/sim-client.ts';
import { clientPort, rpcPort, SimNode } from '../node/sim-node.ts';
import { ProcessDied } from '../world/process.ts';
import { World } from '../world/world.ts';

export type Side = 'source' | 'target';

/** The clusters, and the operator's client for each. */
export interface Stage {
  readonly clusters: TwoClusters;
  readonly source: Cluster;
  readonly target: Cluster;
}

const nodeIds = [1, 2, 3];

const settings = {
  'admin.port': '-1',
  'process.roles': 'broker,controller',
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'broker.heartbeat.interval.ms': '1000',
  'broker.session.timeout.ms': '4000',
  'leader.imbalance.check.interval.seconds': '10',
  'log.retention.check.interval.ms': '2000',
  'log.initial.task.delay.ms': '0',
  'log.cleaner.backoff.ms': '2000',
};

export class TwoClusters {
  readonly world: World;
  readonly prng: Prng;
  readonly nodes: Readonly<Record<Side, readonly SimNode[]>>;
  /** The first failed check, uncaught error or broker exit. */
  failure: Error | null = null;
  readonly #clients: SimClient[] = [];
  /** Runs the scenario's timers. */
  readonly #operator: SimClient;

  constructor(seed: number, trace: Trace) {
    const { knobs, nodes } = calmPlan(seed);
    const { clockFault } = expectDefined(nodes[0], 'a plan has nodes');
    this.world = new World({ knobs, trace, seed });
    this.prng = new Prng(seed ^ 0x6d697272);
    const nodesOf = (side: Side): SimNode[] =>
      nodeIds.map(
        (id) =>
          new SimNode({
            id,
            host: `${side}${id}`,
            world: this.world,
            seed: this.prng.uint32(),
            settings: { ...settings, 'controller.quorum.voters': nodeIds.map((one) => `${one}@${side}${one}:${rpcPort}`).join() },
            clockFault: { ...clockFault, monotonicStartMs: this.prng.below(1e6), wallOffsetMs: this.prng.between(-200, 200) },
            onFatal: (_node, error) => this.fail(error),
          }),
      );
    this.nodes = { source: nodesOf('source'), target: nodesOf('target') };
    this.#operator = this.#newClient('target');
    this.world.loop.onUncaught = (owner, error) => {
      if (owner?.isDead !== true) this.fail(error);
    };
  }

  bootstrapOf(side: Side): string[] {
    return this.nodes[side].map(({ host }) => `${host}:${clientPort}`);
  }

  startAll(): void {
    for (const node of [...this.nodes.source, ...this.nodes.target]) node.start();
  }

  fail(error: unknown): void {
    if (!(error instanceof ProcessDied)) this.failure ??= error instanceof Error ? error : new Error(String(error));
  }

  note(what: string): void {
    this.world.loop.trace.note('operator', what);
  }

  sleep(delayMs: number): Promise<void> {
    return this.#operator.sleep(delayMs);
  }

  spawn(work: () => Promise<void>): void {
    this.#operator.spawn(work, (error) => this.fail(error));
  }

  connect(side: Side): Promise<Cluster> {
    const client = this.#newClient(side);
    return this.retrying(`connect to the ${side}`, () => client.connect());
  }

  /** Repeats an operation that fails because a broker is down. */
  async retrying<T>(what: string, operation: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await operation();
      } catch (error) {
        if (!isRetriable(error) && !(error instanceof TimeoutError)) throw error;
        if (attempt === 100) throw new CheckFailure('Convergence', `${what}: ${String(error)}`);
        await this.sleep(300);
      }
    }
  }

  /** Waits until `pending` returns null. Otherwise the check fails with the text that it returned last. */
  async until(check: string, timeoutMs: number, pending: () => Promise<string | null>): Promise<void> {
    const deadlineMs = this.world.loop.nowMs + timeoutMs;
    for (;;) {
      const reason = await this.retrying(check, pending);
      if (reason === null) return;
      if (this.world.loop.nowMs > deadlineMs) throw new CheckFailure(check, `after ${timeoutMs} ms: ${reason}`);
      await this.sleep(500);
    }
  }

  /** Calls `change` for both directions of every link between the clusters. */
  eachLink(change: (from: string, to: string) => void): void {
    for (const { host: source } of this.nodes.source) {
      for (const { host: target } of this.nodes.target) {
        change(source, target);
        change(target, source);
      }
    }
  }

  close(): void {
    for (const node of [...this.nodes.source, ...this.nodes.target]) node.kill('killed', 'processOnly');
    for (const { process } of this.#clients) process.die('killed');
    this.world.loop.clear();
  }

  #newClient(side: Side): SimClient {
    const client = new SimClient({
      name: `client${this.#clients.length}`,
      world: this.world,
      seed: this.prng.uint32(),
      bootstrap: this.bootstrapOf(side),
      settings: { codecs: nodeCodecs, connectTimeoutMs: 1_000, requestTimeoutMs: 5_000, retryBackoffMs: 100 },
    });
    this.#clients.push(client);
    return client;
  }
}
