/**
 * Keeps the connections to a store's server. It retries a write that was throttled, and any request once after a stale connection
 * and once after its temporary credentials were rejected.
 */
import type { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { newAgent, routeNoteOf, type HttpProxy } from '@jackdaw/proxy';
import { StoreError } from '../object-store.ts';
import { StoreCalls, type StoreCall } from '../store-calls.ts';
import { exchange, StaleConnectionError, type HttpRequest, type HttpResponse } from './http-exchange.ts';

type StoreRequest = Omit<HttpRequest, 'agent' | 'proxy'>;

export type Send = (request: StoreRequest) => Promise<HttpResponse>;

/** Signs a request, sends it with `send`, and rejects with a StoreError unless the response is a success. */
type Attempt = (send: Send) => Promise<HttpResponse>;

/** The server has rejected the request without executing it, so even a conditional write can be sent again. */
export class ThrottledError extends StoreError {}

/** The server is overloaded, and does not guarantee that it has left the request unexecuted. */
export class ServerBusyError extends StoreError {}

/** The server has rejected temporary credentials without executing the request. The next attempt gets new ones. */
export class RejectedCredentialsError extends StoreError {}

/** The size limit for a response that is neither an object nor a listing. */
export const defaultMaxResponseBytes = 64 * 1024;
/** The limit on concurrent connections to the server. Further requests wait for a free connection. */
const maxConnections = 64;
/** How long an idle connection is kept open. Amazon S3 closes idle connections after a little longer than this. */
const idleConnectionMs = 5_000;
/**
 * The delay before a throttled write is retried. Google Cloud Storage and Cloudflare R2 accept one write per second to a key, and
 * reject others with status 429.
 */
const throttleBackoffMs = 1_100;
const maxThrottledAttempts = 4;

export class StoreConnection {
  readonly calls: StoreCalls;
  readonly #proxy: HttpProxy | undefined;
  readonly #agent: Agent;

  constructor(server: string, proxy: HttpProxy | undefined, stallTimeoutMs: number) {
    const url = new URL(server);
    const pool = { keepAlive: true, maxSockets: maxConnections, timeout: idleConnectionMs };
    this.calls = new StoreCalls(stallTimeoutMs, routeNoteOf(url, proxy));
    this.#proxy = proxy;
    this.#agent = newAgent(url, proxy, pool, this.calls.closeSignal);
  }

  async send(method: HttpRequest['method'], attempt: Attempt, call: StoreCall): Promise<HttpResponse> {
    const isWrite = method !== 'GET' && method !== 'HEAD';
    let agent: Agent | false = this.#agent;
    /** The error of an earlier attempt that the server may have executed. */
    let inDoubt: StoreError | null = null;
    let hasRenewed = false;
    const send: Send = (request) => exchange({ ...request, agent, proxy: this.#proxy }, call);
    for (let throttled = 0; ;) {
      try {
        return await attempt(send);
      } catch (error) {
        if (error instanceof StaleConnectionError || error instanceof ServerBusyError) inDoubt = error;
        const isThrottled = error instanceof ThrottledError || error instanceof ServerBusyError;
        if (error instanceof StaleConnectionError && agent !== false) agent = false;
        else if (error instanceof RejectedCredentialsError && !hasRenewed) hasRenewed = true;
        else if (isThrottled && isWrite && ++throttled < maxThrottledAttempts) {
          await sleep(throttleBackoffMs, undefined, { signal: call.signal });
        } else {
          // If a retry fails its precondition, report the earlier error instead. The server may have executed that attempt after
          // all, which would itself make the condition fail.
          throw isPreconditionFailure(error) ? (inDoubt ?? error) : error;
        }
      }
    }
  }

  close(): void {
    this.calls.close();
    this.#agent.destroy();
  }
}

export function isPreconditionFailure(error: unknown): boolean {
  return error instanceof StoreError && error.kind === 'preconditionFailed';
}

/** Formats a query string with its question mark. Parameters without a value are left out. */
export function searchOf(query: Readonly<Record<string, string | null>>): string {
  const parts = Object.entries(query).flatMap(([name, value]) => (value === null ? [] : `${name}=${encodeComponent(value)}`));
  return parts.length === 0 ? '' : `?${parts.join('&')}`;
}

export function encodeKey(key: string): string {
  return key.split('/').map(encodeComponent).join('/');
}

/** Amazon's signature version 4 escapes five more characters than `encodeURIComponent`. */
function encodeComponent(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}
