/** Nodes in this process on which a test runs the steps of a procedure in any order, and which record every rejection. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { createLogger, loadConfig, nodeCodecs, startBroker, type Broker, type BrokerConfig } from '@jackdaw/broker';
import { Cluster, listOffsets } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

export const voterIds = [1, 2, 3];
export const timeoutMs = 30_000;
const maxNodes = 5;

export type Step = readonly [name: string, run: (nodes: OperatedNodes) => Promise<unknown>];

/** Returns the procedure as it is, and with each step skipped, repeated, and swapped with the next. */
export function variationsOf(steps: readonly Step[]): Map<string, readonly Step[]> {
  const variations = new Map([['as documented', steps]]);
  for (const [i, step] of steps.entries()) {
    const next = steps[i + 1];
    variations.set(`without "${step[0]}"`, steps.toSpliced(i, 1));
    variations.set(`with "${step[0]}" twice`, steps.toSpliced(i, 0, step));
    if (next !== undefined) variations.set(`with "${next[0]}" before "${step[0]}"`, steps.toSpliced(i, 2, next, step));
  }
  return variations;
}

export class OperatedNodes {
  readonly directory = mkdtempSync(join(tmpdir(), 'jackdaw-operated-'));
  /** Settings for all nodes, from their next command on. */
  readonly settings: string[] = [];
  /** The errors with which commands failed, and with which nodes stopped, as `NODE CODE`. */
  readonly rejections: string[] = [];
  readonly #ports: readonly number[];
  readonly #running = new Map<number, Broker>();
  #log = '';

  private constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  /** With `original`, the nodes have its ports and a copy of its disks. */
  static async create(context: TestContext, original?: OperatedNodes): Promise<OperatedNodes> {
    const nodes = new OperatedNodes(original === undefined ? await freePorts(2 * maxNodes) : original.#ports);
    if (original !== undefined) cpSync(original.directory, nodes.directory, { recursive: true });
    context.after(async () => {
      await nodes.stop(...nodes.runningIds);
      rmSync(nodes.directory, { recursive: true, force: true, maxRetries: 5 });
    });
    return nodes;
  }

  get runningIds(): number[] {
    return [...this.#running.keys()];
  }

  /** The warnings and errors of all nodes. */
  get log(): string {
    return this.#log;
  }

  configOf(id: number): BrokerConfig {
    const controllerOf = (nodeId: number): string => `127.0.0.1:${this.#ports[maxNodes + nodeId - 1]}`;
    const isVoter = voterIds.includes(id);
    const sets = [
      `node.id=${id}`,
      `process.roles=${isVoter ? 'broker,controller' : 'broker'}`,
      `log.dirs=${join(this.directory, String(id))}`,
      `listeners=PLAINTEXT://${this.#addressOf(id)},CONTROLLER://${controllerOf(id)}`,
      `controller.quorum.voters=${voterIds.map((voter) => `${voter}@${controllerOf(voter)}`).join(',')}`,
      'controller.quorum.election.timeout.ms=300',
      'broker.heartbeat.interval.ms=300',
      'broker.session.timeout.ms=3000',
      'admin.port=0',
      ...this.settings,
    ];
    const loaded = loadConfig({ env: {}, sets });
    return loaded.ok ? loaded.config : assert.fail(loaded.errors.join());
  }

  /** Runs a command for a node, and records its rejection. An error without a remedy or a known kind fails the test. */
  async command(id: number, run: (config: BrokerConfig) => Promise<unknown>): Promise<void> {
    await run(this.configOf(id)).catch((error: unknown) => this.#onRejected(id, error));
  }

  /** Does not wait until the node is ready. */
  start(id: number): Promise<void> {
    return this.command(id, async (config) => {
      const destination = { write: (line: string) => void (this.#log += line) };
      const logger = createLogger({ nodeId: id, level: 'warn', format: 'json', destination });
      const onFatal = (error: Error): void => {
        this.#running.delete(id);
        this.#onRejected(id, error);
      };
      this.#running.set(id, await startBroker(config, { logger, includeProcessMetrics: false, onFatal }));
    });
  }

  async stop(...ids: number[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#running.get(id)?.kill() ?? Promise.resolve()));
    for (const id of ids) this.#running.delete(id);
  }

  async wipe(id: number): Promise<void> {
    await this.stop(id);
    rmSync(join(this.directory, String(id)), { recursive: true, force: true });
  }

  async readinessOf(id: number): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#running.get(id)?.adminPort}/health/ready`)).text();
  }

  async whenReady(...ids: number[]): Promise<void> {
    await Promise.all(
      ids.map((id) => (this.#running.get(id) ?? assert.fail(`${id} is down: ${this.rejections.join()}`)).whenReady),
    );
  }

  async whenRejected(...expected: string[]): Promise<void> {
    const check = (): Promise<true> => {
      for (const one of expected) assert.ok(this.rejections.includes(one), `${one} is not among ${this.rejections.join()}`);
      return Promise.resolve(true);
    };
    await retryUntil('a rejection', check, { timeoutMs });
  }

  async withClient<T>(id: number, work: (client: Cluster) => Promise<T>): Promise<T> {
    const client = Cluster.create({ bootstrapServers: this.#addressOf(id), codecs: nodeCodecs, deadlineMs: 3_000 });
    try {
      return await work(client);
    } finally {
      await client.close();
    }
  }

  /** Waits until the nodes are one cluster, in which each knows the topics, and all replicas have the expected end offsets. */
  async expectCluster(ids: readonly number[], endOffsets: Readonly<Record<string, readonly number[]>>): Promise<void> {
    const check = async (client: Cluster): Promise<void> => {
      await client.fetchMetadata([]);
      assert.deepEqual(new Set(client.brokers.keys()), new Set(ids));
      for (const [topic, expected] of Object.entries(endOffsets)) {
        const { partitions } = await client.topic(topic, { isFresh: true });
        for (const { isr, replicas } of partitions) assert.equal(isr.length, replicas.length, `${topic} is not in sync`);
        const found = await listOffsets(
          client,
          partitions.map((_, partition) => ({ topic, partition, at: 'latest' })),
        );
        assert.deepEqual(
          found.map(({ offset }) => offset),
          expected,
        );
      }
    };
    for (const id of ids)
      await retryUntil(`the cluster at node ${id}`, () => this.withClient(id, check).then(() => true), { timeoutMs });
  }

  #addressOf(id: number): string {
    return `127.0.0.1:${this.#ports[id - 1]}`;
  }

  #onRejected(id: number, error: unknown): void {
    if (!(error instanceof Error) || !('remedy' in error || 'kind' in error)) throw error;
    this.rejections.push(`${id} ${'kind' in error ? String(error.kind) : 'code' in error ? String(error.code) : error.name}`);
  }
}
