/**
 * How the state of a transactional id goes on: one function for each step, from one value to the next (Kafka's
 * TransactionMetadata). Nothing here is remembered or written; a step that the log refuses has never been (C14).
 *
 * With version 2 of the protocol each transaction has an epoch of its own: ending one raises the epoch, and whatever is late
 * of it is told from the next one (KIP-890, C6).
 */
import type { PartitionSet, ProducerIdentity, TopicPartition, TransactionValue } from './types.ts';

/** The highest epoch is kept for fencing: no client ever has it. */
export const maxProducerEpoch = 0x7fff;
const noEpoch = -1;
const noProducerId = -1;
const noPartitions: PartitionSet = new Map();

export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= maxProducerEpoch - 1;
}

/** Version 2 gives each transaction its epoch. */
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

/** An id that nobody has used. */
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

/** A producer that begins, or goes on after an error: it gets this identity, and all others are fenced. */
export function initialized(
  value: TransactionValue,
  identity: ProducerIdentity & { readonly lastProducerEpoch: number },
  { timeoutMs, nowMs }: Initialization,
): TransactionValue {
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
  /** For version 2, when the epochs of the producer id are used up; else −1. */
  readonly nextProducerId: number;
  readonly nowMs: number;
}

/** The outcome is decided: from here on it never changes (C10, C13). */
export function ending(value: TransactionValue, { isCommit, version, nextProducerId, nowMs }: Ending): TransactionValue {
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
 * An abort that the producer has not asked for: the marker's epoch is higher than its own in either version, so that it can
 * write nothing more. With version 2 it may go on with the new epoch once it has aborted, too.
 */
export function fenced(value: TransactionValue, end: Omit<Ending, 'isCommit'>): TransactionValue {
  const aborted = ending(value, { ...end, isCommit: false });
  if (hasOwnEpochs(end.version)) return aborted;
  return { ...aborted, producerEpoch: Math.min(value.producerEpoch + 1, maxProducerEpoch), lastProducerEpoch: noEpoch };
}

/** Who goes on when the markers are written. */
export function identityAfter(value: TransactionValue): ProducerIdentity {
  const isReplaced = isEnding(value) && value.nextProducerId !== noProducerId;
  if (isReplaced) return { producerId: value.nextProducerId, producerEpoch: 0 };
  return { producerId: value.producerId, producerEpoch: value.producerEpoch };
}

export function completed(value: TransactionValue, nowMs: number): TransactionValue {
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
