/**
 * Offsets that were committed in transactions which are still open: they count from the transaction's marker on, or never (C12).
 *
 * An offset belongs to a transaction as soon as it is submitted, and a transaction ends here when its marker is: what the log
 * will say once everything is through is then known at any time, so that it can be written anew (`openTransactions`).
 */
import type { ProducerIdentity } from '../transactions/types.ts';
import { offsetBytes, type CommittedOffset, type OffsetKey, type OffsetWrite } from './offset-store.ts';

export interface TransactionalOffset extends OffsetWrite {
  readonly value: CommittedOffset;
  /** False until the log has said that it has the offset. */
  isInLog: boolean;
}

export interface OpenTransaction {
  readonly producerId: number;
  producerEpoch: number;
  /** The last one of each partition of each group. */
  readonly offsets: Map<string, TransactionalOffset>;
}

export class TransactionalOffsets {
  readonly #open = new Map<number, OpenTransaction>();
  /** Their markers are on the way. */
  readonly #ending = new Set<OpenTransaction>();

  /** Estimated bytes by group. */
  readonly #sizes = new Map<string, number>();

  sizeOf(groupId: string): number {
    return this.#sizes.get(groupId) ?? 0;
  }

  /** The groups that have offsets in open transactions. */
  groupIds(): Iterable<string> {
    return this.#sizes.keys();
  }

  get size(): number {
    return this.#open.size + this.#ending.size;
  }

  add({ producerId, producerEpoch }: ProducerIdentity, offset: TransactionalOffset): void {
    let transaction = this.#open.get(producerId);
    if (transaction === undefined) this.#open.set(producerId, (transaction = { producerId, producerEpoch, offsets: new Map() }));
    transaction.producerEpoch = Math.max(transaction.producerEpoch, producerEpoch);
    this.#put(transaction, nameOf(offset.key), offset);
  }

  /** Replaces or deletes one offset of a transaction. */
  #put({ offsets }: OpenTransaction, name: string, offset: TransactionalOffset | null): void {
    const replaced = offsets.get(name);
    if (replaced !== undefined) this.#count(replaced, -1);
    if (offset === null) offsets.delete(name);
    else {
      offsets.set(name, offset);
      this.#count(offset, 1);
    }
  }

  #count({ key, value }: TransactionalOffset, sign: 1 | -1): void {
    const bytes = this.sizeOf(key.groupId) + sign * (2 * offsetBytes + key.groupId.length + value.metadata.length);
    if (bytes === 0) this.#sizes.delete(key.groupId);
    else this.#sizes.set(key.groupId, bytes);
  }

  /** The log has refused it. */
  remove(producerId: number, offset: TransactionalOffset): void {
    const transaction = this.#open.get(producerId);
    const name = nameOf(offset.key);
    if (transaction?.offsets.get(name) !== offset) return;
    this.#put(transaction, name, null);
    if (transaction.offsets.size === 0) this.#open.delete(producerId);
  }

  /** The marker is submitted: what follows belongs to the producer's next transaction. Null when there is nothing to end. */
  beginEnd(producerId: number): OpenTransaction | null {
    const transaction = this.#open.get(producerId);
    if (transaction === undefined) return null;
    this.#open.delete(producerId);
    this.#ending.add(transaction);
    return transaction;
  }

  /** The marker is in the log, or was refused: then the transaction is open as before. */
  finishEnd(transaction: OpenTransaction, { isInLog }: { readonly isInLog: boolean }): void {
    this.#ending.delete(transaction);
    if (isInLog) {
      for (const offset of transaction.offsets.values()) this.#count(offset, -1);
      return;
    }
    const next = this.#open.get(transaction.producerId);
    for (const [name, offset] of next?.offsets ?? []) {
      this.#count(offset, -1);
      this.#put(transaction, name, offset);
    }
    this.#open.set(transaction.producerId, transaction);
  }

  /** A tombstone of the same partition came later. */
  forget({ key, order }: OffsetWrite): void {
    const name = nameOf(key);
    for (const transaction of this.#all()) {
      const offset = transaction.offsets.get(name);
      if (offset !== undefined && offset.order < order) this.#put(transaction, name, null);
    }
  }

  /** Whether the partition's offset may be another one soon. */
  isOpen(key: OffsetKey): boolean {
    if (this.size === 0) return false;
    const name = nameOf(key);
    for (const { offsets } of this.#all()) if (offsets.has(name)) return true;
    return false;
  }

  hasGroup(groupId: string): boolean {
    return this.#sizes.has(groupId);
  }

  keysOf(groupId: string): OffsetKey[] {
    return [...this.keys()].filter((key) => key.groupId === groupId);
  }

  *keys(): Generator<OffsetKey> {
    for (const { offsets } of this.#all()) for (const { key } of offsets.values()) yield key;
  }

  /** Those whose marker is not submitted yet. */
  openTransactions(): Iterable<OpenTransaction> {
    return this.#open.values();
  }

  *#all(): Generator<OpenTransaction> {
    yield* this.#ending;
    yield* this.#open.values();
  }
}

function nameOf({ groupId, topic, partition }: OffsetKey): string {
  return `${groupId.length} ${groupId} ${partition} ${topic}`;
}
