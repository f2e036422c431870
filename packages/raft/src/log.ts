/**
 * The Raft log: the durable entries in storage, followed by an in-memory tail that has not been persisted yet.
 *
 *   storage: [firstIndex .. tailStart − 1]   tail: [tailStart .. lastIndex]
 *
 * appliedIndex ≤ commitIndex ≤ lastIndex, and only locally durable entries are applied. A received snapshot that is not yet
 * durable supersedes the whole storage. Writes complete asynchronously, so a completed write is ignored if a new leader has
 * replaced its entries in the meantime.
 */

import { assert, expectDefined, type RaftIndex, type Term, sometimes } from '@jackdaw/base';
import type { RaftOptions } from './driver-contract.ts';
import { entryBytes, totalBytes } from './entries.ts';
import type { RaftStorage } from './storage.ts';
import type { Entry, Snapshot, SnapshotMetadata } from './types.ts';
import { VoterHistory, type VotersInForce } from './voter-history.ts';

export class RaftLog {
  readonly #storage: RaftStorage;
  readonly #voterHistory: VoterHistory;
  /** #tail[i].index === #tailStart + i. */
  #tail: Entry[] = [];
  #tailStart: RaftIndex;
  #tailBytes = 0;
  /**
   * A received snapshot that is not durable yet. While it is set, #tailStart is above its index and the stored entries are
   * obsolete.
   */
  #pendingSnapshot: Snapshot | null = null;
  #commitIndex: RaftIndex;
  #appliedIndex: RaftIndex;

  constructor({ storage, appliedIndex, voters }: Pick<RaftOptions, 'storage' | 'appliedIndex' | 'voters'>) {
    const snapshot = storage.snapshotMetadata();
    this.#storage = storage;
    this.#tailStart = storage.lastIndex() + 1;
    this.#commitIndex = Math.max(storage.initialState().commitIndex, snapshot.index);
    this.#appliedIndex = appliedIndex ?? snapshot.index;
    assert(storage.firstIndex() <= snapshot.index + 1, 'the log begins after its snapshot');
    assert(storage.lastIndex() >= snapshot.index, 'the log ends before its snapshot');
    assert(this.#commitIndex <= storage.lastIndex(), 'the stored commit index is past the end of the log');
    assert(this.#appliedIndex <= this.#commitIndex, 'the application is ahead of the stored commit index');
    this.#voterHistory = new VoterHistory(snapshot, voters);
    const scanned = storage.entries(snapshot.index + 1, storage.lastIndex() + 1, Number.POSITIVE_INFINITY);
    for (const entry of scanned) this.#voterHistory.append(entry);
  }

  get commitIndex(): RaftIndex {
    return this.#commitIndex;
  }

  get appliedIndex(): RaftIndex {
    return this.#appliedIndex;
  }

  /** The index of the last entry that is durable on this node. */
  get durableIndex(): RaftIndex {
    return this.#tailStart - 1;
  }

  get tailBytes(): number {
    return this.#tailBytes;
  }

  get pendingSnapshot(): Snapshot | null {
    return this.#pendingSnapshot;
  }

  /** The index of the latest snapshot, pending or stored, or 0 if there is none. */
  get snapshotIndex(): RaftIndex {
    return this.#pendingSnapshot?.metadata.index ?? this.#storage.snapshotMetadata().index;
  }

  /** The index of the latest voter-set or identities entry, committed or not. */
  get latestVotersIndex(): RaftIndex {
    return this.#voterHistory.latestIndex();
  }

  firstIndex(): RaftIndex {
    return this.#pendingSnapshot === null ? this.#storage.firstIndex() : this.#pendingSnapshot.metadata.index + 1;
  }

  lastIndex(): RaftIndex {
    return this.#tailStart + this.#tail.length - 1;
  }

  lastTerm(): Term {
    return expectDefined(this.term(this.lastIndex()), 'the last entry has a term');
  }

  /** Returns the term of an entry in [firstIndex − 1, lastIndex], or null outside that range. */
  term(index: RaftIndex): Term | null {
    if (index >= this.#tailStart) return this.#tail[index - this.#tailStart]?.term ?? null;
    if (this.#pendingSnapshot === null) return this.#storage.term(index);
    return index === this.#pendingSnapshot.metadata.index ? this.#pendingSnapshot.metadata.term : null;
  }

  matches(index: RaftIndex, term: Term): boolean {
    return this.term(index) === term;
  }

  /** Whether a log that ends at (lastTerm, lastIndex) is at least as up to date as this one (paper §5.4.1, E4). */
  isUpToDate(lastTerm: Term, lastIndex: RaftIndex): boolean {
    const ownTerm = this.lastTerm();
    return lastTerm > ownTerm || (lastTerm === ownTerm && lastIndex >= this.lastIndex());
  }

  /** Returns the entries from `low` onward, up to `maxBytes` but at least one. */
  entriesFrom(low: RaftIndex, maxBytes: number): Entry[] {
    return this.#slice(low, this.lastIndex() + 1, maxBytes);
  }

  /** Appends entries directly after the last one. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      assert(entry.index === this.lastIndex() + 1, 'an entry is appended out of order');
      this.#tail.push(entry);
      this.#tailBytes += entryBytes(entry);
      this.#voterHistory.append(entry);
    }
  }

  /**
   * Appends a leader's entries after a matching entry. Existing entries are skipped, and the log is truncated at the first
   * conflict (paper §5.3). A delayed message with fewer entries therefore truncates nothing.
   */
  appendAfterMatch(entries: readonly Entry[]): void {
    const firstNew = entries.findIndex((entry) => !this.matches(entry.index, entry.term));
    if (firstNew < 0 && entries.length > 0) sometimes('raft: doubled append changes nothing');
    if (firstNew < 0) return;
    const added = entries.slice(firstNew);
    this.#truncateFrom(expectDefined(added[0], 'there is a new entry').index);
    this.append(added);
  }

  commitTo(index: RaftIndex): void {
    if (index <= this.#commitIndex) return;
    assert(index <= this.lastIndex(), `commit index ${index} is past the end of the log, ${this.lastIndex()}`);
    this.#commitIndex = index;
  }

  /** Returns the highest index ≤ `index` whose term is ≤ `term`. The two logs cannot match above it. */
  lastIndexAtOrBelowTerm(index: RaftIndex, term: Term): RaftIndex {
    let candidate = Math.min(index, this.lastIndex());
    while (candidate >= this.firstIndex()) {
      const own = this.term(candidate);
      if (own === null || own <= term) break;
      candidate -= 1;
    }
    return candidate;
  }

  /** Replaces the log with a received snapshot. */
  restore(snapshot: Snapshot): void {
    assert(snapshot.metadata.index > this.#commitIndex, 'a snapshot may not undo committed entries');
    this.#pendingSnapshot = snapshot;
    this.#tail = [];
    this.#tailBytes = 0;
    this.#tailStart = snapshot.metadata.index + 1;
    this.#commitIndex = snapshot.metadata.index;
    this.#voterHistory.reset(snapshot.metadata);
  }

  tailEntries(): Entry[] {
    return this.#tail.slice();
  }

  /** Marks the entries up to (index, term) as durable, unless a new leader has replaced that entry in the meantime. */
  entriesPersisted(index: RaftIndex, term: Term): void {
    if (index < this.#tailStart || !this.matches(index, term)) {
      sometimes('raft: written entries were replaced meanwhile');
      return;
    }
    const persisted = this.#tail.splice(0, index - this.#tailStart + 1);
    this.#tailStart = index + 1;
    this.#tailBytes -= totalBytes(persisted);
  }

  /** Called when the driver has persisted and restored a snapshot. A newer snapshot may already be pending. */
  snapshotPersisted(index: RaftIndex): void {
    if (this.#pendingSnapshot?.metadata.index === index) this.#pendingSnapshot = null;
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
  }

  /** Returns the durable, committed entries that have not been applied, up to `maxBytes` but at least one if any exist. */
  committedEntries(maxBytes: number): Entry[] {
    const high = Math.min(this.#commitIndex, this.durableIndex);
    if (this.#pendingSnapshot !== null || high <= this.#appliedIndex) return [];
    return this.#slice(this.#appliedIndex + 1, high + 1, maxBytes);
  }

  hasCommittedEntries(): boolean {
    return this.#pendingSnapshot === null && Math.min(this.#commitIndex, this.durableIndex) > this.#appliedIndex;
  }

  appliedTo(index: RaftIndex): void {
    assert(index <= this.#commitIndex, 'an uncommitted entry was applied');
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
  }

  votersInForce(): VotersInForce {
    return this.#voterHistory.inForce(this.#commitIndex);
  }

  votersAt(index: RaftIndex): Pick<SnapshotMetadata, 'identities' | 'voters'> {
    return this.#voterHistory.at(index);
  }

  /** Discards the voter history that a snapshot at `index` covers. */
  compactVoters(index: RaftIndex): void {
    this.#voterHistory.compact(index);
  }

  #slice(low: RaftIndex, high: RaftIndex, maxBytes: number): Entry[] {
    const result: Entry[] = [];
    if (low < this.#tailStart && low < high) {
      const durable = this.#storage.entries(low, Math.min(high, this.#tailStart), maxBytes);
      if (low + durable.length < Math.min(high, this.#tailStart)) return [...durable];
      for (const entry of durable) result.push(entry);
    }
    let bytes = totalBytes(result);
    for (let index = Math.max(low, this.#tailStart); index < high; index++) {
      const entry = expectDefined(this.#tail[index - this.#tailStart], 'a gap in the tail');
      bytes += entryBytes(entry);
      if (result.length > 0 && bytes > maxBytes) break;
      result.push(entry);
    }
    return result;
  }

  #truncateFrom(index: RaftIndex): void {
    assert(index > this.#commitIndex, `a leader would replace the committed entry ${index}: this is another history`);
    if (index <= this.lastIndex()) sometimes('raft: conflicting suffix cut');
    if (index < this.#tailStart) sometimes('raft: durable suffix cut');
    this.#voterHistory.truncateFrom(index);
    if (index <= this.#tailStart) {
      this.#tail = [];
      this.#tailStart = index;
    } else {
      this.#tail.length = index - this.#tailStart;
    }
    this.#tailBytes = totalBytes(this.#tail);
  }
}
