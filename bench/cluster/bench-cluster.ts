/**
 * A cluster under benchmark: its broker processes, their data in a temporary directory, and an admin client.
 *
 * `start` resolves once the cluster is serving, which means that a broker's metadata lists all brokers and a controller. The
 * startup benchmarks measure the time to that point.
 */
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, createTopics, deleteTopics, type ClusterMetadata, type NewTopic } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { makeDirectory, removeDirectory, retryUntil, until } from '@jackdaw/harness';
import { BenchError } from '../run/bench-error.ts';
import { BrokerProcess } from './broker-process.ts';
import { cpuSeconds } from '../measure/proc.ts';
import { makeEncryption, type Encryption } from './encryption.ts';
import { onVolume, syncCountOf, type NetworkVolume } from './network-volume.ts';
import { freePorts } from '@jackdaw/testing';
import type { ClusterPlan, NodePlan, Side } from './side.ts';

export interface ClusterShape {
  readonly nodes: number;
  /** The number of nodes that are also controllers. Defaults to all of them. */
  readonly voters?: number;
  readonly settings?: readonly string[];
  /** Returns the additional settings of one node. */
  readonly settingsOf?: (nodeId: number) => readonly string[];
  /** Whether to load the measurement probe into each broker. Defaults to true. */
  readonly hasProbe?: boolean;
  /** Whether the brokers will be profiled. Defaults to false. */
  readonly isProfiled?: boolean;
  /** Whether clients and brokers use TLS. Defaults to false. */
  readonly isEncrypted?: boolean;
  /** Whether the brokers serve the web console. Defaults to false. */
  readonly hasConsole?: boolean;
  /** The modelled volume that each broker gets. By default the brokers use the local disk as it is. */
  readonly volume?: NetworkVolume;
  /** Returns the modelled volume of one node, if they differ. */
  readonly volumeOf?: (nodeId: number) => NetworkVolume | undefined;
}

const pollIntervalMs = 10;
/** The polling interval during startup. A measured startup time can be too high by this much. */
const startupPollIntervalMs = 2;
const stopTimeoutMs = 60_000;
const deletionTimeoutMs = 180_000;

export class BenchCluster {
  readonly side: Side;
  readonly brokers: readonly BrokerProcess[];
  readonly bootstrap: string;
  /** The time spent formatting the data directories. It is included in `startMs`. */
  readonly formatMs: number;
  /** The time from empty directories until the cluster was serving. */
  readonly startMs: number;
  /** The TLS settings, or null for a plaintext cluster. */
  readonly encryption: Encryption | null;
  /** The first broker's console URL, or null if the console is disabled. */
  readonly consoleUrl: string | null;
  readonly #directory: string;
  /** The topics created through this object that have not been deleted yet. */
  readonly #topics = new Set<string>();
  readonly #killed = new Set<BrokerProcess>();
  #admin: Cluster | undefined;

  private constructor(side: Side, parts: Omit<ClusterParts, 'timeoutMs'>) {
    this.side = side;
    this.brokers = parts.brokers;
    this.bootstrap = parts.bootstrap;
    this.formatMs = parts.formatMs;
    this.startMs = parts.startMs;
    this.encryption = parts.encryption;
    this.consoleUrl = parts.consoleUrl;
    this.#directory = parts.directory;
  }

  static async start(side: Side, shape: ClusterShape): Promise<BenchCluster> {
    const directory = makeDirectory('bench');
    const encryption = shape.isEncrypted === true ? makeEncryption(directory) : null;
    const plan = await planOf(directory, { ...shape, settings: [...(encryption?.settings ?? []), ...(shape.settings ?? [])] });
    for (const node of plan.nodes) mkdirSync(node.directory, { recursive: true });
    const brokers = plan.nodes.map(
      (node) =>
        new BrokerProcess(
          node.nodeId,
          join(node.directory, 'output.log'),
          onVolume(side.command(node, plan), shape.volumeOf?.(node.nodeId) ?? shape.volume, node.directory),
        ),
    );
    const bootstrap = plan.nodes.map(({ port }) => `127.0.0.1:${port}`).join(',');
    const adminPort = plan.nodes[0]?.adminPort ?? null;
    const consoleUrl = adminPort === null ? null : `http://127.0.0.1:${adminPort}/`;
    const began = performance.now();
    try {
      await Promise.all(plan.nodes.map((node) => side.format(node, plan)));
      const formatMs = performance.now() - began;
      for (const broker of brokers) broker.start();
      await whenServing({ brokers, bootstrap, encryption, timeoutMs: side.startTimeoutMs });
      const startMs = performance.now() - began;
      return new BenchCluster(side, { brokers, bootstrap, encryption, consoleUrl, directory, formatMs, startMs });
    } catch (error) {
      await Promise.all(brokers.map((broker) => broker.stop('SIGKILL')));
      removeDirectory(directory);
      throw error;
    }
  }

  get pids(): number[] {
    return this.brokers.map(({ pid }) => pid);
  }

  /** The fsyncs of all brokers so far. Only a cluster on modelled volumes counts them. */
  get syncCount(): number {
    return this.brokers.reduce((sum, { nodeId }) => sum + syncCountOf(join(this.#directory, `node-${nodeId}`)), 0);
  }

  /** Returns the admin client, connecting on first use. It is closed with the cluster. */
  async admin(): Promise<Cluster> {
    this.#admin ??= await Cluster.connect({
      bootstrapServers: this.bootstrap,
      clientId: 'bench',
      codecs: nodeCodecs,
      ...this.encryption?.client,
    });
    return this.#admin;
  }

  broker(nodeId: number): BrokerProcess {
    const found = this.brokers.find((broker) => broker.nodeId === nodeId);
    if (found === undefined) throw new BenchError(`there is no broker ${nodeId}`);
    return found;
  }

  /** Creates the topics and waits until every partition has a leader and a full ISR. */
  async createTopics(topics: readonly NewTopic[]): Promise<void> {
    const admin = await this.admin();
    const perRequest = 200;
    for (let i = 0; i < topics.length; i += perRequest) {
      const outcomes = await createTopics(admin, topics.slice(i, i + perRequest));
      const failed = outcomes.find(({ error }) => error !== undefined);
      if (failed !== undefined) throw new BenchError(`topic ${failed.name}: ${failed.error?.message}`);
    }
    for (const { name } of topics) this.#topics.add(name);
    await this.whenInSync(topics.map(({ name }) => name));
  }

  /**
   * Deletes the topics, by default all created so far, so that a long-running cluster does not fill the disk. Waits until their
   * files are gone, because freeing gigabytes would delay the fsyncs of the next workload.
   */
  async dropTopics(topics: readonly string[] = [...this.#topics]): Promise<void> {
    if (topics.length > 0) await deleteTopics(await this.admin(), topics);
    const dropped = new Set(topics);
    const options = { timeoutMs: deletionTimeoutMs, intervalMs: 100 };
    await until('deleted topics leave the disk', () => !this.#hasFilesOf(dropped), options);
    for (const name of topics) this.#topics.delete(name);
  }

  #hasFilesOf(topics: ReadonlySet<string>): boolean {
    const names = this.brokers.flatMap(({ nodeId }) => readdirSync(join(this.#directory, `node-${nodeId}`, 'data')));
    return names.some((name) => topics.has(/^(.+)-\d+(?:\.|$)/.exec(name)?.[1] ?? ''));
  }

  async whenInSync(topics: readonly string[]): Promise<void> {
    await this.whenMetadata(topics, 'all replicas in sync', ({ topics: found }) =>
      found.every(
        ({ errorCode, partitions }) =>
          errorCode === 0 && partitions.every(({ leaderId, isr, replicas }) => leaderId >= 0 && isr.length === replicas.length),
      ),
    );
  }

  /** Polls the topics' metadata until it satisfies the predicate. Throws on timeout. */
  async whenMetadata(
    topics: readonly string[],
    what: string,
    predicate: (metadata: ClusterMetadata) => boolean | Promise<boolean>,
  ): Promise<ClusterMetadata> {
    const admin = await this.admin();
    const check = async (): Promise<ClusterMetadata | false> => {
      for (const broker of this.brokers) if (!this.#killed.has(broker)) broker.expectAlive();
      const metadata = await admin.fetchMetadata(topics);
      return (await predicate(metadata)) && metadata;
    };
    return retryUntil(`${this.side.title}: ${what}`, check, { timeoutMs: this.side.startTimeoutMs, intervalMs: pollIntervalMs });
  }

  /** Waits until the brokers together use less than half a core, or until the startup timeout expires. */
  async whenQuiet(): Promise<void> {
    const used = (): number => {
      const { user, system } = cpuSeconds(this.pids);
      return user + system;
    };
    for (const deadline = performance.now() + this.side.startTimeoutMs; performance.now() < deadline;) {
      const before = used();
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      if (used() - before < 0.5) return;
    }
  }

  /** Kills one broker with SIGKILL and does not restart it. */
  async kill(nodeId: number): Promise<void> {
    this.#killed.add(this.broker(nodeId));
    await this.broker(nodeId).stop('SIGKILL');
  }

  /** Stops all brokers with SIGTERM and restarts them on the same data. Resolves once the cluster is serving again. */
  async restart(): Promise<void> {
    await this.stopAll('SIGTERM');
    await this.startAll();
  }

  /** Sends the signal to all brokers. Any broker that has not exited within the timeout is killed with SIGKILL. */
  async stopAll(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await this.#closeAdmin();
    const killTimer = setTimeout(() => {
      for (const broker of this.brokers) void broker.stop('SIGKILL');
    }, stopTimeoutMs);
    await Promise.all(this.brokers.map((broker) => broker.stop(signal)));
    clearTimeout(killTimer);
  }

  async startAll(): Promise<void> {
    for (const broker of this.brokers) broker.start();
    const { brokers, bootstrap, encryption, side } = this;
    await whenServing({ brokers, bootstrap, encryption, timeoutMs: side.startTimeoutMs });
  }

  async close(): Promise<void> {
    await this.#closeAdmin();
    await Promise.all(this.brokers.map((broker) => broker.stop('SIGKILL')));
    removeDirectory(this.#directory);
  }

  async #closeAdmin(): Promise<void> {
    await this.#admin?.close();
    this.#admin = undefined;
  }
}

async function planOf(directory: string, shape: ClusterShape): Promise<ClusterPlan> {
  const ports = await freePorts(shape.nodes * 3);
  const nodes = Array.from({ length: shape.nodes }, (_, i): NodePlan => {
    const own = join(directory, `node-${i + 1}`);
    return {
      nodeId: i + 1,
      port: ports[i] as number,
      controllerPort: ports[shape.nodes + i] as number,
      adminPort: shape.hasConsole === true ? (ports[2 * shape.nodes + i] as number) : null,
      dataDir: join(own, 'data'),
      directory: own,
      settings: shape.settingsOf?.(i + 1) ?? [],
    };
  });
  const voters = shape.voters ?? shape.nodes;
  return {
    nodes,
    voters,
    settings: shape.settings ?? [],
    hasProbe: shape.hasProbe ?? true,
    isProfiled: shape.isProfiled ?? false,
  };
}

interface Starting {
  readonly brokers: readonly BrokerProcess[];
  readonly bootstrap: string;
  readonly encryption: Encryption | null;
  readonly timeoutMs: number;
}

interface ClusterParts extends Starting {
  readonly consoleUrl: string | null;
  readonly directory: string;
  readonly formatMs: number;
  readonly startMs: number;
}

async function whenServing({ brokers, bootstrap, encryption, timeoutMs }: Starting): Promise<void> {
  const check = async (): Promise<true> => {
    for (const broker of brokers) broker.expectAlive();
    const cluster = await Cluster.connect({ bootstrapServers: bootstrap, deadlineMs: 2_000, ...encryption?.client });
    await cluster.close();
    if (cluster.brokers.size !== brokers.length) throw new Error(`${cluster.brokers.size} brokers in the metadata`);
    return true;
  };
  await retryUntil(`a cluster of ${brokers.length} at ${bootstrap}`, check, { timeoutMs, intervalMs: startupPollIntervalMs });
}
