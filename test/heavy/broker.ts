/**
 * A single-node cluster with default settings: Jackdaw with 1 GiB of memory, or Apache Kafka with its default heap of 1 GB.
 *
 * Jackdaw runs in a memory cgroup. Where none can be created, `ulimit -d` limits it instead, as in test/limits.
 */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, Connection, ConnectionError, resolveOptions, TimeoutError, type ClientOptions } from '@jackdaw/client';
import {
  brokerCommand,
  environmentWithout,
  makeDirectory,
  removeDirectory,
  TestProcess,
  type LaunchCommand,
} from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { kafkaBrokerArguments, kafkaFormatArguments, kafkaProperties } from '../peer/kafka-node.ts';
import { Container } from '../faults/container.ts';
import { dataLimitBytes, memoryCapBytes, peakRssBytesOf } from '../limits/memory-cap.ts';
import { runProcess } from './processes.ts';

export const sides = ['jackdaw', 'kafka'] as const;
export type Side = (typeof sides)[number];

export interface BrokerOptions {
  /** Returns configs as "key=value", which may replace the listeners. */
  readonly settings?: (broker: HeavyBroker) => readonly string[];
  /** A module that Jackdaw's process loads first. It can exchange messages with {@link HeavyBroker.process}. */
  readonly preload?: string;
}

const inheritedEnvironment = environmentWithout(/^(NODE|JAVA|JDK|KAFKA|JACKDAW)_/);
const kafkaConfigFile = 'server.properties';
/** Only ends a run that hangs. No workload depends on how fast a broker is. */
const timeoutMs = 180_000;

const brokers = new Set<HeavyBroker>();
// The harness's handler runs first, so the brokers are already killed.
process.on('exit', () => {
  for (const broker of brokers) broker.removeFiles();
});

export class HeavyBroker {
  readonly side: Side;
  /** Holds the data, the configs and the output. It is deleted with the broker. */
  readonly directory = makeDirectory('heavy');
  /** `second` is for another listener, and `proxy` for a proxy in front of it. */
  readonly ports: Readonly<Record<'client' | 'controller' | 'admin' | 'second' | 'proxy', number>>;
  /** Describes how the broker's memory is limited. */
  readonly memoryLimit: string;
  readonly #options: BrokerOptions;
  readonly #cgroup: Container | undefined;
  readonly #connections = new Set<Connection>();
  #process: TestProcess | undefined;

  private constructor(side: Side, ports: readonly number[], options: BrokerOptions) {
    const [client = 0, controller = 0, admin = 0, second = 0, proxy = 0] = ports;
    this.side = side;
    this.ports = { client, controller, admin, second, proxy };
    this.#options = options;
    this.memoryLimit = 'a heap of 1 GB';
    if (side === 'kafka') return;
    try {
      this.#cgroup = new Container({ memoryBytes: memoryCapBytes });
      this.memoryLimit = `1 GiB in a cgroup (v${this.#cgroup.version})`;
    } catch (error) {
      this.memoryLimit = `1 GiB by ulimit -d, because no cgroup could be created (${String(error)})`;
    }
  }

  static async start(side: Side, options: BrokerOptions = {}): Promise<HeavyBroker> {
    const broker = new HeavyBroker(side, await freePorts(5), options);
    brokers.add(broker);
    try {
      if (side === 'kafka') await broker.#formatKafka();
      await broker.launch();
      return broker;
    } catch (error) {
      await broker.stop();
      throw error;
    }
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.ports.client}`;
  }

  /** The value of `listeners` without a second listener. */
  get listeners(): string {
    return `PLAINTEXT://${this.bootstrap},CONTROLLER://127.0.0.1:${this.ports.controller}`;
  }

  get process(): ChildProcess {
    if (this.#process === undefined) throw new Error('the broker is not running');
    return this.#process.child;
  }

  /** The largest resident set since the last launch. */
  get peakRssBytes(): number {
    this.expectAlive();
    return peakRssBytesOf(this.process.pid);
  }

  /** Jackdaw's log. Kafka runs without a logger, so it has only the JVM's messages. */
  get output(): string {
    return readFileSync(join(this.directory, 'output.log'), 'utf8');
  }

  expectAlive(): void {
    const { exitCode, signalCode } = this.process;
    if (exitCode === null && signalCode === null) return;
    if ((this.#cgroup?.oomKills ?? 0) > 0) throw new Error('the kernel killed the broker for exceeding its memory limit');
    throw new Error(`the broker exited with ${signalCode ?? exitCode}: ${this.output.slice(-1_500)}`);
  }

  /** Returns a client's error, followed by the reason for the broker's exit, or by its last warnings. */
  async describeFailure(error: unknown): Promise<string> {
    const lines = [String(error).slice(0, 1_500)];
    // A client can notice a crash before this process does.
    await sleep(500);
    try {
      this.expectAlive();
      const warnings = this.output.match(/^.*"level":"(warn|error)".*$/gm) ?? [];
      lines.push(...warnings.filter((line) => !/event loop blocked|the broker is starting/.test(line)).slice(-3));
    } catch (exit) {
      lines.push(String(exit));
    }
    return lines.join('\n').replaceAll('\n', '\n    ');
  }

  /** Opens a connection, which {@link closeConnections} closes. */
  async connect(options: Partial<ClientOptions> = {}, port = this.ports.client): Promise<Connection> {
    const resolved = resolveOptions({ bootstrapServers: this.bootstrap, requestTimeoutMs: timeoutMs, ...options });
    const connection = await Connection.open({ host: '127.0.0.1', port }, resolved);
    this.#connections.add(connection);
    return connection;
  }

  closeConnections(): void {
    for (const connection of this.#connections) connection.close();
    this.#connections.clear();
  }

  /** Starts the process on the existing data, and waits until the broker lists itself in its metadata. */
  async launch(): Promise<void> {
    const isKafka = this.side === 'kafka';
    this.#process = new TestProcess(isKafka ? this.#kafkaCommand() : this.#jackdawCommand(), {
      outputFile: join(this.directory, 'output.log'),
      hasIpc: !isKafka && this.#options.preload !== undefined,
    });
    await this.#process
      .whenReady(() => this.#isServing(), { timeoutMs, intervalMs: 50 })
      .catch((error: unknown) => {
        // Prefer this class's error, which reports a kill by the cgroup.
        this.expectAlive();
        throw error;
      });
  }

  /** Ends the process with SIGKILL, and keeps its data. */
  async kill(): Promise<void> {
    await this.#process?.stop('SIGKILL');
    this.#process = undefined;
  }

  async stop(): Promise<void> {
    await this.kill();
    this.closeConnections();
    this.removeFiles();
  }

  removeFiles(): void {
    brokers.delete(this);
    this.#cgroup?.remove();
    removeDirectory(this.directory);
  }

  async #isServing(): Promise<boolean> {
    let connection: Connection | undefined;
    try {
      connection = await this.connect();
      return (await connection.call(apis.metadata, { topics: [] })).brokers.length > 0;
    } catch (error) {
      if (error instanceof ConnectionError || error instanceof TimeoutError) return false;
      throw error;
    } finally {
      connection?.close();
    }
  }

  #settings(): string[] {
    const chosen = this.#options.settings?.(this) ?? [];
    return [
      'node.id=1',
      ...(chosen.some((setting) => setting.startsWith('listeners=')) ? [] : [`listeners=${this.listeners}`]),
      `controller.quorum.voters=1@127.0.0.1:${this.ports.controller}`,
      `log.dirs=${join(this.directory, 'data')}`,
      ...chosen,
    ];
  }

  async #formatKafka(): Promise<void> {
    const file = join(this.directory, kafkaConfigFile);
    writeFileSync(file, kafkaProperties(1, this.#settings()));
    await runProcess(['java', ...kafkaFormatArguments(file)], timeoutMs);
  }

  #kafkaCommand(): LaunchCommand {
    return { file: 'java', args: kafkaBrokerArguments(join(this.directory, kafkaConfigFile)), env: inheritedEnvironment };
  }

  #jackdawCommand(): LaunchCommand {
    return brokerCommand({
      settings: [...this.#settings(), `admin.port=${this.ports.admin}`],
      // Jackdaw's container image sets MALLOC_ARENA_MAX.
      env: { ...inheritedEnvironment, MALLOC_ARENA_MAX: '1' },
      nodeFlags: this.#options.preload === undefined ? [] : ['--import', this.#options.preload],
      prefix: this.#cgroup?.commandPrefix,
      maxMemoryBytes: this.#cgroup === undefined ? dataLimitBytes : undefined,
    });
  }
}
