/**
 * Charges the memory of groups and transactional ids to the broker's `coordinatorState` pool.
 *
 * A new group or id must fit in the pool's quota. An existing one may also grow into the headroom, a second quota that is closed
 * to new ones, so that applications can restart and rebalance however full the pool is. State that is loaded from a log is never
 * rejected.
 *
 * A request is charged an estimate before it runs. Shortly afterward, its shard measures the entries that have changed.
 */
import { Ledger, noOwner, Quota, type Limits } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';

/**
 * The error for a request that the memory pool has no room for. All clients retry it, so an application recovers by itself once
 * state has expired or the pool has been enlarged.
 */
export const memoryFullError = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;

/** The owner that is charged for requests that name no user. Unlike `noOwner`, it is subject to the quota. */
export const unknownUser = '(unknown)';

export type StateKind = 'groups' | 'transactions';

/** The memory that is charged to one group or transactional id. */
export interface Account {
  /** The first user whose request grew the group or transactional id on this coordinator, or `noOwner`. */
  owner: string;
  bytes: number;
  /** The part of `bytes` that counts against the owner's quota. The rest was loaded from the log, or is borrowed. */
  ownedBytes: number;
  /** The part of `bytes` that is taken from the headroom. */
  borrowedBytes: number;
}

export function newAccount(): Account {
  return { owner: noOwner, bytes: 0, ownedBytes: 0, borrowedBytes: 0 };
}

export interface Growth {
  readonly user: string;
  readonly bytes: number;
  /** Whether the request creates the group or transactional id. */
  readonly isNew: boolean;
}

/** The size of the headroom, as a fraction of the pool. */
const headroomShare = 1 / 8;
/**
 * A hard cap on the memory charged to all users together, as a multiple of the pool. A full pool still admits users who hold
 * little, from a reserve. If measuring then shows that such a user holds more, the reserve is free for the next user, and without
 * this cap that could repeat forever.
 */
const maxOwnedShare = 5 / 4;

/**
 * Outdated offsets are evicted once the pool is fuller than the first fraction, until it is down to the second. Both are below
 * the 80 % at which health checks and alerts warn of a limit.
 */
const evictionStartShare = 0.75;
const evictionEndShare = 0.7;

const remedies: Readonly<Record<StateKind, string>> = {
  groups: 'delete unused groups or set a short offsets.retention.minutes',
  transactions: 'reuse transactional ids or lower transactional.id.expiration.ms',
};

/** The memory of all of a broker's shards. */
export class StateMemory {
  readonly pool: Quota;
  readonly headroom: Quota;
  readonly usedByKind: Record<StateKind, number> = { groups: 0, transactions: 0 };
  readonly #limits: Limits;
  readonly #onRejected: (user: string, message: string) => void;
  /** The largest growth that has been rejected since the last call of `takeShortage`. */
  #rejectedBytes = 0;

  constructor(limits: Limits, onRejected: (user: string, message: string) => void) {
    const ledger = limits.ledgerOf('coordinatorState');
    this.pool = new Quota(ledger);
    this.headroom = new Quota(new Ledger({ amount: () => Math.floor(ledger.capacity * headroomShare) }));
    this.#limits = limits;
    this.#onRejected = onRejected;
  }

  poolAllows(owner: string, bytes: number): boolean {
    const { ledger } = this.pool;
    return this.pool.allows(owner, bytes) && ledger.used - ledger.usedBy(noOwner) <= ledger.capacity * maxOwnedShare;
  }

  /** Returns how many bytes of outdated offsets should be evicted, which includes room for the requests that were rejected. */
  takeShortage(): number {
    const { used, capacity } = this.pool.ledger;
    const neededBytes = used + (this.#rejectedBytes <= capacity ? this.#rejectedBytes : 0);
    this.#rejectedBytes = 0;
    return neededBytes > capacity * evictionStartShare ? neededBytes - capacity * evictionEndShare : 0;
  }

  /** Reports a rejection and returns its message. */
  reject(user: string, bytes: number): string {
    this.#rejectedBytes = Math.max(this.#rejectedBytes, bytes);
    const { groups, transactions } = this.usedByKind;
    const message =
      `${this.#limits.explain('coordinatorState')} Groups use ${groups} bytes and transactional ids ${transactions}. ` +
      `To use less, ${remedies[groups >= transactions ? 'groups' : 'transactions']}.`;
    this.#onRejected(user, message);
    return message;
  }
}

/**
 * One shard's part of the broker's `StateMemory`. It keeps its own totals, so that a resigning shard can release them without
 * visiting every account.
 */
export class ShardMemory {
  readonly #kind: StateKind;
  #memory: StateMemory | null;
  readonly #charged = new Ledger(Infinity);
  readonly #borrowed = new Ledger(Infinity);

  /** Without `memory`, there is no limit. */
  constructor(kind: StateKind, memory: StateMemory | null) {
    this.#kind = kind;
    this.#memory = memory;
  }

  /** Charges the additional memory to the account. Returns null on success, or the error message if there is no room. */
  tryGrow(account: Account, { user, bytes, isNew }: Growth): string | null {
    const memory = this.#memory;
    if (bytes <= 0 || memory === null) return null;
    const owner = account.owner === noOwner ? user : account.owner;
    const isInPool = memory.poolAllows(owner, bytes);
    if (!isInPool && (isNew || !memory.headroom.allows(owner, bytes))) return memory.reject(user, bytes);
    account.owner = owner;
    this.#change(account, bytes, isInPool ? bytes : 0, isInPool ? 0 : bytes);
    return null;
  }

  /**
   * Sets the account's charge to the measured size. If the entry has shrunk, memory that it borrowed from the headroom is
   * returned first.
   */
  resize(account: Account, bytes: number): void {
    const change = bytes - account.bytes;
    if (change >= 0) return this.#change(account, change, account.owner === noOwner ? 0 : change, 0);
    const repaid = Math.min(-change, account.borrowedBytes);
    this.#change(account, change, -Math.min(-change - repaid, account.ownedBytes), -repaid);
  }

  /** Releases everything. Later changes have no effect on the pool. */
  close(): void {
    const memory = this.#memory;
    if (memory === null) return;
    this.#memory = null;
    memory.usedByKind[this.#kind] -= this.#charged.used;
    for (const [owner, bytes] of this.#charged.usedByOwner) memory.pool.ledger.add(owner, -bytes);
    for (const [owner, bytes] of this.#borrowed.usedByOwner) memory.headroom.ledger.add(owner, -bytes);
  }

  #change(account: Account, bytes: number, ownedBytes: number, borrowedBytes: number): void {
    account.bytes += bytes;
    account.ownedBytes += ownedBytes;
    account.borrowedBytes += borrowedBytes;
    const memory = this.#memory;
    if (memory === null) return;
    memory.usedByKind[this.#kind] += bytes;
    for (const ledger of [this.#charged, memory.pool.ledger]) {
      ledger.add(account.owner, ownedBytes);
      ledger.add(noOwner, bytes - ownedBytes);
    }
    this.#borrowed.add(account.owner, borrowedBytes);
    memory.headroom.ledger.add(account.owner, borrowedBytes);
  }
}
