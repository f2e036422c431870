/**
 * Implements `Database` with LevelDB, the quorum's production storage.
 *
 * A completely full disk must not stop a node (B10). A file of a few MiB next to the database reserves space for the quorum's
 * writes. It is deleted when a write runs out of space, and recreated once space is available.
 */
import type { Buffer } from 'node:buffer';
import { chmodSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessageOf } from '@jackdaw/base';
import { StorageError, type DamagedFile } from '@jackdaw/log';
import { Level } from 'level';
import { systemClock } from '../time/system-clock.ts';
import type { Database, DatabaseOperation } from './database.ts';
import { DiskReserve } from './disk-reserve.ts';
import { checkLevelLogs } from './level-logs.ts';
import { verifyTables } from './level-tables.ts';
import { readSyncMark, SyncMarkWriter } from './sync-mark.ts';

const lockWaitMs = 3_000;
const lockRetryMs = 50;

const groupAndOthers = 0o077;

/** Opens or creates the database in an existing directory. Rejects with StorageError if it is locked or corrupt. */
export async function openLevelDatabase(
  directory: string,
  onDamagedFile?: (damage: DamagedFile) => void,
  onSyncMarkError?: (error: unknown) => void,
): Promise<Database> {
  makeDirectoryPrivate(directory);
  const manifest = checkLevelLogs(directory, onDamagedFile);
  if (manifest !== null) verifyTables(directory, manifest.tables, onDamagedFile);
  const mayHaveLostWrites = manifest !== null && readSyncMark(directory) === null;
  // Metadata is small, and uncompressed tables can be verified without a decompressor.
  const db = new Level<string, Buffer>(directory, { valueEncoding: 'buffer', compression: false });
  const reserve = new DiskReserve(directory);
  await openWithSpace(db, directory, reserve);
  await reserve.start();
  const write = async (operations: readonly DatabaseOperation[], isSynced: boolean): Promise<void> => {
    try {
      await db.batch([...operations], { sync: isSynced });
    } catch (error) {
      if (!isFull(error) || !(await reserve.isReserved())) throw failed(directory, error);
      await reopenWithSpace(db, directory, reserve);
      // The batch is idempotent, so it is safe to repeat whether or not the first attempt was applied.
      await db.batch([...operations], { sync: isSynced }).catch((again: unknown) => Promise.reject(failed(directory, again)));
    }
  };
  const mark = new SyncMarkWriter(directory, onSyncMarkError);
  let last: Promise<void> = Promise.resolve();
  return {
    mayHaveLostWrites,
    get: (key) => db.get(key).catch((error: unknown) => Promise.reject(failed(directory, error))),
    entries: (from, to) => {
      const found = db.iterator({ gte: from, lt: to }).all();
      return found.catch((error: unknown) => Promise.reject(failed(directory, error)));
    },
    // Serialize writes, so that none runs while the database is being reopened.
    write: (operations, isSynced) => {
      const written = last.then(() => write(operations, isSynced));
      last = written.then(() => (isSynced && operations.length > 0 ? mark.advance() : undefined)).catch(() => undefined);
      return written;
    },
    close: async () => {
      await last;
      await mark.close();
      await reserve.stop();
      await db.close();
    },
  };
}

/**
 * Opens the database, with the reserve's space if it needs that. LevelDB copies its write-ahead log into a new table, and writes
 * a new manifest. It thus never relies on an old log's pages, which a failed sync may have left only in the page cache (B9).
 */
async function openWithSpace(db: Level<string, Buffer>, directory: string, reserve: DiskReserve): Promise<void> {
  try {
    await openUnlocked(db, directory);
  } catch (error) {
    if (!(error instanceof StorageError) || error.kind !== 'noSpace') throw error;
    await reserve.release();
    // Do not take the space back before LevelDB has used it.
    await reserve.stop();
    await openUnlocked(db, directory);
  }
}

/**
 * Frees the reserve and reopens the database to start a new log. LevelDB would otherwise append after the partially written
 * record, and its next recovery would stop reading there. Reopening keeps the old log's complete records.
 */
async function reopenWithSpace(db: Level<string, Buffer>, directory: string, reserve: DiskReserve): Promise<void> {
  await db.close();
  await reserve.release();
  await openUnlocked(db, directory);
}

/**
 * Opens the database, waiting briefly for its lock. A killed process holds the lock until its last thread exits, which an fsync
 * on a slow disk can delay.
 */
async function openUnlocked(db: Level<string, Buffer>, directory: string): Promise<void> {
  const deadline = systemClock.monotonicMs() + lockWaitMs;
  for (;;) {
    try {
      await db.open();
      return;
    } catch (error) {
      if (!isLocked(error) || systemClock.monotonicMs() >= deadline) {
        const message = `cannot open the quorum's database in ${directory}: ${reasonOf(error)}`;
        throw new StorageError(kindOf(error), directory, message, error);
      }
    }
    await sleep(lockRetryMs);
  }
}

function isLocked(error: unknown): boolean {
  const cause = error instanceof Error ? error.cause : undefined;
  return cause instanceof Error && 'code' in cause && cause.code === 'LEVEL_LOCKED';
}

/** LevelDB exposes the system error only as message text. */
function isFull(error: unknown): boolean {
  return /no space left|quota exceeded/i.test(reasonOf(error));
}

/** Classifies an error. A missing file or a checksum mismatch is corruption, and anything else is an I/O error. */
function kindOf(error: unknown): 'noSpace' | 'noDescriptors' | 'corrupt' | 'io' {
  if (isFull(error)) return 'noSpace';
  if (/too many open files/i.test(reasonOf(error))) return 'noDescriptors';
  return /corrupt|checksum|no such file|does not exist|missing files/i.test(reasonOf(error)) ? 'corrupt' : 'io';
}

function failed(directory: string, error: unknown): StorageError {
  return new StorageError(kindOf(error), directory, `the quorum's database in ${directory} failed: ${reasonOf(error)}`, error);
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}

/**
 * Removes group and other permissions, even from an existing directory. Warns if that fails, as on a volume owned by another
 * user. The metadata log holds SCRAM credentials, dynamic key passwords and mirror credentials. LevelDB creates its files with
 * the process's umask, so the directory has to protect them.
 */
function makeDirectoryPrivate(directory: string): void {
  if (process.platform === 'win32') return;
  try {
    const { mode } = statSync(directory);
    if ((mode & groupAndOthers) !== 0) chmodSync(directory, mode & 0o7700);
  } catch (error) {
    const reason = errorMessageOf(error);
    process.emitWarning(`${directory} holds secrets, and other users may be able to read it (${reason}); run chmod 700 on it`);
  }
}
