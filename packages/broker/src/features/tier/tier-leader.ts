/**
 * Manages the tiered storage of one partition during one leader epoch. It claims the manifest, uploads, applies retention and
 * serves reads.
 *
 * A tiered log has no retention of its own. Local records are deleted in one way only: this task advances the local log start
 * offset, no further than a manifest confirmed by the store allows, and the followers adopt that offset as usual (H1). Followers
 * therefore never use the store, and a new replica copies only the local part.
 */
import { errorMessageOf, rethrowIfAssertion, type Offset } from '@jackdaw/base';
import type { ReadOptions, RetentionOutlook } from '@jackdaw/log';
import { supportsStoreRecords } from '@jackdaw/metadata';
import { Deletions, listAll } from '@jackdaw/store';
import {
  deletablePieces,
  isOrphan,
  lastGapOf,
  localStartOf,
  logStartOf,
  manifestKeyOf,
  parsePieceKey,
  partitionPrefixOf,
  pieceKeyOf,
  RetentionForecast,
  tierEndOf,
  uploadEndOf,
  withoutRetired,
  withPiece,
  withStart,
  type LocalLog,
  type LocalSegment,
  type Manifest,
  type Piece,
  type TierGap,
  type TierSettings,
} from '@jackdaw/tier';
import type { Leadership, LeaderTask } from '../host/leader-tasks.ts';
import { generationOf } from '../../core/quorum/generation.ts';
import { failAsStoreIsAhead } from '../../core/quorum/store-ahead.ts';
import {
  unavailable,
  unknownRemoteLog,
  type ManifestFailure,
  type RemoteDelay,
  type RemoteLog,
  type RemoteMatch,
  type RemoteRead,
  type RemoteSearch,
} from '../../core/replica/remote-log.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { ManifestWriter } from './manifest-writer.ts';
import { localCrcAt, planUpload, uploadPiece } from './piece-upload.ts';
import { readRemote, searchPieces, type TierView } from './remote-reads.ts';
import type { TierStats } from './tier-metrics.ts';
import type { TierResources } from './tier-resources.ts';
import { WakeUp } from './wake-up.ts';

/** The kinds of background work. One of each may be in progress. */
type Job = 'write the manifest' | 'upload' | 'delete objects';

/** The most that `file.delete.delay.ms` postpones the deletion of a retired piece. */
const maxDeleteDelayMs = 3_600_000;
const maxDeletionsPerWrite = 1_000;
/** A leader looks for the leftovers of failed uploads after this time, and then daily. It deletes those that are a day old. */
const firstSweepMs = 3_600_000;
const dayMs = 86_400_000;
const throttledPollMs = 100;

export class TierLeader implements LeaderTask, RemoteLog {
  readonly #leadership: Leadership;
  readonly #resources: TierResources;
  readonly #prefix: string;
  readonly #aborter = new AbortController();
  readonly #writer: ManifestWriter;
  readonly #claimed: WakeUp;
  readonly #running = new Set<Job>();
  readonly #failures = new Map<Job, string>();
  /** The log start offset that retention, DeleteRecords or a mirror has asked for. */
  #requestedStartOffset: Offset = 0;
  /** A piece that has been uploaded to the store, but may not be listed in the manifest yet. */
  #unnamedPiece: Piece | null = null;
  #forecast: RetentionForecast | null = null;
  #sweepAtMs: number;
  /** The keys of the leftovers that the last sweep found, and that are not deleted yet. */
  #orphans = new Set<string>();

  constructor(leadership: Leadership, generation: number, resources: TierResources) {
    const { broker, store } = resources;
    const { replica, leader } = leadership;
    const { topicId, partition } = replica;
    const prefix = partitionPrefixOf(broker.folder(), { topicId, generation }, partition);
    this.#leadership = leadership;
    this.#resources = resources;
    this.#prefix = prefix;
    this.#claimed = new WakeUp(broker.timers);
    this.#sweepAtMs = broker.clock.monotonicMs() + firstSweepMs;
    this.#writer = new ManifestWriter({
      store,
      prefix,
      signal: this.#aborter.signal,
      inTurn: (change) => resources.inTurn('manifest', replica, change),
      leaderLog: () => ({
        quorumGeneration: generationOf(broker.image().appliedIndex) ?? 0,
        leaderEpoch: leader.leaderEpoch,
        localStartOffset: replica.bounds.localLogStartOffset,
        epochs: replica.reader.localEpochs,
        nowMs: broker.retentionNowMs(),
      }),
      localCrcAt: (offset) => localCrcAt(leadership, offset),
      isStillLeader: async () => {
        await store.confirmMetadata();
        return broker.image().partition(replica.topicId, replica.partition)?.leaderEpoch === leader.leaderEpoch;
      },
      registry: {
        isEnabled: () => supportsStoreRecords(broker.image()),
        mark: () => broker.image().tiers.manifestOf(topicId, partition),
        record: (recorded) =>
          store.recordManifest({ generation, topicId, partition, leaderEpoch: leader.leaderEpoch, ...recorded }),
        failAsAhead: () => failAsStoreIsAhead(broker.controller, `it has a newer ${manifestKeyOf(prefix)}`),
      },
      onChanged: (manifest) => this.#onManifest(manifest),
      onDiverged: (startOffset, endOffset) =>
        broker.warn(
          { topic: replica.topicName, partition: replica.partition, startOffset, endOffset },
          `the tiered records of ${replica.name} from offset ${startOffset} to ${endOffset} are replaced by the log, ` +
            `after an unclean election or a rollback of the disks; their pieces stay under ${prefix} for seven days`,
        ),
    });
    replica.remote = this;
    this.#writeManifest();
  }

  get manifest(): Manifest | null {
    return this.#writer.current ?? this.#writer.incomplete;
  }

  /** The newest range of records that is neither on disk nor in the manifest. */
  get gap(): TierGap | null {
    const { manifest } = this;
    return manifest && lastGapOf(manifest, this.#leadership.replica.bounds.localLogStartOffset);
  }

  get manifestFailure(): ManifestFailure | null {
    const gapProblem = this.#gapProblem();
    if (gapProblem !== null) return { reason: gapProblem, isLost: true };
    const reason = this.manifest === null ? (this.problem ?? this.#resources.store.problem) : null;
    return reason === null ? null : { reason, isLost: this.#writer.isLost };
  }

  /** Describes a gap, or a kind of work whose last attempt failed. Null if there is neither. */
  get problem(): string | null {
    const [failure] = this.#failures.values();
    return this.#gapProblem() ?? failure ?? null;
  }

  #gapProblem(): string | null {
    const { gap } = this;
    if (gap === null) return null;
    const { name, topicName, partition } = this.#leadership.replica;
    return (
      `lacks offsets ${gap.startOffset} to ${gap.endOffset - 1} of ${name}: restore the objects under ${this.#prefix}, ` +
      'or give up these and all older records with ' +
      `\`jackdaw topic trim ${topicName}:${partition} --before-offset ${gap.endOffset}\``
    );
  }

  /** Null until the manifest is known. */
  get stats(): TierStats | null {
    const { manifest } = this;
    if (manifest === null) return null;
    const closed = this.#settings().isCopyDisabled ? [] : this.#leadership.replica.reader.localSegments.slice(0, -1);
    const lagging = closed.filter(({ endOffset }) => endOffset > tierEndOf(manifest));
    return {
      sizeBytes: manifest.pieces.reduce((sum, { dataBytes }) => sum + dataBytes, 0),
      pieces: manifest.pieces.length,
      copyLagBytes: lagging.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      copyLagSegments: lagging.length,
      deleteLagBytes: manifest.retired.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      deleteLagPieces: manifest.retired.length,
    };
  }

  abort(): void {
    const { replica } = this.#leadership;
    this.#aborter.abort();
    this.#claimed.notify();
    this.#resources.forget(this);
    if (replica.remote === this) replica.remote = unknownRemoteLog;
  }

  // Reading ---------------------------------------------------------------------------------------------------------

  read(options: ReadOptions, owner: string): RemoteRead {
    const view = this.#viewFor(owner);
    return 'kind' in view ? view : readRemote(view, options);
  }

  search(search: RemoteSearch, owner: string): RemoteMatch {
    const view = this.#viewFor(owner);
    return 'kind' in view ? view : searchPieces(view, search, this.#resources.broker.codecs);
  }

  retentionOutlook(offset: Offset): RetentionOutlook | null {
    const { manifest } = this;
    if (manifest === null) return null;
    this.#forecast ??= new RetentionForecast(manifest);
    return this.#forecast.of(offset, this.#localLog(), this.#settings());
  }

  #viewFor(owner: string): TierView | RemoteDelay {
    const { manifest } = this;
    const { topicName, bounds } = this.#leadership.replica;
    const { downloads, store } = this.#resources;
    if (manifest === null) return this.problem === null && store.problem === null ? this.#claimed.pending() : unavailable;
    return { topicName, prefix: this.#prefix, owner, manifest, localStartOffset: bounds.localLogStartOffset, downloads };
  }

  // The manifest and retention --------------------------------------------------------------------------------------

  deleteBefore(offset: Offset): void {
    if (offset <= this.#requestedStartOffset) return;
    this.#requestedStartOffset = offset;
    this.#writeManifest();
  }

  /** Retries claiming the manifest or advancing its start offset. Clients may be waiting for either. */
  retry(): void {
    this.#writeManifest();
  }

  /** Applies retention, and starts the work that is due. Call it periodically, right after the store has passed its check. */
  maintain(): void {
    const manifest = this.#writer.current;
    if (manifest !== null && this.#writer.isUnrecorded) this.#writeManifest();
    if (manifest === null || this.#aborter.signal.aborted || !this.#resources.broker.mayDeleteByAge()) return;
    this.#trimLocalLog();
    const expiryLimit = this.#resources.broker.limitExpiry(this.#leadership.replica);
    this.deleteBefore(logStartOf(manifest, this.#localLog(), this.#settings(), expiryLimit));
    this.#run('upload', () => this.#upload());
    if (this.#resources.store.allowsDeletions) this.#run('delete objects', () => this.#deleteObjects(manifest));
  }

  /** The part of `maintain` that frees the brokers' disks without deleting any record from the topic. */
  applyLocalRetention(): void {
    if (this.#writer.current === null || this.#aborter.signal.aborted) return;
    this.#trimLocalLog();
    this.#run('upload', () => this.#upload());
  }

  onHighWatermark(): void {
    // Finish deleting local records. A new leader may have been unable to do so earlier, because its high watermark was too low.
    if (this.#leadership.replica.bounds.localLogStartOffset < (this.manifest?.startOffset ?? 0)) this.#trimLocalLog();
  }

  #writeManifest(): void {
    const isBehind = (): boolean =>
      this.#writer.isUnrecorded || (this.#writer.current?.startOffset ?? -1) < this.#requestedStartOffset;
    if (!isBehind()) {
      this.#failures.delete('write the manifest');
      return;
    }
    const { store } = this.#resources;
    if (!store.isWritable) return this.#resources.retryLater(this);
    this.#run('write the manifest', async () => {
      try {
        while (isBehind()) await this.#writer.update((manifest, log) => withStart(manifest, this.#requestedStartOffset, log));
      } finally {
        // Schedule a retry even after success, to pick up a deletion that is requested after the loop has ended but before the
        // job has.
        if (!this.#aborter.signal.aborted) this.#resources.retryLater(this);
      }
    });
  }

  #onManifest(manifest: Manifest): void {
    this.#forecast = null;
    this.#resources.onPieceCount(this, manifest.pieces.length + manifest.retired.length);
    this.#trimLocalLog();
    this.#claimed.notify();
    this.#leadership.replica.notifyLogStart();
  }

  /** The only place where a tiered partition gives up local records. */
  #trimLocalLog(): void {
    const manifest = this.#writer.current;
    const { replica, leader } = this.#leadership;
    // `replica.remote` is cleared shortly before this task is aborted, when the tier is turned off.
    if (manifest === null || replica.remote !== this || !this.#resources.store.isWritable) return;
    const startOffset = localStartOf(manifest, this.#localLog(), this.#settings());
    if (startOffset > replica.bounds.localLogStartOffset) replica.deleteLocalBefore(leader, startOffset);
  }

  // Uploading and deleting objects ----------------------------------------------------------------------------------

  async #upload(): Promise<void> {
    const { replica } = this.#leadership;
    // Segments that close during this round wait for the next, so that a busy partition gets few large pieces.
    const endOffset = uploadEndOf(this.#localLog(), this.#settings());
    for (;;) {
      if (this.#unnamedPiece === null && this.#nextUploadOffset() < endOffset) {
        this.#unnamedPiece = await this.#resources.inTurn('upload', replica, () => this.#uploadPiece(endOffset));
      }
      const piece = this.#unnamedPiece;
      if (piece === null) return;
      await this.#writer.update((manifest, log) => withPiece(manifest, piece, log));
      this.#unnamedPiece = null;
    }
  }

  #nextUploadOffset(): Offset {
    const { manifest } = this;
    return Math.max(manifest === null ? Infinity : tierEndOf(manifest), this.#leadership.replica.bounds.localLogStartOffset);
  }

  async #uploadPiece(endOffset: Offset): Promise<Piece | null> {
    const { broker, store, counters, uploadPacer } = this.#resources;
    const { replica } = this.#leadership;
    const { signal } = this.#aborter;
    signal.throwIfAborted();
    if (this.#settings().isCopyDisabled || !store.isWritable) return null;
    this.#resources.expectRoomForPiece(this);
    const baseOffset = this.#nextUploadOffset();
    try {
      // Do not upload past damage in the local log. Another replica may still have the lost records, and would then take over
      // (B3).
      const plan = await planUpload(this.#leadership, baseOffset, Math.min(endOffset, replica.damagedFrom ?? Infinity));
      if (plan === null) return null;
      while (!signal.aborted && !uploadPacer.tryStart(plan.dataBytes)) await sleep(broker.timers, throttledPollMs);
      const { buffers } = broker.responseMemory;
      const context = { ...this.#leadership, store, prefix: this.#prefix, signal, random: broker.random, buffers };
      return await counters.count(replica.topicName, 'copy', plan.dataBytes, () => uploadPiece(context, plan));
    } catch (error) {
      // The records were deleted during the upload, so the next round starts later.
      if (replica.bounds.localLogStartOffset > baseOffset) return null;
      throw error;
    }
  }

  async #deleteObjects(manifest: Manifest): Promise<void> {
    const { broker } = this.#resources;
    const { replica } = this.#leadership;
    const delayMs = Math.min(broker.topicConfigs.of(replica.topicName).fileDeleteDelayMs, maxDeleteDelayMs);
    const deletions = new Deletions((key) => this.#deleteObject(key));
    const deleted: ReturnType<typeof deletablePieces> = [];
    // A piece that cannot be deleted stays retired in the manifest, so the next round retries it.
    for (const piece of deletablePieces(manifest, broker.retentionNowMs(), delayMs)) {
      if (await deletions.delete(pieceKeyOf(this.#prefix, piece))) deleted.push(piece);
      if (deleted.length === maxDeletionsPerWrite || deletions.isStoreDown) break;
    }
    if (deleted.length > 0) await this.#writer.update((latest) => withoutRetired(latest, deleted));
    if (broker.clock.monotonicMs() >= this.#sweepAtMs && !deletions.isStoreDown) {
      const orphans = await this.#resources.inTurn('sweep', replica, () => this.#findOrphans());
      this.#orphans = new Set(orphans);
      this.#sweepAtMs = broker.clock.monotonicMs() + dayMs;
    }
    for (const key of this.#orphans) if (await deletions.delete(key)) this.#orphans.delete(key);
    if (deletions.problem !== null) throw new Error(deletions.problem);
  }

  async #findOrphans(): Promise<string[]> {
    const { manifest } = this;
    const { broker, store } = this.#resources;
    const keys: string[] = [];
    // Delete only objects that are a day old, and only if this leader's manifest is still the latest. A replaced leader would
    // mistake its successor's pieces for orphans. Any that a successor uploads after the check are too new to be deleted.
    const maxModifiedMs = broker.retentionNowMs() - dayMs;
    if (manifest === null || !(await this.#writer.isLatest(manifest))) return keys;
    for await (const { key, modifiedMs } of listAll(store.objects, this.#prefix, { signal: this.#aborter.signal })) {
      const piece = parsePieceKey(this.#prefix, key);
      if (piece === null || modifiedMs > maxModifiedMs || !isOrphan(manifest, piece)) continue;
      if (keys.push(key) === maxDeletionsPerWrite) break;
    }
    return keys;
  }

  #deleteObject(key: string): Promise<void> {
    const { store, counters } = this.#resources;
    const { replica } = this.#leadership;
    const remove = async (): Promise<void> => {
      if (!store.isWritable) throw new Error(store.problem ?? 'the store is not verified');
      await store.objects.delete(key, { signal: this.#aborter.signal });
    };
    return this.#resources.inTurn('delete', replica, () => counters.count(replica.topicName, 'delete', 0, remove));
  }

  #run(job: Job, work: () => Promise<void>): void {
    if (this.#running.has(job) || this.#aborter.signal.aborted) return;
    this.#running.add(job);
    const { replica } = this.#leadership;
    const onFailure = (error: unknown): void => {
      rethrowIfAssertion(error);
      if (this.#aborter.signal.aborted) return;
      const reason = errorMessageOf(error);
      this.#failures.set(job, `cannot ${job} for ${replica.name}: ${reason}`);
      this.#resources.broker.warn(
        { topic: replica.topicName, partition: replica.partition, reason },
        `tiered storage cannot ${job}`,
      );
    };
    void work()
      .then(() => void this.#failures.delete(job), onFailure)
      .finally(() => this.#running.delete(job));
  }

  #settings(): TierSettings {
    return this.#resources.broker.topicConfigs.tierSettingsOf(this.#leadership.replica.topicName);
  }

  #localLog(): LocalLog {
    const { bounds, reader } = this.#leadership.replica;
    const { highWatermark } = bounds;
    // The active segment expires up to the high watermark, because full followers cannot store the rest until that part is gone.
    const committedPart = (segment: LocalSegment): LocalSegment =>
      segment.baseOffset < highWatermark && highWatermark < segment.endOffset
        ? { ...segment, endOffset: highWatermark }
        : segment;
    const segments = reader.localSegments;
    return {
      startOffset: bounds.localLogStartOffset,
      segments: [...segments.slice(0, -1), ...segments.slice(-1).map(committedPart)],
      cleanupLimit: bounds.cleanupLimit,
      stableEndOffset: Math.min(bounds.cleanupLimit, bounds.firstUnstableOffset),
      nowMs: this.#resources.broker.retentionNowMs(),
    };
  }
}
