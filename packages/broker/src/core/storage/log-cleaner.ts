/**
 * Runs log compaction with the broker's configured rate and memory limits.
 *
 * The offsets topic is excluded, because its coordinators bound its size themselves (groups/group-service.ts).
 */
import { bytesPerKey, type CompactionRun, type PartitionLog } from '@jackdaw/log';
import { isInternalTopic } from '@jackdaw/metadata';
import type { MaintainedBroker } from './maintained-broker.ts';
import { sleep } from '../../runtime/time/sleep.ts';

export interface CleanerEvents {
  /** Reports a log's size in bytes before and after compaction. */
  onCompacted(partition: string, before: number, after: number): void;
  /** Called once per log. The log is then skipped until the broker restarts. */
  onUncleanable(partition: string, offset: number): void;
}

export interface Cleaning {
  readonly cleanupLimitOf: (log: PartitionLog) => number;
  /** Returns false when the broker is stopping, which aborts a compaction in progress. */
  readonly shouldContinue: () => boolean;
  readonly events: CleanerEvents;
  readonly waitForMemory: CompactionRun['waitForMemory'];
}

/** The shortest sleep when throttling compaction. Shorter delays are accumulated until they reach it. */
const minPauseMs = 10;
/** The longest single sleep when throttling compaction. Longer ones are split, because closing a log waits for its compaction. */
const maxPauseMs = 500;
/** A step that takes longer, for example because a small batch decompresses to many megabytes, is followed by a pause. */
const freeStepMs = 20;
const pausePerBusyMs = 4;

/** Logs with an unreadable batch (Kafka's uncleanable partitions). */
const uncleanable = new WeakSet<PartitionLog>();

/** Runs one compaction pass over all logs. */
export async function cleanLogs(broker: MaintainedBroker, cleaning: Cleaning): Promise<void> {
  const { config, codecs, logManager, replicas } = broker;
  if (!config.view.boolean('log.cleaner.enable')) return;
  const maxKeys = Math.max(1, Math.floor(config.view.number('log.cleaner.dedupe.buffer.size') / bytesPerKey));
  const { events } = cleaning;
  await logManager.runCompaction({
    ...cleaning,
    codecs,
    maxKeys,
    throttle: pacer(broker),
    mayCompact: (log) => !uncleanable.has(log) && !isInternalTopic(replicas.ofLog(log)?.topicName ?? ''),
    onResult: (log, result) => {
      const replica = replicas.ofLog(log);
      if (result.kind === 'compacted') events.onCompacted(log.name, result.bytesBefore, result.bytesAfter);
      else if (result.kind === 'corrupt' && replica !== undefined) replicas.onCorrupt(replica, result.baseOffset);
      else if (result.kind === 'unreadable') {
        uncleanable.add(log);
        events.onUncleanable(log.name, result.baseOffset);
      }
    },
  });
}

/** Throttles compaction reads to `log.cleaner.io.max.bytes.per.second`, and leaves most of the event loop to requests. */
export function pacer({ config, timers }: Pick<MaintainedBroker, 'config' | 'timers'>): CompactionRun['throttle'] {
  let owedMs = 0;
  return async (bytes, shouldContinue, busyMs) => {
    owedMs += Math.max(0, busyMs - freeStepMs) * pausePerBusyMs;
    owedMs += (bytes * 1_000) / config.view.number('log.cleaner.io.max.bytes.per.second');
    while (owedMs >= minPauseMs && shouldContinue()) {
      const pauseMs = Math.min(owedMs, maxPauseMs);
      owedMs -= pauseMs;
      await sleep(timers, pauseMs);
    }
  };
}
