/**
 * Produces the dead-letter records of one share partition to the group's dead-letter topic (KIP-1191).
 *
 * Kafka drops the record after five attempts. This writer keeps retrying until the topic is usable and has a leader, or the
 * group no longer has a dead-letter topic. A batch whose response was lost is resent with the same sequence numbers, so it is
 * written once. A duplicate is possible only if the leader fails after producing a record but before persisting that it did.
 */
import { Backoff, floorIndex, rethrowIfAssertion, type Clock, type Offset, type Timers } from '@jackdaw/base';
import type { ConfigView, MetadataImage } from '@jackdaw/metadata';
import {
  batchHeaderBytes,
  CorruptCompressedError,
  CorruptRecordError,
  DecompressedTooLargeError,
  defaultDeadLetterTopic,
  encodeBatch,
  ErrorCode,
  errorName,
  isError,
  RecordCursor,
  toErrorCode,
  type RecordToWrite,
} from '@jackdaw/protocol';
import { logBatches, type DeadLetters, type SharePartitionKey } from '@jackdaw/share';
import { readBothTiers } from '../../core/fetch/both-tiers.ts';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { type PeerClient, PeerError } from '../../core/peers/peer-client.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import {
  copyOriginal,
  deadLetterContentOf,
  maxCopiedHeaders,
  sizeOf,
  type Failure,
  type Original,
} from './dead-letter-content.ts';
import { resolveDeadLetterPartition, type DeadLetterPartition } from '../delivery/dead-letter-target.ts';
import { retriableProduceErrors } from '../delivery/produce-errors.ts';
import { maxDecompressedBytesPerTask, type RecordCopier } from '../delivery/record-copier.ts';
import { resolveDefaultDeadLetterPartition } from './default-dead-letter-topic.ts';
import type { ShareGroupConfig } from './share-group-config.ts';

/** The broker services shared by all dead-letter writers. */
export interface DeadLetterContext {
  readonly view: ConfigView;
  readonly copier: RecordCopier;
  readonly peers: PeerClient;
  readonly topicConfigs: TopicConfigs;
  readonly nextProducerId: () => Promise<number>;
  /** Creates the topic. Resolves when it is usable, or after a short wait. */
  readonly createTopic: (name: string) => Promise<void>;
  readonly onBlocked: (groupId: string, topic: string, reason: string) => void;
}

export interface DeadLetterWriterOptions extends DeadLetterContext {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly key: SharePartitionKey;
  readonly leaderPartition: LeaderPartition;
  readonly config: () => ShareGroupConfig;
  /** Returns false once this share partition has been unloaded, for example after a leader change. */
  readonly isActive: () => boolean;
  /** Returns the error that a member reported for the record. */
  readonly failureOf: (offset: Offset) => Failure;
}

type WriteResult = { readonly kind: 'written'; readonly count: number } | { readonly kind: 'retry'; readonly reason: string };

interface Producer {
  readonly id: number;
  readonly topicId: string;
  readonly partition: number;
  nextSequence: number;
}

interface BatchFormat {
  readonly maxBytes: number;
  /**
   * Set for the default topic, whose readers may have no access to the source topic. Even a worker's error is left out, because
   * it can quote the record.
   */
  readonly isLocationOnly: boolean;
}

const noOriginals = { records: new Map<Offset, Original>(), endOffset: Infinity };
const noFailure: Failure = { error: undefined, details: undefined };

const initialBackoffMs = 50;
const maxBackoffMs = 5_000;
const timeoutMs = 10_000;
/** The maximum size of one read from the source log. */
const maxReadBytes = 1 << 20;
/**
 * The size limit of a dead-letter batch, unless it holds a single larger record. It applies even if the topic accepts larger
 * batches, because consumers must read whole batches.
 */
const targetBatchBytes = 1024 * 1024;

export class DeadLetterWriter {
  readonly #options: DeadLetterWriterOptions;
  #producer: Producer | null = null;
  /**
   * The record count of the batch in flight, or null. Only the count is kept and a retry rebuilds the batch, so that a blocked
   * partition holds no records in memory.
   */
  #openCount: number | null = null;
  /** The number of dead-letter records written by this writer. */
  written = 0;

  constructor(options: DeadLetterWriterOptions) {
    this.#options = options;
  }

  /**
   * Resolves when every record has been dead-lettered, or when that is no longer required. `onWritten` is awaited after each
   * batch to persist progress, so that the next leader does not write it again. The ranges must be ascending, and one batch can
   * cover many of them.
   */
  async write(ranges: readonly DeadLetters[], onWritten: (part: readonly DeadLetters[]) => Promise<void>): Promise<void> {
    const { key, leaderPartition, timers, config, isActive, onBlocked } = this.#options;
    let remaining = ranges;
    const backoff = new Backoff(initialBackoffMs, maxBackoffMs);
    while (remaining.length > 0 && isActive()) {
      const { deadLetterTopic } = config();
      if (deadLetterTopic === null) break;
      // The group is consuming its own dead-letter topic. Write no copies, or it would consume and reject them forever.
      if (deadLetterTopic === leaderPartition.replica.topicName) break;
      const outcome = await this.#writeSome(deadLetterTopic, remaining).catch((error: unknown) => {
        rethrowIfAssertion(error);
        return retry(String(error));
      });
      if (outcome.kind === 'written') {
        const { head, tail } = splitAfter(remaining, outcome.count);
        await onWritten(head);
        remaining = tail;
        backoff.reset();
      } else {
        if (backoff.retries > 0) onBlocked(key.groupId, deadLetterTopic, outcome.reason);
        await sleep(timers, backoff.nextMs());
      }
    }
    this.#openCount = null;
  }

  /** Writes one batch. */
  async #writeSome(topic: string, deadLetters: readonly DeadLetters[]): Promise<WriteResult> {
    const { leaderPartition, image, view, createTopic } = this.#options;
    const target =
      topic === defaultDeadLetterTopic
        ? resolveDefaultDeadLetterPartition(image())
        : resolveDeadLetterPartition(topic, leaderPartition.replica.partition, { image: image(), view });
    if (target.kind === 'mustBeCreated') {
      await createTopic(topic);
      return retry('it is being created');
    }
    if (target.kind === 'unusable') return retry(target.reason);
    if (target.leader < 0) return retry('it has no leader');
    const producer = await this.#producerFor(target);
    if (producer === null) return retry('failed to get a producer id from the controller');
    const { maxMessageBytes } = this.#options.topicConfigs.of(topic);
    const errorCode = await this.#options.copier.copy(
      // Dead-letter records belong to no user, and anyone can create many groups. For fair scheduling, all groups therefore count
      // as one user.
      { user: 'dead letters', source: this.#options.key.groupId, maxRecordBytes: maxMessageBytes },
      () =>
        this.#buildBatch(deadLetters, producer, { maxBytes: maxMessageBytes, isLocationOnly: topic === defaultDeadLetterTopic }),
      (batch) => this.#send(target, batch),
    );
    const count = this.#openCount ?? 0;
    if (errorCode === ErrorCode.NONE) {
      this.#openCount = null;
      if (this.#producer !== null) this.#producer.nextSequence += count;
      this.written += count;
      return { kind: 'written', count };
    }
    if (!retriableProduceErrors.has(errorCode)) this.#producer = null;
    return retry(errorName(errorCode));
  }

  async #producerFor({ topicId, partition }: DeadLetterPartition): Promise<Producer | null> {
    if (this.#producer?.topicId === topicId && this.#producer.partition === partition) return this.#producer;
    const id = await this.#nextProducerId();
    this.#openCount = null;
    this.#producer = id === null ? null : { id, topicId, partition, nextSequence: 0 };
    return this.#producer;
  }

  async #buildBatch(
    deadLetters: readonly DeadLetters[],
    { id: producerId, nextSequence: baseSequence }: Producer,
    format: BatchFormat,
  ): Promise<Uint8Array | { skipped: ErrorCode }> {
    const retried = this.#openCount;
    const records = await this.#compose(retried === null ? deadLetters : splitAfter(deadLetters, retried).head, format);
    // The rebuilt batch differs from the one being retried, because of retention or a config change. The first attempt may have
    // used up its sequence numbers, so a new producer id is needed.
    if (retried !== null && records.length !== retried) return { skipped: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER };
    this.#openCount = records.length;
    return encodeBatch({ records, producerId, producerEpoch: 0, baseSequence });
  }

  async #nextProducerId(): Promise<number | null> {
    try {
      return await this.#options.nextProducerId();
    } catch (error) {
      if (error instanceof ControllerError) return null;
      throw error;
    }
  }

  async #send({ leader, topicId, partition: index }: DeadLetterPartition, records: Uint8Array): Promise<ErrorCode> {
    const request = { acks: -1, timeoutMs, topicData: [{ topicId, partitionData: [{ index, records }] }] };
    try {
      const { responses } = await this.#options.peers.call(leader, peerApis.produce, { request, timeoutMs: 2 * timeoutMs });
      return toErrorCode(responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
    } catch (error) {
      if (error instanceof PeerError) return error.errorCode;
      throw error;
    }
  }

  /** Builds as many dead-letter records as fit in one batch. */
  async #compose(ranges: readonly DeadLetters[], { maxBytes, isLocationOnly }: BatchFormat): Promise<RecordToWrite[]> {
    const { records: originals, endOffset } = isLocationOnly ? noOriginals : await this.#originals(ranges, maxBytes);
    const timestamp = this.#options.clock.wallMs();
    const records: RecordToWrite[] = [];
    let sizeBytes = batchHeaderBytes;
    for (const { offset, deadLetters } of eachOffset(ranges)) {
      if (offset >= endOffset) break;
      const content = deadLetterContentOf(
        originals.get(offset),
        this.#headersOf(offset, deadLetters),
        isLocationOnly ? noFailure : this.#options.failureOf(offset),
        maxBytes - batchHeaderBytes,
      );
      sizeBytes += sizeOf(content);
      if (sizeBytes > Math.min(maxBytes, targetBatchBytes) && records.length > 0) break;
      records.push({ ...content, timestamp });
    }
    return records;
  }

  #headersOf(offset: Offset, { deliveryCount, isRejected }: DeadLetters): { key: string; value: Uint8Array }[] {
    const { key, leaderPartition } = this.#options;
    const texts = {
      topic: leaderPartition.replica.topicName,
      partition: key.partition,
      offset,
      group: key.groupId,
      'delivery.count': deliveryCount,
      message: isRejected ? 'Offset rejected by client.' : 'Offset delivery count exceeded the threshold.',
    };
    return [
      ...Object.entries(texts).map(([name, value]) => ({ key: `__dlq.errors.${name}`, value: Buffer.from(String(value)) })),
      // The source's topic id lets a redrive detect that the topic was re-created, where the same offset is a different record.
      { key: '__dlq.jackdaw.topic.id', value: Buffer.from(key.topicId) },
    ];
  }

  /** Copies the records that fit in one batch, with a single log read. Deleted and oversized records are omitted. */
  async #originals(
    ranges: readonly DeadLetters[],
    maxBytes: number,
  ): Promise<{ records: ReadonlyMap<Offset, Original>; endOffset: Offset }> {
    const { firstOffset, lastOffset: lastOfFirstRange } = ranges[0] as DeadLetters;
    const { lastOffset } = ranges.at(-1) as DeadLetters;
    const { leaderPartition, config, copier, topicConfigs } = this.#options;
    const { replica } = leaderPartition;
    const { bounds } = replica;
    const records = new Map<Offset, Original>();
    const endOffset = lastOffset + 1;
    if (!config().copiesDeadLetters) return { records, endOffset };
    if (firstOffset < bounds.logStartOffset) return { records, endOffset: Math.min(endOffset, bounds.logStartOffset) };
    // Read up to the log end offset. These records were delivered, so they are committed even if a new leader's high watermark
    // has not reached them yet.
    const maxOffset = bounds.logEndOffset;
    const read = await readBothTiers(leaderPartition, {
      fetchOffset: firstOffset,
      maxOffset,
      maxBytes: maxReadBytes,
      minOneBatch: true,
    });
    // If the log is unreadable, throw instead of writing dead-letter records without their keys and values. The write is retried
    // once the log is repaired, or by the next leader, whose replica may be intact.
    if (isError(read)) throw new Error(`${replica.name} could not be read (${errorName(read)})`);
    if (read.kind === 'corrupt') throw new Error(`${replica.name} is corrupt at offset ${read.baseOffset}`);
    // Retention may have run during the read.
    if (read.kind === 'outOfRange' && firstOffset < bounds.logStartOffset) return await this.#originals(ranges, maxBytes);
    if (read.kind !== 'data' || read.nextOffset <= firstOffset) {
      // Give up on copying the first range only. The later ranges may still be readable.
      return { records, endOffset: lastOfFirstRange + 1 };
    }
    const maxDecompressedBytes = topicConfigs.decompressionCeilingBytes;
    let copiedBytes = 0;
    let copiedHeaders = 0;
    let decompressedBytes = 0;
    // Returns the offset of the first record that has to wait for the next batch, or null.
    const copyFrom = (uncompressed: Uint8Array, baseOffset: Offset): Offset | null => {
      decompressedBytes += uncompressed.length;
      for (const cursor = new RecordCursor(uncompressed); !cursor.isAtEnd();) {
        cursor.advance();
        const offset = baseOffset + cursor.offsetDelta;
        if (offset > lastOffset) break;
        const original = includes(ranges, offset) ? copyOriginal(cursor, maxBytes) : null;
        if (original === null) continue;
        copiedBytes += sizeOf(original);
        copiedHeaders += original.headers === null ? 0 : cursor.headersCount;
        if (records.size > 0 && (copiedBytes > Math.min(maxBytes, targetBatchBytes) || copiedHeaders > maxCopiedHeaders))
          return offset;
        records.set(offset, original);
      }
      return null;
    };
    for (const { bytes, firstOffset: first } of logBatches(read.chunks, null)) {
      if (first > lastOffset) break;
      if (decompressedBytes > maxDecompressedBytesPerTask && first > firstOffset) return { records, endOffset: first };
      const stopOffset = await copier
        .withRecords(bytes, maxDecompressedBytes, (all) => copyFrom(all, first))
        .catch(skipUnreadable);
      if (stopOffset !== null) return { records, endOffset: stopOffset };
    }
    return { records, endOffset: Math.min(endOffset, read.nextOffset) };
  }
}

function* eachOffset(ranges: readonly DeadLetters[]): Generator<{ offset: Offset; deadLetters: DeadLetters }, void> {
  for (const deadLetters of ranges) {
    for (let offset = deadLetters.firstOffset; offset <= deadLetters.lastOffset; offset++) yield { offset, deadLetters };
  }
}

/** Splits ranges into their first `count` records and the rest. */
function splitAfter(ranges: readonly DeadLetters[], count: number): { head: DeadLetters[]; tail: DeadLetters[] } {
  const head: DeadLetters[] = [];
  const tail: DeadLetters[] = [];
  let left = count;
  for (const range of ranges) {
    const size = range.lastOffset - range.firstOffset + 1;
    if (left >= size) head.push(range);
    else if (left <= 0) tail.push(range);
    else {
      head.push({ ...range, lastOffset: range.firstOffset + left - 1 });
      tail.push({ ...range, firstOffset: range.firstOffset + left });
    }
    left -= size;
  }
  return { head, tail };
}

/** Ignores an unreadable batch, which may be the very reason why its records are being dead-lettered. */
export function skipUnreadable(error: unknown): null {
  // A failed allocation may succeed when the write is retried.
  if (error instanceof DecompressedTooLargeError && error.reason === 'memory') throw error;
  if ([CorruptRecordError, CorruptCompressedError, DecompressedTooLargeError].some((one) => error instanceof one)) return null;
  throw error;
}

/** Whether one of the ascending ranges contains the offset. */
function includes(ranges: readonly DeadLetters[], offset: Offset): boolean {
  return offset <= (ranges[floorIndex(ranges, offset, ({ firstOffset }) => firstOffset)]?.lastOffset ?? -1);
}

function retry(reason: string): WriteResult {
  return { kind: 'retry', reason };
}
