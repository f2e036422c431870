/** Describes a log cleaner that is falling behind, for this node's health report. */
import type { Clock } from '@jackdaw/base';
import type { NodeReport } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { LogCleaner } from '../../core/storage/log-cleaner.ts';

const maxNamedTopics = 3;

/** Names the topics with the largest backlogs, of those that `mayName` accepts. */
export function cleanerSymptoms(cleaner: LogCleaner, clock: Clock, mayName: (topic: string) => boolean): NodeReport['symptoms'] {
  const { behindSinceMs, pendingBytes } = cleaner.backlog;
  if (behindSinceMs === null) return [];
  const largestFirst = [...cleaner.dirtyLogs.pendingBytesByTopic].sort(([, a], [, b]) => b - a).map(([topic]) => topic);
  return [
    {
      operation: 'compaction',
      errorCode: ErrorCode.NONE,
      isBrokerFault: false,
      sinceMs: Math.round(clock.wallMs() - (clock.monotonicMs() - behindSinceMs)),
      durationMs: 0,
      cause: `its backlog has grown to ${Math.round(pendingBytes / 2 ** 20)} MiB`,
      topics: largestFirst.filter(mayName).slice(0, maxNamedTopics),
    },
  ];
}
