/**
 * Writes batches to one partition of a copy's target, each exactly once.
 *
 * The broker detects a repeated batch by its sequence number, but only while it has state for the producer, and Kafka expires
 * that state by the records' timestamps, which may be old. So the writer has one batch in flight, and searches the partition for
 * a batch whose outcome is in doubt before it sends that batch.
 */
import {
  apis,
  ErrorCode,
  incrementSequence,
  patchProducer,
  zeroUuid,
  type BatchProducer,
  type ProduceResponse,
} from '@jackdaw/protocol';
import { listOffsets } from '../admin/offsets.ts';
import { errorText } from '../error-texts.ts';
import { KafkaError } from '../errors.ts';
import { fetchBatches } from '../fetch-batches.ts';
import { eachFetchedBatch } from '../fetched-batches.ts';
import type { PackedBatch } from './batch-packer.ts';
import { CopyError } from './copy-error.ts';
import type { ClusterTopic } from './copy-params.ts';

export interface IdentifiedTopic extends ClusterTopic {
  readonly topicId: string;
}

const deliveryTimeoutMs = 120_000;
/** A process that was suspended for longer than this may have been overtaken by another run, so its next batch is in doubt. */
const maxIdleMs = 10_000;
const searchBytes = 4 * 1024 * 1024;
const lane = 'copy';
/** Another run has written the batch, or is about to. */
const sequenceErrors: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
]);

export class PartitionWriter {
  readonly #target: IdentifiedTopic;
  readonly #partition: number;
  #producer: BatchProducer;
  #offset: number;
  #lastActiveMs: number;

  constructor(target: IdentifiedTopic, partition: number, producer: BatchProducer, offset: number) {
    this.#target = target;
    this.#partition = partition;
    this.#producer = producer;
    this.#offset = offset;
    this.#lastActiveMs = this.#nowMs();
  }

  /** The producer id, epoch and sequence number of the next batch. */
  get producer(): BatchProducer {
    return this.#producer;
  }

  /** The next batch will be at or above this offset. */
  get offset(): number {
    return this.#offset;
  }

  async write(batch: PackedBatch): Promise<void> {
    const { cluster, topic } = this.#target;
    patchProducer(batch.bytes, this.#producer);
    let isInDoubt = this.#nowMs() - this.#lastActiveMs > maxIdleMs;
    const attempt = async (): Promise<void> => {
      if (isInDoubt && (await this.skipWritten([batch.count])) > 0) return;
      isInDoubt = true;
      this.#offset = (await this.#send(batch)) + batch.count;
      this.#advanceSequence(batch.count);
    };
    await cluster.retrying(attempt, { what: `write to ${topic}-${this.#partition}`, deadlineMs: deliveryTimeoutMs });
    this.#lastActiveMs = this.#nowMs();
  }

  /**
   * Searches the partition for the next batches, which have these record counts. Moves past the ones that have been written, and
   * returns their number.
   */
  async skipWritten(counts: readonly number[]): Promise<number> {
    const { cluster, topic } = this.#target;
    const partition = this.#partition;
    const { producerId, producerEpoch } = this.#producer;
    const sequences = [this.#producer.baseSequence];
    for (const count of counts) sequences.push(incrementSequence(sequences.at(-1) as number, count));
    const [start, end] = await listOffsets(cluster, [
      { topic, partition, at: 'earliest' },
      { topic, partition, at: 'latest' },
    ]);
    let written = 0;
    let offset = Math.max(this.#offset, start?.offset ?? 0);
    while (offset < (end?.offset ?? 0) && written < counts.length) {
      const from = [{ partition, offset }];
      const [range] = await fetchBatches(cluster, { topic, from, isolationLevel: 'read_uncommitted', maxBytes: searchBytes });
      if (range?.kind === 'later') continue;
      if (range?.kind !== 'data') {
        throw new KafkaError(ErrorCode.OFFSET_NOT_AVAILABLE, `${topic}-${partition} cannot be read at offset ${offset}`);
      }
      for (const { header } of eachFetchedBatch({ topic, ...range })) {
        offset = header.lastOffset + 1;
        const isOwn = header.producerId === producerId && header.producerEpoch === producerEpoch;
        const index = isOwn ? sequences.indexOf(header.baseSequence) : -1;
        if (index >= 0) written = Math.min(index + 1, counts.length);
        if (written < counts.length) continue;
        // The rest of the response may have later batches of this producer, which the next search must find.
        offset = index < counts.length ? offset : header.baseOffset;
        break;
      }
    }
    this.#offset = offset;
    for (const count of counts.slice(0, written)) this.#advanceSequence(count);
    return written;
  }

  /** Returns the batch's base offset. */
  async #send({ bytes, firstOffset }: PackedBatch): Promise<number> {
    const { cluster, topic, topicId } = this.#target;
    const partition = this.#partition;
    const leader = await cluster.leaderOf(topic, partition);
    await expectSameTopic(this.#target);
    const { requestTimeoutMs } = cluster.options;
    const topicData = [{ name: topic, topicId, partitionData: [{ index: partition, records: bytes }] }];
    const hasMoved = (): boolean => (cluster.cachedLeaderOf(topic, partition) ?? leader) !== leader;
    const response: ProduceResponse = await cluster.callLeader(
      leader,
      apis.produce,
      { transactionalId: null, acks: -1, timeoutMs: requestTimeoutMs, topicData },
      {
        lane,
        timeoutMs: requestTimeoutMs + 5_000,
        watch: { topics: [topic], hasMoved },
        ...(topicId === zeroUuid && { maxVersion: 12 }),
      },
    );
    const result = response.responses[0]?.partitionResponses[0];
    if (result?.errorCode === ErrorCode.NONE) return result.baseOffset;
    const code = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    const reason = result?.recordErrors[0]?.batchIndexErrorMessage ?? result?.errorMessage ?? errorText(code);
    const message = `${topic}-${partition} rejected the batch that starts at source offset ${firstOffset}: ${reason}`;
    throw new KafkaError(sequenceErrors.has(code) ? ErrorCode.OFFSET_NOT_AVAILABLE : code, message);
  }

  #advanceSequence(count: number): void {
    this.#producer = { ...this.#producer, baseSequence: incrementSequence(this.#producer.baseSequence, count) };
  }

  /** Uses the wall clock, because the monotonic clock stops while the machine sleeps. */
  #nowMs(): number {
    return this.#target.cluster.options.platform.clock.wallMs();
  }
}

export async function expectSameTopic({ cluster, topic, topicId }: IdentifiedTopic): Promise<void> {
  if ((await cluster.topic(topic)).topicId === topicId) return;
  throw new CopyError('TOPIC_REPLACED', `topic ${topic} was deleted and created again during the copy`);
}
