/**
 * Serves a ShareFetch request that only waits: it reads and acquires nothing, and returns the partitions that have records. A
 * worker can therefore wait for all leaders at once without reserving a slot for each.
 */
import { ErrorCode, isError } from '@jackdaw/protocol';
import { openForFetch } from './fetch-records.ts';
import type { FetchingBroker, ShareFetchParams, ShareFetchResult, SharePartitionResult } from './fetch-records.ts';
import type { SharePartitions } from './share-partitions.ts';
import { waitForChange, type Watch } from './wait-for-change.ts';

export async function awaitRecords(
  broker: FetchingBroker,
  partitions: SharePartitions,
  params: ShareFetchParams,
): Promise<ShareFetchResult> {
  const { session, connection } = params;
  let deadlineMs = broker.clock.monotonicMs() + Math.max(0, params.maxWaitMs);
  while (session.isOpen && !connection.isClosed) {
    const results: SharePartitionResult[] = [];
    const watches: Watch[] = [];
    for (const topicPartition of session.partitions.values()) {
      const opened = openForFetch(partitions, topicPartition, params);
      const source = opened === null || isError(opened) ? null : opened;
      const errorCode = opened !== null && isError(opened) ? opened : (source?.errorCode ?? ErrorCode.NONE);
      if (errorCode !== ErrorCode.NONE || source?.offer(session.memberId, connection.owner) === true) {
        results.push({ ...topicPartition, errorCode, records: [], acquired: [] });
      } else watches.push({ source, errorCode, changes: source?.fetches.changes ?? 0 });
    }
    const leftMs = deadlineMs - broker.clock.monotonicMs();
    if (results.length > 0 || leftMs <= 0) return { throttleTimeMs: 0, partitions: results };
    const onWaiting = (finish: () => void): void => {
      session.endWait = () => {
        deadlineMs = 0;
        finish();
      };
    };
    await waitForChange(broker.timers, { watches, leftMs, connection, onWaiting });
    session.endWait = undefined;
  }
  return { throttleTimeMs: 0, partitions: [] };
}
