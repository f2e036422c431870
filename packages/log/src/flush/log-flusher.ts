/**
 * Schedules group commits for the logs of one directory, and reports when their data is durable.
 *
 * Each log has at most one sync in flight, and appends that arrive during it share the next one. Under load, one `fdatasync`
 * therefore covers many appends, while an idle log's append is synced immediately. The number of parallel syncs is limited,
 * because each occupies a libuv thread. When many logs each have a little unsynced data, one journal sync covers them all
 * (`sync-journal.ts`).
 */
import { buggify, sometimes, type Offset } from '@jackdaw/base';
import type { JournalRound } from '../journal/sync-journal.ts';

/** The part of a log that the flusher uses. */
export interface Flushable {
  /**
   * Syncs the log's segment files. Returns false if a truncation interrupted the sync and it must be repeated. Never rejects: a
   * log that fails takes itself offline.
   */
  syncOnce(): Promise<boolean>;
  /** True if the log has unsynced data. */
  readonly needsSync: boolean;
  readonly name: string;
  readonly logEndOffset: Offset;
}

/** The part of the flusher that a log uses. A log passes only itself or its copy. */
export type SharedFlusher = Pick<LogFlusher<Flushable>, 'markDirty' | 'onTruncated' | 'replace' | 'forget' | 'waiting'>;

/** The part of `SyncJournal` that the flusher uses. */
export interface FlusherJournal<Log> {
  begin(logs: Iterable<Log>): JournalRound<Log> | null;
  takeUnsettled(): readonly Log[];
  beginSettling(log: Log): () => void;
  recordTruncation(name: string, offset: Offset): void;
  writeControlEntries(): Promise<boolean> | null;
  forget(log: Log): void;
  replace(former: Log, log: Log): void;
}

export interface LogFlusherOptions<Log extends Flushable> {
  maxParallelSyncs?: number;
  /** Called after a log's durable offset has advanced. */
  onDurable: (log: Log) => void;
  /** Runs `start` after the current event-loop turn, so that one sync covers all of the turn's appends. */
  defer: (start: () => void) => void;
  /** Without a journal, each log is synced individually. */
  journal?: FlusherJournal<Log>;
}

/**
 * The default limit on concurrent syncs per log directory. More use more CPU without improving throughput, even with a thousand
 * logs.
 */
export const defaultMaxParallelSyncs = 4;

export class LogFlusher<Log extends Flushable> {
  readonly #options: LogFlusherOptions<Log>;
  readonly #maxParallelSyncs: number;
  /** The logs with new unsynced data, oldest first. */
  readonly #dirty = new Set<Log>();
  /** The logs that the journal did not cover and that are waiting for an individual sync. */
  readonly #queue = new Set<Log>();
  /** The logs that are durable in the journal, but must be synced to free journal space. No request waits for them. */
  readonly #settling = new Set<Log>();
  readonly #inFlight = new Set<Log>();
  #isJournaling = false;
  #isScheduled = false;
  #idleWaiters: (() => void)[] = [];

  constructor(options: LogFlusherOptions<Log>) {
    this.#options = options;
    this.#maxParallelSyncs = options.maxParallelSyncs ?? defaultMaxParallelSyncs;
  }

  /** The number of logs waiting for a sync to start. */
  get waiting(): number {
    return this.#dirty.size + this.#queue.size;
  }

  /** Schedules a sync for a log that has unsynced data. */
  markDirty(log: Log): void {
    this.#dirty.add(log);
    // Nothing needs scheduling if a round is already scheduled, or if a sync is in progress, which checks for more work when it
    // completes.
    if (this.#isScheduled || this.#isJournaling || this.#inFlight.has(log)) return;
    this.#isScheduled = true;
    this.#options.defer(() => {
      this.#isScheduled = false;
      this.#startSyncs();
    });
  }

  /** Records a log's truncation in the journal. */
  onTruncated({ name, logEndOffset }: Log): void {
    const { journal, defer } = this.#options;
    journal?.recordTruncation(name, logEndOffset);
    defer(() => void (this.#isBusy || journal?.writeControlEntries()));
  }

  /** Forgets a log that was closed or deleted. */
  forget(log: Log): void {
    for (const logs of [this.#dirty, this.#queue, this.#settling]) logs.delete(log);
    this.#options.journal?.forget(log);
  }

  /** Transfers the pending syncs of `former` to `log`, which has taken over its files. */
  replace(former: Log, log: Log): void {
    for (const logs of [this.#dirty, this.#queue, this.#settling]) if (logs.delete(former)) logs.add(log);
    this.#options.journal?.replace(former, log);
  }

  /** Resolves once no sync is queued or in progress. */
  async whenIdle(): Promise<void> {
    while (this.#isBusy) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
  }

  get #isBusy(): boolean {
    return this.#isJournaling || this.waiting + this.#settling.size + this.#inFlight.size > 0;
  }

  #startSyncs(): void {
    if (!this.#isJournaling) this.#startRound();
    for (const logs of [this.#queue, this.#settling]) {
      for (const log of logs) {
        if (this.#inFlight.size >= this.#maxParallelSyncs) return;
        if (this.#inFlight.has(log)) sometimes('log: appends wait for the sync after this one');
        if (this.#inFlight.has(log)) continue;
        this.#queue.delete(log);
        this.#settling.delete(log);
        this.#inFlight.add(log);
        void this.#sync(log);
      }
    }
  }

  /** Journals the dirty logs if that is worthwhile, and queues the rest for individual syncs. */
  #startRound(): void {
    const { journal } = this.#options;
    const shouldUseJournal = this.#dirty.size > this.#maxParallelSyncs || buggify('log: journal for a few logs');
    const round = journal !== undefined && shouldUseJournal ? journal.begin(this.#dirty) : null;
    for (const log of this.#dirty) if (round?.logs.has(log) !== true) this.#queue.add(log);
    this.#dirty.clear();
    for (const log of journal?.takeUnsettled() ?? []) this.#settling.add(log);
    if (round === null) return;
    this.#isJournaling = true;
    void this.#finishRound(round);
  }

  async #finishRound({ logs, done }: JournalRound<Log>): Promise<void> {
    const durable = await done;
    this.#isJournaling = false;
    for (const log of logs) {
      if (durable.has(log)) this.#options.onDurable(log);
      else if (log.needsSync) this.#queue.add(log);
    }
    this.#afterSync();
  }

  async #sync(log: Log): Promise<void> {
    const onSettled = this.#options.journal?.beginSettling(log);
    if (await log.syncOnce()) onSettled?.();
    else this.#queue.add(log);
    this.#inFlight.delete(log);
    this.#options.onDurable(log);
    this.#afterSync();
  }

  #afterSync(): void {
    this.#startSyncs();
    if (this.#isBusy) return;
    void this.#options.journal?.writeControlEntries();
    const waiters = this.#idleWaiters;
    this.#idleWaiters = [];
    for (const wake of waiters) wake();
  }
}
