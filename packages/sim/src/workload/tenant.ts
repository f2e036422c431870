/**
 * A client whose topic is repeatedly deleted and recreated under the same name (A25).
 *
 * The history treats each incarnation as a separate topic, and requests address it by topic id. The checker therefore detects a
 * record that is sent to one incarnation and read from another. Some requests deliberately target a deleted incarnation.
 */
import { errorMessageOf } from '@jackdaw/base';
import { apis, createTopics, deleteTopics, KafkaError, type Cluster } from '@jackdaw/client';
import { decodeRecords, eachBatch, encodeBatch, isValidCrc, readBatchHeader } from '@jackdaw/protocol';
import { nodeCodecs } from '@jackdaw/broker';
import { keepingRecords } from '../cluster/topic-defaults.ts';
import type { Key } from '../history/history.ts';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, singleAttempt, type WorkloadContext } from './context.ts';
import { tenantTopic } from './plan.ts';
import { nameOf, toValue } from './values.ts';

const topic = tenantTopic;
const partition = 0;
const meanPauseMs = 150;
/** The maximum number of requests to send to one incarnation of the topic before it is deleted and recreated. */
const maxRequests = 12;
const maxDecompressedBytes = 1_048_576;

interface Incarnation {
  readonly topicId: string;
  /** The name under which this incarnation of the topic appears in the history. */
  readonly name: string;
  readonly key: Key;
  /** The next offset to fetch. */
  position: number;
}

export function startTenant(context: WorkloadContext): void {
  if (!context.plan.workload.hasTenant) return;
  const client = context.newClient('tenant', singleAttempt);
  context.run(client, 'live in a topic', () => new Tenant(context, client).run());
}

class Tenant {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  #lives = 0;
  #sequence = 0;
  #before: Incarnation | null = null;

  constructor(context: WorkloadContext, client: SimClient) {
    this.#context = context;
    this.#client = client;
  }

  async run(): Promise<void> {
    const cluster = await this.#context.connect(this.#client);
    while (!this.#context.isDraining) {
      const incarnation = await this.#create(cluster);
      if (incarnation === null) continue;
      await this.#live(cluster, incarnation);
      this.#before = incarnation;
      this.#context.recorder.add({ op: 'doomed', topic: incarnation.name });
      await this.#attempt(cluster, async () => {
        await deleteTopics(cluster, [topic], { timeoutMs: withRetries.requestTimeoutMs });
      });
    }
    await cluster.close();
  }

  async #attempt(cluster: Cluster, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.recordError(this.#client.name, error, 'live');
      await cluster.fetchMetadata([topic]).catch(() => undefined);
    }
    await this.#client.sleep(pauseOf(this.#client.prng, meanPauseMs));
  }

  /**
   * Creates the next incarnation of the topic. If that fails, tries to delete any leftover topic with the same name, and
   * returns null.
   */
  async #create(cluster: Cluster): Promise<Incarnation | null> {
    const replicationFactor = Math.min(this.#client.prng.between(1, 3), this.#context.cluster.nodes.length);
    const configs = keepingRecords(this.#context.plan.settings);
    let topicId: string | null = null;
    await this.#attempt(cluster, async () => {
      const [created] = await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor, configs }], {
        timeoutMs: withRetries.requestTimeoutMs,
      });
      if (created?.error === undefined) topicId = created?.topicId ?? null;
      else await deleteTopics(cluster, [topic], { timeoutMs: withRetries.requestTimeoutMs });
    });
    if (topicId === null) return null;
    const name = `${topic}#${++this.#lives}`;
    return { topicId, name, key: `${name}/${partition}`, position: 0 };
  }

  async #live(cluster: Cluster, incarnation: Incarnation): Promise<void> {
    const { prng } = this.#client;
    const process = readerOf(incarnation);
    this.#context.recorder.add({ op: 'assign', process, key: incarnation.key });
    for (let left = prng.between(2, maxRequests); left > 0 && !this.#context.isDraining; left--) {
      const late = this.#before !== null && prng.chance(0.2) ? this.#before : null;
      await this.#attempt(cluster, async () => {
        if (prng.chance(0.5)) await this.#send(cluster, late ?? incarnation);
        else await this.#read(cluster, late ?? incarnation);
      });
    }
  }

  async #send(cluster: Cluster, { topicId, key }: Incarnation): Promise<void> {
    const { recorder, plan, cluster: simulated } = this.#context;
    const process = this.#client.name;
    const values = Array.from({ length: this.#client.prng.between(1, 3) }, () => `${process}-${this.#sequence++}`);
    for (const value of values) recorder.add({ op: 'send', type: 'invoke', process, key, value });
    const timestamp = Math.floor(simulated.world.wallMs);
    const records = values.map((value) => ({
      key: null,
      value: Buffer.from(toValue(value, plan.workload.recordBytes)),
      timestamp,
    }));
    const topicData = [{ topicId, partitionData: [{ index: partition, records: encodeBatch({ records }) }] }];
    try {
      const draft = { acks: -1, timeoutMs: withRetries.requestTimeoutMs, topicData };
      const body = await cluster.callNode(await cluster.leaderOf(topic, partition), apis.produce, draft);
      const response = body.responses[0]?.partitionResponses[0];
      if (response === undefined) throw new RangeError(`the response about ${key} has no partition`);
      if (response.errorCode !== 0) throw new KafkaError(response.errorCode);
      values.forEach((value, i) => recorder.add({ op: 'send', type: 'ok', value, offset: response.baseOffset + i }));
    } catch (error) {
      for (const value of values) recorder.add({ op: 'send', type: 'info', value, error: errorMessageOf(error) });
      throw error;
    }
  }

  async #read(cluster: Cluster, incarnation: Incarnation): Promise<void> {
    const { recorder, plan } = this.#context;
    const { topicId, key, position } = incarnation;
    const partitions = [{ partition, fetchOffset: position, partitionMaxBytes: 65_536 }];
    const draft = { maxWaitMs: 100, minBytes: 1, maxBytes: 1_048_576, isolationLevel: 0, topics: [{ topicId, partitions }] };
    const body = await cluster.callNode(await cluster.leaderOf(topic, partition), apis.fetch, draft, { lane: 'fetch' });
    const part = body.responses[0]?.partitions[0];
    const errorCode = body.errorCode === 0 ? (part?.errorCode ?? 0) : body.errorCode;
    if (errorCode !== 0) throw new KafkaError(errorCode);
    const records = recordsIn(part?.records ?? new Uint8Array(0))
      .filter(({ offset }) => offset >= position)
      .map(({ offset, value, epoch }) => [offset, nameOf(value, plan.workload.recordBytes), epoch] as const);
    if (records.length === 0) return;
    incarnation.position = (records.at(-1)?.[0] ?? 0) + 1;
    recorder.add({ op: 'poll', process: readerOf(incarnation), key, records, isFinal: false });
  }
}

function readerOf({ name }: Incarnation): string {
  return `reader of ${name}`;
}

/** Decodes fetched batches. Throws RangeError if a batch is corrupt. */
function recordsIn(bytes: Uint8Array): { offset: number; value: Uint8Array | null; epoch: number }[] {
  return [...eachBatch(bytes)].flatMap((position) => {
    if (!isValidCrc(bytes, position)) throw new RangeError('a fetched batch fails its checksum');
    const { sizeInBytes, leaderEpoch: epoch } = readBatchHeader(bytes, position);
    const batch = bytes.subarray(position, position + sizeInBytes);
    return decodeRecords(batch, nodeCodecs, { maxDecompressedBytes }).map(({ offset, value }) => ({ offset, value, epoch }));
  });
}
