/**
 * A simulated cluster of three brokers with default settings, under a steady load of `acks=all` writes.
 *
 * Each write goes to the partition's current leader and is never retried, so the results do not depend on a client's timeouts.
 */
import assert from 'node:assert/strict';
import { expectDefined } from '@jackdaw/base';
import { apis, type Connection } from '@jackdaw/client';
import type { MetadataImage, PartitionRegistration } from '@jackdaw/metadata';
import { encodeBatch } from '@jackdaw/protocol';
import type { RunPlan } from '../../src/cluster/plan.ts';
import { SimClient } from '../../src/node/sim-client.ts';
import { clientPort, type SimNode } from '../../src/node/sim-node.ts';
import { simulate, type Simulation } from '../faults/world.ts';

export const topic = { name: 't1', partitions: 3, replicationFactor: 3, minInsyncReplicas: 2, configs: {} };
const writeIntervalMs = 70;
/** A message and an fsync each take about 0.5 ms. */
const normalLatencyMs = 50;

export function underLoad(work: (loaded: LoadedCluster) => void, change: Partial<RunPlan> = {}): Promise<void> {
  const settings = { 'admin.port': '-1', ...change.settings };
  return simulate((simulation) => work(new LoadedCluster(simulation)), { topics: [topic], ...change, settings });
}

export class LoadedCluster {
  readonly simulation: Simulation;
  /** The active controller at the start. */
  readonly controller: SimNode;
  /** A broker that leads a partition and is not the controller. */
  readonly victim: SimNode;
  readonly #client: SimClient;
  readonly #connections = new Map<number, Promise<Connection>>();
  /** The latency is infinite unless the write has been acknowledged. */
  readonly #writes: { readonly sentMs: number; latencyMs: number }[] = [];
  #isWriting = true;

  constructor(simulation: Simulation) {
    const { cluster, until, run } = simulation;
    const { world, bootstrap } = cluster;
    this.simulation = simulation;
    until('all replicas are in sync', () => this.isHealthy);
    this.controller = expectDefined(cluster.controller ?? undefined, 'there is a controller');
    this.victim = cluster.node(this.partitions.find(({ leader }) => leader !== this.controller.id)?.leader ?? -1);
    this.#client = new SimClient({ name: 'writer', world, seed: 5, bootstrap });
    this.#client.spawn(() => this.#keepWriting(), assert.ifError);
    run(2_000);
  }

  get image(): MetadataImage {
    return expectDefined(this.simulation.cluster.image ?? undefined, 'a node is running');
  }

  get partitions(): PartitionRegistration[] {
    return [...(this.image.topicByName(topic.name)?.partitions.values() ?? [])];
  }

  get sidelined(): number[] {
    return [...this.image.brokers.keys()].filter((id) => this.image.isSidelined(id));
  }

  get isHealthy(): boolean {
    return this.sidelined.length === 0 && this.partitions.every(({ isr }) => isr.length === 3);
  }

  get nowMs(): number {
    return this.simulation.cluster.world.loop.nowMs;
  }

  /** Delays each of the node's syncs in the directory by `extraMs`. */
  slowSyncs({ id }: SimNode, extraMs: number, { directory = '/', durationMs = 600_000 } = {}): void {
    this.simulation.cluster.world.sickDisks.push({ nodeId: id, directory, extraMs, untilMs: this.nowMs + durationMs });
  }

  /** Asserts that writes suffer from a fault that starts now, but are normal from `goalMs` until `durationMs`. */
  assertRecovery(goalMs: number, durationMs = goalMs + 4_000): void {
    const startMs = this.nowMs;
    this.simulation.run(durationMs + normalLatencyMs);
    const slow = this.#writes.filter(({ sentMs, latencyMs }) => sentMs < startMs + durationMs && latencyMs > normalLatencyMs);
    const recoveryMs = Math.round((slow.at(-1)?.sentMs ?? 0) - startMs);
    assert.ok(recoveryMs > 0, 'the fault delayed no write');
    assert.ok(recoveryMs <= goalMs, `a write was still slow after ${recoveryMs} ms`);
  }

  /** Asserts that no broker is sidelined or fenced, that no leader or ISR changes, and that writes succeed at the end. */
  assertNothingMoves(durationMs: number): void {
    const stateOf = (): unknown => ({ brokers: [...this.image.brokers.values()], partitions: this.partitions });
    const before = stateOf();
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 500) {
      this.simulation.run(500);
      assert.deepEqual(stateOf(), before);
    }
    const last = this.#writes.slice(-this.partitions.length);
    this.simulation.until('the last writes succeed', () => last.every(({ latencyMs }) => latencyMs < Infinity), 5_000);
  }

  /** Writes `megabytes` to each partition. */
  fill(name: string, megabytes: number): void {
    let isDone = false;
    this.#client.spawn(async () => {
      for (const partition of this.image.topicByName(name)?.partitions.keys() ?? []) {
        for (let i = 0; i < megabytes * 10; i++) assert.ok(await this.#produce(name, partition, 100_000));
      }
      isDone = true;
    }, assert.ifError);
    this.simulation.until(`${name} is filled`, () => isDone);
  }

  /** Writes a record with `acks=1`, and returns whether it was acknowledged. */
  writeToLeaderOnly(partition: number): boolean {
    const results: boolean[] = [];
    this.#client.spawn(async () => void results.push(await this.#produce(topic.name, partition, 10, 1)), assert.ifError);
    this.simulation.until('the write has a result', () => results.length > 0, 60_000);
    return results[0] === true;
  }

  stopWriting(): void {
    this.#isWriting = false;
  }

  async #keepWriting(): Promise<void> {
    while (this.#isWriting) {
      void this.#timedWrite(this.#writes.length % this.partitions.length);
      await this.#client.sleep(writeIntervalMs);
    }
  }

  async #timedWrite(partition: number): Promise<void> {
    const write = { sentMs: this.nowMs, latencyMs: Infinity };
    this.#writes.push(write);
    if (await this.#produce(topic.name, partition, 10)) write.latencyMs = this.nowMs - write.sentMs;
  }

  /** Returns whether the record was acknowledged. */
  async #produce(name: string, index: number, sizeBytes: number, acks = -1): Promise<boolean> {
    const leader = this.image.topicByName(name)?.partitions.get(index)?.leader ?? -1;
    const timestamp = this.#client.process.clock.wallMs();
    const records = encodeBatch({ records: [{ key: null, value: Buffer.alloc(sizeBytes), timestamp }] });
    const request = { acks, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index, records }] }] };
    const connection = this.#connections.get(leader) ?? this.#client.connectWithoutLogin(`node${leader}:${clientPort}`);
    this.#connections.set(leader, connection);
    try {
      // Later versions identify the topic by its id.
      const { responses } = await (await connection).call(apis.produce, request, { maxVersion: 12 });
      return responses[0]?.partitionResponses[0]?.errorCode === 0;
    } catch {
      if (this.#connections.get(leader) === connection) this.#connections.delete(leader);
      return false;
    }
  }
}
