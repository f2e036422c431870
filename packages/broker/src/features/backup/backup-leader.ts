/**
 * Makes the cluster's restore points, for as long as this broker is the backup leader (docs/decisions/0025-backup.md).
 *
 * A round checks the object store, takes a cut (a consistent end offset for every partition), has the brokers upload their logs
 * up to the cut, and writes the restore point. A round that fails is retried with a new cut. The time until the next round is
 * used to repack, and garbage is collected in the background.
 */
import { errorMessageOf, expectDefined, exponentialBackoffMs, noOwner, rethrowIfAssertion, type Timer } from '@jackdaw/base';
import type { MetadataDelta } from '@jackdaw/metadata';
import { BackupFolder, type FolderAccess } from './points/backup-folder.ts';
import type { BackupKey } from './points/backup-key.ts';
import type { Bundle } from './points/catalog.ts';
import type { PointHeader } from './points/point-format.ts';
import type { BackupBroker } from './backup-broker.ts';
import { BackupPeers } from './backup-peers.ts';
import { collectGarbage } from './collect-garbage.ts';
import { PointChain } from './point-chain.ts';
import { repack } from './repack.ts';
import { withCut, type Cut } from './take-cut.ts';
import { CutUpload, type CutEntry, type UploadTarget } from './upload-cut.ts';

const firstRetryMs = 500;
const maxRetryMs = 10_000;
const maxCollectionIntervalMs = 3_600_000;
/** Estimated memory of one extent in the catalog. */
const bytesPerExtent = 200;
/** A single failed backup round is usual after a leader change, so only repeated failures are reported. */
const toleratedFailures = 2;
const tombstoneKeys = ['delete.retention.ms', 'log.cleaner.delete.retention.ms'];

export class BackupLeader {
  readonly #broker: BackupBroker;
  readonly #access: FolderAccess;
  readonly #key: BackupKey;
  readonly #peers: BackupPeers;
  #chain: PointChain | null = null;
  #upload: CutUpload | null = null;
  /** The timer that starts the next backup round. Null while a round is running. */
  #timer: Timer | null = null;
  /** The monotonic time at which the last successful round began. */
  #startedMs = -Infinity;
  #failures = 0;
  #roundProblem: string | null = null;
  #keyProblem: string | null = null;
  #collectionProblem: string | null = null;
  /** The monotonic time at which the last garbage collection of the backup ended. Infinity while one is running. */
  #collectedMs = -Infinity;
  #collectionFailures = 0;
  #missingBundles: readonly Bundle[] = [];
  #isClosed = false;

  constructor(broker: BackupBroker, access: FolderAccess, key: BackupKey) {
    this.#broker = broker;
    this.#access = access;
    this.#key = key;
    this.#peers = new BackupPeers(broker);
    this.#schedule();
  }

  get newestPoint(): PointHeader | null {
    return this.#chain?.newest ?? null;
  }

  get pendingPartitions(): number {
    return this.#upload?.pendingPartitions ?? 0;
  }

  get arePointsMissing(): boolean {
    return this.#chain?.arePointsMissing ?? false;
  }

  get problems(): string[] {
    const ofRounds = this.#failures > toleratedFailures || this.arePointsMissing ? this.#roundProblem : null;
    return [ofRounds, this.#keyProblem, this.#collectionProblem].filter((problem) => problem !== null);
  }

  onMetadata({ changedConfigs }: MetadataDelta): void {
    for (const { names } of changedConfigs.values()) {
      if (tombstoneKeys.some((key) => names.has(key))) this.#chain?.onTombstoneRetentionChanged();
    }
    this.#peers.onMetadata();
    // Schedule the next round again, because the metadata may have changed the backup interval.
    if (this.#timer !== null && this.#failures === 0) this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#peers.close();
    this.#broker.limits.ledgerOf('backupCatalog').set(noOwner, 0);
  }

  get #intervalMs(): number {
    return this.#broker.view.number('jackdaw.backup.interval.ms');
  }

  get #isCollectionDue(): boolean {
    const { clock, view } = this.#broker;
    const intervalMs = Math.min(maxCollectionIntervalMs, view.number('jackdaw.backup.retention.ms') / 4);
    // Back off after failures, because an object may stay undeletable for months, and each collection lists all bundles.
    const failures = this.#collectionFailures;
    const delayMs = failures === 0 ? intervalMs : exponentialBackoffMs(this.#intervalMs / 2, intervalMs, failures - 1);
    return clock.monotonicMs() >= this.#collectedMs + delayMs;
  }

  #schedule(): void {
    const { clock, timers } = this.#broker;
    if (this.#isClosed) return;
    const backoffMs = exponentialBackoffMs(firstRetryMs, Math.min(maxRetryMs, this.#intervalMs), this.#failures - 1);
    const delayMs = this.#failures > 0 ? backoffMs : Math.max(0, this.#startedMs + this.#intervalMs - clock.monotonicMs());
    this.#timer?.cancel();
    this.#timer = timers.setTimer(delayMs, () => void this.#runRound());
  }

  async #runRound(): Promise<void> {
    const { clock, warn } = this.#broker;
    const startedMs = clock.monotonicMs();
    this.#timer = null;
    try {
      const chain = await this.#syncChain();
      const entries = await withCut(this.#broker, this.#peers, chain.sequenceToRecord, (cut) => this.#makePoint(chain, cut));
      // Record at once that the backup has a point, so that an empty store is no longer taken for a new one.
      if (chain.sequenceToRecord === 2) await this.#peers.confirmMetadata(chain.sequenceToRecord);
      this.#startedMs = startedMs;
      this.#failures = 0;
      if (this.#isCollectionDue && this.#broker.mayDeleteByAge()) void this.#collect(chain);
      // Ignore a failed repack. It is tried again later, and if the cause persists, the next round reports it.
      await repack(this.#targetOf(chain), entries, startedMs + this.#intervalMs / 2).catch(rethrowIfAssertion);
    } catch (error) {
      rethrowIfAssertion(error);
      this.#roundProblem = `cannot make a restore point: ${errorMessageOf(error)}`;
      if (++this.#failures > toleratedFailures && !this.#isClosed) warn(`backup ${this.#roundProblem}`);
    }
    this.#schedule();
  }

  async #syncChain(): Promise<PointChain> {
    const { image } = this.#broker;
    if (image().backupId === null) await this.#peers.confirmMetadata();
    const backupId = expectDefined(image().backupId, 'the controller has assigned a backup id');
    const chain = (this.#chain ??= new PointChain(this.#broker, new BackupFolder(this.#access, backupId)));
    await chain.sync(() => this.#peers.confirmMetadata());
    if (this.#missingBundles.length > 0) chain.dropBundles(new Set(this.#missingBundles));
    this.#missingBundles = [];
    if (this.#isClosed) throw new Error('this broker is no longer the backup leader');
    return chain;
  }

  async #makePoint(chain: PointChain, cut: Cut): Promise<CutEntry[]> {
    const { nodeId, limits } = this.#broker;
    const others = [...cut.brokers].filter(([, { keyId }]) => keyId !== this.#key.id).map(([id]) => id);
    const keys = `has another jackdaw.backup.encryption.key on broker ${nodeId} than on broker(s) ${others.join(', ')}`;
    this.#keyProblem = others.length === 0 ? null : keys;
    const entries = await chain.entriesFor(cut);
    const extents = entries.reduce((sum, { tracked }) => sum + tracked.extents.length, 0);
    const catalog = limits.ledgerOf('backupCatalog');
    if (!this.#isClosed) catalog.set(noOwner, extents * bytesPerExtent);
    this.#upload = new CutUpload(this.#targetOf(chain), cut, catalog.free / bytesPerExtent);
    await this.#upload.run(entries);
    this.#logDivergence(entries);
    await chain.append(cut, this.#key);
    return entries;
  }

  #logDivergence(entries: readonly CutEntry[]): void {
    const diverged = entries.filter(({ tracked }) => tracked.hasDiverged);
    const first = diverged[0]?.cut;
    if (first === undefined) return;
    for (const { tracked } of diverged) tracked.hasDiverged = false;
    this.#broker.warn(
      `the backup of ${diverged.length} partition(s), such as ${first.topicName}-${first.partition}, differed from the log ` +
        'after an unclean election or a rollback of the disks; new restore points follow the log',
    );
  }

  async #collect(chain: PointChain): Promise<void> {
    const { view, clock, retentionNowMs, warn } = this.#broker;
    const { folder } = chain;
    this.#collectedMs = Infinity;
    let reason: string | null;
    try {
      const { missing, problem } = await collectGarbage({
        folder,
        nowMs: retentionNowMs(),
        windowMs: view.number('jackdaw.backup.retention.ms'),
        needed: chain.bundles(),
        onOldestPoint: (sequence) => (chain.oldestSequence = sequence),
        shouldContinue: () => !this.#isClosed && this.#broker.image().storeState.foreignObject === null,
      });
      const [first] = (this.#missingBundles = missing);
      if (first !== undefined) {
        warn(`${missing.length} object(s) of the backup are missing, such as ${folder.bundleKey(first)}; uploading them again`);
      }
      reason = problem;
    } catch (error) {
      rethrowIfAssertion(error);
      reason = errorMessageOf(error);
    }
    this.#collectionProblem = reason === null ? null : `cannot delete expired restore points: ${reason}`;
    this.#collectionFailures = reason === null ? 0 : this.#collectionFailures + 1;
    this.#collectedMs = clock.monotonicMs();
  }

  #targetOf({ folder, nextSequence }: PointChain): UploadTarget {
    return { broker: this.#broker, peers: this.#peers, folder, sequence: nextSequence };
  }
}
