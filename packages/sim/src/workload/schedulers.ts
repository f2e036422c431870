/**
 * Clients that write to a schedule topic. They schedule records with absolute or relative times, replace and cancel them by ID,
 * and send some that are too large for their target. Half of the clients use transactions, which they commit, abort or abandon.
 * `checks/deliveries.ts` verifies the results.
 */
import type { Cluster, ProducerRecord } from '@jackdaw/client';
import { ticketHeader } from '../checks/deliveries.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, type WorkloadContext } from './context.ts';
import { persistentProducer } from './later-topics.ts';
import { laterTopics, narrowBytes } from './plan.ts';
import { openProducer } from './transactors.ts';

const meanPauseMs = 90;
const restartPauseMs = 200;
const ids = 6;
const maxAheadMs = 1_200;

export class Scheduler {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  /** The tickets (unique ids, sent in a header) of the records that a broker has acknowledged. */
  readonly #acknowledged: Set<string>;
  #written = 0;

  constructor(context: WorkloadContext, client: SimClient, acknowledged: Set<string>) {
    this.#context = context;
    this.#client = client;
    this.#acknowledged = acknowledged;
  }

  async write(): Promise<void> {
    const { prng } = this.#client;
    const connection = await this.#context.connect(this.#client);
    const producer = persistentProducer(connection);
    const sent: Promise<void>[] = [];
    while (!this.#context.isDraining) {
      // All records in a burst have the same delay, so they are often delivered in the same round.
      const afterMs = prng.below(maxAheadMs);
      for (let left = prng.between(1, 4); left > 0; left--) sent.push(this.#send(producer, afterMs));
      await this.#client.sleep(pauseOf(prng, meanPauseMs));
    }
    await Promise.all(sent);
    await producer.close();
    await connection.close();
  }

  async writeTransactions(): Promise<void> {
    const context = this.#context;
    const connection = await context.connect(this.#client);
    while (!context.isDraining) {
      try {
        await this.#transact(connection);
      } catch (error) {
        context.recordError(this.#client.name, error, 'schedule in transactions');
        await this.#client.sleep(restartPauseMs);
      }
    }
    await connection.close();
  }

  /** Runs transactions for the lifetime of one producer instance. */
  async #transact(connection: Cluster): Promise<void> {
    const { prng, name } = this.#client;
    const producer = await openProducer(this.#client, connection, name);
    while (!this.#context.isDraining) {
      producer.begin();
      const afterMs = prng.below(prng.chance(0.5) ? 50 : maxAheadMs);
      await Promise.all(Array.from({ length: prng.between(1, 3) }, () => this.#send(producer, afterMs)));
      // Some records become due before their transaction ends.
      await this.#client.sleep(pauseOf(prng, meanPauseMs));
      if (prng.chance(0.05)) return;
      await (prng.chance(0.3) ? producer.abort() : producer.commit());
    }
    await producer.close();
  }

  async #send(producer: { send(record: ProducerRecord): Promise<unknown> }, afterMs: number): Promise<void> {
    const ticket = `${this.#client.name}-${this.#written++}`;
    await producer.send(this.#record(ticket, afterMs + (this.#context.plan.workload.extraScheduleDelayMs ?? 0)));
    this.#acknowledged.add(ticket);
  }

  #record(ticket: string, afterMs: number): ProducerRecord {
    const { prng, process } = this.#client;
    const { schedules: topic, orders, narrow } = laterTopics;
    const id = prng.chance(0.4) ? `id-${prng.below(ids)}` : null;
    const key = id ?? (prng.chance(0.5) ? `key-${prng.below(ids)}` : null);
    const named = [{ key: ticketHeader, value: ticket }, ...(id === null ? [] : [{ key: 'deliver-id', value: id }])];
    if (id !== null && prng.chance(0.3)) return { topic, key, value: null, headers: named };
    const time = prng.chance(0.5)
      ? { key: 'deliver-after', value: String(afterMs) }
      : { key: 'deliver-at', value: String(process.clock.wallMs() + afterMs) };
    const to = pick(prng, [orders, orders, narrow]);
    // Use random bytes, so that compression cannot make the record fit.
    const value = prng.chance(0.15) ? Uint8Array.from({ length: narrowBytes + 1 }, () => prng.below(256)) : ticket;
    return { topic, key, value, headers: [...named, time, { key: 'deliver-to', value: to }] };
  }
}
