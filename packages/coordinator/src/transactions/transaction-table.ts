/**
 * A shard's transactional ids, with the memory that each is charged.
 *
 * Applications that use a new id for each checkpoint leave hundreds of thousands within the expiration time. An id without a
 * transaction is therefore one packed string, and has a full entry only while it is in use.
 */
import { expectDefined } from '@jackdaw/base';
import type { ErrorCode } from '@jackdaw/protocol';
import type { Task } from '../background-tasks.ts';
import type { Deadline, Deadlines } from '../deadlines.ts';
import { charBytes, mapEntryBytes, Packer, stringBytes, Unpacker } from '../packing.ts';
import { newAccount, type Account, type Growth, type ShardMemory } from '../state-memory.ts';
import { transactionStatuses } from './transaction-records.ts';
import { isEnding, isRetired, noPartitions } from './transitions.ts';
import type { TransactionStatus, TransactionValue } from './types.ts';

export interface TransactionEntry {
  readonly transactionalId: string;
  /** The committed state. Null until a new id's first record is committed. */
  value: TransactionValue | null;
  /** The state that is being written, if any. */
  pending: TransactionValue | null;
  /** Whether a producer id is being allocated. */
  isAllocating: boolean;
  /** Whether the id has expired and its tombstone is in flight. */
  isForgotten: boolean;
  /**
   * Whether the log may have lost a record that is newer than `value`. If so, no request may act on `value` until its producer id
   * is retired.
   */
  isStale: boolean;
  /** Fires to abort a timed-out transaction or to retry a failed append. */
  readonly timer: Deadline;
  waiting: Waiting[];
  readonly account: Account;
}

export interface Waiting {
  readonly retry: () => void;
  /** Fails the waiting request with an error code. */
  readonly giveUp: (errorCode: ErrorCode) => void;
  readonly timeout: Deadline;
}

/** Whether a request may change the entry now: no change is in progress, and the entry is not stale. */
export function isFree(entry: TransactionEntry): boolean {
  return entry.pending === null && !entry.isAllocating && !entry.isForgotten && !entry.isStale;
}

interface IdleId {
  readonly value: TransactionValue;
  /** How many record losses replay had found in the log when this value was stored. If more are found later, the id is stale. */
  readonly losses: number;
  readonly account: Account;
}

const activeIdBytes = 700;
const topicBytes = 300;
const partitionBytes = 40;
/**
 * The estimated fixed memory of an idle transactional id: its map entry, the overhead of its two strings, and the usual length of
 * its packed numbers.
 */
const idleIdBytes = mapEntryBytes + 2 * stringBytes + 40;

export class TransactionTable {
  readonly #ids = new Map<string, TransactionEntry | string>();
  readonly #active = new Set<TransactionEntry>();
  #changed = new Set<TransactionEntry>();
  readonly #idleByStatus = new Map<TransactionStatus, number>();
  readonly #memory: ShardMemory;
  readonly #deadlines: Deadlines;
  readonly #onTimer: (entry: TransactionEntry) => void;
  #losses = 0;

  constructor(memory: ShardMemory, deadlines: Deadlines, onTimer: (entry: TransactionEntry) => void) {
    this.#memory = memory;
    this.#deadlines = deadlines;
    this.#onTimer = onTimer;
  }

  get size(): number {
    return this.#ids.size;
  }

  get changedCount(): number {
    return this.#changed.size;
  }

  get idleByStatus(): ReadonlyMap<TransactionStatus, number> {
    return this.#idleByStatus;
  }

  get activeEntries(): ReadonlySet<TransactionEntry> {
    return this.#active;
  }

  ids(): Iterable<string> {
    return this.#ids.keys();
  }

  /** Returns the entry for a caller that may change it. */
  get(transactionalId: string): TransactionEntry | undefined {
    const stored = this.#ids.get(transactionalId);
    if (typeof stored !== 'string') return stored;
    const idle = unpack(stored);
    const entry = this.#activate(transactionalId, idle.account);
    entry.value = idle.value;
    entry.isStale = this.#isStale(idle);
    if (entry.isStale) entry.timer.arm(0);
    this.#countIdle(idle.value, -1);
    return entry;
  }

  /** Returns the committed state, and leaves an idle id compact. */
  valueOf(transactionalId: string): TransactionValue | null {
    const stored = this.#ids.get(transactionalId);
    return typeof stored === 'string' ? unpack(stored).value : (stored?.value ?? null);
  }

  /** Returns the state that the id will have once its pending append is committed. */
  latestValueOf(transactionalId: string): TransactionValue | null {
    const stored = this.#ids.get(transactionalId);
    if (typeof stored !== 'object') return this.valueOf(transactionalId);
    return stored.isForgotten ? null : (stored.pending ?? stored.value);
  }

  isStale(transactionalId: string): boolean {
    const stored = this.#ids.get(transactionalId);
    return typeof stored === 'string' ? this.#isStale(unpack(stored)) : stored?.isStale === true;
  }

  /** Adds an id for the user. Returns null if there is not enough memory. */
  tryCreate(transactionalId: string, user: string): TransactionEntry | null {
    const account = newAccount();
    const error = this.#memory.tryGrow(account, { user, bytes: activeIdBytes + 2 * charBytes(transactionalId), isNew: true });
    return error === null ? this.#activate(transactionalId, account) : null;
  }

  /** Charges what the entry needs to hold this value. Returns false if there is not enough memory. */
  tryGrow(entry: TransactionEntry, value: TransactionValue, user: string): boolean {
    const growth: Growth = { user, bytes: sizeOfActive(entry, value) - entry.account.bytes, isNew: false };
    return this.#memory.tryGrow(entry.account, growth) === null;
  }

  /** Applies a record from the log. */
  load(transactionalId: string, value: TransactionValue): void {
    const stored = this.#ids.get(transactionalId);
    if (stored !== undefined) this.#release(stored);
    if (isIdleValue(value)) return this.#storeIdle(transactionalId, value, newAccount());
    this.#activate(transactionalId, newAccount()).value = value;
  }

  /**
   * Called during replay at a point where the log has lost records. Every id is then stale until a later record replaces its
   * state.
   */
  markLoss(): void {
    this.#losses++;
    for (const entry of this.#active) entry.isStale = entry.value !== null && !isRetired(entry.value);
  }

  delete(transactionalId: string): void {
    const stored = this.#ids.get(transactionalId);
    if (stored !== undefined) this.#release(stored);
    this.#ids.delete(transactionalId);
  }

  markChanged(entry: TransactionEntry): void {
    if (this.#active.has(entry)) this.#changed.add(entry);
  }

  /** Packs each changed entry that has become idle into its compact form, and updates the memory that the others are charged. */
  *settle(): Task {
    const changed = this.#changed;
    this.#changed = new Set();
    for (const entry of changed) {
      if (!this.#active.has(entry)) continue;
      const { transactionalId, value, account } = entry;
      if (value !== null && isIdleValue(value) && isFree(entry) && entry.waiting.length === 0 && !entry.timer.isArmed()) {
        this.#active.delete(entry);
        this.#storeIdle(transactionalId, value, account);
      } else this.#memory.resize(account, sizeOfActive(entry, entry.pending ?? value));
      yield 1;
    }
  }

  clear(): void {
    this.#memory.close();
    for (const collection of [this.#ids, this.#active, this.#changed, this.#idleByStatus]) collection.clear();
  }

  #activate(transactionalId: string, account: Account): TransactionEntry {
    const entry: TransactionEntry = {
      transactionalId,
      value: null,
      pending: null,
      isAllocating: false,
      isForgotten: false,
      isStale: false,
      timer: this.#deadlines.create(() => this.#onTimer(entry)),
      waiting: [],
      account,
    };
    this.#ids.set(transactionalId, entry);
    this.#active.add(entry);
    this.#changed.add(entry);
    return entry;
  }

  #storeIdle(transactionalId: string, value: TransactionValue, account: Account): void {
    this.#memory.resize(account, idleIdBytes + charBytes(transactionalId) + charBytes(account.owner));
    this.#ids.set(transactionalId, pack({ value, losses: this.#losses, account }));
    this.#countIdle(value, 1);
  }

  #release(stored: TransactionEntry | string): void {
    if (typeof stored === 'string') {
      const { value, account } = unpack(stored);
      this.#countIdle(value, -1);
      this.#memory.resize(account, 0);
      return;
    }
    this.#active.delete(stored);
    this.#changed.delete(stored);
    this.#memory.resize(stored.account, 0);
  }

  #isStale({ value, losses }: IdleId): boolean {
    return losses < this.#losses && !isRetired(value);
  }

  #countIdle({ status }: TransactionValue, change: 1 | -1): void {
    const count = (this.#idleByStatus.get(status) ?? 0) + change;
    if (count === 0) this.#idleByStatus.delete(status);
    else this.#idleByStatus.set(status, count);
  }
}

function isIdleValue(value: TransactionValue): boolean {
  return value.status !== 'Ongoing' && !isEnding(value) && value.partitions.size === 0;
}

function sizeOfActive({ transactionalId }: TransactionEntry, value: TransactionValue | null): number {
  let bytes = activeIdBytes + 2 * charBytes(transactionalId);
  for (const [topic, { size }] of value?.partitions ?? []) bytes += topicBytes + topic.length + partitionBytes * size;
  return bytes;
}

function pack({ value, losses, account }: IdleId): string {
  return new Packer()
    .number(value.producerId)
    .number(value.producerEpoch)
    .number(value.previousProducerId)
    .number(value.nextProducerId)
    .number(value.lastProducerEpoch)
    .number(value.timeoutMs)
    .number(transactionStatuses.indexOf(value.status))
    .number(value.startMs)
    .number(value.lastUpdateMs)
    .number(value.clientVersion)
    .number(losses)
    .text(account.owner)
    .number(account.bytes)
    .number(account.ownedBytes)
    .number(account.borrowedBytes)
    .finish();
}

function unpack(packed: string): IdleId {
  const from = new Unpacker(packed);
  return {
    value: {
      producerId: from.number(),
      producerEpoch: from.number(),
      previousProducerId: from.number(),
      nextProducerId: from.number(),
      lastProducerEpoch: from.number(),
      timeoutMs: from.number(),
      status: expectDefined(transactionStatuses[from.number()], 'a packed status is valid'),
      partitions: noPartitions,
      startMs: from.number(),
      lastUpdateMs: from.number(),
      clientVersion: from.number(),
    },
    losses: from.number(),
    account: { owner: from.text(), bytes: from.number(), ownedBytes: from.number(), borrowedBytes: from.number() },
  };
}
