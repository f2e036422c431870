/**
 * The backup leader's copy of the newest restore point, plus what has been uploaded since.
 *
 * Each point is written with `If-None-Match`, under the number after its predecessor's. If two brokers both act as the leader,
 * one of them fails, and continues from the other's point. The metadata records only the latest number. A point of a
 * later quorum generation is never continued, because the voters that it has replaced may still form a cluster of their own.
 *
 * From `jackdaw.version` 8, the backup waits for an operator if the store has a later number, or has lost all points (H12).
 */
import { Slices } from '@jackdaw/base';
import { encodeSnapshotInSteps, supportsStoreRecords, type MetadataImage } from '@jackdaw/metadata';
import { checkConditionalWrites } from '@jackdaw/store';
import { describeLaterGeneration, generationOf } from '../../core/quorum/generation.ts';
import { failAsStoreIsAhead, storeAheadProblem } from '../../core/quorum/store-ahead.ts';
import { isBackupError } from './points/backup-error.ts';
import type { BackupFolder, ListedPoint } from './points/backup-folder.ts';
import type { BackupKey } from './points/backup-key.ts';
import { bundleIdBound, partitionKeyOf, sizeOfExtents, type Bundle } from './points/catalog.ts';
import { encodePoint, type PointHeader, type RestorePoint } from './points/point-format.ts';
import type { BackupBroker } from './backup-broker.ts';
import type { Cut } from './take-cut.ts';
import { TrackedPartition } from './tracked-partition.ts';
import type { CutEntry } from './upload-cut.ts';

const unknownHeadWarning =
  "the newest restore point is later than the cluster's metadata, as after a rollback of the disks, " +
  'so the backup uploads all records again';

export class PointChain {
  readonly folder: BackupFolder;
  /** The header of the newest restore point. Null if there is none, or if it is corrupt. */
  newest: PointHeader | null = null;
  /** Whether the last look at the store found no restore point, although the cluster has made some. */
  arePointsMissing = false;
  /** The number of the last point before the backup window, as of the latest garbage collection. It is 0 if there is none. */
  oldestSequence = 0;
  readonly #broker: BackupBroker;
  #head: ListedPoint | null = null;
  #partitions = new Map<string, TrackedPartition>();
  /**
   * Whether the store's newest restore point is unknown to the cluster's metadata, as after the disks were restored from an older
   * copy.
   */
  #isHeadUnknown = false;
  #hasConditionalWrites = false;
  #hasTombstoneRetentionChanged = false;

  constructor(broker: BackupBroker, folder: BackupFolder) {
    this.#broker = broker;
    this.folder = folder;
  }

  get nextSequence(): number {
    return (this.#head?.sequence ?? 0) + 1;
  }

  /**
   * The restore point number that a round records in the metadata. It is 0 while the store's newest point is unknown to the
   * metadata, because recording a later number would make the next backup leader trust that point.
   */
  get sequenceToRecord(): number {
    return this.#isHeadUnknown ? 0 : this.nextSequence;
  }

  /** Loads the store's newest restore point, unless it is already the one in memory. Rejects if the backup cannot continue. */
  async sync(catchUpMetadata: () => Promise<void>): Promise<void> {
    const aheadProblem = storeAheadProblem(this.#broker.image());
    if (aheadProblem !== null) throw new Error(aheadProblem);
    if (!(await this.#isCurrent())) await this.#load(catchUpMetadata);
    this.#expectPoints();
    if (this.#hasConditionalWrites) return;
    // Name the test object like a bundle, so that garbage collection deletes it if the check is interrupted.
    const id = Math.floor(this.#broker.random.float() * bundleIdBound);
    await checkConditionalWrites(this.folder.store, this.folder.bundleKey({ sequence: this.nextSequence, id }));
    this.#hasConditionalWrites = true;
  }

  /**
   * Records that `delete.retention.ms` has changed, so that compacted logs are not trusted to still have their tombstones. A
   * tombstone expires under the retention that applied when it was compacted, which may have been shorter than the current one.
   */
  onTombstoneRetentionChanged(): void {
    this.#hasTombstoneRetentionChanged = true;
  }

  /** Forgets the partitions and extents that a point at this cut does not need. */
  async entriesFor({ partitions, timeMs }: Cut): Promise<CutEntry[]> {
    const slices = new Slices('backup', this.#broker);
    const kept = new Map<string, TrackedPartition>();
    const entries: CutEntry[] = [];
    const mayMissTombstones = this.#hasTombstoneRetentionChanged;
    this.#hasTombstoneRetentionChanged = false;
    for (const reported of partitions) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const key = partitionKeyOf(reported);
      const known = this.#partitions.get(key);
      const tracked = known ?? new TrackedPartition({ ...reported, mayBeCompacted: false, extents: [] }, timeMs);
      // If the tier's manifest is lost, so is the partition's log start offset. Keep the last one that the backup knew.
      const cut = reported.isTierLost
        ? { ...reported, startOffset: Math.min(tracked.startOffset, reported.endOffset) }
        : reported;
      const config = this.#broker.topicConfigs.of(cut.topicName);
      tracked.onCut(cut, config);
      // Uploading a partition again once per backup window at most doubles the space that it takes in the store.
      if (config.isCompacting && config.maxCompactionLagMs < Number.MAX_SAFE_INTEGER)
        tracked.forgetErasedRecords(cut, this.oldestSequence);
      if (mayMissTombstones) tracked.distrustCompaction();
      kept.set(key, tracked);
      entries.push({ tracked, cut, config });
    }
    this.#partitions = kept;
    return entries;
  }

  /** Writes the point of a cut that has been uploaded. Rejects with StoreError, after which the point may exist. */
  async append({ image, timeMs }: Cut, key: BackupKey): Promise<void> {
    const { folder, nextSequence: sequence } = this;
    const partitions = [...this.#partitions.values()];
    const header = {
      sequence,
      timeMs,
      clusterId: image.clusterId ?? '',
      quorumGeneration: generationOf(image.appliedIndex) ?? 0,
      keyId: key.id,
      topics: new Set(partitions.map(({ topicId }) => topicId)).size,
      partitions: partitions.length,
      sizeBytes: partitions.reduce((sum, { extents }) => sum + sizeOfExtents(extents), 0),
    };
    const bytes = await encodePoint({ header, partitions, metadata: await this.#snapshotOf(image) }, key, this.#broker);
    const { etag } = await folder.retrying(() => folder.store.put(folder.pointKey(sequence), bytes, { ifAbsent: true }));
    this.#head = { sequence, etag };
    this.#isHeadUnknown = false;
    this.newest = header;
  }

  bundles(): Set<Bundle> {
    const bundles = new Set<Bundle>();
    for (const { extents } of this.#partitions.values()) for (const { bundle } of extents) bundles.add(bundle);
    return bundles;
  }

  /** Forgets these bundles, so that the next round uploads their records again. */
  dropBundles(bundles: ReadonlySet<Bundle>): void {
    for (const tracked of this.#partitions.values()) {
      const first = tracked.extents.find(({ bundle }) => bundles.has(bundle));
      if (first !== undefined) tracked.dropAfter(first.baseOffset);
    }
  }

  /** The metadata gets a point's number before the store gets the point, so only a number above 1 proves that there was one. */
  #expectPoints(): void {
    const image = this.#broker.image();
    this.arePointsMissing = this.#head === null && image.backupSequence > 1 && supportsStoreRecords(image);
    if (!this.arePointsMissing) return;
    throw new Error(
      `${this.folder.store.url} has none of the points of backup ${this.folder.backupId}. Mount the store, or correct ` +
        'jackdaw.store.url. If the points are lost, run `jackdaw backup start-over`',
    );
  }

  async #isCurrent(): Promise<boolean> {
    const head = this.#head;
    let hasHead = head === null;
    for await (const { sequence, etag } of this.folder.points(head?.sequence ?? 0, 2)) {
      if (sequence !== head?.sequence || etag !== head.etag) return false;
      hasHead = true;
    }
    return hasHead;
  }

  async #load(catchUpMetadata: () => Promise<void>): Promise<void> {
    const head = await this.folder.newestPoint();
    const point = head && (await this.#readIfIntact(head.sequence));
    if (head !== null) this.#expectOwnGeneration(point?.header ?? (await this.#newestIntactHeader()));
    if (head === null) this.#broker.warn(`the restore points have disappeared from ${this.folder.store.url}`);
    await catchUpMetadata();
    const image = this.#broker.image();
    const isAhead = head !== null && head.sequence > image.backupSequence;
    if (isAhead && supportsStoreRecords(image) && !image.storeState.acceptsAnyPoint) {
      await failAsStoreIsAhead(this.#broker.controller, `it has a newer ${this.folder.pointKey(head.sequence)}`);
    }
    this.#isHeadUnknown = isAhead;
    if (this.#isHeadUnknown) this.#broker.warn(unknownHeadWarning);
    const timeMs = point?.header.timeMs ?? 0;
    const backups = this.#isHeadUnknown ? [] : (point?.partitions ?? []);
    this.#partitions = new Map(backups.map((backup) => [partitionKeyOf(backup), new TrackedPartition(backup, timeMs)]));
    this.#head = head;
    this.newest = point?.header ?? null;
  }

  #expectOwnGeneration(newest: PointHeader | null): void {
    const own = generationOf(this.#broker.image().appliedIndex) ?? 0;
    if (newest === null || newest.quorumGeneration <= own) return;
    throw new Error(describeLaterGeneration(`point ${newest.sequence}`, newest.quorumGeneration, own));
  }

  async #newestIntactHeader(): Promise<PointHeader | null> {
    try {
      return await this.folder.pointAt(Infinity);
    } catch (error) {
      if (!isBackupError(error, 'NEWER_BACKUP')) throw error;
      return null;
    }
  }

  /**
   * Reads a restore point. Returns null if it is corrupt or in a newer format, and the backup then uploads everything again.
   * Falling back to an earlier point would be unsafe, because its bundles may be in the middle of being deleted.
   */
  async #readIfIntact(sequence: number): Promise<RestorePoint | null> {
    try {
      return await this.folder.readPoint(sequence);
    } catch (error) {
      if (!isBackupError(error, 'BACKUP_DAMAGED', 'NEWER_BACKUP')) throw error;
      this.#broker.warn(`${error.message}, so the backup uploads all records again`);
      return null;
    }
  }

  async #snapshotOf(image: MetadataImage): Promise<Uint8Array> {
    const slices = new Slices('restore point', this.#broker);
    for (const steps = encodeSnapshotInSteps(image); ;) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  }
}
