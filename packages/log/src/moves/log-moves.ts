/**
 * The logs of a broker that are on their way to another log directory: their copies, which a restart finds and goes on with.
 *
 * A copy lies in its directory as `<topic>-<partition>.<unique>-future`, as Kafka's does. One whose log is gone, because that
 * disk was replaced before it had caught up, is the best that is left: it becomes the log when the partition is wanted.
 */
import { join } from 'node:path';
import { futureDirectoryName, parsePartitionDirectory } from '../files/file-names.ts';
import { StorageError, type Fs } from '../disk/fs.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogDirectory } from '../directories/log-directory.ts';
import { LogMove, type MoveOutcome, type MovePace } from './log-move.ts';
import { loadTopicId, writeTopicId } from '../files/partition-metadata.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { uniqueSuffix, type RemovedLogs } from '../directories/removed-logs.ts';

/** A log as it is to be opened. */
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
  /** Moves that are under way, by the names of their logs; false: to be given up. */
  readonly #running = new Map<string, { isWanted: boolean; readonly end: Promise<unknown> }>();
  /** Copies that were found when the directories were opened, until they are looked through, and those without a log. */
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

  /** Makes the copy; one in a third directory goes. `run` fills it. Rejects with StorageError. */
  async begin(log: PartitionLog, to: LogDirectory): Promise<void> {
    const before = this.of(log);
    if (before?.to === to || to.logs.get(log.name) === log) return;
    if (before !== undefined) await this.cancel(log);
    const { fs, newUuid } = this.#options;
    const { topicName = '', partition = 0 } = parsePartitionDirectory(log.name) ?? {};
    const path = join(to.path, futureDirectoryName(topicName, partition, uniqueSuffix(newUuid)));
    const { name, topicId } = log;
    try {
      fs.makeDirectory(path);
      await to.forget(name);
      await writeTopicId(fs, path, topicId);
      to.add(await this.#options.open(to, { name, topicId, config: whileCopied(log.config), isNew: true, path }), to.copies);
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'io') to.goOffline(error);
      throw error;
    }
  }

  /** The log stays where it is. Rejects with StorageError. */
  async cancel(log: PartitionLog): Promise<void> {
    const running = this.#running.get(log.name);
    if (running !== undefined) running.isWanted = false;
    await running?.end;
    const move = this.of(log);
    log.current.isMoving = false;
    if (move !== undefined) await this.#options.removed.moveAway(move.to, move.copy, 'deleted');
  }

  /** Fills the copy of a log and puts it in the log's place. One at a time for each log. Rejects with StorageError. */
  async run(log: PartitionLog, pace: MovePace): Promise<MoveOutcome> {
    const move = this.of(log);
    const from = this.#options.directories.find(({ logs }) => logs.get(log.name) === log);
    if (move === undefined || from === undefined || this.#isClosed || this.#running.has(log.name)) return { kind: 'interrupted' };
    const { fs, newUuid, defer, removed } = this.#options;
    const state = { isWanted: true, end: Promise.resolve<unknown>(undefined) };
    const isWanted = (): boolean => state.isWanted && !this.#isClosed && pace.isWanted();
    const onDurable = (): void => defer(() => this.#options.onDurable(log));
    const uniqueId = uniqueSuffix(newUuid);
    const running = new LogMove({ ...move, fs, from, uniqueId, onDurable }, { ...pace, isWanted }).run();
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

  /** Ends what is under way, each move where a restart can go on. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#running.values()].map(({ end }) => end));
  }

  // After a restart ---------------------------------------------------------------------------------------------

  onFound(directory: LogDirectory, path: string, name: string): void {
    this.#orphans.push({ directory, path, name, topicId: loadTopicId(this.#options.fs, path) ?? '' });
  }

  /** Opens the copies whose logs are there. */
  async openFound(): Promise<void> {
    const found = this.#orphans;
    this.#orphans = [];
    for (const orphan of found) if (!(await this.#reopen(orphan))) this.#orphans.push(orphan);
  }

  /** False when there is no log that it could be a copy of. */
  async #reopen({ directory, path, name, topicId }: Orphan): Promise<boolean> {
    const holder = this.#options.directories.find(({ logs }) => logs.get(name)?.topicId === topicId);
    const log = holder?.logs.get(name);
    if (log === undefined || holder === directory || directory.isOffline || directory.copies.has(name)) return false;
    try {
      const copy = await this.#options.open(directory, { name, topicId, config: whileCopied(log.config), isNew: false, path });
      directory.add(copy, directory.copies);
      // The log may have been compacted since, tombstones that the copy lacks included: then the copy begins anew.
      if (log.config.isCompact || log.current.segments.compactedOffset > 0) copy.truncateFullyAndStartAt(0);
      log.current.isMoving = true;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.kind === 'io') directory.goOffline(error);
      return error.kind === 'io';
    }
    return true;
  }

  /** A log that was opened as a copy gets its own name. Rejects with StorageError. */
  async promote(directory: LogDirectory, log: PartitionLog): Promise<void> {
    const { fs } = this.#options;
    const path = join(directory.path, log.name);
    const { segments } = log.current;
    for (const segment of segments.all) segment.rest();
    segments.context.directory.rename(path);
    await fs.syncDirectory(directory.path);
    directory.add(log);
  }

  /** A copy of the topic's partition whose log is gone; it is no copy any more. */
  takeOrphan(name: string, topicId: string): { readonly directory: LogDirectory; readonly path: string } | undefined {
    const orphan = this.#orphans.find((one) => one.name === name && one.topicId === topicId && !one.directory.isOffline);
    this.#orphans = this.#orphans.filter((one) => one !== orphan);
    return orphan;
  }
}

/** `LogMove` says when a copy is synced; once it has caught up, it gets the settings of its log. */
function whileCopied(config: LogConfig): LogConfig {
  const limit = Number.MAX_SAFE_INTEGER;
  return { ...config, flushMode: 'pageCache', flushMessages: limit, flushMs: limit };
}
