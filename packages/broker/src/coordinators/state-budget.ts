/**
 * Bounds the memory of all groups, members, committed offsets and transactional ids that a broker coordinates.
 *
 * Only client requests that would grow the state are rejected. Existing members and offsets keep working, and state loaded from
 * a log is counted but never rejected. Past the limit, users with little state share a reserve (`reserve.ts`).
 */
import type { Clock } from '@jackdaw/base';
import { allowanceOf } from './reserve.ts';

/** Reports the estimated size in bytes of a coordinator's state. */
export interface MeasuredState {
  sizes(): Iterable<readonly [id: string, bytes: number]>;
  sizeOf(id: string): number;
}

export interface StateBudgetOptions {
  readonly maxBytes: number;
  readonly clock: Clock;
  readonly states: Readonly<Record<StateKind, MeasuredState>>;
  readonly onRejected: (owner: string, message: string) => void;
}

export type StateKind = 'group' | 'transaction';

export interface Growth {
  readonly kind: StateKind;
  /** The group id or transactional id. */
  readonly id: string;
  readonly bytes: number;
}

interface Entry {
  /** The user who last grew this entry, or '' for state that was loaded from the log. */
  owner: string;
  bytes: number;
}

/** How often changed entries are remeasured. A request's growth is only an estimate, and excludes assignments. */
const measureChangedMs = 50;
/** How often all entries are remeasured while state is growing. This picks up entries that expired, moved or were loaded. */
const measureAllMs = 2_000;

export class StateBudget {
  readonly #options: StateBudgetOptions;
  readonly #entries = { group: new Map<string, Entry>(), transaction: new Map<string, Entry>() };
  readonly #changed = new Map<Entry, Growth>();
  readonly #usedByOwner = new Map<string, number>();
  #usedBytes = 0;
  #changedMeasuredMs = -Infinity;
  #allMeasuredMs = -Infinity;

  constructor(options: StateBudgetOptions) {
    this.#options = options;
  }

  /** Charges the growth to `owner` and returns null, or returns why the request is rejected. */
  tryGrow(owner: string, growth: Growth): string | null {
    if (growth.bytes <= 0) return null;
    this.#measure();
    const { maxBytes, onRejected } = this.#options;
    const ownBytes = this.#usedByOwner.get(owner) ?? 0;
    const totalBytes = this.#usedBytes + growth.bytes;
    const inherited = this.#usedByOwner.get('') ?? 0;
    if (totalBytes > maxBytes && ownBytes + growth.bytes > allowanceOf({ limit: maxBytes, used: totalBytes, inherited })) {
      const message =
        `Groups and transactions use ${this.#usedBytes} bytes of this broker's memory, ${ownBytes} of them for this user. ` +
        `The request needs ${growth.bytes} more, and the limit is ${maxBytes}. ` +
        'Delete unused groups, or raise jackdaw.coordinator.max.bytes.';
      onRejected(owner, message);
      return message;
    }
    const entries = this.#entries[growth.kind];
    const entry = entries.get(growth.id) ?? { owner, bytes: 0 };
    entries.set(growth.id, entry);
    this.#set(entry, owner, entry.bytes + growth.bytes);
    this.#changed.set(entry, growth);
    return null;
  }

  #set(entry: Entry, owner: string, bytes: number): void {
    this.#add(entry.owner, -entry.bytes);
    this.#add(owner, bytes);
    entry.owner = owner;
    entry.bytes = bytes;
  }

  #add(owner: string, bytes: number): void {
    this.#usedBytes += bytes;
    const used = (this.#usedByOwner.get(owner) ?? 0) + bytes;
    if (used === 0) this.#usedByOwner.delete(owner);
    else this.#usedByOwner.set(owner, used);
  }

  #measure(): void {
    const { clock, states } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#changedMeasuredMs < measureChangedMs) return;
    this.#changedMeasuredMs = nowMs;
    if (nowMs - this.#allMeasuredMs >= measureAllMs) {
      this.#allMeasuredMs = nowMs;
      this.#measureAll('group');
      this.#measureAll('transaction');
    }
    for (const [entry, { kind, id }] of this.#changed) this.#set(entry, entry.owner, states[kind].sizeOf(id));
    this.#changed.clear();
  }

  #measureAll(kind: StateKind): void {
    const stale = this.#entries[kind];
    const entries = new Map<string, Entry>();
    for (const [id, bytes] of this.#options.states[kind].sizes()) {
      const entry = stale.get(id) ?? { owner: '', bytes: 0 };
      stale.delete(id);
      if (bytes !== entry.bytes) this.#set(entry, entry.owner, bytes);
      entries.set(id, entry);
    }
    for (const [id, entry] of stale) {
      // The first request of a new id may not have reached its shard yet.
      if (this.#changed.has(entry)) entries.set(id, entry);
      else this.#set(entry, entry.owner, 0);
    }
    this.#entries[kind] = entries;
  }
}
