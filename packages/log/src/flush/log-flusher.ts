/**
 * Schedules group commits for the logs of one directory, and reports when their data is durable.
 *
 * A network volume allows only a few hundred fsyncs per second, so the flusher distinguishes three kinds of work:
 *
 * - Small appends are made durable in rounds, one at a time. A round is a single fsync, of the journal (`sync-journal.ts`) or of
 *   the only log that is being written. An append therefore waits for at most the round in progress and the next one.
 * - A log with a large tail, or with changes other than appends, syncs its own files. A few logs do so in parallel.
 * - Journaled logs are settled in the background, as slowly as the journal's free space allows (`journal-pacing.ts`).
 */
import { buggify, sometimes, YoungSet, type Offset } from '@jackdaw/base';
import { maxTailBytes, type Journaled, type JournalRound, type SyncJournal } from '../journal/sync-journal.ts';

/** The part of a log that the flusher uses. */
export interface Flushable extends Journaled {
  /**
   * Syncs the log's segment files. Returns false if a truncation interrupted the sync and it must be repeated. Never rejects: a
   * log that fails takes itself offline.
   */
  syncOnce(): Promise<boolean>;
  /** True if the log has unsynced data. */
  readonly needsSync: boolean;
  /** True if `syncOnce` would start at once and need only one fsync. */
  readonly isSyncCheap: boolean;
  /** The size of the data that is not durable yet, or Infinity if the journal cannot make it durable. */
  readonly tailBytes: number;
  /** The amount that has been journaled since the log's last sync. */
  readonly journaledBytes: number;
  readonly logEndOffset: Offset;
}

/** The part of the flusher that a log uses. A log passes only itself or its copy. */
export type SharedFlusher = Pick<
  LogFlusher<Flushable>,
  'onAppended' | 'markDirty' | 'beforeTruncation' | 'replace' | 'forget' | 'waiting' | 'hasIndividualSyncs'
>;

export interface LogFlusherOptions<Log extends Flushable> {
  maxParallelSyncs?: number;
  /** Called after a log's durable offset has advanced. */
  onDurable: (log: Log) => void;
  /** Runs `start` after the current event-loop turn, so that one sync covers all of the turn's appends. */
  defer: (start: () => void) => void;
  /** Without a journal, each log is synced individually. */
  journal?: SyncJournal<Log>;
}

/**
 * The default limit on concurrent syncs per log directory. More use more CPU without improving throughput, even with a thousand
 * logs.
 */
export const defaultMaxParallelSyncs = 4;

/** The number of logs that are settled in parallel when one at a time is too slow. */
const maxParallelSettling = 3;
/** A log is settled early once this much of it has been journaled, because a larger fsync would hold up the rounds. */
const maxJournaledBytes = 1 << 20;
/** While only a few logs are waiting, a tail of this size is synced in its segment rather than written twice. */
const mediumTailBytes = maxTailBytes / 2;
/** A journaled log returns to syncing its own segment after it has been alone in this many consecutive rounds. */
const soleRoundsToLeaveJournal = 8;

export class LogFlusher<Log extends Flushable> {
  readonly #options: LogFlusherOptions<Log>;
  readonly #maxParallelSyncs: number;
  /** The logs with small tails that are waiting for the next round, oldest first. */
  readonly #nextRound = new YoungSet<Log>();
  /** The logs that are waiting for an individual sync, oldest first. */
  readonly #queue = new YoungSet<Log>();
  /** The queued logs that must sync their files even if their records become durable in another way. */
  readonly #dirty = new Set<Log>();
  /** The logs that have reached `maxJournaledBytes`. No request waits for them. */
  readonly #settleEarly = new Set<Log>();
  /** The logs that are syncing their own files. */
  readonly #inFlight = new YoungSet<Log>();
  /** The number of syncs in progress for each kind of work. */
  readonly #running = { round: 0, queue: 0, settling: 0 };
  /** The log that was alone in the latest rounds, and the number of those rounds. */
  #soleLogName: string | null = null;
  #soleRounds = 0;
  #isScheduled = false;
  #idleWaiters: (() => void)[] = [];

  constructor(options: LogFlusherOptions<Log>) {
    this.#options = options;
    this.#maxParallelSyncs = options.maxParallelSyncs ?? defaultMaxParallelSyncs;
  }

  /** The number of logs waiting for a sync to start. */
  get waiting(): number {
    return this.#nextRound.size + this.#queue.size;
  }

  /** True if a log is syncing its own files or waiting to, other than in a round or to settle. */
  get hasIndividualSyncs(): boolean {
    return this.#queue.size + this.#running.queue > 0;
  }

  /** Makes a log's new records durable, through the journal if they are small. */
  onAppended(log: Log): void {
    if (this.#fitsJournal(log)) {
      this.#nextRound.add(log);
      if (this.#running.round === 0) this.#schedule();
    } else this.#enqueue(log);
  }

  /** Schedules a sync of a log's own files. */
  markDirty(log: Log): void {
    this.#dirty.add(log);
    this.#queue.add(log);
    this.#schedule();
  }

  #fitsJournal(log: Log): boolean {
    return this.#options.journal !== undefined && log.tailBytes <= maxTailBytes;
  }

  #enqueue(log: Log): void {
    this.#nextRound.delete(log);
    this.#queue.add(log);
    // A sync in progress checks for more work when it completes.
    if (!this.#inFlight.has(log)) this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.defer(() => {
      this.#isScheduled = false;
      this.#startSyncs();
    });
  }

  /** Durably records in the journal that a log is about to lose its records from `offset` on. */
  beforeTruncation(name: string, offset: Offset): void {
    this.#options.journal?.recordTruncationNow(name, offset);
  }

  /** Forgets a log that was closed or deleted. */
  forget(log: Log): void {
    for (const logs of [this.#nextRound, this.#queue, this.#dirty, this.#settleEarly]) logs.delete(log);
    this.#options.journal?.forget(log);
  }

  /** Transfers the pending syncs of `former` to `log`, which has taken over its files. */
  replace(former: Log, log: Log): void {
    for (const logs of [this.#nextRound, this.#queue, this.#dirty, this.#settleEarly]) if (logs.delete(former)) logs.add(log);
    this.#options.journal?.replace(former, log);
  }

  /** Resolves once no sync is queued or in progress. */
  async whenIdle(): Promise<void> {
    while (this.#isBusy) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
  }

  get #isBusy(): boolean {
    return this.#running.round + this.waiting + this.#settleEarly.size + this.#inFlight.size > 0;
  }

  #startRound(journal: SyncJournal<Log>): void {
    const logs = this.#nextRound;
    const areFew = this.waiting <= this.#maxParallelSyncs;
    for (const log of logs) {
      const { tailBytes } = log;
      if (tailBytes > 0 && tailBytes <= (areFew ? mediumTailBytes : maxTailBytes)) continue;
      logs.delete(log);
      this.#queue.add(log);
      if (tailBytes === 0) this.#skipIfDurable(log);
    }
    if (logs.size === 0) return;
    if (journal.busy !== null) return void this.#waitFor(journal.busy);
    const sole = this.#findSoleLog();
    if (sole !== null) return void this.#sync(sole, 'round');
    // Do not fall back to individual syncs, which an overloaded disk can afford least. Each settled log retries the round.
    if (journal.pace === 'overloaded') return sometimes('log: appends wait for the journal to settle');
    const round = journal.begin(logs);
    if (round !== null) return void this.#finishRound(round);
    // The journal creates its files on first use.
    if (journal.busy !== null) return void this.#waitFor(journal.busy);
    for (const log of logs) this.#queue.add(log);
    logs.clear();
  }

  /** Returns the round's only log if it should sync its own segment, which also takes one fsync but writes the data once. */
  #findSoleLog(): Log | null {
    const [log] = this.#nextRound.size === 1 ? this.#nextRound : [];
    this.#soleRounds = log?.name === this.#soleLogName ? this.#soleRounds + 1 : 1;
    this.#soleLogName = log?.name ?? null;
    if (log === undefined || this.#inFlight.has(log) || buggify('log: journal for a few logs')) return null;
    return (log.journaledBytes === 0 || this.#soleRounds >= soleRoundsToLeaveJournal) && log.isSyncCheap ? log : null;
  }

  async #waitFor(journalWork: Promise<unknown>): Promise<void> {
    this.#running.round++;
    await journalWork;
    this.#running.round--;
    this.#startSyncs();
  }

  async #finishRound({ logs, done }: JournalRound<Log>): Promise<void> {
    for (const log of logs) this.#nextRound.delete(log);
    this.#running.round++;
    const durable = await done;
    this.#running.round--;
    for (const log of logs) {
      if (log.journaledBytes >= maxJournaledBytes) this.#settleEarly.add(log);
      if (durable.has(log) || !log.needsSync) this.#options.onDurable(log);
      else this.#queue.add(log);
    }
    this.#startSyncs();
  }

  #startQueued(): void {
    for (const log of this.#queue) {
      if (this.#running.queue >= this.#maxParallelSyncs) return;
      if (this.#inFlight.has(log)) sometimes('log: appends wait for the sync after this one');
      else if (!this.#skipIfDurable(log)) void this.#sync(log, 'queue');
    }
  }

  /** Removes a log from the queue if another sync, such as an explicit flush, has already made its records durable. */
  #skipIfDurable(log: Log): boolean {
    if (log.tailBytes > 0 || this.#dirty.has(log)) return false;
    this.#queue.delete(log);
    this.#options.onDurable(log);
    return true;
  }

  #startSettling(journal: SyncJournal<Log>): void {
    const { pace } = journal;
    if (pace !== 'ahead') this.#settle(journal.unsettled(), pace === 'due' ? 1 : maxParallelSettling);
    if (this.#settleEarly.size > 0) this.#settle(this.#settleEarly, 1);
  }

  #settle(logs: Iterable<Log>, maxParallel: number): void {
    for (const log of logs) {
      if (this.#running.settling >= maxParallel) return;
      if (!this.#inFlight.has(log)) void this.#sync(log, 'settling');
    }
  }

  async #sync(log: Log, kind: 'round' | 'queue' | 'settling'): Promise<void> {
    // Any other sync may take several fsyncs, so the log keeps its place in the next round.
    if (kind === 'round') this.#nextRound.delete(log);
    this.#queue.delete(log);
    this.#dirty.delete(log);
    this.#settleEarly.delete(log);
    this.#inFlight.add(log);
    this.#running[kind]++;
    const onSettled = this.#options.journal?.beginSettling(log);
    if (await log.syncOnce()) onSettled?.();
    else this.markDirty(log);
    this.#running[kind]--;
    this.#inFlight.delete(log);
    // The records that were appended during the sync may be small enough for a round.
    if (this.#fitsJournal(log) && !this.#dirty.has(log) && this.#queue.delete(log)) this.#nextRound.add(log);
    this.#options.onDurable(log);
    this.#startSyncs();
  }

  #startSyncs(): void {
    const { journal } = this.#options;
    if (journal !== undefined && this.#running.round === 0) this.#startRound(journal);
    this.#startQueued();
    if (journal !== undefined) this.#startSettling(journal);
    if (this.#isBusy) return;
    void journal?.writeControlEntries();
    const waiters = this.#idleWaiters;
    this.#idleWaiters = [];
    for (const wake of waiters) wake();
  }
}
