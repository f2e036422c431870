/**
 * The file system as one log sees it while it is loaded at startup. A broker may have ten thousand logs, and the steps of loading
 * each look for the same files and read the same few batches. This class serves them from one listing and one read.
 *
 * The first change to any file ends that, and so does `forget`. Every call then goes straight to the disk.
 */
import { sep } from 'node:path';
import type { DiskSpace, FileHandle, FileStat, Fs, OpenMode } from '../disk/fs.ts';
import { logSuffix } from '../files/file-names.ts';

const maxKeptBytes = 64 << 10;

interface Known {
  readonly directory: string;
  readonly names: ReadonlySet<string>;
  /** The paths of the open `.log` files. */
  readonly segments: Map<FileHandle, string>;
  lastRead: { readonly path: string; readonly position: number; readonly bytes: Uint8Array } | null;
}

export class LoadingFs implements Fs {
  readonly allocate?: (sizeBytes: number) => Promise<Uint8Array>;
  readonly #fs: Fs;
  #known: Known | null;

  /** Nothing else may change the directory until `forget` is called. Throws StorageError. */
  constructor(fs: Fs, directory: string) {
    this.#fs = fs;
    if (fs.allocate !== undefined) this.allocate = fs.allocate;
    this.#known = { directory, names: new Set(fs.list(directory)), segments: new Map(), lastRead: null };
  }

  forget(): void {
    this.#known = null;
  }

  // Names ---------------------------------------------------------------------------------------------------------

  list(path: string): string[] {
    return path === this.#known?.directory ? [...this.#known.names] : this.#fs.list(path);
  }

  stat(path: string): FileStat | null {
    return this.#isListed(path) === false ? null : this.#fs.stat(path);
  }

  makeDirectory(path: string): void {
    if (path !== this.#known?.directory) this.#changing().makeDirectory(path);
  }

  open(path: string, mode: OpenMode): FileHandle {
    if (this.#isListed(path) !== true) this.forget();
    const file = this.#fs.open(path, mode);
    if (path.endsWith(logSuffix)) this.#known?.segments.set(file, path);
    return file;
  }

  close(file: FileHandle): void {
    this.#known?.segments.delete(file);
    this.#fs.close(file);
  }

  /** Returns null if the listing cannot tell. */
  #isListed(path: string): boolean | null {
    const nameStart = path.lastIndexOf(sep) + 1;
    if (this.#known === null || path.slice(0, nameStart - 1) !== this.#known.directory) return null;
    return this.#known.names.has(path.slice(nameStart));
  }

  // Reads ---------------------------------------------------------------------------------------------------------

  readSmall(file: FileHandle, target: Uint8Array, position: number): number {
    if (this.#copyKept(file, target, position)) return target.length;
    return this.#keep(file, target, position, this.#fs.readSmall(file, target, position));
  }

  read(file: FileHandle, target: Uint8Array, position: number): Promise<number> {
    if (this.#known === null) return this.#fs.read(file, target, position);
    if (this.#copyKept(file, target, position)) return Promise.resolve(target.length);
    return this.#fs.read(file, target, position).then((count) => this.#keep(file, target, position, count));
  }

  /** Fills `target` and returns true if the last read has all of its bytes. */
  #copyKept(file: FileHandle, target: Uint8Array, position: number): boolean {
    const last = this.#known?.lastRead ?? null;
    if (last === null || last.path !== this.#known?.segments.get(file)) return false;
    const start = position - last.position;
    if (start < 0 || start + target.length > last.bytes.length) return false;
    target.set(last.bytes.subarray(start, start + target.length));
    return true;
  }

  #keep(file: FileHandle, target: Uint8Array, position: number, count: number): number {
    const path = this.#known?.segments.get(file);
    if (this.#known !== null && path !== undefined && count <= maxKeptBytes)
      this.#known.lastRead = { path, position, bytes: Buffer.from(target.subarray(0, count)) };
    return count;
  }

  // Changes -------------------------------------------------------------------------------------------------------

  #changing(): Fs {
    this.forget();
    return this.#fs;
  }

  write(file: FileHandle, buffers: readonly Uint8Array[], position: number): number {
    return this.#changing().write(file, buffers, position);
  }

  truncate(file: FileHandle, sizeBytes: number): void {
    this.#changing().truncate(file, sizeBytes);
  }

  rename(from: string, to: string): void {
    this.#changing().rename(from, to);
  }

  moveDirectory(from: string, to: string, onHeld?: () => void): Promise<void> {
    return this.#changing().moveDirectory(from, to, onHeld);
  }

  link(from: string, to: string): void {
    this.#changing().link(from, to);
  }

  unlink(path: string): void {
    this.#changing().unlink(path);
  }

  remove(path: string): Promise<void> {
    return this.#changing().remove(path);
  }

  removeDirectory(path: string): void {
    this.#changing().removeDirectory(path);
  }

  // Calls that change nothing ---------------------------------------------------------------------------------------

  size(file: FileHandle): number {
    return this.#fs.size(file);
  }

  space(path: string): DiskSpace {
    return this.#fs.space(path);
  }

  dataSync(file: FileHandle): Promise<void> {
    return this.#fs.dataSync(file);
  }

  dataSyncNow(file: FileHandle): void {
    this.#fs.dataSyncNow(file);
  }

  syncDirectory(path: string, turn?: Promise<void>): Promise<void> {
    return this.#fs.syncDirectory(path, turn);
  }

  syncDirectoryNow(path: string): void {
    this.#fs.syncDirectoryNow(path);
  }
}
