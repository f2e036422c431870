/**
 * Who sees the records that wait for their topic's delay: a mirror, which says so in its request and may act as a broker.
 *
 * Who asks for them without that right gets nothing of a delayed topic: a copy without them would look complete.
 */
import { clusterResourceName, ErrorCode } from '@jackdaw/protocol';
import type { Partition } from '../replica/partition.ts';
import { to, type AccessGuard } from '../security/access-guard.ts';

export const seeDelayed = to('CLUSTER_ACTION', 'CLUSTER');

/** Null for a request that does not ask for them. */
export type DelayedReader = Pick<AccessGuard, 'allows'> | null;

export function refusalOfDelayed(reader: DelayedReader, hosted: Partition): number {
  if (reader === null || hosted.deliveryEnds === null) return ErrorCode.NONE;
  return reader.allows(seeDelayed, clusterResourceName) ? ErrorCode.NONE : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
}
