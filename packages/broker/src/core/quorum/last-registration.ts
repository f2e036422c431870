/**
 * Persists this broker's last registration next to its logs.
 *
 * Kafka uses a clean shutdown marker to tell whether a broker may have lost acknowledged records (KIP-966), because a crash can
 * lose the page cache. In fsync mode a crash loses nothing that was acknowledged, so a crashed broker may also report its last
 * registration and stay eligible to lead. It does not if a log was found corrupt.
 *
 * The file stores incarnation ids, not the broker epoch, because the broker may be killed before it learns its epoch. An
 * incarnation id is written before it is sent to the controller.
 *
 * Every log directory has a copy that lists all directories. If one is missing at startup (its disk failed, was replaced or is
 * no longer configured), no previous registration is reported, because the controller may believe that its replicas are in
 * another directory. A directory that returns later has an older file, and only the incarnations in both files count.
 */
import { join } from 'node:path';
import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { readSmallFile, StorageError, writeFully, type Fs, type LogManager } from '@jackdaw/log';
import { isUuid } from '@jackdaw/protocol';

export type Durability = 'fsync' | 'page-cache';

interface LastRegistration {
  /** The incarnations since which no acknowledged record has been lost. The last one wrote the file. */
  readonly incarnationIds: readonly string[];
  /** The durability mode of the last incarnation. */
  readonly durability: Durability;
  /** The last incarnation's log directories. Release 0.1.0 omitted this, and wrote the file only to the first directory. */
  readonly directoryIds?: readonly string[];
}

/** What a starting broker may report to the controller about its previous runs (A18). */
export interface PreviousRun {
  /** The broker epoch at a clean shutdown, or −1 after an unclean one. */
  readonly brokerEpoch: number;
  /** This broker's incarnations since which it has lost no acknowledged record. */
  readonly incarnationIds: readonly string[];
}

const fileName = 'last-registration.json';
/** The limit on stored incarnations, which accumulate while starts fail to register. Dropping older ones is conservative. */
const maxIncarnations = 100;
const nothingKnown: PreviousRun = { brokerEpoch: -1, incarnationIds: [] };

/** Whether a Jackdaw broker has used any of these directories, as opposed to a Kafka broker or none. */
export function wasRegisteredHere(fs: Fs, directories: readonly string[]): boolean {
  return directories.some((directory) => {
    try {
      return fs.stat(join(directory, fileName)) !== null;
    } catch (error) {
      // The directory's disk has failed.
      if (!(error instanceof StorageError)) throw error;
      return false;
    }
  });
}

/** Durably writes the file to every directory. Throws StorageError if any write fails. */
export function saveLastRegistration(fs: Fs, directories: readonly string[], registration: LastRegistration): void {
  let failure: StorageError | null = null;
  for (const directory of directories) {
    try {
      writeRegistration(fs, directory, registration);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      failure ??= error;
    }
  }
  if (failure !== null) throw failure;
}

function writeRegistration(fs: Fs, directory: string, registration: LastRegistration): void {
  const incarnationIds = registration.incarnationIds.slice(-maxIncarnations);
  const path = join(directory, fileName);
  const temporary = `${path}.tmp`;
  fs.unlink(temporary);
  const file = fs.open(temporary, 'write');
  try {
    writeFully(fs, file, [utf8Encode(JSON.stringify({ ...registration, incarnationIds }))], 0);
    fs.dataSyncNow(file);
  } finally {
    fs.close(file);
  }
  fs.rename(temporary, path);
  fs.syncDirectoryNow(directory);
}

/**
 * Durably invalidates the last registration after a corrupt log was truncated. The next startup would find the log intact and
 * could not tell that records were lost. One directory is enough, so it throws StorageError only if all writes fail.
 */
export function forgetLastRegistration(fs: Fs, directories: readonly string[]): void {
  let failure: StorageError | null = null;
  let isForgotten = false;
  for (const directory of directories) {
    try {
      const last = readLastRegistration(fs, directory);
      // Keep the file, because it also marks the directory as Jackdaw's.
      if (last?.incarnationIds.length !== 0) {
        writeRegistration(fs, directory, { ...last, incarnationIds: [], durability: 'page-cache' });
      }
      isForgotten = true;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      failure = error;
    }
  }
  if (!isForgotten && failure !== null) throw failure;
}

/**
 * Returns what to report at the next registration: a clean shutdown, or a crash that cannot have lost acknowledged records. If
 * neither applies, the broker must catch up before it may lead (A18).
 */
export function previousRun(fs: Fs, logManager: LogManager): PreviousRun {
  const { directories, unreadable, damagedLogs, failed } = logManager;
  // Report no previous run if any log is damaged or unreadable, because a disk can be corrupted even after a clean shutdown.
  if (unreadable.length > 0 || damagedLogs > 0 || failed.length > 0) return nothingKnown;
  const found = directories.map(({ path }) => readLastRegistration(fs, path));
  if (isOneMissing(directories, found)) return nothingKnown;
  const known = found.filter((registration) => registration !== null);
  const isDurable = known.length > 0 && known.every(({ durability }) => durability === 'fsync');
  const cleanEpoch = logManager.previousBrokerEpoch;
  if (cleanEpoch === null && !isDurable) return nothingKnown;
  const incarnationIds = (known[0]?.incarnationIds ?? []).filter((id) => known.every((one) => one.incarnationIds.includes(id)));
  return { brokerEpoch: cleanEpoch ?? -1, incarnationIds };
}

/** Whether one of the broker's previous log directories is missing or has been emptied. */
function isOneMissing(directories: LogManager['directories'], found: readonly (LastRegistration | null)[]): boolean {
  const former = new Set(found.flatMap((registration) => registration?.directoryIds ?? []));
  if (former.size === 0) {
    // Release 0.1.0 and Kafka do not record the directories, so assume that a new one may have replaced another.
    const added = directories.filter(({ isNew }) => isNew).length;
    return added > 0 && added < directories.length;
  }
  return [...former].some((id) => {
    const index = directories.findIndex(({ directoryId }) => directoryId === id);
    return index < 0 || found[index] === null;
  });
}

function readLastRegistration(fs: Fs, directory: string): LastRegistration | null {
  const bytes = readSmallFile(fs, join(directory, fileName));
  if (bytes === null) return null;
  try {
    const value: unknown = JSON.parse(utf8Decode(bytes));
    return isRegistration(value) ? value : null;
  } catch {
    // Treat a corrupt file as missing, which is the conservative choice.
    return null;
  }
}

function isRegistration(value: unknown): value is LastRegistration {
  if (typeof value !== 'object' || value === null) return false;
  const { incarnationIds, durability, directoryIds } = value as Partial<Record<keyof LastRegistration, unknown>>;
  if (!isListOfIds(incarnationIds) || (directoryIds !== undefined && !isListOfIds(directoryIds))) return false;
  return durability === 'fsync' || durability === 'page-cache';
}

function isListOfIds(value: unknown): boolean {
  return Array.isArray(value) && value.every((id) => typeof id === 'string' && isUuid(id));
}
