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

/** While the memory is full, a connection that has read no response for this long is closed. */
const slowReaderMs = 5_000;
/** Replaces `slowReaderMs` while a user who holds less is waiting. */
const contendedSlowReaderMs = 500;
/** Responses that were already being built can exceed the limit. Beyond this factor, connections are closed without a delay. */
const overdraftFactor = 1.25;

/** A connection whose request waits for memory. */
export interface WaitingClient {
  readonly owner: string;
  addCloseListener(listener: () => void): void;
  removeCloseListener(listener: () => void): void;
}

interface Backlog {
  readonly owner: string;
  bytes: number;
  lastProgressMs: number;
}

export class ResponseMemory {
  /** Pooled buffers that hold data from disk until it is written to a socket. */
  readonly buffers = new ReadBuffers();
  readonly #loop: { readonly clock: Clock; readonly scheduler: Scheduler };
  readonly #maxBytes: number;
  readonly #backlogs = new Map<PoolClient, Backlog>();
  readonly #waiting = new RoundRobinQueue<string, () => void>();
  #usedBytes = 0;
  #isEvictionPlanned = false;
  #isResumePlanned = false;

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
    const { owner } = client;
    return new Promise((resolve) => {
      const resume = (): void => {
        this.#waiting.remove(owner, resume);
        client.removeCloseListener(resume);
        resolve();
      };
      this.#waiting.push(owner, resume);
      client.addCloseListener(resume);
      this.#planResume();
      this.#planEviction();
    });
  }

  /** Grants up to the requested number of bytes, but only a fraction of the free memory, so that other fetches get some too. */
  grant(requestedBytes: number): number {
    const free = Math.max(0, this.#maxBytes - this.#usedBytes);
    const granted = Math.max(0, Math.min(requestedBytes, Math.floor(free / 4)));
    this.#usedBytes += granted;
    return granted;
  }

  /** Counts bytes that a read may take beyond its grant. */
  overdraw(bytes: number): void {
    this.#usedBytes += bytes;
  }

  /** Counts a response until `client` has read it. */
  add(bytes: number, client: PoolClient): void {
    this.#usedBytes += bytes;
    const backlog = this.#backlogs.get(client);
    if (backlog !== undefined) backlog.bytes += bytes;
    else this.#backlogs.set(client, { owner: client.owner, bytes, lastProgressMs: this.#loop.clock.monotonicMs() });
    this.#planEviction();
  }

  /** Releases a grant, or a response that `client` has read. */
  release(bytes: number, client?: PoolClient): void {
    this.#usedBytes -= bytes;
    this.#planResume();
    const backlog = client && this.#backlogs.get(client);
    if (client === undefined || backlog === undefined) return;
    backlog.bytes -= bytes;
    if (backlog.bytes === 0) this.#backlogs.delete(client);
    else backlog.lastProgressMs = this.#loop.clock.monotonicMs();
  }

  #bytesByOwner(): Map<string, number> {
    const byOwner = new Map<string, number>();
    for (const { owner, bytes } of this.#backlogs.values()) byOwner.set(owner, (byOwner.get(owner) ?? 0) + bytes);
    return byOwner;
  }

  /** Resumes one request per turn, so that it takes its grant before the next one is considered. */
  #planResume(): void {
    if (this.#waiting.size === 0 || this.isFull || this.#isResumePlanned) return;
    this.#isResumePlanned = true;
    this.#loop.scheduler.defer(() => {
      this.#isResumePlanned = false;
      if (this.isFull || this.#waiting.size === 0) return this.#planEviction();
      const held = this.#bytesByOwner();
      const next = this.#waiting.keys().reduce((a, b) => ((held.get(b) ?? 0) < (held.get(a) ?? 0) ? b : a));
      this.#waiting.shiftKey(next)?.();
      return this.#planResume();
    });
  }

  #planEviction(): void {
    if (!this.isFull || this.#isEvictionPlanned) return;
    this.#isEvictionPlanned = true;
    this.#loop.scheduler.setTimer(contendedSlowReaderMs / 5, () => this.#closeSlowReaders());
  }

  #closeSlowReaders(): void {
    this.#isEvictionPlanned = false;
    const nowMs = this.#loop.clock.monotonicMs();
    const held = this.#bytesByOwner();
    const heldBy = (owner: string): number => held.get(owner) ?? 0;
    const minHeldByWaiters = this.#waiting.keys().reduce((least, owner) => Math.min(least, heldBy(owner)), Infinity);
    const fairShare = this.#maxBytes / new Set([...held.keys(), ...this.#waiting.keys()]).size;
    const backlogBytes = [...held.values()].reduce((sum, bytes) => sum + bytes, 0);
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
      client.close(
        `the memory for responses (${this.#maxBytes} bytes) is exhausted, and this connection is not reading its ` + 'responses',
      );
    }
    this.#planEviction();
  }
}
