/** Lists restore points for the console. It reads only their headers, unless it must look for a topic in them. */
import type { RestorePoint, RestorePoints, RestorePointsQuery } from '@jackdaw/console';
import { ApiError, unavailable } from '@jackdaw/http';
import { decodeSnapshot, MetadataFormatError } from '@jackdaw/metadata';
import { StoreError } from '@jackdaw/store';
import type { Platform } from '../../runtime/platform/platform.ts';
import { BackupError, isBackupError } from '../../features/backup/points/backup-error.ts';
import { BackupFolder } from '../../features/backup/points/backup-folder.ts';
import { BackupKey } from '../../features/backup/points/backup-key.ts';
import type { ConsoleBroker } from './console-broker.ts';

/** The metadata of a larger point takes too long to decode on the event loop. */
const maxSearchedPartitions = 5_000;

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
    const folder = new BackupFolder(access, query.backupId);
    const page = await readPage(folder, query);
    const key = config.view.string('jackdaw.backup.encryption.key');
    if (query.topic === null || !key) return page;
    const [backupKey, points] = [new BackupKey(key), [] as RestorePoint[]];
    for (const point of page.points) points.push(await withTopic(folder, point, query.topic, backupKey));
    return { ...page, points };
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

/** Adds whether the point has the topic, unless this broker cannot read the point's metadata. */
async function withTopic(folder: BackupFolder, listed: RestorePoint, topic: string, key: BackupKey): Promise<RestorePoint> {
  const { point, contents } = listed;
  if (contents === null || contents.partitions > maxSearchedPartitions) return listed;
  try {
    const metadata = (await folder.readPoint(point))?.openMetadata(key);
    if (metadata === undefined) return listed;
    const hasTopic = decodeSnapshot(metadata, { index: 0, term: 0 }).topicByName(topic) !== null;
    return { point, contents: { ...contents, hasTopic } };
  } catch (error) {
    if (error instanceof BackupError || error instanceof MetadataFormatError) return listed;
    throw error;
  }
}
