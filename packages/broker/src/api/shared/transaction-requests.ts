/** Maps the errors of the transactional APIs for old clients. */
import { ErrorCode } from '@jackdaw/protocol';

/** Maps PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for clients older than `firstVersion`, which do not know the former. */
export function fencedFor(errorCode: ErrorCode, { version, firstVersion }: { version: number; firstVersion: number }): ErrorCode {
  return errorCode === ErrorCode.PRODUCER_FENCED && version < firstVersion ? ErrorCode.INVALID_PRODUCER_EPOCH : errorCode;
}
