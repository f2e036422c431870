/**
 * The workload for a topic with `jackdaw.delivery.delay.ms`: a producer, a consumer, a client that polls the end offsets, and
 * in some runs an operator who removes and restores the delay. `checks/visible-ends.ts` checks the brokers meanwhile.
 */
import { alterConfigs, Consumer, KafkaError, listOffsets } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { textOf } from '../checks/deliveries.ts';
import type { VisibleEnds } from '../checks/visible-ends.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, singleAttempt, type WorkloadContext } from './context.ts';
import { createOwnTopics, persistentProducer } from './later-topics.ts';
import { delayedTopic as topic } from './plan.ts';

const delayKey = 'jackdaw.delivery.delay.ms';
const partitions = [0, 1];
const meanWritePauseMs = 40;
const meanAskPauseMs = 60;
const meanChangeMs = 500;
const pollMs = 300;

export class DelayedTopic {
  readonly #context: WorkloadContext;
  readonly #ends: VisibleEnds;
  /** For each partition, the values that have been sent but not yet read, in the order in which they were sent. */
  readonly #unread: string[][] = partitions.map(() => []);

  constructor(context: WorkloadContext, ends: VisibleEnds) {
    this.#context = context;
    this.#ends = ends;
  }

  /** Creates the topic and starts the clients. Clients that write or change configs get names that start with `prefix`. */
  async start(owner: SimClient, prefix: string): Promise<void> {
    const context = this.#context;
    const { deliveryDelayMs = 0, changesDelay = false } = context.plan.workload;
    const configs = { [delayKey]: String(deliveryDelayMs), 'message.timestamp.type': 'LogAppendTime' };
    await createOwnTopics(context, owner, [{ name: topic, partitions: partitions.length, configs }]);
    const writer = context.newClient(`${prefix}delayed`);
    context.run(writer, 'write delayed records', () => this.#write(writer));
    const reader = context.newClient('delayed-reader');
    context.run(reader, 'read delayed records', () => this.#read(reader, writer.name));
    const observer = context.newClient('delayed-observer', singleAttempt);
    context.run(observer, 'ask for visible ends', () => this.#askForEnds(observer));
    if (!changesDelay) return;
    const operator = context.newClient(`${prefix}delay-operator`);
    context.run(operator, 'change the delay', () => this.#changeDelay(operator, deliveryDelayMs));
  }

  async #write(client: SimClient): Promise<void> {
    const connection = await this.#context.connect(client);
    const producer = persistentProducer(connection);
    const sent: Promise<unknown>[] = [];
    while (!this.#context.isDraining) {
      const partition = client.prng.below(partitions.length);
      const value = `delayed-${sent.length}`;
      this.#unread[partition]?.push(value);
      sent.push(producer.send({ topic, partition, value }));
      // Occasionally pause for longer, so that records become due while nothing is appended.
      await client.sleep(pauseOf(client.prng, meanWritePauseMs * (client.prng.chance(0.05) ? 10 : 1)));
    }
    await Promise.all(sent);
    await producer.close();
    await connection.close();
  }

  async #read(client: SimClient, writer: string): Promise<void> {
    const context = this.#context;
    const connection = await context.connect(client);
    const rack = `rack-${client.prng.between(1, 3)}`;
    const consumer = new Consumer(connection, { autoOffsetReset: 'none', maxWaitMs: pollMs, rack });
    consumer.assign(partitions.map((partition) => ({ topic, partition, start: 0 })));
    const isSteady = context.plan.workload.changesDelay !== true;
    while (context.hasOpen(writer) || this.#unread.some(({ length }) => length > 0)) {
      try {
        for (const { partition, offset, value } of await consumer.poll(pollMs)) {
          const expected = this.#unread[partition]?.shift();
          if (textOf(value) !== expected) this.#reportUnexpected(client, `got ${textOf(value)} in the place of ${expected}`);
          if (isSteady && offset >= this.#ends.dueEndOf(partition))
            this.#reportUnexpected(client, `got ${expected} before it was due`);
        }
      } catch (error) {
        const isReset = error instanceof KafkaError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE;
        if (isReset) this.#reportUnexpected(client, error.message);
        else context.recordError(client.name, error, 'read delayed records');
        await client.sleep(pollMs);
      }
    }
    await consumer.close();
    await connection.close();
  }

  /** Polls the end offsets and checks them. Responses from an older leader epoch are ignored, because they may be stale. */
  async #askForEnds(client: SimClient): Promise<void> {
    const context = this.#context;
    const connection = await context.connect(client);
    const lastEnds = partitions.map(() => ({ offset: 0, leaderEpoch: -1 }));
    while (!context.isDraining) {
      await client.sleep(pauseOf(client.prng, meanAskPauseMs));
      const partition = client.prng.below(partitions.length);
      try {
        const [end] = await listOffsets(connection, [{ topic, partition, at: 'latest' }]);
        const before = lastEnds[partition];
        if (end === undefined || before === undefined || end.leaderEpoch < before.leaderEpoch) continue;
        const hasGoneBack = end.offset < before.offset && context.plan.workload.changesDelay !== true;
        if (hasGoneBack || end.offset > this.#ends.dueEndOf(partition)) {
          this.#reportUnexpected(client, `${topic}-${partition} is said to end at ${end.offset}, after ${before.offset}`);
        }
        lastEnds[partition] = end;
      } catch (error) {
        context.recordError(client.name, error, 'ask for visible ends');
      }
    }
    await connection.close();
  }

  async #changeDelay(client: SimClient, delayMs: number): Promise<void> {
    const context = this.#context;
    const connection = await context.connect(client);
    for (let turn = 0; !context.isDraining; turn++) {
      await client.sleep(pauseOf(client.prng, meanChangeMs));
      const value = String(turn % 2 === 0 ? 0 : delayMs);
      try {
        await alterConfigs(connection, { type: 'topic', name: topic }, [{ key: delayKey, operation: 'set', value }]);
      } catch (error) {
        context.recordError(client.name, error, 'change the delay');
      }
    }
    await connection.close();
  }

  #reportUnexpected({ name: process }: SimClient, error: string): void {
    this.#context.recorder.add({ op: 'unexpected', process, error });
  }
}
