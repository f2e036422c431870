/** Routes that show the status of the continuous backup, and its restore points. */
import { describeBackup } from '@jackdaw/client';
import { badRequest, unavailable, wholeIn } from '@jackdaw/http';
import type { Backup, RestorePoints } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { timeOf } from '../messages/query.ts';

/** The number of restore points per page. It is small, because listing each point takes a request to the backup's store. */
const pointsPerPage = 10;

export const backupRoutes: readonly Route[] = [
  { method: 'GET', path: '/backup', handle: (call): Promise<Backup> => call.withClient(describeBackup) },
  { method: 'GET', path: '/backup/points', handle: listPoints },
];

async function listPoints({ host, rights, query, scope, withClient }: Call): Promise<RestorePoints> {
  const before = wholeIn(query, 'before', { min: 1, max: Number.MAX_SAFE_INTEGER, fallback: Infinity });
  const at = query.get('at');
  if (at !== null && before !== Infinity) throw badRequest('at cannot be combined with before; remove one of them');
  const atMs = at === null ? null : timeOf(`@${at}`);
  // `describeBackup` runs as the user, so it also checks that the user is authorized to list restore points.
  const { backupId, newestPoint, problems } = await withClient(describeBackup);
  if (backupId === null && problems.length > 0) throw unavailable(`cannot list the restore points: ${problems.join('; ')}`);
  if (backupId === null) return { points: [], next: null };
  const newest = newestPoint?.point ?? Infinity;
  const last = atMs === null ? { point: Math.min(before - 1, newest) } : { atMs };
  const requested = query.get('topic') ?? '';
  const topic = requested !== '' && rights.on('TOPIC', requested, 'DESCRIBE') ? requested : null;
  const page = await scope.resumeAfter(host.listRestorePoints({ backupId, last, limit: pointsPerPage, topic }));
  // A directory that is no longer mounted looks empty, and does not fail.
  if (page.points.length === 0 && newestPoint !== null && atMs === null && before > newest)
    throw unavailable(
      `cannot list the restore points: point ${newest} was written, but this broker does not find it in the store`,
    );
  return page;
}
