/** Classifies the errors with which the share coordinator fails a read or a write of a share partition's state. */
import { ErrorCode } from '@jackdaw/protocol';

/** The errors that the persister returns when another leader has taken over. */
export const fencedErrors: ReadonlySet<number> = new Set([ErrorCode.FENCED_LEADER_EPOCH, ErrorCode.FENCED_STATE_EPOCH]);
/** Transient errors, for example while the share coordinator moves. Members get no error and simply fetch again. */
export const retriableErrors: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  // The group has just been created or deleted.
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT,
]);

/** The backoff after a failure. */
export const retryBackoffMs = 500;

/** Maps a persister error to the error for members, like Kafka's `SharePartition.fetchPersisterError`. */
export function memberErrorOf(errorCode: ErrorCode): ErrorCode {
  if (fencedErrors.has(errorCode)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  return retriableErrors.has(errorCode) ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode;
}
