/**
 * Tracks a broker's moves between log directories. A move's copy survives a restart, and the move then resumes.
 *
 * As in Kafka, a copy's directory is named `<topic>-<partition>.<unique>-future`. If the source disk is replaced before the
 * copy has caught up, the orphaned copy is the best data left, and it becomes the log when the partition is next opened.
 */
import { join } from 'node:path';
import { futureDirectoryName, parsePartitionDirectory } from '../files/file-names.ts';
import { StorageError, type Fs } from '../disk/fs.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogDirectory } from '../directories/log-directory.ts';
import { LogMove, type MoveOutcome, type MoveThrottle } from './log-move.ts';
import { loadTopicId, writeTopicId } from '../files/partition-metadata.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { uniqueSuffix, type RemovedLogs } from '../directories/removed-logs.ts';

/** The parameters for opening a log. */
export interface LogToOpen {
  readonly name: string;
  readonly topicId: string;
  readonly config: LogConfig;
  readonly isNew: boolean;
  readonly path: string;
}

export interface LogMovesOptions {
  readonly fs: Fs;
  readonly newUuid: () => string;
  readonly directories: readonly LogDirectory[];
  readonly removed: RemovedLogs;
  readonly open: (directory: LogDirectory, log: LogToOpen) => Promise<PartitionLog>;
  readonly defer: (callback: () => void) => void;
  readonly onDurable: (log: PartitionLog) => void;
}

export interface MovingLog {
  readonly log: PartitionLog;
  readonly copy: PartitionLog;
  readonly to: LogDirectory;
}

interface Orphan {
  readonly directory: LogDirectory;
  readonly path: string;
  readonly name: string;
  readonly topicId: string;
}

export class LogMoves {
  readonly #options: LogMovesOptions;
  /** The moves in progress, keyed by log name. Clearing a move's flag cancels it. */
  readonly #running = new Map<string, { isWanted: boolean; readonly end: Promise<unknown> }>();
  /** The last pending `begin` or `cancel` of each log name. They take turns, and no move starts until they have finished. */
  readonly #changes = new Map<string, Promise<void>>();
  /** The copies found at startup. After `openFound`, only those without a source log remain. */
  #orphans: Orphan[] = [];
  #isClosed = false;

  constructor(options: LogMovesOptions) {
    this.#options = options;
  }

  /** Every log that has a copy in another directory. */
  *all(): Generator<MovingLog, void> {
    for (const to of this.#options.directories) {
      for (const copy of to.copies.values()) {
        const log = this.#logOf(copy);
        if (log !== undefined && !to.isOffline) yield { log, copy, to };
      }
    }
  }

  of(log: PartitionLog): MovingLog | undefined {
    for (const move of this.all()) if (move.log === log) return move;
    return undefined;
  }

  #logOf({ name, topicId }: PartitionLog): PartitionLog | undefined {
    for (const { logs } of this.#options.directories) if (logs.get(name)?.topicId === topicId) return logs.get(name);
    return undefined;
  }

  /** Creates an empty copy in `to`, cancelling any move to another directory. `run` fills it. Rejects with StorageError. */
  begin(log: PartitionLog, to: LogDirectory): Promise<void> {
    return this.#inTurn(log, () => this.#begin(log, to));
  }

  /** Cancels the log's move and deletes its copy. Rejects with StorageError. */
  cancel(log: PartitionLog): Promise<void> {
    return this.#inTurn(log, () => this.#cancel(log));
  }

  #inTurn({ name }: PartitionLog, change: () => Promise<void>): Promise<void> {
    const result = this.#changes.get(name)?.then(change) ?? change();
    const forget = (): void => {
      if (this.#changes.get(name) === settled) this.#changes.delete(name);
    };
    const settled = result.then(forget, forget);
    this.#changes.set(name, settled);
    return result;
  }

  async #begin(log: PartitionLog, to: LogDirectory): Promise<void> {
    const before = this.of(log);
    if (before?.to === to || to.logs.get(log.name) === log) return;
    if (before !== undefined) await this.#cancel(log);
    const { fs, newUuid } = this.#options;
    const { topicName = '', partition = 0 } = parsePartitionDirectory(log.name) ?? {};
    const path = join(to.path, futureDirectoryName(topicName, partition, uniqueSuffix(newUuid)));
    const { name, topicId } = log;
    try {
      await to.forget(name);
      fs.makeDirectory(path);
      await writeTopicId(fs, path, topicId);
      to.add(await this.#options.open(to, { name, topicId, config: whileCopied(log.config), isNew: true, path }), to.copies);
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'io') to.goOffline(error);
      throw error;
    }
  }

  async #cancel(log: PartitionLog): Promise<void> {
    const running = this.#running.get(log.name);
    if (running !== undefined) running.isWanted = false;
    await running?.end;
    const move = this.of(log);
    log.current.isMoving = false;
    if (move !== undefined) await this.#options.removed.moveAway(move.to, move.copy, 'deleted');
  }

  /** Fills the log's copy and swaps it in. Only one move runs per log at a time. Rejects with StorageError. */
  async run(log: PartitionLog, pace: MoveThrottle): Promise<MoveOutcome> {
    while (this.#changes.has(log.name)) await this.#changes.get(log.name);
    const move = this.of(log);
    const from = this.#options.directories.find(({ logs }) => logs.get(log.name) === log);
    if (move === undefined || from === undefined || this.#isClosed || this.#running.has(log.name)) return { kind: 'interrupted' };
    // A copy that was found at startup does not have its topic's config yet.
    move.copy.updateConfig(whileCopied(log.config));
    const { fs, newUuid, defer, removed } = this.#options;
    const state = { isWanted: true, end: Promise.resolve<unknown>(undefined) };
    const shouldContinue = (): boolean => state.isWanted && !this.#isClosed && pace.shouldContinue();
    const onDurable = (): void => defer(() => this.#options.onDurable(log));
    const uniqueId = uniqueSuffix(newUuid);
    const running = new LogMove({ ...move, fs, from, uniqueId, onDurable }, { ...pace, shouldContinue }).run();
    state.end = running.catch(() => undefined);
    this.#running.set(log.name, state);
    try {
      const outcome = await running;
      if (outcome.kind === 'moved') removed.deleteLater(from, outcome.formerPath, log.config.fileDeleteDelayMs);
      return outcome;
    } finally {
      this.#running.delete(log.name);
    }
  }

  /** Stops all moves, leaving their copies for the next startup to resume. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#running.values()].map(({ end }) => end));
  }

  // After a restart ---------------------------------------------------------------------------------------------

  onFound(directory: LogDirectory, path: string, name: string): void {
    this.#orphans.push({ directory, path, name, topicId: loadTopicId(this.#options.fs, path) ?? '' });
  }

  /** Opens the copies found at startup whose source log exists. */
  async openFound(): Promise<void> {
    const found = this.#orphans;
    this.#orphans = [];
    for (const orphan of found) if (!(await this.#reopen(orphan))) this.#orphans.push(orphan);
  }

  /** Reopens a copy found at startup. Returns false if it has no source log or is unusable. */
  async #reopen({ directory, path, name, topicId }: Orphan): Promise<boolean> {
    const holder = this.#options.directories.find(({ logs }) => logs.get(name)?.topicId === topicId);
    const log = holder?.logs.get(name);
    if (log === undefined || holder === directory || directory.isOffline || directory.copies.has(name)) return false;
    try {
      const copy = await this.#options.open(directory, { name, topicId, config: whileCopied(log.config), isNew: false, path });
      directory.add(copy, directory.copies);
      // The source may have been compacted since, removing tombstones that the copy never received. Restart the copy.
      if (log.current.segments.compactedOffset > 0) copy.truncateFullyAndStartAt(0);
      log.current.isMoving = true;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.kind === 'io') directory.goOffline(error);
      return error.kind === 'io';
    }
    return true;
  }

  /** Renames an orphaned copy so that it becomes the partition's log. Rejects with StorageError. */
  async promote(directory: LogDirectory, log: PartitionLog): Promise<void> {
    const { fs } = this.#options;
    const path = join(directory.path, log.name);
    const { segments } = log.current;
    for (const segment of segments.all) segment.closeIfUnpinned();
    segments.context.directory.rename(path);
    await fs.syncDirectory(directory.path);
    directory.add(log);
  }

  /** Removes and returns the partition's orphaned copy, if it has one. */
  takeOrphan(name: string, topicId: string): { readonly directory: LogDirectory; readonly path: string } | undefined {
    const orphan = this.#orphans.find((one) => one.name === name && one.topicId === topicId && !one.directory.isOffline);
    this.#orphans = this.#orphans.filter((one) => one !== orphan);
    return orphan;
  }
}

/** Disables automatic syncs while a copy catches up. `LogMove` syncs it explicitly, and later restores the source's config. */
function whileCopied(config: LogConfig): LogConfig {
  const limit = Number.MAX_SAFE_INTEGER;
  return { ...config, flushMode: 'pageCache', flushMessages: limit, flushMs: limit };
}
