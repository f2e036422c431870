/**
 * Authorizes reading records whose delivery delay has not elapsed. Mirrors request them, which requires CLUSTER_ACTION.
 *
 * A client that requests them without that permission gets an error for a delayed topic, because a copy without them would look
 * complete.
 */
import { clusterResourceName, ErrorCode } from '@jackdaw/protocol';
import type { Partition } from '../replica/partition.ts';
import { to, type AccessGuard } from '../security/access-guard.ts';

export const seeDelayed = to('CLUSTER_ACTION', 'CLUSTER');

/** The access guard of a client that requests delayed records, or null if it does not. */
export type DelayedReader = Pick<AccessGuard, 'allows'> | null;

export function authorizeDelayedRead(reader: DelayedReader, replica: Partition): ErrorCode {
  if (reader === null || !replica.bounds.canHideRecords) return ErrorCode.NONE;
  return reader.allows(seeDelayed, clusterResourceName) ? ErrorCode.NONE : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
}
