/** Lists restore points for the console. It reads only their headers, which needs no encryption key. */
import type { RestorePoint, RestorePoints, RestorePointsQuery } from '@jackdaw/console';
import { ApiError, unavailable } from '@jackdaw/http';
import { StoreError } from '@jackdaw/store';
import type { Platform } from '../../runtime/platform/platform.ts';
import { isBackupError } from '../../features/backup/points/backup-error.ts';
import { BackupFolder } from '../../features/backup/points/backup-folder.ts';
import type { ConsoleBroker } from './console-broker.ts';

export async function listRestorePoints(
  { config, nodeId }: ConsoleBroker,
  platform: Platform,
  query: RestorePointsQuery,
): Promise<RestorePoints> {
  if (config.store === null) {
    throw new ApiError(409, 'INVALID_CONFIG', `broker ${nodeId} has no jackdaw.store.url; open the console of another broker`);
  }
  const store = platform.openStore(config.store);
  try {
    const access = { store, clock: platform.clock, scheduler: platform.scheduler, attempts: 1 };
    return await readPage(new BackupFolder(access, query.backupId), query);
  } catch (error) {
    throw error instanceof StoreError ? unavailable(`cannot list the restore points: ${error.message}`) : error;
  } finally {
    store.close();
  }
}

async function readPage(folder: BackupFolder, { last, limit }: RestorePointsQuery): Promise<RestorePoints> {
  const lastPoint = await lastPointOf(folder, last);
  const firstPoint = Math.max(1, lastPoint - limit + 1);
  const sequences: number[] = [];
  let hasOlder = false;
  // Restore points are numbered without gaps, and expire in order. So start the listing one before the page, to find out whether
  // an older point exists.
  for await (const { sequence } of folder.points(firstPoint - 1, limit + 2)) {
    if (sequence > lastPoint) break;
    if (sequence < firstPoint) hasOlder = true;
    else sequences.unshift(sequence);
  }
  const points = await Promise.all(sequences.map((sequence) => readPoint(folder, sequence)));
  return { points: points.filter((point) => point !== null), next: hasOlder ? firstPoint : null };
}

async function lastPointOf(folder: BackupFolder, last: RestorePointsQuery['last']): Promise<number> {
  if ('atMs' in last) return (await folder.pointAt(last.atMs))?.sequence ?? 0;
  return last.point === Infinity ? ((await folder.newestPoint())?.sequence ?? 0) : last.point;
}

/** Returns null if the point has just expired. */
async function readPoint(folder: BackupFolder, point: number): Promise<RestorePoint | null> {
  try {
    const header = await folder.readHeader(point);
    if (header === null) return null;
    const { timeMs, topics, partitions, sizeBytes } = header;
    return { point, contents: { timeMs, topics, partitions, sizeBytes } };
  } catch (error) {
    if (isBackupError(error, 'BACKUP_DAMAGED')) return { point, contents: null };
    throw error;
  }
}
