/**
 * Delivers due records from a schedule topic to their targets, in rounds with a control record in the log before and after.
 *
 * The first control record states which records go where, with which sequence numbers. Once it is committed, the batches are
 * sent and retried until each target partition's leader responds. The sequence numbers deduplicate retries, even those by the
 * next leader.
 */
import { LruMap, maxOf, utf8Decode, type Offset } from '@jackdaw/base';
import { partitionForKey } from '@jackdaw/client';
import {
  DecompressedTooLargeError,
  duplicateIdMessage,
  ErrorCode,
  errorName,
  overlapIdPrefix,
  type ProduceResponse,
} from '@jackdaw/protocol';
import {
  compose,
  deliveredIdOf,
  encodeNotes,
  sizeOf,
  toDeadLetters,
  type Rejection,
  type RoundNote,
  type Route,
  type ScheduleNote,
  type Shipment,
  type StoredRecord,
  type Work,
} from '@jackdaw/schedule';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError } from '../../core/peers/peer-client.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';
import { retriableProduceErrors } from '../delivery/produce-errors.ts';
import type { CopyTask } from '../delivery/record-copier.ts';
import { jobIdScopeIn } from '../delivery/id-scope.ts';
import { findQueue, findTarget, hasRateLimit, type Target } from './delivery-targets.ts';
import { userOf } from './schedule-memory.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';
import { PendingRecords } from './pending-records.ts';

interface Producer {
  readonly id: number;
  /** The next sequence number for each target partition. */
  readonly nextSequences: Map<number, number>;
}

/** A delivery step failed and will be retried. */
export interface RouteBackoff {
  readonly delayMs: number;
  /** The reason to show to operators, or null if the problem is probably about to pass. */
  readonly stuckReason: string | null;
  /**
   * Set if the route's dead-letter topic cannot be written. Records that were bound for it because their target rejected them are
   * then retried at that target.
   */
  readonly deadLetterProblem?: string;
}

type SendOutcome =
  | { readonly kind: 'delivered' }
  | { readonly kind: 'rejected'; readonly rejection: Rejection }
  /** The target stored nothing, because some jobs are duplicates. Those are done, and the rejection lists the others. */
  | { readonly kind: 'duplicates'; readonly rejection: Rejection };
type ProduceResult = Pick<PartitionResponse, 'errorCode'> & Partial<PartitionResponse>;
type PartitionResponse = ProduceResponse['responses'][number]['partitionResponses'][number];
type SendResult = SendOutcome | { readonly kind: 'retry'; readonly reason: string };

/** The backoff for a retriable error, after which the same batch is sent again. */
const retryBackoffMs = 200;
/** The backoff when delivery is blocked until an operator acts. */
const blockedRetryMs = 5_000;
/** The backoff for a stored batch that is too large to read. Each attempt decompresses it up to the limit. */
const tooLargeRetryMs = 60_000;
/**
 * A route (the records of one writer for one target) is reported as stuck after retriable errors for this long, which is longer
 * than a failover takes.
 */
const stuckAfterMs = 10_000;
const timeoutMs = 10_000;
const maxProducers = 1_000;
const maxSequence = 2_000_000_000;

/** Errors that are retried with a new producer id. */
const sequenceErrors: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

export class DeliveryRounds {
  readonly #options: ScheduleLeaderOptions;
  readonly #records: PendingRecords;
  /** The producer for each route and target topic. */
  readonly #producers = new LruMap<string, Producer>(maxProducers);
  /** The outcome of each shipment (one batch for one target partition) whose delivery round has not finished. */
  readonly #outcomes = new Map<string, SendOutcome>();
  /** The monotonic time since which each route has had only retriable errors. */
  readonly #failingSinceMs = new WeakMap<Route, number>();
  readonly #sentRounds = new WeakSet<RoundNote>();
  readonly #hasFreedId: (offset: Offset) => boolean;
  #nextPartition = 0;

  constructor(options: ScheduleLeaderOptions, hasFreedId: (offset: Offset) => boolean) {
    this.#hasFreedId = hasFreedId;
    this.#options = options;
    this.#records = new PendingRecords(options);
  }

  /**
   * Runs the next delivery step of a route: begins a round, or sends one. Resolves to null if the step appended its control
   * record, whose replay triggers the following step. Otherwise resolves to the backoff before a retry.
   */
  async advance(work: Work): Promise<RouteBackoff | null> {
    const step = work.kind === 'begin' ? this.#begin(work) : this.#send(work.route, work.round);
    const backoff = await step.catch(backOffIfTooLarge);
    if (backoff === null) this.#failingSinceMs.delete(work.route);
    if (backoff?.delayMs !== retryBackoffMs) return backoff;
    const nowMs = this.#options.broker.clock.monotonicMs();
    const sinceMs = this.#failingSinceMs.get(work.route) ?? nowMs;
    this.#failingSinceMs.set(work.route, sinceMs);
    return nowMs - sinceMs < stuckAfterMs ? { ...backoff, stuckReason: null } : backoff;
  }

  async #begin(work: Work & { readonly kind: 'begin' }): Promise<RouteBackoff | null> {
    const { route, offsets } = work;
    const { replica, broker } = this.#options;
    // Check that the control record can be appended before getting a producer id, or each failed attempt would use one up.
    if (!this.#canAppend) return this.#appendBackoff();
    const found = await findTarget(route.name, this.#options);
    if (found.kind === 'later') {
      broker.onBlocked(replica.topicName, found.reason);
      const backoff = { delayMs: blockedRetryMs, stuckReason: found.reason };
      return route.name.target === toDeadLetters ? { ...backoff, deadLetterProblem: found.reason } : backoff;
    }
    const atMs = broker.clock.wallMs();
    if (found.kind === 'never')
      return this.#appendControlRecord({ kind: 'failed', route: route.name, atMs, offsets, reason: found.reason });
    const key = JSON.stringify([route.name, found.topicId]);
    const producer = await this.#producerFor(key);
    if (producer === null) return retrySoon('the controller has not assigned a producer id');
    return await broker.copier.read(this.#copyTask(route.name, found.maxMessageBytes), () =>
      this.#beginRound(work, found, key, producer, atMs),
    );
  }

  async #beginRound(
    { route, offsets, reasons }: Work & { readonly kind: 'begin' },
    found: Target,
    key: string,
    producer: Producer,
    atMs: number,
  ): Promise<RouteBackoff | null> {
    const { records, missing } = await this.#records.read(offsets, { maxMessageBytes: found.maxMessageBytes });
    if (missing.length > 0) return this.#appendControlRecord({ kind: 'dropped', route: route.name, offsets: missing });
    const tooLarge = route.name.target === toDeadLetters ? null : firstTooLarge(records, found.topic);
    if (tooLarge !== null) return this.#appendControlRecord({ kind: 'failed', route: route.name, atMs, ...tooLarge });
    const shipments = this.#shipments(found, { offsets, reasons, records, producer });
    this.#records.keep(records);
    const { topic, topicId } = found;
    const backoff = this.#appendControlRecord({
      kind: 'round',
      route: route.name,
      topic,
      topicId,
      producerId: producer.id,
      atMs,
      shipments,
    });
    if (backoff !== null) this.#producers.delete(key);
    return backoff;
  }

  /** Splits the records that were read into one shipment per target partition. */
  #shipments(
    { topic, partitions, partition, maxMessageBytes }: Target,
    from: Pick<Work & { kind: 'begin' }, 'offsets' | 'reasons'> & {
      readonly records: ReadonlyMap<Offset, StoredRecord>;
      readonly producer: Producer;
    },
  ): Shipment[] {
    const { offsets, reasons, records, producer } = from;
    const byPartition = new Map<number, { offsets: Offset[]; reasons: string[]; sizeBytes: number }>();
    const carriesIds = reasons.length === 0 && findQueue(this.#options)?.jobTopic === topic;
    // Records without a key share one batch, unless each partition has only its share of a rate limit.
    const sticky = carriesIds && hasRateLimit(topic, this.#options.broker) ? null : (partition ?? this.#nextPartition++);
    const ids = new Set<string>();
    const prefersIds = carriesIds && jobIdScopeIn(this.#options.broker.image(), topic) === 'queue';
    for (const [index, offset] of offsets.entries()) {
      const record = records.get(offset);
      if (record === undefined) break;
      const id = carriesIds ? deliveredIdOf(record.headers) : null;
      let pinned = partition;
      let hashed = record.key ?? id;
      if (id !== null) {
        // The target rejects a batch that has an id twice, so the second one goes in the next round.
        const text = utf8Decode(id);
        if (ids.has(text)) break;
        ids.add(text);
        if (text.startsWith(overlapIdPrefix)) {
          // An occurrence must meet its predecessor even after partitions are added. A repeating job stays in its partition.
          if (record.key === null) pinned = this.#options.replica.partition % partitions;
        } else if (prefersIds && !this.#wasPartitionedByKey(record, id)) hashed = id;
      }
      const chosen =
        pinned ?? (hashed === null ? (sticky ?? this.#nextPartition++) % partitions : partitionForKey(hashed, partitions));
      const shipment = byPartition.get(chosen) ?? { offsets: [], reasons: [], sizeBytes: 0 };
      shipment.sizeBytes += sizeOf(record) + (reasons[index]?.length ?? 0);
      // The batch is full, so the remaining records go in the next round. A single oversized record is still sent: it may fit
      // once compressed, and otherwise the target rejects it.
      if (shipment.sizeBytes > maxMessageBytes && shipment.offsets.length > 0) break;
      shipment.offsets.push(offset);
      if (reasons.length > 0) shipment.reasons.push(reasons[index] ?? '');
      byPartition.set(chosen, shipment);
    }
    return Array.from(byPartition, ([to, shipment]) => {
      const baseSequence = producer.nextSequences.get(to) ?? 0;
      producer.nextSequences.set(to, baseSequence + shipment.offsets.length);
      const common = { partition: to, baseSequence, offsets: shipment.offsets };
      if (ids.size > 0) return { ...common, freedIds: shipment.offsets.filter(this.#hasFreedId) };
      return reasons.length > 0 ? { ...common, reasons: shipment.reasons } : common;
    });
  }

  /** Release 0.8.0 partitions a job by its key, with or without a delay. Such a job must stay with its possible duplicates. */
  #wasPartitionedByKey({ key }: StoredRecord, id: Uint8Array): boolean {
    const { replica, broker } = this.#options;
    const count = broker.image().topicsById.get(replica.topicId)?.partitions.size ?? 1;
    return key !== null && partitionForKey(key, count) === replica.partition && partitionForKey(id, count) !== replica.partition;
  }

  async #send({ name }: Route, round: RoundNote): Promise<RouteBackoff | null> {
    const { replica, broker } = this.#options;
    const keys = round.shipments.map(({ partition, baseSequence }) => `${round.producerId}/${partition}/${baseSequence}`);
    const isFirstAttempt = !this.#sentRounds.has(round);
    this.#sentRounds.add(round);
    let retryReason = '';
    await Promise.all(
      round.shipments.map(async (shipment, index) => {
        const key = keys[index] ?? '';
        if (this.#outcomes.has(key)) return;
        const outcome = await this.#sendBatch(round, shipment);
        if (outcome.kind === 'retry') retryReason = outcome.reason;
        else this.#outcomes.set(key, outcome);
      }),
    );
    if (keys.some((key) => !this.#outcomes.has(key))) {
      broker.onBlocked(replica.topicName, retryReason);
      return retrySoon(retryReason);
    }
    const outcomes = keys.flatMap((key) => this.#outcomes.get(key) ?? []);
    const rejections = outcomes.flatMap((outcome) => (outcome.kind === 'delivered' ? [] : outcome.rejection));
    for (const key of keys) this.#outcomes.delete(key);
    const willBeRetried =
      name.target === toDeadLetters || broker.topicConfigs.scheduledOf(replica.topicName)?.deadLetterTopic === '';
    const final = rejections.find(({ isFinal }) => isFinal);
    if (final !== undefined && willBeRetried) broker.onBlocked(replica.topicName, final.reason);
    const backoff = this.#appendControlRecord({
      kind: 'settled',
      route: name,
      atMs: broker.clock.wallMs(),
      refusals: rejections,
    });
    if (rejections.length > 0) this.#resetProducer(round, outcomes, isFirstAttempt && backoff === null);
    return backoff;
  }

  /**
   * A rejected batch leaves a gap in the sequence numbers, so the route normally needs a new producer. Duplicates are too common
   * for that, because the target remembers each producer for a day. Their sequence numbers are used again, but only if no other
   * copy of the batch can still arrive: the target would store that copy, and take the next batch for its retry.
   */
  #resetProducer(round: RoundNote, outcomes: readonly SendOutcome[], isOnlyAttempt: boolean): void {
    const key = JSON.stringify([round.route, round.topicId]);
    const producer = this.#producers.get(key);
    if (!isOnlyAttempt || producer?.id !== round.producerId || outcomes.some(({ kind }) => kind === 'rejected')) {
      this.#producers.delete(key);
      return;
    }
    for (const [index, { partition, baseSequence }] of round.shipments.entries()) {
      if (outcomes[index]?.kind === 'duplicates') producer.nextSequences.set(partition, baseSequence);
    }
  }

  async #sendBatch(round: RoundNote, shipment: Shipment): Promise<SendResult> {
    const { broker } = this.#options;
    const { offsets, partition } = shipment;
    const { topic, topicId } = round;
    const target = broker.image().topicsById.get(topicId);
    if (target === undefined) {
      // The target's topic id is gone. If a topic of that name exists, the records can be retried against it: it was re-created,
      // or this round began in the source cluster of a mirror.
      const isFinal = broker.image().topicByName(topic) === null;
      return rejected({ offsets, reason: `The topic ${topic} no longer exists.`, isFinal });
    }
    const leader = target.partitions.get(partition)?.leader ?? -1;
    if (leader < 0) return { kind: 'retry', reason: `${topic}-${partition} has no leader` };
    const { maxMessageBytes } = broker.topicConfigs.of(topic);
    const outcome = await broker.copier.copy(
      this.#copyTask(round.route, maxMessageBytes),
      () => this.#buildBatch(round, shipment, maxMessageBytes),
      (bytes) => this.#produce(leader, { topicId, partition, bytes }),
    );
    if ('reason' in outcome) return rejected(outcome);
    const { errorCode, errorMessage = null, recordErrors = [] } = outcome;
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) return { kind: 'delivered' };
    const detail = errorMessage === null ? errorName(errorCode) : `${errorName(errorCode)}, ${errorMessage}`;
    if (retriableProduceErrors.has(errorCode)) {
      return { kind: 'retry', reason: `${topic}-${partition} is not accepting writes: ${detail}` };
    }
    const duplicates = new Set(
      recordErrors.flatMap((one) => (one.batchIndexErrorMessage === duplicateIdMessage ? one.batchIndex : [])),
    );
    if (duplicates.size > 0) {
      const others = offsets.filter((_, index) => !duplicates.has(index));
      return { kind: 'duplicates', rejection: { offsets: others, reason: duplicateIdMessage, isFinal: false } };
    }
    return rejected({ offsets, reason: `${topic} rejected the record: ${detail}`, isFinal: !sequenceErrors.has(errorCode) });
  }

  #copyTask({ writer }: Route['name'], maxRecordBytes: number): CopyTask {
    return { user: userOf(writer), source: this.#options.replica.topicName, maxRecordBytes };
  }

  async #buildBatch(round: RoundNote, shipment: Shipment, maxMessageBytes: number): Promise<Uint8Array | { skipped: Rejection }> {
    const { replica, broker } = this.#options;
    const { offsets } = shipment;
    const { records, missing } = await this.#records.read(offsets, { isComplete: true, maxMessageBytes });
    if (missing.length > 0) return { skipped: { offsets, reason: 'Some of these records were deleted.', isFinal: false } };
    // Check the size again at send time: an older release may have begun this round, or max.message.bytes may have been lowered
    // since it began.
    const tooLarge = shipment.reasons === undefined ? firstTooLarge(records, round.topic) : null;
    if (tooLarge !== null) return { skipped: { offsets, reason: tooLarge.reason, isFinal: true } };
    const isRetry = broker.topicConfigs.scheduledOf(replica.topicName)?.kind === 'retry';
    const origin = { topic: replica.topicName, partition: replica.partition, isRetry };
    return compose(round, shipment, { records, codecs: broker.codecs, maxBytes: maxMessageBytes, origin });
  }

  async #produce(
    leader: number,
    { topicId, partition: index, bytes }: { readonly topicId: string; readonly partition: number; readonly bytes: Uint8Array },
  ): Promise<ProduceResult> {
    const request = { acks: -1, timeoutMs, topicData: [{ topicId, partitionData: [{ index, records: bytes }] }] };
    try {
      const { peers } = this.#options.broker;
      const { responses } = await peers.call(leader, peerApis.produce, { request, timeoutMs: 2 * timeoutMs });
      return responses[0]?.partitionResponses[0] ?? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR };
    } catch (error) {
      if (error instanceof PeerError) return { errorCode: error.errorCode };
      throw error;
    }
  }

  /** Returns the route's producer. It is reused, because the target keeps state for each producer id for a day. */
  async #producerFor(key: string): Promise<Producer | null> {
    const known = this.#producers.get(key);
    this.#producers.delete(key);
    const isUsable = known !== undefined && maxOf(known.nextSequences.values(), 0) < maxSequence;
    try {
      const producer = isUsable ? known : { id: await this.#options.broker.nextProducerId(), nextSequences: new Map() };
      this.#producers.set(key, producer);
      return producer;
    } catch (error) {
      if (error instanceof ControllerError) return null;
      throw error;
    }
  }

  /** Control records have the same requirements as acks=all writes (A13). */
  get #canAppend(): boolean {
    return this.#options.leader.checkAppend(-1) === ErrorCode.NONE;
  }

  /** Appends a control record. Returns null on success, and otherwise the retry backoff. */
  #appendControlRecord(note: ScheduleNote): RouteBackoff | null {
    const { replica, leader, broker } = this.#options;
    if (!this.#canAppend) return this.#appendBackoff();
    const result = replica.append(leader, encodeNotes([note], broker.clock.wallMs()));
    return result.kind === 'appended' ? null : this.#appendBackoff(result.kind === 'error' ? result.error : undefined);
  }

  #appendBackoff(errorCode = this.#options.leader.checkAppend(-1)): RouteBackoff {
    return retrySoon(`${this.#options.replica.name} is not accepting writes: ${errorName(errorCode)}`);
  }
}

/**
 * Turns a stored batch that exceeds the broker's decompression limit into a long backoff, and rethrows other errors. The batch's
 * records stay pending until an operator raises the limit.
 */
function backOffIfTooLarge(error: unknown): RouteBackoff {
  if (!(error instanceof DecompressedTooLargeError) || error.reason === 'memory') throw error;
  const stuckReason = `a stored batch is too large to read: its ${error.message}. Raise jackdaw.max.batch.bytes`;
  return { delayMs: tooLargeRetryMs, stuckReason };
}

function retrySoon(stuckReason: string): RouteBackoff {
  return { delayMs: retryBackoffMs, stuckReason };
}

/** Finds a record that is too large to copy, and so cannot be delivered. */
function firstTooLarge(records: ReadonlyMap<Offset, StoredRecord>, topic: string): Omit<Rejection, 'isFinal'> | null {
  for (const { offset, omitted } of records.values()) {
    if (omitted !== undefined) return { offsets: [offset], reason: `Delivery to ${topic} failed: ${omitted.reason}.` };
  }
  return null;
}

function rejected(rejection: Rejection): SendOutcome {
  return { kind: 'rejected', rejection };
}
