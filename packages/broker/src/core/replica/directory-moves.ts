/**
 * Schedules replica moves between this broker's log directories (KIP-113). AlterReplicaLogDirs requests them, and `log/moves/`
 * does the copying.
 *
 * Each tick starts copying for the future replicas that are idle: newly requested ones, those found at startup, and those that
 * last failed on a full disk or a corrupt log. By default there is one concurrent move per directory. Together they copy at
 * most `replica.alter.log.dirs.io.max.bytes.per.second`.
 */
import { expectDefined, rethrowIfAssertion, setRepeating, sometimes, type Clock, type Timer, type Timers } from '@jackdaw/base';
import { StorageError, type LogDirectory, type LogManager, type MoveOutcome, type PartitionLog } from '@jackdaw/log';
import type { ConfigView } from '@jackdaw/metadata';
import { sleep } from '../../runtime/time/sleep.ts';
import type { Partition } from './partition.ts';

export interface DirectoryMoveEvents {
  onMoveBegun(partition: Partition, directory: string): void;
  onMoved(partition: Partition, directory: string): void;
  /** Called when a move fails. It is retried after a backoff. */
  onMoveFailed(partition: Partition, error: unknown): void;
}

export interface DirectoryMovesOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly view: ConfigView;
  readonly logManager: LogManager;
  readonly replicaOf: (log: PartitionLog) => Partition | undefined;
  /** Called when a move completes, so that the new directory can be reported to the controller. */
  readonly onMoved: (partition: Partition) => void;
  /** Called when a batch to be copied is corrupt. */
  readonly onCorrupt: (partition: Partition, offset: number) => void;
  readonly events: DirectoryMoveEvents;
}

const tickMs = 1_000;
/** The backoff before retrying a failed move. */
const retryMs = 10_000;
/** Long sleeps are split up, so that a cancellation or a rate change takes effect promptly. */
const maxPauseMs = 500;
const rateKey = 'replica.alter.log.dirs.io.max.bytes.per.second';

export class DirectoryMoves {
  readonly #options: DirectoryMovesOptions;
  readonly #running = new Set<PartitionLog>();
  /** The moves that have failed, with the time of their next attempt. */
  readonly #waiting = new Map<PartitionLog, number>();
  readonly #timer: Timer;
  /** The time at which the bytes copied so far are within the rate limit. */
  #paidUntilMs = 0;
  #isClosed = false;

  constructor(options: DirectoryMovesOptions) {
    this.#options = options;
    this.#timer = setRepeating(options.timers, tickMs, () => this.#tick());
  }

  /** Returns the directory of the replica's log, or null until it is open. */
  directoryOf({ log }: Partition): LogDirectory | null {
    return log === null ? null : (this.#options.logManager.directoryOf(log) ?? null);
  }

  /** Yields the future replicas in a directory, with their size and their lag behind the current replica. */
  *futureReplicasIn(directory: LogDirectory): Generator<{ replica: Partition; sizeBytes: number; offsetLag: number }> {
    for (const { log, copy, to } of this.#options.logManager.moves.all()) {
      const replica = this.#options.replicaOf(log);
      if (replica === undefined || to !== directory) continue;
      yield { replica, sizeBytes: copy.sizeBytes, offsetLag: Math.max(0, log.logEndOffset - copy.logEndOffset) };
    }
  }

  /** Creates the future replica of an open partition, and starts copying to it. Rejects with StorageError. */
  async begin(partition: Partition, to: LogDirectory): Promise<void> {
    const log = expectDefined(partition.log, 'only an open log can move');
    const { logManager, events } = this.#options;
    if (logManager.directoryOf(log) === to) return this.#cancel(log);
    await logManager.moves.begin(log, to);
    this.#waiting.delete(log);
    events.onMoveBegun(partition, to.path);
    this.#tick();
  }

  async #cancel(log: PartitionLog): Promise<void> {
    const { moves } = this.#options.logManager;
    if (moves.of(log) === undefined) return;
    sometimes('broker: move to another log directory called off');
    await moves.cancel(log);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
  }

  #tick(): void {
    const { logManager, replicaOf, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const atOnce = this.#options.view.value('num.replica.alter.log.dirs.threads') ?? logManager.directories.length;
    for (const { log, to } of logManager.moves.all()) {
      if (this.#isClosed || this.#running.size >= Number(atOnce)) return;
      const partition = replicaOf(log);
      if (partition === undefined || this.#running.has(log) || nowMs < (this.#waiting.get(log) ?? 0)) continue;
      this.#running.add(log);
      void this.#run(partition, log, to);
    }
  }

  async #run(partition: Partition, log: PartitionLog, to: LogDirectory): Promise<void> {
    const { logManager, events, clock, timers } = this.#options;
    const shouldContinue = (): boolean => !this.#isClosed && !partition.isRemoved;
    const pause = (): Promise<void> => sleep(timers, maxPauseMs);
    this.#waiting.delete(log);
    try {
      const outcome = await logManager.moves.run(log, {
        shouldContinue,
        backOff: pause,
        throttle: (bytes) => this.#pace(bytes, shouldContinue),
      });
      this.#onOutcome(partition, outcome, to);
      if (outcome.kind === 'corrupt') this.#waiting.set(log, clock.monotonicMs() + retryMs);
    } catch (error) {
      rethrowIfAssertion(error);
      if (!(error instanceof StorageError)) sometimes('broker: copy of a log could not follow it');
      this.#waiting.set(log, clock.monotonicMs() + retryMs);
      events.onMoveFailed(partition, error);
    } finally {
      this.#running.delete(log);
      this.#tick();
    }
  }

  #onOutcome(partition: Partition, outcome: MoveOutcome, to: LogDirectory): void {
    if (outcome.kind === 'corrupt') this.#options.onCorrupt(partition, outcome.baseOffset);
    if (outcome.kind !== 'moved') return;
    sometimes('broker: replica moved to another log directory');
    this.#options.events.onMoved(partition, to.path);
    this.#options.onMoved(partition);
  }

  /** Sleeps until the bytes copied so far are within the rate limit. */
  async #pace(bytes: number, shouldContinue: () => boolean): Promise<void> {
    const { clock, timers, view } = this.#options;
    const rate = view.value(rateKey);
    if (typeof rate !== 'number') return;
    this.#paidUntilMs = Math.max(this.#paidUntilMs, clock.monotonicMs()) + (bytes * 1_000) / Math.max(rate, 1);
    const dueMs = this.#paidUntilMs;
    while (shouldContinue() && view.value(rateKey) === rate) {
      const leftMs = dueMs - clock.monotonicMs();
      if (leftMs <= 0) return;
      await sleep(timers, Math.min(leftMs, maxPauseMs));
    }
    this.#paidUntilMs = clock.monotonicMs();
  }
}
