/**
 * Runs one log's syncs. Each sync covers everything written before it started, so concurrent callers share it.
 *
 * A log's syncs run one at a time. A failed sync is never retried; the log goes offline instead (B9).
 */
import { assert, type Clock, type Offset } from '@jackdaw/base';
import { StorageError } from '../disk/fs.ts';
import type { LogConfig } from '../log-config.ts';
import type { DurableEnd } from './durable-end.ts';
import type { LogStatus } from './log-status.ts';
import { hasOnlyGrown, syncFiles, type StoredLog } from './log-sync.ts';

/** The parts of a log that a sync reads and updates. */
export interface SyncedLog extends StoredLog {
  readonly clock: Clock;
  readonly config: LogConfig;
  readonly durable: DurableEnd;
  readonly status: LogStatus;
}

export class GroupCommit {
  readonly #log: SyncedLog;
  readonly #onSynced: ((durationMs: number) => void) | undefined;
  #syncing: Promise<boolean> | null = null;
  /** Set while syncs are paused. New syncs wait for its promise. */
  #hold: { readonly isOver: Promise<void>; readonly end: () => void } | null = null;
  /** The time of the last sync, from which `flush.ms` is measured in page-cache mode. */
  #lastSyncMs: number;

  /** `onSynced` receives the duration of each successful sync. */
  constructor(log: SyncedLog, onSynced: ((durationMs: number) => void) | undefined) {
    this.#log = log;
    this.#onSynced = onSynced;
    this.#lastSyncMs = log.clock.monotonicMs();
  }

  get isNeeded(): boolean {
    const { status, durable, segments } = this.#log;
    return !status.isOffline && durable.syncedOffset < segments.endOffset;
  }

  /** Whether a sync would start at once and need only one fsync. */
  get isCheap(): boolean {
    return this.#syncing === null && this.#hold === null && hasOnlyGrown(this.#log, this.#log.durable.syncedOffset);
  }

  /** Whether the log has unsynced data and `flush.ms` has elapsed. */
  isDue(monotonicMs: number): boolean {
    return this.isNeeded && monotonicMs - this.#lastSyncMs >= this.#log.config.flushMs;
  }

  /** Makes everything written so far durable, unless the log is closed first. Rejects with StorageError. */
  async flush(): Promise<void> {
    const { segments, durable, status } = this.#log;
    const target: Offset = segments.endOffset;
    while (!status.isClosed && this.isNeeded && durable.syncedOffset < target) await this.syncOnce();
    status.expectOnline();
  }

  /** Runs one sync. Returns false if a truncation interrupted it. Never rejects: a failure takes the log offline. */
  syncOnce(): Promise<boolean> {
    const blocker = this.#hold?.isOver ?? this.#syncing;
    if (blocker !== null) return blocker.then(() => this.syncOnce());
    return this.#log.status.isOver ? Promise.resolve(true) : (this.#syncing = this.#sync());
  }

  /** True while syncs are paused, during which the log's files may be moved. */
  get isPaused(): boolean {
    return this.#hold !== null;
  }

  /** Resolves once no sync is in progress. */
  async settled(): Promise<void> {
    while (this.#syncing !== null) await this.#syncing;
  }

  /** Waits for the current sync to finish, and blocks new ones until `resume` is called. */
  async pause(): Promise<void> {
    if (this.#hold === null) {
      const { promise: isOver, resolve: end } = Promise.withResolvers<void>();
      this.#hold = { isOver, end };
    }
    await this.settled();
  }

  resume(): void {
    const hold = this.#hold;
    this.#hold = null;
    hold?.end();
  }

  async #sync(): Promise<boolean> {
    assert(this.#syncing === null && this.#hold === null, 'a log has one sync at a time, and none while it is paused');
    const { clock, segments, durable, status } = this.#log;
    const { truncations } = segments;
    const end = durable.beginSync();
    const startedMs = clock.monotonicMs();
    try {
      await syncFiles(this.#log, durable.syncedOffset);
      // If the log was closed during the sync, its closed segments were skipped. If it went offline, another sync of the same
      // file may have received the error. Either way, the durable offset must not advance.
      if (status.isOver) return true;
      durable.onSynced(end);
      this.#lastSyncMs = clock.monotonicMs();
      this.#onSynced?.(this.#lastSyncMs - startedMs);
    } catch (error) {
      // A segment deleted during the sync does not indicate a disk failure.
      if (error instanceof StorageError && error.kind === 'notFound' && truncations !== segments.truncations) return false;
      status.goOffline(error);
    } finally {
      this.#syncing = null;
    }
    return true;
  }
}
