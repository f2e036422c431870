/**
 * Limits a broker's memory for responses that are being read from disk or are queued for slow readers (F3).
 *
 * A fetch takes a grant before it reads, and returns it when the response is passed to the connection. The connection then
 * accounts for the response until it is written to the socket. Grants shrink as the memory fills. When it is full, requests
 * with large responses wait, and connections that do not read their responses are closed, starting with the user who holds the
 * most.
 */
import { maxOf, RoundRobinQueue, type Clock, type Scheduler } from '@jackdaw/base';
import { ReadBuffers } from '@jackdaw/log';
import type { PoolClient } from './backpressure-pool.ts';
import { RetainedBuffers } from './retained-buffers.ts';

/** While the memory is full, a connection that has read no response for this long is closed. */
const slowReaderMs = 5_000;
/** Replaces `slowReaderMs` while a user who holds less is waiting. */
const contendedSlowReaderMs = 500;
/** Responses that were already being built can exceed the limit. Beyond this factor, connections are closed without a delay. */
const overdraftFactor = 1.25;
/** A user may read this share of the memory at a time, however little is free, so that another user cannot slow it to a crawl. */
const guaranteedShare = 1 / 16;
/** How long a fetch may go on reading while other requests wait for memory. */
const contendedGrantMs = 100;

/** A connection whose request waits for memory. */
export interface WaitingClient {
  readonly owner: string;
  addCloseListener(listener: () => void): void;
  removeCloseListener(listener: () => void): void;
}

/** Memory for one fetch's reads. */
export interface Grant {
  /** How much the fetch may read. */
  readonly bytes: number;
  /**
   * Whether the fetch has held the grant for long, and other requests are waiting for memory. It should then respond with the
   * records that it has, because reading many partitions from disk can take seconds.
   */
  isOverdue(): boolean;
  release(): void;
}

interface Waiter {
  /** The least that the request will count. */
  readonly neededBytes: number;
  readonly resume: () => void;
}

interface Backlog {
  readonly owner: string;
  bytes: number;
  lastProgressMs: number;
}

export class ResponseMemory {
  /** Pooled buffers that hold data from disk until it is written to a socket. */
  readonly buffers = new ReadBuffers();
  /** Counts the rest of the buffers that unread responses refer to. */
  readonly retained: RetainedBuffers = new RetainedBuffers(this);
  readonly #loop: { readonly clock: Clock; readonly scheduler: Scheduler };
  readonly #maxBytes: number;
  readonly #backlogs = new Map<PoolClient, Backlog>();
  readonly #waiting = new RoundRobinQueue<string, Waiter>();
  /** Each user's grants and unread responses. */
  readonly #heldByOwner = new Map<string, number>();
  #usedBytes = 0;
  /** A request without a grant has resumed in this turn. No other resumes until it has had time to add its response. */
  #hasUncountedWork = false;
  #isEvictionPlanned = false;
  #isResumePlanned = false;
  #isTurnOfSmallRequest = false;

  constructor(loop: { readonly clock: Clock; readonly scheduler: Scheduler }, maxBytes = 256 * 1024 * 1024) {
    this.#loop = loop;
    this.#maxBytes = maxBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get isFull(): boolean {
    return this.#usedBytes >= this.#maxBytes;
  }

  /** Resolves when the memory is not full, or the connection has closed. Users who hold the least go first. */
  whenAvailable(client: WaitingClient): Promise<void> {
    return new Promise((resolve) => {
      this.#enqueue(client, 0, () => {
        this.#hasUncountedWork = true;
        resolve();
      });
    });
  }

  /**
   * Grants up to the requested number of bytes, but only a fraction of the free memory, so that other fetches get some too. The
   * grant counts as at least `minCountedBytes`. Returns a promise if the memory is full or other requests are waiting for it.
   */
  grant(client: WaitingClient, requestedBytes: number, minCountedBytes: number): Grant | Promise<Grant> {
    const take = (): Grant => {
      const { owner } = client;
      const freeBytes = Math.max(0, this.#maxBytes - this.#usedBytes);
      const guaranteedBytes = this.#maxBytes * guaranteedShare - this.#heldBy(owner);
      const bytes = Math.max(0, Math.min(requestedBytes, Math.floor(Math.max(freeBytes / 4, guaranteedBytes))));
      const countedBytes = Math.max(bytes, minCountedBytes);
      this.#count(countedBytes, owner);
      const { clock } = this.#loop;
      const dueMs = clock.monotonicMs() + contendedGrantMs;
      return {
        bytes,
        isOverdue: () => this.#waiting.size > 0 && clock.monotonicMs() >= dueMs,
        release: () => this.#count(-countedBytes, owner),
      };
    };
    if (!this.isFull && this.#waiting.size === 0) return take();
    return new Promise((resolve) => this.#enqueue(client, minCountedBytes, () => resolve(take())));
  }

  /** Counts bytes that belong to no connection. */
  overdraw(bytes: number): void {
    this.#count(bytes);
  }

  /** Counts a response until `client` has read it. */
  add(bytes: number, client: PoolClient): void {
    const backlog = this.#backlogs.get(client) ?? {
      owner: client.owner,
      bytes: 0,
      lastProgressMs: this.#loop.clock.monotonicMs(),
    };
    this.#backlogs.set(client, backlog);
    backlog.bytes += bytes;
    this.#count(bytes, backlog.owner);
    this.#planEviction();
  }

  /** Releases overdrawn bytes, or a response that `client` has read. */
  release(bytes: number, client?: PoolClient): void {
    const backlog = client && this.#backlogs.get(client);
    this.#count(-bytes, backlog?.owner);
    if (client === undefined || backlog === undefined) return;
    backlog.bytes -= bytes;
    if (backlog.bytes === 0) this.#backlogs.delete(client);
    else backlog.lastProgressMs = this.#loop.clock.monotonicMs();
  }

  #count(bytes: number, owner?: string): void {
    this.#usedBytes += bytes;
    if (bytes < 0) this.#planResume();
    if (owner === undefined) return;
    const heldBytes = this.#heldBy(owner) + bytes;
    if (heldBytes > 0) this.#heldByOwner.set(owner, heldBytes);
    else this.#heldByOwner.delete(owner);
  }

  #heldBy(owner: string): number {
    return this.#heldByOwner.get(owner) ?? 0;
  }

  #enqueue(client: WaitingClient, neededBytes: number, onResume: () => void): void {
    const { owner } = client;
    const resume = (): void => {
      this.#waiting.remove(owner, waiter);
      client.removeCloseListener(resume);
      onResume();
    };
    const waiter = { neededBytes, resume };
    this.#waiting.push(owner, waiter);
    client.addCloseListener(resume);
    this.#planResume();
    this.#planEviction();
  }

  #planResume(): void {
    if (this.#waiting.size === 0 || this.isFull || this.#isResumePlanned) return;
    this.#isResumePlanned = true;
    this.#loop.scheduler.defer(() => {
      this.#isResumePlanned = false;
      this.#hasUncountedWork = false;
      while (this.#mayResume()) this.#waiting.shiftKey(this.#nextOwner())?.resume();
      this.#planResume();
      this.#planEviction();
    });
  }

  /**
   * Picks the user who holds the least. Every second pick also counts what the user needs, so that ordinary fetches do not queue
   * behind many users of huge batches. The other picks keep those users from starving.
   */
  #nextOwner(): string {
    const countsNeed = this.#isTurnOfSmallRequest;
    this.#isTurnOfSmallRequest = !countsNeed;
    const costOf = (owner: string): number =>
      this.#heldBy(owner) + (countsNeed ? (this.#waiting.peek(owner)?.neededBytes ?? 0) : 0);
    return this.#waiting.keys().reduce((a, b) => (costOf(b) < costOf(a) ? b : a));
  }

  #mayResume(): boolean {
    return this.#waiting.size > 0 && !this.isFull && !this.#hasUncountedWork;
  }

  #planEviction(): void {
    if (!this.isFull || this.#isEvictionPlanned) return;
    this.#isEvictionPlanned = true;
    this.#loop.scheduler.setTimer(contendedSlowReaderMs / 5, () => this.#closeSlowReaders());
  }

  #closeSlowReaders(): void {
    this.#isEvictionPlanned = false;
    const nowMs = this.#loop.clock.monotonicMs();
    const held = new Map(this.#heldByOwner);
    const heldBy = (owner: string): number => held.get(owner) ?? 0;
    const minHeldByWaiters = this.#waiting.keys().reduce((least, owner) => Math.min(least, heldBy(owner)), Infinity);
    const fairShare = this.#maxBytes / new Set([...held.keys(), ...this.#waiting.keys()]).size;
    const backlogBytes = [...this.#backlogs.values()].reduce((sum, { bytes }) => sum + bytes, 0);
    const maxHeldBytes = maxOf(held.values(), 0);
    let freedBytes = 0;
    for (const [client, backlog] of [...this.#backlogs].sort(([, a], [, b]) => heldBy(b.owner) - heldBy(a.owner))) {
      if (this.#usedBytes - freedBytes < this.#maxBytes) break;
      // A user within a fair share keeps its connections as long as another user is above it.
      if (heldBy(backlog.owner) <= fairShare && maxHeldBytes > fairShare) break;
      const isContended = heldBy(backlog.owner) > fairShare && minHeldByWaiters < fairShare;
      const isSlow = nowMs - backlog.lastProgressMs >= (isContended ? contendedSlowReaderMs : slowReaderMs);
      if (!isSlow && backlogBytes - freedBytes < this.#maxBytes * overdraftFactor) continue;
      freedBytes += backlog.bytes;
      client.evict(
        `the memory for responses (${this.#maxBytes} bytes) is exhausted, and this connection is not reading its responses`,
      );
    }
    this.#planEviction();
  }
}
