/**
 * A cluster of real broker processes for fault injection. The brokers run either on free local ports or in separate network
 * namespaces, where links can also be cut.
 *
 * The `side` option chooses the broker implementation, and `launch` can wrap its command with a shim. An unexpected broker exit
 * counts as a crash and fails the run, unless the fault is allowed to cause it (`allowEnd`).
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  apis,
  Cluster,
  createTopics,
  describeQuorum,
  describeSickBrokers,
  readmitBroker,
  type ClientOptions,
  type NewTopic,
  type PartitionMetadata,
} from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { cleanUpOnExit, HopelessError, RestartableProcess, retryUntil, type Crash, type LaunchCommand } from '@jackdaw/harness';
import { openNetwork } from './network/open-network.ts';
import type { ClusterNetwork, NetworkKind } from './network/network.ts';
import { freePorts } from '@jackdaw/testing';
import { keepingRecords } from '@jackdaw/sim';
import { jackdaw } from './sides/jackdaw.ts';
import type { Side, BrokerLayout } from './sides/side.ts';

export interface ClusterOptions {
  /** The number of brokers. Defaults to 3. */
  readonly brokers?: number;
  /** The broker implementation. Defaults to Jackdaw. */
  readonly side?: Side;
  /** The kind of network between the brokers. Defaults to loopback. */
  readonly network?: NetworkKind;
  /** Settings for every broker, as "key=value". */
  readonly settings?: readonly string[];
  /** Broker defaults for topic configs. `settings` override them, and the checked topics override those that remove records. */
  readonly topicDefaults?: Readonly<Record<string, string>>;
  /** The clients' TLS and SASL options, if `settings` require authentication. */
  readonly login?: Pick<ClientOptions, 'tls' | 'sasl'>;
  /** The directory for the cluster's files. Defaults to a new temporary directory. */
  readonly directory?: string;
  readonly launch?: (broker: BrokerLayout, command: LaunchCommand) => LaunchCommand;
  /** Returns a broker's data directory if it is on a separate disk. The caller must remove that disk. */
  readonly placeData?: (nodeId: number) => string;
  /** The configs of the workload's topic. The default sets `min.insync.replicas` to 2. */
  readonly topicConfigs?: Readonly<Record<string, string>>;
}

const startTimeoutMs = 60_000;

// Namespaces and mounts are created before the first broker starts, and must also be removed after Ctrl-C.
cleanUpOnExit();

export class FaultCluster {
  readonly directory: string;
  readonly crashes: Crash[] = [];
  readonly network: ClusterNetwork;
  readonly #options: ClusterOptions;
  readonly #side: Side;
  /** The brokers that the current fault is allowed to terminate. */
  readonly #mayEnd = new Set<number>();
  readonly #processes = new Map<number, RestartableProcess>();
  /** The initial brokers, which formed the cluster. */
  readonly #founders: readonly BrokerLayout[];
  /** For each broker that joined later, the bootstrap brokers that it uses on every start. */
  readonly #hosts = new Map<number, readonly BrokerLayout[]>();
  #brokers: readonly BrokerLayout[];
  /** The highest node id used so far. Ids are never reused. */
  #newestId: number;
  #client: Cluster | undefined;

  private constructor(options: ClusterOptions, network: ClusterNetwork, layout: { directory: string; brokers: BrokerLayout[] }) {
    this.#options = options;
    this.#side = options.side ?? jackdaw;
    this.network = network;
    this.directory = layout.directory;
    this.#founders = layout.brokers;
    this.#brokers = layout.brokers;
    this.#newestId = layout.brokers.length;
    for (const broker of layout.brokers) this.#processes.set(broker.nodeId, this.#newProcess(broker));
  }

  /** Starts the brokers and waits until all of them are serving. */
  static async start(options: ClusterOptions = {}): Promise<FaultCluster> {
    const count = options.brokers ?? 3;
    const directory = options.directory ?? mkdtempSync(join(tmpdir(), 'jackdaw-faults-'));
    const ports = await freePorts(2 * count);
    const network = await openNetwork(options.network ?? 'loopback', count, ports);
    const brokers = Array.from({ length: count }, (_, i): BrokerLayout => {
      const usual = join(directory, `broker-${i + 1}`, 'data');
      const dataDir = options.placeData?.(i + 1) ?? usual;
      for (const needed of [dirname(usual), dataDir]) mkdirSync(needed, { recursive: true });
      const outputFile = join(dirname(usual), 'output.log');
      const [port, controllerPort] = [ports[i] as number, ports[count + i] as number];
      return { nodeId: i + 1, host: network.addressOf(i + 1), port, controllerPort, dataDir, outputFile };
    });
    const cluster = new FaultCluster(options, network, { directory, brokers });
    try {
      for (const { nodeId } of brokers) cluster.#side.prepare(cluster.#planOf(nodeId));
      for (const { nodeId } of brokers) cluster.start(nodeId);
      await cluster.waitForBrokers(cluster.#side.startTimeoutMs);
      return cluster;
    } catch (error) {
      await cluster.stopAll('SIGKILL');
      throw error;
    }
  }

  /** The current members of the cluster. */
  get brokers(): readonly BrokerLayout[] {
    return this.#brokers;
  }

  get bootstrap(): string[] {
    return this.brokers.map(({ host, port }) => `${host}:${port}`);
  }

  get login(): Pick<ClientOptions, 'tls' | 'sasl'> {
    return this.#options.login ?? {};
  }

  get nodeIds(): number[] {
    return this.brokers.map(({ nodeId }) => nodeId);
  }

  /** Starts a broker unless it is already running. */
  start(nodeId: number): void {
    const broker = this.#layout(nodeId);
    const one = this.#process(nodeId);
    if (one.isRunning) return;
    const command = this.#side.command(this.#planOf(nodeId));
    const launched = this.#options.launch?.(broker, command) ?? command;
    one.start(this.network.enter(nodeId, launched));
  }

  /** Adds a broker that knows only the addresses of the current ones, and waits until it is serving. */
  async join(): Promise<number> {
    const [port = 0, controllerPort = 0] = await freePorts(2);
    const nodeId = ++this.#newestId;
    const dataDir = join(this.directory, `broker-${nodeId}`, 'data');
    mkdirSync(dataDir, { recursive: true });
    const outputFile = join(dirname(dataDir), 'output.log');
    const broker = { nodeId, host: this.network.addressOf(nodeId), port, controllerPort, dataDir, outputFile };
    this.#hosts.set(nodeId, this.#brokers);
    this.#brokers = [...this.#brokers, broker];
    this.#processes.set(nodeId, this.#newProcess(broker));
    this.start(nodeId);
    await this.waitForBrokers();
    return nodeId;
  }

  /** Stops a broker that has been removed from the cluster. */
  async leave(nodeId: number): Promise<void> {
    await this.terminate(nodeId);
    this.#brokers = this.#brokers.filter((broker) => broker.nodeId !== nodeId);
  }

  isRunning(nodeId: number): boolean {
    return this.#process(nodeId).isRunning;
  }

  pidOf(nodeId: number): number | undefined {
    return this.#process(nodeId).pid;
  }

  layoutOf(nodeId: number): BrokerLayout {
    return this.#layout(nodeId);
  }

  /** Sets whether the broker may exit on its own, which is the correct reaction to some faults. */
  allowEnd(nodeId: number, isAllowed: boolean): void {
    if (isAllowed) this.#mayEnd.add(nodeId);
    else this.#mayEnd.delete(nodeId);
  }

  /** Kills the brokers with SIGKILL and waits for them to exit. */
  async kill(...nodeIds: readonly number[]): Promise<void> {
    await Promise.all(nodeIds.map((nodeId) => this.#process(nodeId).stop('SIGKILL')));
  }

  /** Gives a stopped broker an empty disk. */
  wipe(nodeId: number): void {
    const { dataDir } = this.#layout(nodeId);
    rmSync(dataDir, { recursive: true });
    mkdirSync(dataDir);
    this.#side.prepare(this.#planOf(nodeId));
  }

  /** Sends SIGTERM and waits for the broker to shut down. */
  async terminate(nodeId: number): Promise<void> {
    await this.#process(nodeId).stop('SIGTERM');
  }

  pause(nodeId: number): void {
    this.#process(nodeId).signal('SIGSTOP');
  }

  resume(nodeId: number): void {
    this.#process(nodeId).signal('SIGCONT');
  }

  /** Returns the harness's client, connecting on first use. */
  async client(): Promise<Cluster> {
    this.#client ??= await Cluster.connect({
      bootstrapServers: this.bootstrap,
      clientId: 'fault-harness',
      codecs: nodeCodecs,
      ...this.login,
      connectTimeoutMs: 2_000,
      requestTimeoutMs: 5_000,
      deadlineMs: 30_000,
    });
    return this.#client;
  }

  /** Waits until the cluster metadata lists every broker. */
  async waitForBrokers(timeoutMs = startTimeoutMs): Promise<void> {
    const check = async (): Promise<true | undefined> => {
      this.#expectNoCrash();
      const metadata = await (await this.client()).fetchMetadata([]);
      return metadata.brokers.length === this.brokers.length ? true : undefined;
    };
    await retryUntil('all brokers are registered', check, { timeoutMs });
  }

  async createTopic(name: string, options: { partitions: number; configs?: Readonly<Record<string, string>> }): Promise<void> {
    await this.#create({ name, replicationFactor: this.brokers.length, ...options });
  }

  /** Creates a topic with these replicas for each partition, and a minimum ISR of two. */
  async createAssignedTopic(name: string, assignments: number[][]): Promise<void> {
    await this.#create({ name, assignments, configs: { 'min.insync.replicas': '2' } });
  }

  /** Adds the configs that keep a topic's records whatever the brokers' defaults are. */
  keepingRecords(configs: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
    return keepingRecords(this.#topicDefaults, configs);
  }

  get #topicDefaults(): Readonly<Record<string, string>> {
    const { topicDefaults = {}, settings = [] } = this.#options;
    const isOverridden = (key: string): boolean => settings.some((setting) => setting.startsWith(`${key}=`));
    return Object.fromEntries(Object.entries(topicDefaults).filter(([key]) => !isOverridden(key)));
  }

  async #create(topic: NewTopic & { readonly configs?: Readonly<Record<string, string>> }): Promise<void> {
    const [created] = await createTopics(await this.client(), [{ ...topic, configs: this.keepingRecords(topic.configs) }]);
    if (created?.error !== undefined) throw created.error;
    await this.waitForIsrFull(topic.name);
  }

  async partitions(topic: string): Promise<readonly PartitionMetadata[]> {
    return (await (await this.client()).topic(topic, { isFresh: true })).partitions;
  }

  /**
   * Waits until every broker reports the same healthy state: all brokers are present, and every partition of the topic has a
   * leader and a full ISR. Each broker is queried, because one that was partitioned may still have stale metadata.
   */
  async waitForIsrFull(topic: string, timeoutMs = startTimeoutMs): Promise<void> {
    await this.waitForBrokers(timeoutMs);
    let missing = '';
    const check = async (): Promise<true | undefined> => {
      this.#expectNoCrash();
      const views = await Promise.all(this.nodeIds.map((nodeId) => this.#viewOf(nodeId, topic)));
      missing = views.find((view) => view.includes('missing')) ?? (new Set(views).size > 1 ? 'the brokers do not agree' : '');
      if (missing !== '' && this.#side.name === 'jackdaw') await this.#skipProbations();
      return missing === '' ? true : undefined;
    };
    try {
      await retryUntil(`the ISR of ${topic} is full`, check, { timeoutMs });
    } catch (error) {
      throw new Error(`${error instanceof Error ? error.message : String(error)} (${missing})`, { cause: error });
    }
  }

  /** Readmits the brokers that the controller has seen recover, because a probation lasts up to ten minutes. */
  async #skipProbations(): Promise<void> {
    const client = await this.client();
    for (const { brokerId, readmitInMs = null } of await describeSickBrokers(client)) {
      if (readmitInMs !== null) await readmitBroker(client, brokerId);
    }
  }

  /** Returns one broker's view of the topic as a string, for comparison with the others. */
  async #viewOf(nodeId: number, topic: string): Promise<string> {
    const draft = { topics: [{ name: topic }], allowAutoTopicCreation: false };
    const { brokers, topics } = await (await this.client()).callNode(nodeId, apis.metadata, draft);
    const partitions = [...(topics[0]?.partitions ?? [])].sort((a, b) => a.partitionIndex - b.partitionIndex);
    const isComplete = brokers.length === this.brokers.length && partitions.length > 0;
    const lines = partitions.map(({ partitionIndex, leaderId, leaderEpoch, isrNodes, replicaNodes }) => {
      const isWhole = leaderId >= 0 && isrNodes.length === replicaNodes.length;
      const isr = isWhole ? 'ISR full' : `missing in ISR ${isrNodes.join(',')} of ${replicaNodes.join(',')}`;
      return `${partitionIndex}: leader ${leaderId} in epoch ${leaderEpoch}, ${isr}`;
    });
    return `${isComplete ? '' : `broker ${nodeId} says: missing brokers or partitions; `}${lines.join('; ')}`;
  }

  async leaderOf(topic: string, partition: number): Promise<number> {
    const check = async (): Promise<number | undefined> => {
      const leaderId = (await this.partitions(topic)).find((one) => one.partition === partition)?.leaderId ?? -1;
      return leaderId >= 0 ? leaderId : undefined;
    };
    return retryUntil(`${topic}-${partition} has a leader`, check, { timeoutMs: startTimeoutMs });
  }

  /** Returns the id of the active controller, which is the leader of the metadata quorum. */
  async controllerId(): Promise<number> {
    const check = async (): Promise<number | undefined> => {
      const { leaderId } = await describeQuorum(await this.client());
      return this.nodeIds.includes(leaderId) ? leaderId : undefined;
    };
    return retryUntil('the quorum has a leader', check, { timeoutMs: startTimeoutMs });
  }

  async stopAll(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await this.#client?.close();
    this.#client = undefined;
    await Promise.all([...this.#processes.values()].map((one) => one.stop(signal)));
    this.network.close();
  }

  /** Copies data from temporary disks into the cluster's directory, so that it can be inspected later. */
  keepFiles(): void {
    for (const { nodeId, dataDir } of this.brokers) {
      const kept = join(this.directory, `broker-${nodeId}`, 'data');
      if (dataDir !== kept) cpSync(dataDir, kept, { recursive: true });
    }
  }

  removeFiles(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  #expectNoCrash(): void {
    const crash = this.crashes[0];
    if (crash === undefined) return;
    throw new HopelessError(`${crash.name} ended by itself: ${crash.reason}; its output is in ${this.directory}`);
  }

  #planOf(nodeId: number) {
    const defaults = Object.entries(this.#topicDefaults).map(([key, value]) => `${key}=${value}`);
    const settings = [...defaults, ...(this.#options.settings ?? [])];
    return { broker: this.#layout(nodeId), founders: this.#founders, hosts: this.#hosts.get(nodeId) ?? null, settings };
  }

  #newProcess({ nodeId, outputFile }: BrokerLayout): RestartableProcess {
    const onCrash = (crash: Crash): void => {
      if (!this.#mayEnd.has(nodeId)) this.crashes.push(crash);
    };
    return new RestartableProcess({ name: `broker ${nodeId}`, outputFile, onCrash });
  }

  #layout(nodeId: number): BrokerLayout {
    const broker = this.brokers.find((one) => one.nodeId === nodeId);
    if (broker === undefined) throw new RangeError(`there is no broker ${nodeId}`);
    return broker;
  }

  #process(nodeId: number): RestartableProcess {
    return this.#processes.get(this.#layout(nodeId).nodeId) as RestartableProcess;
  }
}
