/**
 * Sends requests to the broker that serves this page. URLs are relative to the page, so they work under a proxy's path prefix.
 * A non-2xx response becomes an `ApiError` with the server's message.
 */
import type { ApiProblem } from '../../src/contract.ts';

export class ApiError extends Error {
  /** A Kafka error name, a code from the API contract, or `UNREACHABLE` if the broker did not respond. */
  readonly code: string;
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  /** Whether the request could have changed something. */
  readonly isWrite: boolean;

  constructor({ code, message }: ApiProblem['error'], status: number, isWrite: boolean) {
    super(message);
    this.code = code;
    this.status = status;
    this.isWrite = isWrite;
  }

  /** Whether the broker rejected the request. After any other error, such as a timeout, a write may have been applied. */
  get isRejection(): boolean {
    return (this.status >= 400 && this.status < 500) || this.status === 501;
  }
}

export type Query = Readonly<Record<string, string | number | boolean | null | undefined>>;

export interface Call {
  readonly method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly body?: unknown;
  readonly query?: Query;
  readonly signal?: AbortSignal;
  /** Set for a POST that changes no data. A request with `dryRun` in its query needs no such mark. */
  readonly isHarmless?: boolean;
}

/** Builds an API URL. The segments of `path` are escaped, so they may contain any character. */
export function apiUrl(path: readonly string[], query: Query = {}): string {
  const url = new URL(`api/v1/${path.map(encodeURIComponent).join('/')}`, document.baseURI);
  url.hash = '';
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== null && value !== '' && value !== false) {
      url.searchParams.set(name, value === true ? '1' : String(value));
    }
  }
  return url.href;
}

/**
 * The topic that the page shows. Write requests for this topic send its id in a header, so that they cannot affect a recreated
 * topic with the same name.
 */
export const shownTopic: { current: { readonly name: string; readonly id: string } | null } = { current: null };

/** The number of actions in progress. `useAction` maintains it. */
export const runningActions = { count: 0 };

/** The number of seconds since the broker last responded to anything. The connection's watchdog increments it. */
export const silence = { seconds: 0 };

const inFlight = new Set<AbortController>();
const unreachable = { code: 'UNREACHABLE', message: 'The broker is not responding.' };

export async function call<Result>(path: readonly string[], options: Call = {}): Promise<Result> {
  const { method = 'GET', body, query, signal, isHarmless = query?.['dryRun'] === true } = options;
  const isRead = method === 'GET' || method === 'HEAD';
  const isWrite = !isRead && !isHarmless;
  if (isWrite && runningActions.count === 0) throw new Error('A write must be sent by a Form, a Dialog or an ActionButton.');
  const aborter = new AbortController();
  const abort = (): void => aborter.abort();
  const init: RequestInit = {
    method,
    headers: isRead ? { accept: 'application/json' } : writeHeaders(path),
    credentials: 'same-origin',
    signal: aborter.signal,
  };
  if (body !== undefined) init.body = JSON.stringify(body);
  signal?.addEventListener('abort', abort);
  inFlight.add(aborter);
  let response: Response;
  let text: string;
  try {
    response = await fetch(apiUrl(path, query), init);
    text = await response.text();
  } catch (error) {
    if (signal?.aborted === true) throw error;
    throw new ApiError(unreachable, 0, isWrite);
  } finally {
    inFlight.delete(aborter);
    signal?.removeEventListener('abort', abort);
  }
  const { ok, status } = response;
  const result = method === 'HEAD' ? null : parsed(text);
  if (ok && result !== undefined) {
    silence.seconds = 0;
    return result as Result;
  }
  if (status === 401) onLoginRequired.current?.();
  if (!isProblem(result)) throw new ApiError(problemOfStatus(status), status, isWrite);
  silence.seconds = 0;
  throw new ApiError(result.error, status, isWrite);
}

/** Fails every request that is waiting for a response. A broker that hangs keeps its connections open. */
export function abandonRequests(): void {
  for (const aborter of inFlight) aborter.abort();
}

function writeHeaders([kind, name]: readonly string[]): Record<string, string> {
  const shown = shownTopic.current;
  const isShown = (kind === 'topics' || kind === 'queues') && shown !== null && name === shown.name;
  return { 'x-jackdaw-console': '1', 'content-type': 'application/json', ...(isShown && { 'x-jackdaw-topic-id': shown.id }) };
}

/** Returns undefined if the text is not JSON, such as a proxy's error page. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Called on any 401 response. The session module sets it. */
export const onLoginRequired: { current: (() => void) | null } = { current: null };

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function problemOfStatus(status: number): ApiProblem['error'] {
  // A proxy returns these statuses when the broker behind it is down.
  if (status >= 502 && status <= 504) return unreachable;
  return { code: 'BAD_REQUEST', message: `The broker sent an unexpected response with status ${status}.` };
}

function isProblem(result: unknown): result is ApiProblem {
  if (typeof result !== 'object' || result === null || !('error' in result)) return false;
  const { error } = result;
  return typeof error === 'object' && error !== null && 'message' in error && typeof error.message === 'string';
}
