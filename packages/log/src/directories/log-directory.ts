/**
 * One log directory, with its lock, identity, checkpoints and flusher.
 *
 * A directory fails as a unit: the first I/O error takes it and all its logs offline, and nothing more is written to it (B9).
 */

import { expectDefined, Slices, sometimes } from '@jackdaw/base';
import { utf8Encode, type Clock, type EventLoop, type Offset } from '@jackdaw/base';
import { basename, join } from 'node:path';
import { CheckpointWriter } from '../files/checkpoint-writer.ts';
import { lacksChecksum, readOffsetCheckpoint, type OffsetCheckpoint, type StoredOffsets } from '../files/checkpoint-file.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { runPaced, type BackgroundPace } from './background-pace.ts';
import { lockDirectory, type DirectoryLock, type Processes } from './directory-lock.ts';
import {
  indexPagesFile,
  compactedOffsetFile,
  dueOffsetFile,
  failureMarkerFile,
  highWatermarkFile,
  lockFile,
  logStartOffsetFile,
  metaPropertiesFile,
  recoveryPointFile,
  parsePartitionDirectory,
  partitionDirectoryName,
} from '../files/file-names.ts';
import { isTransientError, StorageError, writeFully, type Fs } from '../disk/fs.ts';
import { noJournal, readJournal, type FoundJournal } from '../journal/found-journal.ts';
import { LogFlusher } from '../flush/log-flusher.ts';
import {
  expectSameOwner,
  readMetaProperties,
  takeShutdownMarker,
  writeMetaProperties,
  writeShutdownMarker,
} from '../files/meta-properties.ts';
import type { RecoveryPoint } from '../flush/recovery-point.ts';
import type { StartCheckpoint } from '../flush/start-checkpoint.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { SpaceGuard } from './space-guard.ts';
import type { StallDetection } from './stall-guard.ts';
import type { VolumeGuard } from './volume-guard.ts';
import { SyncJournal } from '../journal/sync-journal.ts';

export interface LogDirectoryOptions {
  fs: Fs;
  volumes?: VolumeGuard | undefined;
  clock: Clock;
  path: string;
  /** The expected cluster id, or null to accept the one stored in the directory. */
  clusterId: string | null;
  nodeId: number;
  processes: Processes;
  /** Generates a random UUID in Kafka's string format. */
  newUuid: () => string;
  maxParallelSyncs?: number;
  /** The maximum size of each of the journal's two files. Default: see `journal-pacing.ts`. */
  maxJournalBytes?: number;
  /** Called with the duration of each sync of the journal. */
  onSynced?: (durationMs: number) => void;
  /** Returns `jackdaw.log.min.free.bytes`. By default no space is reserved. */
  minFreeBytes?: () => number;
  /** Runs a callback after the current turn of the event loop. */
  defer: (callback: () => void) => void;
  /** The event loop on which long tasks are time-sliced. */
  loop: EventLoop;
  onDurable: (log: PartitionLog) => void;
  /**
   * Called when the copy of a log that is moving to this directory has been fsynced. The source log's durable offset is capped by
   * the copy's, so it may have advanced.
   */
  onCopyDurable: (name: string) => void;
  onFailure: (directory: LogDirectory, error: StorageError) => void;
  onDamagedFile?: DamageListener | undefined;
  /** Without this, the directory never counts as stalled. */
  stalls?: StallDetection;
}

/** A directory is stalled once none of its pending operations has finished for this long. */
export const stallMs = 1_000;

/** The consequence of ignoring each checkpoint file if it is corrupt. */
const withoutCheckpoint = {
  [recoveryPointFile]: 'it is ignored, and every log is recovered from its first segment',
  [logStartOffsetFile]:
    'it is ignored; the leaders supply the log start offsets, but deleted records may reappear in unreplicated ' + 'partitions',
  [highWatermarkFile]: 'it is ignored, and replication establishes the high watermarks again',
  [compactedOffsetFile]: 'it is ignored, and compaction starts from the first segment',
  [dueOffsetFile]:
    'it is ignored; the leaders supply the due offsets, and unreplicated partitions compute them from the current delay',
} as const;

type CheckpointName = keyof typeof withoutCheckpoint;

/** A closed log that must not be served, because it lacks records that the journal had (B22). */
export interface WithheldLog {
  readonly log: PartitionLog;
  /** The reason, and what the operator can do. */
  readonly error: StorageError;
}

export class LogDirectory {
  readonly path: string;
  readonly directoryId: string;
  readonly clusterId: string;
  readonly flusher: LogFlusher<PartitionLog>;
  readonly journal: SyncJournal<PartitionLog>;
  readonly space: SpaceGuard;
  readonly wasCleanlyShutDown: boolean;
  readonly previousBrokerEpoch: number | null;
  /** True if the file system is case-insensitive, as is usual on Windows and macOS. */
  readonly ignoresCase: boolean;
  /** True if the directory was unused and has just been formatted. */
  readonly isNew: boolean;
  /** True if the directory failed during the previous run (see `rewriteOffsetOf`). */
  readonly hadFailed: boolean;
  /** True if Kafka or an older release may have run here last. Neither maintains Jackdaw's marker files. */
  readonly hadOlderWriter: boolean;
  /** The checkpoints as read when the directory was opened. */
  readonly recoveryPoints: OffsetCheckpoint;
  readonly logStartOffsets: OffsetCheckpoint;
  readonly compactedOffsets: OffsetCheckpoint;
  readonly dueOffsets: OffsetCheckpoint;
  /** The journal content left by a crash. Cleared once it has been replayed into the logs. */
  journaled: FoundJournal;
  /** The high watermarks read at startup, except those of logs that have been recreated since. */
  readonly highWatermarks: OffsetCheckpoint;
  /** The names of the checkpoint files that were found to be corrupt. */
  readonly damagedCheckpoints = new Set<string>();
  readonly logs = new Map<string, PartitionLog>();
  /** The copies (Kafka's future logs) of logs that are moving here from other directories, keyed by log name. */
  readonly copies = new Map<string, PartitionLog>();
  /** Keyed by log name. These logs are not in `logs`, but they keep their recovery points and log start offsets. */
  readonly withheld = new Map<string, WithheldLog>();
  /** The number of logs that are being created in this directory. */
  pendingCreations = 0;
  readonly #options: LogDirectoryOptions;
  readonly #lock: DirectoryLock;
  readonly #checkpoints = new Map<CheckpointName, StoredOffsets & { readonly writer: CheckpointWriter }>();
  readonly #recoveryPointWriter: CheckpointWriter;
  readonly #logStartWriter: CheckpointWriter;
  readonly #highWatermarkWriter: CheckpointWriter;
  readonly #compactedWriter: CheckpointWriter;
  readonly #dueWriter: CheckpointWriter;
  /** True if a log start offset checkpoint has been requested but not yet started. */
  #isStartCheckpointRequested = false;
  /** The number of recovery point checkpoint writes started so far. */
  #recoveryPointWrites = 0;
  #failure: StorageError | null = null;
  #isHung = false;

  /**
   * Locks the directory, formats it if new, verifies its cluster and node ids, and consumes the clean shutdown marker. Throws
   * StorageError.
   */
  constructor(options: LogDirectoryOptions) {
    const { fs, path } = options;
    this.path = path;
    this.#options = options;
    fs.makeDirectory(path);
    this.#lock = lockDirectory(fs, path, { processes: options.processes, token: options.newUuid() });
    try {
      options.volumes?.watch(path, join(path, lockFile));
      this.isNew = fs.stat(join(path, metaPropertiesFile)) === null;
      const meta = this.#loadOrFormat();
      this.directoryId = meta.directoryId;
      this.clusterId = meta.clusterId;
      this.ignoresCase = fs.stat(join(path, metaPropertiesFile.toUpperCase())) !== null;
      if (fs.stat(join(path, indexPagesFile)) !== null) fs.unlink(join(path, indexPagesFile));
      const marker = takeShutdownMarker(fs, path);
      this.wasCleanlyShutDown = marker.isClean;
      this.previousBrokerEpoch = marker.brokerEpoch;
      this.hadFailed = fs.stat(join(path, failureMarkerFile)) !== null;
      [this.recoveryPoints, this.#recoveryPointWriter] = this.#openCheckpoint(recoveryPointFile);
      [this.logStartOffsets, this.#logStartWriter] = this.#openCheckpoint(logStartOffsetFile);
      [this.highWatermarks, this.#highWatermarkWriter] = this.#openCheckpoint(highWatermarkFile);
      [this.compactedOffsets, this.#compactedWriter] = this.#openCheckpoint(compactedOffsetFile);
      [this.dueOffsets, this.#dueWriter] = this.#openCheckpoint(dueOffsetFile);
      // A checkpoint without a checksum entry was written by Kafka or an older release. Ignore corrupt checkpoints here, because
      // the corruption may have removed that entry.
      this.hadOlderWriter = [recoveryPointFile, highWatermarkFile].some(
        (name) => !this.damagedCheckpoints.has(name) && lacksChecksum(fs, join(path, name)),
      );
      this.journaled = this.wasCleanlyShutDown ? noJournal : readJournal(fs, path, options.onDamagedFile);
    } catch (error) {
      options.volumes?.release(path);
      this.#lock.release();
      throw error;
    }
    this.space = new SpaceGuard({ fs, path, minFreeBytes: options.minFreeBytes ?? (() => 0) });
    this.journal = new SyncJournal({
      fs,
      clock: options.clock,
      onSynced: options.onSynced,
      directory: path,
      secret: options.newUuid(),
      maxFileBytes: options.maxJournalBytes,
      expectRoom: (bytes) => this.space.expectRoom(bytes, false),
      onFailure: (error) => this.goOffline(error),
    });
    this.flusher = new LogFlusher({
      onDurable: (log) => this.#onDurable(log),
      defer: options.defer,
      journal: this.journal,
      ...(options.maxParallelSyncs === undefined ? {} : { maxParallelSyncs: options.maxParallelSyncs }),
    });
  }

  #openCheckpoint(name: CheckpointName): [OffsetCheckpoint, CheckpointWriter] {
    const path = join(this.path, name);
    const found = readOffsetCheckpoint(this.#options.fs, path, (problem) => {
      sometimes('log: damaged checkpoint ignored');
      this.damagedCheckpoints.add(name);
      this.#options.onDamagedFile?.({ path, problem, consequence: withoutCheckpoint[name] });
    });
    const topicIdOf = (logName: string): string | undefined => {
      const log = this.logs.get(logName) ?? this.copies.get(logName) ?? this.withheld.get(logName)?.log;
      // Omit the topic id while the log start offset may belong to an earlier topic with this name. With the id, the next startup
      // would trust that offset.
      return name === logStartOffsetFile && log?.hasUnconfirmedStart === true ? undefined : log?.topicId;
    };
    const stored = { ...found, offsets: new Map(found.offsets) };
    const writer = new CheckpointWriter(this.#options.fs, path, stored, { topicIdOf, newSlices: () => this.#slices() });
    this.#checkpoints.set(name, { ...found, writer });
    return [found.offsets, writer];
  }

  /** Whether the log start offset that was read at startup is known to belong to this log's topic. */
  isLogStartIdentified(name: string): boolean {
    return this.#checkpoints.get(logStartOffsetFile)?.topicIds.has(name) === true;
  }

  /**
   * Drops the checkpoint entries that were written for another topic with this log's name. Call this before an existing log is
   * opened. If that means that the directory has lost state (`hasLostState`), `onLostState` is called before the entry is removed
   * from the file, after which the loss could no longer be detected.
   */
  async dropStaleEntries({ name, topicId }: { name: string; topicId: string }, onLostState?: () => void): Promise<void> {
    for (const [file, { offsets, writer }] of this.#checkpoints) {
      const problem = this.#whyStale(file, name, topicId);
      if (problem === null) continue;
      offsets.delete(name);
      this.damagedCheckpoints.add(file);
      this.#options.onDamagedFile?.({
        path: join(this.path, file),
        problem: `its entry for ${name} ${problem}`,
        consequence: withoutCheckpoint[file],
      });
      if (this.hasLostState) onLostState?.();
      await this.#guarded(() => writer.forget(name));
    }
  }

  #whyStale(file: CheckpointName, name: string, topicId: string): string | null {
    const { offsets, topicIds } = expectDefined(this.#checkpoints.get(file), 'every checkpoint has been read');
    const offset = offsets.get(name) ?? 0;
    const writtenFor = topicIds.get(name);
    if (offset === 0 || topicId === '' || writtenFor === topicId) return null;
    if (writtenFor !== undefined) return `belongs to topic id ${writtenFor}, not to ${topicId}`;
    // After a clean shutdown, the recovery point is the log end offset.
    const endOffset = this.wasCleanlyShutDown ? (this.recoveryPoints.get(name) ?? offset) : offset;
    return file === logStartOffsetFile && offset > endOffset ? `is beyond the log end offset ${endOffset}` : null;
  }

  /** Whether corruption may have lost records, log start offsets or due offsets in this directory. */
  get hasLostState(): boolean {
    // A log that has lost its last batches can look intact, and only a checkpoint reveals the loss: the recovery points after a
    // clean shutdown, and the high watermarks after a crash. If that checkpoint is corrupt, assume that records may be lost.
    if (this.damagedCheckpoints.has(this.wasCleanlyShutDown ? recoveryPointFile : highWatermarkFile)) return true;
    return (
      this.journaled.isDamaged || this.damagedCheckpoints.has(logStartOffsetFile) || this.damagedCheckpoints.has(dueOffsetFile)
    );
  }

  /**
   * Returns the offset from which recovery must rewrite a log, because a sync of those records may have failed (B9). It is 0 if
   * only the recovery point can be trusted.
   *
   * Every record below the checkpointed high watermark was durable, and has been synced in its segment unless the journal still
   * needs it. In page-cache mode the high watermark proves nothing, and only the failure marker causes a rewrite.
   */
  rewriteOffsetOf(name: string, { flushMode }: PartitionLog['config']): Offset {
    if (this.hadFailed || this.journaled.isDamaged) return 0;
    if (this.wasCleanlyShutDown) return Infinity;
    // A corrupt checkpoint has no entries.
    const highWatermark = flushMode === 'durable' ? (this.highWatermarks.get(name) ?? 0) : Infinity;
    return Math.min(highWatermark, this.journaled.firstOffsets.get(name) ?? Infinity);
  }

  /** Replaces the damaged checkpoints that are not written periodically, so that the next start does not report them again. */
  async resetDamagedCheckpoints(): Promise<void> {
    if (this.damagedCheckpoints.has(dueOffsetFile)) await this.checkpointDueOffsets(new Map());
    if (this.damagedCheckpoints.has(compactedOffsetFile)) await this.#guarded(() => this.#compactedWriter.write(() => new Map()));
  }

  #loadOrFormat(): { clusterId: string; directoryId: string } {
    const { fs, path, nodeId, clusterId, newUuid } = this.#options;
    const found = readMetaProperties(fs, path);
    if (found !== null) {
      expectSameOwner(path, found, { clusterId, nodeId });
      return found;
    }
    const meta = { clusterId: clusterId ?? newUuid(), nodeId, directoryId: newUuid() };
    writeMetaProperties(fs, path, meta);
    return meta;
  }

  get isOffline(): boolean {
    return this.#failure !== null;
  }

  get isStalled(): boolean {
    return (this.#options.stalls?.stalledMs(this.path) ?? 0) >= stallMs;
  }

  get isHung(): boolean {
    return this.#isHung;
  }

  /**
   * Gives up on the directory during a shutdown. Unlike `goOffline`, this leaves the files open and writes nothing, because any
   * call to the disk may block the event loop.
   */
  markHung(): void {
    this.#isHung = true;
    this.#failure ??= new StorageError('io', this.path, `the disk of ${this.path} does not respond`);
    for (const log of this.#all()) log.goOffline(this.#failure);
  }

  get failure(): StorageError | null {
    return this.#failure;
  }

  #onDurable(log: PartitionLog): void {
    if (this.copies.get(log.name) === log) this.#options.onCopyDurable(log.name);
    else this.#options.onDurable(log);
  }

  *#all(): Generator<PartitionLog, void> {
    yield* this.logs.values();
    yield* this.copies.values();
    for (const { log } of this.withheld.values()) yield log;
  }

  /**
   * Deletes the previous run's journal and failure marker, and starts a new journal. Every recovered log must have been synced.
   * Throws StorageError.
   */
  finishRecovery(): void {
    const { fs } = this.#options;
    this.journaled = { ...noJournal, isDamaged: this.journaled.isDamaged };
    this.journal.open();
    if (!this.hadFailed) return;
    fs.unlink(join(this.path, failureMarkerFile));
    fs.syncDirectoryNow(this.path);
  }

  /** Registers a log, or the copy of a log that is moving here. */
  add(log: PartitionLog, map: Map<string, PartitionLog> = this.logs): void {
    map.set(log.name, log);
    if (this.#failure !== null) this.#takeLogOffline(log, this.#failure);
  }

  remove(log: PartitionLog): void {
    for (const map of [this.logs, this.copies]) if (map.get(log.name) === log) map.delete(log.name);
  }

  /** Takes the directory and all its logs offline. Only the first failure has an effect. */
  goOffline(error: StorageError): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    this.journal.close();
    for (const log of this.#all()) this.#takeLogOffline(log, error);
    this.#writeFailureMarker(error);
    this.#options.volumes?.release(this.path);
    this.#options.onFailure(this, error);
  }

  /**
   * Takes a log offline and closes its files, so that the disk can be removed while the broker runs. Closing is deferred so
   * that operations in progress see the failure first.
   */
  #takeLogOffline(log: PartitionLog, error: StorageError): void {
    log.goOffline(error);
    this.#options.defer(() => void log.abandon().catch(() => undefined));
  }

  /** Writes the failure marker. It needs no fsync, because it warns about page cache content and may be lost along with it. */
  #writeFailureMarker(error: StorageError): void {
    const { fs } = this.#options;
    try {
      const file = fs.open(join(this.path, failureMarkerFile), 'write');
      try {
        writeFully(fs, file, [utf8Encode(`${error.message}\n`)], 0);
      } finally {
        fs.close(file);
      }
    } catch {
      // Best effort: the disk may no longer accept writes, or the path may lead to another volume.
    }
  }

  /**
   * Checkpoints the recovery points of all logs, after first writing their leader epoch files. Thousands of those may be due, so
   * the periodic checkpoint passes a `pace`. A log whose turn does not come keeps its old recovery point.
   */
  async checkpointRecoveryPoints(pace?: BackgroundPace): Promise<void> {
    await this.#guarded(async () => {
      const slices = this.#slices();
      const due: PartitionLog[] = [];
      for (const log of this.#all()) {
        if (slices.isOver) await new Promise<void>(slices.next);
        if (pace === undefined) await log.upkeep.writeLeaderEpochs();
        else if (log.upkeep.needsClosePreparation) due.push(log);
      }
      const steps = due.map((log) => async (): Promise<void> => {
        if (slices.isOver) await new Promise<void>(slices.next);
        await log.upkeep.prepareClose();
      });
      if (pace !== undefined) await runPaced(steps, this.#options.clock, pace);
      if (this.#failure !== null) return;
      // Keep the RecoveryPoint objects rather than the logs: a log that moves during the write gets a new recovery point.
      let written: { readonly point: RecoveryPoint; readonly offset: Offset }[] = [];
      let number = 0;
      await this.#recoveryPointWriter.write(() => {
        number = ++this.#recoveryPointWrites;
        written = [];
        return this.#offsetsOf(this.#all(), (log) => {
          const { recoveryPoint: point } = log.current;
          const { offset } = point;
          // This value may reach the disk at any time from now on, so a concurrent truncation must lower it.
          point.onCheckpointBegun(offset);
          written.push({ point, offset });
          return offset;
        });
      });
      // If a newer write has started, the file may already hold its higher offsets, so do not report this write's offsets as the
      // checkpointed ones.
      if (number !== this.#recoveryPointWrites) return;
      for (const { point, offset } of written) point.onCheckpointed(offset);
    });
  }

  #slices(): Slices {
    return new Slices('checkpoint', this.#options.loop, { isPeriodic: true });
  }

  /** Collects an offset per log, skipping nulls. Time-sliced, because a directory may have ten thousand logs. */
  async #offsetsOf(logs: Iterable<PartitionLog>, offsetOf: (log: PartitionLog) => Offset | null): Promise<OffsetCheckpoint> {
    const slices = this.#slices();
    const offsets: OffsetCheckpoint = new Map();
    for (const log of [...logs]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      // Skip logs that were deleted or moved while this task yielded.
      const { name } = log;
      if (this.logs.get(name) !== log && this.copies.get(name) !== log && this.withheld.get(name)?.log !== log) continue;
      const offset = offsetOf(log);
      if (offset !== null) offsets.set(name, offset);
    }
    return offsets;
  }

  /** Synchronously checkpoints a lower recovery point for one log. */
  persistRecoveryPoint(name: string, recoveryPoint: Offset): void {
    this.#recoveryPointWriter.writeOneNow(name, recoveryPoint);
  }

  /**
   * Checkpoints every nonzero log start offset. Kafka omits a log whose earlier segments have been deleted, but a power loss
   * can bring back segments whose deletion was not synced.
   */
  async checkpointLogStartOffsets(): Promise<void> {
    await this.#guarded(async () => {
      const slices = this.#slices();
      for (const log of this.#all()) {
        if (slices.isOver) await new Promise<void>(slices.next);
        if (log.current.startCheckpoint.next < log.logStartOffset) await log.flush();
      }
      let written: { readonly log: PartitionLog; readonly start: StartCheckpoint; readonly offset: Offset }[] = [];
      await this.#logStartWriter.write(() => {
        this.#isStartCheckpointRequested = false;
        written = [];
        return this.#offsetsOf(this.#all(), (log) => {
          if (log.logStartOffset === 0) return null;
          const { startCheckpoint: start } = log.current;
          const offset = start.next;
          start.onCheckpointBegun(offset);
          written.push({ log, start, offset });
          return offset;
        });
      });
      for (const { log, start, offset } of written) if (start.onCheckpointed(offset)) this.#onDurable(log);
    });
  }

  /** Schedules a log start offset checkpoint. Requests made before the write starts are coalesced. */
  requestStartCheckpoint(): void {
    if (this.#isStartCheckpointRequested) return;
    this.#isStartCheckpointRequested = true;
    this.#options.defer(() => void this.checkpointLogStartOffsets());
  }

  /** Synchronously checkpoints a lower log start offset for one log. */
  persistLogStart(name: string, startOffset: Offset): void {
    this.#logStartWriter.writeOneNow(name, startOffset);
  }

  /**
   * Checkpoints each high watermark, capped at the durable offset, because recovery assumes that the records below it were
   * synced.
   */
  async checkpointHighWatermarks(highWatermarkOf: (log: PartitionLog) => Offset): Promise<void> {
    const durableOf = (log: PartitionLog): Offset => Math.min(highWatermarkOf(log), log.durableOffset);
    await this.#guarded(() => this.#highWatermarkWriter.write(() => this.#offsetsOf(this.logs.values(), durableOf)));
  }

  /** Call this before a deleted log's directory is removed, so that the next start does not report the log as missing. */
  async forgetHighWatermarkOf(deletedPath: string): Promise<void> {
    const parsed = parsePartitionDirectory(basename(deletedPath));
    if (parsed === null) return;
    const name = partitionDirectoryName(parsed.topicName, parsed.partition);
    if (!this.logs.has(name)) await this.#guarded(() => this.#highWatermarkWriter.forget(name));
  }

  /** Call this before a truncation, so that recovery does not report the removed records as lost. Throws StorageError. */
  lowerHighWatermark(name: string, limit: Offset): void {
    lowerUnlessFull(this.#highWatermarkWriter, name, limit);
  }

  /** Call this when a log shrinks, so that the records which replace its end do not count as compacted. Throws StorageError. */
  lowerCompactedOffset(name: string, limit: Offset): void {
    lowerUnlessFull(this.#compactedWriter, name, limit);
  }

  /** Checkpoints how far each log has been compacted. Logs that were never compacted are omitted. */
  async checkpointCompactedOffsets(): Promise<void> {
    await this.#guarded(() =>
      this.#compactedWriter.write(() =>
        this.#offsetsOf(this.logs.values(), ({ current }) => current.segments.compactedOffset || null),
      ),
    );
  }

  /** Checkpoints the due offsets and returns whether the write succeeded. */
  async checkpointDueOffsets(offsets: OffsetCheckpoint): Promise<boolean> {
    let isWritten = false;
    await this.#guarded(async () => {
      await this.#dueWriter.write(() => offsets);
      isWritten = true;
    });
    return isWritten;
  }

  /** Resolves once no due offset checkpoint is being written. */
  dueOffsetsSettled(): Promise<void> {
    return this.#dueWriter.settled();
  }

  /**
   * Removes a name from the checkpoints and the journal before a log is created. Stale entries of an earlier log with that name
   * would make recovery skip or hide the new log's records (B2). If this rejects with StorageError, the log must not be used.
   */
  async forget(name: string): Promise<void> {
    this.withheld.delete(name);
    await this.#recoveryPointWriter.forget(name);
    await this.#logStartWriter.forget(name);
    await this.#highWatermarkWriter.forget(name);
    await this.#compactedWriter.forget(name);
    await this.journal.forgetName(name);
    // Drop the high watermark that was read at startup, so that the new log does not inherit it.
    this.highWatermarks.delete(name);
  }

  /**
   * Runs a checkpoint write. If the disk is full or another program has the file open, the old checkpoint is kept, which is
   * always safe. Any other failure takes the directory offline.
   */
  async #guarded(write: () => Promise<void>): Promise<void> {
    if (this.#failure !== null) return;
    try {
      // An unchanged checkpoint is not written, but an idle broker must also notice that its directory has been replaced.
      this.#options.volumes?.check(this.path);
      await write();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.kind === 'noSpace') sometimes('log: checkpoint left for later on a full disk');
      if (!isTransientError(error) && error.kind !== 'offline') this.goOffline(error);
    }
  }

  /** Writes the clean shutdown marker. Call this after every log has been closed. */
  async markCleanShutdown(brokerEpoch: number): Promise<void> {
    if (this.#failure !== null) return;
    try {
      this.journal.remove();
      await writeShutdownMarker(this.#options.fs, this.path, brokerEpoch);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.goOffline(error);
    }
  }

  unlock(): void {
    try {
      this.journal.close();
      this.#lock.release();
    } catch (error) {
      // Ignore a disk failure. If the lock file remains, the next process will recognize it as stale.
      if (!(error instanceof StorageError)) throw error;
    } finally {
      this.#options.volumes?.release(this.path);
    }
  }
}

function lowerUnlessFull(writer: CheckpointWriter, name: string, limit: Offset): void {
  try {
    writer.lowerOneNow(name, limit);
  } catch (error) {
    // Ignore a transient error such as a full disk, which must not prevent the log's truncation.
    if (!isTransientError(error)) throw error;
  }
}
