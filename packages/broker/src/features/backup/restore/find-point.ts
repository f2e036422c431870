/** Finds the backup and the restore point that an operator asks for, with nothing but read access to the store. */
import { decodeSnapshot, MetadataFormatError, type MetadataImage } from '@jackdaw/metadata';
import type { ObjectStore } from '@jackdaw/store';
import type { Platform } from '../../../runtime/platform/platform.ts';
import { BackupError } from '../points/backup-error.ts';
import { BackupFolder } from '../points/backup-folder.ts';
import { BackupKey } from '../points/backup-key.ts';
import type { PointHeader, RestorePoint } from '../points/point-format.ts';

export interface PointChoice {
  /** Null if the store has only one backup. */
  readonly backupId: string | null;
  /** Selects the restore point: by its sequence number, or as the newest point at or before a time. */
  readonly point: { readonly sequence: number } | { readonly atMs: number };
}

export interface OpenPoint extends RestorePoint {
  readonly folder: BackupFolder;
  readonly image: MetadataImage;
  /**
   * An error message for each corrupt point that directly follows this one. A search by time skipped them, and might have chosen
   * one of them if it were intact.
   */
  readonly skipped: readonly string[];
  /** Decrypts the metadata of another point with the same key. Throws BackupError. */
  readonly openImageOf: (other: RestorePoint) => MetadataImage;
}

/**
 * Attempts per call to the store once a restore is under way. It may take hours, so it must survive an outage of about a minute.
 */
const patientAttempts = 9;
/**
 * Attempts for the first call to the store. There are few, because a store that is unreachable at the start is probably
 * misconfigured.
 */
const firstAttempts = 3;
const maxListedBackups = 10;

/** Returns the backups in the store, or just the one with this id. Rejects with BackupError if there is none. */
export async function findBackups(
  store: ObjectStore,
  { clock, scheduler }: Pick<Platform, 'clock' | 'scheduler'>,
  backupId: string | null,
): Promise<BackupFolder[]> {
  const access = { store, clock, scheduler };
  const ids = (await BackupFolder.listAll({ ...access, attempts: firstAttempts })).map((folder) => folder.backupId);
  const chosen = ids.filter((id) => backupId === null || id === backupId);
  if (chosen.length > 0) return chosen.map((id) => new BackupFolder({ ...access, attempts: patientAttempts }, id));
  if (ids.length > 0)
    throw new BackupError('NO_BACKUP', `${store.url} has no backup ${backupId}`, '`jackdaw backup list` shows its backups');
  throw new BackupError('NO_BACKUP', `there is no backup in ${store.url}`, "give the URL of the cluster's jackdaw.store.url");
}

/** Rejects with BackupError or StoreError. `onDamaged` is called for each corrupt point that a search by time has skipped. */
export async function openPoint(
  store: ObjectStore,
  platform: Pick<Platform, 'clock' | 'scheduler'>,
  { backupId, point: choice, encryptionKey }: PointChoice & { readonly encryptionKey: string },
  onDamaged: (error: BackupError) => void,
): Promise<OpenPoint> {
  const folder = await onlyBackupOf(await findBackups(store, platform, backupId));
  const sequence = 'sequence' in choice ? choice.sequence : (await folder.pointAt(choice.atMs, onDamaged))?.sequence;
  const point = sequence === undefined ? null : await folder.readPoint(sequence);
  if (point === null) throw await noSuchPoint(folder, choice);
  const skipped: string[] = [];
  if ('atMs' in choice) await folder.firstPointFrom(point.header.sequence + 1, ({ message }) => skipped.push(message));
  const key = new BackupKey(encryptionKey);
  return { ...point, folder, image: openImage(point, key), skipped, openImageOf: (other) => openImage(other, key) };
}

function openImage(point: RestorePoint, key: BackupKey): MetadataImage {
  try {
    return decodeSnapshot(point.openMetadata(key), { index: 0, term: 0 });
  } catch (error) {
    if (!(error instanceof MetadataFormatError)) throw error;
    throw new BackupError('NEWER_BACKUP', error.message, 'use the release that made the backup, or a later one');
  }
}

/**
 * Returns the store's only backup, and fails if there are several. Picking the newest would be unsafe: it may belong to an empty
 * cluster that was started after the disaster.
 */
async function onlyBackupOf(folders: readonly BackupFolder[]): Promise<BackupFolder> {
  const [first] = folders;
  if (first !== undefined && folders.length === 1) return first;
  const listed: string[] = [];
  for (const folder of folders.slice(0, maxListedBackups)) {
    const newest = await folder.pointAt(Infinity);
    const content = newest && `cluster ${newest.clusterId}, ${newest.topics} topic(s), until ${timeOf(newest)}`;
    listed.push(`${folder.backupId} (${content ?? 'no restore point'})`);
  }
  const problem = `the store has ${folders.length} backups: ${listed.join('; ')}`;
  throw new BackupError('SEVERAL_BACKUPS', problem, 'choose one with --backup ID');
}

async function noSuchPoint(folder: BackupFolder, choice: PointChoice['point']): Promise<BackupError> {
  const [oldest, newest] = [await folder.firstPointFrom(0), await folder.pointAt(Infinity)];
  const backup = `backup ${folder.backupId}`;
  if (oldest === null || newest === null) {
    return new BackupError('NO_RESTORE_POINT', `${backup} has no restore point yet`, 'see `jackdaw backup status`');
  }
  const requested = 'sequence' in choice ? String(choice.sequence) : `up to ${new Date(choice.atMs).toISOString()}`;
  const range = `its points are ${oldest.sequence} (${timeOf(oldest)}) to ${newest.sequence} (${timeOf(newest)})`;
  return new BackupError('NO_RESTORE_POINT', `${backup} has no restore point ${requested}`, range);
}

function timeOf({ timeMs }: PointHeader): string {
  return new Date(timeMs).toISOString();
}
