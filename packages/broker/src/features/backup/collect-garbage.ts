/**
 * Deletes the restore points that have left the backup window, and the bundles that only they need.
 *
 * Point N refers only to bundles of point N − 1, and to bundles that were uploaded with the number N. So a bundle whose number is
 * at most that of the oldest retained point, and that this point does not list, is in no later point either (H10). The rule needs
 * no clock and no lock, and holds even if a former backup leader is still running it.
 */
import { isBackupError } from './points/backup-error.ts';
import type { BackupFolder } from './points/backup-folder.ts';
import type { Bundle, BundleId } from './points/catalog.ts';
import type { PointHeader } from './points/point-format.ts';

export interface Collection {
  readonly folder: BackupFolder;
  readonly nowMs: number;
  readonly windowMs: number;
  /** The bundles of the newest point. */
  readonly needed: ReadonlySet<Bundle>;
  readonly shouldContinue: () => boolean;
}

const parallelDeletions = 8;
const maxClockErrorMs = 86_400_000;

/**
 * Deletes the expired restore points and their bundles. Returns the bundles that the newest point needs but that are missing from
 * the store. Rejects with StoreError or BackupError.
 */
export async function collectGarbage(collection: Collection): Promise<Bundle[]> {
  const { folder, needed, shouldContinue } = collection;
  const header = await lastExpiredPoint(collection);
  const oldestSequence = header?.sequence ?? 0;
  const deletions = new Deletions(folder);
  for await (const { sequence } of folder.points(0)) {
    if (sequence >= oldestSequence || !shouldContinue()) break;
    await deletions.add(folder.pointKey(sequence));
  }
  // Delete the restore points before their bundles, so that every point that is still in the store is complete.
  await deletions.flush();
  const oldest = header && (await folder.readPoint(header.sequence));
  const retained = new Set(oldest?.bundles.map(nameOf));
  const missing = new Map(Array.from(needed, (bundle) => [nameOf(bundle), bundle]));
  for await (const bundle of folder.bundles()) {
    if (!shouldContinue()) return [];
    missing.delete(nameOf(bundle));
    const isGarbage = oldest !== null && bundle.sequence <= oldestSequence && !retained.has(nameOf(bundle));
    if (isGarbage) await deletions.add(folder.bundleKey(bundle));
  }
  await deletions.flush();
  return [...missing.values()];
}

/**
 * Finds the last point before the window. It is retained, so that the window's start can be restored. The search goes through the
 * points in order, because a leader with a wrong clock may have written one that looks older than its predecessors.
 */
async function lastExpiredPoint({ folder, nowMs, windowMs, shouldContinue }: Collection): Promise<PointHeader | null> {
  let last: PointHeader | null = null;
  for await (const { sequence } of folder.points(0)) {
    const header = await folder.readHeader(sequence).catch((error: unknown) => {
      if (!isBackupError(error, 'BACKUP_DAMAGED')) throw error;
      return null;
    });
    // Skip a restore point whose time is unreadable or implausible. It is deleted once a later point has expired.
    if (header === null || header.timeMs > nowMs + maxClockErrorMs) continue;
    if (header.timeMs > nowMs - windowMs || !shouldContinue()) break;
    last = header;
  }
  return last;
}

function nameOf({ sequence, id }: BundleId): string {
  return `${sequence}-${id}`;
}

class Deletions {
  readonly #folder: BackupFolder;
  readonly #keys: string[] = [];

  constructor(folder: BackupFolder) {
    this.#folder = folder;
  }

  async add(key: string): Promise<void> {
    if (this.#keys.push(key) === parallelDeletions) await this.flush();
  }

  async flush(): Promise<void> {
    const folder = this.#folder;
    await Promise.all(this.#keys.splice(0).map((key) => folder.retrying(() => folder.store.delete(key))));
  }
}
