/**
 * A client that writes a few keys to a compacted topic, as if the topic were a table's changelog. At the end, the client checks
 * that each key has its latest value (B15). These records are left out of the history, because the history checker does not
 * allow a record to disappear once it has been read.
 */
import { Consumer, createTopics, listOffsets, partitionKey, Producer, type Cluster, type ConsumedRecord } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { mayLose } from '../cluster/plan.ts';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, type WorkloadContext } from './context.ts';
import { compactedTopic } from './plan.ts';
import { openProducer } from './transactors.ts';

const topic = compactedTopic;
const partition = 0;
const keys = 5;
/**
 * The number of keys that are written by the producer with a short timeout. If the last write to such a key is lost in a log
 * truncation, the key's previous value must still exist.
 */
const rareKeys = 20;
/** The number of keys that are written between a key's only value and its tombstone. */
const closingKeys = 15;
const meanTransactionMs = 80;
const hastyMs = 400;
const meanPauseMs = 20;
const maxBurst = 4;
const pollMs = 500;
/** This timeout is longer than any run, so that the outcome of every send is eventually known. */
const timeoutMs = 600_000;

interface Entry {
  readonly offset: number;
  readonly value: string | null;
}

export function startLedger(context: WorkloadContext): void {
  if (context.plan.workload.hasLedger !== true) return;
  const client = context.newClient('ledger');
  context.run(client, 'keep a table', () => new Ledger(context, client).run());
}

class Ledger {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  /** The acknowledged write with the highest offset for each key. */
  readonly #written = new Map<string, Entry>();
  /** The keys whose latest value is unknown because a write failed. */
  readonly #doubtful = new Set<string>();
  #sequence = 0;

  constructor(context: WorkloadContext, client: SimClient) {
    this.#context = context;
    this.#client = client;
  }

  async run(): Promise<void> {
    const cluster = await this.#context.connect(this.#client);
    await this.#create(cluster);
    await this.#seedKeys(cluster);
    const { prng } = this.#client;
    const producer = this.#newProducer(cluster, timeoutMs);
    const hasty = this.#newProducer(cluster, hastyMs);
    const sends: Promise<void>[] = [];
    const hasErasures = this.#context.plan.workload.hasErasures === true;
    if (hasErasures) sends.push(this.#transact(cluster));
    for (let round = 0; !this.#context.isDraining; round++) {
      if (hasErasures) sends.push(this.#send(producer, `closed-${round}`, 'private'));
      if (hasErasures && round >= closingKeys) sends.push(this.#send(producer, `closed-${round - closingKeys}`, null));
      for (let left = prng.between(1, maxBurst); left > 0; left--) sends.push(this.#write(producer));
      const rare = { topic, partition, key: `rare-${prng.below(rareKeys)}`, value: `${this.#sequence++}` };
      if (prng.chance(0.5)) sends.push(hasty.send(rare).then(ignore, ignore));
      await this.#client.sleep(pauseOf(prng, meanPauseMs));
    }
    await Promise.all(sends);
    await producer.close();
    await hasty.close();
    this.#judge(await this.#read(cluster));
    await cluster.close();
  }

  /**
   * Writes each key once, using a separate producer. After these records have been compacted away, their batch headers remain
   * in the log, because the broker needs them to detect duplicates (C1).
   */
  async #seedKeys(cluster: Cluster): Promise<void> {
    const producer = this.#newProducer(cluster, timeoutMs);
    await Promise.all(Array.from({ length: keys }, (_, key) => this.#write(producer, key)));
    await producer.close();
  }

  #newProducer(cluster: Cluster, deliveryTimeoutMs: number): Producer {
    const { prng } = this.#client;
    return new Producer(cluster, {
      idempotent: deliveryTimeoutMs === timeoutMs,
      deliveryTimeoutMs,
      requestTimeoutMs: Math.min(deliveryTimeoutMs, withRetries.requestTimeoutMs),
      batchSizeBytes: prng.between(100, 500),
      compression: prng.chance(0.3) ? 'gzip' : 'none',
    });
  }

  async #create(cluster: Cluster): Promise<void> {
    const replicationFactor = Math.min(3, this.#context.cluster.nodes.length);
    for (;;) {
      const configs = { 'cleanup.policy': 'compact' };
      const [created] = await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor, configs }]).catch(() => []);
      if (created !== undefined && created.error === undefined) return;
      if (created?.error?.code === ErrorCode.TOPIC_ALREADY_EXISTS) return;
      await this.#client.sleep(meanPauseMs);
    }
  }

  /**
   * Keeps a transaction open most of the time, so that a replica that goes down misses its marker. Each has a key of its own,
   * which makes a wrong outcome visible when the replicas are compared.
   */
  async #transact(cluster: Cluster): Promise<void> {
    const { prng } = this.#client;
    for (let isSettled = false; !isSettled;) {
      try {
        // Opening the producer aborts the transaction that a failure has left open.
        const producer = await openProducer(this.#client, cluster, 'ledger');
        while (!this.#context.isDraining) {
          producer.begin();
          await producer.send({ topic, partition, key: `draft-${this.#sequence++}`, value: 'draft' });
          await this.#client.sleep(pauseOf(prng, meanTransactionMs));
          await (prng.chance(0.6) ? producer.abort() : producer.commit());
        }
        await producer.close();
        isSettled = true;
      } catch (error) {
        this.#context.recordError(this.#client.name, error, 'write transactions');
        await this.#client.sleep(meanPauseMs);
      }
    }
  }

  #write(producer: Producer, account = this.#client.prng.below(keys)): Promise<void> {
    return this.#send(producer, `account-${account}`, this.#client.prng.chance(0.2) ? null : `balance-${this.#sequence++}`);
  }

  async #send(producer: Producer, key: string, value: string | null): Promise<void> {
    try {
      const { offset } = await producer.send({ topic, partition, key, value });
      // The acknowledgement of a late retry has no offset.
      if (offset < 0) this.#doubtful.add(key);
      if (offset > (this.#written.get(key)?.offset ?? -1)) this.#written.set(key, { offset, value });
    } catch (error) {
      this.#doubtful.add(key);
      this.#context.recordError(this.#client.name, error, 'write');
    }
  }

  /** Reads the whole topic and returns the latest record of each key. */
  async #read(cluster: Cluster): Promise<Map<string, Entry>> {
    for (;;) {
      // Sometimes use tiny fetches, some of which contain only empty batches.
      const maxPartitionBytes = this.#client.prng.chance(0.5) ? 70 : 1_048_576;
      const consumer = new Consumer(cluster, { autoOffsetReset: 'none', maxPartitionBytes });
      try {
        const [end] = await listOffsets(cluster, [{ topic, partition, at: 'latest' }]);
        consumer.assign([{ topic, partition, start: 'earliest' }]);
        const found = new Map<string, Entry>();
        while ((consumer.position(topic, partition) ?? -1) < (end?.offset ?? Infinity))
          for (const record of await consumer.poll(pollMs)) found.set(textOf(record.key) ?? '', entryOf(record));
        return found;
      } catch (error) {
        this.#context.recordError(this.#client.name, error, 'read');
        await this.#client.sleep(pollMs);
      } finally {
        await consumer.close();
      }
    }
  }

  #judge(found: ReadonlyMap<string, Entry>): void {
    if (mayLose(this.#context.plan)) return;
    for (const [key, written] of this.#written) {
      const entry = found.get(key);
      const isGone = entry === undefined && written.value === null;
      const isSame = entry?.offset === written.offset && entry.value === written.value;
      if (isGone || isSame || this.#doubtful.has(key)) continue;
      const detail = `${partitionKey(topic, partition)}: ${key} was written last as ${JSON.stringify(written)}`;
      const error = `${detail}, and is read as ${JSON.stringify(entry ?? null)}`;
      this.#context.recorder.add({ op: 'unexpected', process: this.#client.name, error });
    }
  }
}

function entryOf({ offset, value }: ConsumedRecord): Entry {
  return { offset, value: textOf(value) };
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes).toString();
}

function ignore(): void {}
