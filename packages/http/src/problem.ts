/**
 * API errors, which consist of an HTTP status, a code and a message.
 */
import type { ServerResponse } from 'node:http';
import { ConnectionError, KafkaError, TimeoutError, UnsupportedError } from '@jackdaw/client';

interface Problem {
  readonly status: number;
  readonly body: { readonly error: { readonly code: string; readonly message: string } };
}

export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: number;
  readonly code: string;
  /** Response headers that belong to this error, such as `Allow`. */
  readonly headers = new Map<string, string>();

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }

  withHeader(name: string, value: string): this {
    this.headers.set(name, value);
    return this;
  }
}

export function badRequest(message: string): ApiError {
  return new ApiError(400, 'BAD_REQUEST', message);
}

export function notFound(message: string): ApiError {
  return new ApiError(404, 'NOT_FOUND', message);
}

/** Builds a retriable 503 error, for example for a shared limit that has been reached. */
export function unavailable(message: string, code = 'BROKER_NOT_AVAILABLE'): ApiError {
  return new ApiError(503, code, message).withHeader('retry-after', '1');
}

/** Builds a 405 error. `served` lists the methods that the path supports; GET implies HEAD. */
export function methodNotAllowed(message: string, served: readonly string[]): ApiError {
  const allowed = new Set(served.flatMap((method) => (method === 'GET' ? ['GET', 'HEAD'] : [method])));
  return new ApiError(405, 'BAD_REQUEST', message).withHeader('allow', [...allowed].join(', '));
}

export function setErrorHeaders(response: ServerResponse, error: unknown): void {
  if (error instanceof ApiError) for (const [name, value] of error.headers) response.setHeader(name, value);
}

/** Converts an error to an API response. Returns null for an unexpected error, which indicates a bug. */
export function problemOf(error: unknown): Problem | null {
  if (error instanceof ApiError) return problem(error.status, error.code, error.message);
  if (error instanceof KafkaError) return problem(statusOf(error), error.codeName, error.message);
  if (error instanceof RangeError && error.message.includes('allocation failed')) {
    return problem(503, 'BROKER_NOT_AVAILABLE', 'the broker is short of memory; retry, or give it more memory');
  }
  if (error instanceof RangeError) return problem(400, 'BAD_REQUEST', error.message);
  if (error instanceof TimeoutError) return problem(504, 'REQUEST_TIMED_OUT', error.message);
  if (error instanceof ConnectionError) return problem(503, 'BROKER_NOT_AVAILABLE', error.message);
  if (error instanceof UnsupportedError) return problem(501, 'UNSUPPORTED_VERSION', error.message);
  return null;
}

function problem(status: number, code: string, message: string): Problem {
  return { status, body: { error: { code, message } } };
}

function statusOf({ codeName, isRetriable }: KafkaError): number {
  if (codeName.endsWith('_AUTHORIZATION_FAILED')) return 403;
  if (/^(UNKNOWN_TOPIC|GROUP_ID_NOT_FOUND|RESOURCE_NOT_FOUND|TRANSACTIONAL_ID_NOT_FOUND)/.test(codeName)) return 404;
  if (/(_ALREADY_EXISTS|NON_EMPTY_GROUP|_IN_PROGRESS|DUPLICATE_RESOURCE)$/.test(codeName)) return 409;
  return isRetriable ? 503 : 400;
}
