/** A simulated cluster of three nodes with tiered storage, its faulty store, and the operator's tools. */
import { expectDefined, Prng } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/broker';
import { isRetriable, TimeoutError, type Cluster } from '@jackdaw/client';
import { CheckFailure } from '../checks/check.ts';
import { calmPlan } from '../cluster/draw-plan.ts';
import type { Trace } from '../kernel/trace.ts';
import { SimClient } from '../node/sim-client.ts';
import { clientPort, rpcPort, SimNode } from '../node/sim-node.ts';
import { ProcessDied, type ClockFault, type SimProcess } from '../world/process.ts';
import { World } from '../world/world.ts';
import { FaultyStore } from './faulty-store.ts';

const nodeIds = [1, 2, 3];

const tierSettings = {
  'admin.port': '-1',
  'process.roles': 'broker,controller',
  'default.replication.factor': '3',
  'transaction.state.log.num.partitions': '1',
  'broker.heartbeat.interval.ms': '1000',
  'broker.session.timeout.ms': '4000',
  'leader.imbalance.check.interval.seconds': '10',
  'log.retention.check.interval.ms': '2000',
  'log.segment.delete.delay.ms': '3000',
  'remote.log.storage.system.enable': 'true',
  'remote.log.manager.task.interval.ms': '1000',
  'jackdaw.store.url': 'file:///store',
};

export class TierStage {
  readonly world: World;
  readonly prng: Prng;
  readonly store: FaultyStore;
  readonly nodes: readonly SimNode[];
  /** The first failed check, uncaught error or broker exit. */
  failure: Error | null = null;
  readonly #clients: SimClient[] = [];
  readonly #settings: Readonly<Record<string, string>>;
  readonly #clockFault: ClockFault;
  readonly #allNodes: SimNode[] = [];
  /** Runs the scenario's timers. */
  readonly #operator: SimClient;

  constructor(seed: number, trace: Trace, settings: Readonly<Record<string, string>> = {}) {
    const { knobs, nodes } = calmPlan(seed);
    const { clockFault } = expectDefined(nodes[0], 'a plan has nodes');
    this.world = new World({ knobs, trace, seed });
    this.prng = new Prng(seed ^ 0x74696572);
    this.store = new FaultyStore(this.world, new Prng(this.prng.uint32()));
    this.#settings = { ...tierSettings, ...settings };
    this.#clockFault = clockFault;
    this.nodes = this.newNodes('node', nodeIds);
    this.#operator = this.#newClient(this.nodes);
    this.world.loop.onUncaught = (owner, error) => {
      if (owner?.isDead !== true) this.fail(error);
    };
  }

  /** The operator's process. */
  get process(): SimProcess {
    return this.#operator.process;
  }

  /** Creates the machines of a cluster, with empty disks. They share the store with every other cluster. */
  newNodes(hostPrefix: string, ids: readonly number[]): SimNode[] {
    const voters = ids.map((id) => `${id}@${hostPrefix}${id}:${rpcPort}`).join();
    const nodes = ids.map(
      (id) =>
        new SimNode({
          id,
          host: `${hostPrefix}${id}`,
          world: this.world,
          seed: this.prng.uint32(),
          settings: { ...this.#settings, 'controller.quorum.voters': voters },
          clockFault: { ...this.#clockFault, monotonicStartMs: this.prng.below(1e6), wallOffsetMs: this.prng.between(-200, 200) },
          openStore: (process) => this.store.clientOf(process),
          onFatal: (_node, error) => this.fail(error),
        }),
    );
    this.#allNodes.push(...nodes);
    return nodes;
  }

  node(id: number): SimNode {
    return expectDefined(this.nodes[id - 1], `there is no node ${id}`);
  }

  startAll(): void {
    for (const node of this.nodes) node.start();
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

  async connect(nodes = this.nodes): Promise<Cluster> {
    const client = this.#newClient(nodes);
    return await this.retrying('connect', () => client.connect());
  }

  /** Repeats an operation that fails because a broker or the store is down. */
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
  async until(check: string, timeoutMs: number, pending: () => Promise<string | null> | string | null): Promise<void> {
    const deadlineMs = this.world.loop.nowMs + timeoutMs;
    for (;;) {
      const reason = await this.retrying(check, async () => await pending());
      if (reason === null) return;
      if (this.world.loop.nowMs > deadlineMs) throw new CheckFailure(check, `after ${timeoutMs} ms: ${reason}`);
      await this.sleep(200);
    }
  }

  close(): void {
    for (const node of this.#allNodes) node.kill('killed', 'processOnly');
    for (const { process } of this.#clients) process.die('killed');
    this.world.loop.clear();
  }

  #newClient(nodes: readonly SimNode[]): SimClient {
    const client = new SimClient({
      name: `client${this.#clients.length}`,
      world: this.world,
      seed: this.prng.uint32(),
      bootstrap: nodes.map(({ host }) => `${host}:${clientPort}`),
      settings: { codecs: nodeCodecs, connectTimeoutMs: 1_000, requestTimeoutMs: 5_000, retryBackoffMs: 100 },
    });
    this.#clients.push(client);
    return client;
  }
}
