/**
 * The load on the tiered topic: an idempotent producer at a fixed rate, and a consumer that compares every byte.
 *
 * To save CPU time, values are views into one block of random bytes, and each tick writes to a single partition.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expectDefined, Prng } from '@jackdaw/base';
import { Producer, type Cluster } from '@jackdaw/client';
import type { FaultCluster } from '../../faults/cluster.ts';
import { minSegmentBytes } from '../brokers.ts';
import { SequenceChecker } from '../checkers.ts';
import type { Plan } from '../plan.ts';
import { follow, stallTimeoutMs, type Workload } from './workload.ts';

export const bulkTopic = 'bulk';
export const bulkPartitions = 6;
export const valueBytes = 10_000;
const bytesPerTick = 500_000;
const maxTickMs = 100;
const maxPendingBytes = 32e6;
/** After a stall, the producer makes up for at most this much time, so that a burst does not follow every fault. */
const maxCatchUpMs = 500;
/** A prime, so that a partition's values start at every position of the block before they repeat. */
const valueStarts = 1_000_003;

export class BulkWorkload implements Workload {
  readonly progress: readonly SequenceChecker[];
  /** Each partition's `retention.bytes`. */
  readonly partitionRetentionBytes: number;
  readonly #client: Cluster;
  readonly #plan: Plan;
  #latenciesMs: number[] = [];

  constructor(client: Cluster, plan: Plan) {
    this.#client = client;
    this.#plan = plan;
    this.partitionRetentionBytes = Math.floor(plan.retentionBytes / bulkPartitions);
    const block = Buffer.from(new Prng(plan.seed).bytes(valueStarts + valueBytes));
    this.progress = Array.from({ length: bulkPartitions }, (_, partition) => {
      return new SequenceChecker(`${bulkTopic}-${partition}`, (sequence) => {
        const start = ((sequence * bulkPartitions + partition) * 7_919) % valueStarts;
        return { key: `${partition}:${sequence}`, value: block.subarray(start, start + valueBytes) };
      });
    });
  }

  get acknowledgedBytes(): number {
    return this.progress.reduce((sum, { acknowledged }) => sum + acknowledged * valueBytes, 0);
  }

  checkerOf(partition: number): SequenceChecker {
    return expectDefined(this.progress[partition], 'every partition has a checker');
  }

  create(cluster: FaultCluster): Promise<void> {
    const bytes = this.partitionRetentionBytes;
    const configs = {
      'remote.storage.enable': 'true',
      'retention.bytes': String(bytes),
      'local.retention.bytes': String(Math.floor(bytes * 0.15)),
      'segment.bytes': String(Math.max(minSegmentBytes, Math.floor(bytes * 0.05))),
    };
    return cluster.createTopic(bulkTopic, { partitions: bulkPartitions, configs });
  }

  /** Returns the produce latency of each tick since the last call. */
  takeLatenciesMs(): number[] {
    const taken = this.#latenciesMs;
    this.#latenciesMs = [];
    return taken;
  }

  async write(signal: AbortSignal): Promise<void> {
    const options = { acks: -1, idempotent: true, batchSizeBytes: 2 * bytesPerTick, deliveryTimeoutMs: stallTimeoutMs } as const;
    const producer = new Producer(this.#client, { ...options, bufferBytes: 2 * maxPendingBytes });
    const recordsPerMs = this.#plan.bytesPerSecond / valueBytes / 1_000;
    const tickMs = Math.min(maxTickMs, bytesPerTick / valueBytes / recordsPerMs);
    const sent = this.progress.map(() => 0);
    const failures: unknown[] = [];
    let pendingRecords = 0;
    let dueRecords = 0;
    let partition = 0;
    for (let lastMs = performance.now(); !signal.aborted && failures.length === 0; await sleep(tickMs)) {
      const nowMs = performance.now();
      dueRecords = Math.min(dueRecords + (nowMs - lastMs) * recordsPerMs, maxCatchUpMs * recordsPerMs);
      lastMs = nowMs;
      const count = Math.floor(Math.min(dueRecords, maxPendingBytes / valueBytes - pendingRecords));
      if (count === 0) continue;
      const first = sent[partition] ?? 0;
      sent[partition] = first + count;
      dueRecords -= count;
      pendingRecords += count;
      this.#send(producer, partition, first, count).then(
        () => (pendingRecords -= count),
        (error: unknown) => failures.push(error),
      );
      partition = (partition + 1) % bulkPartitions;
    }
    if (failures.length === 0) await producer.close();
    // The callbacks of the last acknowledgements run after `close` has resolved.
    await sleep(0);
    if (failures.length > 0) throw failures[0];
  }

  read(signal: AbortSignal): Promise<void> {
    const source = { topic: bulkTopic, partitions: bulkPartitions, signal };
    const options = { minBytes: 1_000_000, maxPartitionBytes: 4_000_000 };
    return follow(this.#client, source, (record) => this.checkerOf(record.partition).check(record), options);
  }

  counts(): Record<string, number> {
    return { 'bulk records': this.progress.reduce((sum, { checked }) => sum + checked, 0) };
  }

  async #send(producer: Producer, partition: number, first: number, count: number): Promise<void> {
    const checker = this.checkerOf(partition);
    const sentMs = performance.now();
    const deliveries = await Promise.all(
      Array.from({ length: count }, (_, i) => producer.send({ topic: bulkTopic, partition, ...checker.contentsAt(first + i) })),
    );
    this.#latenciesMs.push(performance.now() - sentMs);
    for (const [i, { offset }] of deliveries.entries()) checker.onAcknowledged(first + i, offset);
  }
}
