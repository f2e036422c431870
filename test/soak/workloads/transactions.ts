/**
 * Commits and aborts transactions, as an exactly-once application would.
 *
 * Transaction N writes N to every partition, and commits N + 1 as a group's offset. After an error, a new producer continues from
 * that offset. So a `read_committed` consumer must see 0, 1, 2, … in every partition, whatever became of a failed commit.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { expectDefined } from '@jackdaw/base';
import {
  ConnectionError,
  fetchStableOffsets,
  KafkaError,
  TimeoutError,
  TransactionalProducer,
  type Cluster,
} from '@jackdaw/client';
import type { FaultCluster } from '../../faults/cluster.ts';
import { SequenceChecker, type Contents } from '../checkers.ts';
import { retentionShare, type Plan } from '../plan.ts';
import { follow, stepMs, type Workload } from './workload.ts';

const topic = 'transactions';
const partitions = [0, 1, 2];
const groupId = 'soak-transactions';
const offsetPartition = { topic, partition: 0 };

export class TransactionWorkload implements Workload {
  readonly progress = partitions.map((partition) => new SequenceChecker(`${topic}-${partition}`, contentsAt));
  readonly #client: Cluster;
  readonly #plan: Plan;
  #committed = 0;
  #aborted = 0;
  /** True from the start of a commit until its outcome is known. */
  #isCommitting = false;

  constructor(client: Cluster, plan: Plan) {
    this.#client = client;
    this.#plan = plan;
  }

  create(cluster: FaultCluster): Promise<void> {
    const configs = { 'retention.ms': retentionShare(this.#plan, 1.5), 'segment.ms': retentionShare(this.#plan, 0.25) };
    return cluster.createTopic(topic, { partitions: partitions.length, configs });
  }

  async write(signal: AbortSignal): Promise<void> {
    for (;;) {
      const producer = await TransactionalProducer.open(this.#client, { transactionalId: groupId });
      await this.#checkOffset();
      try {
        for (; !signal.aborted; await sleep(stepMs)) await this.#transact(producer);
        return await producer.close();
      } catch (error) {
        if (!(error instanceof KafkaError || error instanceof TimeoutError || error instanceof ConnectionError)) throw error;
        console.log(`replacing the transactional producer after ${String(error)}`);
        // The next producer aborts the transaction if this one cannot.
        await producer.close().catch(() => undefined);
      }
    }
  }

  read(signal: AbortSignal): Promise<void> {
    return follow(this.#client, { topic, partitions: partitions.length, signal }, (record) => {
      expectDefined(this.progress[record.partition], 'every partition has a checker').checkContents(record);
    });
  }

  counts(): Record<string, number> {
    return { 'committed transactions': this.#committed, 'aborted transactions': this.#aborted };
  }

  async #transact(producer: TransactionalProducer): Promise<void> {
    const shouldAbort = (this.#committed + this.#aborted) % 4 === 3;
    const contents = shouldAbort ? { key: 'aborted', value: 'aborted' } : contentsAt(this.#committed);
    producer.begin();
    await Promise.all(partitions.map((partition) => producer.send({ topic, partition, ...contents })));
    await producer.sendOffsets(groupId, [{ ...offsetPartition, offset: this.#committed + 1 }]);
    if (shouldAbort) {
      await producer.abort();
      this.#aborted++;
    } else {
      this.#isCommitting = true;
      await producer.commit();
      this.#onCommitted();
    }
    await this.#checkOffset();
  }

  /** Compares the group's offset with the number of commits. The offset also decides a commit whose outcome was unknown. */
  async #checkOffset(): Promise<void> {
    const [found] = await fetchStableOffsets(this.#client, groupId, [offsetPartition]);
    const offset = Math.max(0, found?.offset ?? 0);
    if (this.#isCommitting && offset === this.#committed + 1) this.#onCommitted();
    this.#isCommitting = false;
    assert.ok(offset === this.#committed, `the group ${groupId} is at offset ${offset} after ${this.#committed} commits`);
  }

  #onCommitted(): void {
    this.#isCommitting = false;
    this.#committed++;
    for (const checker of this.progress) checker.acknowledged = this.#committed;
  }
}

function contentsAt(sequence: number): Contents {
  return { key: String(sequence), value: Buffer.alloc(1_000, `${sequence};`) };
}
