/**
 * An exactly-once consume-transform-produce job that copies records and commits its input offsets in the same transaction.
 *
 * Several instances run concurrently with the same transactional id. When an instance starts, it fences the previous instance
 * and resumes from the group's offsets. A fenced instance keeps writing until it notices that it has been fenced. In the end,
 * each record must have exactly one copy.
 */
import { apis, Consumer, KafkaError, partitionKey, type Cluster, type ConsumedRecord } from '@jackdaw/client';
import type { TransactionalProducer } from '@jackdaw/client';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, pick, type WatchedPartition, type WorkloadContext } from './context.ts';
import { lateRequestsOf } from './plan.ts';
import { senderPrefix } from './senders.ts';
import { openProducer, Transactions } from './transactors.ts';
import { nameOf } from './values.ts';

const copierPrefix = `${senderPrefix}copier-`;
const transactionalId = 'copier';
const copierGroup = 'copier-group';
const pollMs = 200;
const restartPauseMs = 400;
const meanPauseMs = 30;
const maxInputs = 2;

interface Job {
  /** The input partitions, from which no records are deleted. */
  readonly inputs: readonly WatchedPartition[];
  /** Maps each input partition to one output partition, which preserves the order. */
  readonly outputs: ReadonlyMap<string, WatchedPartition>;
}

export function startCopiers(context: WorkloadContext): void {
  const { copiers = 0 } = context.plan.workload;
  const inputs = inputsOf(context);
  if (copiers === 0 || inputs.length === 0) return;
  const outputs = new Map(inputs.map(({ key }) => [key, pick(context.prng, context.partitions)]));
  for (let i = 1; i <= copiers; i++) {
    const client = context.newClient(`${copierPrefix}${i}`, withRetries, lateRequestsOf(context.plan.workload));
    context.recorder.idempotent.add(client.name);
    context.run(client, 'copy', () => new Copier(context, client, { inputs, outputs }).run());
  }
}

function inputsOf({ topics, partitions, plan, prng }: WorkloadContext): WatchedPartition[] {
  const trimmed = plan.workload.hasTrimmer ? topics.at(-1)?.name : undefined;
  const lasting = topics.filter(({ name, configs }) => name !== trimmed && Object.keys(configs).length === 0);
  const choice = partitions.filter(({ topic }) => lasting.some(({ name }) => name === topic));
  const first = prng.below(Math.max(1, choice.length));
  return [...choice.slice(first), ...choice.slice(0, first)].slice(0, maxInputs);
}

/** Records the job's final committed offsets in the history, after all instances have stopped. */
export async function recordCopied(context: WorkloadContext, client: SimClient, cluster: Cluster): Promise<void> {
  if ((context.plan.workload.copiers ?? 0) === 0) return;
  const offsets = await positionsOf(cluster, context.partitions);
  for (const [key, offset] of offsets) {
    if (offset >= 0) context.recorder.add({ op: 'copied', process: client.name, key, offset });
  }
}

class Copier {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #job: Job;
  readonly #transactions: Transactions;

  constructor(context: WorkloadContext, client: SimClient, job: Job) {
    this.#context = context;
    this.#client = client;
    this.#job = job;
    this.#transactions = new Transactions(context, client);
  }

  async run(): Promise<void> {
    const context = this.#context;
    const cluster = await context.connect(this.#client);
    while (!context.isDraining) {
      try {
        await this.#live(cluster);
      } catch (error) {
        context.recordError(this.#client.name, error, 'copy');
      }
      await this.#client.sleep(pauseOf(this.#client.prng, restartPauseMs));
    }
    await cluster.close();
  }

  async #live(cluster: Cluster): Promise<void> {
    const { prng } = this.#client;
    const producer = await openProducer(this.#client, cluster, transactionalId);
    // Fetch the offsets after fencing, so that no other instance can still change them.
    const positions = await positionsOf(cluster, this.#job.inputs);
    const consumer = new Consumer(cluster, {
      isolationLevel: 'read_committed',
      autoOffsetReset: 'none',
      maxPollRecords: prng.between(1, 20),
      maxWaitMs: pollMs,
    });
    consumer.assign(
      this.#job.inputs.map(({ key, topic, partition }) => {
        const offset = positions.get(key) ?? -1;
        return { topic, partition, start: offset < 0 ? 'earliest' : offset };
      }),
    );
    try {
      for (let left = prng.between(2, 40); left > 0 && !this.#context.isDraining; left--) {
        const records = await consumer.poll(pollMs);
        if (records.length > 0 && !(await this.#copy(producer, records))) return;
        await this.#client.sleep(pauseOf(prng, meanPauseMs));
      }
      await producer.close();
    } finally {
      await consumer.close();
    }
  }

  /** Copies records in one transaction. Returns false if the instance must restart from the committed offsets. */
  async #copy(producer: TransactionalProducer, records: readonly ConsumedRecord[]): Promise<boolean> {
    const { prng } = this.#client;
    const { recordBytes } = this.#context.plan.workload;
    const transaction = this.#transactions.begin(producer);
    const positions = new Map<string, { topic: string; partition: number; offset: number }>();
    for (const { topic, partition, offset, value } of records) {
      const key = partitionKey(topic, partition);
      positions.set(key, { topic, partition, offset: offset + 1 });
      const output = this.#job.outputs.get(key);
      // Skip records that are themselves copies.
      if (output === undefined || nameOf(value, recordBytes).startsWith(copierPrefix)) continue;
      void transaction.send(output, { key, offset });
    }
    await producer.sendOffsets(copierGroup, [...positions.values()]);
    if (prng.chance(0.9)) return (await transaction.commit()) === 'committed';
    if (prng.chance(0.5)) await transaction.abort();
    return false;
  }
}

/**
 * Fetches a group's committed offset for each partition, using −1 if a partition has no committed offset. Waits for pending
 * transactional offset commits to complete.
 */
export async function positionsOf(
  cluster: Cluster,
  partitions: readonly WatchedPartition[],
  groupId = copierGroup,
): Promise<Map<string, number>> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))].map((name) => ({
    name,
    partitionIndexes: partitions.filter(({ topic }) => topic === name).map(({ partition }) => partition),
  }));
  const draft = { groupId, topics, groups: [{ groupId, topics }], requireStable: true };
  const attempt = async (): Promise<Map<string, number>> => {
    try {
      const nodeId = await cluster.coordinatorOf('group', groupId);
      const body = await cluster.callNode(nodeId, apis.offsetFetch, draft, { maxVersion: 9 });
      const found = body.groups[0] ?? body;
      if (found.errorCode !== 0) throw new KafkaError(found.errorCode);
      const offsets = new Map<string, number>();
      for (const { name, partitions: parts } of found.topics) {
        for (const { partitionIndex, committedOffset, errorCode } of parts) {
          if (errorCode !== 0) throw new KafkaError(errorCode);
          offsets.set(partitionKey(name, partitionIndex), committedOffset);
        }
      }
      return offsets;
    } catch (error) {
      cluster.forgetCoordinator('group', groupId);
      throw error;
    }
  };
  return cluster.retrying(attempt, { what: `read the offsets of ${groupId}` });
}
