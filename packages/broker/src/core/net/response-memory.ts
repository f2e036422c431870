/**
 * Limits a broker's memory for responses that are being read from disk or are queued for slow readers (F3).
 *
 * A fetch takes a grant before it reads, and returns it when the response is passed to the connection. The connection then
 * accounts for the response until it is written to the socket. Grants shrink as the memory fills. When it is full, requests
 * with large responses wait, except for users who hold little (`Quota`). While they wait, connections that have stopped reading
 * are closed, starting with the user who holds the most. A connection that keeps reading stays open, however slow it is.
 */
import { limitTable, noOwner, Quota, RoundRobinQueue, YoungMap, type Ledger } from '@jackdaw/base';
import { ReadBuffers } from '@jackdaw/log';
import type { Platform } from '../../runtime/platform/platform.ts';
import type { PoolClient } from './backpressure-pool.ts';
import { RetainedBuffers } from './retained-buffers.ts';

/** While requests wait for memory, a connection that has read nothing for this long is closed. */
const stalledReaderMs = 5_000;
const checkIntervalMs = 100;
/**
 * Once response memory exceeds its capacity by this factor plus one batch, connections are closed immediately. Responses below a
 * mebibyte are built without waiting for memory, so thousands of connections could otherwise hold any amount.
 */
const overdraftFactor = 1.25;
/**
 * A response above this fraction of the capacity is counted separately from its user's other responses, so that it does not keep
 * that user's ordinary fetches waiting.
 */
const largeResponseShare = 1 / 32;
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
  /** The minimum memory that the waiting request needs, or null if the size of its response is unknown. */
  readonly neededBytes: number | null;
  readonly resume: () => void;
}

interface Backlog {
  readonly account: string;
  bytes: number;
  lastProgressMs: number;
  /** The last result of `Platform.sendProgress`. */
  mark: string | null;
}

type Loop = Pick<Platform, 'clock' | 'scheduler' | 'sendProgress'>;

export class ResponseMemory {
  /** Pooled buffers that hold data from disk until it is written to a socket. */
  readonly buffers = new ReadBuffers();
  /** Counts the additional memory that unread responses keep alive by referring to parts of larger buffers. */
  readonly retained: RetainedBuffers = new RetainedBuffers(this);
  readonly #loop: Loop;
  readonly #quota: Quota;
  /** Each account's grants and unread responses. */
  readonly #ledger: Ledger;
  readonly #maxBatchBytes: () => number;
  readonly #backlogs = new YoungMap<PoolClient, Backlog>();
  readonly #waiting = new RoundRobinQueue<string, Waiter>();
  /**
   * True if a request has resumed in this event-loop turn and its response is not counted yet. No other request resumes until it
   * has had time to add that response.
   */
  #hasUncountedWork = false;
  #isCheckPlanned = false;
  #isResumePlanned = false;
  #isTurnOfSmallRequest = false;

  constructor(loop: Loop, ledger: Ledger | number = 256 * 1024 * 1024, maxBatchBytes = (): number => 0) {
    this.#loop = loop;
    this.#quota = new Quota(ledger);
    this.#ledger = this.#quota.ledger;
    this.#maxBatchBytes = maxBatchBytes;
  }

  get usedBytes(): number {
    return this.#ledger.used;
  }

  /**
   * Whether requests with large responses must wait. An empty pool never counts as full, so that even a tiny capacity cannot stop
   * all consumers.
   */
  get isFull(): boolean {
    return this.#ledger.used > 0 && this.#ledger.free <= 0;
  }

  /** Resolves when the memory is not full, or the connection has closed. Users who hold the least go first. */
  whenAvailable(client: WaitingClient): Promise<void> {
    return new Promise((resolve) => {
      this.#enqueue(client, client.owner, null, () => {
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
    const account = this.#accountOf(client, minCountedBytes);
    const take = (): Grant => {
      const guaranteedBytes = Math.min(this.#quota.roomFor(account), this.#ledger.capacity * largeResponseShare);
      const bytes = Math.max(0, Math.min(requestedBytes, Math.floor(Math.max(this.#ledger.free / 4, guaranteedBytes))));
      const countedBytes = Math.max(bytes, minCountedBytes);
      this.#count(countedBytes, account);
      const { clock } = this.#loop;
      const dueMs = clock.monotonicMs() + contendedGrantMs;
      return {
        bytes,
        isOverdue: () => this.#waiting.size > 0 && clock.monotonicMs() >= dueMs,
        release: () => this.#count(-countedBytes, account),
      };
    };
    if (!this.isFull && this.#waiting.size === 0) return take();
    return new Promise((resolve) => this.#enqueue(client, account, minCountedBytes, () => resolve(take())));
  }

  /** Counts bytes that belong to no connection. */
  overdraw(bytes: number): void {
    this.#count(bytes, noOwner);
  }

  /** Counts a response until `client` has read it. */
  add(bytes: number, client: PoolClient): void {
    const backlog = this.#backlogs.get(client) ?? {
      account: this.#accountOf(client, bytes),
      bytes: 0,
      lastProgressMs: this.#loop.clock.monotonicMs(),
      mark: null,
    };
    this.#backlogs.set(client, backlog);
    backlog.bytes += bytes;
    this.#count(bytes, backlog.account);
    this.#planCheck();
  }

  /** Releases overdrawn bytes, or a response that `client` has read. */
  release(bytes: number, client?: PoolClient): void {
    const backlog = client && this.#backlogs.get(client);
    this.#count(-bytes, backlog?.account ?? noOwner);
    if (client === undefined || backlog === undefined) return;
    backlog.bytes -= bytes;
    if (backlog.bytes === 0) this.#backlogs.delete(client);
    else backlog.lastProgressMs = this.#loop.clock.monotonicMs();
  }

  #accountOf({ owner }: { readonly owner: string }, bytes: number): string {
    return bytes > this.#ledger.capacity * largeResponseShare ? `large ${owner}` : owner;
  }

  #count(bytes: number, account: string): void {
    this.#ledger.add(account, bytes);
    if (bytes < 0) this.#planResume();
  }

  #enqueue(client: WaitingClient, account: string, neededBytes: number | null, onResume: () => void): void {
    const resume = (): void => {
      this.#waiting.remove(account, waiter);
      client.removeCloseListener(resume);
      onResume();
    };
    const waiter = { neededBytes, resume };
    this.#waiting.push(account, waiter);
    client.addCloseListener(resume);
    this.#planResume();
    this.#planCheck();
  }

  #planResume(): void {
    if (this.#waiting.size === 0 || this.#isResumePlanned) return;
    this.#isResumePlanned = true;
    this.#loop.scheduler.defer(() => {
      this.#isResumePlanned = false;
      this.#hasUncountedWork = false;
      for (let account = this.#nextAccount(); account !== null; account = this.#nextAccount()) {
        this.#waiting.shiftKey(account)?.resume();
      }
      if (!this.isFull) this.#planResume();
      this.#planCheck();
    });
  }

  /**
   * Picks the user whose waiting request resumes next: the one who holds the least memory. Every second pick adds the memory that
   * the request needs, so that ordinary fetches do not queue behind many users of huge batches. The picks that ignore it keep
   * those users from starving.
   */
  #nextAccount(): string | null {
    if (this.#hasUncountedWork) return null;
    const needOf = (account: string): number | null => this.#waiting.peek(account)?.neededBytes ?? null;
    const { isFull } = this;
    const accounts = this.#waiting
      .keys()
      .filter((account) => !isFull || this.#quota.allows(account, needOf(account) ?? Infinity));
    if (accounts.length === 0) return null;
    const countsNeed = this.#isTurnOfSmallRequest;
    this.#isTurnOfSmallRequest = !countsNeed;
    const costOf = (account: string): number => this.#ledger.usedBy(account) + (countsNeed ? (needOf(account) ?? 0) : 0);
    return accounts.reduce((a, b) => (costOf(b) < costOf(a) ? b : a));
  }

  #planCheck(): void {
    if (!this.isFull || this.#isCheckPlanned) return;
    this.#isCheckPlanned = true;
    this.#loop.scheduler.setTimer(checkIntervalMs, () => void this.#check());
  }

  async #check(): Promise<void> {
    const { clock, sendProgress } = this.#loop;
    // On a busy broker, querying the sockets' progress can take seconds. That time must not count against the clients.
    const stalledBeforeMs = clock.monotonicMs() - stalledReaderMs;
    this.#closeOverdrawn();
    for (const [{ socket }, backlog] of this.#waiting.size === 0 ? [] : [...this.#backlogs]) {
      const mark = socket === undefined || sendProgress === undefined ? null : await sendProgress(socket);
      if (mark !== backlog.mark) backlog.lastProgressMs = clock.monotonicMs();
      backlog.mark = mark;
    }
    if (this.#waiting.size > 0) this.#closeStalled(stalledBeforeMs);
    this.#isCheckPlanned = false;
    // Try to resume waiting requests, because the pool's capacity may have grown.
    this.#planResume();
    this.#planCheck();
  }

  #closeOverdrawn(): void {
    let excessBytes = -(this.#ledger.capacity * overdraftFactor + this.#maxBatchBytes());
    for (const { bytes } of this.#backlogs.values()) excessBytes += bytes;
    if (excessBytes >= 0) this.#close(excessBytes, () => true, 'this user has the most unread responses');
  }

  #closeStalled(stalledBeforeMs: number): void {
    const isStalled = ({ lastProgressMs }: Backlog): boolean => lastProgressMs <= stalledBeforeMs;
    this.#close(-this.#ledger.free, isStalled, 'this connection is not reading its responses');
  }

  /** Closes connections until more than `excessBytes` are freed. */
  #close(excessBytes: number, mayClose: (backlog: Backlog) => boolean, cause: string): void {
    const heldBy = ({ account }: Backlog): number => this.#ledger.usedBy(account);
    const candidates = [...this.#backlogs]
      .filter(([, backlog]) => mayClose(backlog))
      .sort(([, a], [, b]) => heldBy(b) - heldBy(a) || a.lastProgressMs - b.lastProgressMs);
    const limit = `${limitTable.responseMemory.key}, ${this.#ledger.capacity} bytes`;
    for (const [client, { bytes }] of candidates) {
      if (excessBytes < 0) return;
      excessBytes -= bytes;
      client.evict(`the memory for responses (${limit}) is exhausted, and ${cause}`);
    }
  }
}
