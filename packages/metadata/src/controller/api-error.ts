/**
 * Kafka errors as values: an error code and an optional message.
 *
 * Messages match Kafka's, because tools and tests compare them. The message is null where Kafka would use the exception's
 * default text.
 */

import { ErrorCode, type ErrorName } from '@jackdaw/protocol';

export interface ApiError {
  /** 0 is success. */
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

export const noError: ApiError = { errorCode: ErrorCode.NONE, errorMessage: null };

/**
 * Longer messages are truncated to this many UTF-16 units. A message may quote up to 32 KiB of client input, and a response may
 * repeat it for each of a million requested items.
 */
export const maxErrorMessageLength = 512;

export function apiError(name: ErrorName, errorMessage: string | null = null): ApiError {
  const isLong = errorMessage !== null && errorMessage.length > maxErrorMessageLength;
  return { errorCode: ErrorCode[name], errorMessage: isLong ? `${errorMessage.slice(0, maxErrorMessageLength)}…` : errorMessage };
}
