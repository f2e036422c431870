/**
 * A Jackdaw cluster for tests: real brokers in this process, on free ports, with data in a temporary directory.
 *
 * `kill` stops a broker without a controlled shutdown, which is as close to SIGKILL as one process can get. Tests that need the
 * real signal must start separate processes. `stop` waits for all work to end and leaves nothing behind.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeCodecs, systemPlatform } from '@jackdaw/broker';
import {
  Cluster,
  createQueue,
  createTopics,
  describeShareGroup,
  parseQueueOptions,
  type ConsumedRecord,
  Producer,
  ScheduleRouter,
  throwWithHint,
  unlimited,
} from '@jackdaw/client';
import type { ClusterLogin, NewRecord, ReadOptions, TestCluster as AnyTestCluster, TestQueueOptions } from './api.ts';
import {
  expectOptions,
  needsRealSyncs,
  testDefaults,
  topicsOf,
  type ClusterBroker,
  type ClusterOptions,
  type TopicOptions,
} from './cluster-options.ts';
import { claimPorts, type ClaimedPorts } from './free-ports.ts';
import { removeDirectory } from './remove-directory.ts';
import { LogTail, readable } from './log-tail.ts';
import { Member, type Image } from './member.ts';
import { newRecordsOf } from './new-records.ts';
import { hasNoBacklog, isDrained } from './queue-progress.ts';
import { securedCluster, type SecuredCluster } from './secured-cluster.ts';
import { TestClock } from './test-clock.ts';
import { endOffsets, hasCaughtUp, readTopic } from './topic-reads.ts';
import { withoutSyncs } from './unsynced-platform.ts';

/** The default timeout of the `waitFor…` methods. */
const defaultTimeoutMs = 20_000;
const pollMs = 20;

export class TestCluster implements AnyTestCluster {
  readonly directory: string;
  readonly login: ClusterLogin | null;
  readonly #options: ClusterOptions;
  readonly #ports: ClaimedPorts;
  readonly #members: readonly Member[];
  readonly #clock = new TestClock();
  #client: Promise<Cluster> | null = null;
  #stopping: Promise<void> | null = null;

  private constructor(options: ClusterOptions, resources: { directory: string; ports: ClaimedPorts }) {
    this.#options = options;
    this.directory = resources.directory;
    this.#ports = resources.ports;
    const bootstrapServers = resources.ports.ports.slice(0, options.brokers ?? 1).map((port) => `127.0.0.1:${port}`);
    const secured = options.secure === true ? securedCluster(bootstrapServers.join(',')) : null;
    this.login = secured?.login ?? null;
    this.#members = membersOf(options, resources, secured, this.#clock);
  }

  static async start(options: ClusterOptions = {}): Promise<TestCluster> {
    expectOptions(options);
    const ports = await claimClusterPorts(options);
    const directory = options.directory ?? (await mkdtemp(join(tmpdir(), 'jackdaw-test-')));
    const cluster = new TestCluster(options, { directory, ports });
    try {
      await Promise.all(cluster.#members.map((member) => member.start()));
      await cluster.waitFor('every broker to list all brokers', () => Promise.resolve(cluster.#areAllListed()));
      await cluster.#createTopics(topicsOf(options.topics ?? {}));
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  get bootstrapServers(): string {
    return this.#members.map(({ address }) => address).join(',');
  }

  get schemaRegistryUrl(): string {
    const ports = this.#members.flatMap(({ broker }) => broker?.registryPort ?? []);
    if (ports.length === 0) throw new Error('no broker is running');
    if (ports[0] === 0)
      throw new Error("the schema registry is off; start the cluster with config: { 'schema.registry.port': 0 }");
    const isTls = this.options.config?.['schema.registry.security.protocol'] === 'SSL';
    return `${isTls ? 'https' : 'http'}://127.0.0.1:${ports[0]}`;
  }

  get brokers(): readonly ClusterBroker[] {
    return this.#members;
  }

  get options(): ClusterOptions {
    return this.#options;
  }

  broker(id: number): ClusterBroker {
    const member = this.#members.find((one) => one.id === id);
    if (member === undefined) throw new RangeError(`broker ${id} does not exist; the ids are 1 to ${this.#members.length}`);
    return member;
  }

  client(): Promise<Cluster> {
    const reuse = (client: Cluster) => (client.isClosed && this.#stopping === null ? this.#connect() : client);
    this.#client = this.#client?.then(reuse) ?? this.#connect();
    return this.#client;
  }

  #connect(): Promise<Cluster> {
    return Cluster.connect({
      bootstrapServers: this.bootstrapServers,
      clientId: 'jackdaw-testing',
      codecs: nodeCodecs,
      ...(this.login === null ? {} : { tls: { ca: this.login.ca }, sasl: this.login }),
    });
  }

  async createTopic(name: string, options: TopicOptions = {}): Promise<void> {
    await this.#createTopics([[name, options]]);
  }

  async #createTopics(topics: readonly [name: string, options: TopicOptions][]): Promise<void> {
    if (topics.length === 0) return;
    const asked = topics.map(([name, { partitions = 1, replicationFactor = this.#members.length, configs }]) => ({
      name,
      partitions,
      replicationFactor,
      ...(configs === undefined ? {} : { configs }),
    }));
    const results = await createTopics(await this.client(), asked);
    for (const { error } of results) if (error !== undefined) throw error;
    await this.#waitForLeaders(asked);
  }

  async createQueue(name: string, options: TestQueueOptions = {}): Promise<void> {
    const settings = parseQueueOptions(options);
    const retentionMs = settings.retentionMs ?? unlimited;
    const creating = createQueue(await this.client(), name, { ...settings, retentionMs }, { namesOptions: true });
    const { resources } = await creating.catch(throwWithHint);
    await this.#waitForLeaders(resources.filter(({ type }) => type === 'topic'));
  }

  async #waitForLeaders(topics: readonly { readonly name: string }[]): Promise<void> {
    for (const { name } of topics) {
      await this.waitFor(`leaders for topic ${name}`, async () => {
        const created = [...(this.#settledTopic(name)?.partitions.values() ?? [])];
        return created.length > 0 && created.every(({ leader }) => leader >= 0);
      });
    }
  }

  async produce(topic: string, records: readonly (string | NewRecord)[]): Promise<void> {
    const sent = newRecordsOf(records);
    const client = await this.client();
    const producer = new Producer(client);
    const router = new ScheduleRouter(client, producer);
    try {
      await Promise.all(sent.map((record) => router.send({ ...record, timestamp: record.timestamp ?? this.now(), topic })));
    } finally {
      await router.flush();
      await producer.close();
    }
  }

  async messages(topic: string, options: ReadOptions = {}): Promise<ConsumedRecord[]> {
    return readTopic(await this.client(), topic, { ...options, timeoutMs: options.timeoutMs ?? defaultTimeoutMs });
  }

  async values(topic: string, options: ReadOptions = {}): Promise<(string | null)[]> {
    const decoder = new TextDecoder();
    return (await this.messages(topic, options)).map(({ value }) => (value === null ? null : decoder.decode(value)));
  }

  async waitForGroup(group: string, topic: string): Promise<void> {
    const client = await this.client();
    const ends = (await endOffsets(client, topic, 'read_uncommitted')).filter(({ offset }) => offset > 0);
    await this.waitFor(`group ${group} to catch up on ${topic}`, async () =>
      (await describeShareGroup(client, group)) === null ? hasCaughtUp(client, group, ends) : hasNoBacklog(client, group, topic),
    );
  }

  async waitForQueue(name: string, { timeoutMs = defaultTimeoutMs } = {}): Promise<void> {
    const client = await this.client();
    await this.waitFor(`queue ${name} to be drained`, () => isDrained(client, name, this.#members, this.now()), timeoutMs);
  }

  now(): number {
    return this.#clock.wallMs();
  }

  advanceTime(duration: number | string): void {
    this.#clock.advance(duration, (ms) => {
      for (const member of this.#members) member.skipTime(ms);
    });
  }

  async controller(): Promise<number> {
    let id = -1;
    await this.waitFor('an active controller', async () => {
      id = this.#members.find(({ broker }) => broker?.isController === true)?.id ?? -1;
      return id >= 0;
    });
    return id;
  }

  async waitForLeader(topic: string, partition: number, options: { not?: number } = {}): Promise<number> {
    let leader = -1;
    await this.waitFor(`a leader of ${topic}-${partition}`, async () => {
      leader = this.#settledTopic(topic)?.partitions.get(partition)?.leader ?? -1;
      return leader >= 0 && leader !== options.not;
    });
    return leader;
  }

  async waitForIsr(topic: string, size: number): Promise<void> {
    await this.waitFor(`${size} in-sync replicas of ${topic}`, async () => {
      const partitions = [...(this.#settledTopic(topic)?.partitions.values() ?? [])];
      return partitions.length > 0 && partitions.every(({ isr }) => isr.length === size);
    });
  }

  /**
   * Returns the topic's metadata once all running brokers have applied the same log index, and otherwise null. A broker that
   * has just started is still replaying old metadata, which must not be mistaken for the current state.
   */
  #settledTopic(name: string): ReturnType<Image['topicByName']> {
    const images = this.#members.map((member) => member.image).filter((image) => image !== null);
    const [first] = images;
    if (first === undefined || images.some(({ appliedIndex }) => appliedIndex !== first.appliedIndex)) return null;
    return first.topicByName(name);
  }

  /**
   * Whether every broker's own metadata lists all brokers as unfenced. A broker reports that it is ready once the controller has
   * unfenced it, which can be before its own metadata says so.
   */
  #areAllListed(): boolean {
    return this.#members.every(
      ({ image }) => [...(image?.brokers.values() ?? [])].filter(({ fenced }) => !fenced).length >= this.#members.length,
    );
  }

  async waitFor(what: string, condition: () => Promise<boolean>, timeoutMs = defaultTimeoutMs): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    let last: unknown;
    while (performance.now() < deadline) {
      try {
        if (await condition()) return;
      } catch (error) {
        last = error;
      }
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
    throw new Error(`waited ${timeoutMs} ms for ${what}`, { cause: last });
  }

  logs(): string {
    return readable(this.#members.map(({ log }) => log));
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const client = await this.#client?.catch(() => null);
    await client?.close();
    const isTemporary = this.#options.directory === undefined;
    // Temporary data is discarded, so skip the clean shutdown, which takes several times as long.
    await Promise.all(this.#members.map((member) => (isTemporary ? member.kill() : member.stop())));
    if (isTemporary) await removeDirectory(this.directory);
    await this.#ports.release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

/** Claims the client ports, then the controller ports, and then the registry ports if the options ask for any free port. */
async function claimClusterPorts({ brokers = 1, config }: ClusterOptions): Promise<ClaimedPorts> {
  const kafka = await claimPorts(2 * brokers);
  if (String(config?.['schema.registry.port']) !== '0') return kafka;
  const registry = await claimPorts(brokers);
  return {
    ports: [...kafka.ports, ...registry.ports],
    release: async () => {
      await Promise.all([kafka.release(), registry.release()]);
    },
  };
}

function membersOf(
  options: ClusterOptions,
  { directory, ports }: { directory: string; ports: ClaimedPorts },
  secured: SecuredCluster | null,
  clock: TestClock,
): Member[] {
  const ids = Array.from({ length: options.brokers ?? 1 }, (_, i) => i + 1);
  const portOf = (id: number): number => ports.ports[id - 1] as number;
  const protocol = secured === null ? 'PLAINTEXT' : 'SASL_SSL';
  const controllerPortOf = (id: number): number => ports.ports[ids.length + id - 1] as number;
  const platform = { ...(needsRealSyncs(options) ? systemPlatform : withoutSyncs(systemPlatform)), clock };
  return ids.map((id) => {
    const own = Object.entries(options.config ?? {}).map(([key, value]) => [key, String(value).replaceAll('{id}', String(id))]);
    const registryPort = ports.ports[2 * ids.length + id - 1];
    const settings = {
      ...testDefaults,
      'node.id': String(id),
      'log.dirs': join(directory, String(id)),
      ...secured?.settings,
      listeners: `${protocol}://127.0.0.1:${portOf(id)},CONTROLLER://127.0.0.1:${controllerPortOf(id)}`,
      'controller.quorum.voters': ids.map((voter) => `${voter}@127.0.0.1:${controllerPortOf(voter)}`).join(','),
      ...(Object.fromEntries(own) as Record<string, string>),
      ...(registryPort !== undefined && { 'schema.registry.port': String(registryPort) }),
    };
    return new Member({ id, address: `127.0.0.1:${portOf(id)}`, settings, platform, log: new LogTail(options.log ?? 'silent') });
  });
}
