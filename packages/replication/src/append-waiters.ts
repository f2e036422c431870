/**
 * The acks=all produce requests that are waiting for the high watermark.
 *
 * Appends happen in offset order, so the waiters form a sorted queue, and the high watermark releases a prefix of it. Only the
 * retry of an idempotent batch waits for an older offset; it is inserted by searching from the end. Each waiter ends exactly
 * once: it is released, fails when leadership is lost (A22), or is cancelled by the request timeout.
 */
import { assert, sometimes } from '@jackdaw/base';
import type { Offset } from '@jackdaw/base';
import type { ErrorCode } from '@jackdaw/protocol';

export interface AppendWaiter {
  /** The high watermark that must be reached: last offset + 1. */
  readonly requiredOffset: Offset;
  cancel(): void;
}

/**
 * One entry is allocated per partition of every acks=all request. It is a class because a `cancel` closure would double the
 * allocations.
 */
class Entry implements AppendWaiter {
  readonly requiredOffset: Offset;
  complete: ((error: ErrorCode) => void) | null;

  constructor(requiredOffset: Offset, complete: (error: ErrorCode) => void) {
    this.requiredOffset = requiredOffset;
    this.complete = complete;
  }

  cancel(): void {
    if (this.complete !== null) sometimes('replication: wait for replication given up');
    this.complete = null;
  }
}

/** Shared by all empty queues, and never changed. */
const noEntries: Entry[] = [];

export class AppendWaiters {
  #entries = noEntries;
  #head = 0;

  get size(): number {
    return this.#entries.length - this.#head;
  }

  /** Adds a waiter. `complete` is called once with a Kafka error code (0 on success), unless the waiter is cancelled first. */
  add(requiredOffset: Offset, complete: (error: ErrorCode) => void): AppendWaiter {
    const entry = new Entry(requiredOffset, complete);
    let index = this.#entries.length;
    while (index > this.#head && (this.#entries[index - 1] as Entry).requiredOffset > requiredOffset) index--;
    // An idle queue's array may be in the old generation, where it would keep the entry alive until a full collection.
    if (this.size === 0) this.#replace([entry]);
    else if (index === this.#entries.length) this.#entries.push(entry);
    else {
      sometimes('replication: repeated batch waits for an older offset');
      this.#entries.splice(index, 0, entry);
    }
    return entry;
  }

  releaseUpTo(highWatermark: Offset, error: ErrorCode): void {
    while (this.#head < this.#entries.length) {
      const entry = this.#entries[this.#head] as Entry;
      if (entry.requiredOffset > highWatermark) break;
      this.#head++;
      finish(entry, error);
    }
    if (this.size === 0) this.#replace(noEntries);
    else if (this.#head > 1024 && this.#head > this.size) this.#replace(this.#entries.slice(this.#head));
  }

  /** Moves all waiters from `others` into this queue, which must be empty. */
  takeOver(others: AppendWaiters): void {
    assert(this.size === 0, 'waiters are taken over before there are new ones');
    this.#entries = others.#entries;
    this.#head = others.#head;
    others.#replace(noEntries);
  }

  failAll(error: ErrorCode): void {
    const entries = this.#entries.slice(this.#head);
    this.#replace(noEntries);
    for (const entry of entries) finish(entry, error);
  }

  #replace(entries: Entry[]): void {
    this.#entries = entries;
    this.#head = 0;
  }
}

function finish(entry: Entry, error: ErrorCode): void {
  const complete = entry.complete;
  entry.complete = null;
  complete?.(error);
}
