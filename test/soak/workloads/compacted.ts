/**
 * Updates and deletes the keys of a compacted topic. A consumer checks each record as it arrives, and the writer regularly stops
 * to read the whole topic and check the latest value of each key.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '@jackdaw/base';
import { Producer, type Cluster } from '@jackdaw/client';
import type { FaultCluster } from '../../faults/cluster.ts';
import { CompactionChecker, SequenceChecker, type Contents } from '../checkers.ts';
import { retentionShare, type Plan } from '../plan.ts';
import { follow, readRange, stallTimeoutMs, stepMs, type Workload } from './workload.ts';

const topic = 'compacted';
const keyCount = 20_000;
const recordsPerStep = 50;
const tombstoneShare = 0.2;

export class CompactedWorkload implements Workload {
  readonly #checker = new SequenceChecker(`${topic}-0`, contentsAt);
  readonly progress = [this.#checker];
  readonly #client: Cluster;
  readonly #plan: Plan;
  /** The offset of each key's latest record. */
  readonly #latest = new Map<string, number>();
  #removedRecords = 0;
  #removedTombstones = 0;

  constructor(client: Cluster, plan: Plan) {
    this.#client = client;
    this.#plan = plan;
  }

  create(cluster: FaultCluster): Promise<void> {
    const configs = {
      'cleanup.policy': 'compact',
      'segment.ms': retentionShare(this.#plan, 0.25),
      'min.cleanable.dirty.ratio': '0.1',
      // The consumer has this long to see every record, and a full read has this long to see every tombstone.
      'min.compaction.lag.ms': retentionShare(this.#plan, 1),
      'delete.retention.ms': retentionShare(this.#plan, 1),
    };
    return cluster.createTopic(topic, { partitions: 1, configs });
  }

  async write(signal: AbortSignal): Promise<void> {
    const producer = new Producer(this.#client, { deliveryTimeoutMs: stallTimeoutMs });
    const send = async (sequence: number): Promise<void> => {
      const contents = contentsAt(sequence);
      this.#latest.set(contents.key, sequence);
      this.#checker.onAcknowledged(sequence, (await producer.send({ topic, ...contents })).offset);
    };
    while (!signal.aborted) {
      const scanMs = performance.now() + this.#plan.retentionMs / 3;
      for (; !signal.aborted && performance.now() < scanMs; await sleep(stepMs)) {
        const first = this.#checker.acknowledged;
        await Promise.all(Array.from({ length: recordsPerStep }, (_, i) => send(first + i)));
      }
      await this.#scan();
    }
    await producer.close();
  }

  read(signal: AbortSignal): Promise<void> {
    return follow(this.#client, { topic, partitions: 1, signal }, (record) => this.#checker.check(record));
  }

  counts(): Record<string, number> {
    return {
      'key updates': this.#checker.checked,
      'updates removed by compaction': this.#removedRecords,
      'keys whose tombstone has expired': this.#removedTombstones,
    };
  }

  async #scan(): Promise<void> {
    const end = this.#checker.acknowledged;
    const scan = new CompactionChecker(this.#checker.name, contentsAt);
    await readRange(this.#client, { topic, partition: 0, start: 0, end }, (record) => scan.check(record));
    this.#removedTombstones = scan.finish(this.#latest);
    this.#removedRecords = end - scan.records;
  }
}

/** The keys are skewed: frequent ones give the cleaner work, and a rare one must survive many compactions. */
function contentsAt(sequence: number): Contents {
  const prng = new Prng(sequence);
  const key = `key-${Math.floor(keyCount ** prng.float())}`;
  return { key, value: prng.chance(tombstoneShare) ? null : Buffer.alloc(100, `${sequence};`) };
}
