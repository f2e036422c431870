/**
 * Classifies a partition's response to a transaction marker.
 */
import { ErrorCode } from '@jackdaw/protocol';

/** `written`: the partition has the marker or does not need it. `stale`: a newer coordinator has taken over. */
export type MarkerOutcome = 'written' | 'retry' | 'stale';

export function markerOutcome(errorCode: number): MarkerOutcome {
  switch (errorCode) {
    case ErrorCode.NONE:
    case ErrorCode.INVALID_PRODUCER_EPOCH:
      // INVALID_PRODUCER_EPOCH means that the producer has moved to a later epoch, so its transaction in this partition has
      // already ended.
      return 'written';
    case ErrorCode.TRANSACTION_COORDINATOR_FENCED:
      return 'stale';
    default:
      return 'retry';
  }
}
