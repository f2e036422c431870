/**
 * One log directory: its lock, its identity, its checkpoints and the flusher of its logs.
 *
 * It fails as a whole: the first I/O error takes it offline with all its logs, and nothing is written to it again (B9).
 */

import { Slices, sometimes } from '@jackdaw/base';
import { utf8Encode, type Clock, type EventLoop, type Offset } from '@jackdaw/base';
import { basename, join } from 'node:path';
import { CheckpointWriter } from '../files/checkpoint-writer.ts';
import { readOffsetCheckpoint, type OffsetCheckpoint } from '../files/checkpoint-file.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { lockDirectory, type DirectoryLock, type Processes } from './directory-lock.ts';
import {
  compactedOffsetFile,
  dueOffsetFile,
  failureNoteFile,
  highWatermarkFile,
  logStartOffsetFile,
  metaPropertiesFile,
  recoveryPointFile,
  parsePartitionDirectory,
  partitionDirectoryName,
} from '../files/file-names.ts';
import { canWait, StorageError, writeFully, type Fs } from '../disk/fs.ts';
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
import { SyncJournal } from '../journal/sync-journal.ts';

export interface LogDirectoryOptions {
  fs: Fs;
  clock: Clock;
  path: string;
  /** Null: take the one that the directory has. */
  clusterId: string | null;
  nodeId: number;
  processes: Processes;
  /** A new random id in Kafka's text form. */
  newUuid: () => string;
  maxParallelSyncs?: number;
  /** Each of the journal's two files is no longer. Default: 32 MiB. */
  maxJournalBytes?: number;
  /** `jackdaw.log.min.free.bytes`. Default: records may fill the disk. */
  minFreeBytes?: () => number;
  /** Runs a callback after the current turn of the event loop. */
  defer: (callback: () => void) => void;
  /** Where long work shares its turns with that of others. */
  loop: EventLoop;
  onDurable: (log: PartitionLog) => void;
  /** The same of a copy: its log, which calls durable only what both have, may be so further than it has said. */
  onCopyDurable: (name: string) => void;
  onFailure: (directory: LogDirectory, error: StorageError) => void;
  onDamagedFile?: DamageListener | undefined;
}

/** What it costs to ignore a damaged checkpoint. */
const withoutCheckpoint = {
  [recoveryPointFile]: 'it is ignored, and every log is recovered from its first segment',
  [logStartOffsetFile]:
    'it is ignored; the leaders supply the log start offsets, and in an only copy deleted records may reappear',
  [highWatermarkFile]: 'it is ignored, and replication establishes the high watermarks again',
  [compactedOffsetFile]: 'it is ignored, and compaction starts from the first segment',
  [dueOffsetFile]: 'it is ignored; the leaders supply the due offsets, and an only copy computes them from the current delay',
} as const;

/** Logs in a checkpoint. */
const longCheckpoint = 1_000;

export class LogDirectory {
  readonly path: string;
  readonly directoryId: string;
  readonly clusterId: string;
  readonly flusher: LogFlusher<PartitionLog>;
  readonly journal: SyncJournal<PartitionLog>;
  readonly space: SpaceGuard;
  readonly wasCleanlyShutDown: boolean;
  readonly previousBrokerEpoch: number | null;
  /** Names in it that differ by case only are one: so on Windows and macOS. */
  readonly ignoresCase: boolean;
  /** It had never been used, and was formatted now. */
  readonly isNew: boolean;
  /** The last process that used it saw it fail: see `rewriteUnsynced`. */
  readonly hadFailed: boolean;
  /** As they were when the directory was opened. */
  readonly recoveryPoints: OffsetCheckpoint;
  readonly logStartOffsets: OffsetCheckpoint;
  readonly compactedOffsets: OffsetCheckpoint;
  readonly dueOffsets: OffsetCheckpoint;
  /** What a crash has left in the journal; nothing once it is in the logs' files. */
  journaled: FoundJournal;
  /** The same, without what was forgotten since. */
  readonly highWatermarks: OffsetCheckpoint;
  /** File names of the checkpoints that were found damaged. */
  readonly damagedCheckpoints = new Set<string>();
  readonly logs = new Map<string, PartitionLog>();
  /** Of logs in other directories that are to move here, by the names of those (`log-moves.ts`). */
  readonly copies = new Map<string, PartitionLog>();
  /** Logs that are being made in it. */
  upcoming = 0;
  readonly #options: LogDirectoryOptions;
  readonly #lock: DirectoryLock;
  readonly #recoveryPointWriter: CheckpointWriter;
  readonly #logStartWriter: CheckpointWriter;
  readonly #highWatermarkWriter: CheckpointWriter;
  readonly #compactedWriter: CheckpointWriter;
  readonly #dueWriter: CheckpointWriter;
  /** A write of the log starts is wanted and has not begun. */
  #isStartWanted = false;
  /** Begun so far. */
  #recoveryPointWrites = 0;
  #failure: StorageError | null = null;

  /** Locks, formats if it is new, checks whose it is, and takes the shutdown marker. Throws StorageError. */
  constructor(options: LogDirectoryOptions) {
    const { fs, path } = options;
    this.path = path;
    this.#options = options;
    fs.makeDirectory(path);
    this.#lock = lockDirectory(fs, path, { processes: options.processes, token: options.newUuid() });
    try {
      this.isNew = fs.stat(join(path, metaPropertiesFile)) === null;
      const meta = this.#loadOrFormat();
      this.directoryId = meta.directoryId;
      this.clusterId = meta.clusterId;
      this.ignoresCase = fs.stat(join(path, metaPropertiesFile.toUpperCase())) !== null;
      const marker = takeShutdownMarker(fs, path);
      this.wasCleanlyShutDown = marker.isClean;
      this.previousBrokerEpoch = marker.brokerEpoch;
      this.hadFailed = fs.stat(join(path, failureNoteFile)) !== null;
      this.recoveryPoints = this.#readCheckpoint(recoveryPointFile);
      this.logStartOffsets = this.#readCheckpoint(logStartOffsetFile);
      this.highWatermarks = this.#readCheckpoint(highWatermarkFile);
      this.compactedOffsets = this.#readCheckpoint(compactedOffsetFile);
      this.dueOffsets = this.#readCheckpoint(dueOffsetFile);
      this.journaled = this.wasCleanlyShutDown ? noJournal : readJournal(fs, path, options.onDamagedFile);
    } catch (error) {
      this.#lock.release();
      throw error;
    }
    this.#recoveryPointWriter = new CheckpointWriter(fs, join(path, recoveryPointFile), this.recoveryPoints);
    this.#logStartWriter = new CheckpointWriter(fs, join(path, logStartOffsetFile), this.logStartOffsets);
    this.#highWatermarkWriter = new CheckpointWriter(fs, join(path, highWatermarkFile), this.highWatermarks);
    this.#compactedWriter = new CheckpointWriter(fs, join(path, compactedOffsetFile), this.compactedOffsets);
    this.#dueWriter = new CheckpointWriter(fs, join(path, dueOffsetFile), this.dueOffsets);
    this.space = new SpaceGuard({ fs, path, minFreeBytes: options.minFreeBytes ?? (() => 0) });
    this.journal = new SyncJournal({
      ...{ fs, directory: path, secret: options.newUuid(), maxFileBytes: options.maxJournalBytes },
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

  #readCheckpoint(name: keyof typeof withoutCheckpoint): OffsetCheckpoint {
    const path = join(this.path, name);
    return readOffsetCheckpoint(this.#options.fs, path, (problem) => {
      sometimes('log: damaged checkpoint ignored');
      this.damagedCheckpoints.add(name);
      this.#options.onDamagedFile?.({ path, problem, consequence: withoutCheckpoint[name] });
    });
  }

  /** Whether damage may have cost any of its logs records, or the knowledge of which records were deleted or are due. */
  get hasLostState(): boolean {
    return (
      this.journaled.isDamaged || this.damagedCheckpoints.has(logStartOffsetFile) || this.damagedCheckpoints.has(dueOffsetFile)
    );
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
  }

  /** All that was in the journal is in the logs' files. Throws StorageError. */
  beginJournal(): void {
    this.journaled = { ...noJournal, isDamaged: this.journaled.isDamaged };
    this.journal.open();
  }

  /** A log that was opened in it, or a copy of another directory's. */
  add(log: PartitionLog, map: Map<string, PartitionLog> = this.logs): void {
    map.set(log.name, log);
    if (this.#failure !== null) this.#letGo(log, this.#failure);
  }

  remove(log: PartitionLog): void {
    for (const map of [this.logs, this.copies]) if (map.get(log.name) === log) map.delete(log.name);
  }

  /** Takes the directory and every log in it offline; only the first failure counts. */
  goOffline(error: StorageError): void {
    if (this.#failure !== null) return;
    this.#failure = error;
    this.journal.close();
    for (const log of this.#all()) this.#letGo(log, error);
    this.#leaveNote(error);
    this.#options.onFailure(this, error);
  }

  /**
   * Its files are closed, so that the disk can be taken out while the broker runs, but not before whoever is at work on the log
   * has heard of the failure.
   */
  #letGo(log: PartitionLog, error: StorageError): void {
    log.goOffline(error);
    this.#options.defer(() => void log.abandon().catch(() => undefined));
  }

  /** In the page cache is enough: with it goes what the note warns of. */
  #leaveNote(error: StorageError): void {
    const { fs } = this.#options;
    try {
      const file = fs.open(join(this.path, failureNoteFile), 'write');
      try {
        writeFully(fs, file, [utf8Encode(`${error.message}\n`)], 0);
      } finally {
        fs.close(file);
      }
    } catch {
      // The file is there or the disk takes nothing any more.
    }
  }

  /** Everything that is in the logs now has been written again and synced. */
  async removeNote(): Promise<void> {
    const { fs } = this.#options;
    fs.unlink(join(this.path, failureNoteFile));
    await fs.syncDirectory(this.path);
  }

  /** Writes the recovery points of all logs, after the epochs that lie below them. */
  async checkpointRecoveryPoints(): Promise<void> {
    await this.#guarded(async () => {
      const slices = this.#slices();
      for (const log of this.#all()) {
        if (slices.isOver) await new Promise<void>(slices.next);
        await log.upkeep.writeLeaderEpochs();
      }
      // Not the logs themselves: one that moves meanwhile has another recovery point, in another directory.
      let written: { readonly point: RecoveryPoint; readonly offset: Offset }[] = [];
      let number = 0;
      await this.#recoveryPointWriter.write(() => {
        number = ++this.#recoveryPointWrites;
        written = [];
        return this.#offsetsOf(this.#all(), (log) => {
          const { recoveryPoint: point } = log.current;
          const { offset } = point;
          // From now on it may be on the disk at any moment: what is truncated and rolled meanwhile has to lower it.
          point.onCheckpointBegun(offset);
          written.push({ point, offset });
          return offset;
        });
      });
      // The next write may have begun, and say more.
      if (number !== this.#recoveryPointWrites) return;
      for (const { point, offset } of written) point.onCheckpointed(offset);
    });
  }

  #slices(): Slices {
    return new Slices('checkpoint', this.#options.loop);
  }

  /** In slices: there may be ten thousand logs. Those for which `offsetOf` gives null are left out. */
  async #offsetsOf(logs: Iterable<PartitionLog>, offsetOf: (log: PartitionLog) => Offset | null): Promise<OffsetCheckpoint> {
    const slices = this.#slices();
    const offsets: OffsetCheckpoint = new Map();
    for (const log of [...logs]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      // Deleted meanwhile, or in another directory now.
      if (this.logs.get(log.name) !== log && this.copies.get(log.name) !== log) continue;
      const offset = offsetOf(log);
      if (offset !== null) offsets.set(log.name, offset);
    }
    // The text of a long checkpoint is made in one go, and takes a turn for itself.
    if (offsets.size >= longCheckpoint) await new Promise<void>(slices.next);
    return offsets;
  }

  /** Writes a lower recovery point for the log of this name before returning. */
  persistRecoveryPoint(name: string, recoveryPoint: Offset): void {
    this.#recoveryPointWriter.writeOneNow(name, recoveryPoint);
  }

  /**
   * Writes the start of every log that does not begin at 0. Where files have gone up to there, Kafka leaves it out; but a power
   * loss may bring back files whose removal was not synced.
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
        this.#isStartWanted = false;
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

  /** The same, soon: one write serves all that ask before it begins. */
  requestStartCheckpoint(): void {
    if (this.#isStartWanted) return;
    this.#isStartWanted = true;
    this.#options.defer(() => void this.checkpointLogStartOffsets());
  }

  /** Writes a lower start for the log of this name before returning. */
  persistLogStart(name: string, startOffset: Offset): void {
    this.#logStartWriter.writeOneNow(name, startOffset);
  }

  /** Recovery takes an entry as proof that the records below it were durable here. A follower may not have synced them yet. */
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
    try {
      this.#highWatermarkWriter.lowerOneNow(name, limit);
    } catch (error) {
      // A full disk must not prevent the truncation.
      if (!canWait(error)) throw error;
    }
  }

  /** Writes up to where logs are compacted; those that never were are left out. */
  async checkpointCompactedOffsets(): Promise<void> {
    await this.#guarded(() =>
      this.#compactedWriter.write(() =>
        this.#offsetsOf(this.logs.values(), ({ current }) => current.segments.compactedOffset || null),
      ),
    );
  }

  /** Whether the disk has taken them. */
  async checkpointDueOffsets(offsets: OffsetCheckpoint): Promise<boolean> {
    let isWritten = false;
    await this.#guarded(async () => {
      await this.#dueWriter.write(() => offsets);
      isWritten = true;
    });
    return isWritten;
  }

  /** Resolves when no write of due offsets is under way. */
  dueOffsetsSettled(): Promise<void> {
    return this.#dueWriter.settled();
  }

  /**
   * Before a log is made: what the checkpoints say of a former one of that name would cut the new one's recovery short, or hide
   * its records (B2). Rejects with StorageError; the log must not be used then.
   */
  async forget(name: string): Promise<void> {
    await this.#recoveryPointWriter.forget(name);
    await this.#logStartWriter.forget(name);
    await this.#highWatermarkWriter.forget(name);
    await this.#compactedWriter.forget(name);
    await this.journal.forgetName(name);
    // A partition that is opened begins with what was found at the start.
    this.highWatermarks.delete(name);
  }

  /**
   * On a full disk, or while another program reads the file, the old checkpoint stays, which is always safe; any other failure
   * takes the directory offline.
   */
  async #guarded(write: () => Promise<void>): Promise<void> {
    if (this.#failure !== null) return;
    try {
      await write();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.kind === 'noSpace') sometimes('log: checkpoint left for later on a full disk');
      if (!canWait(error) && error.kind !== 'offline') this.goOffline(error);
    }
  }

  /** After every log has been closed: says that the directory was left in order. */
  markCleanShutdown(brokerEpoch: number): void {
    if (this.#failure !== null) return;
    try {
      this.journal.remove();
      writeShutdownMarker(this.#options.fs, this.path, brokerEpoch);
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
      // On a disk that is dead. The next process sees that this one is gone.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}
