/**
 * Runs log compaction with the broker's configured rate and memory limits, and keeps its statistics.
 *
 * The offsets topic is excluded, because its coordinators bound its size themselves (groups/group-service.ts).
 */
import { dirname } from 'node:path';
import { Slices, type Offset } from '@jackdaw/base';
import { bytesPerKey, type CompactionResult, type PartitionLog } from '@jackdaw/log';
import { isInternalTopic } from '@jackdaw/metadata';
import { dedupeBufferBytes } from '../../runtime/platform/broker-limits.ts';
import { memoryLimitOf, type Platform } from '../../runtime/platform/platform.ts';
import { CleanerBacklog } from './cleaner-backlog.ts';
import { CleanerPacer } from './cleaner-pacer.ts';
import type { MaintainedBroker } from './maintained-broker.ts';

export interface CleanerEvents {
  /** Reports a log's size in bytes before and after compaction. */
  onCompacted(partition: string, before: number, after: number): void;
  /** Called once per log. The log is then skipped until the broker restarts. */
  onUncleanable(partition: string, offset: number): void;
}

export interface LogCleanerOptions {
  readonly broker: MaintainedBroker;
  readonly platform: Pick<Platform, 'random' | 'loop' | 'batchMemory' | 'memoryLimitBytes'>;
  readonly events: CleanerEvents;
  /** Returns false when the broker is stopping, which aborts a compaction in progress. */
  readonly shouldContinue: () => boolean;
}

/** The totals and maxima of one round's compactions. */
export class RoundStats {
  bytesBefore = 0;
  bytesAfter = 0;
  maxDurationMs = 0;
  /** The fraction of the key map's capacity that was used. */
  maxBufferUtilization = 0;
}

/** The state of all compacted logs at one time. */
export class DirtyLogStats {
  maxDirtyRatio = 0;
  maxOverdueMs = 0;
  readonly pendingBytesByTopic = new Map<string, number>();
  /** The uncleanable logs and their dirty bytes, by log directory. */
  readonly uncleanable = new Map<string, { partitions: number; bytes: number }>();
}

/** After a round that compacted something, more may be due. The wait lets the compacted segments' indexes be saved. */
const busyBackoffMs = 1_000;

export class LogCleaner {
  readonly backlog = new CleanerBacklog();
  /** The latest round that compacted a log. */
  lastRound = new RoundStats();
  /** The result of the latest `measureBacklog`. */
  dirtyLogs = new DirtyLogStats();
  readonly #options: LogCleanerOptions;
  /** Logs with an unreadable batch (Kafka's uncleanable partitions). */
  readonly #uncleanable = new WeakSet<PartitionLog>();
  #hasCompacted = false;
  #lastRunMs: number;

  constructor(options: LogCleanerOptions) {
    this.#options = options;
    this.#lastRunMs = options.broker.clock.monotonicMs();
  }

  /** The time to wait before the next round. As in Kafka, `log.cleaner.backoff.ms` applies when there was nothing to do. */
  get backoffMs(): number {
    const backoffMs = this.#options.broker.config.view.number('log.cleaner.backoff.ms');
    return this.#hasCompacted ? Math.min(backoffMs, busyBackoffMs) : backoffMs;
  }

  /** The time since the cleaner last began a round or finished with a log. */
  get msSinceLastRun(): number {
    return this.#options.broker.clock.monotonicMs() - this.#lastRunMs;
  }

  /** Compacts all logs that are due. */
  async runRound(): Promise<void> {
    const { broker, platform, shouldContinue } = this.#options;
    const { config, clock, codecs, logManager } = broker;
    if (!config.view.boolean('log.cleaner.enable') || !logManager.mayDeleteByAge) return;
    this.#hasCompacted = false;
    this.#lastRunMs = clock.monotonicMs();
    const maxKeys = Math.max(1, Math.floor(dedupeBufferBytes(config.view, memoryLimitOf(platform)) / bytesPerKey));
    const pacer = new CleanerPacer(broker, this.backlog, () => platform.loop?.usage() ?? { busyMs: 0, cpuMs: 0 });
    await logManager.runCompaction({
      codecs,
      maxKeys,
      random: platform.random,
      hasRemovalMarks: broker.replicas.canRecopy,
      slicer: pacer,
      throttle: pacer.throttle,
      waitForMemory: async () => await platform.batchMemory?.whenAvailable(),
      shouldContinue,
      cleanupLimitOf: (log) => this.#compactionLimitOf(log),
      mayCompact: (log) => !this.#uncleanable.has(log) && !isInternalTopic(this.#topicOf(log)),
      onResult: (log, result, durationMs) => this.#onResult(log, result, durationMs, maxKeys),
    });
  }

  /** Updates `backlog` and `dirtyLogs`. It is separate from the rounds, because one round can take hours. */
  async measureBacklog(): Promise<void> {
    const { broker } = this.#options;
    const { config, clock, logManager } = broker;
    const stats = new DirtyLogStats();
    const slices = new Slices('compaction backlog', broker, { isPeriodic: true });
    let pendingBytes = 0;
    for (const log of [...logManager.logs()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (!log.config.isCompact || isInternalTopic(this.#topicOf(log))) continue;
      const backlog = log.upkeep.compactionBacklog(logManager.trustedWallMs(), this.#compactionLimitOf(log));
      if (this.#uncleanable.has(log)) {
        const { partitions = 0, bytes = 0 } = stats.uncleanable.get(dirname(log.directory)) ?? {};
        stats.uncleanable.set(dirname(log.directory), { partitions: partitions + 1, bytes: bytes + (backlog?.dirtyBytes ?? 0) });
      } else if (backlog !== null) {
        const topic = this.#topicOf(log);
        stats.maxDirtyRatio = Math.max(stats.maxDirtyRatio, backlog.dirtyRatio);
        stats.maxOverdueMs = Math.max(stats.maxOverdueMs, backlog.overdueMs);
        if (backlog.pendingBytes === 0) continue;
        stats.pendingBytesByTopic.set(topic, (stats.pendingBytesByTopic.get(topic) ?? 0) + backlog.pendingBytes);
        pendingBytes += backlog.pendingBytes;
      }
    }
    this.dirtyLogs = stats;
    // A cleaner that an operator has disabled is not behind.
    if (!config.view.boolean('log.cleaner.enable')) return;
    this.backlog.record(pendingBytes, clock.monotonicMs(), config.view.number('log.cleaner.backoff.ms'));
  }

  #onResult(log: PartitionLog, result: CompactionResult, durationMs: number, maxKeys: number): void {
    const { broker, events } = this.#options;
    const replica = broker.replicas.ofLog(log);
    this.#lastRunMs = broker.clock.monotonicMs();
    if (result.kind === 'compacted') {
      if (!this.#hasCompacted) this.lastRound = new RoundStats();
      this.#hasCompacted = true;
      const stats = this.lastRound;
      stats.bytesBefore += result.bytesBefore;
      stats.bytesAfter += result.bytesAfter;
      stats.maxDurationMs = Math.max(stats.maxDurationMs, durationMs);
      stats.maxBufferUtilization = Math.max(stats.maxBufferUtilization, result.mappedKeys / maxKeys);
      events.onCompacted(log.name, result.bytesBefore, result.bytesAfter);
    } else if (result.kind === 'corrupt' && replica !== undefined) broker.replicas.onCorrupt(replica, result.baseOffset);
    else if (result.kind === 'unreadable') {
      this.#uncleanable.add(log);
      events.onUncleanable(log.name, result.baseOffset);
    }
  }

  #compactionLimitOf(log: PartitionLog): Offset {
    const replica = this.#options.broker.replicas.ofLog(log);
    return replica === undefined ? 0 : Math.min(replica.bounds.cleanupLimit, replica.compactionLimit);
  }

  #topicOf(log: PartitionLog): string {
    return this.#options.broker.replicas.ofLog(log)?.topicName ?? '';
  }
}
