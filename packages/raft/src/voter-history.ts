/**
 * The history of the voter set and of the voters' identities, derived from the log (E8 and E9).
 *
 * The latest voter-set entry takes effect as soon as it is appended, committed or not. That is safe because each change affects
 * one voter, so the majorities of consecutive sets overlap (thesis §4.1). Until the log has such an entry, the configured
 * voters apply.
 *
 * A voter's vote and acknowledged entries are stored on its disk. If it returns with a different directory it has lost them, so
 * it does not count until the quorum re-admits it. With a static set, the new directory replaces the old one once that change
 * is committed (admission.ts has the safety argument). With a dynamic set, the voter is removed and added again.
 */

import { assert, expectDefined, type NodeId, type RaftIndex } from '@jackdaw/base';
import { identitiesOfVoters, votingIds } from './entries.ts';
import type { Entry, Identities, SnapshotMetadata, Voters } from './types.ts';

interface VoterRecord {
  readonly index: RaftIndex;
  readonly ids: readonly NodeId[];
  readonly identities: Identities;
  /** Null for an identities entry, which is used while the voter set is static. */
  readonly voters: Voters | null;
}

/** The voter set that currently applies. */
export interface VotersInForce {
  /** The voters' ids. The array's identity changes only when the set does. */
  readonly ids: readonly NodeId[];
  /** The number of voters that form a majority. */
  readonly quorumSize: number;
  /** The directory id of each voter that has one recorded. */
  readonly identities: Identities;
  /** Null while the voter set is static. */
  readonly voters: Voters | null;
  /** The voter that the latest, uncommitted entry removes. It may still have to act as the leader (thesis §4.2.2). */
  readonly leaving: { readonly id: NodeId; readonly directoryId: string | null } | null;
}

export class VoterHistory {
  readonly #configured: readonly NodeId[];
  /** Sorted by index. The first record holds the state as of the snapshot. */
  #records: VoterRecord[];
  /** Caches the result of `inForce` for one commit index. */
  #cached: { commitIndex: RaftIndex; inForce: VotersInForce } | null = null;

  constructor(base: SnapshotMetadata, configured: readonly NodeId[]) {
    this.#configured = configured;
    this.#records = [this.#baseRecord(base)];
  }

  /** Records an appended voter-set or identities entry, and ignores all other kinds. */
  append(entry: Entry): void {
    if (entry.kind !== 'identities' && entry.kind !== 'voters') return;
    assert(entry.index > this.latestIndex(), 'entries about voters are appended in order');
    this.#records.push(
      entry.kind === 'voters'
        ? this.#recordOf(entry.index, entry.voters)
        : { index: entry.index, ids: this.#configured, identities: entry.identities, voters: null },
    );
    this.#cached = null;
  }

  /** Removes the records at or above `index`, after a new leader has replaced those entries. */
  truncateFrom(index: RaftIndex): void {
    while (this.#records.length > 1 && this.latestIndex() >= index) this.#records.pop();
    this.#cached = null;
  }

  reset(base: SnapshotMetadata): void {
    this.#records = [this.#baseRecord(base)];
    this.#cached = null;
  }

  /** Returns the index of the latest voter-set or identities entry, committed or not. */
  latestIndex(): RaftIndex {
    return this.#last().index;
  }

  /** The voters as of `index`, for a snapshot's metadata. */
  at(index: RaftIndex): Pick<SnapshotMetadata, 'identities' | 'voters'> {
    const record = this.#records.findLast((candidate) => candidate.index <= index);
    const { identities, voters } = expectDefined(record, 'a newer snapshot was made already');
    return { identities, voters };
  }

  /** Discards the records that a snapshot at `index` covers. */
  compact(index: RaftIndex): void {
    const keep = this.#records.findLastIndex((record) => record.index <= index);
    if (keep > 0) this.#records.splice(0, keep);
  }

  inForce(commitIndex: RaftIndex): VotersInForce {
    if (this.#cached?.commitIndex === commitIndex) return this.#cached.inForce;
    const { ids, voters } = this.#last();
    const inForce = {
      ids,
      quorumSize: Math.floor(ids.length / 2) + 1,
      identities: this.#identitiesInForce(commitIndex),
      voters,
      leaving: this.#leaving(commitIndex),
    };
    this.#cached = { commitIndex, inForce };
    return inForce;
  }

  /**
   * A replacement identity takes effect only once its entry is committed, by a majority of the old identities. The
   * second-latest entry is always committed, even if this node does not know it, because a leader proposes the next entry only
   * after that. A voter's first identity takes effect immediately: it only restricts which directory counts, which is always
   * safe.
   */
  #identitiesInForce(commitIndex: RaftIndex): Identities {
    const newest = this.#last();
    const before = this.#records.at(-2);
    if (newest.voters !== null) return newest.identities;
    if (newest.index <= commitIndex || before === undefined) return newest.identities;
    const merged = new Map<NodeId, string>(newest.identities);
    for (const [id, directoryId] of before.identities) merged.set(id, directoryId);
    return merged;
  }

  #leaving(commitIndex: RaftIndex): VotersInForce['leaving'] {
    const newest = this.#last();
    const before = this.#records.at(-2);
    if (newest.index <= commitIndex || before === undefined) return null;
    const id = before.ids.find((one) => !newest.ids.includes(one));
    return id === undefined ? null : { id, directoryId: before.identities.get(id) ?? null };
  }

  #baseRecord({ index, identities, voters }: SnapshotMetadata): VoterRecord {
    return voters === null ? { index, ids: this.#configured, identities, voters } : this.#recordOf(index, voters);
  }

  #recordOf(index: RaftIndex, voters: Voters): VoterRecord {
    return { index, ids: votingIds(voters), identities: identitiesOfVoters(voters), voters };
  }

  #last(): VoterRecord {
    const last = this.#records.at(-1);
    assert(last !== undefined, 'the book always holds its base');
    return last;
  }
}
