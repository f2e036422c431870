/**
 * The workload's producers. Idempotent and non-idempotent producers use acks=all, with either long or short delivery timeouts.
 * Weak producers use acks=1 or acks=0, and may lose records. In a run without them, the brokers treat acks=1 like acks=all, and
 * one of the other producers relies on that (A34). All of them send in bursts. Some records are partitioned by key and others
 * have an explicit partition, and some batches are compressed.
 */
import { errorMessageOf } from '@jackdaw/base';
import { KafkaError, partitionForKey, partitionKey, Producer, type CompressionName, type ProducerRecord } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, pick, type WorkloadContext } from './context.ts';
import { hasWeakWrites } from './plan.ts';
import { toValue } from './values.ts';

interface SenderPlan {
  readonly name: string;
  readonly isIdempotent: boolean;
  readonly acks: -1 | 0 | 1;
  readonly deliveryTimeoutMs: number;
}

/** This timeout is longer than any run, so that the outcome of every send is eventually known. */
const timeoutMs = 600_000;
const hastyTimeoutMs = 1_500;
/** The maximum number of unacknowledged records per producer. */
const maxOutstanding = 50;
/** The number of distinct keys, small enough that each is used often. */
const keys = 16;
/**
 * Occasionally a producer takes a long pause after a burst, so that the cluster goes idle. These constants are the probability
 * of such a pause, and its length as a multiple of a normal pause.
 */
const longPauseChance = 0.05;
const longPauseFactor = 10;
/** The errors that prove that the record was not written. */
const definiteErrors: ReadonlySet<number> = new Set([
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
]);
const codecs: readonly CompressionName[] = ['gzip', 'snappy', 'lz4', 'zstd'];

/** The name prefix of all producers. */
export const senderPrefix = 'sender-';

export function startSenders(context: WorkloadContext): void {
  for (const plan of sendersOf(context)) {
    const client = context.newClient(plan.name);
    context.run(client, 'send', () => new Sender(context, client, plan).run());
  }
}

function sendersOf({ plan }: WorkloadContext): SenderPlan[] {
  const { idempotentSenders, plainSenders, hastySenders, weakSenders } = plan.workload;
  const many = (count: number, kind: string, fields: (i: number) => Omit<SenderPlan, 'name'>): SenderPlan[] =>
    Array.from({ length: count }, (_, i) => ({ name: `${senderPrefix}${kind}-${i + 1}`, ...fields(i) }));
  return [
    ...many(idempotentSenders, 'idempotent', () => ({ isIdempotent: true, acks: -1, deliveryTimeoutMs: timeoutMs })),
    ...many(plainSenders, 'plain', (i) => ({
      isIdempotent: false,
      acks: i === 1 && !hasWeakWrites(plan.workload) ? 1 : -1,
      deliveryTimeoutMs: timeoutMs,
    })),
    ...many(hastySenders, 'hasty', (i) => ({ isIdempotent: i % 2 === 0, acks: -1, deliveryTimeoutMs: hastyTimeoutMs })),
    ...many(weakSenders, 'weak', (i) => ({ isIdempotent: false, acks: i % 2 === 0 ? 1 : 0, deliveryTimeoutMs: hastyTimeoutMs })),
  ];
}

class Sender {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #plan: SenderPlan;
  #sequence = 0;

  constructor(context: WorkloadContext, client: SimClient, plan: SenderPlan) {
    this.#context = context;
    this.#client = client;
    this.#plan = plan;
    if (plan.isIdempotent) context.recorder.idempotent.add(plan.name);
  }

  async run(): Promise<void> {
    const context = this.#context;
    const { prng } = this.#client;
    const { pauseMs, maxBurst } = context.plan.workload;
    const cluster = await context.connect(this.#client);
    const producer = new Producer(cluster, {
      acks: this.#plan.acks,
      idempotent: this.#plan.isIdempotent,
      deliveryTimeoutMs: this.#plan.deliveryTimeoutMs,
      requestTimeoutMs: withRetries.requestTimeoutMs,
      lingerMs: prng.below(5),
      batchSizeBytes: prng.between(100, 2_000),
      compression: prng.chance(context.plan.workload.compression) ? pick(prng, codecs) : 'none',
    });
    const outstanding = new Set<Promise<void>>();
    while (!context.isDraining) {
      for (let left = prng.between(1, maxBurst); left > 0 && context.takeRecord(); left--) {
        const sent = this.#send(producer);
        outstanding.add(sent);
        void sent.then(() => outstanding.delete(sent));
      }
      if (outstanding.size >= maxOutstanding) await Promise.race(outstanding);
      await this.#client.sleep(pauseOf(prng, prng.chance(longPauseChance) ? longPauseFactor * pauseMs : pauseMs));
    }
    await Promise.all(outstanding);
    await producer.close();
    await cluster.close();
  }

  async #send(producer: Producer): Promise<void> {
    const { recorder } = this.#context;
    const { name: process, acks } = this.#plan;
    const value = `${process}-${this.#sequence++}`;
    const { record, key } = this.#toRecord(value);
    const isWeak = acks !== -1 && hasWeakWrites(this.#context.plan.workload);
    recorder.add({ op: 'send', type: 'invoke', process, key, value, ...(isWeak && { isWeak }) });
    try {
      const { orderedKeys } = this.#context.plan.workload;
      const isKeyed = orderedKeys !== undefined && record.partition !== undefined;
      const { offset } = await producer.send(isKeyed ? { ...record, key: `k${this.#client.prng.below(orderedKeys)}` } : record);
      recorder.add({ op: 'send', type: 'ok', value, offset });
    } catch (error) {
      const type = error instanceof KafkaError && definiteErrors.has(error.code) ? 'fail' : 'info';
      recorder.add({ op: 'send', type, value, error: errorMessageOf(error) });
      this.#context.recordError(process, error, `send ${value}`);
    }
  }

  #toRecord(name: string): { record: ProducerRecord; key: string } {
    const { prng } = this.#client;
    const { topics, plan } = this.#context;
    const { name: topic, partitions } = pick(prng, topics);
    const value = toValue(name, plan.workload.recordBytes);
    if (plan.workload.isKeyless === true || prng.chance(0.5)) {
      const partition = prng.below(partitions);
      return { record: { topic, partition, value }, key: partitionKey(topic, partition) };
    }
    const key = `key-${prng.below(keys)}`;
    return { record: { topic, key, value }, key: partitionKey(topic, partitionForKey(Buffer.from(key), partitions)) };
  }
}
