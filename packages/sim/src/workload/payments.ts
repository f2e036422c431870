/**
 * The payment retry example from the manual. A consumer writes each failed payment to the retry topic, and commits the consumed
 * offset in the same transaction.
 *
 * Each payment fails a preset number of times, which may exceed the number of configured retries. In the end, each payment must
 * have been delivered once, plus once per retry. A payment that exhausts its retries must have exactly one dead-letter record
 * (D17).
 */
import { Consumer, partitionKey, type Cluster, type ConsumedRecord, type TransactionalProducer } from '@jackdaw/client';
import { attemptOf, textOf, ticketHeader, type Deliveries } from '../checks/deliveries.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, type WorkloadContext } from './context.ts';
import { positionsOf } from './copier.ts';
import { persistentProducer } from './later-topics.ts';
import { laterTopics, retryDelaysMs } from './plan.ts';
import { openProducer } from './transactors.ts';

const { payments: topic, retries } = laterTopics;
const groupId = 'billing';
export const paymentPartitions = 2;
const meanPauseMs = 120;
const restartPauseMs = 200;
const pollMs = 200;

export class Payments {
  readonly #context: WorkloadContext;
  readonly #deliveries: Deliveries;
  /** How many times each payment fails, keyed by its value. */
  readonly #failures = new Map<string, number>();
  #retried = 0;

  constructor(context: WorkloadContext, deliveries: Deliveries) {
    this.#context = context;
    this.#deliveries = deliveries;
  }

  async order(client: SimClient): Promise<void> {
    const connection = await this.#context.connect(client);
    const producer = persistentProducer(connection);
    const sent: Promise<unknown>[] = [];
    while (!this.#context.isDraining) {
      const value = `payment-${sent.length}`;
      this.#failures.set(value, client.prng.below(retryDelaysMs.length + 2));
      sent.push(producer.send({ topic, key: client.prng.chance(0.5) ? value : null, value }));
      await client.sleep(pauseOf(client.prng, meanPauseMs));
    }
    await Promise.all(sent);
    await producer.close();
    await connection.close();
  }

  /** Describes the payments that do not yet have the expected number of deliveries or dead-letter records. */
  unsettled(): string[] {
    const { paymentsSeen, deadLettersSeen } = this.#deliveries;
    return [...this.#failures].flatMap(([value, failures]) => {
      const [tries, deadLetters] = [paymentsSeen.get(value) ?? 0, deadLettersSeen.get(value) ?? 0];
      const isSettled =
        tries === 1 + Math.min(failures, retryDelaysMs.length) && deadLetters === (failures > retryDelaysMs.length ? 1 : 0);
      return isSettled ? [] : [`${value} (fails ${failures} times; ${tries} tries, ${deadLetters} dead letters)`];
    });
  }

  async bill(client: SimClient): Promise<void> {
    const context = this.#context;
    const connection = await context.connect(client);
    while (!this.#isOver) {
      try {
        await this.#live(client, connection);
      } catch (error) {
        context.recordError(client.name, error, 'bill');
        await client.sleep(restartPauseMs);
      }
    }
    await connection.close();
  }

  get #isOver(): boolean {
    return this.#context.isDraining && this.unsettled().length === 0;
  }

  /** Processes payments, starting at the group's committed offsets, until a transaction fails to commit. */
  async #live(client: SimClient, connection: Cluster): Promise<void> {
    const producer = await openProducer(client, connection, groupId);
    const topicPartitions = Array.from({ length: paymentPartitions }, (_, partition) => {
      return { key: partitionKey(topic, partition), topic, partition };
    });
    const positions = await positionsOf(connection, topicPartitions, groupId);
    const consumer = new Consumer(connection, { autoOffsetReset: 'none', maxWaitMs: pollMs });
    consumer.assign(
      topicPartitions.map((topicPartition) => ({
        ...topicPartition,
        start: Math.max(0, positions.get(topicPartition.key) ?? 0),
      })),
    );
    try {
      while (!this.#isOver) {
        const records = await consumer.poll(pollMs);
        if (records.length === 0) continue;
        await this.#pay(producer, records);
        if (client.prng.chance(0.1)) return await producer.abort();
        await producer.commit();
      }
      await producer.close();
    } finally {
      await consumer.close();
    }
  }

  async #pay(producer: TransactionalProducer, records: readonly ConsumedRecord[]): Promise<void> {
    producer.begin();
    const failed = records.filter((record) => attemptOf(record) < (this.#failures.get(textOf(record.value)) ?? 0));
    await Promise.all(
      failed.map(({ key, value, headers }) => {
        const ticket = { key: ticketHeader, value: `retry-${this.#retried++}` };
        return producer.send({ topic: retries, key, value, headers: [...headers, ticket] });
      }),
    );
    const next = new Map(records.map(({ partition, offset }) => [partition, { topic, partition, offset: offset + 1 }]));
    await producer.sendOffsets(groupId, [...next.values()]);
  }
}
