/**
 * Tracks the resources of one HTTP request: its share of a memory pool, and the user's authorization.
 *
 * Every gateway, registry and console route runs in a scope, which schedules its steps (`TurnScheduler`) and reserves memory for
 * its response (`respond`). Routes therefore need no admission control of their own.
 *
 * A scope ends when the handler has returned and the response is closed, in either order, so a disconnect cannot leak
 * resources. It is aborted if the client disconnects, another user reclaims a fair share of the memory, the session ends, or
 * the user is deleted or loses the required ACL.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  FairBudget,
  limitTable,
  setRepeating,
  TurnScheduler,
  type Clock,
  type Lease,
  type Limits,
  type Scheduler,
  type Timers,
} from '@jackdaw/base';
import { ResponseDiscardedError } from '@jackdaw/client';
import { SendProgress } from '@jackdaw/client/platform';
import { ApiError, unavailable } from './problem.ts';
import type { HttpUser } from './user-clients.ts';

export interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

export interface RequestScopesOptions {
  readonly limits: Limits;
  readonly pool: 'apiMemory' | 'consoleMemory';
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** How long a request waits for memory. */
  readonly maxWaitMs?: number;
}

/** The state that all requests of one pool share. */
interface Shared extends RequestScopesOptions {
  readonly budget: FairBudget;
  /**
   * For each request that is waiting for memory, a callback that tries again, oldest first. The connection limits bound their
   * number.
   */
  readonly waiters: Set<() => void>;
  /** Schedules an attempt of each waiting request. */
  readonly wakeUp: () => void;
  readonly turns: TurnScheduler;
  readonly progress: SendProgress;
  /** The requests whose clients have not read any response data for `stalledMs`, grouped by user. */
  readonly stalled: Map<string, Set<RequestScope>>;
  /** The requests that `admitStep` has admitted and that still hold their admission. */
  readonly admitted: Set<RequestScope>;
  /** For each user, the one request that may currently receive query results larger than `smallReceivedBytes`. */
  readonly receivers: Map<string, RequestScope>;
}

/** The memory charged to every request, to cover its headers, its objects and a small response. */
const requestOverheadBytes = 16 * 1024;
/** How long the client of an aborted request may take to read the rest of the response before the connection is closed. */
const abortGraceMs = 2_000;
const authorizationCheckMs = 1_000;
const stalledMs = 5_000;
const progressCheckMs = 1_000;
/**
 * How often waiting requests check for memory even if none has been released. A pool can also grow when other pools shrink or its
 * configured limit is raised.
 */
const capacityCheckMs = 500;
/** New work is admitted until this fraction of the memory is used. The rest is headroom for admitted requests to finish. */
const admissionFraction = 5 / 8;
/** A user who holds less than this fraction of the memory is always admitted. */
const lightUserFraction = 1 / 4;
/** Every request may receive this much from queries without a reservation. */
const smallReceivedBytes = 32 * 1024;
/** A user's running requests go before new ones, which limits the number of partial responses in memory. */
const stepPriorities = { start: 0, resume: 1, continue: 2 } as const;

export class RequestScopes {
  readonly #shared: Shared;
  /** The open scopes, with the names of their users. */
  readonly #open = new Map<RequestScope, string>();

  constructor(options: RequestScopesOptions) {
    const { clock, scheduler } = options;
    const budget = new FairBudget(options.limits.ledgerOf(options.pool));
    const waiters = new Set<() => void>();
    let isScheduled = false;
    const wakeUp = (): void => {
      if (isScheduled || waiters.size === 0) return;
      isScheduled = true;
      scheduler.defer(() => {
        isScheduled = false;
        for (const attempt of waiters) attempt();
      });
    };
    budget.ledger.onRelease(wakeUp);
    this.#shared = {
      ...options,
      budget,
      waiters,
      wakeUp,
      turns: TurnScheduler.of(options),
      progress: new SendProgress(clock),
      stalled: new Map(),
      admitted: new Set(),
      receivers: new Map(),
    };
  }

  /**
   * Waits for the user's turn in the scheduler, and then runs `handle` in a new scope. Rejects with status 503 if there is no
   * memory for another request.
   */
  async run<T>(exchange: Exchange, user: HttpUser, handle: (scope: RequestScope) => Promise<T>): Promise<T> {
    const scope = new RequestScope(exchange, ownerOf(user), this.#shared);
    this.#open.set(scope, user.principal.name);
    const onSessionEnded = (): void => {
      const reason: unknown = user.sessionEnded?.reason;
      scope.abort(reason instanceof ApiError ? reason : sessionEnded);
    };
    if (user.sessionEnded?.aborted === true) onSessionEnded();
    user.sessionEnded?.addEventListener('abort', onSessionEnded);
    try {
      if (!scope.tryReserve(requestOverheadBytes)) await scope.reserveSoon(requestOverheadBytes);
      await scope.nextTurn('start');
      scope.signal.throwIfAborted();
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
  /** Identifies the user for the purpose of sharing memory, stream slots and threads fairly. */
  readonly owner: string;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly timers: Timers;
  readonly limits: Limits;
  readonly #shared: Shared;
  readonly #lease: Lease;
  readonly #aborted = new AbortController();
  /** The number of bytes that were reserved in advance and have not been used yet. */
  #aheadBytes = 0;
  /** The total size of the query results that the request has received for its response. */
  #receivedBytes = 0;
  #turnEndMs = 0;

  constructor(exchange: Exchange, owner: string, options: Shared) {
    this.owner = owner;
    this.request = exchange.request;
    this.response = exchange.response;
    this.timers = options.scheduler;
    this.limits = options.limits;
    this.#shared = options;
    this.#lease = options.budget.open(owner, () => this.abort(this.#outOfMemory('another user needs its share')));
    onClosed(exchange, () => this.#aborted.abort(connectionClosed));
    this.signal.addEventListener('abort', options.wakeUp);
  }

  /** Aborted with an `ApiError` when the request is cancelled or its response is complete. */
  get signal(): AbortSignal {
    return this.#aborted.signal;
  }

  /** The largest reservation that `admitStep` is sure to grant, however many other requests have been admitted. */
  get maxStepBytes(): number {
    return this.limits.valueOf(this.#shared.pool) * (1 - admissionFraction);
  }

  /** Whether the request should yield. Long loops check this and then await `nextTurn('continue')`. */
  get isTurnOver(): boolean {
    return this.#shared.clock.monotonicMs() >= this.#turnEndMs;
  }

  /**
   * Yields to the scheduler. Call it after an event that can wake many requests at once, so that they do not all run together.
   */
  async nextTurn(kind: keyof typeof stepPriorities = 'resume'): Promise<void> {
    const { turns, clock } = this.#shared;
    await new Promise<void>((run) => turns.enqueue('step', { owner: this.owner, priority: stepPriorities[kind], run }));
    this.#turnEndMs = turns.deadlineAt(clock.monotonicMs());
  }

  /** Waits for `pending`, then for the user's next scheduling turn, and returns the result. */
  async resumeAfter<T>(pending: Promise<T>): Promise<T> {
    const result = await pending;
    await this.nextTurn();
    return result;
  }

  /**
   * Builds the response and reserves memory for it. `build` returns null if it has already written the response.
   *
   * If the response to a read request does not fit in memory, the response is discarded and rebuilt later, so that a waiting
   * request holds no memory. A read request that has side effects must therefore reserve memory while building its response.
   */
  async respond<Response extends { readonly text: string | Buffer } | null>(build: () => Promise<Response>): Promise<Response> {
    const first = await build().then((response) => {
      if (response === null) return response;
      const bytes = Buffer.byteLength(response.text);
      return this.#tryReserveResponse(bytes) ? response : bytes;
    });
    if (typeof first !== 'number') return first;
    if (first > this.limits.valueOf(this.#shared.pool)) throw this.#outOfMemory(`this response needs ${first} bytes`);
    this.#aheadBytes = 0;
    this.#receivedBytes = 0;
    this.release(Math.max(0, this.#lease.amount - requestOverheadBytes));
    await this.reserveAhead(first);
    await this.nextTurn();
    this.signal.throwIfAborted();
    const second = await build();
    if (second === null || this.#tryReserveResponse(Buffer.byteLength(second.text))) return second;
    throw this.#outOfMemory('the response has grown while it waited');
  }

  /**
   * Runs a query to a broker or the registry, and reserves memory for its result until the response is built. The query must have
   * no side effects. It calls `admit` with the result's size before decoding it, and rejects with `ResponseDiscardedError` if
   * that returns false. It is then run again once there is memory, so that a waiting request does not hold the result.
   */
  async receive<T>(query: (admit: (bytes: number) => boolean) => Promise<T>): Promise<T> {
    let reservedBytes = 0;
    let missingBytes = 0;
    const admit = (bytes: number): boolean => {
      missingBytes = Math.max(0, bytes - reservedBytes);
      if (!this.#tryReceive(missingBytes)) return false;
      reservedBytes += missingBytes;
      return true;
    };
    for (;;) {
      this.signal.throwIfAborted();
      try {
        return await query(admit);
      } catch (error) {
        if (!(error instanceof ResponseDiscardedError)) throw error;
      }
      const bytes = reservedBytes + missingBytes;
      await this.#waitFor(missingBytes, () => admit(bytes));
    }
  }

  /**
   * A request does not know in advance how much it will receive. Only one request per user receives large results at a time,
   * because several could each take part of the memory and wait for the rest. The reservation is capped, so that state larger
   * than the budget can still be read, by one request at a time.
   */
  #tryReceive(bytes: number): boolean {
    if (this.signal.aborted) return false;
    const { receivers, budget } = this.#shared;
    const maxCost = Math.floor(budget.capacity * admissionFraction);
    const costOf = (total: number): number => (total <= smallReceivedBytes ? 0 : Math.min(total, maxCost));
    const cost = costOf(this.#receivedBytes + bytes);
    if (cost > 0) {
      if ((receivers.get(this.owner) ?? this) !== this) return false;
      receivers.set(this.owner, this);
      if (!this.tryReserve(cost - costOf(this.#receivedBytes))) return false;
    }
    this.#receivedBytes += bytes;
    return true;
  }

  /**
   * Gives up this request's admission and its right to receive large query results, and wakes the requests that are waiting for
   * them.
   */
  #stopBuilding(): void {
    const { receivers, admitted, wakeUp } = this.#shared;
    const wasReceiving = receivers.get(this.owner) === this && receivers.delete(this.owner);
    if (admitted.delete(this) || wasReceiving) wakeUp();
  }

  tryReserve(bytes: number): boolean {
    if (this.signal.aborted || !this.#lease.tryGrow(Math.max(0, bytes - this.#aheadBytes))) return false;
    this.#aheadBytes = Math.max(0, this.#aheadBytes - bytes);
    return true;
  }

  /**
   * Reserves memory for this request. Throws a 503 error if the memory is not available. If the scope has been aborted, throws
   * the abort reason.
   */
  reserve(bytes: number): void {
    if (this.tryReserve(bytes)) return;
    this.signal.throwIfAborted();
    throw this.#outOfMemory(`this request needs ${bytes} more bytes`);
  }

  /** Like `reserve`, but waits for the memory, so that a burst is queued instead of rejected. */
  async reserveSoon(bytes: number): Promise<void> {
    await this.#waitFor(bytes, () => this.tryReserve(bytes));
  }

  /** Sets how much memory is reserved in advance for later `reserve` calls. Passing 0 releases the unused part. */
  tryReserveAhead(bytes: number): boolean {
    const missing = bytes - this.#aheadBytes;
    if (missing <= 0) this.release(-missing);
    else if (this.signal.aborted || !this.#lease.tryGrow(missing)) return false;
    this.#aheadBytes = bytes;
    return true;
  }

  /**
   * Reserves all the memory that a processing step needs at once, waiting if necessary. If requests reserved memory a little at
   * a time, they could deadlock.
   */
  async reserveAhead(bytes: number): Promise<void> {
    await this.#waitFor(bytes, () => this.tryReserveAhead(bytes));
  }

  /** Like `reserveAhead`, for the first step of a request. It leaves headroom for requests that are already running. */
  async admit(bytes: number): Promise<void> {
    await this.#waitFor(bytes, () => this.#hasRoom(bytes) && this.tryReserveAhead(bytes));
  }

  /**
   * Like `admit`, but for a processing step that needs much more memory than the request body.
   *
   * This stops one user from filling the memory budget, in which case that user's requests would be aborted to make room for
   * other users. Each user may always run one step, because otherwise the queued request bodies alone could block every
   * admission.
   */
  async admitStep(bytes: number): Promise<void> {
    const { admitted } = this.#shared;
    const isOnlyStep = (): boolean => {
      for (const { owner } of admitted) if (owner === this.owner) return false;
      return true;
    };
    await this.#waitFor(bytes, () => {
      if (!(this.#hasRoom(bytes) || isOnlyStep()) || !this.tryReserveAhead(bytes)) return false;
      admitted.add(this);
      return true;
    });
  }

  #hasRoom(bytes: number): boolean {
    const { budget } = this.#shared;
    return (
      bytes <= requestOverheadBytes ||
      budget.used + bytes <= budget.capacity * admissionFraction ||
      budget.usedBy(this.owner) + bytes <= budget.capacity * lightUserFraction
    );
  }

  /**
   * Marks the response as waiting for the client to read it. Returns a function to call once the client has done so. A stalled
   * response is closed if another request from the same user needs the memory.
   */
  watchUnread(): () => void {
    const { stalled, progress, clock, wakeUp } = this.#shared;
    let progressMs = clock.monotonicMs();
    let lastMark: string | null = null;
    let isWatching = true;
    const onMark = (mark: string): void => {
      if (!isWatching) return;
      if (lastMark !== null && mark !== lastMark) progressMs = clock.monotonicMs();
      lastMark = mark;
      if (clock.monotonicMs() - progressMs < stalledMs) this.#clearStalled();
      else {
        stalled.set(this.owner, (stalled.get(this.owner) ?? new Set<RequestScope>()).add(this));
        wakeUp();
      }
    };
    const timer = setRepeating(this.timers, progressCheckMs, () => void progress.markOf(this.request.socket).then(onMark));
    return () => {
      isWatching = false;
      timer.cancel();
      this.#clearStalled();
    };
  }

  release(bytes: number): void {
    this.#lease.shrink(bytes);
  }

  /**
   * Calls `check` every second while the request is open. If `check` throws an `ApiError`, the request is aborted with that
   * error.
   */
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

  /** Registers a listener for the scope being aborted. If that has already happened, the listener is called immediately. */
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
    this.#stopBuilding();
    this.#lease.release();
  }

  /**
   * Replaces the request's memory reservation with one for the response, which stays in memory until the client has read it.
   * Returns false if this is a read request and the response does not fit. The response to a write request is always sent,
   * because the write has already happened.
   */
  #tryReserveResponse(bytes: number): boolean {
    this.#aheadBytes = 0;
    const missing = Math.max(bytes, requestOverheadBytes) - this.#lease.amount;
    if (missing <= 0) this.release(-missing);
    else if (!this.tryReserve(missing)) {
      if (this.request.method === 'GET' || this.request.method === 'HEAD') return false;
      this.#closeConnectionSoon();
    }
    this.#stopBuilding();
    if (bytes > requestOverheadBytes) onClosed(this, this.watchUnread());
    return true;
  }

  async #waitFor(bytes: number, tryReserve: () => boolean): Promise<void> {
    const isDone = (): boolean => {
      if (this.signal.aborted || tryReserve()) return true;
      this.#closeOneStalled();
      return false;
    };
    const isInTime = isDone() || (await this.#retryUntil(isDone));
    this.signal.throwIfAborted();
    if (!isInTime) throw this.#outOfMemory(`this request timed out waiting for ${bytes} more bytes`);
  }

  /** Calls `isDone` after each release of memory. Resolves with false if it has not returned true by the deadline. */
  #retryUntil(isDone: () => boolean): Promise<boolean> {
    const { waiters, maxWaitMs = limitTable.httpWaitTime.value } = this.#shared;
    return new Promise((resolve) => {
      const settle = (result: boolean): void => {
        deadline.cancel();
        recheck.cancel();
        waiters.delete(attempt);
        resolve(result);
      };
      const attempt = (): void => {
        if (isDone()) settle(true);
      };
      const deadline = this.timers.setTimer(maxWaitMs, () => settle(isDone()));
      const recheck = setRepeating(this.timers, capacityCheckMs, attempt);
      waiters.add(attempt);
    });
  }

  #closeOneStalled(): void {
    const [oldest] = this.#shared.stalled.get(this.owner) ?? [];
    if (oldest === undefined) return;
    oldest.#clearStalled();
    oldest.response.destroy();
  }

  #clearStalled(): void {
    const { stalled } = this.#shared;
    const scopes = stalled.get(this.owner);
    if (scopes?.delete(this) === true && scopes.size === 0) stalled.delete(this.owner);
  }

  #closeConnectionSoon(): void {
    const timer = this.timers.setTimer(abortGraceMs, () => this.response.destroy());
    onClosed(this, () => timer.cancel());
  }

  #outOfMemory(detail: string): ApiError {
    const { pool, budget } = this.#shared;
    const usage = `${this.owner} holds ${budget.usedBy(this.owner)} bytes of memory for requests, and ${detail}`;
    return unavailable(`${usage}; retry, or send fewer or smaller requests at a time. ${this.limits.explain(pool)}`);
  }
}

const sessionEnded = new ApiError(401, 'LOGIN_REQUIRED', 'the session has ended; log in again');
const connectionClosed = new ApiError(503, 'CANCELLED', 'the client has closed the connection');

/**
 * Returns the key by which resources are shared fairly among users: the principal, or the client's address if it is not
 * authenticated.
 */
export function ownerOf({ principal: { type, name }, address }: HttpUser): string {
  return name === 'ANONYMOUS' || name === '' ? address : `${type}:${name}`;
}

/** Calls `listener` once when the response is complete or the client has disconnected, even if that has already happened. */
export function onClosed({ request, response }: Exchange, listener: () => void): void {
  if (response.closed || response.destroyed || request.socket.destroyed) listener();
  else response.once('close', listener);
}
