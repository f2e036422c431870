/**
 * The simulated cluster for the bit-flip sweep. Broker 1 is the one whose disk is damaged. It runs either alone, or with two
 * more brokers and a dedicated controller. This class collects the log lines and runs clients to completion.
 */
import { nodeCodecs } from '@jackdaw/broker';
import { isRetriable, type Cluster } from '@jackdaw/client';
import { calmPlan } from '../cluster/draw-plan.ts';
import type { NodePlan, RunPlan } from '../cluster/plan.ts';
import { SimCluster } from '../cluster/sim-cluster.ts';
import { Trace } from '../kernel/trace.ts';
import { SimClient } from '../node/sim-client.ts';
import type { SimNode } from '../node/sim-node.ts';
import { ProcessDied } from '../world/process.ts';

export interface SweepClusterOptions {
  readonly replicas: 1 | 3;
  readonly seed: number;
  /** The offset of this cluster's wall clocks from the default start time of a simulation. */
  readonly wallOffsetMs: number;
  /** `min.insync.replicas`. The default is 2, or 1 with a single replica. */
  readonly minIsr?: number;
  /** Makes the brokers the voters, instead of adding a dedicated controller. */
  readonly isCombined?: boolean;
  /** Broker settings that override the sweep's. */
  readonly settings?: Readonly<Record<string, string>>;
}

const deadlineMs = 30_000;

export class SweepCluster {
  readonly cluster: SimCluster;
  /** The log lines of all nodes. */
  readonly lines: string[] = [];
  #uncaught: Error | null = null;
  #clients = 0;

  constructor(options: SweepClusterOptions) {
    this.cluster = new SimCluster(planOf(options), new Trace((line) => void this.lines.push(line)));
    this.cluster.world.loop.onUncaught = (owner, error) => {
      if (error instanceof ProcessDied || owner?.isDead === true) return;
      this.#uncaught ??= new Error(`uncaught in ${owner?.name}: ${error instanceof Error ? error.stack : String(error)}`);
    };
  }

  get victim(): SimNode {
    return this.cluster.node(1);
  }

  get wallMs(): number {
    return this.cluster.world.wallMs + this.victim.clockFault.wallOffsetMs;
  }

  run(durationMs: number): void {
    const { loop } = this.cluster.world;
    loop.run(loop.nowMs + durationMs);
  }

  /** Runs the simulation until `condition` holds. Throws on a timeout. */
  until(what: string, condition: () => boolean): void {
    const { loop } = this.cluster.world;
    loop.run(loop.nowMs + deadlineMs, () => this.#uncaught !== null || condition());
    if (this.#uncaught !== null) throw this.#uncaught;
    if (!condition()) throw new Error(`timed out: ${what}`);
  }

  /** Whether broker 1 leads every partition, with all replicas in sync. */
  get isLedByVictim(): boolean {
    const topics = [...(this.cluster.image?.topicsById.values() ?? [])].filter(({ name }) => !name.startsWith('__'));
    const partitions = topics.flatMap((topic) => [...topic.partitions.values()]);
    return (
      this.victim.broker !== null &&
      partitions.every(({ leader, isr, replicas }) => leader === 1 && isr.length === replicas.length)
    );
  }

  /** Runs a client to completion and returns its result, or throws its error. */
  withClient<T>(what: string, work: (connection: Cluster, client: SimClient) => Promise<T>): T {
    const { world, bootstrap } = this.cluster;
    const settings = { codecs: nodeCodecs, connectTimeoutMs: 500, retryBackoffMs: 50 };
    const client = new SimClient({ name: `client${++this.#clients}`, world, seed: this.#clients, bootstrap, settings });
    const outcomes: ({ readonly value: T } | { readonly error: unknown })[] = [];
    client.spawn(
      async () => void outcomes.push({ value: await work(await connectWhenReady(client), client) }),
      (error) => void outcomes.push({ error }),
    );
    try {
      this.until(what, () => outcomes.length > 0);
    } finally {
      client.process.die('killed');
    }
    const [outcome = { error: 'no outcome' }] = outcomes;
    if ('error' in outcome) throw new Error(`${what}: ${String(outcome.error)}`, { cause: outcome.error });
    return outcome.value;
  }

  close(): void {
    for (const node of this.cluster.nodes) node.kill('killed', 'processOnly');
    this.cluster.world.loop.clear();
  }
}

/** Retries connecting, because a broker rejects connections until it has caught up. */
async function connectWhenReady(client: SimClient): Promise<Cluster> {
  for (;;) {
    try {
      return await client.connect();
    } catch (error) {
      if (!isRetriable(error)) throw error;
      await client.sleep(100);
    }
  }
}

function planOf(options: SweepClusterOptions): RunPlan {
  const { replicas, seed, wallOffsetMs, minIsr = Math.min(2, replicas), isCombined = replicas === 1 } = options;
  const calm = calmPlan(seed);
  const template = calm.nodes[0] as NodePlan;
  const roles: NodePlan['roles'][] = isCombined
    ? Array.from({ length: replicas }, () => 'broker,controller')
    : ['broker', 'broker', 'broker', 'controller'];
  const nodes = roles.map((role, i) => ({
    ...template,
    id: i + 1,
    roles: role,
    clockFault: { ...template.clockFault, wallOffsetMs },
  }));
  const settings = {
    'admin.port': '-1',
    'min.insync.replicas': String(minIsr),
    'offsets.topic.replication.factor': String(replicas),
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.replication.factor': String(replicas),
    'transaction.state.log.min.isr': String(Math.min(2, replicas)),
    'transaction.state.log.num.partitions': '1',
    'broker.heartbeat.interval.ms': '500',
    'broker.session.timeout.ms': '3000',
    'leader.imbalance.check.interval.seconds': '1',
    'log.index.interval.bytes': '200',
    'log.retention.check.interval.ms': '500',
    'log.initial.task.delay.ms': '0',
    'log.cleaner.backoff.ms': '500',
    'log.flush.offset.checkpoint.interval.ms': '1000',
    'replica.high.watermark.checkpoint.interval.ms': '1000',
    ...options.settings,
  };
  return { ...calm, nodes, voters: isCombined ? nodes.map(({ id }) => id) : [nodes.length], settings, topics: [] };
}
