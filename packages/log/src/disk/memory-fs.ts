/**
 * An in-memory file system with fault injection, for tests and the simulator.
 *
 * It tracks durable and unsynced state separately, for both file content (`MemoryFile`) and directory entries. `crash` loses
 * any part of the unsynced content, and a suffix of the unsynced creations, renames and removals (a journaling file system
 * preserves their order). Faults include failing the n-th or every write, read or sync, failing everything under a path, short
 * writes, limited space, hanging syncs and bit flips.
 *
 * It is strict where POSIX is vague: syncing a file does not sync its directory entry. It also has Windows' restrictions: a
 * read-only handle cannot be synced, and an open file cannot be replaced. With a scheduler, asynchronous operations take
 * simulated time. Without one, they complete in the next microtask.
 */

import { buggify, type Prng, type Scheduler } from '@jackdaw/base';
import { StorageError, type DiskSpace, type FileHandle, type FileStat, type Fs, type OpenMode } from './fs.ts';
import { MemoryFile } from './memory-file.ts';
import { MemoryMount } from './memory-mount.ts';
import { NameTable, parentOf } from './memory-names.ts';

/** The operations that have simulated latency. All others touch only the page cache. */
export type DiskOperation = 'read' | 'sync' | 'syncDirectory' | 'remove';

export interface MemoryFsOptions {
  /** Wall clock for modification times. Default: a constant. */
  nowMs?: () => number;
  /** The total capacity of the disk. Default: unlimited. */
  capacityBytes?: number;
  /** The scheduler on which asynchronous operations complete. */
  scheduler?: Scheduler;
  /** Returns the latency of an operation. Called once per operation, in call order. Default: 0. */
  latencyMs?: (operation: DiskOperation, path: string) => number;
  /** Decides which parts of a failed sync still reach the device. By default none do. */
  prng?: Prng;
}

export type CrashMode =
  /** A power loss that discards all unsynced writes and directory changes. */
  | 'loseUnsynced'
  /** A power loss in which each unsynced change is randomly kept, lost or torn. */
  | 'random'
  /** A process crash. Everything that was written survives, whether or not it was synced. */
  | 'processOnly';

/** A change to a directory's entries that has not been synced yet. */
interface NameChange {
  directory: string;
  readonly sequence: number;
  apply: (names: NameTable<MemoryFile>) => void;
  /** The old and new paths if this change is a rename, which may move a whole directory. */
  readonly renamed: { readonly from: string; readonly to: string } | null;
}

export class MemoryFs implements Fs {
  readonly #options: MemoryFsOptions;
  #names = new NameTable<MemoryFile>();
  #durableNames = new NameTable<MemoryFile>();
  #nameChanges: NameChange[] = [];
  #nextNameSequence = 0;
  /** The open files. Handles are never reused, so a handle from before a crash stays invalid. */
  readonly #open = new Map<FileHandle, { file: MemoryFile; path: string; isWritable: boolean; isDirect: boolean }>();
  #nextHandle = 1;
  #usedBytes = 0;
  /** The number of crashes so far. An operation started before a crash has no effect after it. */
  #crashes = 0;
  #heldSyncs: (() => void)[] = [];
  /** Callbacks that resume the directory renames waiting for a file to be closed. */
  #heldMoves: (() => void)[] = [];

  /** The total capacity of the disk. Change it to start or end a period of ENOSPC errors. */
  capacityBytes: number;
  /** The most that one `write` call accepts, to simulate short writes (B12). */
  maxWriteBytes = Number.POSITIVE_INFINITY;
  /** The number of writes, reads or syncs that succeed before one fails with EIO. Null disables the fault. */
  failWriteAfter: number | null = null;
  failReadAfter: number | null = null;
  failSyncAfter: number | null = null;
  /** The syncs of files whose paths match fail with EIO, as when a thin volume has no blocks left for them. */
  failSyncsOf: RegExp | null = null;
  /** If true, what a failed sync would have appended cannot be written again in place, as on ext4. */
  keepsBlocksUnwritten = false;
  /** Makes the next `truncate` fail. */
  failTruncate = false;
  /** Operations fail with EIO for as long as they are in this set. */
  readonly failing = new Set<'read' | 'write' | 'sync'>();
  /** Every operation under one of these paths fails with EIO, as if the disk mounted there had died. */
  readonly deadPaths = new Set<string>();
  /** If true, syncs hang until `releaseSyncs` is called. */
  holdSyncs = false;
  /** If true, a directory cannot be renamed while one of its files is open, as on Windows. */
  holdsDirectories = false;
  /** Files whose sync has failed, in order. */
  readonly failedSyncs: string[] = [];
  syncCount = 0;
  writeCount = 0;
  readCount = 0;

  constructor(options: MemoryFsOptions = {}) {
    this.#options = options;
    this.capacityBytes = options.capacityBytes ?? Number.POSITIVE_INFINITY;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  open(path: string, mode: OpenMode): FileHandle {
    this.#expectAlive(path);
    const existing = this.#names.get(path);
    if (existing === null) throw new StorageError('io', path, `is a directory: ${path}`);
    if (existing !== undefined && mode === 'exclusive') throw new StorageError('exists', path, `exists: ${path}`);
    const isWritable = mode === 'write' || mode === 'exclusive';
    if (existing === undefined && !isWritable) throw new StorageError('notFound', path, `no such file: ${path}`);
    const file = existing ?? this.#create(path);
    const handle = this.#nextHandle++;
    this.#open.set(handle, { file, path, isWritable, isDirect: mode === 'direct' });
    return handle;
  }

  #create(path: string): MemoryFile {
    this.#expectDirectory(parentOf(path));
    const file = new MemoryFile(this.#nowMs());
    file.links = 1;
    this.#changeNames(parentOf(path), (names) => names.set(path, file));
    return file;
  }

  close(handle: FileHandle): void {
    if (!this.#open.delete(handle)) throw notOpen(handle);
    this.#releaseMoves();
  }

  size(handle: FileHandle): number {
    return this.#file(handle).sizeBytes;
  }

  write(handle: FileHandle, buffers: readonly Uint8Array[], position: number): number {
    const file = this.#writable(handle);
    this.writeCount++;
    const after = this.failWriteAfter;
    this.failWriteAfter = countedDown(after);
    this.#maybeFail('write', after);
    let requestedBytes = 0;
    for (const buffer of buffers) requestedBytes += buffer.length;
    const growth = Math.max(0, position + requestedBytes - file.sizeBytes);
    const freeBytes = Math.max(0, this.capacityBytes - this.#usedBytes);
    if (growth > 0 && freeBytes === 0) throw new StorageError('noSpace', '', 'ENOSPC: simulated full disk');
    // A nearly full disk accepts what fits and reports a short write. Only the next write fails.
    const length = Math.min(requestedBytes, this.maxWriteBytes, requestedBytes - Math.max(0, growth - freeBytes));
    const sizeBefore = file.sizeBytes;
    file.write(position, concatPrefix(buffers, length));
    this.#onResized(file, sizeBefore);
    return length;
  }

  readSmall(handle: FileHandle, target: Uint8Array, position: number): number {
    return this.#read(this.#file(handle), target, position);
  }

  async read(handle: FileHandle, target: Uint8Array, position: number): Promise<number> {
    const file = this.#file(handle);
    await this.#delay('read', this.#open.get(handle)?.path ?? '');
    this.#expectAlive(this.#open.get(handle)?.path ?? '');
    const count = this.#read(file, target, position);
    if (this.#open.get(handle)?.isDirect === true) file.clearUnwritten(target.subarray(0, count), position);
    return count;
  }

  #read(file: MemoryFile, target: Uint8Array, position: number): number {
    this.readCount++;
    const after = this.failReadAfter;
    this.failReadAfter = countedDown(after);
    this.#maybeFail('read', after);
    return file.read(target, position);
  }

  truncate(handle: FileHandle, sizeBytes: number): void {
    const file = this.#writable(handle);
    if (this.failTruncate) {
      this.failTruncate = false;
      throw new StorageError('io', '', 'EIO: simulated truncate failure');
    }
    if (this.failing.has('write')) throw new StorageError('io', '', 'EIO: simulated write failure');
    const sizeBefore = file.sizeBytes;
    file.truncate(sizeBytes);
    this.#onResized(file, sizeBefore);
  }

  #onResized(file: MemoryFile, sizeBefore: number): void {
    if (file.links > 0) this.#usedBytes += file.sizeBytes - sizeBefore;
    file.modifiedMs = this.#nowMs();
  }

  // Durability --------------------------------------------------------------------------------------------------

  async dataSync(handle: FileHandle): Promise<void> {
    const file = this.#writable(handle);
    const path = this.#open.get(handle)?.path ?? '';
    // The sync does not cover writes made while it is in progress.
    const { sequence } = file;
    await this.#delay('sync', path);
    this.#syncFile(file, sequence, path);
  }

  dataSyncNow(handle: FileHandle): void {
    const file = this.#writable(handle);
    this.#syncFile(file, file.sequence, this.#open.get(handle)?.path ?? '');
  }

  #syncFile(file: MemoryFile, sequence: number, openedAs: string): void {
    try {
      this.#expectAlive(openedAs);
      if (this.failSyncsOf?.test(openedAs) === true) this.#maybeFail('sync', 0);
      this.#countSync();
    } catch (error) {
      file.failSync(sequence, this.#options.prng ?? null);
      if (this.keepsBlocksUnwritten) file.markUnwritten();
      for (const [path, named] of this.#names.entries()) if (named === file) this.failedSyncs.push(path);
      throw error;
    }
    file.sync(sequence);
  }

  async syncDirectory(path: string): Promise<void> {
    const sequence = this.#nextNameSequence;
    await this.#delay('syncDirectory', path);
    this.#syncNames(path, sequence);
  }

  syncDirectoryNow(path: string): void {
    this.#syncNames(path, this.#nextNameSequence);
  }

  #syncNames(path: string, sequence: number): void {
    this.#expectAlive(path);
    this.#countSync();
    this.#nameChanges = this.#nameChanges.filter((change) => {
      if (change.directory !== path || change.sequence >= sequence) return true;
      change.apply(this.#durableNames);
      if (change.renamed !== null) this.#follow(change.sequence, change.renamed);
      return false;
    });
  }

  /** After a directory rename becomes durable, redirects the earlier unsynced changes inside it to the new path. */
  #follow(sequence: number, { from, to }: { readonly from: string; readonly to: string }): void {
    for (const change of this.#nameChanges) {
      const isInside = change.directory === from || change.directory.startsWith(`${from}/`);
      if (!isInside || change.sequence > sequence) continue;
      const { apply } = change;
      change.directory = to + change.directory.slice(from.length);
      change.apply = (names) => {
        // The directory may have been removed by the time this change is applied.
        if (!names.has(to)) return;
        const current = names.take(from);
        names.rename(to, from);
        apply(names);
        names.rename(from, to);
        names.putBack(from, current);
      };
    }
  }

  #countSync(): void {
    this.syncCount++;
    const after = this.failSyncAfter;
    this.failSyncAfter = countedDown(after);
    this.#maybeFail('sync', after);
  }

  #maybeFail(operation: 'read' | 'write' | 'sync', after: number | null): void {
    if (after === 0 || this.failing.has(operation)) throw new StorageError('io', '', `EIO: simulated ${operation} failure`);
  }

  /** Waits for the operation's simulated latency. Throws if the disk crashed during the wait. */
  async #delay(operation: DiskOperation, path: string): Promise<void> {
    const crashes = this.#crashes;
    const { scheduler, latencyMs } = this.#options;
    const delayMs = latencyMs?.(operation, path) ?? 0;
    if (scheduler === undefined) await Promise.resolve();
    else {
      await new Promise<void>((resolve) => {
        if (delayMs > 0) scheduler.setTimer(delayMs, resolve);
        else scheduler.defer(resolve);
      });
    }
    if (this.holdSyncs && operation !== 'read' && operation !== 'remove') {
      await new Promise<void>((resolve) => this.#heldSyncs.push(resolve));
    }
    if (crashes !== this.#crashes) throw new StorageError('io', '', 'EBADF: the disk crashed meanwhile');
  }

  // Names -------------------------------------------------------------------------------------------------------

  stat(path: string): FileStat | null {
    this.#expectAlive(path);
    const file = this.#names.get(path);
    if (file === undefined) return null;
    if (file === null) return { sizeBytes: 0, modifiedMs: 0, isDirectory: true };
    return { sizeBytes: file.sizeBytes, modifiedMs: file.modifiedMs, isDirectory: false };
  }

  space(path: string): DiskSpace {
    this.#expectAlive(path);
    return { freeBytes: Math.max(0, this.capacityBytes - this.#usedBytes), totalBytes: this.capacityBytes };
  }

  list(path: string): string[] {
    this.#expectDirectory(path);
    return this.#names.childrenOf(path).map((child) => child.slice(child.lastIndexOf('/') + 1));
  }

  makeDirectory(path: string): void {
    this.#expectAlive(path);
    if (this.#names.has(path)) return;
    this.makeDirectory(parentOf(path));
    this.#changeNames(parentOf(path), (names) => names.set(path, null));
  }

  rename(from: string, to: string): void {
    this.#expectAlive(from);
    if (!this.#names.has(from)) throw new StorageError('notFound', from, `no such file: ${from}`);
    if (from === to) return;
    this.#expectDirectory(parentOf(to));
    if (this.#names.childrenOf(to).length > 0) throw new StorageError('io', to, `directory not empty: ${to}`);
    if (this.#isOpen(this.#names.get(to))) throw new StorageError('held', to, `EPERM: open, so it is not replaced: ${to}`);
    this.#dropLink(this.#names.get(to));
    this.#changeNames(parentOf(from), (names) => names.rename(from, to), { from, to });
  }

  async moveDirectory(from: string, to: string, onHeld: () => void = () => {}): Promise<void> {
    const crashes = this.#crashes;
    const isHeld = this.holdsDirectories || buggify('disk: directory stays while a file in it is open');
    while (isHeld && this.#names.childrenOf(from).some((path) => this.#isOpen(this.#names.get(path)))) {
      onHeld();
      await new Promise<void>((resolve) => this.#heldMoves.push(resolve));
      if (crashes !== this.#crashes) throw new StorageError('io', '', 'EBADF: the disk crashed meanwhile');
    }
    this.rename(from, to);
  }

  #isOpen(file: MemoryFile | null | undefined): boolean {
    if (file === undefined || file === null) return false;
    for (const open of this.#open.values()) if (open.file === file) return true;
    return false;
  }

  #releaseMoves(): void {
    const held = this.#heldMoves;
    this.#heldMoves = [];
    for (const release of held) release();
  }

  link(from: string, to: string): void {
    const file = this.#names.get(from);
    if (file === undefined || file === null) throw new StorageError('notFound', from, `no such file: ${from}`);
    if (this.#names.has(to)) throw new StorageError('exists', to, `exists: ${to}`);
    this.#expectDirectory(parentOf(to));
    file.links++;
    this.#changeNames(parentOf(to), (names) => names.set(to, file));
  }

  unlink(path: string): void {
    this.#expectAlive(path);
    const file = this.#names.get(path);
    if (file === undefined) return;
    if (file === null) throw new StorageError('io', path, `is a directory: ${path}`);
    this.#dropLink(file);
    this.#changeNames(parentOf(path), (names) => names.delete(path));
  }

  #dropLink(file: MemoryFile | null | undefined): void {
    if (file === undefined || file === null) return;
    file.links--;
    if (file.links === 0) this.#usedBytes -= file.sizeBytes;
  }

  async remove(path: string): Promise<void> {
    await this.#delay('remove', path);
    this.unlink(path);
  }

  removeDirectory(path: string): void {
    if (!this.#names.has(path)) return;
    if (this.list(path).length > 0) throw new StorageError('io', path, `directory not empty: ${path}`);
    this.#changeNames(parentOf(path), (names) => names.delete(path));
  }

  #changeNames(directory: string, apply: NameChange['apply'], renamed: NameChange['renamed'] = null): void {
    apply(this.#names);
    this.#nameChanges.push({ directory, apply, renamed, sequence: this.#nextNameSequence++ });
  }

  #expectAlive(path: string): void {
    if (this.deadPaths.size === 0) return;
    for (const dead of this.deadPaths) {
      if (path === dead || path.startsWith(`${dead}/`)) throw new StorageError('io', path, `EIO: simulated dead disk, ${path}`);
    }
  }

  #expectDirectory(path: string): void {
    this.#expectAlive(path);
    if (this.#names.get(path) !== null) throw new StorageError('notFound', path, `no such directory: ${path}`);
  }

  #file(handle: FileHandle): MemoryFile {
    const open = this.#open.get(handle);
    if (open === undefined) throw notOpen(handle);
    this.#expectAlive(open.path);
    return open.file;
  }

  #writable(handle: FileHandle): MemoryFile {
    const file = this.#file(handle);
    if (this.#open.get(handle)?.isWritable !== true)
      throw new StorageError('io', '', `EPERM: file ${handle} is open for reading`);
    return file;
  }

  #nowMs(): number {
    return this.#options.nowMs?.() ?? 1_700_000_000_000;
  }

  /** Returns a view of the disk for a newly started process. All its operations fail after the next crash. */
  mount(): Fs {
    const crashes = this.#crashes;
    return new MemoryMount(this, () => crashes === this.#crashes);
  }

  // Faults ------------------------------------------------------------------------------------------------------

  /** Lets held syncs finish, in order. */
  releaseSyncs(): void {
    const held = this.#heldSyncs;
    this.#heldSyncs = [];
    for (const release of held) release();
  }

  /** Simulates a process crash or a power loss, depending on `mode`. Closes all files and keeps only the surviving data. */
  crash(mode: CrashMode, prng: Prng): void {
    this.#crashes++;
    this.#open.clear();
    this.releaseSyncs();
    this.#releaseMoves();
    if (mode === 'processOnly') return;
    const kept = mode === 'random' ? prng.below(this.#nameChanges.length + 1) : 0;
    for (const change of this.#nameChanges.slice(0, kept)) change.apply(this.#durableNames);
    // If a directory's entry is lost, so is its content.
    this.#startFrom(this.#durableNames.prune());
    for (const file of this.#names.files()) file.crash(mode === 'random' ? prng : null);
    this.#recount();
  }

  /** Resets both the visible and the durable directory tree to `durableNames`. */
  #startFrom(durableNames: NameTable<MemoryFile>): void {
    this.#nameChanges = [];
    this.#durableNames = durableNames;
    this.#names = durableNames.prune();
  }

  #recount(): void {
    this.#usedBytes = 0;
    for (const file of this.#names.files()) {
      file.links = 0;
      this.#usedBytes += file.sizeBytes;
    }
    for (const [, file] of this.#names.entries()) if (file !== null) file.links++;
  }

  /** Simulates media corruption by flipping one bit, counted from the start of the file. */
  flipBit(path: string, bit: number): void {
    const file = this.#names.get(path);
    if (file === undefined || file === null || !file.flipBit(bit)) {
      throw new StorageError('notFound', path, `no bit ${bit} in ${path}`);
    }
  }

  /** Returns a fault-free copy of the disk's durable state, for use as a snapshot to restart from. */
  cloneDurable(options: MemoryFsOptions = this.#options): MemoryFs {
    const clone = new MemoryFs(options);
    const copies = new Map<MemoryFile, MemoryFile>();
    const names = new NameTable<MemoryFile>();
    for (const [path, file] of this.#durableNames.prune().entries()) {
      if (path === '/') continue;
      if (file !== null && !copies.has(file)) copies.set(file, file.cloneDurable());
      names.set(path, file === null ? null : (copies.get(file) ?? null));
    }
    clone.#startFrom(names);
    clone.#recount();
    return clone;
  }

  /** Replaces the disk with an empty one. */
  wipe(): void {
    this.#crashes++;
    this.#open.clear();
    this.releaseSyncs();
    this.#releaseMoves();
    this.#startFrom(new NameTable());
    this.#recount();
  }

  /** Whether the path's directory entry would survive a power loss. */
  isNameDurable(path: string): boolean {
    return this.#durableNames.get(path) !== undefined;
  }

  /** Returns a view of a file's cached content, bypassing fault injection. Returns null if the file does not exist. */
  contentOf(path: string): Uint8Array | null {
    return this.#names.get(path)?.content ?? null;
  }

  /** All files, in the order of their creation. */
  files(): { path: string; sizeBytes: number }[] {
    const files: { path: string; sizeBytes: number }[] = [];
    for (const [path, file] of this.#names.entries()) if (file !== null) files.push({ path, sizeBytes: file.sizeBytes });
    return files;
  }
}

function notOpen(handle: FileHandle): StorageError {
  return new StorageError('io', '', `EBADF: file ${handle} is not open`);
}

/** Decrements a fault countdown. Returns null once the fault has fired. */
function countedDown(after: number | null): number | null {
  return after === null || after === 0 ? null : after - 1;
}

/** Copies the first `length` bytes of `buffers` into one array. */
function concatPrefix(buffers: readonly Uint8Array[], length: number): Uint8Array {
  const joined = new Uint8Array(length);
  let position = 0;
  for (const buffer of buffers) {
    const fitting = buffer.length <= length - position ? buffer : buffer.subarray(0, length - position);
    joined.set(fitting, position);
    position += fitting.length;
  }
  return joined;
}
