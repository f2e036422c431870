/**
 * Tracks in-flight requests that share one stream. Each has a correlation id and a timeout, and responses may arrive in any
 * order.
 *
 * The caller does the sending. Together with `callUntil`, this is the client side of every inter-broker request.
 */
import { Backoff, type Clock, type Timers } from '@jackdaw/base';
import { sleep } from '../time/sleep.ts';

interface Call<Response> {
  readonly resolve: (result: Response) => void;
  readonly reject: (error: Error) => void;
}

/** Correlation ids are unsigned 32-bit numbers on the wire. */
const correlationIds = 0xffff_ffff;

export class PendingCalls<Response> {
  readonly #timers: Timers;
  readonly #calls = new Map<number, Call<Response>>();
  #nextId = 1;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get size(): number {
    return this.#calls.size;
  }

  /** Sends a request, and resolves with its response. Rejects with the caller's timeout error if none arrives in time. */
  begin({ timeoutMs, send, timeoutError }: PendingCall): Promise<Response> {
    return new Promise((resolve, reject) => {
      const id = this.#nextId++ % correlationIds;
      const timer = this.#timers.setTimer(timeoutMs, () => {
        this.#calls.delete(id);
        reject(timeoutError());
      });
      this.#calls.set(id, {
        resolve: (result) => {
          timer.cancel();
          resolve(result);
        },
        reject: (error) => {
          timer.cancel();
          reject(error);
        },
      });
      send(id);
    });
  }

  /** Completes a request. Returns false if it is no longer pending. */
  resolve(id: number, result: Response): boolean {
    return this.#end(id, (call) => call.resolve(result));
  }

  reject(id: number, error: Error): boolean {
    return this.#end(id, (call) => call.reject(error));
  }

  /** Fails all pending requests, after their stream has ended. */
  rejectAll(error: Error): void {
    const calls = [...this.#calls.values()];
    this.#calls.clear();
    for (const call of calls) call.reject(error);
  }

  #end(id: number, settle: (call: Call<Response>) => void): boolean {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    if (call !== undefined) settle(call);
    return call !== undefined;
  }
}

export interface PendingCall {
  readonly timeoutMs: number;
  readonly send: (correlationId: number) => void;
  readonly timeoutError: () => Error;
}

/**
 * Applies a timeout to a request that this node handles itself. Such a request can still wait for other nodes as long as a remote
 * one.
 */
export function withTimeout<Response>(
  result: Promise<Response>,
  {
    timers,
    timeoutMs,
    timeoutError,
  }: { readonly timers: Timers; readonly timeoutMs: number; readonly timeoutError: () => Error },
): Promise<Response> {
  return new Promise((resolve, reject) => {
    const timer = timers.setTimer(timeoutMs, () => reject(timeoutError()));
    void result.then(resolve, reject).finally(() => timer.cancel());
  });
}

export interface Retries {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly timeoutMs: number;
  /** The initial retry backoff. It doubles with each attempt, up to the maximum. */
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
  /** Whether to retry an error. Other errors are thrown immediately. */
  readonly isRetriable: (error: unknown) => boolean;
  /** Returning false stops the retries early. */
  readonly shouldContinue: () => boolean;
}

/** Retries until the deadline. Throws a non-retriable error immediately, or `late(lastError)` when time runs out. */
export async function callUntil<T>(
  retries: Retries,
  attempt: (leftMs: number) => Promise<T>,
  late: (last: unknown) => Error,
): Promise<T> {
  const { clock, timers, timeoutMs, isRetriable, shouldContinue } = retries;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  let last: unknown = null;
  const backoff = new Backoff(retries.initialBackoffMs, retries.maxBackoffMs);
  while (shouldContinue()) {
    const leftMs = deadlineMs - clock.monotonicMs();
    if (leftMs <= 0) break;
    try {
      return await attempt(leftMs);
    } catch (error) {
      if (!isRetriable(error)) throw error;
      last = error;
    }
    await sleep(timers, Math.min(backoff.nextMs(), Math.max(0, deadlineMs - clock.monotonicMs())));
  }
  throw late(last);
}
