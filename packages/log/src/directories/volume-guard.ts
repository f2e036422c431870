/**
 * Stops a broker from touching a directory that is no longer the one that it locked, as after a volume was mounted over it (B20).
 *
 * Open files still lead to the locked directory, but paths would lead to the other one, where new segments and checkpoints would
 * replace that volume's records. So every operation on a path first checks a witness file that the guard keeps open. Reads,
 * writes and syncs of open files are not checked, and the directory can still be replaced between a check and its operation.
 */
import { join, sep } from 'node:path';
import { readSmallRange, StorageError, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';

export class VolumeGuard {
  /** The file system with checked operations. They fail with an `io` StorageError in a directory that has been replaced. */
  readonly fs: Fs;
  readonly #disk: Fs;
  /** Longest prefix first, because one directory may be mounted inside another. */
  #watched: WatchedDirectory[] = [];

  constructor(disk: Fs) {
    this.#disk = disk;
    this.fs = checkedFs(disk, this);
  }

  /** Starts checking `directory`. `witnessPath` is a non-empty file in it that belongs to this process. Throws StorageError. */
  watch(directory: string, witnessPath: string): void {
    // The simulated file system has no mounts, and gives its files no ids.
    if (this.#disk.stat(witnessPath)?.fileId === undefined) return;
    this.#watched.push(new WatchedDirectory(this.#disk, directory, witnessPath));
    this.#watched.sort((a, b) => b.prefix.length - a.prefix.length);
  }

  /** Closes the directory's witness, so that its volume can be unmounted. The checks continue. */
  release(directory: string): void {
    this.#find(directory)?.close();
  }

  close(): void {
    for (const watched of this.#watched) watched.close();
  }

  /** Throws an `io` StorageError if `path` lies in a watched directory that has been replaced. */
  check(path: string): void {
    this.#find(path)?.check();
  }

  /** Starts an asynchronous operation on `path`, or rejects if the check fails. */
  ifSame(path: string, start: () => Promise<void>): Promise<void> {
    try {
      this.check(path);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      return Promise.reject(error);
    }
    return start();
  }

  #find(path: string): WatchedDirectory | undefined {
    const terminated = path + sep;
    return this.#watched.find(({ prefix }) => terminated.startsWith(prefix));
  }
}

class WatchedDirectory {
  readonly prefix: string;
  readonly #fs: Fs;
  readonly #path: string;
  readonly #witnessPath: string;
  /** Keeping the witness open also keeps its id, and that of the directory, from changing or being reused. */
  #witness: FileHandle | null;
  #witnessId: string | undefined;
  readonly #directoryId: string | undefined;
  #isReplaced = false;

  constructor(fs: Fs, path: string, witnessPath: string) {
    this.prefix = join(path, sep);
    this.#fs = fs;
    this.#path = path;
    this.#witnessPath = witnessPath;
    this.#witness = fs.open(witnessPath, 'write');
    this.#witnessId = fs.stat(witnessPath)?.fileId;
    this.#directoryId = fs.stat(path)?.fileId;
  }

  check(): void {
    this.#isReplaced ||= !this.#isSame();
    if (!this.#isReplaced) return;
    const message =
      `${this.#path} is no longer the directory that this broker locked at startup: a volume was mounted or unmounted there, ` +
      'the directory was replaced, or another process took it over. Mount the right volume, and restart the broker';
    throw new StorageError('io', this.#path, message);
  }

  #isSame(): boolean {
    const witnessId = this.#fs.stat(this.#witnessPath)?.fileId;
    // Deleting only the witness does not replace the directory.
    if (witnessId === undefined) return this.#fs.stat(this.#path)?.fileId === this.#directoryId;
    if (witnessId !== this.#witnessId && !this.#showsOwnWrite()) return false;
    this.#witnessId = witnessId;
    return true;
  }

  /**
   * Whether a write to the open witness can be read through its path. Through FUSE or a network file system, the same file can
   * have another id, whereas a copy of the directory has a witness with the same content.
   */
  #showsOwnWrite(): boolean {
    const fs = this.#fs;
    const witness = this.#witness;
    if (witness === null) return false;
    const original = readSmallRange(fs, witness, 0, 1);
    const changed = original.map((byte) => ~byte);
    writeFully(fs, witness, [changed], 0);
    try {
      const found = fs.open(this.#witnessPath, 'read');
      try {
        return changed.length > 0 && readSmallRange(fs, found, 0, 1)[0] === changed[0];
      } finally {
        fs.close(found);
      }
    } finally {
      writeFully(fs, witness, [original], 0);
    }
  }

  close(): void {
    const witness = this.#witness;
    this.#witness = null;
    try {
      if (witness !== null) this.#fs.close(witness);
    } catch (error) {
      // Ignore errors from a failed disk.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}

function checkedFs(fs: Fs, guard: VolumeGuard): Fs {
  const checked = (path: string): string => {
    guard.check(path);
    return path;
  };
  return {
    ...(fs.allocate !== undefined && { allocate: fs.allocate }),
    open: (path, mode) => fs.open(checked(path), mode),
    makeDirectory: (path) => fs.makeDirectory(checked(path)),
    rename: (from, to) => fs.rename(checked(from), to),
    link: (from, to) => fs.link(checked(from), to),
    unlink: (path) => fs.unlink(checked(path)),
    removeDirectory: (path) => fs.removeDirectory(checked(path)),
    syncDirectoryNow: (path) => fs.syncDirectoryNow(checked(path)),
    syncDirectory: (path, turn) => guard.ifSame(path, () => fs.syncDirectory(path, turn)),
    moveDirectory: (from, to, onHeld) => guard.ifSame(from, () => fs.moveDirectory(from, to, onHeld)),
    remove: (path) => guard.ifSame(path, () => fs.remove(path)),
    close: (file) => fs.close(file),
    size: (file) => fs.size(file),
    write: (file, buffers, position) => fs.write(file, buffers, position),
    readSmall: (file, target, position) => fs.readSmall(file, target, position),
    read: (file, target, position) => fs.read(file, target, position),
    truncate: (file, sizeBytes) => fs.truncate(file, sizeBytes),
    dataSync: (file) => fs.dataSync(file),
    dataSyncNow: (file) => fs.dataSyncNow(file),
    stat: (path) => fs.stat(path),
    space: (path) => fs.space(path),
    list: (path) => fs.list(path),
  };
}
