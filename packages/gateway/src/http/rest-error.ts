/**
 * Errors in the format of the REST proxy: `{"error_code": 40401, "message": "…"}`. The first three digits of a code are the
 * status.
 */
import { ConnectionError, KafkaError, TimeoutError, UnsupportedError } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';

export const restCodes = {
  badRequest: 400,
  badKafkaRequest: 40002,
  unauthenticated: 40101,
  forbidden: 40301,
  topicNotFound: 40401,
  partitionNotFound: 40402,
  consumerNotFound: 40403,
  formatMismatch: 40601,
  alreadySubscribed: 40901,
  consumerExists: 40902,
  illegalState: 40903,
  jobLockLost: 40910,
  tooLarge: 413,
  unsupportedMediaType: 415,
  keySchemaMissing: 42201,
  valueSchemaMissing: 42202,
  jsonConversion: 42203,
  invalidConsumerConfig: 42204,
  invalidSchema: 42205,
  invalidPayload: 42206,
  serialization: 42207,
  invalidBatch: 42208,
  tooMany: 429,
  kafka: 50002,
  retriableKafka: 50003,
} as const;

export interface RestProblem {
  readonly code: number;
  readonly message: string;
}

export class RestError extends Error {
  override readonly name = 'RestError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export function statusOf(code: number): number {
  return code >= 1_000 ? Math.floor(code / 100) : code;
}

/** Converts an error to the REST format. Returns null for an unexpected error, which the caller should log. */
export function restProblemOf(error: unknown): RestProblem | null {
  if (error instanceof RestError) return { code: error.code, message: error.message };
  if (error instanceof ApiError) {
    return { code: error.code.endsWith('_AUTHORIZATION_FAILED') ? restCodes.forbidden : error.status, message: error.message };
  }
  if (error instanceof KafkaError) return { code: codeOfKafka(error), message: error.message };
  if (error instanceof TimeoutError || error instanceof ConnectionError) {
    return { code: restCodes.retriableKafka, message: error.message };
  }
  if (error instanceof UnsupportedError) return { code: restCodes.kafka, message: error.message };
  return null;
}

function codeOfKafka({ codeName, isRetriable }: KafkaError): number {
  if (codeName.endsWith('_AUTHORIZATION_FAILED')) return restCodes.forbidden;
  if (codeName === 'UNKNOWN_TOPIC_OR_PARTITION' || codeName === 'UNKNOWN_TOPIC_ID') return restCodes.topicNotFound;
  if (codeName === 'THROTTLING_QUOTA_EXCEEDED') return restCodes.tooMany;
  if (isRetriable) return restCodes.retriableKafka;
  return /^(INVALID_|POLICY_VIOLATION|SECURITY_DISABLED|TOPIC_ALREADY_EXISTS|MESSAGE_TOO_LARGE|RECORD_LIST_TOO_LARGE)/.test(
    codeName,
  )
    ? restCodes.badKafkaRequest
    : restCodes.kafka;
}
