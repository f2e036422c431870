/**
 * Parses and validates the values of raft-store.ts at startup.
 *
 * Each value has a checksum, but that does not catch a lost table, a table restored from a backup, or a corrupted key. A value
 * is then missing, and a missing entry would shift all later ones. A node with such a log could contradict its earlier votes
 * and acknowledgements, so it must not start. Every problem is a `corrupt` StorageError that names the key.
 */
import type { Buffer } from 'node:buffer';
import { errorMessageOf, type RaftIndex, type Term } from '@jackdaw/base';
import { StorageError } from '@jackdaw/log';
import { identitiesOfVoters, type Entry, type HardState, type Snapshot, type SnapshotMetadata } from '@jackdaw/raft';
import { decodeStoredEntry, storedIdentitiesOf } from '../../runtime/rpc/raft-codec.ts';
import { votersOfStored } from '../../runtime/rpc/voter-codec.ts';

/** The state in the form that `MemoryStorage.load` accepts. */
export interface StoredState {
  readonly hardState: HardState;
  readonly snapshot: Snapshot | null;
  readonly cut: { readonly index: RaftIndex; readonly term: Term };
  /** Consecutive entries, starting at `cut.index + 1`. */
  readonly entries: Entry[];
}

/** The raw values from the database. Missing ones are undefined. */
export interface StoredValues {
  readonly hard: Buffer | undefined;
  readonly cut: Buffer | undefined;
  readonly snapshot: Buffer | undefined;
  readonly snapshotData: Buffer | undefined;
  /** The entries in ascending index order. */
  readonly entries: readonly (readonly [index: RaftIndex, value: Buffer])[];
}

/** Whether nothing has been written, except possibly the directory id. */
export function isEmpty({ entries, ...values }: StoredValues): boolean {
  return entries.length === 0 && Object.values(values).every((value) => value === undefined);
}

/** Parses and validates the stored state. Throws StorageError if it is corrupt. */
export function readStoredState(values: StoredValues): StoredState {
  const state: StoredState = {
    hardState: reading('hard', () => hardStateOf(values.hard)),
    cut: reading('cut', () => positionOf(parse(values.cut) ?? { index: 0, term: 0 })),
    snapshot: reading('snapshot', () => snapshotOf(values.snapshot, values.snapshotData)),
    entries: values.entries.map(([index, value]) => reading(`entry ${index}`, () => decodeStoredEntry(index, value))),
  };
  // A node with a log or a snapshot must have persisted a term.
  if (values.hard === undefined && !isEmpty(values)) throw damaged('the hard state is missing');
  expectLog(state);
  return state;
}

/** Checks that the entries are consecutive from the compaction point, and that they include everything committed. */
function expectLog({ hardState, snapshot, cut, entries }: StoredState): void {
  let { index, term } = cut;
  for (const entry of entries) {
    if (entry.index !== index + 1) throw damaged(`entry ${entry.index} follows entry ${index}`);
    if (entry.term < term) throw damaged(`entry ${entry.index} has term ${entry.term}, but the previous entry has term ${term}`);
    ({ index, term } = entry);
  }
  const snapshotIndex = snapshot?.metadata.index ?? 0;
  if (cut.index > snapshotIndex)
    throw damaged(`the log was compacted up to ${cut.index}, but the snapshot ends at ${snapshotIndex}`);
  if (snapshotIndex > index) throw damaged(`the log ends at ${index}, before its snapshot at ${snapshotIndex}`);
  if (hardState.term < term) throw damaged(`entry ${index} has term ${term}, but the node's current term is ${hardState.term}`);
  if (hardState.commitIndex > index) throw damaged(`entry ${hardState.commitIndex} is committed, but the log ends at ${index}`);
}

function hardStateOf(bytes: Buffer | undefined): HardState {
  if (bytes === undefined) return { term: 0, vote: null, commitIndex: 0 };
  const { term, vote, commitIndex } = parse(bytes) ?? {};
  return { term: countOf(term), vote: vote === null ? null : nodeIdOf(vote), commitIndex: countOf(commitIndex) };
}

function snapshotOf(bytes: Buffer | undefined, data: Buffer | undefined): Snapshot | null {
  const stored = parse(bytes);
  if (stored === null && data === undefined) return null;
  if (stored === null || data === undefined) throw new TypeError('its metadata or its data is missing');
  return { metadata: { ...positionOf(stored), ...parseMembership(stored) }, data };
}

function parseMembership(stored: Partial<Record<string, unknown>>): Pick<SnapshotMetadata, 'identities' | 'voters'> {
  if (stored['voters'] === undefined) return { identities: storedIdentitiesOf(stored['identities']), voters: null };
  const voters = votersOfStored(stored['voters']);
  return { identities: identitiesOfVoters(voters), voters };
}

function positionOf({ index, term }: Partial<Record<string, unknown>>): { index: RaftIndex; term: Term } {
  return { index: countOf(index), term: countOf(term) };
}

function parse(bytes: Buffer | undefined): Partial<Record<string, unknown>> | null {
  if (bytes === undefined) return null;
  const value: unknown = JSON.parse(bytes.toString());
  if (typeof value !== 'object' || value === null) throw new TypeError('it is not an object');
  return value;
}

function countOf(value: unknown): number {
  if (!Number.isSafeInteger(value) || (value as number) < 0) throw new TypeError(`${String(value)} is not a valid index or term`);
  return value as number;
}

function nodeIdOf(value: unknown): number {
  if (!Number.isSafeInteger(value)) throw new TypeError(`${String(value)} is not a valid node id`);
  return value as number;
}

function reading<T>(key: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw damaged(`${key} cannot be read: ${errorMessageOf(cause)}`, cause);
  }
}

export function damaged(what: string, cause?: unknown): StorageError {
  return new StorageError('corrupt', 'raft', `the quorum's database is corrupt: ${what}`, cause);
}
