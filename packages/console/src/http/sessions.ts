/**
 * Identifies the user of a request by session cookie or client certificate. If the cluster has no authentication, the user is
 * anonymous.
 */
import { createHash } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
import type { Ledger, Timer } from '@jackdaw/base';
import { ownerOf } from '@jackdaw/http';
import type { ConsoleHost, ConsoleUser } from '../host.ts';

const idleMs = 60 * 60_000;
const lifetimeMs = 12 * 60 * 60_000;
const tokenBytes = 32;

interface Session {
  readonly user: ConsoleUser;
  readonly beganMs: number;
  usedMs: number;
  /** Aborts the session's open requests and streams, on both HTTP ports. */
  readonly ended: AbortController;
  expiryTimer: Timer;
}

export class Sessions {
  readonly #host: ConsoleHost;
  /** The sessions by token, least recently used first. */
  readonly #sessions = new Map<string, Session>();
  readonly #ledger: Ledger;
  #passwordChanges = 0;

  constructor(host: ConsoleHost) {
    this.#host = host;
    this.#ledger = host.limits.ledgerOf('consoleSessions');
  }

  /**
   * Incremented on each password change. A login that overlaps a change must be verified again, because it may have used the
   * old password.
   */
  get passwordChanges(): number {
    return this.#passwordChanges;
  }

  /** Returns null if the client must log in. */
  userOf(request: IncomingMessage): ConsoleUser | null {
    const address = addressOf(request);
    if (!this.#host.hasUsers) return { principal: anonymous, address };
    return this.#userOfCertificate(request) ?? this.userOfSession(request);
  }

  /** Whether other brokers would accept this user without a login. Sessions are valid on one broker only. */
  isKnownEverywhere(request: IncomingMessage): boolean {
    return !this.#host.hasUsers || this.#userOfCertificate(request) !== null;
  }

  #userOfCertificate(request: IncomingMessage): ConsoleUser | null {
    const { socket } = request;
    const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate()?.raw : undefined;
    return certificate === undefined ? null : this.#host.userOfCertificate(certificate, addressOf(request));
  }

  begin(user: ConsoleUser, request: IncomingMessage, response: ServerResponse): void {
    const now = this.#host.clock.monotonicMs();
    const token = Buffer.from(this.#host.random.bytes(tokenBytes)).toString('base64url');
    if (this.#ledger.free <= 0) this.#evictOne();
    this.#ledger.add(ownerOf(user), 1);
    const ended = new AbortController();
    // Lift Node's limit on listeners, because every open request of the session adds one to this signal.
    setMaxListeners(0, ended.signal);
    const expiryTimer = this.#checkExpiryIn(token, idleMs);
    this.#sessions.set(token, { user: { ...user, sessionEnded: ended.signal }, beganMs: now, usedMs: now, ended, expiryTimer });
    this.#setCookie(request, response, { value: token, maxAgeSeconds: lifetimeMs / 1_000 });
  }

  end(request: IncomingMessage, response: ServerResponse): void {
    this.#end(this.#tokenOf(request));
    this.#setCookie(request, response, { value: '', maxAgeSeconds: 0 });
  }

  /** Ends the sessions of users whose credentials were changed or deleted. */
  endSessionsOf(names: ReadonlySet<string>): void {
    this.#passwordChanges++;
    for (const [token, { user }] of this.#sessions) if (names.has(user.principal.name)) this.#end(token);
  }

  close(): void {
    for (const token of this.#sessions.keys()) this.#end(token);
  }

  userOfSession(request: IncomingMessage): ConsoleUser | null {
    const token = this.#tokenOf(request);
    const session = this.#sessions.get(token);
    if (session === undefined) return null;
    const now = this.#host.clock.monotonicMs();
    if (now >= expiryOf(session)) {
      this.#end(token);
      return null;
    }
    session.usedMs = now;
    this.#sessions.delete(token);
    this.#sessions.set(token, session);
    // Host ACLs apply to the address of this request, which may differ from that of the login.
    const address = addressOf(request);
    return address === session.user.address ? session.user : { ...session.user, address };
  }

  /**
   * Makes room for a login by ending the least recently used session of the user who has the most sessions. Rejecting the login
   * instead would lock the user out for an hour, until a session expires.
   */
  #evictOne(): void {
    const [owner] = [...this.#ledger.usedByOwner].reduce((most, held) => (held[1] > most[1] ? held : most), ['', 0]);
    for (const [token, { user }] of this.#sessions) if (ownerOf(user) === owner) return this.#end(token);
  }

  #checkExpiryIn(token: string, delayMs: number): Timer {
    return this.#host.scheduler.setTimer(delayMs, () => {
      const session = this.#sessions.get(token);
      if (session === undefined) return;
      const remainingMs = expiryOf(session) - this.#host.clock.monotonicMs();
      if (remainingMs > 0) session.expiryTimer = this.#checkExpiryIn(token, remainingMs);
      else this.#end(token);
    });
  }

  #end(token: string): void {
    const session = this.#sessions.get(token);
    if (session === undefined) return;
    this.#sessions.delete(token);
    this.#ledger.add(ownerOf(session.user), -1);
    session.expiryTimer.cancel();
    session.ended.abort();
  }

  #tokenOf({ headers }: IncomingMessage): string {
    const name = `${this.#cookieName}=`;
    const cookies = (headers.cookie ?? '').split(';').map((cookie) => cookie.trim());
    return cookies.find((cookie) => cookie.startsWith(name))?.slice(name.length) ?? '';
  }

  /**
   * Includes the cluster and broker ids, because browsers share cookies between all ports of a host, which may run several
   * brokers.
   */
  get #cookieName(): string {
    const cluster = createHash('sha256').update(this.#host.clusterId()).digest('hex').slice(0, 8);
    return `jackdaw-${cluster}-${this.#host.nodeId}`;
  }

  #setCookie(
    request: IncomingMessage,
    response: ServerResponse,
    { value, maxAgeSeconds }: { readonly value: string; readonly maxAgeSeconds: number },
  ): void {
    const { publicUrl } = this.#host.settings;
    const isPublic = publicUrl?.protocol === 'https:' && request.headers.host === publicUrl.host;
    const secure = request.socket instanceof TLSSocket || isPublic ? '; Secure' : '';
    const attributes = `Path=/; HttpOnly; SameSite=Strict; Max-Age=${maxAgeSeconds}${secure}`;
    response.setHeader('set-cookie', `${this.#cookieName}=${value}; ${attributes}`);
  }
}

function expiryOf({ beganMs, usedMs }: Session): number {
  return Math.min(usedMs + idleMs, beganMs + lifetimeMs);
}

const anonymous = { type: 'User', name: 'ANONYMOUS', isTokenAuthenticated: false };

export function addressOf({ socket }: IncomingMessage): string {
  return (socket.remoteAddress ?? 'unknown').replace(/^::ffff:/, '');
}
