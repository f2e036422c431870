/**
 * A memory pool shared by the requests of all connections. A connection whose request does not fit waits, as with Kafka's
 * `queued.max.request.bytes`.
 *
 * Users who hold little do not wait (`Quota`), and freed memory goes first to the user who holds the least. After waiting half a
 * second, a user within a fair share reclaims memory from users above theirs, whose connections are closed. A connection that is
 * still sending its request is spared, however slow it is. Stalled ones are closed whenever another connection is waiting.
 */
import { FairBudget, Quota, type Clock, type Lease, type Ledger, type Scheduler, type Timer } from '@jackdaw/base';
import type { ClientSocket } from '../../runtime/platform/socket-network.ts';

/** A connection, as the pool sees it. */
export interface PoolClient {
  /** The principal, or the address of an anonymous client. */
  readonly owner: string;
  readonly socket?: ClientSocket;
  /** Whether the client is in the middle of sending a request. */
  readonly isSending?: boolean;
  /** Whether the client holds memory for a request that it has stopped sending. */
  isStalled?(nowMs: number): boolean;
  /** Closes the connection to free its memory. */
  evict(reason: string): void;
}

export interface Reservation {
  /**
   * Sets the reserved amount and returns true. If that much is not available, shrinks the reservation to at most `inUse`, queues
   * the request, and returns false.
   */
  resize(amount: number, inUse?: number): boolean;
  /** Ends the reservation and any wait. Idempotent. */
  release(): void;
}

export interface BackpressurePoolOptions {
  readonly ledger: Ledger;
  /** Names the limit and its key in the reason for closing a connection. */
  readonly description: string;
  /** The maximum number of waiting connections. Beyond it, the user with the most has their newest waiting connection closed. */
  readonly maxWaiting?: () => number;
  /** The share of the pool that may be in use when a request larger than the pool is granted. Default: 0. */
  readonly busyShare?: number;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

interface Entry {
  readonly client: PoolClient;
  readonly onGranted: () => void;
  owner: string;
  lease: Lease;
  requestedBytes: number;
  waitingSinceMs: number;
}

/** How long a connection waits before it may reclaim memory by closing other users' connections. Ordinary bursts end sooner. */
const reclaimAfterMs = 500;

export class BackpressurePool {
  readonly #options: BackpressurePoolOptions;
  readonly #budget: FairBudget;
  readonly #quota: Quota;
  readonly #entries = new Set<Entry>();
  /** The reservations that are waiting for memory, oldest first. */
  readonly #waiting = new Set<Entry>();
  #timer: Timer | null = null;
  #isGrantPlanned = false;

  constructor(options: BackpressurePoolOptions) {
    this.#options = options;
    this.#budget = new FairBudget(options.ledger);
    this.#quota = new Quota(options.ledger);
  }

  get used(): number {
    return this.#budget.used;
  }

  /** Opens a reservation. If a `resize` returns false, `onGranted` is called in a later turn once the amount is granted. */
  open(client: PoolClient, onGranted: () => void): Reservation {
    const entry: Entry = {
      client,
      onGranted,
      owner: client.owner,
      lease: this.#lease(client),
      requestedBytes: 0,
      waitingSinceMs: 0,
    };
    this.#entries.add(entry);
    return {
      resize: (amount, inUse = 0) => this.#resize(entry, amount, inUse),
      release: () => this.#release(entry),
    };
  }

  #lease(client: PoolClient): Lease {
    const onRevoked = (): void => this.#evict(client, 'this user holds more than a fair share');
    return this.#budget.open(client.owner, onRevoked, () => client.isSending !== true);
  }

  #evict(client: PoolClient, cause: string): void {
    client.evict(`${this.#options.description} is exhausted at ${this.#budget.capacity}, and ${cause}`);
  }

  #resize(entry: Entry, amount: number, inUse: number): boolean {
    if (entry.owner !== entry.client.owner) {
      // The connection has authenticated since the last call, so move its reservation to the new owner.
      entry.lease.release();
      entry.owner = entry.client.owner;
      entry.lease = this.#lease(entry.client);
    }
    entry.requestedBytes = amount;
    if (amount <= entry.lease.amount || this.#tryGrow(entry, false)) {
      this.#stopWaiting(entry);
      this.#shrinkTo(entry, amount);
      return true;
    }
    // Give back unused memory before waiting. Two connections that each kept more than they use could wait for each other
    // forever.
    this.#shrinkTo(entry, inUse);
    if (!this.#waiting.has(entry)) this.#startWaiting(entry);
    return false;
  }

  #tryGrow({ lease, owner, requestedBytes }: Entry, mayReclaim: boolean): boolean {
    const missing = requestedBytes - lease.amount;
    const { capacity, used } = this.#budget;
    // A request that is larger than the whole pool overdraws it, once the other connections leave enough of it unused.
    const maxOtherBytes = requestedBytes > capacity ? capacity * (this.#options.busyShare ?? 0) : 0;
    if (used - lease.amount > maxOtherBytes && !this.#quota.allows(owner, missing)) return mayReclaim && lease.tryGrow(missing);
    lease.overdraw(missing);
    return true;
  }

  #shrinkTo({ lease }: Entry, amount: number): void {
    if (amount >= lease.amount) return;
    lease.shrink(lease.amount - amount);
    this.#planGrant();
  }

  #release(entry: Entry): void {
    this.#entries.delete(entry);
    this.#stopWaiting(entry);
    entry.lease.release();
    this.#planGrant();
  }

  #startWaiting(entry: Entry): void {
    const { clock } = this.#options;
    const maxWaiting = this.#options.maxWaiting?.() ?? Infinity;
    entry.waitingSinceMs = clock.monotonicMs();
    this.#waiting.add(entry);
    if (this.#timer === null) this.#planCheck();
    if (this.#waiting.size <= maxWaiting) return;
    const counts = new Map<string, number>();
    let victim = entry;
    let largest = 0;
    for (const waiting of this.#waiting) {
      const count = (counts.get(waiting.owner) ?? 0) + 1;
      counts.set(waiting.owner, count);
      if (count >= largest) [victim, largest] = [waiting, count];
    }
    this.#stopWaiting(victim);
    this.#evict(victim.client, `${maxWaiting} connections are already waiting for it`);
  }

  #stopWaiting(entry: Entry): void {
    if (this.#waiting.size === 0 || !this.#waiting.delete(entry) || this.#waiting.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #planGrant(): void {
    if (this.#waiting.size === 0 || this.#isGrantPlanned) return;
    this.#isGrantPlanned = true;
    this.#options.scheduler.defer(this.#grantNext);
  }

  /** Grants one reservation per event-loop turn, because its request may take a whole turn to decode. */
  readonly #grantNext = (): void => {
    this.#isGrantPlanned = false;
    const nowMs = this.#options.clock.monotonicMs();
    const budget = this.#budget;
    const granted = [...this.#waiting]
      .sort((a, b) => budget.usedBy(a.owner) - budget.usedBy(b.owner))
      .find((entry) => this.#tryGrow(entry, nowMs - entry.waitingSinceMs >= reclaimAfterMs));
    if (granted === undefined) return;
    this.#stopWaiting(granted);
    this.#planGrant();
    granted.onGranted();
  };

  /**
   * Closes the connections that were already stalled when the timer was set. Timers run before sockets are read, so after a pause
   * of this process every connection would look stalled.
   */
  #planCheck(): void {
    const { clock, scheduler } = this.#options;
    const plannedMs = clock.monotonicMs();
    this.#timer = scheduler.setTimer(reclaimAfterMs, () => {
      this.#planCheck();
      for (const entry of this.#entries) {
        if (entry.lease.amount === 0 || entry.client.isStalled?.(plannedMs) !== true) continue;
        this.#evict(entry.client, 'this connection stalled in the middle of a request');
      }
      this.#planGrant();
    });
  }
}
