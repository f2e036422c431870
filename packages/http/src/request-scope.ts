/**
 * What one HTTP request holds while it is in progress: memory from its application's budget, and the user's authorization.
 *
 * A scope ends when the handler has returned and the response is closed, in either order, so a client that disconnects cannot
 * leave anything behind. A scope is aborted when the client disconnects, when another user reclaims its fair share of the
 * memory, when the user's session ends, and when the user is deleted or loses the ACL that the request needs.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { FairBudget, setRepeating, type Lease, type Timers } from '@jackdaw/base';
import { ApiError, unavailable } from './problem.ts';
import type { HttpUser } from './user-clients.ts';

export interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

export interface RequestScopesOptions {
  /** For error messages: "the HTTP gateway". */
  readonly name: string;
  readonly maxBytes: number;
  readonly timers: Timers;
}

/** Charged for every request. Covers its headers, its objects and a small response. */
const requestOverheadBytes = 16 * 1024;
/** How long the client of an aborted request has to read the rest of the response before the connection is closed. */
const abortGraceMs = 2_000;
const authorizationCheckMs = 1_000;
const maxMemoryWaitMs = 2_000;
const memoryRetryMs = 20;

export class RequestScopes {
  readonly #options: RequestScopesOptions;
  readonly #budget: FairBudget;
  /** The open scopes, with the names of their users. */
  readonly #open = new Map<RequestScope, string>();

  constructor(options: RequestScopesOptions) {
    this.#options = options;
    this.#budget = new FairBudget(options.maxBytes);
  }

  /** Runs `handle` in a new scope. Rejects with status 503 if there is no memory for another request. */
  async run<T>(exchange: Exchange, user: HttpUser, handle: (scope: RequestScope) => Promise<T>): Promise<T> {
    const scope = new RequestScope(exchange, ownerOf(user), { ...this.#options, budget: this.#budget });
    this.#open.set(scope, user.principal.name);
    const onSessionEnded = (): void => scope.abort(sessionEnded);
    if (user.sessionEnded?.aborted === true) onSessionEnded();
    user.sessionEnded?.addEventListener('abort', onSessionEnded);
    try {
      scope.reserve(requestOverheadBytes);
      return await handle(scope);
    } finally {
      onClosed(exchange, () => {
        this.#open.delete(scope);
        user.sessionEnded?.removeEventListener('abort', onSessionEnded);
        scope.close();
      });
    }
  }

  /** Aborts the requests of users who were deleted or whose password has changed. */
  abortUsers(names: ReadonlySet<string>): void {
    const reason = new ApiError(401, 'LOGIN_REQUIRED', 'the user was deleted or its password has changed; log in again');
    for (const [scope, name] of this.#open) if (names.has(name)) scope.abort(reason);
  }

  abortAll(reason: ApiError): void {
    for (const scope of this.#open.keys()) scope.abort(reason);
  }
}

export class RequestScope {
  /** The key under which this request's user shares memory, slots and threads with other users. */
  readonly owner: string;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly timers: Timers;
  readonly #name: string;
  readonly #budget: FairBudget;
  readonly #lease: Lease;
  readonly #aborted = new AbortController();

  constructor(exchange: Exchange, owner: string, options: RequestScopesOptions & { readonly budget: FairBudget }) {
    this.owner = owner;
    this.request = exchange.request;
    this.response = exchange.response;
    this.timers = options.timers;
    this.#name = options.name;
    this.#budget = options.budget;
    this.#lease = options.budget.open(owner, () => this.abort(this.#outOfMemory('another user needs its share')));
    onClosed(exchange, () => this.#aborted.abort(connectionClosed));
  }

  /** Also aborted once the response is complete. The reason is an `ApiError`. */
  get signal(): AbortSignal {
    return this.#aborted.signal;
  }

  tryReserve(bytes: number): boolean {
    return !this.signal.aborted && this.#lease.tryGrow(bytes);
  }

  /** Throws status 503 if the memory is not available, or the reason why the scope was aborted. */
  reserve(bytes: number): void {
    if (this.tryReserve(bytes)) return;
    this.signal.throwIfAborted();
    throw this.#outOfMemory(`this request needs ${bytes} more`);
  }

  /** Like `reserve`, but waits briefly, so that a burst of reads is queued instead of rejected. */
  async reserveSoon(bytes: number): Promise<void> {
    for (let waitedMs = 0; waitedMs < maxMemoryWaitMs && !this.signal.aborted; waitedMs += memoryRetryMs) {
      if (this.tryReserve(bytes)) return;
      await new Promise<void>((resolve) => void this.timers.setTimer(memoryRetryMs, resolve));
    }
    this.reserve(bytes);
  }

  release(bytes: number): void {
    this.#lease.shrink(bytes);
  }

  /**
   * Replaces everything that the request has reserved with the size of its response, which stays in memory until the client has
   * read it. Without memory, a read fails with status 503. The result of a write is always sent, because the write has happened.
   */
  reserveResponse(bytes: number): void {
    const missing = Math.max(bytes, requestOverheadBytes) - this.#lease.amount;
    if (missing <= 0) this.release(-missing);
    else if (this.request.method === 'GET' || this.request.method === 'HEAD') this.reserve(missing);
    else if (!this.tryReserve(missing)) this.#closeConnectionSoon();
  }

  /** Calls `check` every second for as long as the request is open, and aborts the request with the `ApiError` that it throws. */
  keepChecking(check: () => void): void {
    const timer = setRepeating(this.timers, authorizationCheckMs, () => {
      try {
        check();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        this.abort(error);
      }
    });
    this.onAbort(() => timer.cancel());
  }

  /** Calls `listener` at once if the scope is already aborted. */
  onAbort(listener: () => void): void {
    if (this.signal.aborted) listener();
    else this.signal.addEventListener('abort', listener, { once: true });
  }

  abort(reason: ApiError): void {
    if (this.signal.aborted) return;
    this.#aborted.abort(reason);
    if (this.response.headersSent) this.#closeConnectionSoon();
  }

  close(): void {
    this.#lease.release();
  }

  #closeConnectionSoon(): void {
    const timer = this.timers.setTimer(abortGraceMs, () => this.response.destroy());
    onClosed(this, () => timer.cancel());
  }

  #outOfMemory(detail: string): ApiError {
    const { capacity } = this.#budget;
    const usage = `${this.#budget.usedBy(this.owner)} of them for ${this.owner}`;
    const remedy = 'retry, send fewer or smaller requests at a time, or use another broker';
    return unavailable(`${this.#name} has ${capacity} bytes of memory for requests, ${usage}, and ${detail}; ${remedy}`);
  }
}

const sessionEnded = new ApiError(401, 'LOGIN_REQUIRED', 'the session has ended; log in again');
const connectionClosed = new ApiError(503, 'CANCELLED', 'the client has closed the connection');

/** The principal, or the client's address if it is not authenticated. */
export function ownerOf({ principal: { type, name }, address }: HttpUser): string {
  return name === 'ANONYMOUS' || name === '' ? address : `${type}:${name}`;
}

/** Calls `listener` once when the response is complete or the client has disconnected, even if that has already happened. */
export function onClosed({ request, response }: Exchange, listener: () => void): void {
  if (response.closed || response.destroyed || request.socket.destroyed) listener();
  else response.once('close', listener);
}
