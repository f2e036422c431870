/**
 * The interface through which the core reads the durable log, and an in-memory implementation.
 *
 * The core never writes to it; the driver adds each Ready once that is durable. `MemoryStorage` is used in tests, and as the
 * cache of a disk-backed driver.
 */

import { assert, expectDefined, type RaftIndex, type Term } from '@jackdaw/base';
import { entryBytes } from './entries.ts';
import type { Entry, HardState, Snapshot, SnapshotMetadata } from './types.ts';

/** Synchronous reads of the durable log. It holds the entries [firstIndex, lastIndex]; earlier ones have been compacted. */
export interface RaftStorage {
  initialState(): HardState;
  /** Returns the entries in [low, high), up to `maxBytes` but at least one. Both bounds must be within the log. */
  entries(low: RaftIndex, high: RaftIndex, maxBytes: number): readonly Entry[];
  /** Returns the term of an entry in [firstIndex − 1, lastIndex], or null outside that range. */
  term(index: RaftIndex): Term | null;
  firstIndex(): RaftIndex;
  /** Returns the last index, which is firstIndex − 1 if the log is empty. */
  lastIndex(): RaftIndex;
  snapshotMetadata(): SnapshotMetadata;
  /** Returns the latest snapshot, or null if there is none. */
  snapshot(): Snapshot | null;
}

const noSnapshot: SnapshotMetadata = { index: 0, term: 0, identities: new Map(), voters: null };

export class MemoryStorage implements RaftStorage {
  #hardState: HardState = { term: 0, vote: null, commitIndex: 0 };
  #snapshot: Snapshot | null = null;
  /** The entry just before #entries[0]: (0, 0), the snapshot's, or the last one that was compacted away. */
  #cutIndex: RaftIndex = 0;
  #cutTerm: Term = 0;
  /** #entries[i].index === #cutIndex + 1 + i. */
  #entries: Entry[] = [];

  initialState(): HardState {
    return this.#hardState;
  }

  firstIndex(): RaftIndex {
    return this.#cutIndex + 1;
  }

  lastIndex(): RaftIndex {
    return this.#cutIndex + this.#entries.length;
  }

  term(index: RaftIndex): Term | null {
    if (index === this.#cutIndex) return this.#cutTerm;
    return this.#entries[index - this.#cutIndex - 1]?.term ?? null;
  }

  entries(low: RaftIndex, high: RaftIndex, maxBytes: number): readonly Entry[] {
    assert(low > this.#cutIndex && high <= this.lastIndex() + 1, `entries [${low}, ${high}) are not in the log`);
    const result: Entry[] = [];
    let bytes = 0;
    for (let index = low; index < high; index++) {
      const entry = expectDefined(this.#entries[index - this.#cutIndex - 1], 'a gap in the log');
      bytes += entryBytes(entry);
      if (result.length > 0 && bytes > maxBytes) break;
      result.push(entry);
    }
    return result;
  }

  snapshotMetadata(): SnapshotMetadata {
    return this.#snapshot?.metadata ?? noSnapshot;
  }

  snapshot(): Snapshot | null {
    return this.#snapshot;
  }

  setHardState(hardState: HardState): void {
    this.#hardState = hardState;
  }

  /** Appends `entries`, replacing any existing entries from the first one's index onward. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index > this.#cutIndex, `entry ${first.index} was compacted away`);
    assert(first.index <= this.lastIndex() + 1, `entry ${first.index} leaves a gap after ${this.lastIndex()}`);
    this.#entries.length = first.index - this.#cutIndex - 1;
    for (const entry of entries) this.#entries.push(entry);
  }

  /** Replaces the whole log with a received snapshot. */
  installSnapshot(snapshot: Snapshot): void {
    assert(snapshot.metadata.index > this.snapshotMetadata().index, 'an older snapshot would replace a newer one');
    this.#snapshot = snapshot;
    this.#cutIndex = snapshot.metadata.index;
    this.#cutTerm = snapshot.metadata.term;
    this.#entries = [];
  }

  /** Stores a snapshot that this node created (`RaftNode.createdSnapshot`). The entries remain until `compact` is called. */
  saveSnapshot(snapshot: Snapshot): void {
    if (snapshot.metadata.index > this.snapshotMetadata().index) this.#snapshot = snapshot;
  }

  /** Discards the entries up to and including `index`, which a snapshot must cover. Idempotent. */
  compact(index: RaftIndex): void {
    if (index <= this.#cutIndex) return;
    assert(index <= this.snapshotMetadata().index, `no snapshot covers the entries up to ${index}`);
    const term = expectDefined(this.term(index), `entry ${index} is past the end of the log`);
    this.#entries = this.#entries.slice(index - this.#cutIndex);
    this.#cutIndex = index;
    this.#cutTerm = term;
  }

  /** Loads the state that a driver read from disk at startup. `entries` may start before the snapshot's index. */
  load(state: {
    hardState: HardState;
    snapshot: Snapshot | null;
    cut: { index: RaftIndex; term: Term };
    entries: Entry[];
  }): void {
    this.#hardState = state.hardState;
    this.#snapshot = state.snapshot;
    this.#cutIndex = state.cut.index;
    this.#cutTerm = state.cut.term;
    this.#entries = [];
    this.append(state.entries);
    assert(this.snapshotMetadata().index >= this.#cutIndex, 'the log was cut above its snapshot');
  }
}
