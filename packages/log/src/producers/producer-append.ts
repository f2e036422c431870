/**
 * Validates a producer's batches against its state, and computes the state after the append.
 *
 * The rules and their order are those of Kafka 4.4's ProducerAppendInfo. The checks work on a copy of the producer's entry,
 * which replaces the original only after the write succeeds, so a failed write leaves no trace (C14).
 *
 * There is one deliberate difference. A batch older than the five retained ones gets DUPLICATE_SEQUENCE_NUMBER (C2), which
 * producers treat as success. Kafka 4.4 returns OUT_OF_ORDER_SEQUENCE_NUMBER, which they treat as fatal. This applies only to
 * sequences known to be in the log, and not to a batch that precedes the producer's first appended one.
 */

import { noOwner, NumberMap, sometimes } from '@jackdaw/base';
import type { Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerEpoch,
  ErrorCode,
  incrementSequence,
  isControlBatch,
  isTransactionalBatch,
  readEndTxnMarker,
} from '@jackdaw/protocol';
import {
  addProducerBatch,
  emptyProducerEntry,
  everyProducerId,
  firstSequenceOf,
  isInSequence,
  lastSequenceOf,
  sequenceDistance,
  setProducerEpoch,
  type ProducerEntry,
} from './producer-entry.ts';
import { noRow, type ProducerTable } from './producer-table.ts';

const maxProducerEpoch = 0x7fff;
/** Sequence numbers wrap around, so two can be ordered only if they are less than this far apart. */
const sequenceHorizon = 0x4000_0000;

/** The source of an append (Kafka's AppendOrigin). Clients get sequence checks, and coordinators only epoch checks. */
export type AppendOrigin = 'client' | 'coordinator' | 'replication';

export interface ProducerCheckContext {
  origin: AppendOrigin;
  /** The transaction version of a marker, or 0 for data batches. */
  transactionVersion: number;
  verification: { lowestSequence: number; supportsEpochBump: boolean; isOver?: boolean } | undefined;
}

export interface Rejection {
  error: ErrorCode;
  message: string;
}

/** A transaction that is ended by a marker in the current append. */
export interface CompletedTransaction {
  producerId: number;
  firstOffset: Offset;
  /** Offset of the marker. */
  lastOffset: Offset;
  isAborted: boolean;
}

/** The working copy for one producer within one append. */
export interface ProducerUpdate {
  /** Whether the producer had an epoch, and any batches, before this append. */
  wasKnown: boolean;
  hadBatches: boolean;
  after: ProducerEntry;
  startedTransactions: Offset[];
  completedTransactions: CompletedTransaction[];
  /** True if the append has a marker that resets the state of all producers. */
  resetsAllProducers: boolean;
  /** The next producer's update, in order of first appearance in this append. */
  next: ProducerUpdate | null;
}

/** The number of working copies that are kept for later appends. */
const maxReusedUpdates = 256;

/** The per-producer updates of one append. Almost every append has a single producer, so the map is created lazily. */
export class ProducerUpdates {
  first: ProducerUpdate | null = null;
  /** The user who is charged for the state that this append creates. */
  owner = noOwner;
  #last: ProducerUpdate | null = null;
  /** An index of the updates, created when a second producer is added. */
  #byId: NumberMap<ProducerUpdate> | null = null;
  readonly #reused: ProducerUpdate[] = [];
  #count = 0;

  /** Returns the producer's update, which starts as a copy of its row. It is valid until `clear`. */
  of(producerId: number, table: ProducerTable): ProducerUpdate {
    if (this.first?.after.producerId === producerId) return this.first;
    const known = this.#byId?.get(producerId);
    if (known !== undefined) return known;
    const update = this.#reused[this.#count] ?? emptyUpdate();
    if (this.#count < maxReusedUpdates) this.#reused[this.#count++] = update;
    resetUpdate(update, producerId, table);
    if (this.#last === null) this.first = update;
    else {
      this.#last.next = update;
      (this.#byId ??= new NumberMap()).set(producerId, update);
    }
    this.#last = update;
    return update;
  }

  clear(): void {
    if (this.#count === maxReusedUpdates) for (const update of this.#reused) update.next = null;
    this.first = null;
    this.owner = noOwner;
    this.#last = null;
    this.#byId = null;
    this.#count = 0;
  }
}

function emptyUpdate(): ProducerUpdate {
  return {
    wasKnown: false,
    hadBatches: false,
    after: emptyProducerEntry(-1),
    startedTransactions: [],
    completedTransactions: [],
    resetsAllProducers: false,
    next: null,
  };
}

function resetUpdate(update: ProducerUpdate, producerId: number, table: ProducerTable): void {
  const row = table.find(producerId);
  const after = row === noRow ? emptyProducerEntry(producerId) : table.read(row, update.after);
  update.after = after;
  update.wasKnown = after.producerEpoch >= 0;
  update.hadBatches = after.batches.length > 0;
  if (update.startedTransactions.length > 0) update.startedTransactions = [];
  if (update.completedTransactions.length > 0) update.completedTransactions = [];
  update.resetsAllProducers = false;
  update.next = null;
}

/** Applies one batch, whose offsets must be final, to the update. Returns the error if the batch is rejected. */
export function checkBatch(
  update: ProducerUpdate,
  batch: { bytes: Uint8Array; position: number },
  context: ProducerCheckContext,
): Rejection | null {
  if (isControlBatch(batch.bytes, batch.position)) return checkMarker(update, batch, context);
  return checkData(update, batch, context);
}

function checkData(
  update: ProducerUpdate,
  { bytes, position }: { bytes: Uint8Array; position: number },
  context: ProducerCheckContext,
): Rejection | null {
  const producerEpoch = batchProducerEpoch(bytes, position);
  const firstSequence = batchBaseSequence(bytes, position);
  const offsetDelta = batchLastOffsetDelta(bytes, position);
  const baseOffset = batchBaseOffset(bytes, position);
  const lastSequence = firstSequence < 0 ? -1 : incrementSequence(firstSequence, offsetDelta);
  const rejection = checkEpoch(update, producerEpoch, { ...context, transactionVersion: 0 });
  if (rejection !== null) return rejection;
  if (context.origin === 'client') {
    const sequenceError = checkSequence(update, { producerEpoch, firstSequence, lastSequence }, context);
    if (sequenceError !== null) return sequenceError;
  }
  const { after } = update;
  const timestamp = batchMaxTimestamp(bytes, position);
  addProducerBatch(after, producerEpoch, { lastSequence, lastOffset: baseOffset + offsetDelta, offsetDelta, timestamp });
  const isTransactional = isTransactionalBatch(bytes, position);
  if (after.currentTxnFirstOffset >= 0 && !isTransactional) {
    return reject(ErrorCode.INVALID_TXN_STATE, after, 'non-transactional write during an open transaction');
  }
  if (after.currentTxnFirstOffset < 0 && isTransactional) {
    after.currentTxnFirstOffset = baseOffset;
    update.startedTransactions.push(baseOffset);
  }
  return null;
}

function checkMarker(
  update: ProducerUpdate,
  { bytes, position }: { bytes: Uint8Array; position: number },
  context: ProducerCheckContext,
): Rejection | null {
  const { after } = update;
  // Only brokers can write control batches, so a client cannot trigger this reset.
  if (after.producerId === everyProducerId) {
    update.resetsAllProducers = true;
    return null;
  }
  const marker = readEndTxnMarker(bytes, position);
  // Control records other than transaction markers do not affect producer state.
  if (marker === null) return null;
  const rejection = checkEpoch(update, marker.producerEpoch, context);
  if (rejection !== null) return rejection;
  if (after.coordinatorEpoch > marker.coordinatorEpoch && context.origin !== 'replication') {
    const detail =
      `the marker's coordinator epoch ${marker.coordinatorEpoch} is older than the current coordinator epoch ` +
      `${after.coordinatorEpoch}`;
    return reject(ErrorCode.TRANSACTION_COORDINATOR_FENCED, after, detail);
  }
  if (after.currentTxnFirstOffset >= 0) {
    update.completedTransactions.push({
      producerId: after.producerId,
      firstOffset: after.currentTxnFirstOffset,
      lastOffset: batchBaseOffset(bytes, position),
      isAborted: !marker.isCommit,
    });
  }
  setProducerEpoch(after, marker.producerEpoch);
  after.coordinatorEpoch = marker.coordinatorEpoch;
  after.currentTxnFirstOffset = -1;
  after.lastTimestamp = batchMaxTimestamp(bytes, position);
  return null;
}

/**
 * Fences zombie producers by rejecting older epochs. A version 2 marker needs a higher epoch, unless it is a retry (KIP-1228,
 * C5).
 */
function checkEpoch(update: ProducerUpdate, producerEpoch: number, context: ProducerCheckContext): Rejection | null {
  const { after } = update;
  const isStrict = context.transactionVersion >= 2;
  const isValid = isStrict ? producerEpoch > after.producerEpoch : producerEpoch >= after.producerEpoch;
  if (isValid || context.origin === 'replication') return null;
  const isRepeat = after.currentTxnFirstOffset < 0 || producerEpoch === maxProducerEpoch;
  if (isStrict && producerEpoch === after.producerEpoch && isRepeat) return null;
  return reject(
    ErrorCode.INVALID_PRODUCER_EPOCH,
    after,
    `epoch ${producerEpoch} is stale; the current epoch is ${after.producerEpoch}`,
  );
}

interface SequenceRange {
  producerEpoch: number;
  firstSequence: number;
  lastSequence: number;
}

function checkSequence(update: ProducerUpdate, range: SequenceRange, context: ProducerCheckContext): Rejection | null {
  const { after } = update;
  const { firstSequence } = range;
  const { verification } = context;
  if (verification?.isOver === true) {
    return reject(ErrorCode.INVALID_TXN_STATE, after, 'the transaction ended after this batch was verified');
  }
  if (verification?.supportsEpochBump === true && firstSequence !== 0 && !update.hadBatches) {
    return reject(
      ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
      after,
      `expected sequence 0 from an unknown producer, but got ${firstSequence}`,
    );
  }
  if (verification !== undefined && firstSequence > verification.lowestSequence) {
    const detail = `sequence ${firstSequence} is out of order; sequence ${verification.lowestSequence} is pending verification`;
    return reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, after, detail);
  }
  if (range.producerEpoch !== after.producerEpoch) {
    if (firstSequence === 0 || after.producerEpoch < 0) return null;
    const detail = `expected sequence 0 for new epoch ${range.producerEpoch}, but got ${firstSequence}`;
    return reject(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, after, detail);
  }
  const lastSequence = lastSequenceOf(after);
  // A producer whose state was removed by retention may continue with any sequence number.
  if (!update.wasKnown || isInSequence(lastSequence, firstSequence)) return null;
  if (isOlderThanRetained(after, range)) {
    return reject(
      ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
      after,
      `sequences ${firstSequence} to ${range.lastSequence} have already been appended`,
    );
  }
  sometimes('log: out-of-order sequence rejected');
  return reject(
    ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
    after,
    `sequence ${firstSequence} is out of order; the last sequence was ${lastSequence}`,
  );
}

function isOlderThanRetained(entry: ProducerEntry, range: SequenceRange): boolean {
  const oldest = entry.batches[0];
  if (oldest === undefined || range.lastSequence < 0) return false;
  const distance = sequenceDistance(range.lastSequence, firstSequenceOf(oldest));
  if (distance === 0 || distance >= sequenceHorizon) return false;
  // A producer may start at any sequence. Sequences before its first known batch were never appended, so they are not
  // duplicates.
  return sequenceDistance(entry.startSequence, range.firstSequence) < sequenceHorizon;
}

function reject(error: ErrorCode, entry: ProducerEntry, detail: string): Rejection {
  return { error, message: `producer ${entry.producerId}: ${detail}` };
}
