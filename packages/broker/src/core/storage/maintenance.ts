/**
 * The broker's periodic jobs, such as ISR checks, retention and checkpoints. Each has its own timer, and never overlaps with
 * its previous run. A job that waits for a disk is scheduled for each log directory, so that a hung disk delays no other.
 *
 * Only a full disk makes retention run early and skip `file.delete.delay.ms` (B10). On any other disk, the interval gives an
 * operator time to correct a mistyped retention. The default dead-letter topic is the exception, because any consumer can make
 * it grow much faster than that interval allows for.
 */
import { during, rethrowIfAssertion, settleWork, type Timer, type Timers } from '@jackdaw/base';
import { StorageError, type LogDirectory, type PartitionLog } from '@jackdaw/log';
import { defaultDeadLetterTopic } from '@jackdaw/protocol';
import { sleep } from '../../runtime/time/sleep.ts';
import type { Partition } from '../replica/partition.ts';
import type { MaintainedBroker } from './maintained-broker.ts';
import { failIsolatedProducers } from '../replica/isolated-leader.ts';
import type { IsrUpdater } from '../replica/isr-updater.ts';
import { LogCleaner, type CleanerEvents, type LogCleanerOptions } from './log-cleaner.ts';
import { trimSegments } from './segment-trims.ts';

export interface MaintenanceOptions {
  readonly timers: Timers;
  readonly broker: MaintainedBroker;
  readonly isrUpdater: IsrUpdater;
  /** Returns the offset from which a feature keeps records past `retention.ms`, or Infinity. */
  readonly limitExpiry: (replica: Partition) => number;
  readonly platform: LogCleanerOptions['platform'];
  readonly cleanerEvents: CleanerEvents;
  readonly onError: (what: string, error: unknown) => void;
}

interface Job {
  readonly name: string;
  readonly intervalMs: () => number;
  readonly run: () => Promise<void> | void;
}

interface ScheduledRun {
  readonly timer: Timer;
  /** The job's interval when this run was scheduled. */
  readonly intervalMs: number;
}

interface DirectoryJob extends Omit<Job, 'run'> {
  readonly run: (directory: LogDirectory) => Promise<void>;
}

/** The minimum interval of any job, whatever is configured. */
const minIntervalMs = 10;
/** The maximum delay of a Node timer. Longer intervals, which mean "never", are capped at it. */
const maxIntervalMs = 2 ** 31 - 1;
/** Deleted files are removed at most this long after their delay has expired. */
const maxRemovalIntervalMs = 5_000;
/** How often flush.ms is checked if `log.flush.scheduler.interval.ms` is not set. Kafka never checks it in that case. */
const defaultFlushIntervalMs = 1_000;
const backlogIntervalMs = 10_000;

export class Maintenance {
  readonly cleaner: LogCleaner;
  readonly #options: MaintenanceOptions;
  readonly #pending = new Map<Job, ScheduledRun>();
  readonly #running = new Map<Job, Promise<void>>();
  /** The retention job of each log directory, by its path. */
  readonly #retentionJobs = new Map<string, Job>();
  /** The log directories that were reported full since their last retention run began. */
  readonly #fullPaths = new Set<string>();
  #isClosed = false;

  constructor(options: MaintenanceOptions) {
    const { broker, platform, cleanerEvents: events } = options;
    this.#options = options;
    this.cleaner = new LogCleaner({ broker, platform, events, shouldContinue: () => !this.#isClosed });
  }

  start(): void {
    for (const job of this.#jobs()) this.#schedule(job);
  }

  /** Applies retention in a full log directory now, and removes its deleted files. Call it for as long as the disk is full. */
  onDiskFull(path: string): void {
    const job = this.#retentionJobs.get(path);
    if (job === undefined || this.#running.has(job)) return;
    this.#fullPaths.add(path);
    this.#schedule(job, 0);
  }

  /** Stops the timers, and waits for running jobs to finish. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { timer } of this.#pending.values()) timer.cancel();
    await Promise.allSettled(this.#running.values());
  }

  #jobs(): Job[] {
    const { broker, isrUpdater, limitExpiry } = this.#options;
    const { view } = broker.config;
    const highWatermarkOf = (log: PartitionLog): number => highWatermark(broker, log);
    const cleanupLimitOf = (log: PartitionLog): number => broker.replicas.ofLog(log)?.bounds.cleanupLimit ?? 0;
    const expiryLimitOf = (log: PartitionLog): number => {
      const replica = broker.replicas.ofLog(log);
      return replica === undefined ? 0 : limitExpiry(replica);
    };
    // A follower joins the ISR only with the leader's log start offset (B14), and an idle partition has no append to carry it.
    const onStartRaised = (log: PartitionLog): void => broker.replicas.ofLog(log)?.notifyLogStart();
    const inEachDirectory = ({ run, ...job }: DirectoryJob): Job[] =>
      broker.logManager.directories.map((directory) => ({ ...job, run: () => run(directory) }));
    const retentionIn = (directory: LogDirectory): Job => {
      const job: Job = {
        name: 'retention',
        intervalMs: () => view.number('log.retention.check.interval.ms'),
        run: async () => {
          const { logManager, clock } = broker;
          const isFull = this.#fullPaths.delete(directory.path);
          // Remove deleted files first too, because retention needs a little space for a new segment's producer snapshot.
          if (isFull) await logManager.removeDueFiles(Infinity, [directory]);
          if (!logManager.mayDeleteByAge) return;
          await logManager.runRetention(clock.wallMs(), cleanupLimitOf, [directory], expiryLimitOf, onStartRaised);
          if (!isFull) return;
          await logManager.removeDueFiles(Infinity, [directory]);
          await trimSegments(broker, directory, { expiryLimitOf, shouldContinue: () => !this.#isClosed });
        },
      };
      this.#retentionJobs.set(directory.path, job);
      return job;
    };
    return [
      {
        name: 'ISR check',
        // Kafka checks every `replica.lag.time.max.ms` / 2. Checking more often is cheap, and removes a lagging follower within
        // the lag time plus one round trip (A16).
        intervalMs: () => Math.max(50, Math.min(1_000, view.number('replica.lag.time.max.ms') / 4)),
        run: () => {
          this.#applyShortenedIntervals();
          isrUpdater.tick();
          broker.replicas.retryPendingOpens();
          return failIsolatedProducers(broker);
        },
      },
      ...broker.logManager.directories.map(retentionIn),
      ...inEachDirectory({
        name: 'removal of deleted files',
        intervalMs: () => Math.min(view.number('log.segment.delete.delay.ms') / 2, maxRemovalIntervalMs),
        run: async (directory) => {
          await retainDefaultDeadLetters(broker, directory);
          await broker.logManager.removeDueFiles(broker.clock.wallMs(), [directory]);
        },
      }),
      { name: 'compaction', intervalMs: () => this.cleaner.backoffMs, run: () => this.cleaner.runRound() },
      { name: 'compaction backlog', intervalMs: () => backlogIntervalMs, run: () => this.cleaner.measureBacklog() },
      ...inEachDirectory({
        name: 'high watermark checkpoint',
        intervalMs: () => view.number('replica.high.watermark.checkpoint.interval.ms'),
        run: (directory) => directory.checkpointHighWatermarks(highWatermarkOf),
      }),
      ...inEachDirectory({
        name: 'recovery point checkpoint',
        intervalMs: () => view.number('log.flush.offset.checkpoint.interval.ms'),
        run: (directory) => {
          // Limit the paced work, because the recovery points of the busy logs are written only after it.
          const deadlineMs = broker.clock.monotonicMs() + view.number('log.flush.offset.checkpoint.interval.ms');
          return directory.checkpointRecoveryPoints({
            sleep: (delayMs) => sleep(this.#options.timers, delayMs),
            shouldContinue: () => !this.#isClosed && broker.clock.monotonicMs() < deadlineMs,
          });
        },
      }),
      {
        name: 'flush',
        intervalMs: () => flushIntervalMs(broker),
        run: () => broker.logManager.runFlush(broker.clock.monotonicMs()),
      },
      ...inEachDirectory({
        name: 'log start offset checkpoint',
        intervalMs: () => view.number('log.flush.start.offset.checkpoint.interval.ms'),
        run: (directory) => directory.checkpointLogStartOffsets(),
      }),
    ];
  }

  /** Runs a job now if its configured interval has been lowered, instead of waiting for the old interval to end. */
  #applyShortenedIntervals(): void {
    for (const [job, { intervalMs }] of this.#pending) {
      if (!this.#running.has(job) && job.intervalMs() < intervalMs) this.#schedule(job, 0);
    }
  }

  #schedule(job: Job, waitMs: number = job.intervalMs()): void {
    if (this.#isClosed) return;
    this.#pending.get(job)?.timer.cancel();
    const delayMs = Math.min(Math.max(waitMs, minIntervalMs), maxIntervalMs);
    const timer = this.#options.timers.setTimer(delayMs, () => {
      const run = Promise.resolve()
        .then(() => during(job.name, () => job.run()))
        .catch((error: unknown) => {
          rethrowIfAssertion(error);
          this.#options.onError(job.name, error);
        })
        .finally(() => {
          settleWork(job.name);
          this.#running.delete(job);
          this.#schedule(job);
        });
      this.#running.set(job, run);
    });
    this.#pending.set(job, { timer, intervalMs: job.intervalMs() });
  }
}

async function retainDefaultDeadLetters({ logManager, replicas }: MaintainedBroker, directory: LogDirectory): Promise<void> {
  const log = logManager.get(defaultDeadLetterTopic, 0);
  const replica = log === undefined ? undefined : replicas.ofLog(log);
  if (log === undefined || replica === undefined || log.isOffline || logManager.directoryOf(log) !== directory) return;
  if (!logManager.mayDeleteByAge || log.config.retentionBytes < 0 || log.sizeBytes <= log.config.retentionBytes) return;
  try {
    const { deletedSegments } = await log.upkeep.retain(logManager.trustedWallMs(), replica.bounds.cleanupLimit);
    if (deletedSegments > 0) replica.notifyLogStart();
  } catch (error) {
    // A failed disk has already gone offline, and a full one still needs its deleted files removed.
    if (!(error instanceof StorageError)) throw error;
  }
}

/** Returns the flush job's interval. The job is not needed in fsync mode, where every append requests its own sync. */
function flushIntervalMs({ config }: MaintainedBroker): number {
  if (config.durability === 'fsync') return maxIntervalMs;
  const key = 'log.flush.scheduler.interval.ms';
  return config.view.isSet(key) ? config.view.number(key) : defaultFlushIntervalMs;
}

/** Returns the high watermark of the log's replica, or 0 if it has none. */
export function highWatermark(broker: MaintainedBroker, log: PartitionLog): number {
  const replica = broker.replicas.ofLog(log);
  return replica?.highWatermark ?? 0;
}
