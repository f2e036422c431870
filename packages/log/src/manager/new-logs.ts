/**
 * Finds or creates the log for a partition that is assigned to this broker.
 */
import { sometimes } from '@jackdaw/base';
import { dirname, join } from 'node:path';
import type { LogDirectory } from '../directories/log-directory.ts';
import { uniqueSuffix } from '../directories/removed-logs.ts';
import { StorageError } from '../disk/fs.ts';
import { partitionDirectoryName, strayDirectoryName } from '../files/file-names.ts';
import { writeTopicId } from '../files/partition-metadata.ts';
import { markRecreated } from '../files/recreated-marker.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogToOpen } from '../moves/log-moves.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { TaskLanes } from '../parallel.ts';
import type { LogManagerOptions, PartitionKey } from './log-manager-options.ts';
import type { ManagerParts } from './log-opener.ts';
import { chooseDirectory } from './placement.ts';
import { TopicIdMismatchError } from './topic-id-mismatch.ts';

/** The maximum number of directory preferences kept for logs that do not exist yet. */
const maxPreferred = 10_000;
/** If a large topic queued all of its fsyncs at once, writes to other topics would wait behind them for seconds. */
const maxParallelCreationSyncs = 8;

export class NewLogs {
  readonly #options: LogManagerOptions;
  readonly #directories: readonly LogDirectory[];
  readonly #parts: ManagerParts;
  readonly #creating = new Map<string, Promise<PartitionLog>>();
  readonly #creationSyncs: ReadonlyMap<LogDirectory, TaskLanes>;
  /** The preferred directories of logs that do not exist yet, keyed by log name. */
  readonly #preferred = new Map<string, LogDirectory>();

  constructor(options: LogManagerOptions, directories: readonly LogDirectory[], parts: ManagerParts) {
    this.#options = options;
    this.#directories = directories;
    this.#parts = parts;
    this.#creationSyncs = new Map(directories.map((directory) => [directory, new TaskLanes(maxParallelCreationSyncs)]));
  }

  /**
   * Returns the partition's log, creating it if necessary. Rejects with TopicIdMismatchError if the existing log has a
   * different topic id, or with StorageError.
   */
  async getOrCreate(key: PartitionKey, config: LogConfig): Promise<PartitionLog> {
    const name = partitionDirectoryName(key.topicName, key.partition);
    for (const directory of this.#directories) {
      const withheld = directory.withheld.get(name);
      if (withheld?.log.topicId === key.topicId) throw withheld.error;
    }
    const existing = this.#find(name, key.topicId) ?? (await this.#creating.get(name));
    if (existing !== undefined) {
      if (existing.topicId !== key.topicId) sometimes('log: directory of another topic id found');
      if (existing.topicId !== key.topicId) throw new TopicIdMismatchError(existing.directory, key.topicId, existing.topicId);
      existing.updateConfig(config);
      return existing;
    }
    const created = this.#create(key, name, config).finally(() => this.#creating.delete(name));
    this.#creating.set(name, created);
    return created;
  }

  /**
   * Makes the partition's stray directory its log again. Returns null, and changes nothing, if the partition already has a
   * directory or does not have exactly one stray. Rejects with StorageError.
   */
  async restoreStray(key: PartitionKey, config: LogConfig): Promise<PartitionLog | null> {
    const { fs, onDirectoryHeld } = this.#options;
    const name = partitionDirectoryName(key.topicName, key.partition);
    const [stray, ...others] = this.#parts.strays.of(key);
    if (stray === undefined || others.length > 0 || this.#find(name, key.topicId) !== undefined) return null;
    const { directory } = stray;
    const path = join(directory.path, name);
    try {
      if (fs.stat(path) !== null) return null;
      await directory.forget(name);
      await fs.moveDirectory(stray.path, path, () => onDirectoryHeld?.(stray.path));
      await fs.syncDirectory(directory.path);
      const found = { name, topicId: key.topicId, config, isNew: false, path };
      const log = await this.#parts.opener.open(directory, found, { wasStray: true });
      directory.add(log);
      await log.flush();
      return log;
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'io') directory.goOffline(error);
      throw error;
    }
  }

  /** Finds a log by name, preferring one with this topic id. An offline log is returned only if its topic id matches. */
  #find(name: string, topicId: string): PartitionLog | undefined {
    const named = this.#directories.flatMap((directory) => directory.logs.get(name) ?? []);
    return named.find((log) => log.topicId === topicId) ?? named.find((log) => !log.isOffline);
  }

  /** Sets the directory in which to create the partition's log if it is assigned to this broker later. */
  prefer(topicName: string, partition: number, directory: LogDirectory): void {
    if (this.#preferred.size >= maxPreferred) this.#preferred.clear();
    this.#preferred.set(partitionDirectoryName(topicName, partition), directory);
  }

  #choose(name: string): LogDirectory | undefined {
    const preferred = this.#preferred.get(name);
    this.#preferred.delete(name);
    if (preferred?.isOffline === false) return preferred;
    const online = this.#directories.filter((directory) => !directory.isOffline);
    const open = online.filter(({ path }) => this.#options.isCordoned?.(path) !== true);
    const allowed = open.length > 0 ? open : online;
    const responsive = allowed.filter(({ isStalled }) => !isStalled);
    return chooseDirectory(responsive.length > 0 ? responsive : allowed, this.#options.fs);
  }

  async #create(key: PartitionKey, name: string, config: LogConfig): Promise<PartitionLog> {
    const orphan = this.#parts.moves.takeOrphan(name, key.topicId);
    let failure = new StorageError('offline', name, 'no log directory is online');
    for (;;) {
      const directory = orphan?.directory.isOffline === false ? orphan.directory : this.#choose(name);
      if (directory === undefined) throw failure;
      try {
        if (directory === orphan?.directory)
          return await this.#adopt(directory, orphan.path, { name, topicId: key.topicId, config });
        return await this.#createIn(directory, key, name, config);
      } catch (error) {
        // If the error took the directory offline, try another directory.
        if (!(error instanceof StorageError) || !directory.isOffline) throw error;
        failure = error;
      }
    }
  }

  /** Promotes the copy from an interrupted move whose source log no longer exists. */
  async #adopt(
    directory: LogDirectory,
    path: string,
    log: Pick<LogToOpen, 'name' | 'topicId' | 'config'>,
  ): Promise<PartitionLog> {
    sometimes('log: copy takes the place of a log that is gone');
    const opened = await this.#parts.opener.open(directory, { ...log, isNew: false, path });
    await this.#parts.moves.promote(directory, opened);
    return opened;
  }

  async #createIn(directory: LogDirectory, key: PartitionKey, name: string, config: LogConfig): Promise<PartitionLog> {
    const { fs } = this.#options;
    const path = join(directory.path, name);
    let isCreated = false;
    directory.pendingCreations++;
    try {
      // Remove an earlier log's checkpoint entries before creating the directory. After a crash, an empty directory with those
      // entries would look as if it had lost records.
      await directory.forget(name);
      if (directory.ignoresCase) await this.#expectNoCaseCollision(directory, name);
      if (fs.stat(path) !== null) await this.#renameAsStray(path, key);
      fs.makeDirectory(path);
      isCreated = true;
      if (key.mayHaveExisted === true) markRecreated(fs, path);
      await writeTopicId(fs, path, key.topicId, this.#creationSyncs.get(directory));
      const log = await this.#parts.opener.open(directory, { name, topicId: key.topicId, config, isNew: true, path });
      directory.add(log);
      return log;
    } catch (error) {
      // An I/O error here takes the directory offline like any failed write, so that leadership moves to other replicas (B9).
      if (error instanceof StorageError && error.kind === 'io') directory.goOffline(error);
      else if (isCreated) this.#discardNew(path);
      throw error;
    } finally {
      directory.pendingCreations--;
    }
  }

  /** Renames an unreadable directory that occupies the path. It is kept for an operator and never reused (A25, B16). */
  async #renameAsStray(path: string, { topicName, partition }: PartitionKey): Promise<void> {
    const { fs, newUuid, onDirectoryHeld } = this.#options;
    const aside = join(dirname(path), strayDirectoryName(topicName, partition, uniqueSuffix(newUuid)));
    await fs.moveDirectory(path, aside, () => onDirectoryHeld?.(path));
  }

  /**
   * Rejects a name that differs only in case from an existing log's, such as `Orders-0` and `orders-0`. The controller rejects
   * such topics when it can detect the conflict.
   */
  async #expectNoCaseCollision(directory: LogDirectory, name: string): Promise<void> {
    await this.#parts.removed.whenGone(name);
    const namesake = [...directory.logs.keys()].find((other) => other.toLowerCase() === name.toLowerCase());
    if (namesake === undefined) return;
    const message = `${name} collides with ${namesake} because the file system of ${directory.path} is case-insensitive`;
    throw new StorageError('exists', join(directory.path, name), message);
  }

  /** Removes the remains of a failed log creation, so that they do not block a retry. */
  #discardNew(path: string): void {
    const { fs } = this.#options;
    try {
      for (const name of fs.list(path)) fs.unlink(join(path, name));
      fs.removeDirectory(path);
    } catch (error) {
      // Ignore a storage error. The next attempt to create the log renames the leftover directory as a stray.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}
