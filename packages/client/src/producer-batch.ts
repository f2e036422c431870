/**
 * A producer's per-partition state: the open batch, and the batches waiting to be sent or retried.
 *
 * A batch gets its sequence number when it is first sent and keeps it across retries, which lets the broker detect duplicates
 * (KIP-98). Retries are therefore queued ahead of new batches, in sequence order.
 */
import { assert, expectDefined } from '@jackdaw/base';
import { BatchBuilder, codecIdOf, decodeRecords, incrementSequence, patchProducer, type Codecs } from '@jackdaw/protocol';
import { noCodecs } from './fetched-batches.ts';
import type { CompressionName } from './producer-options.ts';
import { partitionKey, type DeliveryListener, type ProducerRecord } from './records.ts';

/** An upper bound on a record's size excluding its key, value and headers. */
const recordOverheadBytes = 24;
/** After a longer pause, the broker may have expired its state for the producer. */
const maxPipelinedPauseMs = 60_000;

export interface PendingRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  readonly timestamp: number;
  readonly sizeBytes: number;
  readonly listener: DeliveryListener;
}

/** The producer id and epoch from InitProducerId. Both are -1 for a non-idempotent producer. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isTransactional?: boolean;
}

export const noIdentity: ProducerIdentity = { producerId: -1, producerEpoch: -1 };

/** Encodes each record as it is added. Objects that wait for an acknowledgement would make garbage collections expensive. */
export class ProducerBatch {
  readonly queue: PartitionQueue;
  readonly createdAtMs: number;
  sizeBytes = 0;
  /** -1 until the batch is first sent, and always for a non-idempotent producer. */
  baseSequence = -1;
  /** The number of times that the batch has been sent. */
  attempts = 0;
  /** The names of the retriable errors that those attempts got, for the message of a timeout. */
  retriedErrors: Set<string> | null = null;
  /** The topic id that was used for the last attempt. */
  topicId: string | undefined;
  /** True if the last response was OUT_OF_ORDER_SEQUENCE_NUMBER, which proves that the batch is not in the log. */
  isOutOfOrder = false;
  readonly #builder: BatchBuilder;
  readonly #listeners: DeliveryListener[] = [];
  readonly #timestamps: number[] = [];
  /** Set when the batch is first sent. */
  #encoded: Uint8Array | undefined;
  #uncompressedBytes = 0;
  /** Whether `#encoded` has the current producer id, epoch and sequence number. */
  #isNumbered = false;

  constructor(queue: PartitionQueue, createdAtMs: number) {
    this.queue = queue;
    this.createdAtMs = createdAtMs;
    this.#builder = new BatchBuilder(queue.lastBatchBytes);
  }

  add(record: PendingRecord): void {
    this.#builder.add(record, record.timestamp);
    this.#listeners.push(record.listener);
    this.#timestamps.push(record.timestamp);
    this.sizeBytes += record.sizeBytes;
  }

  /** Finishes the batch and assigns its sequence number. The result is cached so that retries are identical. */
  bytes(
    identity: ProducerIdentity,
    encoding: { readonly compression: CompressionName; readonly codecs: Codecs | undefined },
  ): Uint8Array {
    if (this.#encoded !== undefined && this.#isNumbered) return this.#encoded;
    const { producerId, isTransactional = false } = identity;
    if (producerId >= 0) {
      this.baseSequence = this.queue.nextSequence;
      this.queue.nextSequence = incrementSequence(this.baseSequence, this.#listeners.length);
    }
    const producer = {
      producerId,
      producerEpoch: identity.producerEpoch + this.queue.epochBumps,
      baseSequence: this.baseSequence,
    };
    if (this.#encoded === undefined) {
      this.#uncompressedBytes = this.#builder.sizeBytes;
      const codec = codecIdOf(encoding.compression) ?? 0;
      this.#encoded = this.#builder.build({ ...producer, isTransactional, codec }, encoding.codecs);
    } else {
      assert(!isTransactional, 'a transaction is aborted instead of being renumbered');
      // A socket may still refer to the bytes of the earlier attempt.
      this.#encoded = this.#encoded.slice();
      patchProducer(this.#encoded, producer);
    }
    this.#isNumbered = true;
    return this.#encoded;
  }

  /** Forgets the sequence number, so that the batch is sent again under a new producer id or epoch. It must not be in the log. */
  resetSequence(): void {
    this.baseSequence = -1;
    this.attempts = 0;
    this.#isNumbered = false;
  }

  /** Decodes the records of a batch that has been sent. */
  records(codecs: Codecs | undefined): PendingRecord[] {
    const encoded = expectDefined(this.#encoded, 'the batch has been sent');
    return decodeRecords(encoded, codecs ?? noCodecs, { maxDecompressedBytes: this.#uncompressedBytes }).map((record, i) =>
      toPending(record, record.timestamp, this.#listeners[i] as DeliveryListener),
    );
  }

  /** Returns a batch with some of this one's records, which takes its place in the queue. */
  part(records: readonly PendingRecord[]): ProducerBatch {
    const part = new ProducerBatch(this.queue, this.createdAtMs);
    for (const record of records) part.add(record);
    part.baseSequence = this.baseSequence;
    part.attempts = this.attempts;
    return part;
  }

  succeed(baseOffset: number, logAppendTimeMs: number): void {
    const { topic, partition } = this.queue;
    this.#listeners.forEach((listener, i) => {
      const offset = baseOffset < 0 ? -1 : baseOffset + i;
      const timestamp = logAppendTimeMs >= 0 ? logAppendTimeMs : (this.#timestamps[i] as number);
      listener.resolve({ topic, partition, offset, timestamp });
    });
  }

  fail(error: Error): void {
    for (const listener of this.#listeners) listener.reject(error);
  }
}

export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  readonly key: string;
  /** The batch that is still accepting records. */
  open: ProducerBatch | undefined;
  /** The size at which the open batch is closed. */
  batchSizeBytes = 0;
  /** Closed batches in the order in which they must reach the broker. */
  readonly ready: ProducerBatch[] = [];
  readonly inFlight = new Set<ProducerBatch>();
  nextSequence = 0;
  /** The size of the last batch that was closed, as a guess at the next one's. */
  lastBatchBytes = 0;
  /** How far this partition's epoch is ahead of the one that InitProducerId returned. */
  epochBumps = 0;
  /** True once a rejected batch has left a gap in the sequence, until `bumpEpoch`. */
  needsEpochBump = false;
  /** The id of the topic in which a batch was last acknowledged, proving that the broker has state for this producer. */
  #acknowledgedTopicId: string | undefined;
  /** When the last acknowledged batch was created. */
  #acknowledgedBatchMs = 0;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
    this.key = partitionKey(topic, partition);
  }

  get isEmpty(): boolean {
    return this.open === undefined && this.ready.length === 0 && this.inFlight.size === 0;
  }

  /**
   * Whether the first ready batch may be sent now. To preserve ordering, a retry is sent alone: it waits for in-flight batches,
   * and later batches wait for it.
   */
  get canSend(): boolean {
    const next = this.ready[0];
    if (next === undefined || this.needsEpochBump) return false;
    if (next.attempts > 0) return this.inFlight.size === 0;
    for (const batch of this.inFlight) if (batch.attempts > 1) return false;
    return true;
  }

  /**
   * Whether another batch may be sent while some are in flight. A broker with no state for the producer accepts any first
   * sequence number, so if it rejected one batch and accepted the next, the retry of the first could never succeed.
   */
  canPipeline(topicId: string): boolean {
    if (this.inFlight.size === 0) return true;
    const pauseMs = (this.ready[0]?.createdAtMs ?? 0) - this.#acknowledgedBatchMs;
    return this.#acknowledgedTopicId === topicId && pauseMs <= maxPipelinedPauseMs;
  }

  onAcknowledged(batch: ProducerBatch): void {
    this.#acknowledgedTopicId = batch.topicId;
    this.#acknowledgedBatchMs = batch.createdAtMs;
  }

  /** Resets the sequence to 0 after the producer id or epoch has changed. */
  resetSequence(): void {
    this.nextSequence = 0;
    this.epochBumps = 0;
    this.#acknowledgedTopicId = undefined;
  }

  /**
   * Closes the gap that a rejected batch has left, by starting a new epoch in this partition only (KIP-360). The gap has kept all
   * later batches out of the log, so they can be renumbered. The new epoch also fences late copies of them.
   */
  bumpEpoch(): void {
    assert(this.inFlight.size === 0, 'the epoch changes only while nothing is in flight');
    const epochBumps = this.epochBumps + 1;
    this.resetSequence();
    this.epochBumps = epochBumps;
    this.needsEpochBump = false;
    for (const batch of this.ready) batch.resetSequence();
  }

  /** True while a batch with a smaller sequence number has not been acknowledged. */
  hasEarlier(batch: ProducerBatch): boolean {
    const isEarlier = (other: ProducerBatch): boolean =>
      other !== batch && other.baseSequence >= 0 && other.baseSequence < batch.baseSequence;
    return this.ready.some(isEarlier) || [...this.inFlight].some(isEarlier);
  }

  closeOpen(): void {
    if (this.open === undefined) return;
    this.ready.push(this.open);
    this.lastBatchBytes = this.open.sizeBytes;
    this.open = undefined;
  }

  /** Puts a failed batch back in the queue, in its original order. */
  requeue(batch: ProducerBatch): void {
    let at = 0;
    for (; at < this.ready.length; at++) {
      const other = this.ready[at] as ProducerBatch;
      if (other.attempts === 0) break;
      if (batch.baseSequence >= 0 ? other.baseSequence > batch.baseSequence : other.createdAtMs > batch.createdAtMs) break;
    }
    this.ready.splice(at, 0, batch);
  }
}

const noHeaders: PendingRecord['headers'] = [];

/** Converts a record's strings to bytes, and estimates its size. */
export function toPending(record: Omit<ProducerRecord, 'topic'>, nowMs: number, listener: DeliveryListener): PendingRecord {
  const key = toBytes(record.key);
  const value = toBytes(record.value);
  const given = record.headers ?? noHeaders;
  const headers = given.length === 0 ? noHeaders : given.map((header) => ({ key: header.key, value: toBytes(header.value) }));
  let sizeBytes = recordOverheadBytes + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) sizeBytes += header.key.length * 3 + (header.value?.length ?? 0) + 6;
  return { key, value, headers, timestamp: record.timestamp ?? nowMs, sizeBytes, listener };
}

export function toBytes(data: Uint8Array | string | null | undefined): Uint8Array | null {
  return typeof data === 'string' ? Buffer.from(data) : (data ?? null);
}
