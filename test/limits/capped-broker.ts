/**
 * A broker process capped at 1 GiB of memory, the limit in the Helm chart, for tests of what clients can make it use.
 *
 * It reports peak memory and CPU time from /proc, so it needs Linux. CPU time, unlike wall time, does not depend on what else
 * the machine is doing.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeDirectory, removeDirectory } from '@jackdaw/harness';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { createTopic, expectServing } from '../hardening/broker-probe.ts';
import { BrokerProcess, cpuMsIn } from '../hardening/broker-process.ts';
import { RawConnection } from '../hardening/raw-connection.ts';
import { dataLimitBytes, memoryCapBytes, peakRssBytesOf } from './memory-cap.ts';

export const mebibyte = 1024 * 1024;
/** Lets a test write batches of 100 MB, as an earlier release or a mirror could have. */
export const raisedBatchCeiling = `jackdaw.max.batch.bytes=${128 * mebibyte}`;
/** For the `skip` option of a test. */
export const skipUnlessLinux = process.platform !== 'linux' && 'needs /proc and ulimit -d';

export interface CappedBrokerOptions {
  /** A further listener, such as `SSL://127.0.0.1:9093`. The broker must have no `users`. */
  readonly listener?: string;
  /** Broker configs, each as "key=value". */
  readonly settings?: readonly string[];
  /** Enables SASL/PLAIN with these users and `admin`. The password of a user is {@link passwordOf} the name. */
  readonly users?: readonly string[];
  readonly maxDescriptors?: number;
}

export function passwordOf(user: string): string {
  return `${user}-password-for-tests`;
}

export class CappedBroker {
  readonly process: BrokerProcess;
  readonly #hasUsers: boolean;
  readonly #connections: RawConnection[] = [];
  #earlierPeakRssBytes = 0;

  private constructor(broker: BrokerProcess, hasUsers: boolean) {
    this.process = broker;
    this.#hasUsers = hasUsers;
  }

  /** Starts a broker with one topic, `steady`, which {@link expectServing} uses. */
  static async start(options: CappedBrokerOptions = {}): Promise<CappedBroker> {
    const broker = await CappedBroker.#launch(1, options);
    await broker.createTopic('steady');
    return broker;
  }

  /** Starts another broker in this one's cluster. It is not a voter, and must be stopped separately. */
  startPeer(nodeId: number, { settings = [], ...options }: CappedBrokerOptions): Promise<CappedBroker> {
    const voters = `controller.quorum.voters=1@127.0.0.1:${this.process.options.controllerPort}`;
    return CappedBroker.#launch(nodeId, { ...options, settings: ['process.roles=broker', voters, ...settings] });
  }

  static async #launch(nodeId: number, options: CappedBrokerOptions): Promise<CappedBroker> {
    const { settings = [], users, listener, maxDescriptors } = options;
    const [port = 0, controllerPort = 0] = await freePorts(2);
    const listeners = `listeners=PLAINTEXT://127.0.0.1:${port},${listener},CONTROLLER://127.0.0.1:${controllerPort}`;
    const started = await BrokerProcess.start({
      nodeId,
      port,
      controllerPort,
      dataDir: makeDirectory('limits'),
      // The long session keeps a busy test machine from fencing the broker.
      settings: [
        'broker.session.timeout.ms=60000',
        ...(users ? saslSettings(users, port, controllerPort) : []),
        ...(listener === undefined ? [] : [listeners]),
        ...settings,
      ],
      maxMemoryBytes: dataLimitBytes,
      // The launcher sets this in a container or on a machine of this size.
      env: { MALLOC_ARENA_MAX: '1' },
      maxDescriptors,
    });
    return new CappedBroker(started, users !== undefined);
  }

  get port(): number {
    return this.process.port;
  }

  get isAlive(): boolean {
    return this.process.isRunning;
  }

  /** The largest resident set since the start or {@link resetPeakRss}. */
  get peakRssBytes(): number {
    this.#expectAlive();
    return peakRssBytesOf(this.process.pid);
  }

  resetPeakRss(): void {
    this.#earlierPeakRssBytes = Math.max(this.#earlierPeakRssBytes, this.peakRssBytes);
    writeFileSync(`/proc/${this.process.pid}/clear_refs`, '5');
  }

  /** CPU time of all threads and child processes, in steps of 10 ms. */
  get cpuMs(): number {
    const children = this.#readProc(`task/${this.process.pid}/children`).match(/\d+/g) ?? [];
    return children.reduce((sum, pid) => sum + childCpuMsOf(pid), cpuMsIn(this.#readProc('stat')));
  }

  /** CPU time of the thread that runs the event loop. */
  get eventLoopCpuMs(): number {
    return Number(this.#readProc(`task/${this.process.pid}/schedstat`).split(' ')[0]) / 1e6;
  }

  /** Time for which that thread was running or waiting for a core. */
  get eventLoopRunnableMs(): number {
    const [runningNs, waitingNs] = this.#readProc(`task/${this.process.pid}/schedstat`).split(' ');
    return (Number(runningNs) + Number(waitingNs)) / 1e6;
  }

  /** Bytes that the process has read from files and sockets. */
  get readBytes(): number {
    return Number(/^rchar: (\d+)$/m.exec(this.#readProc('io'))?.[1]);
  }

  /** Opens a connection that {@link stop} closes. It is authenticated if the broker has users. */
  async open(user = 'admin'): Promise<RawConnection> {
    const connection = await RawConnection.open(this.port);
    this.#connections.push(connection);
    if (this.#hasUsers) await authenticate(connection, user);
    return connection;
  }

  /** Creates a topic and returns its id. */
  async createTopic(name: string, options?: Parameters<typeof createTopic>[2]): Promise<string> {
    return createTopic(await this.open(), name, options);
  }

  /** Throws unless the broker is alive and a new client can produce a record and fetch it. */
  async expectServing(user = 'admin'): Promise<void> {
    this.#expectAlive();
    await expectServing(await this.open(user), 'steady');
  }

  /** Runs `work` while a second client polls. Returns the most event loop CPU time that one of its requests waited for. */
  async longestStallMs(work: () => Promise<unknown>): Promise<number> {
    const other = await this.open();
    // Node accepts one connection per event-loop turn, so an unused connection could wait many turns for its first response.
    await other.request({ ...apis.apiVersions, version: 0, body: {}, timeoutMs: 120_000 });
    const progress = { isDone: false };
    const working = work().finally(() => (progress.isDone = true));
    working.catch(() => undefined);
    let longestMs = 0;
    while (!progress.isDone) {
      const beforeMs = this.eventLoopCpuMs;
      await other.request({ ...apis.apiVersions, version: 0, body: {}, timeoutMs: 120_000 }).catch(async (error: unknown) => {
        await sleep(500);
        this.#expectAlive();
        throw error;
      });
      await sleep(10);
      longestMs = Math.max(longestMs, this.eventLoopCpuMs - beforeMs);
    }
    other.close();
    await working;
    return longestMs;
  }

  /**
   * Kills the broker and deletes its data. Throws if it has ever exceeded the cap, which `ulimit -d` alone would allow while few
   * threads are running.
   */
  async stop(): Promise<void> {
    const peakBytes = Math.max(this.#earlierPeakRssBytes, this.isAlive ? this.peakRssBytes : 0);
    for (const connection of this.#connections) connection.close();
    await this.process.kill();
    removeDirectory(this.process.options.dataDir);
    assert.ok(peakBytes <= memoryCapBytes, `the broker used ${Math.round(peakBytes / mebibyte)} MiB`);
  }

  #expectAlive(): void {
    assert.ok(this.isAlive, `the broker died:\n${this.process.output.slice(-3000)}`);
  }

  #readProc(file: string): string {
    this.#expectAlive();
    return readFileSync(`/proc/${this.process.pid}/${file}`, 'utf8');
  }
}

function saslSettings(users: readonly string[], port: number, controllerPort: number): string[] {
  const entries = ['admin', ...users].map((user) => `user_${user}="${passwordOf(user)}"`).join(' ');
  const login = `username="admin" password="${passwordOf('admin')}"`;
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  return [
    `listeners=SASL_PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    'inter.broker.listener.name=SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=PLAIN',
    'sasl.mechanism.inter.broker.protocol=PLAIN',
    `listener.name.sasl_plaintext.plain.sasl.jaas.config=${module} required ${login} ${entries};`,
  ];
}

async function authenticate(connection: RawConnection, user: string): Promise<void> {
  await connection.request({ ...apis.saslHandshake, version: 1, body: { mechanism: 'PLAIN' } });
  const authBytes = Buffer.from(`\0${user}\0${passwordOf(user)}`);
  const response = await connection.request({ ...apis.saslAuthenticate, version: 1, body: { authBytes } });
  assert.equal(response.errorCode, ErrorCode.NONE, `authentication of ${user}: ${response.errorMessage}`);
}

function childCpuMsOf(pid: string): number {
  try {
    return cpuMsIn(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  } catch {
    // The process has just exited.
    return 0;
  }
}
