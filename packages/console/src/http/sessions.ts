/**
 * Identifies the user of a request by client certificate, session cookie or bearer token. If the cluster has no authentication,
 * the user is anonymous.
 *
 * A session lives on the broker where it began, and the cookie names that broker. Any other broker queries it for each request,
 * so a load balancer needs no affinity, and a logout applies everywhere.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { setRepeating } from '@jackdaw/base';
import { onClosed, principalKey, unavailable, type Exchange } from '@jackdaw/http';
import type { ConsoleHost, ConsoleUser, SessionAction, SessionState, TokenGrant } from '../host.ts';
import { cookieOf, setCookie } from './cookies.ts';
import { sessionLifetimeMs, SessionStore } from './session-store.ts';

/** How often an open request checks that its session is still valid, and that the user's groups are unchanged. */
const recheckMs = 1_000;
const groupsChanged = unavailable("the user's groups have changed; send the request again");

interface SessionCookie {
  readonly brokerId: number;
  readonly secret: string;
}

export class Sessions {
  readonly store: SessionStore;
  readonly #host: ConsoleHost;
  #passwordChanges = 0;

  constructor(host: ConsoleHost) {
    this.#host = host;
    this.store = new SessionStore(host);
  }

  /**
   * Incremented on each password change. A login that overlaps a change must be verified again, because it may have used the
   * old password.
   */
  get passwordChanges(): number {
    return this.#passwordChanges;
  }

  /** Returns null if the client must log in. */
  async userOf(exchange: Exchange): Promise<ConsoleUser | null> {
    const address = addressOf(exchange.request);
    if (!this.#host.hasUsers) return { principal: anonymous, address };
    // The cookie takes precedence over a token, because an authenticating proxy may add its own token to every request.
    const user = this.#userOfCertificate(exchange.request) ?? (await this.userOfSession(exchange));
    return user ?? this.#host.userOfToken(exchange, address);
  }

  /** Whether the consoles at other brokers' addresses would accept this user without a login. */
  isKnownEverywhere(request: IncomingMessage): boolean {
    return !this.#host.hasUsers || this.#userOfCertificate(request) !== null;
  }

  /** `grant` is null for a password login. */
  begin(exchange: Exchange, user: ConsoleUser, grant: TokenGrant | null): void {
    const { nodeId, settings } = this.#host;
    const cookie = {
      name: this.#cookieName(),
      value: `${nodeId}.${this.store.begin(user, grant)}`,
      maxAgeSeconds: sessionLifetimeMs / 1_000,
    };
    setCookie(exchange, cookie, grant === null ? this.#proxyUrlOf(exchange) : settings.publicUrl);
  }

  /** Returns the user who was logged in, if any. */
  async end(exchange: Exchange): Promise<ConsoleUser | null> {
    const cookie = this.#cookieOf(exchange);
    if (cookie === null) return null;
    setCookie(exchange, { name: this.#cookieName(), value: '', maxAgeSeconds: 0 }, this.#proxyUrlOf(exchange));
    const ended = await this.#query(cookie, 'end');
    return ended === null ? null : { principal: ended.principal, address: addressOf(exchange.request) };
  }

  /** Ends the sessions of users whose credentials were changed or deleted. */
  endSessionsOf(names: ReadonlySet<string>): void {
    this.#passwordChanges++;
    this.store.endSessionsOf(names);
  }

  async userOfSession(exchange: Exchange): Promise<ConsoleUser | null> {
    const cookie = this.#cookieOf(exchange);
    if (cookie === null) return null;
    const state = await this.#query(cookie, 'use');
    if (state === null) return null;
    const { principal, tokenLifetimeMs, ended } = state;
    // Host ACLs apply to the address of this request, which may differ from that of the login.
    const user = { principal, address: addressOf(exchange.request) };
    if (tokenLifetimeMs === Infinity) return { ...user, sessionEnded: ended ?? this.#watch(exchange, cookie, user) };
    const expiresMs = this.#host.clock.monotonicMs() + tokenLifetimeMs;
    return { ...user, expiresMs, sessionEnded: this.#watch(exchange, cookie, user) };
  }

  /** Polls the session until the response is complete. The signal aborts once the request has lost its principal. */
  #watch(exchange: Exchange, cookie: SessionCookie, user: ConsoleUser): AbortSignal {
    const lost = new AbortController();
    const check = async (): Promise<void> => {
      const state = await this.#query(cookie, 'check');
      if (state === null) lost.abort();
      else if (principalKey({ ...user, principal: state.principal }) !== principalKey(user)) lost.abort(groupsChanged);
    };
    const timer = setRepeating(this.#host.scheduler, recheckMs, () => void check());
    onClosed(exchange, () => timer.cancel());
    return lost.signal;
  }

  #query({ brokerId, secret }: SessionCookie, action: SessionAction): Promise<SessionState | null> {
    const { nodeId, peerSessions } = this.#host;
    return brokerId === nodeId ? this.store.query(secret, action) : peerSessions.query(brokerId, secret, action);
  }

  #userOfCertificate(request: IncomingMessage): ConsoleUser | null {
    const { socket } = request;
    const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate()?.raw : undefined;
    return certificate === undefined ? null : this.#host.userOfCertificate(certificate, addressOf(request));
  }

  #cookieOf({ request }: Exchange): SessionCookie | null {
    const [, brokerId, secret] = /^(\d{1,10})\.([\w-]{1,64})$/.exec(cookieOf(request, this.#cookieName()) ?? '') ?? [];
    return secret === undefined ? null : { brokerId: Number(brokerId), secret };
  }

  /** Browsers share cookies between all ports of a host, so the name identifies the cluster. */
  #cookieName(): string {
    return `jackdaw-${createHash('sha256').update(this.#host.clusterId()).digest('hex').slice(0, 8)}`;
  }

  #proxyUrlOf({ request: { headers } }: Exchange): URL | null {
    const { publicUrl } = this.#host.settings;
    return headers.host === publicUrl?.host || headers.origin === publicUrl?.origin ? publicUrl : null;
  }
}

const anonymous = { type: 'User', name: 'ANONYMOUS', isTokenAuthenticated: false };

export function addressOf({ socket }: IncomingMessage): string {
  return (socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, '');
}
