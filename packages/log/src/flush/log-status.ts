/**
 * Tracks whether a log is open, closed or offline. A disk failure is permanent until the next restart, and the failed operation
 * is never retried (B9).
 */
import { assert, sometimes } from '@jackdaw/base';
import { StorageError } from '../disk/fs.ts';
import type { PartitionDirectory } from '../files/partition-directory.ts';

export interface LogStatusOptions {
  /** `<topic>-<partition>`. */
  readonly name: string;
  readonly directory: PartitionDirectory;
  /** Called once if the disk fails, to take the whole log directory offline. */
  readonly onFailure: (error: StorageError) => void;
  /** Called when a write fails because the disk is full. */
  readonly onFull: () => void;
}

export class LogStatus {
  readonly #options: LogStatusOptions;
  #isClosing = false;
  #isClosed = false;
  #failure: StorageError | null = null;

  constructor(options: LogStatusOptions) {
    this.#options = options;
  }

  /** True once the log is closed or abandoned. Later I/O errors are ignored. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get failure(): StorageError | null {
    return this.#failure;
  }

  get isOffline(): boolean {
    return this.#failure !== null;
  }

  get isOver(): boolean {
    return this.#isClosed || this.#failure !== null;
  }

  /** True once the log has started to close. No new work may start. */
  get isClosing(): boolean {
    return this.#isClosing;
  }

  onClosing(): void {
    this.#isClosing = true;
  }

  onClosed(): void {
    this.#isClosed = true;
  }

  /** Marks the log as offline because of a failure elsewhere in its log directory. */
  onDirectoryFailed(error: StorageError): void {
    this.#failure ??= error;
  }

  /** Takes the log directory offline after an unrecoverable error. */
  goOffline(error: unknown): void {
    if (this.isOver) return;
    const { directory, onFailure } = this.#options;
    const failure = error instanceof StorageError ? error : new StorageError('io', directory.path, 'unexpected failure', error);
    sometimes('log: failed disk takes its directory offline');
    this.#failure = failure;
    onFailure(failure);
  }

  /**
   * Runs a modification. A full disk must leave the log unchanged; any other disk error takes it offline. Throws StorageError.
   */
  change(change: () => void): void {
    this.expectOpen();
    try {
      change();
    } catch (error) {
      if (error instanceof StorageError) this.expectStorageError(error);
      throw error;
    }
  }

  /** Throws StorageError when the log is offline. */
  expectOpen(): void {
    this.expectOnline();
    assert(!this.#isClosed, 'a closed log is changed', this.#options.name);
  }

  /** Throws StorageError. */
  expectOnline(): void {
    if (this.#failure !== null) throw this.offlineError();
  }

  offlineError(): StorageError {
    const { name, directory } = this.#options;
    return new StorageError('offline', directory.path, `the log directory of ${name} is offline`, this.#failure);
  }

  /**
   * Like `expectStorageError`, but running out of file descriptors does not take the directory offline. An append opens its files
   * before it writes anything, so it can safely be retried.
   */
  expectAppendError(error: unknown): StorageError {
    return error instanceof StorageError && error.kind === 'noDescriptors' ? error : this.expectStorageError(error);
  }

  /** Handles and returns a StorageError, taking the directory offline unless the disk is merely full. Rethrows other errors. */
  expectStorageError(error: unknown): StorageError {
    if (!(error instanceof StorageError)) throw error;
    if (error.kind === 'noSpace') {
      sometimes('log: change rejected by a full disk');
      this.#options.onFull();
    } else this.goOffline(error);
    return error;
  }
}
