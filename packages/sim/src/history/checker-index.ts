/**
 * Indexes a history in one pass, for the checker's rules.
 *
 * Each partition's map from offset to value is built from both acknowledgements and reads, by any client. Conflicting values
 * for one offset are reported here.
 */
import type { Committed, History, HistoryEvent, Key, Polled, TransactionEnded, Trimmed } from './history.ts';
import type { Report } from './violation.ts';

export interface Send {
  readonly process: string;
  readonly key: Key;
  readonly value: string;
  readonly isIdempotent: boolean;
  readonly transaction: string | undefined;
  readonly copyOf: { readonly key: Key; readonly offset: number } | undefined;
  /** The position in the history of the event that started the send. */
  readonly invokedAt: number;
  /** The position in the history of the event that completed the send, or Infinity if the send has not completed. */
  endedAt: number;
  outcome: 'open' | 'ok' | 'fail' | 'info';
  /** The acknowledged offset, or −1 if unknown. */
  offset: number;
}

export interface KeyIndex {
  readonly key: Key;
  /** The value at every offset that any client has observed. */
  readonly values: Map<number, string>;
  /** The leader epoch of each record that was read with its epoch, keyed by offset. */
  readonly epochs: Map<number, number>;
  /** The offsets that were read, sorted once the index is complete. */
  readOffsets: number[];
  /** The offsets in `readOffsets` that hold committed records. Computed on first use. */
  committedOffsets?: readonly number[];
  /** The offsets that each consumer received in its final read, which takes place at the end of the run. */
  readonly finals: Map<string, Set<number>>;
  /** The offsets that each `read_committed` consumer received in its final read, which takes place at the end of the run. */
  readonly committedFinals: Map<string, Set<number>>;
}

/** One transaction of a producer. */
export interface Transaction {
  readonly name: string;
  /** The position in the history of the commit request, or Infinity if no commit was requested. */
  commitRequestedAt: number;
  /** The transaction outcome that was reported to the producer. */
  outcome: 'unknown' | 'committed' | 'aborted';
  /** True if a `read_committed` consumer has read one of the transaction's records. */
  isSeen: boolean;
}

/** A partition assignment or a poll of one consumer, together with its position in the history. */
export interface ReaderEvent {
  readonly at: number;
  readonly key: Key;
  /** The poll, or null if the consumer was reset to the beginning of the partition. */
  readonly poll: Polled | null;
}

export interface HistoryIndex {
  readonly sends: ReadonlyMap<string, Send>;
  readonly keys: ReadonlyMap<Key, KeyIndex>;
  /** Maps each value to the offsets at which it was read. */
  readonly offsetsByValue: ReadonlyMap<string, ReadonlySet<number>>;
  readonly transactions: ReadonlyMap<string, Transaction>;
  readonly readers: ReadonlyMap<string, readonly ReaderEvent[]>;
  /** The events that have no dedicated index, each with its position in the history. */
  readonly others: readonly { readonly at: number; readonly event: HistoryEvent }[];
  readonly trims: ReadonlyMap<Key, readonly Trim[]>;
  /** For each topic that is allowed to lose records, the position in the history from which such loss is allowed. */
  readonly doomed: ReadonlyMap<string, number>;
  readonly hasFinalReads: boolean;
}

/** A DeleteRecords request. */
export interface Trim {
  readonly at: number;
  readonly offset: number;
  isDone: boolean;
}

class IndexBuilder implements HistoryIndex {
  readonly sends = new Map<string, Send>();
  readonly keys = new Map<Key, KeyIndex>();
  readonly offsetsByValue = new Map<string, Set<number>>();
  readonly transactions = new Map<string, Transaction>();
  readonly readers = new Map<string, ReaderEvent[]>();
  readonly others: { at: number; event: HistoryEvent }[] = [];
  readonly trims = new Map<Key, Trim[]>();
  readonly doomed = new Map<string, number>();
  hasFinalReads = false;
  readonly #report: Report;
  readonly #idempotent: ReadonlySet<string>;
  /** The values sent with acks 0 or 1, whose acknowledgement does not guarantee durability. */
  readonly #weak = new Set<string>();

  constructor(idempotent: ReadonlySet<string>, report: Report) {
    this.#idempotent = idempotent;
    this.#report = report;
  }

  add(event: HistoryEvent, at: number): void {
    if (event.op === 'send') this.#addSend(event, at);
    else if (event.op === 'poll') this.#addPoll(event, at);
    else if (event.op === 'transaction') this.#addTransaction(event, at);
    else if (event.op === 'assign') this.#readerEvents(event.process).push({ at, key: event.key, poll: null });
    else {
      this.others.push({ at, event });
      if (event.op === 'trim') this.#addTrim(event, at);
      else if (event.op === 'doomed' && !this.doomed.has(event.topic)) this.doomed.set(event.topic, at);
    }
  }

  complete(): HistoryIndex {
    for (const index of this.keys.values()) index.readOffsets = [...new Set(index.readOffsets)].sort((a, b) => a - b);
    return this;
  }

  #addSend(event: HistoryEvent & { op: 'send' }, at: number): void {
    if (event.type === 'invoke') {
      const { process, key, value, transaction, copyOf } = event;
      if (event.isWeak === true) this.#weak.add(value);
      const origin = { process, key, value, isIdempotent: this.#idempotent.has(process), transaction, copyOf };
      this.sends.set(value, { ...origin, invokedAt: at, endedAt: Infinity, outcome: 'open', offset: -1 });
      if (transaction !== undefined) this.#transaction(transaction);
      return;
    }
    const send = this.sends.get(event.value);
    if (send === undefined) throw new RangeError(`the history ends a send that it does not begin: ${event.value}`);
    send.endedAt = at;
    send.outcome = event.type;
    if (event.type !== 'ok') return;
    if (this.#weak.has(event.value)) {
      // With acks 0 or 1, the leader may have lost the record since the send succeeded, so treat the outcome as unknown.
      send.outcome = 'info';
      return;
    }
    send.offset = event.offset;
    if (event.offset >= 0) this.#learn(this.#keyIndex(send.key), event.offset, event.value);
  }

  #addTransaction({ name, type }: TransactionEnded, at: number): void {
    const transaction = this.#transaction(name);
    if (type === 'commit') transaction.commitRequestedAt = Math.min(transaction.commitRequestedAt, at);
    else transaction.outcome = type;
  }

  #transaction(name: string): Transaction {
    let transaction = this.transactions.get(name);
    if (transaction === undefined) {
      transaction = { name, commitRequestedAt: Infinity, outcome: 'unknown', isSeen: false };
      this.transactions.set(name, transaction);
    }
    return transaction;
  }

  #addTrim({ type, key, offset, mayComeBack }: Trimmed, at: number): void {
    const trims = this.trims.get(key) ?? [];
    this.trims.set(key, trims);
    if (type === 'invoke') trims.push({ at, offset, isDone: false });
    else if (type === 'ok' && mayComeBack !== true) for (const trim of trims) if (trim.offset <= offset) trim.isDone = true;
  }

  #addPoll(poll: Polled, at: number): void {
    this.#readerEvents(poll.process).push({ at, key: poll.key, poll });
    const index = this.#keyIndex(poll.key);
    for (const [offset, value, leaderEpoch] of poll.records) {
      if (leaderEpoch !== undefined) index.epochs.set(offset, leaderEpoch);
      this.#learn(index, offset, value);
      index.readOffsets.push(offset);
      const offsets = this.offsetsByValue.get(value);
      if (offsets === undefined) this.offsetsByValue.set(value, new Set([offset]));
      else offsets.add(offset);
      const transaction = poll.isCommitted === true ? this.sends.get(value)?.transaction : undefined;
      if (transaction !== undefined) this.#transaction(transaction).isSeen = true;
    }
    if (poll.isFinal) this.#addFinal(index, poll);
  }

  #addFinal(index: KeyIndex, poll: Polled): void {
    this.hasFinalReads = true;
    const finals = poll.isCommitted === true ? index.committedFinals : index.finals;
    let offsets = finals.get(poll.process);
    if (offsets === undefined) finals.set(poll.process, (offsets = new Set()));
    for (const [offset] of poll.records) offsets.add(offset);
  }

  #learn(index: KeyIndex, offset: number, value: string): void {
    const known = index.values.get(offset);
    if (known === undefined) index.values.set(offset, value);
    else if (known !== value) this.#report('inconsistent-offset', `${index.key} offset ${offset}: ${known} and ${value}`);
  }

  #keyIndex(key: Key): KeyIndex {
    let index = this.keys.get(key);
    if (index === undefined) {
      index = { key, values: new Map(), epochs: new Map(), readOffsets: [], finals: new Map(), committedFinals: new Map() };
      this.keys.set(key, index);
    }
    return index;
  }

  #readerEvents(process: string): ReaderEvent[] {
    let events = this.readers.get(process);
    if (events === undefined) {
      events = [];
      this.readers.set(process, events);
    }
    return events;
  }
}

/**
 * Returns the offset below which records may have been deleted. Only DeleteRecords requests that were sent before position `at`
 * in the history are considered.
 */
export function trimmedTo({ trims }: HistoryIndex, key: Key, at = Infinity): number {
  return (trims.get(key) ?? []).reduce((highest, trim) => (trim.at < at ? Math.max(highest, trim.offset) : highest), 0);
}

/** Whether a record must be visible to `read_committed` consumers. */
export function isCommitted({ transactions }: HistoryIndex, send: Send | undefined): boolean {
  if (send?.transaction === undefined) return true;
  const transaction = transactions.get(send.transaction);
  return transaction?.outcome === 'committed' || transaction?.isSeen === true;
}

/** Whether the partition's topic is allowed to lose records at some point. */
export function isDoomed({ doomed }: HistoryIndex, key: Key): boolean {
  return doomed.has(key.slice(0, key.lastIndexOf('/')));
}

/** A rule that checks the history for one kind of violation. */
export type Rule = (index: HistoryIndex, report: Report) => void;

export function indexHistory(history: History, report: Report): HistoryIndex {
  const builder = new IndexBuilder(history.idempotent, report);
  history.events.forEach((event, at) => builder.add(event, at));
  return builder.complete();
}

/** Groups the offset commits by process and partition, in order. */
export function commitsOf(index: HistoryIndex): Map<string, Committed[]> {
  const commits = new Map<string, Committed[]>();
  for (const { event } of index.others) {
    if (event.op !== 'commit') continue;
    const name = `${event.process} ${event.key}`;
    commits.set(name, [...(commits.get(name) ?? []), event]);
  }
  return commits;
}
