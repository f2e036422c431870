/** Parks a ShareFetch request until one of its partitions changes. */
import type { Timers } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { PartitionRead } from '../../core/fetch/read-partition.ts';
import type { SharePartitionLeader } from './share-partition-leader.ts';
import type { SessionConnection } from './share-sessions.ts';

/** What a waiting fetch keeps of a read. It must not refer to the data, whose memory grant has been released. */
export interface Watch {
  readonly errorCode: ErrorCode;
  /** Null after an error, and while the partition waits to be loaded. */
  readonly source: SharePartitionLeader | null;
  /** The value of `source.fetches.changes` before the read, used to detect a change that happened during it. */
  readonly changes: number;
  readonly download?: PartitionRead['download'];
}

interface Wait {
  readonly watches: readonly Watch[];
  readonly leftMs: number;
  readonly connection: SessionConnection;
  /** Receives a function that ends the wait early. */
  readonly onWaiting?: (finish: () => void) => void;
}

/** How soon a fetch tries again to load partitions, if its user had too many loads in progress. */
const loadRetryMs = 100;

/** Resolves when more records may be available, the wait times out or the connection closes. */
export function waitForChange(timers: Timers, { watches, leftMs, connection, onWaiting }: Wait): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel();
      connection.removeCloseListener(finish);
      for (const { source } of watches) source?.fetches.unlisten(finish);
      resolve();
    };
    const isLoadPending = watches.some(({ source, errorCode }) => source === null && errorCode === ErrorCode.NONE);
    const timer = timers.setTimer(isLoadPending ? Math.min(leftMs, loadRetryMs) : leftMs, finish);
    for (const { source } of watches) source?.fetches.listen(finish);
    for (const { download } of watches) void download?.whenReady?.then(finish);
    connection.addCloseListener(finish);
    onWaiting?.(finish);
    // If a partition changed after the read but before the listeners were registered, no listener will fire, so finish at once.
    if (watches.some(({ source, changes }) => source !== null && source.fetches.changes !== changes)) finish();
  });
}
