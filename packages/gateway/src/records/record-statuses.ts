/** Marks the records of a read_uncommitted request that are not committed. */
import { withStatuses, type Cluster, type ConsumedRecord } from '@jackdaw/client';
import type { Call } from '../http/call.ts';

export function markRecords(
  { host, scope }: Call,
  cluster: Cluster,
  records: readonly ConsumedRecord[],
): Promise<ConsumedRecord[]> {
  const reader = { cluster, owner: scope.owner, expectWanted: () => scope.signal.throwIfAborted() };
  return withStatuses({ cluster, readLarge: (prefix, use) => host.largeBatches.read(prefix, reader, use) }, records);
}

/** Returns the JSON member for a record's status, with its leading comma, or '' for a committed record. */
export function statusMember({ status }: ConsumedRecord): string {
  return status === undefined ? '' : `,"status":"${status}"`;
}
