/**
 * Deletes the restore points that have left the backup window, and the bundles that only they need.
 *
 * Point N refers only to bundles of point N − 1, and to bundles that were uploaded with the number N. So a bundle whose number is
 * at most that of the oldest retained point, and that this point does not list, is in no later point either (H10). The rule needs
 * no clock and no lock, and holds even if a former backup leader is still running it.
 */
import { Deletions } from '@jackdaw/store';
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
  /** Gets the number of the last point before the window, or 0. */
  readonly onOldestPoint?: (sequence: number) => void;
}

export interface CollectionResult {
  /** The bundles that the newest point needs but that are missing from the store. */
  readonly missing: readonly Bundle[];
  /** The reason why some garbage is left, or null. */
  readonly problem: string | null;
}

const parallelDeletions = 8;
const maxClockErrorMs = 86_400_000;

/** Deletes the expired restore points and their bundles. Rejects with StoreError or BackupError if it cannot read the backup. */
export async function collectGarbage(collection: Collection): Promise<CollectionResult> {
  const { folder, needed, shouldContinue } = collection;
  const header = await lastExpiredPoint(collection);
  const oldestSequence = header?.sequence ?? 0;
  collection.onOldestPoint?.(oldestSequence);
  const deletions = new Deletions((key) => folder.retrying(() => folder.store.delete(key)));
  const canContinue = (): boolean => shouldContinue() && !deletions.isStoreDown;
  /** The newest expired point that is still in the store. It may need any bundle up to its number. */
  let undeletedSequence = -1;
  const deletePoint = async (sequence: number): Promise<void> => {
    if (!(await deletions.delete(folder.pointKey(sequence)))) undeletedSequence = Math.max(undeletedSequence, sequence);
  };
  const points = new Batches(deletePoint);
  for await (const { sequence } of folder.points(0)) {
    if (sequence >= oldestSequence) break;
    if (!canContinue()) return { missing: [], problem: deletions.problem };
    await points.add(sequence);
  }
  // Delete the restore points before their bundles, so that every point that is still in the store is complete.
  await points.flush();
  const oldest = header && (await folder.readPoint(header.sequence));
  const retained = new Set(oldest?.bundles.map(nameOf));
  const missing = new Map(Array.from(needed, (bundle) => [nameOf(bundle), bundle]));
  const bundles = new Batches((key: string) => deletions.delete(key));
  for await (const bundle of folder.bundles()) {
    if (!canContinue()) return { missing: [], problem: deletions.problem };
    missing.delete(nameOf(bundle));
    const isGarbage = oldest !== null && bundle.sequence <= oldestSequence && !retained.has(nameOf(bundle));
    if (isGarbage && bundle.sequence > undeletedSequence) await bundles.add(folder.bundleKey(bundle));
  }
  await bundles.flush();
  return { missing: [...missing.values()], problem: deletions.problem };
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

/** Deletes a few items at a time. */
class Batches<Item> {
  readonly #deleteItem: (item: Item) => Promise<unknown>;
  readonly #items: Item[] = [];

  constructor(deleteItem: (item: Item) => Promise<unknown>) {
    this.#deleteItem = deleteItem;
  }

  async add(item: Item): Promise<void> {
    if (this.#items.push(item) === parallelDeletions) await this.flush();
  }

  async flush(): Promise<void> {
    await Promise.all(this.#items.splice(0).map((item) => this.#deleteItem(item)));
  }
}
