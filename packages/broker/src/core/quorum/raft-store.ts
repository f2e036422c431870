/**
 * Stores the Raft log, hard state and snapshot in LevelDB, with one atomic, synced batch per Ready (architecture part 4, E2).
 *
 * The whole log is also kept in a MemoryStorage, which the state machine reads. The driver's snapshot policy bounds its size.
 * The keys are `directory-id`, `hard`, `snapshot`, `snapshot-data`, `cut`, and `e` plus 16 hex digits for each entry. All
 * values are checksummed (sealed-database.ts). producer-id-floor.ts and log-verification.ts each keep one more key.
 */
import { Buffer } from 'node:buffer';
import type { RaftIndex, Randomness } from '@jackdaw/base';
import { MemoryStorage, type Ready, type Snapshot } from '@jackdaw/raft';
import { isUuid, uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { Database, DatabaseOperation } from '../../runtime/database/database.ts';
import { encodeStoredEntry, wireIdentitiesOf } from '../../runtime/rpc/raft-codec.ts';
import { sealedDatabase } from '../../runtime/database/sealed-database.ts';
import { damaged, isEmpty, readStoredState, type StoredValues } from './stored-state.ts';
import { storedVoters } from '../../runtime/rpc/voter-codec.ts';

const directoryIdKey = 'directory-id';
export const hardKey = 'hard';
const snapshotKey = 'snapshot';
const snapshotDataKey = 'snapshot-data';
const cutKey = 'cut';
const entryPrefix = 'e';

type DurableChanges = Pick<Ready, 'snapshot' | 'entries' | 'hardState' | 'mustSync'>;

export class RaftStore {
  readonly storage = new MemoryStorage();
  /** This database's identity, generated when it was created. A wiped disk gets a new one (E9). */
  readonly directoryId: string;
  readonly #db: Database;

  private constructor(db: Database, directoryId: string) {
    this.#db = db;
    this.directoryId = directoryId;
  }

  /** Whether no node has opened this database yet. Rejects with StorageError. */
  static async isUnused(database: Database): Promise<boolean> {
    const db = sealedDatabase(database);
    return (await db.get(directoryIdKey)) === undefined && isEmpty(await readValues(db));
  }

  /** Loads the database, and generates a directory id if it is empty. Rejects with StorageError if it is corrupt. */
  static async open(database: Database, random: Randomness): Promise<RaftStore> {
    const db = sealedDatabase(database);
    const stored = await db.get(directoryIdKey);
    const directoryId = stored?.toString() ?? uuidOf(random.bytes(uuidBytes));
    if (!isUuid(directoryId)) throw damaged(`${directoryIdKey} is not a valid UUID`);
    const values = await readValues(db);
    if (stored === undefined) {
      if (!isEmpty(values)) throw damaged(`${directoryIdKey} is missing`);
      await db.write([{ type: 'put', key: directoryIdKey, value: Buffer.from(directoryId) }], true);
    }
    const store = new RaftStore(db, directoryId);
    store.storage.load(readStoredState(values));
    return store;
  }

  /** Persists a Ready, then makes it visible to the state machine. Rejects if the disk fails, and the caller must then stop. */
  async persist(ready: Ready | DurableChanges): Promise<void> {
    const operations: DatabaseOperation[] = [];
    const oldLast = this.storage.lastIndex();
    if (ready.snapshot !== null) {
      this.#putSnapshot(operations, ready.snapshot);
      this.#deleteEntries(operations, this.storage.firstIndex(), oldLast);
      putJson(operations, cutKey, { index: ready.snapshot.metadata.index, term: ready.snapshot.metadata.term });
    }
    const first = ready.entries[0];
    const last = ready.entries.at(-1);
    if (first !== undefined && last !== undefined) {
      for (const entry of ready.entries)
        operations.push({ type: 'put', key: entryKey(entry.index), value: encodeStoredEntry(entry) });
      if (ready.snapshot === null) this.#deleteEntries(operations, last.index + 1, oldLast);
    }
    if (ready.hardState !== null) putJson(operations, hardKey, ready.hardState);
    if (operations.length > 0) await this.#db.write(operations, ready.mustSync);
    if (ready.hardState !== null) this.storage.setHardState(ready.hardState);
    if (ready.snapshot !== null) this.storage.installSnapshot(ready.snapshot);
    this.storage.append(ready.entries);
  }

  /** Stores a snapshot taken by this node, and deletes the entries up to `compactTo`. */
  async saveSnapshot(snapshot: Snapshot, compactTo: RaftIndex): Promise<void> {
    const operations: DatabaseOperation[] = [];
    this.#putSnapshot(operations, snapshot);
    const cut = Math.min(compactTo, snapshot.metadata.index);
    const cutTerm = this.storage.term(cut);
    if (cut >= this.storage.firstIndex() && cutTerm !== null) {
      this.#deleteEntries(operations, this.storage.firstIndex(), cut);
      putJson(operations, cutKey, { index: cut, term: cutTerm });
    }
    await this.#db.write(operations, true);
    this.storage.saveSnapshot(snapshot);
    if (cut >= this.storage.firstIndex()) this.storage.compact(cut);
  }

  async close(): Promise<void> {
    await this.#db.close();
  }

  #putSnapshot(operations: DatabaseOperation[], snapshot: Snapshot): void {
    const { index, term, identities, voters } = snapshot.metadata;
    // Once the voters are in the log, omit the `identities` field, so that release 0.1.0 rejects the database. It would otherwise
    // open it and use its configured voters.
    const membership = voters === null ? { identities: wireIdentitiesOf(identities) } : { voters: storedVoters(voters) };
    putJson(operations, snapshotKey, { index, term, ...membership });
    operations.push({ type: 'put', key: snapshotDataKey, value: Buffer.from(snapshot.data) });
  }

  #deleteEntries(operations: DatabaseOperation[], from: RaftIndex, to: RaftIndex): void {
    for (let index = from; index <= to; index++) operations.push({ type: 'del', key: entryKey(index) });
  }
}

async function readValues(db: Database): Promise<StoredValues> {
  const pairs = await db.entries(entryPrefix, `${entryPrefix}~`);
  const [hard, cut, snapshot, snapshotData] = await Promise.all([
    db.get(hardKey),
    db.get(cutKey),
    db.get(snapshotKey),
    db.get(snapshotDataKey),
  ]);
  const entries = pairs.map(([key, value]) => [Number.parseInt(key.slice(entryPrefix.length), 16), value] as const);
  return { hard, cut, snapshot, snapshotData, entries };
}

function putJson(operations: DatabaseOperation[], key: string, value: object): void {
  operations.push({ type: 'put', key, value: Buffer.from(JSON.stringify(value)) });
}

function entryKey(index: RaftIndex): string {
  return entryPrefix + index.toString(16).padStart(16, '0');
}
