/**
 * The state transitions of a transactional id, as pure functions (Kafka's TransactionMetadata). Nothing is mutated, so a
 * transition that the log rejects has no effect (C14).
 *
 * In protocol version 2, ending a transaction bumps the epoch, so its delayed requests cannot be mistaken for part of the next
 * one (KIP-890, C6).
 */
import { assert } from '@jackdaw/base';
import type { PartitionSet, ProducerIdentity, TopicPartition, TransactionValue } from './types.ts';

/** The highest epoch is reserved for fencing and is never given to a client. */
export const maxProducerEpoch = 0x7fff;
const noEpoch = -1;
const noProducerId = -1;
export const noPartitions: PartitionSet = new Map();

export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= maxProducerEpoch - 1;
}

/** Whether the protocol version bumps the epoch for every transaction. */
export function hasOwnEpochs(version: number): boolean {
  return version >= 2;
}

export function isEnding({ status }: TransactionValue): boolean {
  return status === 'PrepareCommit' || status === 'PrepareAbort';
}

export interface Initialization {
  readonly timeoutMs: number;
  readonly nowMs: number;
}

/** Returns the initial state of a new transactional id. */
export function firstValue(producerId: number, { timeoutMs, nowMs }: Initialization): TransactionValue {
  return {
    producerId,
    producerEpoch: 0,
    previousProducerId: noProducerId,
    nextProducerId: noProducerId,
    lastProducerEpoch: noEpoch,
    timeoutMs,
    status: 'Empty',
    partitions: noPartitions,
    startMs: -1,
    lastUpdateMs: nowMs,
    clientVersion: 0,
  };
}

/** Returns the state after InitProducerId. The producer gets this id and epoch, and all others are fenced. */
export function initialized(
  value: TransactionValue,
  identity: ProducerIdentity & { readonly lastProducerEpoch: number },
  { timeoutMs, nowMs }: Initialization,
): TransactionValue {
  assert(
    value.status !== 'Ongoing' && !isEnding(value),
    'a producer is initialized only between transactions (C11)',
    value.status,
  );
  return {
    ...value,
    ...identity,
    previousProducerId: identity.producerId === value.producerId ? value.previousProducerId : value.producerId,
    nextProducerId: noProducerId,
    timeoutMs,
    status: 'Empty',
    partitions: noPartitions,
    startMs: -1,
    lastUpdateMs: nowMs,
    clientVersion: 0,
  };
}

export function withPartitions(value: TransactionValue, added: readonly TopicPartition[], nowMs: number): TransactionValue {
  const partitions = new Map(value.partitions);
  const copies = new Map<string, Set<number>>();
  for (const { topic, partition } of added) {
    if (partitions.get(topic)?.has(partition) === true) continue;
    const copy = copies.get(topic) ?? new Set(partitions.get(topic));
    copies.set(topic, copy.add(partition));
    partitions.set(topic, copy);
  }
  const startMs = value.status === 'Ongoing' ? value.startMs : nowMs;
  return { ...value, status: 'Ongoing', partitions, startMs, lastUpdateMs: nowMs };
}

export interface Ending {
  readonly isCommit: boolean;
  readonly version: number;
  /** In version 2, the replacement producer id if the epochs are exhausted. Otherwise −1. */
  readonly nextProducerId: number;
  readonly nowMs: number;
}

/** Returns the Prepare state. Once it is committed, the outcome can never change (C10, C13). */
export function ending(value: TransactionValue, { isCommit, version, nextProducerId, nowMs }: Ending): TransactionValue {
  assert(!isEnding(value), 'a transaction is decided once (C13)', value.status);
  const raised = hasOwnEpochs(version)
    ? { producerEpoch: Math.min(value.producerEpoch + 1, maxProducerEpoch), lastProducerEpoch: value.producerEpoch }
    : {};
  return {
    ...value,
    ...raised,
    nextProducerId,
    status: isCommit ? 'PrepareCommit' : 'PrepareAbort',
    startMs: value.status === 'Ongoing' ? value.startMs : nowMs,
    lastUpdateMs: nowMs,
    clientVersion: version,
  };
}

/**
 * Returns the state for an abort that the coordinator initiates. The epoch is bumped in both protocol versions, so that the
 * producer can no longer write. In version 2, it can continue with the new epoch after it aborts too.
 */
export function fenced(value: TransactionValue, end: Omit<Ending, 'isCommit'>): TransactionValue {
  const aborted = ending(value, { ...end, isCommit: false });
  if (hasOwnEpochs(end.version)) return aborted;
  return { ...aborted, producerEpoch: Math.min(value.producerEpoch + 1, maxProducerEpoch), lastProducerEpoch: noEpoch };
}

/**
 * Returns the state that retires a producer id: an abort in `partitions` with the highest epoch. The producer id is never issued
 * again afterward.
 */
export function retired(value: TransactionValue, partitions: readonly TopicPartition[], nowMs: number): TransactionValue {
  return {
    ...withPartitions({ ...value, partitions: noPartitions }, partitions, nowMs),
    producerId: identityAfter(value).producerId,
    producerEpoch: maxProducerEpoch,
    nextProducerId: noProducerId,
    lastProducerEpoch: noEpoch,
    status: 'PrepareAbort',
    clientVersion: 0,
  };
}

/** Whether the producer id has been fenced for good, so that no later epoch can exist. */
export function isRetired(value: TransactionValue): boolean {
  return identityAfter(value).producerEpoch === maxProducerEpoch;
}

/** Returns the producer id and epoch that apply after the markers are written. */
export function identityAfter(value: TransactionValue): ProducerIdentity {
  const isReplaced = isEnding(value) && value.nextProducerId !== noProducerId;
  if (isReplaced) return { producerId: value.nextProducerId, producerEpoch: 0 };
  return { producerId: value.producerId, producerEpoch: value.producerEpoch };
}

export function completed(value: TransactionValue, nowMs: number): TransactionValue {
  assert(isEnding(value), 'only a decided transaction completes (C10)', value.status);
  return {
    ...value,
    ...identityAfter(value),
    previousProducerId: value.producerId,
    nextProducerId: noProducerId,
    status: value.status === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    partitions: noPartitions,
    lastUpdateMs: nowMs,
  };
}

export function partitionsOf({ partitions }: TransactionValue): TopicPartition[] {
  return Array.from(partitions, ([topic, ids]) => Array.from(ids, (partition) => ({ topic, partition }))).flat();
}

export function hasPartition({ partitions }: TransactionValue, { topic, partition }: TopicPartition): boolean {
  return partitions.get(topic)?.has(partition) === true;
}
