/**
 * Tracks the unfinished disk operations in each of a node's log directories and in its metadata directory, so that a hung disk
 * can be named, and limits the share of libuv's thread pool that each directory may occupy.
 */
import { join, sep } from 'node:path';
import type { FileHandle, Fs } from '@jackdaw/log';
import type { Database } from '../database/database.ts';
import { DiskQueue } from './disk-queue.ts';
import type { Platform } from './platform.ts';

/** The queues are separate so that a backlog of fsyncs delays neither reads nor the metadata quorum. */
interface DirectoryQueues {
  readonly syncs: DiskQueue;
  /** Reads and removals. */
  readonly others: DiskQueue;
  /** Not limited, because the database runs one write at a time. */
  readonly databaseWrites: DiskQueue;
}

type MonitoredPlatform = Pick<Platform, 'clock' | 'fs' | 'openDatabase' | 'threadPoolSize'>;

export class DiskMonitor {
  readonly directories: readonly string[];
  /** Replaces the platform's file system. */
  readonly fs: Fs;
  readonly #platform: MonitoredPlatform;
  /** Longest prefix first, because one directory may be mounted inside another. */
  readonly #queues: readonly (DirectoryQueues & { readonly prefix: string })[];
  readonly #elsewhere: DirectoryQueues;

  constructor(platform: MonitoredPlatform, directories: readonly string[]) {
    const { clock, threadPoolSize = Infinity } = platform;
    // A third for each of the two limited queues leaves a third of the pool when a disk stops responding altogether.
    const maxRunning = Math.max(2, Math.floor(threadPoolSize / 3));
    const newQueues = (): DirectoryQueues => ({
      syncs: new DiskQueue(clock, maxRunning),
      others: new DiskQueue(clock, maxRunning),
      databaseWrites: new DiskQueue(clock, Infinity),
    });
    this.directories = [...new Set(directories)];
    this.#platform = platform;
    this.#queues = this.directories
      .map((directory) => ({ ...newQueues(), prefix: join(directory, sep) }))
      .sort((a, b) => b.prefix.length - a.prefix.length);
    this.#elsewhere = newQueues();
    this.fs = this.#monitoredFs(platform.fs);
  }

  /** The age of the directory's oldest unfinished fsync, including those of the quorum's database, or 0 if there is none. */
  pendingSyncMs(directory: string): number {
    const { syncs, databaseWrites } = this.#queuesOf(directory);
    return Math.max(syncs.pendingMs, databaseWrites.pendingMs);
  }

  /** Returns how long the directory's fsyncs have taken since the last call, or null if there were none. */
  takeSyncMs(directory: string): number | null {
    return this.#queuesOf(directory).syncs.takeMeanMs();
  }

  /** How long operations in the directory have been pending without progress. */
  stalledMs(directory: string): number {
    const { syncs, others, databaseWrites } = this.#queuesOf(directory);
    return Math.max(syncs.stalledMs, others.stalledMs, databaseWrites.stalledMs);
  }

  /** How long no operation has been pending in the directory, apart from those of the quorum's database. */
  idleMs(directory: string): number {
    const { syncs, others } = this.#queuesOf(directory);
    return Math.min(syncs.idleMs, others.idleMs);
  }

  /** Replaces the platform's `openDatabase`. */
  readonly openDatabase: Platform['openDatabase'] = async (directory, ...listeners): Promise<Database> => {
    const database = await this.#platform.openDatabase(directory, ...listeners);
    const { databaseWrites } = this.#queuesOf(directory);
    return {
      mayHaveLostWrites: database.mayHaveLostWrites === true,
      get: (key) => database.get(key),
      entries: (from, to) => database.entries(from, to),
      write: (operations, isSynced) => databaseWrites.run(() => database.write(operations, isSynced)),
      close: () => databaseWrites.run(() => database.close()),
    };
  };

  #queuesOf(path: string): DirectoryQueues {
    const terminated = path + sep;
    return this.#queues.find(({ prefix }) => terminated.startsWith(prefix)) ?? this.#elsewhere;
  }

  #monitoredFs(fs: Fs): Fs {
    const openFiles = new Map<FileHandle, DirectoryQueues>();
    const queuesOfFile = (file: FileHandle): DirectoryQueues => openFiles.get(file) ?? this.#elsewhere;
    return {
      ...(fs.allocate !== undefined && { allocate: fs.allocate }),
      open: (path, mode) => {
        const file = fs.open(path, mode);
        openFiles.set(file, this.#queuesOf(path));
        return file;
      },
      close: (file) => {
        openFiles.delete(file);
        fs.close(file);
      },
      dataSync: (file) => queuesOfFile(file).syncs.run(() => fs.dataSync(file)),
      syncDirectory: (path) => this.#queuesOf(path).syncs.prepare((turn) => fs.syncDirectory(path, turn)),
      read: (file, target, position) => queuesOfFile(file).others.run(() => fs.read(file, target, position)),
      remove: (path) => this.#queuesOf(path).others.run(() => fs.remove(path)),
      size: (file) => fs.size(file),
      write: (file, buffers, position) => fs.write(file, buffers, position),
      readSmall: (file, target, position) => fs.readSmall(file, target, position),
      truncate: (file, sizeBytes) => fs.truncate(file, sizeBytes),
      dataSyncNow: (file) => fs.dataSyncNow(file),
      syncDirectoryNow: (path) => fs.syncDirectoryNow(path),
      stat: (path) => fs.stat(path),
      space: (path) => fs.space(path),
      list: (path) => fs.list(path),
      makeDirectory: (path) => fs.makeDirectory(path),
      rename: (from, to) => fs.rename(from, to),
      moveDirectory: (from, to, onHeld) => fs.moveDirectory(from, to, onHeld),
      link: (from, to) => fs.link(from, to),
      unlink: (path) => fs.unlink(path),
      removeDirectory: (path) => fs.removeDirectory(path),
    };
  }
}
